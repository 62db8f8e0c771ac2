//! The statistics of each virtual user or thread.

use std::collections::BTreeMap;

use fwit_plan::protocol::OperationKind;

use super::{MAX_CLIENTS, OpNodeIndex, RequestSample, RunDraft};

/// The home of a client that sent requests to several nodes. No node has this index.
const SEVERAL_NODES: usize = usize::MAX;

/// Count, mean and variance (Welford) of the latencies of a client's successful requests for one
/// operation.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct ClientOpStats {
    pub count: u64,
    pub mean_us: f64,
    pub m2: f64,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct ClientStats {
    pub ops: BTreeMap<usize, ClientOpStats>,
    pub errors: u64,
    pub home: Option<usize>,
}

impl ClientStats {
    fn record_success(&mut self, op_node: OpNodeIndex, latency_us: u64) {
        let op = self.ops.entry(op_node.op).or_default();
        op.count += 1;
        let delta = latency_us as f64 - op.mean_us;
        op.mean_us += delta / op.count as f64;
        op.m2 += delta * (latency_us as f64 - op.mean_us);

        let is_at_home = self.home.is_none_or(|home| home == op_node.node);
        self.home = Some(if is_at_home { op_node.node } else { SEVERAL_NODES });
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
                self.clients
                    .push((crate::error::truncate_to_line(client_name), ClientStats::default()));
                self.client_indexes.insert(client_name.to_string(), self.clients.len() - 1);
                self.clients.len() - 1
            }
        };
        let (_, client) = self.clients.get_mut(index)?;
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
    pub fn add_client_summary(
        &mut self,
        client_name: &str,
        (op, kind): (&str, OperationKind),
        count: u64,
        mean_us: f64,
    ) {
        let op = self.register_op(op, kind);
        if let Some((_, client)) = self.client_entry(client_name) {
            client.ops.insert(op, ClientOpStats { count, mean_us, m2: 0.0 });
        }
    }

    pub fn add_errors_for_client(&mut self, client_name: &str, error_count: u64) {
        if let Some((_, client)) = self.client_entry(client_name) {
            client.errors = client.errors.saturating_add(error_count);
        }
    }
}
