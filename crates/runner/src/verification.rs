//! Converts the results of a run's correctness checks into the run file's form.

use fwit_engine::consistency::history::OperationHistory;
use fwit_engine::consistency::key_reader::KeyReader;
use fwit_engine::consistency::linearizability::TimedOperation;
use fwit_engine::consistency::results::{ConsistencyFinding, ReadBackResult, ReadCheckCounts};
use fwit_engine::environment::{Clock, Transport};
use fwit_engine::live_run::LiveRun;
use fwit_engine::run_state::SharedRunState;
use fwit_engine::workload::labels::ResultLabels;
use fwit_plan::plan::MIN_UNIQUE_VALUE_BYTES;
use fwit_run_file::histogram_codec::round_to_three_decimals;
use fwit_run_file::timeline::RunEndReason;
use fwit_run_file::verification::{
    AcknowledgedWrite, CounterVerification, HistoryOperation, LinearizabilityResult,
    NonLinearizableHistory, ReadVerification, UncheckedCount, UncheckedReason, VerificationFinding,
    VerificationResult, ViolationKind,
};

/// Why the keys of an interrupted run are not checked.
const INTERRUPTED_REASON: &str = "not read back: the run was cut off";

/// The results of a run's correctness checks; `None` if the plan requests none or they are not
/// finished. For an interrupted run, the results of its reads until then.
pub(crate) fn collect_verification<T: Transport, C: Clock>(
    run: &LiveRun<T, C>,
    ended: RunEndReason,
) -> Option<VerificationResult> {
    let shared = &*run.shared;
    let history = shared.recording.history.borrow();
    let found = match run.read_back_result() {
        Some(found) => found,
        None if ended == RunEndReason::Recovered && history.is_enabled() => {
            interrupted_read_back(&history)
        }
        None => return None,
    };
    let findings = history.findings.as_slice();
    let reads = history.reads_by_operation_and_node();
    Some(VerificationResult {
        present: found.present,
        late: found.late,
        missing: found.missing,
        outdated: found.outdated,
        foreign: found.foreign,
        refused: found.rejected,
        differs: found.differs,
        replicas: found.replicas.clone(),
        not_compared: found.not_compared,
        values_compared: Some(found.values_compared + history.values_compared),
        has_value_location: has_value_location(shared),
        compared_across_nodes: found.compared_across_nodes,
        unchecked: found.unchecked.iter().map(|u| u.count).sum(),
        reasons: found.unchecked.clone(),
        examples: missing_keys(shared, findings),
        counters: CounterVerification {
            right: found.counters_right,
            low: found.counters_low,
            high: found.counters_high,
            lost: found.increments_lost,
            extra: found.increments_extra,
            unchecked: found.counters_unchecked.clone(),
        },
        reads: reads
            .map(|((op, node), counts)| to_read_verification(shared, op, node, &counts))
            .collect(),
        findings: findings.iter().map(|finding| to_file_finding(shared, finding)).collect(),
        linearizable: linearizability_result(shared, &history),
    })
}

/// A read-back that has checked nothing.
fn interrupted_read_back(history: &OperationHistory) -> ReadBackResult {
    let unchecked = |count| match count {
        0 => Vec::new(),
        count => vec![UncheckedCount {
            reason: UncheckedReason::Stopped,
            description: INTERRUPTED_REASON.into(),
            count,
        }],
    };

    ReadBackResult {
        unchecked: unchecked(history.stored_key_count()),
        counters_unchecked: unchecked(history.incremented_counter_count()),
        ..ReadBackResult::default()
    }
}

/// Whether the protocol says where a read returns the value, for any pool that the run writes.
fn has_value_location<T: Transport, C: Clock>(shared: &SharedRunState<T, C>) -> bool {
    let protocol = &shared.protocol;
    protocol.key_pools().any(|pool| {
        shared.plan.stores_in_pool(pool)
            && protocol.has_comparable_values(pool)
            && KeyReader::new(shared)
                .read_back_operation(pool)
                .is_some_and(|op| protocol.response_has_value(op))
    })
}

fn missing_keys<T: Transport, C: Clock>(
    shared: &SharedRunState<T, C>,
    findings: &[ConsistencyFinding],
) -> Vec<String> {
    let missing = findings.iter().filter(|finding| finding.violation == ViolationKind::Missing);
    let mut keys: Vec<String> =
        missing.map(|finding| ResultLabels::new(shared).label_for_key(&finding.key)).collect();
    keys.sort_unstable();
    keys
}

fn to_read_verification<T, C>(
    shared: &SharedRunState<T, C>,
    op: u8,
    node: u16,
    counts: &ReadCheckCounts,
) -> ReadVerification {
    let stale_mean_us = match counts.stale {
        0 => 0.0,
        stale => counts.stale_sum_us as f64 / stale as f64,
    };
    ReadVerification {
        op: operation_name(shared, op),
        node: node_name(shared, node),
        checked: counts.checked,
        stale: counts.stale,
        broken: counts.stale_violations,
        foreign: counts.foreign,
        refused: counts.rejected,
        unchecked: counts.not_checked,
        stale_foreign: counts.stale_foreign,
        stale_mean_us: round_to_three_decimals(stale_mean_us),
        stale_max_us: counts.stale_max_us,
    }
}

fn to_file_finding<T: Transport, C: Clock>(
    shared: &SharedRunState<T, C>,
    finding: &ConsistencyFinding,
) -> VerificationFinding {
    let start = shared.recording.windows.get().start;
    let mut message = finding.description.clone();
    if let Some(owner) = ResultLabels::new(shared).label_for_owner(&finding.key, finding.op) {
        message += &format!("; it belongs to {owner}");
    }
    VerificationFinding {
        kind: finding.violation,
        key: ResultLabels::new(shared).label_for_key(&finding.key),
        op: operation_name(shared, finding.op),
        node: node_name(shared, finding.node),
        client: finding.client,
        at_us: finding.at_us,
        stale_us: finding.stale_us,
        message,
        acknowledged: finding.acknowledged.map(|write| AcknowledgedWrite {
            op: operation_name(shared, write.op),
            node: node_name(shared, write.node),
            at_us: write.at.since(start).0,
        }),
        is_allowed: finding.is_allowed,
    }
}

fn operation_name<T, C>(shared: &SharedRunState<T, C>, op: u8) -> String {
    let operation = shared.protocol.operations().get(usize::from(op));
    operation.map_or_else(|| format!("#{op}"), |operation| operation.name.clone())
}

fn node_name<T, C>(shared: &SharedRunState<T, C>, node: u16) -> String {
    let topology = shared.routing.topology.borrow();
    let entry = topology.nodes.get(usize::from(node));
    entry.map_or_else(|| format!("#{node}"), |entry| entry.name.clone())
}

/// Converts the result of the linearizability check into the run file's form.
fn linearizability_result<T: Transport, C: Clock>(
    shared: &SharedRunState<T, C>,
    history: &OperationHistory,
) -> Option<LinearizabilityResult> {
    let checker = &history.linearizability;
    if checker.checked == 0 {
        return None;
    }
    let not_checked = reason_not_to_check_linearizability(history, shared.plan.keys.value_bytes);
    let start = shared.recording.windows.get().start;
    let operation = |(value, event): &(usize, TimedOperation)| HistoryOperation {
        op: operation_name(shared, event.op),
        writes: event.is_write,
        value: if *value == 0 { "A" } else { "B" }.to_string(),
        client: event.client,
        node: node_name(shared, event.node),
        began_us: event.began.since(start).0,
        ended_us: event.ended_at().map(|ended| ended.since(start).0),
    };
    let is_checked = not_checked.is_none();
    let contradictions =
        checker.violations().iter().filter(|_| is_checked).map(|c| NonLinearizableHistory {
            key: ResultLabels::new(shared).label_for_key(&c.key),
            operations: c.events.iter().map(operation).collect(),
        });
    Some(LinearizabilityResult {
        keys: checker.key_count(),
        operations: checker.checked,
        not_checked,
        broken: if is_checked { checker.violating_key_count() } else { 0 },
        forgotten: checker.forgotten,
        contradictions: contradictions.collect(),
    })
}

fn reason_not_to_check_linearizability(
    history: &OperationHistory,
    value_bytes: u32,
) -> Option<String> {
    let checker = &history.linearizability;
    if value_bytes < MIN_UNIQUE_VALUE_BYTES {
        Some(format!("values of fewer than {MIN_UNIQUE_VALUE_BYTES} bytes repeat"))
    } else if history.findings.has_applied_rejected_write() {
        Some("refused writes took effect".to_string())
    } else if history.has_withdrawn_role {
        Some("reads were taken for the leader's, but their address leads to several members".into())
    } else if checker.reads_of_own_values == 0 {
        Some("no read returned a value of this run that could be compared".to_string())
    } else if checker.linearizable_reads == 0 {
        Some("no read promised the newest value: none was sent to a known leader".to_string())
    } else {
        None
    }
}
