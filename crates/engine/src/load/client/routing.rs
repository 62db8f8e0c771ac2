//! Which node gets the next request of a client.

use fwit_plan::protocol::{Operation, OperationKind};
use fwit_quantities::sample::{RequestOutcome, RequestSample};
use fwit_quantities::units::Micros;

use super::{NotBefore, VirtualClient};
use crate::cluster::client_pauses::ClientPauseReason;
use crate::cluster::failover::failover_node;
use crate::environment::{Clock, Transport};
use crate::request::exchange::Exchange;

/// Longest pause that a node's `Retry-After` can cause.
const MAX_RETRY_AFTER: Micros = Micros(60_000_000);
/// Pause after a search that found no leader, because an election is probably in progress.
const NO_LEADER_PAUSE: Micros = Micros(250_000);

/// A failure after which a client looks for the leader.
#[derive(Clone, Copy, Debug)]
pub(super) struct LeaderLoss {
    /// Only a search that ends after this time counts.
    at: Micros,
    had_response: bool,
    /// The leader that was known at the failure.
    leader: Option<u16>,
}

impl<T: Transport, C: Clock> VirtualClient<T, C> {
    /// The node for the next request.
    pub(super) fn target_node(&self) -> u16 {
        self.sticky_node.get().unwrap_or(self.home)
    }

    /// Before a request, switches back to an abandoned node that responds again, or to the current
    /// leader if the plan asks for that.
    pub(super) fn update_sticky_node(&self) {
        let shared = &*self.shared;
        if !self.abandoned_nodes.borrow().is_empty() {
            let mut abandoned = self.abandoned_nodes.borrow_mut();
            abandoned.retain(|node, since| {
                !shared.routing.unreachable_nodes.has_recovered_since(*node, *since)
            });
            let nodes = shared.plan.cluster.nodes.len() as u16;
            let node = failover_node(self.home, self.number, nodes, &abandoned);
            self.sticky_node.set(Some(node).filter(|node| *node != self.home));
        }
        let sticks = !shared.plan.disable_leader_stickiness;
        if shared.plan.send_to_leader && sticks && self.leader_loss.get().is_none() {
            let leader = shared.recording.leadership.borrow().current_leader();
            self.sticky_node.set(leader.or(self.sticky_node.get()));
        }
    }

    /// Updates the client's back-off, and the node that it sticks to.
    pub(super) fn update_routing(
        &self,
        sample: &RequestSample,
        operation: &Operation,
        exchange: &Exchange,
    ) {
        let shared = &*self.shared;
        let outcome = exchange.outcome;
        let response = exchange.reply();
        let now = sample.done;
        if let Some(pause) = response.and_then(|reply| reply.retry_after) {
            self.not_before.set(NotBefore {
                until: now + pause.min(MAX_RETRY_AFTER),
                cause: ClientPauseReason::RetryAfter,
            });
        }
        self.back_off_after_failure(exchange.node, outcome);

        let is_node_failure = matches!(
            outcome,
            RequestOutcome::Unavailable | RequestOutcome::Network | RequestOutcome::Timeout
        );
        // The remembered leader may have changed. The next redirected request asks for it again.
        if sample.redirected && is_node_failure {
            shared.routing.leader_cache.invalidate_if_leader_is(exchange.node);
        }
        // A node that accepts writes is as good as the leader. If no node has ever reported that it
        // is the leader, so is any node that responds.
        let writes = operation.kind != OperationKind::Read;
        if outcome.is_success()
            && (writes || !shared.routing.node_reports.was_leader_ever_reported())
        {
            self.leader_loss.set(None);
        }
        if shared.plan.disable_leader_stickiness || !shared.protocol.supports_leader_discovery() {
            return;
        }

        // Many requests can fail at the same node. A client that has switched to another node in
        // the meantime stays there.
        let is_at_target = self.target_node() == exchange.node;
        if is_at_target && (is_node_failure || outcome == RequestOutcome::NotLeader) {
            self.sticky_node.set(None);
            let leader = shared.recording.leadership.borrow().current_leader();
            self.leader_loss.set(Some(LeaderLoss {
                at: now,
                had_response: response.is_some(),
                leader,
            }));
        } else if !is_at_target && sample.redirected && response.is_some() {
            self.sticky_node.set(Some(exchange.node));
        }
    }

    /// After a failure, a leader-sticky client looks for the leader before it continues. Returns
    /// the time without a leader, which is latency, because a user of the cluster would wait too.
    /// If the leader was well, the pause is fwit's own, and counts as waiting.
    pub(super) async fn rediscover_leader(&self, loss: LeaderLoss) -> Micros {
        let shared = &*self.shared;
        let start = shared.clock.now();
        let found = shared.find_leader(loss.at).await;
        let is_leader_well = match found {
            Some(_) => found == loss.leader,
            None => shared.routing.node_reports.is_leader_hidden(),
        };
        if found.is_some() {
            self.sticky_node.set(found);
            self.leader_loss.set(None);
        } else {
            // The leader has really been lost, even if the same node is elected again.
            self.leader_loss.set(Some(LeaderLoss { at: shared.clock.now(), leader: None, ..loss }));
            shared.clock.sleep_until(shared.clock.now() + NO_LEADER_PAUSE).await;
        }
        if loss.had_response && is_leader_well {
            Micros::ZERO
        } else {
            shared.clock.now().since(start)
        }
    }
}
