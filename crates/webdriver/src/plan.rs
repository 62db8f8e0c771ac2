//! Runs a plan that is split between the browsers, so that they start together.

mod assemble;

use futures_util::future::try_join_all;
use fwit_analysis::run::remote_progress::RemoteProgressSnapshot;
use fwit_plan::plan::Plan;
use fwit_plan::plan::split::PlanSplit;

use self::assemble::{merged_outcome, single_browser_outcome};
use crate::browser_job::execute_job;
use crate::clock::unix_time_ms;
use crate::error::BrowserRunError;
use crate::fleet::{BrowserFleet, ReadyBrowser};
use crate::job_request::JobRequest;
use crate::outcome::BrowserRunOutcome;
use crate::progress_reports::await_with_progress;
use crate::settings::BrowserSettings;
use crate::states::BrowserProgressTracker;
use crate::stop::BrowserStopHandle;

/// Time before the common start of several browsers, s, in which they look for the leader.
const START_DELAY_S: f64 = 3.0;
/// Additional time, s, for subscribers to connect, and for reads before writes are checked.
const EXTRA_START_DELAY_S: f64 = 3.0;

/// Time from the call of [`run_split_plan`] to the common start of several browsers, in seconds.
pub(crate) fn common_start_delay_s(plan: &Plan) -> f64 {
    START_DELAY_S + if plan.subscribers > 0 || plan.verify { EXTRA_START_DELAY_S } else { 0.0 }
}

/// Runs the parts, and merges them into one run.
pub(crate) async fn run_split_plan(
    plan: &Plan,
    split: &PlanSplit,
    fleet: &BrowserFleet,
    settings: &BrowserSettings,
    stop: &BrowserStopHandle,
    on_progress: &mut dyn FnMut(&RemoteProgressSnapshot),
) -> Result<BrowserRunOutcome, BrowserRunError> {
    let states =
        BrowserProgressTracker::new(fleet.browsers.iter().map(|b| b.name.clone()), Vec::new());
    let begin_ms = unix_time_ms() + common_start_delay_s(plan) * 1e3;
    let request = |(part, browser): (&Plan, &ReadyBrowser)| {
        // By the browser's own clock.
        let begin =
            (split.parts.len() > 1).then_some(begin_ms + browser.clock_offset.ahead_s * 1e3);
        JobRequest::for_plan(part, settings, begin)
    };
    let requests = Vec::from_iter(split.parts.iter().zip(&fleet.browsers).map(request));
    let jobs = fleet.browsers.iter().zip(&requests).enumerate();
    let jobs =
        jobs.map(|(index, (browser, request))| execute_job(index, browser, request, stop, &states));
    let results = await_with_progress(try_join_all(jobs), &states, on_progress).await?;
    let mut outcome = match &fleet.browsers[..] {
        [browser] => single_browser_outcome(plan, browser, results)?,
        browsers => merged_outcome(plan, browsers, results)?,
    };
    for note in &split.notes {
        outcome.file.health.add_hint(fwit_run_file::warning::WarningKind::SplitPlan, note);
    }
    Ok(outcome)
}
