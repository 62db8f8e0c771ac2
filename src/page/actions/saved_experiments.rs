//! Adds pairs to an experiment of the library: by running more, or from other experiments.

use fwit_analysis::experiment::format::ExperimentFile;
use fwit_analysis::experiment::{self, Experiment};
use fwit_plan::plan::{PlanDraft, ValidationProblem};
use fwit_view_model::page::route::Route;
use leptos::prelude::*;

use super::{PageActions, RunOptions};
use crate::page::state::navigate_to;

/// Far more pairs than an experiment may have. Smaller numbers convert to `u32` exactly.
const PAIRS_LIMIT: f64 = 1e6;

/// Converts the number of pairs that a user or a script asks for. `None` unless it is a whole
/// number, 0 or more.
pub fn to_pair_count(number: f64) -> Option<u32> {
    (number.fract() == 0.0 && (0.0..PAIRS_LIMIT).contains(&number)).then_some(number as u32)
}

impl PageActions {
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

    /// The API key, if it was entered for the nodes of this saved experiment.
    pub async fn api_key_for_experiment(self, id: &str) -> Option<String> {
        let experiment = Experiment::from_file(&self.load_experiment_file(id).await.ok()?).ok()?;
        let drafts = Vec::from_iter(experiment.plans().into_iter().map(PlanDraft::from_plan));
        self.plan_form.credentials.read_untracked().key_for(&drafts)
    }

    async fn load_experiment_file(self, id: &str) -> Result<ExperimentFile, String> {
        let opened = self.library.open_experiment(id).await?;
        let (file, _) = experiment::read_experiment(opened.json.as_bytes())
            .map_err(|error| error.to_string())?;
        Ok(file)
    }
}
