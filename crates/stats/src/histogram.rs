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
