//! One simulated client. Each of its passes is an operation or a flow of the mix.

mod passes;

use std::cell::{Cell, Ref, RefCell};
use std::rc::Rc;

use fwit_plan::plan::Population;
use fwit_plan::protocol::{DynamicValues as _, OperationKind, ThinkTime};
use fwit_quantities::sample::{RequestOutcome, RequestSample};
use fwit_quantities::units::Micros;
use fwit_stats::random::RandomStream;

use super::backoff::{ClientPauseReason, ClientPauseTracker, backoff_duration};
use super::pending_request::{ActiveClientGuard, CompletedRequest, PendingRequest};
use super::permits::PermitGroup;
use super::request_generator::{GeneratedRequest, RequestGenerator};
use super::route::{ClusterView, HopEnd, LeaderLoss, Route};
use crate::cluster::leader_search::LeaderSearch;
use crate::consistency::history_recording::HistoryRecorder;
use crate::consistency::linearizability::TimedOperation;
use crate::environment::{Clock, TimingAvailability, Transport};
use crate::events::placement::SubscriberPlacement;
use crate::recorder::StepPlace;
use crate::records::SharedPoolItem;
use crate::request::captured_url::UrlTarget;
use crate::request::exchange::{Exchange, Hop, OperationRequest};
use crate::run_state::SharedRunState;
use crate::run_state::observer::RunObserver;
use crate::workload::client_keys::{ClientKeys, ReservedOperation};
use crate::workload::pass_cursor::{Readiness, TryEnd};
use crate::workload::request_values::Pass;
use crate::workload::tracking::WriteTracker;
use crate::workload::upsert_check::UpsertCheck;

/// Longest pause that a node's `Retry-After` can cause.
const MAX_RETRY_AFTER: Micros = Micros(60_000_000);
/// Pause after a search that found no leader, because an election is probably in progress.
const NO_LEADER_PAUSE: Micros = Micros(250_000);

/// The fractional parts of its multiples are spread evenly, for any number of clients.
const GOLDEN_RATIO: f64 = 1.618_033_988_749_895;

/// With its index in the protocol.
#[derive(Clone, Copy, Debug)]
pub(crate) enum MixEntry {
    Operation(usize),
    Flow(usize),
}

/// The time before which a client sends no request.
#[derive(Clone, Copy, Debug, Default)]
struct NotBefore {
    until: Micros,
    cause: ClientPauseReason,
}

#[derive(Debug)]
pub struct VirtualClient<T, C> {
    shared: Rc<SharedRunState<T, C>>,
    pub number: u32,
    pub population: Population,
    permit_group: PermitGroup,
    route: RefCell<Route>,
    not_before: Cell<NotBefore>,
    /// Time spent waiting for `not_before`.
    pub pauses: ClientPauseTracker,
    /// Failed connections since the last response.
    consecutive_failures: Cell<u32>,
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

impl<T, C> VirtualClient<T, C> {
    pub(crate) fn fresh_key_count(&self) -> u32 {
        self.generator.borrow().fresh_key_count()
    }

    pub fn route(&self) -> Ref<'_, Route> {
        self.route.borrow()
    }
}

impl<T: Transport, C: Clock> VirtualClient<T, C> {
    pub(crate) fn new(shared: Rc<SharedRunState<T, C>>, number: u32) -> VirtualClient<T, C> {
        let population = shared.plan.population_of(number);
        VirtualClient {
            number,
            permit_group: PermitGroup::of(&population),
            population,
            route: RefCell::new(Route::new(
                &shared.plan,
                number,
                shared.routing.homes.node_of(number),
            )),
            not_before: Cell::default(),
            pauses: ClientPauseTracker::default(),
            consecutive_failures: Cell::default(),
            backoff_rng: RefCell::new(RandomStream::new(
                shared.plan.seed,
                "pause",
                u64::from(number),
            )),
            generator: RefCell::new(shared.request_generator(number)),
            keys: shared
                .protocol
                .is_dynamic()
                .then(|| Box::new(ClientKeys::new(shared.workload.seeds.load_seed, number))),
            reusable_request: RefCell::default(),
            addresses: RefCell::new(Vec::new()),
            shared,
        }
    }

    pub(crate) fn pick_from_mix(&self) -> MixEntry {
        let deferred = self.keys.as_ref().and_then(|keys| keys.take_deferred());
        let picked = deferred.unwrap_or_else(|| self.generator.borrow_mut().pick_operation());
        picked
            .checked_sub(self.shared.protocol.operations().len())
            .map_or(MixEntry::Operation(picked), MixEntry::Flow)
    }

    /// Sends an operation or a flow, whose first request is due at `due`. Returns the think time of the
    /// last step, if that has its own.
    pub(crate) async fn execute_pass(
        &self,
        picked: MixEntry,
        due: Micros,
        now: Micros,
    ) -> Option<ThinkTime> {
        let shared = &*self.shared;
        let picked = match picked {
            MixEntry::Flow(flow) => {
                return Box::pin(self.execute_flow(flow, due, Micros::ZERO)).await;
            }
            MixEntry::Operation(op) => op,
        };
        let reserved = match &self.keys {
            Some(keys) => keys.reserve(shared, picked),
            None => ReservedOperation::without_item(picked),
        };
        let step = shared.protocol.step_of(reserved.op);
        let pass = self.keys.as_deref().zip(step).and_then(|(keys, step)| {
            Pass::for_lone_step(shared, step, keys, shared.identities.node_of(self.number))
        });
        self.execute_request(&reserved, pass.as_deref(), None, due, now).await;
        step?.think
    }

    /// Runs the closed loop of requests and think times, until the connection pool is closed or the
    /// future is dropped.
    pub(crate) async fn run_closed_loop(&self) {
        let shared = &*self.shared;
        shared.workload.parking.wait_until_active(self.number).await;
        let mut active_guard = ActiveClientGuard::new(shared);
        shared.clock.sleep_until(shared.clock.now() + self.initial_delay()).await;
        let mut due = shared.clock.now();
        let identity = shared.identities.node_of(self.number);
        loop {
            if shared.login().is_some() {
                Box::pin(shared.auth_for(identity).wait_for_token()).await;
                due = shared.clock.now();
            }
            // The end may have cut off the last pass, and that one is finished first.
            let is_over = due >= shared.recording.windows.get().measured_to;
            if is_over || !shared.workload.limit.allows_pass() {
                return;
            }
            shared.workload.limit.begin_pass();
            // `due` is the latest reading of the clock.
            let own_think_time = self.execute_pass(self.pick_from_mix(), due, due).await;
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

    /// Clients with the same pauses would otherwise arrive in waves.
    fn initial_delay(&self) -> Micros {
        let shared = &*self.shared;
        let rest_of_warmup = shared.recording.windows.get().measured_from.since(shared.clock.now());
        let spread = shared.plan.longest_pauses_of_pass(&self.population).min(rest_of_warmup);
        if spread > Micros::ZERO {
            let share = (f64::from(shared.session.inputs.client_in_whole_run(self.number))
                * GOLDEN_RATIO)
                .fract();
            return Micros::from_secs(share * spread.as_secs());
        }
        let round_trip = shared.routing.status_responses.max_rtt().min(shared.plan.load.warmup);
        self.generator.borrow_mut().initial_delay(round_trip)
    }

    fn record_published_event(&self, chosen: &GeneratedRequest) {
        let shared = &*self.shared;
        // Subscribers listen to the first identity.
        let has_subscribers = || shared.identities.node_of(self.number).index() == 0;
        if let Some(seq) = chosen.event.filter(|_| has_subscribers()) {
            shared.recording.ledger.borrow_mut().record_published(self.number, seq);
        }
    }

    /// Sends one request that is due at `due`. `None` if the load has ended before it did.
    async fn execute_request(
        &self,
        reserved: &ReservedOperation,
        pass: Option<&Pass>,
        step: Option<StepPlace>,
        due: Micros,
        now: Micros,
    ) -> Option<TryEnd> {
        let shared = &*self.shared;
        let identity = shared.identities.node_of(self.number);
        let cluster = self.cluster_view();
        let loss = self.route.borrow_mut().before_request(cluster);
        let operations = shared.protocol.operations();
        let op = reserved.op;
        let is_read = operations[op].kind == OperationKind::Read;
        let url_node =
            operations[op].url_name().and_then(|name| self.node_of_url(name, reserved, pass));
        let chosen_node =
            url_node.or_else(|| self.route.borrow_mut().choose_node(!is_read, cluster, now));
        shared.recording.recorder.borrow_mut().record_request_arrival(due, now);
        let mut pending = PendingRequest::new(
            shared,
            &self.addresses,
            self.permit_group,
            self.number,
            op as u8,
            self.route().target(),
            due,
        );
        pending.step = step;
        pending.sample.earlier_tries = step.map_or(Micros::ZERO, |step| step.earlier_tries);
        if let (Some(loss), None) = (loss, chosen_node) {
            // Rare paths are boxed, so that their state is not copied for every request.
            pending.sample.redirect = Box::pin(self.rediscover_leader(loss)).await;
        }
        let node = chosen_node.unwrap_or_else(|| self.route().target());
        let _in_flight =
            self.route().seeks_least_busy().then(|| cluster.node_loads.count_request(node));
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
        request.needs_text = HistoryRecorder::new(shared).needs_response_value(op);
        request.retry_until = step.and_then(|step| step.retry_until);

        pending.record_issued();
        let issued = pending.sample.issued;
        if !is_read && !request.leaves_cluster() {
            self.record_write_attempt(&pending.sample);
        } else if !request.has_fixed_server() {
            self.record_routed_read(&pending.sample);
        }
        let write = TimedOperation::write(op as u8, pending.sample.first_node, self.number, issued);
        let history_entry =
            WriteTracker::new(shared).record_operation_start(&chosen, &request, write);
        self.record_published_event(&chosen);

        let hop = Hop { node, permit, sent: issued };
        let mut exchange = shared.exchange(&request, hop, &mut pending).await?;
        let items =
            WriteTracker::new(shared).record_operation_end(&chosen, &request, write, &mut exchange);
        match (pass, &self.keys) {
            (Some(pass), _) => pass.complete_step(shared, op, &request, &mut exchange, &items),
            (None, Some(keys)) => keys.complete(shared, reserved, &mut exchange, &items),
            (None, None) => {}
        }
        self.finish_request(&mut pending, &chosen, &request, &exchange, items.last());
        HistoryRecorder::new(shared).record_in_history(
            &pending.sample,
            &chosen,
            history_entry,
            &exchange,
        );

        if let (Some(keys), Some(item)) = (&self.keys, items.first())
            && UpsertCheck::new(shared).must_repeat_create(op, item)
        {
            let upserts = Box::new(UpsertCheck::new(shared));
            let repeated =
                Box::pin(upserts.repeat_create(&mut chosen, request, item, exchange.node)).await;
            match pass {
                Some(pass) => pass.add_additional_items(op, repeated),
                None => keys.adopt_items(repeated, shared.plan.keys.known),
            }
        }
        self.reusable_request.replace(chosen);
        let RequestSample { outcome, done, .. } = pending.sample;
        Some(TryEnd { outcome, ..exchange.to_try_end(due, done) })
    }

    /// The node that the URL with this name leads to. The request needs a connection there.
    fn node_of_url(
        &self,
        name: &str,
        reserved: &ReservedOperation,
        pass: Option<&Pass>,
    ) -> Option<u16> {
        let shared = &*self.shared;
        let identity = shared.identities.node_of(self.number);
        let values = self.keys.as_ref()?.values(shared, identity, reserved.item()).in_pass(pass);
        let (target, _) = UrlTarget::resolve(&values.named_value(name)?.text, &shared.plan.cluster);
        target.node()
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
            && let Some(version) = shared.session.preloaded.blob_version(&chosen.key)
        {
            chosen.version.clone_from(&version);
        }
        chosen
    }

    fn record_routed_read(&self, sample: &RequestSample) {
        let shared = &*self.shared;
        let routing = &shared.plan.routing;
        if routing.names_reads() && shared.recording.is_measured(sample.issued) {
            let is_missed =
                self.route().misses(routing.reads(), sample.first_node, self.cluster_view());
            let reads = &mut shared.recording.recorder.borrow_mut().traffic.routed_reads;
            reads.count += 1;
            reads.missed += u64::from(is_missed);
        }
    }

    fn record_write_attempt(&self, sample: &RequestSample) {
        let shared = &*self.shared;
        RunObserver::new(shared).observe_write_attempt(sample.due);
        if shared.recording.is_measured(sample.issued) {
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
        let is_at_node = !request.leaves_cluster();
        if is_at_node && response.is_some() {
            let latency = now.since(pending.sample.issued);
            shared.recording.responsiveness.borrow_mut().record_response(
                exchange.node,
                latency,
                now,
            );
            shared.routing.topology.borrow_mut().mark_responded(exchange.node);
        } else if is_at_node
            && matches!(exchange.outcome, RequestOutcome::Network | RequestOutcome::Timeout)
        {
            shared.routing.topology.borrow_mut().mark_no_response(exchange.node);
            shared.recording.history.borrow_mut().record_failed_connection();
            SubscriberPlacement::new(shared)
                .record_node_downtime(exchange.node, pending.sample.sent);
        }
        let outcome = exchange.counted_outcome(pending.step.is_some());
        pending.sample.is_expected_refusal = exchange.is_expected_refusal;
        let timing = response.map_or(TimingAvailability::Absent, |reply| reply.network_timing);
        if exchange.readiness == Readiness::NotYet {
            pending.record_poll(timing, now);
        } else {
            pending.record_outcome(outcome, timing, now);
        }
        let sample = &pending.sample;
        RunObserver::new(shared).observe_request_end(
            is_at_node && request.operation.kind != OperationKind::Read,
            sample,
        );
        let draw = pending.sampling.map(|(draw, _)| draw);
        CompletedRequest { shared, sample, key: &chosen.key, request, exchange, new_item, draw }
            .record();
        self.update_keys_and_events(sample.issued, chosen, exchange);
        self.update_routing(sample, request, exchange);
    }

    fn update_keys_and_events(
        &self,
        issued: Micros,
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

        let version = shared.protocol.extract_version(chosen.op, exchange.unmasked_success_text());
        if chosen.is_shared_blob
            && let Some(version) = &version
        {
            shared.session.preloaded.record_blob_version(chosen.key.clone(), version.clone());
        }
        self.generator.borrow_mut().remember_key_after_success(operations, chosen, version);
        if let Some(seq) = chosen.event {
            let mut ledger = shared.recording.ledger.borrow_mut();
            ledger.record_acknowledged(self.number, seq, issued);
        }
    }

    /// Backs off after a failed connection. Also backs off when this machine has run out of a
    /// resource, to leave it to other clients.
    fn back_off_after_failure(&self, exchange: &Exchange) {
        let shared = &*self.shared;
        let outcome = exchange.outcome;
        // With a response, only its body was too long.
        let is_local_failure = outcome == RequestOutcome::Aborted && exchange.reply().is_none();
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
            let cause = match self.consecutive_failures.get() {
                _ if is_local_failure => ClientPauseReason::LocalFailure,
                1 => ClientPauseReason::FirstFailure,
                _ => ClientPauseReason::RepeatedFailure,
            };
            self.not_before.set(NotBefore { until: now + pause, cause });
        }
    }

    /// When the next request may follow one that has ended at `now`. `think` replaces the plan's
    /// think time.
    fn end_of_pause(&self, now: Micros, think: Option<ThinkTime>) -> Micros {
        let next = now + self.generator.borrow_mut().next_think_time(think);
        let NotBefore { until, cause } = self.not_before.get();
        // A fixed rate does not back off.
        if until <= next || self.population.model.is_open() {
            return next;
        }
        let window = self.shared.recording.windows.get().measured();
        self.pauses.record_pause(next, until, cause, window);
        until
    }

    fn cluster_view(&self) -> ClusterView<'_> {
        let routing = &self.shared.routing;
        ClusterView {
            leader: self.shared.recording.leadership.borrow().current_leader(),
            was_leader_ever_reported: routing.node_reports.was_leader_ever_reported(),
            is_leader_hidden: routing.node_reports.is_leader_hidden(),
            unreachable_nodes: &routing.unreachable_nodes,
            node_health: &routing.node_health,
            node_loads: &routing.node_loads,
        }
    }

    /// Updates the client's back-off, and the node that it sticks to.
    fn update_routing(
        &self,
        sample: &RequestSample,
        request: &OperationRequest<'_>,
        exchange: &Exchange,
    ) {
        let shared = &*self.shared;
        let outcome = exchange.outcome;
        let response = exchange.reply();
        let now = sample.done;
        self.pauses.record_request_end(outcome.is_error());
        if let Some(pause) = response.and_then(|reply| reply.retry_after) {
            self.not_before.set(NotBefore {
                until: now + pause.min(MAX_RETRY_AFTER),
                cause: ClientPauseReason::RetryAfter { is_after_error: outcome.is_error() },
            });
        }
        self.back_off_after_failure(exchange);
        if request.has_fixed_server() {
            return;
        }

        let end = HopEnd {
            node: exchange.node,
            outcome,
            has_response: response.is_some(),
            was_redirected: sample.redirected,
            is_write: request.operation.kind != OperationKind::Read,
            latency: now.since(sample.issued),
            at: now,
        };
        // The remembered leader may have changed. The next redirected request asks for it again.
        if end.was_redirected && end.is_node_failure() {
            shared.routing.leader_cache.invalidate_if_leader_is(end.node);
        }
        self.route.borrow_mut().after_request(end, self.cluster_view());
    }

    /// After a failure, a leader-sticky client looks for the leader before it continues. Returns
    /// the time without a leader, which is latency, because a user of the cluster would wait too.
    /// If the leader was well, the pause is fwit's own, and counts as waiting.
    async fn rediscover_leader(&self, loss: LeaderLoss) -> Micros {
        let shared = &*self.shared;
        let start = shared.clock.now();
        let found = LeaderSearch::new(shared).find_leader(loss.at).await;
        let is_false_alarm = loss.is_false_alarm(found, self.cluster_view());
        self.route.borrow_mut().after_search(loss, found, shared.clock.now());
        if found.is_none() {
            shared.clock.sleep_until(shared.clock.now() + NO_LEADER_PAUSE).await;
        }
        if is_false_alarm { Micros::ZERO } else { shared.clock.now().since(start) }
    }
}
