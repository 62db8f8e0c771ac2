//! Formats the rates of a capacity search, so that rounding never contradicts its result.

use fwit_quantities::units::format_three_significant_digits;

use crate::number_format::format_integer;

/// A rate such as 12.3 has no exact binary form, and must not lose its last digit to that.
const BINARY_ERROR: f64 = 1e-9;

/// A rate with three digits, or as a whole number from 100 on.
pub(crate) fn format_rate(per_s: f64) -> String {
    if per_s >= 100.0 {
        format_integer(per_s.round() as u64)
    } else {
        format_three_significant_digits(per_s)
    }
}

/// The number of digits of [`format_rate`], as a factor.
fn digit_scale(per_s: f64) -> f64 {
    match per_s {
        100.0.. => 1.0,
        10.0.. => 10.0,
        _ => 100.0,
    }
}

/// Rounded down, while [`format_failed_rate`] rounds up. So a capacity never reads as a rate that
/// has failed.
pub(crate) fn format_sustained_rate(per_s: f64) -> String {
    let scale = digit_scale(per_s);
    format_rate((per_s * scale + BINARY_ERROR).floor() / scale)
}

pub(crate) fn format_failed_rate(per_s: f64) -> String {
    let scale = digit_scale(per_s);
    format_rate((per_s * scale - BINARY_ERROR).ceil() / scale)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_sustained_rate_never_reads_as_a_higher_one_that_failed() {
        for (sustained, failed) in [(299.6, 300.0), (300.0, 300.2), (12.3, 12.31), (9.999, 10.0)] {
            let shown = [format_sustained_rate(sustained), format_failed_rate(failed)];
            let [low, high] = shown.each_ref().map(|text| text.parse::<f64>().unwrap());
            assert!(low <= sustained && high >= failed, "{shown:?}");
        }
        assert_eq!(format_sustained_rate(12.3), "12.3");
    }
}
