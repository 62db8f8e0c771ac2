//! Sorts names as a reader expects, with a baseline first.

use super::without_common_words;

/// A group with such a name is the baseline, wherever its files come in the alphabet.
const BASELINE_NAMES: [&str; 9] =
    ["baseline", "base", "before", "old", "main", "master", "control", "stable", "sticky"];

/// A sort key by which numbers compare by their values.
pub(in crate::grouping) fn natural_order(name: &str) -> Vec<(usize, Vec<u8>)> {
    let parts = name.as_bytes().chunk_by(|a, b| a.is_ascii_digit() == b.is_ascii_digit());
    parts
        .map(|part| (if part[0].is_ascii_digit() { part.len() } else { usize::MAX }, part.to_vec()))
        .collect()
}

pub(in crate::grouping) fn is_baseline_name(name: &str) -> bool {
    BASELINE_NAMES.contains(&name.to_lowercase().as_str())
}

/// The indexes of names, the baseline first. Names in alphabetical order get their numbers in
/// order, because file listings put v1.10 before v1.9.
pub fn order_of_names(names: &[String]) -> Vec<usize> {
    let mut order = Vec::from_iter(0..names.len());
    if names.is_sorted() {
        order.sort_by_cached_key(|index| natural_order(&names[*index]));
    }
    let distinct = without_common_words(names);
    order.sort_by_key(|index| !is_baseline_name(&distinct[*index]));
    order
}
