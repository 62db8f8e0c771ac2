//! Executes a whole run: connecting, load, draining, and waiting for the last events.

mod open_load;
mod phases;
mod preparation;
mod stop_handle;

use std::cell::{Cell, RefCell};
use std::future::Future;
use std::pin::{Pin, pin};
use std::rc::Rc;
use std::sync::Arc;

use futures_channel::mpsc::Receiver;
use futures_util::StreamExt;
use futures_util::future::{Either, select};
use futures_util::stream::FuturesUnordered;
use fwit_plan::plan::Plan;
use fwit_quantities::units::Micros;
use fwit_run_file::health::BrowserCalibration;
pub use fwit_run_file::timeline::LiveRunPhase;
use fwit_run_file::timeline::RunEndReason;
use fwit_run_file::workload::CleanupResult;

pub use self::stop_handle::StopHandle;
use crate::cluster::faults::FaultController;
use crate::cluster::leader_search::ROLE_POLL_INTERVAL;
use crate::consistency::results::ReadBackResult;
use crate::environment::{Clock, Transport, with_timeout};
use crate::events::subscriber;
use crate::load::capacity::CapacitySearch;
use crate::load::client::VirtualClient;
use crate::load::controls::RunControl;
use crate::monitoring::disturbance_monitor::HEARTBEAT_INTERVAL;
use crate::run_state::SharedRunState;
pub use crate::start_error::RunStartError;
use crate::workload::session::WorkloadSession;

type BoxedTask<'a> = Pin<Box<dyn Future<Output = ()> + 'a>>;

pub const TICK_INTERVAL: Micros = Micros(250_000);
const TICKS_PER_SNAPSHOT: u64 = 4;
/// How often [`LiveRun::wait_until`] checks its condition.
const CONDITION_POLL_INTERVAL: Micros = Micros(20_000);

/// After Stop, how long a run with cleanup waits for requests in flight, to learn their IDs.
const STOP_DRAIN_TIMEOUT: Micros = Micros(5_000_000);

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
        let subscribers = (0..shared.plan.subscribers as usize)
            .map(|s| Box::pin(subscriber::run_subscriber(shared.clone(), s)) as BoxedTask);
        let poll_roles = async {
            // The start of the run has already asked all nodes.
            shared.clock.sleep_until(shared.clock.now() + ROLE_POLL_INTERVAL).await;
            shared.poll_node_roles().await;
        };
        let poll_metrics = async {
            // Nodes whose metrics pages can't read are skipped after a few tries.
            shared.clock.sleep_until(shared.clock.now() + ROLE_POLL_INTERVAL).await;
            shared.poll_server_metrics().await;
        };
        let timed: [BoxedTask; 5] = [
            Box::pin(poll_metrics),
            Box::pin(self.run_ticks(on_snapshot)),
            Box::pin(self.run_heartbeat()),
            Box::pin(shared.refresh_leader_periodically()),
            Box::pin(poll_roles),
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

    /// Runs the periodic tasks and takes the snapshots. Never returns.
    async fn run_ticks(&self, on_snapshot: &dyn Fn(&Self)) {
        let shared = &self.shared;
        for number in 0_u64.. {
            shared.clock.sleep_until(shared.clock.now() + TICK_INTERVAL).await;
            shared.run_periodic_tasks();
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
        self.phase.set(LiveRunPhase::Starting);
        if let Some(message) = FaultController::new(shared).unsupported_fault_message() {
            return Err(RunStartError::UnsupportedFault(message));
        }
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
            shared.record_resource_timings();
        }
    }
}
