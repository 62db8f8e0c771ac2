//! Tests whether the first variant drifted during the experiment.

use fwit_stats::drift::mann_kendall_test;

use crate::experiment::compare::VariantComparisons;
use crate::experiment::format::ExperimentFile;
use crate::experiment::metrics::{PeriodMetricSelector, primary_metrics};
use crate::experiment::view::DriftView;

pub(super) fn detect_drift_in_first_variant(
    file: &ExperimentFile,
    compared: &VariantComparisons,
) -> Vec<DriftView> {
    let period_indexes: Vec<usize> =
        compared.pairs.iter().filter_map(|p| p.first().copied()).collect();
    let start_times_s: Vec<f64> =
        period_indexes.iter().filter_map(|i| Some(file.periods.get(*i)?.started_s)).collect();
    // One step of the series is the mean time between two periods.
    let span = start_times_s.last().copied().unwrap_or_default()
        - start_times_s.first().copied().unwrap_or_default();
    let minutes = span / start_times_s.len().saturating_sub(1).max(1) as f64 / 60.0;
    let drift_view = |metric: PeriodMetricSelector| {
        let values: Option<Vec<f64>> = period_indexes
            .iter()
            .map(|i| metric.value_in_period(compared.period_metrics.get(*i)?))
            .collect();
        let d = mann_kendall_test(&values?).ok()?;
        let name = metric.to_metric(&file.margins).name;
        Some(DriftView {
            name,
            p: d.p,
            drifts: d.is_significant(),
            per_minute: d.relative_slope / minutes,
        })
    };
    primary_metrics().into_iter().filter_map(drift_view).collect()
}
