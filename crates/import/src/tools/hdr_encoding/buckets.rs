//! Computes the range of values that each count of an HdrHistogram stands for.

use super::HdrBucket;

/// A full-range histogram with three significant digits has about 50,000 buckets.
const MAX_BUCKETS: usize = 1_000_000;
const MAX_COUNT: u64 = 1 << 53;

/// Converts a sequence of counts to buckets with their value ranges.
pub(super) struct BucketCollector {
    /// The position of the next count.
    index: u64,
    /// The number of buckets after which their width doubles.
    half: u64,
    /// The narrowest buckets are 2 to the power of this wide.
    unit: u32,
    /// Of all counts so far.
    sum: u64,
    buckets: Vec<HdrBucket>,
}

impl BucketCollector {
    pub(super) fn new(digits: u32, lowest: u64) -> BucketCollector {
        let half = (2 * 10_u64.pow(digits)).next_power_of_two() / 2;
        BucketCollector { index: 0, half, unit: lowest.ilog2(), sum: 0, buckets: Vec::new() }
    }

    pub(super) fn into_buckets(self) -> Vec<HdrBucket> {
        self.buckets
    }

    pub(super) fn skip_empty_buckets(&mut self, n: u64) {
        self.index = self.index.saturating_add(n);
    }

    pub(super) fn push_count(&mut self, count: u64) -> Result<(), String> {
        let group = self.index / self.half;
        let within = self.index % self.half;
        self.index = self.index.saturating_add(1);
        if count == 0 {
            return Ok(());
        }
        // The first two groups have buckets of the same width.
        let first = if group == 0 { within } else { within + self.half };
        let shift = group.saturating_sub(1).saturating_add(u64::from(self.unit));
        if shift + 1 > u64::from(first.leading_zeros()) {
            return Err("it has a value that is too large".into());
        }
        self.sum = self.sum.saturating_add(count);
        if self.sum > MAX_COUNT {
            return Err("its count is implausibly large".into());
        }
        if self.buckets.len() >= MAX_BUCKETS {
            return Err(format!("it has more than {MAX_BUCKETS} values"));
        }
        let low = first << shift;
        self.buckets.push(HdrBucket { low, high: low + ((1 << shift) - 1), count });
        Ok(())
    }
}
