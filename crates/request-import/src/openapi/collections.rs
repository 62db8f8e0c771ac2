//! Finds the collections whose items an operation creates, and the field with a new item's ID.

use fwit_plan::protocol::HttpMethod;
use serde_json::Value;

use super::operations::DocumentedOperation;
use super::response_fields::{last_name_in_lower_case, response_pointers};
use crate::id_names::{is_id_or_key_name, is_path_of, referenced_noun};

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
    pub fn is_referenced_by(&self, field: &str) -> bool {
        self.parameter.is_some_and(|parameter| {
            last_name_in_lower_case(parameter) == last_name_in_lower_case(field)
        }) || referenced_noun(field).is_some_and(|noun| is_path_of(&noun, self.path))
    }
}

/// The name of the parameter that follows a collection in a path. `/silence/{id}` also belongs to
/// `/silences`.
pub(super) fn item_parameter<'a>(collection: &str, path: &'a str) -> Option<&'a str> {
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
