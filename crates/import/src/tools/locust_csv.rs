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

use std::collections::BTreeMap;

use fwit_plan::protocol::OperationKind;
use fwit_run_file::import_source::{LatencyDetail, OmissionCorrection};

use super::csv_header::header_has_columns;
use super::locust::{LATENCY_DEFINITION, add_ok_and_failed_counts};
use super::locust_history::{AGGREGATE_NAME, HistorySeries, LocustRowStats};
use super::locust_history_order::{is_newest_first, parse_row_timestamp, reverse_rows};
use super::locust_rows::{INVALID_ROW_REASON, parse_number_cell, visit_rows_and_detect_truncation};
use super::locust_totals::{MAX_NAMES, OperationTotals, StatsRow, StatsTable};
use super::locust_warnings::{
    MEDIAN_ONLY_WARNING, NO_NAMES_WARNING, NO_START_TIME_WARNING, PERCENTILES_ONLY_WARNING,
    SHORT_HISTORY_WARNING, TEN_SECOND_WINDOW_WARNING,
};
use super::skipped_rows::SkippedRows;
use super::{Importer, RecordLayout};
use crate::draft::{MAX_OPERATIONS, RunDraft, SourceInfo};
use crate::error::ImportError;
use crate::input::ImportInput;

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
    let mut draft = RunDraft::new(SourceInfo {
        tool: "Locust",
        format,
        unit: "ms, two digits from 100 ms on",
        carries: LatencyDetail::Percentiles,
        corrected: OmissionCorrection::Uncorrected,
        latency: LATENCY_DEFINITION,
    });
    draft.warn_routinely(PERCENTILES_ONLY_WARNING);
    draft
}

/// Adds counts and percentiles: of each name, and of all together.
fn add_totals_to_draft(
    draft: &mut RunDraft,
    by_op: Vec<OperationTotals>,
    all: Option<LocustRowStats>,
) {
    let sum = by_op.iter().fold(0_u64, |sum, op| sum.saturating_add(op.stats.requests));
    match &all {
        Some(all) if !by_op.is_empty() && sum != all.requests => draft.warn(format!(
            "Its names have {sum} requests together, its row “{AGGREGATE_NAME}” has {}.",
            all.requests
        )),
        None => draft.warn(format!("It has no row “{AGGREGATE_NAME}”: it may be cut off.")),
        Some(_) => {}
    }
    if let (Some(all), true) = (&all, by_op.is_empty()) {
        let op_node = draft.op_node_index(AGGREGATE_NAME, OperationKind::Read, "");
        add_ok_and_failed_counts(draft, op_node, all.requests, all.failures);
        draft.reported_summaries.push(all.clone().into_summary(Some(AGGREGATE_NAME.into())));
    }
    for (i, OperationTotals { name: op, kind, stats }) in by_op.into_iter().enumerate() {
        let op_node = draft.op_node_index(&op, kind, "");
        add_ok_and_failed_counts(draft, op_node, stats.requests, stats.failures);
        // Names beyond the limit become one operation, which has no percentiles, because they can't
        // be added.
        if i < MAX_OPERATIONS {
            draft.reported_summaries.push(stats.into_summary(Some(op)));
        }
    }
    draft.reported_summaries.extend(all.map(|all| all.into_summary(None)));
}

fn parse_stats_csv(input: &mut ImportInput<'_>) -> Result<Vec<RunDraft>, ImportError> {
    let mut draft = new_locust_csv_draft("stats CSV");
    let mut totals = StatsTable::default();
    let mut skipped = SkippedRows::default();
    let mut has_too_many = false;
    let is_truncated = visit_rows_and_detect_truncation(
        input,
        "Locust stats CSV",
        &mut skipped,
        |columns, row| {
            let Some(stats) = columns.parse_row_stats(row) else { return false };
            if columns.has_unreadable_time(row) {
                let line = row.position().map_or(1, csv::Position::line);
                draft
                    .warn_of_loss(format!("A time in line {line} was left out: it can't be read."));
            }
            let [method, name] = columns.method_and_name(row);
            let rate = parse_number_cell(row, columns.rate).filter(|rate| *rate > 0.0);
            has_too_many |=
                !totals.add_row(StatsRow { method: method.into(), name: name.into(), rate, stats });
            true
        },
    )?;
    if has_too_many {
        draft.warn_of_loss(format!("It has more than {MAX_NAMES} names: the rest were left out."));
    }
    let (by_op, all) = totals.into_operations_and_aggregate(&mut draft);
    let rate = all.as_ref().and_then(|all| all.rate);
    let all = all.map(|all| all.stats);
    skipped.warn_with_reason(&mut draft, INVALID_ROW_REASON);
    if is_truncated {
        draft.warn("It ends within a row: it is cut off.");
    }
    draft.duration_s = rate.zip(all.as_ref()).map(|(rate, all)| all.requests as f64 / rate);
    draft.warn_routinely(NO_START_TIME_WARNING);
    add_totals_to_draft(&mut draft, by_op, all);
    Ok(vec![draft])
}

/// The latest statistics of one request name.
struct LatestOperationStats {
    kind: OperationKind,
    stats: LocustRowStats,
}

fn parse_history_csv(input: &mut ImportInput<'_>) -> Result<Vec<RunDraft>, ImportError> {
    if is_newest_first(input.head()) {
        let text = reverse_rows(&input.read_remaining_text()?);
        return parse_chronological_history(&mut ImportInput::new(input.name(), text.as_bytes())?);
    }
    parse_chronological_history(input)
}

fn parse_chronological_history(input: &mut ImportInput<'_>) -> Result<Vec<RunDraft>, ImportError> {
    let mut draft = new_locust_csv_draft("history CSV");
    let mut skipped = SkippedRows::default();
    let mut names = BTreeMap::<String, LatestOperationStats>::new();
    let mut all = None::<LocustRowStats>;
    let mut seconds = HistorySeries::default();
    let is_truncated = visit_rows_and_detect_truncation(
        input,
        "Locust history CSV",
        &mut skipped,
        |columns, row| {
            let at = columns.timestamp.and_then(|at| parse_row_timestamp(row.get(at)?.trim()));
            let (Some(at), Some(stats)) = (at, columns.parse_row_stats(row)) else { return false };
            let users = parse_number_cell(row, columns.users);
            match columns.row_operation(row) {
                None => {
                    let before = all.replace(stats.clone()).unwrap_or_default();
                    seconds.add_aggregate_row(&mut draft, at, users, (&before, &stats));
                }
                Some((op, _)) if names.len() >= MAX_NAMES && !names.contains_key(&op) => {
                    draft.warn_of_loss("It has too many names: the rest were left out.");
                }
                Some((op, kind)) => {
                    seconds.is_full_history = true;
                    let name = names
                        .entry(op.clone())
                        .or_insert(LatestOperationStats { kind, stats: LocustRowStats::default() });
                    let before = std::mem::replace(&mut name.stats, stats);
                    seconds.add_operation_row(&mut draft, at, (&op, kind), (&before, &name.stats));
                }
            }
            true
        },
    )?;
    skipped.warn_with_reason(&mut draft, INVALID_ROW_REASON);
    if is_truncated {
        draft.warn("It ends within a row: it is cut off.");
    }
    let full = seconds.is_full_history;
    let recent = seconds.has_windowed_percentiles();
    seconds.write_to_draft(&mut draft);
    let last = |mut stats: LocustRowStats| {
        if recent {
            // The other percentiles are those of the last ten seconds.
            stats.percentiles = stats.median_us.map(|us| (0.5, us)).into_iter().collect();
        }
        stats
    };
    let by_op = names
        .into_iter()
        .map(|(name, latest)| OperationTotals {
            name,
            kind: latest.kind,
            stats: last(latest.stats),
        })
        .collect();
    if recent {
        draft.warn_routinely(TEN_SECOND_WINDOW_WARNING);
        draft.warn_routinely(MEDIAN_ONLY_WARNING);
    }
    match (full, recent) {
        (true, _) => {}
        (false, true) => draft.warn_routinely(NO_NAMES_WARNING),
        (false, false) => draft.warn_routinely(SHORT_HISTORY_WARNING),
    }
    add_totals_to_draft(&mut draft, by_op, all.map(last));
    Ok(vec![draft])
}

#[cfg(test)]
#[path = "locust_csv_tests.rs"]
mod tests;
