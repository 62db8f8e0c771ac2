//! What is known about one revoked client.

use std::collections::{BTreeMap, BTreeSet};

use fwit_plan::protocol::OperationKind;
use fwit_quantities::units::Micros;

/// What the requests of a revoked client have shown.
#[derive(Debug, Default)]
pub(crate) struct Revocation {
    /// The line of the fault.
    pub(super) rule_text: String,
    /// When its teardown had succeeded.
    pub(super) confirmed_at: Option<Micros>,
    pub(super) refusals: u64,
    /// The operations that were refused.
    pub(super) refused: BTreeSet<String>,
    /// Whether a request that was sent after the grace period was refused.
    pub(super) is_refused_late: bool,
    /// The operations that succeeded after the grace period.
    pub(super) accepted_late: BTreeMap<String, OperationKind>,
}
