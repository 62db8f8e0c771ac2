//! Builds the page and the local cluster.

use std::path::PathBuf;
use std::process::Command;

use anyhow::Result;
use fwit_builder::{
    PageBuildProfile, WASM_TARGET, bundle_compiled_page, compile_bindgen_tool_command,
    is_wasm_target_installed, page_cargo_command,
};

use crate::tools::{cargo_command, find_on_path};
use crate::{process, workspace};

/// The target folder of the page's WebAssembly build. It differs from the native one, so that both
/// can be built at the same time.
fn page_target_dir() -> Result<PathBuf> {
    Ok(workspace::target_dir()?.join("page"))
}

/// Returns the command that compiles the page's WebAssembly module. Installs the Rust target first
/// if it is missing and rustup is available.
pub fn page_compile_command(profile: PageBuildProfile) -> Result<Command> {
    page_command_with_target_installed("build", profile)
}

/// Returns the command that lints the page and the workers.
pub fn page_lint_command() -> Result<Command> {
    let mut command = page_command_with_target_installed("clippy", PageBuildProfile::Page)?;
    command.args(["--package", "fwit-worker"]);
    Ok(command)
}

fn page_command_with_target_installed(
    subcommand: &str,
    profile: PageBuildProfile,
) -> Result<Command> {
    let root = workspace::root_dir()?;
    if !is_wasm_target_installed(&root)? && find_on_path("rustup").is_some() {
        eprintln!("Adding the Rust target {WASM_TARGET} (a download of some 20 MB)");
        let mut add = Command::new("rustup");
        process::run_checked(add.args(["target", "add", WASM_TARGET]).current_dir(&root))?;
    }
    page_cargo_command(subcommand, &root, &page_target_dir()?, profile)
}

/// Assembles the page in `dist` from the compiled module. Returns that folder.
///
/// # Errors
/// When a file of the page is missing or can't be written.
pub fn assemble_compiled_page(profile: PageBuildProfile) -> Result<PathBuf> {
    let dist = workspace::dist_dir()?;
    bundle_compiled_page(&workspace::root_dir()?, &page_target_dir()?, profile, &dist)?;
    Ok(dist)
}

/// Builds the page into `dist`, showing cargo's output. Returns that folder.
pub fn build_page(profile: PageBuildProfile) -> Result<PathBuf> {
    process::run_checked(&mut page_compile_command(profile)?)?;
    assemble_compiled_page(profile)
}

/// Returns the command that builds `fwit-cluster`.
pub fn cluster_build_command() -> Command {
    let mut command = cargo_command();
    command.args(["build", "--locked", "--package", "fwit-cluster"]);
    command
}

/// Returns the commands that build the page's module and `fwit-bindgen`, which converts it for the
/// web.
pub fn page_and_bindgen_build_commands(profile: PageBuildProfile) -> Result<[Command; 2]> {
    Ok([
        page_compile_command(profile)?,
        compile_bindgen_tool_command(&workspace::root_dir()?, &page_target_dir()?, profile),
    ])
}
