//! Starts a run or a capacity search.

use std::sync::Arc;

use fwit_page_forms::load::PlannedLoad;
use fwit_plan::plan::Plan;
use fwit_view_model::page::route::Route;
use fwit_view_model::run::messages::existing_records_warning;

use super::confirm::StartGuard;
use super::run_options::validate_api_key;
use super::{PageActions, RetryWithTrustedOrigins, RunOptions};
use crate::page::state::{ProgressCheckpoint, RunStartOptions, navigate_to};

impl PageActions {
    pub fn start_load(self, load: PlannedLoad, api_key: Option<String>) -> Result<(), String> {
        match load {
            PlannedLoad::Run(plan) => self.start_run(plan, RunOptions::with_key(api_key)),
            PlannedLoad::Sweep(runs) => self.start_sweep(runs, api_key),
            PlannedLoad::Capacity(plan, search) => {
                let engine =
                    RunStartOptions { capacity: Some(search), ..RunStartOptions::default() };
                self.start_run(plan, RunOptions { engine, ..RunOptions::with_key(api_key) })
            }
        }
    }

    /// Starts a run and shows its progress. A plan without a name is named after its settings.
    pub fn start_run(self, plan: Plan, options: RunOptions) -> Result<(), String> {
        let RunOptions { api_key, engine, on_end, allows_other_tabs } = options;
        self.engine.ensure_idle()?;
        validate_api_key(api_key.as_deref())?;
        let plan = plan.with_generated_name_if_unnamed();
        let guard = StartGuard {
            allows_other_tabs: allows_other_tabs || plan.cluster.sim.is_some(),
            warning: existing_records_warning(&[&plan]),
            on_end,
        };
        self.start_or_ask(guard, move |on_end| {
            let options = RunOptions {
                engine: engine.clone(),
                on_end,
                ..RunOptions::with_key(api_key.clone())
            };
            let retry = self.retry_of_run(plan.clone(), &options);
            self.start_engine(plan.clone(), options, retry)?;
            navigate_to(&Route::Live);
            Ok(())
        });
        Ok(())
    }

    fn retry_of_run(self, plan: Plan, options: &RunOptions) -> RetryWithTrustedOrigins {
        let api_key = options.api_key.clone();
        let engine = options.engine.clone();
        Arc::new(move |origins| {
            let mut plan = plan.clone();
            if plan.cluster.add_trusted_origins(origins).is_err() {
                return;
            }
            self.plan_form.add_trusted_origins(origins);
            self.plan_form.save_as_last_plan(&plan);
            let options =
                RunOptions { engine: engine.clone(), ..RunOptions::with_key(api_key.clone()) };
            self.notices.ok_or_show_error(self.start_run(plan, options));
        })
    }

    /// Sends the plan to the engine, without any question to the user.
    pub(super) fn start_engine(
        self,
        plan: Plan,
        options: RunOptions,
        retry: RetryWithTrustedOrigins,
    ) -> Result<(), String> {
        let RunOptions { api_key, engine, on_end, .. } = options;
        let on_finished = Box::new(move |outcome| self.handle_run_end(outcome, on_end, retry));
        let on_checkpoint =
            Box::new(move |checkpoint: &ProgressCheckpoint| self.save_checkpoint(checkpoint));
        self.library.reset_checkpoint_counters(0);
        self.engine.start_run(plan, api_key, engine, on_checkpoint, on_finished)?;
        self.notices.withdraw_question();
        Ok(())
    }
}
