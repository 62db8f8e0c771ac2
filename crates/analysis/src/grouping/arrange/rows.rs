//! Sorts runs into labelled rows.

use crate::grouping::axes::row_dimensions;
use crate::grouping::dimensions::{Dimension, join_phrases};
use crate::grouping::layout::GroupRow;

/// `first_runs` has one run of each group.
pub(super) fn arrange_rows(
    all: &[Dimension],
    by: &Dimension,
    across: Option<&Dimension>,
    first_runs: &[usize],
) -> Vec<GroupRow> {
    let keys = row_dimensions(all, by, across);
    let facets = if across.is_some() { &keys[1..] } else { &keys[..] };
    let sort_key =
        |run: usize| Vec::from_iter(facets.iter().chain(&across).map(|key| sort_value(key, run)));
    let mut order = Vec::from_iter(0..by.levels.len());
    order.sort_by_cached_key(|run| sort_key(*run));

    let mut rows = Vec::new();
    for members in order.chunk_by(|a, b| sort_key(*a) == sort_key(*b)) {
        let example = members[0];
        let group_of = |first: &usize| {
            Vec::from_iter(
                members.iter().copied().filter(|run| by.levels[*run] == by.levels[*first]),
            )
        };
        rows.push(GroupRow {
            label: row_label(&keys, example),
            facet: if across.is_some() { row_label(facets, example) } else { String::new() },
            position: across.and_then(|across| Some(across.numbers.as_ref()?[example])),
            runs: first_runs.iter().map(group_of).collect(),
        });
    }
    rows
}

/// Numbers sort by their size, and other values by their first appearance.
fn sort_value(key: &Dimension, run: usize) -> u64 {
    match &key.numbers {
        // The bits of positive numbers sort like the numbers.
        Some(numbers) => numbers[run].to_bits(),
        None => key.levels[run] as u64,
    }
}

fn row_label(keys: &[&Dimension], run: usize) -> String {
    if let [only] = keys {
        return only.phrases[run].clone();
    }
    let phrases = Vec::from_iter(keys.iter().map(|key| key.phrase_among_others(run).to_owned()));
    join_phrases(phrases.iter())
}
