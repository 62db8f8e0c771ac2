//! Builds the page and the local cluster.

use std::path::PathBuf;
use std::process::Command;

use anyhow::Result;
use fwit_builder::{Profile, TARGET, compile, compile_bindgen, finish, has_target};

use crate::tools::{cargo, on_path};
use crate::{process, workspace};

/// The target folder of the page's program. It is not the one of the native programs, so that both
/// can be built at the same time.
fn target() -> Result<PathBuf> {
    Ok(workspace::target()?.join("page"))
}

/// The command that compiles the page's program. Installs the Rust target for it if it is missing
/// and rustup is there.
pub fn compile_page(profile: Profile) -> Result<Command> {
    cargo_for_page("build", profile)
}

/// The command that lints the page's and the workers' program.
pub fn lint_page() -> Result<Command> {
    let mut command = cargo_for_page("clippy", Profile::Page)?;
    command.args(["--package", "fwit-worker"]);
    Ok(command)
}

fn cargo_for_page(subcommand: &str, profile: Profile) -> Result<Command> {
    let root = workspace::root()?;
    if !has_target(&root)? && on_path("rustup").is_some() {
        eprintln!("Adding the Rust target {TARGET} (a download of some 20 MB)");
        let mut add = Command::new("rustup");
        process::must_run(add.args(["target", "add", TARGET]).current_dir(&root))?;
    }
    compile(subcommand, &root, &target()?, profile)
}

/// Makes the page in `dist` from the compiled program. Returns that folder.
///
/// # Errors
/// When a file of the page is missing or can't be written.
pub fn finish_page(profile: Profile) -> Result<PathBuf> {
    let dist = workspace::dist()?;
    finish(&workspace::root()?, &target()?, profile, &dist)?;
    Ok(dist)
}

/// Builds the page into `dist`, with cargo's output. Returns that folder.
pub fn page(profile: Profile) -> Result<PathBuf> {
    process::must_run(&mut compile_page(profile)?)?;
    finish_page(profile)
}

/// The command that builds the cluster's program.
pub fn cluster() -> Command {
    let mut command = cargo();
    command.args(["build", "--locked", "--package", "fwit-cluster"]);
    command
}

/// The commands that build the page's program and `fwit-bindgen`, which converts it for the web.
pub fn page_in_parts(profile: Profile) -> Result<[Command; 2]> {
    Ok([compile_page(profile)?, compile_bindgen(&workspace::root()?, &target()?, profile)])
}
