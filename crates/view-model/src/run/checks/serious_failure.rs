//! Finds the failed check that matters more than a run's latency.

use fwit_analysis::checks::{Check, CheckKind, CheckStatus};
use fwit_quantities::units::capitalize;

/// What each failed check says about the cluster, the most serious first.
const DATA_FAILURES: [(CheckKind, &str); 8] = [
    (CheckKind::WritesKept, "the cluster loses acknowledged writes"),
    (CheckKind::Linearizable, "the cluster rolls values back"),
    (CheckKind::Counters, "the cluster loses or repeats increments"),
    (CheckKind::RefusedWrites, "the cluster returns wrong data"),
    (CheckKind::ValuesMatch, "the cluster returns wrong data"),
    // A node may only have been behind.
    (CheckKind::NodesAgree, "the nodes still had different data at the end"),
    (CheckKind::ReadsAreFresh, "the cluster returns stale values"),
    (CheckKind::EventsDelivered, "the cluster loses events"),
];

pub(crate) enum SeriousFailure<'a> {
    FaultNotInjected(&'a Check),
    /// With its clause from [`DATA_FAILURES`].
    IncorrectData(&'static str),
}

impl<'a> SeriousFailure<'a> {
    pub fn find(checks: &'a [Check]) -> Option<SeriousFailure<'a>> {
        if let Some(fault) = checks.iter().find(|check| check.is_failed_fault_injection()) {
            return Some(SeriousFailure::FaultNotInjected(fault));
        }
        let has_failed = |kind| {
            checks.iter().any(|check| check.kind == kind && check.status == CheckStatus::Failed)
        };
        let (_, clause) = DATA_FAILURES.into_iter().find(|(kind, _)| has_failed(*kind))?;
        Some(SeriousFailure::IncorrectData(clause))
    }

    /// A sentence to follow a verdict.
    pub fn describe(&self) -> String {
        match self {
            SeriousFailure::FaultNotInjected(fault) => {
                format!("“{}”: {}.", fault.name, fault.detail)
            }
            SeriousFailure::IncorrectData(clause) => capitalize(clause) + ".",
        }
    }

    /// A sentence that stands alone.
    pub fn headline(&self) -> String {
        match self {
            SeriousFailure::FaultNotInjected(_) => self.describe(),
            SeriousFailure::IncorrectData(clause) => format!("Failed: {clause}."),
        }
    }
}
