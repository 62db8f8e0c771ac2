//! The typical values of each group of runs, and their judgement against the baseline of its row.

mod cell;
mod estimator;

use fwit_quantities::sides::Sides;
use fwit_stats::multiplicity::hochberg_adjust;
use fwit_stats::repeats::{PooledVariance, find_disturbed_groups};
use serde::Serialize;

pub use self::cell::{GroupCell, GroupChange, GroupValue};
use self::estimator::Estimator;
use super::builder::EvidenceBuilder;
use super::conclusion::Conclusion;
use super::evidence::{Basis, Evidence, Role};
use super::judge::{JudgedMetric, Judgement, Policy, judge};
use super::metric::Metric;
use super::metric_choice::{self, ChosenMetric};
use super::profile::RunProfile;
use super::statistic::Statistic;
use crate::grouping::Grouping;
use crate::grouping::run_names::has_injected_fault;
use crate::run::compare::RunComparison;
use crate::run::view::{Measure, Percentile, RunView};

/// docs/reference/automation.md describes its JSON.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct GroupTable<'a> {
    #[serde(flatten)]
    pub grouping: &'a Grouping,
    pub metrics: Vec<Metric>,
    /// By row and group.
    pub cells: Vec<Vec<GroupCell>>,
    /// Of the latencies in tiles and charts: the selected percentile, or the mean if a file has no
    /// median.
    #[serde(skip)]
    pub displayed: Statistic,
}

impl<'a> GroupTable<'a> {
    /// `runs` are the selected parts of the grouped runs. If each is compared with the first,
    /// `single_runs` may have the intervals from the noise within them.
    pub fn new(
        grouping: &'a Grouping,
        runs: &[&RunView],
        measure: Measure,
        percentile: Percentile,
        single_runs: Option<&RunComparison>,
    ) -> GroupTable<'a> {
        let profiles = list_profiles(runs, measure);
        let mix_differs = profiles.iter().any(|other| {
            EvidenceBuilder::new(profiles.first(), [other], measure).work().mix_differs
        });
        let displayed = metric_choice::displayed_statistic(runs, measure, percentile);
        let chosen = metric_choice::for_groups(runs, measure, displayed, mix_differs);
        let table = GroupTable::build(grouping, runs, &profiles, measure, &chosen, single_runs);
        GroupTable {
            displayed: if table.is_of_capacities() { Statistic::Capacity } else { displayed },
            ..table
        }
    }

    /// A table of these metrics, of which there must be at least one.
    pub fn with_metrics(
        grouping: &'a Grouping,
        runs: &[&RunView],
        measure: Measure,
        metrics: Vec<Metric>,
        single_runs: Option<&RunComparison>,
    ) -> GroupTable<'a> {
        let chosen = Vec::from_iter(metrics.into_iter().map(ChosenMetric::from));
        GroupTable::build(
            grouping,
            runs,
            &list_profiles(runs, measure),
            measure,
            &chosen,
            single_runs,
        )
    }

    fn build(
        grouping: &'a Grouping,
        runs: &[&RunView],
        profiles: &[RunProfile],
        measure: Measure,
        chosen: &[ChosenMetric],
        single_runs: Option<&RunComparison>,
    ) -> GroupTable<'a> {
        let metrics = Vec::from_iter(chosen.iter().map(|chosen| chosen.metric.clone()));
        let cell = |group: &Vec<usize>| {
            let members = Vec::from_iter(group.iter().map(|run| runs[*run]));
            GroupCell::new(&members, &metrics, measure)
        };
        let mut cells: Vec<Vec<GroupCell>> =
            grouping.rows.iter().map(|row| row.runs.iter().map(cell).collect()).collect();

        let values_of = |metric: usize| {
            Vec::from_iter(cells.iter().flatten().map(|cell| cell.metrics[metric].exact_values()))
        };
        let disturbed = find_disturbed_groups(&values_of(0));
        let variances =
            (0..metrics.len()).map(|metric| PooledVariance::of_typical_groups(&values_of(metric)));
        let estimator = Estimator {
            runs,
            metrics: &metrics,
            variances: variances.collect(),
            single_runs: single_runs.filter(|_| grouping.is_by_single_run),
        };

        // One for each cell. That of a baseline is empty.
        let mut evidence = Vec::new();
        for (row, cells) in grouping.rows.iter().zip(&cells) {
            evidence.push(Evidence::default());
            for (group, cell) in row.runs.iter().zip(cells).skip(1) {
                let groups = Sides::new(&row.runs[0][..], group);
                let Sides { baseline, candidate } =
                    groups.map(|group| group.iter().map(|run| &profiles[*run]));
                let builder = EvidenceBuilder::new(baseline, candidate, measure);
                evidence.push(builder.build(chosen, |metric| {
                    estimator.estimate(metric, groups, Sides::new(&cells[0], cell))
                }));
            }
        }
        for role in [Role::Main, Role::Selected, Role::Supplementary] {
            correct_p_values(&mut evidence, role);
        }

        for ((cell, evidence), is_disturbed) in
            cells.iter_mut().flatten().zip(evidence).zip(disturbed)
        {
            cell.is_disturbed = is_disturbed;
            cell.set_judgement(judge(evidence, Policy::Report), &metrics);
        }
        GroupTable { grouping, displayed: metrics[0].statistic, metrics, cells }
    }

    pub fn is_of_capacities(&self) -> bool {
        self.metrics.iter().any(|metric| metric.statistic == Statistic::Capacity)
    }

    /// One for each row.
    pub fn judgements_of(&self, group: usize) -> Vec<&Judgement> {
        self.cells.iter().map(|cells| &cells[group].judgement).collect()
    }

    /// The groups besides the baseline that a headline may name. Among several, one with a fault or
    /// an outage can only be worse.
    pub fn ranked_groups(&self, whole_runs: &[&RunView]) -> Vec<usize> {
        let all = Vec::from_iter(1..self.grouping.names.len());
        let is_undisturbed = |run: &usize| {
            whole_runs[*run].outages.is_empty() && !has_injected_fault(whole_runs[*run])
        };
        let is_ranked = |group: &usize| {
            let mut runs = self.grouping.rows.iter().flat_map(|row| &row.runs[*group]);
            Conclusion::new(&self.judgements_of(*group)).has_cost() || runs.any(is_undisturbed)
        };
        let ranked = Vec::from_iter(all.iter().copied().filter(is_ranked));
        if ranked.is_empty() { all } else { ranked }
    }

    /// The rows in which a group has this finding's outcome in its metric.
    pub fn rows_with(&self, group: usize, finding: &JudgedMetric) -> Vec<usize> {
        let is_alike = |judged: &JudgedMetric| {
            judged.verdict.outcome() == finding.verdict.outcome()
                && judged.estimate.looks_better() == finding.estimate.looks_better()
        };
        let has_finding = |row: &usize| {
            self.cells[*row][group].judged(&finding.estimate.metric).is_some_and(is_alike)
        };
        (0..self.cells.len()).filter(has_finding).collect()
    }

    /// Whether “from N on” is proven: a change of the metric holds in these rows, which are all the
    /// higher ones, and the intervals of all lower rows exclude its first ratio.
    pub fn begins_at_first_row(&self, group: usize, metric: &Metric, rows: &[usize]) -> bool {
        let all = &self.grouping.rows;
        let Some(first) = rows.first().copied().filter(|first| *first > 0) else { return false };
        let Some(change) = self.cells[first][group].judged(metric) else { return false };
        let ratio = change.estimate.ratio;
        let excludes_change = |row: usize| {
            let lower = self.cells[row][group].judged(metric);
            let interval = lower.filter(|lower| lower.verdict.is_comparable());
            interval
                .and_then(|lower| lower.estimate.interval)
                .is_some_and(|[low, high]| if ratio > 1.0 { high < ratio } else { low > ratio })
        };
        first + rows.len() == all.len()
            && all.iter().all(|row| row.position.is_some() && row.facet.is_empty())
            && (0..first).all(excludes_change)
    }
}

fn list_profiles(runs: &[&RunView], measure: Measure) -> Vec<RunProfile> {
    runs.iter().map(|run| RunProfile::from_run(run, measure)).collect()
}

/// By Hochberg's method, for all tests of a table with this role together.
fn correct_p_values(evidence: &mut [Evidence], role: Role) {
    let estimates = evidence.iter_mut().flat_map(|evidence| &mut evidence.estimates);
    let tested = Vec::from_iter(estimates.filter_map(|estimate| match &mut estimate.basis {
        Basis::Repeats { p } if estimate.role == role => Some(p),
        _ => None,
    }));
    let corrected =
        hochberg_adjust(&Vec::from_iter(tested.iter().map(|p| **p))).unwrap_or_default();
    tested.into_iter().zip(corrected).for_each(|(p, corrected)| *p = corrected);
}
