//! Evaluates the plan's checks for one variant.

use fwit_plan::plan::threshold::parse_threshold;

use crate::checks::{Check, CheckKind, CheckWaiver, evaluate_checks};
use crate::experiment::format::{ExperimentFile, PeriodRecord, VariantSpec};
use crate::experiment::merge::merge_periods;
use crate::run::{summary, threshold};

/// Evaluates the plan's checks over all periods of a variant, including those of incomplete pairs.
pub(super) fn evaluate_variant_checks(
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
    let ops: Vec<&str> = run
        .operations
        .iter()
        .map(|op| op.name.as_str())
        .chain(run.flows.iter().map(|flow| flow.name.as_str()))
        .collect();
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
