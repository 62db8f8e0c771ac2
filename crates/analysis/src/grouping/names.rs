//! Finds the meaningful parts of run and file names.

use std::collections::{BTreeMap, BTreeSet};

const SEPARATORS: [char; 7] = ['-', '_', ' ', ',', '#', '(', ')'];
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

fn strip_timestamp(text: &str) -> Option<&str> {
    // Round numbers are sizes or counts.
    let dates = DATE_PATTERNS
        .iter()
        .filter(|_| text.get(2..8) != Some("000000"))
        .filter_map(|date| strip_pattern(text, date));
    let mut ends = dates
        .flat_map(|rest| TIME_PATTERNS.iter().filter_map(move |time| strip_pattern(rest, time)));
    ends.find(|rest| !rest.starts_with(|c: char| c.is_ascii_digit()))
        .map(|rest| rest.strip_prefix('Z').unwrap_or(rest))
}

fn strip_seed(text: &str) -> Option<&str> {
    let number = text.strip_prefix("seed")?.trim_start_matches([' ', '-', '_', '=']);
    Some(number.trim_start_matches(|c: char| c.is_ascii_digit()))
        .filter(|rest| rest.len() < number.len())
}

pub(super) fn without_timestamps_and_seeds(mut name: &str) -> String {
    let mut kept = String::new();
    while let Some(next) = name.chars().next() {
        let rest = strip_timestamp(name)
            .or(strip_seed(name))
            .filter(|_| !kept.ends_with(|c: char| c.is_ascii_digit()));
        kept.extend(rest.is_none().then_some(next));
        name = rest.map_or(&name[next.len_utf8()..], |rest| rest.trim_start_matches(SEPARATORS));
    }
    join(&[&kept])
}

/// Each word keeps the separator after it.
fn words(name: &str) -> Vec<&str> {
    name.split_inclusive(SEPARATORS).collect()
}

fn join(words: &[&str]) -> String {
    let text = words.concat();
    let text = text.trim_matches(['-', '_', ' ', ',', '#', '.']);
    if text.contains('(') == text.contains(')') { text } else { text.trim_matches(SEPARATORS) }
        .into()
}

fn split_number(word: &str) -> Option<(&str, u32)> {
    let word = word.trim_end_matches(SEPARATORS);
    let stem = word.trim_end_matches(|c: char| c.is_ascii_digit());
    Some((stem, word[stem.len()..].parse().ok()?))
}

/// Removes `run-2` or `r2` from anywhere in a name.
fn split_labelled_repeat(name: &str) -> Option<(String, u32)> {
    let (words, is_label) = (words(name), |word: &str| {
        REPEAT_WORDS.contains(
            &word.trim_end_matches(SEPARATORS).trim_end_matches('=').to_lowercase().as_str(),
        )
    });
    (0..words.len()).rev().find_map(|index| {
        let (stem, number) = split_number(words[index])?;
        let from = if stem.is_empty() {
            index.checked_sub(1).filter(|before| is_label(words[*before]))?
        } else {
            is_label(stem).then_some(index)?
        };
        Some((join(&[&words[..from], &words[index + 1..]].concat()), number))
    })
}

/// Removes the number of `before-2`, `before.2` or `before2`, but not that of `v2`, `1.2` or
/// `clients=2`.
fn split_trailing_repeat(name: &str) -> Option<(String, u32)> {
    const VERSIONED_WORDS: [&str; 5] = ["http", "tls", "version", "ver", "gen"];
    let (stem, number) = split_number(name)?;
    let last = stem.rsplit(SEPARATORS).next().unwrap_or_default();
    let letters = last.strip_suffix('.').unwrap_or(last);
    (last.is_empty()
        || letters.len() > 2
            && letters.chars().all(char::is_alphabetic)
            && !VERSIONED_WORDS.contains(&letters))
    .then(|| (join(&[stem]), number))
}

/// Removes repeat numbers: those that run consecutively from 0 or 1 among runs that are otherwise
/// alike. `context` has the level of each run's other dimensions.
pub(super) fn remove_repeat_numbers(names: &mut [String], context: &[usize], needs_label: bool) {
    let splits = Vec::from_iter(names.iter().map(|name| {
        split_labelled_repeat(name).or_else(|| split_trailing_repeat(name).filter(|_| !needs_label))
    }));
    let mut numbers = BTreeMap::<_, BTreeSet<u32>>::new();
    for (split, context) in splits.iter().zip(context) {
        if let Some((stem, number)) = split {
            numbers.entry((stem, context)).or_default().insert(*number);
        }
    }
    let last_if_consecutive = |set: &BTreeSet<u32>| {
        let (first, last) = (*set.first()?, *set.last()?);
        (first <= 1 && last > first && (last - first) as usize == set.len() - 1).then_some(last)
    };
    let Some(last) = numbers.values().filter_map(last_if_consecutive).max() else { return };
    for ((name, split), context) in names.iter_mut().zip(&splits).zip(context) {
        // Other groups may lack some of these repeats.
        if let Some((stem, _)) = split
            && numbers[&(stem, context)].last() <= Some(&last)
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

/// Splits names such as `old-c8` into parts that vary independently, without the words that all
/// share. Each part has one entry per name.
pub(super) fn independent_parts(names: &[String]) -> Vec<Vec<String>> {
    let mut all = Vec::from_iter(names.iter().map(|name| words(name)));
    let has_word = |words: &[&str]| words.concat().contains(char::is_alphabetic);
    while all.iter().all(|words| words.len() > 1 && words[0] == all[0][0] && has_word(&words[1..]))
    {
        all.iter_mut().for_each(|words| {
            words.remove(0);
        });
    }
    while all.iter().all(|words| {
        words.len() > 1 && words.last() == all[0].last() && has_word(&words[..words.len() - 1])
    }) {
        all.iter_mut().for_each(|words| words.truncate(words.len() - 1));
    }
    let (whole, count) =
        (Vec::from_iter(all.iter().map(|words| join(words))), |part: &[String]| {
            level_count(&levels_of(part))
        });
    for length in 1..all.iter().map(Vec::len).min().unwrap_or_default() {
        for is_from_end in [false, true] {
            let (heads, tails): (Vec<_>, Vec<_>) = all
                .iter()
                .map(|words| {
                    words.split_at(if is_from_end { words.len() - length } else { length })
                })
                .map(|(head, tail)| (join(head), join(tail)))
                .unzip();
            let units =
                tails.iter().map(|tail| Some(split_quantity(tail)?.0)).collect::<Option<Vec<_>>>();
            let has_common_unit = units
                .is_some_and(|units| count(&units) == 1 && !["", "v"].contains(&units[0].as_str()));
            // Most combinations must occur, unless the heads are series over one quantity.
            if has_common_unit && (2..=count(&whole) / 2).contains(&count(&heads))
                || count(&heads).max(count(&tails)) < count(&whole)
                    && 2 * count(&whole) > count(&heads) * count(&tails)
            {
                return [independent_parts(&heads), independent_parts(&tails)].concat();
            }
        }
    }
    vec![whole]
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
