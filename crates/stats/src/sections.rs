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

mod correction;
mod estimate;

use std::ops::Range;

use serde::{Deserialize, Serialize};

pub use correction::{AutocorrelationCorrection, autocorrelation_correction};
pub use estimate::{RatioWithInterval, SectionEstimate};

use crate::buckets::{PercentileVisibility, percentile_visibility};
use crate::sparse::SparseHistogram;

pub const SECTION_COUNT: usize = 6;
/// The minimum length of a run for an interval, in seconds.
pub const MIN_SECONDS_FOR_INTERVAL: usize = 60;

/// Divides this many seconds into sections of almost equal length, in whole seconds.
pub fn section_ranges(seconds: usize) -> impl Iterator<Item = Range<usize>> {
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

#[cfg(test)]
#[path = "sections_tests.rs"]
mod tests;
