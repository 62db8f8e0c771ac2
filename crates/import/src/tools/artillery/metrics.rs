//! The metrics of one period of Artillery's report, or of the whole run.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use serde::Deserialize;
use serde_json::Value;

use crate::request_classification::outcome_from_status;
use crate::tools::json_numbers::{
    parse_count, parse_finite_number, parse_latency_us, parse_rounded_latency_us,
};
use crate::tools::reported_latency::ReportedLatency;
use crate::truncation::truncate_to_line;

#[derive(Default, Deserialize)]
#[serde(default)]
pub(super) struct PeriodMetrics {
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
pub(super) struct LatencySummary {
    min: Value,
    max: Value,
    count: Value,
    mean: Value,
    pub median: Value,
    p50: Value,
    p75: Value,
    p90: Value,
    p95: Value,
    pub p99: Value,
    p999: Value,
}

/// Counts by status code and by error, for one endpoint or for all requests.
#[derive(Default)]
pub(super) struct OutcomeCounts {
    pub codes: BTreeMap<u16, u64>,
    pub errors: BTreeMap<String, u64>,
}

pub(super) struct RequestCounts {
    pub successes: u64,
    pub errors: u64,
}

impl PeriodMetrics {
    /// Early releases of version 2 have longer names: `engine.http.requests`,
    /// `core.vusers.created.total`.
    pub(super) fn normalize_metric_names(&mut self) {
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

    pub(super) fn counter(&self, name: &str) -> u64 {
        self.counters.get(name).and_then(parse_count).unwrap_or_default()
    }

    /// Requests without a response count as errors.
    pub(super) fn count_successes_and_errors(&self) -> RequestCounts {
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

    pub(super) fn latency_summary(&self, name: &str) -> Option<&LatencySummary> {
        self.summaries.get(name).or_else(|| self.histograms.get(name))
    }

    /// Statuses are counted as `http.codes.200`, and errors as `errors.ECONNREFUSED`.
    pub(super) fn overall_outcomes(&self) -> OutcomeCounts {
        let mut groups = self.outcomes_by_endpoint("");
        OutcomeCounts {
            codes: groups.remove("http.").unwrap_or_default().codes,
            errors: groups.remove("").unwrap_or_default().errors,
        }
    }

    /// In ms since 1970. `None` unless the period has both times.
    pub(super) fn time_range(&self) -> Option<RangeInclusive<i64>> {
        Some(parse_timestamp_ms(&self.first)?..=parse_timestamp_ms(&self.last)?)
    }

    /// Groups counters such as `PREFIX…codes.200` and `PREFIX…errors.ECONNREFUSED` by the part in
    /// the middle.
    pub(super) fn outcomes_by_endpoint(&self, prefix: &str) -> BTreeMap<&str, OutcomeCounts> {
        let mut all: BTreeMap<&str, OutcomeCounts> = BTreeMap::new();
        for (name, n) in &self.counters {
            let Some(rest) = name.strip_prefix(prefix) else { continue };
            let Some(n) = parse_count(n).filter(|n| *n > 0) else { continue };
            if let Some((endpoint, code)) = rest.rsplit_once("codes.") {
                if let Ok(code) = code.parse::<u16>() {
                    *all.entry(endpoint).or_default().codes.entry(code).or_default() += n;
                }
            } else if let Some((endpoint, text)) = rest.split_once("errors.") {
                let text = truncate_to_line(text);
                *all.entry(endpoint).or_default().errors.entry(text).or_default() += n;
            }
        }
        all
    }
}

impl LatencySummary {
    pub(super) fn to_reported_latency(&self) -> ReportedLatency {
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
