//! Compact encoding of many histograms that share their cell boundaries. Samples are assumed to be
//! evenly distributed within a cell. A bucket with its own cell keeps its exact count.

use std::collections::BTreeSet;

use fwit_stats::histogram::{new_latency_histogram, recorded_buckets};
use hdrhistogram::Histogram;
use serde::{Deserialize, Serialize};

/// About twelve days. A link with a later end of a cell is invalid.
const END_LIMIT_US: u64 = 1 << 40;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct CompactHistograms {
    /// The last value of each cell, µs, as the difference from the previous one. The first cell
    /// begins at 0.
    ends: Vec<u64>,
    /// One list per histogram. A cell with several samples is stored as `2 * gap` and its count,
    /// where `gap` is the number of empty cells before it. A cell with one sample is stored as `2 *
    /// gap + 1`, without a count.
    histograms: Vec<Vec<u64>>,
}

/// The upper boundaries of the cells.
#[derive(Debug)]
pub(super) struct CellBoundaries {
    ends: BTreeSet<u64>,
    buckets: Histogram<u64>,
}

impl CellBoundaries {
    /// Creates `cells_per_decade` cells for each power of ten, up to `max` µs.
    pub fn new(cells_per_decade: u32, max: u64) -> CellBoundaries {
        let buckets = new_latency_histogram();
        let boundary_at = |i: u32| 10_f64.powf(f64::from(i) / f64::from(cells_per_decade)) as u64;
        let ends = (0..).map(boundary_at).map(|us| buckets.highest_equivalent(us));
        let mut ends: BTreeSet<u64> = ends.take_while(|us| *us < max).collect();
        ends.insert(buckets.highest_equivalent(max));
        CellBoundaries { ends, buckets }
    }

    /// Gives a value's bucket its own cell, so that the bucket's count stays exact.
    pub fn add_own_cell_for(&mut self, us: u64) {
        self.ends.insert(self.buckets.highest_equivalent(us));
        self.ends.extend(self.buckets.lowest_equivalent(us).checked_sub(1));
    }
}

impl CompactHistograms {
    /// Converts histograms to these cells.
    pub fn new(ends: &CellBoundaries, histograms: &[Histogram<u64>]) -> CompactHistograms {
        let ends: Vec<u64> = ends.ends.iter().copied().collect();
        let cell_counts: Vec<Vec<(usize, u64)>> =
            histograms.iter().map(|histogram| count_per_cell(&ends, histogram)).collect();
        // Merges neighbouring cells that are empty in all histograms.
        let used: BTreeSet<usize> = cell_counts.iter().flatten().map(|(cell, _)| *cell).collect();
        let retained: Vec<usize> =
            (0..ends.len()).filter(|i| used.contains(i) || used.contains(&(i + 1))).collect();
        let retained_index = |cell: usize| retained.partition_point(|i| *i < cell) as u64;
        let histograms = cell_counts.iter().map(|cells| {
            let mut next = 0;
            let mut out = Vec::new();
            for (cell, count) in cells {
                let gap = retained_index(*cell) - next;
                next = retained_index(*cell) + 1;
                if *count == 1 { out.push(2 * gap + 1) } else { out.extend([2 * gap, *count]) }
            }
            out
        });
        let histograms = histograms.collect();
        let mut last = 0;
        let delta = |i: usize| {
            let end = ends.get(i).copied().unwrap_or_default();
            end - std::mem::replace(&mut last, end)
        };
        CompactHistograms { ends: retained.into_iter().map(delta).collect(), histograms }
    }

    /// Converts back to histograms; `None` if the data is invalid.
    pub fn to_histograms(&self) -> Option<Vec<Histogram<u64>>> {
        let mut ends = Vec::with_capacity(self.ends.len());
        let mut end = 0_u64;
        for delta in &self.ends {
            end = end.checked_add(*delta).filter(|end| *end < END_LIMIT_US)?;
            ends.push(end);
        }
        self.histograms.iter().map(|cells| decode_histogram(&ends, cells)).collect()
    }
}

/// The cells that are not empty, with their counts, in rising order.
fn count_per_cell(ends: &[u64], histogram: &Histogram<u64>) -> Vec<(usize, u64)> {
    let mut cells: Vec<(usize, u64)> = Vec::new();
    for (value, bucket_count) in recorded_buckets(histogram) {
        let cell = ends.partition_point(|end| *end < value);
        match cells.last_mut() {
            Some((last, count)) if *last == cell => *count += bucket_count,
            _ => cells.push((cell, bucket_count)),
        }
    }
    cells
}

fn decode_histogram(ends: &[u64], cells: &[u64]) -> Option<Histogram<u64>> {
    let mut histogram = new_latency_histogram();
    let mut next = 0_usize;
    let mut numbers = cells.iter();
    while let Some(gap) = numbers.next() {
        let cell = next.checked_add(usize::try_from(gap / 2).ok()?)?;
        let count = if gap % 2 == 1 { 1 } else { *numbers.next()? };
        let first = match cell.checked_sub(1) {
            Some(before) => ends.get(before)? + 1,
            None => 0,
        };
        record_evenly(&mut histogram, first, *ends.get(cell)?, count)?;
        next = cell + 1;
    }
    Some(histogram)
}

/// Adds `count` samples, evenly distributed from `first` to `last`.
fn record_evenly(histogram: &mut Histogram<u64>, first: u64, last: u64, count: u64) -> Option<()> {
    let width = u128::from(last.checked_sub(first)? + 1);
    let (mut value, mut done) = (first, 0);
    while done < count && value <= last {
        let end = histogram.highest_equivalent(value).min(last);
        let covered = u128::from(end - first + 1);
        // Rounds to the nearest sample, so that a single sample is in the middle.
        let until = (u128::from(count) * covered * 2 + width) / (width * 2);
        let until = u64::try_from(until).ok()?;
        if until > done {
            histogram.record_n(value, until - done).ok()?;
        }
        value = end + 1;
        done = until;
    }
    Some(())
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn histogram_from_values(values: &[u64]) -> Histogram<u64> {
        let mut histogram = new_latency_histogram();
        values.iter().for_each(|value| histogram.record(*value).unwrap());
        histogram
    }

    proptest! {
        /// No sample is lost. Percentiles in a bucket with its own cell stay exact; others change
        /// by at most a cell.
        #[test]
        fn kept_percentiles_are_exact(
            a in proptest::collection::vec(0..60_000_000_u64, 1..300),
            b in proptest::collection::vec(0..60_000_u64, 0..300),
            p in 0.0..1.0_f64,
        ) {
            let both = [histogram_from_values(&a), histogram_from_values(&b)];
            let exact = both[0].value_at_quantile(p);
            let mut ends = CellBoundaries::new(20, both[0].max().max(both[1].max()));
            ends.add_own_cell_for(exact);
            let back = CompactHistograms::new(&ends, &both).to_histograms().unwrap();
            prop_assert_eq!(back[0].value_at_quantile(p), exact);
            for (before, after) in both.iter().zip(&back) {
                prop_assert_eq!(before.len(), after.len());
                let before = before.value_at_quantile(0.5);
                let after = after.value_at_quantile(0.5);
                prop_assert!(before.abs_diff(after) as f64 <= 1.0 + before as f64 * 0.13, "{} {}", before, after);
            }
        }

        /// Invalid numbers in a link never cause a panic.
        #[test]
        fn any_numbers_are_histograms_or_none(
            ends in proptest::collection::vec(0..u64::MAX, 0..9),
            cells in proptest::collection::vec(any::<u64>(), 0..9),
        ) {
            let small = |list: &[u64], shift: u32| list.iter().map(|n| n >> shift).collect::<Vec<_>>();
            for shift in [0, 30, 60] {
                let histograms = vec![small(&cells, shift)];
                let _ = CompactHistograms { ends: small(&ends, shift), histograms }.to_histograms();
            }
        }
    }
}
