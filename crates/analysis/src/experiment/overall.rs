//! Collects what the overall verdict of an experiment rests on.

use super::view::{ExperimentView, MetricComparison, ReportedVerdict};
use crate::checks::{Check, CheckKind, CheckStatus};
use crate::judgement::{OverallFindings, OverallVerdict};

impl OverallVerdict {
    /// It follows from the verdicts of the metrics, and from the checks that are not waived.
    pub fn of_experiment(view: &ExperimentView) -> OverallVerdict {
        let metrics = || view.comparisons.iter().flat_map(|comparison| &comparison.primaries);
        let counted = || view.checks.iter().filter(|check| check.waiver.is_none());
        let has_failed = |check: &&Check| check.status == CheckStatus::Failed;
        let fails_only_with_b = |check: &Check| {
            let is_same = |other: &&Check| (other.kind, &other.name) == (check.kind, &check.name);
            view.checks.iter().filter(is_same).filter(has_failed).count() == 1
        };
        let is_invalid = |check: &Check| {
            matches!(check.kind, CheckKind::Fault | CheckKind::BenchmarkNumbers)
                && check.is_failed_or_unchecked()
        };
        let is_better = metrics().any(|metric| metric.is_relevant_difference() && metric.improves);
        let is_worse = metrics().any(|metric| metric.is_relevant_difference() && !metric.improves)
            || counted().filter(has_failed).any(fails_only_with_b);
        let is_open = |metric: &MetricComparison| metric.verdict == ReportedVerdict::Inconclusive;
        OverallVerdict::from(OverallFindings {
            has_gain: is_better,
            has_cost: is_worse,
            is_invalid: counted().any(is_invalid),
            has_open_metric: metrics().next().is_none() || metrics().any(is_open),
        })
    }
}
