//! Records counts and latencies for each operation on each node.

use fwit_quantities::sample::{Measure, RequestOutcome};
use fwit_run_file::measurements::{OperationNodeStats, RequestCounts, RunPhase};
use fwit_stats::histogram::record_latency;

use super::{OpNodeIndex, RunDraft};

impl RunDraft {
    /// Whether it has no requests at all.
    pub fn is_empty(&self) -> bool {
        self.request_count() == 0
            && self.latency_count() == 0
            && self.reported_summaries.iter().all(|g| g.count == 0)
    }

    fn measurements_mut(&mut self, op_node: OpNodeIndex) -> &mut OperationNodeStats {
        self.measurements.stats_mut(op_node.op, op_node.node)
    }

    fn counts_mut(&mut self, op_node: OpNodeIndex) -> &mut RequestCounts {
        self.measurements_mut(op_node).counts_mut(RunPhase::Measured)
    }

    /// Adds `n` requests with this outcome.
    pub fn add_requests(&mut self, op_node: OpNodeIndex, outcome: RequestOutcome, n: u64) {
        self.counts_mut(op_node).add_requests_with_outcome(outcome, n);
    }

    /// Takes back `n` requests that were added with this outcome.
    pub(super) fn remove_requests(
        &mut self,
        op_node: OpNodeIndex,
        outcome: RequestOutcome,
        n: u64,
    ) {
        let counts = self.counts_mut(op_node);
        counts.issued = counts.issued.saturating_sub(n);
        counts.outcomes[outcome.index()] = counts.outcomes[outcome.index()].saturating_sub(n);
    }

    /// Adds a warm-up request. Only its outcome is recorded.
    pub(crate) fn add_warmup_request(&mut self, op_node: OpNodeIndex, outcome: RequestOutcome) {
        self.measurements_mut(op_node)
            .counts_mut(RunPhase::Warmup)
            .add_requests_with_outcome(outcome, 1);
    }

    /// Records that `n` of the requests were redirected.
    pub fn add_redirects(&mut self, op_node: OpNodeIndex, n: u64) {
        let counts = self.counts_mut(op_node);
        counts.redirected = counts.redirected.saturating_add(n);
    }

    /// Adds `n` latencies of `us` µs each.
    pub fn add_latencies(&mut self, op_node: OpNodeIndex, us: u64, n: u64) {
        self.add_latencies_for_measure(op_node, Measure::Cluster, us, n);
    }

    /// Adds `n` latencies of `us` µs each for any measure, including those that only fwit records.
    pub(crate) fn add_latencies_for_measure(
        &mut self,
        op_node: OpNodeIndex,
        measure: Measure,
        us: u64,
        n: u64,
    ) {
        self.measurements_mut(op_node).latencies_mut(false).record_exact(measure, us, n);
    }

    /// Adds a latency that is only a lower bound, such as that of a timeout.
    pub(super) fn add_censored_latency(&mut self, op_node: OpNodeIndex, us: u64) {
        let latencies = self.measurements_mut(op_node).latencies_mut(false);
        record_latency(latencies.censored_histogram_mut(Measure::Cluster), us);
    }

    /// The exact sum of the latencies of an operation on a node, in µs.
    pub(crate) fn latency_sum_us_mut(&mut self, op_node: OpNodeIndex) -> &mut f64 {
        &mut self
            .measurements_mut(op_node)
            .latencies_mut(false)
            .exact_sum_and_max_mut(Measure::Cluster)
            .sum_us
    }

    /// Sets the exact mean and maximum latency of an operation on a node, if the tool reports them.
    pub fn set_exact_mean_and_max(
        &mut self,
        op_node: OpNodeIndex,
        mean_us: Option<f64>,
        max_us: Option<u64>,
    ) {
        let times = self.measurements_mut(op_node).latencies_mut(false);
        let count = times.observed_histogram_mut(Measure::Cluster).len();
        let exact = times.exact_sum_and_max_mut(Measure::Cluster);
        if let Some(mean_us) = mean_us {
            exact.sum_us = mean_us * count as f64;
        }
        if let Some(max_us) = max_us {
            exact.max_us = max_us;
        }
    }

    pub(crate) fn request_count(&self) -> u64 {
        self.measurements.total_counts(RunPhase::Measured, &|_, _| true).issued
    }

    pub(crate) fn latency_count(&self) -> u64 {
        self.measurements.success_latency_histogram(Measure::Cluster, &|_, _| true).len()
    }

    /// Number of latencies recorded for one operation on one node.
    pub(crate) fn latency_count_for(&mut self, op_node: OpNodeIndex) -> u64 {
        self.measurements_mut(op_node)
            .latencies_mut(false)
            .observed_histogram_mut(Measure::Cluster)
            .len()
    }
}
