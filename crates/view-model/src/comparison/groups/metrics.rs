//! The metrics in which groups are compared, and their value in a run.

use fwit_analysis::run::columns::{StatColumn, ValueUnit};
use fwit_analysis::run::view::{
    CapacityFinding, Measure, OperationKind, Percentile, RunView, StatsRow,
};
use fwit_quantities::units::format_three_significant_digits;
use serde::Serialize;

use crate::number_format::format_ms;
use crate::page::view_state::OPERATION_KINDS;

/// Each further metric makes a difference harder to prove, so only the most frequent operations are
/// compared.
const MAX_OPERATIONS: usize = 20;

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum MetricKind {
    Latency,
    LatencyOfKind(OperationKind),
    TailLatency,
    Throughput,
    Capacity,
    LatencyOfOperation(String),
}

#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct GroupMetric {
    /// `p50`, `write p50`, `throughput`.
    pub name: String,
    pub unit: ValueUnit,
    #[serde(skip)]
    pub kind: MetricKind,
    #[serde(skip)]
    column: StatColumn,
}

pub(super) struct RunValue {
    pub value: f64,
    pub is_lower_bound: bool,
    pub is_approximate: bool,
}

/// The values of such a run say nothing about speed.
pub(super) fn has_mostly_failed(run: &RunView) -> bool {
    run.file.capacity.is_none() && run.total.error_share() > 0.5
}

impl GroupMetric {
    fn new(kind: MetricKind, prefix: &str, column: StatColumn) -> GroupMetric {
        GroupMetric {
            name: format!("{prefix} {}", column.id()).trim_start().into(),
            unit: column.unit(),
            kind,
            column,
        }
    }

    pub fn is_latency(&self) -> bool {
        self.column.is_latency()
    }

    pub fn operation(&self) -> Option<&str> {
        if let MetricKind::LatencyOfOperation(op) = &self.kind { Some(op) } else { None }
    }

    pub fn format_number(&self, value: f64) -> String {
        if self.is_latency() { format_ms(value) } else { format_three_significant_digits(value) }
    }

    pub fn format_value(&self, value: f64) -> String {
        self.format_number(value) + if self.is_latency() { " ms" } else { "/s" }
    }

    /// `None` unless it is positive.
    pub(super) fn value_in(&self, run: &RunView, measure: Measure) -> Option<RunValue> {
        let of_row = |row: &StatsRow| {
            Some(RunValue {
                value: self.column.comparison_value(row, measure)?,
                is_lower_bound: self.column.is_lower_bound(row, measure),
                is_approximate: row.latency(measure).is_approximate,
            })
        };
        let found = match &self.kind {
            _ if has_mostly_failed(run) => None,
            MetricKind::Capacity => run
                .file
                .capacity
                .as_ref()
                .filter(|capacity| {
                    matches!(capacity.found, CapacityFinding::Between | CapacityFinding::AtLeast)
                })
                .map(|capacity| RunValue {
                    value: capacity.per_s,
                    is_lower_bound: capacity.found == CapacityFinding::AtLeast,
                    is_approximate: false,
                }),
            MetricKind::LatencyOfKind(kind) => of_row(&StatsRow {
                cluster: run.by_kind.iter().find(|(known, _)| known == kind)?.1,
                ..StatsRow::default()
            }),
            MetricKind::LatencyOfOperation(op) => {
                of_row(run.by_op.iter().find(|row| row.op.as_ref() == Some(op))?)
            }
            _ => of_row(&run.total),
        };
        found.filter(|found| found.value > 0.0 && found.value.is_finite())
    }
}

/// The broadest metrics come first.
pub(super) fn list_metrics(
    runs: &[&RunView],
    measure: Measure,
    percentile: Percentile,
) -> Vec<GroupMetric> {
    if runs.iter().all(|run| run.file.capacity.is_some()) {
        return vec![GroupMetric {
            name: "capacity".into(),
            ..GroupMetric::new(MetricKind::Capacity, "", StatColumn::Rate)
        }];
    }
    let count = |metric: &GroupMetric| {
        runs.iter().filter(|run| metric.value_in(run, measure).is_some()).count()
    };
    let [chosen, mean] = [StatColumn::Percentile(percentile), StatColumn::Mean]
        .map(|column| GroupMetric::new(MetricKind::Latency, "", column));
    let has_only_mean = |run: &&RunView| {
        !run.total.latency(measure).has_percentile(percentile)
            && mean.value_in(run, measure).is_some()
    };
    let latency =
        if percentile == Percentile::P50 && runs.iter().any(has_only_mean) { mean } else { chosen };
    let (column, known) = (latency.column, count(&latency));
    let mut metrics = vec![latency];
    let by_kind = OPERATION_KINDS.map(|(kind, name)| {
        GroupMetric::new(MetricKind::LatencyOfKind(kind), name.trim_end_matches('s'), column)
    });
    // The common percentile of fast reads and slow writes jumps between them.
    if by_kind.iter().all(|metric| count(metric) >= known.max(1)) {
        metrics = by_kind.into();
    }
    let parts = metrics.len();
    let tails = [Percentile::P99, Percentile::P95, Percentile::P90]
        .map(|tail| GroupMetric::new(MetricKind::TailLatency, "", StatColumn::Percentile(tail)));
    metrics.extend(
        tails.into_iter().find(|tail| 2 * count(tail) > known).filter(|tail| tail.column != column),
    );
    metrics.push(GroupMetric::new(MetricKind::Throughput, "", StatColumn::Rate));
    let mut rows =
        Vec::from_iter(runs.iter().flat_map(|run| &run.by_op).filter(|row| row.issued > 0));
    rows.sort_by_key(|row| std::cmp::Reverse(row.issued));
    let mut ops = Vec::new();
    for op in rows.iter().filter_map(|row| row.op.as_ref()) {
        if ops.len() < MAX_OPERATIONS && !ops.contains(&op) {
            ops.push(op);
        }
    }
    ops.sort();
    if runs.iter().any(|run| run.by_op.iter().filter(|row| row.issued > 0).count() > parts) {
        metrics.extend(ops.into_iter().map(|op| {
            GroupMetric::new(MetricKind::LatencyOfOperation(op.clone()), &format!("“{op}”"), column)
        }));
    }
    metrics
}
