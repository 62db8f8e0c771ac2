//! The figures of one group in one row: the typical values of its repeats, and their changes.

use std::collections::BTreeMap;

use fwit_stats::repeats::geometric_mean;
use serde::Serialize;

use crate::judgement::evidence::Basis;
use crate::judgement::failures::has_mostly_failed;
use crate::judgement::judge::{Certainty, JudgedMetric, Judgement};
use crate::judgement::metric::Metric;
use crate::judgement::statistic::ValueLimit;
use crate::run::view::{Measure, RunView};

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
    /// Whether there is no typical value because all repeats have 0.
    #[serde(skip)]
    pub is_rounded_to_zero: bool,
    /// Like `values`, with the tool's resolution in place of 0.
    #[serde(skip)]
    pub positive_values: Vec<f64>,
    pub change: Option<GroupChange>,
    /// Without a typical value: that of the runs in which most requests failed. It is shown, but
    /// not judged.
    #[serde(skip)]
    pub of_failed_runs: Option<f64>,
}

impl GroupValue {
    fn new(metric: &Metric, runs: &[&RunView], measure: Measure) -> GroupValue {
        let found = Vec::from_iter(runs.iter().filter_map(|run| metric.value_in(run, measure)));
        let mut positive_values = Vec::from_iter(found.iter().map(|found| found.value));
        positive_values.sort_by(f64::total_cmp);
        let reported = found
            .iter()
            .map(|found| if found.limit == ValueLimit::AtMost { 0.0 } else { found.value });
        let mut values = Vec::from_iter(reported);
        values.sort_by(f64::total_cmp);
        let is_rounded_to_zero = values.last() == Some(&0.0);
        let reliable = found.iter().filter(|found| found.has_enough_samples).count();
        GroupValue {
            of_failed_runs: if found.is_empty() {
                typical_of_failed_runs(metric, runs, measure)
            } else {
                None
            },
            typical: geometric_mean(&positive_values).filter(|_| !is_rounded_to_zero),
            values,
            positive_values,
            is_lower_bound: found.iter().any(|found| found.limit == ValueLimit::AtLeast),
            is_approximate: found.iter().any(|found| found.is_approximate),
            has_enough_samples: 2 * reliable > found.len(),
            is_rounded_to_zero,
            change: None,
        }
    }

    pub(super) fn limit(&self) -> ValueLimit {
        match self.values.first() {
            _ if self.is_lower_bound => ValueLimit::AtLeast,
            Some(0.0) => ValueLimit::AtMost,
            _ => ValueLimit::Exact,
        }
    }

    pub fn range(&self) -> Option<[f64; 2]> {
        Some([*self.values.first()?, *self.values.last()?])
    }

    pub(super) fn exact_values(&self) -> &[f64] {
        if self.limit() == ValueLimit::Exact { &self.values } else { &[] }
    }
}

fn typical_of_failed_runs(metric: &Metric, runs: &[&RunView], measure: Measure) -> Option<f64> {
    let failed = runs.iter().filter(|run| has_mostly_failed(run));
    let reported = failed.filter_map(|run| metric.reported_value_in(run, measure));
    let values = Vec::from_iter(reported.map(|found| found.value));
    if values.is_empty() || values.iter().any(|value| *value != 0.0) {
        return geometric_mean(&values);
    }
    // A rate can be zero, but a latency of zero means that none was measured.
    if metric.is_latency() { None } else { Some(0.0) }
}

#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct GroupCell {
    pub metrics: Vec<GroupValue>,
    /// Of the requests of all repeats. `None` without requests.
    pub error_share: Option<f64>,
    /// For each flow, the share of its ended passes that failed.
    #[serde(skip)]
    pub failed_pass_shares: BTreeMap<String, f64>,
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

fn failed_pass_shares(runs: &[&RunView]) -> BTreeMap<String, f64> {
    let mut counts = BTreeMap::<&String, (f64, f64)>::new();
    for flow in runs.iter().flat_map(|run| &run.file.flows) {
        let (failed, completed) = counts.entry(&flow.name).or_default();
        *failed += flow.failed() as f64;
        *completed += flow.completed as f64;
    }
    let ended = counts.into_iter().filter(|(_, (failed, completed))| failed + completed > 0.0);
    ended.map(|(name, (failed, completed))| (name.clone(), failed / (failed + completed))).collect()
}

impl GroupCell {
    pub(super) fn new(runs: &[&RunView], metrics: &[Metric], measure: Measure) -> GroupCell {
        let errors: f64 = runs.iter().map(|run| run.total.errors() as f64).sum();
        let successes: f64 = runs.iter().map(|run| run.total.successes() as f64).sum();
        GroupCell {
            metrics: metrics.iter().map(|metric| GroupValue::new(metric, runs, measure)).collect(),
            error_share: has_load(runs).then(|| errors / f64::max(errors + successes, 1.0)),
            failed_pass_shares: failed_pass_shares(runs),
            failed_runs: runs.iter().filter(|run| has_mostly_failed(run)).count(),
            is_disturbed: false,
            judgement: Judgement::default(),
        }
    }

    /// `metrics` are those that the cell has values of.
    pub(super) fn set_judgement(&mut self, judgement: Judgement, metrics: &[Metric]) {
        self.judgement = judgement;
        for (index, metric) in metrics.iter().enumerate() {
            let with_ratio = self.judged(metric).filter(|judged| !judged.estimate.is_lower_bound);
            self.metrics[index].change = with_ratio.map(GroupChange::new);
        }
    }

    pub fn judged(&self, metric: &Metric) -> Option<&JudgedMetric> {
        self.judgement.all().find(|judged| judged.estimate.metric == *metric)
    }
}
