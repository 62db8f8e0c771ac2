//! Chooses the metrics of the evidence. Every list covers the typical latency, a tail, the
//! throughput and each operation. Errors are part of the work, which is always compared.
//!
//! The main metrics differ between the kinds of comparison, because programs read them from JSON.

use fwit_stats::bounds::Bounds;
use fwit_stats::buckets::{PercentileVisibility, percentile_visibility};

use super::evidence::Role;
use super::metric::{Metric, RunValue};
use super::statistic::{FaultFigure, LARGE_TAIL_FACTOR, Scope, Statistic};
use super::subject::Subject;
use crate::run::client_groups::ClientGroup;
use crate::run::view::{Measure, OperationKind, Percentile, RunView};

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
    if Subject::of(runs) == Subject::Outage {
        list.add(Role::Main, Statistic::Fault(FaultFigure::Outage), &Scope::All);
    }
    list.add_each(Role::Supplementary, typical, &rare);
    if displayed != typical {
        list.add_each(Role::Selected, displayed, &available.broad_scopes(displayed));
        list.add_each(Role::Selected, displayed, &frequent);
        list.add_each(Role::Selected, displayed, &flows);
    }
    for scope in broad.iter().filter(|it| **it != Scope::All).chain(&frequent).chain(&rare) {
        if let Some(tail) = available.overlooked_tail(typical, scope) {
            list.add(Role::Supplementary, tail, scope);
        }
    }
    list.0
}

/// The medians and the `displayed` latencies of `chosen` for each group of clients, and the spread.
pub(crate) fn for_client_groups(
    chosen: &[ChosenMetric],
    displayed: Statistic,
    groups: &[ClientGroup],
) -> Vec<ChosenMetric> {
    let mut list = Vec::new();
    for ChosenMetric { metric, role } in chosen.iter().filter(|choice| {
        [MEDIAN, displayed].contains(&choice.metric.statistic)
            && choice.metric.statistic != Statistic::Mean
    }) {
        let role = match metric.operation() {
            _ if metric.is_tail() => Role::Selected,
            Some(_) => Role::Supplementary,
            None => *role,
        };
        list.extend(
            groups.iter().map(|group| ChosenMetric { metric: metric.for_clients(group), role }),
        );
    }
    list.push(ChosenMetric { metric: Metric::spread(), role: Role::Supplementary });
    list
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

const KINDS: [Scope; 2] = [Scope::Kind(OperationKind::Read), Scope::Kind(OperationKind::Write)];

/// Which values some runs have.
struct AvailableValues<'a> {
    runs: &'a [&'a RunView],
    measure: Measure,
}

impl AvailableValues<'_> {
    fn count(
        &self,
        statistic: Statistic,
        scope: &Scope,
        is_usable: fn(&RunValue) -> bool,
    ) -> usize {
        let metric = Metric::new(statistic, scope.clone());
        self.runs
            .iter()
            .filter_map(|run| metric.value_in(run, self.measure))
            .filter(is_usable)
            .count()
    }

    /// Reads and writes if all runs have both, because their common percentile jumps between them.
    fn broad_scopes(&self, statistic: Statistic) -> Vec<Scope> {
        let known = self.count(statistic, &Scope::All, |_| true).max(1);
        let is_split = KINDS.iter().all(|kind| self.count(statistic, kind, |_| true) >= known);
        if is_split { KINDS.into() } else { vec![Scope::All] }
    }

    /// The highest tail that most runs with a `typical` latency have.
    fn highest_tail(
        &self,
        typical: Statistic,
        scope: &Scope,
        is_usable: fn(&RunValue) -> bool,
    ) -> Option<Statistic> {
        let known = self.count(typical, &Scope::All, |_| true);
        TAILS
            .map(Statistic::Percentile)
            .into_iter()
            .find(|tail| 2 * self.count(*tail, scope, is_usable) > known)
    }

    /// The tail of some of the requests, if it is far higher in one run than in another, although
    /// neither their `typical` latency nor the tail of all requests is.
    fn overlooked_tail(&self, typical: Statistic, scope: &Scope) -> Option<Statistic> {
        let highest = self.highest_tail(typical, scope, |_| true);
        let reliable = self.highest_tail(typical, scope, |value| value.has_enough_samples);
        highest.into_iter().chain(reliable).find(|tail| {
            let metrics = [(*tail, scope), (typical, scope), (*tail, &Scope::All)]
                .map(|(statistic, scope)| Metric::new(statistic, scope.clone()));
            let of_run = |run: &&RunView| {
                let [own, covering @ ..] =
                    metrics.each_ref().map(|metric| metric.value_in(run, self.measure));
                Some(TailOfRun::new(&own?, covering))
            };
            has_overlooked_rise(&Vec::from_iter(self.runs.iter().filter_map(of_run)), *tail)
        })
    }

    /// The most frequent comes first.
    fn operations(&self) -> Vec<Scope> {
        let rows = self.runs.iter().flat_map(|run| &run.by_op);
        let mut rows = Vec::from_iter(rows.filter(|row| row.issued > 0));
        rows.sort_by_key(|row| std::cmp::Reverse(row.issued));
        let mut seen = std::collections::BTreeSet::new();
        let names = rows.iter().filter_map(|row| row.op.as_ref()).filter(|op| seen.insert(*op));
        names.map(|op| Scope::Operation(op.clone())).collect()
    }
}

struct TailOfRun {
    value: f64,
    bounds: Option<Bounds>,
    /// Of the figures that are always compared, and that usually change with it.
    covering: [Option<Bounds>; 2],
}

impl TailOfRun {
    fn new(own: &RunValue, covering: [Option<RunValue>; 2]) -> TailOfRun {
        TailOfRun {
            value: own.value,
            bounds: own.bounds,
            covering: covering.map(|found| found?.bounds),
        }
    }
}

/// Each run is compared with the lowest and the highest, so that thousands of runs are quick.
fn has_overlooked_rise(runs: &[TailOfRun], tail: Statistic) -> bool {
    let is_above = |a: Option<Bounds>, b: Option<Bounds>, factor: f64| {
        a.zip(b).is_some_and(|(a, b)| a.is_above(b, factor))
    };
    let is_overlooked = |low: &TailOfRun, high: &TailOfRun| {
        let mut covering = high.covering.into_iter().zip(low.covering);
        high.value >= LARGE_TAIL_FACTOR * low.value
            && is_above(high.bounds, low.bounds, 1.0 + tail.default_margin())
            && !covering.any(|(high, low)| is_above(high, low, LARGE_TAIL_FACTOR))
    };
    let by_value = |a: &&TailOfRun, b: &&TailOfRun| a.value.total_cmp(&b.value);
    let ends = runs.iter().min_by(by_value).zip(runs.iter().max_by(by_value));
    ends.is_some_and(|(lowest, highest)| {
        runs.iter().any(|run| is_overlooked(lowest, run) || is_overlooked(run, highest))
    })
}
