//! `cargo xtask prove`: long validation runs ("proofs") that are too slow for every change. Their
//! results are in docs/.
//!
//! This module runs the proofs that `catalog` lists. The proofs themselves are examples or tests in
//! other packages.

mod catalog;

use std::process::Command;

use anyhow::{Context as _, Result, bail, ensure};

pub use self::catalog::ALL_PROOFS;
use self::catalog::CI_STUDIES;
use crate::tools::{cargo_command, find_on_path, study_command, workspace_cargo_command};
use crate::{e2e, package, process, workspace};

#[derive(Debug)]
pub struct ValidationProof {
    /// Its name on the command line.
    pub name: &'static str,
    /// What it demonstrates, and where its results are.
    pub description: &'static str,
    /// About how long it takes on two cores.
    pub duration: &'static str,
    method: ProofMethod,
}

#[derive(Debug)]
enum ProofMethod {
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

/// A name and a value.
type EnvVariable = (&'static str, &'static str);

/// A study's name and its arguments.
type StudyInvocation = (&'static str, &'static [&'static str]);

pub fn find_proof(name: &str) -> Result<&'static ValidationProof> {
    let names = ALL_PROOFS.map(|proof| proof.name).join(", ");
    let proof = ALL_PROOFS.iter().find(|proof| proof.name == name);
    proof.with_context(|| format!("there is no proof `{name}`; the proofs are {names}"))
}

/// The list of proofs, one per line.
pub fn format_proof_list() -> String {
    let line = |proof: ValidationProof| {
        format!("{:<9} {:>7}  {}", proof.name, proof.duration, proof.description)
    };
    ALL_PROOFS.map(line).join("\n")
}

/// Runs the proofs in order.
pub fn run_proofs(proofs: &[&'static ValidationProof]) -> Result<()> {
    proofs.iter().try_for_each(|proof| run_proof(proof.name, &proof.method))
}

/// Runs the short forms of the proofs that CI runs.
pub fn run_ci_subset() -> Result<()> {
    // With a test among the targets, dependencies have the features of the tests' build, and are
    // not compiled again.
    let mut build = workspace_cargo_command("build");
    build.args(["--test", "tidy"]);
    build.args(CI_STUDIES.iter().flat_map(|(study, _)| ["--bin", study]));
    process::run_checked(&mut build)?;
    for (study, arguments) in CI_STUDIES {
        eprintln!("\n== {study}, short ==");
        process::run_checked(Command::new(workspace::debug_binary_path(study)?).args(arguments))?;
    }
    Ok(())
}

fn ignored_tests_command(filter: &str) -> Command {
    let mut command = workspace_cargo_command("test");
    command.args(["--tests", filter, "--", "--ignored"]);
    command
}

fn run_proof(name: &str, method: &ProofMethod) -> Result<()> {
    eprintln!("\n== proof {name} ==");
    match method {
        ProofMethod::BrowserStudy(name, argument) => {
            e2e::build_and_run_study(name, &[vec![(*argument).to_owned()]])
        }
        ProofMethod::EndToEnd(test, variable) => e2e::run_long_tests_with_env(test, *variable),
        ProofMethod::Tests { package, filter, variable: (name, value) } => {
            let mut command = cargo_command();
            command.args(["test", "--locked", "--release", "--package", package, filter]);
            run_tests_requiring_match(command.env(name, value))
        }
        ProofMethod::IgnoredTests(filter) => {
            run_tests_requiring_match(&mut ignored_tests_command(filter))
        }
        ProofMethod::IgnoredTestsWithK6(filter) => {
            let k6 = crate::tools::find_or_install_k6()?;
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

fn run_studies(list: &[StudyInvocation]) -> Result<()> {
    list.iter().try_for_each(|(study, arguments)| {
        process::run_checked(study_command(study, "release").args(*arguments)).map(drop)
    })
}

/// Builds the page with Trunk, and runs an end-to-end test of a run's start and end with it.
///
/// # Errors
/// When Trunk is missing, the page does not build, or a test fails.
pub fn test_trunk_build() -> Result<()> {
    let Some(trunk) = find_on_path("trunk") else {
        bail!("`trunk` is not on PATH: install it as https://trunkrs.dev says");
    };
    let dist = workspace::target_dir()?.join("dist-trunk");
    let mut command = Command::new(trunk);
    // Trunk accepts NO_COLOR only as `true` or `false`.
    command.current_dir(workspace::root_dir()?).env_remove("NO_COLOR").args(["build", "--dist"]);
    process::echo_and_run(command.arg(&dist))?;
    e2e::run_tests_against_page(&dist, "a_stopped_run_is_a_valid_run")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_proof_is_listed_and_found() {
        for proof in &ALL_PROOFS {
            assert!(
                format_proof_list().contains(proof.description) && find_proof(proof.name).is_ok()
            );
        }
        assert!(
            find_proof("x")
                .unwrap_err()
                .to_string()
                .contains("verdicts, steps, delays, busy, gate")
        );
    }

    #[test]
    fn every_referenced_study_exists() {
        fn assert_proof_target_exists(method: &ProofMethod) {
            let folder = workspace::root_dir().unwrap().join("studies");
            let assert_binary_exists = |name: &str| {
                let path = folder.join("src/bin").join(name);
                assert!(path.is_dir() || path.with_extension("rs").is_file(), "{name}");
            };
            match method {
                ProofMethod::Studies(list) => {
                    list.iter().for_each(|(name, _)| assert_binary_exists(name));
                }
                ProofMethod::BrowserStudy(name, _) => assert_binary_exists(name),
                ProofMethod::Script(name) => {
                    assert!(folder.join("scripts").join(name).is_file(), "{name}");
                }
                ProofMethod::Sequence(list) => list.iter().for_each(assert_proof_target_exists),
                _ => {}
            }
        }
        for proof in &ALL_PROOFS {
            assert_proof_target_exists(&proof.method);
        }
        assert_proof_target_exists(&ProofMethod::Studies(&CI_STUDIES));
    }

    #[cfg(unix)]
    #[test]
    fn filter_that_matches_no_test_fails_the_proof() {
        let run = |summary| run_tests_requiring_match(Command::new("echo").arg(summary));
        run("test result: ok. 10 passed; 0 failed").unwrap();
        let error = run("test result: ok. 0 passed; 0 failed; 9 filtered out").unwrap_err();
        assert!(error.to_string().contains("ran no test"), "{error}");
    }
}
