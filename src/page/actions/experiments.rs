//! Starts an experiment, from its first period or after those that it has already run.

use std::sync::Arc;

use fwit_analysis::experiment::Experiment;
use fwit_analysis::experiment::format::PeriodRecord;
use fwit_view_model::page::route::Route;
use fwit_view_model::run::messages::existing_records_warning;

use super::confirm::StartGuard;
use super::run_options::validate_api_key;
use super::{PageActions, RetryWithTrustedOrigins, RunOptions};
use crate::page::state::{ProgressCheckpoint, navigate_to};

impl PageActions {
    /// Starts an experiment and shows its progress.
    pub fn start_experiment(
        self,
        experiment: &Experiment,
        options: RunOptions,
    ) -> Result<(), String> {
        self.resume_experiment(experiment.clone().with_default_name(), Vec::new(), options)
    }

    /// Runs the periods that follow `done`.
    pub(super) fn resume_experiment(
        self,
        experiment: Experiment,
        done: Vec<PeriodRecord>,
        options: RunOptions,
    ) -> Result<(), String> {
        let RunOptions { api_key, on_end, allows_other_tabs, .. } = options;
        self.engine.ensure_idle()?;
        validate_api_key(api_key.as_deref())?;
        let is_simulated = experiment.plans().iter().any(|plan| plan.cluster.sim.is_some());
        let guard = StartGuard {
            allows_other_tabs: allows_other_tabs || is_simulated,
            warning: existing_records_warning(&experiment.plans()),
            on_end,
        };
        self.start_or_ask(guard, move |on_end| {
            let options = RunOptions { on_end, ..RunOptions::with_key(api_key.clone()) };
            self.launch_experiment(&experiment, done.clone(), options)?;
            navigate_to(&Route::Experiment(None));
            Ok(())
        });
        Ok(())
    }

    /// Sends the experiment to the engine, without any question to the user.
    pub(super) fn launch_experiment(
        self,
        experiment: &Experiment,
        done: Vec<PeriodRecord>,
        options: RunOptions,
    ) -> Result<(), String> {
        let RunOptions { api_key, engine, on_end, .. } = options;
        let retry = self.retry_of_experiment(experiment.clone(), done.clone(), api_key.clone());
        let on_finished = Box::new(move |outcome| self.handle_run_end(outcome, on_end, retry));
        let on_checkpoint =
            Box::new(move |checkpoint: &ProgressCheckpoint| self.save_checkpoint(checkpoint));
        self.engine.start_experiment(
            experiment,
            done,
            engine.native,
            api_key,
            on_checkpoint,
            on_finished,
        )?;
        self.notices.withdraw_question();
        Ok(())
    }

    fn retry_of_experiment(
        self,
        experiment: Experiment,
        done: Vec<PeriodRecord>,
        api_key: Option<String>,
    ) -> RetryWithTrustedOrigins {
        Arc::new(move |origins| {
            let Ok(experiment) = experiment.with_trusted_origins(origins) else { return };
            self.plan_form.add_trusted_origins(origins);
            let options = RunOptions::with_key(api_key.clone());
            self.notices.ok_or_show_error(self.resume_experiment(
                experiment,
                done.clone(),
                options,
            ));
        })
    }
}
