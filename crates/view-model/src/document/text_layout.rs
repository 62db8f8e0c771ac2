//! Arranges a document for Markdown and the terminal, which have no tabs or charts.

use fwit_quantities::units::capitalize;

use super::Document;
use super::block::{Block, TextStyle, hint_block};
use super::rough_legend::add_rough_value_legend;
use crate::page::view_state::ResultTab;

/// Separates the names in the title of a comparison.
pub(super) const VERSUS: &str = " vs. ";

impl Document {
    fn summary_blocks(&self) -> impl Iterator<Item = Block> {
        let summary = self
            .sections
            .iter()
            .filter(|section| section.is_brief && section.tab == ResultTab::Summary);
        summary.flat_map(|section| section.blocks.clone())
    }

    /// The frame for Markdown and the terminal: the headline, its reason, one table and the caveats.
    pub fn text_lead(&self) -> Vec<Block> {
        let mut blocks = vec![
            Block::Text(TextStyle::Verdict, self.headline.text.clone()),
            Block::Text(TextStyle::Lead, self.headline.reason.clone()),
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
    pub fn text_details(&self) -> Vec<(&'static str, Vec<Block>)> {
        let tiles =
            Block::Tiles(self.board.iter().flat_map(|column| column.tiles.clone()).collect());
        let figures = (!self.brief.is_empty())
            .then(|| ("Figures", [tiles].into_iter().chain(self.summary_blocks()).collect()));
        let others = self
            .sections
            .iter()
            .filter(|section| section.is_brief && section.tab != ResultTab::Summary);
        figures
            .into_iter()
            .chain(others.map(|section| (section.heading, section.blocks.clone())))
            .collect()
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
