//! Finds the meaningful parts of the names of runs, files and folders.

use std::collections::{BTreeMap, BTreeSet};

const SEPARATORS: [char; 9] = ['-', '_', ' ', ',', '#', '(', ')', '.', '/'];
/// A group with such a name is the baseline, wherever its files come in the alphabet.
const BASELINE_NAMES: [&str; 9] =
    ["baseline", "base", "before", "old", "main", "master", "control", "stable", "sticky"];
/// A number after such a word, or its plural, is no repeat.
const COUNTED_WORDS: [&str; 20] = [
    "http",
    "tls",
    "version",
    "ver",
    "gen",
    "client",
    "user",
    "vu",
    "conn",
    "connection",
    "thread",
    "worker",
    "process",
    "node",
    "replica",
    "instance",
    "pod",
    "shard",
    "core",
    "cpu",
];
const REPEAT_WORDS: [&str; 12] = [
    "r",
    "run",
    "rep",
    "repeat",
    "repetition",
    "round",
    "trial",
    "try",
    "iter",
    "iteration",
    "attempt",
    "take",
];
/// They stay with the number before them.
const UNITS: [&str; 14] =
    ["us", "ms", "s", "sec", "m", "min", "h", "k", "b", "kb", "mb", "gb", "kib", "mib"];
/// In these patterns, `9` is any digit and `-` any punctuation or `T`.
const DATE_PATTERNS: [&str; 4] = ["2099-99-99", "20999999", "1999999999999", "1999999999"];
const TIME_PATTERNS: [&str; 9] = [
    "-99-99-99.999999",
    "-99-99-99.999",
    "-99-99-99",
    "-999999",
    "999999999",
    "999999",
    "-99-99",
    "-9999",
    "",
];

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

fn strip_pattern<'a>(text: &'a str, pattern: &str) -> Option<&'a str> {
    let (head, rest) = text.split_at_checked(pattern.len())?;
    head.bytes()
        .zip(pattern.bytes())
        .all(|(byte, expected)| match expected {
            b'9' => byte.is_ascii_digit(),
            b'-' => b"-_.: T".contains(&byte),
            _ => byte == expected,
        })
        .then_some(rest)
}

/// The date of the timestamp at the start of a text, and the text after that timestamp.
fn split_timestamp(text: &str) -> Option<(&str, &str)> {
    // Round numbers are sizes or counts.
    let dates = DATE_PATTERNS.iter().filter(|_| text.get(2..8) != Some("000000"));
    dates.into_iter().find_map(|date| {
        let after_date = strip_pattern(text, date)?;
        let mut ends = TIME_PATTERNS.iter().filter_map(|time| strip_pattern(after_date, time));
        let rest = ends.find(|rest| !rest.starts_with(|c: char| c.is_ascii_digit()))?;
        let after_zone = ["Z", "+99-99", "+9999"].iter().find_map(|zone| strip_pattern(rest, zone));
        Some((&text[..date.len()], after_zone.unwrap_or(rest)))
    })
}

/// The last calendar date in a path, as it is written there.
pub(super) fn find_date(path: &str) -> Option<&str> {
    let starts = path.match_indices("20").map(|(at, _)| at);
    let numbers = starts.filter(|at| !path[..*at].ends_with(|c: char| c.is_ascii_digit()));
    numbers.filter_map(|at| Some(split_timestamp(&path[at..])?.0)).last()
}

fn strip_seed(text: &str) -> Option<&str> {
    let number = text.strip_prefix("seed")?.trim_start_matches([' ', '-', '_', '=']);
    Some(number.trim_start_matches(|c: char| c.is_ascii_digit()))
        .filter(|rest| rest.len() < number.len())
}

pub(super) fn without_timestamps_and_seeds(mut name: &str) -> String {
    let mut kept = String::new();
    while let Some(next) = name.chars().next() {
        let rest = split_timestamp(name)
            .map(|(_, rest)| rest)
            .or(strip_seed(name))
            .filter(|_| !kept.ends_with(|c: char| c.is_ascii_digit()));
        kept.extend(rest.is_none().then_some(next));
        name = rest.map_or(&name[next.len_utf8()..], |rest| rest.trim_start_matches(SEPARATORS));
    }
    join(&[&kept])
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
    let is_end = |at: &usize| {
        let found =
            boundary_at(name, *at).filter(|found| [Boundary::Separator, finest].contains(found));
        found.is_some_and(|found| found == Boundary::Separator || !begins_with_unit(&name[*at..]))
    };
    let ends = (1..name.len()).filter(is_end).chain([name.len()]);
    ends.scan(0, |start, end| Some(&name[std::mem::replace(start, end)..end])).collect()
}

fn join(tokens: &[&str]) -> String {
    let text = tokens.concat();
    let text = text.trim_matches(|c| SEPARATORS.contains(&c) && !"()".contains(c));
    if text.contains('(') == text.contains(')') { text } else { text.trim_matches(SEPARATORS) }
        .into()
}

/// The word of a token in lower case. For `run=R`, it is the key.
fn word_of(token: &str) -> String {
    token.trim_end_matches(SEPARATORS).split('=').next().unwrap_or_default().to_lowercase()
}

pub(super) fn is_repeat_word(token: &str) -> bool {
    REPEAT_WORDS.contains(&word_of(token).as_str())
}

fn parse_repeat_number(token: &str) -> Option<u32> {
    token.trim_end_matches(SEPARATORS).parse().ok()
}

/// Removes `run-2`, `r2` or `run=R2` from anywhere in a name, together with any timestamp.
fn split_labelled_repeat(name: &str) -> Option<(String, u32)> {
    let name = without_timestamps_and_seeds(name);
    let tokens = tokens(&name, Boundary::Digits);
    (1..tokens.len()).rev().find_map(|index| {
        let number =
            parse_repeat_number(tokens[index]).filter(|_| is_repeat_word(tokens[index - 1]))?;
        Some((join(&[&tokens[..index - 1], &tokens[index + 1..]].concat()), number))
    })
}

/// Removes the number of `before-2`, `before.2` or `before2`, but not that of `v2`, `1.2`,
/// `workers-2` or `size=2`.
fn split_trailing_repeat(name: &str) -> Option<(String, u32)> {
    let tokens = tokens(name, Boundary::Digits);
    let (last, stem) = tokens.split_last()?;
    let is_repeat = stem.last().is_none_or(|before| {
        let word = word_of(before);
        let is_counted = COUNTED_WORDS
            .iter()
            .any(|counted| matches!(word.strip_prefix(counted), Some("" | "s" | "es")));
        !is_counted
            && (before.ends_with(SEPARATORS)
                || word.len() > 2 && before.chars().all(char::is_alphabetic))
    });
    Some((join(stem), parse_repeat_number(last).filter(|_| is_repeat)?))
}

/// Removes repeat numbers: those that run consecutively from 0 or 1 among runs that are otherwise
/// alike. `context` has the level of each run's other dimensions.
pub(super) fn remove_repeat_numbers(names: &mut [String], context: &[usize], needs_label: bool) {
    let splits = Vec::from_iter(names.iter().map(|name| {
        split_labelled_repeat(name).or_else(|| split_trailing_repeat(name).filter(|_| !needs_label))
    }));
    let mut numbers = BTreeMap::<(&str, _), BTreeSet<u32>>::new();
    for (split, context) in splits.iter().zip(context) {
        if let Some((stem, number)) = split {
            numbers.entry((stem, context)).or_default().insert(*number);
        }
    }
    // The first repeat may have no number.
    for (_, context) in names.iter().zip(context).filter(|(name, _)| name.is_empty()) {
        numbers.entry(("", context)).and_modify(|set| set.extend(set.contains(&2).then_some(1)));
    }
    let last_if_consecutive = |set: &BTreeSet<u32>| {
        let first = *set.first()?;
        let last = *set.last()?;
        (first <= 1 && last > first && (last - first) as usize == set.len() - 1).then_some(last)
    };
    let Some(last) = numbers.values().filter_map(last_if_consecutive).max() else { return };
    for ((name, split), context) in names.iter_mut().zip(&splits).zip(context) {
        // Other groups may lack some of these repeats.
        if let Some((stem, _)) = split
            && numbers[&(stem.as_str(), context)].last() <= Some(&last)
        {
            name.clone_from(stem);
        }
    }
}

/// Removes the numbers of CI jobs, as in `main/88123`: long and not round, one for each run, and
/// inside of other groups.
pub(super) fn remove_job_numbers(names: &mut [String], context: &[usize]) {
    let is_job =
        |number: u64| number >= 1000 && !number.is_multiple_of(100) && !number.is_power_of_two();
    let numbers = Vec::from_iter(names.iter().filter_map(|name| {
        name.trim_start_matches("job").trim_start_matches(SEPARATORS).parse::<u64>().ok()
    }));
    if level_count(context) > 1
        && level_count(&levels_of(&numbers)) == names.len()
        && 2 * numbers.iter().filter(|number| is_job(**number)).count() > names.len()
    {
        names.fill(String::new());
    }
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
