//! Converts the results of a run's correctness checks into the run file's form.

use fwit_engine::consistency::linearizability::TimedOperation;
use fwit_engine::consistency::results::ReadBackResult;
use fwit_engine::environment::{Clock, Transport};
use fwit_engine::live_run::LiveRun;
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
    let history = run.shared.recording.history.borrow();
    let read_back = run.read_back.borrow();
    let interrupted;
    let found = match read_back.as_ref() {
        Some(found) => found,
        None if ended == RunEndReason::Recovered && history.is_enabled() => {
            let (keys, counters) = history.stored_key_and_counter_counts();
            let unchecked = |count| match count {
                0 => Vec::new(),
                count => {
                    vec![UncheckedCount {
                        reason: UncheckedReason::Stopped,
                        description: INTERRUPTED_REASON.into(),
                        count,
                    }]
                }
            };
            interrupted = ReadBackResult {
                unchecked: unchecked(keys),
                counters_unchecked: unchecked(counters),
                ..ReadBackResult::default()
            };
            &interrupted
        }
        None => return None,
    };
    let topology = run.shared.routing.topology.borrow();
    let operations = run.shared.protocol.operations();
    let op_name = |op: u8| {
        operations.get(usize::from(op)).map_or_else(|| format!("#{op}"), |o| o.name.clone())
    };
    let node_name = |node: u16| {
        let entry = topology.nodes.get(usize::from(node));
        entry.map_or_else(|| format!("#{node}"), |n| n.name.clone())
    };
    let findings = history.findings.as_slice();
    let mut examples: Vec<String> = findings
        .iter()
        .filter(|f| f.violation == ViolationKind::Missing)
        .map(|f| run.shared.label_for_key(&f.key))
        .collect();
    examples.sort_unstable();
    let protocol = &run.shared.protocol;
    let mut readers = protocol.key_pools().filter_map(|pool| {
        let is_written =
            run.shared.plan.stores_in_pool(pool) && protocol.has_comparable_values(pool);
        run.shared.read_back_operation(pool).filter(|_| is_written)
    });
    let start = run.shared.recording.windows.get().start;
    let mean = |sum: u64, count: u64| if count == 0 { 0.0 } else { sum as f64 / count as f64 };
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
        has_value_location: readers.any(|op| protocol.response_has_value(op)),
        compared_across_nodes: found.compared_across_nodes,
        unchecked: found.unchecked.iter().map(|u| u.count).sum(),
        reasons: found.unchecked.clone(),
        examples,
        counters: CounterVerification {
            right: found.counters_right,
            low: found.counters_low,
            high: found.counters_high,
            lost: found.increments_lost,
            extra: found.increments_extra,
            unchecked: found.counters_unchecked.clone(),
        },
        reads: history
            .reads_by_operation_and_node()
            .map(|((op, node), r)| ReadVerification {
                op: op_name(op),
                node: node_name(node),
                checked: r.checked,
                stale: r.stale,
                broken: r.stale_violations,
                foreign: r.foreign,
                refused: r.rejected,
                unchecked: r.not_checked,
                stale_foreign: r.stale_foreign,
                stale_mean_us: round_to_three_decimals(mean(r.stale_sum_us, r.stale)),
                stale_max_us: r.stale_max_us,
            })
            .collect(),
        findings: findings
            .iter()
            .map(|f| VerificationFinding {
                kind: f.violation,
                key: run.shared.label_for_key(&f.key),
                op: op_name(f.op),
                node: node_name(f.node),
                client: f.client,
                at_us: f.at_us,
                stale_us: f.stale_us,
                message: f.description.clone(),
                acknowledged: f.acknowledged.map(|write| AcknowledgedWrite {
                    op: op_name(write.op),
                    node: node_name(write.node),
                    at_us: write.at.since(start).0,
                }),
                is_allowed: f.is_allowed,
            })
            .collect(),
        linearizable: linearizability_result(run, &op_name, &node_name),
    })
}

fn linearizability_result<T: Transport, C: Clock>(
    run: &LiveRun<T, C>,
    op_name: &impl Fn(u8) -> String,
    node_name: &impl Fn(u16) -> String,
) -> Option<LinearizabilityResult> {
    let history = run.shared.recording.history.borrow();
    let orders = &history.linearizability;
    if orders.checked == 0 {
        return None;
    }
    let not_checked = if run.shared.plan.keys.value_bytes < MIN_UNIQUE_VALUE_BYTES {
        Some(format!("values of fewer than {MIN_UNIQUE_VALUE_BYTES} bytes repeat"))
    } else if history.findings.has_applied_rejected_write() {
        Some("refused writes took effect".to_string())
    } else if orders.reads_of_own_values == 0 {
        Some("no read returned a value of this run that could be compared".to_string())
    } else if orders.linearizable_reads == 0 {
        Some("no read promised the newest value: no response came from a known leader".to_string())
    } else {
        None
    };
    let start = run.shared.recording.windows.get().start;
    let operation = |(value, event): &(usize, TimedOperation)| HistoryOperation {
        op: op_name(event.op),
        writes: event.is_write,
        value: if *value == 0 { "A" } else { "B" }.to_string(),
        client: event.client,
        node: node_name(event.node),
        began_us: event.began.since(start).0,
        ended_us: event.ended_at().map(|ended| ended.since(start).0),
    };
    let is_checked = not_checked.is_none();
    let contradictions =
        orders.violations().iter().filter(|_| is_checked).map(|c| NonLinearizableHistory {
            key: run.shared.label_for_key(&c.key),
            operations: c.events.iter().map(operation).collect(),
        });
    Some(LinearizabilityResult {
        keys: orders.key_count(),
        operations: orders.checked,
        not_checked,
        broken: if is_checked { orders.violating_key_count() } else { 0 },
        forgotten: orders.forgotten,
        contradictions: contradictions.collect(),
    })
}
