//! The table of the clients that fare much worse than the others.

use fwit_analysis::run::struggling_clients::{StrugglingClient, find_struggling_clients};
use fwit_analysis::run::view::RunView;
use fwit_quantities::ratio::format_ratio_short;

use crate::document::{Block, DocumentTable, TableCell, TextStyle, number_column, text_column};
use crate::number_format::{format_integer, format_percent};

pub(super) const HEADING: &str = "Clients that fare much worse than the others";
const MAX_ROWS: usize = 20;

/// Empty if there are none.
pub(super) fn struggling_client_blocks(whole: &RunView) -> Vec<Block> {
    let found = find_struggling_clients(whole);
    if found.is_empty() {
        return Vec::new();
    }
    let row =
        |StrugglingClient { client, requests, error_share, latency_ratio }: &StrugglingClient| {
            vec![
                client.name.trim_start_matches("entity-").into(),
                client.sticky_or_home_node().clone().into(),
                format_integer(*requests).into(),
                TableCell {
                    text: format_percent(*error_share),
                    ..TableCell::from_failure_count(client.errors)
                },
                latency_ratio.map_or("–".into(), format_ratio_short).into(),
            ]
        };
    let numbers = ["requests", "errors", "mean latency against the others"].map(number_column);
    let headers = [text_column("Client"), text_column("node")].into_iter().chain(numbers).collect();
    let table =
        DocumentTable::new(HEADING, headers, found.iter().take(MAX_ROWS).map(row).collect());
    let more = found.len().saturating_sub(MAX_ROWS);
    let note = (more > 0).then(|| {
        Block::Text(
            TextStyle::Hint,
            format!("{more} more are in the run's file, under “entities”."),
        )
    });
    [table.into_block()].into_iter().chain(note).collect()
}
