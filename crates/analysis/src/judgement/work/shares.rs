//! Compares two shares of counted requests.

use fwit_quantities::sides::Sides;

pub(super) struct ComparedShares {
    pub shares: Sides<f64>,
    /// The size of their difference, in standard errors.
    pub standard_errors: f64,
}

pub(super) fn compare_shares(counts: Sides<u64>, totals: Sides<u64>) -> ComparedShares {
    let Sides { baseline: a, candidate: b } = counts.map(|count| count as f64);
    let Sides { baseline: m, candidate: n } = totals.map(|total| total as f64);
    let pooled = (a + b) / (m + n);
    let standard_error = (pooled * (1.0 - pooled) * (1.0 / m + 1.0 / n)).sqrt();
    ComparedShares {
        shares: Sides::new(a / m, b / n),
        standard_errors: (b / n - a / m).abs() / standard_error,
    }
}
