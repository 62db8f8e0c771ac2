//! Finds what a plan sends, and what it leaves behind.

use fwit_plan::plan::Plan;
use fwit_plan::protocol::{CleanupRule, HttpMethod, Operation};

/// Those of the load, and the one that preloads keys.
pub(super) fn sent_operations(plan: &Plan) -> Vec<&Operation> {
    let protocol = &plan.cluster.protocol;
    let mut operations = Vec::from_iter(plan.operations_in_mix());
    if let Some((index, _)) = protocol.preload_operation().filter(|_| plan.keys.preload) {
        operations.push(&protocol.operations()[index]);
    }
    operations
}

/// What becomes of the records that a load creates.
pub(super) enum CreatedRecords {
    None,
    Kept,
    PartlyDeleted,
    Deleted,
}

impl CreatedRecords {
    pub fn find(plan: &Plan, operations: &[&Operation]) -> CreatedRecords {
        let writers = Vec::from_iter(
            operations.iter().filter(|op| op.cleanup != CleanupRule::CreatesNothing),
        );
        let deleted =
            writers.iter().filter(|writer| deleting_operation(plan, writer).is_some()).count();
        if writers.is_empty() {
            CreatedRecords::None
        } else if deleted == 0 {
            CreatedRecords::Kept
        } else if deleted < writers.len() {
            CreatedRecords::PartlyDeleted
        } else {
            CreatedRecords::Deleted
        }
    }
}

/// The index of the operation with which the plan's cleanup deletes what `writer` creates.
fn deleting_operation(plan: &Plan, writer: &Operation) -> Option<usize> {
    match writer.cleanup {
        CleanupRule::DeleteWith(index) if plan.cleanup => Some(index),
        _ => None,
    }
}

/// Those of the load, of the cleanup, and of reading keys back.
pub(super) fn sent_methods(plan: &Plan, operations: &[&Operation]) -> Vec<HttpMethod> {
    let protocol = &plan.cluster.protocol;
    let mut indexes = Vec::new();
    for operation in operations {
        indexes.extend(protocol.operations().iter().position(|known| known.name == operation.name));
        indexes.extend(deleting_operation(plan, operation));
        let pool = operation.written_key_pool().filter(|_| plan.verify);
        indexes.extend(pool.and_then(|pool| protocol.read_back_operation_index(pool)));
    }
    let specs = &protocol.source_file().operations;
    let is_sent =
        |method: &HttpMethod| indexes.iter().any(|index| specs[*index].request.method == *method);
    HttpMethod::ALL.into_iter().filter(is_sent).collect()
}
