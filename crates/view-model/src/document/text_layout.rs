//! Arranges a document for Markdown and the terminal, which have no tabs or charts.

use fwit_analysis::judgement::caveat::{Cause, Caveats};
use fwit_quantities::units::capitalize;

use super::block::{Block, TextStyle, hint_block};
use super::{Document, TableCell};
use crate::page::view_state::ResultTab;

impl Document {
    /// The title on one line with the facts: `before → after · 4 clients`.
    pub fn text_title(&self) -> String {
        let title = match &self.keys[..] {
            [before, after] if self.title == format!("{} vs. {}", before.name, after.name) => {
                format!("{} → {}", before.name, after.name)
            }
            _ => self.title.clone(),
        };
        let facts = self.facts.iter().filter(|fact| !self.title.contains(*fact));
        Vec::from_iter([&title].into_iter().chain(facts).map(String::as_str)).join(" · ")
    }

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
}

/// Explains `≈` below the last table that has this mark.
pub(super) fn add_rough_value_legend(blocks: &mut Vec<Block>) {
    let is_rough = |row: &Vec<TableCell>| row.iter().any(|cell| cell.text.starts_with('≈'));
    let has_mark = |block: &Block| match block {
        Block::Table(table) => table.rows.iter().chain(&table.total).any(is_rough),
        _ => false,
    };
    if let Some(index) = blocks.iter().rposition(has_mark) {
        blocks.insert(index + 1, hint_block("≈ marks a rough value."));
    }
}

/// The titles on one line. `None` without caveats.
pub fn caveats_line(caveats: &Caveats) -> Option<String> {
    let titles = Vec::from_iter(caveats.causes().map(Cause::title));
    (!titles.is_empty()).then(|| format!("Caveats: {}.", titles.join("; ")))
}
