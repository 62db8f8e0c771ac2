//! Suggests the valid name that a wrong one was probably meant to be.

/// The time to compare a name grows with its length, and a file may have any.
const MAX_COMPARED_CHARS: usize = 100;

/// A misspelling has at most one edit for this many bytes of the valid name.
const BYTES_PER_EDIT: usize = 3;

/// Shorter names begin alike by chance.
const MIN_PREFIX_BYTES: usize = 4;

/// The candidate that `name` is probably a misspelling of.
pub fn closest_name<'a>(name: &str, valid: impl IntoIterator<Item = &'a str>) -> Option<&'a str> {
    let name = name.chars().take(MAX_COMPARED_CHARS).collect::<String>().to_lowercase();
    let distance = |known: &'a str| {
        let edits = strsim::osa_distance(&name, known);
        let shorter = name.len().min(known.len());
        let is_prefix =
            shorter >= MIN_PREFIX_BYTES && (known.starts_with(&name) || name.starts_with(known));
        let is_close = BYTES_PER_EDIT * edits <= known.len().max(BYTES_PER_EDIT);
        (is_close || is_prefix).then_some((edits, known))
    };
    valid.into_iter().filter_map(distance).min_by_key(|(edits, _)| *edits).map(|(_, known)| known)
}

/// `write “a”` if a valid name is close, and otherwise a list of all.
pub fn suggest_name(name: &str, valid: &[&str]) -> String {
    match closest_name(name, valid.iter().copied()) {
        Some(closest) => format!("write “{closest}”"),
        None => format!("choose one of: {}", valid.join(", ")),
    }
}
