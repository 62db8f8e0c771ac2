//! What is compared, and its value in a run.

use serde::{Deserialize, Serialize};

use super::work::{ResponseClass, WorkDifference};
use crate::run::columns::{BetterDirection, StatColumn, ValueUnit};
use crate::run::view::{CapacityFinding, Measure, OperationKind, Percentile, RunView, StatsRow};

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Statistic {
    Mean,
    /// 0 to 1.
    Percentile(f64),
    Throughput,
    Capacity,
    /// Of the requests that ended, 0 to 1.
    Share(ResponseClass),
    /// A benchmark's count or percentage of failures.
    Failures,
    Other(BetterDirection),
}

impl Statistic {
    /// The smallest ratio that matters unless the user sets another, minus 1.
    pub fn default_margin(self) -> f64 {
        match self {
            Statistic::Percentile(p) if p > 0.9 => 0.2,
            Statistic::Percentile(p) if p > 0.5 => 0.1,
            _ => 0.05,
        }
    }
}

/// The requests that a metric is about.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Scope {
    #[default]
    All,
    Kind(OperationKind),
    Operation(String),
}

impl Scope {
    pub fn of_operation(op: Option<&str>) -> Scope {
        op.map_or(Scope::All, |op| Scope::Operation(op.into()))
    }
}

#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Metric {
    /// `p50`, `write p50`, `throughput`.
    pub name: String,
    pub unit: ValueUnit,
    #[serde(skip)]
    pub statistic: Statistic,
    #[serde(skip)]
    pub scope: Scope,
    /// The smallest ratio that matters, minus 1.
    #[serde(skip)]
    pub margin: f64,
}

pub(super) struct RunValue {
    pub value: f64,
    pub is_lower_bound: bool,
    pub is_approximate: bool,
    pub has_enough_samples: bool,
}

/// The values of such a run say nothing about speed.
pub(super) fn has_mostly_failed(run: &RunView) -> bool {
    run.file.capacity.is_none() && run.total.error_share() > 0.5
}

impl Metric {
    /// With the default margin.
    pub fn new(statistic: Statistic, scope: Scope) -> Metric {
        let (name, unit) = match statistic {
            Statistic::Mean => ("mean".into(), ValueUnit::Micros),
            Statistic::Percentile(p) => {
                (crate::run::columns::percentile_name(p), ValueUnit::Micros)
            }
            Statistic::Throughput => ("throughput".into(), ValueUnit::PerSecond),
            Statistic::Capacity => ("capacity".into(), ValueUnit::PerSecond),
            Statistic::Share(class) => (class.label().into(), ValueUnit::Share),
            Statistic::Failures | Statistic::Other(_) => (String::new(), ValueUnit::Count),
        };
        let name = match &scope {
            Scope::All => name,
            Scope::Kind(OperationKind::Read) => format!("read {name}"),
            Scope::Kind(_) => format!("write {name}"),
            Scope::Operation(op) => format!("“{op}” {name}"),
        };
        Metric { name, unit, statistic, scope, margin: statistic.default_margin() }
    }

    /// The margin as a log ratio.
    pub fn log_margin(&self) -> f64 {
        libm::log1p(self.margin)
    }

    pub fn is_latency(&self) -> bool {
        self.unit == ValueUnit::Micros
    }

    pub fn is_tail(&self) -> bool {
        matches!(self.statistic, Statistic::Percentile(p) if p > 0.5)
    }

    pub fn counts_failures(&self) -> bool {
        matches!(self.statistic, Statistic::Share(_) | Statistic::Failures)
    }

    pub fn is_higher_better(&self) -> bool {
        matches!(
            self.statistic,
            Statistic::Throughput | Statistic::Capacity | Statistic::Other(BetterDirection::Higher)
        )
    }

    pub fn operation(&self) -> Option<&str> {
        if let Scope::Operation(op) = &self.scope { Some(op) } else { None }
    }

    /// The column of a run's table that has its values.
    pub fn column(&self) -> Option<StatColumn> {
        match self.statistic {
            Statistic::Mean => Some(StatColumn::Mean),
            Statistic::Percentile(p) => Percentile::from_quantile(p).map(StatColumn::Percentile),
            Statistic::Throughput => Some(StatColumn::Rate),
            _ => None,
        }
    }

    /// `None` unless it is positive.
    pub(super) fn value_in(&self, run: &RunView, measure: Measure) -> Option<RunValue> {
        self.reported_value_in(run, measure).filter(|found| found.value > 0.0)
    }

    /// May be 0, which has no ratio, if a tool has rounded to whole milliseconds.
    pub(super) fn reported_value_in(&self, run: &RunView, measure: Measure) -> Option<RunValue> {
        let of_row = |row: &StatsRow| {
            let column = self.column()?;
            Some(RunValue {
                value: column.comparison_value(row, measure)?,
                is_lower_bound: column.is_lower_bound(row, measure),
                is_approximate: row.latency(measure).is_approximate,
                has_enough_samples: column.is_reliable(row, measure),
            })
        };
        let found = match &self.scope {
            _ if has_mostly_failed(run) => None,
            _ if self.statistic == Statistic::Capacity => capacity_of(run),
            Scope::All => of_row(&run.total),
            Scope::Kind(kind) => of_row(&StatsRow {
                cluster: run.by_kind.iter().find(|(known, _)| known == kind)?.1,
                ..StatsRow::default()
            }),
            Scope::Operation(op) => {
                of_row(run.by_op.iter().find(|row| row.op.as_ref() == Some(op))?)
            }
        };
        found.filter(|found| found.value.is_finite())
    }
}

fn capacity_of(run: &RunView) -> Option<RunValue> {
    let capacity = run.file.capacity.as_ref()?;
    let is_found = matches!(capacity.found, CapacityFinding::Between | CapacityFinding::AtLeast);
    is_found.then_some(RunValue {
        value: capacity.per_s,
        is_lower_bound: capacity.found == CapacityFinding::AtLeast,
        is_approximate: false,
        has_enough_samples: true,
    })
}

/// The metrics in which groups of runs are compared. The broadest come first.
pub(super) fn list_metrics(
    runs: &[&RunView],
    measure: Measure,
    percentile: Percentile,
) -> Vec<Metric> {
    if runs.iter().all(|run| run.file.capacity.is_some()) {
        return vec![Metric::new(Statistic::Capacity, Scope::All)];
    }
    let count_where = |metric: &Metric, matches: fn(&RunValue) -> bool| {
        runs.iter().filter_map(|run| metric.value_in(run, measure)).filter(matches).count()
    };
    let count = |metric: &Metric| count_where(metric, |_| true);
    let has_only_mean = |run: &&RunView| {
        !run.total.latency(measure).has_percentile(percentile)
            && Metric::new(Statistic::Mean, Scope::All).value_in(run, measure).is_some()
    };
    let statistic = match percentile {
        Percentile::P50 if runs.iter().any(has_only_mean) => Statistic::Mean,
        _ => Statistic::Percentile(percentile.quantile()),
    };
    let overall = Metric::new(statistic, Scope::All);
    let known = count(&overall);
    let by_kind = [OperationKind::Read, OperationKind::Write]
        .map(|kind| Metric::new(statistic, Scope::Kind(kind)));
    // The common percentile of fast reads and slow writes jumps between them.
    let is_split = by_kind.iter().all(|metric| count(metric) >= known.max(1));
    let mut metrics = if is_split { by_kind.into() } else { vec![overall] };
    let has_more_operations = |run: &&RunView| {
        run.by_op.iter().filter(|row| row.issued > 0).count() > if is_split { 2 } else { 1 }
    };
    let highest_tail = |scope: &Scope, is_usable: fn(&RunValue) -> bool| {
        [0.99, 0.95, 0.9]
            .map(|p| Metric::new(Statistic::Percentile(p), scope.clone()))
            .into_iter()
            .find(|tail| 2 * count_where(tail, is_usable) > known)
            .filter(|tail| tail.statistic != statistic)
    };
    metrics.extend(highest_tail(&Scope::All, |_| true));
    metrics.push(Metric::new(Statistic::Throughput, Scope::All));
    // With another mix, only single operations are comparable.
    let mix_differs = runs.iter().any(|run| WorkDifference::between(runs[0], run).mix_differs);
    let operations = most_frequent_operations(runs).into_iter();
    let operations = Vec::from_iter(operations.map(|op| Scope::Operation(op.clone())));
    if mix_differs || runs.iter().any(has_more_operations) {
        metrics.extend(operations.iter().map(|scope| Metric::new(statistic, scope.clone())));
    }
    // The tails with enough samples for a verdict are last, so that the others keep their places
    // in JSON.
    for scope in [&Scope::All].into_iter().chain(operations.iter().filter(|_| mix_differs)) {
        let tail = highest_tail(scope, |value| value.has_enough_samples);
        metrics.extend(tail.filter(|tail| !metrics.contains(tail)));
    }
    metrics
}

/// Sorted by name. Each further metric makes a difference harder to prove, so they are limited.
fn most_frequent_operations<'a>(runs: &[&'a RunView]) -> Vec<&'a String> {
    const MAX_OPERATIONS: usize = 20;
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
    ops
}
