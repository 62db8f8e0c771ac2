//! The numbers of a benchmark that `fwit ab --load` compares.

use fwit_analysis::experiment::format::{BenchmarkMetric, BenchmarkMetricKind};
use fwit_analysis::experiment::view::MetricUnit;
use fwit_analysis::judgement::Statistic;

use super::units::CommaUse;

/// The percentile that sets the margin of times and rates that are not percentiles.
pub const MEDIAN_QUANTILE: f64 = 0.5;

/// The value of one metric in one period.
#[derive(Clone, Debug)]
pub struct MetricValue {
    pub number: BenchmarkMetric,
    pub value: f64,
    pub comma: CommaUse,
}

impl MetricValue {
    pub(super) fn new(name: impl Into<String>, unit: MetricUnit, value: f64) -> MetricValue {
        let number = BenchmarkMetric {
            name: name.into(),
            unit,
            higher_is_better: unit == MetricUnit::PerSecond,
            margin: Statistic::Throughput.default_margin(),
            kind: BenchmarkMetricKind::Standard,
            direction_assumed: false,
        };
        MetricValue { number, value, comma: CommaUse::None }
    }

    pub fn rate(name: impl Into<String>, per_second: f64) -> MetricValue {
        MetricValue::new(name, MetricUnit::PerSecond, per_second)
    }

    /// A latency that a known tool reports. `percentile` sets the margin.
    pub fn latency(name: impl Into<String>, us: f64, percentile: f64) -> MetricValue {
        let mut value = MetricValue::new(name, MetricUnit::Micros, us);
        value.number.margin = Statistic::Percentile(percentile).default_margin();
        value.number.kind = BenchmarkMetricKind::Rounded;
        value
    }

    pub(super) fn into_failure_metric(mut self) -> MetricValue {
        self.number.kind = BenchmarkMetricKind::Failures;
        self.number.higher_is_better = false;
        self
    }

    /// Converts a fraction of failures (0 to 1) to a metric in percent.
    pub fn failure_percentage(name: &str, share: f64) -> MetricValue {
        MetricValue::new(format!("{name} (%)"), MetricUnit::Plain, 100.0 * share)
            .into_failure_metric()
    }
}
