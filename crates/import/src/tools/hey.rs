//! Imports the output of hey's `-o csv`. Format: <https://github.com/rakyll/hey>,
//! `requester/print.go`. Fixtures: `hey -n 2000 -c 10 -o csv URL`, version 0.1.4 (Debian).
//!
//! - Imported: response-time, status-code, offset.
//! - Ignored: the phases of a request (DNS, write, delay, read), which an fwit run stores only as
//!   means.
//! - Timestamps: offsets are seconds from the start of the test to the start of the request.
//! - Not in the file: failed requests, digits below 0.1 ms, and the URL.

use fwit_run_file::import_source::{LatencyDetail, OmissionCorrection};

use super::csv_header::header_has_columns;
use super::response_csv::ResponseColumnNames;
use super::skipped_rows::SkippedRows;
use super::{Importer, RecordLayout, response_csv};
use crate::draft::{LatencyDefinition, RunDraft, SourceInfo};
use crate::error::ImportError;
use crate::input::ImportInput;

pub const CSV_IMPORTER: Importer = Importer {
    tool: "hey",
    format: "CSV",
    layout: RecordLayout::Table,
    recognizes: is_hey_csv,
    read: parse_hey_csv,
};

const FORMAT_NAME: &str = "hey CSV";

fn is_hey_csv(head: &[u8]) -> bool {
    header_has_columns(head, &["response-time", "DNS+dialup", "status-code"])
}

fn parse_hey_csv(input: &mut ImportInput<'_>) -> Result<Vec<RunDraft>, ImportError> {
    let mut draft = RunDraft::new(SourceInfo {
        tool: "hey",
        format: "CSV",
        unit: "s, four decimals",
        carries: LatencyDetail::Samples,
        corrected: OmissionCorrection::Uncorrected,
        latency: LatencyDefinition::new(
            "from the start of a request, connecting included, to the last byte of its \
                  response",
            "only requests with a response",
        ),
    });
    let names =
        ResponseColumnNames { began: "offset", latency: "response-time", status: "status-code" };
    let mut skipped = SkippedRows::default();
    let on_skipped = |_: &mut RunDraft, line| skipped.record_skipped_line(line);
    let Some(stats) = response_csv::parse_response_rows(input, &mut draft, &names, on_skipped)?
    else {
        return Err(ImportError::malformed_at_line(
            FORMAT_NAME,
            1,
            "there is no column “status-code”",
        ));
    };
    skipped.warn_with_reason(&mut draft, "it has no time or no status");
    if stats.is_truncated {
        draft.warn_of_loss("The file is cut off in its last line.");
    }
    if stats.rows >= 1_000_000 {
        draft.warn("hey lists a million requests at most: there may have been more.");
    }
    draft.mark_only_responses_listed();
    Ok(vec![draft])
}
