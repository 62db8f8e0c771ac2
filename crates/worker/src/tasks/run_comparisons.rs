//! Computes the confidence intervals that compare separate runs.
//!
//! The per-second histograms of recently opened runs are cached, and other runs are requested from
//! the page. The work is done in slices, so that the worker can read a message that cancels it.

use std::cell::RefCell;
use std::collections::VecDeque;
use std::rc::Rc;

use fwit_analysis::run::intervals::{
    ComparisonIntervals, ComparisonIntervalsJob, PerSecondLatencies,
};
use fwit_analysis::run::view::Measure;
use fwit_run_file::format::RunFile;
use fwit_worker_protocol::{FromWorker, RunKey};
use gloo_timers::future::TimeoutFuture;

use super::PagePort;

/// Length of a slice before other messages are read, ms.
const SLICE_MS: f64 = 50.0;

/// Comparisons in progress, and the seconds of the last runs.
#[derive(Clone, Debug, Default)]
pub(super) struct RunComparisonQueue {
    inner: Rc<RefCell<ComparisonQueueState>>,
}

#[derive(Debug, Default)]
struct ComparisonQueueState {
    pending: Vec<PendingComparison>,
    cache: LatencyCache,
}

/// A comparison that the page waits for.
#[derive(Debug)]
struct PendingComparison {
    request: u32,
    measure: Measure,
    runs: Vec<ComparedRun>,
}

#[derive(Debug)]
struct ComparedRun {
    key: RunKey,
    /// `None` until the page has sent the run.
    seconds: Option<PerSecondLatenciesByMeasure>,
}

impl ComparisonQueueState {
    fn find_pending(&self, request_id: u32) -> Option<&PendingComparison> {
        self.pending.iter().find(|pending| pending.request == request_id)
    }

    fn find_pending_mut(&mut self, request_id: u32) -> Option<&mut PendingComparison> {
        self.pending.iter_mut().find(|pending| pending.request == request_id)
    }
}

impl RunComparisonQueue {
    /// Caches the seconds of a run, and returns them.
    pub(super) fn cache_per_second_latencies(
        &self,
        key: RunKey,
        file: &RunFile,
    ) -> PerSecondLatenciesByMeasure {
        let seconds = PerSecondLatenciesByMeasure::from_run(file);
        self.inner.borrow_mut().cache.insert(key, seconds.clone());
        seconds
    }

    /// Cancels a comparison. If it is being computed, it stops at its next slice.
    pub(super) fn cancel_comparison(&self, request_id: u32) {
        self.inner.borrow_mut().pending.retain(|pending| pending.request != request_id);
    }

    /// Accepts a comparison. It starts as soon as all its runs are there.
    pub(super) fn enqueue_comparison(
        &self,
        port: &PagePort,
        request_id: u32,
        measure: Measure,
        keys: Vec<RunKey>,
    ) {
        let mut inner = self.inner.borrow_mut();
        let runs = Vec::from_iter(
            keys.into_iter().map(|key| ComparedRun { seconds: inner.cache.get(&key), key }),
        );
        let missing = (0..).zip(&runs).filter(|(_, run)| run.seconds.is_none());
        let missing: Vec<u32> = missing.map(|(index, _)| index).collect();
        inner.pending.retain(|pending| pending.request != request_id);
        inner.pending.push(PendingComparison { request: request_id, measure, runs });
        drop(inner);
        if missing.is_empty() {
            self.start_comparison(port, request_id);
        } else {
            port.send_message(&FromWorker::RunsNeeded { request: request_id, indices: missing });
        }
    }

    /// Adds a run that was requested from the page.
    pub(super) fn add_requested_run(
        &self,
        port: &PagePort,
        request_id: u32,
        index: u32,
        json: &str,
    ) {
        let key = self
            .inner
            .borrow()
            .find_pending(request_id)
            .and_then(|pending| pending.runs.get(index as usize).map(|run| run.key.clone()));
        // The comparison was cancelled in the meantime.
        let Some(key) = key else { return };
        let seconds = match fwit_run_file::read_run_file(json.as_bytes()) {
            Ok(file) => self.cache_per_second_latencies(key, &file),
            Err(error) => {
                self.cancel_comparison(request_id);
                let result = Err(error.to_string());
                return port.send_message(&FromWorker::ComparisonResult {
                    request: request_id,
                    result,
                    is_final: true,
                });
            }
        };
        let is_complete =
            self.inner.borrow_mut().find_pending_mut(request_id).is_some_and(|waiting| {
                if let Some(run) = waiting.runs.get_mut(index as usize) {
                    run.seconds = Some(seconds);
                }
                waiting.runs.iter().all(|run| run.seconds.is_some())
            });
        if is_complete {
            self.start_comparison(port, request_id);
        }
    }

    fn start_comparison(&self, port: &PagePort, request_id: u32) {
        let inner = self.inner.borrow();
        let Some(waiting) = inner.find_pending(request_id) else { return };
        let runs = waiting
            .runs
            .iter()
            .filter_map(|run| run.seconds.as_ref())
            .map(|seconds| seconds.for_measure(waiting.measure))
            .collect();
        let job = ComparisonIntervalsJob::new(runs, waiting.measure);
        drop(inner);
        let queue = self.clone();
        let port = port.clone();
        wasm_bindgen_futures::spawn_local(async move {
            if let Some(intervals) = queue.compute_intervals_in_slices(&port, request_id, job).await
            {
                queue.cancel_comparison(request_id);
                let result = Ok(Box::new(intervals));
                port.send_message(&FromWorker::ComparisonResult {
                    request: request_id,
                    result,
                    is_final: true,
                });
            }
        });
    }

    /// Returns the complete confidence intervals; `None` if the comparison was cancelled.
    async fn compute_intervals_in_slices(
        &self,
        port: &PagePort,
        request_id: u32,
        mut job: ComparisonIntervalsJob,
    ) -> Option<ComparisonIntervals> {
        let mut reported = false;
        let now = || port.scope.performance().map_or(0.0, |p| p.now());
        let mut since = now();
        while job.process_next_run() {
            if !reported && !job.partial_results().scopes.is_empty() {
                reported = true;
                let result = Ok(Box::new(job.partial_results().clone()));
                port.send_message(&FromWorker::ComparisonResult {
                    request: request_id,
                    result,
                    is_final: false,
                });
            }
            if (0.0..SLICE_MS).contains(&(now() - since)) {
                continue;
            }
            port.send_message(&FromWorker::ComparisonProgress {
                request: request_id,
                fraction_done: job.progress(),
            });
            TimeoutFuture::new(0).await;
            self.inner.borrow().find_pending(request_id)?;
            since = now();
        }
        Some(job.into_results())
    }
}

/// Maximum number of cached cells of histograms, 8 bytes each: two dozen runs of ten minutes.
const MAX_CACHED_CELLS: usize = 16_000_000;

/// A run's per-second histograms, for both kinds of latency that can be compared.
#[derive(Clone, Debug)]
pub(super) struct PerSecondLatenciesByMeasure {
    cluster: Rc<PerSecondLatencies>,
    response: Rc<PerSecondLatencies>,
}

impl PerSecondLatenciesByMeasure {
    fn from_run(file: &RunFile) -> PerSecondLatenciesByMeasure {
        PerSecondLatenciesByMeasure {
            cluster: Rc::new(PerSecondLatencies::from_run(file, Measure::Cluster)),
            response: Rc::new(PerSecondLatencies::from_run(file, Measure::Response)),
        }
    }

    fn for_measure(&self, measure: Measure) -> Rc<PerSecondLatencies> {
        Rc::clone(if measure == Measure::Cluster { &self.cluster } else { &self.response })
    }

    fn stored_cell_count(&self) -> usize {
        self.cluster.stored_cell_count() + self.response.stored_cell_count()
    }
}

/// The oldest run comes first, and is the first to be dropped. The newest one is always kept.
#[derive(Debug, Default)]
struct LatencyCache {
    runs: VecDeque<(RunKey, PerSecondLatenciesByMeasure)>,
}

impl LatencyCache {
    fn get(&self, key: &RunKey) -> Option<PerSecondLatenciesByMeasure> {
        let (_, seconds) = self.runs.iter().find(|(cached, _)| cached == key)?;
        Some(seconds.clone())
    }

    fn insert(&mut self, key: RunKey, seconds: PerSecondLatenciesByMeasure) {
        self.runs.retain(|(other, _)| *other != key);
        self.runs.push_back((key, seconds));
        while self.runs.len() > 1 && self.cell_count() > MAX_CACHED_CELLS {
            self.runs.pop_front();
        }
    }

    fn cell_count(&self) -> usize {
        self.runs.iter().map(|(_, seconds)| seconds.stored_cell_count()).sum()
    }
}
