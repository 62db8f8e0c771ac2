//! Lints the Rust code and the shell scripts.

use std::process::Command;

use anyhow::{Result, ensure};
use fwit_builder::PageBuildProfile;

use crate::cargo::{CLIPPY_WRAPPER_ARGS, workspace_cargo_command};
use crate::priority::with_low_priority;
use crate::{build, e2e, optional_tools, process, test_programs, workspace};

/// Runs ShellCheck on the scripts that have one of its directives.
pub(super) fn lint_shell_scripts() -> Result<()> {
    test_programs::install_test_programs_in_ci()?;
    let Some(shellcheck) =
        optional_tools::find_program_or_skip("shellcheck", "install ShellCheck")?
    else {
        return Ok(());
    };
    let mut command = Command::new(shellcheck);
    for folder in ["docs/examples", "studies/scripts", "studies/scripts/systems"] {
        for entry in std::fs::read_dir(workspace::root_dir()?.join(folder))? {
            let path = entry?.path();
            if path.is_file() && std::fs::read_to_string(&path)?.contains("# shellcheck ") {
                command.arg(path);
            }
        }
    }
    process::echo_and_run(&mut command)
}

pub(super) fn lint_native() -> Result<()> {
    // Plain `cargo test` does not compile the end-to-end tests.
    let mut native = workspace_cargo_command("test");
    native.arg("--no-run");
    [native, e2e::compile_tests_command()]
        .into_iter()
        .try_for_each(|build| build_and_fail_on_warnings(&mut with_low_priority(build)))
}

/// The page is already built, so Cargo only repeats the warnings of that build.
pub(super) fn lint_page() -> Result<()> {
    let mut bindgen = build::bindgen_build_command(PageBuildProfile::Page)?;
    build_and_fail_on_warnings(bindgen.args(CLIPPY_WRAPPER_ARGS))?;
    build_and_fail_on_warnings(&mut build::test_page_compile_command()?)
}

/// Runs a build, and fails if it warns. `-D warnings` would stop the build that the tests need.
fn build_and_fail_on_warnings(command: &mut Command) -> Result<()> {
    eprintln!("$ {}", process::format_command(command));
    let mut has_warnings = false;
    let ended = process::run_command(command.arg("--color=never"), |line| {
        has_warnings |= line.is_some_and(is_warning_summary);
        line.inspect(|line| eprintln!("{line}"));
    })?;
    ensure!(ended.success, "{}", ended.failure_reason());
    ensure!(!has_warnings, "there are warnings: see above");
    Ok(())
}

/// Whether this is cargo's line after a crate's warnings: "warning: … generated 1 warning".
fn is_warning_summary(line: &str) -> bool {
    line.starts_with("warning:") && line.contains(" generated ")
}
