//! The latencies of a run by its clients' home nodes, wherever their requests went.

use fwit_plan::protocol::OperationKind;
use fwit_stats::sparse::SparseHistogram;
use serde::{Deserialize, Serialize};

use super::gap_encoding;

/// The clients that have one home node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HomeRecord {
    pub node: String,
    pub clients: u32,
    /// Sorted by operation.
    pub latency: Vec<HomeLatency>,
}

/// The requests of the measured window.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HomeLatency {
    /// Empty in a link that has only all operations of a kind together.
    pub op: String,
    pub kind: OperationKind,
    /// The cluster latencies of successful requests.
    #[serde(with = "gap_encoding")]
    pub hist: SparseHistogram,
    pub timeouts: u32,
    /// The same latencies of the other failed requests and the aborted ones, as lower bounds.
    #[serde(default, with = "gap_encoding", skip_serializing_if = "SparseHistogram::is_empty")]
    pub censored: SparseHistogram,
}

impl HomeLatency {
    /// Without requests.
    pub fn new(op: String, kind: OperationKind) -> HomeLatency {
        let empty = SparseHistogram::default;
        HomeLatency { op, kind, hist: empty(), timeouts: 0, censored: empty() }
    }

    fn is_empty(&self) -> bool {
        self.hist.is_empty() && self.timeouts == 0 && self.censored.is_empty()
    }
}

impl HomeRecord {
    /// Bounds the work for a damaged file.
    pub const MAX_PER_RUN: usize = 200;

    /// The entry of a node, which is added if it is missing. `homes` stay sorted by node.
    pub fn find_or_add<'a>(homes: &'a mut Vec<HomeRecord>, node: &str) -> &'a mut HomeRecord {
        let index = homes.partition_point(|home| home.node.as_str() < node);
        if homes.get(index).is_none_or(|home| home.node != node) {
            homes.insert(index, HomeRecord { node: node.into(), clients: 0, latency: Vec::new() });
        }
        &mut homes[index]
    }

    pub fn add_latency(&mut self, more: &HomeLatency) {
        let is_same = |known: &&mut HomeLatency| known.op == more.op && known.kind == more.kind;
        if let Some(sum) = self.latency.iter_mut().find(is_same) {
            sum.hist.merge(&more.hist);
            sum.censored.merge(&more.censored);
            sum.timeouts = sum.timeouts.saturating_add(more.timeouts);
        } else if !more.is_empty() {
            let index = self.latency.partition_point(|known| known.op <= more.op);
            self.latency.insert(index, more.clone());
        }
    }

    /// Adds its clients and their requests.
    pub fn add_to(&self, homes: &mut Vec<HomeRecord>) {
        let sum = HomeRecord::find_or_add(homes, &self.node);
        sum.clients = sum.clients.saturating_add(self.clients);
        self.latency.iter().for_each(|more| sum.add_latency(more));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lower_bounds_are_kept_in_any_order() {
        let mut successes = HomeLatency::new("get".into(), OperationKind::Read);
        let mut bounds = successes.clone();
        successes.hist.record(1_000);
        bounds.censored.record(900_000);
        for parts in [[&successes, &bounds], [&bounds, &successes]] {
            let mut home = HomeRecord { node: "a".into(), clients: 1, latency: Vec::new() };
            for part in parts {
                home.add_latency(part);
            }
            let sum = HomeLatency { censored: bounds.censored.clone(), ..successes.clone() };
            assert_eq!(home.latency, [sum]);
        }
    }
}
