//! Process control that fwit's native programs share: process groups, shell commands, the
//! statistics in `/proc`, the limit of open files, and the text of system errors.
//!
//! Timeouts and the handling of a command's output are out of scope, because they differ between
//! the callers.

mod error_chain;
mod group;
mod open_files;
mod shell;
mod stat;
mod user;

pub use error_chain::format_error_chain;
pub use group::{GroupSignal, signal_process_group, use_new_process_group};
pub use open_files::raise_open_file_limit;
pub use shell::shell_command;
pub use stat::{ProcessStat, list_process_ids};
pub use user::is_root;
