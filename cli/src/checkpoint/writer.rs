//! Writes the checkpoints of a run on another thread, so that the disk does not delay requests.

use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use fwit_analysis::run::recovery::{CHECKPOINT_OVERLAP_S, append_seconds, mark_as_recovered};
use fwit_plan::json;
use fwit_run_file::format::{PerSecondRecord, RunFile};

use super::{CheckpointFile, INTERRUPTION_CAUSE};

/// Checkpoints are written at the next snapshot, which comes once per second.
const FIRST_INTERVAL: Duration = Duration::from_millis(1_500);
const INTERVAL: Duration = Duration::from_millis(4_500);
/// The interval is at least this multiple of the last write's duration, which grows with the run.
const MIN_INTERVAL_FACTOR: u32 = 20;

/// At most one checkpoint is being written at a time.
pub struct RunCheckpointWriter {
    file: CheckpointFile,
    due: Option<Instant>,
    seconds: Vec<PerSecondRecord>,
    /// While it runs, it has the `seconds`.
    writing: Option<JoinHandle<WrittenCheckpoint>>,
}

/// The default, after a panic, makes the next checkpoint start from scratch.
#[derive(Default)]
struct WrittenCheckpoint {
    seconds: Vec<PerSecondRecord>,
    next_due: Option<Instant>,
}

impl RunCheckpointWriter {
    pub fn new(file: CheckpointFile) -> Self {
        RunCheckpointWriter { file, due: None, seconds: Vec::new(), writing: None }
    }

    /// `snapshot` returns the run so far, with its seconds from the given one on.
    pub fn write_if_due(&mut self, snapshot: impl FnOnce(usize) -> RunFile) {
        if let Some(finished) = self.writing.take_if(|thread| thread.is_finished()) {
            let written = finished.join().unwrap_or_default();
            self.seconds = written.seconds;
            self.due = written.next_due;
        }
        let start = Instant::now();
        if !self.file.is_enabled() || self.writing.is_some() {
            return;
        }
        let due = *self.due.get_or_insert(start + FIRST_INTERVAL);
        if start < due {
            return;
        }

        let file = self.file.clone();
        let mut seconds = std::mem::take(&mut self.seconds);
        let mut run = snapshot(seconds.len().saturating_sub(CHECKPOINT_OVERLAP_S));
        let write = move || {
            append_seconds(&mut seconds, run.series.seconds);
            run.series.seconds = seconds;
            run.part_of.clone_from(&file.part_of);
            let run = mark_as_recovered(run, INTERRUPTION_CAUSE);
            file.write(&run.id, &json::to_compact_string(&run));
            let interval = INTERVAL.max(MIN_INTERVAL_FACTOR * start.elapsed());
            WrittenCheckpoint { seconds: run.series.seconds, next_due: Some(start + interval) }
        };
        self.writing = thread::Builder::new().spawn(write).ok();
    }
}

impl Drop for RunCheckpointWriter {
    fn drop(&mut self) {
        // The file must not appear again after it was removed.
        drop(self.writing.take().map(JoinHandle::join));
    }
}
