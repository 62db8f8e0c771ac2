//! The progress of the task that precedes or follows the load.

use std::cell::Cell;

use fwit_run_file::text_format::{format_count_with_noun, format_integer};

#[derive(Clone, Copy, Debug)]
pub(crate) enum UnmeasuredTask {
    ClientSetup,
    Preloading,
    Cleanup,
    ClientTeardown,
}

#[derive(Clone, Copy, Debug)]
struct Progress {
    task: UnmeasuredTask,
    done: u64,
    total: u64,
}

/// Keeps only the latest report.
#[derive(Debug, Default)]
pub(crate) struct TaskProgress(Cell<Option<Progress>>);

impl TaskProgress {
    pub fn report(&self, task: UnmeasuredTask, done: u64, total: u64) {
        self.0.set(Some(Progress { task, done, total }));
    }

    pub fn clear(&self) {
        self.0.set(None);
    }

    pub fn describe(&self) -> Option<String> {
        let Progress { task, done, total } = self.0.get()?;
        let (task, noun) = match task {
            UnmeasuredTask::ClientSetup => ("setting up", "client"),
            UnmeasuredTask::Preloading => ("preloading", "key"),
            UnmeasuredTask::Cleanup => ("cleaning up", "key"),
            UnmeasuredTask::ClientTeardown => ("tearing down", "client"),
        };
        Some(format!("{task}: {} of {}", format_integer(done), format_count_with_noun(total, noun)))
    }
}
