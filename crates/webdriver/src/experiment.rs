//! Runs an experiment in the browsers.

use std::cell::RefCell;

use fwit_analysis::experiment::format::{ExperimentFile, PeriodRecord};
use fwit_analysis::experiment::{
    Experiment, ExperimentEvent, ExperimentMetadata, ExperimentStartingPoint, PeriodId,
    assemble_experiment_result, period_from_run, read_experiment, run_periods_in_order,
};
use fwit_analysis::run::remote_progress::{PeriodProgress, RemoteProgressSnapshot};
use fwit_analysis::run::view::RunEndReason;
use fwit_plan::data::{RunInputs, SharedDraw};
use fwit_plan::plan::Plan;
use fwit_plan::plan::split::split_plan;
use fwit_quantities::units::Micros;
use fwit_run_file::format::RunFile;
use tokio::time::Instant;

use crate::browser_job::{Checkpoint, JobEnd, JobResult, execute_job};
use crate::error::BrowserRunError;
use crate::fleet::{BrowserFleet, ReadyBrowser};
use crate::job_request::JobRequest;
use crate::outcome::{
    BrowserCompletion, BrowserExperimentOutcome, BrowserRunOutcome, BrowserSessionResult,
};
use crate::plan::{common_start_delay_s, new_shared_draw, run_split_plan};
use crate::settings::BrowserSettings;
use crate::states::{BrowserProgressTracker, await_with_progress, to_period_progress};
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

/// Lets a single browser run a whole experiment by itself.
async fn run_in_one_browser(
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

/// Runs an experiment in several browsers. Each period is one run, which all browsers begin
/// together, and whose parts are merged.
async fn run_in_several_browsers(
    experiment: &Experiment,
    fleet: &BrowserFleet,
    settings: &BrowserSettings,
    stop: &BrowserStopHandle,
    on_progress: &mut dyn FnMut(&RemoteProgressSnapshot),
) -> Result<BrowserExperimentOutcome, BrowserRunError> {
    let start = Instant::now();
    let begin = ExperimentStartingPoint {
        finished_periods: experiment.file.periods.clone(),
        since_start: Micros::ZERO,
        elapsed: &|| Micros(u64::try_from(start.elapsed().as_micros()).unwrap_or(u64::MAX)),
        is_stopped: &|| stop.is_stop_requested(),
    };
    let observer = PeriodObserver::new(on_progress);
    let first_draw = new_shared_draw();
    let run_period = async |id: PeriodId, since_start: Micros| {
        let Some(plan) = experiment.period_plan(id.variant, id.pair) else { return Ok(None) };
        let parts = split_plan(&plan, settings.browsers)?;
        let draw = SharedDraw { period: id.number_in_pair(), ..first_draw.clone() };
        let mut report = |progress: &RemoteProgressSnapshot| observer.report_progress(progress);
        let BrowserRunOutcome { file: run, browsers } =
            run_split_plan(&plan, &parts, &draw, fleet, settings, stop, &mut report).await?;
        let lost_browser = first_lost_browser_error(&browsers);
        observer.record_browsers(browsers);
        if run.ended == RunEndReason::Stopped {
            return Ok(None);
        }
        observer.record_run(&run);
        match lost_browser {
            Some(lost_browser) => Err(lost_browser),
            None => Ok(Some(period_record(id, since_start, &plan, run))),
        }
    };
    let on_event = |event: ExperimentEvent<'_>| {
        if let ExperimentEvent::PeriodStarted(period) = event {
            let variant = experiment.variants.get(period.variant as usize);
            observer.begin_period(to_period_progress(
                &period,
                variant.map(|variant| variant.name.as_str()),
            ));
        }
    };

    let completed = run_periods_in_order(experiment, begin, run_period, &on_event).await?;
    if completed.periods.is_empty() {
        return Err(BrowserRunError::Stopped);
    }
    let masked = experiment.with_masked_file(&RunInputs::default(), settings.api_key.as_deref());
    let (file, _) = assemble_experiment_result(&masked, completed, observer.take_metadata())
        .map_err(|error| BrowserRunError::Merge(error.to_string()))?;
    Ok(BrowserExperimentOutcome { file, browsers: observer.take_browsers() })
}

/// `since_start` is when the browsers were told to run the period. Its load began later.
fn period_record(id: PeriodId, since_start: Micros, plan: &Plan, run: RunFile) -> PeriodRecord {
    let started_s = since_start.as_secs() + common_start_delay_s(plan);
    period_from_run(id, started_s, first_and_last_leader(&run), run)
}

/// The error for the first browser that was lost.
fn first_lost_browser_error(browsers: &[BrowserSessionResult]) -> Option<BrowserRunError> {
    browsers.iter().find_map(|browser| {
        let reason = browser.completion.loss_reason()?.to_owned();
        Some(BrowserRunError::BrowserLost { browser: browser.name.clone(), reason })
    })
}

/// The leaders at the start and at the end of a run.
fn first_and_last_leader(run: &RunFile) -> [Option<String>; 2] {
    let spans = run.leadership.as_ref().map(|leadership| &leadership.spans[..]).unwrap_or_default();
    [spans.first(), spans.last()].map(|span| span.and_then(|span| span.node.clone()))
}

/// The callbacks of the sequence of periods share it, so its state is in a cell. No borrow outlasts
/// a method, so none is held across an await.
struct PeriodObserver<'a> {
    state: RefCell<ObserverState<'a>>,
}

struct ObserverState<'a> {
    on_progress: &'a mut dyn FnMut(&RemoteProgressSnapshot),
    current_period: Option<PeriodProgress>,
    /// How the browsers ended the last period.
    browsers: Vec<BrowserSessionResult>,
    /// `None` until a period has run.
    metadata: Option<ExperimentMetadata>,
}

impl<'a> PeriodObserver<'a> {
    fn new(on_progress: &'a mut dyn FnMut(&RemoteProgressSnapshot)) -> Self {
        let state = ObserverState {
            on_progress,
            current_period: None,
            browsers: Vec::new(),
            metadata: None,
        };
        PeriodObserver { state: RefCell::new(state) }
    }

    fn begin_period(&self, period: PeriodProgress) {
        self.state.borrow_mut().current_period = Some(period);
    }

    /// Adds the current period, because the browsers only know that they run a plan.
    fn report_progress(&self, progress: &RemoteProgressSnapshot) {
        let state = &mut *self.state.borrow_mut();
        let period = state.current_period.clone();
        (state.on_progress)(&RemoteProgressSnapshot { period, ..progress.clone() });
    }

    fn record_browsers(&self, browsers: Vec<BrowserSessionResult>) {
        self.state.borrow_mut().browsers = browsers;
    }

    /// The experiment has the id, start and environment of its first run, and the end of its last.
    fn record_run(&self, run: &RunFile) {
        let mut state = self.state.borrow_mut();
        let metadata = state.metadata.get_or_insert_with(|| ExperimentMetadata {
            id: format!("{}-pairs", run.id),
            started_at: run.started_at.clone(),
            environment: run.environment.clone().into_iter().collect(),
            ..ExperimentMetadata::default()
        });
        metadata.finished_at.clone_from(&run.finished_at);
    }

    fn take_metadata(&self) -> ExperimentMetadata {
        self.state.borrow_mut().metadata.take().unwrap_or_default()
    }

    /// Without the files of their own runs: the experiment has those merged.
    fn take_browsers(&self) -> Vec<BrowserSessionResult> {
        let browsers = std::mem::take(&mut self.state.borrow_mut().browsers);
        browsers.into_iter().map(|result| BrowserSessionResult { run: None, ..result }).collect()
    }
}
