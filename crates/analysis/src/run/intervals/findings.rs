//! Adds confidence intervals to the changes in a comparison of separate runs.

use fwit_quantities::ratio::format_ratio_short;

use super::view::{
    ComparisonIntervals, IntervalEstimate, OperationIntervals, interval_quantile_index,
};
use crate::judgement::{Estimate, Scope};
use crate::run::columns::{StatColumn, ValueUnit};
use crate::run::compare::{
    ControlRun, MetricAcrossRuns, MetricChange, PercentileRatio, RunComparison, run_letter,
};
use crate::run::view::{PERCENTILES, Percentile};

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
            let p = PERCENTILES
                .into_iter()
                .find(|p| crate::run::columns::percentile_name(*p) == metric.id)?;
            *ratios.at.get(interval_quantile_index(p)?)?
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
        let control_ratio =
            control_index.and_then(|at| metric_ratio_interval(scope, metric, at, has_same_measure));
        let spreads: Vec<Option<IntervalEstimate>> =
            (0..runs).map(|i| metric_ratio_interval(scope, metric, i, has_same_measure)).collect();
        let changes = metric.changes.iter_mut().zip(spreads).zip(&comparison.work_differences);
        for ((change, spread), work) in changes {
            let (Some(change), Some(spread)) = (change, spread) else { continue };
            let Some(ends) = spread.moved_to(change.judged.estimate.ratio) else { continue };
            let estimate = Estimate { interval: Some(ends), ..change.judged.estimate.clone() };
            *change = MetricChange {
                control: control_ratio.map(|s| s.value),
                control_interval: control_ratio.map(|s| [s.low, s.high]),
                ..MetricChange::new(estimate, work)
            };
        }
    }
    let is_of_kind = |intervals: &&OperationIntervals| {
        has_same_measure && matches!(intervals.scope, Scope::Kind(_))
    };
    comparison.intervals_by_kind = intervals.scopes.iter().filter(is_of_kind).cloned().collect();
    comparison.shift = (0..runs).map(|i| percentile_ratios(intervals, i)).collect();
    // The worker refers to the runs by letters.
    let with_run_label = |problem: &String| {
        let mut labels =
            comparison.runs.iter().enumerate().map(|(i, run)| (run_letter(i), &run.label));
        let labelled = labels.find_map(|(letter, label)| {
            problem.strip_prefix(&format!("{letter} ")).map(|rest| format!("{label} {rest}"))
        });
        labelled.unwrap_or_else(|| problem.clone())
    };
    comparison.interval_problems = intervals.problems.iter().map(with_run_label).collect();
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
        .flat_map(|r| super::INTERVAL_QUANTILES.iter().zip(&r.at))
        .filter_map(|(p, s)| {
            s.map(|s| PercentileRatio { p: *p, ratio: s.value, interval: [s.low, s.high] })
        })
        .collect()
}

/// How much results vary without a change. `None` if the control has no intervals.
fn describe_control(comparison: &RunComparison, control: &ControlRun) -> Option<String> {
    let [p50, p99] = [Percentile::P50, Percentile::P99].map(StatColumn::Percentile);
    let change = |column: StatColumn| {
        let changes = &comparison.metric(None, column)?.changes;
        let ratio = changes.iter().flatten().find_map(|change| change.control)?;
        Some(format!("{} {}", column.id(), format_ratio_short(ratio)))
    };
    let changes = Vec::from_iter([StatColumn::Rate, p50, p99].into_iter().filter_map(change));
    let compared = control.run.and_then(|run| comparison.runs.get(run));
    let name = compared.map_or(&control.name, |run| &run.label);
    let first = &comparison.runs.first()?.label;
    (!changes.is_empty()).then(|| {
        format!("“{name}” has the settings of “{first}”, and differs by {}.", changes.join(", "))
    })
}
