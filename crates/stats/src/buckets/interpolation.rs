//! The quantile rule for comparisons: Hyndman and Fan's eighth (The American Statistician 50,
//! 1996).
//!
//! For any sample size, its result is about as often too high as too low. With the rank `ceil(p
//! n)`, p99 of 300 samples would tend to be lower than p99 of 399.

/// `count` samples that are spread evenly over `low..low + width`.
pub(crate) struct SampleCell {
    pub low: f64,
    pub width: f64,
    pub count: u64,
}

/// The fractional rank, from 1, of the p-quantile of `n` samples.
pub(crate) fn median_unbiased_rank(n: f64, p: f64) -> f64 {
    ((n + 1.0 / 3.0) * p + 1.0 / 3.0).clamp(1.0, n.max(1.0))
}

/// The p-quantile of `total` samples in ascending cells, linear between the two nearest samples.
/// `None` when empty or `p` is not in [0, 1].
pub(crate) fn median_unbiased_quantile(
    cells: impl Iterator<Item = SampleCell>,
    total: u64,
    p: f64,
) -> Option<f64> {
    if total == 0 || !(0.0..=1.0).contains(&p) {
        return None;
    }
    let rank = median_unbiased_rank(total as f64, p);
    let below = rank.floor();
    let above = rank.ceil();
    let mut cumulative = 0.0;
    let mut low = None;
    for cell in cells {
        let count = cell.count as f64;
        let order_statistic = |k: f64| cell.low + cell.width * (k - cumulative - 0.5) / count;
        if low.is_none() && cumulative + count >= below {
            low = Some(order_statistic(below));
        }
        if let Some(low) = low.filter(|_| cumulative + count >= above) {
            return Some(low + (rank - below) * (order_statistic(above) - low));
        }
        cumulative += count;
    }
    None
}
