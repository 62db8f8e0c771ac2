//! Collects the checks of an experiment.

mod load;
mod variant;

use self::load::load_completed_check;
use self::variant::evaluate_variant_checks;
use super::format::ExperimentFile;
use super::view::ExperimentView;
use crate::checks::CheckStatus::NotChecked;
use crate::checks::{Check, CheckKind};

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
    checks.extend(file.cleanup.iter().map(crate::checks::cleanup_check));
    for (index, variant) in file.variants.iter().enumerate() {
        checks.extend(evaluate_variant_checks(file, index, variant));
    }
    checks.extend(comparison_checks);
    if view.comparisons.iter().all(|comparison| comparison.primaries.is_empty()) {
        let reason = view.problem.as_deref().unwrap_or("there is no valid pair of periods");
        checks.push(
            Check::new(CheckKind::Comparison, "periods count").with_result(NotChecked, reason),
        );
    }
    checks.sort_by_key(|check| !check.is_failed_fault_injection());
    checks
}
