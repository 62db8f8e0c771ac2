//! The names of the keys that fwit generates, and the identity that owns each.
//!
//! Invariant: the owner follows from the name alone, so the load, the verification and the cleanup
//! agree without a table.

use fwit_plan::plan::KeyValueConfig;

pub(crate) const VALUE_KEY_PREFIX: &str = "stress-key-";
pub(crate) const COUNTER_KEY_PREFIX: &str = "stress-counter-";
/// A run's ID, a client's number and the blob's number follow.
pub(crate) const BLOB_KEY_PREFIX: &str = "stress-blob-";
/// Maximum number of counters that the clients of one identity share.
const MAX_COUNTERS: u32 = 100;

/// Of `count` owners, owner `i` has the keys `i`, `i + count` and so on.
#[derive(Clone, Copy, Debug)]
pub struct KeyOwners {
    count: u32,
    first_key: u32,
    space: u32,
}

impl KeyOwners {
    pub fn new(keys: &KeyValueConfig, count: u32) -> KeyOwners {
        KeyOwners { count: count.max(1), first_key: keys.first, space: keys.space }
    }

    pub(crate) fn are_several(self) -> bool {
        self.count > 1
    }

    /// Each owner has at least one.
    pub(super) fn key_count(self) -> u32 {
        self.space.max(self.count)
    }

    pub(crate) fn counter_count(self) -> u32 {
        self.space.min(MAX_COUNTERS).max(self.count)
    }

    /// The client's key that is next to the key with this number.
    pub(crate) fn own_key(self, client: u32, number: u32) -> u32 {
        self.nearest_owned(client, number, self.key_count())
    }

    pub(crate) fn own_counter(self, client: u32, number: u32) -> u32 {
        self.nearest_owned(client, number % MAX_COUNTERS, self.counter_count())
    }

    fn nearest_owned(self, client: u32, number: u32, limit: u32) -> u32 {
        if !self.are_several() {
            return number;
        }
        let owned = number - number % self.count + client % self.count;
        if owned < limit { owned } else { owned - self.count }
    }

    pub(crate) fn owner_of_number(self, number: u32) -> u32 {
        number % self.count
    }

    /// Other names, such as topics, belong to the first owner.
    pub(crate) fn owner_of(self, key: &str) -> u32 {
        let number = || match key.strip_prefix(BLOB_KEY_PREFIX) {
            Some(rest) => rest.rsplit('-').nth(1)?.parse().ok(),
            None => {
                let number = key
                    .strip_prefix(VALUE_KEY_PREFIX)
                    .or_else(|| key.strip_prefix(COUNTER_KEY_PREFIX))?;
                number.parse::<u64>().ok()?.checked_sub(self.first_key.into())
            }
        };
        (number().unwrap_or_default() % u64::from(self.count)) as u32
    }
}

pub fn counter_key(number: u32) -> String {
    format!("{COUNTER_KEY_PREFIX}{number}")
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
            #[test]
            fn each_client_gets_only_its_own_keys(space in 1..500_u32, first in 0..9_u32, count in 1..300_u32, client in 0..999_u32, drawn: u32) {
                let owners = KeyOwners::new(&KeyValueConfig { space, first, ..KeyValueConfig::default() }, count);
    let key = owners.own_key(client, drawn % space);
    let counter = owners.own_counter(client, drawn % space);
                prop_assert!(key < owners.key_count() && counter < owners.counter_count());
                for name in [format!("stress-key-{}", first + key), format!("stress-counter-{}", first + counter), format!("stress-blob-a-1-{client}-{key}")] {
                    prop_assert_eq!(owners.owner_of(&name), client % count);
                }
            }
        }
}
