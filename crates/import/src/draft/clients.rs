//! The statistics of each virtual user or thread.

use std::collections::BTreeMap;

use fwit_plan::protocol::OperationKind;
use fwit_run_file::format::{ClientOperationStats, ClientRecord};
use fwit_run_file::histogram_codec::round_to_three_decimals;

use super::{MAX_CLIENTS, OpNodeIndex, RequestSample, RunDraft};
use crate::truncation::truncate_to_line;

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
}

impl RunDraft {
    /// The index and statistics of the client with this name, or `None` if there are too many
    /// clients.
    fn client_entry(&mut self, client_name: &str) -> Option<(u32, &mut ClientStats)> {
        let index = match self.client_indexes.get(client_name) {
            Some(index) => *index,
            None if self.clients.len() >= MAX_CLIENTS => {
                self.warn(format!(
                    "It has more than {MAX_CLIENTS} clients: the chart shows the first of them."
                ));
                return None;
            }
            None => {
                let name = truncate_to_line(client_name);
                self.clients.push(ClientStats { name, ..ClientStats::default() });
                self.client_indexes.insert(client_name.to_string(), self.clients.len() - 1);
                self.clients.len() - 1
            }
        };
        let client = self.clients.get_mut(index)?;
        Some((u32::try_from(index).unwrap_or(u32::MAX), client))
    }

    pub(super) fn add_client_sample(
        &mut self,
        client_name: &str,
        op_node: OpNodeIndex,
        s: &RequestSample<'_>,
    ) -> Option<u32> {
        let (client_index, client) = self.client_entry(client_name)?;
        client.errors += u64::from(s.outcome.is_error());
        if let Some(us) = s.latency_us
            && s.outcome.is_success()
        {
            client.record_success(op_node, us);
        }
        Some(client_index)
    }

    /// Adds a client's number of successful requests and their mean latency for one operation, for
    /// tools that report nothing more.
    pub(crate) fn add_client_summary(
        &mut self,
        client_name: &str,
        (op, kind): (&str, Option<OperationKind>),
        count: u64,
        mean_us: f64,
    ) {
        let op = self.register_op(op, kind);
        if let Some((_, client)) = self.client_entry(client_name) {
            client.ops.insert(op, ClientOpStats { count, mean_us, m2: 0.0 });
        }
    }

    pub(crate) fn add_errors_for_client(&mut self, client_name: &str, error_count: u64) {
        if let Some((_, client)) = self.client_entry(client_name) {
            client.errors = client.errors.saturating_add(error_count);
        }
    }

    pub(super) fn build_client_records(&self) -> Vec<ClientRecord> {
        let record = |client: &ClientStats| {
            let home = match client.nodes {
                UsedNodes::One(node) => Some(node),
                UsedNodes::None | UsedNodes::Several => (self.node_count() == 1).then_some(0),
            };
            let ops =
                client.ops.iter().map(|(op, stats)| (self.op_name_at(*op), stats.to_record()));
            ClientRecord {
                name: client.name.clone(),
                home: home.and_then(|node| self.known_node_name(node)).unwrap_or_default(),
                sticky_node: None,
                errors: client.errors,
                ops: ops.collect(),
            }
        };
        self.clients.iter().map(record).collect()
    }
}
