//! What one pass through a flow owns.

use std::cell::RefCell;

use super::pool_item::SharedPoolItem;

#[derive(Default)]
pub(crate) struct Pass {
    /// Names and values, captured or fixed.
    pub values: RefCell<Vec<(String, String)>>,
    /// The UUIDs and long random texts in fixed values, until a write has sent them.
    pub unsent_unique_values: RefCell<Vec<String>>,
    /// The data files that it has used, and their rows.
    pub rows: RefCell<Vec<(String, usize)>>,
    pub(super) items: RefCell<Vec<PassItem>>,
}

pub(super) struct PassItem {
    /// The operation that has returned it.
    pub(super) op: usize,
    pub(super) item: SharedPoolItem,
    /// Whether it was created only to detect an upsert.
    pub(super) is_additional: bool,
}
