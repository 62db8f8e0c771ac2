//! Sends the requests before and after the load. They follow the leader, obey rate limits, and
//! survive a token's expiry.

use fwit_plan::protocol::{Operation, OperationArgs};
use fwit_quantities::sample::RequestOutcome;
use fwit_quantities::units::Micros;

use super::added::AddedRequest;
use super::exchange::{Exchange, Hop, HopObserver, OperationRequest};
use super::write_effect::may_have_taken_effect;
use crate::cluster::leader_search::LeaderSearch;
use crate::environment::{Clock, Transport, TransportError};
use crate::identity::state::Identity;
use crate::load::permits::PermitGroup;
use crate::load::request_generator::GeneratedRequest;
use crate::records::SharedPoolItem;
use crate::run_state::SharedRunState;
use crate::workload::request_values::RequestValues;

const MAX_ATTEMPTS: u32 = 4;
/// The pause before the second attempt. It doubles after each further one.
const FIRST_RETRY_PAUSE: Micros = Micros(250_000);
/// Bounds for the requests in flight during preloading and verification. A cleanup may have more.
const MIN_CONCURRENCY: u32 = 4;
const MAX_CONCURRENCY: u32 = 64;

/// After which failures a request is sent again.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RetryPolicy {
    /// After any temporary failure, also if it may have taken effect.
    Idempotent,
    /// Only if the node has not executed it.
    AtMostOnce,
    /// Like `AtMostOnce`, but it always begins at the given node, even if another one leads.
    SameNode,
}

struct UnmeasuredHops<'a, T, C> {
    shared: &'a SharedRunState<T, C>,
    identity: &'a Identity,
    /// A renewal's own requests must not wait for it.
    waits_for_token: bool,
}

impl<T: Transport, C: Clock> HopObserver for UnmeasuredHops<'_, T, C> {
    async fn begin_next_hop(&mut self, node: u16) -> Option<Hop> {
        let address = self.shared.routing.topology.borrow_mut().assign_next_address(node)?;
        let permit = self
            .shared
            .routing
            .permits
            .acquire_for_next_hop(address, PermitGroup::UNMEASURED)
            .await?;
        if self.waits_for_token {
            self.shared.auth_for(self.identity).wait_for_token().await;
        }
        Some(Hop { node, permit, sent: self.shared.clock.now() })
    }
}

impl<T: Transport, C: Clock> SharedRunState<T, C> {
    /// As many requests in flight as the load has clients, within bounds.
    pub(crate) fn unmeasured_concurrency(&self) -> usize {
        self.plan.load.total_clients().clamp(MIN_CONCURRENCY, MAX_CONCURRENCY) as usize
    }

    /// Sends a request to the known leader, or else to `node`. Returns its last attempt.
    pub(crate) async fn send_unmeasured(
        &self,
        request: &OperationRequest<'_>,
        mut node: u16,
        policy: RetryPolicy,
    ) -> Exchange {
        let follows_leader =
            self.protocol.supports_leader_discovery() && policy != RetryPolicy::SameNode;
        let mut has_pending_attempt = false;
        let mut attempt = 1;
        let rate_limit = &self.session.rate_limit;
        loop {
            while self.clock.now() < rate_limit.paused_until() {
                self.clock.sleep_until(rate_limit.paused_until()).await;
            }
            if follows_leader && let Some(leader) = self.routing.leader_cache.cached_leader() {
                node = leader;
            }
            let exchange = self.send_unmeasured_attempt(request, node).await;
            let outcome = exchange.outcome;
            if outcome != RequestOutcome::RateLimited {
                rate_limit.record_accepted_request();
            } else if rate_limit.try_pause(exchange.retry_after(), self.clock.now()) {
                continue;
            }

            let is_temporary =
                outcome != RequestOutcome::WrongAnswer && may_have_taken_effect(outcome);
            let needs_new_token = exchange.is_token_rejected && !exchange.is_expected_refusal;
            let needs_leader = outcome == RequestOutcome::NotLeader && follows_leader;
            let may_be_repeated = is_temporary && policy == RetryPolicy::Idempotent;
            let is_retried = needs_new_token || needs_leader || may_be_repeated;
            let backoff = Micros(FIRST_RETRY_PAUSE.0 << (attempt - 1));
            let pause = exchange.retry_after().unwrap_or_default().max(backoff);
            if !is_retried || attempt == MAX_ATTEMPTS || pause > rate_limit.max_wait.get() {
                return Exchange { has_pending_attempt, ..exchange };
            }

            has_pending_attempt |= may_have_taken_effect(outcome);
            if follows_leader && !exchange.is_token_rejected {
                LeaderSearch::new(self).find_leader(exchange.sent).await;
            } else if exchange.reply().is_none() {
                let nodes = self.plan.nodes_for_writes();
                let next = nodes.iter().position(|it| *it == node).map_or(0, |index| index + 1);
                node = nodes.get(next).or(nodes.first()).copied().unwrap_or(node);
            }
            self.clock.sleep_until(self.clock.now() + pause).await;
            attempt += 1;
        }
    }

    pub(crate) async fn send_unmeasured_attempt(
        &self,
        request: &OperationRequest<'_>,
        node: u16,
    ) -> Exchange {
        // With an empty ID, a delete would address the whole collection.
        if let Some(name) = request.missing_pass_value() {
            let problem = format!("it was not sent, because no step had captured “{name}”");
            return Exchange::withheld(node, self.clock.now(), problem);
        }
        let node = request.url_target.as_ref().and_then(|target| target.node()).unwrap_or(node);
        let is_of_renewal = request.operation.is_client_step
            && self.protocol.client_steps().is_repeated_with_login(request.operation);
        let mut hops = UnmeasuredHops {
            shared: self,
            identity: request.identity,
            waits_for_token: !is_of_renewal,
        };
        let attempt = async {
            let hop = hops.begin_next_hop(node).await?;
            let added = AddedRequest::begin(self, request, node);
            let exchange = self.exchange(request, hop, &mut hops).await?;
            added.end(&exchange);
            Some(exchange)
        };
        Box::pin(attempt).await.unwrap_or_else(|| Exchange {
            outcome: RequestOutcome::Network,
            response: Err(TransportError::Network("the node has no address".into())),
            ..Exchange::new(node, self.clock.now())
        })
    }

    /// The request is that of the key's owner.
    pub(crate) fn build_unmeasured<'a>(
        &'a self,
        operation: &'a Operation,
        args: &OperationArgs,
        item: Option<SharedPoolItem>,
    ) -> OperationRequest<'a> {
        let identity = self.owner_of(args.key, item.as_ref());
        let values = Box::new(self.unmeasured_values(identity, item));
        OperationRequest {
            needs_text: true,
            ..OperationRequest::new(operation, identity, args, Some(values))
        }
    }

    pub(crate) fn unmeasured_values<'a>(
        &'a self,
        identity: &'a Identity,
        item: Option<SharedPoolItem>,
    ) -> RequestValues<'a> {
        let rng = &self.workload.unmeasured_rng;
        let unix_time_ms = self.clock.unix_time_ms();
        RequestValues::new(&self.plan, &self.session, identity, rng, unix_time_ms, item)
    }

    /// A key and a value for an operation outside the load. No other request has that value.
    pub(crate) fn generate_unmeasured(&self, op: usize) -> GeneratedRequest {
        // A number above those of the clients.
        let client = self.workload.unmeasured_rng.borrow_mut().next_u64() as u32 | 1 << 31;
        // It is the first identity's, which no fault revokes.
        let owners = self.identities.owner_count();
        self.generate_for_client(op, client - client % owners)
    }

    pub(crate) fn generate_for_client(&self, op: usize, client: u32) -> GeneratedRequest {
        let mut chosen = GeneratedRequest::default();
        chosen.op = op;
        self.request_generator(client).fill_key_and_value(
            self.protocol.operations(),
            &self.workload.topic,
            || self.clock.now(),
            &mut chosen,
        );
        chosen
    }
}
