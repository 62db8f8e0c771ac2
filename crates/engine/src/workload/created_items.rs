//! The items of named pools: where each came from, and whether it may be updated or deleted.
//!
//! A create request may be an upsert, which returns an existing record. So its IDs count as new
//! only after a second request has shown that the server does not return the same ID again.

use std::cell::RefCell;
use std::collections::{BTreeMap, HashMap};
use std::rc::Rc;

use fwit_plan::protocol::Operation;
use fwit_quantities::sample::RequestOutcome;

use crate::consistency::history::may_have_taken_effect;

/// Maximum number of keys that are remembered: about 200 MB if all have captured values.
pub(super) const MAX_CREATED_KEYS: usize = 1_000_000;

/// This many refusals of a duplicate count as evidence. One refusal may have another cause.
pub(crate) const MIN_REFUSALS: u32 = 3;
/// After this many failed repetitions, no more are sent.
const MAX_FAILED_REPETITIONS: u32 = 10;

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

impl PoolItem {
    pub fn history_key(&self) -> &str {
        self.tracked_key.as_deref().unwrap_or(&self.key)
    }

    /// A server that counts may give a deleted record's number to somebody else's record.
    pub fn has_reusable_id(&self) -> bool {
        self.origin != ItemOrigin::Generated && self.id.text.parse::<u64>().is_ok()
    }
}

#[derive(Debug, Default)]
pub(crate) struct CreatedItems {
    /// Those that exist, if the plan deletes such items.
    pub items: HashMap<ItemId, CreatedItem>,
    evidence: BTreeMap<usize, CreateEvidence>,
    pub has_several_owners: bool,
    /// The operations whose repetition is in flight.
    pub repeating: Vec<usize>,
    /// The number of the current load's requests that were not sent, by their operation and the one
    /// that provides its keys.
    pub withheld: BTreeMap<(usize, usize), u64>,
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

    /// Counts a request of `op` that was not sent, because the items of `provider` may not be new.
    pub fn count_withheld(&mut self, op: usize, provider: usize) {
        *self.withheld.entry((op, provider)).or_default() += 1;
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

    /// Whether only a request with the same values, from the same identity, can reveal an upsert.
    pub fn needs_repetition(&self, operation: &Operation) -> bool {
        let has_own_values = operation.create.has_supplied_values || self.has_several_owners;
        has_own_values && !operation.create.always_creates
    }
}
