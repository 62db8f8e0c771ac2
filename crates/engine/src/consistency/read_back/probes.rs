//! Reads some written keys one by one, to learn what the load has not shown: where responses have
//! the value, and which reads return it.

use fwit_plan::protocol::KeyPool;

use super::KeyReadResult;
use crate::consistency::register::{ObservedValue, ReadVerdict};
use crate::environment::{Clock, Transport};
use crate::run_state::SharedRunState;

/// How many responses are read to find out where the value is located in them.
const MAX_LOCATION_PROBES: usize = 8;

impl<T: Transport, C: Clock> SharedRunState<T, C> {
    pub(super) async fn probe_reads(&self, node: u16) {
        for pool in self.protocol.key_pools() {
            let candidates = match self.protocol.read_back_operation_index(pool) {
                Some(op) => vec![op],
                None => self.protocol.any_key_reads(pool).collect(),
            };
            for op in candidates {
                self.probe_read_operation(op, node, pool).await;
            }
        }
    }

    async fn probe_read_operation(&self, op: usize, node: u16, pool: KeyPool) {
        for key in self.keys_to_probe(pool) {
            if self.knows_how_to_read_back(pool) {
                return;
            }
            let Ok(KeyReadResult { found, .. }) = self.read_key_with(op, node, pool, &key).await
            else {
                return;
            };
            let mut history = self.recording.history.borrow_mut();
            if matches!(found, ObservedValue::Value(_))
                && history.classify_final_value(pool, &key, found) == ReadVerdict::Allowed
            {
                history.proven_reads.insert(op);
            }
        }
    }

    fn knows_how_to_read_back(&self, pool: KeyPool) -> bool {
        let Some(op) = self.protocol.read_back_operation_index(pool) else {
            return self.read_back_operation(pool).is_some();
        };
        pool != KeyPool::Values
            || !self.must_discover_value_location(op)
            || self.recording.history.borrow().value_locations.has_location(op)
    }

    /// Keys whose last value is known.
    fn keys_to_probe(&self, pool: KeyPool) -> Vec<String> {
        let history = self.recording.history.borrow();
        let known =
            history.value_locations.known_keys().filter(|_| pool == KeyPool::Values).cloned();
        let stored = std::iter::once_with(|| history.ever_stored_keys()).flatten();
        let stored = stored.filter_map(|(of, key)| (of == pool).then_some(key));
        known
            .chain(stored)
            .filter(|key| self.has_usable_owner((pool, key)))
            .take(MAX_LOCATION_PROBES)
            .collect()
    }
}
