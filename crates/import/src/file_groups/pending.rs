//! Holds the files of a run until all are read.
//!
//! Invariant: the number of pending runs is limited, so memory is bounded for any number of files.

use std::collections::VecDeque;

use super::join::{JoinedRun, RunPart, join_parts};
use super::run_prefix;
use crate::draft::RunDraft;

/// Maximum number of runs that wait for more files. In a list sorted by name, the files of a run
/// are close together.
const MAX_PENDING_RUNS: usize = 8;

struct PendingRun {
    /// The start of the path that its files share.
    prefix: String,
    parts: Vec<RunPart>,
}

/// Runs whose remaining files may still follow.
#[derive(Default)]
pub(crate) struct PendingFileGroups(VecDeque<PendingRun>);

impl PendingFileGroups {
    /// Adds a file. If too many runs are pending, joins and returns the oldest.
    pub(crate) fn add_file(&mut self, file: &str, draft: RunDraft) -> Option<JoinedRun> {
        let run = run_prefix(file);
        let part = RunPart { file: file.into(), draft };
        // An archive may have a name twice.
        let accepts_file = |pending: &&mut PendingRun| {
            pending.prefix == run && pending.parts.iter().all(|part| part.file != file)
        };
        if let Some(pending) = self.0.iter_mut().find(accepts_file) {
            pending.parts.push(part);
            return None;
        }
        self.0.push_back(PendingRun { prefix: run.to_string(), parts: vec![part] });
        if self.0.len() > MAX_PENDING_RUNS { self.join_oldest() } else { None }
    }

    /// Removes the oldest pending run and joins its files.
    pub(crate) fn join_oldest(&mut self) -> Option<JoinedRun> {
        self.0.pop_front().map(|run| join_parts(&run.prefix, run.parts))
    }
}
