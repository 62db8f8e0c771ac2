//! A sample as sorted buckets with counts.
//!
//! As in HdrHistogram, the p-quantile is the smallest recorded value such that at least
//! `ceil(p * n)` samples are at or below it, and a value is reported as the highest value of its
//! bucket. p = 0 reports the lowest value of the first bucket. Every table, file and chart of
//! single runs uses this rule. Comparisons of periods use [`median_unbiased_quantile`].
//!
//! Values are in any one unit (microseconds in a run). A bucket is the half-open interval `[low,
//! low + width)`, and its samples are assumed to be spread evenly over it. If they were all at one
//! point, a clock's rounding would look like many latency groups.

use crate::descriptive::sorted_copy;
use crate::error::{StatsError, require_enough_finite_values, require_in_range};

/// One bucket of equal values.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Bucket {
    /// Its lowest value.
    pub low: f64,
    /// Width; 0 for an exact value.
    pub width: f64,
    /// The value that is reported for its samples: its highest value.
    pub reported: f64,
    /// Samples in it.
    pub count: u64,
}

/// Buckets in ascending order, none empty, none overlapping.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct BucketedSample {
    buckets: Vec<Bucket>,
    total: u64,
}

impl BucketedSample {
    /// The recorded values of an HdrHistogram (microseconds in a run file).
    pub fn from_histogram(histogram: &hdrhistogram::Histogram<u64>) -> Self {
        let mut out = Self::default();
        for step in histogram.iter_recorded() {
            let value = step.value_iterated_to();
            let low = histogram.lowest_equivalent(value) as f64;
            let high = histogram.highest_equivalent(value) as f64;
            out.push(Bucket {
                low,
                width: high - low + 1.0,
                reported: high,
                count: step.count_at_value(),
            });
        }
        out
    }

    /// Single values measured with `clock_resolution` (the clock's step, 0 for exact numbers). Each
    /// becomes a bucket of that width around the value, so that a clock's rounding does not cause
    /// gaps.
    ///
    /// # Errors
    /// A value that is not finite; a negative or non-finite tick.
    pub fn from_values(values: &[f64], clock_resolution: f64) -> Result<Self, StatsError> {
        require_enough_finite_values("a sample", values, 0)?;
        require_in_range("the clock's tick", clock_resolution, 0.0, f64::MAX)?;
        let mut out = Self::default();
        for v in sorted_copy(values) {
            match out.buckets.last_mut() {
                Some(last) if v - last.reported < clock_resolution * 0.5 || v == last.reported => {
                    last.count += 1;
                    out.total += 1;
                }
                _ => out.push(Bucket {
                    low: v - clock_resolution / 2.0,
                    width: clock_resolution,
                    reported: v,
                    count: 1,
                }),
            }
        }
        Ok(out)
    }

    /// Sorts the buckets, and removes empty ones.
    ///
    /// # Errors
    /// A bound that is not finite, a negative width, or two buckets that overlap.
    pub fn new(mut buckets: Vec<Bucket>) -> Result<Self, StatsError> {
        let subject = "histogram buckets";
        buckets.retain(|b| b.count > 0);
        for (index, b) in buckets.iter().enumerate() {
            for (value, is_valid, expected) in [
                (b.low, b.low.is_finite(), "finite"),
                (b.reported, b.reported.is_finite(), "finite"),
                (b.width, b.width.is_finite() && b.width >= 0.0, "a width of 0 or more"),
            ] {
                if !is_valid {
                    return Err(StatsError::InvalidValue { subject, index, value, expected });
                }
            }
        }
        buckets.sort_by(|a, b| a.low.total_cmp(&b.low));
        let slack = |b: &Bucket| 1e-9 * (b.low.abs() + b.width);
        if let Some(position) =
            buckets.windows(2).position(|w| w[1].low < w[0].low + w[0].width - slack(&w[0]))
        {
            let value = buckets[position + 1].low;
            return Err(StatsError::InvalidValue {
                subject,
                index: position + 1,
                value,
                expected: "clear of the one before",
            });
        }
        let mut out = Self::default();
        buckets.into_iter().for_each(|b| out.push(b));
        Ok(out)
    }

    fn push(&mut self, bucket: Bucket) {
        self.total = self.total.saturating_add(bucket.count);
        self.buckets.push(bucket);
    }

    /// The buckets, ascending.
    pub fn buckets(&self) -> &[Bucket] {
        &self.buckets
    }

    /// Number of samples.
    pub fn sample_count(&self) -> u64 {
        self.total
    }

    /// Mean, with each bucket's samples spread evenly over it; `None` when empty.
    pub fn mean(&self) -> Option<f64> {
        let sum: f64 = self.buckets.iter().map(|b| (b.low + b.width / 2.0) * b.count as f64).sum();
        (self.total > 0).then(|| sum / self.total as f64)
    }

    /// The p-quantile by HdrHistogram's rule (see the module comment). `None` when empty or `p` is
    /// not in [0, 1].
    pub(crate) fn quantile(&self, p: f64) -> Option<f64> {
        if !(0.0..=1.0).contains(&p) {
            return None;
        }
        let rank = ((p * self.total as f64).ceil() as u64).max(1);
        let mut cumulative = 0_u64;
        let found = self.buckets.iter().find(|b| {
            cumulative = cumulative.saturating_add(b.count);
            cumulative >= rank
        })?;
        Some(if p == 0.0 { found.low } else { found.reported })
    }

    /// The interpolated p-quantile, for comparisons: see [`median_unbiased_quantile`].
    pub fn interpolated_quantile(&self, p: f64) -> Option<f64> {
        median_unbiased_quantile(
            self.buckets.iter().map(|b| SampleCell { low: b.low, width: b.width, count: b.count }),
            self.total,
            p,
        )
    }

    /// Fraction of the samples below `x`, linear within a bucket; 0 when empty.
    pub fn cdf(&self, x: f64) -> f64 {
        let mut below = 0.0;
        for b in &self.buckets {
            if b.low >= x {
                break;
            }
            let part = if b.width > 0.0 { ((x - b.low) / b.width).min(1.0) } else { 1.0 };
            below += part * b.count as f64;
        }
        if self.total == 0 { 0.0 } else { below / self.total as f64 }
    }

    /// At most `n` values with the same distribution as the sample. The j-th is the ((j + 1/2) /
    /// n)-quantile of the linear distribution function. This has the effect of random jitter, but
    /// is deterministic. For tests that need single values.
    pub fn evenly_spaced_quantiles(&self, n: usize) -> Vec<f64> {
        let n = n.min(usize::try_from(self.total).unwrap_or(usize::MAX));
        let mut out = Vec::with_capacity(n);
        let (mut below, mut index) = (0.0, 0);
        for j in 0..n {
            let rank = (j as f64 + 0.5) / n as f64 * self.total as f64;
            while index + 1 < self.buckets.len() && below + self.buckets[index].count as f64 <= rank
            {
                below += self.buckets[index].count as f64;
                index += 1;
            }
            let b = &self.buckets[index];
            out.push(b.low + b.width * ((rank - below) / b.count as f64).clamp(0.0, 1.0));
        }
        out
    }
}

/// `count` samples that are spread evenly over `low..low + width`.
pub(crate) struct SampleCell {
    pub low: f64,
    pub width: f64,
    pub count: u64,
}

/// The quantile rule for comparisons: Hyndman and Fan's eighth (The American Statistician 50,
/// 1996).
///
/// For any sample size, its result is about as often too high as too low. With the rank `ceil(p
/// n)`, p99 of 300 samples would tend to be lower than p99 of 399.
///
/// The fractional rank, from 1, of the p-quantile of `n` samples.
pub(crate) fn median_unbiased_rank(n: f64, p: f64) -> f64 {
    ((n + 1.0 / 3.0) * p + 1.0 / 3.0).clamp(1.0, n.max(1.0))
}

/// The p-quantile of `total` samples in ascending cells, linear between the two nearest samples.
/// `None` when empty or `p` is not in [0, 1].
pub(crate) fn median_unbiased_quantile(
    cells: impl Iterator<Item = SampleCell>,
    total: u64,
    p: f64,
) -> Option<f64> {
    if total == 0 || !(0.0..=1.0).contains(&p) {
        return None;
    }
    let rank = median_unbiased_rank(total as f64, p);
    let below = rank.floor();
    let above = rank.ceil();
    let mut cumulative = 0.0;
    let mut low = None;
    for cell in cells {
        let count = cell.count as f64;
        let order_statistic = |k: f64| cell.low + cell.width * (k - cumulative - 0.5) / count;
        if low.is_none() && cumulative + count >= below {
            low = Some(order_statistic(below));
        }
        if let Some(low) = low.filter(|_| cumulative + count >= above) {
            return Some(low + (rank - below) * (order_statistic(above) - low));
        }
        cumulative += count;
    }
    None
}

/// The least numbers of samples above a percentile.
const MIN_SAMPLES_ABOVE_FULL: f64 = 10.0;
const MIN_SAMPLES_ABOVE_GREYED: f64 = 3.0;

/// How a percentile is shown, depending on the sample's size.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PercentileVisibility {
    /// At least ten samples are above it: shown normally.
    Full,
    /// Between three and ten: shown in grey, with its sample size.
    Greyed,
    /// Fewer than three: not shown.
    Hidden,
}

/// How the p-quantile of `n` samples may be shown: full from `n >= 10 / (1 - p)`, hidden below `3 /
/// (1 - p)`, greyed between. p = 1 (the maximum) is full for any sample; a `p` outside [0, 1] is
/// hidden.
pub fn percentile_visibility(p: f64, n: u64) -> PercentileVisibility {
    if !(0.0..=1.0).contains(&p) || n == 0 {
        return PercentileVisibility::Hidden;
    }
    if p == 1.0 {
        return PercentileVisibility::Full;
    }
    // `1.0 - 0.999` is not exactly 0.001. The factor corrects this, so that 10,000 samples are
    // enough for p99.9.
    let beyond = n as f64 * (1.0 - p) * (1.0 + 1e-9);
    if beyond >= MIN_SAMPLES_ABOVE_FULL {
        PercentileVisibility::Full
    } else if beyond >= MIN_SAMPLES_ABOVE_GREYED {
        PercentileVisibility::Greyed
    } else {
        PercentileVisibility::Hidden
    }
}

#[cfg(test)]
mod tests {
    use hdrhistogram::Histogram;
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn rounded_values_become_buckets_of_a_tick() {
        let b = BucketedSample::from_values(&[3.0, 1.0, 1.0, 2.0], 1.0).unwrap();
        assert_eq!(b.buckets()[0], Bucket { low: 0.5, width: 1.0, reported: 1.0, count: 2 });
        assert_eq!(
            (b.sample_count(), b.quantile(0.5), b.quantile(0.51)),
            (4, Some(1.0), Some(2.0))
        );
        assert!((b.cdf(1.0) - 0.25).abs() < 1e-12 && b.cdf(99.0) == 1.0 && b.cdf(-1.0) == 0.0);
        assert_eq!(b.evenly_spaced_quantiles(4), [0.75, 1.25, 2.0, 3.0]);
        assert_eq!(b.mean(), Some(1.75));
    }

    #[test]
    fn rejects_invalid_buckets_and_empty_sample_has_no_quantile() {
        let bucket = |low: f64| Bucket { low, width: 1.0, reported: low, count: 1 };
        assert!(BucketedSample::new(vec![bucket(0.0), bucket(0.5)]).is_err());
        assert!(BucketedSample::new(vec![bucket(f64::NAN)]).is_err());
        assert!(BucketedSample::from_values(&[1.0, f64::INFINITY], 0.0).is_err());
        let none = BucketedSample::default();
        assert!(
            none.quantile(0.5).is_none()
                && none.mean().is_none()
                && none.evenly_spaced_quantiles(5).is_empty()
        );
        assert!(BucketedSample::from_values(&[1.0], 0.0).unwrap().quantile(1.5).is_none());
    }

    /// Reference values from numpy: `np.quantile(x, p, method="median_unbiased")`.
    #[test]
    fn comparisons_interpolate_by_hyndman_and_fans_eighth_rule() {
        let b = BucketedSample::from_values(&[1.0, 2.0, 4.0, 7.0, 11.0, 16.0, 22.0], 0.0).unwrap();
        for (p, q) in [
            (0.05, 1.0),
            (0.1, 1.0666666666666667),
            (0.25, 2.333333333333333),
            (0.5, 7.0),
            (0.6, 9.933333333333334),
            (0.9, 21.6),
            (0.99, 22.0),
        ] {
            let found = b.interpolated_quantile(p).unwrap();
            assert!((found - q).abs() < 1e-9, "{p}: {found} is not {q}");
        }
        assert_eq!(
            (b.interpolated_quantile(1.1), BucketedSample::default().interpolated_quantile(0.5)),
            (None, None)
        );
        // The 20 samples of one bucket are spread over it.
        let single =
            BucketedSample::new(vec![Bucket { low: 10.0, width: 2.0, reported: 11.0, count: 20 }]);
        assert!((single.unwrap().interpolated_quantile(0.5).unwrap() - 11.0).abs() < 1e-9);
    }

    /// For any n, the median p99 of 2,000 exponential samples is the true one.
    #[test]
    fn interpolated_quantile_does_not_depend_on_sample_size() {
        let typical = |n: usize, statistic: fn(&BucketedSample) -> f64| {
            let mut draws: Vec<f64> = (0..2_000)
                .map(|seed| {
                    let mut s = crate::random::RandomStream::new(seed, "counts", n as u64);
                    let values: Vec<f64> = (0..n).map(|_| s.exponential(1.0)).collect();
                    statistic(&BucketedSample::from_values(&values, 0.0).unwrap())
                })
                .collect();
            draws.sort_by(f64::total_cmp);
            draws[1_000]
        };
        let ratio = |statistic| typical(399, statistic) / typical(300, statistic);
        let ranked = ratio(|b| b.quantile(0.99).unwrap());
        let between = ratio(|b| b.interpolated_quantile(0.99).unwrap());
        assert!(ranked > 1.04, "the rank alone makes them differ: {ranked}");
        assert!((between - 1.0).abs() < 0.02, "{between}");
    }

    proptest! {
        #[test]
        fn quantiles_match_hdr_histogram(values in prop::collection::vec(1_u64..50_000_000, 1..300), p in 0.0_f64..=1.0) {
            let mut h = Histogram::<u64>::new_with_bounds(1, 60_000_000, 3).unwrap();
            for v in values {
                h.record(v).unwrap();
            }
            let b = BucketedSample::from_histogram(&h);
            prop_assert_eq!(b.sample_count(), h.len());
            for p in [p, 0.0, 0.5, 0.99, 1.0] {
                prop_assert_eq!(b.quantile(p), Some(h.value_at_quantile(p) as f64));
            }
        }
    }

    #[test]
    fn percentile_visibility_changes_at_its_thresholds() {
        assert_eq!(percentile_visibility(0.99, 1000), PercentileVisibility::Full);
        assert_eq!(percentile_visibility(0.99, 999), PercentileVisibility::Greyed);
        assert_eq!(percentile_visibility(0.99, 300), PercentileVisibility::Greyed);
        assert_eq!(percentile_visibility(0.99, 299), PercentileVisibility::Hidden);
        assert_eq!(
            (percentile_visibility(0.999, 10_000), percentile_visibility(0.999, 9_999)),
            (PercentileVisibility::Full, PercentileVisibility::Greyed)
        );
        assert_eq!(
            (percentile_visibility(1.0, 1), percentile_visibility(1.0, 0)),
            (PercentileVisibility::Full, PercentileVisibility::Hidden)
        );
        assert_eq!(percentile_visibility(f64::NAN, 1000), PercentileVisibility::Hidden);
    }
}
