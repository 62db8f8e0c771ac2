//! Sends the requests before and after the load. They follow the leader, and survive a token's
//! expiry.

use fwit_plan::protocol::{Operation, ProtocolRequest};
use fwit_quantities::sample::RequestOutcome;
use fwit_quantities::units::Micros;

use super::request_values::{RequestValues, SharedPoolItem};
use crate::consistency::history::may_have_taken_effect;
use crate::environment::{
    Clock, Transport, TransportError, TransportRequest, TransportResponse, with_timeout,
};
use crate::load::error_message::{failure_message, protocol_mismatch_message};
use crate::run_state::SharedRunState;

const MAX_ATTEMPTS: u32 = 4;
/// The pause before the second attempt. It doubles after each further one.
const FIRST_RETRY_PAUSE: Micros = Micros(250_000);
/// Bounds for the requests in flight during preloading and cleanup.
const MIN_CONCURRENCY: u32 = 4;
const MAX_CONCURRENCY: u32 = 64;

/// Whether a request is sent again if it failed and may have taken effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Repetition {
    Allowed,
    Forbidden,
}

/// The last attempt of a request.
#[derive(Debug)]
pub(crate) struct UnmeasuredResult {
    pub outcome: RequestOutcome,
    /// `Ok(None)` is a timeout.
    pub response: Result<Option<TransportResponse>, TransportError>,
    pub node: u16,
    pub duration: Micros,
    /// Whether an earlier attempt may also have taken effect.
    pub has_pending_attempt: bool,
}

impl UnmeasuredResult {
    pub fn reply(&self) -> Option<&TransportResponse> {
        self.response.as_ref().ok()?.as_ref()
    }

    pub fn error_message(&self) -> String {
        match self.reply() {
            Some(reply) if self.outcome == RequestOutcome::WrongAnswer => {
                protocol_mismatch_message(reply)
            }
            _ => failure_message(&self.response),
        }
    }
}

impl<T: Transport, C: Clock> SharedRunState<T, C> {
    pub(crate) fn unmeasured_values(&self, item: Option<SharedPoolItem>) -> RequestValues<'_> {
        RequestValues::new(
            &self.plan,
            &self.session,
            &self.unmeasured_rng,
            self.clock.unix_time_ms(),
            item,
        )
    }

    /// As many requests in flight as the load has clients, within bounds.
    pub(crate) fn unmeasured_concurrency(&self) -> usize {
        self.plan.load.clients.clamp(MIN_CONCURRENCY, MAX_CONCURRENCY) as usize
    }

    /// The leader, or else a node that responds.
    pub(crate) async fn find_node_for_writes(&self) -> u16 {
        let leader = match self.protocol.supports_leader_discovery() {
            true => self.find_leader(self.clock.now()).await,
            false => None,
        };
        match leader {
            Some(leader) => leader,
            None if self.plan.cluster.nodes.len() == 1 => 0,
            None => self.find_reachable_nodes().await.first().copied().unwrap_or_default(),
        }
    }

    /// Sends a request to the known leader, or else to `node`. Its cells are masked in an error.
    pub(crate) async fn send_unmeasured(
        &self,
        operation: &Operation,
        (request, values): (&ProtocolRequest<'_>, &RequestValues<'_>),
        mut node: u16,
        repetition: Repetition,
    ) -> UnmeasuredResult {
        let has_leader = self.protocol.supports_leader_discovery();
        let (mut has_pending_attempt, mut attempt) = (false, 1);
        loop {
            node = self.leader_cache.cached_leader().filter(|_| has_leader).unwrap_or(node);
            let (sent, mut response) = self.send_unmeasured_attempt(request, node).await;
            let duration = self.clock.now().since(sent);
            let (outcome, status) = match &mut response {
                Ok(Some(reply)) => {
                    let outcome = reply.outcome_for(&self.protocol, Some(operation));
                    values.mask_response(reply, outcome != RequestOutcome::Ok);
                    (outcome, reply.status)
                }
                Ok(None) => (RequestOutcome::Timeout, 0),
                Err(_) => (RequestOutcome::Network, 0),
            };
            let is_unauthorized = status == 401 && outcome.is_error() && self.login().is_some();
            let is_temporary = outcome == RequestOutcome::RateLimited
                || outcome != RequestOutcome::WrongAnswer && may_have_taken_effect(outcome);
            let is_retried = is_unauthorized
                || outcome == RequestOutcome::NotLeader && has_leader
                || is_temporary && repetition == Repetition::Allowed;
            if !is_retried || attempt == MAX_ATTEMPTS {
                return UnmeasuredResult { outcome, response, node, duration, has_pending_attempt };
            }
            has_pending_attempt |= may_have_taken_effect(outcome);
            if is_unauthorized {
                self.session.token.record_unauthorized(sent, self.clock.now());
            } else if has_leader {
                self.find_leader(sent).await;
            } else if status == 0 {
                node = (node + 1) % self.plan.cluster.nodes.len().max(1) as u16;
            }
            self.clock
                .sleep_until(self.clock.now() + Micros(FIRST_RETRY_PAUSE.0 << (attempt - 1)))
                .await;
            attempt += 1;
        }
    }

    /// Returns when the request was sent, and its response.
    async fn send_unmeasured_attempt(
        &self,
        request: &ProtocolRequest<'_>,
        node: u16,
    ) -> (Micros, Result<Option<TransportResponse>, TransportError>) {
        let Some(address) = self.topology.borrow_mut().assign_next_address(node) else {
            return (self.clock.now(), Err(TransportError("the node has no address".into())));
        };
        let base = self.topology.borrow().addresses[address].base.clone();
        let _permit = self.permits.acquire_for_next_hop(address).await;
        self.wait_for_token().await;
        let call = TransportRequest::with_text(address, &base, request);
        (
            self.clock.now(),
            with_timeout(&self.clock, self.plan.load.timeout, self.send(&call)).await.transpose(),
        )
    }
}
