//! Selects the keys and counters that are read back.

use fwit_plan::protocol::KeyPool;
use fwit_run_file::verification::{UncheckedCount, UncheckedReason};

use super::ReadBackItem;
use crate::consistency::history::CounterHistory;
use crate::consistency::results::ReadBackResult;
use crate::environment::{Clock, Transport};
use crate::run_state::SharedRunState;

impl<T: Transport, C: Clock> SharedRunState<T, C> {
    /// The records of a revoked client can't be read.
    pub(super) fn has_usable_owner(&self, (pool, key): (KeyPool, &str)) -> bool {
        let items = self.workload.written_items.borrow();
        self.owner_of(key, items.get(&(pool, key.into()))).is_usable()
    }

    /// The items to read back. Adds those that can't be checked to the result.
    pub(super) fn collect_read_back_items(&self, result: &mut ReadBackResult) -> Vec<ReadBackItem> {
        let history = self.recording.history.borrow();
        UncheckedCount::new(UncheckedReason::KeyLimit, history.untracked_writes)
            .merge_into(&mut result.unchecked);
        UncheckedCount::new(UncheckedReason::DuplicateId, history.duplicate_keys)
            .merge_into(&mut result.unchecked);
        let keys =
            history.ever_stored_keys().into_iter().map(|(pool, key)| ReadBackItem::Key(pool, key));
        let counters = history
            .incremented_counters()
            .into_iter()
            .map(|(key, c)| ReadBackItem::Counter(key, c));
        let unstored = history
            .deleted_or_rejected_keys()
            .into_iter()
            .map(|(p, key)| ReadBackItem::Unstored(p, key));
        let mut items: Vec<ReadBackItem> = keys.chain(counters).chain(unstored).collect();
        items.retain(|item| self.has_usable_owner(item.pool_and_key()));
        items.retain(|item| {
            let reason = match item {
                _ if self.read_back_operation(item.pool_and_key().0).is_none() => {
                    UncheckedReason::NoReadOperation
                }
                ReadBackItem::Counter(_, CounterHistory { before: None, .. }) => {
                    UncheckedReason::NotReadBefore
                }
                _ => return true,
            };
            result.add_unchecked(item, UncheckedCount::new(reason, 1));
            false
        });
        items
    }
}
