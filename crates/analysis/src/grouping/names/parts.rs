//! Splits names into parts that vary independently.

use super::{Boundary, join, split_quantity, tokens, without_common_words};
use crate::grouping::levels::distinct_count;

/// Whether most combinations of the two parts occur, or the heads are series over one quantity.
fn vary_independently(heads: &[String], tails: &[String], names: usize) -> bool {
    let head_count = distinct_count(heads);
    let tail_count = distinct_count(tails);
    let units = tails.iter().map(|tail| Some(split_quantity(tail)?.0)).collect::<Option<Vec<_>>>();
    let has_common_unit = units.is_some_and(|units| {
        distinct_count(&units) == 1 && !["", "v"].contains(&units[0].as_str())
    });
    has_common_unit && (2..=names / 2).contains(&head_count)
        || head_count.max(tail_count) < names && 2 * names > head_count * tail_count
}

/// Splits names such as `old-c8` or `oak64users` into parts that vary independently, without the
/// words that all share. Each part has one entry per name.
pub(in crate::grouping) fn independent_parts(names: &[String]) -> Vec<Vec<String>> {
    let names = without_common_words(names);
    let count = distinct_count(&names);
    for finest in [Boundary::Separator, Boundary::Digits] {
        let all = Vec::from_iter(names.iter().map(|name| tokens(name, finest)));
        let lengths = 1..all.iter().map(Vec::len).min().unwrap_or_default();
        let mut cuts = Vec::from_iter(lengths.flat_map(|length| [(length, false), (length, true)]));
        // The letters before a number are usually its unit, as in `c8t4`.
        cuts.sort_by_key(|(_, is_from_end)| *is_from_end && finest == Boundary::Digits);
        for (length, is_from_end) in cuts {
            let (heads, tails): (Vec<_>, Vec<_>) = all
                .iter()
                .map(|tokens| {
                    tokens.split_at(if is_from_end { tokens.len() - length } else { length })
                })
                .map(|(head, tail)| (join(head), join(tail)))
                .unzip();
            if vary_independently(&heads, &tails, count) {
                return [independent_parts(&heads), independent_parts(&tails)].concat();
            }
        }
    }
    vec![names]
}
