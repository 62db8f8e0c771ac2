//! What the engine reports of a run in progress, so that the page can save it.

use fwit_worker_protocol::SerializedRunCheckpoint;

use crate::page::state::LibraryItem;

/// A checkpoint of the run or experiment in progress.
pub enum ProgressCheckpoint {
    /// The state of a run, every five seconds.
    Run(SerializedRunCheckpoint),
    /// The experiment so far, after each pair.
    Experiment(LibraryItem),
}
