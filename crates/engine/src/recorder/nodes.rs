//! Counts and mean latency of each node's requests in each second. They need little memory.

use fwit_quantities::units::Micros;
use fwit_run_file::format::{MAX_SERIES_BUCKETS, NodeSecondStats};

use super::Recorder;

/// How many buckets of [`MAX_SERIES_BUCKETS`] one node's second counts as, by its size in a file.
const CELLS_PER_NODE_SECOND: usize = 4;

impl Recorder {
    /// Counts a successful request whose first hop was to this node.
    pub(super) fn record_node_success(&mut self, at: Micros, node: u16, cluster_latency: Micros) {
        if let Some(second) = self.node_second_stats_mut(at, node) {
            second.successes += 1;
            second.cluster_us += cluster_latency.0;
        }
    }

    /// Counts a failed request whose first hop was to this node.
    pub(super) fn record_node_failure(&mut self, at: Micros, node: u16) {
        if let Some(second) = self.node_second_stats_mut(at, node) {
            second.errors += 1;
        }
    }

    /// The node's counts of that second; `None` if the limit [`MAX_SERIES_BUCKETS`] is reached.
    fn node_second_stats_mut(&mut self, at: Micros, node: u16) -> Option<&mut NodeSecondStats> {
        let index = usize::from(node);
        let has_capacity = self.cells < MAX_SERIES_BUCKETS;
        let known = self.second_tally_mut(at)?.nodes.len();
        if known <= index {
            if !has_capacity {
                return None;
            }
            self.cells += CELLS_PER_NODE_SECOND * (index + 1 - known);
            self.second_tally_mut(at)?.nodes.resize(index + 1, NodeSecondStats::default());
        }
        self.second_tally_mut(at)?.nodes.get_mut(index)
    }
}
