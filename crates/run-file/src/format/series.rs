//! The seconds of a run, as its file has them.

use std::collections::{BTreeMap, BTreeSet};

use fwit_quantities::sample::RequestOutcome;
use fwit_stats::sparse::SparseHistogram;
use serde::{Deserialize, Serialize};

use super::gap_encoding;
use crate::slowest::SlowestRequestOfSecond;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct TimeSeriesRecord {
    /// Always 1.
    pub interval_s: u32,
    /// Present if the run came from a link that has coarser histograms.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub coarse: Option<SeriesResolution>,
    pub seconds: Vec<PerSecondRecord>,
}

impl TimeSeriesRecord {
    pub fn new(seconds: Vec<PerSecondRecord>) -> TimeSeriesRecord {
        TimeSeriesRecord { interval_s: 1, coarse: None, seconds }
    }

    pub fn resolution(&self) -> &SeriesResolution {
        self.coarse.as_ref().unwrap_or(const { &SeriesResolution::FULL })
    }
}

/// The resolution of the seconds' histograms. Each second's total of requests is always exact.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SeriesResolution {
    /// The histograms of up to this many seconds are merged into the first of them.
    pub histogram_s: u32,
    /// This many adjacent buckets are merged into the middle one.
    pub bucket_step: u16,
    /// The ends of the range that the sender selected in a chart. Merging starts again at each.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub edges_s: BTreeSet<u32>,
}

impl SeriesResolution {
    pub const FULL: SeriesResolution =
        SeriesResolution { histogram_s: 1, bucket_step: 1, edges_s: BTreeSet::new() };
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct PerSecondRecord {
    /// Since the start, warm-up included.
    pub t_s: u32,
    pub in_flight: f32,
    pub waiting: f32,
    /// Little's law over the five seconds that end with this one.
    #[serde(rename = "closure", default, skip_serializing_if = "Option::is_none")]
    pub littles_law_ratio: Option<f32>,
    /// With stages: the number of clients, or arrivals per second, that the plan wants in the
    /// middle of this second.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub target: Option<f32>,
    /// p50 and p99 of the second, µs, if another tool reported them without a distribution.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[serde(rename = "given_us")]
    pub reported_us: Option<[u32; 2]>,
    /// Operations with requests that ended in this second.
    pub ops: BTreeMap<String, OperationSecondStats>,
    /// The passes that were completed in this second, by flow.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub flows: BTreeMap<String, FlowSecondStats>,
    /// Requests that ended in this second, by the node of their first hop: successes, failures, and
    /// mean latency at the cluster, µs. Absent in older files.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub nodes: BTreeMap<String, [u32; 3]>,
    /// Its slowest request. Absent in older files.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub slowest: Option<SlowestRequestOfSecond>,
    /// The latency breakdown of its successful requests:
    /// [`crate::latency_breakdown::LatencyBreakdownSums`] as an array. Zeros in older files.
    #[serde(default, skip_serializing_if = "is_all_zeros")]
    pub parts: [u64; 9],
}

impl PerSecondRecord {
    /// All operations together, for all home nodes.
    pub fn sum_over_operations(&self) -> OperationSecondStats {
        self.ops.values().fold(OperationSecondStats::default(), |mut sum, op| {
            sum.merge_without_homes(op);
            sum
        })
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct FlowSecondStats {
    #[serde(with = "gap_encoding")]
    pub durations: SparseHistogram,
    /// The failed passes, by the index of their last step. Absent in older files.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub failed_by_step: BTreeMap<u16, u32>,
    /// How long the failed passes that ended with a timeout had taken. Absent in older files.
    #[serde(default, with = "gap_encoding", skip_serializing_if = "SparseHistogram::is_empty")]
    pub timed_out: SparseHistogram,
    /// The same for the other failed passes, and for those that were cut off. Absent in older files.
    #[serde(default, with = "gap_encoding", skip_serializing_if = "SparseHistogram::is_empty")]
    pub unsuccessful: SparseHistogram,
}

impl FlowSecondStats {
    /// What it counts towards the limit of a series.
    pub fn cell_count(&self) -> usize {
        self.durations.bucket_counts().len()
            + self.timed_out.bucket_counts().len()
            + self.unsuccessful.bucket_counts().len()
            + self.failed_by_step.len()
    }

    pub fn completed(&self) -> u64 {
        self.durations.count()
    }

    pub fn failed(&self) -> u64 {
        self.failed_by_step.values().map(|count| u64::from(*count)).sum()
    }

    pub fn merge(&mut self, more: &FlowSecondStats) {
        self.durations.merge(&more.durations);
        self.timed_out.merge(&more.timed_out);
        self.unsuccessful.merge(&more.unsuccessful);
        for (step, count) in &more.failed_by_step {
            let known = self.failed_by_step.entry(*step).or_default();
            *known = known.saturating_add(*count);
        }
    }
}

/// One second of the requests to one node, while it is added up.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct NodeSecondStats {
    pub successes: u32,
    /// Failed requests.
    pub errors: u32,
    /// Sum of the successful requests' latencies at the cluster, µs.
    pub cluster_us: u64,
}

impl NodeSecondStats {
    /// From the numbers in a file.
    pub fn from_array([successes, errors, mean_us]: [u32; 3]) -> NodeSecondStats {
        NodeSecondStats { successes, errors, cluster_us: u64::from(successes) * u64::from(mean_us) }
    }

    /// The numbers in a file: successes, failures, and mean latency, µs.
    pub fn to_array(self) -> [u32; 3] {
        let mean_us = self.cluster_us / u64::from(self.successes.max(1));
        [self.successes, self.errors, u32::try_from(mean_us).unwrap_or(u32::MAX)]
    }

    /// Adds other requests of the same second.
    pub fn merge(&mut self, more: NodeSecondStats) {
        self.successes = self.successes.saturating_add(more.successes);
        self.errors = self.errors.saturating_add(more.errors);
        self.cluster_us = self.cluster_us.saturating_add(more.cluster_us);
    }
}

/// One second of an operation.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct OperationSecondStats {
    #[serde(rename = "answers")]
    pub successes: u32,
    /// These two are included in `successes`. Absent in older files.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub not_found: u32,
    #[serde(default, skip_serializing_if = "is_zero")]
    pub conflict: u32,
    #[serde(default, skip_serializing_if = "is_zero")]
    pub errors: u32,
    /// The failures by kind. Absent in older files.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub kinds: BTreeMap<RequestOutcome, u32>,
    #[serde(default, skip_serializing_if = "is_zero")]
    pub aborted: u32,
    /// The tries of polled steps that were followed by another. They are in no other count.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub polls: u32,
    /// Latency at the cluster. Version 1 called it `service`.
    #[serde(
        default,
        alias = "service",
        with = "gap_encoding",
        skip_serializing_if = "SparseHistogram::is_empty"
    )]
    pub cluster: SparseHistogram,
    /// Response times.
    #[serde(default, with = "gap_encoding", skip_serializing_if = "SparseHistogram::is_empty")]
    pub response: SparseHistogram,
    /// Lower bounds of the cluster latency: of the failed and the aborted requests. Absent in older
    /// files.
    #[serde(default, with = "gap_encoding", skip_serializing_if = "SparseHistogram::is_empty")]
    pub censored: SparseHistogram,
    /// By the clients' home node, in the order of the run's nodes, up to the last with a request.
    /// Absent for a single node, and in older files.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub homes: Vec<HomeSecondStats>,
}

/// One second of an operation, for the clients of one home node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct HomeSecondStats {
    /// The cluster latencies of successful requests.
    #[serde(default, with = "gap_encoding", skip_serializing_if = "SparseHistogram::is_empty")]
    pub hist: SparseHistogram,
    #[serde(default, skip_serializing_if = "is_zero")]
    pub timeouts: u32,
}

impl OperationSecondStats {
    /// Counts a request that ended in this second.
    pub fn count_outcome(&mut self, outcome: RequestOutcome) {
        if outcome.is_error() {
            self.errors += 1;
            *self.kinds.entry(outcome).or_default() += 1;
        } else if outcome.is_success() {
            self.successes += 1;
            self.not_found += u32::from(outcome == RequestOutcome::NotFound);
            self.conflict += u32::from(outcome == RequestOutcome::Conflict);
        } else {
            self.aborted += 1;
        }
    }

    /// Adds other requests of the same second.
    pub fn merge(&mut self, more: &OperationSecondStats) {
        self.merge_without_homes(more);
        self.add_homes(&more.homes);
    }

    pub fn add_homes(&mut self, more: &[HomeSecondStats]) {
        self.homes.resize_with(self.homes.len().max(more.len()), Default::default);
        for (sum, more) in self.homes.iter_mut().zip(more) {
            sum.hist.merge(&more.hist);
            sum.timeouts = sum.timeouts.saturating_add(more.timeouts);
        }
    }

    fn merge_without_homes(&mut self, more: &OperationSecondStats) {
        for (sum, more) in [
            (&mut self.successes, more.successes),
            (&mut self.not_found, more.not_found),
            (&mut self.conflict, more.conflict),
            (&mut self.errors, more.errors),
            (&mut self.aborted, more.aborted),
            (&mut self.polls, more.polls),
        ] {
            *sum = sum.saturating_add(more);
        }
        for (kind, count) in &more.kinds {
            let sum = self.kinds.entry(*kind).or_default();
            *sum = sum.saturating_add(*count);
        }
        self.cluster.merge(&more.cluster);
        self.response.merge(&more.response);
        self.censored.merge(&more.censored);
    }

    /// Whether no request ended.
    pub fn is_empty(&self) -> bool {
        [self.successes, self.errors, self.aborted, self.polls] == [0; 4]
    }
}

fn is_all_zeros(list: &[u64; 9]) -> bool {
    *list == [0; 9]
}

fn is_zero(n: &u32) -> bool {
    *n == 0
}
