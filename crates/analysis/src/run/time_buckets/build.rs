//! Sums a run's seconds into time buckets.

use fwit_run_file::format::{NodeSecondStats, PerSecondRecord, RunFile};
use fwit_run_file::percentiles::Percentile;

use super::client_gap::ClientGap;
use super::grid::BucketGrid;
use super::spans::{BucketSpan, list_spans};
use super::{BucketLatency, TimeBucket, TimeBuckets};
use crate::run::second_histograms::LatencyHistograms;
use crate::run::selection::RunSelection;

/// Sums the selected requests. Buckets are aligned with the start of the selected seconds, or else
/// with the end of the warm-up, so that those of different runs line up.
pub fn build_time_buckets(
    file: &RunFile,
    selection: &RunSelection,
    grid: BucketGrid,
) -> TimeBuckets {
    let seconds = &file.series.seconds;
    let ops = selection.selected_operations(file);
    let ignores_operations = ops.as_deref().is_some_and(|ops| lacks_seconds_of(file, ops));
    let ops = ops.as_deref().filter(|_| !ignores_operations);

    let has_nodes = ops.is_none() && seconds.iter().any(|second| !second.nodes.is_empty());
    let latency = if has_nodes && !selection.nodes.is_empty() {
        BucketLatency::Mean
    } else if ops.is_some() || has_histograms(seconds) {
        BucketLatency::Histograms
    } else {
        BucketLatency::HighestReported
    };
    let may_split_clients = latency == BucketLatency::Histograms && selection.ops.is_empty();
    let client_gap = if may_split_clients { ClientGap::find(file) } else { None };

    let mut list = Vec::new();
    for BucketSpan { from_s, length_s, duration_s, inside } in list_spans(file, selection, &grid) {
        let mut bucket = sum_seconds(inside, duration_s, latency, ops, &selection.nodes);
        if latency == BucketLatency::Histograms {
            bucket.set_histograms(LatencyHistograms::from_seconds(file, inside, ops));
        }
        if let Some(gap) = client_gap {
            bucket.group_medians_us = gap.medians_around_us(file, selection, inside);
        }
        list.push(TimeBucket { from_s, length_s, ..bucket });
    }
    let ignores_nodes = !selection.nodes.is_empty() && !has_nodes;
    TimeBuckets { grid, list, latency, ignores_operations, ignores_nodes, client_gap }
}

/// Whether these operations have requests, but no second has them separately.
fn lacks_seconds_of(file: &RunFile, ops: &[String]) -> bool {
    let has_requests = file.totals.iter().any(|(op, counts)| counts.issued > 0 && ops.contains(op));
    let mut ops_in_seconds = file.series.seconds.iter().flat_map(|second| second.ops.keys());
    has_requests && !ops_in_seconds.any(|op| ops.contains(op))
}

fn has_histograms(seconds: &[PerSecondRecord]) -> bool {
    let mut ops = seconds.iter().flat_map(|second| second.ops.values());
    ops.any(|op| !op.cluster.is_empty() || !op.response.is_empty())
}

/// `duration_s` includes the idle seconds, which files may omit.
fn sum_seconds(
    seconds: &[PerSecondRecord],
    duration_s: f64,
    latency: BucketLatency,
    ops: Option<&[String]>,
    nodes: &[String],
) -> TimeBucket {
    let mut bucket = TimeBucket::default();
    let mut sum = NodeSecondStats::default();
    let mut active_s = 0;
    for second in seconds {
        let before = sum.successes;
        if latency == BucketLatency::Mean {
            let selected = nodes.iter().filter_map(|node| second.nodes.get(node));
            selected.for_each(|numbers| sum.merge(NodeSecondStats::from_array(*numbers)));
        } else {
            for (_, op) in second.ops.iter().filter(|(op, _)| ops.is_none_or(|o| o.contains(op))) {
                sum.merge(NodeSecondStats {
                    successes: op.successes,
                    errors: op.errors,
                    cluster_us: 0,
                });
            }
        }
        active_s += u32::from(sum.successes > before);
    }
    match latency {
        BucketLatency::Histograms => {}
        BucketLatency::HighestReported => {
            for (index, percentile) in [Percentile::P50, Percentile::P99].into_iter().enumerate() {
                let reported = seconds.iter().filter_map(|second| second.reported_us);
                bucket.cluster_us[percentile] = reported.map(|both| both[index]).max();
            }
        }
        BucketLatency::Mean => {
            bucket.mean_us =
                (sum.successes > 0).then(|| sum.cluster_us as f64 / f64::from(sum.successes));
        }
    }
    TimeBucket {
        successes_per_s: f64::from(sum.successes) / duration_s,
        errors_per_s: f64::from(sum.errors) / duration_s,
        has_idle_second: active_s < duration_s as u32,
        duration_s,
        ..bucket
    }
}
