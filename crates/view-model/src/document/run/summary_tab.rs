//! The first tab of a run: one table, and bars beside it.

use super::capacity::steps_table;
use super::failed_checks::checks_table;
use super::frequent_errors::error_bars;
use super::operations_table::operations_table;
use super::{ShownRun, faults};
use crate::document::flows::flow_blocks;
use crate::document::rolling_table::rolling_table;
use crate::document::section::new_section;
use crate::document::served::served_section;
use crate::document::time_parts::time_parts_section;
use crate::document::{Block, BuiltTabs, Section, SectionLayout, part_blocks};
use crate::run::request_errors;

pub(in crate::document) fn summary_sections(shown: &ShownRun, built: BuiltTabs) -> Vec<Section> {
    let ShownRun { whole, selected, selection, .. } = shown;
    let mut blocks = Vec::from_iter(special_table(shown));
    blocks.extend(faults::phase_blocks(shown, built == BuiltTabs::All));
    if blocks.is_empty() {
        blocks.push(operations_table(shown).into_block());
    }
    if selection.is_whole_run() {
        blocks.extend(flow_blocks(whole));
        blocks.extend(part_blocks(whole));
    }
    let is_in_text = !selected.faults.is_empty()
        || whole.file.faults.iter().any(|fault| fault.rolling.is_some());
    vec![
        new_section(SectionLayout::Main, "summary", "Summary", blocks).in_text_if(is_in_text),
        aside_section(shown),
    ]
}

/// The table that replaces that of the operations: the steps of a search or of a rolling fault, or
/// failed checks.
fn special_table(ShownRun { whole, selection, .. }: &ShownRun) -> Option<Block> {
    let is_whole_run = selection.is_whole_run();
    if let Some(search) = whole.file.capacity.as_ref().filter(|search| !search.steps.is_empty()) {
        return is_whole_run.then(|| steps_table(search).into_block());
    }
    rolling_table(whole).filter(|_| is_whole_run).or_else(|| checks_table(whole))
}

/// Bars of the errors, or else of the parts of the latency, or of the nodes' shares.
fn aside_section(shown: &ShownRun) -> Section {
    let ShownRun { whole, selected, selection, style, .. } = shown;
    // Errors are counted for the whole run, so a time range has no bars of them.
    let errors = request_errors::error_groups_in_selection(&whole.file, selection);
    if selected.total.errors() > 0 && selection.seconds.is_none() && !errors.is_empty() {
        let bars = error_bars(&errors, whole.file.nodes.len() > 1);
        return new_section(SectionLayout::Aside, "error-bars", "Errors", vec![bars]);
    }
    let styles = std::slice::from_ref(style);
    time_parts_section(&[selected], styles)
        .unwrap_or_else(|| served_section(&[selected], styles, selection))
}
