//! Puts an experiment into the form from which the user starts it.

use fwit_analysis::experiment;
use fwit_analysis::experiment::format::ExperimentFile;
use fwit_view_model::page::route::Route;
use leptos::prelude::*;

use super::PageActions;
use crate::page::state::navigate_to;

impl PageActions {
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
}
