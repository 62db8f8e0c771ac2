//! The records that a run has created, and whether it may delete them.

use std::cell::RefCell;
use std::collections::{BTreeMap, HashMap};
use std::rc::Rc;

use fwit_plan::protocol::{CleanupRule, KeyPool, KeySelection, Operation};
use fwit_quantities::sample::RequestOutcome;
use fwit_run_file::workload::RemainingReason;

use crate::request::write_effect::may_have_taken_effect;

/// After this many failed repetitions, no more are sent.
const MAX_FAILED_REPETITIONS: u32 = 10;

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

    pub fn record_write_end(
        &mut self,
        op: usize,
        operation: &Operation,
        key: &str,
        outcome: RequestOutcome,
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

    /// The number of writes of each kind.
    pub(crate) fn undeletable_writes(&self) -> &BTreeMap<UndeletableWrite, u64> {
        &self.other_writes
    }
}

/// A key of a named pool, with everything that later requests for it need.
#[derive(Debug)]
pub(crate) struct PoolItem {
    pub key: String,
    /// Its name in the history, if that is not `key`.
    pub tracked_key: Option<String>,
    pub id: ItemId,
    pub origin: ItemOrigin,
    /// Whether two creates have returned its ID while it existed.
    pub is_duplicate: bool,
    /// Whether the key came from a data file, whose cells no result may contain.
    pub is_cell: bool,
    pub version: String,
    /// Names and values.
    pub captured: Vec<(String, String)>,
    /// The data files and rows for its later requests.
    pub rows: Vec<(String, usize)>,
}

impl PoolItem {
    pub fn history_key(&self) -> &str {
        self.tracked_key.as_deref().unwrap_or(&self.key)
    }

    /// A server that counts may give a deleted record's number to somebody else's record.
    pub fn has_reusable_id(&self) -> bool {
        self.origin != ItemOrigin::Generated && self.id.text.parse::<u64>().is_ok()
    }
}

pub(crate) type SharedPoolItem = Rc<RefCell<PoolItem>>;

/// One bit for each column of the data files. Beyond 64, columns share their bits.
pub(crate) type ColumnSet = u64;

/// What distinguishes a record from all others.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct ItemId {
    pub pool: Option<u8>,
    /// The index of the identity that has created or listed it.
    pub owner: u32,
    /// The key, or the captured values by which a delete addresses the record.
    pub text: String,
    /// The other values of a pass by which a delete addresses it, such as a parent's ID.
    pub parents: Vec<String>,
    /// The data files and rows that were in the path or the headers when it was created.
    pub rows: Vec<(String, usize)>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ItemOrigin {
    /// A read has returned it. The plan asks for what the load does with it.
    Listed,
    /// Its ID has a name or a UUID that fwit generated.
    Generated,
    Returned {
        op: usize,
        has_status_201: bool,
        /// An upsert may match by a column that other rows leave empty.
        filled_columns: ColumnSet,
        /// The request has chosen the ID, with a cell or a number.
        is_supplied: bool,
        is_literal_or_cell: bool,
    },
}

/// Maximum number of keys that are remembered: about 200 MB if all have captured values.
const MAX_CREATED_KEYS: usize = 1_000_000;

/// This many refusals of a duplicate count as evidence. One refusal may have another cause.
pub(crate) const MIN_REFUSALS: u32 = 3;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Permission {
    Allowed,
    /// Another create will decide.
    Undecided,
    Denied,
}

/// What the responses to one create operation have shown.
#[derive(Debug, Default)]
struct CreateEvidence {
    first_id: String,
    successes: u64,
    has_distinct_ids: bool,
    has_status_201: bool,
    has_duplicate: bool,
    has_duplicate_with_201: bool,
    /// An equivalent second request has succeeded, or was refused after status 201.
    is_tested: bool,
    /// The columns that were not empty in such requests.
    tested_columns: ColumnSet,
    refusals: u32,
    failed_repetitions: u32,
}

#[derive(Debug)]
pub(crate) struct CreatedItem {
    pub item: SharedPoolItem,
    pub op: usize,
    pub node: u16,
    pub deletion: Deletion,
}

/// What the load's deletes of an item have done, short of deleting it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Deletion {
    None,
    NotFound,
    /// One is in flight, or had no clear response.
    Unknown,
}

impl CreatedItem {
    /// If so, the server may assign the ID again.
    fn may_be_deleted(&self) -> bool {
        self.deletion != Deletion::None
    }
}

/// The items that a run has created, with the evidence that they are new.
///
/// A create request may be an upsert, which returns an existing record. So its IDs count as new
/// only after a second request has shown that the server does not return the same ID again.
#[derive(Debug, Default)]
pub(crate) struct CreatedItems {
    /// Those that exist, if the plan deletes such items.
    items: HashMap<ItemId, CreatedItem>,
    evidence: BTreeMap<usize, CreateEvidence>,
    has_several_owners: bool,
    /// The operations whose repetition is in flight.
    repeating: Vec<usize>,
}

impl CreatedItems {
    /// Returns `false` if there are too many to remember it.
    pub fn try_insert(&mut self, op: usize, node: u16, item: &SharedPoolItem) -> bool {
        let id = item.borrow().id.clone();
        if let Some(known) = self.items.get(&id).filter(|known| !known.may_be_deleted()) {
            known.item.borrow_mut().is_duplicate = true;
            item.borrow_mut().is_duplicate = true;
        } else if self.items.len() < MAX_CREATED_KEYS {
            self.items
                .insert(id, CreatedItem { item: item.clone(), op, node, deletion: Deletion::None });
        } else {
            return false;
        }
        true
    }

    /// Forgets the items, but keeps the evidence, by which the cleanup decides about them.
    pub fn take_items(&mut self) -> impl Iterator<Item = CreatedItem> + use<> {
        std::mem::take(&mut self.items).into_values()
    }

    /// Sets the number of identities that create items.
    pub fn set_owner_count(&mut self, count: u32) {
        self.has_several_owners = count > 1;
    }

    pub fn begin_repetition(&mut self, op: usize) {
        self.repeating.push(op);
    }

    pub fn end_repetition(&mut self, op: usize) {
        self.repeating.retain(|other| *other != op);
    }

    pub fn is_repeating(&self, op: usize) -> bool {
        self.repeating.contains(&op)
    }

    pub fn has_repetition_in_flight(&self) -> bool {
        !self.repeating.is_empty()
    }

    pub fn record_delete_start(&mut self, id: &ItemId) {
        if let Some(known) = self.items.get_mut(id) {
            known.deletion = Deletion::Unknown;
        }
    }

    pub fn record_delete_end(&mut self, id: &ItemId, outcome: RequestOutcome) {
        let Some(known) = self.items.get_mut(id).filter(|known| known.may_be_deleted()) else {
            return;
        };
        match outcome {
            RequestOutcome::Ok => drop(self.items.remove(id)),
            RequestOutcome::NotFound => known.deletion = Deletion::NotFound,
            _ if may_have_taken_effect(outcome) => {}
            _ => known.deletion = Deletion::None,
        }
    }

    /// Whether the evidence shows that this run has created the item.
    pub fn permission_by_evidence(&self, item: &PoolItem) -> Permission {
        let (op, has_status_201, filled_columns) = match item.origin {
            ItemOrigin::Listed => return Permission::Denied,
            ItemOrigin::Generated => return Permission::Allowed,
            ItemOrigin::Returned { op, has_status_201, filled_columns, .. } => {
                (op, has_status_201, filled_columns)
            }
        };
        let Some(evidence) = self.evidence.get(&op) else { return Permission::Undecided };
        // An upsert may respond with 201 for new records, and with 200 for others.
        let may_have_existed = match has_status_201 {
            true => evidence.has_duplicate_with_201,
            false => evidence.has_duplicate || evidence.has_status_201,
        };
        // Some servers respond to a duplicate with 500.
        let relies_on_status = has_status_201
            && evidence.has_distinct_ids
            && evidence.failed_repetitions >= MIN_REFUSALS;
        let has_untested_column = filled_columns & !evidence.tested_columns != 0;
        if item.is_duplicate || may_have_existed {
            Permission::Denied
        } else if evidence.is_tested && !has_untested_column || relies_on_status {
            Permission::Allowed
        } else if evidence.failed_repetitions < MAX_FAILED_REPETITIONS {
            Permission::Undecided
        } else {
            Permission::Denied
        }
    }

    /// Whether the load may send an operation for an item.
    pub fn permission_in_load(&self, operation: &Operation, item: &PoolItem) -> Permission {
        let ItemOrigin::Returned { op, is_supplied: false, is_literal_or_cell, .. } = item.origin
        else {
            return Permission::Allowed;
        };
        if operation.is_delete() {
            return self.permission_by_evidence(item);
        }
        // An upsert has overwritten its record already. But an “ID” that never changes is probably
        // another value, such as a version, and addresses an unrelated record.
        let Some(evidence) = self.evidence.get(&op) else { return Permission::Allowed };
        let is_id_trusted =
            is_literal_or_cell || evidence.has_distinct_ids || evidence.refusals >= MIN_REFUSALS;
        if is_id_trusted || !operation.overwrites() {
            Permission::Allowed
        } else if evidence.successes < 2 {
            Permission::Undecided
        } else {
            Permission::Denied
        }
    }

    /// The operations with items about which another create would decide.
    pub fn undecided_operations(&self) -> Vec<usize> {
        let has_undecided_item = |op: &usize| {
            self.items.values().any(|known| {
                known.op == *op
                    && self.permission_by_evidence(&known.item.borrow()) == Permission::Undecided
            })
        };
        self.evidence.keys().copied().filter(has_undecided_item).collect()
    }

    /// Call it after the response's items were inserted.
    pub fn record_create(
        &mut self,
        op: usize,
        create: &CompletedCreate<'_>,
        items: &[SharedPoolItem],
    ) {
        let exists = |item: &SharedPoolItem| {
            self.items
                .get(&item.borrow().id)
                .is_some_and(|known| !known.may_be_deleted() && Rc::ptr_eq(&known.item, item))
        };
        let is_valid_repetition = create.repeats.is_some_and(exists);
        let needs_repetition = self.needs_repetition(create.operation);
        let evidence = self.evidence.entry(op).or_default();
        let is_equivalent = is_valid_repetition || evidence.successes > 0 && !needs_repetition;
        // An upsert may refuse a write that changes nothing, so a refusal alone proves no creation.
        let is_proving_refusal = create.is_refusal
            && (evidence.has_status_201 || create.operation.create.always_creates);
        if let Some(first) = items.first().map(|item| item.borrow()) {
            if evidence.successes == 0 {
                evidence.first_id.clone_from(&first.id.text);
            }
            let has_duplicate = !create.operation.create.always_creates
                && items.iter().any(|item| item.borrow().is_duplicate);
            let has_status_201 = create.status == 201 && !create.operation.create.always_creates;
            evidence.successes += 1;
            evidence.has_distinct_ids |= evidence.first_id != first.id.text;
            evidence.has_status_201 |= has_status_201;
            evidence.has_duplicate |= has_duplicate;
            evidence.has_duplicate_with_201 |= has_duplicate && has_status_201;
            evidence.is_tested |= is_equivalent;
        } else if is_equivalent && is_proving_refusal {
            evidence.refusals += 1;
            evidence.is_tested |= evidence.refusals >= MIN_REFUSALS;
        }
        let is_useful = is_equivalent && (!items.is_empty() || is_proving_refusal);
        if is_useful {
            evidence.tested_columns |= create.filled_columns;
        }
        evidence.failed_repetitions += u32::from(create.repeats.is_some() && !is_useful);
    }

    /// Whether only a request with the same values, from the same identity, can reveal an upsert.
    pub fn needs_repetition(&self, operation: &Operation) -> bool {
        let has_own_values = operation.create.has_supplied_values || self.has_several_owners;
        has_own_values && !operation.create.always_creates
    }
}

/// What a create request and its response show about upserts.
pub(crate) struct CompletedCreate<'a> {
    pub operation: &'a Operation,
    /// The item whose create it repeats.
    pub repeats: Option<&'a SharedPoolItem>,
    pub filled_columns: ColumnSet,
    pub status: u16,
    pub is_refusal: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct WithheldOperation {
    pub op: usize,
    /// The operation that provides its keys.
    pub provider: usize,
}

/// Counts the current load's requests that were not sent, because their items may not be new.
#[derive(Debug, Default)]
pub(crate) struct WithheldCounts(RefCell<BTreeMap<WithheldOperation, u64>>);

impl WithheldCounts {
    /// Counts a request of `op` that was not sent, because the items of `provider` may not be new.
    pub fn count(&self, op: usize, provider: usize) {
        *self.0.borrow_mut().entry(WithheldOperation { op, provider }).or_default() += 1;
    }

    pub fn clear(&self) {
        self.0.borrow_mut().clear();
    }

    /// One text for each count, in the order of the operations.
    pub fn describe_each(
        &self,
        describe: impl Fn(WithheldOperation, u64) -> String,
    ) -> Vec<String> {
        self.0.borrow().iter().map(|(withheld, count)| describe(*withheld, *count)).collect()
    }
}
