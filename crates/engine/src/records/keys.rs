//! Remembers the keys that fwit has generated and written, and the writes that cleanup can't undo.

use std::collections::{BTreeMap, HashMap};

use fwit_plan::protocol::{CleanupRule, KeyPool, KeySelection, Operation};
use fwit_quantities::sample::RequestOutcome;
use fwit_run_file::workload::RemainingReason;

use super::{MAX_CREATED_KEYS, SharedPoolItem};
use crate::request::write_effect::may_have_taken_effect;

#[derive(Debug)]
pub(crate) struct CreatedKey {
    /// The operation that wrote it, and the node.
    pub op: usize,
    pub node: u16,
    pub item: Option<SharedPoolItem>,
    /// Writes that were not rejected.
    pub writes: u64,
    /// Writes that have not ended. After a stop, the server may still execute them.
    pub pending_writes: u64,
    /// It was created, and no delete can have removed it.
    pub must_exist: bool,
}

pub(crate) struct KeyToDelete {
    /// Index of the operation that deletes it.
    pub delete: usize,
    pub key: String,
    pub created: CreatedKey,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct UndeletableWrite {
    pub op: usize,
    pub reason: RemainingReason,
}

/// A key with one of fwit's own names is kept from the start of its first write until the load
/// deletes it, or all its writes were rejected.
#[derive(Debug, Default)]
pub(crate) struct CreatedKeys {
    /// By the operation that deletes them.
    keys: BTreeMap<usize, HashMap<String, CreatedKey>>,
    /// The number of writes whose data can't be deleted.
    other_writes: BTreeMap<UndeletableWrite, u64>,
    /// Whether each counter existed when it was first read.
    counters_existed: HashMap<String, bool>,
}

impl CreatedKeys {
    /// A key is recorded before its write is sent, because the response may never arrive.
    pub fn record_write_start(&mut self, op: usize, operation: &Operation, key: &str, node: u16) {
        match operation.cleanup {
            CleanupRule::DeleteWith(_) if operation.fills_pool => {
                self.count_write(op, RemainingReason::NoResponse);
            }
            CleanupRule::DeleteWith(delete) => {
                self.insert(
                    delete,
                    key,
                    CreatedKey {
                        op,
                        node,
                        item: None,
                        writes: 1,
                        pending_writes: 1,
                        must_exist: false,
                    },
                );
            }
            _ => {}
        }
    }

    /// A key that an interrupted run may have written.
    pub fn record_possible_key(&mut self, op: usize, delete: usize, key: &str, node: u16) {
        let created =
            CreatedKey { op, node, item: None, writes: 1, pending_writes: 0, must_exist: false };
        self.insert(delete, key, created);
    }

    pub fn record_write_end(
        &mut self,
        op: usize,
        operation: &Operation,
        key: &str,
        outcome: RequestOutcome,
        status: u16,
    ) {
        if let CleanupRule::DeleteWith(delete) = operation.cleanup
            && let Some(created) = self.keys.get_mut(&delete).and_then(|keys| keys.get_mut(key))
        {
            created.pending_writes = created.pending_writes.saturating_sub(1);
        }
        let is_ok = outcome == RequestOutcome::Ok;
        let may_exist = is_ok || may_have_taken_effect(outcome);
        match operation.cleanup {
            CleanupRule::DeleteWith(_) if may_have_taken_effect(outcome) => {}
            CleanupRule::DeleteWith(_) if operation.fills_pool => {
                self.other_writes
                    .entry(UndeletableWrite { op, reason: RemainingReason::NoResponse })
                    .and_modify(|count| *count = count.saturating_sub(1));
            }
            CleanupRule::DeleteWith(delete) if !is_ok => {
                let keys = self.keys.entry(delete).or_default();
                if let Some(created) = keys.get_mut(key) {
                    created.writes -= 1;
                    if created.writes == 0 {
                        keys.remove(key);
                    }
                }
            }
            CleanupRule::NumberedKeys if may_exist => {
                self.count_write(op, RemainingReason::MayBeRealRecord);
            }
            // A record below a captured ID may be deleted with its parent.
            CleanupRule::UnknownKeys if status == 201 && operation.pass_names.is_empty() => {
                self.count_write(op, RemainingReason::CreatedWithoutDelete);
            }
            CleanupRule::UnknownKeys if may_exist => {
                self.count_write(op, RemainingReason::UnknownKeys);
            }
            CleanupRule::NoDeleteOperation if may_exist && !is_ok && operation.fills_pool => {
                self.count_write(op, RemainingReason::NoResponse);
            }
            CleanupRule::NoDeleteOperation if may_exist => {
                self.count_write(op, RemainingReason::NoDeleteOperation);
            }
            _ => {}
        }
    }

    /// Forgets a key that the load has deleted. Clients share the keys of values, so another write
    /// of such a key may be in flight.
    pub fn record_deleted(&mut self, operations: &[Operation], op: usize, key: &str) {
        let selection = operations[op].key;
        if matches!(selection, KeySelection::Forget(KeyPool::Blobs)) {
            let same_pool = self.keys.iter_mut().filter(|(delete, _)| {
                operations.get(**delete).is_some_and(|delete| delete.key == selection)
            });
            same_pool.for_each(|(_, keys)| drop(keys.remove(key)));
        }
    }

    fn insert(&mut self, delete: usize, key: &str, created: CreatedKey) {
        let count: usize = self.keys.values().map(HashMap::len).sum();
        let keys = self.keys.entry(delete).or_default();
        match keys.get_mut(key) {
            Some(known) => {
                known.writes += 1;
                known.pending_writes += 1;
            }
            None if count < MAX_CREATED_KEYS => drop(keys.insert(key.into(), created)),
            None => self.count_write(created.op, RemainingReason::KeyLimit),
        }
    }

    pub fn count_write(&mut self, op: usize, reason: RemainingReason) {
        *self.other_writes.entry(UndeletableWrite { op, reason }).or_default() += 1;
    }

    /// Only the first read of a counter counts, because the run itself may have written it since.
    pub fn record_counter_read(&mut self, key: &str, exists: bool) {
        self.counters_existed.entry(key.into()).or_insert(exists);
    }

    /// Whether a counter existed when it was first read. `None` if it was never read.
    pub fn counter_existed(&self, key: &str) -> Option<bool> {
        self.counters_existed.get(key).copied()
    }

    /// Forgets the keys. Their order is arbitrary.
    pub(crate) fn take_keys(&mut self) -> Vec<KeyToDelete> {
        let mut all = Vec::new();
        for (delete, keys) in std::mem::take(&mut self.keys) {
            all.extend(keys.into_iter().map(|(key, created)| KeyToDelete { delete, key, created }));
        }
        all
    }

    /// The number of keys for each delete, with the first of the operations that have written them.
    pub(crate) fn key_counts(&self) -> impl Iterator<Item = (usize, u64)> {
        self.keys
            .values()
            .filter_map(|keys| Some((keys.values().map(|key| key.op).min()?, keys.len() as u64)))
    }

    /// Forgets the writes of some operations, and returns the number of each kind.
    pub(crate) fn take_undeletable_writes(
        &mut self,
        is_taken: impl Fn(usize) -> bool,
    ) -> Vec<(UndeletableWrite, u64)> {
        self.other_writes.extract_if(.., |write, _| is_taken(write.op)).collect()
    }

    /// The number of writes of each kind.
    pub(crate) fn undeletable_writes(&self) -> &BTreeMap<UndeletableWrite, u64> {
        &self.other_writes
    }
}
