//! Counts latencies by the clients' home nodes.

use fwit_plan::plan::Plan;
use fwit_quantities::sample::RequestSample;
use fwit_run_file::format::{HomeLatency, HomeRecord};

#[derive(Debug, Default)]
pub struct HomeTallies {
    home_of_client: Vec<u16>,
    /// By node, then by operation. Empty for a single node.
    latencies: Vec<Vec<HomeLatency>>,
}

impl HomeTallies {
    pub(crate) fn new(plan: &Plan, home_of_client: Vec<u16>) -> HomeTallies {
        let nodes = plan.cluster.nodes.len();
        if nodes < 2 {
            return HomeTallies::default();
        }
        let empty = plan.cluster.protocol.operations().iter().map(|op| HomeLatency {
            op: op.name.clone(),
            kind: op.kind,
            hist: Default::default(),
            timeouts: 0,
        });
        HomeTallies { home_of_client, latencies: vec![empty.collect(); nodes] }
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
