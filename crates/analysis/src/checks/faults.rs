//! The check that a fault was injected.

use fwit_run_file::checks::CheckStatus::{Inconclusive, NotChecked, Passed};
use fwit_run_file::faults::FaultResult;
use fwit_run_file::text_format::format_count_with_noun;
use fwit_run_file::timeline::RunEndReason;

use super::StatusAndDetail;
use super::rolling::evaluate_rolling_fault;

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
