//! The replicated state and the commands that change it: plain data, without clock, random numbers
//! or I/O.
//!
//! Every node applies the same commands in the same order, and so has the same state.

use std::sync::Arc;

use bytes::Bytes;
use imbl::OrdMap;
use serde::{Deserialize, Serialize};

/// Which of the two text maps a command uses. Both are replicated in the same way.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Keyspace {
    /// `/db/api/v1/…`: the values.
    Values,
    /// `/db/api/v1/cache/…`: a separate map.
    Cache,
}

/// One write, as it is stored in the Raft log.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum WriteCommand {
    /// Sets a key.
    Set { space: Keyspace, key: Arc<str>, value: Arc<str> },
    /// Removes a key. A missing key is not an error.
    Delete { space: Keyspace, key: Arc<str> },
    /// Sets a key only if it does not exist.
    SetNx { space: Keyspace, key: Arc<str>, value: Arc<str> },
    /// Sets a key only if its value is `old`.
    Cas { space: Keyspace, key: Arc<str>, old: Arc<str>, new: Arc<str> },
    /// Adds `by` to an integer value. A missing value counts as 0, and a negative result becomes 0.
    Bump { key: Arc<str>, by: i64 },
    /// Stores a blob if the key does not exist.
    BlobSet { key: Arc<str>, blob: Bytes },
    /// Removes a blob.
    BlobDelete { key: Arc<str> },
    /// Sends an event to the subscribers of every node. `data` is JSON text. Only the count of
    /// events changes in the state.
    Publish { topic: Arc<str>, data: Arc<str> },
    /// Removes the values, cache entries and blobs whose keys begin with `prefix`.
    DeletePrefix { prefix: Arc<str> },
}

impl WriteCommand {
    /// Approximate size in bytes. Limits on batches and on the log use it.
    pub fn approximate_bytes(&self) -> usize {
        32 + match self {
            Self::Set { key, value, .. } | Self::SetNx { key, value, .. } => {
                key.len() + value.len()
            }
            Self::Cas { key, old, new, .. } => key.len() + old.len() + new.len(),
            Self::BlobSet { key, blob } => key.len() + blob.len(),
            Self::DeletePrefix { prefix } => prefix.len(),
            Self::Publish { topic, data } => topic.len() + data.len(),
            Self::Delete { key, .. } | Self::Bump { key, .. } | Self::BlobDelete { key } => {
                key.len()
            }
        }
    }
}

/// The result of a command.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum CommandOutcome {
    /// The command was applied.
    Done,
    /// The key of a `setnx` or a blob exists already.
    Exists,
    /// The value is not the one that a `cas` expected.
    Changed,
    /// The key does not exist.
    Missing,
    /// The value of a bump is not an integer.
    NotAnInteger,
}

/// The whole replicated state. Cloning is O(1): the maps share their trees.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct ReplicatedState {
    values: OrdMap<Arc<str>, Arc<str>>,
    cache: OrdMap<Arc<str>, Arc<str>>,
    blobs: OrdMap<Arc<str>, Bytes>,
    /// Events published since the cluster was made.
    events: u64,
}

impl ReplicatedState {
    /// Applies one command. Events are only counted here; the state machine sends them to
    /// subscribers.
    pub fn apply(&mut self, command: &WriteCommand) -> CommandOutcome {
        match command {
            WriteCommand::Set { space, key, value } => {
                self.keyspace_map_mut(*space).insert(key.clone(), value.clone());
                CommandOutcome::Done
            }
            WriteCommand::Delete { space, key } => {
                self.keyspace_map_mut(*space).remove(key);
                CommandOutcome::Done
            }
            WriteCommand::SetNx { space, key, value } => {
                let map = self.keyspace_map_mut(*space);
                if map.contains_key(key) {
                    return CommandOutcome::Exists;
                }
                map.insert(key.clone(), value.clone());
                CommandOutcome::Done
            }
            WriteCommand::Cas { space, key, old, new } => {
                let map = self.keyspace_map_mut(*space);
                match map.get(key) {
                    None => CommandOutcome::Missing,
                    Some(current) if current != old => CommandOutcome::Changed,
                    Some(_) => {
                        map.insert(key.clone(), new.clone());
                        CommandOutcome::Done
                    }
                }
            }
            WriteCommand::Bump { key, by } => self.increment(key, *by),
            WriteCommand::BlobSet { key, blob } => {
                if self.blobs.contains_key(key) {
                    return CommandOutcome::Exists;
                }
                self.blobs.insert(key.clone(), blob.clone());
                CommandOutcome::Done
            }
            WriteCommand::BlobDelete { key } => match self.blobs.remove(key) {
                Some(_) => CommandOutcome::Done,
                None => CommandOutcome::Missing,
            },
            WriteCommand::DeletePrefix { prefix } => {
                remove_prefix(&mut self.values, prefix);
                remove_prefix(&mut self.cache, prefix);
                remove_prefix(&mut self.blobs, prefix);
                CommandOutcome::Done
            }
            WriteCommand::Publish { .. } => {
                self.events += 1;
                CommandOutcome::Done
            }
        }
    }

    /// The text under a key.
    pub fn get(&self, space: Keyspace, key: &str) -> Option<Arc<str>> {
        self.keyspace_map(space).get(key).cloned()
    }

    /// The blob under a key.
    pub fn get_blob(&self, key: &str) -> Option<Bytes> {
        self.blobs.get(key).cloned()
    }

    /// Keys of a text map that start with `prefix`, in order, `limit` of them after the first
    /// `offset`.
    pub fn list_keys(
        &self,
        space: Keyspace,
        prefix: &str,
        offset: usize,
        limit: usize,
    ) -> Vec<Arc<str>> {
        page_of_keys(self.keyspace_map(space), prefix, offset, limit)
    }

    /// Keys of blobs that start with `prefix`, in order, `limit` of them after the first `offset`.
    pub fn list_blob_keys(&self, prefix: &str, offset: usize, limit: usize) -> Vec<Arc<str>> {
        page_of_keys(&self.blobs, prefix, offset, limit)
    }

    /// The size of the state, in bytes and counts. Takes O(keys).
    pub fn storage_usage(&self) -> StorageUsage {
        let text = |map: &OrdMap<Arc<str>, Arc<str>>| {
            map.iter().map(|(k, v)| k.len() + v.len()).sum::<usize>()
        };
        let blobs = self.blobs.iter().map(|(k, v)| k.len() + v.len()).sum::<usize>();
        StorageUsage {
            bytes_on_disk: text(&self.values) + blobs,
            bytes_in_memory: text(&self.cache),
            events_emitted: self.events,
        }
    }

    fn keyspace_map(&self, space: Keyspace) -> &OrdMap<Arc<str>, Arc<str>> {
        match space {
            Keyspace::Values => &self.values,
            Keyspace::Cache => &self.cache,
        }
    }

    fn keyspace_map_mut(&mut self, space: Keyspace) -> &mut OrdMap<Arc<str>, Arc<str>> {
        match space {
            Keyspace::Values => &mut self.values,
            Keyspace::Cache => &mut self.cache,
        }
    }

    fn increment(&mut self, key: &Arc<str>, by: i64) -> CommandOutcome {
        let current = match self.values.get(key).map(|text| text.parse::<i64>()) {
            None => 0,
            Some(Ok(number)) => number,
            Some(Err(_)) => return CommandOutcome::NotAnInteger,
        };
        let sum = current.saturating_add(by).max(0);
        self.values.insert(key.clone(), sum.to_string().into());
        CommandOutcome::Done
    }
}

/// The size of the state.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct StorageUsage {
    /// Keys and contents of values and blobs, in bytes.
    pub bytes_on_disk: usize,
    /// Keys and contents of the cache, in bytes.
    pub bytes_in_memory: usize,
    /// Events published since the cluster was made.
    pub events_emitted: u64,
}

fn remove_prefix<V: Clone>(map: &mut OrdMap<Arc<str>, V>, prefix: &str) {
    for key in page_of_keys(map, prefix, 0, usize::MAX) {
        map.remove(&key);
    }
}

fn page_of_keys<V: Clone>(
    map: &OrdMap<Arc<str>, V>,
    prefix: &str,
    offset: usize,
    limit: usize,
) -> Vec<Arc<str>> {
    // Keys that begin with NUL belong to the namespaces of API keys.
    let from: Arc<str> = if prefix.is_empty() { "\u{1}" } else { prefix }.into();
    map.range(from..)
        .map(|(key, _)| key)
        .take_while(|key| key.starts_with(prefix))
        .skip(offset)
        .take(limit)
        .cloned()
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn set_command(key: &str, value: &str) -> WriteCommand {
        WriteCommand::Set { space: Keyspace::Values, key: key.into(), value: value.into() }
    }

    #[test]
    fn values_and_cache_are_separate_keyspaces() {
        let mut state = ReplicatedState::default();
        state.apply(&set_command("k", "v"));
        assert_eq!(state.get(Keyspace::Values, "k").as_deref(), Some("v"));
        assert_eq!(state.get(Keyspace::Cache, "k"), None);
    }

    #[test]
    fn cas_distinguishes_missing_from_changed() {
        let mut state = ReplicatedState::default();
        let cas = WriteCommand::Cas {
            space: Keyspace::Values,
            key: "k".into(),
            old: "a".into(),
            new: "b".into(),
        };
        assert_eq!(state.apply(&cas), CommandOutcome::Missing);
        state.apply(&set_command("k", "a"));
        assert_eq!(state.apply(&cas), CommandOutcome::Done);
        assert_eq!(state.apply(&cas), CommandOutcome::Changed);
        assert_eq!(state.get(Keyspace::Values, "k").as_deref(), Some("b"));
    }

    #[test]
    fn bump_floors_at_zero_saturates_and_refuses_text() {
        let mut state = ReplicatedState::default();
        let bump = |by| WriteCommand::Bump { key: "n".into(), by };
        assert_eq!(state.apply(&bump(-5)), CommandOutcome::Done);
        assert_eq!(state.get(Keyspace::Values, "n").as_deref(), Some("0"));
        state.apply(&bump(i64::MAX));
        state.apply(&bump(i64::MAX));
        assert_eq!(state.get(Keyspace::Values, "n").as_deref(), Some("9223372036854775807"));
        state.apply(&set_command("n", "x"));
        assert_eq!(state.apply(&bump(1)), CommandOutcome::NotAnInteger);
    }

    #[test]
    fn blob_can_be_set_again_only_after_deletion() {
        let mut state = ReplicatedState::default();
        let put = WriteCommand::BlobSet { key: "b".into(), blob: Bytes::from_static(b"1") };
        assert_eq!(state.apply(&put), CommandOutcome::Done);
        assert_eq!(state.apply(&put), CommandOutcome::Exists);
        assert_eq!(
            state.apply(&WriteCommand::BlobDelete { key: "b".into() }),
            CommandOutcome::Done
        );
        assert_eq!(
            state.apply(&WriteCommand::BlobDelete { key: "b".into() }),
            CommandOutcome::Missing
        );
        assert_eq!(state.apply(&put), CommandOutcome::Done);
    }

    #[test]
    fn key_listing_pages_within_the_prefix() {
        let mut state = ReplicatedState::default();
        for key in ["a", "p1", "p2", "p3", "q"] {
            state.apply(&set_command(key, "v"));
        }
        let page: Vec<_> =
            state.list_keys(Keyspace::Values, "p", 1, 5).iter().map(ToString::to_string).collect();
        assert_eq!(page, ["p2", "p3"]);
    }

    #[test]
    fn state_round_trips_through_a_snapshot() {
        let mut state = ReplicatedState::default();
        state.apply(&set_command("k", "v"));
        state
            .apply(&WriteCommand::BlobSet { key: "b".into(), blob: Bytes::from_static(&[0, 255]) });
        let bytes = postcard::to_stdvec(&state).unwrap();
        assert_eq!(postcard::from_bytes::<ReplicatedState>(&bytes).unwrap(), state);
    }
}
