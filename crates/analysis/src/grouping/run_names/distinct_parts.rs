//! Reduces names to the parts in which they differ.

use crate::grouping::MAX_NAME_CHARS;

/// Removing a shorter common beginning gains nothing, and may cut a number.
const MIN_REMOVED_PREFIX_CHARS: usize = 4;

/// The comma-separated parts of each name that not all names have. Long ones lose the beginning
/// that all share, and then their end.
pub(super) fn distinct_name_parts(names: &[&str]) -> Vec<String> {
    let is_common =
        |part: &str| names.iter().all(|name| name.split(", ").any(|other| other == part));
    let distinct = |name: &&str| {
        name.split(", ").filter(|part| !is_common(part)).collect::<Vec<_>>().join(", ")
    };
    let parts: Vec<Vec<char>> = names.iter().map(|name| distinct(name).chars().collect()).collect();
    let shared = |a: &[char], b: &[char]| a.iter().zip(b).take_while(|(a, b)| a == b).count();
    let prefix = parts.iter().map(|part| shared(part, &parts[0])).min().unwrap_or_default();
    let prefix = if prefix < MIN_REMOVED_PREFIX_CHARS { 0 } else { prefix };
    parts.iter().map(|part| shorten(part, prefix)).collect()
}

/// Fits a name into [`MAX_NAME_CHARS`]. Its first `prefix` characters are removed before its end is.
fn shorten(name: &[char], prefix: usize) -> String {
    let mut skipped = name.len().saturating_sub(MAX_NAME_CHARS).min(prefix);
    if skipped > 0 {
        // The rest of a cut word would read as another word.
        skipped = (skipped..prefix).find(|at| name[*at] == ' ').unwrap_or(skipped);
    }
    let mut short = name[skipped..].to_vec();
    if (1..prefix).contains(&skipped) {
        short[0] = '…';
    }
    if short.len() > MAX_NAME_CHARS {
        short.truncate(MAX_NAME_CHARS - 1);
        short.push('…');
    }
    short.into_iter().collect()
}
