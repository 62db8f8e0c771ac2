//! Finds out which nodes respond.

use futures_util::future::join_all;
use fwit_quantities::units::Micros;

use crate::environment::{Clock, Transport, TransportRequest, with_timeout};
use crate::run_state::SharedRunState;

/// Interval and timeout of the probes that check whether an abandoned node responds again.
const PROBE_INTERVAL: Micros = Micros(1_000_000);
const PROBE_TIMEOUT: Micros = Micros(3_000_000);

impl<T: Transport, C: Clock> SharedRunState<T, C> {
    /// Whether a node sends any response to a status request.
    pub async fn is_node_reachable(&self, node: u16) -> bool {
        self.probe_status_code(node).await.is_some()
    }

    /// The HTTP status of a status request. `None` without a response.
    pub(crate) async fn probe_status_code(&self, node: u16) -> Option<u16> {
        let (address, base) = self.routing.topology.borrow().first_address(node)?;
        let request = self.protocol.status_request();
        let probe = async {
            let _permit = self.routing.permits.acquire_with_priority(address).await;
            self.recording.recorder.borrow_mut().record_status_request(node);
            let call = TransportRequest::new(address, &base, &request);
            self.auth().send(&call).await.ok().map(|response| response.status)
        };
        with_timeout(&self.clock, PROBE_TIMEOUT, probe).await.flatten()
    }

    /// Probes abandoned nodes until they respond again. Never returns.
    pub(crate) async fn probe_unreachable_nodes(&self) {
        loop {
            self.clock.sleep_until(self.clock.now() + PROBE_INTERVAL).await;
            let absent = self.routing.unreachable_nodes.unresponsive_nodes();
            join_all(absent.into_iter().map(|node| async move {
                if self.is_node_reachable(node).await {
                    self.routing.unreachable_nodes.mark_recovered(node, self.clock.now());
                }
            }))
            .await;
        }
    }

    /// The nodes that respond to a status request.
    pub(crate) async fn find_reachable_nodes(&self) -> Vec<u16> {
        let nodes = 0..self.routing.topology.borrow().nodes.len() as u16;
        let reachable =
            join_all(nodes.map(|node| async move { (node, self.is_node_reachable(node).await) }));
        reachable
            .await
            .into_iter()
            .filter(|(_, reachable)| *reachable)
            .map(|(node, _)| node)
            .collect()
    }
}
