//! The section with the bytes that a run sent and received.

use fwit_analysis::run::view::{RunView, StatsRow};

use super::table::table_row;
use super::{Block, DocumentTable, hint_block, number_column, text_column};
use crate::number_format::format_bytes;

pub(super) fn bytes_transferred_blocks(run: &RunView) -> Vec<Block> {
    let is_uncompressed = run.total.bytes.is_some_and(|bytes| bytes.received.is_some());
    let cells = |row: &StatsRow| {
        let per = |n: u64, divisor: f64| {
            if divisor > 0.0 {
                format_bytes((n as f64 / divisor).round() as u64)
            } else {
                "–".into()
            }
        };
        let sizes = |n| {
            table_row![
                format_bytes(n),
                per(n, run.file.window.measured_s),
                per(n, row.completed as f64)
            ]
        };
        let name = table_row![row.op.as_deref().unwrap_or("all")];
        let bytes = row.bytes?;
        let of_responses = if is_uncompressed { bytes.received } else { bytes.transferred };
        Some([name, sizes(bytes.sent), sizes(of_responses?)].concat())
    };
    let total @ Some(_) = cells(&run.total) else { return Vec::new() };
    let (responses, encoding) = if is_uncompressed {
        ("received", "uncompressed")
    } else {
        ("transferred", "compressed as they arrived")
    };
    let sizes = ["sent", "per second", "per request", responses, "per second", "per response"];
    let heads = [text_column("operation")].into_iter().chain(sizes.map(number_column)).collect();
    let table = DocumentTable::new(
        "Bytes by operation",
        heads,
        run.by_op.iter().filter_map(cells).collect(),
    );
    vec![
        DocumentTable { total, ..table }.into_block(),
        hint_block(format!(
            "Bodies of successful requests and their responses, {encoding}, on all hops, without headers."
        )),
    ]
}
