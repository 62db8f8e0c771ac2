//! The precision of fractional numbers in files.

/// Rounds to three decimals, the precision of means in files. Such numbers survive JSON unchanged.
pub fn round_to_three_decimals(value: f64) -> f64 {
    (value * 1e3).round() / 1e3
}
