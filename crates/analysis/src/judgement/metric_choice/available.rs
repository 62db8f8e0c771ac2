//! Finds the metrics that some runs have values of.

use super::TAILS;
use crate::judgement::metric::{Metric, RunValue};
use crate::judgement::statistic::{LARGE_TAIL_FACTOR, Scope, Statistic};
use crate::run::view::{Measure, OperationKind, RunView};

const KINDS: [Scope; 2] = [Scope::Kind(OperationKind::Read), Scope::Kind(OperationKind::Write)];

/// Which values some runs have.
pub(super) struct AvailableValues<'a> {
    pub runs: &'a [&'a RunView],
    pub measure: Measure,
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
    pub(super) fn broad_scopes(&self, statistic: Statistic) -> Vec<Scope> {
        let known = self.count(statistic, &Scope::All, |_| true).max(1);
        let is_split = KINDS.iter().all(|kind| self.count(statistic, kind, |_| true) >= known);
        if is_split { KINDS.into() } else { vec![Scope::All] }
    }

    /// The highest tail that most runs with a `typical` latency have.
    pub(super) fn highest_tail(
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

    /// An operation's tail, if it differs widely between the runs although neither its `typical`
    /// latency nor the tail of all operations does.
    pub(super) fn overlooked_tail(&self, typical: Statistic, scope: &Scope) -> Option<Statistic> {
        let tail = self.highest_tail(typical, scope, |value| value.has_enough_samples)?;
        let is_covered =
            self.differs_widely(typical, scope) || self.differs_widely(tail, &Scope::All);
        (!is_covered && self.differs_widely(tail, scope)).then_some(tail)
    }

    fn differs_widely(&self, statistic: Statistic, scope: &Scope) -> bool {
        let metric = Metric::new(statistic, scope.clone());
        let values =
            self.runs.iter().filter_map(|run| Some(metric.value_in(run, self.measure)?.value));
        let lowest = values.clone().fold(f64::INFINITY, f64::min);
        values.fold(0.0, f64::max) >= LARGE_TAIL_FACTOR * lowest
    }

    /// The most frequent comes first.
    pub(super) fn operations(&self) -> Vec<Scope> {
        let rows = self.runs.iter().flat_map(|run| &run.by_op);
        let mut rows = Vec::from_iter(rows.filter(|row| row.issued > 0));
        rows.sort_by_key(|row| std::cmp::Reverse(row.issued));
        let mut seen = std::collections::BTreeSet::new();
        let names = rows.iter().filter_map(|row| row.op.as_ref()).filter(|op| seen.insert(*op));
        names.map(|op| Scope::Operation(op.clone())).collect()
    }
}
