//! Parses a metric of a k6 summary, in any of the summary's layouts, and converts trend metrics.

use std::collections::BTreeMap;

use fwit_run_file::import_source::ReportedSummary;
use serde_json::{Map, Value};

use crate::draft::RunDraft;
use crate::units::millis_to_micros;

/// Largest accepted count: JavaScript numbers are exact up to this.
pub(super) const MAX_COUNT: f64 = 9_007_199_254_740_992.0;

/// All metrics of a summary, by name, including the tags.
pub(crate) type K6MetricMap = BTreeMap<String, K6Metric>;

/// A metric's values and thresholds.
pub(crate) struct K6Metric {
    pub values: BTreeMap<String, f64>,
    /// The expression, and whether the threshold was met.
    pub thresholds: Vec<(String, Option<bool>)>,
}

impl K6Metric {
    pub fn from_json(value: &Value) -> K6Metric {
        let none = Map::new();
        let all = value.as_object().unwrap_or(&none);
        let values = all.get("values").and_then(Value::as_object).unwrap_or(all);
        let numbers = values.iter().filter_map(|(name, v)| Some((name.clone(), v.as_f64()?)));
        let thresholds = all.get("thresholds").and_then(Value::as_object).unwrap_or(&none);
        let passed = |v: &Value| match v {
            // The older shape says whether the threshold was crossed.
            Value::Bool(crossed) => Some(!crossed),
            other => other.get("ok").and_then(Value::as_bool),
        };
        K6Metric {
            values: numbers.collect(),
            thresholds: thresholds.iter().map(|(e, v)| (e.clone(), passed(v))).collect(),
        }
    }

    pub fn first_value_named(&self, names: &[&str]) -> Option<f64> {
        names.iter().find_map(|name| self.values.get(*name)).copied()
    }

    /// The first of these values, if it is a valid count.
    pub fn first_count_named(&self, names: &[&str]) -> Option<u64> {
        let n = self.first_value_named(names)?;
        (0.0..=MAX_COUNT).contains(&n).then_some(n as u64)
    }
}

/// Converts a trend to a latency summary. Percentiles that are below a lower one are dropped.
pub(super) fn trend_to_summary(
    draft: &mut RunDraft,
    trend: &K6Metric,
    op: Option<String>,
    requests: u64,
) -> ReportedSummary {
    let mut points: Vec<(f64, u64)> = Vec::new();
    for (name, ms) in &trend.values {
        let p = match name.as_str() {
            "min" => Some(0.0),
            "med" => Some(0.5),
            other => percentile_name_to_fraction(other),
        };
        if let (Some(p), Some(us)) = (p, millis_to_micros(*ms)) {
            points.push((p, us));
        }
    }
    points.sort_by(|a, b| a.0.total_cmp(&b.0).then(a.1.cmp(&b.1)));
    points.dedup_by(|a, b| (a.0 - b.0).abs() < 1e-9);
    let mut rising: Vec<(f64, u64)> = Vec::with_capacity(points.len());
    for point in points {
        if rising.last().is_some_and(|last| point.1 < last.1) {
            draft.warn_of_loss("Percentiles that are below smaller ones were left out.");
        } else {
            rising.push(point);
        }
    }
    rising.truncate(1_000);
    let max_us = trend.first_value_named(&["max"]).and_then(millis_to_micros);
    ReportedSummary {
        op,
        node: None,
        count: trend.first_count_named(&["count"]).unwrap_or(requests),
        mean_us: trend
            .first_value_named(&["avg"])
            .filter(|ms| millis_to_micros(*ms).is_some())
            .map(|ms| ms * 1e3),
        max_us: max_us.filter(|max| rising.last().is_none_or(|last| last.1 <= *max)),
        percentiles: rising,
    }
}

/// Converts `p(99.9)` to 0.999.
fn percentile_name_to_fraction(name: &str) -> Option<f64> {
    let p: f64 = name.strip_prefix("p(")?.strip_suffix(')')?.trim().parse().ok()?;
    (0.0..=100.0).contains(&p).then_some(p / 100.0)
}
