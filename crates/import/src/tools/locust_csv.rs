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

use super::locust::{
    LATENCY_DESCRIPTION, MAX_COUNT, NO_FAILURE_REASONS_WARNING, add_ok_and_failed_counts, op_name,
};
use super::locust_history::{
    AGGREGATE_NAME, HistorySeries, LocustRowStats, TEN_SECOND_WINDOW_WARNING,
};
use super::locust_totals::{MAX_NAMES, OperationTotals, StatsRow, StatsTable};
use super::skipped_rows::SkippedRows;
use super::{Importer, RecordLayout, csv_error, header_has_columns, timestamps};
use crate::csv_cells::is_same_column_name;
use crate::csv_rows::{CsvRowReader, RecordLimitedReader};
use crate::draft::{MAX_OPERATIONS, RunDraft, SourceInfo, kind_from_method};
use crate::error::ImportError;
use crate::input::ImportInput;
use crate::units::{epoch_secs_to_micros, millis_to_micros};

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
/// The warning for every file with percentiles.
const PERCENTILES_ONLY_WARNING: &str =
    "It has percentiles only: Locust's --json-file has the latencies themselves.";
/// The warning for a full history.
const MEDIAN_ONLY_WARNING: &str = "Of the whole run it has the median only.";
/// The warning for a short history.
const SHORT_HISTORY_WARNING: &str = "It was written without --csv-full-history: it has no single names, and no \
                     percentiles by second.";
/// The warning for a short history of versions up to 1, which has percentiles by second.
const NO_NAMES_WARNING: &str = "It was written without --csv-full-history: it has no single names.";
/// Warnings that these files always have. Other files of the same run may have what is missing.
pub(super) const ROUTINE_WARNINGS: [&str; 7] = [
    PERCENTILES_ONLY_WARNING,
    MEDIAN_ONLY_WARNING,
    SHORT_HISTORY_WARNING,
    NO_NAMES_WARNING,
    NO_START_TIME_WARNING,
    TEN_SECOND_WINDOW_WARNING,
    NO_FAILURE_REASONS_WARNING,
];
/// The warning for a table of totals.
pub(super) const NO_START_TIME_WARNING: &str =
    "It does not say when the run was; how long it took follows from its rate.";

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

struct LocustColumnIndexes {
    timestamp: Option<usize>,
    users: Option<usize>,
    method: usize,
    name: usize,
    requests: usize,
    failures: usize,
    median: Option<usize>,
    mean: Option<usize>,
    max: Option<usize>,
    rate: Option<usize>,
    /// Percentile (0 to 1) and position.
    percentiles: Vec<(f64, usize)>,
    width: usize,
}

impl LocustColumnIndexes {
    fn new(header: &csv::StringRecord, format: &str) -> Result<LocustColumnIndexes, ImportError> {
        let column = |names: &[&str]| {
            header
                .iter()
                .position(|title| names.iter().any(|name| is_same_column_name(title, name)))
        };
        let needed = |names: &[&str]| {
            let reason = format!("there is no column “{}”", names.first().unwrap_or(&""));
            column(names).ok_or_else(|| ImportError::malformed_at_line(format, 1, reason))
        };
        let percent = |(at, name): (usize, &str)| {
            let p: f64 = name.trim().strip_suffix('%')?.parse().ok()?;
            (0.0..=100.0).contains(&p).then_some((p / 100.0, at))
        };
        let mut percentiles: Vec<(f64, usize)> =
            header.iter().enumerate().filter_map(percent).take(100).collect();
        percentiles.sort_by(|a, b| a.0.total_cmp(&b.0));
        percentiles.dedup_by(|a, b| a.0 == b.0);
        Ok(LocustColumnIndexes {
            timestamp: column(&["Timestamp"]),
            users: column(&["User Count"]),
            method: needed(&["Type", "Method"])?,
            name: needed(&["Name"])?,
            requests: needed(&["Total Request Count", "Request Count", "# requests"])?,
            failures: needed(&["Total Failure Count", "Failure Count", "# failures"])?,
            median: column(&[
                "Total Median Response Time",
                "Median Response Time",
                "Median response time",
            ]),
            mean: column(&[
                "Total Average Response Time",
                "Average Response Time",
                "Average response time",
            ]),
            max: column(&["Total Max Response Time", "Max Response Time", "Max response time"]),
            rate: column(&["Requests/s"]),
            percentiles,
            width: header.len(),
        })
    }

    /// Name and kind of a row. `None` for the row that sums up all names: it has no method.
    fn row_operation(&self, row: &csv::StringRecord) -> Option<(String, OperationKind)> {
        let [method, name] = self.method_and_name(row);
        (!method.is_empty()).then(|| (op_name(method, name), kind_from_method(method)))
    }

    fn method_and_name<'r>(&self, row: &'r csv::StringRecord) -> [&'r str; 2] {
        let [method, name] =
            [self.method, self.name].map(|at| row.get(at).unwrap_or_default().trim());
        // Old versions write this for “no method”.
        [if method == "None" { "" } else { method }, name]
    }

    fn parse_row_stats(&self, row: &csv::StringRecord) -> Option<LocustRowStats> {
        Some(LocustRowStats {
            requests: parse_count_cell(row, self.requests)?,
            failures: parse_count_cell(row, self.failures)?,
            mean_us: parse_number_cell(row, self.mean)
                .and_then(millis_to_micros)
                .map(|us| us as f64),
            max_us: parse_number_cell(row, self.max).and_then(millis_to_micros),
            median_us: parse_number_cell(row, self.median).and_then(millis_to_micros),
            percentiles: self.parse_percentiles(row),
        })
    }

    /// Whether a time is neither a number nor marked as missing.
    fn has_unreadable_time(&self, row: &csv::StringRecord) -> bool {
        let percentiles = self.percentiles.iter().map(|(_, column)| *column);
        [self.mean, self.max, self.median].into_iter().flatten().chain(percentiles).any(|column| {
            let is_missing = row.get(column).is_none_or(|cell| ["", "N/A"].contains(&cell.trim()));
            !is_missing && parse_number_cell(row, Some(column)).is_none()
        })
    }

    /// The percentiles of a row, without those that are below a lower one.
    fn parse_percentiles(&self, row: &csv::StringRecord) -> Vec<(f64, u64)> {
        let mut list: Vec<(f64, u64)> = Vec::new();
        for (p, at) in &self.percentiles {
            let us = parse_number_cell(row, Some(*at)).and_then(millis_to_micros);
            if let Some(us) = us.filter(|us| list.last().is_none_or(|last| last.1 <= *us)) {
                list.push((*p, us));
            }
        }
        list
    }
}

fn parse_number_cell(row: &csv::StringRecord, column: Option<usize>) -> Option<f64> {
    row.get(column?)?.trim().parse().ok().filter(|n: &f64| n.is_finite() && *n >= 0.0)
}

fn parse_count_cell(row: &csv::StringRecord, column: usize) -> Option<u64> {
    row.get(column)?.trim().parse().ok().filter(|n| *n <= MAX_COUNT)
}

/// Passes each row of a CSV file to `try_add_row`, and counts the rows that it rejects or that are
/// invalid in `skipped`. Returns whether the last row was truncated.
fn visit_rows_and_detect_truncation(
    input: &mut ImportInput<'_>,
    format: &str,
    skipped: &mut SkippedRows,
    mut try_add_row: impl FnMut(&LocustColumnIndexes, &csv::StringRecord) -> bool,
) -> Result<bool, ImportError> {
    let (reader, budget) = RecordLimitedReader::new(input.reader_mut());
    let mut csv = csv::ReaderBuilder::new().flexible(true).from_reader(reader);
    let header = csv.headers().map_err(|e| csv_error(format, &e))?.clone();
    let columns = LocustColumnIndexes::new(&header, format)?;
    let mut row = csv::StringRecord::new();
    let mut is_truncated = false;
    let mut next_run_line = None;
    loop {
        budget.reset();
        match csv.read_record(&mut row) {
            Ok(true) => {}
            Ok(false) => break,
            Err(error) if matches!(error.kind(), csv::ErrorKind::Utf8 { .. }) => {
                skipped.record_skipped_line(error.position().map_or(1, csv::Position::line));
                continue;
            }
            Err(error) => return Err(csv_error(format, &error)),
        }
        if row == header {
            next_run_line = row.position().map(csv::Position::line);
            break;
        }
        is_truncated = row.len() < columns.width;
        if is_truncated || !try_add_row(&columns, &row) {
            skipped.record_skipped_line(row.position().map_or(1, csv::Position::line));
        }
    }
    skipped.next_run_line = next_run_line;
    Ok(is_truncated)
}

pub(super) fn new_locust_csv_draft(format: &'static str) -> RunDraft {
    let mut draft = RunDraft::new(SourceInfo {
        tool: "Locust",
        format,
        unit: "ms, two digits from 100 ms on",
        carries: LatencyDetail::Percentiles,
        corrected: OmissionCorrection::Uncorrected,
        latency: LATENCY_DESCRIPTION,
    });
    draft.warn(PERCENTILES_ONLY_WARNING);
    draft
}

const INVALID_ROW_REASON: &str = "it lacks columns, or its counts are invalid";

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
    skipped.add_warnings(&mut draft, INVALID_ROW_REASON);
    if is_truncated {
        draft.warn("It ends within a row: it is cut off.");
    }
    draft.duration_s = rate.zip(all.as_ref()).map(|(rate, all)| all.requests as f64 / rate);
    draft.warn(NO_START_TIME_WARNING);
    add_totals_to_draft(&mut draft, by_op, all);
    Ok(vec![draft])
}

/// The latest statistics of one request name.
struct LatestOperationStats {
    kind: OperationKind,
    stats: LocustRowStats,
}

/// Whether the first rows are the newest, after a spreadsheet sorted them.
fn is_newest_first(head: &[u8]) -> bool {
    let mut rows = CsvRowReader::new(head, b',');
    let mut times = Vec::new();
    let mut column = None;
    while rows.advance_row().unwrap_or(false) {
        if column.is_none() {
            column =
                rows.all_cells().iter().position(|name| is_same_column_name(name, "Timestamp"));
            continue;
        }
        times.extend(parse_row_timestamp(&rows.cell_text(column)));
    }
    let falls = times.windows(2).filter(|pair| pair[1] < pair[0]).count();
    let rises = times.windows(2).filter(|pair| pair[1] > pair[0]).count();
    falls > rises
}

/// A row's time, µs since 1970.
fn parse_row_timestamp(text: &str) -> Option<i64> {
    let date = || timestamps::parse_timestamp_to_epoch_us(text, None).and_then(|(at, _)| at);
    text.parse().ok().and_then(epoch_secs_to_micros).or_else(date)
}

/// The same table with its rows in the other order.
fn reverse_rows(text: &str) -> String {
    let (header, rows) = text.split_once('\n').unwrap_or((text, ""));
    let mut lines = vec![header];
    lines.extend(rows.lines().rev().filter(|line| !line.is_empty()));
    lines.join("\n") + "\n"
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
    skipped.add_warnings(&mut draft, INVALID_ROW_REASON);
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
        draft.warn(TEN_SECOND_WINDOW_WARNING);
        draft.warn(MEDIAN_ONLY_WARNING);
    }
    match (full, recent) {
        (true, _) => {}
        (false, true) => draft.warn(NO_NAMES_WARNING),
        (false, false) => draft.warn(SHORT_HISTORY_WARNING),
    }
    add_totals_to_draft(&mut draft, by_op, all.map(last));
    Ok(vec![draft])
}

#[cfg(test)]
#[path = "locust_csv_tests.rs"]
mod tests;
