//! `cargo xtask test`: runs the checks that every change must pass, locally and in CI.
//!
//! The checks themselves are tests, lints and budgets elsewhere. A requested step either runs or
//! fails; none is skipped silently.

use std::fmt::Write as _;
use std::path::PathBuf;
use std::process::Command;
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, anyhow, bail, ensure};
use fwit_builder::PageBuildProfile;

use crate::browser::{ChromeInstallation, FirefoxInstallation};
use crate::cargo::{CLIPPY_WRAPPER_ARGS, cargo_command, workspace_cargo_command};
use crate::priority::with_low_priority;
use crate::{build, e2e, optional_tools, process, prove, test_programs, tools, workspace};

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
    eprintln!("\n{}", format_summary_table(&results, started.elapsed()));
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

fn check_page_size() -> Result<()> {
    let measure = ["run", "--quiet", "--locked", "--package", "xtask", "--example", "page-size"];
    process::echo_and_run(cargo_command().args(measure).arg("--").arg(workspace::dist_dir()?))
}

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
    pub(crate) const ALL: [Self; 6] =
        [Self::Fmt, Self::Clippy, Self::Page, Self::Native, Self::E2e, Self::Proofs];

    /// The `named` steps in the order of [`Self::ALL`], or the default steps if none is named.
    pub(crate) fn select(named: &[Self]) -> Vec<Self> {
        let is_chosen =
            |step: &Self| if named.is_empty() { step.is_default() } else { named.contains(step) };
        Self::ALL.into_iter().filter(is_chosen).collect()
    }

    fn is_default(self) -> bool {
        self != Self::Proofs || optional_tools::is_ci()
    }

    /// The step's name on the command line.
    pub(crate) fn name(self) -> &'static str {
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
                let tail = &ended.tail;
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

/// Installs what the end-to-end tests need. It runs concurrently with the builds, because it mostly
/// waits.
fn install_e2e_dependencies() -> Result<ChromeInstallation> {
    test_programs::install_test_programs_in_ci()?;
    let browser = ChromeInstallation::find_or_install()?;
    if optional_tools::is_ci() {
        FirefoxInstallation::find_or_skip()?;
    }
    test_programs::ensure_python_venv()?;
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

#[derive(Debug)]
struct StepResult {
    name: &'static str,
    outcome: StepOutcome,
    elapsed: Duration,
    is_build: bool,
}

#[derive(Debug, PartialEq, Eq)]
enum StepOutcome {
    Passed,
    /// With the reason.
    Failed(String),
    /// Interrupted by a signal.
    Stopped,
}

/// Formats one line per step, with the reason below each failed step, and the totals. The total
/// without builds approximates a run in which everything is already built.
fn format_summary_table(lines: &[StepResult], total: Duration) -> String {
    let mut text = format!("{:<12} {:<7} {:>9}\n", "step", "result", "time");
    for StepResult { name, outcome, elapsed: took, .. } in lines {
        let (status, reason) = match outcome {
            StepOutcome::Passed => ("ok", None),
            StepOutcome::Failed(reason) => ("FAILED", Some(reason)),
            StepOutcome::Stopped => ("stopped", None),
        };
        // Writing into a string cannot fail.
        let _ = writeln!(text, "{name:<12} {status:<7} {:>9}", format_seconds(*took));
        for line in reason.iter().flat_map(|reason| reason.lines()) {
            let _ = writeln!(text, "             {line}");
        }
    }
    let tests = lines.iter().filter(|line| !line.is_build).map(|line| line.elapsed).sum();
    let _ = writeln!(text, "{:<20} {:>9}", "total without builds", format_seconds(tests));
    let _ = write!(text, "{:<20} {:>9}", "total", format_seconds(total));
    text
}

fn format_seconds(time: Duration) -> String {
    format!("{:.1} s", time.as_secs_f64())
}

/// Runs ShellCheck on the scripts that have one of its directives.
fn lint_shell_scripts() -> Result<()> {
    test_programs::install_test_programs_in_ci()?;
    let Some(shellcheck) =
        optional_tools::find_program_or_skip("shellcheck", "install ShellCheck")?
    else {
        return Ok(());
    };
    let mut command = Command::new(shellcheck);
    for folder in [
        "cli/tests/cli/manual_examples",
        "docs/examples",
        "studies/scripts",
        "studies/scripts/systems",
    ] {
        for entry in std::fs::read_dir(workspace::root_dir()?.join(folder))? {
            let path = entry?.path();
            if path.is_file() && std::fs::read_to_string(&path)?.contains("# shellcheck ") {
                command.arg(path);
            }
        }
    }
    process::echo_and_run(&mut command)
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn table_shows_the_reason_of_each_failure() {
        let took = Duration::from_millis(1240);
        let line =
            |name, outcome| StepResult { name, outcome, elapsed: took, is_build: name == "page" };
        let lines = [
            line("page", StepOutcome::Passed),
            line("e2e", StepOutcome::Failed("error: two\nlines".to_owned())),
        ];
        let expected = "\
step         result       time
page         ok          1.2 s
e2e          FAILED      1.2 s
             error: two
             lines
total without builds     1.2 s
total                    3.0 s";
        assert_eq!(format_summary_table(&lines, Duration::from_secs(3)), expected);
    }
}
