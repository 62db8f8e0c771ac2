//! Descriptive statistics of a list of values.

/// The values in ascending order.
pub(crate) fn sorted_copy(values: &[f64]) -> Vec<f64> {
    let mut v = values.to_vec();
    v.sort_unstable_by(f64::total_cmp);
    v
}

/// Middle value of sorted values (mean of the two middle ones), NaN when empty.
pub(crate) fn median_of_sorted(v: &[f64]) -> f64 {
    match v.len() {
        0 => f64::NAN,
        n if n % 2 == 1 => v[n / 2],
        n => f64::midpoint(v[n / 2 - 1], v[n / 2]),
    }
}

/// The median, or the upper middle value for an even count. So it is always one of the values.
pub fn upper_median(values: impl IntoIterator<Item = f64>) -> Option<f64> {
    let sorted = sorted_copy(&Vec::from_iter(values));
    sorted.get(sorted.len() / 2).copied()
}

/// NaN when empty.
pub fn arithmetic_mean(values: &[f64]) -> f64 {
    values.iter().sum::<f64>() / values.len() as f64
}

/// The squared deviations from the mean, divided by n - 1. It needs at least two values.
pub fn sample_variance(values: &[f64]) -> f64 {
    let mean = arithmetic_mean(values);
    let squares: f64 = values.iter().map(|x| (x - mean) * (x - mean)).sum();
    squares / (values.len() as f64 - 1.0)
}
