//! The check of a rolling fault.

use fwit_run_file::checks::CheckStatus::{Failed, Inconclusive, NotChecked, Passed};
use fwit_run_file::faults::{FaultResult, RollingOutcome};
use fwit_run_file::text_format::format_count_with_noun;

use super::StatusAndDetail;

/// `None` if the fault is not rolling, or could not be injected or undone.
pub(super) fn evaluate_rolling_fault(fault: &FaultResult) -> Option<StatusAndDetail> {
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
