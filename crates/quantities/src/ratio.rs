//! Formats relative changes: how one value compares with another.
//!
//! Descriptions never use a factor below 1, because “0.48 times as long” is hard to read. Fractions
//! are compared by their difference in percentage points, not by a ratio.

use crate::units::{format_three_significant_digits, format_with_digit_groups};

/// From this ratio on, a change is shown as a factor, not in percent.
const MIN_FACTOR_RATIO: f64 = 1.5;
/// Below this ratio, a decrease is shown as a fraction: −95 % and −99 % look too similar.
const MAX_FRACTION_RATIO: f64 = 0.0995;

/// The comparatives that describe a change in one kind of metric.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ChangeWording {
    /// "12.3 % *slower*".
    more: &'static str,
    /// "11.0 % *faster*".
    less: &'static str,
    /// "2.00 times *as long*".
    times: &'static str,
}

impl ChangeWording {
    /// Throughput, concurrency: higher, lower, as high.
    pub const MAGNITUDE: ChangeWording =
        ChangeWording { more: "higher", less: "lower", times: "as high" };
    /// Latencies: slower, faster, as long.
    pub const LATENCY: ChangeWording =
        ChangeWording { more: "slower", less: "faster", times: "as long" };

    fn is_large_speedup(self, ratio: f64) -> bool {
        self == ChangeWording::LATENCY && ratio > 0.0 && ratio * MIN_FACTOR_RATIO <= 1.0
    }

    /// Formats a range of ratios in the style of [`describe_ratio`]: `1.92 to 2.22 times as fast`.
    pub fn describe_ratio_range(self, low: f64, high: f64) -> String {
        if self.is_large_speedup(low) && high < 1.0 {
            format!(
                "{} to {} times as fast",
                format_factor_at_least_one(1.0 / high),
                format_factor_at_least_one(1.0 / low)
            )
        } else {
            format_ratio_range(low, high)
        }
    }
}

/// Whether a ratio is shown as a multiple: `2.00 times as long`.
pub fn is_shown_as_multiple(ratio: f64) -> bool {
    ratio >= MIN_FACTOR_RATIO
}

/// A ratio, b / a, as text about b: `12.3 % slower`, `2.00 times as long`, `2.08 times as fast`,
/// `52.0 % lower`, `1/21 as high`, `the same`. `–` for a ratio that is negative or not finite.
pub fn describe_ratio(ratio: f64, wording: ChangeWording) -> String {
    if !ratio.is_finite() || ratio < 0.0 {
        return "–".into();
    }
    if ratio == 0.0 {
        return "down to 0".into();
    }
    if wording.is_large_speedup(ratio) {
        return format!("{} times as fast", format_factor_at_least_one(1.0 / ratio));
    }
    if is_shown_as_multiple(ratio) || ratio < MAX_FRACTION_RATIO {
        return format!("{} {}", format_ratio_short(ratio), wording.times);
    }
    let size = format_three_significant_digits((ratio - 1.0).abs() * 100.0);
    let word = if ratio > 1.0 { wording.more } else { wording.less };
    if is_formatted_zero(&size) { "the same".into() } else { format!("{size} % {word}") }
}

/// Formats a ratio compactly: `+12 %`, `−52 %`, `0 %`, `2.00 times`, `1/21`.
pub fn format_ratio_short(ratio: f64) -> String {
    match ratio {
        _ if !ratio.is_finite() || ratio < 0.0 => "–".into(),
        MIN_FACTOR_RATIO.. => format!("{} times", format_factor_at_least_one(ratio)),
        MAX_FRACTION_RATIO.. => format_percent_change(ratio),
        _ => format_factor_or_fraction(ratio),
    }
}

/// A range of ratios: `+10 % to +14 %`; if one end is shown as a factor, both are: `0.90 to 1.80
/// times`.
pub fn format_ratio_range(low: f64, high: f64) -> String {
    if is_shown_as_multiple(high) || low < MAX_FRACTION_RATIO {
        format!("{} to {} times", format_factor_or_fraction(low), format_factor_or_fraction(high))
    } else {
        format!("{} to {}", format_percent_change(low), format_percent_change(high))
    }
}

/// Formats the difference of two fractions (0 to 1) in percentage points: `+2.10 points`, `the
/// same`.
pub fn format_percentage_points(difference: f64) -> String {
    let (points, sign) = (difference.abs() * 100.0, if difference < 0.0 { "−" } else { "+" });
    if points == 0.0 {
        "the same".into()
    } else if points < 0.01 {
        format!("{sign}0.01 points at most")
    } else {
        format!("{sign}{} points", format_three_significant_digits(points))
    }
}

fn format_percent_change(ratio: f64) -> String {
    let percent = (ratio - 1.0) * 100.0;
    let digits = usize::from(percent.abs() < 9.95);
    let size = format!("{:.digits$}", percent.abs());
    if is_formatted_zero(&size) {
        return "0 %".into();
    }
    format!("{}{size} %", if percent < 0.0 { "−" } else { "+" })
}

/// Formats a factor of at least 1: `2.00`, `21`.
fn format_factor_at_least_one(factor: f64) -> String {
    if factor < 9.995 {
        format!("{factor:.2}")
    } else {
        format_with_digit_groups(factor.round() as i64)
    }
}

/// Any factor: `2.00`, `0.45`, `1/21`.
fn format_factor_or_fraction(ratio: f64) -> String {
    if ratio <= 0.0 {
        "0".into()
    } else if ratio < MAX_FRACTION_RATIO {
        format!("1/{}", format_factor_at_least_one(1.0 / ratio))
    } else {
        format_factor_at_least_one(ratio)
    }
}

fn is_formatted_zero(number: &str) -> bool {
    number.bytes().all(|b| matches!(b, b'0' | b'.'))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn describes_ratios_in_plain_language() {
        for (ratio, description) in [
            (1.123, "12.3 % slower"),
            (0.89, "11.0 % faster"),
            (1.00001, "the same"),
            (1.49, "49.0 % slower"),
            (1.5, "1.50 times as long"),
            (2.0, "2.00 times as long"),
            (21.0, "21 times as long"),
            (2_500_000.0, "2\u{202f}500\u{202f}000 times as long"),
            (0.48, "2.08 times as fast"),
            (1.0 / 21.0, "21 times as fast"),
            (0.0, "down to 0"),
            (f64::NAN, "–"),
            (f64::INFINITY, "–"),
        ] {
            assert_eq!(describe_ratio(ratio, ChangeWording::LATENCY), description, "{ratio}");
        }
        assert_eq!(describe_ratio(1.2, ChangeWording::MAGNITUDE), "20.0 % higher");
        assert_eq!(describe_ratio(0.5, ChangeWording::MAGNITUDE), "50.0 % lower");
        assert_eq!(describe_ratio(0.05, ChangeWording::MAGNITUDE), "1/20 as high");
    }

    /// The ratio that a text such as `2.00 times as fast` means.
    fn parse_ratio_description(description: &str) -> f64 {
        let number = |text: &str| text.replace('\u{202f}', "").parse::<f64>().unwrap();
        let (first, rest) = description.split_once(' ').unwrap();
        match (first, rest) {
            ("the", _) => 1.0,
            (n, "% slower") => 1.0 + number(n) / 100.0,
            (n, "% faster") => 1.0 - number(n) / 100.0,
            (n, "times as fast") => 1.0 / number(n),
            (n, _) => number(n),
        }
    }

    #[test]
    fn inverse_ratios_have_consistent_descriptions() {
        for i in -4_000..=4_000 {
            let ratio = (f64::from(i) / 1_000.0).exp();
            let (there, back) = (
                describe_ratio(ratio, ChangeWording::LATENCY),
                describe_ratio(1.0 / ratio, ChangeWording::LATENCY),
            );
            assert!(
                (parse_ratio_description(&there) * parse_ratio_description(&back) - 1.0).abs()
                    < 0.06,
                "{there}, {back}"
            );
            let factors = [&there, &back].map(|w| !w.contains('%') && w.as_str() != "the same");
            assert_eq!(factors[0], factors[1], "{there}, {back}");
        }
    }

    #[test]
    fn both_ends_of_a_range_use_the_same_format() {
        assert_eq!(format_ratio_range(1.1, 1.14), "+10 % to +14 %");
        assert_eq!(format_ratio_range(0.969, 1.0), "−3.1 % to 0 %");
        assert_eq!(format_ratio_range(0.9, 1.8), "0.90 to 1.80 times");
        assert_eq!(
            ChangeWording::LATENCY.describe_ratio_range(0.45, 0.52),
            "1.92 to 2.22 times as fast"
        );
        assert_eq!(ChangeWording::LATENCY.describe_ratio_range(0.45, 1.1), "−55 % to +10 %");
        assert_eq!(ChangeWording::MAGNITUDE.describe_ratio_range(0.45, 0.52), "−55 % to −48 %");
        assert_eq!(format_ratio_range(0.0, 0.05), "0 to 1/20 times");
        assert_eq!(
            [1.12, 2.0, 0.45, 1.0 / 21.0, f64::NAN].map(format_ratio_short),
            ["+12 %", "2.00 times", "−55 %", "1/21", "–"]
        );
    }

    #[test]
    fn formats_differences_in_percentage_points() {
        assert_eq!(
            [0.021, -0.5, 0.0, 0.000_01].map(format_percentage_points),
            ["+2.10 points", "−50.0 points", "the same", "+0.01 points at most"]
        );
    }
}
