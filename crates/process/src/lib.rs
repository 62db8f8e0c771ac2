//! Process control that fwit's native programs share: process groups, shell commands, the
//! statistics in `/proc`, the limit of open files, and the text of system errors.
//!
//! Timeouts and the handling of a command's output are out of scope, because they differ between
//! the callers.

mod group;
mod open_files;
mod stat;

pub use group::{GroupSignal, shell_command, signal_process_group, use_new_process_group};
pub use open_files::raise_open_file_limit;
pub use stat::{ProcessStat, list_process_ids};

/// Whether this process runs as root. Always false on Windows.
pub fn is_root() -> bool {
    #[cfg(unix)]
    return rustix::process::geteuid().is_root();
    #[cfg(not(unix))]
    false
}

/// An error's message, followed by those of its causes.
pub fn format_error_chain(error: &dyn std::error::Error) -> String {
    let mut text = error.to_string();
    let mut cause = error.source();
    while let Some(next) = cause {
        text += &format!(": {next}");
        cause = next.source();
    }
    text
}
