//! Sums a run's seconds into the time buckets that charts draw. A bucket's percentiles come from
//! its merged histograms; percentiles are never averaged.

use std::collections::BTreeMap;
use std::sync::Arc;

use fwit_plan::protocol::OperationKind;
use fwit_quantities::sample::Measure;
use fwit_run_file::format::{NodeSecondStats, PerSecondRecord, RunFile};
use fwit_run_file::percentiles::{PERCENTILES, Percentile};
use fwit_stats::sparse::{SparseHistogram, bucket_index};
use serde::{Deserialize, Serialize};

use super::selection::RunSelection;

/// More points than this overlap in a chart that is half as wide as the page.
pub const MAX_TIME_BUCKETS: u32 = 200;
/// Files have no later seconds.
const MAX_SERIES_S: u32 = 86_400;
const SPLIT_KINDS: [OperationKind; 2] = [OperationKind::Read, OperationKind::Write];
const BUCKET_WIDTHS_S: [u32; 10] = [1, 2, 5, 10, 20, 30, 60, 120, 300, 600];
/// Clients are drawn as a fast and a slow group if their means have a gap of this factor.
const MIN_CLIENT_GAP_RATIO: f64 = 1.5;

/// The requests that ended in some consecutive seconds.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct TimeBucket {
    /// Seconds since the start of the run, warm-up included.
    pub from_s: u32,
    pub length_s: u32,
    /// The time that its rates refer to. The last bucket of an import includes the incomplete
    /// second after it.
    #[serde(default)]
    pub duration_s: f64,
    pub successes_per_s: f64,
    pub errors_per_s: f64,
    /// Whether no request succeeded in one of its seconds, which the mean rate would hide.
    pub has_idle_second: bool,
    /// Cluster latencies at [`PERCENTILES`], µs.
    cluster_us: [Option<u32>; 5],
    /// Response times at [`PERCENTILES`], µs.
    response_us: [Option<u32>; 5],
    /// Cluster latencies of reads and of writes at [`PERCENTILES`], µs.
    by_kind_us: [[Option<u32>; 5]; 2],
    /// The medians below and above [`TimeBuckets::client_gap`], µs.
    #[serde(default)]
    pub group_medians_us: [Option<u32>; 2],
    /// Mean cluster latency, µs. Only with [`BucketLatency::Mean`].
    pub mean_us: Option<f64>,
    /// Empty unless the latencies are [`BucketLatency::Histograms`].
    #[serde(default)]
    pub histograms: Arc<LatencyHistograms>,
}

/// The latencies of the requests that succeeded in some seconds, µs.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct LatencyHistograms {
    /// Cluster latencies of reads, of writes, and of all other operations.
    cluster: [SparseHistogram; 3],
    response: SparseHistogram,
}

impl LatencyHistograms {
    /// Of all operations, unless `ops` names some.
    pub(super) fn of_seconds(
        file: &RunFile,
        seconds: &[PerSecondRecord],
        ops: Option<&[String]>,
    ) -> LatencyHistograms {
        let slots = BTreeMap::from_iter(file.operations.iter().filter_map(|op| {
            Some((&op.name, SPLIT_KINDS.iter().position(|kind| *kind == op.kind)?))
        }));
        let all = seconds.iter().flat_map(|second| &second.ops);
        let selected = all.filter(|(name, _)| ops.is_none_or(|ops| ops.contains(name)));
        let selected =
            Vec::from_iter(selected.map(|(name, stats)| {
                (slots.get(name).copied().unwrap_or(SPLIT_KINDS.len()), stats)
            }));
        let cluster = std::array::from_fn(|slot| {
            let of_slot = selected.iter().filter(|(own_slot, _)| *own_slot == slot);
            SparseHistogram::sum(of_slot.map(|(_, stats)| &stats.cluster))
        });
        let response = SparseHistogram::sum(selected.iter().map(|(_, stats)| &stats.response));
        LatencyHistograms { cluster, response }
    }

    /// The histograms whose sum has these latencies. Kinds have only cluster latencies.
    pub fn parts(&self, measure: Measure, kind: Option<OperationKind>) -> &[SparseHistogram] {
        match kind {
            None if measure == Measure::Response => std::slice::from_ref(&self.response),
            None => &self.cluster,
            Some(OperationKind::Read) => &self.cluster[..1],
            Some(OperationKind::Write) => &self.cluster[1..2],
            Some(OperationKind::Publish) => &self.cluster[2..],
        }
    }
}

impl TimeBucket {
    fn set_histograms(&mut self, histograms: LatencyHistograms) {
        let [reads, writes, _] = &histograms.cluster;
        self.by_kind_us = [reads, writes].map(percentiles_us);
        self.cluster_us = percentiles_us(&SparseHistogram::sum(histograms.cluster.iter()));
        self.response_us = percentiles_us(&histograms.response);
        self.histograms = Arc::new(histograms);
    }

    pub fn percentile_us(&self, measure: Measure, percentile: Percentile) -> Option<u32> {
        let all = if measure == Measure::Response { self.response_us } else { self.cluster_us };
        all[percentile]
    }

    /// The cluster latency of reads or writes.
    pub fn percentile_of_kind_us(
        &self,
        kind: OperationKind,
        percentile: Percentile,
    ) -> Option<u32> {
        self.by_kind_us[SPLIT_KINDS.iter().position(|known| *known == kind)?][percentile]
    }
}

/// What the latencies of the buckets are computed from.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum BucketLatency {
    #[default]
    Histograms,
    /// The file has only p50 and p99 of each second. A bucket has the highest of each.
    HighestReported,
    /// Nodes are selected, for which files have only the mean of each second.
    Mean,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct TimeBuckets {
    pub width_s: u32,
    pub list: Vec<TimeBucket>,
    pub latency: BucketLatency,
    /// Whether the file lacks the seconds of the selected operations. The buckets then cover all
    /// operations.
    pub ignores_operations: bool,
    /// Whether the file lacks the seconds of the selected nodes. The buckets then cover all nodes.
    pub ignores_nodes: bool,
    /// A latency of reads or writes, µs, that separates fast from slow clients.
    #[serde(default)]
    pub client_gap: Option<(OperationKind, u64)>,
}

/// The first whole second of the measured window.
pub fn first_measured_second(file: &RunFile) -> u32 {
    file.window.warmup_s.ceil() as u32
}

/// The common time axis of compared runs. Their warm-ups end together. The shortest one starts at
/// 0, so runs with equal warm-ups have the same times as when each is shown alone.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CommonTimeAxis {
    pub warmup_s: u32,
}

impl CommonTimeAxis {
    pub fn new<'a>(files: impl Iterator<Item = &'a RunFile>) -> CommonTimeAxis {
        CommonTimeAxis { warmup_s: files.map(first_measured_second).min().unwrap_or_default() }
    }

    /// The second of a run at which the axis is 0.
    pub fn origin_s(self, file: &RunFile) -> u32 {
        first_measured_second(file).saturating_sub(self.warmup_s)
    }
}

/// The end of the last complete second. An incomplete one would look like a drop in throughput.
pub fn end_of_complete_seconds(file: &RunFile) -> u32 {
    /// A second that lacks no more than this counts as complete.
    const TOLERANCE_S: f64 = 0.05;
    (file.window.warmup_s + file.window.measured_s + TOLERANCE_S) as u32
}

/// The narrowest round width at which these seconds, or the whole run, fit into
/// [`MAX_TIME_BUCKETS`].
pub fn bucket_width_s(file: &RunFile, seconds: Option<(u32, u32)>) -> u32 {
    let end = end_of_complete_seconds(file);
    let length = seconds.map_or(end, |(from, to)| to.min(end).saturating_sub(from));
    let needed = length.div_ceil(MAX_TIME_BUCKETS).max(file.series.resolution().histogram_s);
    BUCKET_WIDTHS_S.into_iter().find(|width| *width >= needed).unwrap_or(needed)
}

/// Sums the selected requests. Buckets are aligned with the start of the selected seconds, or else
/// with the end of the warm-up, so that those of different runs line up.
pub fn build_time_buckets(file: &RunFile, selection: &RunSelection, width_s: u32) -> TimeBuckets {
    let seconds = &file.series.seconds;
    let width_s = width_s.max(1);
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
    let client_gap = if latency == BucketLatency::Histograms && selection.ops.is_empty() {
        SPLIT_KINDS.into_iter().find_map(|kind| Some((kind, widest_client_gap_us(file, kind)?)))
    } else {
        None
    };

    let mut list = Vec::new();
    for BucketSpan { from_s, length_s, duration_s, inside } in list_spans(file, selection, width_s)
    {
        let mut bucket = sum_seconds(inside, duration_s, latency, ops, &selection.nodes);
        if latency == BucketLatency::Histograms {
            bucket.set_histograms(LatencyHistograms::of_seconds(file, inside, ops));
        }
        if let Some((kind, cut_us)) = client_gap {
            bucket.group_medians_us = medians_around_us(file, selection, inside, kind, cut_us);
        }
        list.push(TimeBucket { from_s, length_s, ..bucket });
    }
    let ignores_nodes = !selection.nodes.is_empty() && !has_nodes;
    TimeBuckets { width_s, list, latency, ignores_operations, ignores_nodes, client_gap }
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

/// The time of a [`TimeBucket`], with the seconds that the file has of it.
struct BucketSpan<'a> {
    from_s: u32,
    length_s: u32,
    duration_s: f64,
    inside: &'a [PerSecondRecord],
}

fn list_spans<'a>(
    file: &'a RunFile,
    selection: &RunSelection,
    width_s: u32,
) -> Vec<BucketSpan<'a>> {
    let seconds = &file.series.seconds;
    let run_end =
        if seconds.is_empty() { 0 } else { end_of_complete_seconds(file).min(MAX_SERIES_S) };
    let (mut from, end) =
        selection.seconds.map_or((0, run_end), |(from, to)| (from, to.min(run_end)));
    let anchor = selection.seconds.map_or(first_measured_second(file), |(from, _)| from) % width_s;
    // The window of an import ends with its last response, within a second.
    let includes_last_response =
        file.source.is_some() && selection.seconds.is_none_or(|(_, to)| to > end);
    let index_of = |t_s: u32| seconds.partition_point(|second| second.t_s < t_s);

    let mut spans = Vec::new();
    while from < end {
        let to = (from + width_s - (from + width_s - anchor) % width_s).min(end);
        let (first_after, end_s) = if includes_last_response && to == end {
            (to + 1, file.window.measured_s.clamp(f64::from(to), f64::from(to) + 1.0))
        } else {
            (to, f64::from(to))
        };
        spans.push(BucketSpan {
            from_s: from,
            length_s: to - from,
            duration_s: end_s - f64::from(from),
            inside: seconds.get(index_of(from)..index_of(first_after)).unwrap_or_default(),
        });
        from = to;
    }
    spans
}

/// The medians of the selected reads or writes that took up to `cut_us`, and of the slower ones.
fn medians_around_us(
    file: &RunFile,
    selection: &RunSelection,
    seconds: &[PerSecondRecord],
    kind: OperationKind,
    cut_us: u64,
) -> [Option<u32>; 2] {
    let last_fast_bucket = bucket_index(cut_us);
    let mut fast = SparseHistogram::default();
    let mut slow = SparseHistogram::default();
    let of_kind = file.operations.iter().filter(|op| op.kind == kind);
    for op in of_kind.filter(|op| selection.includes_operation(&op.name, kind)) {
        let stats = seconds.iter().filter_map(|second| second.ops.get(&op.name));
        for &(bucket, count) in stats.flat_map(|stats| stats.cluster.bucket_counts()) {
            let side = if bucket > last_fast_bucket { &mut slow } else { &mut fast };
            side.add_to_bucket(bucket, count);
        }
    }
    [fast, slow].map(|side| side.value_at_quantile(0.5).and_then(|us| us.try_into().ok()))
}

/// The geometric middle of the widest gap between the clients' means, if that is wide enough.
fn widest_client_gap_us(file: &RunFile, kind: OperationKind) -> Option<u64> {
    let mut means = Vec::new();
    for client in &file.clients {
        let mut sum_us = 0.0;
        let mut count = 0.0;
        let of_kind = file.operations.iter().filter(|op| op.kind == kind);
        for stats in of_kind.filter_map(|op| client.ops.get(&op.name)) {
            sum_us += stats.mean_us * stats.count as f64;
            count += stats.count as f64;
        }
        let mean_us: f64 = sum_us / count;
        if mean_us > 0.0 {
            means.push(mean_us);
        }
    }
    means.sort_unstable_by(f64::total_cmp);
    let ratio = |&[fast, slow]: &[f64; 2]| slow / fast;
    let &[fast, slow] = means.array_windows::<2>().max_by(|a, b| ratio(a).total_cmp(&ratio(b)))?;
    (slow >= MIN_CLIENT_GAP_RATIO * fast).then(|| (fast * slow).sqrt() as u64)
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

fn percentiles_us(histogram: &SparseHistogram) -> [Option<u32>; 5] {
    PERCENTILES
        .map(|p| histogram.value_at_quantile(p).map(|us| u32::try_from(us).unwrap_or(u32::MAX)))
}

#[cfg(test)]
mod tests {
    use super::super::sample::sample_run_file;
    use super::*;

    fn p(bucket: &TimeBucket, percentile: Percentile) -> u32 {
        bucket.percentile_us(Measure::Cluster, percentile).unwrap_or_default() / 1_000
    }

    #[test]
    fn long_run_has_at_most_200_buckets_that_refine_in_a_time_range() {
        let file = sample_run_file("a", 1_440, |_, _| vec![10]);
        let whole =
            build_time_buckets(&file, &RunSelection::default(), bucket_width_s(&file, None));
        assert_eq!((whole.width_s, whole.list.len()), (10, 145));
        // The warm-up has its own bucket.
        assert_eq!(whole.list.iter().take(3).map(|b| b.from_s).collect::<Vec<_>>(), [0, 2, 12]);

        let selection = RunSelection { seconds: Some((105, 165)), ..RunSelection::default() };
        let zoomed =
            build_time_buckets(&file, &selection, bucket_width_s(&file, selection.seconds));
        assert_eq!((zoomed.width_s, zoomed.list.len(), zoomed.list[0].from_s), (1, 60, 105));
    }

    #[test]
    fn percentiles_come_from_merged_histograms_and_idle_seconds_stay_visible() {
        // Averaging the medians of these seconds would give about 50 ms.
        let file = sample_run_file("a", 10, |t_s, _| match t_s {
            2 => vec![1; 99],
            3 => vec![100],
            _ => Vec::new(),
        });
        let bucket = &build_time_buckets(&file, &RunSelection::default(), 10).list[1];
        assert_eq!((p(bucket, Percentile::P50), p(bucket, Percentile::P999)), (1, 100));
        assert!(bucket.has_idle_second && (bucket.successes_per_s - 20.0).abs() < 1e-9);
    }

    #[test]
    fn buckets_follow_the_selection_or_report_missing_detail() {
        let file =
            sample_run_file("a", 10, |_, op| if op == "get" { vec![4; 3] } else { vec![40] });
        let build = |selection: &RunSelection| build_time_buckets(&file, selection, 1);
        let writes = RunSelection { kind: Some(OperationKind::Write), ..RunSelection::default() };
        let bucket = &build(&writes).list[5];
        assert_eq!((p(bucket, Percentile::P50), bucket.successes_per_s as u32), (40, 1));

        // Reads go to n1, and writes to n2.
        let node = build(&RunSelection { nodes: vec!["n1".into()], ..RunSelection::default() });
        assert_eq!((node.latency, node.list[5].mean_us), (BucketLatency::Mean, Some(4_000.0)));
        let both = build(&RunSelection { nodes: vec!["n1".into()], ..writes });
        assert!(both.ignores_nodes && !node.ignores_nodes && !both.ignores_operations);
    }
}
