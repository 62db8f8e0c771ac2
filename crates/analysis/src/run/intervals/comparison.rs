//! Adds confidence intervals to the changes in a comparison of separate runs.

mod control_text;

use self::control_text::describe_control;
use super::missing::with_run_label;
use super::view::{
    ComparisonIntervals, INTERVAL_QUANTILES, IntervalEstimate, OperationIntervals,
    interval_quantile_index,
};
use crate::judgement::{Estimate, Scope};
use crate::run::columns::{StatColumn, ValueUnit};
use crate::run::compare::{
    ControlRun, MetricAcrossRuns, MetricChange, PercentileRatio, RunComparison,
};
use crate::run::view::Percentile;

/// The interval of a metric's ratio. For latencies, only if it was computed for the same measure.
fn metric_ratio_interval(
    scope: &OperationIntervals,
    metric: &MetricAcrossRuns,
    run: usize,
    same_measure: bool,
) -> Option<IntervalEstimate> {
    let ratios = scope.ratios.get(run)?.as_ref()?;
    match metric.unit {
        ValueUnit::PerSecond => ratios.rate,
        ValueUnit::Micros if same_measure => {
            let percentile = Percentile::ALL
                .into_iter()
                .find(|percentile| StatColumn::Percentile(*percentile).id() == metric.id)?;
            *ratios.at.get(interval_quantile_index(percentile.quantile())?)?
        }
        _ => None,
    }
}

/// Adds the intervals to the changes of a comparison, and judges them again.
/// `intervals` has the comparison's runs, followed by the control if that is another run.
pub fn add_intervals_to_comparison(
    comparison: &mut RunComparison,
    intervals: &ComparisonIntervals,
    control: Option<ControlRun>,
) {
    let runs = comparison.runs.len();
    let has_same_measure = intervals.measure == comparison.measure;
    let control_index = control.as_ref().map(|control| control.run.unwrap_or(runs));
    for metric in &mut comparison.metrics {
        let Some(scope) = intervals.for_operation(metric.op.as_deref()) else { continue };
        let ratio_of = |run: usize| metric_ratio_interval(scope, metric, run, has_same_measure);
        let control_ratio = control_index.and_then(ratio_of);
        let ratios = Vec::from_iter((0..runs).map(ratio_of));
        let changes = metric.changes.iter_mut().zip(ratios).zip(&comparison.work_differences);
        for ((change, ratio), work) in changes {
            let (Some(change), Some(ratio)) = (change, ratio) else { continue };
            let Some(ends) = ratio.moved_to(change.judged.estimate.ratio) else { continue };
            let estimate = Estimate { interval: Some(ends), ..change.judged.estimate.clone() };
            *change = MetricChange {
                control: control_ratio.map(|control| control.value),
                control_interval: control_ratio.map(|control| [control.low, control.high]),
                ..MetricChange::new(estimate, work)
            };
        }
    }
    let is_of_kind = |intervals: &&OperationIntervals| {
        has_same_measure && matches!(intervals.scope, Scope::Kind(_))
    };
    comparison.intervals_by_kind = intervals.scopes.iter().filter(is_of_kind).cloned().collect();
    comparison.shift = (0..runs).map(|i| percentile_ratios(intervals, i)).collect();
    let labels = Vec::from_iter(comparison.runs.iter().map(|run| run.label.as_str()));
    comparison.interval_problems =
        intervals.problems.iter().map(|message| with_run_label(message, &labels)).collect();
    comparison.control_findings =
        Vec::from_iter(control.as_ref().and_then(|run| describe_control(comparison, run)));
    comparison.control = control;
}

/// The ratio of the latencies at every percentile.
fn percentile_ratios(intervals: &ComparisonIntervals, run: usize) -> Vec<PercentileRatio> {
    let ratios =
        intervals.for_operation(None).and_then(|s| s.ratios.get(run)).and_then(Option::as_ref);
    ratios
        .into_iter()
        .flat_map(|r| INTERVAL_QUANTILES.iter().zip(&r.at))
        .filter_map(|(p, s)| {
            s.map(|s| PercentileRatio { p: *p, ratio: s.value, interval: [s.low, s.high] })
        })
        .collect()
}
