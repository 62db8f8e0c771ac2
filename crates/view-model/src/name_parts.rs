//! Looks for a phrase in the name of a run or a group.

/// Whether the phrase is one of the name's parts, as `3 nodes` is in `50 clients, 3 nodes`. Files
/// store a name only as text, whether it was generated or typed.
pub(crate) fn is_part_of_name(phrase: &str, name: &str) -> bool {
    name.split(", ").any(|part| part == phrase)
}
