//! Starts a run or an experiment in the browser's worker or in the native engine.

use fwit_analysis::experiment::Experiment;
use fwit_analysis::experiment::format::PeriodRecord;
use fwit_analysis::run::view::LiveSnapshot;
use fwit_plan::plan::{Plan, serialization};
use fwit_worker_protocol::{StartRequest, ToWorker};
use leptos::prelude::*;

use super::native::NativeStart;
use super::run_locks::acquire_run_locks;
use super::{
    CheckpointCallback, ConnectionCheckState, EngineClient, EngineStatus, RunFinishedCallback,
    RunStartOptions, RunningExperiment, native,
};
use crate::browser::listener::EventListener;
use crate::browser::page_lifecycle::PageLifecycleWatcher;
use crate::browser::{clock, environment, run_id};

impl EngineClient {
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
        let RunStartOptions { begin_at_ms, capacity, native } = options;
        let start = StartRequest {
            begin_at_ms,
            capacity,
            ..self.new_start_request(serialization::plan_to_json(&plan), &plan, api_key)
        };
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
        let mut start = self.new_start_request(json, &plan, api_key);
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
        plan: &Plan,
        api_key: Option<String>,
    ) -> StartRequest {
        StartRequest {
            plan_json,
            api_key,
            inputs: self.take_inputs_for(plan),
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
            native::remember_followed_run(&run_id);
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
