//! Collects the checks of an experiment.

use std::collections::BTreeSet;

use fwit_plan::plan::serialization::PlanFile;
use fwit_plan::plan::threshold::parse_threshold;
use fwit_run_file::browsers::BrowserResult;
use fwit_run_file::timeline::RunEndReason;

use super::format::{ExperimentFile, PeriodRecord, VariantSpec};
use super::merge::merge_periods;
use super::view::ExperimentView;
use crate::checks::CheckStatus::{Inconclusive, NotChecked, Passed};
use crate::checks::{Check, CheckKind, CheckWaiver, check_with_default_name, evaluate_checks};
use crate::run::{summary, threshold};

/// Evaluates all checks. Returns none if the experiment was not run. Failed faults come first.
pub(super) fn evaluate_experiment_checks(
    file: &ExperimentFile,
    view: &ExperimentView,
    comparison_checks: Vec<Check>,
) -> Vec<Check> {
    if file.ended.is_none() && view.periods.is_empty() {
        return Vec::new();
    }
    let mut checks = vec![load_completed_check(file, view)];
    if let Some(cleanup) = &file.cleanup {
        let mut plans = file.variants.iter().filter_map(|variant| file.variant_plan(variant));
        checks.extend(plans.find_map(|plan| crate::checks::cleanup_check(cleanup, &plan)));
    }
    for (index, variant) in file.variants.iter().enumerate() {
        checks.extend(evaluate_variant_checks(file, index, variant));
    }
    checks.extend(comparison_checks);
    if view.judged.primaries().next().is_none() {
        let reason = view.problem.as_deref().unwrap_or("there is no valid pair of periods");
        checks.push(
            Check::new(CheckKind::Comparison, "periods count").with_result(NotChecked, reason),
        );
    }
    checks.sort_by_key(|check| !check.is_failed_fault_injection());
    checks
}

/// The check that an experiment has sent all its planned load.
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
        _ if let Some(withheld) =
            file.periods.iter().find_map(|it| it.run.describe_withheld_load()) =>
        {
            (NotChecked, format!("{pairs}, but {withheld}"))
        }
        (_, Some(RunEndReason::Completed)) => match unsent_load(view) {
            Some(unsent) => {
                let mut runs = view.variants.iter().filter_map(|variant| variant.run.as_ref());
                let is_shrunk = runs.any(|run| run.file.is_shrunk_by_machine());
                (
                    if is_shrunk { NotChecked } else { Inconclusive },
                    format!("{pairs}, but {unsent}"),
                )
            }
            None => (Passed, pairs),
        },
        (_, Some(RunEndReason::Stopped)) => (Inconclusive, format!("stopped after {pairs}")),
        (_, Some(RunEndReason::Recovered) | None) => {
            (NotChecked, format!("interrupted after {pairs}"))
        }
    };
    check_with_default_name(CheckKind::LoadCompleted).with_result(status, detail)
}

/// For the first variant whose periods together left load unsent.
fn unsent_load(view: &ExperimentView) -> Option<String> {
    view.variants.iter().find_map(|variant| {
        let unsent = variant.run.as_ref()?.file.unsent_load()?;
        Some(format!("with {}, {unsent}", variant.name))
    })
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
    let is_on_tested_system = shares_system_with_other_variant(file, &plan);
    let of_variant = |check: Check| {
        // A fault that is missing in either variant invalidates the comparison.
        let always_counts =
            check.kind == CheckKind::Fault || check.kind.is_correctness() && is_on_tested_system;
        let waiver = (variant_index == 0 && !always_counts).then_some(CheckWaiver::Baseline);
        Check { variant: Some(variant.name.clone()), waiver, ..check }
    };
    checks.map(of_variant).collect()
}

/// Whether another variant sends another load to the same nodes, or to more or fewer of them. Two builds
/// have their own nodes, or else the same plan.
fn shares_system_with_other_variant(file: &ExperimentFile, plan: &PlanFile) -> bool {
    let urls = |plan: &PlanFile| {
        BTreeSet::from_iter(plan.cluster.nodes.iter().map(|node| node.url.clone()))
    };
    let own = urls(plan);
    file.variants.iter().filter_map(|variant| file.variant_plan(variant)).any(|other| {
        let others = urls(&other);
        other != *plan
            && other.cluster.sim == plan.cluster.sim
            && (own.is_subset(&others) || own.is_superset(&others))
    })
}

#[cfg(test)]
mod tests {
    use fwit_plan::plan::preset_plan;
    use serde_json::json;

    use super::*;
    use crate::experiment::stickiness_experiment;

    #[test]
    fn variants_share_a_system_unless_they_are_builds_or_have_other_nodes() {
        let mut file = stickiness_experiment(&preset_plan("quick").unwrap());
        let (all, first) = (json!(file.base.cluster.nodes), json!([file.base.cluster.nodes[0]]));
        let other = json!([{ "name": "n1", "url": "http://127.0.0.1:9" }]);
        file.variants[0].changes.clear();
        for (path, value, is_shared) in [
            ("keys.value_bytes", json!(999), true),
            ("cluster.nodes", first, true),
            ("cluster.nodes", all, false),
            ("cluster.nodes", other, false),
        ] {
            file.variants[1].changes = [(path.into(), value.clone())].into();
            assert!(file.variant_plan(&file.variants[1]).is_some(), "{value}");
            let plan = file.variant_plan(&file.variants[0]).unwrap();
            assert_eq!(shares_system_with_other_variant(&file, &plan), is_shared, "{value}");
        }
    }
}
