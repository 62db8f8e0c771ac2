//! Formats relative changes: how one value compares with another.
//!
//! There is one notation: a signed percentage, and a factor from 2× on. Sentences have a word in
//! place of the sign, and a factor for twice as fast or more. Fractions are compared by their
//! difference in percentage points, not by a ratio.

use crate::units::{format_three_significant_digits, format_with_digit_groups};

/// From this ratio on, a change is shown as a factor, not in percent.
const MIN_FACTOR_RATIO: f64 = 1.995;
/// From here on, a number with one decimal would be 10.0 or more, so it has none.
const ROUNDS_TO_TEN: f64 = 9.95;

/// The comparatives that describe a change in one kind of metric.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ChangeWording {
    /// Higher and lower.
    Magnitude,
    /// Slower and faster.
    Latency,
}

/// A ratio, b / a, as text about b: `12 % slower`, `2.0× slower`, `10× faster`, `52 % lower`, `the
/// same`. `–` for a ratio that is negative or not finite.
pub fn describe_ratio(ratio: f64, wording: ChangeWording) -> String {
    let is_much_faster =
        wording == ChangeWording::Latency && ratio > 0.0 && 1.0 / ratio >= MIN_FACTOR_RATIO;
    match RoundedChange::new(if is_much_faster { 1.0 / ratio } else { ratio }) {
        RoundedChange::Undefined => "–".into(),
        RoundedChange::Zero => "the same".into(),
        RoundedChange::Factor(size) | RoundedChange::Percent { size, .. } => {
            format!("{size} {}", wording.comparative(ratio))
        }
    }
}

/// Like [`describe_ratio`], for a bound: the size is never larger than that of the ratio.
pub fn describe_ratio_rounded_down(ratio: f64, wording: ChangeWording) -> String {
    // A ratio such as 1.2 has no exact binary form.
    let floor = |value: f64| (value + 1e-9).floor();
    let factor = if wording == ChangeWording::Latency { ratio.max(1.0 / ratio) } else { ratio };
    let size = match factor {
        _ if !factor.is_finite() => return describe_ratio(ratio, wording),
        3.0.. => format!("{}×", format_with_digit_groups(floor(factor) as i64)),
        2.0.. => format!("{:.1}×", floor(10.0 * factor) / 10.0),
        _ => format!("{} %", floor(100.0 * (ratio - 1.0).abs())),
    };
    format!("{size} {}", wording.comparative(ratio))
}

impl ChangeWording {
    pub fn comparative(self, ratio: f64) -> &'static str {
        match (self, ratio > 1.0) {
            (ChangeWording::Magnitude, true) => "higher",
            (ChangeWording::Magnitude, false) => "lower",
            (ChangeWording::Latency, true) => "slower",
            (ChangeWording::Latency, false) => "faster",
        }
    }
}

/// Formats a ratio as a change: `+12 %`, `−52 %`, `0 %`, `2.0×`.
pub fn format_ratio_short(ratio: f64) -> String {
    match RoundedChange::new(ratio) {
        RoundedChange::Undefined => "–".into(),
        RoundedChange::Zero => "0 %".into(),
        RoundedChange::Factor(size) => size,
        RoundedChange::Percent { sign, size } => format!("{sign}{size}"),
    }
}

/// A range of ratios: `+10 % to +14 %`, `+80 % to 2.3×`.
pub fn format_ratio_range(low: f64, high: f64) -> String {
    format!("{} to {}", format_ratio_short(low), format_ratio_short(high))
}

/// Formats the difference of two fractions (0 to 1) in percentage points: `+2.10 points`, `the
/// same`.
pub fn format_percentage_points(difference: f64) -> String {
    let points = difference.abs() * 100.0;
    let sign = if difference < 0.0 { "−" } else { "+" };
    if points == 0.0 {
        "the same".into()
    } else if points < 0.01 {
        format!("{sign}0.01 points at most")
    } else {
        format!("{sign}{} points", format_three_significant_digits(points))
    }
}

/// A ratio at the precision with which it is shown.
enum RoundedChange {
    /// The ratio is negative or not finite.
    Undefined,
    /// Too small for the digits that are shown.
    Zero,
    /// `size` has no sign: `12 %`.
    Percent { sign: char, size: String },
    /// Such as `2.0×`.
    Factor(String),
}

impl RoundedChange {
    fn new(ratio: f64) -> Self {
        match ratio {
            _ if !ratio.is_finite() || ratio < 0.0 => Self::Undefined,
            ROUNDS_TO_TEN.. => {
                Self::Factor(format!("{}×", format_with_digit_groups(ratio.round() as i64)))
            }
            MIN_FACTOR_RATIO.. => Self::Factor(format!("{ratio:.1}×")),
            _ => Self::in_percent(ratio),
        }
    }

    fn in_percent(ratio: f64) -> Self {
        let percent = (ratio - 1.0) * 100.0;
        let digits = percent_decimals(ratio, percent);
        let number = format!("{:.digits$}", percent.abs());
        if is_formatted_zero(&number) {
            return Self::Zero;
        }
        Self::Percent { sign: if percent < 0.0 { '−' } else { '+' }, size: format!("{number} %") }
    }
}

/// Changes below 10 % have one decimal. So do changes near −100 %, and the nearest have as many as
/// it takes to distinguish a thousandth from a ten-thousandth.
fn percent_decimals(ratio: f64, percent: f64) -> usize {
    if ratio > 0.0 && ratio < 0.001 {
        -ratio.log10().floor() as usize - 2
    } else if percent.abs() < ROUNDS_TO_TEN || (ratio > 0.0 && ratio < 0.02) {
        1
    } else {
        0
    }
}

/// Reads the digits, so that the result can't disagree with the formatter's rounding.
fn is_formatted_zero(number: &str) -> bool {
    number.bytes().all(|b| matches!(b, b'0' | b'.'))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn formats_changes_with_a_sign_and_in_words() {
        for (ratio, change, description) in [
            (1.123, "+12 %", "12 % slower"),
            (0.0004, "−99.96 %", "2500× faster"),
            (0.969, "−3.1 %", "3.1 % faster"),
            (1.00001, "0 %", "the same"),
            (1.63, "+63 %", "63 % slower"),
            (1.999, "2.0×", "2.0× slower"),
            (21.0, "21×", "21× slower"),
            (2_500.0, "2500×", "2500× slower"),
            (0.22, "−78 %", "4.5× faster"),
            (0.004, "−99.6 %", "250× faster"),
            (0.0, "−100 %", "100 % faster"),
            (f64::NAN, "–", "–"),
            (f64::INFINITY, "–", "–"),
        ] {
            assert_eq!(format_ratio_short(ratio), change);
            assert_eq!(describe_ratio(ratio, ChangeWording::Latency), description);
        }
        assert_eq!(describe_ratio(0.05, ChangeWording::Magnitude), "95 % lower");
        assert_eq!(format_ratio_range(1.8, 2.3), "+80 % to 2.3×");
    }

    #[test]
    fn a_bound_is_rounded_down() {
        for (ratio, text) in [
            (1.0 / 6.8, "6× faster"),
            (2.59, "2.5× slower"),
            (1.999, "99 % slower"),
            (1.2, "20 % slower"),
            (0.701, "29 % faster"),
        ] {
            assert_eq!(describe_ratio_rounded_down(ratio, ChangeWording::Latency), text);
        }
        assert_eq!(describe_ratio_rounded_down(0.104, ChangeWording::Magnitude), "89 % lower");
    }

    #[test]
    fn formats_differences_in_percentage_points() {
        assert_eq!(
            [0.021, -0.5, 0.0, 0.000_01].map(format_percentage_points),
            ["+2.10 points", "−50.0 points", "the same", "+0.01 points at most"]
        );
    }
}
