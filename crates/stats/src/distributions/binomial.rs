//! The binomial distribution.

use super::beta::{beta_quantile, regularized_incomplete_beta};

/// P(B <= k) of the binomial distribution with `n` trials of probability `p`.
pub fn binomial_cdf(k: u64, n: u64, p: f64) -> f64 {
    if k >= n {
        return 1.0;
    }
    regularized_incomplete_beta((n - k) as f64, k as f64 + 1.0, 1.0 - p)
}

/// Clopper and Pearson's interval of the proportion `hits` / `trials`. Its coverage is at least
/// `level`.
pub fn clopper_pearson_interval(hits: u64, trials: u64, level: f64) -> [f64; 2] {
    let k = hits as f64;
    let rest = trials.saturating_sub(hits) as f64;
    let half = (1.0 - level) / 2.0;
    let low = if k > 0.0 { beta_quantile(k, rest + 1.0, half) } else { 0.0 };
    let high = if rest > 0.0 { beta_quantile(k + 1.0, rest, 1.0 - half) } else { 1.0 };
    [low, high]
}
