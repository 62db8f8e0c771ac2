//! The log ratios of pairs of periods.
//!
//! The sample consists of pairs, not of requests, because the requests of a period are not
//! independent: they share caches, queues and the state of the machine. The difference of a pair is
//! `d = ln(B / A)` (no unit). So exp(d) is a ratio, and swapping the variants only changes the
//! sign.

mod hodges_lehmann;
mod sign_flip;

pub use hodges_lehmann::{hodges_lehmann_estimate, hodges_lehmann_interval};
pub use sign_flip::{MAX_PAIRS_FOR_EXACT_FLIPS, RANDOM_FLIP_COUNT, sign_flip_p_value};

use crate::error::StatsError;

/// A confidence interval for a log ratio.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct LogRatioInterval {
    /// Lower bound.
    pub low: f64,
    /// Upper bound.
    pub high: f64,
    /// Actual coverage. For exact intervals, it is slightly above the requested level.
    pub coverage: f64,
}

impl LogRatioInterval {
    /// Whether 0 (no difference) is outside.
    #[cfg(test)]
    pub(crate) fn excludes_zero(&self) -> bool {
        self.low > 0.0 || self.high < 0.0
    }
}

/// ln(b / a) per pair.
///
/// # Errors
/// Different lengths, or a value that is not positive and finite.
pub fn paired_log_ratios(a: &[f64], b: &[f64]) -> Result<Vec<f64>, StatsError> {
    let subject = "paired comparison";
    if a.len() != b.len() {
        return Err(StatsError::LengthMismatch { subject, left: a.len(), right: b.len() });
    }
    for side in [a, b] {
        if let Some(index) = side.iter().position(|v| !(v.is_finite() && *v > 0.0)) {
            return Err(StatsError::InvalidValue {
                subject,
                index,
                value: side[index],
                expected: "positive and finite",
            });
        }
    }
    Ok(a.iter().zip(b).map(|(a, b)| libm::log(*b) - libm::log(*a)).collect())
}

#[cfg(test)]
#[path = "paired_tests.rs"]
mod tests;
