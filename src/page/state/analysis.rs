//! The connection to the analysis worker, which keeps long computations off the main thread.
//!
//! The worker starts on first use, and restarts on the next use after it has died.

mod comparisons;
mod queries;

use std::cell::RefCell;
use std::rc::Rc;

use fwit_worker_protocol::run_cache::RunCache;
use fwit_worker_protocol::{OpenedRun, RunKey, ToWorker, WorkerQuery};

use self::comparisons::ActiveComparison;
pub use self::comparisons::{ComparisonHandle, ComparisonUpdate};
use crate::browser::worker_link::WorkerLink;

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
}
