//! What is observed while a rolling fault is in progress: which nodes respond, and how requests
//! fare.

use fwit_plan::protocol::{KeyPool, Operation, OperationKind, Protocol};
use fwit_quantities::sample::RequestOutcome;
use fwit_quantities::units::Micros;
use hdrhistogram::Histogram;

use super::write_outage::WriteOutageTracker;

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct NodeAvailability {
    /// When the first of the current series of failed probes was sent.
    pub down_since: Option<Micros>,
    pub has_responded: bool,
    /// Whether it has completed an operation that [proves its membership](proves_membership), since
    /// all nodes respond.
    pub has_served: bool,
    /// Of the current step, without the time since `down_since`.
    pub downtime: Micros,
}

#[derive(Debug)]
pub(crate) struct RollingObservations {
    pub(super) nodes: Vec<NodeAvailability>,
    /// Since when all nodes have responded. `None` if one does not.
    pub(super) healthy_since: Option<Micros>,
    /// Of the successful requests since then, µs.
    latencies: Option<Histogram<u64>>,
    /// Of the current step.
    pub(super) errors: u64,
    pub outages: WriteOutageTracker,
}

impl RollingObservations {
    pub(super) fn new(nodes: usize) -> RollingObservations {
        RollingObservations {
            nodes: vec![NodeAvailability::default(); nodes],
            healthy_since: None,
            latencies: Histogram::new(3).ok(),
            errors: 0,
            outages: WriteOutageTracker::default(),
        }
    }

    pub(super) fn begin_step(&mut self, now: Micros) {
        self.nodes.iter_mut().for_each(|node| node.downtime = Micros::ZERO);
        self.errors = 0;
        self.outages = WriteOutageTracker::new(now, Micros::MAX);
    }

    pub(super) fn record_probe(&mut self, node: u16, is_up: bool, sent: Micros, now: Micros) {
        let Some(state) = self.nodes.get_mut(usize::from(node)) else { return };
        if !is_up {
            state.down_since.get_or_insert(sent);
            self.healthy_since = None;
            return;
        }
        state.has_responded = true;
        state.downtime += now.since(state.down_since.take().unwrap_or(now));
        if self.healthy_since.is_none()
            && self.nodes.iter().all(|node| node.has_responded && node.down_since.is_none())
        {
            self.healthy_since = Some(now);
            self.nodes.iter_mut().for_each(|node| node.has_served = false);
            self.latencies.iter_mut().for_each(Histogram::reset);
        }
    }

    pub fn record_served(&mut self, node: u16) {
        if let Some(node) = self.nodes.get_mut(usize::from(node)) {
            node.has_served = true;
        }
    }

    pub fn record_request(&mut self, outcome: RequestOutcome, latency: Micros) {
        self.errors += u64::from(outcome.is_error());
        if let Some(latencies) = self.latencies.as_mut().filter(|_| outcome == RequestOutcome::Ok) {
            // The histogram grows as needed.
            let _ = latencies.record(latency.0);
        }
    }

    pub(super) fn median_latency_us(&self) -> Option<u64> {
        self.latencies.as_ref().filter(|all| !all.is_empty()).map(|all| all.value_at_quantile(0.5))
    }
}

/// Whether only a working member of the cluster completes an operation with this outcome. A node
/// without a leader may still serve ordinary reads.
pub(crate) fn proves_membership(
    protocol: &Protocol,
    operation: &Operation,
    outcome: RequestOutcome,
) -> bool {
    let needs_leader = operation.kind != OperationKind::Read || operation.linearizable;
    let may_be_absent = matches!(operation.read_key_pool(), Some(KeyPool::Values | KeyPool::Blobs));
    (needs_leader || !protocol.supports_leader_discovery())
        && (outcome == RequestOutcome::Ok || outcome == RequestOutcome::NotFound && may_be_absent)
}
