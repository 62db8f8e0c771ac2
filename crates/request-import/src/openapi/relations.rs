//! Relates the IDs in a request to the collections whose creates supply them.

use std::collections::BTreeMap;

use fwit_plan::protocol::encode_query_value;

use super::collections::{self, Collection};
use super::path::KeyParameter;
use crate::id_names::{is_path_of, referenced_noun};
use crate::placeholders::{KEY_PLACEHOLDER_START, VALUE_PLACEHOLDER};
use crate::reference_markers::reference_marker;
use crate::variable_markers::{VALUE_MARKER, VARIABLE_END, VARIABLE_START};

/// How a path relates to the document's collections.
pub(super) struct PathRelations<'c> {
    /// The collection that has this path.
    pub own: Option<&'c Collection<'c>>,
    /// The collection that supplies the key.
    pub keyed: Option<&'c Collection<'c>>,
    pub key: KeyParameter,
    /// The placeholders for the IDs of enclosing items, by the index of their path parameter.
    pub parent_ids: BTreeMap<usize, String>,
}

impl<'c> PathRelations<'c> {
    pub fn new(path: &str, all: &'c [Collection<'c>]) -> PathRelations<'c> {
        let own = all.iter().find(|collection| collection.path == path);
        let parents = Vec::from_iter(
            all.iter()
                .filter(|collection| collections::item_parameter(collection.path, path).is_some()),
        );
        let depth = |collection: &Collection| collection.path.matches('{').count();
        let creates_items = own.is_some_and(|collection| collection.parameter.is_some());
        let innermost_parent = parents.iter().copied().max_by_key(|parent| parent.path.len());
        let (keyed, key) = match innermost_parent {
            _ if creates_items => (None, KeyParameter::None),
            Some(parent) => (Some(parent), KeyParameter::At(depth(parent))),
            None => (None, KeyParameter::LastIfSuitable),
        };
        let parent_ids = parents
            .into_iter()
            .map(|parent| (depth(parent), reference_marker(&parent.reference_name) + "}"))
            .collect();
        PathRelations { own, keyed, key, parent_ids }
    }
}

/// Replaces the variable markers in a generated text of the operation at `path`. `keyed` is the
/// collection that supplies the operation's key.
pub(super) fn resolve_references(
    text: &str,
    path: &str,
    keyed: Option<&Collection>,
    collections: &[Collection],
) -> String {
    let text = text.replace(VALUE_MARKER, VALUE_PLACEHOLDER);
    let mut parts = text.split(VARIABLE_START);
    let mut out = parts.next().unwrap_or_default().to_string();
    for part in parts {
        let (marked, after) = part.split_once(VARIABLE_END).unwrap_or((part, ""));
        let (field, encoder) = marked.split_at(marked.find('|').unwrap_or(marked.len()));
        let is_own_id = referenced_noun(field).is_some_and(|noun| is_path_of(&noun, path));
        let referenced = collections.iter().find(|collection| collection.is_referenced_by(field));
        let start = match referenced {
            _ if keyed.is_some_and(|collection| collection.is_referenced_by(field)) => {
                KEY_PLACEHOLDER_START.into()
            }
            _ if is_own_id && encoder.is_empty() => "${uuid".into(),
            Some(collection) => reference_marker(&collection.reference_name),
            None => reference_marker(&encode_query_value(field)),
        };
        out.extend([&start, encoder, "}", after]);
    }
    out
}
