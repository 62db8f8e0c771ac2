//! Imports Locust's `_stats.csv` and `_stats_history.csv`. Format:
//! <https://docs.locust.io/en/stable/retrieving-stats.html>, `locust/stats.py`. Fixtures: `locust
//! -f get.py --headless -u 10 -r 5 -t 8s --host URL --csv run --csv-full-history`, version 2.47.0.
//!
//! - Imported: method, name, requests, failures, mean, maximum and percentiles. The history adds
//!   timestamps, users, percentiles and running totals; the difference between two rows is the
//!   number of requests in a second.
//! - Ignored: rates, which are ten-second averages; the minimum and the response sizes, which a run
//!   does not store.
//! - Timestamps: the second (since 1970) in which a row was written.
//! - Latency: in ms, from sending to the end of the response, including failed requests. With
//!   `--csv-full-history`, the history's percentiles cover the last ten seconds; otherwise they
//!   cover the run so far.
//! - Not in the files: failure reasons, URLs, and per-second percentiles in the short history.

mod history;
mod stats;
mod totals;

use fwit_run_file::import_source::LatencyDetail;

use self::history::parse_history_csv;
use self::stats::parse_stats_csv;
use super::csv_header::header_has_columns;
use super::locust_entries::new_locust_draft;
use super::locust_warnings::PERCENTILES_ONLY_WARNING;
use super::{Importer, RecordLayout};
use crate::draft::RunDraft;

/// Imports `_stats.csv`.
pub const STATS_IMPORTER: Importer = Importer {
    tool: "Locust",
    format: "stats CSV",
    layout: RecordLayout::Table,
    recognizes: is_stats_csv,
    read: parse_stats_csv,
};
/// Imports `_stats_history.csv`.
pub const HISTORY_IMPORTER: Importer = Importer {
    tool: "Locust",
    format: "history CSV",
    layout: RecordLayout::Table,
    recognizes: is_history_csv,
    read: parse_history_csv,
};

fn has_either_column(head: &[u8], name: &str, legacy_name: &str) -> bool {
    [name, legacy_name].iter().any(|name| header_has_columns(head, &[name]))
}

fn is_stats_csv(head: &[u8]) -> bool {
    header_has_columns(head, &["Name"])
        && !header_has_columns(head, &["Timestamp"])
        && has_either_column(head, "Type", "Method")
        && has_either_column(head, "Request Count", "# requests")
        && has_either_column(head, "Failure Count", "# failures")
}

/// Up to version 0.14, a history has the columns of the totals, and a time.
fn is_history_csv(head: &[u8]) -> bool {
    header_has_columns(head, &["Timestamp", "Type", "Name"])
        && has_either_column(head, "Total Request Count", "# requests")
}

pub(super) fn new_locust_csv_draft(format: &'static str) -> RunDraft {
    let mut draft = new_locust_draft(format, LatencyDetail::Percentiles);
    draft.warn_routinely(PERCENTILES_ONLY_WARNING);
    draft
}

#[cfg(test)]
mod tests;
