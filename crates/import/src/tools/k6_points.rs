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

use fwit_quantities::sample::RequestOutcome;
use fwit_run_file::import_source::{LatencyDetail, OmissionCorrection};
use serde::Deserialize;

use super::k6_thresholds::K6Thresholds;
use super::{
    Importer, MAX_RUNS_TO_PARSE, RecordLayout, find_column, header_has_columns, k6_script,
    timestamps,
};
use crate::csv_cells::is_same_column_name;
use crate::csv_rows::{CsvRowReader, SkippedLineCounter, truncate_name};
use crate::draft::{
    RequestSample, RunDraft, SourceInfo, classify_failure, kind_from_method, outcome_from_status,
};
use crate::error::ImportError;
use crate::input::ImportInput;
use crate::request_classification::url_path;
use crate::units::{millis_to_micros, parse_rfc3339_to_epoch_us};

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

/// Maximum number of metric names that are remembered. A name that is declared again starts the
/// next run.
const MAX_METRIC_NAMES: usize = 1_000;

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

/// Handles points that are not requests: users, dropped iterations, other protocols.
fn add_non_request_point(
    draft: &mut RunDraft,
    metric: &str,
    ended_us: Option<i64>,
    value: f64,
    dropped: &mut f64,
) {
    match metric {
        "vus" => {
            if let Some(at) = ended_us {
                draft.set_users_at_time(at, value);
            }
        }
        "vus_max" if (0.0..=1e9).contains(&value) => {
            draft.clients_planned = draft.clients_planned.max(Some(value as u32));
        }
        "dropped_iterations" if (0.0..=1e15).contains(&value) => *dropped += value,
        "grpc_req_duration" | "ws_session_duration" => {
            draft.warn(format!("Only HTTP requests are read: points of {metric} were left out."));
        }
        _ => {}
    }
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

    /// Adds the pending request. `expected` is `true` or `false`, like k6's tag
    /// `expected_response`, or empty if unknown.
    fn resolve_pending_request(&mut self, expected_response: &str) {
        if let Some(RequestAwaitingOutcome { method, name, url, vu, ended_us, ms }) =
            self.pending.take()
        {
            let method = &*method;
            let name = &*name;
            let url = &*url;
            let vu = &*vu;
            let point = RequestPoint {
                method,
                name,
                url,
                vu,
                ended_us,
                ms,
                expected: expected_response,
                ..RequestPoint::default()
            };
            add_request_to_draft(&mut self.current, &point);
        }
    }

    /// Handles a point of `http_req_failed`.
    fn apply_http_req_failed(&mut self, value: f64) {
        self.resolve_pending_request(if value > 0.0 { "false" } else { "true" });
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

fn parse_k6_json_lines(input: &mut ImportInput<'_>) -> Result<Vec<RunDraft>, ImportError> {
    let mut runs = K6RunCollector::new("JSON lines");
    let mut declared = HashSet::new();
    let mut malformed = SkippedLineCounter::default();
    let mut invalid = SkippedLineCounter::default();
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
            if declared.contains(&*line.metric) {
                // k6 declares each metric once per run.
                declared.clear();
                if !runs.try_start_next_run() {
                    break;
                }
            }
            if declared.len() < MAX_METRIC_NAMES {
                declared.insert(line.metric.to_string());
            }
            let expressions = line.data.thresholds.into_iter().flatten().map(
                |(ThresholdDeclaration::Text(text)
                 | ThresholdDeclaration::Long { threshold: text })| text,
            );
            runs.thresholds.declare(&line.metric, &line.data.metric_kind, expressions.collect());
            continue;
        }
        let ended_us = parse_rfc3339_to_epoch_us(&line.data.time);
        let value = line.data.value.unwrap_or(f64::NAN);
        runs.last_us = runs.last_us.max(ended_us);
        runs.thresholds.add_point(&line.metric, value);
        let tags = line.data.tags.unwrap_or_default();
        let metadata = line.data.metadata.unwrap_or_default();
        if line.metric == "fwit_run" {
            k6_script::start_script_run(&mut runs.current, &metadata.plan, ended_us);
            continue;
        }
        if k6_script::is_script_metric(&line.metric) {
            let point = (&*line.metric, value, ended_us);
            if !k6_script::add_script_point_if_valid(
                &mut runs.current,
                point,
                &tags.to_script_tags(),
                &metadata.vu,
            ) {
                invalid.record_skipped_line(line_number);
            }
            continue;
        }
        if line.metric == "http_req_failed" {
            runs.apply_http_req_failed(value);
            continue;
        }
        if line.metric != "http_req_duration" {
            add_non_request_point(
                &mut runs.current,
                &line.metric,
                ended_us,
                value,
                &mut runs.dropped_iterations,
            );
            continue;
        }
        if !tags.fwit_hop.is_empty() {
            k6_script::count_hop_or_leader_probe(&mut runs.current, &tags.to_script_tags());
            continue;
        }
        let vu = Some(metadata.vu).filter(|vu| !vu.is_empty());
        let point = RequestPoint {
            method: &tags.method,
            name: &tags.name,
            url: &tags.url,
            status: &tags.status,
            error: &tags.error,
            expected: &tags.expected_response,
            vu: vu.as_deref().unwrap_or(&tags.vu),
            ended_us,
            ms: value,
        };
        if !runs.add_request(&point) {
            invalid.record_skipped_line(line_number);
        }
    }
    if malformed.take_truncated_last_line(line_number) {
        runs.current.warn("The file is cut off in its last line: the run may be longer.");
    }
    malformed.add_warning(&mut runs.current, "Lines that are not k6's JSON", "line");
    invalid.add_warning(&mut runs.current, "Requests without a valid time", "line");
    runs.into_drafts("k6 JSON lines")
}

fn parse_k6_csv(input: &mut ImportInput<'_>) -> Result<Vec<RunDraft>, ImportError> {
    const FORMAT_NAME: &str = "k6 CSV";
    let mut rows = CsvRowReader::new(input.reader_mut(), b',');
    let mut runs = K6RunCollector::new("CSV");
    if !rows.advance_row()? {
        return Err(ImportError::malformed_at_line(FORMAT_NAME, 1, "there is no first row"));
    }
    let mut header = rows.all_cells();
    let mut columns = CsvColumnIndexes::new(&header);
    let mut short_rows = SkippedLineCounter::default();
    let mut invalid = SkippedLineCounter::default();
    let mut last = 1;
    while rows.advance_row()? {
        last = rows.line_number();
        let [metric, time, value] = columns.common.map(|at| rows.cell_text(at));
        if is_same_column_name(&metric, "metric_name") {
            header = rows.all_cells();
            columns = CsvColumnIndexes::new(&header);
            if !runs.try_start_next_run() {
                break;
            }
            continue;
        }
        if rows.column_count() < header.len() {
            short_rows.record_skipped_line(last);
            continue;
        }
        let (ended_us, is_whole_seconds) = parse_epoch_us_and_coarseness(&time);
        let value = value.parse().unwrap_or(f64::NAN);
        if metric == "http_req_failed" {
            runs.apply_http_req_failed(value);
            continue;
        }
        if metric != "http_req_duration" {
            add_non_request_point(
                &mut runs.current,
                &metric,
                ended_us,
                value,
                &mut runs.dropped_iterations,
            );
            continue;
        }
        let [method, name, url, status, error, expected, vu, extra, metadata] =
            columns.request_tags.map(|at| rows.cell_text(at));
        let tagged = [&metadata, &extra].into_iter().flat_map(|list| list.split('&'));
        let tagged = tagged.filter_map(|pair| pair.strip_prefix("vu=")).next();
        let point = RequestPoint {
            method: &method,
            name: &name,
            url: &url,
            status: &status,
            error: &error,
            expected: &expected,
            vu: tagged.unwrap_or(&vu),
            ended_us,
            ms: value,
        };
        if !runs.add_request(&point) {
            invalid.record_skipped_line(last);
        } else if is_whole_seconds {
            runs.current.warn(
                "Its times are whole seconds: the run's length and rate are only so exact, and \
                 k6's own differ.",
            );
        }
    }
    if short_rows.take_truncated_last_line(last) {
        runs.current.warn("The file is cut off in its last row: the run may be longer.");
    }
    short_rows.add_warning(&mut runs.current, "Rows with too few columns", "line");
    invalid.add_warning(&mut runs.current, "Requests without a valid time", "line");
    runs.into_drafts(FORMAT_NAME)
}

/// Positions of the columns that are used.
struct CsvColumnIndexes {
    /// Metric, time, value.
    common: [Option<usize>; 3],
    /// Columns that only requests fill.
    request_tags: [Option<usize>; 9],
}

impl CsvColumnIndexes {
    fn new(header: &[String]) -> CsvColumnIndexes {
        let names = [
            "method",
            "name",
            "url",
            "status",
            "error",
            "expected_response",
            "vu",
            "extra_tags",
            "metadata",
        ];
        let column = |name| find_column(header, name);
        CsvColumnIndexes {
            common: ["metric_name", "timestamp", "metric_value"].map(column),
            request_tags: names.map(column),
        }
    }
}

/// A time in µs since 1970, and whether it has whole seconds only. Depending on `timeFormat`, it
/// is in seconds, milli-, micro- or nanoseconds since 1970, or RFC 3339.
fn parse_epoch_us_and_coarseness(text: &str) -> (Option<i64>, bool) {
    let Ok(number) = text.parse::<i64>() else {
        let local = || timestamps::parse_timestamp_to_epoch_us(text, None).and_then(|(at, _)| at);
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
