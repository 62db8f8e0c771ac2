//! The checks of an experiment: those of the plan for each variant, and the comparisons.

use fwit_plan::plan::threshold::parse_threshold;
use fwit_run_file::browsers::BrowserResult;
use fwit_run_file::timeline::RunEndReason;

use super::format::{ExperimentFile, PeriodRecord, VariantSpec};
use super::merge::merge_periods;
use super::view::{ExperimentView, MetricComparison, ReportedVerdict, VariantComparison};
use crate::checks::CheckStatus::{Failed, Inconclusive, NotChecked, Passed};
use crate::checks::{Check, CheckKind, CheckWaiver, check_with_default_name, evaluate_checks};
use crate::run::{summary, threshold};

/// Evaluates all checks. Returns none if the experiment was not run. Failed faults come first.
/// `benchmark` contains the checks of a benchmark's periods and metrics.
pub(super) fn evaluate_experiment_checks(
    file: &ExperimentFile,
    view: &ExperimentView,
    benchmark: Vec<Check>,
) -> Vec<Check> {
    if file.ended.is_none() && view.periods.is_empty() {
        return Vec::new();
    }
    let is_constant = benchmark
        .iter()
        .any(|c| c.kind == CheckKind::BenchmarkNumbers && c.is_failed_or_unchecked());
    let mut checks = vec![load_completed_check(file, view)];
    checks.extend(benchmark);
    checks.extend(file.cleanup.iter().map(crate::checks::cleanup_check));
    for (index, variant) in file.variants.iter().enumerate() {
        checks.extend(evaluate_variant_checks(file, index, variant));
    }
    for comparison in &view.comparisons {
        checks.extend(comparison.primaries.iter().map(|metric| {
            let check = metric_regression_check(comparison, metric, view.min_pairs);
            match is_constant {
                true => check.with_result(NotChecked, "the numbers can't show a difference"),
                false => check,
            }
        }));
    }
    if view.comparisons.iter().all(|comparison| comparison.primaries.is_empty()) {
        let reason = view.problem.as_deref().unwrap_or("there is no valid pair of periods");
        checks.push(
            Check::new(CheckKind::Comparison, "periods count").with_result(NotChecked, reason),
        );
    }
    checks.sort_by_key(|check| !check.is_failed_fault_injection());
    checks
}

fn load_completed_check(file: &ExperimentFile, view: &ExperimentView) -> Check {
    let benchmark_periods = file.benchmark.iter().flat_map(|benchmark| &benchmark.periods);
    let failed = benchmark_periods.filter(|period| period.failure.is_some()).count();
    let mut browsers = file.periods.iter().flat_map(|period| &period.run.browsers);
    let pairs = format!("{} of {} pairs", view.pairs_used, view.pairs);
    let (status, detail) = match (&file.problem, file.ended) {
        (Some(trouble), _) => {
            (NotChecked, format!("{pairs}: {}", trouble.lines().next().unwrap_or_default()))
        }
        _ if failed > 0 => (NotChecked, format!("{pairs}: the command failed in the others")),
        _ if !browsers.all(BrowserResult::is_complete) => {
            (NotChecked, "a browser did not finish".into())
        }
        (_, Some(RunEndReason::Completed)) => (Passed, pairs),
        (_, Some(RunEndReason::Stopped)) => (Inconclusive, format!("stopped after {pairs}")),
        (_, Some(RunEndReason::Recovered) | None) => {
            (NotChecked, format!("interrupted after {pairs}"))
        }
    };
    check_with_default_name(CheckKind::LoadCompleted).with_result(status, detail)
}

/// Evaluates the plan's checks over all periods of a variant, including those of incomplete pairs.
fn evaluate_variant_checks(
    file: &ExperimentFile,
    variant_index: usize,
    variant: &VariantSpec,
) -> Vec<Check> {
    let is_included =
        |p: &&PeriodRecord| p.variant as usize == variant_index && p.invalid.is_none();
    let periods: Vec<&PeriodRecord> = file.periods.iter().filter(is_included).collect();
    let (Some(mut run), Some(plan)) =
        (merge_periods(&periods, &variant.name), file.variant_plan(variant))
    else {
        return Vec::new();
    };
    // Earlier releases did not verify periods, and the list of checks must show that.
    run.plan.verify = plan.verify;
    let ops: Vec<&str> = run.operations.iter().map(|op| op.name.as_str()).collect();
    let thresholds: Vec<_> =
        plan.thresholds.iter().filter_map(|t| parse_threshold(t, &ops).ok()).collect();
    if !thresholds.is_empty() {
        let pooled = summary::build_run_view(&run);
        run.thresholds =
            thresholds.iter().map(|t| threshold::evaluate_threshold(t, (&pooled).into())).collect();
    }
    if !run.checks.is_empty() {
        run.checks.extend(thresholds.iter().map(|t| Check::new(CheckKind::Threshold, &t.text)));
    }
    let checks =
        evaluate_checks(&run).into_iter().filter(|check| check.kind != CheckKind::LoadCompleted);
    let of_variant = |check: Check| {
        // A fault that is missing in either variant invalidates the comparison.
        let waiver =
            (variant_index == 0 && check.kind != CheckKind::Fault).then_some(CheckWaiver::Baseline);
        Check { variant: Some(variant.name.clone()), waiver, ..check }
    };
    checks.map(of_variant).collect()
}

/// Corrects the p-values of experiments that lead to one verdict, and withdraws the differences
/// that are then no longer significant.
pub fn correct_for_several_experiments(views: &mut [ExperimentView]) {
    let smallest_p = |view: &ExperimentView| {
        view.comparisons
            .iter()
            .flat_map(|c| &c.primaries)
            .map(|m| m.p_corrected)
            .fold(1.0, f64::min)
    };
    let corrected =
        fwit_stats::multiplicity::hochberg_adjust(&Vec::from_iter(views.iter().map(smallest_p)))
            .unwrap_or_default();
    for (view, p) in views.iter_mut().zip(corrected) {
        for comparison in &mut view.comparisons {
            for index in 0..comparison.primaries.len() {
                let metric = &mut comparison.primaries[index];
                metric.p_corrected = metric.p_corrected.max(p);
                if p <= 0.05 || !metric.verdict.is_difference() {
                    continue;
                }
                (metric.verdict, metric.text) = (
                    ReportedVerdict::Inconclusive,
                    "significant alone, but not among all values. More pairs would decide it"
                        .into(),
                );
                comparison.headline =
                    format!("Not decided yet: the change of {} is {}.", metric.name, metric.text);
                let new = metric_regression_check(
                    comparison,
                    &comparison.primaries[index],
                    view.min_pairs,
                );
                view.checks
                    .iter_mut()
                    .filter(|check| check.name == new.name)
                    .for_each(|check| check.clone_from(&new));
            }
        }
    }
}

/// The check that B is not worse than A in a metric.
pub(super) fn new_comparison_check(metric: &str, a: &str, b: &str) -> Check {
    Check::new(CheckKind::Comparison, format!("{metric} of {b} against {a}"))
}

/// Fails if B is proven to be worse, unless the difference is proven to be smaller than the margin.
fn metric_regression_check(
    comparison: &VariantComparison,
    metric: &MetricComparison,
    min_pairs: u32,
) -> Check {
    let is_within_margin = metric.ci90.is_some_and(|[low, high]| {
        let limit = 1.0 + metric.margin;
        if metric.latency { high <= limit } else { low >= 1.0 / limit }
    });
    let status = match metric.verdict {
        _ if metric.pairs < min_pairs => NotChecked,
        ReportedVerdict::Different | ReportedVerdict::DifferentMarginOpen if !metric.improves => {
            Failed
        }
        ReportedVerdict::Inconclusive if !is_within_margin || metric.masked_by_delay => {
            Inconclusive
        }
        _ => Passed,
    };
    let detail = match (status, metric.verdict) {
        (Passed, ReportedVerdict::Inconclusive) => {
            format!("not worse by more than the margin; {}", metric.text)
        }
        _ => metric.text.clone(),
    };
    new_comparison_check(&metric.name, &comparison.a, &comparison.b).with_result(status, detail)
}
