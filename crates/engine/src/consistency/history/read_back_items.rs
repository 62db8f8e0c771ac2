//! What the read-back needs to know about the writes of the load.

use fwit_plan::protocol::KeyPool;
use fwit_quantities::units::Micros;

use super::{CounterHistory, OperationHistory};
use crate::consistency::register::{
    KeyWriteHistory, ObservedValue, ReadVerdict, WriteAcknowledgement,
};

/// Maximum number of keys that are read back although no value was stored in them.
const MAX_UNSTORED_KEYS: usize = 1_000;

impl OperationHistory {
    /// The keys in which a value was stored. It may have been deleted later.
    pub(crate) fn ever_stored_keys(&self) -> Vec<(KeyPool, String)> {
        let stored =
            self.iter_key_histories().filter(|(.., register)| register.has_ever_stored_value());
        stored.map(|(pool, key, _)| (pool, key.clone())).collect()
    }

    /// Some keys that were only deleted, or whose writes were all rejected. They can reveal a
    /// violation, but are no evidence that writes are durable.
    pub(crate) fn deleted_or_rejected_keys(&self) -> Vec<(KeyPool, String)> {
        let can_be_wrong = |r: &KeyWriteHistory| {
            r.has_acknowledged_write() || self.rejections_are_final && r.has_rejected_write()
        };
        let unstored = self
            .iter_key_histories()
            .filter(|(.., r)| !r.has_ever_stored_value() && can_be_wrong(r));
        unstored.take(MAX_UNSTORED_KEYS).map(|(pool, key, _)| (pool, key.clone())).collect()
    }

    /// The last acknowledged write or delete of a key.
    pub(crate) fn last_acknowledged_write(
        &self,
        pool: KeyPool,
        key: &str,
    ) -> Option<WriteAcknowledgement> {
        self.key_history(pool, key)?.last_acknowledged_write(Micros::MAX)
    }

    /// Whether a value that was found after the load is allowed.
    pub(crate) fn classify_final_value(
        &self,
        pool: KeyPool,
        key: &str,
        found: ObservedValue,
    ) -> ReadVerdict {
        match self
            .key_history(pool, key)
            .map(|register| register.classify_read(found, Micros(u64::MAX)))
        {
            Some(ReadVerdict::Rejected) if !self.rejections_are_final => ReadVerdict::Allowed,
            verdict => verdict.unwrap_or(ReadVerdict::Allowed),
        }
    }

    /// The counters that this run incremented.
    pub(crate) fn incremented_counters(&self) -> Vec<(String, CounterHistory)> {
        self.iter_incremented_counters().map(|(key, counter)| (key.clone(), *counter)).collect()
    }

    fn iter_incremented_counters(&self) -> impl Iterator<Item = (&String, &CounterHistory)> {
        self.counters.iter().filter(|(_, c)| c.acknowledged + c.unacknowledged > 0)
    }

    /// How many keys will be read back.
    pub fn stored_key_count(&self) -> u64 {
        let stored =
            self.iter_key_histories().filter(|(.., register)| register.has_ever_stored_value());
        stored.count() as u64
    }

    /// How many counters will be read back.
    pub fn incremented_counter_count(&self) -> u64 {
        self.iter_incremented_counters().count() as u64
    }
}
