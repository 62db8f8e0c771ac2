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
//! Modeling and Analysis.

use std::ops::Range;

use serde::{Deserialize, Serialize};

use crate::bounds::Bounds;
use crate::buckets::{PercentileVisibility, percentile_visibility};
use crate::distributions::t_quantile;
use crate::series::autocorrelation;
use crate::sparse::SparseHistogram;

pub const SECTION_COUNT: usize = 6;
/// The minimum length of a run for an interval, in seconds.
pub const MIN_SECONDS_FOR_INTERVAL: usize = 60;

/// Divides this many seconds into sections of almost equal length, in whole seconds.
fn section_ranges(seconds: usize) -> impl Iterator<Item = Range<usize>> {
    (0..SECTION_COUNT).map(move |i| i * seconds / SECTION_COUNT..(i + 1) * seconds / SECTION_COUNT)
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
        if is_too_short(seconds) {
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

/// One second below the minimum is enough, because the window may begin and end within a second.
fn is_too_short(seconds: &[SparseHistogram]) -> bool {
    seconds.len() + 1 < MIN_SECONDS_FOR_INTERVAL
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
    if is_too_short(seconds) {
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

/// A single section would have too few samples even for a bound.
const SECTIONS_OF_LOWER_BOUND: usize = 2;

/// For a percentile that single sections have too few samples for. The lower bound is that of the
/// fastest sections, so that it holds for the whole run. `None` if the run is too short or empty.
pub fn bounds_across_sections(seconds: &[SparseHistogram], p: f64) -> Option<Bounds> {
    if is_too_short(seconds) {
        return None;
    }
    let mut sections = merge_into_sections(seconds);
    sections.sort_by_cached_key(|section| section.latencies.value_at_quantile(p));
    let bounds_of = |sections: &[Section]| {
        let sum = SparseHistogram::sum(sections.iter().map(|section| &section.latencies));
        let bounds = Bounds::from_quantile(p, sum.count(), |p| sum.value_at_quantile(p))?;
        let is_hidden = percentile_visibility(p, sum.count()) == PercentileVisibility::Hidden;
        Some(if is_hidden { Bounds::at_least(bounds.low) } else { bounds })
    };
    let whole = bounds_of(&sections)?;
    let low = bounds_of(&sections[..SECTIONS_OF_LOWER_BOUND]).map_or(0.0, |it| it.low);
    Some(Bounds { low: low.min(whole.low), ..whole })
}

/// This many standard errors are added to the estimated correlation.
const CORRELATION_SAFETY_ERRORS: f64 = 3.0;
/// The upper limit of the corrected correlation.
const MAX_CORRELATION: f64 = 0.98;

/// The correlation between the seconds of a run, and the correction for it.
///
/// Source of the bias of the lag-1 correlation: Marriott and Pope, Biometrika 41, 1954.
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
fn autocorrelation_correction(series: &[f64]) -> AutocorrelationCorrection {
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
///
/// Source of the degrees of freedom of a ratio: Welch, Biometrika 34, 1947.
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
    /// [`autocorrelation_correction`]. `None` if a value is not positive or a section is
    /// missing.
    fn new(value: f64, sections: &[f64], factor: f64) -> Option<Self> {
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

#[cfg(test)]
mod tests {
    use super::*;
    use crate::random::RandomStream;
    use crate::reference_values::assert_close;

    #[test]
    fn section_lengths_differ_by_at_most_one_second() {
        for n in [60, 61, 119, 600] {
            let all: Vec<_> = section_ranges(n).collect();
            assert_eq!((all.len(), all[0].start, all[5].end), (6, 0, n));
            assert!(all.windows(2).all(|w| w[0].end == w[1].start));
            assert!(all.iter().all(|r| r.len() == n / 6 || r.len() == n / 6 + 1));
        }
    }

    /// Reference values from numpy and scipy: `e = sqrt(sum(log(x / 10) ** 2) / 5 / 6); 10 *
    /// exp(t.ppf([.025, .975], 5) * e)`, and for the ratio `v = e ** 2 + f ** 2; t.ppf(.975, 5 * v ** 2
    /// / (e ** 4 + f ** 4)) * sqrt(v)`.
    #[test]
    fn intervals_match_t_distribution_reference() {
        let a = SectionEstimate::new(10.0, &[9.0, 10.0, 11.0, 10.5, 9.5, 10.2], 1.0).unwrap();
        assert_close(&[a.log_standard_error], &[0.02920530479818993], 1e-12);
        assert_close(&a.confidence_interval(0.95), &[9.276742551092832, 10.779645920886276], 1e-9);
        let b = SectionEstimate::new(12.0, &[12.0, 12.5, 11.0, 12.0, 13.0, 12.2], 1.5).unwrap();
        let RatioWithInterval { ratio, interval } = b.ratio_to(&a, 0.95);
        assert_close(&[ratio], &[1.2], 1e-12);
        assert_close(&interval, &[1.0845203232219673, 1.3277759477313889], 1e-9);
        assert!(SectionEstimate::new(10.0, &[9.0, 10.0, 11.0, 10.5, 9.5, 0.0], 1.0).is_none());
        assert!(SectionEstimate::new(10.0, &[9.0; 5], 1.0).is_none());
    }

    #[test]
    fn sections_have_a_value_each() {
        let second = |t: u64| {
            let mut second = SparseHistogram::default();
            (0..10 + t / 10).for_each(|_| second.record(100 * (1 + t / 10)));
            second
        };
        let seconds: Vec<SparseHistogram> = (0..60).map(second).collect();
        let rates = section_percentiles_or_rates(&seconds, None).unwrap();
        assert_close(&rates, &[10.0, 11.0, 12.0, 13.0, 14.0, 15.0], 1e-12);
        let medians = section_percentiles_or_rates(&seconds, Some(0.5)).unwrap();
        // Buckets of the seconds are up to 0.8 % wide.
        assert!(
            medians.iter().zip(1..).all(|(v, i)| (v / 100.0 / f64::from(i) - 1.0).abs() < 0.01)
        );
        assert_eq!(section_percentiles_or_rates(&seconds[..58], None), None);
        assert_eq!(section_percentiles_or_rates(&seconds, Some(0.999)), None);
    }

    /// Compares with the definition: the sum over all pairs of seconds, `phi ** abs(i - j)`.
    #[test]
    fn the_variance_of_a_mean_is_the_sum_over_pairs() {
        for (phi, n) in [(0.0, 60.0), (0.5, 60.0), (0.9, 100.0)] {
            let n = n as i32;
            let sum: f64 = (0..n)
                .flat_map(|i| (0..n).map(move |j| libm::pow(phi, f64::from((i - j).abs()))))
                .sum();
            assert_close(
                &[ar1_variance_of_mean(phi, f64::from(n))],
                &[sum / f64::from(n * n)],
                1e-12,
            );
        }
    }

    fn ar1_series(phi: f64, n: usize) -> Vec<f64> {
        let mut s = RandomStream::new(3, "series", 0);
        let mut x = 0.0;
        let mut next = || {
            x = phi * x + s.standard_normal();
            x
        };
        (0..n).map(|_| next()).collect()
    }

    #[test]
    fn stronger_autocorrelation_widens_then_suppresses_interval() {
        let factors = [0.0, 0.5, 0.7]
            .map(|phi| autocorrelation_correction(&ar1_series(phi, 600)).factor.unwrap());
        assert!(factors[0] < 1.02 && factors[1] < 1.1, "{factors:?}");
        assert!(factors[0] < factors[1] && factors[1] < factors[2], "{factors:?}");
        let short = autocorrelation_correction(&ar1_series(0.7, 60)).factor.unwrap();
        assert!(short > factors[2], "{short}");
        let rising: Vec<f64> = (0..60).map(f64::from).collect();
        assert!(
            autocorrelation_correction(&rising).factor.is_none()
                && autocorrelation_correction(&rising).correlation > 0.9
        );
        assert_eq!(autocorrelation_correction(&[5.0; 60]).correlation, 0.0);
    }

    #[test]
    fn percentile_needs_tail_samples_in_every_section() {
        let mut s = RandomStream::new(1, "run", 0);
        let mut second = |n: usize| {
            let mut cells = SparseHistogram::default();
            (0..n).for_each(|_| cells.record(s.lognormal(4_000.0, 0.3) as u64));
            cells
        };
        let seconds: Vec<SparseHistogram> = (0..60).map(|_| second(30)).collect();
        let run = RunEstimates::new(&seconds, &[0.5, 0.99, 0.999]).unwrap();
        assert_eq!((run.count, run.rate.unwrap().value), (1_800, 30.0));
        assert!(
            run.percentiles[0].is_some()
                && run.percentiles[1].is_some()
                && run.percentiles[2].is_none()
        );
        assert!(RunEstimates::new(&seconds[..58], &[0.5]).is_none());
        // A second without samples has no median, and a section without samples has no percentiles.
        let mut quiet = seconds;
        quiet[..10].fill(SparseHistogram::default());
        let run = RunEstimates::new(&quiet, &[0.5]).unwrap();
        assert!(run.rate.is_none() && run.percentiles[0].is_none());
    }
}
