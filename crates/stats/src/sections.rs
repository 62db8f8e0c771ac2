//! Confidence intervals from a single run, by sectioning (a variant of batch means). The measured
//! window is divided into six sections of equal length. The interval follows from the deviations of
//! their values from the whole run's value, with the t-distribution (five degrees of freedom).
//!
//! There are only six sections, because neighbouring ones have to be almost independent: they have
//! to be long compared with the correlation time of the seconds. [`autocorrelation_correction`]
//! corrects for the remaining correlation, and detects runs whose correlation lasts too long for an
//! interval. All calculations use logarithms, because the values are positive and runs are compared
//! by ratios.
//!
//! Sources: batch means, Conway, Management Science 10, 1963, and Law and Kelton, Simulation
//! Modeling and Analysis; bias of the lag-1 correlation, Marriott and Pope, Biometrika 41, 1954;
//! degrees of freedom of a ratio, Welch, Biometrika 34, 1947.

use std::ops::Range;

use serde::{Deserialize, Serialize};

use super::buckets::{PercentileVisibility, percentile_visibility};
use super::distributions::t_quantile;
use super::series::autocorrelation;
use super::sparse::SparseHistogram;

pub const SECTION_COUNT: usize = 6;
/// The minimum length of a run for an interval, in seconds.
pub const MIN_SECONDS_FOR_INTERVAL: usize = 60;
/// This many standard errors are added to the estimated correlation.
const CORRELATION_SAFETY_ERRORS: f64 = 3.0;
/// The upper limit of the corrected correlation.
const MAX_CORRELATION: f64 = 0.98;

/// Divides this many seconds into sections of almost equal length, in whole seconds.
pub fn section_ranges(seconds: usize) -> impl Iterator<Item = Range<usize>> {
    (0..SECTION_COUNT).map(move |i| i * seconds / SECTION_COUNT..(i + 1) * seconds / SECTION_COUNT)
}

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
fn ar1_variance_of_mean(phi: f64, n: f64) -> f64 {
    let apart = 1.0 - phi;
    (1.0 + phi) / (apart * n) - 2.0 * phi * (1.0 - libm::pow(phi, n)) / (n * apart).powi(2)
}

/// A statistic of a run, with its standard error from the sections.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct SectionEstimate {
    pub value: f64,
    /// Standard error of the value's logarithm.
    pub log_standard_error: f64,
}

impl SectionEstimate {
    /// Calculates the standard error from the sections' values and the factor of
    /// [`autocorrelation_correction`]. `None` if a value is not positive or a section is missing.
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
    pub fn ratio_to(&self, baseline: &SectionEstimate, level: f64) -> (f64, [f64; 2]) {
        let ratio = self.value / baseline.value;
        let a = self.log_standard_error.powi(2);
        let b = baseline.log_standard_error.powi(2);
        let each = SECTION_COUNT as f64 - 1.0;
        let df = if a + b > 0.0 { each * (a + b).powi(2) / (a * a + b * b) } else { each };
        (ratio, log_t_interval(ratio, (a + b).sqrt(), df, level))
    }
}

/// Throughput and percentiles of a run, with their standard errors.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct RunEstimates {
    /// Number of successful requests.
    pub count: u64,
    /// Correction for the correlation of the per-second request counts.
    pub rate_correction: AutocorrelationCorrection,
    /// Correction for the correlation of the per-second medians.
    pub median_correction: AutocorrelationCorrection,
    /// Successful requests per second; `None` if the correlation lasts too long.
    pub rate: Option<SectionEstimate>,
    /// One estimate per percentile; `None` if the correlation lasts too long, or a section has too
    /// few samples.
    pub percentiles: Vec<Option<SectionEstimate>>,
}

impl RunEstimates {
    /// Calculates the estimates from one histogram per second. `ps` are the percentiles (0 to 1).
    /// `None` if the run is too short.
    pub fn new(seconds: &[SparseHistogram], ps: &[f64]) -> Option<Self> {
        // One second less is enough, because the window may begin and end within a second.
        if seconds.len() + 1 < MIN_SECONDS_FOR_INTERVAL {
            return None;
        }
        let rates: Vec<f64> = seconds.iter().map(|s| s.count() as f64).collect();
        let medians: Vec<f64> =
            seconds.iter().filter_map(|s| s.interpolated_quantile(0.5)).collect();
        let rates = autocorrelation_correction(&rates);
        let medians = autocorrelation_correction(&medians);

        let sections = merge_into_sections(seconds);
        let mut whole = SparseHistogram::default();
        for section in &sections {
            whole.merge(&section.latencies);
        }
        let count = whole.count();
        let rate = rates.factor.and_then(|factor| {
            let section_rates: Vec<f64> = sections.iter().map(Section::rate).collect();
            SectionEstimate::new(count as f64 / seconds.len() as f64, &section_rates, factor)
        });

        let min_section_count =
            sections.iter().map(|section| section.latencies.count()).min().unwrap_or_default();
        let estimate_percentile = |p: &f64| {
            if percentile_visibility(*p, min_section_count) == PercentileVisibility::Hidden {
                return None;
            }
            let list: Vec<f64> = sections
                .iter()
                .filter_map(|section| section.latencies.interpolated_quantile(*p))
                .collect();
            SectionEstimate::new(whole.interpolated_quantile(*p)?, &list, medians.factor?)
        };
        Some(Self {
            count,
            rate_correction: rates,
            median_correction: medians,
            rate,
            percentiles: ps.iter().map(estimate_percentile).collect(),
        })
    }
}

/// Consecutive seconds of a run.
struct Section {
    seconds: usize,
    latencies: SparseHistogram,
}

impl Section {
    /// Successful requests per second.
    fn rate(&self) -> f64 {
        self.latencies.count() as f64 / self.seconds as f64
    }

    /// `None` if there are too few samples for it.
    fn percentile(&self, p: f64) -> Option<f64> {
        if percentile_visibility(p, self.latencies.count()) == PercentileVisibility::Hidden {
            return None;
        }
        self.latencies.interpolated_quantile(p)
    }
}

fn merge_into_sections(seconds: &[SparseHistogram]) -> Vec<Section> {
    let merge = |range: Range<usize>| {
        let mut section = Section { seconds: range.len(), latencies: SparseHistogram::default() };
        for second in &seconds[range] {
            section.latencies.merge(second);
        }
        section
    };
    section_ranges(seconds.len()).map(merge).collect()
}

/// The value of each section of a run: a percentile or, without one, successful requests per
/// second. `None` if the run is too short, or a section has too few samples.
pub fn section_percentiles_or_rates(
    seconds: &[SparseHistogram],
    percentile: Option<f64>,
) -> Option<Vec<f64>> {
    if seconds.len() + 1 < MIN_SECONDS_FOR_INTERVAL {
        return None;
    }
    let positive_value = |section: &Section| {
        let value = match percentile {
            None => section.rate(),
            Some(p) => section.percentile(p)?,
        };
        (value > 0.0).then_some(value)
    };
    merge_into_sections(seconds).iter().map(positive_value).collect()
}

fn log_t_interval(value: f64, log_standard_error: f64, df: f64, level: f64) -> [f64; 2] {
    let factor = libm::exp(t_quantile(f64::midpoint(1.0, level), df) * log_standard_error);
    [value / factor, value * factor]
}

#[cfg(test)]
#[path = "sections_tests.rs"]
mod tests;
