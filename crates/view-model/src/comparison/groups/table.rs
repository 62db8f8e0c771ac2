//! The typical values of each group, and their changes from the baseline of its row.

use fwit_analysis::run::like_for_like::{
    WorkDifference, is_beyond_each_operation, is_within_rounding,
};
use fwit_analysis::run::view::{Measure, Percentile, RunView};
use fwit_stats::multiplicity::hochberg_adjust;
use fwit_stats::repeats::{PooledVariance, RatioTest, find_disturbed_groups, geometric_mean};
use serde::Serialize;

use super::metrics::{GroupMetric, MetricKind, has_mostly_failed, list_metrics};
use fwit_analysis::grouping::Grouping;

const SIGNIFICANCE_LEVEL: f64 = 0.05;
/// A smaller change is within the precision of the histograms.
const MIN_CHANGE: f64 = 0.01;

#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct GroupChange {
    pub ratio: f64,
    /// The 95 % confidence interval of this ratio alone.
    pub interval: Option<[f64; 2]>,
    /// Corrected for all changes of the table.
    pub p: Option<f64>,
    pub significant: bool,
    /// False if other responses or another mix of operations could explain it.
    pub comparable: bool,
}

/// One metric of a group.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct GroupValue {
    /// The geometric mean.
    pub typical: Option<f64>,
    /// Of the repeats that have the metric, ascending.
    pub values: Vec<f64>,
    pub is_lower_bound: bool,
    #[serde(skip)]
    pub is_approximate: bool,
    pub change: Option<GroupChange>,
}

impl GroupValue {
    pub fn range(&self) -> Option<[f64; 2]> {
        Some([*self.values.first()?, *self.values.last()?])
    }
}

#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct GroupCell {
    pub metrics: Vec<GroupValue>,
    /// Of the requests of all repeats. `None` without requests.
    pub error_share: Option<f64>,
    /// The runs in which most requests failed. They count only in `error_share`.
    pub failed_runs: usize,
    /// Whether the repeats differ far more in the first metric than those of other cells.
    #[serde(skip)]
    pub is_disturbed: bool,
    pub work_difference: WorkDifference,
}

/// docs/automation.md describes its JSON.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct GroupTable<'a> {
    #[serde(flatten)]
    pub grouping: &'a Grouping,
    pub metrics: Vec<GroupMetric>,
    /// By row and group.
    pub cells: Vec<Vec<GroupCell>>,
}

impl<'a> GroupTable<'a> {
    /// `runs` are the selected parts of the grouped runs.
    pub fn new(
        grouping: &'a Grouping,
        runs: &[&RunView],
        measure: Measure,
        percentile: Percentile,
    ) -> GroupTable<'a> {
        let (metrics, members) = (list_metrics(runs, measure, percentile), |group: &[usize]| {
            Vec::from_iter(group.iter().map(|run| runs[*run]))
        });
        let mut cells = Vec::from_iter(grouping.rows.iter().map(|row| {
            Vec::from_iter(row.runs.iter().map(|group| {
                summarize([&members(&row.runs[0]), &members(group)], &metrics, measure)
            }))
        }));
        for (index, metric) in metrics.iter().enumerate() {
            let values = Vec::from_iter(cells.iter().flatten().map(|cell| {
                let value = &cell.metrics[index];
                if value.is_lower_bound { &[] } else { &value.values[..] }
            }));
            let variance = PooledVariance::of_typical_groups(&values);
            if index == 0 {
                let disturbed = find_disturbed_groups(&values);
                for (cell, is_disturbed) in cells.iter_mut().flatten().zip(disturbed) {
                    cell.is_disturbed = is_disturbed;
                }
            }
            for (cells, row) in cells.iter_mut().zip(&grouping.rows) {
                for group in 1..cells.len() {
                    let ([before, after], work) = (
                        [0, group].map(|group| &cells[group].metrics[index]),
                        &cells[group].work_difference,
                    );
                    let (Some(a), Some(b), false) = (
                        before.typical,
                        after.typical,
                        before.is_lower_bound || after.is_lower_bound,
                    ) else {
                        continue;
                    };
                    let pair = [0, group].map(|group| members(&row.runs[group]));
                    let test = variance.test_ratio(&before.values, &after.values).or_else(|| {
                        test_capacities(&pair).filter(|_| metric.kind == MetricKind::Capacity)
                    });
                    let limits = pair
                        .each_ref()
                        .map(|runs| runs[0].file.capacity.as_ref().map(|capacity| &capacity.limit));
                    let is_confounded = limits[0] != limits[1]
                        || work
                            .confounding_shift(metric.operation(), (b < a) == metric.is_latency())
                            .is_some()
                        || work.browser_limit.is_some()
                        || work.mix_differs && metric.operation().is_none()
                        || metric.is_latency()
                            && metric.operation().is_none()
                            && is_beyond_each_operation(b / a, [&pair[0], &pair[1]], measure)
                        || metric.is_latency() && is_within_rounding([a, b], &pair.concat())
                        || work.latencies_include_failures && metric.is_latency();
                    cells[group].metrics[index].change = Some(GroupChange {
                        ratio: b / a,
                        interval: test.map(|test| test.interval),
                        p: test.map(|test| test.p),
                        significant: false,
                        comparable: !is_confounded,
                    });
                }
            }
        }
        let tested = Vec::from_iter(
            cells
                .iter_mut()
                .flatten()
                .flat_map(|cell| &mut cell.metrics)
                .filter_map(|value| value.change.as_mut())
                .filter(|change| change.p.is_some()),
        );
        let corrected =
            hochberg_adjust(&Vec::from_iter(tested.iter().filter_map(|change| change.p)))
                .unwrap_or_default();
        for (change, p) in tested.into_iter().zip(corrected) {
            (change.p, change.significant) = (
                Some(p),
                change.comparable
                    && p < SIGNIFICANCE_LEVEL
                    && change.ratio.ln().abs() >= MIN_CHANGE,
            );
        }
        GroupTable { grouping, metrics, cells }
    }

    pub fn describe_disturbed_cells(&self) -> impl Iterator<Item = String> {
        self.cells.iter().zip(&self.grouping.rows).flat_map(move |(cells, row)| {
            let named =
                cells.iter().zip(&self.grouping.names).filter(|(cell, _)| cell.is_disturbed);
            named.map(move |(cell, name)| {
                let (metric, value) = (&self.metrics[0], &cell.metrics[0]);
                let [low, high] = value.range().unwrap_or_default();
                format!(
                    "the repeats of {name}{}{} disagree, with {} from {} to {}",
                    if row.label.is_empty() { "" } else { " at " },
                    row.label,
                    metric.name,
                    metric.format_number(low),
                    metric.format_value(high)
                )
            })
        })
    }

    pub fn is_of_capacities(&self) -> bool {
        self.metrics.iter().any(|metric| metric.kind == MetricKind::Capacity)
    }

    /// The released JSON of a comparison, with the field `groups`.
    pub fn to_json_with(&self, comparison: &fwit_analysis::run::compare::RunComparison) -> String {
        #[derive(Serialize)]
        struct Output<'a, T> {
            #[serde(flatten)]
            comparison: T,
            groups: &'a GroupTable<'a>,
        }
        fwit_plan::json::to_compact_string(&Output { comparison, groups: self })
    }
}

fn summarize(
    [baseline, runs]: [&[&RunView]; 2],
    metrics: &[GroupMetric],
    measure: Measure,
) -> GroupCell {
    let value = |metric: &GroupMetric| {
        let found = Vec::from_iter(runs.iter().filter_map(|run| metric.value_in(run, measure)));
        let mut values = Vec::from_iter(found.iter().map(|found| found.value));
        values.sort_by(f64::total_cmp);
        GroupValue {
            typical: geometric_mean(&values),
            values,
            is_lower_bound: found.iter().any(|found| found.is_lower_bound),
            is_approximate: found.iter().any(|found| found.is_approximate),
            change: None,
        }
    };
    let (errors, successes) = runs.iter().fold((0.0, 0.0), |(errors, successes), run| {
        (errors + run.total.errors() as f64, successes + run.total.successes() as f64)
    });
    // A capacity search overloads the cluster on purpose.
    let has_load = |runs: &[&RunView]| {
        runs.iter().any(|run| run.total.issued > 0 && run.file.capacity.is_none())
    };
    GroupCell {
        metrics: metrics.iter().map(value).collect(),
        error_share: has_load(runs).then(|| errors / f64::max(errors + successes, 1.0)),
        is_disturbed: false,
        failed_runs: runs.iter().filter(|run| has_mostly_failed(run)).count(),
        work_difference: if has_load(baseline) && has_load(runs) {
            WorkDifference::between_groups([baseline, runs])
        } else {
            WorkDifference::default()
        },
    }
}

/// Without enough repeats, capacities differ if the confidence intervals of their searches are
/// disjoint.
fn test_capacities(groups: &[Vec<&RunView>; 2]) -> Option<RatioTest> {
    /// The most that two equally wide 95 % intervals are disjoint by chance.
    const P_IF_DISJOINT: f64 = 0.006;
    let hull = |runs: &[&RunView]| {
        runs.iter().try_fold([f64::MAX, 0.0_f64], |[low, high], run| {
            run.file.capacity.as_ref()?.interval_per_s.map(|[a, b]| [low.min(a), high.max(b)])
        })
    };
    let (a, b) = (hull(&groups[0])?, hull(&groups[1])?);
    let interval = [b[0] / a[1], b[1] / a[0]];
    Some(RatioTest {
        interval,
        p: if interval[0] > 1.0 || interval[1] < 1.0 { P_IF_DISJOINT } else { 1.0 },
    })
}
