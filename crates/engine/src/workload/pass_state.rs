//! What one pass through a flow owns.
//!
//! Invariant: a pass holds an item only while it still has the values that identify it.

use std::cell::{Ref, RefCell};

use fwit_plan::protocol::Operation;

use super::pool_item::SharedPoolItem;

#[derive(Default)]
pub(crate) struct Pass {
    values: RefCell<Vec<(String, String)>>,
    unsent_unique_values: RefCell<Vec<String>>,
    rows: RefCell<Vec<(String, usize)>>,
    items: RefCell<Vec<PassItem>>,
}

struct PassItem {
    /// The operation that has returned it.
    op: usize,
    item: SharedPoolItem,
    /// Whether it was created only to detect an upsert.
    is_additional: bool,
}

impl Pass {
    /// Names and values, captured or fixed.
    pub(super) fn values(&self) -> Ref<'_, Vec<(String, String)>> {
        self.values.borrow()
    }

    /// Replaces values with the same names, and drops the items that those have identified.
    pub(super) fn add_values(&self, operations: &[Operation], new: &[(String, String)]) {
        let is_replaced = |name: &String| new.iter().any(|(other, _)| other == name);
        let mut items = self.items.borrow_mut();
        items.retain(|held| !operations[held.op].create.id_captures.iter().any(is_replaced));
        let update = |values: &mut Vec<(String, String)>| {
            values.retain(|(name, _)| !is_replaced(name));
            values.extend_from_slice(new);
        };
        update(&mut self.values.borrow_mut());
        // The cleanup may have to delete the items without the pass.
        for held in items.iter() {
            let item = &mut *held.item.borrow_mut();
            update(&mut item.captured);
            item.rows.clone_from(&self.rows.borrow());
        }
    }

    /// The UUIDs and long random texts in fixed values, until a write has sent them.
    pub(super) fn unsent_unique_values(&self) -> Ref<'_, Vec<String>> {
        self.unsent_unique_values.borrow()
    }

    pub(super) fn add_unique_values(&self, unsent: Vec<String>) {
        self.unsent_unique_values.borrow_mut().extend(unsent);
    }

    pub(super) fn forget_unique_values(&self, sent: &[String]) {
        self.unsent_unique_values.borrow_mut().retain(|value| !sent.contains(value));
    }

    /// The data files that it has used, and their rows.
    pub(super) fn rows(&self) -> Ref<'_, Vec<(String, usize)>> {
        self.rows.borrow()
    }

    /// The first row that it uses of a file stays its row.
    pub(super) fn keep_row(&self, file: &str, row: usize) {
        let mut rows = self.rows.borrow_mut();
        if rows.iter().all(|(known, _)| known != file) {
            rows.push((file.into(), row));
        }
    }

    /// The item that later steps address, of those that an operation has returned.
    pub(super) fn item_of(&self, op: usize) -> Option<SharedPoolItem> {
        let items = self.items.borrow();
        items.iter().find(|held| held.op == op && !held.is_additional).map(|held| held.item.clone())
    }

    /// Drops all earlier items of the operation, also the additional ones.
    pub(super) fn replace_items(&self, op: usize, item: Option<SharedPoolItem>) {
        let mut items = self.items.borrow_mut();
        items.retain(|held| held.op != op);
        items.extend(item.map(|item| PassItem { op, item, is_additional: false }));
    }

    /// Keeps items that were created only to detect an upsert.
    pub fn add_additional_items(&self, op: usize, items: Vec<SharedPoolItem>) {
        self.items.borrow_mut().extend(items.into_iter().map(|item| PassItem {
            op,
            item,
            is_additional: true,
        }));
    }

    pub(super) fn take_additional_items(&self, op: usize) -> Vec<SharedPoolItem> {
        let mut items = self.items.borrow_mut();
        let additional = items.extract_if(.., |held| held.op == op && held.is_additional);
        additional.map(|held| held.item).collect()
    }
}
