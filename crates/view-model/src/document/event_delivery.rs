//! The blocks that show what a run's subscribers received.

use fwit_analysis::run::view::RunView;
use fwit_quantities::units::format_three_significant_digits;

use super::block::note_block;
use super::table::table_row;
use super::{Block, DocumentTable, TableCell, number_column, text_block, text_column};
use crate::number_format::format_integer;
use crate::run::subscribers;
use crate::tone::ColorTone;

pub(super) fn subscriber_blocks(run: &RunView) -> Vec<Block> {
    let mut blocks = Vec::new();
    // Files of other tools can't show whether events were lost.
    if run.file.source.is_none() && !run.file.subscribers.list.is_empty() {
        blocks.extend(subscribers::event_delivery_summary(run).map(|delivery| {
            let tone = if delivery.has_problem { ColorTone::Warn } else { ColorTone::Plain };
            note_block(tone, delivery.line, Vec::new())
        }));
        blocks.extend(
            subscribers::describe_event_delivery(&run.file.subscribers).into_iter().map(text_block),
        );
    }
    let rows = run.file.subscribers.list.iter().map(|s| {
        table_row![
            &s.node,
            format_integer(s.received),
            TableCell::from_failure_count(s.lost),
            format_integer(s.duplicates),
            format_integer(s.reordered),
            format_integer(s.disconnects.into()),
            format_three_significant_digits(s.down_s),
            s.last_error.as_deref().unwrap_or("none"),
        ]
    });
    let mut heads = vec![text_column("node")];
    heads.extend(["received", "lost", "duplicates", "reordered", "disconnects"].map(number_column));
    heads.extend([number_column("down").with_unit("s"), text_column("last error")]);
    blocks.push(DocumentTable::new("Events by subscriber", heads, rows.collect()).into_block());
    blocks
}
