//! Explains the mark of rough values in output that has no tooltips.

use super::TableCell;
use super::block::{Block, hint_block};
use crate::latency_format::ROUGH_MARK;

/// Adds the legend below the last table that has the mark.
pub(super) fn add_rough_value_legend(blocks: &mut Vec<Block>) {
    let has_mark = |block: &Block| match block {
        Block::Table(table) => table.rows_with_total().flatten().any(TableCell::shows_rough_mark),
        _ => false,
    };
    if let Some(index) = blocks.iter().rposition(has_mark) {
        blocks.insert(index + 1, hint_block(format!("{ROUGH_MARK} marks a rough value.")));
    }
}
