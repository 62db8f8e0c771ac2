//! Commands that a shell interprets.

use std::process::{Command, Stdio};

/// Builds `sh -c SCRIPT`, without standard input.
pub fn shell_command(script: &str) -> Command {
    let mut command = Command::new("sh");
    command.arg("-c").arg(script).stdin(Stdio::null());
    command
}
