//! One simulated client. In a loop it chooses an operation or a flow, and for each request waits
//! for a connection permit, sends it, records the result, and waits for its think time.

mod routing;

use std::cell::{Cell, RefCell};
use std::rc::Rc;

use fwit_plan::plan::{LoadModel, Plan};
use fwit_plan::protocol::OperationKind;
use fwit_quantities::sample::{RequestOutcome, RequestSample};
use fwit_quantities::units::Micros;
use fwit_stats::random::RandomStream;

use self::routing::LeaderLoss;
use super::completed_request::CompletedRequest;
use super::guards::ActiveClientGuard;
use super::pending_request::PendingRequest;
use super::request_generator::{GeneratedRequest, RequestGenerator};
use crate::cluster::failover::{AbandonedNodes, ClientPauseReason, ClientPauseTracker};
use crate::consistency::linearizability::TimedOperation;
use crate::environment::{Clock, TimingAvailability, Transport};
use crate::request::exchange::{Exchange, Hop, OperationRequest};
use crate::run_state::SharedRunState;
use crate::run_windows::RunWindows;
use crate::workload::client_keys::{ClientKeys, ReservedOperation};
use crate::workload::pass::step_outcome;
use crate::workload::pass_state::Pass;
use crate::workload::request_values::SharedPoolItem;

/// How a request has ended, for its pass.
#[derive(Clone, Copy, Debug)]
pub(super) struct RequestEnd {
    pub outcome: RequestOutcome,
    pub response_time: Micros,
    pub node: u16,
}

/// The plan's seed determines it.
pub(crate) fn home_node(plan: &Plan, client: u32) -> u16 {
    let nodes = plan.cluster.nodes.len() as u32;
    RandomStream::new(plan.seed, "home", client.into()).uniform_below(nodes.max(1)) as u16
}

#[derive(Debug)]
pub struct VirtualClient<T, C> {
    pub(super) shared: Rc<SharedRunState<T, C>>,
    pub number: u32,
    /// The node that it chose at random when it was created. It never changes.
    pub home: u16,
    /// The leader that the client sticks to. If the protocol has no leader, the node that it uses
    /// instead of its home node.
    pub sticky_node: Cell<Option<u16>>,
    /// Set if its leader or home node has failed, and no leader has been found since.
    leader_loss: Cell<Option<LeaderLoss>>,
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
    pub(super) keys: Option<Box<ClientKeys>>,
    /// The previous request's parameters, kept to reuse their string buffers.
    reusable_request: RefCell<GeneratedRequest>,
    /// The address that it uses at each node.
    addresses: RefCell<Vec<Option<usize>>>,
}

impl<T: Transport, C: Clock> VirtualClient<T, C> {
    pub fn new(shared: Rc<SharedRunState<T, C>>, number: u32) -> VirtualClient<T, C> {
        VirtualClient {
            number,
            home: home_node(&shared.plan, number),
            sticky_node: Cell::new(None),
            leader_loss: Cell::new(None),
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
                    .with_session_id(&shared.session.id)
                    .with_owners(shared.key_owners()),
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
        shared.workload.parking.wait_until_active(self.number).await;
        let mut active_guard = ActiveClientGuard::new(shared);
        let round_trip = shared.routing.max_rtt.get().min(shared.plan.load.warmup);
        let initial_delay = self.generator.borrow_mut().initial_delay(round_trip);
        shared.clock.sleep_until(shared.clock.now() + initial_delay).await;
        let mut due = shared.clock.now();
        let identity = shared.identities.of_client(self.number);
        loop {
            if shared.login().is_some() {
                Box::pin(shared.auth_for(identity).wait_for_token()).await;
                due = shared.clock.now();
            }
            if !shared.workload.request_limit.allows_more() {
                return;
            }
            shared.workload.request_limit.record_begin();
            // `due` is the latest reading of the clock.
            let own_think_time = self.execute_pass(due, due).await;
            if shared.routing.permits.is_closed_to_new_requests() {
                return;
            }
            let mut think_start = shared.clock.now();
            if !shared.workload.parking.is_active(self.number) {
                drop(active_guard);
                shared.workload.parking.wait_until_active(self.number).await;
                active_guard = ActiveClientGuard::new(shared);
                think_start = shared.clock.now();
            }
            let next = self.end_of_pause(think_start, own_think_time);
            // Without a pause, one reading of the clock is enough.
            due = think_start;
            if next > think_start {
                shared.clock.sleep_until(next).await;
                due = shared.clock.now();
            }
        }
    }

    /// When the next request may follow one that has ended at `now`. `think` replaces the plan's
    /// think time.
    pub(super) fn end_of_pause(&self, now: Micros, think: Option<Micros>) -> Micros {
        let next = now + think.unwrap_or_else(|| self.generator.borrow_mut().next_think_time());
        let (until, cause) = self.not_before.get();
        // A fixed rate does not back off.
        if until <= next || matches!(self.shared.plan.load.model, LoadModel::Open { .. }) {
            return next;
        }
        let RunWindows { measured_from: from, measured_to: to, .. } =
            self.shared.recording.windows.get();
        self.pauses.record_pause(next, until, cause, (from, to));
        until
    }

    /// Sends the next operation or flow, whose first request is due at `due`. Returns the think
    /// time of a flow's last step, if that has its own.
    pub async fn execute_pass(&self, due: Micros, now: Micros) -> Option<Micros> {
        let shared = &*self.shared;
        let deferred = self.keys.as_ref().and_then(|keys| keys.take_deferred());
        let picked = deferred.unwrap_or_else(|| self.generator.borrow_mut().pick_operation());
        if let Some(flow) = picked.checked_sub(shared.protocol.operations().len()) {
            return Box::pin(self.execute_flow(flow, due, now)).await;
        }
        let reserved = match &self.keys {
            Some(keys) => keys.reserve(shared, picked),
            None => ReservedOperation::new(picked, None),
        };
        self.execute_request(&reserved, None, due, now).await;
        None
    }

    /// Sends one request that is due at `due`. `None` if the load has ended before it did.
    pub(super) async fn execute_request(
        &self,
        reserved: &ReservedOperation,
        pass: Option<&Pass>,
        due: Micros,
        now: Micros,
    ) -> Option<RequestEnd> {
        let shared = &*self.shared;
        let identity = shared.identities.of_client(self.number);
        self.update_sticky_node();
        let operations = shared.protocol.operations();
        let op = reserved.op;
        shared.recording.recorder.borrow_mut().record_request_arrival(due, now);
        let mut pending = PendingRequest::new(
            shared,
            &self.addresses,
            (self.number, op as u8),
            self.target_node(),
            due,
        );
        if let Some(loss) = self.leader_loss.get() {
            // Rare paths are boxed, so that their state is not copied for every request.
            pending.sample.redirect = Box::pin(self.rediscover_leader(loss)).await;
        }
        let node = self.target_node();
        pending.sample.first_node = node;
        let permit = pending.acquire_permit(node, false).await?;

        if shared.login().is_some() {
            Box::pin(shared.auth_for(identity).wait_for_token()).await;
        }
        let mut chosen = self.generate_request(op);
        let values = self.keys.as_ref().map(|keys| {
            Box::new(keys.prepare(shared, identity, reserved, &mut chosen).in_pass(pass))
        });
        let mut request =
            OperationRequest::new(&operations[op], identity, &chosen.as_operation_args(), values);
        request.needs_text = shared.needs_response_value(op);

        pending.record_issued();
        let issued = pending.sample.issued;
        if request.operation.kind != OperationKind::Read {
            self.record_write_attempt(&pending.sample);
        }
        let write =
            TimedOperation::new(true, op as u8, pending.sample.first_node, self.number, issued);
        let history_entry = shared.record_operation_start(&chosen, &request, write);
        // Subscribers listen to the first identity.
        if let Some(seq) = chosen.event.filter(|_| identity.index() == 0) {
            shared.recording.ledger.borrow_mut().record_published(self.number, seq);
        }

        let hop = Hop { node, permit, sent: issued };
        let mut exchange = shared.exchange(&request, hop, &mut pending).await?;
        let items = shared.record_operation_end(&chosen, &request, write, &mut exchange);
        match (pass, &self.keys) {
            (Some(pass), _) => pass.complete_step(shared, op, &request, &mut exchange, &items),
            (None, Some(keys)) => keys.complete(shared, reserved, &mut exchange, &items),
            (None, None) => {}
        }
        self.finish_request(&mut pending, &chosen, &request, &exchange, items.last());
        shared.record_in_history(&pending.sample, &chosen, history_entry, &exchange);

        let outcome = step_outcome(&request, &exchange);
        if let (Some(keys), Some(item)) = (&self.keys, items.first())
            && shared.must_repeat_create(op, item)
        {
            let repeated =
                Box::pin(shared.repeat_create(&mut chosen, request, item, exchange.node)).await;
            match pass {
                Some(pass) => pass.add_additional_items(op, repeated),
                None => keys.adopt_items(repeated, shared.plan.keys.known),
            }
        }
        self.reusable_request.replace(chosen);
        Some(RequestEnd {
            outcome,
            response_time: pending.sample.response_time(),
            node: exchange.node,
        })
    }

    /// Chooses the key, the value and the version. Reuses the buffers of the previous request.
    fn generate_request(&self, op: usize) -> GeneratedRequest {
        let shared = &*self.shared;
        let mut chosen = self.reusable_request.take();
        chosen.op = op;
        self.generator.borrow_mut().fill_key_and_value(
            shared.protocol.operations(),
            &shared.workload.topic,
            || shared.clock.now(),
            &mut chosen,
        );
        if chosen.is_shared_blob
            && let Some(version) = shared.session.blob_versions.borrow().get(&chosen.key)
        {
            chosen.version.clone_from(version);
        }
        chosen
    }

    fn record_write_attempt(&self, sample: &RequestSample) {
        let shared = &*self.shared;
        shared.observe_write_attempt(sample.due);
        if sample.issued >= shared.recording.windows.get().measured_from {
            shared.recording.leadership.borrow_mut().record_write_issued(sample.first_node);
        }
    }

    /// Records the outcome of a request, and updates the client's keys, leader and back-off.
    fn finish_request(
        &self,
        pending: &mut PendingRequest<T, C>,
        chosen: &GeneratedRequest,
        request: &OperationRequest<'_>,
        exchange: &Exchange,
        new_item: Option<&SharedPoolItem>,
    ) {
        let shared = &*self.shared;
        let response = exchange.reply();
        pending.sample.responding_node = response.map(|_| exchange.node);
        let now = shared.clock.now();
        if response.is_some() {
            let latency = now.since(pending.sample.issued);
            shared.recording.leadership.borrow_mut().record_response(exchange.node, latency, now);
            shared.routing.topology.borrow_mut().mark_responded(exchange.node);
        } else if matches!(exchange.outcome, RequestOutcome::Network | RequestOutcome::Timeout) {
            shared.routing.topology.borrow_mut().mark_no_response(exchange.node);
            shared.routing.has_connection_failed.set(true);
            shared.record_node_downtime(exchange.node, pending.sample.sent);
        }
        // The refusal of a revoked client is neither a success nor an error.
        let outcome =
            if exchange.is_expected_refusal { RequestOutcome::Aborted } else { exchange.outcome };
        pending.sample.is_expected_refusal = exchange.is_expected_refusal;
        pending.record_outcome(
            outcome,
            response.map_or(TimingAvailability::Absent, |reply| reply.network_timing),
            now,
        );
        let sample = &pending.sample;
        shared.observe_request_end(request.operation.kind != OperationKind::Read, sample);
        CompletedRequest { shared, sample, key: &chosen.key, request, exchange, new_item }.record();
        self.update_keys_and_events(sample, chosen, exchange);
        self.update_routing(sample, request.operation, exchange);
    }

    fn update_keys_and_events(
        &self,
        sample: &RequestSample,
        chosen: &GeneratedRequest,
        exchange: &Exchange,
    ) {
        let shared = &*self.shared;
        let operations = shared.protocol.operations();
        if exchange.outcome == RequestOutcome::Conflict {
            self.generator.borrow_mut().forget_version_after_conflict(operations, chosen);
        }
        if exchange.outcome != RequestOutcome::Ok {
            return;
        }

        if operations[chosen.op].kind != OperationKind::Read {
            let latency = sample.done.since(sample.issued);
            shared
                .recording
                .leadership
                .borrow_mut()
                .record_write_acknowledged(sample.done, latency);
        }
        let version = shared.protocol.extract_version(chosen.op, exchange.success_text());
        if chosen.is_shared_blob
            && let Some(version) = &version
        {
            shared.session.blob_versions.borrow_mut().insert(chosen.key.clone(), version.clone());
        }
        self.generator.borrow_mut().remember_key_after_success(operations, chosen, version);
        if let Some(seq) = chosen.event {
            let mut ledger = shared.recording.ledger.borrow_mut();
            ledger.record_acknowledged(self.number, seq, sample.issued);
        }
    }
}
