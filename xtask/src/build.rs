//! Builds the page and the local cluster.

use std::path::PathBuf;
use std::process::Command;

use anyhow::Result;
use fwit_builder::{
    PageBuildProfile, WASM_TARGET, bundle_compiled_page, compile_bindgen_tool_command,
    is_wasm_target_installed, page_cargo_command,
};

use crate::cargo::{CLIPPY_WRAPPER_ARGS, cargo_command};
use crate::tools::find_on_path;
use crate::{process, workspace};

/// The target folder of the page's WebAssembly build. It differs from the native one, so that both
/// can be built at the same time.
fn page_target_dir() -> Result<PathBuf> {
    Ok(workspace::target_dir()?.join("page"))
}

/// Returns the command that compiles the page's WebAssembly module. Installs the Rust target first
/// if it is missing and rustup is available.
pub(crate) fn page_compile_command(profile: PageBuildProfile) -> Result<Command> {
    let root = workspace::root_dir()?;
    if !is_wasm_target_installed(&root)? && find_on_path("rustup").is_some() {
        eprintln!("Adding the Rust target {WASM_TARGET} (a download of some 20 MB)");
        let mut add = Command::new("rustup");
        process::run_checked(add.args(["target", "add", WASM_TARGET]).current_dir(&root))?;
    }
    page_cargo_command(&root, &page_target_dir()?, profile)
}

/// Returns the command that compiles the page for the tests: with the hosted page's profile, and
/// with Clippy as the compiler. A separate lint run would check all dependencies again.
pub(crate) fn test_page_compile_command() -> Result<Command> {
    let mut command = page_compile_command(PageBuildProfile::Page)?;
    command.args(CLIPPY_WRAPPER_ARGS);
    Ok(command)
}

/// Assembles the page in `dist` from the compiled module. Returns that folder.
///
/// # Errors
/// When a file of the page is missing or can't be written.
pub(crate) fn assemble_compiled_page(profile: PageBuildProfile) -> Result<PathBuf> {
    let dist = workspace::dist_dir()?;
    bundle_compiled_page(&workspace::root_dir()?, &page_target_dir()?, profile, &dist)?;
    Ok(dist)
}

/// Builds the page into `dist`, showing cargo's output. Returns that folder.
pub(crate) fn build_page(profile: PageBuildProfile) -> Result<PathBuf> {
    process::run_checked(&mut page_compile_command(profile)?)?;
    assemble_compiled_page(profile)
}

/// Like [`build_page`], with [`test_page_compile_command`].
pub(crate) fn build_test_page() -> Result<PathBuf> {
    process::run_checked(&mut test_page_compile_command()?)?;
    assemble_compiled_page(PageBuildProfile::Page)
}

/// Returns the command that builds `fwit-cluster`.
pub(crate) fn cluster_build_command() -> Command {
    let mut command = cargo_command();
    command.args(["build", "--locked", "--package", "fwit-cluster"]);
    command
}

/// Returns the command that builds `fwit-bindgen`, which converts the page's module for the web.
pub(crate) fn bindgen_build_command(profile: PageBuildProfile) -> Result<Command> {
    Ok(compile_bindgen_tool_command(&workspace::root_dir()?, &page_target_dir()?, profile))
}
