//! Relates the IDs in a request to the collections whose creates supply them.

use std::collections::BTreeMap;

use fwit_plan::protocol::{HttpMethod, encode_query_value};
use fwit_plan::secret::letters_in_lower_case;
use serde_json::Value;

use super::path::KeyParameter;
use super::sample::properties;
use super::{DocumentedOperation, resolve_ref};
use crate::id_names::{is_id_or_key_name, is_path_of, referenced_noun};
use crate::placeholders::{
    KEY_PLACEHOLDER_START, VALUE_MARKER, VALUE_PLACEHOLDER, VARIABLE_END, VARIABLE_START,
    reference_marker,
};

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
            all.iter().filter(|collection| item_parameter(collection.path, path).is_some()),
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

/// Members in which a response may wrap its item.
const WRAPPERS: [&str; 3] = ["data", "result", "item"];

/// A path with a POST that returns the ID of a new record.
pub(super) struct Collection<'a> {
    pub path: &'a str,
    /// The parameter by which other paths address one item, if they do.
    pub parameter: Option<&'a str>,
    /// Where the POST's response has the ID.
    pub id_pointer: String,
    /// A name for one of its IDs that is unique in the document: `shelves_id`.
    pub reference_name: String,
}

impl Collection<'_> {
    /// Whether a field with this name, such as `shelf_id`, has the ID of one of its items.
    fn is_referenced_by(&self, field: &str) -> bool {
        self.parameter.is_some_and(|parameter| {
            last_name_in_lower_case(parameter) == last_name_in_lower_case(field)
        }) || referenced_noun(field).is_some_and(|noun| is_path_of(&noun, self.path))
    }
}

/// The name of the parameter that follows a collection in a path. `/silence/{id}` also belongs to
/// `/silences`.
fn item_parameter<'a>(collection: &str, path: &'a str) -> Option<&'a str> {
    let rest = path.strip_prefix(collection.trim_end_matches('/').trim_end_matches('s'))?;
    rest.trim_start_matches('s').strip_prefix("/{")?.split('}').next()
}

pub(super) fn find_collections<'a>(
    document: &Value,
    operations: &[DocumentedOperation<'a>],
) -> Vec<Collection<'a>> {
    let creates = operations
        .iter()
        .filter(|found| found.method == HttpMethod::Post && !found.path.ends_with('}'));
    let mut collections: Vec<Collection> = Vec::new();
    for create in creates {
        let parameter = operations.iter().find_map(|other| item_parameter(create.path, other.path));
        let fields = response_pointers(document, create.operation);
        // Without paths for its items, only a documented ID shows that it creates one.
        if parameter.is_none() && (fields.is_empty() || create.path.contains('{')) {
            continue;
        }
        let Some(id_pointer) = find_id_pointer(&fields, create.path, parameter.unwrap_or("id"))
        else {
            continue;
        };
        let mut noun = last_name_in_lower_case(create.path.trim_end_matches('/'));
        noun.retain(|c| c.is_ascii_lowercase());
        noun.truncate(30);
        let is_taken = noun.is_empty()
            || collections.iter().any(|other| other.reference_name == format!("{noun}_id"));
        let reference_name = match is_taken {
            true => format!("{noun}record_{}_id", collections.len()),
            false => format!("{noun}_id"),
        };
        collections.push(Collection { path: create.path, parameter, id_pointer, reference_name });
    }
    collections
}

/// Whether a field belongs to the response's own item, and not to one that the item contains.
fn is_of_own_item(pointer: &str, path: &str) -> bool {
    let parents = pointer.rsplit('/').skip(1).filter(|name| !["", "0"].contains(name));
    parents
        .into_iter()
        .all(|name| WRAPPERS.contains(&name) || is_path_of(&last_name_in_lower_case(name), path))
}

/// The field that fits the name of the items' parameter. `id` is not assumed for a parameter such
/// as `index`, where it would address another item.
fn find_id_pointer(fields: &[String], path: &str, parameter: &str) -> Option<String> {
    if fields.is_empty() {
        return (is_id_or_key_name(parameter) || parameter.ends_with("ID")).then(|| "/id".into());
    }
    let wanted = last_name_in_lower_case(parameter);
    let fits = |pointer: &&String| {
        let field = last_name_in_lower_case(pointer);
        if !is_of_own_item(pointer, path) {
            return field == wanted && referenced_noun(parameter).is_some();
        }
        field.len() > 1 && wanted.ends_with(&field)
            || wanted == "index" && field == "number"
            || wanted == "id" && field.strip_suffix("id").is_some_and(|noun| is_path_of(noun, path))
    };
    let rank = |pointer: &&String| {
        let field = last_name_in_lower_case(pointer);
        (!is_of_own_item(pointer, path), field != wanted, std::cmp::Reverse(field.len()))
    };
    fields.iter().filter(fits).min_by_key(rank).cloned()
}

/// Maximum depth of the ID in a response.
const MAX_FIELD_DEPTH: usize = 3;
/// Bounds the time for a response with many nested objects.
const MAX_FIELDS: usize = 2_000;

/// The pointers of the fields in an operation's successful response, the outer ones first.
fn response_pointers(document: &Value, create: &Value) -> Vec<String> {
    let responses = ["201", "200", "202", "2XX"]
        .iter()
        .filter_map(|status| create.get("responses")?.get(status));
    let schema = responses.map(|response| resolve_ref(document, response)).find_map(|response| {
        response.get("schema").or_else(|| {
            response.get("content")?.as_object()?.values().find_map(|media| media.get("schema"))
        })
    });
    let mut pointers = Vec::new();
    let mut level = Vec::from_iter(schema.map(|schema| (String::new(), schema)));
    for _ in 0..MAX_FIELD_DEPTH {
        let children = level.iter().flat_map(|(parent, schema)| {
            let items = resolve_ref(document, schema).get("items");
            let parent = if items.is_some() { format!("{parent}/0") } else { parent.clone() };
            properties(document, items.unwrap_or(schema))
                .map(move |(name, field)| (format!("{parent}/{name}"), field))
        });
        level = children.take(MAX_FIELDS).collect();
        pointers.extend(level.iter().map(|(pointer, _)| pointer.clone()));
    }
    pointers
}

fn last_name_in_lower_case(pointer: &str) -> String {
    letters_in_lower_case(pointer.rsplit('/').next().unwrap_or_default())
}

pub(super) fn find_token_pointer(document: &Value, login: &Value) -> Option<String> {
    let pointers = response_pointers(document, login);
    ["accesstoken", "token", "jwt", "authtoken", "idtoken"].iter().find_map(|name| {
        pointers.iter().find(|pointer| last_name_in_lower_case(pointer) == *name).cloned()
    })
}
