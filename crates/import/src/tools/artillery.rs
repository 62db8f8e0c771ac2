//! Imports Artillery's report (`artillery run --output FILE`). Format:
//! <https://www.artillery.io/docs/reference/reported-metrics>. Fixtures: `artillery run --output
//! report.json test.yml`, version 2.0.21.
//!
//! - Imported: from `aggregate` and `intermediate`, the request, status and error counters (overall
//!   and per endpoint) and the response time summaries.
//! - Ignored: metrics of other engines, custom metrics and session lengths, which an fwit run
//!   cannot represent.
//! - Timestamps: wall-clock time of the first and last metric in ms, in periods of ten seconds.
//! - Not in the file: methods, URLs, and differences between the seconds of a period.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use fwit_run_file::import_source::{LatencyDetail, OmissionCorrection};
use serde::Deserialize;
use serde_json::Value;

use super::even_share::even_share;
use super::json_document::{
    is_json_object_containing, parse_count, parse_finite_number, parse_json_document,
    parse_latency_us, parse_rounded_latency_us,
};
use super::reported_latency::ReportedLatency;
use super::status_counts::{add_status_count, add_transport_failures};
use super::{Importer, MAX_LIST_ENTRIES, RecordLayout};
use crate::draft::{LatencyDefinition, RunDraft, SourceInfo};
use crate::error::ImportError;
use crate::input::ImportInput;
use crate::quotation::quote_line;
use crate::request_classification::outcome_from_status;

pub const REPORT_IMPORTER: Importer = Importer {
    tool: "Artillery",
    format: "report",
    layout: RecordLayout::Whole,
    recognizes: is_artillery_report,
    read: parse_artillery_report,
};

const FORMAT_NAME: &str = "Artillery report";

fn is_artillery_report(head: &[u8]) -> bool {
    let keys = ["\"aggregate\"", "\"counters\"", "\"firstCounterAt\""];
    is_json_object_containing(head, &keys)
        || is_json_object_containing(head, &["\"aggregate\"", "\"counters\"", "\"vusers.created\""])
}

#[derive(Deserialize)]
struct ArtilleryReport {
    aggregate: PeriodMetrics,
    #[serde(default)]
    intermediate: Vec<PeriodMetrics>,
}

fn parse_artillery_report(input: &mut ImportInput<'_>) -> Result<Vec<RunDraft>, ImportError> {
    let mut file: ArtilleryReport =
        parse_json_document(FORMAT_NAME, &input.read_remaining_text()?)?;
    std::iter::once(&mut file.aggregate)
        .chain(&mut file.intermediate)
        .for_each(PeriodMetrics::normalize_metric_names);
    let mut draft = RunDraft::new(SourceInfo {
        tool: "Artillery",
        format: "report",
        unit: "ms",
        carries: LatencyDetail::Percentiles,
        corrected: OmissionCorrection::Uncorrected,
        latency: LatencyDefinition::new(
            "from sending a request to the first byte of its response",
            "responses of any status, each hop of a redirect by itself",
        ),
    });
    let all = &file.aggregate;
    if all.counter("http.requests") == 0 && all.counter("http.responses") == 0 {
        return Err(ImportError::no_requests(FORMAT_NAME, "it counts no HTTP requests"));
    }
    let run_range = all.time_range().filter(|range| !range.is_empty());
    if let Some((first, last)) = run_range.clone().map(RangeInclusive::into_inner) {
        draft.extend_time_range(first * 1_000, last * 1_000);
        draft.duration_s = Some(((last - first) as f64 / 1e3).max(0.001));
    }
    add_counts_by_endpoint(&mut draft, all);
    if let Some(times) = all.latency_summary("http.response_time") {
        times.to_reported_latency().add_for_whole_run(&mut draft);
    }
    let created = all.counter("vusers.created");
    draft.environment.push(("virtual users".into(), created.to_string().into()));
    spread_periods_over_seconds(&mut draft, &file.intermediate, run_range.as_ref());
    draft.warn("Artillery does not record HTTP methods: all its requests count as reads.");
    Ok(vec![draft])
}

/// The metrics of one period of Artillery's report, or of the whole run.
#[derive(Default, Deserialize)]
#[serde(default)]
struct PeriodMetrics {
    counters: BTreeMap<String, Value>,
    summaries: BTreeMap<String, LatencySummary>,
    histograms: BTreeMap<String, LatencySummary>,
    #[serde(rename = "firstMetricAt")]
    first: Value,
    #[serde(rename = "lastMetricAt")]
    last: Value,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct LatencySummary {
    min: Value,
    max: Value,
    count: Value,
    mean: Value,
    median: Value,
    p50: Value,
    p75: Value,
    p90: Value,
    p95: Value,
    p99: Value,
    p999: Value,
}

/// Counts by status code and by error, for one endpoint or for all requests.
#[derive(Default)]
struct OutcomeCounts {
    codes: BTreeMap<u16, u64>,
    errors: BTreeMap<String, u64>,
}

struct RequestCounts {
    successes: u64,
    errors: u64,
}

impl PeriodMetrics {
    /// Early releases of version 2 have longer names: `engine.http.requests`,
    /// `core.vusers.created.total`.
    fn normalize_metric_names(&mut self) {
        fn shorten_keys<T>(named: &mut BTreeMap<String, T>) {
            let plain = |name: String| {
                let short = name.strip_prefix("engine.").or_else(|| name.strip_prefix("core."));
                let short =
                    short.map(|name| name.strip_suffix(".total").unwrap_or(name).to_string());
                short.unwrap_or(name)
            };
            *named = std::mem::take(named).into_iter().map(|(n, v)| (plain(n), v)).collect();
        }
        shorten_keys(&mut self.counters);
        shorten_keys(&mut self.summaries);
        shorten_keys(&mut self.histograms);
    }

    fn counter(&self, name: &str) -> u64 {
        self.counters.get(name).and_then(parse_count).unwrap_or_default()
    }

    /// Requests without a response count as errors.
    fn count_successes_and_errors(&self) -> RequestCounts {
        let mut successes = 0_u64;
        let mut errors = 0_u64;
        let outcomes = self.overall_outcomes();
        for (code, n) in outcomes.codes {
            if outcome_from_status(code).is_error() {
                errors = errors.saturating_add(n);
            } else {
                successes = successes.saturating_add(n);
            }
        }
        let unanswered = self.counter("http.requests").saturating_sub(successes + errors);
        RequestCounts { successes, errors: errors + unanswered }
    }

    fn latency_summary(&self, name: &str) -> Option<&LatencySummary> {
        self.summaries.get(name).or_else(|| self.histograms.get(name))
    }

    /// Statuses are counted as `http.codes.200`, and errors as `errors.ECONNREFUSED`.
    fn overall_outcomes(&self) -> OutcomeCounts {
        let mut groups = self.outcomes_by_endpoint("");
        OutcomeCounts {
            codes: groups.remove("http.").unwrap_or_default().codes,
            errors: groups.remove("").unwrap_or_default().errors,
        }
    }

    /// In ms since 1970. `None` unless the period has both times.
    fn time_range(&self) -> Option<RangeInclusive<i64>> {
        Some(parse_timestamp_ms(&self.first)?..=parse_timestamp_ms(&self.last)?)
    }

    /// Groups counters such as `PREFIX…codes.200` and `PREFIX…errors.ECONNREFUSED` by the part in
    /// the middle.
    fn outcomes_by_endpoint(&self, prefix: &str) -> BTreeMap<&str, OutcomeCounts> {
        let mut all: BTreeMap<&str, OutcomeCounts> = BTreeMap::new();
        for (name, n) in &self.counters {
            let Some(rest) = name.strip_prefix(prefix) else { continue };
            let Some(n) = parse_count(n).filter(|n| *n > 0) else { continue };
            if let Some((endpoint, code)) = rest.rsplit_once("codes.") {
                if let Ok(code) = code.parse::<u16>() {
                    *all.entry(endpoint).or_default().codes.entry(code).or_default() += n;
                }
            } else if let Some((endpoint, text)) = rest.split_once("errors.") {
                let text = quote_line(text);
                *all.entry(endpoint).or_default().errors.entry(text).or_default() += n;
            }
        }
        all
    }
}

impl LatencySummary {
    fn to_reported_latency(&self) -> ReportedLatency {
        let p50 = if self.p50.is_null() { &self.median } else { &self.p50 };
        let list = [
            (0.0, &self.min),
            (50.0, p50),
            (75.0, &self.p75),
            (90.0, &self.p90),
            (95.0, &self.p95),
            (99.0, &self.p99),
            (99.9, &self.p999),
        ];
        let percentile = |(p, value)| Some((p, parse_rounded_latency_us(value, 1e3)?));
        ReportedLatency {
            count: parse_count(&self.count).unwrap_or_default(),
            mean_us: parse_latency_us(&self.mean, 1e3),
            max_us: parse_rounded_latency_us(&self.max, 1e3),
            percentiles: list.into_iter().filter_map(percentile).collect(),
            ..ReportedLatency::default()
        }
    }
}

/// Wall-clock time in ms, if it is between 1970 and 2201.
fn parse_timestamp_ms(value: &Value) -> Option<i64> {
    parse_finite_number(value).filter(|ms| (0.0..7.3e12).contains(ms)).map(|ms| ms as i64)
}

const ENDPOINT_PREFIX: &str = "plugins.metrics-by-endpoint.";
const ENDPOINT_LATENCY_PREFIX: &str = "plugins.metrics-by-endpoint.response_time.";

/// Counts requests by endpoint, and those that belong to no endpoint.
fn add_counts_by_endpoint(draft: &mut RunDraft, all: &PeriodMetrics) {
    let mut rest = all.overall_outcomes();
    let responses = rest.codes.values().sum::<u64>();
    // Requests without a response. There may be fewer of these than errors, because Artillery also
    // counts scenario errors.
    let requests = all.counter("http.requests").max(responses);
    let mut unanswered = requests - responses;
    for (endpoint, outcomes) in
        all.outcomes_by_endpoint(ENDPOINT_PREFIX).iter().take(MAX_LIST_ENTRIES)
    {
        let name = endpoint.strip_suffix('.').unwrap_or(endpoint);
        let op_node = draft.op_node_index(name, None, "");
        for (code, n) in &outcomes.codes {
            let left = rest.codes.entry(*code).or_default();
            let n = (*n).min(*left);
            *left -= n;
            add_status_count(draft, op_node, *code, n);
        }
        for (text, n) in &outcomes.errors {
            let left = rest.errors.entry(text.clone()).or_default();
            let n = (*n).min(*left).min(unanswered);
            *left -= n;
            unanswered -= n;
            add_transport_failures(draft, op_node, text, n);
        }
        if let Some(times) = all.latency_summary(&format!("{ENDPOINT_LATENCY_PREFIX}{name}")) {
            times.to_reported_latency().add_for_operation(draft, op_node);
        }
    }
    add_requests_without_endpoint(draft, rest, unanswered);
}

/// `rest` has the responses and errors that remain, and `unanswered` the requests that still lack
/// an error.
fn add_requests_without_endpoint(
    draft: &mut RunDraft,
    mut rest: OutcomeCounts,
    mut unanswered: u64,
) {
    rest.codes.retain(|_, n| *n > 0);
    rest.errors.retain(|_, n| *n > 0);
    if rest.codes.is_empty() && unanswered == 0 && rest.errors.is_empty() {
        return;
    }
    let hops = unanswered == 0 && rest.codes.keys().all(|code| (300..400).contains(code));
    let name = if hops { "redirects" } else { "other requests" };
    let op_node = draft.op_node_index(name, None, "");
    for (code, n) in &rest.codes {
        add_status_count(draft, op_node, *code, *n);
    }
    let mut scenarios = 0_u64;
    for (text, n) in &rest.errors {
        let of_requests = (*n).min(unanswered);
        unanswered -= of_requests;
        scenarios = scenarios.saturating_add(*n - of_requests);
        add_transport_failures(draft, op_node, text, of_requests);
    }
    add_transport_failures(draft, op_node, "no response", unanswered);
    if scenarios > 0 {
        draft.warn(format!(
            "Artillery counts {scenarios} scenario errors that are not failed requests: they are \
             left out."
        ));
    }
}

/// Periods last ten seconds. Of one that claims to be far longer, only this much is used.
const MAX_PERIOD_MS: i64 = 60_000;

/// Fills the seconds from the periods: spreads the counts of a period over the seconds in which it
/// has metrics.
fn spread_periods_over_seconds(
    draft: &mut RunDraft,
    periods: &[PeriodMetrics],
    run_range: Option<&RangeInclusive<i64>>,
) {
    if periods.is_empty() {
        return;
    }
    let op = ("all requests", None);
    for period in periods {
        let Some((first, last)) = period.time_range().map(RangeInclusive::into_inner) else {
            draft.warn_of_loss("Periods without a time were left out.");
            continue;
        };
        if run_range.is_some_and(|run| first < *run.start() || last > *run.end() || first > last) {
            draft.warn("Periods outside of the run were left out.");
            continue;
        }
        let seconds = (last.min(first + MAX_PERIOD_MS) - first).max(0) / 1_000 + 1;
        let RequestCounts { successes, errors } = period.count_successes_and_errors();
        let times = period.latency_summary("http.response_time");
        let p50 = times.and_then(|t| parse_rounded_latency_us(&t.median, 1e3));
        let p99 = times.and_then(|t| parse_rounded_latency_us(&t.p99, 1e3));
        for i in 0..seconds {
            let began_us = (first + i * 1_000) * 1_000;
            let part = |sum| even_share(sum, i, seconds);
            draft.add_counts_to_second(began_us, op, part(successes), part(errors), None);
            if let (Some(p50), Some(p99)) = (p50, p99) {
                draft.set_percentiles_for_second(began_us, p50, p99.max(p50));
            }
        }
    }
    draft.warn("Artillery reports periods of ten seconds: within one, charts over time are flat.");
}
