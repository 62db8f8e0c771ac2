//! Keys as results show them: without secrets or cells of data files.

use super::pool_item::{PoolItem, SharedPoolItem};
use crate::environment::{Clock, Transport};
use crate::run_state::SharedRunState;

impl<T: Transport, C: Clock> SharedRunState<T, C> {
    /// A verified key as results show it.
    pub fn label_for_key(&self, key: &str) -> String {
        let item = self.find_written_item(key);
        item.map_or_else(|| key.into(), |item| self.label_for_item(&item.borrow()))
    }

    /// Whose record a verified key is: `client 3`, or `row 2 of “users”`. `None` if all clients
    /// share their records. `op` is an operation that reads it.
    pub fn label_for_owner(&self, key: &str, op: u8) -> Option<String> {
        let item = self.find_written_item(key);
        let inputs = &self.session.inputs;
        let owner = self.owner_of(key, item.as_ref());
        if self.key_owners().are_several() {
            return Some(format!("client {}", inputs.client_in_whole_run(owner.index())));
        }
        let rows = match item {
            Some(item) => item.borrow().id.rows.clone(),
            None => {
                let values = self.unmeasured_values(owner, None);
                values.select_rows_of_key(self.protocol.operations().get(usize::from(op))?, key);
                values.rows.take()
            }
        };
        let (file, row) = rows.first()?;
        let row = inputs.file(file)?.table.as_ref()?.row_in_file(*row);
        Some(format!("row {} of “{file}”", row + 1))
    }

    fn find_written_item(&self, key: &str) -> Option<SharedPoolItem> {
        let items = self.workload.written_items.borrow();
        self.protocol.key_pools().find_map(|pool| items.get(&(pool, key.into()))).cloned()
    }

    /// An item's key as results show it.
    pub(crate) fn label_for_item(&self, item: &PoolItem) -> String {
        if item.is_cell { "…".into() } else { self.session.mask(&item.key) }
    }
}
