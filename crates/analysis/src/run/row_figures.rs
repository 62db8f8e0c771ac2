//! The rate and the latency summary of one row of a table.

use fwit_run_file::histogram_codec::round_to_three_decimals;
use fwit_stats::histogram::{histogram_mean, new_latency_histogram};
use fwit_stats::sparse::{SparseHistogram, bucket_start_and_width};
use fwit_stats::survival::{self, CensoredEstimate};
use hdrhistogram::Histogram;

use super::view::{CensoredLatencies, LatencySummary, PERCENTILES};

pub(super) fn rate_per_second(count: u64, seconds: f64) -> f64 {
    if seconds > 0.0 { count as f64 / seconds } else { 0.0 }
}

/// Whether so many requests timed out that they decide a quantile, however long the others took.
pub(super) fn is_among_timeouts(quantile: f64, successes: u64, timeouts: u64) -> bool {
    // The tolerance is for rounding.
    timeouts as f64 > (1.0 - quantile + 1e-12) * (timeouts as f64 + successes as f64)
}

/// Count, mean and percentiles.
pub fn summarize_histogram(histogram: &Histogram<u64>) -> LatencySummary {
    summarize_with_censored(histogram, &new_latency_histogram(), 0)
}

/// Count, mean and percentiles, including censored requests, for which only a lower bound is known.
/// `timeouts` of them may have taken any time.
pub fn summarize_with_censored(
    histogram: &Histogram<u64>,
    censored: &Histogram<u64>,
    timeouts: u64,
) -> LatencySummary {
    let Some(found) = survival::censored_quantiles(histogram, censored, &PERCENTILES) else {
        return LatencySummary::default();
    };
    let longest = survival::censored_maximum(histogram, censored);
    let estimate_at = |i: usize| found.get(i).copied();
    let slow_censored = survival::count_slow_censored(histogram, censored);
    let above_mean = survival::censored_times_above_mean(histogram, censored);
    LatencySummary {
        count: histogram.len(),
        min_us: histogram.min(),
        mean_us: round_to_three_decimals(histogram_mean(histogram)),
        max_us: longest.map_or(0, CensoredEstimate::value),
        at_us: std::array::from_fn(|i| estimate_at(i).map_or(0, CensoredEstimate::value)),
        censored: (slow_censored > 0 || above_mean.0 > 0).then(|| CensoredLatencies {
            count: slow_censored,
            above_mean,
            beyond: std::array::from_fn(|i| {
                estimate_at(i).is_some_and(CensoredEstimate::is_lower_bound)
                    || is_among_timeouts(PERCENTILES[i], histogram.len(), timeouts)
            }),
            max_beyond: timeouts > 0 || longest.is_some_and(CensoredEstimate::is_lower_bound),
            successes_at_us: PERCENTILES.map(|p| histogram.value_at_quantile(p)),
        }),
        reported: None,
        is_approximate: false,
    }
}

/// Adds the latencies of a sparse histogram, in the middle of their buckets.
pub(super) fn add_sparse_to_histogram(sum: &mut Histogram<u64>, latencies: &SparseHistogram) {
    for &(bucket, count) in latencies.bucket_counts() {
        let (low, width) = bucket_start_and_width(bucket);
        // Recording can't fail, because the histogram may grow.
        sum.record_n(low + (width - 1) / 2, u64::from(count)).ok();
    }
}
