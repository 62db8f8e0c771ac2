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

use std::borrow::Cow;
use std::collections::HashSet;
use std::io::BufRead;

use fwit_plan::url_parts::has_scheme;
use fwit_quantities::sample::RequestOutcome;
use fwit_run_file::import_source::LatencyDetail;
use serde::Deserialize;

use super::csv_header::{find_column, header_has_columns};
use super::k6_script::{self, finish_script_run, start_script_run};
use super::k6_source::{k6_source_info, warn_about_dropped_iterations};
use super::k6_thresholds::K6Thresholds;
use super::skipped_rows::SkippedRows;
use super::{Importer, MAX_RUNS_TO_PARSE, RecordLayout, timestamps};
use crate::csv_rows::{CsvRowReader, is_same_column_name};
use crate::draft::{MAX_USERS, RequestSample, RunDraft};
use crate::error::ImportError;
use crate::input::ImportInput;
use crate::quotation::truncate_name;
use crate::request_classification::{
    classify_failure, classify_success, kind_from_method, outcome_from_status,
};
use crate::time_span::TimeSpan;
use crate::units::{millis_to_micros, parse_rfc3339_to_epoch_us};
use crate::url::url_path;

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

/// Maximum number of metric names that are remembered. A name that is declared again starts the
/// next run.
const MAX_METRIC_NAMES: usize = 1_000;

#[derive(Deserialize)]
struct JsonLine<'a> {
    #[serde(rename = "type", borrow)]
    kind: Cow<'a, str>,
    #[serde(borrow)]
    metric: Cow<'a, str>,
    #[serde(borrow)]
    data: MetricOrPointPayload<'a>,
}

#[derive(Deserialize)]
struct MetricOrPointPayload<'a> {
    #[serde(borrow, default)]
    time: Cow<'a, str>,
    value: Option<f64>,
    #[serde(borrow, default)]
    tags: Option<PointTags<'a>>,
    #[serde(borrow, default)]
    metadata: Option<PointMetadata<'a>>,
    #[serde(rename = "type", borrow, default)]
    metric_kind: Cow<'a, str>,
    thresholds: Option<Vec<ThresholdDeclaration>>,
}

/// A threshold: its text, or an object that contains it.
#[derive(Deserialize)]
#[serde(untagged)]
enum ThresholdDeclaration {
    Text(String),
    Long { threshold: String },
}

impl ThresholdDeclaration {
    fn into_expression(self) -> String {
        match self {
            ThresholdDeclaration::Text(text) => text,
            ThresholdDeclaration::Long { threshold } => threshold,
        }
    }
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct PointTags<'a> {
    #[serde(borrow)]
    method: Cow<'a, str>,
    #[serde(borrow)]
    name: Cow<'a, str>,
    #[serde(borrow)]
    url: Cow<'a, str>,
    #[serde(borrow)]
    status: Cow<'a, str>,
    #[serde(borrow)]
    error: Cow<'a, str>,
    #[serde(borrow)]
    expected_response: Cow<'a, str>,
    #[serde(borrow)]
    vu: Cow<'a, str>,
    // Only in results of a script exported by fwit.
    #[serde(borrow)]
    op: Cow<'a, str>,
    #[serde(borrow)]
    outcome: Cow<'a, str>,
    #[serde(borrow)]
    node: Cow<'a, str>,
    #[serde(borrow)]
    phase: Cow<'a, str>,
    #[serde(borrow)]
    redirected: Cow<'a, str>,
    #[serde(borrow)]
    #[serde(rename = "why")]
    error_message: Cow<'a, str>,
    #[serde(borrow)]
    fwit_hop: Cow<'a, str>,
}

impl PointTags<'_> {
    fn to_script_tags(&self) -> k6_script::ScriptTags<'_> {
        k6_script::ScriptTags {
            op: &self.op,
            outcome: &self.outcome,
            node: &self.node,
            phase: &self.phase,
            redirected: &self.redirected,
            error_message: &self.error_message,
            hop: &self.fwit_hop,
        }
    }
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct PointMetadata<'a> {
    #[serde(borrow)]
    vu: Cow<'a, str>,
    /// Only in results of a script exported by fwit.
    #[serde(borrow)]
    plan: Cow<'a, str>,
}

/// Reads k6's points from JSON lines.
fn parse_k6_json_lines(input: &mut ImportInput<'_>) -> Result<Vec<RunDraft>, ImportError> {
    let mut runs = K6RunCollector::new("JSON lines");
    let mut declared = HashSet::new();
    let mut malformed = SkippedRows::default();
    let mut invalid = SkippedRows::default();
    let mut line_number = 0;
    while let Some(text) = input.next_line()? {
        line_number += 1;
        if text.trim().is_empty() {
            continue;
        }
        let Ok(line) = serde_json::from_str::<JsonLine<'_>>(&text) else {
            malformed.record_skipped_line(line_number);
            continue;
        };
        if line.kind == "Metric" {
            if !declare_metric(&mut runs, &mut declared, line) {
                break;
            }
        } else if !add_point(&mut runs, line) {
            invalid.record_skipped_line(line_number);
        }
    }

    if malformed.take_truncated_last_line(line_number) {
        runs.current.warn_of_loss("The file is cut off in its last line: the run may be longer.");
    }
    malformed.warn_with_subject(&mut runs.current, "Lines that are not k6's JSON", "line");
    invalid.warn_with_subject(&mut runs.current, "Requests without a valid time", "line");
    runs.into_drafts("k6 JSON lines")
}

/// `declared` has the metrics of the current run. Returns `false` if there are too many runs.
fn declare_metric(
    runs: &mut K6RunCollector,
    declared: &mut HashSet<String>,
    line: JsonLine<'_>,
) -> bool {
    if declared.contains(&*line.metric) {
        // k6 declares each metric once per run.
        declared.clear();
        if !runs.try_start_next_run() {
            return false;
        }
    }
    if declared.len() < MAX_METRIC_NAMES {
        declared.insert(line.metric.to_string());
    }
    let declarations = line.data.thresholds.into_iter().flatten();
    let expressions = declarations.map(ThresholdDeclaration::into_expression).collect();
    runs.thresholds.declare(&line.metric, &line.data.metric_kind, expressions);
    true
}

/// Returns `false` if the point is a request whose values are not valid.
fn add_point(runs: &mut K6RunCollector, line: JsonLine<'_>) -> bool {
    let metric = &*line.metric;
    let ended_us = parse_rfc3339_to_epoch_us(&line.data.time);
    let value = line.data.value.unwrap_or(f64::NAN);
    let tags = line.data.tags.unwrap_or_default();
    let metadata = line.data.metadata.unwrap_or_default();
    runs.record_time(ended_us);
    runs.thresholds.add_point(metric, value);

    match metric {
        "fwit_run" => start_script_run(&mut runs.current, &metadata.plan, ended_us),
        _ if k6_script::is_script_metric(metric) => {
            let point = k6_script::ScriptPoint { metric, value, ended_us, vu: &metadata.vu };
            return k6_script::add_script_point_if_valid(
                &mut runs.current,
                point,
                &tags.to_script_tags(),
            );
        }
        "http_req_duration" if !tags.fwit_hop.is_empty() => {
            k6_script::count_hop_or_leader_probe(&mut runs.current, &tags.to_script_tags());
        }
        "http_req_duration" => {
            return runs.add_request(&RequestPoint {
                method: &tags.method,
                name: &tags.name,
                url: &tags.url,
                status: &tags.status,
                error: &tags.error,
                expected: ExpectedResponse::from_tag(&tags.expected_response),
                vu: if metadata.vu.is_empty() { &tags.vu } else { &metadata.vu },
                ended_us,
                ms: value,
            });
        }
        _ => runs.add_other_point(metric, ended_us, value),
    }
    true
}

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
struct K6RunCollector {
    finished: Vec<RunDraft>,
    current: RunDraft,
    dropped_iterations: f64,
    /// The latest time in the current run.
    last_us: Option<i64>,
    /// From the start of the current run's first request to the end of its last one.
    requests: Option<TimeSpan>,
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
            requests: None,
            pending: None,
            thresholds: K6Thresholds::default(),
            format,
        }
    }

    /// Adds a request. Returns `false` if its numbers are not valid.
    fn add_request(&mut self, point: &RequestPoint<'_>) -> bool {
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
    fn record_time(&mut self, at_us: Option<i64>) {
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
    fn add_other_point(&mut self, metric: &str, ended_us: Option<i64>, value: f64) {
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
    fn try_start_next_run(&mut self) -> bool {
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

/// The warning for points without the tags `status`, `expected_response` and `error`.
const NO_STATUS_WARNING: &str = "Requests have no status. Keep k6's tags \
                        “status” and “expected_response”.";

/// The tag `expected_response`: whether the script takes the response for a success.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum ExpectedResponse {
    #[default]
    Missing,
    Yes,
    No,
    Unreadable,
}

impl ExpectedResponse {
    fn from_tag(tag: &str) -> ExpectedResponse {
        match tag {
            "" => ExpectedResponse::Missing,
            "true" => ExpectedResponse::Yes,
            "false" => ExpectedResponse::No,
            _ => ExpectedResponse::Unreadable,
        }
    }
}

/// A point of the metric that has one point per request. A text is empty if its tag is missing.
#[derive(Debug, Default)]
struct RequestPoint<'a> {
    method: &'a str,
    name: &'a str,
    url: &'a str,
    status: &'a str,
    error: &'a str,
    expected: ExpectedResponse,
    vu: &'a str,
    ended_us: Option<i64>,
    ms: f64,
}

impl RequestPoint<'_> {
    /// Whether a tag says if the request failed.
    fn has_outcome_tag(&self) -> bool {
        self.expected != ExpectedResponse::Missing
            || !self.status.is_empty()
            || !self.error.is_empty()
    }

    /// `status` is 0 without a response.
    fn outcome(&self, status: u16) -> RequestOutcome {
        match (self.expected, outcome_from_status(status)) {
            _ if !self.has_outcome_tag() => RequestOutcome::Ok,
            (ExpectedResponse::Yes, _) => classify_success(status),
            // Only `http_req_failed` says so.
            (ExpectedResponse::No, _) if status == 0 && self.error.is_empty() => {
                RequestOutcome::Rejected
            }
            (ExpectedResponse::No, _) => classify_failure(status, self.error),
            (_, RequestOutcome::Network) => classify_failure(status, self.error),
            (_, other) => other,
        }
    }
}

/// Adds a request. Returns `false` if its numbers are not valid.
fn add_request_to_draft(draft: &mut RunDraft, point: &RequestPoint<'_>) -> bool {
    let (Some(latency_us), Some(ended_us)) = (millis_to_micros(point.ms), point.ended_us) else {
        return false;
    };
    let status = point.status.parse().unwrap_or_default();
    let redirected = (300..400).contains(&status);
    let outcome = point.outcome(status);
    let name = truncate_name(if point.name.is_empty() { point.url } else { point.name });
    let vu = (!point.vu.is_empty() && point.vu != "0")
        .then(|| format!("VU {}", truncate_name(point.vu)));
    draft.add_sample(&RequestSample {
        op: &operation_name(truncate_name(point.method), name),
        kind: Some(kind_from_method(point.method)),
        // The tag `url` repeats the name if the script set one.
        url: if has_scheme(point.url) { point.url } else { "" },
        began_us: Some(ended_us.saturating_sub_unsigned(latency_us)),
        latency_us: Some(latency_us),
        outcome,
        redirected,
        client: vu.as_deref(),
        status,
        error: point.error,
    });
    if !point.has_outcome_tag() {
        draft.mark_failures_unknown();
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
    let path = if has_scheme(name) || name.is_empty() { url_path(name) } else { name };
    if method.is_empty() { Cow::Borrowed(path) } else { Cow::Owned(format!("{method} {path}")) }
}

fn parse_k6_csv(input: &mut ImportInput<'_>) -> Result<Vec<RunDraft>, ImportError> {
    const FORMAT_NAME: &str = "k6 CSV";
    let mut rows = CsvRowReader::new(input.reader_mut(), b',');
    let mut runs = K6RunCollector::new("CSV");
    if !rows.advance_row()? {
        return Err(ImportError::malformed_at_line(FORMAT_NAME, 1, "there is no first row"));
    }
    let mut columns = CsvColumnIndexes::new(&rows.all_cells());
    let mut short_rows = SkippedRows::default();
    let mut invalid = SkippedRows::default();
    let mut last = 1;
    while rows.advance_row()? {
        last = rows.line_number();
        let metric = rows.cell_text(columns.metric);
        if is_same_column_name(&metric, "metric_name") {
            columns = CsvColumnIndexes::new(&rows.all_cells());
            if !runs.try_start_next_run() {
                break;
            }
            continue;
        }
        if rows.column_count() < columns.count {
            short_rows.record_skipped_line(last);
            continue;
        }

        let (ended_us, is_whole_seconds) =
            parse_epoch_us_and_coarseness(&rows.cell_text(columns.time));
        let value = rows.cell_text(columns.value).parse().unwrap_or(f64::NAN);
        if metric != "http_req_duration" {
            runs.add_other_point(&metric, ended_us, value);
        } else if !add_request(&mut runs, &rows, &columns, ended_us, value) {
            invalid.record_skipped_line(last);
        } else if is_whole_seconds {
            runs.current.warn(
                "Its times are whole seconds: the run's length and rate are only so exact, and \
                 k6's own differ.",
            );
        }
    }
    if short_rows.take_truncated_last_line(last) {
        runs.current.warn_of_loss("The file is cut off in its last row: the run may be longer.");
    }
    short_rows.warn_with_subject(&mut runs.current, "Rows with too few columns", "line");
    invalid.warn_with_subject(&mut runs.current, "Requests without a valid time", "line");
    runs.into_drafts(FORMAT_NAME)
}

/// Adds the request in the current row. Returns `false` if its numbers are not valid.
fn add_request<R: BufRead>(
    runs: &mut K6RunCollector,
    rows: &CsvRowReader<R>,
    columns: &CsvColumnIndexes,
    ended_us: Option<i64>,
    ms: f64,
) -> bool {
    let metadata = rows.cell_text(columns.metadata);
    let extra_tags = rows.cell_text(columns.extra_tags);
    let vu_cell = rows.cell_text(columns.vu);
    let mut pairs = metadata.split('&').chain(extra_tags.split('&'));
    let vu = pairs.find_map(|pair| pair.strip_prefix("vu=")).unwrap_or(&vu_cell);
    runs.add_request(&RequestPoint {
        method: &rows.cell_text(columns.method),
        name: &rows.cell_text(columns.name),
        url: &rows.cell_text(columns.url),
        status: &rows.cell_text(columns.status),
        error: &rows.cell_text(columns.error),
        expected: ExpectedResponse::from_tag(&rows.cell_text(columns.expected_response)),
        vu,
        ended_us,
        ms,
    })
}

/// Positions of the columns that are used.
struct CsvColumnIndexes {
    /// The number of all columns.
    count: usize,
    metric: Option<usize>,
    time: Option<usize>,
    value: Option<usize>,
    method: Option<usize>,
    name: Option<usize>,
    url: Option<usize>,
    status: Option<usize>,
    error: Option<usize>,
    expected_response: Option<usize>,
    vu: Option<usize>,
    extra_tags: Option<usize>,
    metadata: Option<usize>,
}

impl CsvColumnIndexes {
    fn new(header: &[String]) -> CsvColumnIndexes {
        CsvColumnIndexes {
            count: header.len(),
            metric: find_column(header, "metric_name"),
            time: find_column(header, "timestamp"),
            value: find_column(header, "metric_value"),
            method: find_column(header, "method"),
            name: find_column(header, "name"),
            url: find_column(header, "url"),
            status: find_column(header, "status"),
            error: find_column(header, "error"),
            expected_response: find_column(header, "expected_response"),
            vu: find_column(header, "vu"),
            extra_tags: find_column(header, "extra_tags"),
            metadata: find_column(header, "metadata"),
        }
    }
}

/// A time in µs since 1970, and whether it has whole seconds only. Depending on `timeFormat`, it
/// is in seconds, milli-, micro- or nanoseconds since 1970, or RFC 3339.
fn parse_epoch_us_and_coarseness(text: &str) -> (Option<i64>, bool) {
    let Ok(number) = text.parse::<i64>() else {
        let local = || timestamps::parse_timestamp(text, None)?.epoch_us;
        return (parse_rfc3339_to_epoch_us(text).or_else(local), false);
    };
    match number {
        ..0 => (None, false),
        0..100_000_000_000 => (Some(number * 1_000_000), true),
        100_000_000_000..100_000_000_000_000 => (Some(number * 1_000), false),
        100_000_000_000_000..100_000_000_000_000_000 => (Some(number), false),
        _ => (Some(number / 1_000), false),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::input::ImportInput;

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

    #[test]
    fn names_operation_by_url_path() {
        assert_eq!(operation_name("GET", "http://u:p@h:1/kv/a?token=x#y"), "GET /kv/a");
        assert_eq!(operation_name("GET", "http://h:1?token=a/b"), "GET /");
        assert_eq!(operation_name("POST", "set a key"), "POST set a key");
        assert_eq!(operation_name("", ""), "/");
    }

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
}
