//! Describes the outcome of a rolling fault.

use fwit_analysis::checks::{CheckKind, CheckStatus, overall_status};
use fwit_analysis::run::view::RunView;
use fwit_quantities::units::Micros;
use fwit_run_file::faults::{FaultResult, RollingStep};

use crate::number_format::format_count_with_noun;

/// `cut n1` of `at 1s: cut n1`. A file has a fault only as the text of its plan.
pub(super) fn action_text(fault: &FaultResult) -> &str {
    fault.text.split_once(':').map_or(&*fault.text, |(_, action)| action.trim())
}

pub(crate) fn rolling_steps(run: &RunView) -> impl Iterator<Item = &RollingStep> {
    run.file
        .faults
        .iter()
        .filter_map(|fault| fault.rolling.as_ref())
        .flat_map(|rolling| &rolling.steps)
}

/// One verdict for the whole run, followed by the effects. It passes only if all its checks do.
pub(crate) fn describe_rolling_fault(run: &RunView) -> Option<Vec<String>> {
    let fault = run.file.faults.iter().find(|fault| fault.rolling.is_some())?;
    let checks = &run.file.checks;
    let own =
        checks.iter().find(|check| check.kind == CheckKind::Fault && check.name == fault.text)?;
    let action = action_text(fault);
    let status = overall_status(checks);
    let verdict = match status {
        CheckStatus::Passed => "passed",
        CheckStatus::Inconclusive => "is inconclusive",
        CheckStatus::NotChecked => "was not checked",
        CheckStatus::Failed => "failed",
    };
    let reason = match checks.iter().find(|check| check.status == status) {
        Some(other) if own.status != status => format!("“{}”: {}", other.name, other.detail),
        _ => own.detail.clone(),
    };
    let errors =
        format_count_with_noun(rolling_steps(run).map(|step| step.errors).sum(), "request");
    let effects = rolling_steps(run).filter_map(|step| step.outage_us).max().map(|outage| {
        format!("The longest write outage was {}, and {errors} failed.", Micros(outage))
    });
    let headline = format!("“{action}” {verdict}: {}.", reason.trim_end_matches('.'));
    Some([headline].into_iter().chain(effects).collect())
}
