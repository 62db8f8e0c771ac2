//! Judges the groups of each row against each other.

use std::cmp::Ordering;

use fwit_quantities::sides::Sides;

use super::{Estimator, GroupCell, GroupTable, correct_p_values, list_profiles};
use crate::grouping::labels::has_injected_fault;
use crate::judgement::by_clients::VerdictsByClients;
use crate::judgement::standings::Standings;
use crate::judgement::work::MIN_ERROR_RISE;
use crate::judgement::{
    Basis, ChosenMetric, Conclusion, EvidenceBuilder, Judgement, Policy, Role, judge,
};
use crate::run::view::{Measure, RunView};

impl GroupTable<'_> {
    /// One for each row. `runs` are the selected parts of `whole_runs`.
    ///
    /// Single runs are separated only by large changes, because the noise within runs is known only
    /// for comparisons with the baseline.
    pub fn standings(
        &self,
        runs: &[&RunView],
        whole_runs: &[&RunView],
        measure: Measure,
    ) -> Vec<Standings> {
        let profiles = list_profiles(runs, measure);
        let of_all = PairJudge::new(self, runs);
        let of_clients = self.by_clients.as_deref().map(|table| PairJudge::new(table, runs));
        let rank = |row: usize| {
            let members = &self.grouping.rows[row].runs;
            let judge_pair = |groups: Sides<usize>| {
                let Sides { baseline, candidate } =
                    groups.map(|group| members[group].iter().map(|run| &profiles[*run]));
                let builder = EvidenceBuilder::new(baseline, candidate, measure);
                let of_all = of_all.judge(&builder, row, groups);
                let Some(of_clients) = &of_clients else { return of_all };
                let of_groups = &of_clients.judge(&builder, row, groups);
                let clients = groups.map(|group| &self.cells[row][group].clients);
                VerdictsByClients { of_all: &of_all, of_groups, clients }.without_blended_medians()
            };
            let contenders = self.contenders(row, whole_runs);
            Standings::new(&contenders, &self.best_of_each_metric(row, &contenders), judge_pair)
        };
        (0..self.cells.len()).map(rank).collect()
    }

    /// The groups besides the baseline that a headline may name. Among several, one with a fault or
    /// an outage can only be worse.
    pub fn nameable_groups(&self, whole_runs: &[&RunView]) -> Vec<usize> {
        let all = Vec::from_iter(1..self.grouping.names.len());
        let is_nameable = |group: &usize| {
            let mut runs = self.grouping.rows.iter().flat_map(|row| &row.runs[*group]);
            Conclusion::new(&self.judgements_of(*group)).has_cost()
                || runs.any(|run| is_undisturbed(whole_runs[*run]))
        };
        let nameable = Vec::from_iter(all.iter().copied().filter(is_nameable));
        if nameable.is_empty() { all } else { nameable }
    }

    /// The groups that have runs in this row, by their first metric and their names. Those with a
    /// fault or an outage take part only if all have one.
    fn contenders(&self, row: usize, whole_runs: &[&RunView]) -> Vec<usize> {
        let members = &self.grouping.rows[row].runs;
        let mut groups = Vec::from_iter((0..members.len()).filter(|it| !members[*it].is_empty()));
        let is_calm =
            |group: &usize| members[*group].iter().any(|run| is_undisturbed(whole_runs[*run]));
        if groups.iter().any(is_calm) {
            groups.retain(is_calm);
        }
        groups.sort_by_key(|group| &self.grouping.names[*group]);
        groups.sort_by(|a, b| self.compare_in(row, 0, [*a, *b]));
        groups
    }

    /// The group with the fewest errors, and the best in each metric of those with about as few.
    /// Whoever is behind any group is behind one of these, so hundreds of groups are ranked quickly.
    fn best_of_each_metric(&self, row: usize, groups: &[usize]) -> Vec<usize> {
        let errors = |group: &usize| self.cells[row][*group].error_share.unwrap_or_default();
        let soundest = groups.iter().copied().min_by(|a, b| errors(a).total_cmp(&errors(b)));
        let most_errors = soundest.as_ref().map_or(0.0, errors) + MIN_ERROR_RISE;
        let sound = || groups.iter().copied().filter(|group| errors(group) <= most_errors);
        let mut best = Vec::from_iter(soundest);
        for table in [self].into_iter().chain(self.by_clients.as_deref()) {
            for metric in (0..table.metrics.len()).filter(|it| table.roles[*it] != Role::Selected) {
                best.extend(sound().min_by(|a, b| table.compare_in(row, metric, [*a, *b])));
            }
        }
        groups.iter().copied().filter(|group| best.contains(group)).collect()
    }

    /// The better group is less, and one without a value is greatest.
    fn compare_in(&self, row: usize, metric: usize, groups: [usize; 2]) -> Ordering {
        let sign = if self.metrics[metric].is_higher_better() { -1.0 } else { 1.0 };
        let [a, b] = groups.map(|group| {
            let value = &self.cells[row][group].metrics[metric];
            let typical = value.typical.or(value.is_rounded_to_zero.then_some(0.0));
            typical.map_or(f64::INFINITY, |typical| sign * typical)
        });
        a.total_cmp(&b)
    }
}

fn is_undisturbed(run: &RunView) -> bool {
    run.outages.is_empty() && !has_injected_fault(run)
}

/// Judges any two groups of a table's row.
struct PairJudge<'a> {
    table: &'a GroupTable<'a>,
    /// Without the percentile that the reader has selected, which must not change the winner.
    chosen: Vec<ChosenMetric>,
    estimator: Estimator<'a>,
}

impl<'a> PairJudge<'a> {
    fn new(table: &'a GroupTable<'a>, runs: &'a [&'a RunView]) -> PairJudge<'a> {
        let metrics = table.metrics.iter().cloned().zip(table.roles.iter().copied());
        let chosen = metrics.map(|(metric, role)| ChosenMetric { metric, role });
        PairJudge {
            table,
            chosen: chosen.filter(|chosen| chosen.role != Role::Selected).collect(),
            estimator: Estimator::new(runs, &table.metrics, &table.cells, None),
        }
    }

    fn judge(&self, builder: &EvidenceBuilder, row: usize, groups: Sides<usize>) -> Judgement {
        let GroupTable { grouping, cells, .. } = self.table;
        let members = groups.map(|group| &grouping.rows[row].runs[group][..]);
        let values: Sides<&GroupCell> = groups.map(|group| &cells[row][group]);
        let mut evidence =
            builder.build(&self.chosen, |metric| self.estimator.estimate(metric, members, values));
        correct_p_values(std::slice::from_mut(&mut evidence));
        // As in Hsu's comparisons with the best, only the true best must survive its rivals.
        let comparisons = (cells.len() * (grouping.names.len() - 1)) as f64;
        for estimate in &mut evidence.estimates {
            if let Basis::Repeats { p } = &mut estimate.basis {
                *p = (*p * comparisons).min(1.0);
            }
        }
        judge(evidence, Policy::Report)
    }
}
