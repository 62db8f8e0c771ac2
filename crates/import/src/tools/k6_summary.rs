//! Imports k6's end-of-test summary in its three layouts: the data of `handleSummary()`, the file
//! of `--summary-export`, and the machine-readable summary of newer versions. Format:
//! <https://grafana.com/docs/k6/latest/results-output/end-of-test/custom-summary/>. Fixtures:
//! `JSON.stringify(data)` in `handleSummary` and `k6 run --summary-export FILE`, version 1.1.0
//! (PyPI); the machine-readable one is synthetic.
//!
//! - Imported: `http_reqs`, `http_req_duration` and `http_req_failed` with their submetrics
//!   `{name:…}`; `vus_max`, `dropped_iterations`, `checks`, the duration, and all thresholds.
//! - Ignored: `setup_data`, which may contain passwords; other metrics, groups and options, which a
//!   run does not store.
//! - Latency: in ms, whatever unit the printed summary uses, and measured from sending the request.
//! - Pitfalls: in `http_req_failed`, `passes` (or `matches`) counts the failed requests. In a
//!   `--summary-export` file, a threshold that is `true` was crossed.
//! - Not in the file: percentiles that are not in `summaryTrendStats`, per-second values, failure
//!   reasons, and the time of the run (except in the machine-readable layout).

use std::collections::BTreeMap;

use fwit_analysis::run::view::ThresholdResult;
use fwit_plan::url_parts::has_scheme;
use fwit_run_file::format::UNEXPLAINED_K6_FAILURE;
use fwit_run_file::import_source::{LatencyDetail, ReportedSummary};
use serde::Deserialize;
use serde_json::Value;

use super::json_document::parse_json_with_raw_errors;
use super::k6_metric::{K6Metric, K6MetricMap, MAX_COUNT, trend_to_summary};
use super::k6_script::{ScriptSummaryExtras, add_script_summary};
use super::k6_source::{k6_source_info, warn_about_dropped_iterations};
use super::{Importer, RecordLayout, k6_points};
use crate::draft::{MAX_USERS, RunDraft};
use crate::error::ImportError;
use crate::input::ImportInput;
use crate::quotation::quote_line;
use crate::request_classification::{UNNAMED_OPERATION, classify_failure, kind_from_op_name};
use crate::units::parse_rfc3339_to_epoch_us;

pub const SUMMARY_IMPORTER: Importer = Importer {
    tool: "k6",
    format: "summary",
    layout: RecordLayout::Whole,
    recognizes: is_k6_summary,
    read: parse_k6_summary,
};

const FORMAT_NAME: &str = "k6 summary";
/// A summary with thousands of metrics takes 2 MB.
const MAX_SUMMARY_BYTES: usize = 32 * 1024 * 1024;

fn is_k6_summary(head: &[u8]) -> bool {
    let has = |needle: &str| head.windows(needle.len()).any(|w| w == needle.as_bytes());
    head.trim_ascii_start().starts_with(b"{")
        && !k6_points::is_k6_json_lines(head.trim_ascii_start())
        && (has("\"testRunDurationMs\"")
            || has("\"k6Version\"")
            || has("\"k6_version\"")
            || (has("\"root_group\"") && has("\"groups\""))
            || (has("\"metrics\"") && has("\"http_req_duration\"")))
}

#[derive(Deserialize)]
struct K6Summary {
    #[serde(default)]
    metrics: Option<BTreeMap<String, Value>>,
    state: Option<TestRunState>,
    results: Option<SummaryResults>,
    config: Option<SummaryConfig>,
    metadata: Option<SummaryMetadata>,
    /// Only in results of a script exported by fwit.
    fwit: Option<ScriptSummaryExtras>,
}

#[derive(Deserialize)]
struct TestRunState {
    #[serde(rename = "testRunDurationMs")]
    duration_ms: Option<f64>,
}

#[derive(Deserialize)]
struct SummaryResults {
    metrics: Option<Vec<Value>>,
    checks: Option<CheckMetrics>,
}

#[derive(Deserialize)]
struct CheckMetrics {
    metrics: Option<Vec<Value>>,
}

#[derive(Deserialize)]
struct SummaryConfig {
    duration: Option<f64>,
}

#[derive(Deserialize)]
struct SummaryMetadata {
    // k6 1.7 writes the names with `_`.
    #[serde(rename = "generatedAt", alias = "generated_at")]
    generated_at: Option<String>,
    #[serde(rename = "k6Version", alias = "k6_version")]
    version: Option<String>,
}

fn parse_k6_summary(input: &mut ImportInput<'_>) -> Result<Vec<RunDraft>, ImportError> {
    let text = input.read_remaining_text()?;
    if text.len() > MAX_SUMMARY_BYTES {
        let reason = format!("a k6 summary of more than {} MB", MAX_SUMMARY_BYTES / 1024 / 1024);
        return Err(ImportError::TooLarge(reason));
    }
    let document: K6Summary = parse_json_with_raw_errors(FORMAT_NAME, &text)?;
    let mut metrics: K6MetricMap = BTreeMap::new();
    for (name, value) in document.metrics.iter().flatten() {
        metrics.insert(name.clone(), K6Metric::from_json(value));
    }
    let mut checks = Vec::new();
    if let Some(results) = document.results {
        checks = results.checks.and_then(|c| c.metrics).unwrap_or_default();
        for value in results.metrics.unwrap_or_default() {
            if let Some(name) = value.get("name").and_then(Value::as_str) {
                metrics.insert(name.to_string(), K6Metric::from_json(&value));
            }
        }
    }
    let (mut draft, total) = new_summary_draft("summary", &metrics)?;
    draft.duration_s = run_duration_s(document.state, document.config, &metrics);
    if let Some(metadata) = document.metadata {
        draft.version = metadata.version.map(Into::into);
        let end = metadata.generated_at.as_deref().and_then(parse_rfc3339_to_epoch_us);
        let length_us = (draft.duration_s.unwrap_or_default().clamp(0.0, 1e9) * 1e6) as i64;
        draft.started_us = end.map(|end| end.saturating_sub(length_us));
    }
    match document.fwit {
        Some(data) => add_script_summary(&mut draft, &metrics, data),
        None => add_request_metrics(&mut draft, &metrics, total),
    }
    add_thresholds(&mut draft, &metrics);
    add_checks_summary(&mut draft, &metrics, &checks);
    Ok(vec![draft])
}

/// The run of these metrics, which come from the summary that k6 prints.
pub(crate) fn draft_from_metrics(
    format: &'static str,
    metrics: &K6MetricMap,
) -> Result<RunDraft, ImportError> {
    let (mut draft, total) = new_summary_draft(format, metrics)?;
    draft.duration_s = run_duration_s(None, None, metrics);
    add_request_metrics(&mut draft, metrics, total);
    add_thresholds(&mut draft, metrics);
    Ok(draft)
}

/// Also returns the number of requests.
fn new_summary_draft(
    format: &'static str,
    metrics: &K6MetricMap,
) -> Result<(RunDraft, u64), ImportError> {
    let Some(total) = metrics.get("http_reqs").and_then(|m| m.first_count_named(&["count"])) else {
        return Err(ImportError::no_requests(
            FORMAT_NAME,
            "it has no “http_reqs”; only HTTP requests are read",
        ));
    };
    let mut draft = RunDraft::new(k6_source_info(format, LatencyDetail::Percentiles));
    let users = metrics.get("vus_max").and_then(|m| m.first_value_named(&["max", "value"]));
    draft.clients_planned = users.filter(|n| (0.0..=MAX_USERS).contains(n)).map(|n| n as u32);
    let dropped = metrics.get("dropped_iterations").and_then(|m| m.first_value_named(&["count"]));
    warn_about_dropped_iterations(
        &mut draft,
        dropped.filter(|n| *n < MAX_COUNT).unwrap_or_default(),
    );
    Ok((draft, total))
}

/// The run's duration, s: from the file, or computed from the number and the rate of requests.
fn run_duration_s(
    state: Option<TestRunState>,
    config: Option<SummaryConfig>,
    metrics: &K6MetricMap,
) -> Option<f64> {
    let reported_s = state.and_then(|s| s.duration_ms).map(|ms| ms / 1e3);
    let reported_s = reported_s.or_else(|| config.and_then(|c| c.duration));
    let by_rate = || {
        let requests = metrics.get("http_reqs")?;
        let rate = requests.first_value_named(&["rate"]).filter(|rate| *rate > 0.0)?;
        Some(requests.first_value_named(&["count"])? / rate)
    };
    reported_s.filter(|s| s.is_finite() && *s > 0.0).or_else(by_rate)
}

fn add_checks_summary(draft: &mut RunDraft, metrics: &K6MetricMap, check_metrics: &[Value]) {
    let count = |name: &str| {
        let of_name =
            check_metrics.iter().find(|m| m.get("name").and_then(Value::as_str) == Some(name));
        K6Metric::from_json(of_name?).first_count_named(&["count", "matches"])
    };
    let listed = metrics.get("checks").and_then(|checks| {
        let good = checks.first_count_named(&["passes"])?;
        Some((good, good.saturating_add(checks.first_count_named(&["fails"])?)))
    });
    let check_metrics = || Some((count("checks_succeeded")?, count("checks_total")?));
    if let Some((good, all)) = listed.or_else(check_metrics) {
        draft.environment.push(("checks".into(), format!("{good} of {all} succeeded").into()));
    }
}

/// Adds counts and latencies: of all requests, and of each name for which k6 has submetrics.
fn add_request_metrics(draft: &mut RunDraft, metrics: &K6MetricMap, total: u64) {
    let failed = count_failed(metrics, "", total);
    if failed.is_none() {
        draft.mark_failures_unknown();
    }
    let all = RequestCounts { total, failed: failed.unwrap_or_default() };
    let rest = add_tagged_requests(draft, metrics, all, failed == Some(0));
    let has_names = rest.total < total;
    if rest.total > 0 {
        let op = if has_names { "other requests" } else { UNNAMED_OPERATION };
        add_ok_and_failed_counts(draft, op, rest.total, rest.failed);
    }
    let Some(trend) = metrics.get("http_req_duration") else {
        draft.warn("It has no “http_req_duration”: latencies are not known.");
        return;
    };
    let whole = trend_to_summary(draft, trend, None, total);
    if !has_names {
        draft
            .reported_summaries
            .push(ReportedSummary { op: Some(UNNAMED_OPERATION.into()), ..whole.clone() });
    }
    draft.reported_summaries.push(whole);
    if all.failed > 0 {
        draft.warn(
            "It does not say why requests failed (refused, timed out, a bad status): all failures \
             count as network errors.",
        );
    }
    draft.warn("k6 counts each hop of a redirect as a request of its own.");
}

#[derive(Clone, Copy)]
struct RequestCounts {
    total: u64,
    failed: u64,
}

impl RequestCounts {
    /// `None` if `part` is empty, or can't be a part of these.
    fn without(self, part: RequestCounts) -> Option<RequestCounts> {
        let total = self.total.checked_sub(part.total)?;
        let failed = self.failed.checked_sub(part.failed)?;
        (part.total > 0 && failed <= total).then_some(RequestCounts { total, failed })
    }
}

/// Adds one operation for each value of the tag that groups the requests. Returns the other requests.
fn add_tagged_requests(
    draft: &mut RunDraft,
    metrics: &K6MetricMap,
    all: RequestCounts,
    has_no_failures: bool,
) -> RequestCounts {
    let grouping_key = choose_grouping_tag(metrics, all.total);
    let mut rest = all;
    let mut skipped_tags = Vec::new();
    for (tag, metric) in submetrics(metrics, "http_reqs").take(crate::draft::MAX_OPERATIONS) {
        let Some((key, value)) =
            parse_single_tag(tag).filter(|(key, _)| Some(*key) == grouping_key)
        else {
            continue;
        };
        let Some(total) = metric.first_count_named(&["count"]) else { continue };
        let Some(failed) = count_failed(metrics, tag, total).or(has_no_failures.then_some(0))
        else {
            skipped_tags.push(tag);
            continue;
        };
        let Some(smaller_rest) = rest.without(RequestCounts { total, failed }) else { continue };
        rest = smaller_rest;
        let name = if key == "name" { value.to_string() } else { format!("{key}:{value}") };
        let op = quote_line(&name);
        add_ok_and_failed_counts(draft, &op, total, failed);
        if let Some(trend) = metrics.get(&tagged_name(metrics, "http_req_duration", tag)) {
            let summary = trend_to_summary(draft, trend, Some(op), total);
            draft.reported_summaries.push(summary);
        }
    }
    for (tag, _) in submetrics(metrics, "http_req_duration") {
        // k6 adds the tag `expected_response` itself.
        if parse_single_tag(tag)
            .is_some_and(|(key, _)| Some(key) != grouping_key && key != "expected_response")
        {
            skipped_tags.push(tag);
        }
    }
    if let Some(first) = skipped_tags.first() {
        draft.warn(format!(
            "Tags that were left out: {}, the first is {first}: the numbers of requests are missing. \
             k6 writes them where the script has thresholds on http_reqs{first} and \
             http_req_failed{first}.",
            skipped_tags.len()
        ));
    }
    rest
}

/// Some shapes of the file have a space after the tag's colon.
fn tagged_name(metrics: &K6MetricMap, name: &str, tag: &str) -> String {
    let plain = format!("{name}{tag}");
    if metrics.contains_key(&plain) { plain } else { format!("{name}{}", tag.replace(':', ": ")) }
}

/// Of the `total` requests with this tag, which may be empty.
fn count_failed(metrics: &K6MetricMap, tag: &str, total: u64) -> Option<u64> {
    let metric = metrics.get(&tagged_name(metrics, "http_req_failed", tag))?;
    if let Some(count) = metric.first_count_named(&["passes", "matches"]) {
        return Some(count.min(total));
    }
    let count = metric.first_value_named(&["rate", "value"])? * total as f64;
    (0.0..=MAX_COUNT).contains(&count).then_some((count.round() as u64).min(total))
}

fn add_ok_and_failed_counts(draft: &mut RunDraft, op: &str, count: u64, failed: u64) {
    let op_node = draft.op_node_index(op, kind_from_op_name(op), "");
    draft.add_requests(
        op_node,
        fwit_quantities::sample::RequestOutcome::Ok,
        count.saturating_sub(failed),
    );
    if failed > 0 {
        let outcome = classify_failure(0, "");
        draft.add_requests(op_node, outcome, failed);
        draft.add_error_details(op_node, outcome, UNEXPLAINED_K6_FAILURE, failed, None);
    }
}

/// The submetrics of a metric, by their tags: `{name:get}`.
fn submetrics<'m>(
    metrics: &'m K6MetricMap,
    parent: &'m str,
) -> impl Iterator<Item = (&'m str, &'m K6Metric)> {
    let from = metrics.range(format!("{parent}{{")..);
    from.map_while(move |(name, metric)| {
        Some((name.strip_prefix(parent).filter(|tag| tag.starts_with('{'))?, metric))
    })
}

/// The tag by which requests are separated into operations: `name`, otherwise the tag whose
/// submetrics cover the most requests without counting any twice.
fn choose_grouping_tag(metrics: &K6MetricMap, total: u64) -> Option<&str> {
    let mut sums: BTreeMap<&str, u64> = BTreeMap::new();
    for (tag, metric) in submetrics(metrics, "http_reqs") {
        if let (Some((key, _)), Some(count)) =
            (parse_single_tag(tag), metric.first_count_named(&["count"]))
        {
            let sum = sums.entry(key).or_default();
            *sum = sum.saturating_add(count);
        }
    }
    sums.retain(|_, sum| (1..=total).contains(sum));
    sums.into_iter().max_by_key(|(key, sum)| (*key == "name", *sum)).map(|(key, _)| key)
}

/// Splits `{name:get}` into `name` and `get`. `None` if there are several tags.
fn parse_single_tag(tag: &str) -> Option<(&str, &str)> {
    let inner = tag.strip_prefix('{')?.strip_suffix('}')?.trim();
    let (key, value) = inner.split_once(':')?;
    let key = key.trim();
    let value = value.trim().trim_matches('"');
    let is_single = !value.is_empty() && !value.contains(',') && !has_scheme(value);
    (is_single && !key.is_empty()).then_some((key, value))
}

const MAX_THRESHOLDS: usize = 200;

/// Imports the results of the thresholds in a k6 summary.
fn add_thresholds(draft: &mut RunDraft, metrics: &K6MetricMap) {
    for (name, metric) in metrics {
        for (expression, pass) in &metric.thresholds {
            if draft.thresholds.len() >= MAX_THRESHOLDS {
                draft.warn(format!("It has more than {MAX_THRESHOLDS} thresholds."));
                return;
            }
            let value = threshold_observed_value(metric, expression);
            let time = metric.values.keys().any(|name| name == "avg" || name.starts_with("p("));
            let value_text = match (value, *pass) {
                (Some((_, ms)), _) if time => format!("{ms:.2} ms"),
                (Some(("rate", share)), _) if !metric.values.contains_key("count") => {
                    format!("{:.2} %", share * 100.0)
                }
                (Some(("rate", rate)), _) => format!("{rate:.1}/s"),
                (Some((_, n)), _) => format!("{n}"),
                (None, Some(true)) => "held".to_string(),
                (None, Some(false)) => "crossed".to_string(),
                (None, None) => "this file does not say".to_string(),
            };
            draft.thresholds.push(ThresholdResult {
                text: quote_line(&format!("{name} {expression}")),
                value: value.map(|(_, value)| value),
                value_text,
                pass: *pass,
                stopped: false,
            });
        }
    }
}

/// The value that an expression (`p(95)<500`) compares, and its name.
fn threshold_observed_value<'a>(metric: &K6Metric, expression: &'a str) -> Option<(&'a str, f64)> {
    let name = expression.split(['<', '>', '=', '!']).next()?.trim();
    let value = match name {
        // The older shape calls a rate's value `value`.
        "rate" => metric.first_value_named(&["rate", "value"]),
        _ => metric.first_value_named(&[name]),
    };
    value.filter(|v| v.is_finite()).map(|v| (name, v))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse_first_draft(text: &str) -> RunDraft {
        parse_k6_summary(&mut ImportInput::new("x", text.as_bytes()).unwrap()).unwrap().remove(0)
    }

    #[test]
    fn true_threshold_means_crossed_only_in_old_layout() {
        let text = |value: &str| {
            format!(
                r#"{{"metrics":{{"http_reqs":{{"count":2,"rate":1}},"http_req_duration":{{"avg":1,
                "p(95)":9,"thresholds":{{"p(95)<5":{value}}}}}}}}}"#
            )
        };
        for (value, pass) in
            [("true", false), ("false", true), (r#"{"ok":true}"#, true), (r#"{"ok":false}"#, false)]
        {
            let draft = parse_first_draft(&text(value));
            let found = &draft.thresholds[0];
            assert_eq!((found.pass, found.value), (Some(pass), Some(9.0)), "{value}");
        }
    }

    #[test]
    fn custom_tags_separate_operations() {
        let text = |more: &str| {
            format!(
                r#"{{"metrics":{{"http_reqs":{{"count":300,"rate":10}},"http_reqs{{gateway:fast}}":
                {{"count":200}},"http_reqs{{gateway:slow}}":{{"count":100}},"http_req_failed":
                {{"passes":3,"fails":297}},{more}"http_req_duration":{{"avg":20}},
                "http_req_duration{{gateway:fast}}":{{"avg":5,"p(95)":15}},
                "http_req_duration{{gateway:slow}}":{{"avg":50,"p(95)":150}},
                "http_req_duration{{group:::basket}}":{{"avg":1}}}}}}"#
            )
        };
        // The file does not show which operation's requests failed.
        let whole = parse_first_draft(&text(""));
        let warnings = whole.warnings().join(" ");
        assert!(
            warnings.contains("Tags that were left out: 3, the first is {gateway:fast}"),
            "{warnings}"
        );
        assert_eq!(whole.into_run_file("x").unwrap().totals.len(), 1);
        let failed = r#""http_req_failed{gateway:fast}":{"passes":1,"fails":199},
            "http_req_failed{gateway:slow}":{"passes":2,"fails":98},"#;
        let run = parse_first_draft(&text(failed)).into_run_file("x").unwrap();
        assert_eq!(run.totals["gateway:fast"].issued, 200);
        assert_eq!(run.totals["gateway:slow"].counts_by_outcome().iter().sum::<u64>(), 100);
        let slow = run.reported.iter().find(|g| g.op.as_deref() == Some("gateway:slow")).unwrap();
        assert_eq!(slow.percentile_us(0.95), Some(150_000));
    }

    #[test]
    fn accepts_camel_and_snake_case_metadata() {
        let text = |end: &str, version: &str| {
            format!(
                r#"{{"version": "1.0.0", "metadata": {{"{end}": "2026-05-19T13:30:31Z", "{version}":
                "1.7.1"}}, "config": {{"duration": 60}}, "results": {{"metrics": [{{"name": "http_reqs",
                "values": {{"count": 42}}}}, {{"name": "http_req_failed", "values": {{"matches": 2,
                "total": 42, "rate": 0.05}}}}]}}}}"#
            )
        };
        for (end, version) in [("generatedAt", "k6Version"), ("generated_at", "k6_version")] {
            let text = text(end, version);
            assert!(is_k6_summary(text.as_bytes()));
            let draft = parse_first_draft(&text);
            assert_eq!(draft.version, Some("1.7.1".into()));
            let run = draft.into_run_file("x").unwrap();
            assert_eq!(run.started_at, "2026-05-19T13:29:31.000Z");
            assert_eq!((run.totals["request"].issued, run.totals["request"].ok), (42, 40));
        }
    }

    #[test]
    fn setup_data_is_not_copied_to_run_file() {
        let text = r#"{"setup_data":{"token":"hush"},"options":{"hush":1},"metrics":{"http_reqs":
            {"count":2,"rate":1},"http_req_failed":{"value":0.5}}}"#;
        let run = parse_first_draft(text).into_run_file("x").unwrap();
        assert!(!fwit_plan::json::to_compact_string(&run).contains("hush"));
        assert_eq!(run.window.measured_s, 2.0);
    }
}
