//! Imports oha's JSON (`--output-format json`, formerly `-j`) and CSV. Format:
//! <https://github.com/hatoo/oha>, `schema.json` and `src/printer.rs`. Fixtures: `oha --no-tui
//! --output-format json -n 2000 -c 10 URL`, version 1.10.0.
//!
//! - Imported: from JSON, the summary (total, average, slowest, fastest), percentiles, statuses and
//!   errors; from CSV, start, duration and status.
//! - Ignored: the rates in `rps`, each of which covers only 10 ms; the ten-bin histogram, which is
//!   coarser than the percentiles; connect and first-byte times, which a run stores only as means.
//! - Timestamps: none in JSON. In CSV, seconds from the start of the test to the start of the
//!   request.
//! - Not in the files: the URL and the time of day. The CSV also lacks failed requests.

use std::collections::BTreeMap;

use fwit_quantities::sample::RequestOutcome;
use fwit_run_file::import_source::{LatencyDetail, OmissionCorrection};
use serde::Deserialize;
use serde_json::Value;

use super::csv_header::header_has_columns;
use super::json_document::{
    is_json_object_containing, parse_count, parse_duration_s, parse_json_document,
    parse_latency_us, parse_rounded_latency_us,
};
use super::reported_latency::ReportedLatency;
use super::response_csv::{self, ResponseColumnNames};
use super::status_counts::{add_status_counts, add_transport_failures};
use super::{Importer, MAX_LIST_ENTRIES, RecordLayout};
use crate::draft::{LatencyDefinition, RunDraft, SourceInfo};
use crate::error::ImportError;
use crate::input::ImportInput;
use crate::request_classification::UNNAMED_OPERATION;

pub const JSON_IMPORTER: Importer = Importer {
    tool: "oha",
    format: "JSON",
    layout: RecordLayout::Whole,
    recognizes: is_oha_json,
    read: parse_oha_json,
};
pub const CSV_IMPORTER: Importer = Importer {
    tool: "oha",
    format: "CSV",
    layout: RecordLayout::Table,
    recognizes: is_oha_csv,
    read: parse_oha_csv,
};

/// oha's text for a request that was in flight at the end of the run.
const DEADLINE_ERROR_MESSAGE: &str = "aborted due to deadline";

fn oha_source_info(format: &'static str, carries: LatencyDetail) -> SourceInfo {
    SourceInfo {
        tool: "oha",
        format,
        unit: "s",
        carries,
        corrected: OmissionCorrection::Unknown,
        latency: LatencyDefinition::new(
            "from the start of a request, connecting included (with --latency-correction: \
                  from when it was due), to the last byte of its response",
            "responses of any status",
        ),
    }
}

fn is_oha_json(head: &[u8]) -> bool {
    is_json_object_containing(
        head,
        &["\"summary\"", "\"responseTimeHistogram\"", "\"latencyPercentiles\""],
    )
}

#[derive(Deserialize)]
struct OhaReport {
    #[serde(default)]
    summary: OhaSummary,
    #[serde(default, rename = "latencyPercentiles")]
    percentiles: BTreeMap<String, Value>,
    #[serde(default, rename = "statusCodeDistribution")]
    statuses: BTreeMap<String, Value>,
    #[serde(default, rename = "errorDistribution")]
    errors: BTreeMap<String, Value>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct OhaSummary {
    total: Value,
    slowest: Value,
    fastest: Value,
    average: Value,
}

fn parse_oha_json(input: &mut ImportInput<'_>) -> Result<Vec<RunDraft>, ImportError> {
    let file: OhaReport = parse_json_document("oha JSON", &input.read_remaining_text()?)?;
    let mut draft = RunDraft::new(oha_source_info("JSON", LatencyDetail::Percentiles));
    draft.duration_s = parse_duration_s(&file.summary.total, 1.0);
    let op_node = draft.op_node_index(UNNAMED_OPERATION, None, "");
    add_status_counts(&mut draft, op_node, &file.statuses);
    let responses = file.statuses.values().take(MAX_LIST_ENTRIES).filter_map(parse_count).sum();
    for (text, n) in file.errors.iter().take(MAX_LIST_ENTRIES) {
        let Some(n) = parse_count(n) else {
            draft.warn_of_loss("Errors without a count were left out.");
            continue;
        };
        if text == DEADLINE_ERROR_MESSAGE {
            draft.add_requests(op_node, RequestOutcome::Aborted, n);
        } else {
            add_transport_failures(&mut draft, op_node, text, n);
        }
    }
    let named = |(key, value): (&String, &Value)| {
        let p = key.strip_prefix('p')?.parse().ok()?;
        Some((p, parse_rounded_latency_us(value, 1e6)?))
    };
    let fastest = parse_rounded_latency_us(&file.summary.fastest, 1e6).map(|us| (0.0, us));
    let reported = ReportedLatency {
        count: responses,
        mean_us: parse_latency_us(&file.summary.average, 1e6),
        max_us: parse_rounded_latency_us(&file.summary.slowest, 1e6),
        percentiles: fastest.into_iter().chain(file.percentiles.iter().filter_map(named)).collect(),
        ..ReportedLatency::default()
    };
    reported.add_for_sole_operation(&mut draft, op_node);
    draft.warn("oha's JSON does not say which address was requested, nor when.");
    Ok(vec![draft])
}

fn is_oha_csv(head: &[u8]) -> bool {
    header_has_columns(head, &["request-start", "request-duration", "status"])
}

fn parse_oha_csv(input: &mut ImportInput<'_>) -> Result<Vec<RunDraft>, ImportError> {
    let mut draft = RunDraft::new(oha_source_info("CSV", LatencyDetail::Samples));
    let names = ResponseColumnNames {
        began: "request-start",
        latency: "request-duration",
        status: "status",
    };
    let mut first_bad = None;
    let on_skipped = |draft: &mut RunDraft, line| {
        let first = *first_bad.get_or_insert(line);
        draft.warn_of_loss(format!(
            "Rows without a duration or a status were left out, the first in line {first}."
        ));
    };
    let Some(stats) = response_csv::parse_response_rows(input, &mut draft, &names, on_skipped)?
    else {
        let reason = "there is no column “request-duration” or “status”";
        return Err(ImportError::malformed_at_line("oha CSV", 1, reason));
    };
    if stats.is_truncated {
        draft.warn_of_loss("The file is cut off in its last line.");
    }
    draft.mark_only_responses_listed();
    Ok(vec![draft])
}
