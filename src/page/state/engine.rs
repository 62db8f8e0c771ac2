//! The page's interface to the engine in its worker: start, stop, check, calibrate, and snapshots.
//!
//! Invariant: snapshots are written to signals at most once per frame.

mod asks;
mod keep;
mod watchdog;

use std::cell::RefCell;
use std::collections::VecDeque;
use std::rc::Rc;
use std::sync::Arc;

use leptos::prelude::*;

use self::asks::Look;
pub use self::asks::{Calibrated, Check, Trial};
use self::keep::lock_run;
pub use self::keep::{Keep, name_of_load, run_lock};
use self::watchdog::Watchdog;
use super::item::Item;
use crate::browser::frame::FramePump;
use crate::browser::listener::Listener;
use crate::browser::locks::Held;
use crate::browser::page_lifecycle::PageLifecycle;
use crate::browser::worker_link::{LinkError, WorkerLink};
use crate::browser::{document, environment};
use fwit_engine::capacity::Question;
use fwit_engine::check::NodeCheck;
use fwit_engine::controls::Control;
use fwit_messages::{Ask, Failure, FromWorker, Start, ToWorker};
use fwit_model::plan::{Plan, wire};
use fwit_present::inbox::{Inbox, extend_history};
use fwit_report::experiment::Experiment;
use fwit_report::experiment::view::{ExperimentView, Progress};
use fwit_report::experiment::wire::PeriodFile;
use fwit_report::run::view::{Calibration, Live, Second};

/// The state of the engine.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Status {
    /// Nothing was started yet.
    Idle,
    Starting,
    /// A run is in progress.
    Running,
    Stopping,
    /// The last run ended normally, and has this id.
    Done(String),
    /// The last run could not start or continue, for these reasons.
    Failed(Vec<String>),
}

impl Status {
    /// Returns whether a run is in progress.
    pub fn is_busy(&self) -> bool {
        matches!(self, Status::Starting | Status::Running | Status::Stopping)
    }

    /// Returns the value of the root element's `data-fwit`.
    pub fn name(&self) -> &'static str {
        match self {
            Status::Idle => "idle",
            Status::Starting | Status::Running | Status::Stopping => "running",
            Status::Done(_) => "done",
            Status::Failed(_) => "error",
        }
    }
}

/// How a plan is run.
#[derive(Clone, Debug, Default)]
pub struct Way {
    /// The earliest start of the load, ms since 1970.
    pub begin_at_ms: Option<f64>,
    /// Search for the capacity, instead of running the plan as it is.
    pub capacity: Option<Question>,
}

/// The result of a run: the run or the experiment, or why there is none.
pub type RunEnd = Result<Item, Failure>;

/// Called with the result of a run.
type OnEnd = Box<dyn FnOnce(RunEnd)>;

/// Called with the state of the run in progress, to save it.
type OnKept = Box<dyn Fn(&Keep)>;

/// Called with the result of a calibration.
type OnCalibrated = Box<dyn FnOnce(Result<Calibration, String>)>;

/// Called with the answers of addresses in a search for extra addresses.
type OnAddressesLooked = Box<dyn FnOnce(&[NodeCheck])>;

/// An experiment in progress.
#[derive(Clone, Debug, PartialEq)]
pub struct RunningExperiment {
    pub name: String,
    /// Names of its variants.
    pub variants: Vec<String>,
    /// `None` until the first period begins.
    pub progress: Option<Progress>,
    /// The result of the pairs so far; `None` before the first one is over.
    pub so_far: Option<Arc<ExperimentView>>,
}

#[derive(Clone, Copy)]
pub struct Engine {
    pub status: RwSignal<Status>,
    /// The plan of the current or last run.
    pub plan: RwSignal<Option<Plan>>,
    /// The current or last experiment; `None` if it was a single run.
    pub experiment: RwSignal<Option<RunningExperiment>>,
    /// The latest snapshot.
    pub live: RwSignal<Live>,
    /// All seconds so far.
    pub history: RwSignal<Vec<Second>>,
    /// The state of the connection check.
    pub check: RwSignal<Check>,
    /// The state of the test that sends one request of each operation.
    pub trial: RwSignal<Trial>,
    /// Whether a search for extra addresses is in progress.
    pub looking: RwSignal<bool>,
    /// For how many seconds the worker has sent nothing during a run; `None` below five seconds.
    pub silent_s: RwSignal<Option<u32>>,
    /// How fast this browser is.
    pub calibration: RwSignal<Calibrated>,
    /// When the run was started, on the page's clock, s.
    began_s: StoredValue<f64>,
    inner: StoredValue<Inner, LocalStorage>,
}

struct Inner {
    link: Option<WorkerLink>,
    inbox: Rc<RefCell<Inbox>>,
    pump: FramePump,
    on_end: Option<OnEnd>,
    on_kept: Option<OnKept>,
    /// The status before a run was announced, and whether the user has stopped it since.
    announced: Option<(Status, bool)>,
    /// The id of the current or last run.
    run_id: String,
    /// The runs of this page since it was opened.
    finished_runs: Vec<String>,
    /// Locks that show other tabs that this one is running a load. They are held until the run is
    /// saved.
    locks: Vec<Held>,
    watchdog: Watchdog,
    /// Callbacks that wait for the calibration.
    on_calibrated: Vec<OnCalibrated>,
    /// Searches for extra addresses. The first one is in progress, the others wait.
    looks: VecDeque<Look>,
    /// Reports to the worker when the page is hidden or frozen during a run.
    lifecycle: Option<PageLifecycle>,
    /// Makes the browser ask before the user leaves the page during a run.
    guard: Option<Listener>,
    /// Requests an update when a hidden tab is shown again.
    _visible: Option<Listener>,
}

impl Engine {
    /// Does not start the worker. The first run or check does that.
    pub fn new() -> Engine {
        let (live, history) = (RwSignal::new(Live::default()), RwSignal::new(Vec::new()));
        let inbox = Rc::new(RefCell::new(Inbox::default()));
        let read = inbox.clone();
        let pump = FramePump::new(move || {
            let update = read.borrow_mut().take();
            if let Some(update) = update {
                // Most snapshots have no new second. Then the charts over time need no update.
                if !update.seconds.is_empty() {
                    history.update(|h| extend_history(h, update.seconds));
                }
                live.set(update.live);
            }
        });
        let again = pump.clone();
        let visible = Listener::on_document("visibilitychange", move |_| again.request());
        let inner = Inner {
            link: None,
            inbox,
            pump,
            on_end: None,
            on_kept: None,
            announced: None,
            run_id: String::new(),
            finished_runs: Vec::new(),
            locks: Vec::new(),
            watchdog: Watchdog::default(),
            on_calibrated: Vec::new(),
            looks: VecDeque::new(),
            lifecycle: None,
            guard: None,
            _visible: visible,
        };
        Engine {
            status: RwSignal::new(Status::Idle),
            plan: RwSignal::new(None),
            experiment: RwSignal::new(None),
            live,
            history,
            check: RwSignal::new(Check::None),
            trial: RwSignal::new(Trial::None),
            looking: RwSignal::new(false),
            silent_s: RwSignal::new(None),
            calibration: RwSignal::new(Calibrated::default()),
            began_s: StoredValue::new(0.0),
            inner: StoredValue::new_local(inner),
        }
    }

    /// Returns whether the current or last run or experiment is simulated.
    pub fn is_simulated(self) -> bool {
        self.plan.with_untracked(|p| p.as_ref().is_some_and(|p| p.cluster.sim.is_some()))
    }

    /// Returns the real time since the run was started, s.
    pub fn passed_s(self) -> f64 {
        environment::now_s() - self.began_s.get_value()
    }

    /// Starts a run. `on_end` is called once, at its end.
    ///
    /// # Errors
    /// When a run is in progress, or the worker can't be started.
    pub fn start(
        self,
        plan: Plan,
        api_key: Option<String>,
        way: Way,
        on_kept: OnKept,
        on_end: OnEnd,
    ) -> Result<(), String> {
        let Way { begin_at_ms, capacity } = way;
        let message = |start: Box<Start>| {
            ToWorker::Start(Box::new(Start { begin_at_ms, capacity, ..*start }))
        };
        self.begin(message, wire::to_json(&plan), plan, api_key, None, on_end)?;
        self.inner.update_value(|inner| inner.on_kept = Some(on_kept));
        Ok(())
    }

    /// Starts an experiment, like [`Engine::start`]. With `periods`, the experiment continues after
    /// them, with the same id. `on_kept` is called after each pair with the experiment so far.
    pub fn start_experiment(
        self,
        experiment: &Experiment,
        periods: Vec<PeriodFile>,
        api_key: Option<String>,
        on_kept: OnKept,
        on_end: OnEnd,
    ) -> Result<(), String> {
        let mut file = experiment.file.clone();
        let begun = (!periods.is_empty()).then(|| (file.id.clone(), file.started_at.clone()));
        file.periods = periods;
        let json = fwit_model::json::write(&file);
        let plan = experiment
            .variants
            .first()
            .map(|variant| variant.plan.clone())
            .ok_or("It has no variants.")?;
        let under_way = RunningExperiment {
            name: experiment.file.name.clone(),
            variants: experiment.variants.iter().map(|variant| variant.name.clone()).collect(),
            progress: None,
            so_far: None,
        };
        self.begin(ToWorker::Experiment, json, plan, api_key, Some((under_way, begun)), on_end)?;
        self.inner.update_value(|inner| inner.on_kept = Some(on_kept));
        Ok(())
    }

    /// Checks whether a run may start.
    pub fn is_free(self) -> Result<(), String> {
        if self.status.get_untracked().is_busy() {
            return Err("A run is under way: stop it first.".into());
        }
        if self.check.get_untracked() == Check::Running {
            return Err("The connection check is under way: wait for its end.".into());
        }
        if self.calibration.with_untracked(|c| c.running) {
            return Err("The browser's speed is being measured: wait for its end.".into());
        }
        Ok(())
    }

    fn begin(
        self,
        message: impl FnOnce(Box<Start>) -> ToWorker,
        plan_json: String,
        plan: Plan,
        api_key: Option<String>,
        experiment: Option<(RunningExperiment, Option<(String, String)>)>,
        on_end: OnEnd,
    ) -> Result<(), String> {
        self.is_free()?;
        let (experiment, begun) = experiment.unzip();
        let (run_id, started_at) = begun
            .flatten()
            .unwrap_or_else(|| (environment::new_run_id(), environment::now_rfc3339()));
        let simulated = plan.cluster.sim.is_some();
        let locks = if simulated { Vec::new() } else { lock_run(&run_id, &plan.name) };
        let message = message(Box::new(Start {
            plan_json,
            api_key,
            run_id: run_id.clone(),
            started_at,
            environment: environment::facts(),
            calibration: self.calibration.with_untracked(|c| c.known.clone()),
            begin_at_ms: None,
            capacity: None,
        }));
        self.send(message).map_err(|error| error.to_string())?;
        let lifecycle = PageLifecycle::watch(move |trouble, begins| {
            // If the worker has ended, nothing needs the note.
            let _ = self.send(ToWorker::Note { trouble, begins });
        });
        self.inner.update_value(|inner| {
            *inner.inbox.borrow_mut() = Inbox::default();
            inner.on_end = Some(on_end);
            inner.on_kept = None;
            (inner.run_id, inner.locks) = (run_id, locks);
            inner.lifecycle = Some(lifecycle);
            inner.guard = Listener::on_window("beforeunload", |event| event.prevent_default());
        });
        self.began_s.set_value(environment::now_s());
        self.live.set(Live::default());
        self.history.set(Vec::new());
        self.plan.set(Some(plan));
        self.experiment.set(experiment);
        self.status.set(Status::Starting);
        self.watch();
        Ok(())
    }

    /// Shows the status `Starting` before the check for loads of other tabs has ended, so that
    /// scripts see the run at once.
    pub fn announce(self) {
        let before = self.status.get_untracked();
        self.inner.update_value(|inner| inner.announced = Some((before, false)));
        self.status.set(Status::Starting);
        document::set_root_data("fwit", Some(Status::Starting.name()));
    }

    /// Ends the announcement, because the check has ended. Returns whether the user has stopped the
    /// run in the meantime.
    pub fn decided(self) -> bool {
        let announced = self.inner.try_update_value(|inner| inner.announced.take()).flatten();
        let Some((before, stopped)) = announced else { return false };
        self.status.set(before);
        stopped
    }

    /// Returns the id of the current or last run.
    pub fn run_id(self) -> String {
        self.inner.with_value(|inner| inner.run_id.clone())
    }

    /// Ends the run now, and keeps what was measured. Does nothing without a run.
    pub fn stop(self) {
        let announced = self
            .inner
            .try_update_value(|inner| inner.announced.as_mut().map(|(_, stopped)| *stopped = true));
        if announced.flatten().is_some() {
            return;
        }
        if matches!(self.status.get_untracked(), Status::Starting | Status::Running) {
            self.status.set(Status::Stopping);
            self.watch_stop();
            if let Err(error) = self.send(ToWorker::Stop) {
                self.end(Err(error.to_string().into()));
            }
        }
    }

    /// Performs a user's action on the current run. Does nothing without a run.
    pub fn control(self, control: Control) {
        if self.status.get_untracked() == Status::Running {
            // If the worker has ended, the watchdog reports that.
            let _ = self.send(ToWorker::Control(control));
        }
    }

    /// Notes the id of the run that has ended, and whether it was saved in the browser's store.
    pub fn done(self, id: &str, kept: bool) {
        if kept {
            self.inner.update_value(|inner| inner.guard = None);
        }
        self.inner.update_value(|inner| inner.finished_runs.push(id.to_string()));
        self.status.set(Status::Done(id.to_string()));
        self.release_worker();
    }

    /// Whether this page has run this run since it was opened.
    pub fn ran_here(self, id: &str) -> bool {
        self.inner.with_value(|inner| inner.finished_runs.iter().any(|run| run == id))
    }

    /// Notes that the run could not start or continue.
    pub fn failed(self, messages: Vec<String>) {
        self.inner.update_value(|inner| inner.guard = None);
        self.status.set(Status::Failed(messages));
        self.release_worker();
    }

    /// Starts the worker, unless it runs.
    fn start_worker(self) -> Result<(), LinkError> {
        let has_link = self.inner.with_value(|inner| inner.link.is_some());
        if !has_link {
            let link = WorkerLink::spawn("fwit engine", move |message| self.receive(message))?;
            self.inner.update_value(|inner| inner.link = Some(link));
        }
        Ok(())
    }

    fn send(self, message: ToWorker) -> Result<(), LinkError> {
        self.start_worker()?;
        self.inner.with_value(|inner| inner.link.as_ref().map_or(Ok(()), |link| link.send(message)))
    }

    /// Asks the worker. `then` is called once, with its answer or an error.
    pub fn ask<Q: Ask + 'static>(
        self,
        question: Q,
        then: impl FnOnce(Result<Q::Reply, String>) + 'static,
    ) {
        let started = self.start_worker().map_err(|error| error.to_string());
        let answer =
            self.inner.with_value(|inner| inner.link.as_ref().map(|link| link.ask(question)));
        leptos::task::spawn_local(async move {
            then(match answer {
                Some(answer) => answer.await,
                None => Err(started.err().unwrap_or_default()),
            });
        });
    }

    fn receive(self, message: Result<FromWorker, LinkError>) {
        self.sign();
        match message {
            Ok(FromWorker::Snapshot(snapshot)) => self.inner.with_value(|inner| {
                inner.inbox.borrow_mut().merge(*snapshot);
                inner.pump.request();
            }),
            Ok(FromWorker::Started { .. }) => {
                if self.status.get_untracked() == Status::Starting {
                    self.status.set(Status::Running);
                }
            }
            Ok(FromWorker::Period(progress)) => {
                // Each period has its own seconds.
                self.inner.with_value(|inner| *inner.inbox.borrow_mut() = Inbox::default());
                self.history.set(Vec::new());
                self.experiment.update(|e| {
                    if let Some(e) = e {
                        e.progress = Some(progress);
                    }
                });
            }
            Ok(FromWorker::RunKept(kept)) => self.tell_kept(&Keep::Run(*kept)),
            Ok(FromWorker::Finished(opened)) => self.end(Ok(Item::Run(Arc::from(opened)))),
            Ok(FromWorker::ExperimentKept(opened)) => {
                self.experiment.update(|e| {
                    if let Some(e) = e {
                        e.so_far = Some(Arc::new(opened.view.clone()));
                    }
                });
                self.tell_kept(&Keep::Experiment(Item::Experiment(Arc::from(opened))));
            }
            Ok(FromWorker::ExperimentFinished(opened)) => {
                self.end(Ok(Item::Experiment(Arc::from(opened))));
            }
            Ok(FromWorker::Failed(failure)) => self.fail(failure),
            Ok(_) => {}
            Err(error) => {
                // The link can't be dropped here, because this runs inside one of its own
                // listeners.
                leptos::task::spawn_local(async move { self.end_worker() });
                self.fail(error.to_string().into());
            }
        }
    }

    /// Ends the run in progress with these errors.
    fn fail(self, failure: Failure) {
        if self.status.get_untracked().is_busy() {
            self.end(Err(failure));
        }
    }

    fn tell_kept(self, kept: &Keep) {
        self.inner.with_value(|inner| {
            if let Some(on_kept) = &inner.on_kept {
                on_kept(kept);
            }
        });
    }

    /// Requests the whole run so far with the next [`Keep`].
    pub fn keep_whole(self) {
        // If the worker has ended, the run ends with an error.
        let _ = self.send(ToWorker::KeepWhole);
    }

    fn end_worker(self) {
        self.inner.update_value(|inner| inner.link = None);
    }

    /// Ends the worker when it has nothing to do, because the browser frees its memory only then.
    /// The next worker is started when it is needed.
    fn release_worker(self) {
        self.inner.update_value(|inner| inner.locks.clear());
        let is_asked =
            self.inner.with_value(|inner| inner.link.as_ref().is_some_and(WorkerLink::is_asked));
        if !is_asked {
            self.end_worker();
        }
    }

    fn end(self, end: RunEnd) {
        self.unwatch();
        let on_end = self.inner.try_update_value(|inner| {
            inner.lifecycle = None;
            inner.on_end.take()
        });
        if let Some(on_end) = on_end.flatten() {
            on_end(end);
        }
    }
}
