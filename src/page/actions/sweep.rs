//! Runs the runs of a sweep one after the other, and then compares them.

use std::sync::Arc;

use fwit_analysis::full_store::describe_full_store;
use fwit_analysis::sweep::{SweepRun, is_finished_sweep_run};
use fwit_plan::plan::serialization::plan_to_json;
use fwit_view_model::library::groups::{RunGroup, add_group};
use fwit_view_model::page::route::Route;
use fwit_view_model::run::messages::existing_records_warning;
use fwit_worker_protocol::OpenedRun;
use fwit_worker_protocol::native::QueuedRun;
use leptos::prelude::*;

use super::{PageActions, validate_api_key};
use crate::browser::environment::new_run_id;
use crate::page::state::{LibraryItem, NativeStart, RunOutcome, RunStartOptions, navigate_to};

#[derive(Clone)]
pub struct RunningSweep {
    pub planned: Arc<[SweepRun]>,
    pub(super) finished: Vec<Arc<OpenedRun>>,
    pub(super) api_key: Option<String>,
    /// The IDs of all runs, if the native engine executes the sweep and the page only follows it.
    pub(super) native_ids: Vec<String>,
}

impl RunningSweep {
    /// In the order in which the values were typed.
    pub fn finished_runs(&self) -> Vec<Arc<OpenedRun>> {
        let mut order = Vec::from_iter(0..self.finished.len());
        order.sort_by_key(|run| self.planned[*run].combination);
        order.into_iter().map(|run| self.finished[run].clone()).collect()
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
        let (is_simulated, warning) = (
            planned.iter().all(|run| run.plan.cluster.sim.is_some()),
            planned.first().and_then(|run| existing_records_warning(&[&run.plan])),
        );
        let sweep = RunningSweep {
            planned: planned.into(),
            finished: Vec::new(),
            api_key,
            native_ids: Vec::new(),
        };
        self.pending_baseline.set(None);
        self.start_or_ask(is_simulated, warning, None, move |_| {
            self.start_next_run(sweep.clone()).map(|()| navigate_to(&Route::Live))
        });
        Ok(())
    }

    pub(super) fn start_next_run(self, mut sweep: RunningSweep) -> Result<(), String> {
        let (plan, retried) = (
            sweep
                .planned
                .get(sweep.finished.len())
                .ok_or("The sweep has no more runs.")?
                .plan
                .clone(),
            sweep.clone(),
        );
        let retry_with_trust = move |origins: &[String]| {
            let mut planned = retried.planned.to_vec();
            if planned.iter_mut().all(|run| run.plan.cluster.add_trusted_origins(origins).is_ok()) {
                self.plan_form.add_trusted_origins(origins);
                self.notices.ok_or_show_error(self.start_sweep(planned, retried.api_key.clone()));
            }
        };
        let native = match sweep.native_ids.get(sweep.finished.len()) {
            Some(id) => NativeStart::Follow(id.clone()),
            None if self.engine.runs_natively(&plan) => {
                let queue = |run: &SweepRun| QueuedRun {
                    id: new_run_id(),
                    plan_json: plan_to_json(&run.plan),
                    combination: run.combination,
                    settings: run.settings.clone(),
                };
                let runs = Vec::from_iter(sweep.planned.iter().map(queue));
                sweep.native_ids = runs.iter().map(|run| run.id.clone()).collect();
                NativeStart::Sweep(runs)
            }
            None => NativeStart::IfSelected,
        };
        self.start_engine(
            RunStartOptions { native, ..RunStartOptions::default() },
            plan,
            sweep.api_key.clone(),
            None,
            Arc::new(retry_with_trust),
        )?;
        self.sweep.set(Some(sweep));
        Ok(())
    }

    /// Starts the next run, or returns the view of the result.
    pub(super) fn continue_sweep(
        self,
        mut sweep: RunningSweep,
        outcome: &RunOutcome,
        was_stopped: bool,
    ) -> Option<Route> {
        let before = sweep.finished.len();
        if let Ok(LibraryItem::Run(run)) = outcome
            && is_finished_sweep_run(&run.view.file)
        {
            sweep.finished.push(run.clone());
        }
        let mut ids =
            Vec::from_iter(sweep.finished_runs().iter().map(|run| run.view.file.id.clone()));
        self.list.edit_groups(|groups| {
            add_group(groups, RunGroup { ids: ids.clone(), ..RunGroup::default() });
        });
        let (done, planned) = (sweep.finished.len(), sweep.planned.len());
        let full_store = match outcome {
            Ok(LibraryItem::Run(run)) => describe_full_store(&run.view.file),
            _ => None,
        };
        if done < planned {
            if done > before
                && !was_stopped
                && self.notices.ok_or_show_error(self.start_next_run(sweep.clone())).is_some()
            {
                return None;
            }
            let message = format!("The sweep ended after {done} of {planned} runs.");
            match outcome {
                Ok(_) => match full_store {
                    Some(reason) => self.notices.show_error(format!("{message} {reason}")),
                    None => self.notices.show_success(message),
                },
                Err(failure) if done > 0 => {
                    self.notices.show_error(format!("{message} {}", failure.messages.join(" ")));
                }
                Err(_) => {}
            }
        }
        if done > 1 {
            Some(Route::Compare(ids.into()))
        } else {
            ids.pop().map(Route::Result).or_else(|| outcome.as_ref().ok().map(LibraryItem::route))
        }
    }
}
