//! Tests whether means differ by more than their sampling noise.
//!
//! Sources: Cochran's Q (Biometrics 10, 1954) and I^2 (Higgins and Thompson, Statistics in Medicine
//! 21, 2002).

use crate::distributions::chi2_upper_tail;
use crate::error::{StatsError, require_enough_finite_values};

const SIGNIFICANCE_LEVEL: f64 = 0.001;
/// The least fraction of the variation that is not noise, for a large difference.
const MIN_LARGE_I_SQUARED: f64 = 0.75;

/// A test of whether means differ by more than their sampling noise.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct HeterogeneityTestResult {
    /// Cochran's Q.
    pub q: f64,
    /// Its p-value (chi-square, n - 1 degrees of freedom).
    pub p: f64,
    /// Fraction of the variation that is not noise, 0 to 1.
    pub i_squared: f64,
}

impl HeterogeneityTestResult {
    pub fn is_significant_and_large(&self) -> bool {
        self.p < SIGNIFICANCE_LEVEL && self.i_squared >= MIN_LARGE_I_SQUARED
    }
}

/// Cochran's Q and I^2 for means with their standard errors (any unit).
///
/// # Errors
/// Fewer than 2 means, different lengths, a value that is not finite, a standard error that is not
/// positive.
pub fn heterogeneity_test(
    means: &[f64],
    standard_errors: &[f64],
) -> Result<HeterogeneityTestResult, StatsError> {
    let subject = "Cochran's Q";
    require_enough_finite_values(subject, means, 2)?;
    if means.len() != standard_errors.len() {
        return Err(StatsError::LengthMismatch {
            subject,
            left: means.len(),
            right: standard_errors.len(),
        });
    }
    if let Some(index) = standard_errors.iter().position(|e| !(e.is_finite() && *e > 0.0)) {
        return Err(StatsError::InvalidValue {
            subject,
            index,
            value: standard_errors[index],
            expected: "a positive error",
        });
    }
    let weights: Vec<f64> = standard_errors.iter().map(|e| 1.0 / (e * e)).collect();
    let pooled =
        means.iter().zip(&weights).map(|(m, w)| m * w).sum::<f64>() / weights.iter().sum::<f64>();
    let q: f64 = means.iter().zip(&weights).map(|(m, w)| w * (m - pooled) * (m - pooled)).sum();
    let df = means.len() as f64 - 1.0;
    Ok(HeterogeneityTestResult {
        q,
        p: chi2_upper_tail(q, df),
        i_squared: if q > 0.0 { ((q - df) / q).max(0.0) } else { 0.0 },
    })
}
