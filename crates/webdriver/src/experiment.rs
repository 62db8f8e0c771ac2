//! Runs an experiment in the browsers.

mod observer;
mod one_browser;
mod several_browsers;

use fwit_analysis::experiment::Experiment;
use fwit_analysis::experiment::format::ExperimentFile;
use fwit_analysis::run::remote_progress::RemoteProgressSnapshot;

use self::one_browser::run_in_one_browser;
use self::several_browsers::run_in_several_browsers;
use crate::error::BrowserRunError;
use crate::fleet::BrowserFleet;
use crate::outcome::BrowserExperimentOutcome;
use crate::settings::BrowserSettings;
use crate::stop::BrowserStopHandle;

pub(crate) fn validate_experiment(file: &ExperimentFile) -> Result<Experiment, BrowserRunError> {
    let rejected = |problems: Vec<fwit_plan::plan::ValidationProblem>| {
        BrowserRunError::Rejected(problems.iter().map(ToString::to_string).collect())
    };
    Experiment::from_file(file).map_err(rejected)
}

/// A single browser runs it by itself. Several browsers share each period's load.
pub(crate) async fn run_experiment(
    experiment: &Experiment,
    fleet: &BrowserFleet,
    settings: &BrowserSettings,
    stop: &BrowserStopHandle,
    on_progress: &mut dyn FnMut(&RemoteProgressSnapshot),
) -> Result<BrowserExperimentOutcome, BrowserRunError> {
    match &fleet.browsers[..] {
        [browser] => run_in_one_browser(experiment, browser, settings, stop, on_progress).await,
        _ => run_in_several_browsers(experiment, fleet, settings, stop, on_progress).await,
    }
}
