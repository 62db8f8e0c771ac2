//! Runs a plan or an experiment in one browser: starts it, polls it, stops it, and returns its
//! result.

use std::time::Duration;

use fwit_analysis::live_summary::LiveSummary;
use fwit_analysis::run::recovery;
use fwit_analysis::run::remote_progress::RemoteBrowserState;
use fwit_run_file::format::RunFile;
use serde_json::{Value, json};
use tokio::time::{Instant, sleep};

use crate::error::BrowserRunError;
use crate::fleet::ReadyBrowser;
use crate::session::{BrowserCommandError, BrowserSession, COMMAND_TIMEOUT, json_array_strings};
use crate::states::BrowserProgressTracker;
use crate::stop::BrowserStopHandle;

const POLL_INTERVAL: Duration = Duration::from_secs(1);
const POLL_TIMEOUT: Duration = Duration::from_secs(10);
/// After this many consecutive polls without a response, the browser is considered lost.
const MAX_MISSED_POLLS: u32 = 3;
/// How long a page may take after a stop request for its last events, its checks and its file.
const STOP_TIMEOUT: Duration = Duration::from_secs(60);

/// Starts the job. Its outcome is saved on `window`.
const START_JOB_SCRIPT: &str = "const part = window.fwitPart = { over: null };
    const toFile = (name, base64) => {
        const text = atob(base64), bytes = new Uint8Array(text.length);
        for (let i = 0; i < text.length; i++) bytes[i] = text.charCodeAt(i);
        return new File([bytes], name);
    };
    const data = Object.fromEntries(args.data.map(([name, file, bytes]) => [name, toFile(file, bytes)]));
    fwit[args.what](args.text, { ...args.options, data }).then(
        (file) => { part.over = { file }; },
        (error) => { part.over = { problems:
            error?.problems?.map((p) => p.field ? `${p.field}: ${p.message}` : p.message) ??
            [String(error)] }; });";

/// Returns the job's outcome, or else its current statistics and the checkpoint parts that have not
/// been fetched yet.
const POLL_SCRIPT: &str = "const over = window.fwitPart.over;
    if (over) return { over: over.problems ?? [] , done: !!over.file };
    const live = fwit.live();
    if (live?.period) {
        const more = live.period.done > args.known;
        return { live, whole: more ? await fwit.run(live.id).then(JSON.stringify, () => null) : null };
    }
    // If it can't be read now, the next poll asks again.
    const kept = live && await fwit.kept(args.known).catch(() => null);
    return { live, kept: kept?.parts.length ? kept : null };";

/// What a browser has to run. It contains the API key, so it must never be printed.
pub(crate) struct BrowserRunRequest {
    /// The function of `window.fwit`: `start` or `experiment`.
    pub(crate) api_function: &'static str,
    /// The plan's or the experiment's file.
    pub(crate) file_json: String,
    pub(crate) options: Value,
    pub(crate) data_files: Value,
    /// Extra time for the requests before and after the load, also after a stop.
    pub(crate) cleanup_time: Duration,
    /// Time limit. A run that takes longer has failed.
    pub(crate) timeout: Duration,
}

/// The result: a file's text, complete or as far as it was saved, and why it is incomplete.
#[derive(Debug)]
pub(crate) struct BrowserRunResponse {
    pub(crate) saved: FetchedRunData,
    pub(crate) error: Option<String>,
}

/// The saved data of one browser's part.
#[derive(Debug, Default)]
pub(crate) struct FetchedRunData {
    /// The complete file; for an interrupted experiment, with the pairs until then.
    pub(crate) file: Option<String>,
    /// Whether it ran to its end.
    pub(crate) is_complete: bool,
    /// For a run in progress: its newest head, and its parts.
    head: Option<String>,
    parts: Vec<String>,
    /// Number of finished periods of an experiment.
    periods: u64,
}

impl FetchedRunData {
    /// The interrupted run, recovered from its saved parts; `None` if nothing was saved.
    pub(crate) fn recover_run(&self) -> Option<Result<RunFile, String>> {
        let head = self.head.as_ref()?;
        Some(recovery::recover_run(head, &self.parts).map_err(|error| error.to_string()))
    }

    fn period_or_part_count_json(&self) -> Value {
        json!(if self.periods > 0 { self.periods } else { self.parts.len() as u64 })
    }
}

/// Runs the job in one browser. If the browser is lost, the result is what was saved until then.
///
/// # Errors
/// If the page rejected the job before any browser's load had begun.
pub(crate) async fn execute_run_request(
    (browser_index, browser): (usize, &ReadyBrowser),
    request: &BrowserRunRequest,
    stop: &BrowserStopHandle,
    states: &BrowserProgressTracker,
) -> Result<BrowserRunResponse, BrowserRunError> {
    let mut saved = FetchedRunData::default();
    let error =
        match start_and_poll_run(browser_index, browser, request, stop, states, &mut saved).await {
            Ok(()) => None,
            Err(BrowserCommandError::Page(problems)) if !states.has_any_load_begun() => {
                return Err(BrowserRunError::Rejected(problems));
            }
            Err(error) => Some(error.into_message()),
        };
    states.record_end(
        browser_index,
        error.clone().map_or(RemoteBrowserState::Done, RemoteBrowserState::Gone),
    );
    Ok(BrowserRunResponse { saved, error })
}

async fn start_and_poll_run(
    browser_index: usize,
    browser: &ReadyBrowser,
    request: &BrowserRunRequest,
    stop: &BrowserStopHandle,
    states: &BrowserProgressTracker,
    saved: &mut FetchedRunData,
) -> Result<(), BrowserCommandError> {
    let session = &browser.session;
    let begin = json!({
        "what": request.api_function,
        "text": request.file_json,
        "options": request.options,
        "data": request.data_files,
    });
    session.execute_script(START_JOB_SCRIPT, begin, COMMAND_TIMEOUT).await?;

    let mut deadline = Instant::now() + request.timeout + request.cleanup_time;
    let mut stopped = false;
    let mut missed_polls = 0;
    loop {
        tokio::select! {
            () = sleep(POLL_INTERVAL) => {}
            () = stop.wait_for_stop_request(), if !stopped => {
                stopped = true;
                deadline = deadline.min(Instant::now() + STOP_TIMEOUT + request.cleanup_time);
                // The next polls show whether this worked.
                let _ = session.execute_script("fwit.stop();", Value::Null, POLL_TIMEOUT).await;
            }
        }

        let args = json!({ "known": saved.period_or_part_count_json() });
        let response = session.execute_script(POLL_SCRIPT, args, POLL_TIMEOUT).await;
        if let Err(BrowserCommandError::Unresponsive(reason)) = response {
            missed_polls += 1;
            if missed_polls >= MAX_MISSED_POLLS {
                return Err(BrowserCommandError::BrowserLost(reason));
            }
            continue;
        }
        let update = response?;
        missed_polls = 0;

        if update["done"] == json!(true) {
            saved.file = fetch_finished_file(session).await?;
            saved.is_complete = true;
            return Ok(());
        }
        if !update["over"].is_null() {
            return Err(BrowserCommandError::Page(json_array_strings(&update["over"])));
        }
        apply_poll_response(browser_index, update, states, saved);
        if Instant::now() > deadline {
            return Err(BrowserCommandError::Unresponsive(
                "it did not finish, and was stopped.".into(),
            ));
        }
    }
}

/// Tries twice, because the whole result is at stake.
async fn fetch_finished_file(
    session: &BrowserSession,
) -> Result<Option<String>, BrowserCommandError> {
    const SCRIPT: &str = "return JSON.stringify(window.fwitPart.over.file);";
    let mut response = session.execute_script(SCRIPT, Value::Null, COMMAND_TIMEOUT).await;
    if matches!(response, Err(BrowserCommandError::Unresponsive(_))) {
        response = session.execute_script(SCRIPT, Value::Null, COMMAND_TIMEOUT).await;
    }
    Ok(response?.as_str().map(ToString::to_string))
}

fn apply_poll_response(
    browser_index: usize,
    mut update: Value,
    states: &BrowserProgressTracker,
    saved: &mut FetchedRunData,
) {
    if let Some(whole) = update["whole"].as_str() {
        saved.file = Some(whole.to_string());
        saved.periods = update["live"]["period"]["done"].as_u64().unwrap_or_default();
    }
    let newest = update["kept"].take();
    if let Some(head) = newest["head"].as_str() {
        saved.parts.extend(json_array_strings(&newest["parts"]));
        if let Ok(run) = fwit_run_file::read_run_file(head.as_bytes()) {
            states.record_partial_run(browser_index, run);
        }
        saved.head = Some(head.to_string());
    }
    if let Ok(live) = serde_json::from_value::<LiveSummary>(update["live"].take()) {
        states.record_live_summary(browser_index, live);
    }
}
