//! Imports Locust's `--json-file` (and the output of `--json`). Format:
//! <https://docs.locust.io/en/stable/retrieving-stats.html>, `locust/stats.py`. Fixtures: `locust
//! -f get.py --headless -u 10 -r 5 -t 8s --host URL --json-file run`, version 2.47.0.
//!
//! - Imported: names, methods, counts, failures, the response time histogram with its sum and
//!   maximum, requests and failures per second, first and last timestamp.
//! - Ignored: the minimum and the response sizes, which a run does not store.
//! - Timestamps: the second (since 1970) in which a request ended.
//! - Latency: from sending to the end of the response, including failed requests; in ms, rounded to
//!   two significant digits from 100 ms.
//! - Not in the file: failure reasons, per-second latencies, URLs and users.

use std::collections::BTreeMap;

use fwit_plan::protocol::OperationKind;
use fwit_run_file::import_source::LatencyDetail;
use serde::Deserialize;
use serde_json::Value;

use super::locust_entries::{MAX_COUNT, add_ok_and_failed_counts, new_locust_draft, op_name};
use super::{Importer, RecordLayout};
use crate::draft::{OpNodeIndex, RunDraft};
use crate::error::ImportError;
use crate::input::ImportInput;
use crate::request_classification::kind_from_method;
use crate::time_span::TimeSpan;
use crate::units::{MAX_LATENCY_US, epoch_secs_to_micros, millis_to_micros};

pub const JSON_IMPORTER: Importer = Importer {
    tool: "Locust",
    format: "JSON",
    layout: RecordLayout::Whole,
    recognizes: is_locust_json,
    read: parse_locust_json,
};

const FORMAT_NAME: &str = "Locust JSON";
/// Further entries are ignored.
const MAX_ENTRIES: usize = 10_000;

fn is_locust_json(head: &[u8]) -> bool {
    let text = String::from_utf8_lossy(head);
    let named = ["\"num_requests\"", "\"num_failures\"", "\"total_response_time\""];
    text.trim_start().starts_with('[') && named.iter().all(|name| text.contains(name))
}

/// The requests with one name.
#[derive(Deserialize)]
struct LocustStatsEntry {
    #[serde(default)]
    name: String,
    #[serde(default)]
    method: Option<String>,
    #[serde(default)]
    start_time: Value,
    #[serde(default)]
    last_request_timestamp: Value,
    #[serde(default)]
    num_requests: Value,
    #[serde(default)]
    num_none_requests: Value,
    #[serde(default)]
    num_failures: Value,
    #[serde(default)]
    total_response_time: Value,
    #[serde(default)]
    max_response_time: Value,
    #[serde(default)]
    response_times: BTreeMap<String, Value>,
    #[serde(default)]
    num_reqs_per_sec: BTreeMap<String, Value>,
    #[serde(default)]
    num_fail_per_sec: BTreeMap<String, Value>,
}

fn parse_count(value: &Value) -> Option<u64> {
    value.as_u64().filter(|n| *n <= MAX_COUNT)
}

/// The statistics of a text's first run.
struct FirstList {
    entries: Vec<LocustStatsEntry>,
    /// Whether another run follows.
    has_successor: bool,
}

fn parse_first_list(text: &str) -> Result<FirstList, ImportError> {
    // Locust prints its log around the list.
    let list = text.match_indices('[').find(|(at, _)| {
        text.get(at + 1..).is_some_and(|rest| rest.trim_start().starts_with(['{', ']']))
    });
    let (before, text) = text.split_at(list.map_or(0, |(at, _)| at));
    let mut lists = serde_json::Deserializer::from_str(text).into_iter::<Vec<LocustStatsEntry>>();
    let entries = lists.next().unwrap_or_else(|| Ok(Vec::new())).map_err(|error| {
        // serde_json's message ends with a position, which does not count the log's lines.
        let reason = error.to_string();
        let reason = reason.split(" at line ").next().unwrap_or(&reason).to_string();
        let line = before.matches('\n').count() + error.line();
        let location = format!("line {line}, column {}", error.column());
        ImportError::malformed(FORMAT_NAME, location, reason)
    })?;
    Ok(FirstList { entries, has_successor: matches!(lists.next(), Some(Ok(_))) })
}

/// Not derived from the rounded response times.
struct ExactLatency {
    mean_us: f64,
    max_us: u64,
}

fn parse_locust_json(input: &mut ImportInput<'_>) -> Result<Vec<RunDraft>, ImportError> {
    let text = input.read_remaining_text()?;
    let FirstList { entries, has_successor } = parse_first_list(&text)?;
    let mut draft = new_locust_draft(JSON_IMPORTER.format, LatencyDetail::Histogram);
    if has_successor {
        draft.warn_of_loss(
            "The file has another run, which was left out: save each run in a file of its own.",
        );
    }
    if entries.len() > MAX_ENTRIES {
        draft.warn(format!("It has more than {MAX_ENTRIES} names: the first of them were read."));
    }
    let entries = entries.get(..MAX_ENTRIES).unwrap_or(&entries);
    let parse_time =
        |value: &Value| value.as_f64().and_then(epoch_secs_to_micros).filter(|us| *us > 0);
    let began = entries.iter().filter_map(|e| parse_time(&e.start_time)).min();
    let ended = entries.iter().filter_map(|e| parse_time(&e.last_request_timestamp)).max();
    let span = began
        .zip(ended)
        .filter(|(began, ended)| began <= ended)
        .map(|(first_us, last_us)| TimeSpan { first_us, last_us });
    if let Some(TimeSpan { first_us: began, last_us: ended }) = span {
        // Locust counts in whole wall-clock seconds.
        draft.extend_time_range(began - began.rem_euclid(1_000_000), ended);
        draft.started_us = Some(began);
        draft.duration_s = Some((ended - began) as f64 / 1e6);
    }
    let mut means = BTreeMap::<OpNodeIndex, ExactLatency>::new();
    for entry in entries {
        add_stats_entry(&mut draft, entry, span, &mut means);
    }
    for (op_node, ExactLatency { mean_us, max_us }) in means {
        draft.set_exact_mean_and_max(op_node, Some(mean_us), Some(max_us));
    }
    Ok(vec![draft])
}

fn add_stats_entry(
    draft: &mut RunDraft,
    entry: &LocustStatsEntry,
    span: Option<TimeSpan>,
    means: &mut BTreeMap<OpNodeIndex, ExactLatency>,
) {
    let method = entry.method.as_deref().unwrap_or_default();
    let name = op_name(method, &entry.name);
    let kind = Some(kind_from_method(method));
    let counts = parse_count(&entry.num_requests).zip(parse_count(&entry.num_failures));
    let Some((requests, failures)) = counts else {
        draft.warn_of_loss(format!("“{name}” was left out: its counts are invalid."));
        return;
    };
    let op_node = draft.op_node_index(&name, kind, "");
    add_ok_and_failed_counts(draft, op_node, requests, failures);
    let mut latency_count = 0_u64;
    for (ms, n) in &entry.response_times {
        let us = ms.parse().ok().and_then(millis_to_micros);
        let (Some(us), Some(n)) = (us, parse_count(n)) else {
            draft.warn_of_loss("Invalid response times were left out.");
            continue;
        };
        draft.add_latencies(op_node, us, n);
        latency_count = n.saturating_add(latency_count);
    }
    let untimed = parse_count(&entry.num_none_requests).unwrap_or_default();
    if latency_count.saturating_add(untimed) != requests {
        draft
            .warn(format!("“{name}” has {requests} requests, but {latency_count} response times."));
    }
    let sum_us = entry.total_response_time.as_f64().map(|ms| ms * 1e3);
    let max_us = entry.max_response_time.as_f64().and_then(millis_to_micros);
    let mean_us = sum_us
        .map(|sum| sum / latency_count as f64)
        .filter(|us| (0.0..=MAX_LATENCY_US).contains(us));
    // If several names are one operation, the mean and the maximum come from the rounded times.
    let alone = draft.latency_count_for(op_node) == latency_count;
    match (mean_us, max_us) {
        (Some(mean_us), Some(max_us)) if alone => {
            means.insert(op_node, ExactLatency { mean_us, max_us });
        }
        _ => {
            means.remove(&op_node);
        }
    }
    add_per_second_counts(draft, (&name, kind), entry, span);
}

/// Adds requests by second. Seconds outside the run's time are invalid and left out.
fn add_per_second_counts(
    draft: &mut RunDraft,
    op: (&str, Option<OperationKind>),
    entry: &LocustStatsEntry,
    span: Option<TimeSpan>,
) {
    let within =
        |at: &i64| span.is_none_or(|run| run.first_us - 1_000_000 < *at && *at <= run.last_us);
    let at = |second: &str| second.parse().ok().and_then(epoch_secs_to_micros).filter(within);
    for (second, n) in &entry.num_reqs_per_sec {
        let failed = entry.num_fail_per_sec.get(second).and_then(parse_count).unwrap_or_default();
        let (Some(at), Some(n)) = (at(second), parse_count(n)) else {
            draft.warn_of_loss("Seconds with invalid data were left out.");
            continue;
        };
        draft.add_counts_to_second(at, op, n.saturating_sub(failed), failed, None);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse_drafts(text: &str) -> Result<Vec<RunDraft>, ImportError> {
        assert!(is_locust_json(text.as_bytes()));
        parse_locust_json(&mut ImportInput::new("x", text.as_bytes()).unwrap())
    }

    #[test]
    fn skips_invalid_numbers() {
        let text = r#"[{"name": "/a", "method": "GET", "num_requests": 3, "num_failures": 0,
            "total_response_time": -5, "response_times": {"7": 2, "-1": 1, "NaN": 1, "8": -4},
            "start_time": 1795814788.3, "last_request_timestamp": 1795814789.2,
            "num_reqs_per_sec": {"1795814788": 3, "x": 1, "1": 1}}, {"name": "/b", "num_requests": -1,
            "num_failures": 0, "total_response_time": 1}]"#;
        let draft = parse_drafts(text).unwrap().remove(0);
        let warnings = draft.warnings().join("\n");
        for part in [
            "3 times",
            "“/b” was left out",
            "but 2 response times",
            "Seconds with invalid data were left out. (2 times)",
        ] {
            assert!(warnings.contains(part), "{part}: {warnings}");
        }
        let run = draft.into_run_file("x").unwrap();
        assert_eq!((run.totals["GET /a"].issued, run.latency[0].mean_us), (3, 7000.0));
    }

    #[test]
    fn truncated_file_error_has_location() {
        let text = "[\n{\"num_requests\": 1, \"num_failures\": 0, \"total_response_time\": 1";
        let Err(ImportError::Malformed { location, .. }) = parse_drafts(text) else {
            panic!("not broken")
        };
        assert!(location.starts_with("line 2, column"), "{location}");
    }
}
