//! Checks before the load that the nodes can be tested.

use std::pin::pin;

use futures_util::StreamExt;
use futures_util::future::{Either, select};
use futures_util::stream::FuturesUnordered;
use fwit_plan::protocol::OperationKind;
use fwit_quantities::units::Micros;

use super::{RunStartError, StopHandle};
use crate::environment::{Clock, ConcurrencyLimits, Transport, TransportRequest, with_timeout};
use crate::identity::authenticator::Authenticator;
use crate::load::request_generator::GeneratedRequest;
use crate::request::error_message::body_excerpt;
use crate::run_state::SharedRunState;

/// Maximum number of characters shown of the node's response.
const MAX_REJECTION_CHARS: usize = 100;

/// How long the start waits for connections to further nodes.
const HTTP_VERSION_TIMEOUT: Micros = Micros(1_000_000);

#[derive(Debug)]
pub(super) struct NodeCheck<'a, T, C> {
    run: &'a SharedRunState<T, C>,
    auth: Authenticator<'a, T, C>,
}

impl<'a, T: Transport, C: Clock> NodeCheck<'a, T, C> {
    pub fn new(run: &'a SharedRunState<T, C>) -> Self {
        NodeCheck { run, auth: run.auth() }
    }

    /// Fails if no node responds, or if the nodes reject the API key.
    pub async fn check_nodes_accept_requests(
        &self,
        stop: &StopHandle,
    ) -> Result<(), RunStartError> {
        let all_unreachable = match select(
            pin!(self.probe_if_all_nodes_unreachable()),
            pin!(stop.wait_for_stop_request()),
        )
        .await
        {
            Either::Left((all_unreachable, _)) => all_unreachable,
            Either::Right(_) => false,
        };
        if all_unreachable {
            return Err(RunStartError::NoNodeResponds);
        }

        let can_check_key = self.run.session.api_key.is_some()
            && self.run.protocol.sends_status_requests()
            && self.run.plan.cluster.sim.is_none()
            && self.run.login().is_none()
            && self.run.identities.clients.is_empty();
        if can_check_key
            && !stop.is_stop_requested()
            && let Some(rejection) = self.probe_api_key_rejection().await
        {
            return Err(RunStartError::KeyRejected(rejection));
        }
        Ok(())
    }

    /// Whether no node responds on any of its addresses within the plan's timeout.
    async fn probe_if_all_nodes_unreachable(&self) -> bool {
        if self.run.routing.status_responses.has_any_node_responded() {
            return false;
        }
        let request = self.run.protocol.status_request();
        let bases = self.run.routing.topology.borrow().indexed_base_urls();
        let mut probes: FuturesUnordered<_> = bases
            .iter()
            .map(|(address, base)| async {
                if !self.run.protocol.sends_status_requests() {
                    return self.probe_connection(*address, base).await;
                }
                let call = TransportRequest::new(*address, base, &request);
                self.auth.send(&call).await.is_ok()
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
            with_timeout(&self.run.clock, self.run.plan.load.timeout, any).await == Some(true);
        // How many requests fit into a limited number of connections depends on each node's
        // HTTP version.
        let is_limited = self.run.transport.concurrency_limits().per_address
            < ConcurrencyLimits::UNBOUNDED.per_address;
        if has_response && is_limited && !self.run.protocol.sends_status_requests() {
            with_timeout(&self.run.clock, HTTP_VERSION_TIMEOUT, probes.count()).await;
        }
        !has_response
    }

    /// Whether an address accepts a connection. Records the HTTP version of its node.
    async fn probe_connection(&self, address: usize, base: &str) -> bool {
        let Ok(version) = self.run.transport.check_connection(base).await else { return false };
        let topology = self.run.routing.topology.borrow();
        if let Some(node) = topology.nodes.iter().position(|node| node.addresses.contains(&address))
        {
            self.run.recording.recorder.borrow_mut().record_http_version(node, version);
        }
        true
    }

    /// A key may have expired since the last run.
    ///
    /// Sends one read. If the node responds with 401, returns the text of its response. Nothing is
    /// written, so a plan without reads is not checked.
    async fn probe_api_key_rejection(&self) -> Option<String> {
        let operations = self.run.protocol.operations();
        let (op, _) = operations.iter().enumerate().find(|(index, op)| {
            self.run.plan.has_weight(*index) && op.kind == OperationKind::Read && !op.is_dynamic()
        })?;
        let node = self.run.routing.leader_cache.cached_leader().unwrap_or(0);
        let mut chosen = GeneratedRequest::default();
        chosen.op = op;
        let mut generator = self.run.request_generator(0);
        generator.fill_key_and_value(
            operations,
            &self.run.workload.topic,
            || self.run.clock.now(),
            &mut chosen,
        );
        let request = self.run.build_unmeasured(&operations[op], &chosen.as_operation_args(), None);
        let exchange = self.run.send_unmeasured_attempt(&request, node).await;
        let rejection = exchange.reply().filter(|reply| reply.status == 401)?;
        Some(body_excerpt(rejection, MAX_REJECTION_CHARS, &self.run.session.redactor()))
    }
}
