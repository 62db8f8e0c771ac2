//! Converts plain numbers to text and back.

/// A number with three significant digits and no trailing zeros beyond them: `1.25`, `12.3`, `123`,
/// `1 234` (a thin space groups thousands).
pub fn format_three_significant_digits(value: f64) -> String {
    let size = value.abs();
    if !value.is_finite() {
        "–".to_string()
    } else if size >= 99.95 {
        format_with_digit_groups(value.round() as i64)
    } else if size >= 9.995 {
        format!("{value:.1}")
    } else if size == 0.0 {
        "0".to_string()
    } else {
        format!("{value:.2}")
    }
}

/// A whole number in groups of three digits: `12 345`. Lines do not break at the narrow spaces
/// between the groups.
pub fn format_with_digit_groups(value: i64) -> String {
    let digits = value.unsigned_abs().to_string();
    let mut out = String::with_capacity(digits.len() + digits.len() / 3 + 1);
    if value < 0 {
        out.push('−');
    }
    for (i, digit) in digits.chars().enumerate() {
        if i > 0 && (digits.len() - i).is_multiple_of(3) && digits.len() > 4 {
            out.push('\u{202f}');
        }
        out.push(digit);
    }
    out
}

/// Appends a whole number: `write!` takes several times as long, which matters for a million
/// numbers.
pub fn append_integer(out: &mut String, mut number: u64) {
    let mut digits = [b'0'; 20];
    let mut at = digits.len();
    loop {
        at -= 1;
        digits[at] = b'0' + (number % 10) as u8;
        number /= 10;
        if number == 0 {
            break;
        }
    }
    out.push_str(str::from_utf8(&digits[at..]).unwrap_or_default());
}

/// A finite number as people write it: `1.5`, `+3`, `-.5`, `2e3`; `None` for anything else.
pub fn parse_decimal(text: &str) -> Option<f64> {
    text.trim().parse().ok().filter(|number: &f64| number.is_finite())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_are_grouped() {
        assert_eq!(format_with_digit_groups(1_234), "1234");
        assert_eq!(format_with_digit_groups(12_345), "12\u{202f}345");
        assert_eq!(format_with_digit_groups(-1_234_567), "−1\u{202f}234\u{202f}567");
        assert_eq!(format_three_significant_digits(0.0), "0");
        assert_eq!(format_three_significant_digits(99.96), "100");
        assert_eq!(format_three_significant_digits(f64::NAN), "–");
    }

    #[test]
    fn parses_common_decimal_notations() {
        for (text, number) in [
            ("1.5", 1.5),
            (" 12 ", 12.0),
            ("+3", 3.0),
            ("-.5", -0.5),
            ("007", 7.0),
            ("0", 0.0),
            ("5.", 5.0),
            ("2e3", 2000.0),
            ("0.25", 0.25),
        ] {
            assert_eq!(parse_decimal(text), Some(number), "{text}");
        }
        for text in [
            "", ".", "-", "e5", "1.5.2", "1,5", "many", "inf", "nan", "1e999", "--1", "0x10",
            "1 2", "1..", "\"1\"",
        ] {
            assert_eq!(parse_decimal(text), None, "{text}");
        }
    }

    #[test]
    fn appends_integers_of_any_size() {
        let mut text = "k-".to_string();
        [0, 7, 10, u64::MAX].into_iter().for_each(|n| append_integer(&mut text, n));
        assert_eq!(text, format!("k-0710{}", u64::MAX));
    }
}
