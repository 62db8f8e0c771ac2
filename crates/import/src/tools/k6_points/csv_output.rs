//! Reads k6's points from CSV.

use std::io::BufRead;

use super::collector::K6RunCollector;
use super::request::{ExpectedResponse, RequestPoint};
use crate::csv_cells::is_same_column_name;
use crate::csv_rows::CsvRowReader;
use crate::draft::RunDraft;
use crate::error::ImportError;
use crate::input::ImportInput;
use crate::tools::csv_header::find_column;
use crate::tools::skipped_rows::SkippedRows;
use crate::tools::timestamps;
use crate::units::parse_rfc3339_to_epoch_us;

pub(super) fn parse_k6_csv(input: &mut ImportInput<'_>) -> Result<Vec<RunDraft>, ImportError> {
    const FORMAT_NAME: &str = "k6 CSV";
    let mut rows = CsvRowReader::new(input.reader_mut(), b',');
    let mut runs = K6RunCollector::new("CSV");
    if !rows.advance_row()? {
        return Err(ImportError::malformed_at_line(FORMAT_NAME, 1, "there is no first row"));
    }
    let mut columns = CsvColumnIndexes::new(&rows.all_cells());
    let mut short_rows = SkippedRows::default();
    let mut invalid = SkippedRows::default();
    let mut last = 1;
    while rows.advance_row()? {
        last = rows.line_number();
        let metric = rows.cell_text(columns.metric);
        if is_same_column_name(&metric, "metric_name") {
            columns = CsvColumnIndexes::new(&rows.all_cells());
            if !runs.try_start_next_run() {
                break;
            }
            continue;
        }
        if rows.column_count() < columns.count {
            short_rows.record_skipped_line(last);
            continue;
        }

        let (ended_us, is_whole_seconds) =
            parse_epoch_us_and_coarseness(&rows.cell_text(columns.time));
        let value = rows.cell_text(columns.value).parse().unwrap_or(f64::NAN);
        if metric != "http_req_duration" {
            runs.add_other_point(&metric, ended_us, value);
        } else if !add_request(&mut runs, &rows, &columns, ended_us, value) {
            invalid.record_skipped_line(last);
        } else if is_whole_seconds {
            runs.current.warn(
                "Its times are whole seconds: the run's length and rate are only so exact, and \
                 k6's own differ.",
            );
        }
    }
    if short_rows.take_truncated_last_line(last) {
        runs.current.warn("The file is cut off in its last row: the run may be longer.");
    }
    short_rows.warn_with_subject(&mut runs.current, "Rows with too few columns", "line");
    invalid.warn_with_subject(&mut runs.current, "Requests without a valid time", "line");
    runs.into_drafts(FORMAT_NAME)
}

/// Adds the request in the current row. Returns `false` if its numbers are not valid.
fn add_request<R: BufRead>(
    runs: &mut K6RunCollector,
    rows: &CsvRowReader<R>,
    columns: &CsvColumnIndexes,
    ended_us: Option<i64>,
    ms: f64,
) -> bool {
    let metadata = rows.cell_text(columns.metadata);
    let extra_tags = rows.cell_text(columns.extra_tags);
    let vu_cell = rows.cell_text(columns.vu);
    let mut pairs = metadata.split('&').chain(extra_tags.split('&'));
    let vu = pairs.find_map(|pair| pair.strip_prefix("vu=")).unwrap_or(&vu_cell);
    runs.add_request(&RequestPoint {
        method: &rows.cell_text(columns.method),
        name: &rows.cell_text(columns.name),
        url: &rows.cell_text(columns.url),
        status: &rows.cell_text(columns.status),
        error: &rows.cell_text(columns.error),
        expected: ExpectedResponse::from_tag(&rows.cell_text(columns.expected_response)),
        vu,
        ended_us,
        ms,
    })
}

/// Positions of the columns that are used.
struct CsvColumnIndexes {
    /// The number of all columns.
    count: usize,
    metric: Option<usize>,
    time: Option<usize>,
    value: Option<usize>,
    method: Option<usize>,
    name: Option<usize>,
    url: Option<usize>,
    status: Option<usize>,
    error: Option<usize>,
    expected_response: Option<usize>,
    vu: Option<usize>,
    extra_tags: Option<usize>,
    metadata: Option<usize>,
}

impl CsvColumnIndexes {
    fn new(header: &[String]) -> CsvColumnIndexes {
        CsvColumnIndexes {
            count: header.len(),
            metric: find_column(header, "metric_name"),
            time: find_column(header, "timestamp"),
            value: find_column(header, "metric_value"),
            method: find_column(header, "method"),
            name: find_column(header, "name"),
            url: find_column(header, "url"),
            status: find_column(header, "status"),
            error: find_column(header, "error"),
            expected_response: find_column(header, "expected_response"),
            vu: find_column(header, "vu"),
            extra_tags: find_column(header, "extra_tags"),
            metadata: find_column(header, "metadata"),
        }
    }
}

/// A time in µs since 1970, and whether it has whole seconds only. Depending on `timeFormat`, it
/// is in seconds, milli-, micro- or nanoseconds since 1970, or RFC 3339.
pub(super) fn parse_epoch_us_and_coarseness(text: &str) -> (Option<i64>, bool) {
    let Ok(number) = text.parse::<i64>() else {
        let local = || timestamps::parse_timestamp(text, None)?.epoch_us;
        return (parse_rfc3339_to_epoch_us(text).or_else(local), false);
    };
    match number {
        ..0 => (None, false),
        0..100_000_000_000 => (Some(number * 1_000_000), true),
        100_000_000_000..100_000_000_000_000 => (Some(number * 1_000), false),
        100_000_000_000_000..100_000_000_000_000_000 => (Some(number), false),
        _ => (Some(number / 1_000), false),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn infers_timestamp_unit_from_magnitude() {
        let us = 1_795_814_721_000_000;
        assert_eq!(parse_epoch_us_and_coarseness("1795814721"), (Some(us), true));
        assert_eq!(parse_epoch_us_and_coarseness("1795814721000"), (Some(us), false));
        assert_eq!(parse_epoch_us_and_coarseness("1795814721000000"), (Some(us), false));
        assert_eq!(parse_epoch_us_and_coarseness("1795814721000000000"), (Some(us), false));
        assert_eq!(parse_epoch_us_and_coarseness("2026-11-27T21:25:21Z"), (Some(us), false));
        assert_eq!(
            (parse_epoch_us_and_coarseness("-1").0, parse_epoch_us_and_coarseness("soon").0),
            (None, None)
        );
    }
}
