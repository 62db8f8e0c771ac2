//! Counts the writes of a trial, and what they leave behind.

use std::collections::BTreeMap;

/// Operations are given by their names.
#[derive(Debug, Default)]
pub(crate) struct WriteJournal {
    pub sent: BTreeMap<String, u64>,
    /// The records that were written and not deleted, in order.
    pub records: Vec<WrittenRecord>,
    /// The writes that may have stored something under an unknown key.
    pub without_key: BTreeMap<String, u64>,
}

#[derive(Debug)]
pub(crate) struct WrittenRecord {
    pub op: String,
    /// The key as results show it.
    pub label: String,
    /// The index of its named pool.
    pub(super) pool: Option<u8>,
    pub(super) key: String,
}

impl WrittenRecord {
    pub(super) fn has_id(&self, pool: Option<u8>, key: &str) -> bool {
        self.pool == pool && self.key == key
    }
}
