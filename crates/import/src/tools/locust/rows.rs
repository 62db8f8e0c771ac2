//! The rows of Locust's statistics, one for each request name.

use fwit_plan::protocol::OperationKind;
use fwit_run_file::import_source::ReportedSummary;

use super::{MAX_COUNT, op_name};
use crate::csv_rows::{csv_error, is_same_column_name};
use crate::error::ImportError;
use crate::input::{ImportInput, RecordLimitedReader};
use crate::request_classification::kind_from_method;
use crate::tools::skipped_rows::SkippedRows;
use crate::units::millis_to_micros;

pub(super) const INVALID_ROW_REASON: &str = "it lacks columns, or its counts are invalid";

pub(super) struct LocustColumnIndexes {
    pub timestamp: Option<usize>,
    pub users: Option<usize>,
    method: usize,
    name: usize,
    requests: usize,
    failures: usize,
    median: Option<usize>,
    mean: Option<usize>,
    max: Option<usize>,
    pub rate: Option<usize>,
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
    pub(super) fn row_operation(
        &self,
        row: &csv::StringRecord,
    ) -> Option<(String, Option<OperationKind>)> {
        let [method, name] = self.method_and_name(row);
        (!method.is_empty()).then(|| (op_name(method, name), Some(kind_from_method(method))))
    }

    pub(super) fn method_and_name<'r>(&self, row: &'r csv::StringRecord) -> [&'r str; 2] {
        let [method, name] =
            [self.method, self.name].map(|at| row.get(at).unwrap_or_default().trim());
        // Old versions write this for “no method”.
        [if method == "None" { "" } else { method }, name]
    }

    pub(super) fn parse_row_stats(&self, row: &csv::StringRecord) -> Option<LocustRowStats> {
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
    pub(super) fn has_unreadable_time(&self, row: &csv::StringRecord) -> bool {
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

pub(super) fn parse_number_cell(row: &csv::StringRecord, column: Option<usize>) -> Option<f64> {
    row.get(column?)?.trim().parse().ok().filter(|n: &f64| n.is_finite() && *n >= 0.0)
}

fn parse_count_cell(row: &csv::StringRecord, column: usize) -> Option<u64> {
    row.get(column)?.trim().parse().ok().filter(|n| *n <= MAX_COUNT)
}

/// Passes each row of a CSV file to `try_add_row`, and counts the rows that it rejects or that are
/// invalid in `skipped`. Returns whether the last row was truncated.
pub(super) fn visit_rows_and_detect_truncation(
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
            if let Some(position) = row.position() {
                skipped.record_next_run(position.line());
            }
            break;
        }
        is_truncated = row.len() < columns.width;
        if is_truncated || !try_add_row(&columns, &row) {
            skipped.record_skipped_line(row.position().map_or(1, csv::Position::line));
        }
    }

    Ok(is_truncated)
}

/// The name in the row that sums up all names.
pub(super) const AGGREGATE_NAME: &str = "Aggregated";

/// The counts and latencies in one row.
#[derive(Clone, Default)]
pub(super) struct LocustRowStats {
    pub(crate) requests: u64,
    pub(crate) failures: u64,
    pub(crate) mean_us: Option<f64>,
    pub(crate) max_us: Option<u64>,
    pub(crate) median_us: Option<u64>,
    pub(crate) percentiles: Vec<(f64, u64)>,
}

impl LocustRowStats {
    pub(super) fn into_summary(mut self, op: Option<String>) -> ReportedSummary {
        if let (true, Some(median)) = (self.percentiles.is_empty(), self.median_us) {
            self.percentiles.push((0.5, median));
        }
        ReportedSummary {
            op,
            node: None,
            count: self.requests,
            mean_us: self.mean_us,
            max_us: self.max_us,
            percentiles: self.percentiles,
        }
    }
}
