//! The items that a run has created, with the evidence that they are new.
//!
//! A create request may be an upsert, which returns an existing record. So its IDs count as new
//! only after a second request has shown that the server does not return the same ID again.

mod permission;

use std::collections::{BTreeMap, HashMap};
use std::rc::Rc;

use fwit_plan::protocol::Operation;
use fwit_quantities::sample::RequestOutcome;

use super::pool_item::{ColumnSet, ItemId, SharedPoolItem};
use crate::request::write_effect::may_have_taken_effect;

/// Maximum number of keys that are remembered: about 200 MB if all have captured values.
pub(super) const MAX_CREATED_KEYS: usize = 1_000_000;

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

#[derive(Debug, Default)]
pub(crate) struct CreatedItems {
    /// Those that exist, if the plan deletes such items.
    pub items: HashMap<ItemId, CreatedItem>,
    evidence: BTreeMap<usize, CreateEvidence>,
    pub has_several_owners: bool,
    /// The operations whose repetition is in flight.
    repeating: Vec<usize>,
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

    /// Whether only a request with the same values, from the same identity, can reveal an upsert.
    pub fn needs_repetition(&self, operation: &Operation) -> bool {
        let has_own_values = operation.create.has_supplied_values || self.has_several_owners;
        has_own_values && !operation.create.always_creates
    }
}
