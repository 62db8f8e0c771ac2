//! The cargo commands that several tasks share.

use std::env;
use std::io::IsTerminal as _;
use std::process::Command;

use crate::workspace;

/// Returns a command for the cargo that runs this task, in the repository's root.
pub fn cargo_command() -> Command {
    let mut command = Command::new(env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
    command.current_dir(workspace::root_dir().unwrap_or_default());
    if std::io::stderr().is_terminal() && env::var_os("NO_COLOR").is_none() {
        command.env("CARGO_TERM_COLOR", "always");
    }
    command
}

/// Cargo arguments that make Clippy the compiler of this workspace's crates, so that one build
/// produces both the lints and the binaries.
pub const CLIPPY_WRAPPER_ARGS: [&str; 2] =
    ["--config", "build.rustc-workspace-wrapper = 'clippy-driver'"];

/// Returns a cargo command for all packages, in the single build that all tests share.
pub fn workspace_cargo_command(subcommand: &str) -> Command {
    let mut command = cargo_command();
    command.args([subcommand, "--locked", "--workspace"]).args(CLIPPY_WRAPPER_ARGS);
    command
}

/// Returns the command that runs a binary of `studies/`, built with this Cargo profile. Further
/// arguments go to the study.
pub fn study_command(name: &str, profile: &str) -> Command {
    let mut command = cargo_command();
    command.args(["run", "--quiet", "--locked", "--profile", profile]);
    command.args(["--package", "fwit-studies", "--bin", name, "--"]);
    command
}
