//! Parses the CSV files of hey and oha: one response per line, no quoting, times in seconds.
//!
//! Tested with the fixtures of both tools.

use super::csv_header::find_column;
use super::skipped_rows::warn_about_ignored_run;
use crate::draft::{RequestSample, RunDraft};
use crate::error::ImportError;
use crate::input::ImportInput;
use crate::request_classification::{UNNAMED_OPERATION, outcome_from_status};
use crate::units::secs_to_micros;

/// Names of the columns that are read.
pub(super) struct ResponseColumnNames {
    /// Time since the start of the test; may be missing.
    pub began: &'static str,
    pub latency: &'static str,
    pub status: &'static str,
}

/// Result of [`parse_response_rows`].
pub(super) struct ParsedRowsSummary {
    /// Number of requests.
    pub rows: u64,
    /// Whether the last line lacks columns.
    pub is_truncated: bool,
}

/// Parses the header and the rows below it. Returns `None` if the header lacks a required column.
/// Lines without a latency, or with an implausible status, are passed to `on_skipped`.
pub(super) fn parse_response_rows(
    input: &mut ImportInput<'_>,
    draft: &mut RunDraft,
    names: &ResponseColumnNames,
    mut on_skipped: impl FnMut(&mut RunDraft, u64),
) -> Result<Option<ParsedRowsSummary>, ImportError> {
    let header = input.next_line()?.unwrap_or_default().into_owned();
    let titles: Vec<String> = header.split(',').map(ToString::to_string).collect();
    let columns = titles.len();
    let (Some(latency_column), Some(status)) =
        (find_column(&titles, names.latency), find_column(&titles, names.status))
    else {
        return Ok(None);
    };
    let start = find_column(&titles, names.began);
    let mut stats = ParsedRowsSummary { rows: 0, is_truncated: false };
    loop {
        let line = input.line_number() + 1;
        let Some(text) = input.next_line()? else { break };
        if text.is_empty() {
            continue;
        }
        if text == header {
            warn_about_ignored_run(draft, line);
            break;
        }
        let row: Vec<&str> = text.split(',').take(columns).map(str::trim).collect();
        let number = |at: usize| row.get(at).and_then(|text| text.parse::<f64>().ok());
        stats.is_truncated = row.len() < columns;
        let status = row.get(status).and_then(|s| s.parse::<u16>().ok());
        // Rows of totals that someone added have no valid status.
        let status = status.filter(|s| (100..=999).contains(s));
        let (Some(latency_us), Some(status)) =
            (number(latency_column).and_then(secs_to_micros), status)
        else {
            on_skipped(draft, line);
            continue;
        };
        stats.rows += 1;
        let began = start.and_then(number).filter(|s| (-1e6..1e6).contains(s));
        draft.add_sample(&RequestSample {
            op: UNNAMED_OPERATION,
            kind: None,
            url: "",
            began_us: began.map(|s| (s * 1e6) as i64),
            latency_us: Some(latency_us),
            outcome: outcome_from_status(status),
            redirected: (300..400).contains(&status),
            client: None,
            status,
            error: "",
        });
    }
    Ok(Some(stats))
}
