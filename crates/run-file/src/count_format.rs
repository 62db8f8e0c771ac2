//! Formats counts for messages.

/// Formats a number with commas as thousands separators.
pub fn format_with_commas(n: u64) -> String {
    let digits = n.to_string();
    let mut out = String::with_capacity(digits.len() + digits.len() / 3);
    for (i, digit) in digits.chars().enumerate() {
        if i > 0 && (digits.len() - i).is_multiple_of(3) {
            out.push(',');
        }
        out.push(digit);
    }
    out
}

/// A count with its noun: `1 request`, `2 requests`.
pub fn format_count_with_noun(n: u64, noun: &str) -> String {
    format!("{} {noun}{}", format_with_commas(n), if n == 1 { "" } else { "s" })
}
