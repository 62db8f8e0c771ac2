//! Runs a plan that is split between the browsers, so that they start together.

use std::hash::{BuildHasher as _, RandomState};

use futures_util::future::try_join_all;
use fwit_analysis::run::merge::{MergeError, RunMerger, RunPart};
use fwit_analysis::run::recovery::recover_run;
use fwit_analysis::run::remote_progress::RemoteProgressSnapshot;
use fwit_plan::data::{RunInputs, SharedDraw};
use fwit_plan::plan::serialization::to_plan_file;
use fwit_plan::plan::split::{PartIndex, PlanSplit};
use fwit_plan::plan::{Plan, validate_plan};
use fwit_quantities::units::Micros;
use fwit_run_file::format::RunFile;

use crate::browser_job::{Checkpoint, JobEnd, JobResult, execute_job};
use crate::clock::unix_time_ms;
use crate::error::BrowserRunError;
use crate::fleet::{BrowserFleet, ReadyBrowser};
use crate::job_request::JobRequest;
use crate::outcome::{BrowserCompletion, BrowserRunOutcome, BrowserSessionResult};
use crate::settings::BrowserSettings;
use crate::states::{BrowserProgressTracker, await_with_progress};
use crate::stop::BrowserStopHandle;

/// Time before the common start of several browsers, s, in which they look for the leader.
const START_DELAY_S: f64 = 3.0;
/// Additional time, s, for subscribers to connect, and for reads before writes are checked.
const EXTRA_START_DELAY_S: f64 = 3.0;

/// Time from the call of [`run_split_plan`] to the common start of several browsers, in seconds.
pub(crate) fn common_start_delay_s(plan: &Plan) -> f64 {
    START_DELAY_S
        + if plan.subscribers > 0 || plan.switches.verify { EXTRA_START_DELAY_S } else { 0.0 }
}

/// Its ID is random.
pub(crate) fn new_shared_draw() -> SharedDraw {
    SharedDraw {
        id: RandomState::new().hash_one(()).to_string(),
        period: 0,
        part: PartIndex::WHOLE,
    }
}

/// Runs the parts, and merges them into one run.
pub(crate) async fn run_split_plan(
    plan: &Plan,
    split: &PlanSplit,
    draw: &SharedDraw,
    fleet: &BrowserFleet,
    settings: &BrowserSettings,
    stop: &BrowserStopHandle,
    on_progress: &mut dyn FnMut(&RemoteProgressSnapshot),
) -> Result<BrowserRunOutcome, BrowserRunError> {
    let states =
        BrowserProgressTracker::new(fleet.browsers.iter().map(|b| b.name.clone()), Vec::new());
    let begin_ms = unix_time_ms() + common_start_delay_s(plan) * 1e3;
    let request = |(index, (part, browser)): (u32, (&Plan, &ReadyBrowser))| {
        // By the browser's own clock.
        let begin =
            (split.parts.len() > 1).then_some(begin_ms + browser.clock_offset.ahead_s * 1e3);
        let share = PartIndex { index, count: split.parts.len() as u32 };
        JobRequest::for_plan(part, settings, begin, &SharedDraw { part: share, ..draw.clone() })
    };
    let requests = Vec::from_iter((0..).zip(split.parts.iter().zip(&fleet.browsers)).map(request));
    let jobs = fleet.browsers.iter().zip(&requests).enumerate();
    let jobs =
        jobs.map(|(index, (browser, request))| execute_job(index, browser, request, stop, &states));
    let results = await_with_progress(try_join_all(jobs), &states, on_progress).await?;
    let mut outcome = match &fleet.browsers[..] {
        [browser] => single_browser_outcome(plan, browser, results)?,
        browsers => {
            // The parts must match it, and each browser has masked the copies of the key.
            let masked = RunInputs::default()
                .mask_secrets_in(to_plan_file(plan), settings.api_key.as_deref());
            merged_outcome(validate_plan(&masked).as_ref().unwrap_or(plan), browsers, results)?
        }
    };
    for note in &split.notes {
        outcome.file.health.add_hint(fwit_run_file::warning::WarningKind::SplitPlan, note);
    }
    Ok(outcome)
}

/// One browser's run, complete or as far as it was saved.
struct BrowserRun {
    run: RunFile,
    /// The text of its file.
    json: String,
    completion: BrowserCompletion,
}

/// The error is why the browser has no run.
fn parse_or_recover_run(response: JobResult) -> Result<BrowserRun, String> {
    let reason = match response.end {
        JobEnd::Finished(json) => {
            let run =
                fwit_run_file::read_run_file(json.as_bytes()).map_err(|error| error.to_string())?;
            return Ok(BrowserRun { run, json, completion: BrowserCompletion::Complete });
        }
        JobEnd::FinishedWithoutFile => "it returned no run.".into(),
        JobEnd::Lost(reason) => reason,
    };
    let Checkpoint::Run { head, parts } = response.checkpoint else { return Err(reason) };
    let run = recover_run(&head, &parts).map_err(|error| error.to_string())?;
    let until = Micros::from_secs(run.window.warmup_s + run.window.measured_s);
    let json = fwit_plan::json::to_compact_string(&run);
    Ok(BrowserRun { run, json, completion: BrowserCompletion::Recovered { reason, until } })
}

/// The outcome of a run with a single browser.
fn single_browser_outcome(
    plan: &Plan,
    browser: &ReadyBrowser,
    responses: Vec<JobResult>,
) -> Result<BrowserRunOutcome, BrowserRunError> {
    let response = responses
        .into_iter()
        .next()
        .ok_or_else(|| BrowserRunError::AllBrowsersLost(String::new()))?;
    let BrowserRun { run: mut file, completion, .. } =
        parse_or_recover_run(response).map_err(BrowserRunError::AllBrowsersLost)?;
    // JavaScript can't represent all seeds above 2^53, so the browser may have changed it.
    file.plan.seed = plan.seed;
    Ok(BrowserRunOutcome { file, browsers: vec![browser.to_result(completion, None)] })
}

/// The outcome of a run with several browsers: their merged runs.
fn merged_outcome(
    plan: &Plan,
    browsers: &[ReadyBrowser],
    responses: Vec<JobResult>,
) -> Result<BrowserRunOutcome, BrowserRunError> {
    let failed = |error: MergeError| BrowserRunError::Merge(error.to_string());
    let mut merger = RunMerger::new(plan, browsers.len() as u32).map_err(failed)?;
    let mut results = Vec::new();
    let mut first_run_id = None;
    for ((number, browser), response) in (0..).zip(browsers).zip(responses) {
        let added =
            parse_or_recover_run(response).and_then(|BrowserRun { run, json, completion }| {
                let run_id = run.id.clone();
                let part = RunPart {
                    number,
                    name: browser.name.clone(),
                    clock: browser.clock_offset,
                    error: completion.loss_reason().map(String::from),
                    run,
                };
                merger.add_part(part).map_err(|error| error.to_string())?;
                first_run_id.get_or_insert(run_id);
                Ok(browser.to_result(completion, Some(json)))
            });
        match added {
            Ok(result) => results.push(result),
            Err(reason) => {
                merger.mark_part_lost(number, &browser.name, &reason).map_err(failed)?;
                results.push(browser.to_result(BrowserCompletion::Lost(reason), None));
            }
        }
    }

    let Some(id) = first_run_id else {
        return Err(BrowserRunError::AllBrowsersLost(describe_losses(&results)));
    };
    let file = merger.into_merged_run(&format!("{id}-all")).map_err(failed)?;
    Ok(BrowserRunOutcome { file, browsers: results })
}

fn describe_losses(results: &[BrowserSessionResult]) -> String {
    let describe = |result: &BrowserSessionResult| {
        Some(format!("{}: {}", result.name, result.completion.loss_reason()?))
    };
    Vec::from_iter(results.iter().filter_map(describe)).join(" ")
}
