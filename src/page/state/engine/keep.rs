//! The saved state of runs in progress, and the locks that show them to other tabs.

use crate::browser::locks::{Held, hold};
use crate::page::state::Item;
use fwit_messages::KeptRun;

/// The state of the run or experiment in progress, to be saved until it is over.
pub enum Keep {
    /// The state of a run, every five seconds.
    Run(KeptRun),
    /// The experiment so far, after each pair.
    Experiment(Item),
}

/// Prefix of the lock with the name of a tab's run.
const LOAD_LOCK: &str = "fwit-load ";

/// Returns the name of the lock that a tab holds until a run is over and saved in the library.
pub fn run_lock(id: &str) -> String {
    format!("fwit-run {id}")
}

/// Requests both locks of a run. One has its id, for tabs that wait for its end. The other has its
/// name, for messages.
pub fn lock_run(id: &str, name: &str) -> Vec<Held> {
    let names = [run_lock(id), format!("{LOAD_LOCK}{name}")];
    names.iter().filter_map(|name| hold(name)).collect()
}

/// Returns the name of the run that this lock belongs to; `None` for other locks.
pub fn name_of_load(lock: &str) -> Option<&str> {
    lock.strip_prefix(LOAD_LOCK)
}
