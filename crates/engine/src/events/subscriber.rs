//! A subscriber: keeps a stream of the run's events open at one node.

mod reader;

use std::rc::Rc;

use fwit_quantities::units::Micros;

use self::reader::SubscriptionReader;
use crate::environment::{Clock, Transport};
use crate::run_state::SharedRunState;

/// Pause before a broken stream is opened again.
const RECONNECT_DELAY: Micros = Micros(500_000);

impl<T: Transport, C: Clock> SharedRunState<T, C> {
    /// The node that a subscriber listens at.
    pub fn subscriber_node(&self, subscriber: usize) -> usize {
        subscriber % self.plan.cluster.nodes.len().max(1)
    }

    /// The subscribers of a node use its addresses in turn.
    fn subscriber_address(&self, subscriber: usize) -> Option<usize> {
        let topology = self.routing.topology.borrow();
        let addresses = &topology.nodes.get(self.subscriber_node(subscriber))?.addresses;
        let turn = subscriber / self.plan.cluster.nodes.len().max(1);
        addresses.get(turn % addresses.len().max(1)).copied()
    }
}

/// Listens until it is dropped. Subscribers are distributed over the nodes in turn.
pub async fn run_subscriber<T: Transport, C: Clock>(
    shared: Rc<SharedRunState<T, C>>,
    subscriber: usize,
) {
    // Events may be private, so all subscribers listen to those of the first identity.
    let auth = shared.auth_for(shared.identities.of_client(0));
    auth.wait_until_ready().await;
    let Some(stream) =
        shared.protocol.subscription(&shared.workload.topic, auth.subscription_key().as_deref())
    else {
        return;
    };
    // The stream's URL can contain the API key, so only the plan's own nodes are used.
    let Some(node) = shared.plan.cluster.nodes.get(shared.subscriber_node(subscriber)) else {
        return;
    };
    // A stream that is not a WebSocket uses one of an address's connections while it is open.
    let needs_connection = shared.protocol.stream_occupies_connection() || auth.stream_needs_http();
    let address = shared.subscriber_address(subscriber).filter(|_| needs_connection);

    let mut reader = SubscriptionReader::new(&shared, &auth, subscriber, stream.kind);
    loop {
        let mut url = node.url.clone();
        let mut permit = None;
        if let Some(address) = address {
            permit = Some(shared.routing.permits.acquire_with_priority(address).await);
            url.clone_from(&shared.routing.topology.borrow().addresses[address].url);
        }
        let Some(reason) = reader.listen_until_interrupted(&url).await else { return };
        reader.forget_expired_position();
        drop(permit);

        shared.recording.ledger.borrow_mut().record_stream_error(
            subscriber,
            reason,
            shared.clock.now(),
        );
        shared.clock.sleep_until(shared.clock.now() + RECONNECT_DELAY).await;
    }
}
