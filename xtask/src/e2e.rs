//! Commands that run the end-to-end package. Environment variables tell it where the binaries are.

use std::path::Path;
use std::process::Command;

use anyhow::{Result, bail};
use fwit_builder::PageBuildProfile;

use crate::browser::{ChromeInstallation, FirefoxInstallation};
use crate::cargo::{cargo_command, study_command, workspace_cargo_command};
use crate::{build, process, workspace};

/// An environment variable that configures a test.
#[derive(Debug, Clone, Copy)]
pub(crate) struct EnvVariable {
    pub name: &'static str,
    pub value: &'static str,
}

impl EnvVariable {
    pub const fn new(name: &'static str, value: &'static str) -> Self {
        Self { name, value }
    }
}

/// Sets the environment variables that name the built programs, the page and the browsers.
///
/// # Errors
/// When the repository can't be found, or a browser is missing in CI.
pub(crate) fn set_e2e_env<'a>(
    command: &'a mut Command,
    browser: &ChromeInstallation,
) -> Result<&'a mut Command> {
    if let Some(firefox) = FirefoxInstallation::find_or_skip()? {
        command.env("FIREFOX", firefox.program).env("GECKODRIVER", firefox.driver);
    }
    Ok(command
        .env("FWIT_CLUSTER_BIN", workspace::debug_binary_path("fwit-cluster")?)
        .env("FWIT_GATEWAY_BIN", workspace::debug_binary_path("fwit-gateway")?)
        .env("FWIT_BIN", workspace::debug_binary_path("fwit")?)
        .env("FWIT_DIST", workspace::dist_dir()?)
        .env("CHROME", &browser.chrome)
        .env("CHROMEDRIVER", &browser.driver))
}

/// Builds the page (with the hosted profile) and the cluster. Then runs a binary of `studies/`
/// once per list of arguments.
///
/// # Errors
/// When something does not build, there is no browser, or the program fails.
pub(crate) fn build_and_run_study(name: &str, args_per_run: &[Vec<String>]) -> Result<()> {
    build::build_page(PageBuildProfile::Page)?;
    process::run_checked(&mut build::cluster_build_command())?;
    let browser = ChromeInstallation::find_or_install()?;
    args_per_run.iter().try_for_each(|arguments| {
        process::run_checked(set_e2e_env(study_command(name, "dev").args(arguments), &browser)?)
            .map(drop)
    })
}

/// Returns the command that runs an example in `tests/e2e/examples`. Further arguments go to the
/// example.
pub(crate) fn example_command(name: &str) -> Command {
    let mut command = cargo_command();
    command.args(["run", "--quiet", "--locked", "--package", "fwit-e2e", "--example", name, "--"]);
    command
}

/// Builds the page (with the hosted profile) and runs the end-to-end tests whose name contains
/// `name_filter`, including ignored ones. The environment variable makes the tests run longer.
///
/// # Errors
/// When something does not build, there is no browser, or a test fails.
pub(crate) fn run_long_tests_with_env(name_filter: &str, variable: EnvVariable) -> Result<()> {
    build::build_test_page()?;
    compile_and_run_tests(name_filter, |command| command.env(variable.name, variable.value))
}

/// Like [`run_long_tests_with_env`], without a variable.
pub fn run_e2e_tests_matching(name_filter: &str) -> Result<()> {
    build::build_test_page()?;
    compile_and_run_tests(name_filter, |command| command)
}

/// Runs the end-to-end tests whose name contains `name_filter` with the page in this folder.
pub(crate) fn run_tests_against_page(page: &Path, name_filter: &str) -> Result<()> {
    compile_and_run_tests(name_filter, |command| command.env("FWIT_DIST", page))
}

fn compile_and_run_tests(
    name_filter: &str,
    configure: impl FnOnce(&mut Command) -> &mut Command,
) -> Result<()> {
    process::echo_and_run(&mut compile_tests_command())?;
    let found = process::capture_stdout(e2e_test_command().args(["--", "--list", name_filter]));
    // The test harness lists each test as `NAME: test`.
    if !found.is_some_and(|list| list.contains(": test")) {
        bail!("no end-to-end test has `{name_filter}` in its name");
    }
    let mut command = e2e_test_command();
    command.args(["--", "--test-threads=1", "--nocapture", "--include-ignored", name_filter]);
    process::echo_and_run(configure(set_e2e_env(
        &mut command,
        &ChromeInstallation::find_or_install()?,
    )?))
}

/// The command that runs the end-to-end tests.
pub(crate) fn e2e_test_command() -> Command {
    let mut command = workspace_cargo_command("test");
    // `tidy` uses `syn`, as the macros do. Without it, Cargo gives the macros other hashes than in the
    // build of the native tests, and compiles every crate a second time.
    command.args(["--test", "e2e", "--test", "tidy"]);
    command
}

/// Returns the command that compiles the end-to-end tests and the binaries that they run. Cargo
/// builds a package's binaries with its tests.
pub(crate) fn compile_tests_command() -> Command {
    let mut command = e2e_test_command();
    command.args(["--test", "cluster", "--test", "gateway", "--test", "cli", "--no-run"]);
    command
}
