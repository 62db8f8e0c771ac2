//! Selects the created keys that may be deleted.

use std::collections::HashMap;

use fwit_plan::protocol::{CleanupRule, KeySelection};
use fwit_run_file::workload::{CleanupResult, RemainingData, RemainingReason};

use super::KeyToDelete;
use crate::environment::{Clock, Transport};
use crate::run_state::SharedRunState;
use crate::workload::created_items::{CreatedItem, Deletion, Permission};
use crate::workload::created_keys::{CreatedKey, CreatedKeys};
use crate::workload::pool_item::{ItemOrigin, PoolItem};

impl<T: Transport, C: Clock> SharedRunState<T, C> {
    /// Adds everything else that the run has written to the result.
    pub(super) fn take_deletable_keys(&self, result: &mut CleanupResult) -> Vec<KeyToDelete> {
        let CreatedKeys { keys: keys_by_delete, other_writes, counters_existed } =
            self.session.created.take();
        let mut keys: Vec<KeyToDelete> = Vec::new();
        for (delete, of_delete) in keys_by_delete {
            keys.extend(of_delete.into_iter().map(|(key, created)| KeyToDelete {
                delete,
                key,
                created,
            }));
        }
        let items = std::mem::take(&mut self.session.items.borrow_mut().items);
        if self.plan.cleanup {
            keys.extend(items.into_values().filter_map(|item| self.key_of_item(item)));
        }
        keys.sort_unstable_by(|a, b| (a.delete, &a.key).cmp(&(b.delete, &b.key)));

        let is_revoked =
            |key: &mut KeyToDelete| !self.owner_of(&key.key, key.created.item.as_ref()).is_usable();
        for key in keys.extract_if(.., is_revoked) {
            self.add_remaining_key(result, &key, RemainingReason::Revoked);
        }
        let mut deletable = Vec::new();
        for key in keys {
            match self.reason_to_keep(&key, &counters_existed) {
                Some(reason) => self.add_remaining_key(result, &key, reason),
                None => deletable.push(key),
            }
        }

        for ((op, reason), count) in other_writes {
            let op = self.protocol.operations()[op].name.clone();
            result.add_remaining(RemainingData { op, reason, count, examples: Vec::new() });
        }
        deletable
    }

    /// `None` if no operation deletes it.
    fn key_of_item(&self, item: CreatedItem) -> Option<KeyToDelete> {
        let CreatedItem { item, op, node, deletion } = item;
        let CleanupRule::DeleteWith(delete) = self.protocol.operations()[op].cleanup else {
            return None;
        };
        let key = item.borrow().key.clone();
        let must_exist = deletion != Deletion::Unknown;
        let created =
            CreatedKey { op, node, item: Some(item), writes: 1, pending_writes: 0, must_exist };
        Some(KeyToDelete { delete, key, created })
    }

    /// Why deleting a key could destroy data that this run has not created.
    fn reason_to_keep(
        &self,
        KeyToDelete { key, created, .. }: &KeyToDelete,
        counters_existed: &HashMap<String, bool>,
    ) -> Option<RemainingReason> {
        if let Some(item) = &created.item {
            return self.reason_to_keep_item(&item.borrow(), created.must_exist);
        }
        if self.protocol.operations()[created.op].key != KeySelection::Counter {
            return None;
        }
        match counters_existed.get(key) {
            Some(false) => None,
            Some(true) => Some(RemainingReason::ExistedBefore),
            None => Some(RemainingReason::NotProvenNew),
        }
    }

    fn reason_to_keep_item(&self, item: &PoolItem, must_exist: bool) -> Option<RemainingReason> {
        if matches!(item.origin, ItemOrigin::Returned { is_literal_or_cell: true, .. }) {
            Some(RemainingReason::MayBeRealRecord)
        } else if !must_exist && item.has_reusable_id() {
            Some(RemainingReason::DeleteUnconfirmed)
        } else if self.session.items.borrow().permission_by_evidence(item) != Permission::Allowed {
            Some(RemainingReason::NotProvenNew)
        } else {
            None
        }
    }
}
