//! The sections that a document's tabs consist of.

use super::block::Block;
use crate::page::view_state::ResultTab;
use crate::statistical_methods::StatisticalMethod;

/// How a section is set within its tab.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SectionLayout {
    /// The main content, whose heading only screen readers get.
    Main,
    /// Beside the main content.
    Aside,
    Titled,
    /// Closed until it is clicked.
    Folded,
}

impl SectionLayout {
    pub fn css_class(self) -> &'static str {
        match self {
            SectionLayout::Main => "section-main",
            SectionLayout::Aside => "section-aside",
            SectionLayout::Titled => "section-titled",
            SectionLayout::Folded => "section-folded",
        }
    }
}

#[derive(Clone, Debug)]
pub struct Section {
    /// The anchor in the HTML report. External links use it, so it must not change.
    pub id: &'static str,
    pub tab: ResultTab,
    pub heading: &'static str,
    pub layout: SectionLayout,
    pub method: Option<StatisticalMethod>,
    /// Whether Markdown and the terminal have it.
    pub is_brief: bool,
    /// Whether the section shows the whole run even when a part of it is selected.
    pub ignores_selection: bool,
    pub blocks: Vec<Block>,
}

pub(super) fn new_section(
    layout: SectionLayout,
    id: &'static str,
    heading: &'static str,
    blocks: Vec<Block>,
) -> Section {
    let tab = ResultTab::default();
    Section {
        id,
        tab,
        heading,
        layout,
        method: None,
        is_brief: false,
        ignores_selection: false,
        blocks,
    }
}

impl Section {
    pub(super) fn in_text_if(self, is_brief: bool) -> Section {
        Section { is_brief, ..self }
    }

    pub(super) fn ignoring_selection(self) -> Section {
        Section { ignores_selection: true, ..self }
    }

    pub(super) fn with_method(self, method: StatisticalMethod) -> Section {
        Section { method: Some(method), ..self }
    }
}
