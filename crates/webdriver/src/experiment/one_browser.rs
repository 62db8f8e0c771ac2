//! Lets a single browser run a whole experiment by itself.

use fwit_analysis::experiment::{Experiment, read_experiment};
use fwit_analysis::run::remote_progress::RemoteProgressSnapshot;

use crate::browser_job::{Checkpoint, JobEnd, JobResult, execute_job};
use crate::error::BrowserRunError;
use crate::fleet::ReadyBrowser;
use crate::job_request::JobRequest;
use crate::outcome::{BrowserCompletion, BrowserExperimentOutcome};
use crate::progress_reports::await_with_progress;
use crate::settings::BrowserSettings;
use crate::states::BrowserProgressTracker;
use crate::stop::BrowserStopHandle;

pub(super) async fn run_in_one_browser(
    experiment: &Experiment,
    browser: &ReadyBrowser,
    settings: &BrowserSettings,
    stop: &BrowserStopHandle,
    on_progress: &mut dyn FnMut(&RemoteProgressSnapshot),
) -> Result<BrowserExperimentOutcome, BrowserRunError> {
    let variants = experiment.variants.iter().map(|variant| variant.name.clone()).collect();
    let states = BrowserProgressTracker::new(std::iter::once(browser.name.clone()), variants);
    let request = JobRequest::for_experiment(experiment, settings);
    let job = execute_job(0, browser, &request, stop, &states);
    let JobResult { end, checkpoint } = await_with_progress(job, &states, on_progress).await?;

    let (text, completion) = match (end, checkpoint) {
        (JobEnd::Finished(text), _) => (text, BrowserCompletion::Complete),
        (JobEnd::Lost(reason), Checkpoint::Experiment { file, .. }) => {
            (file, BrowserCompletion::Lost(reason))
        }
        (JobEnd::Lost(reason), _) => return Err(BrowserRunError::AllBrowsersLost(reason)),
        (JobEnd::FinishedWithoutFile, _) => {
            return Err(BrowserRunError::AllBrowsersLost("it returned no experiment.".into()));
        }
    };
    let (mut file, _) = read_experiment(text.as_bytes()).map_err(|error| {
        BrowserRunError::Unreadable { browser: browser.name.clone(), reason: error.to_string() }
    })?;
    if let Some(reason) = completion.loss_reason() {
        file.problem.get_or_insert_with(|| format!("The browser was lost: {reason}"));
    }
    Ok(BrowserExperimentOutcome { file, browsers: vec![browser.to_result(completion, None)] })
}
