//! Splits names into parts that vary independently.

use super::{Boundary, join, split_quantity, tokens, without_common_words};
use crate::grouping::levels::distinct_count;

/// What precedes a number without being its unit: nothing, or the `v` of a version.
const NOT_UNITS: [&str; 2] = ["", "v"];

/// Where all names are cut in two, as a number of tokens.
#[derive(Clone, Copy)]
enum Cut {
    AfterFirst(usize),
    BeforeLast(usize),
}

/// The two parts of each name.
struct Halves {
    heads: Vec<String>,
    tails: Vec<String>,
}

/// Splits names such as `old-c8` or `oak64users` into parts that vary independently, without the
/// words that all share. Each part has one entry per name.
pub(in crate::grouping) fn independent_parts(names: &[String]) -> Vec<Vec<String>> {
    let names = without_common_words(names);
    match find_independent_halves(&names) {
        Some(Halves { heads, tails }) => {
            [independent_parts(&heads), independent_parts(&tails)].concat()
        }
        None => vec![names],
    }
}

fn find_independent_halves(names: &[String]) -> Option<Halves> {
    let name_count = distinct_count(names);
    for finest in [Boundary::Separator, Boundary::Digits] {
        let tokenized = Vec::from_iter(names.iter().map(|name| tokens(name, finest)));
        let fewest_tokens = tokenized.iter().map(Vec::len).min().unwrap_or_default();
        for cut in cuts_in_order(fewest_tokens, finest) {
            let mut halves = Halves { heads: Vec::new(), tails: Vec::new() };
            for tokens in &tokenized {
                let (head, tail) = tokens.split_at(cut.position(tokens.len()));
                halves.heads.push(join(head));
                halves.tails.push(join(tail));
            }
            if halves.form_grid(name_count) || halves.form_series(name_count) {
                return Some(halves);
            }
        }
    }
    None
}

/// The cuts that leave no part empty, the likeliest first.
fn cuts_in_order(fewest_tokens: usize, finest: Boundary) -> Vec<Cut> {
    let lengths = 1..fewest_tokens;
    if finest == Boundary::Digits {
        // The letters before a number are usually its unit, as in `c8t4`, so the front comes first.
        return lengths.clone().map(Cut::AfterFirst).chain(lengths.map(Cut::BeforeLast)).collect();
    }
    lengths.flat_map(|length| [Cut::AfterFirst(length), Cut::BeforeLast(length)]).collect()
}

impl Cut {
    fn position(self, token_count: usize) -> usize {
        match self {
            Cut::AfterFirst(length) => length,
            Cut::BeforeLast(length) => token_count - length,
        }
    }
}

impl Halves {
    /// Whether neither part alone tells the names apart, and more than half of their combinations
    /// occur.
    fn form_grid(&self, name_count: usize) -> bool {
        let head_count = distinct_count(&self.heads);
        let tail_count = distinct_count(&self.tails);
        head_count.max(tail_count) < name_count && 2 * name_count > head_count * tail_count
    }

    /// Whether the tails are values of one quantity, for several heads with two names each on
    /// average. The heads need not have the same values.
    fn form_series(&self, name_count: usize) -> bool {
        let unit_of = |tail: &String| split_quantity(tail).map(|(unit, _)| unit);
        let Some(units) = self.tails.iter().map(unit_of).collect::<Option<Vec<_>>>() else {
            return false;
        };
        let has_one_unit = distinct_count(&units) == 1
            && units.iter().all(|unit| !NOT_UNITS.contains(&unit.as_str()));
        has_one_unit && (2..=name_count / 2).contains(&distinct_count(&self.heads))
    }
}
