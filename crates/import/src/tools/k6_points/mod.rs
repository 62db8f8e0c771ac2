//! Imports k6's real-time outputs, `--out json=FILE` and `--out csv=FILE`. Format:
//! <https://grafana.com/docs/k6/latest/results-output/real-time/json/> and `…/csv/`. Fixtures: `k6
//! run --out json=points.json --out csv=points.csv script.js`, version 1.1.0 (PyPI).
//!
//! - Imported: the points of `http_req_duration` (one per request) with their tags; `vus`,
//!   `vus_max` and `dropped_iterations`; the declared thresholds.
//! - Ignored: the phases of a request (blocked, connecting, sending, waiting, receiving), data sent
//!   and received, checks and custom metrics, which a run does not store; gRPC and WebSocket
//!   requests; `http_reqs`, which is redundant; `http_req_failed`, unless the duration lacks the
//!   tags `status` and `expected_response`.
//! - Timestamps: a point's time is the end of its request (wall clock). It has ns in JSON, and
//!   whole seconds in CSV unless a time format was set.
//! - Latency: from sending the request, without the wait for a connection.
//! - Not in the file: the results of thresholds. Those without tags are computed from the points.

mod csv_output;
mod json_output;

use std::borrow::Cow;

use fwit_quantities::sample::RequestOutcome;
use fwit_run_file::import_source::{LatencyDetail, OmissionCorrection};

use self::csv_output::parse_k6_csv;
use self::json_output::parse_k6_json_lines;
use super::k6_thresholds::K6Thresholds;
use super::{Importer, MAX_RUNS_TO_PARSE, RecordLayout, header_has_columns, k6_script};
use crate::csv_rows::truncate_name;
use crate::draft::{
    MAX_USERS, RequestSample, RunDraft, SourceInfo, classify_failure, kind_from_method,
    outcome_from_status,
};
use crate::error::ImportError;
use crate::request_classification::url_path;
use crate::units::millis_to_micros;

pub const JSON_IMPORTER: Importer = Importer {
    tool: "k6",
    format: "JSON lines",
    layout: RecordLayout::JsonLines,
    recognizes: |head| is_k6_json_lines(head),
    read: parse_k6_json_lines,
};
pub const CSV_IMPORTER: Importer = Importer {
    tool: "k6",
    format: "CSV",
    layout: RecordLayout::Table,
    recognizes: |head| header_has_columns(head, &["metric_name", "timestamp", "metric_value"]),
    read: parse_k6_csv,
};

/// The warning for points without the tags `status`, `expected_response` and `error`.
const NO_STATUS_WARNING: &str = "It does not say which requests failed: all count as successful. Keep k6's tags \
                        “status” and “expected_response”.";

/// A larger value of `dropped_iterations` is invalid.
const MAX_DROPPED_ITERATIONS: f64 = 1e15;

/// Whether the first line declares a metric, or is a point.
pub(super) fn is_k6_json_lines(head: &[u8]) -> bool {
    let line = head.split(|b| *b == b'\n').next().unwrap_or_default();
    // Scripts may write spaces between names and values.
    let line: Vec<u8> = line.iter().copied().filter(|b| *b != b' ').collect();
    let has = |needle: &[u8]| line.windows(needle.len()).any(|w| w == needle);
    line.starts_with(b"{")
        && has(b"\"metric\":\"")
        && has(b"\"data\":{")
        && (has(b"\"type\":\"Point\"") || has(b"\"type\":\"Metric\""))
}

fn new_k6_draft(format: &'static str) -> RunDraft {
    RunDraft::new(SourceInfo {
        tool: "k6",
        format,
        unit: "ms",
        carries: LatencyDetail::Samples,
        corrected: OmissionCorrection::Uncorrected,
        latency: "http_req_duration: sending, waiting and receiving, without connecting; failed \
                  requests too, 0 where none was sent",
    })
}

/// A point of the metric that has one point per request.
#[derive(Debug, Default)]
struct RequestPoint<'a> {
    method: &'a str,
    name: &'a str,
    url: &'a str,
    status: &'a str,
    error: &'a str,
    expected: &'a str,
    vu: &'a str,
    ended_us: Option<i64>,
    ms: f64,
}

impl RequestPoint<'_> {
    /// Whether a tag says if the request failed.
    fn has_outcome_tag(&self) -> bool {
        [self.status, self.expected, self.error].iter().any(|tag| !tag.is_empty())
    }
}

/// A request whose tags do not say whether it failed. It waits for the next point of
/// `http_req_failed`.
struct RequestAwaitingOutcome {
    method: String,
    name: String,
    url: String,
    vu: String,
    ended_us: Option<i64>,
    ms: f64,
}

/// Adds a request. Returns `false` if its numbers are not valid.
fn add_request_to_draft(draft: &mut RunDraft, point: &RequestPoint<'_>) -> bool {
    let (Some(latency_us), Some(ended_us)) = (millis_to_micros(point.ms), point.ended_us) else {
        return false;
    };
    let status = point.status.parse().unwrap_or_default();
    let redirected = (300..400).contains(&status);
    let outcome = match (point.expected, outcome_from_status(status)) {
        _ if !point.has_outcome_tag() => RequestOutcome::Ok,
        ("true", _) => crate::request_classification::classify_success(status),
        // Only `http_req_failed` says so.
        ("false", _) if status == 0 && point.error.is_empty() => RequestOutcome::Rejected,
        ("false", _) => classify_failure(status, point.error),
        (_, RequestOutcome::Network) => classify_failure(status, point.error),
        (_, other) => other,
    };
    let name = truncate_name(if point.name.is_empty() { point.url } else { point.name });
    let vu = (!point.vu.is_empty() && point.vu != "0")
        .then(|| format!("VU {}", truncate_name(point.vu)));
    draft.add_sample(&RequestSample {
        op: &operation_name(truncate_name(point.method), name),
        kind: kind_from_method(point.method),
        // The tag `url` repeats the name if the script set one.
        url: if point.url.contains("://") { point.url } else { "" },
        began_us: Some(ended_us.saturating_sub_unsigned(latency_us)),
        latency_us: Some(latency_us),
        outcome,
        redirected,
        client: vu.as_deref(),
        status,
        error: point.error,
    });
    if !point.has_outcome_tag() {
        draft.warn(NO_STATUS_WARNING);
    }
    if redirected {
        draft.warn(
            "k6 counts each hop of a redirect as a request of its own. Such a hop is counted as a \
             successful request here.",
        );
    }
    true
}

/// The operation name, such as `GET /kv`. If the request's name is a URL, only its path is used.
fn operation_name<'a>(method: &str, name: &'a str) -> Cow<'a, str> {
    let path = if name.contains("://") || name.is_empty() { url_path(name) } else { name };
    if method.is_empty() { Cow::Borrowed(path) } else { Cow::Owned(format!("{method} {path}")) }
}

pub(super) fn warn_about_dropped_iterations(draft: &mut RunDraft, iterations: f64) {
    if iterations >= 1.0 {
        draft.add_uncounted_failures("dropped iterations", format!(
            "k6 dropped {iterations:.0} iterations: it did not keep the rate that it was asked for."
        ));
    }
}

/// The runs that were read, and the current one.
struct K6RunCollector {
    finished: Vec<RunDraft>,
    current: RunDraft,
    dropped_iterations: f64,
    /// The latest time in the current run.
    last_us: Option<i64>,
    /// From the start of the current run's first request to the end of its last one.
    requests_us: Option<(i64, i64)>,
    pending: Option<RequestAwaitingOutcome>,
    thresholds: K6Thresholds,
    format: &'static str,
}

impl K6RunCollector {
    fn new(format: &'static str) -> K6RunCollector {
        K6RunCollector {
            finished: Vec::new(),
            current: new_k6_draft(format),
            dropped_iterations: 0.0,
            last_us: None,
            requests_us: None,
            pending: None,
            thresholds: K6Thresholds::default(),
            format,
        }
    }

    /// Adds a request. Returns `false` if its numbers are not valid.
    fn add_request(&mut self, point: &RequestPoint<'_>) -> bool {
        if let (Some(ended), Some(latency)) = (point.ended_us, millis_to_micros(point.ms)) {
            let began = ended.saturating_sub_unsigned(latency);
            let (first, last) = self.requests_us.unwrap_or((began, ended));
            self.requests_us = Some((first.min(began), last.max(ended)));
        }
        if point.has_outcome_tag() {
            return add_request_to_draft(&mut self.current, point);
        }
        self.resolve_pending_request("");
        if millis_to_micros(point.ms).is_none() || point.ended_us.is_none() {
            return false;
        }
        self.pending = Some(RequestAwaitingOutcome {
            method: truncate_name(point.method).into(),
            name: truncate_name(point.name).into(),
            url: truncate_name(point.url).into(),
            vu: truncate_name(point.vu).into(),
            ended_us: point.ended_us,
            ms: point.ms,
        });
        true
    }

    /// Adds the pending request. `expected_response` is `true` or `false`, like k6's tag
    /// `expected_response`, or empty if unknown.
    fn resolve_pending_request(&mut self, expected_response: &str) {
        let Some(pending) = self.pending.take() else { return };
        let point = RequestPoint {
            method: &pending.method,
            name: &pending.name,
            url: &pending.url,
            vu: &pending.vu,
            ended_us: pending.ended_us,
            ms: pending.ms,
            expected: expected_response,
            ..RequestPoint::default()
        };
        add_request_to_draft(&mut self.current, &point);
    }

    /// Handles a point of any metric but `http_req_duration`.
    fn add_other_point(&mut self, metric: &str, ended_us: Option<i64>, value: f64) {
        match metric {
            "http_req_failed" => {
                self.resolve_pending_request(if value > 0.0 { "false" } else { "true" })
            }
            "vus" => {
                if let Some(at_us) = ended_us {
                    self.current.set_users_at_time(at_us, value);
                }
            }
            "vus_max" if (0.0..=MAX_USERS).contains(&value) => {
                self.current.clients_planned = self.current.clients_planned.max(Some(value as u32));
            }
            "dropped_iterations" if (0.0..=MAX_DROPPED_ITERATIONS).contains(&value) => {
                self.dropped_iterations += value;
            }
            "grpc_req_duration" | "ws_session_duration" => {
                self.current.warn(format!(
                    "Only HTTP requests are read: points of {metric} were left out."
                ));
            }
            _ => {}
        }
    }

    /// Begins the next run. Returns `false` if there are too many.
    fn try_start_next_run(&mut self) -> bool {
        self.finish_current_run();
        self.finished.len() < MAX_RUNS_TO_PARSE
    }

    /// k6's own rate counts the pause of the last iteration. That matters if it is most of the run.
    fn include_final_pause(&mut self) {
        let Some(((first, last), end)) = self.requests_us.take().zip(self.last_us) else { return };
        if end.saturating_sub(last) > last.saturating_sub(first) {
            self.current.duration_s.get_or_insert(end.saturating_sub(first) as f64 / 1e6);
        }
    }

    fn finish_current_run(&mut self) {
        self.resolve_pending_request("");
        warn_about_dropped_iterations(&mut self.current, self.dropped_iterations);
        self.dropped_iterations = 0.0;
        self.current.thresholds.extend(self.thresholds.take_results());
        self.include_final_pause();
        k6_script::finish_script_run(&mut self.current, self.last_us.take());
        let finished = std::mem::replace(&mut self.current, new_k6_draft(self.format));
        if !finished.is_empty() {
            self.finished.push(finished);
        }
    }

    fn into_drafts(mut self, format: &str) -> Result<Vec<RunDraft>, ImportError> {
        self.finish_current_run();
        if self.finished.is_empty() {
            return Err(ImportError::no_requests(
                format,
                "it has no points of “http_req_duration”",
            ));
        }
        Ok(self.finished)
    }
}

#[cfg(test)]
mod tests {
    use super::csv_output::parse_epoch_us_and_coarseness;
    use super::*;
    use crate::input::ImportInput;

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

    #[test]
    fn names_operation_by_url_path() {
        assert_eq!(operation_name("GET", "http://u:p@h:1/kv/a?token=x#y"), "GET /kv/a");
        assert_eq!(operation_name("GET", "http://h:1?token=a/b"), "GET /");
        assert_eq!(operation_name("POST", "set a key"), "POST set a key");
        assert_eq!(operation_name("", ""), "/");
    }

    #[test]
    fn repeated_metric_declaration_starts_next_run() {
        let run = "{\"type\":\"Metric\",\"metric\":\"http_req_duration\",\"data\":{}}\n\
                   {\"type\":\"Point\",\"metric\":\"http_req_duration\",\"data\":{\"time\":\
                   \"2026-11-27T21:25:21Z\",\"value\":5,\"tags\":{\"status\":\"200\"}}}\n";
        let text = run.repeat(3) + "{\"type\":\"Poi";
        let drafts =
            parse_k6_json_lines(&mut ImportInput::new("x", text.as_bytes()).unwrap()).unwrap();
        assert_eq!(drafts.len(), 3);
        assert!(drafts.last().unwrap().warnings().iter().any(|w| w.contains("cut off")));
    }
}
