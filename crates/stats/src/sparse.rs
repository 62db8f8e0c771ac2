//! A sparse latency histogram with two significant digits. Each second of a run has several.
//!
//! The buckets are those of an HdrHistogram with unit 1 and two significant digits. Below 256,
//! bucket `i` contains only the value `i`. From 256 on, bucket `i = 128 * shift + s` with `128 <= s
//! < 256` contains the `2^shift` values that start at `s << shift`. The relative width is at most
//! 1/128.

use serde::{Deserialize, Serialize};

use crate::buckets::{SampleCell, median_unbiased_quantile};

/// Counts by bucket, in ascending order, without empty buckets.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SparseHistogram {
    /// Each bucket's index and count. Files store them as these pairs.
    cells: Vec<(u16, u32)>,
}

/// The largest bucket index. It also counts all larger values. Its values are near 2^63.
const MAX_BUCKET_INDEX: u16 = 128 * 56 + 255;

/// The index of a value's bucket.
pub fn bucket_index(value: u64) -> u16 {
    if value < 256 {
        return value as u16;
    }
    let shift = 56 - value.leading_zeros();
    ((128 * u64::from(shift) + (value >> shift)) as u16).min(MAX_BUCKET_INDEX)
}

/// The smallest value of a bucket, and the number of different values in it.
pub fn bucket_start_and_width(index: u16) -> (u64, u64) {
    let index = u64::from(index.min(MAX_BUCKET_INDEX));
    if index < 256 {
        return (index, 1);
    }
    let shift = (index - 128) / 128;
    ((index - 128 * shift) << shift, 1 << shift)
}

impl SparseHistogram {
    /// Counts a value.
    pub fn record(&mut self, value: u64) {
        self.add_to_bucket(bucket_index(value), 1);
    }

    /// Adds `count` values to a bucket.
    pub fn add_to_bucket(&mut self, bucket: u16, count: u32) {
        match self.cells.binary_search_by_key(&bucket, |(index, _)| *index) {
            Ok(at) => {
                let (_, sum) = &mut self.cells[at];
                *sum = sum.saturating_add(count);
            }
            Err(at) => self.cells.insert(at, (bucket, count)),
        }
    }

    /// Adds the counts of another histogram.
    pub fn merge(&mut self, other: &SparseHistogram) {
        if self.cells.is_empty() {
            self.cells.clone_from(&other.cells);
            return;
        }
        let mut sum = Vec::with_capacity(self.cells.len() + other.cells.len());
        let mut left = self.cells.iter().copied().peekable();
        for &(bucket, count) in &other.cells {
            while let Some(cell) = left.next_if(|(index, _)| *index < bucket) {
                sum.push(cell);
            }
            let both = left.next_if(|(index, _)| *index == bucket).map_or(0, |(_, own)| own);
            sum.push((bucket, both.saturating_add(count)));
        }
        sum.extend(left);
        self.cells = sum;
    }

    /// The sum of many histograms. It takes linear time, where merging them one by one would not.
    pub fn sum<'a>(parts: impl Iterator<Item = &'a SparseHistogram> + Clone) -> SparseHistogram {
        let lowest =
            parts.clone().filter_map(|part| part.cells.first()).map(|(index, _)| *index).min();
        let highest =
            parts.clone().filter_map(|part| part.cells.last()).map(|(index, _)| *index).max();
        let (Some(lowest), Some(highest)) = (lowest, highest) else { return Self::default() };
        let mut counts = vec![0_u32; usize::from(highest.saturating_sub(lowest)) + 1];
        for (index, count) in parts.flat_map(|part| &part.cells) {
            if let Some(sum) = counts.get_mut(usize::from(index.saturating_sub(lowest))) {
                *sum = sum.saturating_add(*count);
            }
        }
        SparseHistogram {
            cells: (lowest..=highest).zip(counts).filter(|(_, count)| *count > 0).collect(),
        }
    }

    /// Buckets and their counts, in ascending order.
    pub fn bucket_counts(&self) -> &[(u16, u32)] {
        &self.cells
    }

    /// Number of values.
    pub fn count(&self) -> u64 {
        self.cells.iter().map(|(_, count)| u64::from(*count)).sum()
    }

    /// Whether the histogram has no values.
    pub fn is_empty(&self) -> bool {
        self.cells.is_empty()
    }

    /// The value at percentile `p` (0 to 1): the highest value of the bucket that contains the
    /// sample of rank `ceil(p n)`, as in HdrHistogram. `None` if the histogram is empty.
    pub fn value_at_quantile(&self, p: f64) -> Option<u64> {
        let rank = ((p * self.count() as f64).ceil() as u64).max(1);
        let mut cumulative = 0;
        self.cells.iter().find_map(|&(bucket, count)| {
            cumulative += u64::from(count);
            let (low, width) = bucket_start_and_width(bucket);
            (cumulative >= rank).then_some(low + (width - 1))
        })
    }

    /// The p-quantile for comparisons, interpolated between two samples
    /// ([`super::buckets::BucketedSample::interpolated_quantile`]).
    pub(crate) fn interpolated_quantile(&self, p: f64) -> Option<f64> {
        let cell = |&(bucket, count): &(u16, u32)| {
            let (low, width) = bucket_start_and_width(bucket);
            SampleCell { low: low as f64, width: width as f64, count: u64::from(count) }
        };
        median_unbiased_quantile(self.cells.iter().map(cell), self.count(), p)
    }

    /// Encodes the histogram for a file. Each bucket becomes two numbers: the difference from the
    /// previous bucket's index, and the count.
    pub fn to_delta_encoded(&self) -> Vec<u32> {
        let mut last = 0;
        let mut out = Vec::with_capacity(2 * self.cells.len());
        for &(bucket, count) in &self.cells {
            out.extend([u32::from(bucket) - last, count]);
            last = u32::from(bucket);
        }
        out
    }

    /// The inverse of [`SparseHistogram::to_delta_encoded`]. `None` if the numbers are not a valid
    /// histogram.
    pub fn from_delta_encoded(gaps: &[u32]) -> Option<SparseHistogram> {
        if !gaps.len().is_multiple_of(2) {
            return None;
        }
        let mut cells = Vec::with_capacity(gaps.len() / 2);
        let mut last: u32 = 0;
        for (i, pair) in gaps.chunks_exact(2).enumerate() {
            let [gap, count] = [pair[0], pair[1]];
            let bucket = last.checked_add(gap).filter(|b| *b <= u32::from(MAX_BUCKET_INDEX))?;
            let repeats_bucket = i > 0 && gap == 0;
            if count == 0 || repeats_bucket {
                return None;
            }
            cells.push((bucket as u16, count));
            last = bucket;
        }
        Some(SparseHistogram { cells })
    }
}

#[cfg(test)]
mod tests {
    use hdrhistogram::Histogram;
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn buckets_meet_without_gap() {
        let mut next = 0;
        for index in 0..=MAX_BUCKET_INDEX {
            let (low, width) = bucket_start_and_width(index);
            assert_eq!(low, next, "bucket {index}");
            assert_eq!(bucket_index(low), index);
            assert_eq!(bucket_index(low + (width - 1)), index);
            next = low.saturating_add(width);
        }
        assert_eq!(bucket_index(u64::MAX), MAX_BUCKET_INDEX);
    }

    proptest! {
        /// The percentiles equal those of an HdrHistogram with two significant digits.
        #[test]
        fn agrees_with_hdrhistogram(values in proptest::collection::vec(1..60_000_000_u64, 1..300), p in 0.0..1.0_f64) {
            let mut hdr = Histogram::<u64>::new_with_bounds(1, 1 << 62, 2).unwrap();
            let mut sparse = SparseHistogram::default();
            for v in values {
                hdr.record(v).unwrap();
                sparse.record(v);
            }
            prop_assert_eq!(sparse.value_at_quantile(p), Some(hdr.value_at_quantile(p)));
        }

        /// Writing and reading keeps the counts, and merging equals counting all values in one
        /// histogram.
        #[test]
        fn encoding_round_trips_and_merging_adds_counts(a in proptest::collection::vec(any::<u64>(), 0..50), b in proptest::collection::vec(any::<u64>(), 0..50)) {
            let histogram = |values: &[u64]| {
                let mut s = SparseHistogram::default();
                values.iter().for_each(|v| s.record(*v));
                s
            };
            let sa = histogram(&a);
            let sb = histogram(&b);
            prop_assert_eq!(SparseHistogram::from_delta_encoded(&sa.to_delta_encoded()), Some(sa.clone()));
            let mut ab = sa.clone();
            let mut ba = sb.clone();
            ab.merge(&sb);
            ba.merge(&sa);
            prop_assert_eq!(&ab, &ba);
            prop_assert_eq!(ab, histogram(&[a, b].concat()));
        }

        /// Invalid numbers in a file never cause a panic.
        #[test]
        fn decoding_arbitrary_numbers_never_panics(gaps in proptest::collection::vec(any::<u32>(), 0..20)) {
            if let Some(s) = SparseHistogram::from_delta_encoded(&gaps) {
                let _ = (s.count(), s.value_at_quantile(0.99));
            }
        }
    }
}
