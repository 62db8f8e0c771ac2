//! Saves a native run or experiment while it is in progress, so that it survives SIGKILL. A
//! checkpoint is an ordinary result file next to the output.

use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use fwit_analysis::run::recovery::{CHECKPOINT_OVERLAP_S, append_seconds, mark_as_recovered};
use fwit_plan::json;
use fwit_run_file::format::{PerSecondRecord, RunFile};
use fwit_run_file::parts::PartOfRun;

use crate::flags::SaveFlags;
use crate::{files, terminal};

pub const INTERRUPTION_CAUSE: &str = "fwit was killed";

/// The default writes nothing. Clones share the file.
#[derive(Clone, Debug, Default)]
pub struct CheckpointFile {
    /// The beginning of its path.
    prefix: Option<PathBuf>,
    path: Arc<OnceLock<PathBuf>>,
    has_failed: Arc<AtomicBool>,
    /// Lets a part that was killed join the others.
    part_of: Option<Box<PartOfRun>>,
}

impl CheckpointFile {
    pub fn new(flags: &SaveFlags) -> CheckpointFile {
        let is_file = |path: &&Path| !files::is_stream(path) && !path.is_dir();
        let prefix =
            flags.output.as_deref().filter(is_file).unwrap_or(Path::new("fwit")).with_extension("");
        CheckpointFile { prefix: (!flags.no_save).then_some(prefix), ..CheckpointFile::default() }
    }

    pub fn for_part(self, part_of: Option<Box<PartOfRun>>) -> CheckpointFile {
        CheckpointFile { part_of, ..self }
    }

    pub fn is_enabled(&self) -> bool {
        self.prefix.is_some()
    }

    /// The name has the result's ID, so that the next run does not replace the file.
    pub fn write(&self, id: &str, text: &str) {
        let Some(prefix) = &self.prefix else { return };
        let path =
            self.path.get_or_init(|| prefix.with_added_extension(format!("{id}.checkpoint.json")));
        if let Err(error) =
            files::write_output(path, &fwit_plan::secret::without_gateway_tokens(text))
            && !self.has_failed.swap(true, Ordering::Relaxed)
        {
            terminal::print_stderr_line(&format!("A checkpoint was not saved: {error:#}"));
        }
    }

    pub fn remove(&self) {
        // A file that remains does no harm.
        if let Some(path) = self.path.get() {
            let _ = std::fs::remove_file(path);
        }
    }
}

/// Checkpoints are written at the next snapshot, which comes once per second.
const FIRST_INTERVAL: Duration = Duration::from_millis(1_500);
const INTERVAL: Duration = Duration::from_millis(4_500);
/// The interval is at least this multiple of the last write's duration, which grows with the run.
const MIN_INTERVAL_FACTOR: u32 = 20;

/// Writes the checkpoints of a run on another thread, so that the disk does not delay requests.
///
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
            let run = mark_as_recovered(
                RunFile { part_of: file.part_of.clone(), ..run },
                INTERRUPTION_CAUSE,
            );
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
