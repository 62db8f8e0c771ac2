//! Rates how surely a value in a response is the ID that a path uses.

use fwit_plan::protocol::edit::strip_query;

use super::Segment;
use super::distinctive::{is_distinctive, looks_like_id};
use super::earlier::is_write;
use crate::id_names::{is_id_or_key_name, is_path_of, letters_in_lower_case, referenced_noun};
use crate::imported_request::ImportedRequest;
use crate::json_values::JsonValue;
use crate::placeholders::Placeholders;
use crate::recorded_response::RecordedResponse;

/// Members of a response that only enclose its records.
const WRAPPERS: [&str; 11] = [
    "content", "data", "hits", "item", "items", "list", "records", "result", "results", "rows",
    "value",
];

/// Final path segments that follow the name of a collection.
const ACTIONS: [&str; 5] = ["add", "create", "list", "new", "search"];

/// How surely a value in a response is the ID that a path uses.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Fit {
    /// The response lists or returns a record of that collection.
    Record,
    /// It refers to one, as the `user_id` of a new note does.
    Reference,
    /// Only the value is the same.
    Value,
}

/// `None` if the value is no ID.
pub(super) fn fit_of(
    value: &JsonValue,
    segment: &Segment<'_>,
    request: &ImportedRequest,
    response: &RecordedResponse,
) -> Option<Fit> {
    let steps = value.pointer.split('/').skip(1);
    let steps = Vec::from_iter(
        steps.filter(|step| step.parse::<usize>().is_err() && !WRAPPERS.contains(step)),
    );
    let (name, parents) = steps.split_last().unwrap_or((&"id", &[]));
    let is_plain_id = ["id", "_id", "uuid", "uid", "key", "slug", "number"].contains(name);
    if !is_plain_id && !is_id_or_key_name(name) {
        return is_distinctive(segment.id).then_some(Fit::Reference);
    }
    let own_collection = collection_of(&request.path);
    let noun = referenced_noun(name).or(parents.last().map(|parent| letters_in_lower_case(parent)));
    let names_collection = |noun: &str| {
        is_path_of(&singular(noun), segment.collection) || is_path_of(noun, segment.collection)
    };
    let has_own_id =
        response.json.iter().any(|other| ["/id", "/data/id"].contains(&other.pointer.as_str()));
    Some(match noun {
        None if names_collection(&own_collection) => Fit::Record,
        None => Fit::Value,
        Some(noun) if has_own_id && is_write(request) && !is_path_of(&noun, &own_collection) => {
            Fit::Reference
        }
        Some(noun) if names_collection(&noun) => Fit::Record,
        Some(_) => Fit::Value,
    })
}

/// `notes` for `/users/5/notes/add`.
fn collection_of(path: &str) -> String {
    let mut segments = strip_query(path).trim_end_matches(".json").rsplit('/');
    let is_name = |segment: &&str| {
        !segment.is_empty()
            && !ACTIONS.contains(segment)
            && !looks_like_id(segment)
            && !segment.has_placeholder()
    };
    letters_in_lower_case(segments.find(is_name).unwrap_or_default())
}

pub(super) fn singular(collection: &str) -> String {
    match collection.strip_suffix("ies") {
        _ if collection.is_empty() || collection.has_placeholder() => "item".into(),
        Some(stem) => format!("{stem}y"),
        None => collection.strip_suffix('s').unwrap_or(collection).into(),
    }
}
