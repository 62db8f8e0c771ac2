//! Limits outliers, so that a single pair can't dominate a test.

use crate::descriptive::{median_of_sorted, sorted_copy};

/// Values are winsorized at this many standard deviations (estimated from the median absolute
/// deviation) from the median. For normal values, the estimate is 95 % as efficient as the mean
/// (Huber).
const HUBER_K: f64 = 1.345;
/// The standard deviation of normal values, divided by their median absolute deviation.
const MAD_TO_SD: f64 = 1.4826;

/// Clamps values to [`HUBER_K`] robust standard deviations around `center`.
pub(super) fn winsorize(values: &mut [f64], center: f64) {
    let distances: Vec<f64> = values.iter().map(|v| (v - center).abs()).collect();
    let max_distance = HUBER_K * MAD_TO_SD * median_of_sorted(&sorted_copy(&distances));
    if max_distance > 0.0 {
        values.iter_mut().for_each(|v| *v = v.clamp(center - max_distance, center + max_distance));
    }
}

/// Like [`winsorize`], around the median of the values.
pub(super) fn winsorize_around_median(values: &mut [f64]) {
    let center = median_of_sorted(&sorted_copy(values));
    winsorize(values, center);
}
