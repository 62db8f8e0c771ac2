//! Whether a failed write may have changed the data.

use fwit_quantities::sample::RequestOutcome;

/// Whether a write that failed with this outcome may have been applied, or may be applied later.
pub(crate) fn may_have_taken_effect(outcome: RequestOutcome) -> bool {
    matches!(
        outcome,
        RequestOutcome::Unavailable
            | RequestOutcome::Network
            | RequestOutcome::Timeout
            | RequestOutcome::Aborted
            | RequestOutcome::WrongAnswer
    )
}
