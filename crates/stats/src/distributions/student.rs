//! Student's t-distribution.

use super::beta::regularized_incomplete_beta;

/// P(T <= t) of Student's t-distribution with `df` degrees of freedom (positive).
pub fn t_cdf(t: f64, df: f64) -> f64 {
    if t.is_infinite() {
        return if t > 0.0 { 1.0 } else { 0.0 };
    }
    // Near 0, the ratio df / (df + t^2) rounds to 1, so its complement is used there.
    let tail = if t * t < df {
        0.5 - 0.5 * regularized_incomplete_beta(0.5, df / 2.0, t * t / (df + t * t))
    } else {
        0.5 * regularized_incomplete_beta(df / 2.0, 0.5, df / (df + t * t))
    };
    if t > 0.0 { 1.0 - tail } else { tail }
}

/// Quantile of Student's t-distribution with `df` degrees of freedom, by bisection.
pub fn t_quantile(p: f64, df: f64) -> f64 {
    if !(p > 0.0 && p < 1.0 && df > 0.0) {
        return f64::NAN;
    }
    let (mut low, mut high) = (-1.0, 1.0);
    while t_cdf(low, df) > p && low > -1e200 {
        low *= 2.0;
    }
    while t_cdf(high, df) < p && high < 1e200 {
        high *= 2.0;
    }
    for _ in 0..200 {
        let middle = f64::midpoint(low, high);
        if middle <= low || middle >= high {
            break;
        }
        if t_cdf(middle, df) < p { low = middle } else { high = middle }
    }
    f64::midpoint(low, high)
}
