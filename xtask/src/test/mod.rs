//! `cargo xtask test`: the checks that every change must pass, locally and in CI.
//!
//! This module defines the steps, their order and their commands, and prints a summary table. The
//! checks themselves are tests, lints and budgets elsewhere. A requested step either runs or fails;
//! none is skipped silently.

mod summary_table;

use std::path::PathBuf;
use std::process::Command;
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, anyhow, bail, ensure};
use fwit_builder::PageBuildProfile;
use summary_table::{StepOutcome, StepResult};

use crate::browser::{self, ChromeInstallation, FirefoxInstallation};
use crate::tools::{
    self, CLIPPY_WRAPPER_ARGS, cargo_command, with_low_priority, workspace_cargo_command,
};
use crate::{build, e2e, optional_tools, process, prove, workspace};

#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub enum TestStep {
    /// Formatting.
    Fmt,
    /// Compiles all native code and its tests, with lints.
    Clippy,
    /// The page's build, lints and size.
    Page,
    /// The native tests of the whole workspace.
    Native,
    /// Page, browser and cluster together.
    E2e,
    /// The short forms of the proofs. A default step only with CI=true.
    Proofs,
}

impl TestStep {
    /// All steps in their order. What the tests need is built first.
    pub const ALL: [Self; 6] =
        [Self::Fmt, Self::Clippy, Self::Page, Self::Native, Self::E2e, Self::Proofs];

    /// The step's name on the command line.
    pub fn name(self) -> &'static str {
        match self {
            Self::Fmt => "fmt",
            Self::Clippy => "clippy",
            Self::Native => "native",
            Self::Page => "page",
            Self::E2e => "e2e",
            Self::Proofs => "proofs",
        }
    }

    /// Whether the step is a build, which takes only seconds when nothing has changed.
    fn is_build(self) -> bool {
        matches!(self, Self::Clippy | Self::Page)
    }
}

/// Runs ShellCheck on the scripts that have one of its directives.
fn lint_shell_scripts() -> Result<()> {
    browser::install_test_programs_in_ci()?;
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

/// Runs the steps, even after one has failed, and prints a table.
pub fn run_test_steps(steps: &[TestStep]) -> Result<()> {
    let started = Instant::now();
    let needs_page = steps.iter().any(|step| matches!(step, TestStep::Page | TestStep::E2e));
    let mut page = needs_page.then(BackgroundPageBuild::spawn);
    let mut programs =
        steps.contains(&TestStep::E2e).then(|| thread::spawn(install_e2e_dependencies));
    let mut results: Vec<StepResult> = Vec::new();
    for step in steps {
        eprintln!("\n== {} ==", step.name());
        let step_started = Instant::now();
        let result = match step {
            TestStep::Fmt => {
                process::echo_and_run(cargo_command().args(["fmt", "--all", "--check"]))
                    .and_then(|()| lint_shell_scripts())
            }
            TestStep::Clippy => lint_native(),
            // More threads than cores, because the longest tests mostly wait for real servers.
            TestStep::Native => process::echo_and_run(workspace_cargo_command("test").args([
                "--no-fail-fast",
                "--",
                "--test-threads=6",
            ])),
            TestStep::Page => BackgroundPageBuild::wait_until_built(&mut page)
                .and_then(|()| check_page_size().and(lint_page())),
            TestStep::E2e => run_e2e_step(programs.take(), &mut page),
            TestStep::Proofs => prove::run_ci_subset(),
        };
        let outcome = match result {
            Ok(()) => StepOutcome::Passed,
            Err(_) if process::is_stop_requested() => StepOutcome::Stopped,
            Err(failure) => StepOutcome::Failed(format!("{failure:#}")),
        };
        let took = step_started.elapsed();
        results.push(StepResult {
            name: step.name(),
            outcome,
            elapsed: took,
            is_build: step.is_build(),
        });
        if process::is_stop_requested() {
            break;
        }
    }
    eprintln!("\n{}", summary_table::format_summary_table(&results, started.elapsed()));
    let failed: Vec<&str> = results
        .iter()
        .filter(|line| line.outcome != StepOutcome::Passed)
        .map(|line| line.name)
        .collect();
    if !failed.is_empty() {
        bail!("failed: {}; again with `cargo xtask test {}`", failed.join(", "), failed.join(" "));
    }
    Ok(())
}

/// The page's build. It runs concurrently with the steps that do not need it, because its last
/// phase, linking, uses only one core.
enum BackgroundPageBuild {
    Running(JoinHandle<Result<Duration>>),
    Built,
    Failed,
}

impl BackgroundPageBuild {
    fn spawn() -> Self {
        Self::Running(thread::spawn(move || {
            let step_started = Instant::now();
            let ended = process::run_command(&mut build::test_page_compile_command()?, |_| ())?;
            if !ended.success {
                let tail = Vec::from(ended.tail.clone()).join("\n");
                bail!("the page does not build: {}\n{tail}", ended.failure_reason());
            }
            // `assemble_compiled_page` reports a failure of this build.
            let mut bindgen = build::bindgen_build_command(PageBuildProfile::Page)?;
            process::run_command(&mut bindgen, |_| ())?;
            build::assemble_compiled_page(PageBuildProfile::Page)?;
            Ok(step_started.elapsed())
        }))
    }

    /// Waits for the build, and returns an error if it failed, also in later calls.
    fn wait_until_built(page: &mut Option<Self>) -> Result<()> {
        match page.replace(Self::Failed) {
            Some(Self::Running(build)) => {
                let took = build.join().map_err(|_| anyhow!("the page's build panicked"))??;
                eprintln!("The page was built in {} s beside other steps", took.as_secs());
            }
            Some(Self::Built) => {}
            _ => bail!("not run: the page does not build"),
        }
        *page = Some(Self::Built);
        Ok(())
    }
}

fn check_page_size() -> Result<()> {
    let measure = ["run", "--quiet", "--locked", "--package", "xtask", "--example", "page-size"];
    process::echo_and_run(cargo_command().args(measure).arg("--").arg(workspace::dist_dir()?))
}

fn lint_native() -> Result<()> {
    // Plain `cargo test` does not compile the end-to-end tests.
    let mut native = workspace_cargo_command("test");
    native.arg("--no-run");
    [native, e2e::compile_tests_command()]
        .into_iter()
        .try_for_each(|build| build_and_fail_on_warnings(&mut with_low_priority(build)))
}

/// The page is already built, so Cargo only repeats the warnings of that build.
fn lint_page() -> Result<()> {
    let mut bindgen = build::bindgen_build_command(PageBuildProfile::Page)?;
    build_and_fail_on_warnings(bindgen.args(CLIPPY_WRAPPER_ARGS))?;
    build_and_fail_on_warnings(&mut build::test_page_compile_command()?)
}

/// Runs a build, and fails if it warns. `-D warnings` would stop the build that the tests need.
fn build_and_fail_on_warnings(command: &mut Command) -> Result<()> {
    eprintln!("$ {}", process::format_command(command));
    let mut warnings = 0;
    let ended = process::run_command(command.arg("--color=never"), |line| {
        warnings += line
            .iter()
            .filter(|line| line.starts_with("warning:") && line.contains(" generated "))
            .count();
        line.inspect(|line| eprintln!("{line}"));
    })?;
    ensure!(ended.success, "{}", ended.failure_reason());
    ensure!(warnings == 0, "there are warnings: see above");
    Ok(())
}

/// Installs what the end-to-end tests need. It runs concurrently with the builds, because it mostly
/// waits.
fn install_e2e_dependencies() -> Result<ChromeInstallation> {
    browser::install_test_programs_in_ci()?;
    let browser = ChromeInstallation::find_or_install()?;
    if optional_tools::is_ci() {
        FirefoxInstallation::find_or_skip()?;
    }
    browser::ensure_python_venv()?;
    Ok(browser)
}

/// Tests of views run in parallel. Tests that take measurements run one at a time afterwards.
fn run_e2e_step(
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
