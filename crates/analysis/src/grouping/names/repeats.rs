//! Recognizes the numbers in names that only count repeats or CI jobs.

use std::collections::{BTreeMap, BTreeSet};

use super::timestamps::without_timestamps_and_seeds;
use super::{Boundary, SEPARATORS, join, tokens};
use crate::grouping::levels::{level_count, levels_of};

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

/// The word of a token in lower case. For `run=R`, it is the key.
fn word_of(token: &str) -> String {
    token.trim_end_matches(SEPARATORS).split('=').next().unwrap_or_default().to_lowercase()
}

pub(in crate::grouping) fn is_repeat_word(token: &str) -> bool {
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
pub(in crate::grouping) fn remove_repeat_numbers(
    names: &mut [String],
    context: &[usize],
    needs_label: bool,
) {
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
        if let Some(set) = numbers.get_mut(&("", context))
            && set.contains(&2)
        {
            set.insert(1);
        }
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
pub(in crate::grouping) fn remove_job_numbers(names: &mut [String], context: &[usize]) {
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
