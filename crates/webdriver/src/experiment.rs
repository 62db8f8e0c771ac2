//! Runs an experiment. A single browser runs it by itself; several browsers share each period's
//! load.

use std::cell::RefCell;
use std::time::Duration;

use fwit_analysis::experiment::format::{ExperimentFile, PeriodRecord};
use fwit_analysis::experiment::{
    self, Experiment, ExperimentEvent, ExperimentMetadata, ExperimentStartingPoint, PeriodId,
    run_periods_in_order,
};
use fwit_analysis::run::remote_progress::{PeriodProgress, RemoteProgressSnapshot};
use fwit_analysis::run::view::RunEndReason;
use fwit_plan::plan::split::split_plan;
use fwit_plan::plan::{Plan, serialization, validate_plan};
use fwit_quantities::units::Micros;
use fwit_run_file::format::RunFile;
use tokio::time::Instant;

use crate::addresses;
use crate::browser_job::{self, BrowserRunRequest};
use crate::error::BrowserRunError;
use crate::fleet::{BrowserFleet, ReadyBrowser};
use crate::outcome::{BrowserCompletion, BrowserExperimentOutcome, BrowserSessionResult};
use crate::plan::{self, await_with_progress, browser_session_result, page_options};
use crate::settings::BrowserSettings;
use crate::states::BrowserProgressTracker;
use crate::stop::BrowserStopHandle;

/// Time that an experiment may take in addition to its periods: for calibration at the start, and
/// analysis at the end.
const EXPERIMENT_TIME_ALLOWANCE: Duration = Duration::from_secs(600);

pub(crate) fn validate_experiment(file: &ExperimentFile) -> Result<Experiment, BrowserRunError> {
    let rejected = |problems: Vec<fwit_plan::plan::ValidationProblem>| {
        BrowserRunError::Rejected(problems.iter().map(ToString::to_string).collect())
    };
    Experiment::from_file(file).map_err(rejected)
}

/// The experiment with the extra addresses that a browser finds for the nodes of its base plan. An
/// experiment that is continued keeps its original plan.
pub(crate) async fn add_extra_addresses_to_experiment(
    experiment: Experiment,
    fleet: &BrowserFleet,
    settings: &BrowserSettings,
) -> Experiment {
    if !experiment.file.periods.is_empty() {
        return experiment;
    }
    let Ok(base) = validate_plan(&experiment.file.base) else { return experiment };
    let base = serialization::to_plan_file(
        &addresses::with_discovered_extra_addresses(base, fleet, settings).await,
    );
    validate_experiment(&ExperimentFile { base, ..experiment.file.clone() }).unwrap_or(experiment)
}

pub(crate) async fn run_experiment_in_one_browser(
    experiment: &Experiment,
    browser: &ReadyBrowser,
    settings: &BrowserSettings,
    stop: &BrowserStopHandle,
    on_progress: &mut dyn FnMut(&RemoteProgressSnapshot),
) -> Result<BrowserExperimentOutcome, BrowserRunError> {
    let variants = experiment.variants.iter().map(|variant| variant.name.clone()).collect();
    let states = BrowserProgressTracker::new(std::iter::once(browser.name.clone()), variants);
    let work = BrowserRunRequest {
        api_function: "experiment",
        file_json: fwit_plan::json::to_compact_string(&experiment.file),
        options: page_options(settings, None),
        data_files: plan::encode_data_files(settings),
        cleanup_time: experiment
            .variants
            .iter()
            .map(|variant| plan::cleanup_allowance(&variant.plan))
            .sum(),
        // Each pair may have to be repeated.
        timeout: Duration::from_micros(experiment.estimated_duration().0.saturating_mul(2))
            + EXPERIMENT_TIME_ALLOWANCE,
    };
    let result = await_with_progress(
        browser_job::execute_run_request((0, browser), &work, stop, &states),
        &states,
        on_progress,
    )
    .await?;

    let reason = result.error.unwrap_or_else(|| "it returned no experiment.".into());
    let text = result.saved.file.ok_or_else(|| BrowserRunError::AllBrowsersLost(reason.clone()))?;
    let parsed = experiment::read_experiment(text.as_bytes()).map_err(|error| {
        BrowserRunError::Unreadable { browser: browser.name.clone(), reason: error.to_string() }
    });
    let (mut file, _) = parsed?;
    let end = if result.saved.is_complete {
        BrowserCompletion::Complete
    } else {
        file.problem.get_or_insert_with(|| format!("The browser was lost: {reason}"));
        BrowserCompletion::Lost(reason)
    };
    Ok(BrowserExperimentOutcome {
        file,
        browsers: vec![browser_session_result(browser, end, None)],
    })
}

/// Runs the experiment in several browsers. Each period is one run, which all browsers begin
/// together, and whose parts are merged.
pub(crate) async fn run_experiment_in_several_browsers(
    experiment: &Experiment,
    fleet: &BrowserFleet,
    settings: &BrowserSettings,
    stop: &BrowserStopHandle,
    on_progress: &mut dyn FnMut(&RemoteProgressSnapshot),
) -> Result<BrowserExperimentOutcome, BrowserRunError> {
    let start = Instant::now();
    let on_progress = RefCell::new(on_progress);
    let current_period = RefCell::new(None);
    let last_results = RefCell::new(Vec::new());
    let metadata = RefCell::new(ExperimentMetadata::default());
    let begin = ExperimentStartingPoint {
        finished_periods: experiment.file.periods.clone(),
        since_start: Micros::ZERO,
        elapsed: &|| Micros(u64::try_from(start.elapsed().as_micros()).unwrap_or(u64::MAX)),
        is_stopped: &|| stop.is_stop_requested(),
    };

    let run_period = async |which: PeriodId, since_start: Micros| {
        let Some(plan) = experiment.period_plan(which.variant, which.pair) else { return Ok(None) };
        let parts = split_plan(&plan, settings.browsers)?;
        let mut on_progress = |progress: &RemoteProgressSnapshot| {
            (on_progress.borrow_mut())(&RemoteProgressSnapshot {
                period: current_period.borrow().clone(),
                ..progress.clone()
            });
        };
        let outcome =
            plan::run_split_plan(&plan, &parts, fleet, settings, stop, &mut on_progress).await?;
        let lost_browser = first_lost_browser_error(&outcome.browsers);
        last_results.replace(outcome.browsers);
        let run = outcome.file;
        if run.ended == RunEndReason::Stopped {
            return Ok(None);
        }
        update_experiment_metadata(&mut metadata.borrow_mut(), &run);
        match lost_browser {
            Some(lost_browser) => Err(lost_browser),
            None => Ok(Some(period_record(which, since_start, &plan, run))),
        }
    };
    let on_event = |event: ExperimentEvent<'_>| {
        if let ExperimentEvent::PeriodStarted(started) = event {
            let variant = experiment.variants.get(started.variant as usize);
            current_period.replace(Some(PeriodProgress {
                variant: variant.map(|variant| variant.name.clone()).unwrap_or_default(),
                pair: started.pair + 1,
                pairs: started.pairs,
                left: Micros(started.left_us),
            }));
        }
    };

    let completed = run_periods_in_order(experiment, begin, run_period, &on_event).await?;
    if completed.periods.is_empty() {
        return Err(BrowserRunError::Stopped);
    }
    let finished = experiment::assemble_experiment_result(experiment, completed, metadata.take());
    let (file, _) = finished.map_err(|error| BrowserRunError::Merge(error.to_string()))?;
    // The files of single runs are dropped: the experiment has them merged.
    let browsers = last_results
        .take()
        .into_iter()
        .map(|result| BrowserSessionResult { run: None, ..result })
        .collect();
    Ok(BrowserExperimentOutcome { file, browsers })
}

/// `since_start` is when the browsers were told to run the period. Its load began later.
fn period_record(id: PeriodId, since_start: Micros, plan: &Plan, run: RunFile) -> PeriodRecord {
    let started_s = since_start.as_secs() + plan::common_start_delay_s(plan);
    experiment::period_from_run(id, started_s, first_and_last_leader(&run), run)
}

/// The error for the first browser that was lost.
fn first_lost_browser_error(browsers: &[BrowserSessionResult]) -> Option<BrowserRunError> {
    browsers.iter().find_map(|browser| {
        let reason = browser.completion.loss_reason()?.to_owned();
        Some(BrowserRunError::BrowserLost { browser: browser.name.clone(), reason })
    })
}

/// Copies id, times and environment from a period's run for the experiment's file.
fn update_experiment_metadata(metadata: &mut ExperimentMetadata, run: &RunFile) {
    if metadata.id.is_empty() {
        metadata.id = format!("{}-pairs", run.id);
        metadata.started_at.clone_from(&run.started_at);
        metadata.environment = run.environment.clone().into_iter().collect();
    }
    metadata.finished_at.clone_from(&run.finished_at);
}

/// The leaders at the start and at the end of a run.
fn first_and_last_leader(run: &RunFile) -> [Option<String>; 2] {
    let spans = run.leadership.as_ref().map(|leadership| &leadership.spans[..]).unwrap_or_default();
    [spans.first(), spans.last()].map(|span| span.and_then(|span| span.node.clone()))
}
