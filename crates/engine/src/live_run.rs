//! Executes a whole run: connecting, load, draining, and waiting for the last events.

use crate::workload::session::WorkloadSession;
use fwit_run_file::workload::CleanupResult;
use std::cell::{Cell, RefCell};
use std::future::Future;
use std::pin::{Pin, pin};
use std::rc::Rc;
use std::sync::Arc;

use futures_channel::mpsc::Receiver;
use futures_util::future::{Either, join, select};
use futures_util::stream::FuturesUnordered;
use futures_util::{FutureExt as _, StreamExt};

use super::environment::{Clock, Transport};
use super::environment::{next_or_never, with_timeout};
use super::run_state::SharedRunState;
use crate::cluster::faults::FaultController;
use crate::cluster::leader_search::ROLE_POLL_INTERVAL;
use crate::consistency::results::ReadBackResult;
use crate::environment::ConcurrencyLimits;
use crate::events::subscriber;
use crate::load::arrivals::ArrivalSchedule;
use crate::load::capacity::CapacitySearch;
use crate::load::client::VirtualClient;
use crate::load::controls::RunControl;
use crate::monitoring::disturbance_monitor::HEARTBEAT_INTERVAL;
use crate::run_windows::RunWindows;
use crate::signal::Signal;
pub use crate::start_error::RunStartError;
use fwit_plan::plan::{LoadModel, Plan};
use fwit_quantities::units::Micros;
use fwit_run_file::health::BrowserCalibration;
pub use fwit_run_file::timeline::LiveRunPhase;
use fwit_run_file::timeline::RunEndReason;

type BoxedTask<'a> = Pin<Box<dyn Future<Output = ()> + 'a>>;

pub const TICK_INTERVAL: Micros = Micros(250_000);
const TICKS_PER_SNAPSHOT: u64 = 4;
/// How long the start waits for connections to further nodes.
const HTTP_VERSION_TIMEOUT: Micros = Micros(1_000_000);
/// How long the start waits for subscribers to connect.
const SUBSCRIBE_TIMEOUT: Micros = Micros(3_000_000);
/// How long the end of a run waits for requests in flight, beyond the plan's timeout.
const FINISH_GRACE_PERIOD: Micros = Micros(1_000_000);
/// How long the end of a run waits for the last events and network timings.
const DRAIN_TIMEOUT: Micros = Micros(3_000_000);

/// Timeout of the verification after the load, once a stop was requested.
const VERIFY_AFTER_STOP_TIMEOUT: Micros = Micros(2_000_000);

/// After Stop, how long a run with cleanup waits for requests in flight, to learn their IDs.
const STOP_DRAIN_TIMEOUT: Micros = Micros(5_000_000);

/// Ends a run from outside.
#[derive(Clone, Debug, Default)]
pub struct StopHandle {
    inner: Rc<StopState>,
}

#[derive(Debug, Default)]
struct StopState {
    request: Signal,
    is_finished: Cell<bool>,
}

impl StopHandle {
    /// Ends the run as soon as possible. The results until then are kept.
    pub fn request_stop(&self) {
        self.inner.request.raise();
    }

    /// Whether [`StopHandle::request_stop`] was called.
    pub fn is_stop_requested(&self) -> bool {
        self.inner.request.is_raised()
    }

    pub fn mark_run_finished(&self) {
        self.inner.is_finished.set(true);
    }

    pub fn is_run_finished(&self) -> bool {
        self.inner.is_finished.get()
    }

    async fn wait_for_stop_request(&self) {
        self.inner.request.wait().await;
    }
}

/// A run in progress or completed, with all its data.
#[derive(Debug)]
pub struct LiveRun<T, C> {
    /// The state that all clients share.
    pub shared: Rc<SharedRunState<T, C>>,
    pub clients: Vec<Rc<VirtualClient<T, C>>>,
    pub phase: Cell<LiveRunPhase>,
    /// The result of the check after the load.
    pub read_back: RefCell<Option<ReadBackResult>>,
    /// Arrivals that were dropped when they were due, because the queue was full.
    pub dropped: Cell<u64>,
    /// Those of them that were due in the measured window.
    pub dropped_measured: Cell<u64>,
    /// The speed of this browser, if it was measured before.
    pub calibration: RefCell<Option<BrowserCalibration>>,
    /// The threshold that ended the run, and the reason as text.
    pub stopped_by: RefCell<Option<(String, String)>>,
    /// The earliest start of the load, so that all browsers that share a plan begin at the same
    /// time.
    pub begin_at: Cell<Option<Micros>>,
    /// Receives the user's actions.
    pub controls: RefCell<Option<Receiver<RunControl>>>,
    /// If set, varies the rate of an open load, and ends it when the capacity is known.
    pub capacity: RefCell<Option<Rc<CapacitySearch>>>,
    /// Whether the run cleans up at its end. An experiment does that after its last period.
    pub cleans_up: Cell<bool>,
    pub cleanup: RefCell<Option<CleanupResult>>,
    /// What is already known to go wrong before the load begins.
    pub start_warning: RefCell<Option<String>>,
    stop: StopHandle,
}

impl<T: Transport, C: Clock> LiveRun<T, C> {
    /// A run of a plan without data files.
    pub fn new(
        plan: Plan,
        transport: T,
        clock: C,
        run_id: String,
        api_key: Option<String>,
        stop: StopHandle,
    ) -> LiveRun<T, C> {
        let session = WorkloadSession::new(&run_id, api_key, Arc::default());
        LiveRun::in_session(session, plan, transport, clock, run_id, stop)
    }

    /// A run with the credentials and the data files of a session.
    pub fn in_session(
        session: Rc<WorkloadSession>,
        plan: Plan,
        transport: T,
        clock: C,
        run_id: String,
        stop: StopHandle,
    ) -> LiveRun<T, C> {
        let shared = Rc::new(SharedRunState::new(plan, transport, clock, run_id, session));
        let clients = (0..shared.max_clients())
            .map(|e| Rc::new(VirtualClient::new(shared.clone(), e)))
            .collect();
        LiveRun {
            shared,
            clients,
            phase: Cell::new(LiveRunPhase::Starting),
            dropped: Cell::new(0),
            dropped_measured: Cell::new(0),
            calibration: RefCell::default(),
            stopped_by: RefCell::default(),
            read_back: RefCell::default(),
            begin_at: Cell::default(),
            controls: RefCell::default(),
            capacity: RefCell::default(),
            cleans_up: Cell::new(true),
            cleanup: RefCell::default(),
            start_warning: RefCell::default(),
            stop,
        }
    }

    /// Ends the run early, like the Stop button.
    pub fn request_stop(&self) {
        self.stop.request_stop();
    }

    /// Executes the run. `on_snapshot` is called after the first tick, then once per second, and at
    /// the end. More frequent drawing would disturb the measurement.
    pub async fn execute(
        &self,
        on_snapshot: impl Fn(&Self),
    ) -> Result<RunEndReason, RunStartError> {
        self.execute_with_background_tasks(&on_snapshot).await
    }

    /// The callback is `dyn`, so that this is compiled once per transport instead of per caller.
    async fn execute_with_background_tasks(
        &self,
        on_snapshot: &dyn Fn(&Self),
    ) -> Result<RunEndReason, RunStartError> {
        let shared = &self.shared;
        let ticks = async {
            for number in 0_u64.. {
                shared.clock.sleep_until(shared.clock.now() + TICK_INTERVAL).await;
                shared.run_periodic_tasks();
                if number.is_multiple_of(TICKS_PER_SNAPSHOT) {
                    on_snapshot(self);
                }
            }
        };
        let heartbeat = async {
            let mut due = shared.clock.now();
            loop {
                // The clock's timers have whole milliseconds. So each heartbeat is compared with
                // its own due time.
                due = due.max(shared.clock.now()) + HEARTBEAT_INTERVAL;
                shared.clock.sleep_until(due).await;
                shared
                    .recording
                    .disturbances
                    .borrow_mut()
                    .record_heartbeat(due, shared.clock.now());
            }
        };
        let subscribers = (0..shared.plan.subscribers as usize)
            .map(|s| Box::pin(subscriber::run_subscriber(shared.clone(), s)) as BoxedTask);
        let watch = async {
            // The start of the run has already asked all nodes.
            shared.clock.sleep_until(shared.clock.now() + ROLE_POLL_INTERVAL).await;
            shared.poll_node_roles().await;
        };
        let vitals = async {
            // Nodes whose metrics pages can't read are skipped after a few tries.
            shared.clock.sleep_until(shared.clock.now() + ROLE_POLL_INTERVAL).await;
            shared.poll_server_metrics().await;
        };
        let timed: [BoxedTask; 5] = [
            Box::pin(vitals),
            Box::pin(ticks),
            Box::pin(heartbeat),
            Box::pin(shared.refresh_leader_periodically()),
            Box::pin(watch),
        ];
        let mut background: FuturesUnordered<BoxedTask> =
            timed.into_iter().chain(subscribers).collect();
        // Subscribers may end. The other tasks never end.
        let background = async { while background.next().await.is_some() {} };
        match select(pin!(self.run_session(on_snapshot)), pin!(background)).await {
            Either::Left((ended, _)) => {
                shared.run_periodic_tasks();
                on_snapshot(self);
                ended
            }
            // The background never ends.
            Either::Right(_) => Ok(RunEndReason::Stopped),
        }
    }

    /// The run between its first login and its cleanup.
    async fn run_session(
        &self,
        on_snapshot: &dyn Fn(&Self),
    ) -> Result<RunEndReason, RunStartError> {
        let shared = &self.shared;
        self.phase.set(LiveRunPhase::Starting);
        FaultController::new(shared)
            .unsupported_fault_message()
            .map_or(Ok(()), |message| Err(RunStartError::UnsupportedFault(message)))?;
        shared.auth().check_inputs()?;
        let run = async {
            let ended = self.run_phases(on_snapshot).await;
            shared.keep_evidence_of_violations();
            if self.cleans_up.get() && (ended.is_ok() || shared.session.is_set_up.get()) {
                self.cleanup.replace(Box::pin(shared.clean_up()).await);
            }
            ended.map_err(|error| self.add_cleanup_errors(error))
        };
        if shared.login().is_none() {
            return run.await;
        }
        // Otherwise the login is a part of each client's setup.
        if shared.protocol.client_steps().steps_before_login == 0 {
            let auth = shared.auth();
            match select(Box::pin(auth.log_in()), pin!(self.stop.wait_for_stop_request())).await {
                Either::Left((result, _)) => result.map_err(RunStartError::Preparation)?,
                Either::Right((_, login)) => {
                    drop(login);
                    return run.await;
                }
            }
        }
        Box::pin(shared.while_logged_in(run, || self.stop.request_stop())).await
    }

    /// A run that could not start has no result that could report what remains.
    fn add_cleanup_errors(&self, error: RunStartError) -> RunStartError {
        match (error, &*self.cleanup.borrow()) {
            (RunStartError::Preparation(message), Some(cleanup)) if !cleanup.errors.is_empty() => {
                RunStartError::Preparation(format!(
                    "{message} In the cleanup, {}.",
                    cleanup.errors.join("; ")
                ))
            }
            (error, _) => error,
        }
    }

    /// Returns early after a stop.
    async fn prepare_load(&self) -> Result<(), RunStartError> {
        let shared = &self.shared;
        let set_up_run = async {
            let leader = shared.find_initial_leader().await?;
            shared.routing.leader_cache.record_result(shared.clock.now(), leader);
            Box::pin(shared.run_setup()).await.map_err(RunStartError::Preparation)
        };
        self.unless_stopped(Micros::ZERO, set_up_run).await?;
        let is_stopped = || self.stop.is_stop_requested();
        let set_up_clients = async {
            Box::pin(shared.set_up_clients(&is_stopped)).await.map_err(RunStartError::Preparation)
        };
        self.unless_stopped(STOP_DRAIN_TIMEOUT, set_up_clients).await?;
        let fill_and_wait = async {
            Box::pin(shared.preload_keys()).await.map_err(RunStartError::Preparation)?;
            let open = || {
                (0..shared.plan.subscribers as usize)
                    .all(|s| shared.recording.ledger.borrow().stream_status(s).was_opened)
            };
            self.wait_until(SUBSCRIBE_TIMEOUT, open).await;
            shared.read_initial_counters().await;
            if let Some(time) = shared.session.rate_limit.take_recovery_time() {
                shared.clock.sleep_until(shared.clock.now() + time).await;
            }
            if let Some(at) = self.begin_at.get() {
                shared.clock.sleep_until(at).await;
            }
            Ok(())
        };
        self.unless_stopped(Micros::ZERO, fill_and_wait).await
    }

    /// Does `work`, but for at most `grace_period` after a stop.
    async fn unless_stopped(
        &self,
        grace_period: Micros,
        work: impl Future<Output = Result<(), RunStartError>>,
    ) -> Result<(), RunStartError> {
        if self.stop.is_stop_requested() {
            return Ok(());
        }
        match select(pin!(work), pin!(self.stop.wait_for_stop_request())).await {
            Either::Left((result, _)) => result,
            Either::Right(_) if grace_period == Micros::ZERO => Ok(()),
            Either::Right((_, work)) => {
                with_timeout(&self.shared.clock, grace_period, work).await.unwrap_or(Ok(()))
            }
        }
    }

    async fn run_phases(&self, on_snapshot: &dyn Fn(&Self)) -> Result<RunEndReason, RunStartError> {
        let shared = &self.shared;
        // If it is stopped before the load, nothing was measured, but the run is still valid.
        self.prepare_load().await?;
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
        let has_key = shared.session.api_key.is_some()
            && shared.protocol.sends_status_requests()
            && shared.plan.cluster.sim.is_none()
            && shared.login().is_none()
            && shared.identities.clients.is_empty();
        if has_key
            && !self.stop.is_stop_requested()
            && let Some(rejection) = shared.probe_api_key_rejection().await
        {
            return Err(RunStartError::KeyRejected(rejection));
        }
        if let Some(warning) = FaultController::new(shared).describe_impossible_fault() {
            self.start_warning.replace(Some(warning));
            on_snapshot(self);
        }
        shared.start_load();
        if self.stop.is_stop_requested()
            && (shared.protocol.is_dynamic() || shared.plan.has_identity_per_client())
        {
            // Requests may need values of a setup that has not finished.
            shared.routing.permits.close_to_new_requests();
        }
        let RunWindows { measured_from, measured_to, .. } = shared.recording.windows.get();
        self.phase.set(if measured_from > shared.clock.now() {
            LiveRunPhase::Warmup
        } else {
            LiveRunPhase::Measuring
        });
        let measuring = async {
            shared.clock.sleep_until(measured_from).await;
            self.phase.set(LiveRunPhase::Measuring);
            select(
                pin!(shared.clock.sleep_until(measured_to)),
                pin!(shared.workload.request_limit.reached.wait()),
            )
            .await;
        };
        // In its own list, so that steps of the load don't poll it.
        let end = async {
            let over = async {
                select(pin!(measuring), pin!(self.search_capacity())).await;
            };
            matches!(
                select(pin!(over), pin!(self.stop.wait_for_stop_request())).await,
                Either::Right(_)
            )
        };
        let mut end: FuturesUnordered<_> = std::iter::once(end).collect();
        let ended = {
            // Requests in flight when this is dropped are aborted, and counted as aborted.
            let mut load = pin!(self.run_load_and_faults());
            let ended = match select(load.as_mut(), pin!(end.next())).await {
                Either::Right((Some(true), _)) => RunEndReason::Stopped,
                _ => RunEndReason::Completed,
            };
            shared.recording.recorder.borrow_mut().end_measured_window(shared.clock.now());
            shared.recording.leadership.borrow_mut().record_load_end(shared.clock.now());
            shared.recording.write_outages.borrow_mut().end_at(shared.clock.now());
            self.phase.set(LiveRunPhase::Draining);
            if ended == RunEndReason::Completed {
                shared.routing.permits.close_to_new_requests();
                let finished = async {
                    FaultController::new(shared).undo_all_faults(false).await;
                    let empty = || shared.is_drained();
                    self.wait_until(shared.plan.load.timeout + FINISH_GRACE_PERIOD, empty).await;
                };
                let over = async {
                    select(pin!(finished), pin!(self.stop.wait_for_stop_request())).await;
                };
                select(load, pin!(over)).await;
            } else if shared.plan.cleanup {
                shared.routing.permits.close_to_new_requests();
                let is_empty = || shared.is_drained();
                select(load, pin!(self.wait_until(STOP_DRAIN_TIMEOUT, is_empty))).await;
            }
            ended
        };
        // Undo the faults that are still active, because the run was stopped or an earlier attempt
        // failed.
        FaultController::new(shared).undo_all_faults(true).await;
        self.wait_until(DRAIN_TIMEOUT, || {
            shared.recording.recorder.borrow().pending_timing_count() == 0
                && shared.recording.ledger.borrow().is_delivery_complete()
        })
        .await;
        if shared.plan.verify {
            self.wait_for_outstanding_events().await;
        }
        shared.run_periodic_tasks();
        shared.recording.recorder.borrow_mut().expire_pending_timings(Micros::MAX);
        with_timeout(&shared.clock, Micros(1_500_000), shared.find_leader_from_statuses(false))
            .await;
        // Stop also ends the check, after a short time. Keys that were not read by then are
        // unchecked.
        let stop_deadline = async {
            self.stop.wait_for_stop_request().await;
            shared.clock.sleep_until(shared.clock.now() + VERIFY_AFTER_STOP_TIMEOUT).await;
        };
        let probe = async {
            Box::pin(shared.probe_revoked_clients()).await;
            Ok(())
        };
        self.unless_stopped(Micros::ZERO, probe).await?;
        let read_back = shared.verify_writes(stop_deadline).await;
        self.read_back.replace(read_back);
        Ok(ended)
    }

    /// Waits for missing events until the request timeout, so that a late event is not mistaken for
    /// a lost one.
    async fn wait_for_outstanding_events(&self) {
        let shared = &self.shared;
        let end = shared.clock.now() + shared.plan.load.timeout;
        while shared.recording.ledger.borrow().has_unexcused_missing_events() {
            if shared.clock.now() >= end || self.stop.is_stop_requested() {
                return shared.excuse_losses_at_unreachable_nodes().await;
            }
            shared.clock.sleep_until(shared.clock.now() + TICK_INTERVAL).await;
        }
    }

    /// The load, the plan's faults and the user's actions. Never returns.
    async fn run_load_and_faults(&self) {
        let controls = self.controls.take();
        let handle_controls = async {
            if let Some(controls) = controls {
                self.shared.execute_user_actions(controls).await;
            }
        };
        join(
            self.run_load(),
            join(FaultController::new(&self.shared).run_planned_faults(), handle_controls),
        )
        .await;
    }

    /// The load. Never returns.
    async fn run_load(&self) {
        match self.shared.plan.load.model {
            LoadModel::Closed { .. } => {
                let mut clients: FuturesUnordered<_> =
                    self.clients.iter().map(|c| c.run_closed_loop()).collect();
                while clients.next().await.is_some() {}
            }
            LoadModel::Open { rate_per_s, arrivals } => {
                let Plan { seed, load, .. } = &self.shared.plan;
                self.run_open_load(ArrivalSchedule::new(*seed, rate_per_s, arrivals, &load.stages))
                    .await;
            }
        }
        std::future::pending::<()>().await;
    }

    /// An open load: requests become due by the schedule, independent of earlier ones. The clients
    /// send them in turn. If the queue is full, a request is dropped, which limits the memory.
    async fn run_open_load(&self, schedule: ArrivalSchedule) {
        let shared = &self.shared;
        let RunWindows { start, measured_from, measured_to } = shared.recording.windows.get();
        let mut in_flight: FuturesUnordered<BoxedTask> = FuturesUnordered::new();
        let Plan { seed, load, .. } = &shared.plan;
        let mut schedule = schedule;
        let mut base = start;
        let mut level = None;
        let mut clients = self.clients.iter().cycle();
        let mut next = schedule.next();
        loop {
            // The next arrival. Its time changes if the user changes the rate in the meantime.
            let due = loop {
                let now = shared.clock.now();
                if shared.workload.load_override.get() != level
                    && let (Some(rate), LoadModel::Open { arrivals, .. }) =
                        (shared.workload.load_override.get(), load.model)
                {
                    level = Some(rate);
                    base = now;
                    schedule = ArrivalSchedule::new(seed.wrapping_add(now.0), rate, arrivals, &[]);
                    next = schedule.next();
                }
                let due = next.map_or(measured_to, |planned| base + planned).min(measured_to);
                if now >= due {
                    break due;
                }
                let mut arrival = pin!(shared.clock.sleep_until(due.min(now + TICK_INTERVAL)));
                loop {
                    // Requests in flight continue during the wait for the next arrival.
                    let work = pin!(next_or_never(&mut in_flight));
                    if let Either::Left(_) = select(arrival.as_mut(), work).await {
                        break;
                    }
                }
            };
            let Some(client) = clients
                .next()
                .filter(|_| due < measured_to && shared.workload.request_limit.allows_more())
            else {
                break;
            };
            next = schedule.next();
            let measured = u64::from(due >= measured_from);
            shared.workload.count_due_request(due >= measured_from);
            let waiting =
                in_flight.len().saturating_sub(shared.routing.permits.permits_in_use() as usize);
            if waiting >= shared.plan.load.queue_max as usize {
                self.dropped.set(self.dropped.get() + 1);
                self.dropped_measured.set(self.dropped_measured.get() + measured);
                continue;
            }
            shared.workload.request_limit.record_begin();
            in_flight.push(Box::pin(client.execute_pass(due, shared.clock.now()).map(drop)));
        }
        while in_flight.next().await.is_some() {}
    }

    /// Waits until `condition` returns true, at most for `timeout`.
    async fn wait_until(&self, timeout: Micros, condition: impl Fn() -> bool) {
        let shared = &self.shared;
        let end = shared.clock.now() + timeout;
        while !condition() && shared.clock.now() < end {
            shared.clock.sleep_until(shared.clock.now() + Micros(20_000)).await;
            shared.record_resource_timings();
        }
    }
}

impl<T: Transport, C: Clock> SharedRunState<T, C> {
    /// Requests the status of all nodes for the first time, and returns the leader, if there is
    /// one.
    ///
    /// # Errors
    /// If a leader is only known at an origin to which no requests may go.
    pub async fn find_initial_leader(&self) -> Result<Option<u16>, RunStartError> {
        let leader = self.find_leader_from_statuses(false).await;
        let untrusted_leaders = self.routing.trust.borrow().untrusted_leaders().to_vec();
        if leader.is_none() && !untrusted_leaders.is_empty() {
            return Err(RunStartError::Untrusted(untrusted_leaders));
        }
        Ok(leader)
    }

    /// Whether no node responds on any of its addresses within the plan's timeout.
    async fn probe_if_all_nodes_unreachable(&self) -> bool {
        if self.routing.any_node_responded.get() {
            return false;
        }
        let request = self.protocol.status_request();
        let bases = self.routing.topology.borrow().indexed_base_urls();
        let mut probes: FuturesUnordered<_> = bases
            .iter()
            .map(|(address, base)| async {
                if !self.protocol.sends_status_requests() {
                    let version = self.transport.check_connection(base).await;
                    let node = self
                        .routing
                        .topology
                        .borrow()
                        .nodes
                        .iter()
                        .position(|node| node.addresses.contains(address));
                    if let (Ok(version), Some(node)) = (&version, node) {
                        self.recording.recorder.borrow_mut().record_http_version(node, *version);
                    }
                    return version.is_ok();
                }
                let call = super::environment::TransportRequest::new(*address, base, &request);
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
        // How many requests fit into a limited number of connections depends on each node's HTTP version.
        let is_limited = self.transport.concurrency_limits().per_address
            < ConcurrencyLimits::UNBOUNDED.per_address;
        if has_response && is_limited && !self.protocol.sends_status_requests() {
            with_timeout(&self.clock, HTTP_VERSION_TIMEOUT, probes.count()).await;
        }
        !has_response
    }
}
