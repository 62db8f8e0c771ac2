//! Guesses from the name of a field or a variable what kind of record it identifies.

use fwit_plan::protocol::edit::{is_literal_id, strip_query};
use fwit_plan::protocol::{ID_WORDS, is_random_id};
use fwit_plan::secret::{letters_in_lower_case, split_into_lowercase_words};

use crate::urls::last_path_segment;

/// Whether a path variable names a container of keys, such as a table. Substituting the key there
/// would create a new table for each key.
pub(crate) fn is_key_container_name(name: &str) -> bool {
    const CONTAINERS: [&str; 14] = [
        "account",
        "bucket",
        "collection",
        "database",
        "index",
        "namespace",
        "org",
        "project",
        "queue",
        "schema",
        "table",
        "tenant",
        "topic",
        "version",
    ];
    let name = name.to_ascii_lowercase();
    let has_container_word = CONTAINERS.iter().any(|word| name.contains(word));
    name == "db" || (has_container_word && !is_id_or_key_name(&name))
}

/// Whether a name is that of a key: `ID`, `item_key`, `userId`.
pub(crate) fn is_id_or_key_name(name: &str) -> bool {
    let lower = name.to_ascii_lowercase();
    ["id", "key", "k", "uuid", "guid"].contains(&lower.as_str())
        || ["_id", "-id", "_key", "-key"].iter().any(|end| lower.ends_with(end))
        || name.ends_with("Id")
}

/// What a field refers to: `user` for `user_id` and `userIds`. `None` if it is no reference.
pub(crate) fn referenced_noun(field: &str) -> Option<String> {
    let noun = ["_id", "-id", "Id", "ID", "_uuid", "Uuid"]
        .iter()
        .find_map(|suffix| field.strip_suffix('s').unwrap_or(field).strip_suffix(suffix))?;
    (noun.len() > 2).then(|| letters_in_lower_case(noun))
}

pub(crate) fn is_collection(segment: &str) -> bool {
    segment.ends_with('s') && segment != "status"
}

/// Whether a path ends with a noun or its plural.
pub(crate) fn is_path_of(noun: &str, path: &str) -> bool {
    let last = letters_in_lower_case(last_path_segment(strip_query(path).trim_end_matches('/')));
    let stem = noun.trim_end_matches('y');
    last.strip_prefix(noun).is_some_and(|ending| ["", "s", "es"].contains(&ending))
        || last.strip_prefix(stem) == Some("ies")
}

/// A shorter value may be in a response by chance.
pub(crate) const MIN_DISTINCTIVE_CHARS: usize = 8;

pub(crate) fn is_distinctive(value: &str) -> bool {
    value.chars().count() >= MIN_DISTINCTIVE_CHARS
        && value.contains(|c: char| c.is_ascii_digit())
        && !value.contains(char::is_whitespace)
}

/// Members of a response that only enclose its records.
pub(crate) const WRAPPERS: [&str; 11] = [
    "content", "data", "hits", "item", "items", "list", "records", "result", "results", "rows",
    "value",
];

/// Whether a member of a record has that record's own ID.
pub(crate) fn is_own_id_name(name: &str) -> bool {
    ["id", "_id", "uuid", "uid", "key", "slug", "number", "pk"].contains(&name)
}

/// What has an ID without being a record.
const NON_RECORD_NOUNS: [&str; 6] = ["build", "correlation", "form", "request", "session", "trace"];

/// Whether a field has the ID of a record: `id`, `post_ID` or `noteIds[]`.
pub(crate) fn is_record_id_name(name: &str) -> bool {
    let words = split_into_lowercase_words(name);
    let mut from_end =
        words.iter().rev().map(String::as_str).filter(|word| word.parse::<usize>().is_err());
    from_end.next().is_some_and(|word| ID_WORDS.contains(&word))
        && from_end.next().is_none_or(|noun| !NON_RECORD_NOUNS.contains(&noun))
}

/// The segments of a path, each after the one before it.
pub(crate) fn list_segments(path: &str) -> impl Iterator<Item = (&str, &str)> {
    let path = strip_query(path).trim_end_matches('/');
    let segments = path.trim_end_matches(".json").split(['/', ':']);
    segments.clone().zip(segments.skip(1))
}

/// A number after `/api`, or a digit at the start of a path, is a version.
pub(crate) fn is_fixed_id(collection: &str, segment: &str) -> bool {
    let is_version = collection == "api" && !is_distinctive(segment)
        || collection.is_empty() && segment.len() == 1;
    (is_literal_id(segment) || is_random_id(segment)) && !is_version
}

/// How forms say that a field refers to no record.
pub(crate) fn is_absent_id(value: &str) -> bool {
    ["", "0", "-1", "null", "undefined"].contains(&value)
}
