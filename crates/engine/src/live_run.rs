//! A whole run, from its first connection to its last event.

mod node_checks;
mod options;

use std::cell::{Cell, RefCell};
use std::future::Future;
use std::pin::{Pin, pin};
use std::rc::Rc;
use std::sync::Arc;

use futures_util::StreamExt;
use futures_util::future::{Either, join, join_all, select};
use futures_util::stream::FuturesUnordered;
use fwit_plan::plan::Plan;
use fwit_plan::plan::split::check_rate_per_part;
use fwit_quantities::units::Micros;
use fwit_run_file::added_requests::RequestPurpose;
use fwit_run_file::timeline::RunEndReason;
use fwit_run_file::workload::CleanupResult;

use self::node_checks::NodeCheck;
use self::options::RunOptions;
use crate::cluster::faults::FaultController;
use crate::cluster::leader_search::{LeaderSearch, StatusWait};
use crate::cluster::node_probe::{NodeProbe, ROLE_POLL_INTERVAL};
use crate::consistency::read_back::ReadBack;
use crate::consistency::read_back::initial_counters::InitialCounters;
use crate::consistency::results::ReadBackResult;
use crate::environment::{Clock, Transport, with_timeout};
use crate::events::placement::SubscriberPlacement;
use crate::events::subscriber;
use crate::identity::client_steps::ClientLifecycle;
use crate::identity::renewal::TokenRenewal;
use crate::identity::revocation::ClientRevoker;
use crate::load::client::VirtualClient;
use crate::load::controls::UserActions;
use crate::load::open_load::OpenLoad;
use crate::load::unfinished_passes::{FINISH_TIMEOUT, Finishing, UnfinishedPass};
use crate::monitoring::disturbance_monitor::HEARTBEAT_INTERVAL;
use crate::monitoring::metrics_scraper::MetricsScraper;
use crate::run_state::SharedRunState;
use crate::run_state::load_level::LoadLevel;
use crate::run_state::observer::RunObserver;
use crate::run_windows::RunWindows;
use crate::signal::Signal;
use crate::workload::cleanup::Cleanup;
use crate::workload::session::WorkloadSession;
use crate::workload::setup::RunSetup;
use crate::workload::setup_records::SetupRecords;

pub use crate::start_error::RunStartError;
pub use fwit_run_file::timeline::LiveRunPhase;

const TICKS_PER_SNAPSHOT: u64 = 4;

/// How long the end of a run waits for requests in flight, beyond the plan's timeout.
const FINISH_GRACE_PERIOD: Micros = Micros(1_000_000);

/// How long the start waits for subscribers to connect.
const SUBSCRIBE_TIMEOUT: Micros = Micros(3_000_000);

/// How long the end of a run waits for the last events and network timings.
const DRAIN_TIMEOUT: Micros = Micros(3_000_000);
/// Timeout of the verification after the load, once a stop was requested.
const VERIFY_AFTER_STOP_TIMEOUT: Micros = Micros(2_000_000);
/// How long the end of a run waits for the nodes to report their roles once more.
const FINAL_STATUS_TIMEOUT: Micros = Micros(1_500_000);

/// How often a wait checks its condition.
const CONDITION_POLL_INTERVAL: Micros = Micros(20_000);

type BoxedTask<'a> = Pin<Box<dyn Future<Output = ()> + 'a>>;

pub const TICK_INTERVAL: Micros = Micros(250_000);

/// After Stop, how long a run with cleanup waits for requests in flight, to learn their IDs.
const STOP_DRAIN_TIMEOUT: Micros = Micros(5_000_000);

/// A threshold that has ended a run early.
#[derive(Clone, Debug)]
pub struct ViolatedThreshold {
    /// As the plan writes it.
    pub text: String,
    /// Why the violation was certain. `None` if the threshold's own text is enough.
    pub reason: Option<String>,
}

/// A run in progress or completed, with all its data.
#[derive(Debug)]
pub struct LiveRun<T, C> {
    /// The state that all clients share.
    pub shared: Rc<SharedRunState<T, C>>,
    pub clients: Vec<Rc<VirtualClient<T, C>>>,
    pub phase: CurrentPhase,
    read_back: RefCell<Option<ReadBackResult>>,
    stopped_by: RefCell<Option<ViolatedThreshold>>,
    options: RunOptions,
    cleanup: RefCell<Option<CleanupResult>>,
    start_warning: RefCell<Option<String>>,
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
        let clients = (0..LoadLevel::new(&shared).max_clients())
            .map(|e| Rc::new(VirtualClient::new(shared.clone(), e)))
            .collect();
        LiveRun {
            shared,
            clients,
            phase: CurrentPhase::starting(),
            stopped_by: RefCell::default(),
            read_back: RefCell::default(),
            options: RunOptions::default(),
            cleanup: RefCell::default(),
            start_warning: RefCell::default(),
            stop,
        }
    }

    /// Ends the run early, like the Stop button.
    pub fn request_stop(&self) {
        self.stop.request_stop();
    }

    /// Like [`LiveRun::request_stop`], with a cause that the results report.
    pub fn stop_for_threshold(&self, threshold: ViolatedThreshold) {
        self.stopped_by.replace(Some(threshold));
        self.request_stop();
    }

    pub fn stopping_threshold(&self) -> Option<ViolatedThreshold> {
        self.stopped_by.borrow().clone()
    }

    /// What is already known to go wrong before the load begins.
    pub fn start_warning(&self) -> Option<String> {
        self.start_warning.borrow().clone()
    }

    /// The result of the check after the load. `None` until that has ended.
    pub fn read_back_result(&self) -> Option<ReadBackResult> {
        self.read_back.borrow().clone()
    }

    /// `None` until a cleanup has ended.
    pub fn cleanup_result(&self) -> Option<CleanupResult> {
        self.cleanup.borrow().clone()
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
        let subscribers = (0..shared.plan.subscribers as usize)
            .map(|s| Box::pin(subscriber::run_subscriber(shared.clone(), s)) as BoxedTask);
        let poll_roles = async {
            // The start of the run has already asked all nodes.
            shared.clock.sleep_until(shared.clock.now() + ROLE_POLL_INTERVAL).await;
            NodeProbe::new(shared).poll_node_roles().await;
        };
        let poll_metrics = async {
            // Nodes whose metrics pages can't read are skipped after a few tries.
            shared.clock.sleep_until(shared.clock.now() + ROLE_POLL_INTERVAL).await;
            MetricsScraper::new(shared).poll_server_metrics().await;
        };
        let leader_search = LeaderSearch::new(shared);
        let timed: [BoxedTask; 5] = [
            Box::pin(poll_metrics),
            Box::pin(self.run_ticks(on_snapshot)),
            Box::pin(self.run_heartbeat()),
            Box::pin(leader_search.refresh_leader_periodically()),
            Box::pin(poll_roles),
        ];
        let mut background: FuturesUnordered<BoxedTask> =
            timed.into_iter().chain(subscribers).collect();
        // Subscribers may end. The other tasks never end.
        let background = async { while background.next().await.is_some() {} };
        match select(pin!(self.run_session(on_snapshot)), pin!(background)).await {
            Either::Left((ended, _)) => {
                RunObserver::new(shared).run_periodic_tasks();
                on_snapshot(self);
                ended
            }
            // The background never ends.
            Either::Right(_) => Ok(RunEndReason::Stopped),
        }
    }

    /// Runs the periodic tasks and takes the snapshots. Never returns.
    async fn run_ticks(&self, on_snapshot: &dyn Fn(&Self)) {
        let shared = &self.shared;
        for number in 0_u64.. {
            shared.clock.sleep_until(shared.clock.now() + TICK_INTERVAL).await;
            RunObserver::new(shared).run_periodic_tasks();
            if number.is_multiple_of(TICKS_PER_SNAPSHOT) {
                on_snapshot(self);
            }
        }
    }

    /// Measures how late this thread's timers are. Never returns.
    async fn run_heartbeat(&self) {
        let shared = &self.shared;
        let mut due = shared.clock.now();
        loop {
            // The clock's timers have whole milliseconds. So each heartbeat is compared with
            // its own due time.
            due = due.max(shared.clock.now()) + HEARTBEAT_INTERVAL;
            shared.clock.sleep_until(due).await;
            shared.recording.disturbances.borrow_mut().record_heartbeat(due, shared.clock.now());
        }
    }

    /// The run between its first login and its cleanup.
    async fn run_session(
        &self,
        on_snapshot: &dyn Fn(&Self),
    ) -> Result<RunEndReason, RunStartError> {
        let shared = &self.shared;
        self.phase.begin_run();
        if let Some(message) = FaultController::new(shared).unsupported_fault_message() {
            return Err(RunStartError::UnsupportedFault(message));
        }
        check_rate_per_part(&shared.plan, 1)
            .map_err(|error| RunStartError::Preparation(error.to_string()))?;
        shared.auth().check_inputs()?;
        let run = async {
            let ended = self.run_phases(on_snapshot).await;
            Cleanup::new(shared).keep_evidence_of_violations();
            if self.cleans_up() && (ended.is_ok() || shared.session.setup.has_begun()) {
                self.cleanup.replace(Box::pin(Cleanup::new(shared).clean_up()).await);
            }
            ended.map_err(|error| self.add_cleanup_errors(error))
        };
        if shared.login().is_none() {
            return run.await;
        }
        // Otherwise the login is a part of each client's setup.
        if shared.plan.steps_before_login() == 0 {
            let auth = shared.auth();
            match select(Box::pin(auth.log_in()), pin!(self.stop.wait_for_stop_request())).await {
                Either::Left((result, _)) => result.map_err(RunStartError::Preparation)?,
                Either::Right((_, login)) => {
                    drop(login);
                    return run.await;
                }
            }
        }
        Box::pin(TokenRenewal::new(shared).while_logged_in(run, || self.stop.request_stop())).await
    }

    /// A run that could not start has no result that could report what remains.
    fn add_cleanup_errors(&self, error: RunStartError) -> RunStartError {
        match (error, &*self.cleanup.borrow()) {
            (RunStartError::Preparation(message), Some(cleanup)) if !cleanup.errors.is_empty() => {
                RunStartError::Preparation(format!(
                    "{message} In the cleanup, {}.",
                    cleanup.errors.join("; ").trim_end_matches('.')
                ))
            }
            (error, _) => error,
        }
    }

    /// The phases of a run in order: preparation, warm-up, measurement, draining and verification.
    async fn run_phases(&self, on_snapshot: &dyn Fn(&Self)) -> Result<RunEndReason, RunStartError> {
        let shared = &self.shared;
        // If it is stopped before the load, nothing was measured, but the run is still valid.
        self.prepare_load().await?;
        NodeCheck::new(shared).check_nodes_accept_requests(&self.stop).await?;
        if let Some(warning) = FaultController::new(shared).describe_impossible_fault() {
            self.start_warning.replace(Some(warning));
            on_snapshot(self);
        }

        let windows = self.begin_load();
        // In its own list, so that steps of the load don't poll it.
        let mut end: FuturesUnordered<_> =
            std::iter::once(self.wait_for_load_end(windows)).collect();
        let (ended, ended_at) = {
            // Requests in flight when this is dropped are aborted, and counted as aborted.
            let mut load = pin!(self.run_load_and_faults());
            let ended = match select(load.as_mut(), pin!(end.next())).await {
                Either::Right((Some(reason), _)) => reason,
                _ => RunEndReason::Completed,
            };
            self.end_measurement();
            let ended_at = shared.clock.now();
            self.drain_requests(load, ended).await;
            (ended, ended_at)
        };
        if ended == RunEndReason::Completed && shared.workload.limit.allows_later_request() {
            self.finish_passes(ended_at + FINISH_TIMEOUT).await?;
        }
        for pass in shared.workload.unfinished_passes.take() {
            self.clients[pass.client as usize].abandon_pass(pass);
        }

        // Undo the faults that are still active, because the run was stopped or an earlier attempt
        // failed.
        let faults = FaultController::new(shared);
        faults.undo_all_faults().await;
        faults.give_up_remaining_faults().await;
        self.collect_last_observations().await;
        self.verify_after_load().await?;
        Ok(ended)
    }

    /// Starts the warm-up, or the measured window if the plan has no warm-up.
    fn begin_load(&self) -> RunWindows {
        let shared = &self.shared;
        RunObserver::new(shared).start_load();
        if self.stop.is_stop_requested()
            && (shared.protocol.is_dynamic() || shared.plan.has_identity_per_client())
        {
            // Requests may need values of a setup that has not finished.
            shared.routing.permits.close_to_new_requests();
        }

        let windows = shared.recording.windows.get();
        let has_warmup = windows.measured_from > shared.clock.now();
        self.phase.begin_load(has_warmup);
        windows
    }

    /// Waits until the time is over, the count limit is reached, a capacity search has finished,
    /// or the run is stopped.
    async fn wait_for_load_end(&self, windows: RunWindows) -> RunEndReason {
        let shared = &self.shared;
        let measuring = async {
            shared.clock.sleep_until(windows.measured_from).await;
            self.phase.end_warmup();
            select(
                pin!(shared.clock.sleep_until(windows.measured_to)),
                pin!(shared.workload.limit.reached.wait()),
            )
            .await;
        };
        let completed = async {
            select(pin!(measuring), pin!(self.search_capacity())).await;
        };
        match select(pin!(completed), pin!(self.stop.wait_for_stop_request())).await {
            Either::Left(_) => RunEndReason::Completed,
            Either::Right(_) => RunEndReason::Stopped,
        }
    }

    fn end_measurement(&self) {
        let shared = &self.shared;
        shared.recording.recorder.borrow_mut().end_measured_window(shared.clock.now());
        let in_flight = shared.recording.recorder.borrow().mean_in_flight(shared.clock.now());
        shared.session.load_concurrency.update(|most| most.max(in_flight.round() as usize));
        shared.recording.write_outages.borrow_mut().end_at(shared.clock.now());
        self.phase.end_measurement();
    }

    /// Lets the requests in flight end. After a stop, only a run with cleanup waits for them.
    async fn drain_requests(&self, load: Pin<&mut impl Future<Output = ()>>, ended: RunEndReason) {
        let shared = &self.shared;
        let is_drained = || RunObserver::new(shared).is_drained();
        if ended == RunEndReason::Completed {
            shared.routing.permits.close_to_new_requests();
            let drained = async {
                FaultController::new(shared).undo_all_faults().await;
                self.wait_until(shared.plan.load.timeout + FINISH_GRACE_PERIOD, is_drained).await;
            };
            let drained_or_stopped = async {
                select(pin!(drained), pin!(self.stop.wait_for_stop_request())).await;
            };
            select(load, pin!(drained_or_stopped)).await;
        } else if shared.plan.has_cleanup() {
            shared.routing.permits.close_to_new_requests();
            select(load, pin!(self.wait_until(STOP_DRAIN_TIMEOUT, is_drained))).await;
        }
    }

    /// Finishes the passes that the end of the duration has cut off.
    async fn finish_passes(&self, deadline: Micros) -> Result<(), RunStartError> {
        let shared = &self.shared;
        let finish = async |pass: UnfinishedPass, finishing: &Finishing| {
            self.clients[pass.client as usize].finish_pass(pass, finishing).await
        };
        let finishing = async {
            let concurrency = shared.session.load_concurrency.get();
            let passes =
                shared.workload.unfinished_passes.finish_all(deadline, concurrency, finish);
            select(Box::pin(passes), pin!(shared.clock.sleep_until(deadline))).await;
            Ok(())
        };
        shared.workload.purpose_after_load.set(Some(RequestPurpose::Finishing));
        let result = self.unless_stopped(Micros::ZERO, finishing).await;
        shared.workload.purpose_after_load.set(None);
        result
    }

    /// The load, the plan's faults and the user's actions. Never returns.
    async fn run_load_and_faults(&self) {
        let controls = self.take_controls();
        let handle_controls = async {
            if let Some(controls) = controls {
                UserActions::new(&self.shared).execute_user_actions(controls).await;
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
        let closed = self.clients.iter().filter(|client| !client.population.model.is_open());
        let mut closed: FuturesUnordered<_> = closed.map(|it| it.run_closed_loop()).collect();
        let closed = async { while closed.next().await.is_some() {} };
        let open = self
            .shared
            .plan
            .populations()
            .filter_map(|population| OpenLoad::new(&self.shared, population, &self.clients));
        let open = Vec::from_iter(open.map(OpenLoad::run));
        if open.is_empty() {
            closed.await;
        } else {
            join(closed, join_all(open)).await;
        }
        std::future::pending::<()>().await;
    }

    /// Returns early after a stop.
    async fn prepare_load(&self) -> Result<(), RunStartError> {
        let shared = &self.shared;
        let set_up_run = async {
            let leader = LeaderSearch::new(shared).find_initial_leader().await?;
            shared.routing.leader_cache.record_result(shared.clock.now(), leader);
            Box::pin(RunSetup::new(shared).run_setup()).await.map_err(RunStartError::Preparation)
        };
        self.unless_stopped(Micros::ZERO, set_up_run).await?;
        let is_stopped = || self.stop.is_stop_requested();
        let set_up_clients = async {
            Box::pin(ClientLifecycle::new(shared).set_up_clients(&is_stopped))
                .await
                .map_err(RunStartError::Preparation)
        };
        self.unless_stopped(STOP_DRAIN_TIMEOUT, set_up_clients).await?;
        let fill_and_wait = async {
            SetupRecords::new(shared).check_operations().map_err(RunStartError::Preparation)?;
            Box::pin(RunSetup::new(shared).preload_keys())
                .await
                .map_err(RunStartError::Preparation)?;
            let open = || {
                (0..shared.plan.subscribers as usize)
                    .all(|s| shared.recording.ledger.borrow().stream_status(s).was_opened)
            };
            self.wait_until(SUBSCRIBE_TIMEOUT, open).await;
            InitialCounters::new(shared).read_initial_counters().await;
            if let Some(time) = shared.session.rate_limit.take_recovery_time() {
                shared.clock.sleep_until(shared.clock.now() + time).await;
            }
            if let Some(at) = self.earliest_start() {
                shared.clock.sleep_until(at).await;
            }
            Ok(())
        };
        self.unless_stopped(Micros::ZERO, fill_and_wait).await
    }

    /// Waits for the last network timings and events, and asks the nodes for their final roles.
    async fn collect_last_observations(&self) {
        let shared = &self.shared;
        let has_all_arrived = || {
            shared.recording.recorder.borrow().pending_timing_count() == 0
                && shared.recording.ledger.borrow().is_delivery_complete()
        };
        self.wait_until(DRAIN_TIMEOUT, has_all_arrived).await;
        if shared.plan.switches.verify {
            self.wait_for_outstanding_events().await;
        }

        RunObserver::new(shared).run_periodic_tasks();
        shared.recording.recorder.borrow_mut().expire_pending_timings(Micros::MAX);
        with_timeout(
            &shared.clock,
            FINAL_STATUS_TIMEOUT,
            LeaderSearch::new(shared).find_leader_from_statuses(StatusWait::AllNodes),
        )
        .await;
    }

    /// Probes the revoked clients, and reads back what the run wrote.
    async fn verify_after_load(&self) -> Result<(), RunStartError> {
        let shared = &self.shared;
        let probe = async {
            Box::pin(ClientRevoker::new(shared).probe_revoked_clients()).await;
            Ok(())
        };
        self.unless_stopped(Micros::ZERO, probe).await?;

        // Stop also ends the check, after a short time. Keys that were not read by then are
        // unchecked.
        let stop_deadline = async {
            self.stop.wait_for_stop_request().await;
            shared.clock.sleep_until(shared.clock.now() + VERIFY_AFTER_STOP_TIMEOUT).await;
        };
        let read_back = ReadBack::new(shared).verify_writes(stop_deadline).await;
        self.read_back.replace(read_back);
        Ok(())
    }

    /// Waits for missing events until the request timeout, so that a late event is not mistaken for
    /// a lost one.
    async fn wait_for_outstanding_events(&self) {
        let shared = &self.shared;
        let end = shared.clock.now() + shared.plan.load.timeout;
        while shared.recording.ledger.borrow().has_unexcused_missing_events() {
            if shared.clock.now() >= end || self.stop.is_stop_requested() {
                return self.excuse_losses_at_unreachable_nodes().await;
            }
            shared.clock.sleep_until(shared.clock.now() + TICK_INTERVAL).await;
        }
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

    /// Waits until `condition` returns true, at most for `timeout`.
    async fn wait_until(&self, timeout: Micros, condition: impl Fn() -> bool) {
        let shared = &self.shared;
        let end = shared.clock.now() + timeout;
        while !condition() && shared.clock.now() < end {
            shared.clock.sleep_until(shared.clock.now() + CONDITION_POLL_INTERVAL).await;
            RunObserver::new(shared).record_resource_timings();
        }
    }

    /// Excuses the subscribers of nodes that do not respond after the load. Their streams may look
    /// open, and it is not known since when these nodes are down.
    async fn excuse_losses_at_unreachable_nodes(&self) {
        let shared = &self.shared;
        let responding = NodeProbe::new(shared).find_reachable_nodes().await;
        for node in (0..shared.plan.cluster.nodes.len() as u16).filter(|n| !responding.contains(n))
        {
            SubscriberPlacement::new(shared).record_node_downtime(node, Micros::ZERO);
        }
    }
}

/// A run goes from starting through the warmup, if it has one, and the measurement to draining.
#[derive(Debug)]
pub struct CurrentPhase(Cell<LiveRunPhase>);

impl CurrentPhase {
    fn starting() -> CurrentPhase {
        CurrentPhase(Cell::new(LiveRunPhase::Starting))
    }

    pub fn get(&self) -> LiveRunPhase {
        self.0.get()
    }

    fn begin_run(&self) {
        self.0.set(LiveRunPhase::Starting);
    }

    fn begin_load(&self, has_warmup: bool) {
        self.0.set(if has_warmup { LiveRunPhase::Warmup } else { LiveRunPhase::Measuring });
    }

    fn end_warmup(&self) {
        self.0.set(LiveRunPhase::Measuring);
    }

    pub fn end_measurement(&self) {
        self.0.set(LiveRunPhase::Draining);
    }
}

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
