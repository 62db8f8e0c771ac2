//! The figures of one group in one row.

use std::collections::BTreeMap;

use serde::Serialize;

use super::change::GroupChange;
use super::value::GroupValue;
use crate::judgement::failures::has_mostly_failed;
use crate::judgement::judge::{JudgedMetric, Judgement};
use crate::judgement::metric::Metric;
use crate::run::view::{Measure, RunView};

#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct GroupCell {
    pub metrics: Vec<GroupValue>,
    /// Of the requests of all repeats. `None` without requests.
    pub error_share: Option<f64>,
    /// For each operation and flow, the share of its ended requests or passes that failed.
    #[serde(skip)]
    pub failed_shares: BTreeMap<String, f64>,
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

fn failed_shares(runs: &[&RunView]) -> BTreeMap<String, f64> {
    let mut counts = BTreeMap::<&String, (f64, f64)>::new();
    for row in runs.iter().flat_map(|run| &run.by_op) {
        let Some(name) = &row.op else { continue };
        let (failed, completed) = counts.entry(name).or_default();
        *failed += row.errors() as f64;
        *completed += row.successes() as f64;
    }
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
            failed_shares: failed_shares(runs),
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
