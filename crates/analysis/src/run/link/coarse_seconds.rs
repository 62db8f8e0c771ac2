//! Makes the histograms of a run's seconds coarser, so that charts over time, and their filters,
//! fit into a link.

use std::collections::{BTreeMap, BTreeSet};

use fwit_run_file::format::{OperationSecondStats, PerSecondRecord, RunFile, SeriesResolution};
use fwit_stats::sparse::SparseHistogram;

use super::super::measured_seconds::first_measured_second;
use super::super::select::RunSelection;
use super::options::LinkOptions;

/// Lower buckets are 1 µs wide, so merging them would change a latency by much more.
const FIRST_MERGED_BUCKET: u16 = 128;

/// Reduces the seconds to a [`SeriesResolution`], and returns whether they had a finer one. Merged
/// seconds never span the end of the warm-up or an end of the selection or of the chart's range, so
/// that those keep exactly their own requests.
pub(super) fn coarsen_seconds(
    run: &mut RunFile,
    histogram_s: u32,
    bucket_step: u16,
    options: &LinkOptions,
) -> bool {
    let before = run.series.resolution();
    let mut resolution = SeriesResolution {
        histogram_s: before.histogram_s.max(histogram_s),
        bucket_step: before.bucket_step.max(bucket_step),
        edges_s: before.edges_s.clone(),
    };
    let mut ops = run.series.seconds.iter().flat_map(|second| second.ops.values());
    if resolution == *before || ops.all(|op| op.cluster.is_empty() && op.response.is_empty()) {
        return false;
    }
    if resolution.histogram_s > 1
        && let Some((from, to)) = options.chart_range_s
    {
        resolution.edges_s.extend([from, to]);
    }
    let edges = edges_s(run, &resolution, &options.selection);
    let group_start = |t_s: u32| {
        let edge = edges.range(..=t_s).next_back().copied().unwrap_or_default();
        t_s - (t_s - edge) % resolution.histogram_s
    };
    let is_same_group =
        |a: &PerSecondRecord, b: &PerSecondRecord| group_start(a.t_s) == group_start(b.t_s);
    for group in run.series.seconds.chunk_by_mut(is_same_group) {
        let Some((first, others)) = group.split_first_mut() else { continue };
        for (name, op) in others.iter_mut().flat_map(|second| &mut second.ops) {
            let sum = first.ops.entry(name.clone()).or_default();
            sum.cluster.merge(&std::mem::take(&mut op.cluster));
            sum.response.merge(&std::mem::take(&mut op.response));
        }
        for op in first.ops.values_mut() {
            op.cluster = merge_adjacent_buckets(&op.cluster, resolution.bucket_step);
            op.response = merge_adjacent_buckets(&op.response, resolution.bucket_step);
        }
    }
    run.series.coarse = Some(resolution);
    true
}

/// The seconds at which a group of merged seconds must begin.
fn edges_s(
    run: &RunFile,
    resolution: &SeriesResolution,
    selection: &RunSelection,
) -> BTreeSet<u32> {
    let (from, to) = selection.seconds.unwrap_or_default();
    let end = (run.window.warmup_s + run.window.measured_s - 1e-6).ceil() as u32;
    let mut edges = resolution.edges_s.clone();
    edges.extend([first_measured_second(run), end, from, to]);
    edges
}

fn merge_adjacent_buckets(histogram: &SparseHistogram, step: u16) -> SparseHistogram {
    let mut merged = SparseHistogram::default();
    for &(index, count) in histogram.bucket_counts() {
        let middle =
            if index < FIRST_MERGED_BUCKET { index } else { index - index % step + step / 2 };
        merged.add_to_bucket(middle, count);
    }
    merged
}

/// From this length of merged seconds on, their counts by operation are merged too.
const MIN_SECONDS_TO_MERGE_COUNTS: u32 = 10;
/// Bounds the work of [`spread_counts`] for a hostile link.
const MAX_SPREAD_CELLS: usize = 500_000;

/// The successful requests of each second, and the failed ones.
pub(super) type SecondTotals = [Vec<u32>; 2];

type Counter = fn(&mut OperationSecondStats) -> &mut u32;
/// In the order of [`SecondTotals`].
const COUNTERS: [Counter; 2] = [|op| &mut op.successes, |op| &mut op.errors];

/// Moves the counts of merged seconds to the second that has their histograms, and replaces each
/// `t_s` with its distance from the one before. `None` if the seconds are not coarse enough.
pub(super) fn gather_counts(run: &mut RunFile, selection: &RunSelection) -> Option<SecondTotals> {
    let edges = edges_s(run, run.series.resolution(), selection);
    let is_coarse = run.series.resolution().histogram_s >= MIN_SECONDS_TO_MERGE_COUNTS;
    let seconds = &mut run.series.seconds;
    if !is_coarse || seconds.is_empty() {
        return None;
    }
    let totals = COUNTERS
        .map(|counter| seconds.iter().map(|s| *counter(&mut s.sum_over_operations())).collect());
    let lacks_histograms = |before: &PerSecondRecord, next: &PerSecondRecord| {
        edges.range(before.t_s + 1..).next().is_none_or(|edge| *edge > next.t_s)
            && next.ops.values().all(|op| op.cluster.is_empty() && op.response.is_empty())
    };
    for group in seconds.chunk_by_mut(lacks_histograms) {
        let Some((first, others)) = group.split_first_mut() else { continue };
        for (name, op) in others.iter_mut().flat_map(|second| std::mem::take(&mut second.ops)) {
            first.ops.entry(name).or_default().merge(&op);
        }
    }
    let mut previous = 0;
    for second in seconds {
        second.t_s = second.t_s.wrapping_sub(std::mem::replace(&mut previous, second.t_s));
    }
    Some(totals)
}

/// Reverses [`gather_counts`] as far as possible. The totals of each second are exact, and so are
/// the counts of each operation in the merged seconds together. `None` if the numbers don't match.
pub(super) fn spread_counts(run: &mut RunFile, totals: &SecondTotals) -> Option<()> {
    let seconds = &mut run.series.seconds;
    let mut t_s = 0_u32;
    for second in seconds.iter_mut() {
        t_s = t_s.checked_add(second.t_s)?;
        second.t_s = t_s;
    }

    let mut cells = 0;
    for (counter, totals) in COUNTERS.into_iter().zip(totals) {
        if totals.len() != seconds.len() {
            return None;
        }
        // For each operation, the requests that are not yet assigned to a second.
        let mut pending: BTreeMap<String, u64> = BTreeMap::new();
        for (second, total) in seconds.iter_mut().zip(totals) {
            for (name, op) in &mut second.ops {
                *pending.entry(name.clone()).or_default() += u64::from(std::mem::take(counter(op)));
            }
            cells += pending.len();
            if cells > MAX_SPREAD_CELLS {
                return None;
            }
            assign_in_proportion(&mut pending, *total, second, counter)?;
        }
    }
    Some(())
}

/// Moves `total` of the `pending` requests to a second, from each operation by its share. `None` if
/// there are fewer.
fn assign_in_proportion(
    pending: &mut BTreeMap<String, u64>,
    total: u32,
    second: &mut PerSecondRecord,
    counter: Counter,
) -> Option<()> {
    let mut needed = u64::from(total);
    let mut available = pending.values().sum::<u64>();
    if needed > available {
        return None;
    }
    for (name, count) in pending.iter_mut().filter(|(_, count)| **count > 0) {
        // Rounding down never takes more than `count`, and the last one gets the rest.
        let share = (u128::from(needed) * u128::from(*count) / u128::from(available)) as u64;
        needed -= share;
        available -= *count;
        *count -= share;
        if share > 0 {
            *counter(second.ops.entry(name.clone()).or_default()) = u32::try_from(share).ok()?;
        }
    }
    Some(())
}
