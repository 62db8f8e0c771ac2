//! Finds the collections whose items an operation creates, and the field with a new item's ID.

use serde_json::Value;

use super::refs::resolve_ref;
use super::selection::DocumentedOperation;
use crate::urls::is_id_or_key_name;
use fwit_plan::protocol::HttpMethod;

/// Members in which a response may wrap its item.
const WRAPPERS: [&str; 3] = ["data", "result", "item"];

/// A path with a POST, below which other paths address one item.
pub(super) struct Collection<'a> {
    pub path: &'a str,
    /// Where the POST's response has the ID.
    pub id_pointer: String,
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
    let collections = creates.filter_map(|create| {
        let parameter =
            operations.iter().find_map(|other| item_parameter(create.path, other.path))?;
        Some(Collection {
            path: create.path,
            id_pointer: find_id_pointer(document, create.operation, parameter)?,
        })
    });
    collections.collect()
}

/// The pointers of the fields in an operation's successful response.
fn response_fields(document: &Value, create: &Value) -> Vec<String> {
    let responses = ["201", "200", "202", "2XX"]
        .iter()
        .filter_map(|status| create.get("responses")?.get(status));
    let schema = responses.map(|response| resolve_ref(document, response)).find_map(|response| {
        response.get("schema").or_else(|| {
            response.get("content")?.as_object()?.values().find_map(|media| media.get("schema"))
        })
    });
    let mut pointers = Vec::new();
    for (name, schema) in schema.into_iter().flat_map(|schema| properties(document, schema)) {
        pointers.push(format!("/{name}"));
        if WRAPPERS.contains(&name.as_str()) {
            pointers
                .extend(properties(document, schema).map(|(inner, _)| format!("/{name}/{inner}")));
        }
    }
    pointers
}

fn normalize(pointer: &str) -> String {
    pointer.rsplit('/').next().unwrap_or_default().to_ascii_lowercase().replace(['_', '-'], "")
}

pub(super) fn find_token_pointer(document: &Value, login: &Value) -> Option<String> {
    let pointers = response_fields(document, login);
    ["accesstoken", "token", "jwt", "authtoken", "idtoken"]
        .iter()
        .find_map(|name| pointers.iter().find(|pointer| normalize(pointer) == *name).cloned())
}

/// The field that fits the name of the items' parameter. `id` is not assumed for a parameter such
/// as `index`, where it would address another item.
fn find_id_pointer(document: &Value, create: &Value, parameter: &str) -> Option<String> {
    let pointers = response_fields(document, create);
    let wanted = normalize(parameter);
    let fits = |field: &str| {
        field.len() > 1 && wanted.ends_with(field)
            || (wanted.as_str(), field) == ("index", "number")
    };
    let best = pointers
        .into_iter()
        .filter(|pointer| fits(&normalize(pointer)))
        .max_by_key(|pointer| normalize(pointer).len());
    best.or_else(|| {
        (is_id_or_key_name(parameter) || parameter.ends_with("ID")).then(|| "/id".into())
    })
}

fn properties<'a>(
    document: &'a Value,
    schema: &'a Value,
) -> impl Iterator<Item = (&'a String, &'a Value)> {
    let schema = resolve_ref(document, schema);
    let parts = schema.get("allOf").and_then(Value::as_array).into_iter().flatten().chain([schema]);
    parts.filter_map(|part| resolve_ref(document, part).get("properties")?.as_object()).flatten()
}
