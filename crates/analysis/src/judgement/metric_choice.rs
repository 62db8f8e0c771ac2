//! Chooses the metrics of the evidence. Every list covers the typical latency, a tail, the
//! throughput and each operation. Errors are part of the work, which is always compared.
//!
//! The main metrics differ between the kinds of comparison, because programs read them from JSON.

mod available;

use fwit_stats::buckets::{PercentileVisibility, percentile_visibility};

use self::available::AvailableValues;
use super::evidence::Role;
use super::metric::Metric;
use super::statistic::{Scope, Statistic};
use crate::run::view::{Measure, Percentile, RunView};

const MEDIAN: Statistic = Statistic::Percentile(0.5);
/// The highest comes first.
const TAILS: [f64; 3] = [0.99, 0.95, 0.9];
/// An experiment computes its own percentiles, so it has a further choice.
const POOLED_TAILS: [f64; 4] = [0.99, 0.98, 0.95, 0.9];
/// Those that a library stores of each run.
pub(super) const SERIES_PERCENTILES: [f64; 3] = [0.5, 0.95, 0.99];
/// Each further main metric makes a difference harder to prove, so rarer operations are
/// supplementary.
const MAX_MAIN_OPERATIONS: usize = 20;

#[derive(Clone, Debug, PartialEq)]
pub struct ChosenMetric {
    pub metric: Metric,
    pub role: Role,
}

impl From<Metric> for ChosenMetric {
    fn from(metric: Metric) -> ChosenMetric {
        ChosenMetric { metric, role: Role::Main }
    }
}

/// Keeps the first role of each metric.
#[derive(Default)]
struct MetricList(Vec<ChosenMetric>);

impl MetricList {
    fn add(&mut self, role: Role, statistic: Statistic, scope: &Scope) {
        let is_known = |known: &ChosenMetric| {
            known.metric.statistic == statistic && known.metric.scope == *scope
        };
        if !self.0.iter().any(is_known) {
            self.0.push(ChosenMetric { metric: Metric::new(statistic, scope.clone()), role });
        }
    }

    fn add_each(&mut self, role: Role, statistic: Statistic, scopes: &[Scope]) {
        scopes.iter().for_each(|scope| self.add(role, statistic, scope));
    }
}

/// The statistic of the latencies that the reader sees: the percentile, or the mean if a file has
/// no median.
pub(super) fn displayed_statistic(
    runs: &[&RunView],
    measure: Measure,
    percentile: Percentile,
) -> Statistic {
    let has_only_mean = |run: &&RunView| {
        !run.total.latency(measure).has_percentile(percentile)
            && Metric::new(Statistic::Mean, Scope::All).value_in(run, measure).is_some()
    };
    match percentile {
        Percentile::P50 if runs.iter().any(has_only_mean) => Statistic::Mean,
        _ => Statistic::Percentile(percentile.quantile()),
    }
}

/// For groups of runs. The main metrics don't depend on the `displayed` statistic.
pub(super) fn for_groups(
    runs: &[&RunView],
    measure: Measure,
    displayed: Statistic,
    mix_differs: bool,
) -> Vec<ChosenMetric> {
    let mut list = MetricList::default();
    if runs.iter().all(|run| run.file.capacity.is_some()) {
        list.add(Role::Main, Statistic::Capacity, &Scope::All);
        return list.0;
    }
    let available = AvailableValues { runs, measure };
    let typical = displayed_statistic(runs, measure, Percentile::P50);
    let broad = available.broad_scopes(typical);
    let has_more_operations =
        |run: &&RunView| run.by_op.iter().filter(|row| row.issued > 0).count() > broad.len();
    // With another mix, only single operations are comparable.
    let needs_operations = mix_differs || runs.iter().any(has_more_operations);
    let mut frequent = if needs_operations { available.operations() } else { Vec::new() };
    let rare = frequent.split_off(frequent.len().min(MAX_MAIN_OPERATIONS));
    frequent.sort_by(|a, b| a.operation().cmp(&b.operation()));

    // Programs may rely on this order in JSON.
    list.add_each(Role::Main, typical, &broad);
    if let Some(tail) = available.highest_tail(typical, &Scope::All, |_| true) {
        list.add(Role::Main, tail, &Scope::All);
    }
    list.add(Role::Main, Statistic::Throughput, &Scope::All);
    list.add_each(Role::Main, typical, &frequent);
    for scope in [&Scope::All].into_iter().chain(frequent.iter().filter(|_| mix_differs)) {
        if let Some(tail) = available.highest_tail(typical, scope, |value| value.has_enough_samples)
        {
            list.add(Role::Main, tail, scope);
        }
    }
    let flows = runs.iter().flat_map(|run| &run.file.flows);
    let flows = Vec::from_iter(flows.map(|flow| Scope::Operation(flow.name.clone())));
    list.add_each(Role::Main, typical, &flows);
    list.add_each(Role::Supplementary, typical, &rare);
    if displayed != typical {
        list.add_each(Role::Selected, displayed, &available.broad_scopes(displayed));
        list.add_each(Role::Selected, displayed, &frequent);
        list.add_each(Role::Selected, displayed, &flows);
    }
    for scope in frequent.iter().chain(&rare) {
        if let Some(tail) = available.overlooked_tail(typical, scope) {
            list.add(Role::Supplementary, tail, scope);
        }
    }
    list.0
}

/// For the operations of an experiment, besides its primary metrics.
pub(crate) fn for_operations_of_pairs(operations: &[&str], mix_differs: bool) -> Vec<ChosenMetric> {
    let mut list = MetricList::default();
    for op in operations.iter().filter(|_| operations.len() > 1) {
        let scope = Scope::Operation((*op).into());
        list.add(if mix_differs { Role::Main } else { Role::Supplementary }, MEDIAN, &scope);
        if mix_differs {
            list.add(Role::Main, Statistic::Percentile(TAILS[0]), &scope);
        }
    }
    list.0
}

/// The highest percentile that this many samples of an experiment's periods together support.
pub(crate) fn pooled_tail(samples: u64) -> Option<f64> {
    POOLED_TAILS
        .into_iter()
        .find(|p| percentile_visibility(*p, samples) == PercentileVisibility::Full)
}

pub(super) fn for_series(operations: &[&str]) -> Vec<ChosenMetric> {
    let mut list = MetricList::default();
    list.add(Role::Main, Statistic::Throughput, &Scope::All);
    let scopes = operations.iter().map(|op| (Role::Supplementary, Scope::Operation((*op).into())));
    for (role, scope) in [(Role::Main, Scope::All)].into_iter().chain(scopes) {
        for p in SERIES_PERCENTILES {
            list.add(role, Statistic::Percentile(p), &scope);
        }
    }
    list.0
}
