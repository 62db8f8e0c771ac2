//! Evaluates thresholds from k6's points. Those files declare thresholds, but have no results.
//!
//! A threshold stays undecided if the histogram's precision leaves a doubt.

use std::collections::BTreeMap;

use fwit_analysis::run::view::ThresholdResult;
use fwit_stats::histogram::{MAX_LATENCY_US, new_latency_histogram, record_latency};
use hdrhistogram::Histogram;

use crate::quotation::quote_line;

const MAX_METRICS: usize = 50;
const MAX_THRESHOLDS_PER_METRIC: usize = 20;
/// The histogram has thousandths of the values, which is µs for times.
const SCALE: f64 = 1e3;

#[derive(Clone, Copy, PartialEq, Eq)]
enum MetricKind {
    Trend,
    Rate,
    Counter,
    /// None of its statistics can be computed.
    Opaque,
}

impl MetricKind {
    fn from_name(name: &str) -> MetricKind {
        match name {
            "trend" => MetricKind::Trend,
            "rate" => MetricKind::Rate,
            "counter" => MetricKind::Counter,
            _ => MetricKind::Opaque,
        }
    }
}

struct ObservedMetric {
    kind: MetricKind,
    expressions: Vec<String>,
    sum: f64,
    /// The number of points that are not zero.
    matches: u64,
    values: Histogram<u64>,
}

impl ObservedMetric {
    /// k6 interpolates between the two values around a percentile.
    fn percentile_range(&self, percent: f64) -> [f64; 2] {
        let count = self.values.len() as f64;
        let rank = percent / 100.0 * (count - 1.0);
        let at = |rank: f64| self.values.value_at_quantile((rank + 0.5) / count);
        let low = self.values.lowest_equivalent(at(rank.floor())) as f64;
        let high = self.values.highest_equivalent(at(rank.ceil())) as f64;
        [(low - 1.0) / SCALE, (high + 1.0) / SCALE]
    }

    /// The lowest and the highest value that a statistic may have.
    fn range_of(&self, statistic: &str) -> Option<[f64; 2]> {
        let count = Some(self.values.len() as f64).filter(|count| *count > 0.0)?;
        let percent = match (self.kind, statistic) {
            (MetricKind::Rate, "rate") => return Some([self.matches as f64 / count; 2]),
            (MetricKind::Counter, "count") => return Some([self.sum; 2]),
            (MetricKind::Trend, "avg") => return Some([self.sum / count; 2]),
            (MetricKind::Trend, "min") => 0.0,
            (MetricKind::Trend, "med") => 50.0,
            (MetricKind::Trend, "max") => 100.0,
            (MetricKind::Trend, _) => {
                statistic.strip_prefix("p(")?.strip_suffix(')')?.parse().ok()?
            }
            _ => return None,
        };
        (0.0..=100.0).contains(&percent).then(|| self.percentile_range(percent))
    }

    /// The observed value, and whether an expression such as `p(95)<500` holds.
    fn evaluate(&self, expression: &str) -> Option<(f64, bool)> {
        let (statistic, rest) = expression.split_at(expression.find(['<', '>', '=', '!'])?);
        let limit_text = rest.trim_start_matches(['<', '>', '=', '!']);
        let limit: f64 = limit_text.trim().parse().ok()?;
        let [low, high] = self.range_of(statistic.trim())?;
        let order =
            low.partial_cmp(&limit).filter(|order| Some(*order) == high.partial_cmp(&limit))?;
        let holds = match &rest[..rest.len() - limit_text.len()] {
            "<" => order.is_lt(),
            "<=" => order.is_le(),
            ">" => order.is_gt(),
            ">=" => order.is_ge(),
            "==" | "===" => order.is_eq(),
            "!=" => order.is_ne(),
            _ => return None,
        };
        Some((low.midpoint(high), holds))
    }

    fn format_value(&self, value: f64) -> String {
        match self.kind {
            MetricKind::Rate => format!("{:.2} %", 100.0 * value),
            MetricKind::Trend => format!("{value:.2} ms"),
            _ => value.to_string(),
        }
    }
}

/// The metrics that have thresholds, by name.
#[derive(Default)]
pub(super) struct K6Thresholds(BTreeMap<String, ObservedMetric>);

impl K6Thresholds {
    pub fn declare(&mut self, metric: &str, kind: &str, mut expressions: Vec<String>) {
        if expressions.is_empty() || self.0.len() >= MAX_METRICS {
            return;
        }
        expressions.truncate(MAX_THRESHOLDS_PER_METRIC);
        let values = new_latency_histogram();
        let observed = ObservedMetric {
            kind: MetricKind::from_name(kind),
            expressions,
            sum: 0.0,
            matches: 0,
            values,
        };
        self.0.insert(metric.into(), observed);
    }

    pub fn add_point(&mut self, metric: &str, value: f64) {
        let Some(observed) = self.0.get_mut(metric) else { return };
        if !(0.0..=MAX_LATENCY_US as f64 / SCALE).contains(&value)
            && observed.kind == MetricKind::Trend
        {
            // The histogram can't hold it, so no statistic is known.
            observed.kind = MetricKind::Opaque;
        }
        observed.sum += value;
        observed.matches += u64::from(value != 0.0);
        record_latency(&mut observed.values, (value * SCALE).round() as u64);
    }

    pub fn take_results(&mut self) -> Vec<ThresholdResult> {
        let mut results = Vec::new();
        for (name, metric) in std::mem::take(&mut self.0) {
            results.extend(metric.expressions.iter().map(|expression| {
                let (value, pass) = metric.evaluate(expression).unzip();
                ThresholdResult {
                    text: quote_line(&format!("{name} {expression}")),
                    value,
                    value_text: value.map_or("this file does not say".into(), |value| {
                        metric.format_value(value)
                    }),
                    pass,
                    stopped: false,
                }
            }));
        }
        results
    }
}

#[cfg(test)]
#[test]
fn decides_only_what_the_points_decide() {
    let mut thresholds = K6Thresholds::default();
    let expressions = ["p(95)<90", "p(95) < 97", "p(95)<95.05", "avg<=50.5", "max>100.5", "x<1"];
    thresholds.declare("duration", "trend", expressions.map(String::from).into());
    thresholds.declare("failed", "rate", vec!["rate<0.1".into(), "rate==0.25".into()]);
    for n in 1..=100 {
        thresholds.add_point("duration", n.into());
        thresholds.add_point("failed", f64::from(n % 4 == 0));
    }
    let passed = Vec::from_iter(thresholds.take_results().iter().map(|result| result.pass));
    let yes = Some(true);
    let no = Some(false);
    assert_eq!(passed, [no, yes, None, yes, no, None, no, yes]);
}
