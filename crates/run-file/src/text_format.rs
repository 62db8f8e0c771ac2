//! Formats numbers and lists for messages.

use fwit_quantities::units::format_three_significant_digits;

/// A smaller share would be 0.00 % with two decimals.
const MIN_SHOWN_PERCENT: f64 = 0.005;

/// Groups the digits, like all other numbers of a result.
pub fn format_integer(n: u64) -> String {
    fwit_quantities::units::format_with_digit_groups(i64::try_from(n).unwrap_or(i64::MAX))
}

/// A count with its noun: `1 request`, `2 requests`.
pub fn format_count_with_noun(n: u64, noun: &str) -> String {
    let (stem, ending) = match noun.strip_suffix('y') {
        _ if n == 1 => (noun, ""),
        Some(stem) if !stem.ends_with(['a', 'e', 'o', 'u']) => (stem, "ies"),
        _ if noun.ends_with("ss") => (noun, "es"),
        _ => (noun, "s"),
    };
    format!("{} {stem}{ending}", format_integer(n))
}

/// Formats a fraction (0 to 1) as a percentage.
pub fn format_percent(share: f64) -> String {
    let percent = share * 100.0;
    if !percent.is_finite() {
        "–".into()
    } else if percent > 0.0 && percent < MIN_SHOWN_PERCENT {
        "<0.01\u{202f}%".into()
    } else {
        format!("{}\u{202f}%", format_three_significant_digits(percent))
    }
}

/// Separates the sentences by spaces. `None` if there are none.
pub fn join_sentences(sentences: impl IntoIterator<Item = String>) -> Option<String> {
    sentences.into_iter().reduce(|line, next| line + " " + &next)
}

/// `a, b and c`
pub fn join_with_and(items: &[impl AsRef<str>]) -> String {
    let mut items = Vec::from_iter(items.iter().map(AsRef::as_ref));
    let last = items.pop().unwrap_or_default();
    if items.is_empty() { last.into() } else { format!("{} and {last}", items.join(", ")) }
}

/// `a, b and 3 more`, if there are more than `limit` items.
pub fn join_some_with_and(items: &[impl AsRef<str>], limit: usize) -> String {
    if items.len() <= limit {
        return join_with_and(items);
    }
    let listed = Vec::from_iter(items[..limit - 1].iter().map(AsRef::as_ref));
    format!("{} and {} more", listed.join(", "), items.len() - listed.len())
}
