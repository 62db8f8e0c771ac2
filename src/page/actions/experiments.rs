//! Sets up, starts, extends and combines experiments.

use std::sync::Arc;

use fwit_analysis::experiment::format::{ExperimentFile, PeriodRecord};
use fwit_analysis::experiment::{self, Experiment};
use fwit_plan::plan::{PlanDraft, ValidationProblem};
use fwit_view_model::page::route::Route;
use fwit_view_model::run::messages::existing_records_warning;
use leptos::prelude::*;

use super::confirm::StartGuard;
use super::{PageActions, RetryWithTrustedOrigins, RunOptions, validate_api_key};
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

    /// Adds pairs to an experiment in the library, or runs its missing pairs if `extra_pairs` is 0.
    ///
    /// # Errors
    /// If the experiment cannot be extended, and as for [`PageActions::start_run`].
    pub async fn extend_experiment(
        self,
        id: &str,
        extra_pairs: u32,
        options: RunOptions,
    ) -> Result<(), String> {
        let file = self.load_experiment_file(id).await?;
        let file = if extra_pairs == 0 {
            file
        } else {
            experiment::extend_experiment(&file, extra_pairs)
                .map_err(|problem| problem.to_string())?
        };
        let join_problems = |problems: Vec<ValidationProblem>| {
            problems.iter().map(ToString::to_string).collect::<Vec<_>>().join(" ")
        };
        let experiment = Experiment::from_file(&file).map_err(join_problems)?;
        self.resume_experiment(experiment, file.periods, options)
    }

    async fn load_experiment_file(self, id: &str) -> Result<ExperimentFile, String> {
        let opened = self.library.open_experiment(id).await?;
        let (file, _) = experiment::read_experiment(opened.json.as_bytes())
            .map_err(|error| error.to_string())?;
        Ok(file)
    }

    /// The API key, if it was entered for the nodes of this saved experiment.
    pub async fn api_key_for_experiment(self, id: &str) -> Option<String> {
        let experiment = Experiment::from_file(&self.load_experiment_file(id).await.ok()?).ok()?;
        let drafts = Vec::from_iter(experiment.plans().into_iter().map(PlanDraft::from_plan));
        self.plan_form.credentials.read_untracked().key_for(&drafts)
    }

    /// Keeps the settings of an experiment, without its results, for the next start.
    pub fn set_up_experiment(self, file: &ExperimentFile) {
        self.experiment_text.set(file.to_setup_json());
        // Data files are picked for the form's plan.
        if let Some(plan) =
            fwit_plan::plan::validate_plan(&file.base).ok().filter(|plan| !plan.data.is_empty())
        {
            self.plan_form.fill_from_plan(&plan);
        }
    }

    /// Shows the settings of an experiment file, so that the user can edit and start it.
    pub fn open_experiment_setup(self, json: &str) -> Result<(), String> {
        let (file, _) =
            experiment::read_experiment(json.as_bytes()).map_err(|error| error.to_string())?;
        self.set_up_experiment(&file);
        navigate_to(&Route::Experiment(None));
        Ok(())
    }

    /// Combines several saved experiments into one, saves it and shows it. Returns its id.
    pub async fn combine_experiments(self, ids: &[String]) -> Result<String, String> {
        let mut files = Vec::new();
        for id in ids {
            files.push(self.load_experiment_file(id).await?);
        }
        let combined =
            experiment::combine_experiments(&files).map_err(|problem| problem.to_string())?;
        let json = fwit_plan::json::to_compact_string(&combined);
        let route = self.open_fwit_file(&combined.name, json.into_bytes()).await?;
        navigate_to(&route);
        Ok(match route {
            Route::Experiment(Some(id)) => id,
            _ => combined.id,
        })
    }

    /// Runs the periods that follow `done`.
    fn resume_experiment(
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
