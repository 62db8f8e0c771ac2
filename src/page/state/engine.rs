//! The page's client of the engine worker: start, stop, connection checks, calibration and
//! snapshots.
//!
//! Snapshots are written to signals at most once per frame.

mod checkpoint;
mod inputs;
mod messages;
mod native;
mod requests;
mod start;
mod watchdog;

use std::cell::RefCell;
use std::collections::VecDeque;
use std::rc::Rc;
use std::sync::Arc;

use fwit_analysis::experiment::view::{ExperimentProgress, ExperimentView};
use fwit_analysis::run::view::{BrowserCalibration, LiveSnapshot, PerSecondView};
use fwit_engine::diagnostics::connection_check::NodeConnectionCheck;
use fwit_engine::load::capacity::CapacityOptions;
use fwit_engine::load::controls::RunControl;
use fwit_plan::plan::Plan;
use fwit_view_model::page::snapshot_buffer::{SnapshotBuffer, extend_history};
use fwit_worker_protocol::native::NativeStatus;
use fwit_worker_protocol::{RunFailure, ToWorker, WorkerQuery};
use leptos::prelude::*;

pub use self::checkpoint::{
    ProgressCheckpoint, run_id_from_lock, run_lock_name, run_name_from_lock,
};
pub use self::inputs::read_data_file;
use self::native::NativeConnection;
pub use self::native::NativeStart;
use self::requests::AddressSearch;
pub use self::requests::{CalibrationState, ConnectionCheckState, TrialState};
use self::watchdog::WorkerWatchdog;
use super::item::LibraryItem;
use crate::browser::frame_scheduler::FrameScheduler;
use crate::browser::listener::EventListener;
use crate::browser::locks::WebLockGuard;
use crate::browser::page_lifecycle::PageLifecycleWatcher;
use crate::browser::worker_link::{WorkerLink, WorkerLinkError};
use crate::browser::{environment, native_engine};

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

/// How a plan is run: its start time, and whether it is a capacity search.
#[derive(Clone, Debug, Default)]
pub struct RunStartOptions {
    /// The earliest start of the load, in milliseconds since the Unix epoch.
    pub begin_at_ms: Option<f64>,
    /// Search for the capacity, instead of running the plan as it is.
    pub capacity: Option<CapacityOptions>,
    pub native: NativeStart,
}

/// The outcome of a run or experiment.
pub type RunOutcome = Result<LibraryItem, RunFailure>;

/// Called with the result of a run.
type RunFinishedCallback = Box<dyn FnOnce(RunOutcome)>;

/// Called with each checkpoint of the run in progress, to save it.
type CheckpointCallback = Box<dyn Fn(&ProgressCheckpoint)>;

/// Called with the result of a calibration.
type CalibrationCallback = Box<dyn FnOnce(Result<BrowserCalibration, String>)>;

/// Called with the probe results of a search for extra addresses.
type AddressSearchCallback = Box<dyn FnOnce(&[NodeConnectionCheck])>;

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

/// A start that waits for the check whether another tab is running a load.
struct PendingStart {
    previous_status: EngineStatus,
    /// Whether the user has pressed Stop in the meantime.
    was_stopped: bool,
}

struct EngineClientInner {
    link: Option<WorkerLink>,
    native: NativeConnection,
    /// Whether the native engine has the current or last run.
    is_native_run: bool,
    inbox: Rc<RefCell<SnapshotBuffer>>,
    scheduler: FrameScheduler,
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
    /// Requests an update when a hidden tab is shown again.
    _visible: Option<EventListener>,
}

impl EngineClient {
    /// Does not start the worker; [`EngineClient::prestart_worker`] or the first request does.
    pub fn new() -> EngineClient {
        let live = RwSignal::new(LiveSnapshot::default());
        let history = RwSignal::new(Vec::new());
        let inbox = Rc::new(RefCell::new(SnapshotBuffer::default()));
        let read = inbox.clone();
        let scheduler = FrameScheduler::new(move || {
            let update = read.borrow_mut().take_update();
            if let Some(update) = update {
                // Most snapshots have no new second. Then the charts over time need no update.
                if !update.seconds.is_empty() {
                    history.update(|h| extend_history(h, update.seconds));
                }
                live.set(update.live);
            }
        });
        let again = scheduler.clone();
        let visible =
            EventListener::on_document("visibilitychange", move |_| again.request_frame());
        let inner = EngineClientInner {
            link: None,
            native: NativeConnection::default(),
            is_native_run: false,
            inbox,
            scheduler,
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
            _visible: visible,
        };
        EngineClient {
            status: RwSignal::new(EngineStatus::Idle),
            native: RwSignal::new(native_engine::stored_token().map(|_| NativeStatus::default())),
            save_error: RwSignal::new(None),
            prefers_browser: RwSignal::new(native::stored_browser_preference()),
            plan: RwSignal::new(None),
            experiment: RwSignal::new(None),
            live,
            history,
            check: RwSignal::new(ConnectionCheckState::NotStarted),
            trial: RwSignal::new(TrialState::NotStarted),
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
        environment::monotonic_now_s() - self.started_s.get_value()
    }

    /// Returns the id of the current or last run.
    pub fn run_id(self) -> String {
        self.inner.with_value(|inner| inner.run_id.clone())
    }

    /// Ends the run now, and keeps what was measured. Does nothing without a run.
    pub fn stop(self) {
        let pending = self.inner.try_update_value(|inner| {
            inner.pending_start.as_mut().map(|pending| pending.was_stopped = true)
        });
        if pending.flatten().is_some() {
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

    /// Returns whether this page has executed this run since it was loaded.
    pub fn was_run_in_this_tab(self, id: &str) -> bool {
        self.inner.with_value(|inner| inner.finished_runs.iter().any(|run| run == id))
    }

    /// Records that the run failed to start or to continue.
    pub fn mark_run_failed(self, messages: Vec<String>) {
        self.inner.update_value(|inner| inner.unload_guard = None);
        self.status.set(EngineStatus::Failed(messages));
        self.unlock_and_terminate_idle_worker();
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

    /// Requests that the next [`ProgressCheckpoint`] contain the whole run so far.
    pub fn request_full_checkpoint(self) {
        // If the worker has ended, the run ends with an error.
        let _ = self.send_message(ToWorker::RequestFullCheckpoint);
    }

    fn terminate_worker(self) {
        self.inner.update_value(|inner| inner.link = None);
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
}
