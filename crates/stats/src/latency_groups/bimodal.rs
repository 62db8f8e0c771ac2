//! Finds two modes in the latencies of requests: a valley in their histogram, confirmed by the dip
//! test where that is strong enough.

use super::dip::{DipTestResult, dip_test};
use crate::buckets::{Bucket, BucketedSample};

/// Minimum number of requests for the bimodality check.
pub const MIN_REQUESTS_FOR_MODES: u64 = 500;
/// Maximum sample size of a dip test.
const MAX_DIP_SAMPLE_SIZE: usize = 5000;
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

/// A valley between two modes.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct HistogramValley {
    /// The boundary between the two groups, in the unit of the sample.
    pub boundary: f64,
    /// Fraction of the samples below the boundary.
    pub fraction_below: f64,
    /// Depth: smoothed count of the valley's bin divided by that of the lower mode.
    pub depth: f64,
    /// Depth in standard deviations.
    pub score: f64,
}

const MIN_VALLEY_SAMPLES: u64 = 30;
/// The least fraction of all samples on each side of a valley.
const MIN_SIDE_FRACTION: f64 = 0.05;
const MAX_VALLEY_TO_MODE_RATIO: f64 = 0.5;
/// In standard deviations of Poisson counts.
const MIN_VALLEY_SCORE: f64 = 4.0;

/// A bin that is a valley. See [`HistogramValley`] for its depth and score.
#[derive(Clone, Copy)]
struct ValleyBin {
    bin: usize,
    depth: f64,
    score: f64,
}

/// The valley test: does a histogram of latencies have two modes with a valley between them?
///
/// A valley is an inner bin whose smoothed count is far below that of the lower mode. Each side
/// must have a share of all samples, and the difference must be significant for Poisson counts on
/// the square-root scale. studies/src/bin/latency_group_rates.rs measures the error rates.
///
/// The clearest valley of a sample of positive values, or `None` when there is none (or too few
/// samples). `clock_resolution` is the clock's step in the unit of the sample (0 when it is finer
/// than the buckets).
pub fn find_clearest_valley(
    sample: &BucketedSample,
    clock_resolution: f64,
) -> Option<HistogramValley> {
    if sample.sample_count() < MIN_VALLEY_SAMPLES {
        return None;
    }
    let edges = logarithmic_bin_edges(sample, clock_resolution)?;
    let bins = edges.len() - 1;
    let raw = bin_counts(sample.buckets(), &edges, clock_resolution);
    let smooth = smooth_counts(&raw);
    let ValleyBin { bin: valley_bin, depth, score } =
        best_scoring_valley(&raw, &smooth, MIN_SIDE_FRACTION * raw.iter().sum::<f64>())?;
    // The boundary is the middle of the valley's lowest bins.
    let floor = smooth[valley_bin];
    let end = (valley_bin..bins).take_while(|&j| smooth[j] <= floor).last().unwrap_or(valley_bin);
    let boundary = (edges[valley_bin] * edges[end + 1]).sqrt();
    Some(HistogramValley { boundary, fraction_below: sample.cdf(boundary), depth, score })
}

/// Averages each bin with its neighbours, which have half the weight.
fn smooth_counts(raw: &[f64]) -> Vec<f64> {
    let average = |i: usize| {
        let neighbour = |j: Option<usize>| j.and_then(|j| raw.get(j)).copied().unwrap_or(raw[i]);
        0.25 * neighbour(i.checked_sub(1)) + 0.5 * raw[i] + 0.25 * neighbour(Some(i + 1))
    };
    (0..raw.len()).map(average).collect()
}

/// The clearest valley with at least `min_samples_per_side` samples on each side.
fn best_scoring_valley(
    raw: &[f64],
    smooth: &[f64],
    min_samples_per_side: f64,
) -> Option<ValleyBin> {
    let bins = raw.len();
    let mass = raw.iter().sum::<f64>();
    // For each bin, the highest count from it on. `left` is the highest before the current bin.
    let mut right = vec![0.0; bins + 1];
    for i in (0..bins).rev() {
        right[i] = f64::max(right[i + 1], smooth[i]);
    }
    let mut left = *smooth.first()?;
    let mut before = *raw.first()?;
    let mut best: Option<ValleyBin> = None;
    for i in 1..bins.saturating_sub(1) {
        let after = mass - before - raw[i];
        let lower_mode = left.min(right[i + 1]);
        if before >= min_samples_per_side
            && after >= min_samples_per_side
            && smooth[i] < MAX_VALLEY_TO_MODE_RATIO * lower_mode
        {
            let score = 2.0 * core::f64::consts::SQRT_2 * (lower_mode.sqrt() - smooth[i].sqrt());
            if score >= MIN_VALLEY_SCORE && best.is_none_or(|best| score > best.score) {
                best = Some(ValleyBin { bin: i, depth: smooth[i] / lower_mode, score });
            }
        }
        left = left.max(smooth[i]);
        before += raw[i];
    }
    best
}

const MIN_BINS: f64 = 8.0;
const MAX_BINS: f64 = 400.0;

/// Bins for the middle 99 % of the sample, half as wide as by Freedman and Diaconis' rule. `None`
/// if the sample does not vary, or is not positive.
fn logarithmic_bin_edges(sample: &BucketedSample, clock_resolution: f64) -> Option<Vec<f64>> {
    let n = sample.sample_count();
    let median = sample.quantile(0.5)?;
    if !(median.is_finite() && median > 0.0) {
        return None;
    }
    let ln_at = |p: f64| sample.quantile(p).filter(|q| *q > 0.0).map(libm::log);
    let first = ln_at(0.005)?;
    let last = ln_at(0.995)?;
    let iqr = ln_at(0.75)? - ln_at(0.25)?;

    // With a bin narrower than two ticks or one bucket, the clock's ticks would be visible.
    let bucket = sample.buckets().iter().find(|b| b.reported >= median).map_or(0.0, |b| b.width);
    let coarse = bucket.max(clock_resolution);
    let width = (iqr / libm::cbrt(n as f64)).max(2.0 * coarse / median);
    if !(last > first && width.is_finite()) {
        return None;
    }
    let bins = if width > 0.0 {
        ((last - first) / width).ceil().clamp(MIN_BINS, MAX_BINS)
    } else {
        MAX_BINS
    };
    let bins = bins as usize;
    let edge = |i: usize| libm::exp(first + (last - first) * i as f64 / bins as f64);
    Some((0..=bins).map(edge).collect())
}

/// Samples per bin, each bucket (at least a tick wide) spread evenly over its width. Otherwise a
/// clock's ticks would look like modes.
fn bin_counts(buckets: &[Bucket], edges: &[f64], clock_resolution: f64) -> Vec<f64> {
    let mut out = vec![0.0; edges.len() - 1];
    for b in buckets {
        let width = b.width.max(clock_resolution);
        let middle = b.low + b.width / 2.0;
        let low = middle - width / 2.0;
        let high = middle + width / 2.0;
        let mut bin = edges.partition_point(|e| *e <= low).saturating_sub(1);
        while bin < out.len() && edges[bin] <= high {
            let inside = high.min(edges[bin + 1]) - low.max(edges[bin]);
            let share = if width > 0.0 {
                (inside / width).max(0.0)
            } else if edges[bin] <= low && low < edges[bin + 1] {
                1.0
            } else {
                0.0
            };
            out[bin] += share * b.count as f64;
            bin += 1;
        }
    }
    out
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::random::RandomStream;

    fn rounded_sample(values: &[f64], clock_resolution: f64) -> BucketedSample {
        let rounded: Vec<f64> = values
            .iter()
            .map(|v| {
                if clock_resolution > 0.0 {
                    (v / clock_resolution).round() * clock_resolution
                } else {
                    *v
                }
            })
            .collect();
        BucketedSample::from_values(&rounded, clock_resolution).unwrap()
    }

    #[test]
    fn finds_boundary_between_two_modes() {
        let mut s = RandomStream::new(1, "valley", 0);
        let v: Vec<f64> =
            (0..2000).map(|i| s.lognormal(if i % 5 == 0 { 40.0 } else { 20.0 }, 0.05)).collect();
        for clock_resolution in [0.0, 0.1, 1.0] {
            let found =
                find_clearest_valley(&rounded_sample(&v, clock_resolution), clock_resolution)
                    .unwrap();
            assert!(
                (23.0..36.0).contains(&found.boundary) && (found.fraction_below - 0.8).abs() < 0.01,
                "{found:?}"
            );
            assert!(found.depth < 0.1 && found.score > 4.0);
        }
    }

    #[test]
    fn a_coarse_clock_makes_no_valleys() {
        let mut s = RandomStream::new(2, "valley", 0);
        for _ in 0..50 {
            let v: Vec<f64> = (0..2000).map(|_| s.lognormal(20.0, 0.05)).collect();
            assert_eq!(find_clearest_valley(&rounded_sample(&v, 1.0), 1.0), None);
            assert_eq!(find_clearest_valley(&rounded_sample(&v, 0.1), 0.1), None);
        }
    }

    #[test]
    fn degenerate_samples_have_no_valley() {
        assert_eq!(find_clearest_valley(&BucketedSample::default(), 0.1), None);
        assert_eq!(find_clearest_valley(&rounded_sample(&[5.0; 1000], 0.1), 0.1), None);
        assert_eq!(find_clearest_valley(&rounded_sample(&[0.0; 1000], 0.0), 0.0), None);
        let negative: Vec<f64> = (0..100).map(|i| f64::from(i) - 50.0).collect();
        assert_eq!(find_clearest_valley(&rounded_sample(&negative, 0.0), f64::NAN), None);
    }
}
