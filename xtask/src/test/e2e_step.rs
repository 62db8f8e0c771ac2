//! The step that runs the end-to-end tests.

use std::path::PathBuf;
use std::thread::JoinHandle;

use anyhow::{Context as _, Result};

use super::page_build::BackgroundPageBuild;
use crate::browser::{ChromeInstallation, FirefoxInstallation};
use crate::{e2e, optional_tools, process, prove, test_programs, tools};

/// Installs what the end-to-end tests need. It runs concurrently with the builds, because it mostly
/// waits.
pub(super) fn install_e2e_dependencies() -> Result<ChromeInstallation> {
    test_programs::install_test_programs_in_ci()?;
    let browser = ChromeInstallation::find_or_install()?;
    if optional_tools::is_ci() {
        FirefoxInstallation::find_or_skip()?;
    }
    test_programs::ensure_python_venv()?;
    Ok(browser)
}

/// Tests of views run in parallel. Tests that take measurements run one at a time afterwards.
pub(super) fn run_e2e_step(
    programs: Option<JoinHandle<Result<ChromeInstallation>>>,
    page: &mut Option<BackgroundPageBuild>,
) -> Result<()> {
    // Wait for the installation first, so that a failed page build does not leave it half done.
    let installed = programs.and_then(|installation| installation.join().ok());
    BackgroundPageBuild::wait_until_built(page)?;
    let browser = installed.context("the installation of the programs panicked")??;
    process::echo_and_run(&mut e2e::compile_tests_command())?;
    let group = |args: &[&str], headless_shell: Option<PathBuf>| {
        let mut command = e2e::e2e_test_command();
        command.arg("--").args(args);
        command.envs(headless_shell.map(|path| ("CHROME_HEADLESS_SHELL", path)));
        process::echo_and_run(e2e::set_e2e_env(&mut command, &browser)?)
    };
    if tools::find_on_path("trunk").is_some() {
        prove::test_trunk_build()?;
    }
    let parallel = group(&["--test-threads=5", "--skip", "measured::"], browser.headless_shell());
    // Measurements are checked in the browser that users have.
    let serial = group(&["--test-threads=1", "measured::"], None);
    parallel.and(serial)
}
