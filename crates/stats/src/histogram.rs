//! Latency histograms that grow with their largest value.
//!
//! HdrHistogram is generic, so its loops are compiled in the calling crate. The frequent ones are
//! called from here, because this crate is optimized in every profile.

use hdrhistogram::Histogram;
use hdrhistogram::serialization::{
    DeserializeError, Deserializer, Serializer, V2DeflateSerializer,
};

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

/// The lowest value and the count of each bucket that is not empty, in ascending order.
pub fn recorded_buckets(histogram: &Histogram<u64>) -> Vec<(u64, u64)> {
    let lowest = |value: u64| histogram.lowest_equivalent(value);
    let steps = histogram.iter_recorded();
    steps.map(|step| (lowest(step.value_iterated_to()), step.count_at_value())).collect()
}

/// Adds the result of [`recorded_buckets`] to an auto-resizing histogram.
pub fn add_buckets(sum: &mut Histogram<u64>, buckets: &[(u64, u64)]) {
    // The largest goes first, so that the histogram grows only once. Recording can't fail, because
    // it may grow.
    for (value, count) in buckets.iter().rev() {
        sum.record_n(*value, *count).ok();
    }
}

/// The same counts in a form that does not depend on the order in which they were recorded, so that
/// equal counts give equal text. The header of a histogram that grew depends on the steps of its
/// growth.
pub fn canonical_histogram(histogram: &Histogram<u64>) -> Histogram<u64> {
    let plain = Histogram::new_with_max(histogram.max().max(2), histogram.sigfig());
    let mut plain = plain.unwrap_or_else(|_| histogram.clone());
    if plain.is_empty() {
        add_histogram(&mut plain, histogram);
    }
    plain
}

/// The mean of the buckets' middle values. 0 if the histogram is empty.
pub fn histogram_mean(histogram: &Histogram<u64>) -> f64 {
    histogram.mean()
}

/// HdrHistogram's V2 format, deflated. `None` if a count is above 2^63.
pub fn serialize_histogram(histogram: &Histogram<u64>) -> Option<Vec<u8>> {
    let mut bytes = Vec::new();
    V2DeflateSerializer::new().serialize(histogram, &mut bytes).ok()?;
    Some(bytes)
}

/// Reads HdrHistogram's V2 format. It allocates whatever the header asks for, so check that first.
pub fn deserialize_histogram(mut bytes: &[u8]) -> Result<Histogram<u64>, DeserializeError> {
    Deserializer::new().deserialize(&mut bytes)
}

/// Quantiles (0 to 1) with their values, five for each halving of the distance to the maximum.
pub fn quantile_curve(histogram: &Histogram<u64>) -> Vec<(f64, u64)> {
    if histogram.is_empty() {
        return Vec::new();
    }
    let steps = histogram.iter_quantiles(5);
    steps.map(|step| (step.quantile_iterated_to().min(1.0), step.value_iterated_to())).collect()
}
