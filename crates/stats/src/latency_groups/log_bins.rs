//! Counts a sample in bins that have equal widths in the logarithm.
//!
//! Counts are spread evenly over their buckets, so that a clock's ticks don't look like modes.

use crate::buckets::{Bucket, BucketedSample};

const MIN_BINS: f64 = 8.0;
const MAX_BINS: f64 = 400.0;

/// Bins for the middle 99 % of the sample, half as wide as by Freedman and Diaconis' rule. `None`
/// if the sample does not vary, or is not positive.
pub(super) fn logarithmic_bin_edges(
    sample: &BucketedSample,
    clock_resolution: f64,
) -> Option<Vec<f64>> {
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

/// Samples per bin, each bucket (at least a tick wide) spread evenly over its width.
pub(super) fn bin_counts(buckets: &[Bucket], edges: &[f64], clock_resolution: f64) -> Vec<f64> {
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
