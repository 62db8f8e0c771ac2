//! Judges the groups of each row against each other.

use std::cmp::Ordering;
use std::collections::BTreeSet;

use fwit_quantities::sides::Sides;

use super::{Comparison, GroupEstimator, NoiseOfRuns, list_profiles};
use crate::grouping::labels::has_injected_fault;
use crate::judgement::by_clients::VerdictsByClients;
use crate::judgement::metric_choice::for_client_groups;
use crate::judgement::standings::Standings;
use crate::judgement::work::MIN_ERROR_RISE;
use crate::judgement::{
    ChosenMetric, Conclusion, Judgement, Metric, Policy, Role, RunProfile, Samples, Scope,
    Statistic, compare,
};
use crate::run::client_groups::{ClientGroup, Requests};
use crate::run::view::{Measure, OperationKind, RunView};

impl Comparison<'_> {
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
        let by_home = self.by_home(runs, &profiles).filter(|_| measure == Measure::Cluster);
        let of_clients = by_home.as_ref().map(|table| PairJudge::new(table, runs));
        let rank = |row: usize| {
            let members = &self.grouping.rows[row].runs;
            let samples_of = |groups: Sides<usize>| {
                let Sides { baseline, candidate } =
                    groups.map(|group| members[group].iter().map(|run| &profiles[*run]));
                Samples::new(baseline, candidate, measure)
            };
            let judge_pair = |groups: Sides<usize>| {
                let samples = samples_of(groups);
                let of_all = of_all.judge(&samples, row, groups);
                let Some(of_clients) = &of_clients else { return of_all };
                let of_groups = &of_clients.judge(&samples, row, groups);
                let clients = groups.map(|group| &self.cells[row][group].clients);
                let mut judgement = VerdictsByClients { of_all: &of_all, of_groups, clients }
                    .without_blended_medians();
                judgement.metrics.retain(|judged| judged.estimate.metric.clients.is_none());
                judgement.metrics.extend_from_slice(&of_groups.metrics);
                judgement
            };
            let contenders = self.contenders(row, whole_runs);
            Standings::new(
                &contenders,
                &self.best_of_each_metric(by_home.as_ref(), row, &contenders),
                judge_pair,
                |groups| samples_of(groups).work().has_rise(),
            )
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

    /// The medians of each home node's clients, so that none of them hides behind faster ones. `None`
    /// with fewer than two home nodes.
    fn by_home(&self, runs: &[&RunView], profiles: &[RunProfile]) -> Option<Self> {
        let homes = runs.iter().flat_map(|run| run.client_groups.homes());
        let nodes = BTreeSet::from_iter(homes.map(|home| &home.node));
        let group =
            |node: &&String| ClientGroup { homes: vec![(*node).clone()], place: (*node).clone() };
        let groups = Vec::from_iter(nodes.iter().map(group));
        let mut chosen =
            for_client_groups(&self.chosen_metrics(), Statistic::Percentile(0.5), &groups);
        chosen.retain(|chosen| chosen.metric.clients.is_some());
        // Reads that alternate between nodes have two peaks, and no median shows the slower one.
        if runs.iter().any(|run| run.client_groups.peaks_us(Requests::READS).is_some()) {
            chosen.push(Metric::new(Statistic::Mean, Scope::Kind(OperationKind::Read)).into());
        }
        (groups.len() > 1 && !chosen.is_empty()).then(|| {
            Comparison::build(self.grouping, runs, profiles, Measure::Cluster, &chosen, None)
        })
    }

    /// Without the percentile that the reader has selected, which must not change the winner.
    fn chosen_metrics(&self) -> Vec<ChosenMetric> {
        let metrics = self.metrics.iter().cloned().zip(self.roles.iter().copied());
        let chosen = metrics.map(|(metric, role)| ChosenMetric { metric, role });
        chosen.filter(|chosen| chosen.role != Role::Selected).collect()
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
    fn best_of_each_metric(
        &self,
        by_home: Option<&Self>,
        row: usize,
        groups: &[usize],
    ) -> Vec<usize> {
        let errors = |group: &usize| self.cells[row][*group].error_share.unwrap_or_default();
        let soundest = groups.iter().copied().min_by(|a, b| errors(a).total_cmp(&errors(b)));
        let most_errors = soundest.as_ref().map_or(0.0, errors) + MIN_ERROR_RISE;
        let sound = || groups.iter().copied().filter(|group| errors(group) <= most_errors);
        let mut best = Vec::from_iter(soundest);
        for table in [self].into_iter().chain(by_home) {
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
    table: &'a Comparison<'a>,
    chosen: Vec<ChosenMetric>,
    noise: NoiseOfRuns<'a>,
}

impl<'a> PairJudge<'a> {
    fn new(table: &'a Comparison<'a>, runs: &'a [&'a RunView]) -> PairJudge<'a> {
        PairJudge {
            table,
            chosen: table.chosen_metrics(),
            noise: NoiseOfRuns::new(runs, &table.metrics, &table.cells),
        }
    }

    fn judge(&self, samples: &Samples, row: usize, groups: Sides<usize>) -> Judgement {
        let Comparison { grouping, cells, .. } = self.table;
        let estimator = GroupEstimator {
            noise: &self.noise,
            groups: groups.map(|group| &grouping.rows[row].runs[group][..]),
            cells: groups.map(|group| &cells[row][group]),
            // As in Hsu's comparisons with the best, only the true best must survive its rivals.
            candidate_count: cells.len() * (grouping.names.len() - 1),
        };
        compare(samples, &estimator, &self.chosen, Policy::Report)
    }
}
