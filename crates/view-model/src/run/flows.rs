//! The status with which a step of a flow has failed.

use fwit_run_file::flows::FlowStepResult;

/// A lower HTTP status does not explain a failure.
pub(crate) const FIRST_ERROR_STATUS: u16 = 400;

/// The HTTP status that all failures of the step had.
pub(crate) fn common_error_status(step: &FlowStepResult) -> Option<u16> {
    let (status, count) = step.failed_by_status.first_key_value()?;
    (*status >= FIRST_ERROR_STATUS && *count == step.failed).then_some(*status)
}
