//! Converts the result of the linearizability check into the run file's form.

use fwit_engine::consistency::history::OperationHistory;
use fwit_engine::consistency::linearizability::TimedOperation;
use fwit_engine::environment::{Clock, Transport};
use fwit_engine::run_state::SharedRunState;
use fwit_plan::plan::MIN_UNIQUE_VALUE_BYTES;
use fwit_run_file::verification::{
    HistoryOperation, LinearizabilityResult, NonLinearizableHistory,
};

use super::{node_name, operation_name};

pub(super) fn linearizability_result<T: Transport, C: Clock>(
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
            key: shared.label_for_key(&c.key),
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
    } else if checker.reads_of_own_values == 0 {
        Some("no read returned a value of this run that could be compared".to_string())
    } else if checker.linearizable_reads == 0 {
        Some("no read promised the newest value: no response came from a known leader".to_string())
    } else {
        None
    }
}
