//! The names of the keys that fwit generates, and the identity that owns each.
//!
//! Invariant: the owner follows from the name alone, so the load, the verification and the cleanup
//! agree without a table.

use fwit_plan::plan::KeyValueConfig;
use fwit_quantities::units::append_integer;

/// The value seed, if there is one, and the key's number follow these two.
pub(super) const VALUE_KEY_PREFIX: &str = "stress-key-";
pub(super) const COUNTER_KEY_PREFIX: &str = "stress-counter-";
/// A run's ID, a client's number and the blob's number follow.
pub(crate) const BLOB_KEY_PREFIX: &str = "stress-blob-";
/// Maximum number of counters that the clients of one identity share.
const MAX_COUNTERS: u32 = 100;

/// This runs for each request, so it avoids `format!`.
pub(crate) fn append_blob_key(out: &mut String, run_id: &str, client: u32, number: u32) {
    out.push_str(BLOB_KEY_PREFIX);
    out.push_str(run_id);
    out.push('-');
    append_integer(out, client.into());
    out.push('-');
    append_integer(out, number.into());
}

pub(crate) fn topic_of_run(run_id: &str) -> String {
    format!("fwit-{run_id}")
}

/// Of `count` owners, owner `i` has the keys `i`, `i + count` and so on.
#[derive(Clone, Copy, Debug)]
pub struct KeyOwners {
    count: u32,
    first_key: u32,
    space: u32,
    value_seed: Option<u32>,
}

impl KeyOwners {
    pub fn new(keys: &KeyValueConfig, value_seed: Option<u32>, count: u32) -> KeyOwners {
        KeyOwners { count: count.max(1), first_key: keys.first, space: keys.space, value_seed }
    }

    pub(crate) fn append_value_key(self, out: &mut String, number: u32) {
        self.append_name(out, VALUE_KEY_PREFIX, number);
    }

    pub(crate) fn append_counter_key(self, out: &mut String, number: u32) {
        self.append_name(out, COUNTER_KEY_PREFIX, number);
    }

    /// This runs for each request, so it avoids `format!`.
    fn append_name(self, out: &mut String, prefix: &str, number: u32) {
        out.push_str(prefix);
        if let Some(value_seed) = self.value_seed {
            append_integer(out, value_seed.into());
            out.push('-');
        }
        append_integer(out, u64::from(self.first_key) + u64::from(number));
    }

    pub(crate) fn counter_keys(self) -> Vec<String> {
        let mut keys = vec![String::new(); self.counter_count() as usize];
        keys.iter_mut().zip(0..).for_each(|(key, number)| self.append_counter_key(key, number));
        keys
    }

    pub(crate) fn are_several(self) -> bool {
        self.count > 1
    }

    /// Each owner has at least one.
    pub(super) fn key_count(self) -> u32 {
        self.space.max(self.count)
    }

    fn counter_count(self) -> u32 {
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
                let rest = key
                    .strip_prefix(VALUE_KEY_PREFIX)
                    .or_else(|| key.strip_prefix(COUNTER_KEY_PREFIX))?;
                rest.rsplit('-').next()?.parse::<u64>().ok()?.checked_sub(self.first_key.into())
            }
        };
        (number().unwrap_or_default() % u64::from(self.count)) as u32
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn each_client_gets_only_its_own_keys(
            space in 1..500_u32,
            first in 0..9_u32,
            count in 1..300_u32,
            client in 0..999_u32,
            drawn: u32,
            value_seed: Option<u32>,
        ) {
            let keys = KeyValueConfig { space, first, ..KeyValueConfig::default() };
            let owners = KeyOwners::new(&keys, value_seed, count);
            let key = owners.own_key(client, drawn % space);
            let counter = owners.own_counter(client, drawn % space);
            prop_assert!(key < owners.key_count() && counter < owners.counter_count());

            let mut names = [String::new(), String::new(), format!("stress-blob-a-1-{client}-{key}")];
            owners.append_value_key(&mut names[0], key);
            owners.append_counter_key(&mut names[1], counter);
            let ending = format!("-{}", first + key);
            prop_assert!(names[0].ends_with(&ending));
            for name in names {
                prop_assert_eq!(owners.owner_of(&name), client % count);
            }
        }
    }
}
