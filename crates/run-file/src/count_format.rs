//! Formats counts for messages.

/// Groups the digits, like all other numbers of a result.
pub fn format_integer(n: u64) -> String {
    fwit_quantities::units::format_with_digit_groups(i64::try_from(n).unwrap_or(i64::MAX))
}

/// A count with its noun: `1 request`, `2 requests`.
pub fn format_count_with_noun(n: u64, noun: &str) -> String {
    format!("{} {noun}{}", format_integer(n), if n == 1 { "" } else { "s" })
}
