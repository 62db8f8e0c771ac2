//! Finds the meaningful parts of the names of runs, files and folders.
//!
//! A name such as `old-c8` or `oak64users` splits at separators, dots, digits and `key=value`, if
//! its parts vary independently; `2s` stays whole. Timestamps and CI job numbers (`main/88123`) are
//! ignored, unless a timestamp names a folder with several runs. Numbers that count from 0 or 1
//! mark repeats (`before-1`, `run=R2`), but `v1`, `pg-15` and `workers-2` are names.

use std::collections::{BTreeMap, BTreeSet};

use fwit_plan::plan::routing::NOT_STICKY;
use fwit_run_file::import_source::{file_stem, path_of_run};

use super::levels::{distinct_count, level_count, levels_of};
use crate::run::view::RunFile;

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
pub fn without_common_words(names: &[String]) -> Vec<String> {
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

/// A number such as `20000000` is a size or a count: it has six zeros after its first two digits.
fn starts_with_round_number(text: &str) -> bool {
    text.get(2..).is_some_and(|rest| rest.starts_with("000000"))
}

/// The date of the timestamp at the start of a text, and the text after that timestamp.
fn split_timestamp(text: &str) -> Option<(&str, &str)> {
    if starts_with_round_number(text) {
        return None;
    }
    DATE_PATTERNS.iter().find_map(|date| {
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
        let is_inside_number = kept.ends_with(|c: char| c.is_ascii_digit());
        let after_stamp = split_timestamp(name).map(|(_, rest)| rest).or(strip_seed(name));
        match after_stamp {
            Some(rest) if !is_inside_number => name = rest.trim_start_matches(SEPARATORS),
            _ => {
                kept.push(next);
                name = &name[next.len_utf8()..];
            }
        }
    }
    join(&[&kept])
}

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
pub(super) fn independent_parts(names: &[String]) -> Vec<Vec<String>> {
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

/// In a path, it follows the folder that the user has named.
pub const GIVEN_FOLDER_END: &str = "/./";

/// The path that says most about a run that was found in the file `opened`, which may be empty.
pub fn source_path<'a>(file: &'a RunFile, opened: &'a str) -> &'a str {
    let stated =
        file.opened_from.as_deref().or(file.source.as_ref().map(|source| source.file.as_str()));
    stated.filter(|_| opened.is_empty() || opened.ends_with(".html")).unwrap_or(opened)
}

/// The path of an item that was imported from the file `opened`. An archive counts as a folder.
pub fn entry_path(opened: &str, entry: &str) -> String {
    const ARCHIVE_EXTENSIONS: [&str; 5] = [".zip", ".tar", ".tgz", ".tar.gz", ".tar.zst"];
    if let Some(archive) = ARCHIVE_EXTENSIONS.iter().find_map(|end| opened.strip_suffix(end)) {
        return format!("{archive}/{entry}");
    }
    // The files of one run may be in different folders.
    if let (Some(run), Some(run_of_entry)) = (path_of_run(opened), path_of_run(entry)) {
        return run.to_owned() + &entry[run_of_entry.len()..];
    }
    let folder = opened.trim_end_matches(|c| c != '/' && c != '\\');
    let file = entry.rsplit(['/', '\\']).next().unwrap_or(entry);
    format!("{folder}{file}")
}

/// A run's folders, and its file's name without extensions. A report folder counts as one file.
#[derive(PartialEq, Eq)]
pub(super) struct RunPath<'a> {
    pub folders: Vec<&'a str>,
    pub file: &'a str,
}

impl<'a> RunPath<'a> {
    pub fn new(path: &'a str) -> RunPath<'a> {
        let path = path_of_run(path).unwrap_or(path);
        let mut folders =
            Vec::from_iter(path.split(['/', '\\']).filter(|part| !["", "."].contains(part)));
        let file = file_stem(folders.pop().unwrap_or_default()).trim_end_matches(".fwit");
        RunPath { folders, file }
    }
}

pub(super) fn common_depth(paths: &[RunPath]) -> usize {
    let Some(first) = paths.first() else { return 0 };
    let is_common = |depth: &usize| {
        paths.iter().all(|path| path.folders.get(*depth) == first.folders.get(*depth))
    };
    (0..first.folders.len()).take_while(is_common).count()
}

/// One column for each depth, if all paths are equally deep. Otherwise they make one column.
pub(super) fn folder_columns(paths: &[RunPath]) -> Vec<Vec<String>> {
    let depth = paths.iter().map(|path| path.folders.len()).min().unwrap_or_default();
    if paths.iter().all(|path| path.folders.len() == depth) {
        return (0..depth)
            .map(|index| paths.iter().map(|path| path.folders[index].into()).collect())
            .collect();
    }
    let shared = common_depth(paths);
    let name = |path: &RunPath| match &path.folders[shared..] {
        [] => path.file.into(),
        folders => folders.join("/"),
    };
    vec![paths.iter().map(name).collect()]
}

pub(super) fn below_given_folder(path: &str) -> &str {
    path.rsplit(GIVEN_FOLDER_END).next().unwrap_or(path)
}

/// A group with such a name is the baseline, wherever its files come in the alphabet.
const BASELINE_NAMES: [&str; 9] =
    ["baseline", "base", "before", "old", "main", "master", "control", "stable", NOT_STICKY];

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

/// Precedes the number of a run without a name.
pub(super) const UNNAMED: &str = "run";

/// Adds to equal labels their position among these: `README #2`.
pub(super) fn with_positions(labels: &[String]) -> Vec<String> {
    let label = |(index, label): (usize, &String)| {
        let count = |labels: &[String]| labels.iter().filter(|other| *other == label).count();
        match (label.as_str(), count(labels)) {
            ("", _) => format!("{UNNAMED} {}", index + 1),
            (_, 1) => label.clone(),
            _ => format!("{label} #{}", count(&labels[..=index])),
        }
    };
    labels.iter().enumerate().map(label).collect()
}

/// Whether any run is told apart only by a number: its position, or its seed. Names are passed on
/// as plain text, so this recognizes the forms that [`with_positions`] and the seed's phrase have.
pub(super) fn are_numbered(names: &[String]) -> bool {
    let unnamed = format!("{UNNAMED} ");
    names
        .iter()
        .any(|name| name.starts_with(&unnamed) || name.starts_with("seed ") || name.contains(" #"))
}
