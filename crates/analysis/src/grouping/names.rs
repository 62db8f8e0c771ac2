//! Finds the meaningful parts of the names of runs, files and folders.

mod order;
mod parts;
mod repeats;
mod timestamps;

pub use self::order::order_of_names;
pub(super) use self::order::{is_baseline_name, natural_order};
pub(super) use self::parts::independent_parts;
pub(super) use self::repeats::{is_repeat_word, remove_job_numbers, remove_repeat_numbers};
pub(super) use self::timestamps::{find_date, without_timestamps_and_seeds};

const SEPARATORS: [char; 9] = ['-', '_', ' ', ',', '#', '(', ')', '.', '/'];
/// They stay with the number before them.
const UNITS: [&str; 14] =
    ["us", "ms", "s", "sec", "m", "min", "h", "k", "b", "kb", "mb", "gb", "kib", "mib"];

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
