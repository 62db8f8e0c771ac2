//! One simulated client. In a loop it chooses an operation, waits for a connection permit, sends
//! the request, records the result, and waits for its think time.

use crate::workload::client_keys::{ClientKeys, ReservedOperation};
use crate::workload::request_values::RequestValues;
use fwit_plan::protocol::KeySelection;
use std::cell::{Cell, RefCell};
use std::pin::pin;
use std::rc::Rc;

use futures_util::future::{Either, select};

use super::error_message::{
    failure_message, protocol_mismatch_message, replace_item_key_with_placeholder,
};
use super::guards::{ActiveClientGuard, WaitingClientGuard};
use super::permits::ConnectionPermit;
use super::request_generator::{GeneratedRequest, RequestGenerator};
use crate::cluster::failover::{
    AbandonedNodes, ClientPauseReason, ClientPauseTracker, backoff_duration, failover_node,
};
use crate::consistency::linearizability::TimedOperation;
use crate::environment::{
    Clock, TimingAvailability, Transport, TransportError, TransportRequest, TransportResponse,
};
use crate::run_state::SharedRunState;
use crate::run_windows::RunWindows;
use fwit_plan::plan::BaseUrl;
use fwit_plan::protocol::{Operation, OperationKind, ProtocolRequest};
use fwit_quantities::sample::{BodyByteCounts, RequestOutcome, RequestSample};
use fwit_quantities::units::Micros;
use fwit_stats::error_groups::ErrorGroupKey;
use fwit_stats::random::RandomStream;

/// Maximum number of hops after a request's first one. Each follows a redirect or a rejection.
const MAX_REDIRECTS: u32 = 5;
/// Longest pause that a node's `Retry-After` can cause.
const MAX_RETRY_AFTER: Micros = Micros(60_000_000);
/// Pause after a search that found no leader, because an election is probably in progress.
const NO_LEADER_PAUSE: Micros = Micros(250_000);

#[derive(Debug)]
pub struct VirtualClient<T, C> {
    shared: Rc<SharedRunState<T, C>>,
    pub number: u32,
    /// The node that it chose at random when it was created. It never changes.
    pub home: u16,
    /// The leader that the client sticks to. If the protocol has no leader, the node that it uses
    /// instead of its home node.
    pub sticky_node: Cell<Option<u16>>,
    /// When its leader or home node failed, if no leader has been found since.
    leader_lost_at: Cell<Option<Micros>>,
    /// The client sends no request before this time, and the reason.
    not_before: Cell<(Micros, ClientPauseReason)>,
    /// Time spent in those pauses.
    pub pauses: ClientPauseTracker,
    /// Failed connections since the last response.
    consecutive_failures: Cell<u32>,
    /// Nodes that the client has failed over from, if the protocol has no leader.
    abandoned_nodes: RefCell<AbandonedNodes>,
    /// Source of the jitter of its backoff pauses.
    backoff_rng: RefCell<RandomStream>,
    generator: RefCell<RequestGenerator>,
    /// Only for protocols with generated values, data files or keys from responses.
    keys: Option<Box<ClientKeys>>,
    /// The previous request's parameters, kept to reuse their string buffers.
    reusable_request: RefCell<GeneratedRequest>,
    /// The address that it uses at each node.
    addresses: RefCell<Vec<Option<usize>>>,
}

/// Tracks a request from the time at which it is due. If it is dropped before it has ended, because
/// the run was stopped, it is counted as aborted, so every issued request is counted exactly once.
/// A request that never got a connection permit was never issued, and only its waiting time is
/// recorded.
struct PendingRequest<'a, T: Transport, C: Clock> {
    client: &'a VirtualClient<T, C>,
    sample: RequestSample,
    /// The node where its last hop is in flight, if one is.
    current_node: Option<u16>,
    issued: bool,
    is_pending: bool,
}

impl<T: Transport, C: Clock> PendingRequest<'_, T, C> {
    /// Records that its current hop has ended at the node.
    fn record_hop_end(&mut self) {
        if let Some(node) = self.current_node.take() {
            let shared = &self.client.shared;
            shared.recorder.borrow_mut().record_hop_end(node, shared.clock.now());
        }
    }

    /// Records that the request got its permit and is being sent.
    fn record_issued(&mut self) {
        let shared = &self.client.shared;
        let now = shared.clock.now();
        (self.sample.issued, self.sample.sent, self.current_node) =
            (now, now, Some(self.sample.first_node));
        self.issued = true;
        shared.recorder.borrow_mut().record_request_issued(
            self.sample.op,
            self.sample.first_node,
            now,
        );
    }

    /// Records that its next hop is being sent. `redirect` is the time of the previous hop and of
    /// finding the next node.
    fn record_next_hop(&mut self, node: u16, redirect: Micros) {
        let shared = &self.client.shared;
        let now = shared.clock.now();
        self.current_node = Some(node);
        self.sample.redirected = true;
        self.sample.redirect += redirect;
        self.sample.sent = now;
        shared.recorder.borrow_mut().record_next_hop(node, now);
    }

    fn record_outcome(
        &mut self,
        outcome: RequestOutcome,
        network_timing: TimingAvailability,
        now: Micros,
    ) {
        self.is_pending = false;
        (self.sample.outcome, self.sample.done) = (outcome, now);
        let (known, pending_ticket) = match network_timing {
            TimingAvailability::Known(timing) => (Some(timing), None),
            TimingAvailability::Pending(ticket) => (None, Some(ticket)),
            TimingAvailability::Absent => (None, None),
        };
        let mut recorder = self.client.shared.recorder.borrow_mut();
        recorder.record_request_departure(self.sample.done);
        recorder.record_request_outcome(self.sample, self.current_node, known, pending_ticket);
    }

    /// Records that the request never got a permit.
    fn record_never_issued(&mut self) {
        self.is_pending = false;
        self.sample.done = self.client.shared.clock.now();
        let mut recorder = self.client.shared.recorder.borrow_mut();
        recorder.record_request_departure(self.sample.done);
        recorder.record_never_issued(&self.sample);
    }
}

impl<T: Transport, C: Clock> Drop for PendingRequest<'_, T, C> {
    fn drop(&mut self) {
        match (self.is_pending, self.issued) {
            (false, _) => {}
            (true, true) => {
                let now = self.client.shared.clock.now();
                self.record_outcome(RequestOutcome::Aborted, TimingAvailability::Absent, now);
            }
            (true, false) => self.record_never_issued(),
        }
    }
}

/// The result of a hop, as far as the client needs it.
struct HopResult {
    outcome: RequestOutcome,
    /// The node that the hop was sent to.
    node: u16,
    /// The reason for an error, if the reply does not have it.
    error_message: Option<String>,
}

impl<T: Transport, C: Clock> VirtualClient<T, C> {
    /// A client. The plan's seed determines its home node.
    pub fn new(shared: Rc<SharedRunState<T, C>>, number: u32) -> VirtualClient<T, C> {
        let nodes = shared.plan.cluster.nodes.len() as u32;
        let home = RandomStream::new(shared.plan.seed, "home", u64::from(number))
            .uniform_below(nodes.max(1)) as u16;
        VirtualClient {
            number,
            home,
            sticky_node: Cell::new(None),
            leader_lost_at: Cell::new(None),
            not_before: Cell::default(),
            pauses: ClientPauseTracker::default(),
            consecutive_failures: Cell::default(),
            abandoned_nodes: RefCell::default(),
            backoff_rng: RefCell::new(RandomStream::new(
                shared.plan.seed,
                "pause",
                u64::from(number),
            )),
            generator: RefCell::new(
                RequestGenerator::new(&shared.plan, number, &shared.run_id)
                    .with_session_id(&shared.session.id),
            ),
            keys: shared
                .protocol
                .is_dynamic()
                .then(|| Box::new(ClientKeys::new(shared.plan.seed, number))),
            reusable_request: RefCell::default(),
            addresses: RefCell::new(Vec::new()),
            shared,
        }
    }

    /// Runs the closed loop of requests and think times, until the connection pool is closed or the
    /// future is dropped.
    pub async fn run_closed_loop(&self) {
        let shared = &*self.shared;
        shared.parking.wait_until_active(self.number).await;
        let mut active_guard = ActiveClientGuard::new(shared);
        let round_trip = shared.max_rtt.get().min(shared.plan.load.warmup);
        let initial_delay = self.generator.borrow_mut().initial_delay(round_trip);
        shared.clock.sleep_until(shared.clock.now() + initial_delay).await;
        loop {
            if shared.login().is_some() {
                Box::pin(shared.wait_for_token()).await;
            }
            self.execute_request(shared.clock.now()).await;
            if shared.permits.is_closed_to_new_requests() {
                return;
            }
            let mut think_start = shared.clock.now();
            if !shared.parking.is_active(self.number) {
                drop(active_guard);
                shared.parking.wait_until_active(self.number).await;
                active_guard = ActiveClientGuard::new(shared);
                think_start = shared.clock.now();
            }
            let next = think_start + self.generator.borrow_mut().next_think_time();
            let (until, cause) = self.not_before.get();
            if until > next {
                let RunWindows { measured_from: from, measured_to: to, .. } = shared.windows.get();
                self.pauses.record_pause(next, until, cause, (from, to));
            }
            shared.clock.sleep_until(next.max(until)).await;
        }
    }

    /// Before a request, switches back to an abandoned node that responds again, or to the current
    /// leader if the plan asks for that.
    fn update_sticky_node(&self) {
        let shared = &*self.shared;
        if !self.abandoned_nodes.borrow().is_empty() {
            let mut abandoned = self.abandoned_nodes.borrow_mut();
            abandoned
                .retain(|node, since| !shared.unreachable_nodes.has_recovered_since(*node, *since));
            let nodes = shared.plan.cluster.nodes.len() as u16;
            let node = failover_node(self.home, self.number, nodes, &abandoned);
            self.sticky_node.set(Some(node).filter(|node| *node != self.home));
        }
        let sticks = !shared.plan.disable_leader_stickiness;
        if shared.plan.send_to_leader && sticks && self.leader_lost_at.get().is_none() {
            let leader = shared.leadership.borrow().current_leader();
            self.sticky_node.set(leader.or(self.sticky_node.get()));
        }
    }

    /// Backs off after a failed connection and, if the protocol has no leader, abandons an
    /// unreachable node. Also backs off when this machine has run out of a resource, to leave it to
    /// other clients.
    fn back_off_after_failure(&self, node: u16, outcome: RequestOutcome) {
        let shared = &*self.shared;
        let is_local_failure = outcome == RequestOutcome::Aborted;
        if !is_local_failure
            && !matches!(outcome, RequestOutcome::Network | RequestOutcome::Timeout)
        {
            self.consecutive_failures.set(0);
            return;
        }
        if !is_local_failure && !shared.plan.load.failover {
            return;
        }
        let now = shared.clock.now();
        if outcome != RequestOutcome::Timeout {
            self.consecutive_failures.set(self.consecutive_failures.get().saturating_add(1));
            let pause = backoff_duration(
                self.consecutive_failures.get(),
                self.backoff_rng.borrow_mut().uniform_unit(),
            );
            self.not_before.set((now + pause, ClientPauseReason::Failure));
        }
        if !is_local_failure && !shared.protocol.supports_leader_discovery() {
            self.abandoned_nodes.borrow_mut().insert(node, now);
            shared.unreachable_nodes.mark_unreachable(node);
        }
    }

    /// The node for the next request.
    fn target_node(&self) -> u16 {
        self.sticky_node.get().unwrap_or(self.home)
    }

    /// Sends one request that is due at `due`.
    pub async fn execute_request(&self, due: Micros) {
        let shared = &*self.shared;
        self.update_sticky_node();
        let operations = shared.protocol.operations();
        let pick = || self.generator.borrow_mut().pick_operation(operations);
        let reserved = self.keys.as_deref().map(|keys| (keys, keys.reserve(shared, pick)));
        let op = reserved.as_ref().map_or_else(pick, |(_, reserved)| reserved.op);
        shared.recorder.borrow_mut().record_request_arrival(due, shared.clock.now());
        let mut pending = PendingRequest {
            client: self,
            sample: RequestSample {
                client: self.number,
                op: op as u8,
                first_node: self.target_node(),
                responding_node: None,
                redirected: false,
                due,
                issued: due,
                sent: due,
                redirect: Micros::ZERO,
                done: due,
                outcome: RequestOutcome::Aborted,
                bytes: BodyByteCounts::default(),
            },
            current_node: None,
            issued: false,
            is_pending: true,
        };
        // The search for a lost leader counts as latency, because a user of the cluster would wait
        // for it too.
        if let Some(lost_at) = self.leader_lost_at.get() {
            let search_start = shared.clock.now();
            // Rare paths are boxed, so that their state is not copied for every request.
            Box::pin(self.rediscover_leader(lost_at)).await;
            pending.sample.redirect = shared.clock.now().since(search_start);
        }
        let mut node = self.target_node();
        pending.sample.first_node = node;
        let Some(mut permit) = self.acquire_permit(node, false).await else { return };

        if shared.login().is_some() {
            Box::pin(shared.wait_for_token()).await;
        }
        let mut chosen = self.reusable_request.take();
        chosen.op = op;
        self.generator.borrow_mut().fill_key_and_value(
            operations,
            &shared.topic,
            shared.clock.now(),
            &mut chosen,
        );
        if chosen.is_shared_blob
            && let Some(version) = shared.session.blob_versions.borrow().get(&chosen.key)
        {
            chosen.version.clone_from(version);
        }
        let values = reserved
            .as_ref()
            .map(|(keys, reserved)| Box::new(keys.prepare(shared, reserved, &mut chosen)));
        let request = operations[op].build_request(
            &chosen.as_operation_args(),
            values.as_deref().map(|values| values as _),
        );
        pending.record_issued();
        let issued = pending.sample.issued;
        let (operation, key) = (&operations[chosen.op], &chosen.key);
        if operation.kind != OperationKind::Read {
            shared.observe_write_attempt(pending.sample.due);
            if issued >= shared.windows.get().measured_from {
                shared.leadership.borrow_mut().record_write_issued(pending.sample.first_node);
            }
        }
        let write =
            TimedOperation::new(true, op as u8, pending.sample.first_node, self.number, issued);
        let history_entry = match operation.key_source() {
            None => {
                shared.history.borrow_mut().record_write_start(operation, key, &chosen.value, write)
            }
            Some(_) => None,
        };
        if shared.plan.cleanup {
            shared.session.created.borrow_mut().record_write_start(op, operation, key, node);
        }
        if let Some(seq) = chosen.event {
            shared.ledger.borrow_mut().record_published(self.number, seq);
        }
        let mut deadline = issued + shared.plan.load.timeout;
        let mut hop = 0;
        let (mut reply, mut hop_result, permit) = loop {
            let reply = self.send_hop(&permit, chosen.op, &request, deadline).await;
            pending.sample.bytes.sent += request.body_bytes().len() as u64;
            if let Ok(Some(reply)) = &reply {
                pending.sample.bytes.received += reply.bytes;
                if reply.preflight {
                    let op = chosen.op as u8;
                    shared.recorder.borrow_mut().record_preflight(
                        op,
                        pending.sample.first_node,
                        issued,
                    );
                }
            }
            let mut hop_result = self.classify_hop(chosen.op, node, &reply);
            if hop_result.outcome != RequestOutcome::NotLeader {
                break (reply, hop_result, Some(permit));
            }
            // The node has responded, so another request can use the permit while this one looks
            // for the next node.
            pending.record_hop_end();
            drop(permit);
            match Box::pin(self.find_next_hop_node(node, hop, &pending.sample, &reply)).await {
                Ok(leader) if shared.clock.now() < deadline => node = leader,
                Ok(_) => {
                    hop_result.outcome = RequestOutcome::Timeout;
                    hop_result.error_message =
                        Some("the leader was not found within the timeout".into());
                    break (reply, hop_result, None);
                }
                Err(reason) => {
                    hop_result.error_message = reason;
                    break (reply, hop_result, None);
                }
            }
            let queued = shared.clock.now();
            let redirect = queued.since(pending.sample.sent);
            let Some(next) = self.acquire_permit(node, true).await else { return };
            permit = next;
            // The plan's timeout applies to the cluster, not to the wait for a permit.
            deadline += shared.clock.now().since(queued);
            pending.record_next_hop(node, redirect);
            hop += 1;
        };
        if let (Some((keys, reserved)), Some(values)) = (&reserved, &values) {
            let response = reply.as_mut().ok().and_then(Option::as_mut);
            self.capture_from_response(
                (keys, reserved, values),
                &mut chosen,
                write,
                response,
                &mut hop_result,
            );
        }
        self.finish_request(&mut pending, &chosen, &reply, &hop_result);
        let response = reply.as_ref().ok().and_then(Option::as_ref);
        shared.record_in_history(
            &pending.sample,
            &chosen,
            history_entry,
            response,
            (hop_result.outcome, hop_result.node),
        );
        self.reusable_request.replace(chosen);
        drop(permit);
    }

    /// Takes the keys and values from the response of a dynamic protocol. If one is missing, the
    /// request has failed.
    fn capture_from_response(
        &self,
        (keys, reserved, values): (&ClientKeys, &ReservedOperation, &RequestValues<'_>),
        chosen: &mut GeneratedRequest,
        write: TimedOperation,
        response: Option<&mut TransportResponse>,
        hop_result: &mut HopResult,
    ) {
        let shared = &*self.shared;
        let operation = &shared.protocol.operations()[chosen.op];
        let ended = (hop_result.outcome, hop_result.node);
        match keys.complete(shared, reserved, (&chosen.key, values), ended, response.as_deref()) {
            Ok(new_keys) if operation.key_source().is_some() => {
                for key in new_keys {
                    shared.history.borrow_mut().record_created_key(
                        operation,
                        (&key, &chosen.value),
                        write,
                        shared.clock.now(),
                    );
                    if !values.has_cell(&key) {
                        chosen.key = key;
                    }
                }
            }
            Ok(_) => {}
            Err(message) => {
                *hop_result = HopResult {
                    outcome: RequestOutcome::WrongAnswer,
                    error_message: Some(message),
                    ..*hop_result
                }
            }
        }
        if let Some(response) = response {
            values.mask_response(response, hop_result.outcome.is_error());
            if ended.0 == RequestOutcome::WrongAnswer {
                hop_result.error_message = Some(protocol_mismatch_message(response));
            }
        }
    }

    /// The next node for a request that a node redirected, or rejected because it is not the
    /// leader.
    ///
    /// # Errors
    /// If there is no next node. Contains the reason, if the node's response does not state it.
    async fn find_next_hop_node(
        &self,
        node: u16,
        hop: u32,
        sample: &RequestSample,
        reply: &Result<Option<TransportResponse>, TransportError>,
    ) -> Result<u16, Option<String>> {
        let shared = &*self.shared;
        let redirected = matches!(reply, Ok(Some(reply)) if reply.redirect);
        let name = shared.node_name(node);
        if hop >= MAX_REDIRECTS {
            return Err(Some(format!(
                "redirected {MAX_REDIRECTS} times, and then again by {name}"
            )));
        }
        if let Some(leader) = self.hinted_leader(node, reply) {
            return Ok(leader);
        }
        if !shared.protocol.supports_leader_discovery() {
            let suffix = ", and its protocol names no leader";
            return Err(redirected.then(|| self.unknown_redirect_message(&name, reply, suffix)));
        }
        match shared.find_leader_after_redirect(node, hop == 0, sample.sent).await {
            Some(leader) if leader != node => Ok(leader),
            Some(_) if redirected => {
                let leads = shared.leader_claims.borrow().get(usize::from(node)).copied().flatten();
                Err(Some(if leads == Some(false) {
                    self.unknown_redirect_message(&name, reply, "")
                } else {
                    format!("{name} redirects, although it reports being the leader")
                }))
            }
            None => Err(shared.record_untrusted_leader_failure(sample.issued).or_else(|| {
                let suffix = ", and no node of the plan reports being the leader";
                redirected.then(|| self.unknown_redirect_message(&name, reply, suffix))
            })),
            Some(_) => Err(None),
        }
    }

    /// Error message for a redirect whose target is not a node of the plan. `suffix` explains why
    /// the target can't be found.
    fn unknown_redirect_message(
        &self,
        node_name: &str,
        reply: &Result<Option<TransportResponse>, TransportError>,
        suffix: &str,
    ) -> String {
        let Ok(Some(TransportResponse { leader: Some(to), .. })) = reply else {
            return format!(
                "{node_name} redirects to a location that this browser can't see{suffix}"
            );
        };
        let base = BaseUrl::parse(to);
        if base.is_ok_and(|base| self.shared.trust.borrow().is_allowed(&base)) {
            return format!("{node_name} redirects to {to}{suffix}");
        }
        format!(
            "{node_name} redirects to {to}, which the plan does not name: add the node, or trust its \
             origin (--trust)"
        )
    }

    /// The leader that a node names in its rejection.
    fn hinted_leader(
        &self,
        node: u16,
        reply: &Result<Option<TransportResponse>, TransportError>,
    ) -> Option<u16> {
        let Ok(Some(reply)) = reply else { return None };
        let shared = &*self.shared;
        let named = reply.leader.clone().or_else(|| reply.leader_hint.clone());
        let hint = named.or_else(|| shared.protocol.extract_leader_hint(reply.text.as_deref()))?;
        shared.leader_node_from_url(&hint, node).filter(|leader| *leader != node)
    }

    /// Waits for a connection permit for the client's address at a node. `is_next_hop` is set for
    /// every hop after a request's first. `None` if no new requests may be issued.
    async fn acquire_permit(&self, node: u16, is_next_hop: bool) -> Option<ConnectionPermit> {
        let address = self.address_for_node(node)?;
        let slots = &self.shared.permits;
        let acquire =
            if is_next_hop { slots.acquire_for_next_hop(address) } else { slots.acquire(address) };
        // Without a wait, there is nothing to record.
        let wait_guard = (!acquire.is_granted()).then(|| WaitingClientGuard::new(&self.shared));
        let permit = acquire.await;
        drop(wait_guard);
        permit
    }

    fn address_for_node(&self, node: u16) -> Option<usize> {
        let mut addresses = self.addresses.borrow_mut();
        let index = usize::from(node);
        if addresses.len() <= index {
            addresses.resize(index + 1, None);
        }
        if addresses[index].is_none() {
            addresses[index] = self.shared.topology.borrow_mut().assign_next_address(node);
        }
        addresses[index]
    }

    /// Sends a request, and waits for the response until the deadline. `Ok(None)` is a timeout.
    async fn send_hop(
        &self,
        permit: &ConnectionPermit,
        op: usize,
        request: &ProtocolRequest<'_>,
        deadline: Micros,
    ) -> Result<Option<TransportResponse>, TransportError> {
        let shared = &*self.shared;
        let base = shared.topology.borrow().addresses[permit.address_index()].base.clone();
        let reads_value = shared.needs_response_value(op);
        let wants_text = |status| reads_value || shared.protocol.needs_body_text(op, status);
        let call = TransportRequest {
            address: permit.address_index(),
            base: &base,
            request,
            wants_text: &wants_text,
            follow_redirects: false,
        };
        match select(pin!(shared.send(&call)), pin!(shared.clock.sleep_until(deadline))).await {
            Either::Left((reply, _)) => reply.map(Some),
            Either::Right(_) => Ok(None),
        }
    }

    /// Determines the outcome of a hop.
    fn classify_hop(
        &self,
        op: usize,
        node: u16,
        reply: &Result<Option<TransportResponse>, TransportError>,
    ) -> HopResult {
        let outcome = match reply {
            Ok(Some(reply)) => reply.outcome(&self.shared.protocol, op),
            Ok(None) => RequestOutcome::Timeout,
            Err(reason) if self.shared.transport.is_local_resource_error(reason) => {
                RequestOutcome::Aborted
            }
            Err(_) => RequestOutcome::Network,
        };
        let reason = match reply {
            Ok(Some(reply)) if outcome == RequestOutcome::WrongAnswer => {
                Some(protocol_mismatch_message(reply))
            }
            _ => None,
        };
        HopResult { outcome, node, error_message: reason }
    }

    /// Records the outcome of a request, and updates the client's leader and back-off.
    fn finish_request(
        &self,
        pending: &mut PendingRequest<T, C>,
        chosen: &GeneratedRequest,
        reply: &Result<Option<TransportResponse>, TransportError>,
        hop_result: &HopResult,
    ) {
        let shared = &*self.shared;
        let outcome = hop_result.outcome;
        let response = reply.as_ref().ok().and_then(Option::as_ref);
        pending.sample.responding_node = response.map(|_| hop_result.node);
        let now = shared.clock.now();
        if response.is_some() {
            let latency = now.since(pending.sample.issued);
            shared.leadership.borrow_mut().record_response(hop_result.node, latency, now);
            shared.topology.borrow_mut().mark_responded(hop_result.node);
        } else if matches!(outcome, RequestOutcome::Network | RequestOutcome::Timeout) {
            shared.topology.borrow_mut().mark_no_response(hop_result.node);
            shared.has_connection_failed.set(true);
            shared.record_node_downtime(hop_result.node, pending.sample.sent);
        }
        pending.record_outcome(
            outcome,
            response.map_or(TimingAvailability::Absent, |reply| reply.network_timing),
            now,
        );
        let is_write = shared.protocol.operations()[chosen.op].kind != OperationKind::Read;
        shared.observe_request_end(is_write, &pending.sample);
        if pending.sample.issued >= shared.windows.get().measured_from {
            let slowest = &mut shared.recorder.borrow_mut().slowest;
            if slowest.should_retain(&pending.sample) {
                let id = response.and_then(|reply| reply.id.as_deref());
                slowest.add(pending.sample, &chosen.key, id);
            }
        }
        if outcome.is_error() {
            let status = response.map_or(0, |reply| reply.status);
            let message =
                hop_result.error_message.clone().unwrap_or_else(|| failure_message(reply));
            let key = ErrorGroupKey {
                outcome,
                op: chosen.op as u8,
                node: pending.sample.first_node,
                text: replace_item_key_with_placeholder(message, &chosen.key),
            };
            shared.record_error(key, self.number, status, pending.sample.issued);
            if status == 401 {
                shared.session.token.record_unauthorized(pending.sample.sent, shared.clock.now());
            }
        }
        if shared.plan.cleanup {
            let (operations, mut created) =
                (shared.protocol.operations(), shared.session.created.borrow_mut());
            created.record_write_end(chosen.op, &operations[chosen.op], &chosen.key, outcome);
            if outcome == RequestOutcome::Ok
                && matches!(operations[chosen.op].key, KeySelection::Forget(_))
            {
                created.record_deleted(operations, chosen.op, &chosen.key);
            }
        }
        if outcome == RequestOutcome::Aborted {
            shared.record_local_resource_error(failure_message(reply), pending.sample.issued);
        }
        if outcome == RequestOutcome::Ok {
            let operations = shared.protocol.operations();
            if operations[chosen.op].kind != OperationKind::Read {
                let sample = &pending.sample;
                let latency = sample.done.since(sample.issued);
                shared.leadership.borrow_mut().record_write_acknowledged(sample.done, latency);
            }
            let version = shared
                .protocol
                .extract_version(chosen.op, response.and_then(|reply| reply.text.as_deref()));
            if chosen.is_shared_blob
                && let Some(version) = &version
            {
                shared
                    .session
                    .blob_versions
                    .borrow_mut()
                    .insert(chosen.key.clone(), version.clone());
            }
            self.generator.borrow_mut().remember_key_after_success(operations, chosen, version);
            if let Some(seq) = chosen.event {
                shared.ledger.borrow_mut().record_acknowledged(
                    self.number,
                    seq,
                    pending.sample.issued,
                );
            }
        }
        if outcome == RequestOutcome::Conflict {
            self.generator
                .borrow_mut()
                .forget_version_after_conflict(shared.protocol.operations(), chosen);
        }
        if let Ok(Some(TransportResponse { retry_after: Some(pause), .. })) = reply {
            self.not_before
                .set((now + (*pause).min(MAX_RETRY_AFTER), ClientPauseReason::RetryAfter));
        }
        self.back_off_after_failure(hop_result.node, outcome);
        // The remembered leader may have changed. The next redirected request asks for it again.
        if pending.sample.redirected
            && matches!(
                outcome,
                RequestOutcome::Unavailable | RequestOutcome::Network | RequestOutcome::Timeout
            )
        {
            shared.leader_cache.invalidate_if_leader_is(hop_result.node);
        }
        // A node that accepts writes is as good as the leader. If no node has ever reported that it
        // is the leader, so is any node that responds.
        let writes = |o: &Operation| o.kind != OperationKind::Read;
        let writes = shared.protocol.operations().get(chosen.op).is_some_and(writes);
        if outcome.is_success() && (writes || !shared.leader_cache.leader_ever_reported.get()) {
            self.leader_lost_at.set(None);
        }
        if shared.plan.disable_leader_stickiness || !shared.protocol.supports_leader_discovery() {
            return;
        }
        match outcome {
            RequestOutcome::NotLeader | RequestOutcome::Unavailable | RequestOutcome::Network | RequestOutcome::Timeout
                // Many requests can fail at the same node. A client that has switched to another
                // node in the meantime stays there.
                if self.target_node() == hop_result.node => {
                    self.sticky_node.set(None);
                    self.leader_lost_at.set(Some(shared.clock.now()));
                }
            _ if pending.sample.redirected && response.is_some() && hop_result.node != self.target_node() => {
                self.sticky_node.set(Some(hop_result.node));
            }
            _ => {}
        }
    }

    /// After a failure, a leader-sticky client looks for the leader before it continues.
    async fn rediscover_leader(&self, leader_lost_at: Micros) {
        let shared = &*self.shared;
        if let Some(leader) = shared.find_leader(leader_lost_at).await {
            self.sticky_node.set(Some(leader));
            self.leader_lost_at.set(None);
        } else {
            self.leader_lost_at.set(Some(shared.clock.now()));
            shared.clock.sleep_until(shared.clock.now() + NO_LEADER_PAUSE).await;
        }
    }
}
