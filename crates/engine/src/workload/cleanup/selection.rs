//! Selects the created keys that may be deleted.

use fwit_plan::protocol::{CleanupRule, KeySelection};
use fwit_run_file::workload::{CleanupResult, RemainingData, RemainingReason};

use super::KeyToDelete;
use crate::environment::{Clock, Transport};
use crate::run_state::SharedRunState;
use crate::workload::created_items::{CreatedItem, Deletion, Permission};
use crate::workload::created_keys::{CreatedKey, CreatedKeys, UndeletableWrite};
use crate::workload::pool_item::{ItemOrigin, PoolItem};

impl<T: Transport, C: Clock> SharedRunState<T, C> {
    /// Adds everything else that the run has written to the result.
    pub(super) fn take_deletable_keys(&self, result: &mut CleanupResult) -> Vec<KeyToDelete> {
        let mut written = self.session.created.take();
        let mut keys = written.take_keys();
        let items = self.session.items.borrow_mut().take_items();
        if self.plan.cleanup {
            keys.extend(items.filter_map(|item| self.key_of_item(item)));
        }
        keys.sort_unstable_by(|a, b| (a.delete, &a.key).cmp(&(b.delete, &b.key)));

        let is_revoked =
            |key: &mut KeyToDelete| !self.owner_of(&key.key, key.created.item.as_ref()).is_usable();
        for key in keys.extract_if(.., is_revoked) {
            self.add_remaining_key(result, &key, RemainingReason::Revoked);
        }
        let mut deletable = Vec::new();
        for key in keys {
            match self.reason_to_keep(&key, &written) {
                Some(reason) => self.add_remaining_key(result, &key, reason),
                None => deletable.push(key),
            }
        }

        for (&UndeletableWrite { op, reason }, &count) in written.undeletable_writes() {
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
        written: &CreatedKeys,
    ) -> Option<RemainingReason> {
        if let Some(item) = &created.item {
            return self.reason_to_keep_item(&item.borrow(), created.must_exist);
        }
        if self.protocol.operations()[created.op].key != KeySelection::Counter {
            return None;
        }
        match written.counter_existed(key) {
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
