//! Infers which checks apply to a run whose file lists none.

use fwit_plan::protocol::OperationKind;
use fwit_run_file::format::RunFile;

use super::default_name::check_with_default_name;
use super::{Check, CheckKind};

/// Infers the checks of a file that lists none, because it comes from an earlier release or another
/// tool. Its protocol may have changed since, so the list is derived from the evidence in the file.
pub(super) fn infer_checks_from_evidence(file: &RunFile) -> Vec<Check> {
    let is_own = file.source.is_none();
    let has_counts = is_own || file.totals.values().any(|counts| counts.issued > 0);
    let verifies = file.plan.verify && is_own;
    let verified = file.verification.clone().unwrap_or_default();
    let has_counters = verified.counters.right > 0 || !verified.counters.unchecked.is_empty();
    let has_keys = verified.read_back_key_count() > 0 || verified.unchecked > 0;
    let has_events = !file.subscribers.list.is_empty() && has_sent(file, OperationKind::Publish);
    let verifies_without_counters = verifies && !has_counters;
    let kinds = [
        (CheckKind::LoadCompleted, is_own),
        (CheckKind::Requests, has_counts && file.capacity.is_none()),
        (CheckKind::Operations, has_counts),
        (CheckKind::ReadsReturnValues, verifies && has_sent(file, OperationKind::Read)),
        (CheckKind::WritesKept, has_keys || verifies_without_counters),
        (CheckKind::ValuesMatch, verified.present > verified.not_compared),
        (CheckKind::ReadsAreFresh, verified.reads.iter().any(|reads| reads.checked > 0)),
        (CheckKind::Counters, has_counters),
        (
            CheckKind::Linearizable,
            verified.linearizable.is_some_and(|order| order.not_checked.is_none()),
        ),
        (CheckKind::EventsDelivered, verifies && has_events),
    ];
    let applicable = kinds.into_iter().filter_map(|(kind, applies)| applies.then_some(kind));
    let mut checks = Vec::from_iter(applicable.map(check_with_default_name));
    checks.extend(
        file.capacity.iter().map(|found| Check::new(CheckKind::CapacityLimit, &found.limit)),
    );
    checks.extend(
        file.thresholds.iter().map(|threshold| Check::new(CheckKind::Threshold, &threshold.text)),
    );
    checks
}

fn has_sent(file: &RunFile, kind: OperationKind) -> bool {
    let operations = file.operations.iter().filter(|op| op.kind == kind);
    operations.filter_map(|op| file.totals.get(&op.name)).any(|counts| counts.issued > 0)
}
