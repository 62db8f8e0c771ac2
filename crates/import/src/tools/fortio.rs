//! Imports Fortio's result file (`fortio load -json FILE`) and Nighthawk's `fortio` output. Format:
//! <https://github.com/fortio/fortio>, `periodic/periodic.go` and `stats/stats.go`;
//! <https://github.com/envoyproxy/nighthawk>, `source/client/output_formatter_impl.cc`. The
//! fixtures are synthetic.
//!
//! - Imported: labels, start, durations, rates, threads, version, RetCodes, URL, DurationHistogram
//!   (count, average, maximum, percentiles, bucket edges).
//! - Ignored: ErrorsDurationHistogram, which covers a subset of the same requests; credentials,
//!   payload and headers, which are secret.
//! - Timestamps: wall-clock start, latencies in seconds. Durations are in nanoseconds in Fortio's
//!   files, and in nanoseconds or seconds in Nighthawk's.
//! - Not in the file: per-second values and error messages.

use std::collections::BTreeMap;

use fwit_run_file::import_source::{LatencyDetail, OmissionCorrection, PLANNED_DURATION};
use serde::Deserialize;
use serde_json::Value;

use super::json_document::{
    is_json_object_containing, parse_count, parse_duration_s, parse_finite_number,
    parse_json_document, parse_latency_us, parse_rate, parse_rounded_latency_us,
};
use super::reported_latency::ReportedLatency;
use super::status_counts::{add_status_count, add_transport_failures};
use super::{Importer, MAX_LIST_ENTRIES, RecordLayout};
use crate::draft::{LatencyDefinition, OpNodeIndex, RunDraft, SourceInfo};
use crate::error::ImportError;
use crate::input::ImportInput;
use crate::quotation::quote_line;
use crate::units::{parse_go_duration_us, parse_rfc3339_to_epoch_us};
use crate::url::op_name_from_url;

/// Nighthawk writes its counts as strings, which distinguishes its files from Fortio's.
pub const JSON_IMPORTER: Importer = Importer {
    tool: "Fortio",
    format: "JSON",
    layout: RecordLayout::Whole,
    recognizes: is_fortio_json,
    read: parse_fortio_json,
};

/// Durations from this number on are nanoseconds, smaller ones seconds. It is 12 days in seconds,
/// and 1 ms in nanoseconds.
const MIN_NANOSECOND_DURATION: f64 = 1e6;

fn is_fortio_json(head: &[u8]) -> bool {
    is_json_object_containing(
        head,
        &["\"DurationHistogram\"", "\"ActualQPS\"", "\"ActualDuration\""],
    )
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
struct FortioResult {
    run_type: Value,
    labels: Value,
    start_time: Value,
    #[serde(rename = "RequestedQPS")]
    requested_qps: Value,
    requested_duration: Value,
    #[serde(rename = "ActualQPS")]
    actual_qps: Value,
    actual_duration: Value,
    num_threads: Value,
    version: Value,
    duration_histogram: Option<FortioHistogram>,
    ret_codes: Option<BTreeMap<String, Value>>,
    #[serde(rename = "URL")]
    url: Value,
    destination: Value,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
struct FortioHistogram {
    count: Value,
    min: Value,
    max: Value,
    avg: Value,
    data: Option<Vec<HistogramBucket>>,
    percentiles: Option<Vec<PercentileEntry>>,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
struct HistogramBucket {
    end: Value,
    percent: Value,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
struct PercentileEntry {
    percentile: Value,
    value: Value,
}

fn parse_fortio_json(input: &mut ImportInput<'_>) -> Result<Vec<RunDraft>, ImportError> {
    let file: FortioResult = parse_json_document("Fortio JSON", &input.read_remaining_text()?)?;
    let histogram = file.duration_histogram.unwrap_or_default();
    let is_nighthawk = histogram.count.is_string();
    let mut draft = RunDraft::new(SourceInfo {
        tool: if is_nighthawk { "Nighthawk" } else { "Fortio" },
        format: if is_nighthawk { "Fortio JSON" } else { "JSON" },
        unit: "s",
        carries: LatencyDetail::Percentiles,
        corrected: if is_nighthawk {
            OmissionCorrection::Unknown
        } else {
            OmissionCorrection::Uncorrected
        },
        latency: LatencyDefinition::new(
            "from sending a request to the end of its response",
            "all requests, failed ones too",
        ),
    });
    let text = |value: &Value| value.as_str().map(quote_line).filter(|text| !text.is_empty());
    draft.version = text(&file.version).map(Into::into);
    draft.name = text(&file.labels).unwrap_or_default().into();
    draft.started_us =
        file.start_time.as_str().and_then(parse_rfc3339_to_epoch_us).filter(|us| *us > 0);
    let unit = match parse_finite_number(&file.actual_duration) {
        Some(n) if n < MIN_NANOSECOND_DURATION => 1.0,
        _ => 1e-9,
    };
    let requested_s = || parse_go_duration_us(file.requested_duration.as_str()?).map(|us| us / 1e6);
    draft.duration_s = parse_duration_s(&file.actual_duration, unit).or_else(requested_s);
    let planned = requested_s().and(file.requested_duration.as_str());
    draft.environment.extend(planned.map(|time| (PLANNED_DURATION.into(), time.into())));
    let threads = parse_count(&file.num_threads).filter(|n| *n <= 1_000_000);
    draft.clients_planned = threads.and_then(|n| u32::try_from(n).ok());
    // “max” is not a rate.
    draft.offered_per_s = parse_rate(&file.requested_qps);
    for (label, value) in [("kind of run", &file.run_type), ("rate asked for", &file.requested_qps)]
    {
        draft.environment.extend(text(value).map(|text| (label.to_string(), text.into())));
    }
    let url = file.url.as_str().or_else(|| file.destination.as_str()).unwrap_or_default();
    let op_node = draft.op_node_index(op_name_from_url(url), None, url);
    let latency_count = parse_count(&histogram.count).unwrap_or_default();
    let codes = file.ret_codes.unwrap_or_default();
    let counted = add_return_code_counts(&mut draft, op_node, &codes, latency_count);
    if counted != latency_count {
        draft.warn(format!(
            "It counts {counted} responses by their status and {latency_count} latencies."
        ));
    }
    if let (Some(rate), Some(s)) = (parse_rate(&file.actual_qps), draft.duration_s)
        && (rate * s / counted.max(latency_count).max(1) as f64 - 1.0).abs() > 0.05
    {
        draft.warn("Its rate, its duration and its requests are inconsistent.");
    }
    add_latency_summary(&mut draft, op_node, &histogram, latency_count, is_nighthawk);
    Ok(vec![draft])
}

/// Counts HTTP and gRPC (“SERVING”) statuses, and failed connections (-1). Returns the total.
fn add_return_code_counts(
    draft: &mut RunDraft,
    op_node: OpNodeIndex,
    codes: &BTreeMap<String, Value>,
    latency_count: u64,
) -> u64 {
    let mut all = 0_u64;
    for (code, n) in codes.iter().take(MAX_LIST_ENTRIES) {
        let Some(n) = parse_count(n) else {
            draft.warn_of_loss("Statuses without a count were left out.");
            continue;
        };
        all = all.saturating_add(n);
        match code.parse::<i64>() {
            Ok(status @ 1..1_000) => {
                add_status_count(draft, op_node, u16::try_from(status).unwrap_or_default(), n);
            }
            Ok(_) => add_transport_failures(draft, op_node, "connection failed", n),
            Err(_) if matches!(code.as_str(), "SERVING" | "OK") => {
                add_status_count(draft, op_node, 200, n);
            }
            Err(_) => add_transport_failures(draft, op_node, code, n),
        }
    }
    if codes.is_empty() && latency_count > 0 {
        draft.mark_failures_unknown();
        add_status_count(draft, op_node, 200, latency_count);
        return latency_count;
    }
    all
}

fn add_latency_summary(
    draft: &mut RunDraft,
    op_node: OpNodeIndex,
    histogram: &FortioHistogram,
    latency_count: u64,
    is_nighthawk: bool,
) {
    let lowest = parse_rounded_latency_us(&histogram.min, 1e6).map(|us| (0.0, us));
    let percentiles = histogram.percentiles.iter().flatten().take(MAX_LIST_ENTRIES);
    // Nighthawk's percentiles are fractions of 1.
    let scale = if is_nighthawk { 100.0 } else { 1.0 };
    let percentiles = percentiles.filter_map(|p| {
        Some((
            parse_finite_number(&p.percentile)? * scale,
            parse_rounded_latency_us(&p.value, 1e6)?,
        ))
    });
    let mut bucket_points: Vec<(f64, u64)> = Vec::new();
    for bucket in histogram.data.iter().flatten().take(MAX_LIST_ENTRIES) {
        let point =
            parse_finite_number(&bucket.percent).zip(parse_rounded_latency_us(&bucket.end, 1e6));
        // Skips buckets without a percentage or an end.
        let Some((percent, us)) = point else { continue };
        if bucket_points.last().is_none_or(|(_, last)| *last < us) {
            bucket_points.push((percent, us));
        }
    }
    let reported = ReportedLatency {
        count: latency_count,
        mean_us: parse_latency_us(&histogram.avg, 1e6),
        max_us: parse_rounded_latency_us(&histogram.max, 1e6)
            .or_else(|| bucket_points.last().map(|(_, us)| *us)),
        percentiles: lowest.into_iter().chain(percentiles).collect(),
        histogram_points: bucket_points,
    };
    reported.add_for_sole_operation(draft, op_node);
}
