//! The time buckets that charts draw. A bucket's percentiles come from its merged histograms;
//! percentiles are never averaged.

use std::collections::BTreeSet;
use std::sync::Arc;

use fwit_plan::protocol::OperationKind;
use fwit_quantities::sample::Measure;
use fwit_run_file::format::{HomeRecord, NodeSecondStats, PerSecondRecord, RunFile};
use fwit_run_file::percentiles::{PERCENTILES, Percentile};
use fwit_stats::sparse::SparseHistogram;
use serde::{Deserialize, Serialize};

use super::client_groups::{ClientGroup, ClientGroups, LatencySample, Requests, homes_in_seconds};
use super::flows::{PassBucket, build_pass_buckets};
use super::measured_seconds::{end_of_series_s, seconds_between};
use super::second_histograms::{SPLIT_KINDS, split_kind_index};
use super::selection::RunSelection;

pub use super::measured_seconds::{end_of_complete_seconds, first_measured_second};
pub use super::second_histograms::LatencyHistograms;
pub use super::time_axis::CommonTimeAxis;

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
    /// One for each of [`TimeBuckets::client_groups`], µs. Empty if the file lacks them.
    #[serde(default)]
    pub group_medians_us: Vec<Option<f64>>,
    /// Mean cluster latency, µs. Only with [`BucketLatency::Mean`].
    pub mean_us: Option<f64>,
    /// Empty unless the latencies are [`BucketLatency::Histograms`].
    #[serde(default)]
    pub histograms: Arc<LatencyHistograms>,
}

impl TimeBucket {
    fn set_histograms(&mut self, histograms: LatencyHistograms) {
        self.by_kind_us = SPLIT_KINDS.map(|kind| percentiles_us(histograms.cluster_of_kind(kind)));
        let all_kinds = SparseHistogram::sum(histograms.parts(Measure::Cluster, None).iter());
        self.cluster_us = percentiles_us(&all_kinds);
        self.response_us = percentiles_us(histograms.response());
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
        self.by_kind_us[split_kind_index(kind)?][percentile]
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
    pub grid: BucketGrid,
    pub list: Vec<TimeBucket>,
    pub latency: BucketLatency,
    /// Whether the file lacks the seconds of the selected operations. The buckets then cover all
    /// operations.
    pub ignores_operations: bool,
    /// Whether the file lacks the seconds of the selected nodes. The buckets then cover all nodes.
    pub ignores_nodes: bool,
    #[serde(default)]
    pub client_groups: Vec<ChartedGroup>,
    #[serde(default)]
    pub passes: Vec<PassBucket>,
    /// Of the flows other than the leading one, by name.
    #[serde(default)]
    pub other_passes: std::collections::BTreeMap<String, Vec<PassBucket>>,
}

impl TimeBuckets {
    /// Of the group with this index. It is that of the whole run if the bucket has none of its own.
    pub fn group_median_us(&self, index: usize, bucket: &TimeBucket) -> Option<f64> {
        match bucket.group_medians_us.get(index) {
            Some(own) => *own,
            None => self.client_groups.get(index)?.median_us,
        }
    }

    pub fn lacks_groups_over_time(&self) -> bool {
        self.list.iter().any(|bucket| bucket.group_medians_us.len() < self.client_groups.len())
    }
}

fn percentiles_us(histogram: &SparseHistogram) -> [Option<u32>; 5] {
    PERCENTILES
        .map(|p| histogram.value_at_quantile(p).map(|us| u32::try_from(us).unwrap_or(u32::MAX)))
}

/// More points than this overlap in a chart that is half as wide as the page.
const MAX_TIME_BUCKETS: u32 = 200;
const BUCKET_WIDTHS_S: [u32; 10] = [1, 2, 5, 10, 20, 30, 60, 120, 300, 600];

/// Chooses where time buckets begin, so that those of compared runs line up.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct BucketGrid {
    pub width_s: u32,
    /// The buckets start again at each of these seconds, as the merged seconds of a link do.
    pub edges_s: BTreeSet<u32>,
}

impl BucketGrid {
    /// With the narrowest round width at which the selected seconds fit into [`MAX_TIME_BUCKETS`].
    pub(super) fn for_run(file: &RunFile, selection: &RunSelection) -> BucketGrid {
        let resolution = file.series.resolution();
        let end = end_of_complete_seconds(file);
        let length = selection.seconds.map_or(end, |(from, to)| to.min(end).saturating_sub(from));
        let needed = length.div_ceil(MAX_TIME_BUCKETS).max(resolution.histogram_s);
        let fits = |width: &u32| *width >= needed && width.is_multiple_of(resolution.histogram_s);
        BucketGrid {
            width_s: BUCKET_WIDTHS_S.into_iter().find(fits).unwrap_or(needed),
            edges_s: resolution.edges_s.clone(),
        }
    }

    /// Its seconds and those of `selection` are on `axis`.
    pub fn for_comparison<'a>(
        files: impl Iterator<Item = &'a RunFile>,
        axis: &CommonTimeAxis,
        selection: &RunSelection,
    ) -> BucketGrid {
        let mut common = BucketGrid { width_s: 1, edges_s: BTreeSet::new() };
        for file in files {
            let origin_s = axis.origin_s(file);
            let own = BucketGrid::for_run(file, &selection.shifted_by(origin_s));
            common.width_s = common.width_s.max(own.width_s);
            common.edges_s.extend(own.edges_s.iter().filter_map(|edge| edge.checked_sub(origin_s)));
        }
        common
    }

    /// From a common time axis to the seconds of the run that has this origin.
    #[must_use]
    pub fn shifted_by(&self, origin_s: u32) -> BucketGrid {
        let edges_s = self.edges_s.iter().map(|edge| edge.saturating_add(origin_s)).collect();
        BucketGrid { edges_s, ..*self }
    }

    /// The end of the bucket that begins at `from_s`. Up to the first edge, buckets are aligned with
    /// `anchor_s`.
    fn end_of_bucket_s(&self, from_s: u32, anchor_s: u32) -> u32 {
        let width_s = self.width_s.max(1);
        let anchor_s = self.edges_s.range(..=from_s).next_back().unwrap_or(&anchor_s) % width_s;
        let end_s = from_s + width_s - (from_s + width_s - anchor_s) % width_s;
        self.edges_s.range(from_s + 1..).next().map_or(end_s, |edge| end_s.min(*edge))
    }
}

/// A group of clients that has its own line, because a median of all would jump between the groups.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ChartedGroup {
    /// `None` for all requests.
    pub kind: Option<OperationKind>,
    pub group: ClientGroup,
    /// Of the whole run, µs.
    pub median_us: Option<f64>,
}

impl ChartedGroup {
    /// Those of all requests, of reads and of writes.
    pub fn list(clients: &ClientGroups) -> Vec<ChartedGroup> {
        let mut list = Vec::new();
        for kind in [None].into_iter().chain(SPLIT_KINDS.map(Some)) {
            for group in clients.groups_of(Requests::of_kind(kind)) {
                let charted = ChartedGroup { kind, group: group.clone(), median_us: None };
                let median_us = charted.median_among_us(clients.homes());
                list.push(ChartedGroup { median_us, ..charted });
            }
        }
        list
    }

    fn median_among_us(&self, homes: &[HomeRecord]) -> Option<f64> {
        let own = homes.iter().filter(|home| self.group.homes.contains(&home.node));
        LatencySample::new(own, Requests::of_kind(self.kind)).quantile_us(0.5)
    }
}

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
    let client_groups = ChartedGroup::list(&ClientGroups::of_all_seconds(file, selection));

    let mut list = Vec::new();
    for BucketSpan { from_s, length_s, duration_s, inside } in list_spans(file, selection, &grid) {
        let mut bucket = sum_seconds(inside, duration_s, latency, ops, &selection.nodes);
        if latency == BucketLatency::Histograms {
            bucket.set_histograms(LatencyHistograms::from_seconds(file, inside, ops));
        }
        if !client_groups.is_empty() {
            let homes = homes_in_seconds(file, inside, selection);
            let known = client_groups.iter().filter(|_| !homes.is_empty());
            bucket.group_medians_us = known.map(|group| group.median_among_us(&homes)).collect();
        }
        list.push(TimeBucket { from_s, length_s, ..bucket });
    }
    let ignores_nodes = !selection.nodes.is_empty() && !has_nodes;
    let from_s = selection.seconds.map_or(first_measured_second(file), |(from, _)| from);
    let (passes, other_passes) = build_pass_buckets(
        file,
        from_s..list.last().map_or(0, |last| last.from_s + last.length_s),
        grid.width_s,
        selection,
    );
    TimeBuckets {
        passes,
        other_passes,
        grid,
        list,
        latency,
        ignores_operations,
        ignores_nodes,
        client_groups,
    }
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

/// Files have no later seconds.
const MAX_SERIES_S: u32 = 86_400;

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
    grid: &BucketGrid,
) -> Vec<BucketSpan<'a>> {
    let seconds = &file.series.seconds;
    let run_end =
        if seconds.is_empty() { 0 } else { end_of_complete_seconds(file).min(MAX_SERIES_S) };
    let (mut from, end) =
        selection.seconds.map_or((0, run_end), |(from, to)| (from, to.min(run_end)));
    let anchor = selection.seconds.map_or(first_measured_second(file), |(from, _)| from);
    // The window of an import ends with its last response, within a second.
    let includes_last_response =
        file.source.is_some() && selection.seconds.is_none_or(|(_, to)| to > end);

    let mut spans = Vec::new();
    while from < end {
        let to = grid.end_of_bucket_s(from, anchor).min(end);
        let (first_after, end_s) = if includes_last_response && to == end {
            (to + 1, end_of_series_s(file).clamp(f64::from(to), f64::from(to) + 1.0))
        } else {
            (to, f64::from(to))
        };
        spans.push(BucketSpan {
            from_s: from,
            length_s: to - from,
            duration_s: end_s - f64::from(from),
            inside: seconds_between(file, from, first_after),
        });
        from = to;
    }
    spans
}

#[cfg(test)]
mod tests {
    use super::super::sample::{sample_import_source, sample_run_file};
    use super::*;
    use crate::run::select::build_selection_view;
    use crate::run::selection::RunSelection;

    fn grid(width_s: u32) -> BucketGrid {
        BucketGrid { width_s, ..BucketGrid::default() }
    }

    fn p(bucket: &TimeBucket, percentile: Percentile) -> u32 {
        bucket.percentile_us(Measure::Cluster, percentile).unwrap_or_default() / 1_000
    }

    #[test]
    fn long_run_has_at_most_200_buckets_that_refine_in_a_time_range() {
        let file = sample_run_file("a", 1_440, |_, _| vec![10]);
        let whole = build_time_buckets(
            &file,
            &RunSelection::default(),
            BucketGrid::for_run(&file, &RunSelection::default()),
        );
        assert_eq!((whole.grid.width_s, whole.list.len()), (10, 145));
        // The warm-up has its own bucket.
        assert_eq!(whole.list.iter().take(3).map(|b| b.from_s).collect::<Vec<_>>(), [0, 2, 12]);

        let selection = RunSelection { seconds: Some((105, 165)), ..RunSelection::default() };
        let zoomed = build_time_buckets(&file, &selection, BucketGrid::for_run(&file, &selection));
        assert_eq!((zoomed.grid.width_s, zoomed.list.len(), zoomed.list[0].from_s), (1, 60, 105));
    }

    #[test]
    fn percentiles_come_from_merged_histograms_and_idle_seconds_stay_visible() {
        // Averaging the medians of these seconds would give about 50 ms.
        let file = sample_run_file("a", 10, |t_s, _| match t_s {
            2 => vec![1; 99],
            3 => vec![100],
            _ => Vec::new(),
        });
        let bucket = &build_time_buckets(&file, &RunSelection::default(), grid(10)).list[1];
        assert_eq!((p(bucket, Percentile::P50), p(bucket, Percentile::P999)), (1, 100));
        assert!(bucket.has_idle_second && (bucket.successes_per_s - 20.0).abs() < 1e-9);
    }

    #[test]
    fn buckets_follow_the_selection_or_report_missing_detail() {
        let file =
            sample_run_file("a", 10, |_, op| if op == "get" { vec![4; 3] } else { vec![40] });
        let build = |selection: &RunSelection| build_time_buckets(&file, selection, grid(1));
        let writes = RunSelection { kind: Some(OperationKind::Write), ..RunSelection::default() };
        let bucket = &build(&writes).list[5];
        assert_eq!((p(bucket, Percentile::P50), bucket.successes_per_s as u32), (40, 1));

        // Reads go to n1, and writes to n2.
        let node = build(&RunSelection { nodes: vec!["n1".into()], ..RunSelection::default() });
        assert_eq!((node.latency, node.list[5].mean_us), (BucketLatency::Mean, Some(4_000.0)));
        let both = build(&RunSelection { nodes: vec!["n1".into()], ..writes });
        assert!(both.ignores_nodes && !node.ignores_nodes && !both.ignores_operations);
    }

    #[test]
    fn rates_end_with_an_imported_history_that_is_shorter_than_its_run() {
        let mut file = sample_run_file("a", 20, |_, _| vec![10; 5]);
        file.source = Some(sample_import_source());
        file.series.seconds.truncate(17);
        let selection = RunSelection { seconds: Some((10, 22)), ..RunSelection::default() };
        let part = build_selection_view(&file, &selection).run;
        let rates = part.buckets.list.iter().map(|bucket| bucket.successes_per_s);
        assert_eq!(Vec::from_iter(rates), [10.0; 7]);
        assert_eq!(part.total.rate_per_s, 10.0);
    }
}
