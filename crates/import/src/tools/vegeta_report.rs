//! Imports vegeta's JSON report (`vegeta report --type json`). Format:
//! <https://github.com/tsenart/vegeta>, `lib/metrics.go`. The fixtures are synthetic, modeled on
//! vegeta 12.
//!
//! - Imported: latencies, buckets, duration, wait, requests, status codes, errors, earliest.
//! - Ignored: byte counts, which a run does not store; the rate, which follows from the rest.
//! - Timestamps: wall clock of the first request, and durations in nanoseconds. A run lasts from
//!   the first request to the last response, so its rate is what vegeta calls throughput.
//! - Not in the file: URLs, per-second values, and how often each error occurred.

use std::collections::BTreeMap;

use fwit_run_file::import_source::LatencyDetail;
use serde::Deserialize;
use serde_json::Value;

use super::json_document::{is_json_object_containing, parse_json_document};
use super::json_numbers::{
    parse_count, parse_duration_s, parse_latency_us, parse_rounded_latency_us,
};
use super::reported_latency::ReportedLatency;
use super::status_counts::add_status_counts;
use super::{Importer, MAX_LIST_ENTRIES, RecordLayout};
use crate::draft::RunDraft;
use crate::error::ImportError;
use crate::input::ImportInput;
use crate::request_classification::UNNAMED_OPERATION;
use crate::truncation::truncate_to_line;
use crate::units::parse_rfc3339_to_epoch_us;

pub const REPORT_IMPORTER: Importer = Importer {
    tool: "vegeta",
    format: "report",
    layout: RecordLayout::Whole,
    recognizes: is_vegeta_report,
    read: parse_vegeta_report,
};

fn is_vegeta_report(head: &[u8]) -> bool {
    let keys = ["\"latencies\"", "\"bytes_in\"", "\"bytes_out\"", "\"status_codes\""];
    is_json_object_containing(head, &keys)
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct VegetaReport {
    latencies: BTreeMap<String, Value>,
    buckets: Option<BTreeMap<String, Value>>,
    earliest: Value,
    duration: Value,
    wait: Value,
    requests: Value,
    status_codes: BTreeMap<String, Value>,
    errors: Option<Vec<Value>>,
}

fn parse_vegeta_report(input: &mut ImportInput<'_>) -> Result<Vec<RunDraft>, ImportError> {
    let file: VegetaReport = parse_json_document("vegeta report", &input.read_remaining_text()?)?;
    let mut draft =
        RunDraft::new(super::vegeta::vegeta_source_info("report", LatencyDetail::Percentiles));
    let attack_s = parse_duration_s(&file.duration, 1e-9);
    let wait_s = parse_duration_s(&file.wait, 1e-9).unwrap_or_default();
    draft.duration_s = attack_s.map(|s| s + wait_s).or((wait_s > 0.0).then_some(wait_s));
    draft.started_us =
        file.earliest.as_str().and_then(parse_rfc3339_to_epoch_us).filter(|us| *us > 0);
    let op_node = draft.op_node_index(UNNAMED_OPERATION, None, "");
    add_status_counts(&mut draft, op_node, &file.status_codes);
    let counted: u64 =
        file.status_codes.values().take(MAX_LIST_ENTRIES).filter_map(parse_count).sum();
    let requests = parse_count(&file.requests).unwrap_or(counted);
    if requests != counted {
        draft.warn("The statuses do not add up to the requests.");
    }
    let errors = file.errors.unwrap_or_default();
    let texts: Vec<String> = errors
        .iter()
        .filter_map(Value::as_str)
        .take(3)
        .map(|e| truncate_to_line(super::vegeta::strip_url_from_error(e)))
        .collect();
    if !texts.is_empty() {
        draft.warn(format!(
            "The report says what went wrong, not how often: {} texts, the first are “{}”.",
            errors.len(),
            texts.join("”, “")
        ));
    }
    let value_of = |key: &str| file.latencies.get(key);
    let named = |(key, value): (&String, &Value)| {
        let p = key.strip_suffix("th")?.parse().ok()?;
        Some((p, parse_rounded_latency_us(value, 1e-3)?))
    };
    let lowest =
        value_of("min").and_then(|v| parse_rounded_latency_us(v, 1e-3)).map(|us| (0.0, us));
    let reported = ReportedLatency {
        count: requests,
        mean_us: value_of("mean").and_then(|v| parse_latency_us(v, 1e-3)),
        max_us: value_of("max").and_then(|v| parse_rounded_latency_us(v, 1e-3)),
        percentiles: lowest.into_iter().chain(file.latencies.iter().filter_map(named)).collect(),
        histogram_points: bucket_edges_to_percentiles(file.buckets.as_ref()),
    };
    reported.add_for_sole_operation(&mut draft, op_node);
    draft.warn("vegeta's report does not say which addresses were requested.");
    Ok(vec![draft])
}

/// Converts the bucket boundaries to `(percentage of faster requests, latency in µs)`.
fn bucket_edges_to_percentiles(buckets: Option<&BTreeMap<String, Value>>) -> Vec<(f64, u64)> {
    let bucket = |(key, n): (&String, &Value)| {
        let edge = parse_rounded_latency_us(&Value::String(key.clone()), 1e-3)?;
        Some((edge, parse_count(n)?))
    };
    let some = buckets.into_iter().flatten().take(MAX_LIST_ENTRIES);
    let mut list: Vec<(u64, u64)> = some.filter_map(bucket).collect();
    list.sort_unstable();
    let all: u64 = list.iter().map(|(_, n)| n).sum();
    let mut below = 0;
    let mut points = Vec::new();
    for (edge, n) in list {
        if below > 0 && below < all {
            points.push((below as f64 / all as f64 * 100.0, edge));
        }
        below += n;
    }
    points
}
