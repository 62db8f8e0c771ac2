//! The items that a run has created, with the evidence that they are new.
//!
//! A create request may be an upsert, which returns an existing record. So its IDs count as new
//! only after a second request has shown that the server does not return the same ID again.

mod evidence;
mod permission;

use std::collections::{BTreeMap, HashMap};

use fwit_quantities::sample::RequestOutcome;

pub(crate) use self::evidence::CompletedCreate;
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
}
