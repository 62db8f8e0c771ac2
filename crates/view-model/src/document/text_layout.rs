//! Arranges a document for Markdown and the terminal, which have no tabs or charts.

use fwit_quantities::units::capitalize;

use super::Document;
use super::block::{Block, Section, TextStyle, hint_block};
use super::rough_legend::add_rough_value_legend;
use crate::page::view_state::ResultTab;

/// Separates the names in the title of a comparison.
pub(super) const VERSUS: &str = " vs. ";

/// Those that Markdown and the terminal show. Several alternatives get their names as headings.
fn text_blocks(blocks: &[Block]) -> Vec<Block> {
    let mut shown = Vec::new();
    for block in blocks.iter().filter(|block| !block.is_empty()) {
        match block {
            Block::Alternatives(_, options) => {
                let mut options =
                    Vec::from_iter(options.iter().map(|(name, it)| (name, text_blocks(it))));
                options.retain(|(_, blocks)| !blocks.is_empty());
                let has_several = options.len() > 1;
                for (name, blocks) in options {
                    shown
                        .extend(has_several.then(|| Block::Text(TextStyle::Heading, name.clone())));
                    shown.extend(blocks);
                }
            }
            Block::Table(table) if table.max_brief_rows == Some(0) => {}
            Block::Text(TextStyle::Code, _)
            | Block::Charts(_)
            | Block::Collapsible(..)
            | Block::Control(_) => {}
            _ => shown.push(block.clone()),
        }
    }
    shown
}

impl Document {
    /// For output without the page's style sheet, which marks the sections that ignore a filter.
    pub fn heading_of(&self, section: &Section) -> String {
        let scope =
            if self.is_filtered && section.ignores_selection { " · whole run" } else { "" };
        format!("{}{scope}", section.heading)
    }

    fn summary_blocks(&self) -> impl Iterator<Item = Block> {
        let summary = self
            .sections
            .iter()
            .filter(|section| section.is_in_text && section.tab == ResultTab::Summary);
        summary.flat_map(|section| text_blocks(&section.blocks))
    }

    /// The frame for Markdown and the terminal: the headline, its reason, one table and the caveats.
    pub fn text_lead(&self) -> Vec<Block> {
        let mut blocks = vec![
            Block::Text(TextStyle::Verdict, self.headline.text.clone()),
            Block::Text(TextStyle::Lead, self.headline.reason()),
        ];
        blocks.extend(self.brief.iter().cloned());
        blocks.extend(self.summary_blocks().filter(|_| self.brief.is_empty()));
        add_rough_value_legend(&mut blocks);
        blocks.extend(self.caveats.iter().map(|(cause, line)| match cause.is_warning() {
            true => {
                Block::Text(TextStyle::Warning, format!("{}: {line}", capitalize(cause.title())))
            }
            false => hint_block(line),
        }));
        blocks.extend(self.notes.iter().cloned());
        blocks
    }

    /// The headings and blocks of what [`Document::text_lead`] leaves out.
    pub fn text_details(&self) -> Vec<(String, Vec<Block>)> {
        let tiles =
            Block::Tiles(self.board.iter().flat_map(|column| column.tiles.clone()).collect());
        let figures = (!self.brief.is_empty()).then(|| {
            let is_in_brief = |block: &Block| {
                self.brief.iter().any(|shown| match (shown, block) {
                    (Block::Table(shown), Block::Table(table)) => shown == table,
                    (Block::Text(_, shown), Block::Text(_, text)) => shown == text,
                    _ => false,
                })
            };
            let further = self.summary_blocks().filter(|it| !is_in_brief(it));
            ("Figures".into(), [tiles].into_iter().chain(further).collect())
        });
        let others = self
            .sections
            .iter()
            .filter(|section| section.is_in_text && section.tab != ResultTab::Summary)
            .map(|section| (self.heading_of(section), text_blocks(&section.blocks)));
        figures.into_iter().chain(others.filter(|(_, blocks)| !blocks.is_empty())).collect()
    }

    /// The title on one line with the facts that it lacks: `before → after · 4 clients`.
    pub fn text_title(&self) -> String {
        let title = self.title_of_pair().unwrap_or_else(|| self.title.clone());
        let facts = self.facts.iter().filter(|fact| !self.title.contains(*fact));
        Vec::from_iter([&title].into_iter().chain(facts).map(String::as_str)).join(" · ")
    }

    /// `before → after`, if the title only names the two keys. Other titles may be the user's own.
    fn title_of_pair(&self) -> Option<String> {
        let [before, after] = &self.keys[..] else { return None };
        let names = [before.name.as_str(), after.name.as_str()];
        (self.title == names.join(VERSUS)).then(|| names.join(" → "))
    }
}
