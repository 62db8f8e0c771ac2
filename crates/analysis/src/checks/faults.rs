//! The checks that a fault was injected, at one node or at each in turn.

use fwit_run_file::checks::CheckStatus::{Failed, Inconclusive, NotChecked, Passed};
use fwit_run_file::faults::{FaultResult, RollingOutcome};
use fwit_run_file::text_format::format_count_with_noun;
use fwit_run_file::timeline::RunEndReason;

use super::StatusAndDetail;

/// A fault that did not happen says nothing about the cluster, so it never counts as failed.
pub(super) fn evaluate_fault_injection(
    fault: &FaultResult,
    ended: RunEndReason,
) -> StatusAndDetail {
    if let Some(result) = evaluate_rolling_fault(fault) {
        return result;
    }
    let error = fault.error.as_ref().map(|error| format!(" ({error})")).unwrap_or_default();
    match fault {
        FaultResult { failed: 1.., injected: 0, .. } => {
            (NotChecked, format!("the fault could not be injected{error}"))
        }
        FaultResult { failed: 1.., .. } => {
            let attempts = fault.failed.saturating_add(fault.injected);
            (NotChecked, format!("{} of {attempts} injections failed{error}", fault.failed))
        }
        FaultResult { not_undone: 1.., .. } if ended == RunEndReason::Recovered => {
            (NotChecked, "the fault was active at the last checkpoint, and may still be".into())
        }
        FaultResult { injected: 0, .. } if ended == RunEndReason::Recovered => {
            (NotChecked, "the last checkpoint is older than the fault, which may be active".into())
        }
        FaultResult { not_undone: 1.., .. } => {
            (NotChecked, format!("the fault could not be undone, and may still be active{error}"))
        }
        FaultResult { injected: 1.., .. } => {
            let overlap = fault
                .overlapped
                .as_ref()
                .map(|node| format!(", while {node} still had a fault"))
                .unwrap_or_default();
            (
                Passed,
                format!(
                    "injected {}{overlap}",
                    format_count_with_noun(fault.injected.into(), "time")
                ),
            )
        }
        FaultResult { is_random: true, .. } => {
            (Inconclusive, "by chance, the fault was never injected".into())
        }
        _ => (NotChecked, "the load ended before the fault was injected".into()),
    }
}

/// `None` if the fault is not rolling, or could not be injected or undone.
fn evaluate_rolling_fault(fault: &FaultResult) -> Option<StatusAndDetail> {
    let rolling = fault.rolling.as_ref()?;
    let problem = rolling.problem.as_deref().unwrap_or_default();
    let last = rolling.steps.last().map(|step| step.node.as_str());
    let never_down: Vec<&str> = rolling
        .steps
        .iter()
        .filter(|step| step.downtime_us == 0)
        .map(|step| step.node.as_str())
        .collect();
    Some(match (rolling.outcome, last) {
        (RollingOutcome::NotRecovered, Some(node)) => {
            let error = fault.error.as_ref().map(|error| format!(" ({error})")).unwrap_or_default();
            (
                Failed,
                format!("after the step at {node}{error}, {problem}; no further node was touched"),
            )
        }
        _ if fault.failed > 0 || fault.not_undone > 0 => return None,
        (RollingOutcome::NotStarted, _) => {
            (NotChecked, format!("no node was touched, because {problem}"))
        }
        (RollingOutcome::Completed, Some(_)) if never_down.is_empty() => (
            Passed,
            format!(
                "{} went down and returned",
                format_count_with_noun(rolling.steps.len() as u64, "node")
            ),
        ),
        (RollingOutcome::Completed, Some(_)) => (
            Inconclusive,
            format!(
                "{} never stopped responding, so the fault may have had no effect",
                never_down.join(", ")
            ),
        ),
        (_, Some(node)) => (NotChecked, format!("the load ended during the step at {node}")),
        (_, None) => (NotChecked, "the load ended before the first step".into()),
    })
}
