//! The typical value of one metric over a group's repeats.

use fwit_stats::repeats::geometric_mean;
use serde::Serialize;

use super::change::GroupChange;
use crate::judgement::metric::{Metric, RunValue};
use crate::judgement::statistic::ValueLimit;
use crate::run::view::{Measure, RunView};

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
    pub(super) fn new(metric: &Metric, runs: &[&RunView], measure: Measure) -> GroupValue {
        let found = Vec::from_iter(runs.iter().filter_map(|run| metric.value_in(run, measure)));
        let mut positive_values = Vec::from_iter(found.iter().map(|found| found.value));
        positive_values.sort_by(f64::total_cmp);
        let reported = found
            .iter()
            .map(|found| if found.limit == ValueLimit::AtMost { 0.0 } else { found.value });
        let mut values = Vec::from_iter(reported);
        values.sort_by(f64::total_cmp);
        let is_rounded_to_zero = values.last() == Some(&0.0);
        let of_failures =
            if found.is_empty() { values_of_failures(metric, runs, measure) } else { Vec::new() };
        let shown = if found.is_empty() { &of_failures } else { &found };
        let reliable = shown.iter().filter(|value| value.has_enough_samples).count();
        GroupValue {
            of_failed_runs: typical_of_failures(metric, &of_failures),
            typical: geometric_mean(&positive_values).filter(|_| !is_rounded_to_zero),
            values,
            positive_values,
            is_lower_bound: shown.iter().any(|found| found.limit == ValueLimit::AtLeast),
            is_approximate: shown.iter().any(|found| found.is_approximate),
            has_enough_samples: 2 * reliable > shown.len(),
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

fn values_of_failures(metric: &Metric, runs: &[&RunView], measure: Measure) -> Vec<RunValue> {
    let reported = runs.iter().filter_map(|run| metric.reported_value_in(run, measure));
    reported.filter(|found| found.is_of_failures).collect()
}

fn typical_of_failures(metric: &Metric, found: &[RunValue]) -> Option<f64> {
    let values = Vec::from_iter(found.iter().map(|found| found.value));
    if values.is_empty() || values.iter().any(|value| *value != 0.0) {
        return geometric_mean(&values);
    }
    // A rate can be zero, but a latency of zero means that none was measured.
    if metric.is_latency() { None } else { Some(0.0) }
}
