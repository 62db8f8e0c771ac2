//! Imports Locust's `_failures.csv`, which has the failure reasons. It does not count requests, so
//! it can only be imported together with another file of the same run. `_exceptions.csv` and the
//! old percentile file are recognized, but add nothing.
//!
//! Imported: method, name, error, occurrences, and first and last timestamp (RFC 3339, since 2.43).

use super::csv_header::{find_column, header_has_columns};
use super::locust_entries::{MAX_COUNT, op_name};
use super::skipped_rows::SkippedRows;
use super::{Importer, RecordLayout, locust_csv};
use crate::csv_rows::csv_error;
use crate::draft::RunDraft;
use crate::error::ImportError;
use crate::input::ImportInput;
use crate::request_classification::{classify_failure, kind_from_method};
use crate::time_span::TimeSpan;
use crate::units::parse_rfc3339_to_epoch_us;

pub const FAILURES_IMPORTER: Importer = Importer {
    tool: "Locust",
    format: "failures CSV",
    layout: RecordLayout::Table,
    recognizes: is_auxiliary_locust_csv,
    read: parse_failures_csv,
};

const MAX_ROWS: usize = 5_000;

fn is_auxiliary_locust_csv(head: &[u8]) -> bool {
    let is_old_percentile_file = header_has_columns(head, &["Name", "# requests", "50%", "100%"])
        && !(locust_csv::STATS_IMPORTER.recognizes)(head);
    is_old_percentile_file
        || header_has_columns(head, &["Method", "Name", "Error", "Occurrences"])
        || header_has_columns(head, &["Count", "Message", "Traceback", "Nodes"])
}

/// The error if this is the only file of a run.
pub(crate) fn missing_main_file_error() -> ImportError {
    ImportError::Unsupported(
        "This file of Locust lists failures, exceptions or percentiles only. Drop it on the page \
         together with the other files of its run, such as NAME_stats.csv, or put them in one \
         archive."
            .into(),
    )
}

fn parse_failures_csv(input: &mut ImportInput<'_>) -> Result<Vec<RunDraft>, ImportError> {
    let mut draft = locust_csv::new_locust_csv_draft(FAILURES_IMPORTER.format);
    let mut csv = csv::ReaderBuilder::new().flexible(true).from_reader(input.reader_mut());
    let header = csv.headers().map_err(|e| csv_error("Locust failures CSV", &e))?.clone();
    let header: Vec<String> = header.iter().map(Into::into).collect();
    let column = |name: &str| find_column(&header, name);
    let columns = [column("Method"), column("Name"), column("Error"), column("Occurrences")];
    let [Some(method), Some(name), Some(error), Some(count)] = columns else {
        return Ok(vec![draft]);
    };
    let times = [column("First Seen"), column("Last Seen")];
    let mut invalid = SkippedRows::default();
    let mut rows = csv.records();
    let line_of = |position: Option<&csv::Position>| position.map_or(1, csv::Position::line);
    for row in rows.by_ref().take(MAX_ROWS) {
        let row = match row {
            Ok(row) => row,
            Err(error) => {
                invalid.record_skipped_line(line_of(error.position()));
                continue;
            }
        };
        let cell = |at| row.get(at).unwrap_or_default().trim();
        let Some(n) = cell(count).parse().ok().filter(|n| (1..=MAX_COUNT).contains(n)) else {
            invalid.record_skipped_line(line_of(row.position()));
            continue;
        };
        let [first, last] = times.map(|at| parse_rfc3339_to_epoch_us(cell(at?)));
        let op_node = draft.op_node_index(
            &op_name(cell(method), cell(name)),
            Some(kind_from_method(cell(method))),
            "",
        );
        let outcome = classify_failure(http_status_from_error(cell(error)), cell(error));
        let span = first.zip(last).map(|(first_us, last_us)| TimeSpan { first_us, last_us });
        draft.add_error_details(op_node, outcome, cell(error), n, span);
    }
    // The warnings name the file, because they are shown with a run that has several.
    invalid.warn_with_subject(&mut draft, "Invalid rows of the failures file", "line");
    if rows.next().is_some() {
        draft.warn_of_loss(format!(
            "The failures file has more than {MAX_ROWS} rows: the rest were left out."
        ));
    }
    Ok(vec![draft])
}

/// The status in `HTTPError('404 Client Error: …')` or `BadStatusCode('…', code=404)`; 0 if
/// there is none.
fn http_status_from_error(error: &str) -> u16 {
    let after = ["HTTPError('", "code="].iter().find_map(|mark| Some(error.split_once(mark)?.1));
    let digits = after.and_then(|text| text.get(..3)).and_then(|text| text.parse().ok());
    digits.filter(|status| (400..600).contains(status)).unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tools::locust_files::try_merge;

    #[test]
    fn the_run_warns_of_rows_that_were_left_out() {
        let valid = "GET,/a,refused,1\n";
        let invalid = "GET,/a,refused,many\n";
        for (rows, expected) in [
            (valid.repeat(MAX_ROWS), None),
            (valid.repeat(MAX_ROWS + 1), Some("more than 5000 rows")),
            (format!("{valid}{invalid}"), Some("left out: 1, the first in line 3")),
            (invalid.to_string(), Some("left out: 1, the first in line 2")),
        ] {
            let text = format!("Method,Name,Error,Occurrences\n{rows}");
            let mut input = ImportInput::new("x", text.as_bytes()).unwrap();
            let failures = parse_failures_csv(&mut input).unwrap().remove(0);
            let mut run = locust_csv::new_locust_csv_draft("stats CSV");
            try_merge(&mut run, failures);
            let warnings = run.warnings().join("\n");
            assert_eq!(warnings.contains("left out"), expected.is_some(), "{warnings}");
            assert!(expected.is_none_or(|part| warnings.contains(part)), "{warnings}");
        }
    }

    #[test]
    fn the_status_is_found_in_the_text_of_an_error() {
        for (text, expected) in [
            ("HTTPError('404 Client Error: Not Found for url: /a/503')", 404),
            ("BadStatusCode('http://10.0.0.1:450/a', code=503)", 503),
            ("ConnectionRefusedError(111, 'Connection refused')", 0),
            ("HTTPSConnectionPool(host='x', port=443): Max retries exceeded", 0),
            ("CatchResponseError('slower than 500 ms')", 0),
        ] {
            assert_eq!(http_status_from_error(text), expected, "{text}");
        }
    }
}
