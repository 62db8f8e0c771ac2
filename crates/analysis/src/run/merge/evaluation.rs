//! Evaluates a run once its parts are merged.

use fwit_plan::plan::Plan;
use fwit_plan::plan::threshold::ThresholdMetric;
use fwit_run_file::format::{NodeRecord, RunFile};
use fwit_run_file::warning::WarningKind;

use crate::checks;
use crate::run::{summary, threshold, warmup_check};

/// Evaluates what depends on the merged data: thresholds, checks, and whether the warm-up was long
/// enough.
pub(super) fn evaluate_merged_run(plan: &Plan, file: &mut RunFile) {
    let view = summary::build_run_view(file);
    file.thresholds =
        plan.thresholds.iter().map(|t| threshold::evaluate_threshold(t, (&view).into())).collect();
    if file.joined.as_ref().is_some_and(|joined| !joined.problems.is_empty()) {
        for (result, threshold) in file.thresholds.iter_mut().zip(&plan.thresholds) {
            // Another load than the planned one proves no pass, and may explain a rate.
            if result.pass == Some(true) || threshold.metric == ThresholdMetric::Rate {
                result.pass = None;
                result.value_text += ", but the parts are not the planned load";
            }
        }
    }
    file.checks = checks::planned_checks(plan);
    file.checks = checks::evaluate_checks(file);
    let sum =
        |count_of: fn(&NodeRecord) -> u64| file.nodes.iter().map(count_of).sum::<u64>().to_string();
    file.health.facts = vec![
        ("new connections in the measured window".into(), sum(|node| node.new_connections)),
        ("redirected requests".into(), view.total.redirected.to_string()),
    ];
    if plan.load.stages.is_empty() {
        let end_s = file.window.warmup_s + file.window.measured_s;
        let whole = view.seconds.iter().filter(|s| f64::from(s.t_s) + 1.0 <= end_s + 1e-6).cloned();
        if let Some(hint) =
            warmup_check::short_warmup_hint(&Vec::from_iter(whole), file.window.warmup_s)
        {
            file.health.add_hint(WarningKind::NotSettled, hint);
        }
    }
}
