//! Sorts a benchmark's metrics by whether they can be compared.

use fwit_quantities::sides::Sides;

use crate::checks::Check;
use crate::checks::CheckStatus::{Failed, NotChecked};
use crate::experiment::format::{BenchmarkMetric, BenchmarkMetricKind, BenchmarkPeriod};
use crate::experiment::paired::{PairTests, PairedValues};
use crate::experiment::view::MetricUnit;
use crate::judgement::{Metric, Scope, Statistic};
use crate::run::columns::{BetterDirection, ValueUnit};

impl BenchmarkMetric {
    fn to_paired_values(&self, values: Sides<Vec<f64>>) -> PairedValues {
        let statistic = match self.kind {
            _ if self.higher_is_better => Statistic::Other(BetterDirection::Higher),
            BenchmarkMetricKind::Failures => Statistic::Failures,
            _ => Statistic::Other(BetterDirection::Lower),
        };
        let unit =
            if self.unit == MetricUnit::Micros { ValueUnit::Micros } else { ValueUnit::Count };
        let metric = Metric {
            name: self.name.clone(),
            unit,
            statistic,
            scope: Scope::All,
            margin: self.margin,
        };
        PairedValues { id: self.name.clone(), metric, unit: self.unit, values }
    }
}

/// Each side has one entry for each pair.
fn values_of_metric(
    pairs: &[Sides<&BenchmarkPeriod>],
    index: usize,
    metric: &BenchmarkMetric,
) -> Sides<Vec<Option<f64>>> {
    let value = |period: &BenchmarkPeriod| period.value_of_metric(index, metric);
    Sides {
        baseline: pairs.iter().map(|pair| value(pair.baseline)).collect(),
        candidate: pairs.iter().map(|pair| value(pair.candidate)).collect(),
    }
}

/// Whether most periods of A have this time or throughput, and it is absent or zero in all of B's.
fn is_missing_only_in_b(metric: &BenchmarkMetric, values: &Sides<Vec<Option<f64>>>) -> bool {
    let is_present = |value: &&Option<f64>| match metric.kind {
        BenchmarkMetricKind::Standard if metric.unit != MetricUnit::Plain => {
            value.is_some_and(|v| v > 0.0)
        }
        _ => value.is_some(),
    };
    let is_usual = 2 * values.baseline.iter().filter(is_present).count() > values.baseline.len();
    is_usual && !values.candidate.iter().any(|value| is_present(&value))
}

/// A benchmark's metrics, by whether they can be compared.
#[derive(Default)]
pub(super) struct CollectedMetrics {
    /// Those that all included periods have.
    pub family: Vec<PairedValues>,
    /// The quoted names of those that some periods lack.
    pub incomplete: Vec<String>,
    /// For those outside the family that most of A's periods have.
    pub checks: Vec<Check>,
}

pub(super) fn collect_metrics(
    metrics: &[BenchmarkMetric],
    pairs: &[Sides<&BenchmarkPeriod>],
    tests: &PairTests,
) -> CollectedMetrics {
    let mut collected = CollectedMetrics::default();
    if pairs.is_empty() {
        return collected;
    }
    for (index, metric) in metrics.iter().enumerate() {
        let name = &metric.name;
        let values = values_of_metric(pairs, index, metric);
        let check = tests.new_check(name);
        if is_missing_only_in_b(metric, &values) {
            let detail =
                format!("“{name}” is absent or zero in every period of {}", tests.variants.b);
            collected.checks.push(check.with_result(Failed, detail));
            continue;
        }
        let is_usual = 2 * values.baseline.iter().flatten().count() > pairs.len();
        let complete = values.map(|values| values.into_iter().collect::<Option<Vec<f64>>>());
        if let Some(values) = complete.transpose() {
            collected.family.push(metric.to_paired_values(values));
            continue;
        }
        collected.incomplete.push(format!("“{name}”"));
        if is_usual {
            collected.checks.push(check.with_result(NotChecked, "some periods lack it"));
        }
    }
    collected
}
