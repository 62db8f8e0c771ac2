//! Ends a run. The run is reported first, and marked as over only once its result is saved.

use leptos::prelude::*;

use super::status::EngineStatus;
use super::{EngineClient, RunOutcome};
use crate::browser::worker_link::WorkerLink;

impl EngineClient {
    pub(super) fn finish_run(self, outcome: RunOutcome) {
        self.stop_watchdog();
        let on_end = self.inner.try_update_value(|inner| {
            inner.lifecycle = None;
            inner.on_end.take()
        });
        if let Some(on_end) = on_end.flatten() {
            on_end(outcome);
        }
    }

    /// Records that the run with this id has finished, and whether it was saved in the browser's
    /// store.
    pub fn mark_run_finished(self, id: &str, is_saved: bool) {
        if is_saved {
            self.inner.update_value(|inner| inner.unload_guard = None);
        }
        self.inner.update_value(|inner| inner.finished_runs.push(id.to_string()));
        self.status.set(EngineStatus::Done(id.to_string()));
        self.unlock_and_terminate_idle_worker();
    }

    /// Records that the run failed to start or to continue.
    pub fn mark_run_failed(self, messages: Vec<String>) {
        self.inner.update_value(|inner| inner.unload_guard = None);
        self.status.set(EngineStatus::Failed(messages));
        self.unlock_and_terminate_idle_worker();
    }

    /// Returns whether this page has executed this run since it was loaded.
    pub fn was_run_in_this_tab(self, id: &str) -> bool {
        self.inner.with_value(|inner| inner.finished_runs.iter().any(|run| run == id))
    }

    /// Releases the run's locks, and terminates the worker if it has no pending requests, because
    /// only that frees its memory. A new worker is started when needed.
    fn unlock_and_terminate_idle_worker(self) {
        self.inner.update_value(|inner| inner.locks.clear());
        let has_pending_requests = self
            .inner
            .with_value(|inner| inner.link.as_ref().is_some_and(WorkerLink::has_pending_requests));
        if !has_pending_requests {
            self.terminate_worker();
        }
    }
}
