//! Represents means as whole numbers, so that their sums do not depend on the order.

use fwit_run_file::histogram_codec::round_to_three_decimals;

/// Converts a value to whole thousandths.
pub(super) fn to_thousandths(value: f64) -> u64 {
    (value * 1e3).round() as u64
}

/// Converts a sum in millionths, over the parts' windows, to a mean over the whole window.
pub(super) fn time_weighted_mean(sum_millionths: u64, measured_s: f64) -> f64 {
    if measured_s > 0.0 {
        round_to_three_decimals(sum_millionths as f64 / 1e6 / measured_s)
    } else {
        0.0
    }
}
