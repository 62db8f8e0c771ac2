//! The `benchmark` of an experiment's file: the metrics that the user's own command has reported.

use fwit_quantities::sides::Sides;
use serde::{Deserialize, Serialize};

use super::comparison::PeriodCounts;
use super::unit::MetricUnit;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct BenchmarkResults {
    #[serde(rename = "numbers")]
    pub metrics: Vec<BenchmarkMetric>,
    /// In time order.
    pub periods: Vec<BenchmarkPeriod>,
}

/// A metric that the command reports.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct BenchmarkMetric {
    pub name: String,
    pub unit: MetricUnit,
    pub higher_is_better: bool,
    /// The smallest change that matters: 0.05 is 5 %.
    pub margin: f64,
    #[serde(default)]
    pub kind: BenchmarkMetricKind,
    /// Whether `higher_is_better` only follows from its unit.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub direction_assumed: bool,
}

impl BenchmarkMetric {
    pub fn is_same_metric(&self, other: &BenchmarkMetric) -> bool {
        *self == BenchmarkMetric { direction_assumed: self.direction_assumed, ..other.clone() }
    }
}

/// How to interpret a metric that is zero or absent.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum BenchmarkMetricKind {
    /// A time or a throughput of zero means that nothing was done.
    #[default]
    Standard,
    /// Errors, failures or timeouts. Absent means zero.
    Failures,
    /// A time that the tool rounds so coarsely that a fast build may have zero.
    Rounded,
}

/// One call of the command.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct BenchmarkPeriod {
    pub pair: u32,
    #[serde(rename = "arm")]
    pub variant: u32,
    /// Since the experiment's start.
    pub started_s: f64,
    /// One per metric; `None` if the output lacks it.
    pub values: Vec<Option<f64>>,
    /// Why it has no values.
    pub failure: Option<String>,
}

impl BenchmarkResults {
    /// The periods of a variant. Those that failed are excluded.
    pub(in crate::experiment) fn count_periods(&self, variant: u32) -> PeriodCounts {
        let periods = || self.periods.iter().filter(|period| period.variant == variant);
        PeriodCounts {
            excluded: periods().filter(|period| period.failure.is_some()).count() as u32,
            total: periods().count() as u32,
        }
    }

    /// The periods of A and B for each pair in which neither failed.
    pub(in crate::experiment) fn complete_pairs(
        &self,
        planned_pairs: u32,
    ) -> Vec<Sides<&BenchmarkPeriod>> {
        let find = |pair_and_variant| {
            self.periods
                .iter()
                .find(|p| (p.pair, p.variant) == pair_and_variant && p.failure.is_none())
        };
        let periods_of = |pair| Sides::new(find((pair, 0)), find((pair, 1))).transpose();
        (0..planned_pairs).filter_map(periods_of).collect()
    }
}

impl BenchmarkPeriod {
    pub(in crate::experiment) fn value_of_metric(
        &self,
        metric_index: usize,
        metric: &BenchmarkMetric,
    ) -> Option<f64> {
        let value = self.values.get(metric_index).copied().flatten();
        value.or((metric.kind == BenchmarkMetricKind::Failures).then_some(0.0))
    }
}
