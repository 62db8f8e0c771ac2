//! Words a dimension's values for sentences and labels.

/// A number or a switch needs its key: `size 8`, `cache on`.
pub(super) fn phrase_with_key(key: &str, value: &str) -> String {
    let needs_key = value.parse::<f64>().is_ok()
        || ["on", "off", "true", "false", "yes", "no"].contains(&value);
    if needs_key { format!("{key} {value}") } else { value.into() }
}

/// Empty phrases are left out.
pub(in crate::grouping) fn join_phrases<'a>(phrases: impl Iterator<Item = &'a String>) -> String {
    Vec::from_iter(phrases.map(String::as_str).filter(|phrase| !phrase.is_empty())).join(", ")
}
