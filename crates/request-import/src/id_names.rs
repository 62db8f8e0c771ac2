//! Guesses from the name of a field or a variable what kind of record it identifies.

use fwit_plan::protocol::edit::strip_query;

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

pub(crate) fn letters_in_lower_case(text: &str) -> String {
    text.to_ascii_lowercase().replace(['_', '-'], "")
}

/// What a field refers to: `user` for `user_id` and `userIds`. `None` if it is no reference.
pub(crate) fn referenced_noun(field: &str) -> Option<String> {
    let noun = ["_id", "-id", "Id", "ID", "_uuid", "Uuid"]
        .iter()
        .find_map(|suffix| field.strip_suffix('s').unwrap_or(field).strip_suffix(suffix))?;
    (noun.len() > 2).then(|| letters_in_lower_case(noun))
}

/// Whether a path ends with a noun or its plural.
pub(crate) fn is_path_of(noun: &str, path: &str) -> bool {
    let last = letters_in_lower_case(last_path_segment(strip_query(path).trim_end_matches('/')));
    let stem = noun.trim_end_matches('y');
    last.strip_prefix(noun).is_some_and(|ending| ["", "s", "es"].contains(&ending))
        || last.strip_prefix(stem) == Some("ies")
}
