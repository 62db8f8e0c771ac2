//! The commands that control a job in the page, through `window.fwit`
//! (docs/reference/automation.md). Each script is next to the function that writes its arguments
//! and reads its reply.

use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use fwit_analysis::live_summary::LiveSummary;
use serde_json::{Value, json};

use super::checkpoint::Checkpoint;
use crate::command_error::BrowserCommandError;
use crate::job_request::{JobKind, JobRequest};
use crate::session::{BrowserSession, COMMAND_TIMEOUT, json_array_strings};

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

pub(super) async fn start_job(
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

pub(super) async fn stop_job(session: &BrowserSession) -> Result<(), BrowserCommandError> {
    session.execute_script("fwit.stop();", Value::Null, POLL_TIMEOUT).await.map(drop)
}

/// The reply to a poll.
pub(super) enum JobStatus {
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

pub(super) async fn poll_job(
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
pub(super) async fn fetch_finished_file(
    session: &BrowserSession,
) -> Result<Option<String>, BrowserCommandError> {
    const SCRIPT: &str = "return JSON.stringify(window.fwitJob.outcome.file);";
    let mut response = session.execute_script(SCRIPT, Value::Null, COMMAND_TIMEOUT).await;
    if matches!(response, Err(BrowserCommandError::Unresponsive(_))) {
        response = session.execute_script(SCRIPT, Value::Null, COMMAND_TIMEOUT).await;
    }
    Ok(response?.as_str().map(ToString::to_string))
}
