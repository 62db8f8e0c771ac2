//! Identifies the metrics that experiments compare.

use super::PeriodMetrics;
use super::operation_group::OperationGroup;
use crate::experiment::format::MetricMargins;
use crate::experiment::view::MetricUnit;
use crate::judgement::{Metric, Scope, Statistic};
use crate::run::columns::percentile_name;

const PRIMARY_METRIC_COUNT: usize = 5;

#[derive(Clone, Debug, PartialEq)]
pub(in crate::experiment) enum PeriodMetricSelector {
    /// Successful requests per second.
    Throughput,
    /// A percentile of a group of operations.
    Group(OperationGroup, f64),
    /// A percentile of one operation.
    Op(String, f64),
}

impl PeriodMetricSelector {
    /// The metric's value in a period; `None` if the period has too few successful requests.
    pub(in crate::experiment) fn value_in_period(&self, period: &PeriodMetrics) -> Option<f64> {
        let value = match self {
            PeriodMetricSelector::Throughput => Some(period.throughput),
            PeriodMetricSelector::Group(group, p) => period.group_latencies(*group).quantile(*p),
            PeriodMetricSelector::Op(op, p) => period.by_op.get(op)?.quantile(*p),
        };
        // A clock with coarse steps can measure a latency of 0, which has no ratio.
        let smallest = if *self == PeriodMetricSelector::Throughput { 0.0 } else { 1.0 };
        value.map(|value| value.max(smallest)).filter(|value| value.is_finite() && *value > 0.0)
    }

    /// Whether a period has any request that the metric is about.
    pub(in crate::experiment) fn applies_to(&self, period: &PeriodMetrics) -> bool {
        let PeriodMetricSelector::Group(group, _) = self else { return true };
        period.group_latencies(*group).has_requests()
    }

    /// Whether its value in a period is only a lower bound.
    pub(in crate::experiment) fn is_lower_bound(&self, period: &PeriodMetrics) -> bool {
        match self {
            PeriodMetricSelector::Throughput => false,
            PeriodMetricSelector::Group(group, p) => {
                period.group_latencies(*group).is_lower_bound(*p)
            }
            PeriodMetricSelector::Op(op, p) => {
                period.by_op.get(op).is_some_and(|o| o.is_lower_bound(*p))
            }
        }
    }

    pub(in crate::experiment) fn to_metric(&self, margins: &MetricMargins) -> Metric {
        let name = match self {
            PeriodMetricSelector::Throughput => "throughput".into(),
            PeriodMetricSelector::Group(group, p) => {
                format!("{} {}", group.metric_prefix(), percentile_name(*p))
            }
            PeriodMetricSelector::Op(op, p) => format!("{op} {}", percentile_name(*p)),
        };
        let (statistic, scope) = match self {
            PeriodMetricSelector::Throughput => (Statistic::Throughput, Scope::All),
            PeriodMetricSelector::Group(group, p) => (Statistic::Percentile(*p), group.scope()),
            PeriodMetricSelector::Op(op, p) => {
                (Statistic::Percentile(*p), Scope::Operation(op.clone()))
            }
        };
        Metric { name, margin: margins.margin_of(statistic), ..Metric::new(statistic, scope) }
    }

    /// Its identifier in JSON, which never changes.
    pub(in crate::experiment) fn id(&self) -> String {
        match self {
            PeriodMetricSelector::Throughput => "throughput".into(),
            PeriodMetricSelector::Group(group, p) => {
                let name = group.metric_prefix();
                format!("{name}.{}", percentile_name(*p))
            }
            PeriodMetricSelector::Op(op, p) => format!("op.{op}.{}", percentile_name(*p)),
        }
    }

    pub(in crate::experiment) fn unit(&self) -> MetricUnit {
        if *self == PeriodMetricSelector::Throughput {
            MetricUnit::PerSecond
        } else {
            MetricUnit::Micros
        }
    }
}

/// The names of the primary metrics, in the order of tables.
pub const PRIMARY_METRIC_NAMES: [&str; PRIMARY_METRIC_COUNT] =
    ["throughput", "read p50", "read p99", "write p50", "write p99"];

/// The primary metrics, in the order of tables.
pub(in crate::experiment) fn primary_metrics() -> [PeriodMetricSelector; PRIMARY_METRIC_COUNT] {
    use PeriodMetricSelector::{Group, Throughput};
    [
        Throughput,
        Group(OperationGroup::Reads, 0.5),
        Group(OperationGroup::Reads, 0.99),
        Group(OperationGroup::Writes, 0.5),
        Group(OperationGroup::Writes, 0.99),
    ]
}

/// Further, exploratory metrics. Their p-values are not corrected.
pub(in crate::experiment) fn exploratory_metrics(
    periods: &[PeriodMetrics],
) -> Vec<PeriodMetricSelector> {
    let mut list = vec![
        PeriodMetricSelector::Group(OperationGroup::Reads, 0.9),
        PeriodMetricSelector::Group(OperationGroup::Writes, 0.9),
        PeriodMetricSelector::Group(OperationGroup::All, 0.5),
        PeriodMetricSelector::Group(OperationGroup::All, 0.99),
    ];
    let mut names: Vec<&String> = Vec::new();
    for name in periods.iter().flat_map(|p| p.by_op.keys()) {
        if !names.contains(&name) {
            names.push(name);
        }
    }
    for name in names {
        list.extend([0.5, 0.99].map(|p| PeriodMetricSelector::Op(name.clone(), p)));
    }
    list
}
