//! Imports Artillery's report (`artillery run --output FILE`). Format:
//! <https://www.artillery.io/docs/reference/reported-metrics>. Fixtures: `artillery run --output
//! report.json test.yml`, version 2.0.21.
//!
//! - Imported: from `aggregate` and `intermediate`, the request, status and error counters (overall
//!   and per endpoint) and the response time summaries.
//! - Ignored: metrics of other engines, custom metrics and session lengths, which an fwit run
//!   cannot represent.
//! - Timestamps: wall-clock time of the first and last metric in ms, in periods of ten seconds.
//! - Not in the file: methods, URLs, and differences between the seconds of a period.

mod endpoints;
mod metrics;
mod periods;

use std::ops::RangeInclusive;

use fwit_run_file::import_source::{LatencyDetail, OmissionCorrection};
use serde::Deserialize;

use self::endpoints::add_counts_by_endpoint;
use self::metrics::PeriodMetrics;
use self::periods::spread_periods_over_seconds;
use super::json_document::{is_json_object_containing, parse_json_document};
use super::{Importer, RecordLayout};
use crate::draft::{LatencyDefinition, RunDraft, SourceInfo};
use crate::error::ImportError;
use crate::input::ImportInput;

pub const REPORT_IMPORTER: Importer = Importer {
    tool: "Artillery",
    format: "report",
    layout: RecordLayout::Whole,
    recognizes: is_artillery_report,
    read: parse_artillery_report,
};

const FORMAT_NAME: &str = "Artillery report";

fn is_artillery_report(head: &[u8]) -> bool {
    let keys = ["\"aggregate\"", "\"counters\"", "\"firstCounterAt\""];
    is_json_object_containing(head, &keys)
        || is_json_object_containing(head, &["\"aggregate\"", "\"counters\"", "\"vusers.created\""])
}

#[derive(Deserialize)]
struct ArtilleryReport {
    aggregate: PeriodMetrics,
    #[serde(default)]
    intermediate: Vec<PeriodMetrics>,
}

fn parse_artillery_report(input: &mut ImportInput<'_>) -> Result<Vec<RunDraft>, ImportError> {
    let mut file: ArtilleryReport =
        parse_json_document(FORMAT_NAME, &input.read_remaining_text()?)?;
    std::iter::once(&mut file.aggregate)
        .chain(&mut file.intermediate)
        .for_each(PeriodMetrics::normalize_metric_names);
    let mut draft = RunDraft::new(SourceInfo {
        tool: "Artillery",
        format: "report",
        unit: "ms",
        carries: LatencyDetail::Percentiles,
        corrected: OmissionCorrection::Uncorrected,
        latency: LatencyDefinition::new(
            "from sending a request to the first byte of its response",
            "responses of any status, each hop of a redirect by itself",
        ),
    });
    let all = &file.aggregate;
    if all.counter("http.requests") == 0 && all.counter("http.responses") == 0 {
        return Err(ImportError::no_requests(FORMAT_NAME, "it counts no HTTP requests"));
    }
    let run_range = all.time_range().filter(|range| !range.is_empty());
    if let Some((first, last)) = run_range.clone().map(RangeInclusive::into_inner) {
        draft.extend_time_range(first * 1_000, last * 1_000);
        draft.duration_s = Some(((last - first) as f64 / 1e3).max(0.001));
    }
    add_counts_by_endpoint(&mut draft, all);
    if let Some(times) = all.latency_summary("http.response_time") {
        times.to_reported_latency().add_for_whole_run(&mut draft);
    }
    let created = all.counter("vusers.created");
    draft.environment.push(("virtual users".into(), created.to_string()));
    spread_periods_over_seconds(&mut draft, &file.intermediate, run_range.as_ref());
    draft.warn("Artillery does not record HTTP methods: all its requests count as reads.");
    Ok(vec![draft])
}
