//! Reports on a run. The submodules each convert one part of its data.

mod concurrency;
mod file;
mod health_input;
mod leadership;
mod records;
mod seconds;
mod server_metrics;
mod snapshot;
mod thresholds;
mod timeline;
mod traffic;
mod view;

use fwit_analysis::run::view::LiveRunPhase;
use fwit_engine::environment::{Clock, Transport};
use fwit_engine::live_run::LiveRun;

/// Details of a run that only the caller knows.
#[derive(Clone, Debug, Default)]
pub struct RunMetadata {
    /// RFC 3339, UTC.
    pub started_at: String,
    /// RFC 3339, UTC.
    pub finished_at: String,
    /// Label-value pairs.
    pub environment: Vec<(String, String)>,
}

/// Reports on a run: its progress while it runs, its file when it has finished.
#[allow(missing_debug_implementations, reason = "borrows a run, which holds closures")]
pub struct RunReporter<'a, T: Transport, C: Clock> {
    pub(crate) run: &'a LiveRun<T, C>,
}

impl<'a, T: Transport, C: Clock> RunReporter<'a, T, C> {
    pub fn new(run: &'a LiveRun<T, C>) -> RunReporter<'a, T, C> {
        RunReporter { run }
    }
}

impl<T: Transport, C: Clock> RunReporter<'_, T, C> {
    /// Whether every request has ended and is recorded.
    pub(crate) fn is_drained_and_recorded(&self) -> bool {
        let recorder = self.run.shared.recording.recorder.borrow();
        self.run.phase.get() == LiveRunPhase::Draining
            && recorder.requests_in_system() == 0
            && recorder.pending_timing_count() == 0
    }
}
