//! Commands of the end-to-end package. Environment variables name the programs that they need.

use std::path::Path;
use std::process::Command;

use anyhow::{Result, bail};
use fwit_builder::Profile;

use crate::browser::{Browser, Firefox};
use crate::tools::{cargo, workspace_cargo};
use crate::{build, process, workspace};

/// Sets the environment variables that name the built programs, the page and the browsers.
///
/// # Errors
/// When the repository can't be found, or a browser is missing in CI.
pub fn environment<'a>(command: &'a mut Command, browser: &Browser) -> Result<&'a mut Command> {
    if let Some(firefox) = Firefox::found()? {
        command.env("FIREFOX", firefox.program).env("GECKODRIVER", firefox.driver);
    }
    Ok(command
        .env("FWIT_CLUSTER_BIN", workspace::program("fwit-cluster")?)
        .env("FWIT_GATEWAY_BIN", workspace::program("fwit-gateway")?)
        .env("FWIT_BIN", workspace::program("fwit")?)
        .env("FWIT_DIST", workspace::dist()?)
        .env("CHROME", &browser.chrome)
        .env("CHROMEDRIVER", &browser.driver))
}

/// Builds the hosted version of the page and the cluster. Then runs a program of the end-to-end
/// package once per list of arguments.
///
/// # Errors
/// When something does not build, there is no browser, or the program fails.
pub fn program(name: &str, runs: &[Vec<String>]) -> Result<()> {
    build::page(Profile::Page)?;
    process::must_run(&mut build::cluster())?;
    let browser = Browser::ready()?;
    runs.iter().try_for_each(|arguments| {
        process::must_run(environment(example(name).args(arguments), &browser)?).map(drop)
    })
}

/// The command that runs a program in `tests/e2e/examples`. Further arguments go to the program.
pub fn example(name: &str) -> Command {
    let mut command = cargo();
    command.args(["run", "--quiet", "--locked", "--package", "fwit-e2e", "--example", name, "--"]);
    command
}

/// Builds the hosted version of the page, and runs the end-to-end tests whose name contains `name`,
/// including ignored ones. The variable makes the tests longer.
///
/// # Errors
/// When something does not build, there is no browser, or a test fails.
pub fn test(name: &str, (variable, value): (&str, &str)) -> Result<()> {
    build::page(Profile::Page)?;
    tests(name, |command| command.env(variable, value))
}

/// Like [`test`], as a separate task and without a variable.
pub fn run(name: &str) -> Result<()> {
    process::stop_on_signals()?;
    build::page(Profile::Page)?;
    tests(name, |command| command)
}

/// Runs the end-to-end tests whose name contains `name` with the page in this folder.
pub fn with_page(page: &Path, name: &str) -> Result<()> {
    tests(name, |command| command.env("FWIT_DIST", page))
}

fn tests(name: &str, change: impl FnOnce(&mut Command) -> &mut Command) -> Result<()> {
    process::show_and_run(&mut compile())?;
    let found = process::output_of(command().args(["--", "--list", name]));
    if !found.is_some_and(|list| list.contains(": test")) {
        bail!("no end-to-end test has `{name}` in its name");
    }
    let mut command = command();
    command.args(["--", "--test-threads=1", "--nocapture", "--include-ignored", name]);
    process::show_and_run(change(environment(&mut command, &Browser::ready()?)?))
}

/// The command that runs the end-to-end tests.
pub fn command() -> Command {
    let mut command = workspace_cargo("test");
    command.args(["--test", "e2e"]);
    command
}

/// The command that compiles the end-to-end tests and the programs that they run. Cargo builds a
/// package's programs with its tests.
pub fn compile() -> Command {
    let mut command = command();
    command.args(["--test", "cluster", "--test", "gateway", "--test", "cli", "--no-run"]);
    command
}
