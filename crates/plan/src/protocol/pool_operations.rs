//! Chooses the operations with which fwit itself writes or reads the keys of a pool.

use super::Protocol;
use super::operation::{KeyPool, KeySelection, Operation};
use super::operation_kind::OperationKind;
use super::placeholder::TemplateVariable;

impl Protocol {
    /// The index of the operation that preloads the key space, and the pool of these keys. Without
    /// a write to any key, as in CouchDB, it is one that creates blobs.
    pub fn preload_operation(&self) -> Option<(usize, KeyPool)> {
        let find = |key: KeySelection| {
            let stores = |op: &Operation| {
                op.kind == OperationKind::Write
                    && op.key == key
                    && op.pass_names.is_empty()
                    && op.request.uses_variable(TemplateVariable::Key)
            };
            self.operations.iter().position(stores).zip(key.pool())
        };
        find(KeySelection::Any(KeyPool::Values))
            .or_else(|| find(KeySelection::Fresh(KeyPool::Blobs)))
    }

    /// The read that shows a node's own copy of a key.
    pub fn local_read_index(&self, pool: KeyPool) -> Option<usize> {
        self.operations.iter().zip(&self.file.operations).position(|(op, spec)| {
            spec.local && op.kind == OperationKind::Read && op.key == KeySelection::Known(pool)
        })
    }

    /// The index of the operation with which `verify` reads the keys of a pool after the load.
    pub fn read_back_operation_index(&self, pool: KeyPool) -> Option<usize> {
        self.operations.iter().position(|op| {
            op.kind == OperationKind::Read
                && op.key == KeySelection::Known(pool)
                && (op.sends_key() || op.named_pool().is_some())
                && op.pass_names.is_empty()
        })
    }

    /// The reads that may stand in for that operation, because they send a key of the pool.
    pub fn any_key_reads(&self, pool: KeyPool) -> impl Iterator<Item = usize> {
        let is_candidate = move |op: &Operation| {
            op.key == KeySelection::Any(pool)
                && op.read_key_pool().is_some()
                && op.sends_key()
                && op.pass_names.is_empty()
        };
        (0..self.operations.len()).filter(move |index| is_candidate(&self.operations[*index]))
    }
}
