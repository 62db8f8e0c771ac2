//! The page's client of the engine, which runs the load in a worker or in a native process.
//!
//! This file has its state. Each of its tasks has a module.

mod address_search;
mod calibration;
mod checkpoint;
mod choice;
mod commands;
mod connection_check;
mod finish;
mod inputs;
mod messages;
mod native;
mod pending_start;
mod run_locks;
mod snapshots;
mod start;
mod status;
mod trial;
mod watchdog;
mod worker;

use std::collections::VecDeque;
use std::sync::Arc;

use fwit_analysis::experiment::view::{ExperimentProgress, ExperimentView};
use fwit_analysis::run::view::{LiveSnapshot, PerSecondView};
use fwit_engine::load::capacity::CapacityOptions;
use fwit_plan::plan::Plan;
use fwit_worker_protocol::RunFailure;
use fwit_worker_protocol::native::NativeStatus;
use leptos::prelude::*;

use self::address_search::AddressSearch;
use self::calibration::CalibrationCallback;
pub use self::calibration::CalibrationState;
pub use self::checkpoint::ProgressCheckpoint;
pub use self::connection_check::ConnectionCheckState;
pub use self::inputs::read_data_file;
use self::native::NativeConnection;
pub use self::native::NativeStart;
use self::pending_start::PendingStart;
pub use self::run_locks::{run_id_from_lock, run_lock_name, run_name_from_lock};
use self::snapshots::SnapshotFeed;
pub use self::status::EngineStatus;
pub use self::trial::TrialState;
use self::watchdog::WorkerWatchdog;
use super::item::LibraryItem;
use crate::browser::listener::EventListener;
use crate::browser::locks::WebLockGuard;
use crate::browser::page_lifecycle::PageLifecycleWatcher;
use crate::browser::worker_link::WorkerLink;
use crate::browser::{clock, native_token};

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
            native: RwSignal::new(native_token::stored_token().map(|_| NativeStatus::default())),
            save_error: RwSignal::new(None),
            prefers_browser: RwSignal::new(choice::stored_browser_preference()),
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
        clock::monotonic_now_s() - self.started_s.get_value()
    }

    /// Returns the id of the current or last run.
    pub fn run_id(self) -> String {
        self.inner.with_value(|inner| inner.run_id.clone())
    }
}
