//! Numbers distinct values, so that lists can be compared by which runs they tell apart.

use std::collections::BTreeMap;

/// Numbers the distinct values in the order in which they first appear.
pub(super) fn levels_of<T: Ord>(values: impl IntoIterator<Item = T>) -> Vec<usize> {
    let mut known = BTreeMap::new();
    values
        .into_iter()
        .map(|value| {
            let next = known.len();
            *known.entry(value).or_insert(next)
        })
        .collect()
}

pub(super) fn level_count(levels: &[usize]) -> usize {
    levels.iter().max().map_or(0, |last| last + 1)
}

pub(super) fn distinct_count(values: &[String]) -> usize {
    level_count(&levels_of(values))
}
