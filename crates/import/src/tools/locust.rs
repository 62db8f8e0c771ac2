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
//!
//! Invariant: each request is counted once, whatever the sum rows are called and wherever they are.

pub(super) mod csv_files;
mod history;
mod rows;

use std::collections::BTreeMap;

use fwit_plan::protocol::OperationKind;
use fwit_quantities::sample::RequestOutcome;
use fwit_run_file::format::UNEXPLAINED_LOCUST_FAILURE;
use fwit_run_file::import_source::{LatencyDetail, OmissionCorrection};
use serde::Deserialize;
use serde_json::Value;

use self::rows::{AGGREGATE_NAME, LocustRowStats};
use super::csv_header::{find_column, header_has_columns};
use super::skipped_rows::SkippedRows;
use super::{Importer, RecordLayout};
use crate::csv_rows::{csv_error, is_same_column_name};
use crate::draft::{LatencyDefinition, OpNodeIndex, RoutineWarning, RunDraft, SourceInfo};
use crate::error::ImportError;
use crate::input::ImportInput;
use crate::quotation::quote_line;
use crate::request_classification::{classify_failure, kind_from_method};
use crate::time_span::TimeSpan;
use crate::units::{
    MAX_LATENCY_US, epoch_secs_to_micros, millis_to_micros, parse_rfc3339_to_epoch_us,
};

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

/// The name of the row that sums up all names, in old versions.
const LEGACY_AGGREGATE_NAME: &str = "Total";

/// Maximum number of distinct request names while parsing.
const MAX_NAMES: usize = 5_000;

/// The totals of one request name.
struct OperationTotals {
    name: String,
    kind: Option<OperationKind>,
    stats: LocustRowStats,
}

struct StatsRow {
    /// Empty for a sum.
    method: String,
    name: String,
    rate: Option<f64>,
    stats: LocustRowStats,
}

#[derive(Default)]
struct StatsTable {
    names: Vec<StatsRow>,
    /// Rows without a method.
    sums: Vec<StatsRow>,
}

impl StatsTable {
    /// Adds a row. Returns `false` if there are too many.
    fn add_row(&mut self, row: StatsRow) -> bool {
        let rows = if row.method.is_empty() { &mut self.sums } else { &mut self.names };
        let has_capacity = rows.len() < MAX_NAMES;
        if has_capacity {
            rows.push(row);
        }
        has_capacity
    }

    /// Returns the rows of single names, and the aggregate row. Other sum rows are dropped with a
    /// warning.
    fn into_operations_and_aggregate(
        mut self,
        draft: &mut RunDraft,
    ) -> (Vec<OperationTotals>, Option<StatsRow>) {
        self.include_failures_in_legacy_counts();
        let aggregate = self.take_aggregate_row();
        if let Some(requests @ 1..) = aggregate.as_ref().map(|row| row.stats.requests) {
            self.move_named_sums(requests);
        }
        if let Some(first) = self.sums.first() {
            let name = op_name(&first.method, &first.name);
            draft.warn(format!("Rows that sum up others were left out, such as “{name}”."));
        }
        let operations = self.names.into_iter().map(|row| OperationTotals {
            name: op_name(&row.method, &row.name),
            kind: Some(kind_from_method(&row.method)),
            stats: row.stats,
        });
        (operations.collect(), aggregate)
    }

    fn requests_of_names(&self) -> u64 {
        self.names.iter().fold(0, |sum: u64, row| sum.saturating_add(row.stats.requests))
    }

    /// The aggregate row's name may have been translated, or moved to the method column.
    fn take_aggregate_row(&mut self) -> Option<StatsRow> {
        let requests = self.requests_of_names();
        let named = |name| self.sums.iter().position(|row| is_same_column_name(&row.name, name));
        let among_sums = named(AGGREGATE_NAME)
            .or_else(|| named(LEGACY_AGGREGATE_NAME))
            .or_else(|| self.sums.iter().position(|row| row.stats.requests == requests));
        if let Some(at) = among_sums {
            return Some(self.sums.remove(at));
        }
        // Among the names, it has as many requests as all other rows together.
        let is_aggregate =
            |row: &StatsRow| row.name.is_empty() && 2 * row.stats.requests == requests;
        let at = self.names.iter().position(is_aggregate)?;
        Some(self.names.remove(at))
    }

    /// While the names add up to more than the aggregate, one of them is a sum row.
    fn move_named_sums(&mut self, aggregate_requests: u64) {
        while let excess @ 1.. = self.requests_of_names().saturating_sub(aggregate_requests) {
            let is_sum = |row: &StatsRow| {
                row.stats.requests >= aggregate_requests || row.stats.requests == excess
            };
            let Some(at) = self.names.iter().rposition(is_sum) else { return };
            self.sums.push(self.names.remove(at));
        }
    }

    /// Up to version 0.12, Locust's requests are those that succeeded. If a row has more failures
    /// than requests, the file is of such a version.
    fn include_failures_in_legacy_counts(&mut self) {
        let rows = || self.names.iter().chain(&self.sums);
        if rows().any(|row| row.stats.failures > row.stats.requests) {
            for row in self.names.iter_mut().chain(&mut self.sums) {
                row.stats.requests = row.stats.requests.saturating_add(row.stats.failures);
            }
        }
    }
}

/// The tool whose files belong together.
pub(crate) const LOCUST_TOOL_NAME: &str = JSON_IMPORTER.tool;

pub(crate) fn has_only_failures(draft: &RunDraft) -> bool {
    draft.source_info.format == FAILURES_IMPORTER.format
}

pub(crate) fn is_history(draft: &RunDraft) -> bool {
    draft.source_info.format == csv_files::HISTORY_IMPORTER.format
}

/// The share of a run's requests that a file may lack and still count as complete. Locust writes
/// its CSV files once per second, so the last requests may be missing there.
pub(crate) fn tolerated_missing_share(draft: &RunDraft, duration_s: f64) -> f64 {
    const UNWRITTEN_S: f64 = 2.0;
    const SLACK: f64 = 0.05;
    if draft.source_info.tool == LOCUST_TOOL_NAME { UNWRITTEN_S / duration_s + SLACK } else { 0.0 }
}

/// Adds another file of the same run. Returns `false` if it has nothing to add.
pub(crate) fn try_merge(run: &mut RunDraft, other: RunDraft) -> bool {
    if has_only_failures(&other) {
        run.merge_warnings(&other);
        if other.has_errors() {
            merge_failure_reasons(run, &other);
        }
        return other.has_errors();
    }
    if other.source_info.tool != LOCUST_TOOL_NAME {
        return false;
    }
    if is_history(&other) {
        merge_history(run, &other);
    }
    run.merge_warnings(&other);
    run.alternatives.extend(other.alternatives);
    true
}

fn merge_history(run: &mut RunDraft, history: &RunDraft) {
    if !history.has_time_range() {
        return;
    }
    if !run.has_series() {
        run.started_us = history.started_us;
        // The history has whole seconds only.
        run.duration_s = run.duration_s.or(history.duration_s);
        run.withdraw_warning(NO_START_TIME_WARNING);
    }
    let has_percentiles = run.merge_series(history);
    run.clients_planned = history.clients_planned;
    if has_percentiles {
        run.warn_routinely(TEN_SECOND_WINDOW_WARNING);
    }
}

/// Replaces unexplained failures with those from the failures file.
fn merge_failure_reasons(run: &mut RunDraft, failures: &RunDraft) {
    let left = run.explain_failures(UNEXPLAINED_FAILURE_MESSAGE, failures);
    run.withdraw_warning(NO_FAILURE_REASONS_WARNING);
    if left > 0 {
        run.warn(format!(
            "The files do not say why {left} of the requests failed: they count as network errors."
        ));
    }
}

/// Imports Locust's `_failures.csv`, which has the failure reasons. It does not count requests, so
/// it can only be imported together with another file of the same run. `_exceptions.csv` and the
/// old percentile file are recognized, but add nothing.
///
/// Imported: method, name, error, occurrences, and first and last timestamp (RFC 3339, since 2.43).
pub const FAILURES_IMPORTER: Importer = Importer {
    tool: "Locust",
    format: "failures CSV",
    layout: RecordLayout::Table,
    recognizes: is_auxiliary_locust_csv,
    read: parse_failures_csv,
};

const MAX_ROWS: usize = 5_000;

fn is_auxiliary_locust_csv(head: &[u8]) -> bool {
    let is_old_percentile_file = header_has_columns(head, &["Name", "# requests", "50%", "100%"])
        && !(csv_files::STATS_IMPORTER.recognizes)(head);
    is_old_percentile_file
        || header_has_columns(head, &["Method", "Name", "Error", "Occurrences"])
        || header_has_columns(head, &["Count", "Message", "Traceback", "Nodes"])
}

/// The error if this is the only file of a run.
pub(crate) fn missing_main_file_error() -> ImportError {
    ImportError::Unsupported(
        "This file of Locust lists failures, exceptions or percentiles only. Drop it on the page \
         together with the other files of its run, such as NAME_stats.csv, or put them in one \
         archive."
            .into(),
    )
}

fn parse_failures_csv(input: &mut ImportInput<'_>) -> Result<Vec<RunDraft>, ImportError> {
    let mut draft = csv_files::new_locust_csv_draft(FAILURES_IMPORTER.format);
    let mut csv = csv::ReaderBuilder::new().flexible(true).from_reader(input.reader_mut());
    let header = csv.headers().map_err(|e| csv_error("Locust failures CSV", &e))?.clone();
    let header: Vec<String> = header.iter().map(Into::into).collect();
    let column = |name: &str| find_column(&header, name);
    let columns = [column("Method"), column("Name"), column("Error"), column("Occurrences")];
    let [Some(method), Some(name), Some(error), Some(count)] = columns else {
        return Ok(vec![draft]);
    };
    let times = [column("First Seen"), column("Last Seen")];
    let mut invalid = SkippedRows::default();
    let mut rows = csv.records();
    let line_of = |position: Option<&csv::Position>| position.map_or(1, csv::Position::line);
    for row in rows.by_ref().take(MAX_ROWS) {
        let row = match row {
            Ok(row) => row,
            Err(error) => {
                invalid.record_skipped_line(line_of(error.position()));
                continue;
            }
        };
        let cell = |at| row.get(at).unwrap_or_default().trim();
        let Some(n) = cell(count).parse().ok().filter(|n| (1..=MAX_COUNT).contains(n)) else {
            invalid.record_skipped_line(line_of(row.position()));
            continue;
        };
        let [first, last] = times.map(|at| parse_rfc3339_to_epoch_us(cell(at?)));
        let op_node = draft.op_node_index(
            &op_name(cell(method), cell(name)),
            Some(kind_from_method(cell(method))),
            "",
        );
        let outcome = classify_failure(http_status_from_error(cell(error)), cell(error));
        let span = first.zip(last).map(|(first_us, last_us)| TimeSpan { first_us, last_us });
        draft.add_error_details(op_node, outcome, cell(error), n, span);
    }
    // The warnings name the file, because they are shown with a run that has several.
    invalid.warn_with_subject(&mut draft, "Invalid rows of the failures file", "line");
    if rows.next().is_some() {
        draft.warn_of_loss(format!(
            "The failures file has more than {MAX_ROWS} rows: the rest were left out."
        ));
    }
    Ok(vec![draft])
}

/// The status in `HTTPError('404 Client Error: …')` or `BadStatusCode('…', code=404)`; 0 if
/// there is none.
fn http_status_from_error(error: &str) -> u16 {
    let after = ["HTTPError('", "code="].iter().find_map(|mark| Some(error.split_once(mark)?.1));
    let digits = after.and_then(|text| text.get(..3)).and_then(|text| text.parse().ok());
    digits.filter(|status| (400..600).contains(status)).unwrap_or(0)
}

/// What Locust measures as latency.
const LATENCY_DEFINITION: LatencyDefinition = LatencyDefinition::new(
    "from the start of a request to the end of its response, ms rounded to two \
                  digits from 100 ms on",
    "failed requests too",
);
const UNEXPLAINED_FAILURE_MESSAGE: &str = UNEXPLAINED_LOCUST_FAILURE;
const MAX_COUNT: u64 = 1 << 39;

fn new_locust_draft(format: &'static str, carries: LatencyDetail) -> RunDraft {
    RunDraft::new(SourceInfo {
        tool: "Locust",
        format,
        unit: "ms, two digits from 100 ms on",
        carries,
        corrected: OmissionCorrection::Uncorrected,
        latency: LATENCY_DEFINITION,
    })
}

/// The name of a request as in Locust's tables: `GET /kv`.
fn op_name(method: &str, name: &str) -> String {
    quote_line(format!("{} {}", method.trim(), name.trim()).trim())
}

/// Counts `requests` requests, of which `failures` failed.
fn add_ok_and_failed_counts(
    draft: &mut RunDraft,
    op_node: OpNodeIndex,
    requests: u64,
    failures: u64,
) {
    draft.add_requests(op_node, RequestOutcome::Ok, requests.saturating_sub(failures));
    if failures > 0 {
        let outcome = classify_failure(0, "");
        draft.add_requests(op_node, outcome, failures);
        draft.add_error_details(op_node, outcome, UNEXPLAINED_FAILURE_MESSAGE, failures, None);
        draft.warn_routinely(NO_FAILURE_REASONS_WARNING);
    }
}

/// The warning for every file with percentiles.
const PERCENTILES_ONLY_WARNING: RoutineWarning =
    RoutineWarning("It has percentiles only: Locust's --json-file has the latencies themselves.");

/// The warning for a full history.
const MEDIAN_ONLY_WARNING: RoutineWarning =
    RoutineWarning("Of the whole run it has the median only.");
/// The warning for a short history.
const SHORT_HISTORY_WARNING: RoutineWarning = RoutineWarning(
    "It was written without --csv-full-history: it has no single names, and no \
     percentiles by second.",
);

/// The warning for a short history of versions up to 1, which has percentiles by second.
const NO_NAMES_WARNING: RoutineWarning =
    RoutineWarning("It was written without --csv-full-history: it has no single names.");
/// The warning for a table of totals.
const NO_START_TIME_WARNING: RoutineWarning =
    RoutineWarning("It does not say when the run was; how long it took follows from its rate.");

const NO_FAILURE_REASONS_WARNING: RoutineWarning =
    RoutineWarning("The file does not say why requests failed: they count as network errors.");

/// A note on the percentiles of a full history.
const TEN_SECOND_WINDOW_WARNING: RoutineWarning =
    RoutineWarning("Percentiles by second are those of the ten seconds before.");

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

    #[test]
    fn the_run_warns_of_rows_that_were_left_out() {
        let valid = "GET,/a,refused,1\n";
        let invalid = "GET,/a,refused,many\n";
        for (rows, expected) in [
            (valid.repeat(MAX_ROWS), None),
            (valid.repeat(MAX_ROWS + 1), Some("more than 5000 rows")),
            (format!("{valid}{invalid}"), Some("left out: 1, the first in line 3")),
            (invalid.to_string(), Some("left out: 1, the first in line 2")),
        ] {
            let text = format!("Method,Name,Error,Occurrences\n{rows}");
            let mut input = ImportInput::new("x", text.as_bytes()).unwrap();
            let failures = parse_failures_csv(&mut input).unwrap().remove(0);
            let mut run = csv_files::new_locust_csv_draft("stats CSV");
            try_merge(&mut run, failures);
            let warnings = run.warnings().join("\n");
            assert_eq!(warnings.contains("left out"), expected.is_some(), "{warnings}");
            assert!(expected.is_none_or(|part| warnings.contains(part)), "{warnings}");
        }
    }

    #[test]
    fn the_status_is_found_in_the_text_of_an_error() {
        for (text, expected) in [
            ("HTTPError('404 Client Error: Not Found for url: /a/503')", 404),
            ("BadStatusCode('http://10.0.0.1:450/a', code=503)", 503),
            ("ConnectionRefusedError(111, 'Connection refused')", 0),
            ("HTTPSConnectionPool(host='x', port=443): Max retries exceeded", 0),
            ("CatchResponseError('slower than 500 ms')", 0),
        ] {
            assert_eq!(http_status_from_error(text), expected, "{text}");
        }
    }
}
