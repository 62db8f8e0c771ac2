//! A run's latency histograms, decoded once, when its file is read.

use std::fmt;

use fwit_stats::histogram::{add_buckets, new_latency_histogram, recorded_buckets};
use fwit_stats::sparse::{SparseHistogram, bucket_index};
use hdrhistogram::Histogram;
use serde::{Deserialize, Deserializer, Serialize, Serializer, de};

use super::histogram_codec;

/// A latency histogram. It takes little memory, and is written as the same text that it was read
/// from.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct EncodedHistogram {
    /// HdrHistogram V2, deflate, base64; µs. Empty if there are no latencies.
    text: String,
    /// The lowest value of each bucket in use, µs, and its count, in ascending order.
    buckets: Vec<(u64, u64)>,
}

impl EncodedHistogram {
    pub fn from_histogram(histogram: &Histogram<u64>) -> EncodedHistogram {
        EncodedHistogram::from_text_and_histogram(
            histogram_codec::encode_histogram(histogram),
            histogram,
        )
    }

    /// Decodes a file's text.
    fn from_encoded_text(text: String) -> Result<EncodedHistogram, String> {
        if text.is_empty() {
            return Ok(EncodedHistogram::default());
        }
        let histogram = histogram_codec::decode_histogram(&text)?;
        Ok(EncodedHistogram::from_text_and_histogram(text, &histogram))
    }

    fn from_text_and_histogram(text: String, histogram: &Histogram<u64>) -> EncodedHistogram {
        EncodedHistogram { text, buckets: recorded_buckets(histogram) }
    }

    /// The text in files.
    pub fn as_encoded_text(&self) -> &str {
        &self.text
    }

    /// Whether there are no latencies.
    pub(crate) fn is_empty(&self) -> bool {
        self.text.is_empty()
    }

    /// The number of latencies.
    pub fn count(&self) -> u64 {
        self.buckets.iter().fold(0, |sum, (_, count)| sum.saturating_add(*count))
    }

    /// Adds the counts to an auto-resizing histogram.
    pub fn add_to(&self, sum: &mut Histogram<u64>) {
        add_buckets(sum, &self.buckets);
    }

    pub fn to_sparse(&self) -> SparseHistogram {
        let mut sparse = SparseHistogram::default();
        for (us, count) in &self.buckets {
            sparse.add_to_bucket(bucket_index(*us), u32::try_from(*count).unwrap_or(u32::MAX));
        }
        sparse
    }

    pub fn to_histogram(&self) -> Histogram<u64> {
        EncodedHistogram::sum_histograms([self])
    }

    pub fn sum_histograms<'a>(
        all: impl IntoIterator<Item = &'a EncodedHistogram>,
    ) -> Histogram<u64> {
        let mut sum = new_latency_histogram();
        all.into_iter().for_each(|latencies| latencies.add_to(&mut sum));
        sum
    }
}

impl fmt::Debug for EncodedHistogram {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} latencies", self.count())
    }
}

impl Serialize for EncodedHistogram {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&self.text)
    }
}

impl<'de> Deserialize<'de> for EncodedHistogram {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<EncodedHistogram, D::Error> {
        EncodedHistogram::from_encoded_text(String::deserialize(deserializer)?)
            .map_err(de::Error::custom)
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn histogram_round_trips_through_json(
            values in proptest::collection::vec(0..600_000_000_u64, 1..200)
        ) {
            let mut histogram = new_latency_histogram();
            values.iter().for_each(|value| histogram.record(*value).unwrap());
            let latencies = EncodedHistogram::from_histogram(&histogram);
            let text = serde_json::to_string(&latencies).unwrap();
            let back: EncodedHistogram = serde_json::from_str(&text).unwrap();
            prop_assert_eq!(&back, &latencies);
            let again = back.to_histogram();
            prop_assert_eq!(again.len(), histogram.len());
            prop_assert_eq!((again.max(), again.mean()), (histogram.max(), histogram.mean()));
            for p in [0.1, 0.5, 0.99] {
                prop_assert_eq!(again.value_at_quantile(p), histogram.value_at_quantile(p));
            }
        }
    }

    #[test]
    fn rejects_invalid_base64() {
        let error = serde_json::from_str::<EncodedHistogram>("\"HIST!\"").unwrap_err();
        assert!(error.to_string().contains("base64"), "{error}");
    }
}
