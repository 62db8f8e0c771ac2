//! Converts the seconds of a run's file into a heat map.

use std::collections::BTreeMap;

use fwit_run_file::format::RunFile;
use fwit_stats::histogram::recorded_buckets;
use fwit_stats::sparse::{SparseHistogram, bucket_start_and_width};
use hdrhistogram::Histogram;

use super::view::{LatencyHeatMap, LogHistogram};

const MAX_HEAT_MAP_COLUMNS: usize = 300;
/// Rows per power of ten, the finest first. The finest row has two buckets of a second's histogram.
const ROWS_PER_DECADE: [f64; 4] = [160.0, 80.0, 40.0, 20.0];
/// Maximum number of rows for the measured time, so that a row has at least two pixels.
const MAX_HEAT_MAP_ROWS: f64 = 100.0;
/// With the warm-up, there may be this many times as many rows.
const MAX_ROWS_FACTOR_WITH_WARMUP: f64 = 4.0;
/// Bounds the memory for a damaged file. No run has more seconds.
const MAX_SECONDS: usize = 90_000;

/// The lowest and the highest bucket with requests.
#[derive(Clone, Copy)]
struct BucketRange {
    lowest: u16,
    highest: u16,
}

impl BucketRange {
    /// Of the seconds from `from_s` on. `None` if they have no latencies.
    fn find(
        file: &RunFile,
        latencies_per_second: &[SparseHistogram],
        from_s: f64,
    ) -> Option<BucketRange> {
        let seconds = file.series.seconds.iter().zip(latencies_per_second);
        let later = seconds.filter(|(second, _)| f64::from(second.t_s) >= from_s);
        let ends = later.flat_map(|(_, latencies)| {
            let mut buckets = sent_buckets(latencies);
            [buckets.next(), buckets.next_back()]
        });
        let buckets = ends.flatten().map(|(bucket, _)| bucket);
        Some(BucketRange { lowest: buckets.clone().min()?, highest: buckets.max()? })
    }

    fn decades(self) -> f64 {
        log10_of_middle(self.highest) - log10_of_middle(self.lowest)
    }
}

/// Each bucket with its count. Other tools give a latency of 0 to requests that were never sent.
fn sent_buckets(latencies: &SparseHistogram) -> impl DoubleEndedIterator<Item = (u16, u32)> {
    latencies
        .bucket_counts()
        .iter()
        .copied()
        .filter(|(bucket, _)| bucket_start_and_width(*bucket).0 > 1)
}

fn log10_of_middle(bucket: u16) -> f64 {
    let (low, width) = bucket_start_and_width(bucket);
    (low as f64 + width as f64 / 2.0).log10()
}

/// The chart shows the range of the measured time. The warm-up may add rows outside it.
fn choose_rows_per_decade(measured: BucketRange, whole: BucketRange) -> f64 {
    let decades = measured.decades().max(whole.decades() / MAX_ROWS_FACTOR_WITH_WARMUP);
    let [.., coarsest] = ROWS_PER_DECADE;
    ROWS_PER_DECADE.into_iter().find(|rows| rows * decades <= MAX_HEAT_MAP_ROWS).unwrap_or(coarsest)
}

/// A heat map of latencies over time.
pub(super) fn build_heat_map(
    file: &RunFile,
    latencies_per_second: &[SparseHistogram],
) -> LatencyHeatMap {
    let Some(whole) = BucketRange::find(file, latencies_per_second, 0.0) else {
        return LatencyHeatMap::default();
    };
    let measured = BucketRange::find(file, latencies_per_second, file.window.warmup_s);
    let per_decade = choose_rows_per_decade(measured.unwrap_or(whole), whole);

    // Logarithms are slow, so they are computed once per bucket, not once per cell.
    let BucketRange { lowest, highest } = whole;
    let bin = |bucket: u16| (log10_of_middle(bucket) * per_decade).floor() as i64;
    let first = bin(lowest);
    let last = bin(highest);
    let row_of: Vec<usize> =
        (lowest..=highest).map(|bucket| (bin(bucket) - first) as usize).collect();
    let rows = (last - first + 1) as usize;

    let seconds = || file.series.seconds.iter().map(|second| second.t_s as usize);
    let length = seconds().map(|t_s| t_s + 1).max().unwrap_or_default().min(MAX_SECONDS);
    let column_s =
        length.div_ceil(MAX_HEAT_MAP_COLUMNS).max(file.series.resolution().histogram_s as usize);
    let mut counts = vec![0_u32; rows * length.div_ceil(column_s)];
    for (t_s, latencies) in seconds().zip(latencies_per_second) {
        for (bucket, count) in sent_buckets(latencies) {
            let row = row_of.get(usize::from(bucket - lowest)).copied().unwrap_or_default();
            if let Some(cell) = counts.get_mut(t_s / column_s * rows + row) {
                *cell = cell.saturating_add(count);
            }
        }
    }
    let edges_us = (first..=last + 1).map(|b| 10_f64.powf(b as f64 / per_decade)).collect();
    LatencyHeatMap { column_s: column_s as u32, edges_us, counts }
}

/// Bins per power of ten of latency.
const BINS_PER_DECADE: f64 = 20.0;

fn log_bin_index(us: f64) -> i64 {
    (us.max(1.0).log10() * BINS_PER_DECADE).floor() as i64
}

/// Bins of equal width on a logarithmic latency axis, for histograms.
pub(super) fn build_log_histogram(op: Option<&str>, h: &Histogram<u64>) -> LogHistogram {
    let mut bins: BTreeMap<i64, u64> = BTreeMap::new();
    for (lowest, count) in recorded_buckets(h) {
        let middle = (lowest as f64 + h.highest_equivalent(lowest) as f64 + 1.0) / 2.0;
        *bins.entry(log_bin_index(middle)).or_default() += count;
    }
    let (Some(first), Some(last)) = (bins.keys().next().copied(), bins.keys().next_back().copied())
    else {
        return LogHistogram { op: op.map(Into::into), ..LogHistogram::default() };
    };
    let edges_us: Vec<f64> =
        (first..=last + 1).map(|b| 10_f64.powf(b as f64 / BINS_PER_DECADE)).collect();
    LogHistogram {
        op: op.map(Into::into),
        edges_us,
        counts: (first..=last).map(|b| bins.get(&b).copied().unwrap_or_default()).collect(),
    }
}

#[cfg(test)]
mod tests {
    use fwit_run_file::format::PerSecondRecord;

    use super::*;

    /// The heat map of one second of warm-up and one measured second, with these latencies in µs.
    fn two_second_heat_map(warm_up: &[u64], measured: &[u64]) -> LatencyHeatMap {
        let mut file = fwit_run_file::fixtures::sample_run();
        file.series.seconds =
            (0..2).map(|t_s| PerSecondRecord { t_s, ..PerSecondRecord::default() }).collect();
        let times = [warm_up, measured].map(|list| {
            let mut times = SparseHistogram::default();
            list.iter().for_each(|us| times.record(*us));
            times
        });
        build_heat_map(&file, &times)
    }

    #[test]
    fn heat_map_resolution_adapts_to_the_latency_range() {
        let narrow = two_second_heat_map(&[40_000], &[402_000, 410_000, 420_000]);
        let measured = &narrow.counts[narrow.counts.len() / 2..];
        assert_eq!(measured.iter().filter(|count| **count == 1).count(), 3, "2 % are visible");
        let wide = two_second_heat_map(&[], &[500, 5_000_000]);
        assert!(wide.edges_us.len() <= 101, "{}", wide.edges_us.len());
        assert_eq!(wide.counts.iter().sum::<u32>(), 2);
    }
}
