//! Executes the runs that a sweep's progress names, and then compares them.

use std::sync::Arc;

use fwit_analysis::sweep::SweepProgress;
use fwit_analysis::sweep::{SweepRun, in_typed_order};
use fwit_plan::plan::serialization::plan_to_json;
use fwit_view_model::library::groups::{RunGroup, add_group};
use fwit_view_model::page::route::Route;
use fwit_view_model::run::messages::existing_records_warning;
use fwit_worker_protocol::OpenedRun;
use fwit_worker_protocol::native::QueuedRun;
use leptos::prelude::*;

use super::confirm::StartGuard;
use super::run_options::validate_api_key;
use super::{PageActions, RunOptions};
use crate::browser::run_id::new_run_id;
use crate::page::state::{LibraryItem, NativeStart, RunOutcome, navigate_to};

#[derive(Clone)]
pub struct RunningSweep {
    pub planned: Arc<[SweepRun]>,
    progress: SweepProgress,
    /// In the order of execution.
    finished: Vec<Arc<OpenedRun>>,
    api_key: Option<String>,
    /// The IDs of all runs, if the native engine executes the sweep and the page only follows it.
    native_ids: Vec<String>,
}

impl RunningSweep {
    fn new(planned: Vec<SweepRun>, api_key: Option<String>) -> RunningSweep {
        RunningSweep {
            progress: SweepProgress::new(planned.len()),
            planned: planned.into(),
            finished: Vec::new(),
            api_key,
            native_ids: Vec::new(),
        }
    }

    /// A sweep that the native engine has begun.
    pub(super) fn followed(planned: Vec<SweepRun>, native_ids: Vec<String>) -> RunningSweep {
        RunningSweep { native_ids, ..RunningSweep::new(planned, None) }
    }

    /// In the order in which the values were typed.
    pub fn finished_runs(&self) -> Vec<Arc<OpenedRun>> {
        in_typed_order(&self.planned, self.finished.iter().cloned())
    }

    /// Takes the result of the current run, and returns whether it counts.
    pub(super) fn record_run(&mut self, run: &Arc<OpenedRun>) -> bool {
        let counts = self.progress.record_run(&run.view.file);
        if counts {
            self.finished.push(run.clone());
        }
        counts
    }

    /// Gives each run an ID, by which the page follows it in the native engine.
    fn queue_for_native_engine(&mut self) -> Vec<QueuedRun> {
        let queue = |run: &SweepRun| QueuedRun {
            id: new_run_id(),
            plan_json: plan_to_json(&run.plan),
            combination: run.combination,
            settings: run.settings.clone(),
        };
        let runs = Vec::from_iter(self.planned.iter().map(queue));
        self.native_ids = runs.iter().map(|run| run.id.clone()).collect();
        runs
    }
}

impl PageActions {
    pub fn start_sweep(
        self,
        planned: Vec<SweepRun>,
        api_key: Option<String>,
    ) -> Result<(), String> {
        self.engine.ensure_idle()?;
        validate_api_key(api_key.as_deref())?;
        let guard = StartGuard {
            allows_other_tabs: planned.iter().all(|run| run.plan.cluster.sim.is_some()),
            warning: planned.first().and_then(|run| existing_records_warning(&[&run.plan])),
            on_end: None,
        };
        let sweep = RunningSweep::new(planned, api_key);
        self.pending_baseline.set(None);
        self.start_or_ask(guard, move |_| {
            self.start_next_run(sweep.clone())?;
            navigate_to(&Route::Live);
            Ok(())
        });
        Ok(())
    }

    pub(super) fn start_next_run(self, mut sweep: RunningSweep) -> Result<(), String> {
        let index = sweep.progress.next_run().ok_or("The sweep has no more runs.")?;
        let plan = sweep.planned[index].plan.clone();
        let mut options = RunOptions::with_key(sweep.api_key.clone());
        options.engine.native = match sweep.native_ids.get(index) {
            Some(id) => NativeStart::Follow(id.clone()),
            None if self.engine.runs_natively(&plan) => {
                NativeStart::Sweep(sweep.queue_for_native_engine())
            }
            None => NativeStart::IfSelected,
        };
        let retried = sweep.clone();
        let retry = Arc::new(move |origins: &[String]| self.restart_sweep(&retried, origins));
        self.start_engine(plan, options, retry)?;
        self.sweep.set(Some(sweep));
        Ok(())
    }

    /// Starts again from the first run, with plans that trust these origins.
    fn restart_sweep(self, sweep: &RunningSweep, origins: &[String]) {
        let mut planned = sweep.planned.to_vec();
        if planned.iter_mut().all(|run| run.plan.cluster.add_trusted_origins(origins).is_ok()) {
            self.plan_form.add_trusted_origins(origins);
            self.notices.ok_or_show_error(self.start_sweep(planned, sweep.api_key.clone()));
        }
    }

    /// Starts the next run, or returns the view of the result.
    pub(super) fn continue_sweep(
        self,
        mut sweep: RunningSweep,
        outcome: &RunOutcome,
        was_stopped: bool,
    ) -> Option<Route> {
        let counts = match outcome {
            Ok(LibraryItem::Run(run)) => sweep.record_run(run),
            _ => false,
        };
        if !counts || was_stopped {
            sweep.progress.stop();
        }
        let ids = Vec::from_iter(sweep.finished_runs().iter().map(|run| run.view.file.id.clone()));
        let group = RunGroup { ids: ids.clone(), ..RunGroup::default() };
        self.list.edit_groups(|groups| add_group(groups, group));

        if sweep.progress.next_run().is_some() {
            match self.start_next_run(sweep.clone()) {
                Ok(()) => return None,
                Err(message) => self.notices.show_error(message),
            }
        }
        if !sweep.progress.is_complete() {
            self.announce_early_end(&sweep, outcome);
        }
        match &ids[..] {
            [] => outcome.as_ref().ok().map(LibraryItem::route),
            [only] => Some(Route::Result(only.clone())),
            _ => Some(Route::Compare(ids.into())),
        }
    }

    fn announce_early_end(self, sweep: &RunningSweep, last_outcome: &RunOutcome) {
        let done = sweep.finished.len();
        let message = format!("The sweep ended after {done} of {} runs.", sweep.planned.len());
        match (last_outcome, sweep.progress.full_store_report()) {
            (Ok(_), Some(report)) => self.notices.show_error(format!("{message} {report}")),
            (Ok(_), None) => self.notices.show_success(message),
            // The live view shows why the first run has failed.
            (Err(_), _) if done == 0 => {}
            (Err(failure), _) => {
                self.notices.show_error(format!("{message} {}", failure.messages.join(" ")));
            }
        }
    }
}
