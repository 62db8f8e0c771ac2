//! Recognizes a POST that changes all the records that a query, a filter or a list of IDs selects.

use serde_json::Value;

use super::encoding::percent_decode;
use super::file::RequestSpec;
use super::id_syntax::is_literal_id;
use super::path_parts::{query_of, segments_with_actions};
use crate::secret::split_into_lowercase_words;

/// Fields and parameters that select records by their content.
const FILTER_FIELDS: [&str; 7] =
    ["criteria", "filter", "filters", "q", "query", "selector", "where"];

/// Words in the final path segment of a POST that only reads the records that it selects.
const READING_WORDS: [&str; 20] = [
    "aggregate",
    "autocomplete",
    "count",
    "export",
    "fetch",
    "filter",
    "find",
    "get",
    "graphql",
    "list",
    "lookup",
    "mget",
    "query",
    "read",
    "recommend",
    "retrieve",
    "scroll",
    "select",
    "stats",
    "suggest",
];

/// Whether a POST with these parameters and top-level fields changes the records that a query, a
/// filter or a list of IDs selects. `POST /users/suspend` does, but a create or a search does not.
pub fn changes_selected_records(path: &str, names: &[String]) -> bool {
    let segments = segments_with_actions(path);
    let Some((last, parents)) = segments.split_last() else { return false };
    // `suspend_by_query` is no query.
    let words = split_into_lowercase_words(last);
    let mut action = words.iter().take_while(|word| *word != "by");
    if action.any(|word| READING_WORDS.contains(&word.as_str()))
        || segments.iter().any(|segment| segment.to_ascii_lowercase().ends_with("search"))
    {
        return false;
    }
    let is_item = |segment: &str| is_literal_id(segment) || segment.contains('{');
    let mut below_last_item = parents.iter().rev().take_while(|segment| !is_item(segment));
    let is_below_collection = below_last_item.any(|segment| segment.ends_with('s'));
    let has_ids = names
        .iter()
        .any(|name| split_into_lowercase_words(name).last().is_some_and(|word| word == "ids"));
    let has_filter =
        names.iter().any(|name| FILTER_FIELDS.contains(&name.to_ascii_lowercase().as_str()));
    let selects_in_collection = is_below_collection && (has_ids || has_filter);
    let is_action_on_ids = has_ids && !last.ends_with('s');
    selects_in_collection || is_action_on_ids
}

/// The names of a request's query parameters and top-level fields. A repeated `id` and a body that
/// is a list of values count as `ids`, and a query without a body as `filter`.
pub(super) fn selector_names(request: &RequestSpec) -> Vec<String> {
    let form_names = |form: &str| -> Vec<String> {
        let names =
            form.split('&').filter_map(|pair| Some(percent_decode(pair.split_once('=')?.0)));
        names.map(|name| name.split('[').next().unwrap_or_default().to_string()).collect()
    };
    let mut names = form_names(query_of(&request.path));
    let parsed = request
        .body
        .as_ref()
        .and_then(Value::as_str)
        .and_then(|text| crate::json::parse_json::<Value>(text.as_bytes()).ok());
    match parsed.as_ref().or(request.body.as_ref()) {
        Some(Value::Object(members)) => names.extend(members.keys().cloned()),
        Some(Value::Array(items)) if !items.iter().any(Value::is_object) => {
            names.push("ids".into());
        }
        Some(Value::String(form)) => names.extend(form_names(form)),
        None if !names.is_empty() => names.push("filter".into()),
        _ => {}
    }
    if names.iter().filter(|name| *name == "id").count() > 1 {
        names.push("ids".into());
    }
    names
}
