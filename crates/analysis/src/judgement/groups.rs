//! The typical values of each group of runs, and their judgement against the baseline of its row.

use fwit_stats::multiplicity::hochberg_adjust;
use fwit_stats::repeats::{PooledVariance, RatioTest, find_disturbed_groups, geometric_mean};
use serde::Serialize;

use super::evidence::{Basis, Estimate, Evidence, Reason};
use super::judge::{Certainty, JudgedMetric, Judgement, Policy, judge};
use super::metric::{Metric, Statistic, has_mostly_failed, list_metrics};
use super::work::{WorkDifference, find_flaw};
use crate::grouping::Grouping;
use crate::run::compare::RunComparison;
use crate::run::view::{Measure, Percentile, RunView};

/// A verdict in the released fields.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct GroupChange {
    pub ratio: f64,
    /// The 95 % confidence interval of this ratio alone, from the noise between repeats.
    pub interval: Option<[f64; 2]>,
    /// Corrected for all changes of the table.
    pub p: Option<f64>,
    pub significant: bool,
    pub comparable: bool,
}

impl GroupChange {
    fn new(JudgedMetric { estimate, verdict }: &JudgedMetric) -> GroupChange {
        let p = if let Basis::Repeats { p } = estimate.basis { Some(p) } else { None };
        GroupChange {
            ratio: estimate.ratio,
            interval: p.and(estimate.interval),
            p,
            significant: p.is_some()
                && verdict.is_comparable()
                && verdict.certainty() == Certainty::BeyondNoise,
            comparable: verdict.is_comparable(),
        }
    }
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
    #[serde(skip)]
    pub has_enough_samples: bool,
    /// Whether there is no typical latency because a tool has rounded it to 0.
    #[serde(skip)]
    pub is_rounded_to_zero: bool,
    pub change: Option<GroupChange>,
}

impl GroupValue {
    fn new(metric: &Metric, runs: &[&RunView], measure: Measure) -> GroupValue {
        let found = Vec::from_iter(runs.iter().filter_map(|run| metric.value_in(run, measure)));
        let mut values = Vec::from_iter(found.iter().map(|found| found.value));
        values.sort_by(f64::total_cmp);
        let reliable = found.iter().filter(|found| found.has_enough_samples).count();
        GroupValue {
            typical: geometric_mean(&values),
            values,
            is_lower_bound: found.iter().any(|found| found.is_lower_bound),
            is_approximate: found.iter().any(|found| found.is_approximate),
            has_enough_samples: 2 * reliable > found.len(),
            is_rounded_to_zero: found.is_empty()
                && metric.is_latency()
                && runs.iter().any(|run| metric.reported_value_in(run, measure).is_some()),
            change: None,
        }
    }

    pub fn range(&self) -> Option<[f64; 2]> {
        Some([*self.values.first()?, *self.values.last()?])
    }

    fn exact_values(&self) -> &[f64] {
        if self.is_lower_bound { &[] } else { &self.values }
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
    /// Empty for a baseline.
    #[serde(rename = "work_difference", serialize_with = "serialize_work")]
    pub judgement: Judgement,
}

fn serialize_work<S: serde::Serializer>(judgement: &Judgement, to: S) -> Result<S::Ok, S::Error> {
    judgement.work.serialize(to)
}

/// A capacity search overloads the cluster on purpose.
fn has_load(runs: &[&RunView]) -> bool {
    runs.iter().any(|run| run.total.issued > 0 && run.file.capacity.is_none())
}

impl GroupCell {
    fn new(runs: &[&RunView], metrics: &[Metric], measure: Measure) -> GroupCell {
        let errors: f64 = runs.iter().map(|run| run.total.errors() as f64).sum();
        let successes: f64 = runs.iter().map(|run| run.total.successes() as f64).sum();
        GroupCell {
            metrics: metrics.iter().map(|metric| GroupValue::new(metric, runs, measure)).collect(),
            error_share: has_load(runs).then(|| errors / f64::max(errors + successes, 1.0)),
            failed_runs: runs.iter().filter(|run| has_mostly_failed(run)).count(),
            is_disturbed: false,
            judgement: Judgement::default(),
        }
    }

    pub fn judged(&self, metric: &Metric) -> Option<&JudgedMetric> {
        self.judgement.all().find(|judged| judged.estimate.metric == *metric)
    }
}

/// docs/reference/automation.md describes its JSON.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct GroupTable<'a> {
    #[serde(flatten)]
    pub grouping: &'a Grouping,
    pub metrics: Vec<Metric>,
    /// By row and group.
    pub cells: Vec<Vec<GroupCell>>,
}

/// What the evidence of a table's cells is computed from.
struct Estimator<'a> {
    runs: &'a [&'a RunView],
    measure: Measure,
    metrics: &'a [Metric],
    /// One for each metric.
    variances: Vec<PooledVariance>,
    single_runs: Option<&'a RunComparison>,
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
        GroupTable::with_metrics(
            grouping,
            runs,
            measure,
            list_metrics(runs, measure, percentile),
            single_runs,
        )
    }

    /// A table of these metrics, of which there must be at least one.
    pub fn with_metrics(
        grouping: &'a Grouping,
        runs: &[&RunView],
        measure: Measure,
        metrics: Vec<Metric>,
        single_runs: Option<&RunComparison>,
    ) -> GroupTable<'a> {
        let cell = |group: &Vec<usize>| GroupCell::new(&members(runs, group), &metrics, measure);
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
            measure,
            metrics: &metrics,
            variances: variances.collect(),
            single_runs: single_runs.filter(|_| grouping.is_by_single_run),
        };
        let mut evidence = Vec::new();
        for (row, cells) in grouping.rows.iter().zip(&cells) {
            evidence.push(Evidence::default());
            for (group, cell) in row.runs.iter().zip(cells).skip(1) {
                evidence.push(estimator.compare([&row.runs[0], group], [&cells[0], cell]));
            }
        }
        correct_p_values(&mut evidence);
        for ((cell, evidence), is_disturbed) in
            cells.iter_mut().flatten().zip(evidence).zip(disturbed)
        {
            cell.is_disturbed = is_disturbed;
            cell.judgement = judge(evidence, Policy::Report);
            for (index, metric) in metrics.iter().enumerate() {
                let has_ratio = |judged: &&JudgedMetric| !judged.estimate.is_lower_bound;
                cell.metrics[index].change =
                    cell.judged(metric).filter(has_ratio).map(GroupChange::new);
            }
        }
        GroupTable { grouping, metrics, cells }
    }

    pub fn is_of_capacities(&self) -> bool {
        self.metrics.iter().any(|metric| metric.statistic == Statistic::Capacity)
    }

    /// One for each row.
    pub fn judgements_of(&self, group: usize) -> Vec<&Judgement> {
        self.cells.iter().map(|cells| &cells[group].judgement).collect()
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

fn members<'a>(runs: &[&'a RunView], group: &[usize]) -> Vec<&'a RunView> {
    group.iter().map(|run| runs[*run]).collect()
}

impl Estimator<'_> {
    /// `groups` has the indexes of each side's runs.
    fn compare(&self, groups: [&[usize]; 2], cells: [&GroupCell; 2]) -> Evidence {
        let [a, b] = groups.map(|group| members(self.runs, group));
        let sides = [&a[..], &b[..]];
        let estimate = |(index, metric): (usize, &Metric)| {
            let [before, after] = cells.map(|cell| &cell.metrics[index]);
            let mut estimate = Estimate::new(metric.clone(), [before.typical?, after.typical?]);
            estimate.is_approximate = before.is_approximate || after.is_approximate;
            let (smaller, larger) =
                if estimate.ratio > 1.0 { (before, after) } else { (after, before) };
            estimate.is_lower_bound = larger.is_lower_bound;
            if smaller.is_lower_bound || larger.is_lower_bound && !estimate.is_large() {
                return Some(Estimate {
                    is_lower_bound: true,
                    flaw: Some(Reason::LowerBound),
                    ..estimate
                });
            }
            let limits = sides.map(|runs| runs[0].file.capacity.as_ref().map(|found| &found.limit));
            estimate.flaw = (limits[0] != limits[1])
                .then_some(Reason::OtherLimit)
                .or_else(|| find_flaw(&estimate, sides, self.measure));
            let test = self.variances[index]
                .test_ratio(before.exact_values(), after.exact_values())
                .or_else(|| {
                    test_capacities(sides).filter(|_| metric.statistic == Statistic::Capacity)
                });
            let needs_samples = metric.is_tail() || test.is_none();
            match test {
                _ if needs_samples && !(before.has_enough_samples && after.has_enough_samples) => {
                    estimate.basis = Basis::TooFewSamples;
                }
                Some(test) => {
                    estimate.basis = Basis::Repeats { p: test.p };
                    estimate.interval = Some(test.interval);
                }
                None => {
                    estimate.interval =
                        self.single_runs.and_then(|runs| runs.interval_of(&estimate, groups[1][0]));
                }
            }
            Some(estimate)
        };
        let is_loaded = sides.into_iter().all(has_load);
        Evidence {
            work: if is_loaded {
                WorkDifference::between_groups(sides)
            } else {
                Default::default()
            },
            estimates: self.metrics.iter().enumerate().filter_map(estimate).collect(),
        }
    }
}

/// By Hochberg's method, for all tests of a table together.
fn correct_p_values(evidence: &mut [Evidence]) {
    let estimates = evidence.iter_mut().flat_map(|evidence| &mut evidence.estimates);
    let tested = Vec::from_iter(estimates.filter_map(|estimate| match &mut estimate.basis {
        Basis::Repeats { p } => Some(p),
        _ => None,
    }));
    let corrected =
        hochberg_adjust(&Vec::from_iter(tested.iter().map(|p| **p))).unwrap_or_default();
    tested.into_iter().zip(corrected).for_each(|(p, corrected)| *p = corrected);
}

/// Without enough repeats, capacities differ if the confidence intervals of their searches are
/// disjoint.
fn test_capacities(groups: [&[&RunView]; 2]) -> Option<RatioTest> {
    /// The most that two equally wide 95 % intervals are disjoint by chance.
    const P_IF_DISJOINT: f64 = 0.006;
    let hull = |runs: &[&RunView]| {
        runs.iter().try_fold([f64::MAX, 0.0_f64], |[low, high], run| {
            run.file.capacity.as_ref()?.interval_per_s.map(|[a, b]| [low.min(a), high.max(b)])
        })
    };
    let (a, b) = (hull(groups[0])?, hull(groups[1])?);
    let interval = [b[0] / a[1], b[1] / a[0]];
    Some(RatioTest {
        interval,
        p: if interval[0] > 1.0 || interval[1] < 1.0 { P_IF_DISJOINT } else { 1.0 },
    })
}
