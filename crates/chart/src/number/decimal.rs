//! Formats plain numbers with a number of decimals or significant digits.

const MINUS: char = '\u{2212}';

/// Formats `v` with this number of decimals and a Unicode minus sign, never as "−0". From five
/// digits on, thousands are separated by a narrow space, as in tables.
pub fn format_fixed(v: f64, decimals: usize) -> String {
    if !v.is_finite() {
        return "–".to_owned();
    }
    let digits = format!("{:.decimals$}", v.abs());
    let (whole, part) = digits.split_at(digits.find('.').unwrap_or(digits.len()));
    let mut out = String::with_capacity(digits.len() + 4);
    if v < 0.0 && digits.bytes().any(|b| (b'1'..=b'9').contains(&b)) {
        out.push(MINUS);
    }
    for (i, c) in whole.chars().enumerate() {
        if i > 0 && whole.len() > 4 && (whole.len() - i).is_multiple_of(3) {
            out.push('\u{202f}');
        }
        out.push(c);
    }
    out + part
}

/// Number of decimals that show `v` with this number of significant digits, at most 6.
pub(super) fn decimals_for_significant_digits(v: f64, digits: i32) -> usize {
    if v == 0.0 || !v.is_finite() {
        return 0;
    }
    (digits - 1 - v.abs().log10().floor() as i32).clamp(0, 6) as usize
}

/// `v` rounded to three significant digits, so that 999.6 becomes 1000 before a unit is chosen.
pub(super) fn round_to_three_digits(v: f64) -> f64 {
    if v == 0.0 || !v.is_finite() {
        return v;
    }
    let p = 10f64.powi(2 - v.abs().log10().floor() as i32);
    if p.is_finite() && p > 0.0 { (v * p).round() / p } else { v }
}

pub(super) fn format_three_digits(v: f64) -> String {
    let v = round_to_three_digits(v);
    format_fixed(v, decimals_for_significant_digits(v, 3))
}

/// `number` must have a decimal point: `1.500` becomes `1.5`, and `2.00` becomes `2`.
pub(crate) fn trim_trailing_zeros(number: &str) -> &str {
    number.trim_end_matches('0').trim_end_matches('.')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fixed_format_uses_unicode_minus_and_no_negative_zero() {
        assert_eq!(format_fixed(-0.001, 2), "0.00");
        assert_eq!(format_fixed(-1_234.5, 1), "\u{2212}1234.5");
        assert_eq!(format_fixed(999.0, 0), "999");
    }
}
