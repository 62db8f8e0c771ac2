//! Runs a plan that is split between the browsers: they start together, and the result is one run.

use std::pin::pin;
use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use futures_util::future::try_join_all;
use fwit_analysis::run::merge::{MergeError, RunMerger, RunPart};
use fwit_analysis::run::remote_progress::RemoteProgressSnapshot;
use fwit_plan::plan::split::PlanSplit;
use fwit_plan::plan::{Plan, serialization};
use fwit_quantities::units::Micros;
use fwit_run_file::format::RunFile;
use serde_json::{Value, json};
use tokio::time::sleep;

use crate::browser_job::{self, BrowserRunRequest, BrowserRunResponse};
use crate::error::BrowserRunError;
use crate::fleet::{BrowserFleet, ReadyBrowser};
use crate::outcome::{BrowserCompletion, BrowserRunOutcome, BrowserSessionResult};
use crate::session::unix_time_ms;
use crate::settings::BrowserSettings;
use crate::states::BrowserProgressTracker;
use crate::stop::BrowserStopHandle;

const PROGRESS_INTERVAL: Duration = Duration::from_secs(1);
/// Time before the common start of several browsers, s, in which they look for the leader.
const START_DELAY_S: f64 = 3.0;
/// Additional time, s, for subscribers to connect, and for reads before writes are checked.
const EXTRA_START_DELAY_S: f64 = 3.0;
/// Time that a run may take in addition to its load: for the start, the last requests, the check of
/// all writes, and the file.
const RUN_TIME_ALLOWANCE: Duration = Duration::from_secs(300);
/// Further time for a plan that preloads, cleans up or tears down.
const CLEANUP_TIME_ALLOWANCE: Duration = Duration::from_secs(900);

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
    let job = |(part, browser): (&Plan, &ReadyBrowser)| {
        // By the browser's own clock.
        let begin =
            (split.parts.len() > 1).then_some(begin_ms + browser.clock_offset.ahead_s * 1e3);
        BrowserRunRequest {
            api_function: "start",
            file_json: serialization::plan_to_json(part),
            options: page_options(settings, begin),
            data_files: encode_data_files(settings),
            cleanup_time: cleanup_allowance(part),
            timeout: Duration::from_micros(part.load.total_duration().0 + part.load.timeout.0)
                + RUN_TIME_ALLOWANCE,
        }
    };
    let jobs: Vec<BrowserRunRequest> = split.parts.iter().zip(&fleet.browsers).map(job).collect();
    let parts = jobs.iter().zip(fleet.browsers.iter().enumerate());
    let parts =
        parts.map(|(job, browser)| browser_job::execute_run_request(browser, job, stop, &states));
    let results = await_with_progress(try_join_all(parts), &states, on_progress).await?;
    let mut outcome = match &fleet.browsers[..] {
        [browser] => single_browser_outcome(plan, browser, results)?,
        browsers => merged_outcome(plan, browsers, results)?,
    };
    for note in &split.notes {
        outcome.file.health.add_hint(fwit_run_file::warning::WarningKind::SplitPlan, note);
    }
    Ok(outcome)
}

/// How long the preloading, or the cleanup and the teardown, may take.
pub(crate) fn cleanup_allowance(plan: &Plan) -> Duration {
    if plan.has_cleanup_or_teardown() || plan.keys.preload {
        CLEANUP_TIME_ALLOWANCE
    } else {
        Duration::ZERO
    }
}

/// Each data file as its name in the protocol, its own name, and its bytes in Base64.
pub(crate) fn encode_data_files(settings: &BrowserSettings) -> Value {
    settings
        .data_files
        .iter()
        .map(|file| json!([file.name, file.file_name, STANDARD.encode(&file.bytes)]))
        .collect()
}

/// The options that a page gets with the plan.
pub(crate) fn page_options(settings: &BrowserSettings, begin_ms: Option<f64>) -> Value {
    json!({
        "apiKey": settings.api_key,
        "trustedOrigins": settings.trusted_origins,
        // The browser was just started, so no other load can be running in it.
        "beside": true,
        "beginAt": begin_ms,
    })
}

/// Waits for the browsers, and reports their progress meanwhile.
pub(crate) async fn await_with_progress<T>(
    work: impl Future<Output = T>,
    states: &BrowserProgressTracker,
    on_progress: &mut dyn FnMut(&RemoteProgressSnapshot),
) -> T {
    let mut work = pin!(work);
    loop {
        tokio::select! {
            result = &mut work => {
                on_progress(&states.combined_progress());
                return result;
            }
            () = sleep(PROGRESS_INTERVAL) => on_progress(&states.combined_progress()),
        }
    }
}

/// How a browser ended, with its own run's file.
pub(crate) fn browser_session_result(
    browser: &ReadyBrowser,
    completion: BrowserCompletion,
    run: Option<String>,
) -> BrowserSessionResult {
    BrowserSessionResult {
        name: browser.name.clone(),
        description: browser.session.description.clone(),
        clock_offset: browser.clock_offset,
        completion,
        run,
    }
}

/// One browser's run, complete or as far as it was saved.
struct BrowserRun {
    run: RunFile,
    /// The text of its file.
    json: String,
    completion: BrowserCompletion,
}

/// The error is why the browser has no run.
fn parse_or_recover_run(response: BrowserRunResponse) -> Result<BrowserRun, String> {
    let BrowserRunResponse { saved, error } = response;
    if let Some(json) = saved.file {
        let run =
            fwit_run_file::read_run_file(json.as_bytes()).map_err(|error| error.to_string())?;
        return Ok(BrowserRun { run, json, completion: BrowserCompletion::Complete });
    }
    let reason = error.unwrap_or_else(|| "it returned no run.".into());
    let run = saved.recover_run().ok_or_else(|| reason.clone())??;
    let until = Micros::from_secs(run.window.warmup_s + run.window.measured_s);
    let json = fwit_plan::json::to_compact_string(&run);
    Ok(BrowserRun { run, json, completion: BrowserCompletion::Recovered { reason, until } })
}

/// The outcome of a run with a single browser.
fn single_browser_outcome(
    plan: &Plan,
    browser: &ReadyBrowser,
    responses: Vec<BrowserRunResponse>,
) -> Result<BrowserRunOutcome, BrowserRunError> {
    let response = responses
        .into_iter()
        .next()
        .ok_or_else(|| BrowserRunError::AllBrowsersLost(String::new()))?;
    let BrowserRun { run: mut file, completion, .. } =
        parse_or_recover_run(response).map_err(BrowserRunError::AllBrowsersLost)?;
    // JavaScript can't represent all seeds above 2^53, so the browser may have changed it.
    file.plan.seed = plan.seed;
    Ok(BrowserRunOutcome {
        file,
        browsers: vec![browser_session_result(browser, completion, None)],
    })
}

/// The outcome of a run with several browsers: their merged runs.
fn merged_outcome(
    plan: &Plan,
    browsers: &[ReadyBrowser],
    responses: Vec<BrowserRunResponse>,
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
                Ok(browser_session_result(browser, completion, Some(json)))
            });
        match added {
            Ok(result) => results.push(result),
            Err(reason) => {
                merger.mark_part_lost(number, &browser.name, &reason).map_err(failed)?;
                results.push(browser_session_result(
                    browser,
                    BrowserCompletion::Lost(reason),
                    None,
                ));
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
