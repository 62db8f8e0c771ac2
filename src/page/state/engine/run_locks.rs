//! The locks that make a run in progress visible to the browser's other tabs.

use crate::browser::locks::{WebLockGuard, acquire_in_background};

const RUN_LOCK_PREFIX: &str = "fwit-run ";

/// Prefix of the lock whose name contains the name of a tab's run.
const LOAD_LOCK_PREFIX: &str = "fwit-load ";

/// Returns the name of the lock that a tab holds until a run is over and saved in the library.
pub fn run_lock_name(id: &str) -> String {
    format!("{RUN_LOCK_PREFIX}{id}")
}

/// Requests both locks of a run. One has its id, for tabs that wait for its end. The other has its
/// name, for messages.
pub fn acquire_run_locks(id: &str, name: &str) -> Vec<WebLockGuard> {
    let names = [run_lock_name(id), format!("{LOAD_LOCK_PREFIX}{name}")];
    names.iter().filter_map(|name| acquire_in_background(name)).collect()
}

/// Returns the id of the run that this lock belongs to; `None` for other locks.
pub fn run_id_from_lock(lock: &str) -> Option<&str> {
    lock.strip_prefix(RUN_LOCK_PREFIX)
}

/// Returns the name of the run that this lock belongs to; `None` for other locks.
pub fn run_name_from_lock(lock: &str) -> Option<&str> {
    lock.strip_prefix(LOAD_LOCK_PREFIX)
}
