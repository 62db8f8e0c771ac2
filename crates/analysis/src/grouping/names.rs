//! Finds the meaningful parts of the names of runs, files and folders.

mod repeats;
mod timestamps;

use std::collections::BTreeMap;

pub(super) use self::repeats::{is_repeat_word, remove_job_numbers, remove_repeat_numbers};
pub(super) use self::timestamps::{find_date, without_timestamps_and_seeds};

const SEPARATORS: [char; 9] = ['-', '_', ' ', ',', '#', '(', ')', '.', '/'];
/// A group with such a name is the baseline, wherever its files come in the alphabet.
const BASELINE_NAMES: [&str; 9] =
    ["baseline", "base", "before", "old", "main", "master", "control", "stable", "sticky"];
/// They stay with the number before them.
const UNITS: [&str; 14] =
    ["us", "ms", "s", "sec", "m", "min", "h", "k", "b", "kb", "mb", "gb", "kib", "mib"];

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

/// Where a token ends.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Boundary {
    Separator,
    /// Letters meet digits.
    Digits,
}

/// The boundary before this byte. A dot between digits is part of a number or version, and `=`
/// belongs to its key.
pub(super) fn boundary_at(text: &str, at: usize) -> Option<Boundary> {
    let (head, tail) = text.split_at_checked(at)?;
    let mut earlier = head.chars().rev();
    let before = earlier.next()?;
    let after = tail.chars().next()?;
    let is_in_number = before == '.'
        && after.is_ascii_digit()
        && earlier.next().is_some_and(|c| c.is_ascii_digit());
    if SEPARATORS.contains(&before) {
        return (!is_in_number).then_some(Boundary::Separator);
    }
    let starts_number = after.is_ascii_digit() && !before.is_ascii_digit();
    (starts_number || before.is_ascii_digit() && after.is_alphabetic()).then_some(Boundary::Digits)
}

fn begins_with_unit(text: &str) -> bool {
    let word = text.split(|c: char| !c.is_alphabetic()).next().unwrap_or_default();
    let is_last = !text[word.len()..].starts_with(|c: char| c.is_ascii_digit());
    is_last && UNITS.contains(&word.to_lowercase().as_str())
}

/// Each token keeps the separator after it. With [`Boundary::Separator`], tokens are whole words.
fn tokens(name: &str, finest: Boundary) -> Vec<&str> {
    let mut tokens = Vec::new();
    let mut start = 0;
    for at in 1..name.len() {
        let is_end = match boundary_at(name, at) {
            Some(Boundary::Separator) => true,
            Some(Boundary::Digits) => finest == Boundary::Digits && !begins_with_unit(&name[at..]),
            None => false,
        };
        if is_end {
            tokens.push(&name[start..at]);
            start = at;
        }
    }
    tokens.push(&name[start..]);
    tokens
}

/// Without separators at its ends. Parentheses stay if they are paired.
fn join(tokens: &[&str]) -> String {
    let text = tokens.concat();
    let text = text.trim_matches(|c| SEPARATORS.contains(&c) && !"()".contains(c));
    let are_paired = text.contains('(') == text.contains(')');
    if are_paired { text.into() } else { text.trim_matches(SEPARATORS).into() }
}

/// A sort key by which numbers compare by their values.
pub(super) fn natural_order(name: &str) -> Vec<(usize, Vec<u8>)> {
    let parts = name.as_bytes().chunk_by(|a, b| a.is_ascii_digit() == b.is_ascii_digit());
    parts
        .map(|part| (if part[0].is_ascii_digit() { part.len() } else { usize::MAX }, part.to_vec()))
        .collect()
}

pub(super) fn is_baseline_name(name: &str) -> bool {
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

/// Without the first and last words that all share. A number keeps its last word.
pub(super) fn without_common_words(names: &[String]) -> Vec<String> {
    let mut all = Vec::from_iter(names.iter().map(|name| tokens(name, Boundary::Separator)));
    let has_letter = |words: &[&str]| words.concat().contains(char::is_alphabetic);
    let Some(mut first) = all.first().cloned() else { return Vec::new() };
    // In `sync_commit=on`, the first word belongs to the key.
    let begins_key = |words: &[&str]| {
        words[0].ends_with('_') && !words[0].contains('=') && words[1].contains('=')
    };
    while all.iter().all(|words| {
        words.len() > 1 && words[0] == first[0] && has_letter(&words[1..]) && !begins_key(words)
    }) {
        all.iter_mut().chain([&mut first]).for_each(|words| drop(words.drain(..1)));
    }
    while all.iter().all(|words| {
        words.len() > 1 && words.last() == first.last() && has_letter(&words[..words.len() - 1])
    }) {
        all.iter_mut().chain([&mut first]).for_each(|words| words.truncate(words.len() - 1));
    }
    all.iter().map(|words| join(words)).collect()
}

pub(super) fn distinct_count(values: &[String]) -> usize {
    level_count(&levels_of(values))
}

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
pub(super) fn independent_parts(names: &[String]) -> Vec<Vec<String>> {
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

/// The text around a name's only number, and that number: `c8` gives `c` and 8. `4k` is 4,000.
pub(super) fn split_quantity(name: &str) -> Option<(String, f64)> {
    let (before, rest) = name.split_at(name.find(|c: char| c.is_ascii_digit())?);
    let after = rest.trim_start_matches(|c: char| c.is_ascii_digit() || c == '.');
    let number: f64 = rest[..rest.len() - after.len()].parse().ok()?;
    let (factor, after) = match after {
        "k" | "K" => (1e3, ""),
        "M" => (1e6, ""),
        _ => (1.0, after),
    };
    number.is_finite().then(|| (join(&[before.trim_end_matches('='), after]), number * factor))
}
