//! Adds confidence intervals to the changes in a comparison of separate runs, and describes what
//! they show.
//!
//! The wording is cautious: an interval from two separate runs never proves that a setting made a
//! difference, and one that includes “no change” never proves that there is none.

use super::view::{
    ComparisonIntervals, IntervalEstimate, OperationIntervals, interval_quantile_index,
};
use crate::run::columns::ValueUnit;
use crate::run::compare::{
    ChangeAssessment, ControlRun, MetricAcrossRuns, PercentileRatio, RunComparison, run_letter,
};
use crate::run::view::PERCENTILES;
use fwit_quantities::ratio::{format_ratio_range, format_ratio_short};
use fwit_quantities::units::format_three_significant_digits;
use fwit_stats::verdict::{ChangeVersusControl, compare_with_control};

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

/// Adds the intervals to the changes of a comparison, and sentences on what they and the control
/// show. `intervals` has the comparison's runs, followed by the control if that is another run.
pub fn add_intervals_to_comparison(
    c: &mut RunComparison,
    intervals: &ComparisonIntervals,
    control: Option<ControlRun>,
) {
    let (runs, same) = (c.runs.len(), intervals.measure == c.measure);
    let control_index = control.as_ref().map(|control| control.run.unwrap_or(runs));
    for metric in &mut c.metrics {
        let Some(scope) = intervals.for_operation(metric.op.as_deref()) else { continue };
        let control_ratio =
            control_index.and_then(|at| metric_ratio_interval(scope, metric, at, same));
        let spreads: Vec<Option<IntervalEstimate>> =
            (0..runs).map(|i| metric_ratio_interval(scope, metric, i, same)).collect();
        for (change, spread) in metric.changes.iter_mut().zip(spreads) {
            let (Some(change), Some(spread)) = (change, spread) else { continue };
            // The histograms of whole runs have a higher resolution than those of seconds, so the
            // interval is moved to the ratio that is shown.
            let Some(ratio) = change.ratio.filter(|r| *r > 0.0 && spread.value > 0.0) else {
                continue;
            };
            let moved = ratio / spread.value;
            let ends = [(spread.low * moved).min(ratio), (spread.high * moved).max(ratio)];
            if !ends.iter().all(|e| e.is_finite()) {
                continue;
            }
            if ends[0] <= 1.0 && ends[1] >= 1.0 && change.assessment != ChangeAssessment::Same {
                change.assessment = ChangeAssessment::Neutral;
            }
            change.interval = Some(ends);
            change.control = control_ratio.map(|s| s.value);
            change.control_interval = control_ratio.map(|s| [s.low, s.high]);
        }
    }
    c.shift = (0..runs).map(|i| percentile_ratios(intervals, i)).collect();
    c.findings = (1..runs).filter_map(|i| describe_run_difference(c, i)).collect();
    c.findings.extend(describe_largest_difference(c));
    // The worker refers to the runs by letters.
    let with_run_label = |problem: &String| {
        let mut labels = c.runs.iter().enumerate().map(|(i, run)| (run_letter(i), &run.label));
        let labelled = labels.find_map(|(letter, label)| {
            problem.strip_prefix(&format!("{letter} ")).map(|rest| format!("{label} {rest}"))
        });
        labelled.unwrap_or_else(|| problem.clone())
    };
    let problems: Vec<String> = intervals.problems.iter().map(with_run_label).collect();
    c.findings.extend(problems);
    c.control_findings =
        control.as_ref().map(|control| describe_control_run(c, control)).unwrap_or_default();
    c.control = control;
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

/// The metrics that the findings mention.
fn headline_metrics(c: &RunComparison) -> impl Iterator<Item = &MetricAcrossRuns> {
    c.metrics
        .iter()
        .filter(|m| m.op.is_none() && matches!(m.id.as_str(), "throughput" | "p50" | "p99"))
}

/// `B against A: throughput 12% higher (95 % interval +10 % to +14 %), …`
fn describe_run_difference(c: &RunComparison, run: usize) -> Option<String> {
    let (first, other) = (c.runs.first()?, c.runs.get(run)?);
    let parts: Vec<String> = headline_metrics(c)
        .filter_map(|m| {
            let change = m.changes.get(run)?.as_ref()?;
            let [low, high] = change.interval?;
            let no_change_note =
                if low <= 1.0 && high >= 1.0 { ", which includes no change" } else { "" };
            Some(format!(
                "{} {} ({}{no_change_note})",
                m.name,
                change.description,
                format_ratio_range(low, high)
            ))
        })
        .collect();
    (!parts.is_empty()).then(|| {
        let adds = describe_browser_vs_native_overhead(c, run).unwrap_or_default();
        let parts = parts.join(", ");
        format!(
            "{} against {}, with 95 % confidence intervals: {parts}.{adds}",
            other.label, first.label
        )
    })
}

/// How much time the browser adds to a request, if one of two runs with the same plan was sent
/// without a browser.
fn describe_browser_vs_native_overhead(c: &RunComparison, run: usize) -> Option<String> {
    let native = c.runs.first()?.native;
    if native == c.runs.get(run)?.native || !c.plan_differences.is_empty() {
        return None;
    }
    let p50 = c.metrics.iter().find(|m| m.op.is_none() && m.id == "p50")?;
    let (first, change) = ((*p50.values.first()?)?, p50.changes.get(run)?.as_ref()?);
    let overhead_ms = |ratio: f64| (if native { ratio - 1.0 } else { 1.0 - ratio }) * first / 1e3;
    let mut ends = change.interval?.map(overhead_ms);
    ends.sort_by(f64::total_cmp);
    let [least, most] = ends.map(format_three_significant_digits);
    Some(if ends[0] > 0.0 {
        let typical = format_three_significant_digits(overhead_ms(change.ratio?));
        format!(" The browser adds {typical} ms to a typical request ({least} to {most} ms).")
    } else {
        format!(
            " What the browser adds to a typical request can't be distinguished from 0 ({least} to {most} ms)."
        )
    })
}

/// A sentence on the largest difference whose interval excludes “no change”. It warns that a
/// difference that was chosen for its size is overestimated on average (the winner's curse).
fn describe_largest_difference(c: &RunComparison) -> Option<String> {
    let all: Vec<(f64, String)> = c
        .metrics
        .iter()
        .flat_map(|m| c.runs.iter().zip(&m.changes).map(move |(run, change)| (m, run, change)))
        .filter_map(|(m, run, change)| {
            let change = change.as_ref()?;
            let (ratio, [low, high]) = (change.ratio?, change.interval?);
            let size = if low > 1.0 || high < 1.0 { libm::log(ratio).abs() } else { 0.0 };
            let op = m.op.as_ref().map(|op| format!("{op} ")).unwrap_or_default();
            Some((size, format!("{} {op}{} {}", run.label, m.name, change.description)))
        })
        .collect();
    let (size, description) = all.iter().max_by(|a, b| a.0.total_cmp(&b.0))?;
    (*size > 0.0 && all.len() > 1).then(|| {
        format!(
            "The largest of {} differences, {description}, was picked for its size: measured again, expect \
             a smaller one.",
            all.len()
        )
    })
}

/// What the control shows: how much results vary with the same setting, and how the changes compare
/// with that.
fn describe_control_run(c: &RunComparison, control: &ControlRun) -> Vec<String> {
    let Some(first) = c.runs.first() else { return Vec::new() };
    let name = match control.run.and_then(|i| c.runs.get(i)) {
        Some(run) => run.label.clone(),
        None => format!("“{}”, in this browser’s library,", control.name),
    };
    let control_ratio = |m: &MetricAcrossRuns| {
        m.changes.iter().flatten().find_map(|change| change.control.zip(change.control_interval))
    };
    let moved: Vec<(&MetricAcrossRuns, (f64, [f64; 2]))> =
        headline_metrics(c).filter_map(|m| control_ratio(m).map(|moved| (m, moved))).collect();
    if moved.is_empty() {
        return vec![format!(
            "{name} has the setting of {}, but too little of it was measured to serve as a \
             control.",
            first.label
        )];
    }
    let list: Vec<String> = moved
        .iter()
        .map(|(m, (ratio, [low, high]))| {
            format!(
                "{} {} ({})",
                m.name,
                format_ratio_short(*ratio),
                format_ratio_range(*low, *high)
            )
        })
        .collect();
    let mut out = vec![format!(
        "Control (A-A): {name} has the setting of {}. The variation between these two runs is: {}.",
        first.label,
        list.join(", ")
    )];
    for (i, run) in c.runs.iter().enumerate().skip(1).filter(|(i, _)| control.run != Some(*i)) {
        let mut classes: [Vec<&str>; 3] = Default::default();
        for (m, (_, ends)) in &moved {
            let Some(ratio) = m.changes.get(i).and_then(Option::as_ref).and_then(|c| c.ratio)
            else {
                continue;
            };
            // The control may be similar by chance, so the end of its interval that is farther from
            // 1 is used.
            let far = ends.iter().map(|e| libm::log(*e).abs()).fold(0.0, f64::max);
            let class = compare_with_control(libm::log(ratio), far) as usize;
            if let Some(list) = classes.get_mut(class) {
                list.push(&m.name);
            }
        }
        let class_labels = [
            (ChangeVersusControl::NotLarger, "no further than the control's confidence interval"),
            (ChangeVersusControl::SameSize, "at most three times as far, which may be noise"),
            (
                ChangeVersusControl::MuchLarger,
                "more than three times as far: a hint that the change did it, not a proof",
            ),
        ];
        let parts: Vec<String> = class_labels
            .iter()
            .filter_map(|(class, text)| {
                classes.get(*class as usize).filter(|l| !l.is_empty()).map(|l| (l, text))
            })
            .map(|(names, text)| format!("{} went {text}", names.join(", ")))
            .collect();
        if !parts.is_empty() {
            out.push(format!("{}: {}.", run.label, parts.join("; ")));
        }
    }
    out
}
