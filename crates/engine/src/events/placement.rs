//! Where each subscriber listens, and so whose missing events a node's downtime excuses.

use fwit_plan::plan::Plan;
use fwit_quantities::units::Micros;

use crate::environment::{Clock, Transport};
use crate::run_state::{RecordingState, RoutingState, SharedRunState};

#[derive(Debug)]
pub struct SubscriberPlacement<'a, C> {
    plan: &'a Plan,
    clock: &'a C,
    routing: &'a RoutingState,
    recording: &'a RecordingState,
}

impl<'a, C: Clock> SubscriberPlacement<'a, C> {
    pub fn new<T: Transport>(run: &'a SharedRunState<T, C>) -> Self {
        SubscriberPlacement {
            plan: &run.plan,
            clock: &run.clock,
            routing: &run.routing,
            recording: &run.recording,
        }
    }

    /// The node that a subscriber listens at.
    pub fn subscriber_node(&self, subscriber: usize) -> usize {
        subscriber % self.plan.cluster.nodes.len().max(1)
    }

    /// The subscribers of a node use its addresses in turn.
    pub(crate) fn subscriber_address(&self, subscriber: usize) -> Option<usize> {
        let topology = self.routing.topology.borrow();
        let addresses = &topology.nodes.get(self.subscriber_node(subscriber))?.addresses;
        let turn = subscriber / self.plan.cluster.nodes.len().max(1);
        addresses.get(turn % addresses.len().max(1)).copied()
    }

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
}
