//! Recognizes timestamps and seeds in names.

use super::{SEPARATORS, join};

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
pub(in crate::grouping) fn find_date(path: &str) -> Option<&str> {
    let starts = path.match_indices("20").map(|(at, _)| at);
    let numbers = starts.filter(|at| !path[..*at].ends_with(|c: char| c.is_ascii_digit()));
    numbers.filter_map(|at| Some(split_timestamp(&path[at..])?.0)).last()
}

fn strip_seed(text: &str) -> Option<&str> {
    let number = text.strip_prefix("seed")?.trim_start_matches([' ', '-', '_', '=']);
    Some(number.trim_start_matches(|c: char| c.is_ascii_digit()))
        .filter(|rest| rest.len() < number.len())
}

pub(in crate::grouping) fn without_timestamps_and_seeds(mut name: &str) -> String {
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
