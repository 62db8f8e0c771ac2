//! What Markdown and the terminal show in place of a run's first tab.

use fwit_analysis::checks::{Check, CheckKind, CheckStatus};

use super::ShownRun;
use super::capacity::steps_table;
use super::operations_table::operations_table;
use crate::document::flows::flow_blocks;
use crate::document::{Block, RowKind, part_blocks, text_block};
use crate::run::checks;

/// For Markdown and the terminal: the main table without its folded rows, the thresholds, and the
/// checks that did not pass.
pub(super) fn brief_blocks(shown: &ShownRun) -> Vec<Block> {
    const MAX_ROWS: usize = 10;
    const MAX_CHECKS: usize = 8;
    let run = shown.whole;
    let search = run.file.capacity.as_ref().filter(|search| !search.steps.is_empty());
    let mut table = search.map_or_else(|| operations_table(shown), steps_table);
    table.rows.retain(|row| row.first().is_none_or(|cell| cell.row != RowKind::Child));
    table.max_brief_rows = Some(MAX_ROWS);
    let mut blocks = vec![table.into_block()];
    blocks.extend(flow_blocks(run));
    blocks.extend(part_blocks(run));

    let all = &run.file.checks;
    let (mut listed, unlisted): (Vec<&Check>, Vec<&Check>) = all.iter().partition(|check| {
        check.kind == CheckKind::Threshold || check.status != CheckStatus::Passed
    });
    listed.sort_by_key(|check| std::cmp::Reverse(check.status));
    for check in listed.iter().take(MAX_CHECKS) {
        blocks.push(Block::Check(check.status, checks::describe_check(check)));
    }

    let has_more = listed.len() > MAX_CHECKS
        || unlisted.iter().any(|check| !check.kind.applies_to_every_run());
    // A search expects some of its steps to fail.
    if has_more && search.is_none() {
        blocks.push(text_block(checks::summarize_checks(all)));
    }
    blocks
}
