//! Imports autocannon's JSON output (`-j`). Format: <https://github.com/mcollina/autocannon>,
//! README.md and `lib/aggregateResult.js`. Fixtures: `autocannon -j -c 10 -d 4 URL`, version 9.0.0.
//!
//! - Imported: URL, start, duration, connections, statuses, errors, timeouts, requests sent,
//!   latency.
//! - Ignored: the distributions of `requests` and `throughput`, which describe per-second counts
//!   without their order.
//! - Timestamps: milliseconds; start and finish are wall-clock times.
//! - Not in the file: per-second values, and the kinds of errors other than timeouts.

use std::collections::BTreeMap;

use fwit_quantities::sample::RequestOutcome;
use fwit_run_file::import_source::{LatencyDetail, OmissionCorrection};
use serde::Deserialize;
use serde_json::Value;

use super::json_document::{
    is_json_object_containing, parse_count, parse_duration_s, parse_json_documents,
    parse_latency_us, parse_rounded_latency_us,
};
use super::reported_latency::ReportedLatency;
use super::status_counts::{add_status_count, add_status_counts, add_transport_failures};
use super::{Importer, MAX_LIST_ENTRIES, RecordLayout};
use crate::draft::{LatencyDefinition, OpNodeIndex, RunDraft, SourceInfo};
use crate::error::ImportError;
use crate::input::ImportInput;
use crate::units::parse_rfc3339_to_epoch_us;
use crate::url::op_name_from_url;

pub const JSON_IMPORTER: Importer = Importer {
    tool: "autocannon",
    format: "JSON",
    layout: RecordLayout::Whole,
    recognizes: is_autocannon_json,
    read: parse_autocannon_json,
};

/// A larger number is invalid.
const MAX_CONNECTIONS: u64 = 1_000_000;

fn is_autocannon_json(head: &[u8]) -> bool {
    let keys = ["\"non2xx\"", "\"pipelining\"", "\"timeouts\"", "\"latency\"", "\"throughput\""];
    is_json_object_containing(head, &keys)
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct AutocannonResult {
    title: Value,
    url: Value,
    connections: Value,
    pipelining: Value,
    workers: Value,
    duration: Value,
    start: Value,
    errors: Value,
    timeouts: Value,
    mismatches: Value,
    resets: Value,
    #[serde(rename = "1xx")]
    status_1xx: Value,
    #[serde(rename = "2xx")]
    status_2xx: Value,
    #[serde(rename = "3xx")]
    status_3xx: Value,
    #[serde(rename = "4xx")]
    status_4xx: Value,
    #[serde(rename = "5xx")]
    status_5xx: Value,
    #[serde(rename = "statusCodeStats")]
    statuses: BTreeMap<String, Value>,
    latency: BTreeMap<String, Value>,
    requests: SentRequestCount,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct SentRequestCount {
    sent: Value,
}

fn parse_autocannon_json(input: &mut ImportInput<'_>) -> Result<Vec<RunDraft>, ImportError> {
    // Several runs (`--forever`) are one document per line.
    let (files, parse_warning) =
        parse_json_documents::<AutocannonResult>("autocannon JSON", &input.read_remaining_text()?)?;
    let mut drafts: Vec<RunDraft> = files.iter().map(build_draft).collect();
    if let (Some(last), Some(parse_warning)) = (drafts.last_mut(), parse_warning) {
        last.warn_of_loss(parse_warning);
    }
    Ok(drafts)
}

fn build_draft(file: &AutocannonResult) -> RunDraft {
    let mut draft = RunDraft::new(SourceInfo {
        tool: "autocannon",
        format: "JSON",
        unit: "ms, whole",
        carries: LatencyDetail::Percentiles,
        corrected: OmissionCorrection::Unknown,
        latency: LatencyDefinition::new(
            "from sending a request to the end of its response",
            "responses of any status",
        ),
    });
    draft.name = file.title.as_str().unwrap_or_default().into();
    draft.duration_s = parse_duration_s(&file.duration, 1.0);
    draft.started_us = file.start.as_str().and_then(parse_rfc3339_to_epoch_us);
    let connections = parse_count(&file.connections).filter(|n| *n <= MAX_CONNECTIONS);
    draft.clients_planned = connections.and_then(|n| u32::try_from(n).ok());
    let pipelining = parse_count(&file.pipelining).unwrap_or_default();
    let workers = parse_count(&file.workers).unwrap_or_default();
    for (label, n) in [("pipelining", pipelining), ("workers", workers)] {
        if n > 0 {
            draft.environment.push((label.to_string(), n.to_string().into()));
        }
    }
    let url = sole_url(&file.url).unwrap_or_else(|| {
        draft
            .warn("The requests went to several addresses, which autocannon does not distinguish.");
        ""
    });
    let op_node = draft.op_node_index(op_name_from_url(url), None, url);
    let responses = add_response_counts(&mut draft, op_node, file);
    let timeouts = parse_count(&file.timeouts).unwrap_or_default();
    // Its errors are failed connections and timeouts.
    let errors = parse_count(&file.errors).unwrap_or_default();
    add_transport_failures(&mut draft, op_node, "timeout", timeouts);
    add_transport_failures(
        &mut draft,
        op_node,
        "connection failed",
        errors.saturating_sub(timeouts),
    );
    if let Some(sent) = parse_count(&file.requests.sent) {
        let ended = responses.all.saturating_add(errors.max(timeouts));
        // Requests that were in flight at the end.
        let rest = sent.saturating_sub(ended);
        draft.add_requests(op_node, RequestOutcome::Aborted, rest);
        if rest > connections.unwrap_or(rest).saturating_mul(pipelining.max(1)) {
            draft.warn(
                "autocannon counts more requests as sent than could be in progress at the end (it \
                 does so with a rate): they count as aborted.",
            );
        }
    }
    warn_of_uncounted_problems(&mut draft, file);
    add_latency_summary(&mut draft, op_node, file, &responses);
    draft
}

/// `None` if there are several, and empty if the file names none.
fn sole_url(url: &Value) -> Option<&str> {
    match url {
        Value::String(url) => Some(url),
        Value::Array(urls) => match urls.as_slice() {
            [Value::String(url)] => Some(url),
            _ => None,
        },
        _ => Some(""),
    }
}

fn warn_of_uncounted_problems(draft: &mut RunDraft, file: &AutocannonResult) {
    for (value, text) in [
        (&file.mismatches, "responses did not have the expected body; they count as successful"),
        (&file.resets, "times the request pipeline was reset"),
    ] {
        if let Some(n) = parse_count(value).filter(|n| *n > 0) {
            draft.warn(format!("{n} {text}."));
        }
    }
}

struct ResponseCounts {
    all: u64,
    status_2xx: u64,
}

/// Counts responses by status, or by status class (2xx) in old files.
fn add_response_counts(
    draft: &mut RunDraft,
    op_node: OpNodeIndex,
    file: &AutocannonResult,
) -> ResponseCounts {
    let hundreds = [
        (&file.status_1xx, 100),
        (&file.status_2xx, 200),
        (&file.status_3xx, 300),
        (&file.status_4xx, 400),
        (&file.status_5xx, 500),
    ];
    let status_2xx = parse_count(&file.status_2xx).unwrap_or_default();
    let mut listed = BTreeMap::new();
    let mut sum = 0_u64;
    for (code, stats) in file.statuses.iter().take(MAX_LIST_ENTRIES) {
        let n = stats.get("count").cloned().unwrap_or_default();
        sum = sum.saturating_add(parse_count(&n).unwrap_or_default());
        listed.insert(code.clone(), n);
    }
    let counts = hundreds.map(|(n, code)| (parse_count(n).unwrap_or_default(), code));
    let all = counts.iter().fold(0_u64, |sum, (n, _)| sum.saturating_add(*n));
    if sum > 0 {
        add_status_counts(draft, op_node, &listed);
        return ResponseCounts { all: sum, status_2xx };
    }
    for (n, code) in counts {
        add_status_count(draft, op_node, code, n);
    }
    ResponseCounts { all, status_2xx }
}

fn add_latency_summary(
    draft: &mut RunDraft,
    op_node: OpNodeIndex,
    file: &AutocannonResult,
    responses: &ResponseCounts,
) {
    let total_count = file.latency.get("totalCount").and_then(parse_count);
    draft.source_info.corrected = match total_count {
        // autocannon has added latencies of requests that it would have sent in the meantime.
        Some(latency_count) if latency_count > responses.all => OmissionCorrection::Corrected,
        Some(latency_count)
            if latency_count == responses.all || latency_count == responses.status_2xx =>
        {
            OmissionCorrection::Uncorrected
        }
        _ => OmissionCorrection::Unknown,
    };
    if draft.source_info.corrected == OmissionCorrection::Corrected {
        draft.warn(format!(
            "autocannon corrected the latencies: {} are from responses, {} were added by it.",
            responses.all,
            total_count.unwrap_or_default().saturating_sub(responses.all)
        ));
    }
    if total_count.is_some_and(|latency_count| latency_count < responses.all) {
        draft.warn("The latencies are of 2xx responses only (--excludeErrorStats).");
    }
    let named = |(key, value): (&String, &Value)| {
        Some((parse_percentile_key(key)?, parse_rounded_latency_us(value, 1e3)?))
    };
    let value_of = |key: &str| file.latency.get(key);
    let lowest = value_of("min").and_then(|v| parse_rounded_latency_us(v, 1e3)).map(|us| (0.0, us));
    let mean = value_of("mean").or_else(|| value_of("average"));
    let reported = ReportedLatency {
        count: total_count.unwrap_or(responses.all),
        mean_us: mean.and_then(|v| parse_latency_us(v, 1e3)),
        max_us: value_of("max").and_then(|v| parse_rounded_latency_us(v, 1e3)),
        percentiles: lowest.into_iter().chain(file.latency.iter().filter_map(named)).collect(),
        ..ReportedLatency::default()
    };
    reported.add_for_sole_operation(draft, op_node);
}

/// `p97_5` is 97.5; `p999`, `p9999` and `p99999` of old files are 99.9, 99.99 and 99.999.
fn parse_percentile_key(key: &str) -> Option<f64> {
    let digits = key.strip_prefix('p').filter(|d| d.starts_with(|c: char| c.is_ascii_digit()))?;
    match digits.split_once('_') {
        Some((whole, part)) => format!("{whole}.{part}").parse().ok(),
        None if digits.len() > 2 && digits.bytes().all(|b| b == b'9') => {
            format!("99.{}", &digits[2..]).parse().ok()
        }
        None => digits.parse().ok(),
    }
}

#[cfg(test)]
mod tests {
    use fwit_run_file::import_source::UNREAD_DATA;

    use super::*;

    #[test]
    fn percentiles_of_old_and_new_files_are_read() {
        for (key, value) in [
            ("p50", Some(50.0)),
            ("p97_5", Some(97.5)),
            ("p0_001", Some(0.001)),
            ("p99_9", Some(99.9)),
            ("p99_999", Some(99.999)),
            ("p999", Some(99.9)),
            ("p9999", Some(99.99)),
            ("p99999", Some(99.999)),
            ("p", None),
            ("ping", None),
            ("p1_2_3", None),
            ("pé", None),
        ] {
            assert_eq!(parse_percentile_key(key), value, "{key}");
        }
    }

    #[test]
    fn keeps_runs_before_a_malformed_one() {
        let run = r#"{"url":"http://u:secret@a:1/x?y","pipelining":1,"timeouts":0,"throughput":{},
            "2xx":10,"non2xx":0,"duration":1,"latency":{"mean":2,"totalCount":10},"requests":{}}"#;
        let text = format!("{run}\n{run}\n{}", &run[..60]);
        let mut input = ImportInput::new("x", text.as_bytes()).unwrap();
        let drafts = parse_autocannon_json(&mut input).unwrap();
        assert_eq!(drafts.len(), 2);
        assert!(drafts[1].warnings().iter().any(|w| w.contains("line 5")), "{drafts:?}");
        assert!(!format!("{drafts:?}").contains("secret"));
        let reports_loss =
            |draft: &RunDraft| draft.environment.iter().any(|(name, _)| name == UNREAD_DATA);
        assert!(!reports_loss(&drafts[0]) && reports_loss(&drafts[1]));
    }
}
