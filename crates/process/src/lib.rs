//! Process control that fwit's native programs share: process groups, shell commands, and the
//! statistics in `/proc`.
//!
//! Timeouts and the handling of a command's output are out of scope, because they differ between
//! the callers.

mod group;
mod stat;

pub use group::{GroupSignal, shell_command, signal_process_group, use_new_process_group};
pub use stat::{ProcessStat, list_process_ids};

/// Whether this process runs as root. Always false on Windows.
pub fn is_root() -> bool {
    #[cfg(unix)]
    return rustix::process::geteuid().is_root();
    #[cfg(not(unix))]
    false
}
