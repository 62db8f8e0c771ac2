//! Searches the fields of an operation's documented response.

use serde_json::Value;

use super::refs::resolve_ref;
use super::schema::properties;
use crate::id_names::letters_in_lower_case;

/// Maximum depth of the ID in a response.
const MAX_FIELD_DEPTH: usize = 3;
/// Bounds the time for a response with many nested objects.
const MAX_FIELDS: usize = 2_000;

/// The pointers of the fields in an operation's successful response, the outer ones first.
pub(super) fn response_pointers(document: &Value, create: &Value) -> Vec<String> {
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

pub(super) fn last_name_in_lower_case(pointer: &str) -> String {
    letters_in_lower_case(pointer.rsplit('/').next().unwrap_or_default())
}

pub(super) fn find_token_pointer(document: &Value, login: &Value) -> Option<String> {
    let pointers = response_pointers(document, login);
    ["accesstoken", "token", "jwt", "authtoken", "idtoken"].iter().find_map(|name| {
        pointers.iter().find(|pointer| last_name_in_lower_case(pointer) == *name).cloned()
    })
}
