//! A table of groups of runs, each judged against the baseline of its row.

mod cell;
mod change;
mod estimator;
mod extent;
mod ranked;
mod value;

use fwit_quantities::sides::Sides;
use fwit_stats::multiplicity::hochberg_adjust;
use fwit_stats::repeats::{PooledVariance, find_disturbed_groups};
use serde::Serialize;

pub use self::cell::GroupCell;
pub use self::change::GroupChange;
use self::estimator::Estimator;
pub use self::value::GroupValue;
use super::builder::EvidenceBuilder;
use super::evidence::{Basis, Evidence, Role};
use super::judge::{Judgement, Policy, judge};
use super::metric::Metric;
use super::metric_choice::{self, ChosenMetric};
use super::profile::RunProfile;
use super::statistic::Statistic;
use crate::grouping::Grouping;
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

        let mut evidence =
            collect_evidence(grouping, &cells, profiles, measure, chosen, &estimator);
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
}

fn list_profiles(runs: &[&RunView], measure: Measure) -> Vec<RunProfile> {
    runs.iter().map(|run| RunProfile::from_run(run, measure)).collect()
}

/// One for each cell. That of a baseline is empty.
fn collect_evidence(
    grouping: &Grouping,
    cells: &[Vec<GroupCell>],
    profiles: &[RunProfile],
    measure: Measure,
    chosen: &[ChosenMetric],
    estimator: &Estimator,
) -> Vec<Evidence> {
    let mut evidence = Vec::new();
    for (row, cells) in grouping.rows.iter().zip(cells) {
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
    evidence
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
