//! One statistic of a run, with the confidence intervals that follow from its sections.
//!
//! Source of the degrees of freedom of a ratio: Welch, Biometrika 34, 1947.

use serde::{Deserialize, Serialize};

use super::SECTION_COUNT;
use crate::distributions::t_quantile;

/// A statistic of a run, with its standard error from the sections.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct SectionEstimate {
    pub value: f64,
    /// Standard error of the value's logarithm.
    pub log_standard_error: f64,
}

/// The ratio of one run's statistic to another's.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct RatioWithInterval {
    pub ratio: f64,
    pub interval: [f64; 2],
}

impl SectionEstimate {
    /// Calculates the standard error from the sections' values and the factor of
    /// [`super::autocorrelation_correction`]. `None` if a value is not positive or a section is
    /// missing.
    pub fn new(value: f64, sections: &[f64], factor: f64) -> Option<Self> {
        let is_positive = |v: &f64| v.is_finite() && *v > 0.0;
        if sections.len() != SECTION_COUNT
            || !is_positive(&value)
            || !sections.iter().all(is_positive)
        {
            return None;
        }
        let m = SECTION_COUNT as f64;
        let square = |v: &f64| libm::log(v / value).powi(2);
        let spread: f64 = sections.iter().map(square).sum::<f64>() / (m - 1.0);
        Some(Self { value, log_standard_error: factor * (spread / m).sqrt() })
    }

    /// The confidence interval at a level such as 0.95.
    pub fn confidence_interval(&self, level: f64) -> [f64; 2] {
        log_t_interval(self.value, self.log_standard_error, SECTION_COUNT as f64 - 1.0, level)
    }

    /// The ratio of this value to that of another run, and its confidence interval.
    pub fn ratio_to(&self, baseline: &SectionEstimate, level: f64) -> RatioWithInterval {
        let ratio = self.value / baseline.value;
        let a = self.log_standard_error.powi(2);
        let b = baseline.log_standard_error.powi(2);
        let each = SECTION_COUNT as f64 - 1.0;
        let df = if a + b > 0.0 { each * (a + b).powi(2) / (a * a + b * b) } else { each };
        RatioWithInterval { ratio, interval: log_t_interval(ratio, (a + b).sqrt(), df, level) }
    }
}

fn log_t_interval(value: f64, log_standard_error: f64, df: f64, level: f64) -> [f64; 2] {
    let factor = libm::exp(t_quantile(f64::midpoint(1.0, level), df) * log_standard_error);
    [value / factor, value * factor]
}
