//! Collects k6's points into runs.

use fwit_run_file::import_source::LatencyDetail;

use super::request::{ExpectedResponse, RequestPoint, add_request_to_draft};
use crate::draft::{MAX_USERS, RunDraft};
use crate::error::ImportError;
use crate::time_span::TimeSpan;
use crate::tools::MAX_RUNS_TO_PARSE;
use crate::tools::k6_script_run::finish_script_run;
use crate::tools::k6_source::{k6_source_info, warn_about_dropped_iterations};
use crate::tools::k6_thresholds::K6Thresholds;
use crate::truncation::truncate_name;
use crate::units::millis_to_micros;

/// A larger value of `dropped_iterations` is invalid.
const MAX_DROPPED_ITERATIONS: f64 = 1e15;

fn new_k6_draft(format: &'static str) -> RunDraft {
    RunDraft::new(k6_source_info(format, LatencyDetail::Samples))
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

/// The runs that were read, and the current one.
pub(super) struct K6RunCollector {
    finished: Vec<RunDraft>,
    pub current: RunDraft,
    dropped_iterations: f64,
    /// The latest time in the current run.
    last_us: Option<i64>,
    /// From the start of the current run's first request to the end of its last one.
    requests: Option<TimeSpan>,
    pending: Option<RequestAwaitingOutcome>,
    pub thresholds: K6Thresholds,
    format: &'static str,
}

impl K6RunCollector {
    pub(super) fn new(format: &'static str) -> K6RunCollector {
        K6RunCollector {
            finished: Vec::new(),
            current: new_k6_draft(format),
            dropped_iterations: 0.0,
            last_us: None,
            requests: None,
            pending: None,
            thresholds: K6Thresholds::default(),
            format,
        }
    }

    /// Adds a request. Returns `false` if its numbers are not valid.
    pub(super) fn add_request(&mut self, point: &RequestPoint<'_>) -> bool {
        if let (Some(ended), Some(latency)) = (point.ended_us, millis_to_micros(point.ms)) {
            let began = ended.saturating_sub_unsigned(latency);
            self.requests = Some(TimeSpan { first_us: began, last_us: ended }.union(self.requests));
        }
        if point.has_outcome_tag() {
            return add_request_to_draft(&mut self.current, point);
        }
        self.resolve_pending_request(ExpectedResponse::Missing);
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

    /// Extends the current run to the time of a point.
    pub(super) fn record_time(&mut self, at_us: Option<i64>) {
        self.last_us = self.last_us.max(at_us);
    }

    fn resolve_pending_request(&mut self, expected: ExpectedResponse) {
        let Some(pending) = self.pending.take() else { return };
        let point = RequestPoint {
            method: &pending.method,
            name: &pending.name,
            url: &pending.url,
            vu: &pending.vu,
            ended_us: pending.ended_us,
            ms: pending.ms,
            expected,
            ..RequestPoint::default()
        };
        add_request_to_draft(&mut self.current, &point);
    }

    /// Handles a point of any metric but `http_req_duration`.
    pub(super) fn add_other_point(&mut self, metric: &str, ended_us: Option<i64>, value: f64) {
        match metric {
            "http_req_failed" => {
                self.resolve_pending_request(if value > 0.0 {
                    ExpectedResponse::No
                } else {
                    ExpectedResponse::Yes
                });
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
    pub(super) fn try_start_next_run(&mut self) -> bool {
        self.finish_current_run();
        self.finished.len() < MAX_RUNS_TO_PARSE
    }

    /// k6's own rate counts the pause of the last iteration. That matters if it is most of the run.
    fn include_final_pause(&mut self) {
        let Some((requests, end)) = self.requests.take().zip(self.last_us) else { return };
        if end.saturating_sub(requests.last_us) > requests.length_us() {
            self.current
                .duration_s
                .get_or_insert(end.saturating_sub(requests.first_us) as f64 / 1e6);
        }
    }

    fn finish_current_run(&mut self) {
        self.resolve_pending_request(ExpectedResponse::Missing);
        warn_about_dropped_iterations(&mut self.current, self.dropped_iterations);
        self.dropped_iterations = 0.0;
        self.current.thresholds.extend(self.thresholds.take_results());
        self.include_final_pause();
        finish_script_run(&mut self.current, self.last_us.take());
        let finished = std::mem::replace(&mut self.current, new_k6_draft(self.format));
        if !finished.is_empty() {
            self.finished.push(finished);
        }
    }

    pub(super) fn into_drafts(mut self, format: &str) -> Result<Vec<RunDraft>, ImportError> {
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
