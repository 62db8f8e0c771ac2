//! Latency histograms that grow with their largest value.

use hdrhistogram::Histogram;

/// The largest latency that histograms record, µs: ten minutes, the longest timeout of a plan.
/// Larger values count as this one.
pub const MAX_LATENCY_US: u64 = 600_000_000;

/// An empty latency histogram with a resolution of 1 µs and three significant digits.
pub fn new_latency_histogram() -> Histogram<u64> {
    #[allow(
        clippy::expect_used,
        reason = "fails for more than five digits only; every test that records covers it"
    )]
    Histogram::new(3).expect("three significant digits")
}

/// Records a latency in µs. This can't fail, because the histogram grows.
pub fn record_latency(histogram: &mut Histogram<u64>, latency_us: u64) {
    histogram.record(latency_us.min(MAX_LATENCY_US)).ok();
}

/// Adds the counts of another histogram.
pub fn add_histogram(sum: &mut Histogram<u64>, other: &Histogram<u64>) {
    // Adding fails only for a histogram that may not grow; this one may.
    sum.add(other).ok();
}

/// Quantiles (0 to 1) with their values, five for each halving of the distance to the maximum.
pub fn quantile_curve(histogram: &Histogram<u64>) -> Vec<(f64, u64)> {
    if histogram.is_empty() {
        return Vec::new();
    }
    let steps = histogram.iter_quantiles(5);
    steps.map(|step| (step.quantile_iterated_to().min(1.0), step.value_iterated_to())).collect()
}
