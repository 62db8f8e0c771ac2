//! The page's client of the engine, which runs the load in a worker or in a native process.

mod inputs;
mod probes;
mod watchdog;

use std::cell::RefCell;
use std::collections::VecDeque;
use std::rc::Rc;
use std::sync::Arc;

use futures_channel::oneshot;
use fwit_analysis::experiment::Experiment;
use fwit_analysis::experiment::format::PeriodRecord;
use fwit_analysis::experiment::view::{ExperimentProgress, ExperimentView};
use fwit_analysis::run::view::{LiveSnapshot, PerSecondView, SweepMembership};
use fwit_engine::load::capacity::CapacityOptions;
use fwit_engine::load::controls::RunControl;
use fwit_plan::data::{SharedDraw, SuppliedFile, SuppliedInputs};
use fwit_plan::plan::{DataFileEntry, Plan, PlanDraft};
use fwit_view_model::page::snapshot_buffer::{SnapshotBuffer, extend_history};
use fwit_worker_protocol::native::{NativeLoad, NativeStatus, QueuedRun};
use fwit_worker_protocol::{
    DescribeDataFile, FromWorker, RunFailure, SerializedRunCheckpoint, StartRequest, ToWorker,
    WorkerQuery,
};
use leptos::prelude::*;

use self::probes::{AddressSearch, CalibrationCallback};
use self::watchdog::WorkerWatchdog;
use super::LibraryItem;
use crate::browser::frame_scheduler::FrameScheduler;
use crate::browser::listener::EventListener;
use crate::browser::locks::{WebLockGuard, acquire_in_background};
use crate::browser::page_lifecycle::PageLifecycleWatcher;
use crate::browser::worker_link::{WorkerLink, WorkerLinkError};
use crate::browser::{clock, document, environment, native_socket, prefs, run_id};

pub use self::inputs::read_data_file;
pub use self::probes::{CalibrationState, ConnectionCheckState, TrialState};

const PREFERS_BROWSER_KEY: &str = "prefers-browser";

const FOLLOWED_RUN_KEY: &str = "native-run";

/// How a plan is run: its start time, and whether it is a capacity search.
#[derive(Clone, Debug, Default)]
pub struct RunStartOptions {
    /// The earliest start of the load, in milliseconds since the Unix epoch.
    pub begin_at_ms: Option<f64>,
    pub shared_draw: Option<SharedDraw>,
    /// Search for the capacity, instead of running the plan as it is.
    pub capacity: Option<CapacityOptions>,
    pub native: NativeStart,
    /// Without it, the library computes one.
    pub test_id: Option<String>,
    pub sweep: Option<SweepMembership>,
}

/// The outcome of a run or experiment.
pub type RunOutcome = Result<LibraryItem, RunFailure>;

/// Called with the result of a run.
type RunFinishedCallback = Box<dyn FnOnce(RunOutcome)>;

/// Called with each checkpoint of the run in progress, to save it.
type CheckpointCallback = Box<dyn Fn(&ProgressCheckpoint)>;

/// An experiment in progress.
#[derive(Clone, Debug, PartialEq)]
pub struct RunningExperiment {
    pub name: String,
    /// Names of its variants.
    pub variants: Vec<String>,
    /// `None` until the first period begins.
    pub progress: Option<ExperimentProgress>,
    /// The result of the pairs so far; `None` before the first one is over.
    pub interim_result: Option<Arc<ExperimentView>>,
}

#[derive(Clone, Copy)]
pub struct EngineClient {
    pub status: RwSignal<EngineStatus>,
    /// `None` unless `fwit serve --native` serves this page.
    pub native: RwSignal<Option<NativeStatus>>,
    /// Whether the user has chosen the browser, although there is a native engine.
    prefers_browser: RwSignal<bool>,
    /// Why the native engine could not save its last result.
    pub save_error: RwSignal<Option<String>>,
    /// The plan of the current or last run.
    pub plan: RwSignal<Option<Plan>>,
    /// The current or last experiment; `None` if it was a single run.
    pub experiment: RwSignal<Option<RunningExperiment>>,
    /// The latest snapshot.
    pub live: RwSignal<LiveSnapshot>,
    /// The per-second metrics so far.
    pub history: RwSignal<Vec<PerSecondView>>,
    /// The state of the connection check.
    pub check: RwSignal<ConnectionCheckState>,
    /// The state of the trial, which sends one request of each operation.
    pub trial: RwSignal<TrialState>,
    /// The form at the start of that trial.
    pub tried_draft: RwSignal<PlanDraft>,
    pub inputs: RwSignal<inputs::UserInputs>,
    /// Whether a search for extra addresses is in progress.
    pub is_searching_addresses: RwSignal<bool>,
    /// Seconds since the worker's last message during a run. `None` until the watchdog's threshold
    /// is reached.
    pub unresponsive_s: RwSignal<Option<u32>>,
    /// How fast this browser is.
    pub calibration: RwSignal<CalibrationState>,
    /// When the run was started, in seconds on the page's monotonic clock.
    started_s: StoredValue<f64>,
    inner: StoredValue<EngineClientInner, LocalStorage>,
}

struct EngineClientInner {
    link: Option<WorkerLink>,
    native: NativeConnection,
    /// Whether the native engine has the current or last run.
    is_native_run: bool,
    snapshots: SnapshotFeed,
    on_end: Option<RunFinishedCallback>,
    on_checkpoint: Option<CheckpointCallback>,
    pending_start: Option<PendingStart>,
    /// The id of the current or last run.
    run_id: String,
    /// The ids of the runs that this page has executed since it was loaded.
    finished_runs: Vec<String>,
    /// Locks that show other tabs that this one is running a load. They are held until the run is
    /// saved.
    locks: Vec<WebLockGuard>,
    watchdog: WorkerWatchdog,
    /// Identifies the latest connection check. Replies to earlier ones are ignored.
    latest_check_id: u32,
    /// Callbacks that wait for the calibration.
    on_calibrated: Vec<CalibrationCallback>,
    /// Searches for extra addresses. The first one is in progress, the others wait.
    address_searches: VecDeque<AddressSearch>,
    /// Reports to the worker when the page is hidden or frozen during a run.
    lifecycle: Option<PageLifecycleWatcher>,
    /// Makes the browser ask before the user leaves the page during a run.
    unload_guard: Option<EventListener>,
}

impl EngineClient {
    /// Does not start the worker; [`EngineClient::prestart_worker`] or the first request does.
    pub fn new() -> EngineClient {
        let live = RwSignal::new(LiveSnapshot::default());
        let history = RwSignal::new(Vec::new());
        let inner = EngineClientInner {
            link: None,
            native: NativeConnection::default(),
            is_native_run: false,
            snapshots: SnapshotFeed::new(live, history),
            on_end: None,
            on_checkpoint: None,
            pending_start: None,
            run_id: String::new(),
            finished_runs: Vec::new(),
            locks: Vec::new(),
            watchdog: WorkerWatchdog::default(),
            latest_check_id: 0,
            on_calibrated: Vec::new(),
            address_searches: VecDeque::new(),
            lifecycle: None,
            unload_guard: None,
        };
        EngineClient {
            status: RwSignal::new(EngineStatus::Idle),
            native: RwSignal::new(native_socket::stored_token().map(|_| NativeStatus::default())),
            save_error: RwSignal::new(None),
            prefers_browser: RwSignal::new(stored_browser_preference()),
            plan: RwSignal::new(None),
            experiment: RwSignal::new(None),
            live,
            history,
            check: RwSignal::new(ConnectionCheckState::NotStarted),
            trial: RwSignal::new(TrialState::NotStarted),
            tried_draft: RwSignal::default(),
            inputs: RwSignal::default(),
            is_searching_addresses: RwSignal::new(false),
            unresponsive_s: RwSignal::new(None),
            calibration: RwSignal::new(CalibrationState::default()),
            started_s: StoredValue::new(0.0),
            inner: StoredValue::new_local(inner),
        }
    }

    /// Returns whether the current or last run or experiment is simulated.
    pub fn is_simulated(self) -> bool {
        self.plan.with_untracked(|p| p.as_ref().is_some_and(|p| p.cluster.sim.is_some()))
    }

    /// Returns the wall-clock seconds since the run was started.
    pub fn elapsed_s(self) -> f64 {
        clock::monotonic_now_s() - self.started_s.get_value()
    }

    /// Returns the id of the current or last run.
    pub fn run_id(self) -> String {
        self.inner.with_value(|inner| inner.run_id.clone())
    }

    /// Starts a run. `on_end` is called once, at its end.
    ///
    /// # Errors
    /// When a run is in progress, or the worker can't be started.
    pub fn start_run(
        self,
        plan: Plan,
        api_key: Option<String>,
        options: RunStartOptions,
        on_checkpoint: CheckpointCallback,
        on_end: RunFinishedCallback,
    ) -> Result<(), String> {
        let RunStartOptions { begin_at_ms, shared_draw, capacity, native, test_id, sweep } =
            options;
        let mut start = StartRequest {
            begin_at_ms,
            capacity,
            test_id,
            sweep_membership: sweep,
            ..self.new_start_request(plan.to_source_json(), &[&plan], api_key)
        };
        start.inputs.shared_draw = shared_draw;
        self.start_in_engine(start, native, plan, None, on_end)?;
        self.inner.update_value(|inner| inner.on_checkpoint = Some(on_checkpoint));
        Ok(())
    }

    /// Starts an experiment, like [`EngineClient::start_run`]. With `periods`, the experiment
    /// resumes after them, with the same id. `on_checkpoint` is called after each pair with the
    /// experiment so far.
    pub fn start_experiment(
        self,
        experiment: &Experiment,
        periods: Vec<PeriodRecord>,
        native: NativeStart,
        api_key: Option<String>,
        on_checkpoint: CheckpointCallback,
        on_end: RunFinishedCallback,
    ) -> Result<(), String> {
        let mut file = experiment.file.clone();
        let resumed = (!periods.is_empty()).then(|| (file.id.clone(), file.started_at.clone()));
        file.periods = periods;
        let json = fwit_plan::json::to_compact_string(&file);
        let plan = experiment
            .variants
            .first()
            .map(|variant| variant.plan.clone())
            .ok_or("It has no variants.")?;
        let running = RunningExperiment {
            name: experiment.file.name.clone(),
            variants: experiment.variants.iter().map(|variant| variant.name.clone()).collect(),
            progress: None,
            interim_result: None,
        };
        let mut start = self.new_start_request(json, &experiment.plans(), api_key);
        if let Some((id, started_at)) = resumed {
            start.since_start_s = clock::seconds_since(&started_at).unwrap_or_default();
            start.run_id = id;
            start.started_at = started_at;
        }
        self.start_in_engine(start, native, plan, Some(running), on_end)?;
        self.inner.update_value(|inner| inner.on_checkpoint = Some(on_checkpoint));
        Ok(())
    }

    /// Returns an error if a run, a connection check or a calibration is in progress.
    pub fn ensure_idle(self) -> Result<(), String> {
        if self.status.get_untracked().is_busy() {
            return Err("A run is in progress: stop it first.".into());
        }
        if self.check.get_untracked() == ConnectionCheckState::Running {
            return Err("The connection check is in progress: wait for it to finish.".into());
        }
        if self.calibration.with_untracked(|c| c.running) {
            return Err("The browser's speed is being measured: wait for it to finish.".into());
        }
        Ok(())
    }

    fn new_start_request(
        self,
        plan_json: String,
        plans: &[&Plan],
        api_key: Option<String>,
    ) -> StartRequest {
        StartRequest {
            plan_json,
            api_key,
            inputs: self.take_inputs_for(plans),
            run_id: run_id::new_run_id(),
            started_at: clock::now_rfc3339(),
            environment: environment::describe_environment(),
            calibration: self.calibration.with_untracked(|c| c.latest.clone()),
            ..StartRequest::default()
        }
    }

    fn start_in_engine(
        self,
        start: StartRequest,
        native: NativeStart,
        plan: Plan,
        experiment: Option<RunningExperiment>,
        on_end: RunFinishedCallback,
    ) -> Result<(), String> {
        self.ensure_idle()?;
        let is_native = !matches!(native, NativeStart::IfSelected) || self.runs_natively(&plan);
        let (run_id, message) = start_message(start, native, experiment.is_some())?;
        let locks = if plan.cluster.sim.is_some() {
            Vec::new()
        } else {
            acquire_run_locks(&run_id, &plan.name)
        };
        self.inner.update_value(|inner| inner.is_native_run = is_native);
        self.send_message(message).map_err(|error| error.to_string())?;
        if is_native {
            remember_followed_run(&run_id);
        }
        // A native load does not depend on the page.
        let lifecycle = (!is_native).then(|| self.forward_disturbances());
        self.inner.update_value(|inner| {
            inner.snapshots.clear();
            inner.on_end = Some(on_end);
            inner.on_checkpoint = None;
            inner.run_id = run_id;
            inner.locks = locks;
            inner.lifecycle = lifecycle;
            inner.unload_guard =
                EventListener::on_window("beforeunload", |event| event.prevent_default())
                    .filter(|_| !is_native);
        });
        self.started_s.set_value(clock::monotonic_now_s());
        self.live.set(LiveSnapshot::default());
        self.history.set(Vec::new());
        self.plan.set(Some(plan));
        self.experiment.set(experiment);
        self.status.set(EngineStatus::Starting);
        self.start_watchdog();
        Ok(())
    }

    /// Tells the worker when the page is hidden or frozen, until the watcher is dropped.
    fn forward_disturbances(self) -> PageLifecycleWatcher {
        PageLifecycleWatcher::watch(move |kind, is_active| {
            // If the worker has terminated, the disturbance no longer matters.
            let _ = self.send_message(ToWorker::Disturbance { kind, is_active });
        })
    }

    // The choice between the browser and the native engine. Simulations, and all work that sends no
    // request, stay in the browser.

    /// Tracks the choice.
    pub fn sends_natively(self) -> bool {
        self.native.read().is_some() && !self.prefers_browser.get()
    }

    pub fn runs_natively(self, plan: &Plan) -> bool {
        plan.cluster.sim.is_none() && untrack(|| self.sends_natively())
    }

    /// The choice lasts as long as the token, so a new process is preselected again.
    pub fn select_engine(self, is_native: bool) {
        let token = native_socket::stored_token().filter(|_| !is_native);
        prefs::set_session_value(PREFERS_BROWSER_KEY, &token.unwrap_or_default());
        self.prefers_browser.set(!is_native);
        self.check.set(ConnectionCheckState::NotStarted);
        self.trial.set(TrialState::NotStarted);
    }

    /// Like [`EngineClient::send_request`], for a request that contacts the nodes.
    pub fn send_to_selected_engine<Q: WorkerQuery + 'static>(
        self,
        request: Q,
        on_response: impl FnOnce(Result<Q::Reply, String>) + 'static,
    ) {
        if !untrack(|| self.sends_natively()) {
            return self.send_request(request, on_response);
        }
        let response = self.native_link().send_request(request);
        leptos::task::spawn_local(async move { on_response(response.await) });
    }

    /// Ends the run now, and keeps what was measured. Does nothing without a run.
    pub fn stop(self) {
        if self.cancel_pending_start() {
            return;
        }
        if matches!(self.status.get_untracked(), EngineStatus::Starting | EngineStatus::Running) {
            self.status.set(EngineStatus::Stopping);
            self.force_stop_if_unresponsive();
            if let Err(error) = self.send_message(ToWorker::Stop) {
                self.finish_run(Err(error.to_string().into()));
            }
        }
    }

    /// Sends a user's control command to the current run. Does nothing without a run.
    pub fn send_control(self, control: RunControl) {
        if self.status.get_untracked() == EngineStatus::Running {
            // If the worker has ended, the watchdog reports that.
            let _ = self.send_message(ToWorker::Control(control));
        }
    }

    /// Requests that the next checkpoint contain the whole run so far.
    pub fn request_full_checkpoint(self) {
        // If the worker has ended, the run ends with an error.
        let _ = self.send_message(ToWorker::RequestFullCheckpoint);
    }

    /// Shows the status `Starting` before the check for loads of other tabs has ended, so that
    /// scripts see the run at once.
    pub fn show_pending_start(self) {
        let pending =
            PendingStart { previous_status: self.status.get_untracked(), was_stopped: false };
        self.inner.update_value(|inner| inner.pending_start = Some(pending));
        self.status.set(EngineStatus::Starting);
        document::set_root_data_attribute(
            "fwit",
            Some(EngineStatus::Starting.data_attribute_value()),
        );
    }

    /// Records that the user has pressed Stop. Returns `false` if no start is pending.
    fn cancel_pending_start(self) -> bool {
        let pending = self.inner.try_update_value(|inner| {
            inner.pending_start.as_mut().map(|pending| pending.was_stopped = true)
        });
        pending.flatten().is_some()
    }

    /// Ends the pending start after the check of other tabs, and restores the previous status.
    /// Returns whether the user has pressed Stop in the meantime.
    pub fn take_pending_start_cancelled(self) -> bool {
        let pending = self.inner.try_update_value(|inner| inner.pending_start.take()).flatten();
        let Some(pending) = pending else { return false };
        self.status.set(pending.previous_status);
        pending.was_stopped
    }

    /// Applies the messages of the current run's engine to the page's state.
    fn handle_worker_message(self, message: Result<FromWorker, WorkerLinkError>) {
        self.record_worker_activity();
        match message {
            Ok(FromWorker::Snapshot(snapshot)) => {
                self.inner.with_value(|inner| inner.snapshots.push(*snapshot));
            }
            Ok(FromWorker::Started { .. }) => {
                if self.status.get_untracked() == EngineStatus::Starting {
                    self.status.set(EngineStatus::Running);
                }
            }
            Ok(FromWorker::PeriodStarted(progress)) => {
                // Each period has its own seconds.
                self.inner.with_value(|inner| inner.snapshots.clear());
                self.history.set(Vec::new());
                self.experiment.update(|e| {
                    if let Some(e) = e {
                        e.progress = Some(progress);
                    }
                });
            }
            Ok(FromWorker::RunCheckpoint(checkpoint)) => {
                self.notify_checkpoint(&ProgressCheckpoint::Run(*checkpoint));
            }
            Ok(FromWorker::Finished(opened)) => {
                self.finish_run(Ok(LibraryItem::Run(Arc::from(opened))));
            }
            Ok(FromWorker::ExperimentCheckpoint(opened)) => {
                self.experiment.update(|e| {
                    if let Some(e) = e {
                        e.interim_result = Some(Arc::new(opened.view.clone()));
                    }
                });
                self.notify_checkpoint(&ProgressCheckpoint::Experiment(LibraryItem::Experiment(
                    Arc::from(opened),
                )));
            }
            Ok(FromWorker::ExperimentFinished(opened)) => {
                self.finish_run(Ok(LibraryItem::Experiment(Arc::from(opened))));
            }
            Ok(FromWorker::Failed(failure)) => self.fail_current_run(failure),
            Ok(_) => {}
            Err(error) => self.fail_current_run(error.to_string().into()),
        }
    }

    /// Ends the run in progress with these errors.
    fn fail_current_run(self, failure: RunFailure) {
        if self.status.get_untracked().is_busy() {
            self.finish_run(Err(failure));
        }
    }

    fn notify_checkpoint(self, checkpoint: &ProgressCheckpoint) {
        self.inner.with_value(|inner| {
            if let Some(on_checkpoint) = &inner.on_checkpoint {
                on_checkpoint(checkpoint);
            }
        });
    }

    fn finish_run(self, outcome: RunOutcome) {
        self.stop_watchdog();
        let on_end = self.inner.try_update_value(|inner| {
            inner.lifecycle = None;
            inner.on_end.take()
        });
        if let Some(on_end) = on_end.flatten() {
            on_end(outcome);
        }
    }

    /// Records that the run with this id has finished, and whether it was saved in the browser's
    /// store.
    pub fn mark_run_finished(self, id: &str, is_saved: bool) {
        if is_saved {
            self.inner.update_value(|inner| inner.unload_guard = None);
        }
        self.inner.update_value(|inner| inner.finished_runs.push(id.to_string()));
        self.status.set(EngineStatus::Done(id.to_string()));
        self.unlock_and_terminate_idle_worker();
    }

    /// Records that the run failed to start or to continue.
    pub fn mark_run_failed(self, messages: Vec<String>) {
        self.inner.update_value(|inner| inner.unload_guard = None);
        self.status.set(EngineStatus::Failed(messages));
        self.unlock_and_terminate_idle_worker();
    }

    /// Returns whether this page has executed this run since it was loaded.
    pub fn was_run_in_this_tab(self, id: &str) -> bool {
        self.inner.with_value(|inner| inner.finished_runs.iter().any(|run| run == id))
    }

    /// Releases the run's locks, and terminates the worker if it has no pending requests, because
    /// only that frees its memory. A new worker is started when needed.
    fn unlock_and_terminate_idle_worker(self) {
        self.inner.update_value(|inner| inner.locks.clear());
        let has_pending_requests = self
            .inner
            .with_value(|inner| inner.link.as_ref().is_some_and(WorkerLink::has_pending_requests));
        if !has_pending_requests {
            self.terminate_worker();
        }
    }

    /// Starts the worker in advance, so that a load does not wait for it.
    pub fn prestart_worker(self) {
        // If it can't be started, the next request tries again and reports the error.
        let _ = self.ensure_worker_started();
    }

    fn ensure_worker_started(self) -> Result<(), WorkerLinkError> {
        let has_link = self.inner.with_value(|inner| inner.link.is_some());
        if !has_link {
            let link = WorkerLink::spawn("fwit engine", move |message| {
                if message.is_err() {
                    // The link can't be dropped inside one of its own listeners.
                    leptos::task::spawn_local(async move { self.terminate_worker() });
                }
                if !self.is_native_run() {
                    self.handle_worker_message(message);
                }
            })?;
            self.inner.update_value(|inner| inner.link = Some(link));
        }
        Ok(())
    }

    /// Sends a message to the engine of the current run.
    fn send_message(self, message: ToWorker) -> Result<(), WorkerLinkError> {
        if self.is_native_run() {
            return self.native_link().send(message);
        }
        self.ensure_worker_started()?;
        self.inner.with_value(|inner| inner.link.as_ref().map_or(Ok(()), |link| link.send(message)))
    }

    /// Sends a request to the worker. `on_response` is called once, with the response or an error.
    pub fn send_request<Q: WorkerQuery + 'static>(
        self,
        request: Q,
        on_response: impl FnOnce(Result<Q::Reply, String>) + 'static,
    ) {
        let started = self.ensure_worker_started().map_err(|error| error.to_string());
        let response = self
            .inner
            .with_value(|inner| inner.link.as_ref().map(|link| link.send_request(request)));
        leptos::task::spawn_local(async move {
            on_response(match response {
                Some(response) => response.await,
                None => Err(started.err().unwrap_or_default()),
            });
        });
    }

    fn terminate_worker(self) {
        self.inner.update_value(|inner| inner.link = None);
    }

    pub fn is_native_run(self) -> bool {
        self.inner.with_value(|inner| inner.is_native_run)
    }

    /// Connects to the native engine, if there is one. Returns the load that this tab should show.
    pub async fn connect_to_native_engine(self) -> Result<Option<NativeLoad>, String> {
        if self.native.read_untracked().is_none() {
            return Ok(None);
        }
        let (on_connected, connected) = oneshot::channel();
        self.inner.update_value(|inner| inner.native.on_connected = Some(on_connected));
        self.native_link();
        let load = connected.await.unwrap_or(Ok(None));
        if load.is_err() && native_socket::forget_token_of_earlier_server().await {
            self.native.set(None);
            return Ok(None);
        }
        let followed = prefs::get_session_value(FOLLOWED_RUN_KEY).unwrap_or_default();
        Ok(load?
            .filter(|load| load.is_unattended || load.runs.iter().any(|run| run.id == followed)))
    }

    /// Connects if necessary.
    fn native_link(self) -> Rc<WorkerLink> {
        self.inner.with_value(|inner| inner.native.link.clone()).unwrap_or_else(|| {
            let link = Rc::new(WorkerLink::connect_to_native_engine(move |message| {
                self.handle_native_message(message);
            }));
            self.inner.update_value(|inner| inner.native.link = Some(link.clone()));
            link
        })
    }

    fn handle_native_message(self, message: Result<FromWorker, WorkerLinkError>) {
        let report = |result| {
            let waiting = self.inner.try_update_value(|inner| inner.native.on_connected.take());
            // The caller may no longer wait.
            let _ = waiting.flatten().map(|on_connected| on_connected.send(result));
        };
        match message {
            Ok(FromWorker::NativeStatus(mut status)) => {
                report(Ok(status.load.take()));
                return self.native.set(Some(status));
            }
            Ok(
                FromWorker::Finished(_) | FromWorker::ExperimentFinished(_) | FromWorker::Failed(_),
            ) => forget_followed_run(),
            Err(ref error) => {
                report(Err(error.to_string()));
                self.inner.update_value(|inner| inner.native.link = None);
            }
            Ok(FromWorker::SaveFailed(error)) => return self.save_error.set(Some(error)),
            Ok(_) => {}
        }
        if self.is_native_run() {
            self.handle_worker_message(message);
        }
    }

    /// Checks a file against a protocol, and keeps it. `on_done` gets its entry for the plan.
    pub fn add_data_file(
        self,
        protocol_json: String,
        file: SuppliedFile,
        on_done: impl FnOnce(Result<DataFileEntry, String>) + 'static,
    ) {
        self.send_request(DescribeDataFile { protocol_json, file: file.clone() }, move |reply| {
            let entry = reply.and_then(|json| {
                fwit_plan::json::parse_json::<DataFileEntry>(json.as_bytes())
                    .map_err(|error| error.to_string())
            });
            if let Ok(entry) = &entry {
                self.inputs.update(|inputs| inputs.add_picked_file(file, entry));
            }
            on_done(entry);
        });
    }

    pub fn take_inputs_for(self, plans: &[&Plan]) -> SuppliedInputs {
        self.inputs.try_update_untracked(|inputs| inputs.take_for(plans)).unwrap_or_default()
    }
}

/// A checkpoint of the run or experiment in progress.
pub enum ProgressCheckpoint {
    /// The state of a run, every five seconds.
    Run(SerializedRunCheckpoint),
    /// The experiment so far, after each pair.
    Experiment(LibraryItem),
}

/// The state of the engine.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum EngineStatus {
    /// Nothing was started yet.
    Idle,
    Starting,
    /// A run is in progress.
    Running,
    Stopping,
    /// The last run ended normally, and has this id.
    Done(String),
    /// The last run failed to start or to continue, with these errors.
    Failed(Vec<String>),
}

impl EngineStatus {
    /// Returns whether a run is in progress.
    pub fn is_busy(&self) -> bool {
        matches!(self, EngineStatus::Starting | EngineStatus::Running | EngineStatus::Stopping)
    }

    /// Returns the value of the root element's `data-fwit`.
    pub fn data_attribute_value(&self) -> &'static str {
        match self {
            EngineStatus::Idle => "idle",
            EngineStatus::Starting | EngineStatus::Running | EngineStatus::Stopping => "running",
            EngineStatus::Done(_) => "done",
            EngineStatus::Failed(_) => "error",
        }
    }
}

/// Writes the engine's snapshots to signals, at most once per frame.
struct SnapshotFeed {
    buffer: Rc<RefCell<SnapshotBuffer>>,
    scheduler: FrameScheduler,
    /// Requests an update when a hidden tab is shown again.
    _visibility: Option<EventListener>,
}

impl SnapshotFeed {
    fn new(live: RwSignal<LiveSnapshot>, history: RwSignal<Vec<PerSecondView>>) -> SnapshotFeed {
        let buffer = Rc::new(RefCell::new(SnapshotBuffer::default()));
        let pending = buffer.clone();
        let scheduler = FrameScheduler::new(move || {
            let Some(update) = pending.borrow_mut().take_update() else { return };
            // Most snapshots have no new second. Then the charts over time need no update.
            if !update.seconds.is_empty() {
                history.update(|history| extend_history(history, update.seconds));
            }
            live.set(update.live);
        });
        let on_visible = scheduler.clone();
        let visibility =
            EventListener::on_document("visibilitychange", move |_| on_visible.request_frame());
        SnapshotFeed { buffer, scheduler, _visibility: visibility }
    }

    fn push(&self, snapshot: LiveSnapshot) {
        self.buffer.borrow_mut().push_snapshot(snapshot);
        self.scheduler.request_frame();
    }

    /// Drops the snapshots that were not shown yet.
    fn clear(&self) {
        *self.buffer.borrow_mut() = SnapshotBuffer::default();
    }
}

/// Returns the id of the run that the page will show, and the message that starts or follows it.
fn start_message(
    mut start: StartRequest,
    native: NativeStart,
    is_experiment: bool,
) -> Result<(String, ToWorker), String> {
    Ok(match native {
        NativeStart::Follow(run_id) => (run_id.clone(), ToWorker::Follow { run_id }),
        NativeStart::Sweep(runs) => {
            let first = runs.first().ok_or("The sweep has no runs.")?.id.clone();
            start.sweep = runs;
            (first, ToWorker::Start(start.into()))
        }
        NativeStart::IfSelected if is_experiment => {
            (start.run_id.clone(), ToWorker::Experiment(start.into()))
        }
        NativeStart::IfSelected => (start.run_id.clone(), ToWorker::Start(start.into())),
    })
}

fn stored_browser_preference() -> bool {
    prefs::get_session_value(PREFERS_BROWSER_KEY)
        .is_some_and(|value| Some(value) == native_socket::stored_token())
}

const RUN_LOCK_PREFIX: &str = "fwit-run ";

/// Prefix of the lock whose name contains the name of a tab's run.
const LOAD_LOCK_PREFIX: &str = "fwit-load ";

/// Returns the name of the lock that a tab holds until a run is over and saved in the library.
pub fn run_lock_name(id: &str) -> String {
    format!("{RUN_LOCK_PREFIX}{id}")
}

/// Requests both locks of a run. One has its id, for tabs that wait for its end. The other has its
/// name, for messages.
fn acquire_run_locks(id: &str, name: &str) -> Vec<WebLockGuard> {
    let names = [run_lock_name(id), format!("{LOAD_LOCK_PREFIX}{name}")];
    names.iter().filter_map(|name| acquire_in_background(name)).collect()
}

/// Returns the id of the run that this lock belongs to; `None` for other locks.
pub fn run_id_from_lock(lock: &str) -> Option<&str> {
    lock.strip_prefix(RUN_LOCK_PREFIX)
}

/// Returns the name of the run that this lock belongs to; `None` for other locks.
pub fn run_name_from_lock(lock: &str) -> Option<&str> {
    lock.strip_prefix(LOAD_LOCK_PREFIX)
}

struct PendingStart {
    previous_status: EngineStatus,
    /// Whether the user has pressed Stop in the meantime.
    was_stopped: bool,
}

/// What a start asks of the native engine.
#[derive(Clone, Debug, Default)]
pub enum NativeStart {
    #[default]
    IfSelected,
    /// Start all these runs, and show the first.
    Sweep(Vec<QueuedRun>),
    /// Show the run with this ID, which the engine has already started.
    Follow(String),
}

#[derive(Default)]
struct NativeConnection {
    link: Option<Rc<WorkerLink>>,
    on_connected: Option<oneshot::Sender<Result<Option<NativeLoad>, String>>>,
}

/// After a reload, the tab takes this run over, even if its old connection still seems open.
fn remember_followed_run(id: &str) {
    prefs::set_session_value(FOLLOWED_RUN_KEY, id);
}

fn forget_followed_run() {
    prefs::set_session_value(FOLLOWED_RUN_KEY, "");
}
