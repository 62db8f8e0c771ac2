//! The keys that a client has written and can read again.

use std::collections::HashMap;

/// Keys that a client wrote and can read. When it is full, the oldest is replaced first.
#[derive(Debug, Default)]
pub(super) struct RememberedKeys {
    keys: Vec<u32>,
    /// The last known version of each key, if the protocol has versions.
    versions: HashMap<u32, String>,
    /// The index of the oldest key, once the pool is full.
    oldest: usize,
}

impl RememberedKeys {
    pub(super) fn random_key(&self, random: u64) -> Option<u32> {
        let at = (random >> 32).checked_rem(self.keys.len() as u64)?;
        self.keys.get(at as usize).copied()
    }

    /// Removes a random key, and returns it with its version.
    pub(super) fn remove_random_key(&mut self, random: u64) -> Option<(u32, Option<String>)> {
        let at = (random >> 32).checked_rem(self.keys.len() as u64)? as usize;
        self.oldest = 0;
        let key = self.keys.swap_remove(at);
        let version = self.versions.get(&key).cloned();
        self.drop_version_if_key_absent(key);
        Some((key, version))
    }

    /// Forgets the version of a removed key, unless the pool contains the key twice.
    fn drop_version_if_key_absent(&mut self, key: u32) {
        if !self.versions.is_empty() && !self.keys.contains(&key) {
            self.versions.remove(&key);
        }
    }

    pub(super) fn insert_key(&mut self, key: u32, cap: usize) {
        if self.keys.len() < cap {
            self.keys.push(key);
        } else if let Some(entry) = self.keys.get_mut(self.oldest) {
            let evicted = std::mem::replace(entry, key);
            self.drop_version_if_key_absent(evicted);
            self.oldest = (self.oldest + 1) % cap.max(1);
        }
    }

    #[cfg(test)]
    pub(super) fn key_count(&self) -> usize {
        self.keys.len()
    }

    #[cfg(test)]
    pub(super) fn version_count(&self) -> usize {
        self.versions.len()
    }

    pub(super) fn version_of(&self, key: u32) -> Option<&String> {
        self.versions.get(&key)
    }

    /// The version of a key that is not remembered is never needed, so it is not stored.
    pub(super) fn set_version(&mut self, key: u32, version: String) {
        if self.keys.contains(&key) {
            self.versions.insert(key, version);
        }
    }

    pub(super) fn forget_version(&mut self, key: u32) {
        self.versions.remove(&key);
    }
}
