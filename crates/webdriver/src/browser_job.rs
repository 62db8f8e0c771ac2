//! Follows a run or an experiment in one browser from its start to its end.

use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use fwit_analysis::live_summary::LiveSummary;
use fwit_analysis::run::remote_progress::RemoteBrowserState;
use serde_json::{Value, json};
use tokio::time::{Instant, sleep};

use crate::error::BrowserRunError;
use crate::fleet::ReadyBrowser;
use crate::job_request::{JobKind, JobRequest};
use crate::session::{BrowserCommandError, BrowserSession, COMMAND_TIMEOUT, json_array_strings};
use crate::states::BrowserProgressTracker;
use crate::stop::BrowserStopHandle;

const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// After this many consecutive polls without a response, the browser is considered lost.
const MAX_MISSED_POLLS: u32 = 3;
/// How long a page may take after a stop request for its last events, its checks and its file.
const STOP_TIMEOUT: Duration = Duration::from_secs(60);

/// What a browser has delivered.
#[derive(Debug)]
pub(crate) struct JobResult {
    pub(crate) end: JobEnd,
    /// What remains of the job if its end has no file.
    pub(crate) checkpoint: Checkpoint,
}

#[derive(Debug)]
pub(crate) enum JobEnd {
    /// Has the text of the complete file.
    Finished(String),
    /// The page has finished, but returned no text.
    FinishedWithoutFile,
    /// The browser was lost, for this reason.
    Lost(String),
}

/// Runs the job in one browser. If the browser is lost, the result is what was saved until then.
///
/// # Errors
/// If the page rejected the job before any browser's load had begun.
pub(crate) async fn execute_job(
    browser_index: usize,
    browser: &ReadyBrowser,
    request: &JobRequest<'_>,
    stop: &BrowserStopHandle,
    states: &BrowserProgressTracker,
) -> Result<JobResult, BrowserRunError> {
    let mut job =
        Job { browser_index, session: &browser.session, states, checkpoint: Checkpoint::Nothing };
    let end = match job.start_and_poll(request, stop).await {
        Ok(file) => file.map_or(JobEnd::FinishedWithoutFile, JobEnd::Finished),
        Err(BrowserCommandError::Page(problems)) if !states.has_any_load_begun() => {
            return Err(BrowserRunError::Rejected(problems));
        }
        Err(error) => JobEnd::Lost(error.into_message()),
    };
    let state = match &end {
        JobEnd::Finished(_) | JobEnd::FinishedWithoutFile => RemoteBrowserState::Done,
        JobEnd::Lost(reason) => RemoteBrowserState::Gone(reason.clone()),
    };
    states.record_end(browser_index, state);
    Ok(JobResult { end, checkpoint: job.checkpoint })
}

struct Job<'a> {
    browser_index: usize,
    session: &'a BrowserSession,
    states: &'a BrowserProgressTracker,
    checkpoint: Checkpoint,
}

impl Job<'_> {
    /// Returns the text of the complete file.
    async fn start_and_poll(
        &mut self,
        request: &JobRequest<'_>,
        stop: &BrowserStopHandle,
    ) -> Result<Option<String>, BrowserCommandError> {
        start_job(self.session, request).await?;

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
                    let _ = stop_job(self.session).await;
                }
            }

            let status = poll_job(self.session, &self.checkpoint).await;
            if let Err(BrowserCommandError::Unresponsive(reason)) = status {
                missed_polls += 1;
                if missed_polls >= MAX_MISSED_POLLS {
                    return Err(BrowserCommandError::BrowserLost(reason));
                }
                continue;
            }
            missed_polls = 0;

            match status? {
                JobStatus::Finished => return fetch_finished_file(self.session).await,
                JobStatus::Failed(problems) => return Err(BrowserCommandError::Page(problems)),
                JobStatus::Running { live, saved } => self.record_progress(live, saved),
            }
            if Instant::now() > deadline {
                return Err(BrowserCommandError::Unresponsive(
                    "it did not finish, and was stopped.".into(),
                ));
            }
        }
    }

    fn record_progress(&mut self, live: Option<Box<LiveSummary>>, saved: Checkpoint) {
        if let Checkpoint::Run { head, .. } = &saved
            && let Ok(run) = fwit_run_file::read_run_file(head.as_bytes())
        {
            self.states.record_partial_run(self.browser_index, run);
        }
        self.checkpoint.extend(saved);
        if let Some(live) = live {
            self.states.record_live_summary(self.browser_index, *live);
        }
    }
}

/// What has been fetched of a job in progress, so that it survives the loss of its browser.
#[derive(Debug)]
pub(crate) enum Checkpoint {
    Nothing,
    /// See `fwit_analysis::run::recovery`.
    Run {
        /// The run without its seconds.
        head: String,
        /// Its seconds, in the order in which they were saved.
        parts: Vec<String>,
    },
    Experiment {
        /// Its file, with the pairs so far.
        file: String,
        finished_periods: u64,
    },
}

impl Checkpoint {
    /// How many parts of a run, or periods of an experiment, need not be fetched again.
    fn fetched_count(&self) -> u64 {
        match self {
            Checkpoint::Nothing => 0,
            Checkpoint::Run { parts, .. } => parts.len() as u64,
            Checkpoint::Experiment { finished_periods, .. } => *finished_periods,
        }
    }

    /// Adds what the page has saved since this was fetched.
    fn extend(&mut self, newer: Checkpoint) {
        match (self, newer) {
            // An experiment's file says more than one of its runs.
            (_, Checkpoint::Nothing) | (Checkpoint::Experiment { .. }, Checkpoint::Run { .. }) => {}
            (Checkpoint::Run { head, parts }, Checkpoint::Run { head: newer, parts: more }) => {
                *head = newer;
                parts.extend(more);
            }
            (older, newer) => *older = newer,
        }
    }
}

/// Shorter than that of other commands, so that a lost browser is noticed soon.
const POLL_TIMEOUT: Duration = Duration::from_secs(10);

/// A job outlasts any command, so its outcome is left in `window.fwitJob` for later ones.
const START_SCRIPT: &str = "const job = window.fwitJob = { outcome: null };
    const toFile = (name, base64) => {
        const text = atob(base64), bytes = new Uint8Array(text.length);
        for (let i = 0; i < text.length; i++) bytes[i] = text.charCodeAt(i);
        return new File([bytes], name);
    };
    const data = Object.fromEntries(
        args.dataFiles.map(({ name, fileName, base64 }) => [name, toFile(fileName, base64)]));
    fwit[args.apiFunction](args.fileJson, { ...args.options, data }).then(
        (file) => { job.outcome = { file }; },
        (error) => { job.outcome = { problems: listProblems(error) }; });";

/// Starts a job in the page, through `window.fwit` (docs/reference/automation.md).
async fn start_job(
    session: &BrowserSession,
    request: &JobRequest<'_>,
) -> Result<(), BrowserCommandError> {
    let api_function = match request.kind {
        JobKind::Run => "start",
        JobKind::Experiment => "experiment",
    };
    let data_files = request.data_files.iter().map(|file| {
        let base64 = STANDARD.encode(&file.bytes);
        json!({ "name": file.name, "fileName": file.file_name, "base64": base64 })
    });
    let args = json!({
        "apiFunction": api_function,
        "fileJson": request.file_json,
        "options": request.options,
        "dataFiles": Value::from_iter(data_files),
    });
    session.execute_script(START_SCRIPT, args, COMMAND_TIMEOUT).await.map(drop)
}

async fn stop_job(session: &BrowserSession) -> Result<(), BrowserCommandError> {
    session.execute_script("fwit.stop();", Value::Null, POLL_TIMEOUT).await.map(drop)
}

/// The reply to a poll.
enum JobStatus {
    Running {
        /// `None` until the page has numbers.
        live: Option<Box<LiveSummary>>,
        /// What the page has saved beyond the checkpoint of the poll.
        saved: Checkpoint,
    },
    /// Its file can be fetched.
    Finished,
    /// One message for each problem.
    Failed(Vec<String>),
}

/// Saved data that can't be read now is left out. The next poll asks for it again.
const POLL_SCRIPT: &str = "const outcome = window.fwitJob.outcome;
    if (outcome?.file) return { status: 'finished' };
    if (outcome) return { status: 'failed', problems: outcome.problems ?? [] };
    const live = fwit.live();
    if (live?.period) {
        const finishedPeriods = live.period.done;
        const file = finishedPeriods > args.fetchedCount
            ? await fwit.run(live.id).then(JSON.stringify, () => null)
            : null;
        return { status: 'running', live, experiment: { file, finishedPeriods } };
    }
    const run = live && await fwit.kept(args.fetchedCount).catch(() => null);
    return { status: 'running', live, run: run?.parts.length ? run : null };";

async fn poll_job(
    session: &BrowserSession,
    fetched: &Checkpoint,
) -> Result<JobStatus, BrowserCommandError> {
    let args = json!({ "fetchedCount": fetched.fetched_count() });
    let reply = session.execute_script(POLL_SCRIPT, args, POLL_TIMEOUT).await?;
    Ok(match reply["status"].as_str() {
        Some("finished") => JobStatus::Finished,
        Some("failed") => JobStatus::Failed(json_array_strings(&reply["problems"])),
        _ => JobStatus::Running {
            live: serde_json::from_value(reply["live"].clone()).ok(),
            saved: read_checkpoint(&reply["experiment"], &reply["run"]),
        },
    })
}

fn read_checkpoint(experiment: &Value, run: &Value) -> Checkpoint {
    if let Some(file) = experiment["file"].as_str() {
        let finished_periods = experiment["finishedPeriods"].as_u64().unwrap_or_default();
        Checkpoint::Experiment { file: file.into(), finished_periods }
    } else if let Some(head) = run["head"].as_str() {
        Checkpoint::Run { head: head.into(), parts: json_array_strings(&run["parts"]) }
    } else {
        Checkpoint::Nothing
    }
}

/// Tries twice, because the whole result is at stake.
async fn fetch_finished_file(
    session: &BrowserSession,
) -> Result<Option<String>, BrowserCommandError> {
    const SCRIPT: &str = "return JSON.stringify(window.fwitJob.outcome.file);";
    let mut response = session.execute_script(SCRIPT, Value::Null, COMMAND_TIMEOUT).await;
    if matches!(response, Err(BrowserCommandError::Unresponsive(_))) {
        response = session.execute_script(SCRIPT, Value::Null, COMMAND_TIMEOUT).await;
    }
    Ok(response?.as_str().map(ToString::to_string))
}
