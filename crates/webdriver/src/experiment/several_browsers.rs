//! Runs an experiment in several browsers. Each period is one run, which all browsers begin
//! together, and whose parts are merged.

use fwit_analysis::experiment::format::PeriodRecord;
use fwit_analysis::experiment::{
    Experiment, ExperimentEvent, ExperimentStartingPoint, PeriodId, assemble_experiment_result,
    period_from_run, run_periods_in_order,
};
use fwit_analysis::run::remote_progress::RemoteProgressSnapshot;
use fwit_analysis::run::view::RunEndReason;
use fwit_plan::plan::Plan;
use fwit_plan::plan::split::split_plan;
use fwit_quantities::units::Micros;
use fwit_run_file::format::RunFile;
use tokio::time::Instant;

use super::observer::PeriodObserver;
use crate::error::BrowserRunError;
use crate::fleet::BrowserFleet;
use crate::outcome::{BrowserExperimentOutcome, BrowserRunOutcome, BrowserSessionResult};
use crate::plan::{common_start_delay_s, run_split_plan};
use crate::settings::BrowserSettings;
use crate::states::to_period_progress;
use crate::stop::BrowserStopHandle;

pub(super) async fn run_in_several_browsers(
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
    let run_period = async |id: PeriodId, since_start: Micros| {
        let Some(plan) = experiment.period_plan(id.variant, id.pair) else { return Ok(None) };
        let parts = split_plan(&plan, settings.browsers)?;
        let mut report = |progress: &RemoteProgressSnapshot| observer.report_progress(progress);
        let BrowserRunOutcome { file: run, browsers } =
            run_split_plan(&plan, &parts, fleet, settings, stop, &mut report).await?;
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
    let (file, _) = assemble_experiment_result(experiment, completed, observer.take_metadata())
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
