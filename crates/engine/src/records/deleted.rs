//! The records that a run has deleted. A later 404 for one of them is no error.

use std::collections::{HashMap, HashSet};
use std::hash::{BuildHasher as _, BuildHasherDefault, DefaultHasher, Hash};

use fwit_plan::protocol::{HttpMethod, Operation, ProtocolRequest};
use fwit_quantities::sample::RequestOutcome;

use super::SharedPoolItem;
use crate::request::write_effect::may_have_taken_effect;

/// At least this many of the latest addresses are remembered, and at most twice as many: about 30 MB.
const GENERATION_SIZE: usize = 400_000;

/// The hash of a record's ID in its pool, or of its path.
type Address = u64;

#[derive(Debug, Default)]
pub(crate) struct DeletedRecords {
    /// For each address, the number of deletes that have not failed.
    recent: HashMap<Address, u32>,
    older: HashMap<Address, u32>,
    /// The operations that have deleted a record, by the hashes of their names. Their deletes count
    /// from their start, because another request may get its 404 first. Those of other operations
    /// don't: with a mistyped path, concurrent deletes would excuse each other.
    proven_operations: HashSet<u64>,
}

/// A delete in flight. One that is dropped may have taken effect.
pub(crate) struct PendingDelete {
    operation: u64,
    addresses: [Option<Address>; 2],
    is_counted: bool,
}

impl DeletedRecords {
    /// `None` unless the request deletes a record that fwit has not named.
    pub fn begin_request(
        &mut self,
        operation: &Operation,
        http: &ProtocolRequest<'_>,
        item: Option<&SharedPoolItem>,
    ) -> Option<PendingDelete> {
        if operation.has_generated_key {
            return None;
        }
        // A body may select a part of what the path names.
        let has_path_of_record = http.method == HttpMethod::Delete && http.body_bytes().is_empty();
        let addresses = [
            item.filter(|_| operation.is_delete()).map(address_of_item),
            has_path_of_record.then(|| address_of_path(&http.path)),
        ];
        if addresses == [None, None] {
            return None;
        }
        let operation = hash(&operation.name);
        let is_counted = self.proven_operations.contains(&operation);
        if is_counted {
            self.add(addresses);
        }
        Some(PendingDelete { operation, addresses, is_counted })
    }

    pub fn end_delete(&mut self, delete: &PendingDelete, outcome: RequestOutcome) {
        let is_deleted = outcome == RequestOutcome::Ok;
        if is_deleted && !delete.is_counted {
            self.proven_operations.insert(delete.operation);
            self.add(delete.addresses);
        } else if delete.is_counted && !is_deleted && !may_have_taken_effect(outcome) {
            delete.addresses.into_iter().flatten().for_each(|address| self.subtract(address));
        }
    }

    /// Whether the run has deleted this item, or what is at this path or at a parent of it.
    pub fn contains(&self, path: &str, item: Option<&SharedPoolItem>) -> bool {
        let without_query = path.split('?').next().unwrap_or_default();
        let parents = without_query.match_indices('/').map(|(end, _)| &path[..end]);
        let paths = parents.chain([without_query, path]).map(address_of_path);
        paths
            .chain(item.map(address_of_item))
            .any(|address| self.recent.contains_key(&address) || self.older.contains_key(&address))
    }

    fn add(&mut self, addresses: [Option<Address>; 2]) {
        if self.recent.len() >= GENERATION_SIZE {
            self.older = std::mem::take(&mut self.recent);
        }
        for address in addresses.into_iter().flatten() {
            let count = self.recent.entry(address).or_default();
            *count = count.saturating_add(1);
        }
    }

    fn subtract(&mut self, address: Address) {
        match self.recent.get_mut(&address) {
            Some(1) => drop(self.recent.remove(&address)),
            Some(count) => *count -= 1,
            None => {}
        }
    }
}

fn address_of_item(item: &SharedPoolItem) -> Address {
    let item = item.borrow();
    hash((item.id.pool, &item.id.text))
}

fn address_of_path(path: &str) -> Address {
    hash(path.trim_end_matches('/'))
}

fn hash(value: impl Hash) -> u64 {
    BuildHasherDefault::<DefaultHasher>::new().hash_one(value)
}
