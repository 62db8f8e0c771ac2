//! Keys as results show them: without secrets or cells of data files.

use super::pool_item::PoolItem;
use crate::environment::{Clock, Transport};
use crate::run_state::SharedRunState;

impl<T: Transport, C: Clock> SharedRunState<T, C> {
    /// A verified key as results show it.
    pub fn label_for_key(&self, key: &str) -> String {
        let items = self.workload.written_items.borrow();
        let item = self.protocol.key_pools().find_map(|pool| items.get(&(pool, key.into())));
        item.map_or_else(|| key.into(), |item| self.label_for_item(&item.borrow()))
    }

    /// An item's key as results show it.
    pub(crate) fn label_for_item(&self, item: &PoolItem) -> String {
        if item.is_cell { "…".into() } else { self.session.mask(&item.key) }
    }
}
