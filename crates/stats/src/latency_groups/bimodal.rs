//! Finds two modes in the latencies of requests: a valley in their histogram, confirmed by the dip
//! test where that is strong enough.

use super::dip::{DipTestResult, dip_test};
use super::valley::{HistogramValley, find_clearest_valley};
use crate::buckets::BucketedSample;

/// Minimum number of requests for the bimodality check.
pub const MIN_REQUESTS_FOR_MODES: u64 = 500;
/// Maximum sample size of a dip test.
pub const MAX_DIP_SAMPLE_SIZE: usize = 5000;
/// If the smaller group is a lower fraction than this, the dip test is too weak to confirm it.
const MIN_MINORITY_FOR_DIP_TEST: f64 = 0.30;
/// The dip test confirms a valley if its p is below this.
const DIP_SIGNIFICANCE_LEVEL: f64 = 0.01;

/// Two modes of a request histogram.
#[derive(Debug, Clone, PartialEq)]
pub struct BimodalLatencySplit {
    /// The valley between them.
    pub valley: HistogramValley,
    /// The dip test on the ln latencies, unless the smaller side is too small for it. Its modal
    /// interval is in ln of the sample's unit.
    pub dip: Option<DipTestResult>,
    /// Median of the requests below the valley's boundary.
    pub fast_median: f64,
    /// Median of the requests above it.
    pub slow_median: f64,
}

/// Looks for groups in one operation's request latencies; `clock_resolution` is the clock's step in
/// their unit. `None` for too few requests, without a valley, or if the dip test does not
/// confirm a valley that it should.
pub fn find_bimodal_split(
    sample: &BucketedSample,
    clock_resolution: f64,
) -> Option<BimodalLatencySplit> {
    if sample.sample_count() < MIN_REQUESTS_FOR_MODES {
        return None;
    }
    let valley = find_clearest_valley(sample, clock_resolution)?;
    let minority = valley.fraction_below.min(1.0 - valley.fraction_below);
    // Use logarithms, as for the valley, so that a long tail weakens the test less.
    let ln = || {
        sample
            .evenly_spaced_quantiles(MAX_DIP_SAMPLE_SIZE)
            .iter()
            .map(|v| libm::log(v.max(f64::MIN_POSITIVE)))
            .collect::<Vec<_>>()
    };
    let dip = if minority >= MIN_MINORITY_FOR_DIP_TEST { dip_test(&ln()).ok() } else { None };
    if dip.is_some_and(|d| d.p >= DIP_SIGNIFICANCE_LEVEL) {
        return None;
    }
    let fast_median = sample.quantile(valley.fraction_below / 2.0)?;
    let slow_median = sample.quantile(f64::midpoint(valley.fraction_below, 1.0))?;
    Some(BimodalLatencySplit { valley, dip, fast_median, slow_median })
}
