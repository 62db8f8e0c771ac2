//! Excuses the events that subscribers lose while their node is down.

use fwit_quantities::units::Micros;

use crate::environment::{Clock, Transport};
use crate::run_state::SharedRunState;

impl<T: Transport, C: Clock> SharedRunState<T, C> {
    /// Records that a node was paused or did not respond from `since` until now, so its subscribers
    /// may have missed events.
    pub(crate) fn record_node_downtime(&self, node: u16, since: Micros) {
        self.excuse_event_losses_at_node(node, since, self.clock.now());
    }

    pub(crate) fn excuse_event_losses_at_node(&self, node: u16, from: Micros, until: Micros) {
        for subscriber in 0..self.plan.subscribers as usize {
            if self.subscriber_node(subscriber) == usize::from(node) {
                self.recording.ledger.borrow_mut().excuse_losses(subscriber, from, until);
            }
        }
    }

    /// Excuses the subscribers of nodes that do not respond after the load. Their streams may look
    /// open, and it is not known since when these nodes are down.
    pub(crate) async fn excuse_losses_at_unreachable_nodes(&self) {
        let responding = self.find_reachable_nodes().await;
        for node in (0..self.plan.cluster.nodes.len() as u16).filter(|n| !responding.contains(n)) {
            self.record_node_downtime(node, Micros::ZERO);
        }
    }
}
