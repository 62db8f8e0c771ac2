//! The analysis worker as functions: it reads files, and computes the intervals of separate runs.
//!
//! It is started on first use, and restarted on the next use after it died.

use std::cell::RefCell;
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use gloo_timers::future::TimeoutFuture;

use super::item::Item;
use crate::browser::worker_link::WorkerLink;
use crate::browser::worker_program;
use fwit_messages::OpenedItem;
use fwit_messages::run_cache::RunCache;
use fwit_messages::{
    Ask, Export, ExportedFile, FromWorker, Open, Opened, Paired, Part, Recover, RunKey, Select,
    ToWorker,
};
use fwit_report::run::intervals::RunIntervals;
use fwit_report::run::pairs::Pairs;
use fwit_report::run::select::{Selected, Selection};
use fwit_report::run::view::Measure;

/// A message about a comparison of separate runs.
#[derive(Clone, Debug)]
pub enum ComparisonUpdate {
    /// The share that is done, 0 to 1.
    Progress(f64),
    /// The intervals so far, and whether they are complete.
    Known(Arc<RunIntervals>, bool),
    /// The comparison failed, for this reason.
    Failed(String),
}

/// A comparison in progress.
struct Comparison {
    request: u32,
    on_update: Rc<dyn Fn(ComparisonUpdate)>,
    runs: Vec<Arc<Opened>>,
}

/// A handle of a comparison. Dropping it cancels the comparison, and no more updates come.
pub struct PendingComparison {
    client: Analysis,
    request: u32,
}

impl Drop for PendingComparison {
    fn drop(&mut self) {
        self.client.forget(self.request);
    }
}

#[derive(Clone, Default)]
pub struct Analysis {
    inner: Rc<RefCell<Inner>>,
}

#[derive(Default)]
struct Inner {
    link: Option<WorkerLink>,
    comparisons: Vec<Comparison>,
    /// The runs whose files the worker has cached.
    run_cache: RunCache<()>,
    /// The number of the last comparison.
    last: u32,
}

impl Analysis {
    /// Reads a run's or an experiment's file.
    pub async fn open(&self, bytes: Vec<u8>) -> Result<Item, String> {
        match open_first(&bytes) {
            Some(run) => run,
            None => self.ask(Open { bytes }).await?,
        }
        .try_into()
    }

    /// Restores a run from its saved state: its latest head, and all parts.
    pub async fn recover(&self, head: String, parts: Vec<String>) -> Result<Item, String> {
        Ok(Item::Run(Arc::from(self.ask(Recover { head, parts }).await?)))
    }

    /// Computes the numbers of a part of a run.
    pub async fn select(&self, run: &Opened, selection: Selection) -> Result<Selected, String> {
        let key = RunKey::of(run);
        let json = self.lacks(run, &key);
        let result = self.ask(Select { run: key.clone(), json, selection }).await;
        self.or_forgotten(&key, result).map(|selected| *selected)
    }

    /// Makes a run from a part of a run.
    pub async fn part(&self, run: &Opened, selection: Selection) -> Result<Arc<Opened>, String> {
        let key = RunKey::of(run);
        let json = self.lacks(run, &key);
        let result = self.ask(Part { run: key.clone(), json, selection }).await;
        self.or_forgotten(&key, result).map(Arc::from)
    }

    /// Gives a run's operations the baseline's names.
    pub async fn paired(&self, run: &Opened, pairs: Pairs) -> Result<Arc<Opened>, String> {
        let key = RunKey::of(run);
        let json = self.lacks(run, &key);
        let result = self.ask(Paired { run: key.clone(), json, pairs }).await;
        self.or_forgotten(&key, result).map(Arc::from)
    }

    /// Writes a run in another format.
    pub async fn export(&self, run: &Opened, form: &str) -> Result<ExportedFile, String> {
        let key = RunKey::of(run);
        let json = self.lacks(run, &key);
        let result = self.ask(Export { run: key.clone(), json, form: form.into() }).await;
        self.or_forgotten(&key, result).map(|file| *file)
    }

    /// The run's file, if the worker has not cached it.
    fn lacks(&self, run: &Opened, key: &RunKey) -> Option<String> {
        let run_cache = &mut self.inner.borrow_mut().run_cache;
        if run_cache.get(key).is_some() {
            return None;
        }
        run_cache.keep(key.clone(), run.json.len(), ());
        Some(run.json.clone())
    }

    /// After an error, the worker may not have the file, so the next request sends it again.
    fn or_forgotten<R>(&self, key: &RunKey, result: Result<R, String>) -> Result<R, String> {
        result.inspect_err(|_| self.inner.borrow_mut().run_cache.forget(key))
    }

    async fn ask<Q: Ask>(&self, question: Q) -> Result<Q::Reply, String> {
        self.start()?;
        let answer = self.inner.borrow().link.as_ref().map(|link| link.ask(question));
        answer.ok_or("The worker that reads files stopped. Try again.")?.await
    }

    /// Starts the worker, unless it runs.
    fn start(&self) -> Result<(), String> {
        let mut inner = self.inner.borrow_mut();
        if inner.link.is_none() {
            let client = self.clone();
            let link = WorkerLink::spawn("fwit analysis", move |message| match message {
                Ok(FromWorker::Wanted { request, places }) => client.supply(request, places),
                Ok(FromWorker::Progress { request, done }) => {
                    client.tell(request, ComparisonUpdate::Progress(done));
                }
                Ok(FromWorker::Compared { request, result, over }) => {
                    let update = match result {
                        Ok(intervals) => ComparisonUpdate::Known(Arc::from(intervals), over),
                        Err(error) => ComparisonUpdate::Failed(error),
                    };
                    client.tell(request, update);
                }
                Ok(_) => {}
                Err(error) => client.died(&error.to_string()),
            });
            inner.link = Some(link.map_err(|error| error.to_string())?);
        }
        Ok(())
    }

    fn send(&self, message: ToWorker) -> Result<(), String> {
        let inner = self.inner.borrow();
        let sent = inner.link.as_ref().map_or(Ok(()), |link| link.send(message));
        sent.map_err(|error| error.to_string())
    }

    /// Computes the intervals of separate runs, each compared with the first. `on_update` is called
    /// with new results until the returned value is dropped.
    pub fn compare_separate_runs(
        &self,
        runs: Vec<Arc<Opened>>,
        measure: Measure,
        on_update: impl Fn(ComparisonUpdate) + 'static,
    ) -> Result<PendingComparison, String> {
        self.start()?;
        let request = {
            let mut inner = self.inner.borrow_mut();
            inner.last = inner.last.wrapping_add(1);
            inner.last
        };
        let keys = runs.iter().map(|run| RunKey::of(run)).collect();
        let comparison = Comparison { request, on_update: Rc::new(on_update), runs };
        self.inner.borrow_mut().comparisons.push(comparison);
        self.send(ToWorker::CompareRuns { request, measure, runs: keys })
            .inspect_err(|_| self.forget(request))?;
        Ok(PendingComparison { client: self.clone(), request })
    }

    /// Sends the runs that the worker has not cached.
    fn supply(&self, request: u32, places: Vec<u32>) {
        let client = self.clone();
        leptos::task::spawn_local(async move {
            for place in places {
                // Run files have megabytes, so each one is sent in a separate task, and none after
                // a cancellation.
                TimeoutFuture::new(0).await;
                let json = client
                    .inner
                    .borrow()
                    .comparisons
                    .iter()
                    .find(|c| c.request == request)
                    .and_then(|c| c.runs.get(place as usize).map(|run| run.json.clone()));
                let Some(json) = json else { return };
                if let Err(error) = client.send(ToWorker::Add { request, place, json }) {
                    client.tell(request, ComparisonUpdate::Failed(error));
                }
            }
        });
    }

    /// Returns the handle of a comparison that is already complete.
    pub fn completed(&self) -> PendingComparison {
        PendingComparison { client: self.clone(), request: 0 }
    }

    fn tell(&self, request: u32, update: ComparisonUpdate) {
        let inner = self.inner.borrow();
        let comparison = inner.comparisons.iter().find(|c| c.request == request);
        let on_update = comparison.map(|c| c.on_update.clone());
        drop(inner);
        if let Some(on_update) = on_update {
            on_update(update);
        }
    }

    fn forget(&self, request: u32) {
        self.inner.borrow_mut().comparisons.retain(|c| c.request != request);
        // A worker that has ended has nothing to cancel.
        let _ = self.send(ToWorker::Cancel { request });
    }

    fn died(&self, why: &str) {
        let client = self.clone();
        let why = why.to_string();
        // The link can't be dropped here, because this runs inside one of its own listeners.
        leptos::task::spawn_local(async move {
            let comparisons = {
                let mut inner = client.inner.borrow_mut();
                (inner.link, inner.run_cache) = (None, RunCache::default());
                std::mem::take(&mut inner.comparisons)
            };
            for comparison in comparisons {
                (comparison.on_update)(ComparisonUpdate::Failed(why.clone()));
            }
        });
    }
}

/// The largest file that the page reads itself, bytes. It blocks the page for some tenths of a
/// second.
pub const FIRST_BYTES_MAX: usize = 3_000_000;

/// Opens the first run in the page itself, if the workers' program has not arrived yet. Other
/// files, and errors, are left to a worker.
pub fn open_first(bytes: &[u8]) -> Option<OpenedItem> {
    static WAS_USED: AtomicBool = AtomicBool::new(false);
    // Gzip makes a run up to five times smaller.
    let size = bytes.len() * if bytes.starts_with(b"{") { 1 } else { 5 };
    if size > FIRST_BYTES_MAX
        || worker_program::is_loaded()
        || WAS_USED.swap(true, Ordering::Relaxed)
    {
        return None;
    }
    let (file, view) = fwit_report::run::open(bytes).ok()?;
    Some(OpenedItem::Run(Box::new(Opened::new(fwit_model::json::write(&file), view))))
}
