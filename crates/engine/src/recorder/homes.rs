//! Counts latencies by the clients' home nodes.

use fwit_plan::plan::Plan;
use fwit_quantities::sample::{RequestOutcome, RequestSample};
use fwit_quantities::units::Micros;
use fwit_run_file::format::{HomeLatency, HomeRecord, MAX_HOME_SERIES_BUCKETS};

use super::{CELLS_PER_NODE_SECOND, Recorder};

#[derive(Debug, Default)]
pub struct HomeTallies {
    home_of_client: Vec<u16>,
    /// By node, then by operation. Empty for a single node.
    latencies: Vec<Vec<HomeLatency>>,
    /// Number of buckets in the seconds' histograms by home node.
    series_cells: usize,
}

impl HomeTallies {
    pub(crate) fn new(plan: &Plan, home_of_client: Vec<u16>) -> HomeTallies {
        let nodes = plan.cluster.nodes.len();
        if nodes < 2 {
            return HomeTallies::default();
        }
        let empty = plan
            .cluster
            .protocol
            .operations()
            .iter()
            .map(|op| HomeLatency::new(op.name.clone(), op.kind));
        HomeTallies { home_of_client, latencies: vec![empty.collect(); nodes], series_cells: 0 }
    }

    pub(super) fn latency_mut(&mut self, sample: &RequestSample) -> Option<&mut HomeLatency> {
        let home = *self.home_of_client.get(sample.client as usize)?;
        self.latencies.get_mut(usize::from(home))?.get_mut(usize::from(sample.op))
    }

    /// `clients` are the numbers of those that took part, and `nodes` the names of the nodes.
    pub fn to_records(
        &self,
        clients: impl Iterator<Item = u32>,
        nodes: &[String],
    ) -> Vec<HomeRecord> {
        let mut homes = Vec::new();
        for node in clients.filter_map(|client| self.home_of_client.get(client as usize)) {
            let node = usize::from(*node);
            let home = HomeRecord::find_or_add(&mut homes, &nodes[node]);
            if home.clients == 0 {
                self.latencies[node].iter().for_each(|latency| home.add_latency(latency));
            }
            home.clients += 1;
        }
        homes
    }
}

impl Recorder {
    pub(super) fn record_lower_bound_at_home(&mut self, sample: &RequestSample, latency: Micros) {
        let is_timeout = sample.outcome == RequestOutcome::Timeout;
        if is_timeout {
            self.record_home_in_second(sample, None);
        }
        let is_measured = self.is_in_measured_window(sample.issued);
        match self.homes.latency_mut(sample).filter(|_| is_measured) {
            Some(home) if is_timeout => home.timeouts = home.timeouts.saturating_add(1),
            Some(home) => home.censored.record(latency.0),
            None => {}
        }
    }

    /// Counts a request in the second in which it ended, unless [`MAX_HOME_SERIES_BUCKETS`] is
    /// reached. `cluster_latency` is `None` for a timeout.
    pub(super) fn record_home_in_second(
        &mut self,
        sample: &RequestSample,
        cluster_latency: Option<Micros>,
    ) {
        let Some(&home) = self.homes.home_of_client.get(sample.client as usize) else { return };
        if self.homes.series_cells >= MAX_HOME_SERIES_BUCKETS {
            return;
        }
        let Some(op) = self.op_second_stats_mut(sample.done, sample.op) else { return };
        let home = usize::from(home);
        let new_homes = (home + 1).saturating_sub(op.homes.len());
        op.homes.resize_with(op.homes.len() + new_homes, Default::default);
        let stats = &mut op.homes[home];
        let known_buckets = stats.hist.bucket_counts().len();
        match cluster_latency {
            Some(latency) => stats.hist.record(latency.0),
            None => stats.timeouts = stats.timeouts.saturating_add(1),
        }
        let new_buckets = stats.hist.bucket_counts().len() - known_buckets;
        self.homes.series_cells += CELLS_PER_NODE_SECOND * new_homes + new_buckets;
    }
}
