//! A client's items, by pool. An item that is lent out is in no pool.

use std::cell::RefCell;
use std::collections::{BTreeMap, VecDeque};

use fwit_stats::random::RandomStream;

use crate::workload::created_items::Permission;
use crate::workload::pool_item::SharedPoolItem;

/// How many of its newest items a client considers if it may not use the one that it has drawn.
const MAX_ALTERNATIVE_ITEMS: usize = 16;

/// The oldest item of a pool comes first.
#[derive(Debug)]
pub(super) struct ItemPools {
    item_rng: RefCell<RandomStream>,
    pools: RefCell<BTreeMap<u8, VecDeque<SharedPoolItem>>>,
}

impl ItemPools {
    pub(super) fn new(item_rng: RefCell<RandomStream>) -> ItemPools {
        ItemPools { item_rng, pools: RefCell::default() }
    }

    /// Takes a random item out of a pool, or else one of the newest that may be used. The error has
    /// the permission for the newest item, or `None` if the pool is empty.
    pub(super) fn lend_item(
        &self,
        pool: u8,
        permission_for: impl Fn(&SharedPoolItem) -> Permission,
    ) -> Result<SharedPoolItem, Option<Permission>> {
        let mut pools = self.pools.borrow_mut();
        let items = pools.entry(pool).or_default();
        let drawn = self.item_rng.borrow_mut().uniform_below(items.len() as u32) as usize;
        let newest = (0..items.len()).rev().take(MAX_ALTERNATIVE_ITEMS);
        let is_allowed =
            |index: &usize| items.get(*index).map(&permission_for) == Some(Permission::Allowed);
        let index = [drawn].into_iter().chain(newest).find(is_allowed);
        index.and_then(|index| items.remove(index)).ok_or_else(|| items.back().map(permission_for))
    }

    pub(super) fn has_key(&self, pool: u8, key: &str) -> bool {
        let pools = self.pools.borrow();
        pools.get(&pool).is_some_and(|items| items.iter().any(|item| item.borrow().key == key))
    }

    pub(super) fn add_item(&self, pool: u8, item: SharedPoolItem, capacity: u32) {
        let mut pools = self.pools.borrow_mut();
        let items = pools.entry(pool).or_default();
        if items.len() >= capacity as usize {
            items.pop_front();
        }
        items.push_back(item);
    }
}
