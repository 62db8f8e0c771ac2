//! Sends the run so far to the page, which can recover it after an interruption.

use std::cell::{Cell, RefCell};

use fwit_analysis::run::recovery::{CHECKPOINT_OVERLAP_S, RunCheckpoint};
use fwit_analysis::run::view::LiveRunPhase;
use fwit_engine::environment::Clock as _;
use fwit_quantities::units::Micros;
use fwit_runner::report::{RunMetadata, RunReporter};
use fwit_worker_protocol::{FromWorker, SerializedRunCheckpoint};

use crate::{HostRun, RunHandle, TaskHost};

/// Time between two checkpoints of a run. They are sent with the next snapshot, which comes once
/// per second.
const CHECKPOINT_INTERVAL: Micros = Micros(4_500_000);

/// The page saves the checkpoints for recovery.
pub(super) struct CheckpointSender {
    metadata: RefCell<RunMetadata>,
    has_load_started: Cell<bool>,
    last_sent_at: Cell<Micros>,
    /// Number of seconds that the page has.
    seconds_sent: Cell<usize>,
}

impl CheckpointSender {
    pub fn new(metadata: RunMetadata, now: Micros) -> CheckpointSender {
        CheckpointSender {
            metadata: RefCell::new(metadata),
            has_load_started: Cell::new(false),
            last_sent_at: Cell::new(now),
            seconds_sent: Cell::new(0),
        }
    }

    pub fn metadata(&self, host: &impl TaskHost) -> RunMetadata {
        RunMetadata { finished_at: host.timestamp(Micros::ZERO), ..self.metadata.borrow().clone() }
    }

    pub fn send_if_due<H: TaskHost>(&self, host: &H, run: &HostRun<H>, handle: &RunHandle) {
        let has_started = run.phase.get() != LiveRunPhase::Starting;
        let now = run.shared.clock.now();
        if has_started && !self.has_load_started.replace(true) {
            // The start of the run's second 0, so that a node's log can be compared with the run.
            let start = run.shared.recording.windows.get().start;
            self.metadata.borrow_mut().started_at = host.timestamp(now.since(start));
        }
        let run_so_far = |from| RunReporter::new(run).to_recovery_file(&self.metadata(host), from);
        host.record_progress(run.phase.get(), &run_so_far);
        if !has_started || !host.has_page() {
            return;
        }
        if handle.needs_full_checkpoint.take() {
            self.seconds_sent.set(0);
        } else if now.since(self.last_sent_at.get()) < CHECKPOINT_INTERVAL {
            return;
        }
        self.last_sent_at.set(now);
        let from = self.seconds_sent.get().saturating_sub(CHECKPOINT_OVERLAP_S);
        let file = run_so_far(from);
        self.seconds_sent.set(from + file.series.seconds.len());
        let RunCheckpoint { head, seconds } = RunCheckpoint::from_run(file);
        let checkpoint =
            SerializedRunCheckpoint { head, part: seconds, starts_at_first_second: from == 0 };
        host.send_message(FromWorker::RunCheckpoint(Box::new(checkpoint)));
    }
}
