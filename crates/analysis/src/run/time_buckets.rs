//! The time buckets that charts draw. A bucket's percentiles come from its merged histograms;
//! percentiles are never averaged.

mod build;
mod client_gap;
mod grid;
mod spans;

use std::sync::Arc;

use fwit_plan::protocol::OperationKind;
use fwit_quantities::sample::Measure;
use fwit_run_file::percentiles::{PERCENTILES, Percentile};
use fwit_stats::sparse::SparseHistogram;
use serde::{Deserialize, Serialize};

pub use self::build::build_time_buckets;
pub use self::client_gap::ClientGap;
pub use self::grid::{BucketGrid, MAX_TIME_BUCKETS};
pub use super::measured_seconds::{end_of_complete_seconds, first_measured_second};
pub use super::second_histograms::LatencyHistograms;
use super::second_histograms::{SPLIT_KINDS, split_kind_index};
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
    /// The medians below and above [`TimeBuckets::client_gap`], µs.
    #[serde(default)]
    pub group_medians_us: [Option<u32>; 2],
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
    pub client_gap: Option<ClientGap>,
}

fn percentiles_us(histogram: &SparseHistogram) -> [Option<u32>; 5] {
    PERCENTILES
        .map(|p| histogram.value_at_quantile(p).map(|us| u32::try_from(us).unwrap_or(u32::MAX)))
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
