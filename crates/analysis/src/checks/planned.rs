//! The checks that a plan's mix and protocol can exercise.

use fwit_plan::plan::{MIN_UNIQUE_VALUE_BYTES, Plan};
use fwit_plan::protocol::{KeyPool, KeySelection, OperationKind};
use fwit_run_file::format::RunFile;

use super::{Check, CheckKind};

/// The checks of a plan, before there is any evidence.
pub fn planned_checks(plan: &Plan) -> Vec<Check> {
    let faults = plan.chaos.iter().filter(|line| line.action.is_checked_fault());
    let mut checks: Vec<Check> =
        faults.map(|line| Check::new(CheckKind::Fault, &line.text)).collect();
    checks.extend(DEFAULT_CHECK_KINDS.map(check_with_default_name));
    if plan.cluster.nodes.len() > 1 {
        checks.push(check_with_default_name(CheckKind::Nodes));
    }
    checks.extend(plan.flows_in_mix().map(|(_, flow)| super::requests::flow_check(&flow.name)));
    if plan.switches.verify {
        checks.extend(applicable_correctness_kinds(plan).into_iter().map(check_with_default_name));
    }
    checks.extend(plan.thresholds.iter().map(|t| Check::new(CheckKind::Threshold, &t.text)));
    checks
}

const DEFAULT_CHECK_KINDS: [CheckKind; 3] =
    [CheckKind::LoadCompleted, CheckKind::Requests, CheckKind::Operations];

fn applicable_correctness_kinds(plan: &Plan) -> Vec<CheckKind> {
    let protocol = &plan.cluster.protocol;
    let sends = |kind: OperationKind| plan.operations_in_mix().any(|op| op.kind == kind);
    let can_read_counters = protocol.read_back_operation_index(KeyPool::Values).is_some();
    let candidates = [
        (CheckKind::ReadsReturnValues, sends(OperationKind::Read)),
        // Without a read, the result must say that lost writes would not be noticed.
        (CheckKind::WritesKept, protocol.key_pools().any(|pool| plan.stores_in_pool(pool))),
        (CheckKind::NodesAgree, can_compare_nodes(plan)),
        (CheckKind::ValuesMatch, can_read_back(plan)),
        (CheckKind::ReadsAreFresh, protocol.key_pools().any(|pool| stores_and_reads(plan, pool))),
        (CheckKind::Counters, increments_counters(plan) && can_read_counters),
        (CheckKind::Linearizable, can_check_linearizability(plan)),
        (CheckKind::EventsDelivered, sends(OperationKind::Publish) && plan.subscribers > 0),
    ];
    let mut kinds: Vec<CheckKind> =
        candidates.into_iter().filter(|(_, applies)| *applies).map(|(kind, _)| kind).collect();
    // If `verify` can compare nothing with what was written, the result must say so.
    if kinds.iter().all(|kind| *kind == CheckKind::ReadsReturnValues) {
        kinds.push(CheckKind::WritesKept);
    }
    kinds
}

fn stores_and_reads(plan: &Plan, pool: KeyPool) -> bool {
    plan.stores_in_pool(pool) && plan.operations_in_mix().any(|op| op.read_key_pool() == Some(pool))
}

fn increments_counters(plan: &Plan) -> bool {
    plan.operations_in_mix()
        .any(|op| op.kind == OperationKind::Write && op.key == KeySelection::Counter)
}

/// Whether the protocol has a read for some of the stored keys, even one outside the mix.
fn can_read_back(plan: &Plan) -> bool {
    let protocol = &plan.cluster.protocol;
    let has_read = |pool: KeyPool| {
        protocol.read_back_operation_index(pool).is_some()
            || protocol.any_key_reads(pool).next().is_some()
    };
    protocol.key_pools().any(|pool| plan.stores_in_pool(pool) && has_read(pool))
}

/// With a leader, only a local read shows a node's own value.
fn can_compare_nodes(plan: &Plan) -> bool {
    let protocol = &plan.cluster.protocol;
    if plan.cluster.nodes.len() < 2 {
        return false;
    }
    if !protocol.supports_leader_discovery() {
        return can_read_back(plan);
    }
    protocol.key_pools().any(|pool| {
        let has_counters = pool == KeyPool::Values && increments_counters(plan);
        let is_written = plan.stores_in_pool(pool) || has_counters;
        is_written && protocol.local_read_index(pool).is_some()
    })
}

fn can_check_linearizability(plan: &Plan) -> bool {
    let has_fresh_reads = plan.cluster.protocol.supports_leader_discovery()
        || plan.operations_in_mix().any(|op| op.linearizable);
    let has_unique_values = plan.keys.value_bytes >= MIN_UNIQUE_VALUE_BYTES;
    stores_and_reads(plan, KeyPool::Values) && has_fresh_reads && has_unique_values
}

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

/// A check with the default name of its kind. These names are also JUnit test names.
pub fn check_with_default_name(kind: CheckKind) -> Check {
    let name = match kind {
        CheckKind::LoadCompleted => "the load is complete",
        CheckKind::Requests => "requests succeed",
        CheckKind::Operations => "no operation always fails",
        CheckKind::Nodes => "no node always fails",
        CheckKind::Redirects => "requests reach their pages",
        CheckKind::ReadsReturnValues => "reads return values",
        CheckKind::WritesKept => "no acknowledged write is lost",
        CheckKind::NodesAgree => "nodes have the same values",
        CheckKind::RefusedWrites => "refused writes have no effect",
        CheckKind::ValuesMatch => "values are as written",
        CheckKind::ReadsAreFresh => "reads find the newest value",
        CheckKind::Counters => "counters add up",
        CheckKind::Linearizable => "keys are linearizable",
        CheckKind::EventsDelivered => "events are delivered",
        CheckKind::Login => "logins succeed",
        CheckKind::Revocation => "revoked clients are refused",
        CheckKind::Cleanup => "cleanup succeeds",
        CheckKind::BenchmarkNumbers => "the compared numbers vary",
        CheckKind::Command => "the command finishes",
        CheckKind::Bisection => "the commit is confirmed",
        // These are named after their text in the plan or on the command line.
        CheckKind::Fault
        | CheckKind::Flow
        | CheckKind::Threshold
        | CheckKind::CapacityLimit
        | CheckKind::BaselineRule
        | CheckKind::Comparison
        | CheckKind::Unknown => "",
    };
    Check::new(kind, name)
}
