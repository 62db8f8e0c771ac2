//! Corrects the standard error from the sections of a run for the correlation between its seconds.
//!
//! Source of the bias of the lag-1 correlation: Marriott and Pope, Biometrika 41, 1954.

use serde::{Deserialize, Serialize};

use super::SECTION_COUNT;
use crate::series::autocorrelation;

/// This many standard errors are added to the estimated correlation.
const CORRELATION_SAFETY_ERRORS: f64 = 3.0;
/// The upper limit of the corrected correlation.
const MAX_CORRELATION: f64 = 0.98;

/// The correlation between the seconds of a run, and the correction for it.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct AutocorrelationCorrection {
    /// Correlation between the levels of neighbouring seconds.
    pub correlation: f64,
    /// Factor for the standard error from the sections; `None` if the correlation lasts longer than
    /// a section.
    pub factor: Option<f64>,
}

/// Calculates the correction for correlated sections from a series with one value per second. The
/// series is modelled as autoregressive, so the variance of the mean of n seconds is known, both
/// for the sections and for the whole run.
pub fn autocorrelation_correction(series: &[f64]) -> AutocorrelationCorrection {
    let n = series.len() as f64;
    let r = denoised_lag1_correlation(series);
    // One second is worth (1 - r) / (1 + r) independent ones. A section has to be worth at least
    // one.
    let section = n / SECTION_COUNT as f64;
    if section * (1.0 - r) < 1.0 + r {
        return AutocorrelationCorrection { correlation: r, factor: None };
    }
    let error = ((1.0 - r * r) / n).sqrt();
    let phi = (r + (1.0 + 3.0 * r) / n + CORRELATION_SAFETY_ERRORS * error).min(MAX_CORRELATION);
    let whole = ar1_variance_of_mean(phi, n);
    let part = ar1_variance_of_mean(phi, section);
    let factor = ((SECTION_COUNT as f64 - 1.0) * whole / (part - whole)).sqrt();
    AutocorrelationCorrection { correlation: r, factor: Some(factor) }
}

/// Correlation between the levels of neighbouring seconds. If there are few requests per second,
/// their noise reduces the correlations at lags 1 and 2 by the same factor, so the ratio of the two
/// is not affected. The ratio is used only if the correlation at lag 1 is significant.
fn denoised_lag1_correlation(series: &[f64]) -> f64 {
    match autocorrelation(series, 2).as_deref() {
        Ok([first, second]) if *first > 2.0 / (series.len() as f64).sqrt() => {
            first.max(second / first).min(1.0)
        }
        Ok([first, ..]) => first.max(0.0),
        // A constant series has no correlation.
        _ => 0.0,
    }
}

/// The variance of the mean of n values of an autoregressive series with variance 1.
pub(super) fn ar1_variance_of_mean(phi: f64, n: f64) -> f64 {
    let apart = 1.0 - phi;
    (1.0 + phi) / (apart * n) - 2.0 * phi * (1.0 - libm::pow(phi, n)) / (n * apart).powi(2)
}
