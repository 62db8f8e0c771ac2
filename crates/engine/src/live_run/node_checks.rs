//! Checks before the load that the nodes can be tested.

use std::pin::pin;

use futures_util::StreamExt;
use futures_util::future::{Either, select};
use futures_util::stream::FuturesUnordered;
use fwit_quantities::units::Micros;

use super::{LiveRun, RunStartError};
use crate::cluster::leader_search::StatusWait;
use crate::environment::{Clock, ConcurrencyLimits, Transport, TransportRequest, with_timeout};
use crate::run_state::SharedRunState;

/// How long the start waits for connections to further nodes.
const HTTP_VERSION_TIMEOUT: Micros = Micros(1_000_000);

impl<T: Transport, C: Clock> LiveRun<T, C> {
    /// Fails if no node responds, or if the nodes reject the API key.
    pub(super) async fn check_nodes_accept_requests(&self) -> Result<(), RunStartError> {
        let shared = &self.shared;
        let all_unreachable = match select(
            pin!(shared.probe_if_all_nodes_unreachable()),
            pin!(self.stop.wait_for_stop_request()),
        )
        .await
        {
            Either::Left((all_unreachable, _)) => all_unreachable,
            Either::Right(_) => false,
        };
        if all_unreachable {
            return Err(RunStartError::NoNodeResponds);
        }

        let can_check_key = shared.session.api_key.is_some()
            && shared.protocol.sends_status_requests()
            && shared.plan.cluster.sim.is_none()
            && shared.login().is_none()
            && shared.identities.clients.is_empty();
        if can_check_key
            && !self.stop.is_stop_requested()
            && let Some(rejection) = shared.probe_api_key_rejection().await
        {
            return Err(RunStartError::KeyRejected(rejection));
        }
        Ok(())
    }
}

impl<T: Transport, C: Clock> SharedRunState<T, C> {
    /// Requests the status of all nodes for the first time, and returns the leader, if there is
    /// one.
    ///
    /// # Errors
    /// If a leader is only known at an origin to which no requests may go.
    pub async fn find_initial_leader(&self) -> Result<Option<u16>, RunStartError> {
        let leader = self.find_leader_from_statuses(StatusWait::AllNodes).await;
        let untrusted_leaders = self.routing.trust.borrow().untrusted_leaders().to_vec();
        if leader.is_none() && !untrusted_leaders.is_empty() {
            return Err(RunStartError::Untrusted(untrusted_leaders));
        }
        Ok(leader)
    }

    /// Whether no node responds on any of its addresses within the plan's timeout.
    async fn probe_if_all_nodes_unreachable(&self) -> bool {
        if self.routing.status_responses.has_any_node_responded() {
            return false;
        }
        let request = self.protocol.status_request();
        let bases = self.routing.topology.borrow().indexed_base_urls();
        let mut probes: FuturesUnordered<_> = bases
            .iter()
            .map(|(address, base)| async {
                if !self.protocol.sends_status_requests() {
                    return self.probe_connection(*address, base).await;
                }
                let call = TransportRequest::new(*address, base, &request);
                self.auth().send(&call).await.is_ok()
            })
            .collect();
        let any = async {
            while let Some(responded) = probes.next().await {
                if responded {
                    return true;
                }
            }
            false
        };
        let has_response =
            with_timeout(&self.clock, self.plan.load.timeout, any).await == Some(true);
        // How many requests fit into a limited number of connections depends on each node's
        // HTTP version.
        let is_limited = self.transport.concurrency_limits().per_address
            < ConcurrencyLimits::UNBOUNDED.per_address;
        if has_response && is_limited && !self.protocol.sends_status_requests() {
            with_timeout(&self.clock, HTTP_VERSION_TIMEOUT, probes.count()).await;
        }
        !has_response
    }

    /// Whether an address accepts a connection. Records the HTTP version of its node.
    async fn probe_connection(&self, address: usize, base: &str) -> bool {
        let Ok(version) = self.transport.check_connection(base).await else { return false };
        let topology = self.routing.topology.borrow();
        if let Some(node) = topology.nodes.iter().position(|node| node.addresses.contains(&address))
        {
            self.recording.recorder.borrow_mut().record_http_version(node, version);
        }
        true
    }
}
