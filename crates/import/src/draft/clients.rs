//! The statistics of each virtual user or thread.

use std::collections::{BTreeMap, HashMap};

use fwit_run_file::format::{ClientOperationStats, ClientRecord};
use fwit_run_file::histogram_codec::round_to_three_decimals;

use super::{MAX_CLIENTS, OpNodeIndex, RequestSample, RunDraft};
use crate::quotation::quote_line;

/// The nodes that have answered a client's requests successfully.
#[derive(Clone, Copy, Debug, Default)]
enum UsedNodes {
    #[default]
    None,
    One(usize),
    Several,
}

/// Running statistics (Welford) of the latencies of a client's successful requests for one
/// operation.
#[derive(Clone, Copy, Debug, Default)]
struct ClientOpStats {
    count: u64,
    mean_us: f64,
    /// The sum of squared differences from the mean.
    m2: f64,
}

impl ClientOpStats {
    fn to_record(self) -> ClientOperationStats {
        let sd_us = if self.count > 1 { (self.m2 / (self.count - 1) as f64).sqrt() } else { 0.0 };
        ClientOperationStats {
            count: self.count,
            mean_us: round_to_three_decimals(self.mean_us),
            sd_us: round_to_three_decimals(sd_us),
        }
    }
}

#[derive(Clone, Debug, Default)]
pub(super) struct ClientStats {
    name: String,
    ops: BTreeMap<usize, ClientOpStats>,
    errors: u64,
    nodes: UsedNodes,
}

impl ClientStats {
    fn record_success(&mut self, op_node: OpNodeIndex, latency_us: u64) {
        let op = self.ops.entry(op_node.op).or_default();
        op.count += 1;
        let delta = latency_us as f64 - op.mean_us;
        op.mean_us += delta / op.count as f64;
        op.m2 += delta * (latency_us as f64 - op.mean_us);

        self.nodes = match self.nodes {
            UsedNodes::None => UsedNodes::One(op_node.node),
            UsedNodes::One(node) if node == op_node.node => UsedNodes::One(node),
            _ => UsedNodes::Several,
        };
    }

    pub fn record_sample(&mut self, op_node: OpNodeIndex, sample: &RequestSample<'_>) {
        self.errors += u64::from(sample.outcome.is_error());
        if let Some(us) = sample.latency_us
            && sample.outcome.is_success()
        {
            self.record_success(op_node, us);
        }
    }

    pub fn set_summary(&mut self, op: usize, count: u64, mean_us: f64) {
        self.ops.insert(op, ClientOpStats { count, mean_us, m2: 0.0 });
    }

    pub fn add_errors(&mut self, count: u64) {
        self.errors = self.errors.saturating_add(count);
    }
}

/// The clients in the order of their first appearance.
#[derive(Clone, Debug, Default)]
pub(super) struct DraftClients {
    stats: Vec<ClientStats>,
    indexes: HashMap<String, usize>,
}

impl DraftClients {
    pub fn count(&self) -> usize {
        self.stats.len()
    }

    pub fn has_room_for(&self, name: &str) -> bool {
        self.count() < MAX_CLIENTS || self.indexes.contains_key(name)
    }

    /// The index and the statistics of a client, which is added if it is new.
    pub fn entry(&mut self, name: &str) -> (u32, &mut ClientStats) {
        let index = self.indexes.get(name).copied().unwrap_or(self.count());
        if index == self.count() {
            self.stats.push(ClientStats { name: quote_line(name), ..ClientStats::default() });
            self.indexes.insert(name.to_string(), index);
        }
        (index as u32, &mut self.stats[index])
    }

    /// `draft` has the names of the operations and nodes.
    pub fn to_records(&self, draft: &RunDraft) -> Vec<ClientRecord> {
        let record = |client: &ClientStats| {
            let home = match client.nodes {
                UsedNodes::One(node) => Some(node),
                UsedNodes::None | UsedNodes::Several => (draft.node_count() == 1).then_some(0),
            };
            let ops =
                client.ops.iter().map(|(op, stats)| (draft.op_name_at(*op), stats.to_record()));
            ClientRecord {
                name: client.name.clone(),
                home: home.and_then(|node| draft.known_node_name(node)).unwrap_or_default(),
                sticky_node: None,
                errors: client.errors,
                ops: ops.collect(),
            }
        };
        self.stats.iter().map(record).collect()
    }
}
