//! The ways in which a proof is run.

use std::process::Command;

use anyhow::{Result, bail, ensure};

use crate::cargo::{cargo_command, study_command, workspace_cargo_command};
use crate::e2e::{self, EnvVariable};
use crate::tools::find_on_path;
use crate::{package, process, workspace};

#[derive(Debug)]
pub(super) enum ProofMethod {
    /// Binaries of `studies/`, built with optimization.
    Studies(&'static [StudyInvocation]),
    /// A binary of `studies/` that uses the end-to-end harness, with its argument.
    BrowserStudy(&'static str, &'static str),
    /// An end-to-end test, with an environment variable that makes it run longer.
    EndToEnd(&'static str, EnvVariable),
    /// A package's tests that match a filter, with an environment variable that makes them run
    /// longer.
    Tests { package: &'static str, filter: &'static str, variable: EnvVariable },
    /// The ignored native tests that match a filter. They are too slow for every change.
    IgnoredTests(&'static str),
    /// The same, with the path of k6 in `K6`.
    IgnoredTestsWithK6(&'static str),
    /// Several methods, run in order.
    Sequence(&'static [ProofMethod]),
    /// The end-to-end tests with the page that Trunk builds.
    Trunk,
    /// The smoke test under Wine.
    Windows,
    /// Installs the packages in a new system.
    Packages,
    /// A script in `studies/scripts/`, which receives the path of the built `fwit` binary.
    Script(&'static str),
    /// `native.sh`, with the study of the page's native mode.
    NativeSpeed,
}

#[derive(Debug)]
pub(super) struct StudyInvocation {
    /// A binary of `studies/`.
    pub(super) name: &'static str,
    pub(super) arguments: &'static [&'static str],
}

pub(super) fn run_proof(name: &str, method: &ProofMethod) -> Result<()> {
    eprintln!("\n== proof {name} ==");
    match method {
        ProofMethod::BrowserStudy(name, argument) => {
            e2e::build_and_run_study(name, &[vec![(*argument).to_owned()]])
        }
        ProofMethod::EndToEnd(test, variable) => e2e::run_long_tests_with_env(test, *variable),
        ProofMethod::Tests { package, filter, variable } => {
            let mut command = cargo_command();
            command.args(["test", "--locked", "--release", "--package", package, filter]);
            run_tests_requiring_match(command.env(variable.name, variable.value))
        }
        ProofMethod::IgnoredTests(filter) => {
            run_tests_requiring_match(&mut ignored_tests_command(filter))
        }
        ProofMethod::IgnoredTestsWithK6(filter) => {
            let k6 = crate::install::find_or_install_k6()?;
            run_tests_requiring_match(ignored_tests_command(filter).env("K6", k6))
        }
        ProofMethod::Sequence(list) => list.iter().try_for_each(|method| run_proof(name, method)),
        ProofMethod::Windows => crate::windows::run_smoke_test_under_wine(),
        ProofMethod::Trunk => test_trunk_build(),
        ProofMethod::Packages => test_packages(),
        ProofMethod::Script(name) => process::echo_and_run(&mut build_for_script(name)?),
        ProofMethod::NativeSpeed => measure_native_speed(),
        ProofMethod::Studies(list) => run_studies(list),
    }
}

fn ignored_tests_command(filter: &str) -> Command {
    let mut command = workspace_cargo_command("test");
    command.args(["--tests", filter, "--", "--ignored"]);
    command
}

fn test_packages() -> Result<()> {
    let folder = package::build_packages()?;
    for script in ["studies/scripts/image.sh", "studies/scripts/packages.sh"] {
        process::echo_and_run(Command::new(workspace::root_dir()?.join(script)).arg(&folder))?;
    }
    Ok(())
}

fn measure_native_speed() -> Result<()> {
    let mut script = build_for_script("native.sh")?;
    crate::build::build_page(fwit_builder::PageBuildProfile::Page)?;
    let mut build_study = workspace_cargo_command("build");
    process::run_checked(build_study.args(["--test", "tidy", "--bin", "native_page"]))?;
    script.env("FWIT_NATIVE_PAGE", workspace::debug_binary_path("native_page")?);
    let browser = crate::browser::ChromeInstallation::find_or_install()?;
    process::echo_and_run(e2e::set_e2e_env(&mut script, &browser)?)
}

/// Builds the release binaries, and returns the command of a script in `studies/scripts/`.
fn build_for_script(name: &str) -> Result<Command> {
    let packages = ["--package", "fwit", "--package", "fwit-cluster"];
    process::run_checked(cargo_command().args(["build", "--release", "--locked"]).args(packages))?;
    let mut script = Command::new(workspace::root_dir()?.join("studies/scripts").join(name));
    script.arg(workspace::target_dir()?.join("release/fwit"));
    Ok(script)
}

fn run_studies(list: &[StudyInvocation]) -> Result<()> {
    list.iter().try_for_each(|study| {
        process::run_checked(study_command(study.name, "release").args(study.arguments)).map(drop)
    })
}

/// Builds the page with Trunk, and runs an end-to-end test of a run's start and end with it.
///
/// # Errors
/// When Trunk is missing, the page does not build, or a test fails.
pub fn test_trunk_build() -> Result<()> {
    let Some(trunk) = find_on_path("trunk") else {
        bail!("`trunk` is not on PATH: install it as https://github.com/trunk-rs/trunk says");
    };
    let dist = workspace::target_dir()?.join("dist-trunk");
    let mut command = Command::new(trunk);
    // Trunk accepts NO_COLOR only as `true` or `false`.
    command.current_dir(workspace::root_dir()?).env_remove("NO_COLOR").args(["build", "--dist"]);
    process::echo_and_run(command.arg(&dist))?;
    e2e::run_tests_against_page(&dist, "a_stopped_run_is_a_valid_run")
}

/// Runs a `cargo test` command. Cargo succeeds if a filter matches no test, for example after a
/// rename, so that case is an error here.
fn run_tests_requiring_match(command: &mut Command) -> Result<()> {
    let mut has_passed_test = false;
    let outcome = process::run_command(command, |line| {
        has_passed_test |= line.is_some_and(is_passed_tests_summary);
        line.inspect(|line| eprintln!("{line}"));
    })?;
    let name = process::format_command(command);
    ensure!(outcome.success, "`{name}` failed: {}", outcome.failure_reason());
    ensure!(
        has_passed_test,
        "`{name}` ran no test: correct the filter in xtask/src/prove/catalog.rs"
    );
    Ok(())
}

/// Whether a line is the test harness's summary of at least one passed test.
fn is_passed_tests_summary(line: &str) -> bool {
    line.strip_prefix("test result: ok. ").is_some_and(|counts| !counts.starts_with("0 passed"))
}

#[cfg(unix)]
#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn filter_that_matches_no_test_fails_the_proof() {
        let run = |summary| run_tests_requiring_match(Command::new("echo").arg(summary));
        run("test result: ok. 10 passed; 0 failed").unwrap();
        let error = run("test result: ok. 0 passed; 0 failed; 9 filtered out").unwrap_err();
        assert!(error.to_string().contains("ran no test"), "{error}");
    }
}
