//! The stored keys of the simulated cluster, with their current and previous values.

use std::collections::HashMap;
use std::hash::{BuildHasherDefault, Hasher};

use fwit_quantities::units::Micros;

/// Longest value whose text is stored, bytes.
const MAX_TEXT_BYTES: usize = 23;

/// A value: its size, and its text if that is short.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct StoredValue {
    /// Size of the response with it, bytes.
    pub bytes: u32,
    length: u8,
    text: [u8; MAX_TEXT_BYTES],
}

impl StoredValue {
    /// A value with this size and text.
    pub fn new(bytes: u32, text: &str) -> StoredValue {
        let mut value = StoredValue { bytes, ..StoredValue::default() };
        if let Some(buffer) = value.text.get_mut(..text.len()) {
            buffer.copy_from_slice(text.as_bytes());
            value.length = text.len() as u8;
        }
        value
    }

    /// Its text. `None` if it was too long.
    pub fn stored_text(&self) -> Option<&str> {
        let text = self.text.get(..usize::from(self.length)).filter(|text| !text.is_empty())?;
        std::str::from_utf8(text).ok()
    }
}

/// A key and its last two states.
#[derive(Clone, Copy, Debug, Default)]
struct StoreEntry {
    /// When the current state was committed.
    committed_at: Micros,
    /// The current value. `None` if the key does not exist.
    current: Option<StoredValue>,
    previous: Option<StoredValue>,
    uncommitted: Option<UncommittedValue>,
}

/// A value that the leader already returns during `from..until`.
#[derive(Clone, Copy, Debug)]
struct UncommittedValue {
    value: StoredValue,
    from: Micros,
    until: Micros,
}

/// The committed keys. A follower gets a state later than the leader, by the delay between them.
#[derive(Debug, Default)]
pub struct SimKeyValueStore {
    /// By a 64-bit hash of the key and its kind. A collision would only cause a wrong response.
    entries: HashMap<u64, StoreEntry, BuildHasherDefault<PrehashedKeyHasher>>,
    counters: HashMap<u64, u64, BuildHasherDefault<PrehashedKeyHasher>>,
}

/// A hasher for keys that are hashes already. The hash table uses the upper bits too, and only the
/// lower bits of a key hash are random enough.
#[derive(Clone, Copy, Debug, Default)]
struct PrehashedKeyHasher(u64);

impl Hasher for PrehashedKeyHasher {
    fn finish(&self) -> u64 {
        self.0
    }

    fn write(&mut self, bytes: &[u8]) {
        bytes.iter().for_each(|byte| self.write_u64(self.0.rotate_left(8) ^ u64::from(*byte)));
    }

    fn write_u64(&mut self, key_hash: u64) {
        self.0 = key_hash ^ key_hash.rotate_left(32);
    }
}

/// The hash of a key and its kind (values, blobs, …): 64-bit FNV-1a.
pub fn hash_key(kind: &str, key: &str) -> u64 {
    kind.bytes().chain([b'/']).chain(key.bytes()).fold(0xcbf2_9ce4_8422_2325_u64, |hash, byte| {
        (hash ^ u64::from(byte)).wrapping_mul(0x0000_0100_0000_01b3)
    })
}

impl SimKeyValueStore {
    /// Commits a write. `None` is a deletion.
    pub fn commit_write(&mut self, key_hash: u64, value: Option<StoredValue>, at: Micros) {
        let entry = self.entries.entry(key_hash).or_default();
        *entry = StoreEntry {
            committed_at: at,
            current: value,
            previous: entry.current,
            uncommitted: entry.uncommitted,
        };
    }

    /// Lets the leader return a value before it is committed.
    pub fn expose_uncommitted(
        &mut self,
        key_hash: u64,
        value: StoredValue,
        from: Micros,
        until: Micros,
    ) {
        self.entries.entry(key_hash).or_default().uncommitted =
            Some(UncommittedValue { value, from, until });
    }

    /// The value that the leader returns at a time, committed or not.
    pub fn read_uncommitted(&self, key_hash: u64, as_of: Micros) -> Option<StoredValue> {
        let uncommitted = self.entries.get(&key_hash).and_then(|entry| entry.uncommitted);
        let now = uncommitted.filter(|exposed| (exposed.from..exposed.until).contains(&as_of));
        now.map(|exposed| exposed.value).or_else(|| self.read_committed(key_hash, as_of))
    }

    pub fn increment_counter(&mut self, key_hash: u64) {
        *self.counters.entry(key_hash).or_default() += 1;
    }

    /// The value of a counter at the leader.
    pub fn counter_value(&self, key_hash: u64) -> Option<u64> {
        self.counters.get(&key_hash).copied()
    }

    /// The committed value at a time.
    pub fn read_committed(&self, key_hash: u64, as_of: Micros) -> Option<StoredValue> {
        let entry = self.entries.get(&key_hash)?;
        if as_of >= entry.committed_at { entry.current } else { entry.previous }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn value_is_visible_from_its_commit_time() {
        let mut store = SimKeyValueStore::default();
        let key = hash_key("value", "k");
        assert_ne!(key, hash_key("blob", "k"));
        let value = Some(StoredValue::new(18, "v"));
        store.commit_write(key, value, Micros(100));
        assert_eq!(
            (store.read_committed(key, Micros(99)), store.read_committed(key, Micros(100))),
            (None, value)
        );
        store.commit_write(key, None, Micros(200));
        assert_eq!(
            (store.read_committed(key, Micros(150)), store.read_committed(key, Micros(200))),
            (value, None)
        );
        let lost = StoredValue::new(18, "lost");
        store.expose_uncommitted(key, lost, Micros(300), Micros(310));
        let seen = [299, 300, 310].map(|at| store.read_uncommitted(key, Micros(at)));
        assert_eq!(seen, [None, Some(lost), None]);
        assert_eq!(StoredValue::new(90, &"x".repeat(90)).stored_text(), None);
    }
}
