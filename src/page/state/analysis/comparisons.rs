//! Has the analysis worker compute confidence intervals for separate runs, step by step.

use std::rc::Rc;
use std::sync::Arc;

use fwit_analysis::run::intervals::ComparisonIntervals;
use fwit_analysis::run::view::Measure;
use fwit_worker_protocol::{FromWorker, OpenedRun, RunKey, ToWorker};
use gloo_timers::future::TimeoutFuture;

use super::AnalysisWorkerClient;

/// The ids of requests begin at 1.
const NO_REQUEST: u32 = 0;

/// A message about a comparison of separate runs.
#[derive(Clone, Debug)]
pub enum ComparisonUpdate {
    /// The completed fraction, from 0 to 1.
    Progress(f64),
    /// The intervals so far, and whether they are complete.
    Intervals { intervals: Arc<ComparisonIntervals>, is_final: bool },
    /// The comparison failed, for this reason.
    Failed(String),
}

/// A comparison in progress.
pub(super) struct ActiveComparison {
    request: u32,
    pub on_update: Rc<dyn Fn(ComparisonUpdate)>,
    runs: Vec<Arc<OpenedRun>>,
}

/// A handle to a comparison in progress. Dropping it cancels the comparison and stops the updates.
pub struct ComparisonHandle {
    client: AnalysisWorkerClient,
    request: u32,
}

impl Drop for ComparisonHandle {
    fn drop(&mut self) {
        self.client.cancel_comparison(self.request);
    }
}

impl AnalysisWorkerClient {
    /// Computes confidence intervals for separate runs, each compared with the first. `on_update`
    /// is called with new results until the returned handle is dropped.
    pub fn compare_separate_runs(
        &self,
        runs: Vec<Arc<OpenedRun>>,
        measure: Measure,
        on_update: impl Fn(ComparisonUpdate) + 'static,
    ) -> Result<ComparisonHandle, String> {
        self.ensure_worker_started()?;
        let request = {
            let mut inner = self.inner.borrow_mut();
            inner.last_request_id = inner.last_request_id.wrapping_add(1);
            inner.last_request_id
        };
        let keys = runs.iter().map(|run| RunKey::from_run(run)).collect();
        let comparison = ActiveComparison { request, on_update: Rc::new(on_update), runs };
        self.inner.borrow_mut().comparisons.push(comparison);
        self.send_message(ToWorker::CompareRuns { request, measure, runs: keys })
            .inspect_err(|_| self.cancel_comparison(request))?;
        Ok(ComparisonHandle { client: self.clone(), request })
    }

    /// Returns a no-op handle, for a comparison that is already complete.
    pub fn noop_comparison_handle(&self) -> ComparisonHandle {
        ComparisonHandle { client: self.clone(), request: NO_REQUEST }
    }

    /// Other messages are ignored: the link itself delivers the responses to requests.
    pub(super) fn handle_comparison_message(&self, message: FromWorker) {
        match message {
            FromWorker::RunsNeeded { request, indices } => {
                self.send_uncached_runs(request, indices);
            }
            FromWorker::ComparisonProgress { request, fraction_done } => {
                self.notify_comparison_listener(request, ComparisonUpdate::Progress(fraction_done));
            }
            FromWorker::ComparisonResult { request, result, is_final } => {
                let update = match result {
                    Ok(intervals) => {
                        ComparisonUpdate::Intervals { intervals: Arc::from(intervals), is_final }
                    }
                    Err(error) => ComparisonUpdate::Failed(error),
                };
                self.notify_comparison_listener(request, update);
            }
            _ => {}
        }
    }

    /// Sends the runs that the worker has not cached.
    fn send_uncached_runs(&self, request: u32, indexes: Vec<u32>) {
        let client = self.clone();
        leptos::task::spawn_local(async move {
            for index in indexes {
                // Run files are megabytes in size, so send each in a separate task, and stop after
                // a cancellation.
                TimeoutFuture::new(0).await;
                let json = client
                    .inner
                    .borrow()
                    .comparisons
                    .iter()
                    .find(|c| c.request == request)
                    .and_then(|c| c.runs.get(index as usize).map(|run| run.json.clone()));
                let Some(json) = json else { return };
                if let Err(error) =
                    client.send_message(ToWorker::ProvideRun { request, index, json })
                {
                    client.notify_comparison_listener(request, ComparisonUpdate::Failed(error));
                }
            }
        });
    }

    fn notify_comparison_listener(&self, request: u32, update: ComparisonUpdate) {
        let inner = self.inner.borrow();
        let comparison = inner.comparisons.iter().find(|c| c.request == request);
        let on_update = comparison.map(|c| c.on_update.clone());
        drop(inner);
        if let Some(on_update) = on_update {
            on_update(update);
        }
    }

    fn cancel_comparison(&self, request: u32) {
        self.inner.borrow_mut().comparisons.retain(|c| c.request != request);
        // A worker that has ended has nothing to cancel.
        let _ = self.send_message(ToWorker::CancelComparison { request });
    }
}
