//! The connection to the analysis worker, which keeps long computations off the main thread.
//!
//! The worker starts on first use, and restarts on the next use after it has died.

use std::cell::RefCell;
use std::rc::Rc;
use std::sync::Arc;

use fwit_analysis::run::intervals::ComparisonIntervals;
use fwit_analysis::run::link::LinkOptions;
use fwit_analysis::run::select::{ComparedPart, RunSelection, SelectionView, build_selection_view};
use fwit_analysis::run::view::Measure;
use fwit_worker_protocol::run_cache::RunCache;
use fwit_worker_protocol::{
    EncodeLink, ExportRun, ExportedFile, ExtractComparedPart, FromWorker, JoinParts, OpenFile,
    OpenedRun, PackForReport, RecoverRun, RunKey, SummarizeSelection, ToWorker, WorkerQuery,
};
use gloo_timers::future::TimeoutFuture;

use super::item::LibraryItem;
use super::without_worker::{open_first_run_without_worker, parse_small_run_without_worker};
use crate::browser::worker_link::WorkerLink;

/// The ids of requests begin at 1.
const NO_REQUEST: u32 = 0;

#[derive(Clone, Default)]
pub struct AnalysisWorkerClient {
    inner: Rc<RefCell<AnalysisWorkerClientInner>>,
}

#[derive(Default)]
struct AnalysisWorkerClientInner {
    link: Option<WorkerLink>,
    comparisons: Vec<ActiveComparison>,
    /// The runs whose files the worker has cached.
    run_cache: RunCache<()>,
    /// The id of the latest comparison request.
    last_request_id: u32,
}

impl AnalysisWorkerClient {
    /// Returns the run's file if the worker has not cached it yet, and records it as cached.
    fn json_unless_cached(&self, run: &OpenedRun, key: &RunKey) -> Option<String> {
        let run_cache = &mut self.inner.borrow_mut().run_cache;
        if run_cache.get(key).is_some() {
            return None;
        }
        run_cache.insert(key.clone(), run.json.len(), ());
        Some(run.json.clone())
    }

    /// Sends the run's file with the query, unless the worker has cached it.
    async fn send_request_about<Q: WorkerQuery>(
        &self,
        run: &OpenedRun,
        query: impl FnOnce(RunKey, Option<String>) -> Q,
    ) -> Result<Q::Reply, String> {
        let key = RunKey::from_run(run);
        let json = self.json_unless_cached(run, &key);
        let reply = self.send_request(query(key.clone(), json)).await;
        // After an error, the worker may not have the file, so the next request sends it again.
        reply.inspect_err(|_| self.inner.borrow_mut().run_cache.remove(&key))
    }

    async fn send_request<Q: WorkerQuery>(&self, request: Q) -> Result<Q::Reply, String> {
        self.ensure_worker_started()?;
        let response = self.inner.borrow().link.as_ref().map(|link| link.send_request(request));
        response.ok_or("The worker that reads files stopped. Try again.")?.await
    }

    pub fn ensure_worker_started(&self) -> Result<(), String> {
        let mut inner = self.inner.borrow_mut();
        if inner.link.is_none() {
            let client = self.clone();
            let link = WorkerLink::spawn("fwit analysis", move |message| match message {
                Ok(message) => client.handle_comparison_message(message),
                Err(error) => client.handle_worker_death(&error.to_string()),
            });
            inner.link = Some(link.map_err(|error| error.to_string())?);
        }
        Ok(())
    }

    fn send_message(&self, message: ToWorker) -> Result<(), String> {
        let inner = self.inner.borrow();
        let sent = inner.link.as_ref().map_or(Ok(()), |link| link.send(message));
        sent.map_err(|error| error.to_string())
    }

    fn handle_worker_death(&self, reason: &str) {
        let client = self.clone();
        let reason = reason.to_string();
        // The link can't be dropped here, because this runs inside one of its own listeners.
        leptos::task::spawn_local(async move {
            let comparisons = {
                let mut inner = client.inner.borrow_mut();
                inner.link = None;
                inner.run_cache = RunCache::default();
                std::mem::take(&mut inner.comparisons)
            };
            for comparison in comparisons {
                (comparison.on_update)(ComparisonUpdate::Failed(reason.clone()));
            }
        });
    }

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
    fn handle_comparison_message(&self, message: FromWorker) {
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

    /// Reads a run's or an experiment's file.
    pub async fn open_file(&self, bytes: Vec<u8>) -> Result<LibraryItem, String> {
        match open_first_run_without_worker(&bytes) {
            Some(run) => run,
            None => self.send_request(OpenFile { bytes }).await?,
        }
        .try_into()
    }

    /// Restores a run from its checkpoint: the latest head and all parts.
    pub async fn recover_from_checkpoint(
        &self,
        head: String,
        parts: Vec<String>,
    ) -> Result<LibraryItem, String> {
        Ok(LibraryItem::Run(Arc::from(self.send_request(RecoverRun { head, parts }).await?)))
    }

    /// Each run comes with the index of its first file.
    pub async fn join_parts(&self, files: Vec<String>) -> Result<Vec<(usize, OpenedRun)>, String> {
        self.send_request(JoinParts { files }).await
    }

    /// Computes the metrics of a selected part of a run.
    pub async fn compute_selection(
        &self,
        run: &OpenedRun,
        selection: RunSelection,
    ) -> Result<SelectionView, String> {
        if let Some(file) = parse_small_run_without_worker(run) {
            return Ok(build_selection_view(&file, &selection));
        }
        let query = |run, json| SummarizeSelection { run, json, selection };
        Ok(*self.send_request_about(run, query).await?)
    }

    /// Creates a new run from the compared part of a run.
    pub async fn extract_compared_part(
        &self,
        run: &OpenedRun,
        part: ComparedPart,
    ) -> Result<Arc<OpenedRun>, String> {
        if let Some(file) = parse_small_run_without_worker(run) {
            let (file, view) = part.extract_from(&file);
            return Ok(Arc::new(OpenedRun::new(fwit_plan::json::to_compact_string(&file), view)));
        }
        let query = |run, json| ExtractComparedPart { run, json, part };
        Ok(self.send_request_about(run, query).await?.into())
    }

    /// Encodes a run as part of a URL.
    pub async fn encode_link(
        &self,
        run: &OpenedRun,
        options: LinkOptions,
    ) -> Result<String, String> {
        self.send_request_about(run, |run, json| EncodeLink { run, json, options }).await
    }

    /// Compresses a run or experiment file for an HTML report.
    pub async fn pack_for_report(&self, json: String) -> Result<String, String> {
        self.send_request(PackForReport { json }).await
    }

    /// Writes a run in another format.
    pub async fn export_run(&self, run: &OpenedRun, format: &str) -> Result<ExportedFile, String> {
        let query = |run, json| ExportRun { run, json, form: format.into() };
        Ok(*self.send_request_about(run, query).await?)
    }
}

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
struct ActiveComparison {
    request: u32,
    on_update: Rc<dyn Fn(ComparisonUpdate)>,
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
