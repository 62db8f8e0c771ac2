//! Follows a run or an experiment in one browser from its start to its end.

mod checkpoint;
mod page_api;

use std::time::Duration;

use fwit_analysis::live_summary::LiveSummary;
use fwit_analysis::run::remote_progress::RemoteBrowserState;
use tokio::time::{Instant, sleep};

pub(crate) use self::checkpoint::Checkpoint;
use self::page_api::JobStatus;
use crate::command_error::BrowserCommandError;
use crate::error::BrowserRunError;
use crate::fleet::ReadyBrowser;
use crate::job_request::JobRequest;
use crate::session::BrowserSession;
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
        page_api::start_job(self.session, request).await?;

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
                    let _ = page_api::stop_job(self.session).await;
                }
            }

            let status = page_api::poll_job(self.session, &self.checkpoint).await;
            if let Err(BrowserCommandError::Unresponsive(reason)) = status {
                missed_polls += 1;
                if missed_polls >= MAX_MISSED_POLLS {
                    return Err(BrowserCommandError::BrowserLost(reason));
                }
                continue;
            }
            missed_polls = 0;

            match status? {
                JobStatus::Finished => return page_api::fetch_finished_file(self.session).await,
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
