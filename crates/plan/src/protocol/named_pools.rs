//! The pools of keys that a protocol names, with what their keys have in common.

use serde_json::Value;

use super::file::{KeySelectionSpec, OperationSpec};
use super::key_selection::KeyPool;
use super::operation_kind::OperationKind;
use super::template_text::mentions_value;

/// A pool of keys that the protocol names.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct NamedPool {
    pub name: String,
    /// The index of the first operation that names it.
    pub first_user: usize,
    /// Whether an operation adds keys to it.
    is_filled: bool,
    /// The values that every key of the pool has, because all operations that fill it capture them.
    pub captures: Vec<String>,
    /// Whether a read returns the `${value}` of the last write. It does not if a write has none, or
    /// has it in another field.
    pub has_comparable_values: bool,
}

/// In the order of their first use. [`KeyPool::Named`] has an index in this list, which fits into a
/// byte because that of an operation does.
#[derive(Debug, Default)]
pub(super) struct NamedPools(Vec<NamedPool>);

impl NamedPools {
    pub fn of_operations(specs: &[OperationSpec]) -> NamedPools {
        let mut pools: Vec<NamedPool> = Vec::new();
        for (first_user, spec) in specs.iter().enumerate().filter(|(_, spec)| spec.has_named_pool())
        {
            if pools.iter().any(|pool| pool.name == spec.pool) {
                continue;
            }
            let members = || specs.iter().filter(|other| other.pool == spec.pool);
            let fillers = Vec::from_iter(members().filter(|other| other.fills_named_pool()));
            pools.push(NamedPool {
                name: spec.pool.clone(),
                first_user,
                is_filled: !fillers.is_empty(),
                captures: names_captured_by_all(&fillers),
                has_comparable_values: all_write_value_at_one_place(members()),
            });
        }
        NamedPools(pools)
    }

    pub fn get(&self, index: u8) -> Option<&NamedPool> {
        self.0.get(usize::from(index))
    }

    pub fn unfilled(&self) -> impl Iterator<Item = &NamedPool> {
        self.0.iter().filter(|pool| !pool.is_filled)
    }

    pub fn key_pools(&self) -> impl Iterator<Item = KeyPool> + use<> {
        (0..self.0.len()).map(|index| KeyPool::Named(index as u8))
    }

    pub fn key_pool_named(&self, name: &str) -> Option<KeyPool> {
        let index = self.0.iter().position(|pool| pool.name == name)?;
        Some(KeyPool::Named(index as u8))
    }

    /// The captured values that an operation gets with its key. One that fills its pool gets none.
    pub fn captures_for(&self, spec: &OperationSpec) -> &[String] {
        let pool = self.0.iter().find(|pool| pool.name == spec.pool && !spec.fills_named_pool());
        pool.map(|pool| pool.captures.as_slice()).unwrap_or_default()
    }
}

fn names_captured_by_all(specs: &[&OperationSpec]) -> Vec<String> {
    let Some(first) = specs.first() else { return Vec::new() };
    let is_shared = |name: &&String| specs.iter().all(|spec| spec.capture.contains_key(*name));
    first.capture.keys().filter(is_shared).cloned().collect()
}

/// Reads and deletes among the operations are ignored.
fn all_write_value_at_one_place<'a>(specs: impl Iterator<Item = &'a OperationSpec>) -> bool {
    let places: Vec<Option<String>> = specs
        .filter(|spec| spec.kind == OperationKind::Write && spec.key != KeySelectionSpec::Forget)
        .map(|write| write.request.body.as_ref().and_then(find_value_pointer))
        .collect();
    places.iter().all(|place| place.is_some() && Some(place) == places.first())
}

/// The place of the first `${value}` in a body, as the steps of a pointer and the string there.
/// It only serves for comparison.
fn find_value_pointer(body: &Value) -> Option<String> {
    match body {
        Value::String(text) => mentions_value(text).then(|| format!(" {text}")),
        Value::Array(items) => items
            .iter()
            .enumerate()
            .find_map(|(i, item)| Some(format!("/{i}{}", find_value_pointer(item)?))),
        Value::Object(members) => members
            .iter()
            .find_map(|(name, value)| Some(format!("/{name}{}", find_value_pointer(value)?))),
        _ => None,
    }
}
