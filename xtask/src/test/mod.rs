//! `cargo xtask test`: the checks that every change must pass, locally and in CI.
//!
//! Owns: the steps, their order and their commands, and the table at the end.
//! Does not contain: the checks themselves, which are tests, lints and budgets elsewhere.
//! Invariant: a requested step runs or fails. None is skipped silently.
//! Tests: beside the code.

mod table;

use std::process::Command;
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, anyhow, bail, ensure};
use fwit_builder::Profile;

use crate::browser::{self, Browser, Firefox};
use crate::tools::{self, WITH_LINTS, cargo, workspace_cargo, yielding};
use crate::{build, e2e, need, process, prove, workspace};

use table::{Line, Outcome};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Step {
    Fmt,
    /// Compiles all native code and its tests, with lints.
    Clippy,
    /// Lints of the page and its worker.
    ClippyWasm,
    /// The page's build and size.
    Page,
    Native,
    /// Page, browser and cluster together.
    E2e,
    /// The short forms of the proofs.
    Proofs,
}

impl Step {
    /// All steps in their order. The builds come first, so that no test shares the cores with one.
    pub const ALL: [Self; 7] = [
        Self::Fmt,
        Self::Clippy,
        Self::ClippyWasm,
        Self::Page,
        Self::Native,
        Self::E2e,
        Self::Proofs,
    ];

    /// The step's name on the command line.
    pub fn name(self) -> &'static str {
        match self {
            Self::Fmt => "fmt",
            Self::Clippy => "clippy",
            Self::ClippyWasm => "clippy-wasm",
            Self::Native => "native",
            Self::Page => "page",
            Self::E2e => "e2e",
            Self::Proofs => "proofs",
        }
    }

    /// Whether the step is a build, which takes only seconds when nothing has changed.
    fn builds(self) -> bool {
        matches!(self, Self::Clippy | Self::ClippyWasm | Self::Page)
    }

    /// All names, for a message.
    pub fn names() -> String {
        Self::ALL.map(Self::name).join(", ")
    }
}

/// Runs the steps, even after one has failed, and prints a table.
pub fn run(steps: &[Step]) -> Result<()> {
    process::stop_on_signals()?;
    let started = Instant::now();
    let needs_page = steps.iter().any(|step| matches!(step, Step::Page | Step::E2e));
    let mut page = needs_page.then(|| Page::build(steps.contains(&Step::ClippyWasm)));
    let mut programs = steps.contains(&Step::E2e).then(|| thread::spawn(install_programs));
    let mut lines: Vec<Line> = Vec::new();
    for step in steps {
        eprintln!("\n== {} ==", step.name());
        let began = Instant::now();
        let done = match step {
            Step::Fmt => process::show_and_run(cargo().args(["fmt", "--all", "--check"])),
            Step::Clippy => clippy(),
            Step::ClippyWasm => {
                // The page's build uses the same folders. If it fails, the step `page` does.
                if page.is_some() {
                    Page::dist(&mut page).inspect_err(|error| eprintln!("{error:#}")).ok();
                }
                clippy_wasm()
            }
            // More threads than cores, because the longest tests mostly wait for real servers.
            Step::Native => process::show_and_run(workspace_cargo("test").args([
                "--no-fail-fast",
                "--",
                "--test-threads=6",
            ])),
            Step::Page => Page::size(&mut page),
            Step::E2e => e2e(programs.take(), &mut page),
            Step::Proofs => prove::subset_of_ci(),
        };
        let outcome = match done {
            Ok(()) => Outcome::Passed,
            Err(_) if process::stopped() => Outcome::Stopped,
            Err(wrong) => Outcome::Failed(format!("{wrong:#}")),
        };
        let took = began.elapsed();
        lines.push(Line { name: step.name(), outcome, took, builds: step.builds() });
        if process::stopped() {
            break;
        }
    }
    eprintln!("\n{}", table::render(&lines, started.elapsed()));
    let failed: Vec<&str> =
        lines.iter().filter(|line| line.outcome != Outcome::Passed).map(|line| line.name).collect();
    if !failed.is_empty() {
        bail!("failed: {}; again with `cargo xtask test {}`", failed.join(", "), failed.join(" "));
    }
    Ok(())
}

/// The page's build. It runs at the same time as the steps that don't need it, because its last
/// part, the linking, uses only one core.
enum Page {
    UnderWay(JoinHandle<Result<Duration>>),
    Built,
    Broken,
}

impl Page {
    /// With `lints`, they are compiled too, so that their step only prints them.
    fn build(lints: bool) -> Self {
        Self::UnderWay(thread::spawn(move || {
            let began = Instant::now();
            let [mut page, bindgen] = build::page_in_parts(Profile::Page)?;
            let ended = thread::scope(|scope| {
                // `finish_page` reports its error.
                scope.spawn(|| process::run(&mut yielding(bindgen), |_| ()));
                process::run(&mut page, |_| ())
            })?;
            if !ended.ok {
                let tail = Vec::from(ended.tail.clone()).join("\n");
                bail!("the page does not build: {}\n{tail}", ended.reason());
            }
            build::finish_page(Profile::Page)?;
            let took = began.elapsed();
            if lints {
                process::run(&mut build::lint_page()?, |_| ())?;
            }
            Ok(took)
        }))
    }

    /// Waits for the build, and returns an error if it failed, also in later calls.
    fn dist(page: &mut Option<Self>) -> Result<()> {
        match page.replace(Self::Broken) {
            Some(Self::UnderWay(build)) => {
                let took = build.join().map_err(|_| anyhow!("the page's build panicked"))??;
                eprintln!("The page was built in {} s beside other steps", took.as_secs());
            }
            Some(Self::Built) => {}
            _ => bail!("not run: the page does not build"),
        }
        *page = Some(Self::Built);
        Ok(())
    }

    fn size(page: &mut Option<Self>) -> Result<()> {
        Self::dist(page)?;
        let measure =
            ["run", "--quiet", "--locked", "--package", "xtask", "--example", "page-size"];
        process::show_and_run(cargo().args(measure).arg("--").arg(workspace::dist()?))
    }
}

fn clippy() -> Result<()> {
    // Plain `cargo test` does not compile the end-to-end tests.
    let mut native = workspace_cargo("test");
    native.arg("--no-run");
    [native, e2e::compile()].into_iter().try_for_each(|build| lint(&mut yielding(build)))
}

/// In the folders and with the settings of the page's build, which has compiled the macros.
fn clippy_wasm() -> Result<()> {
    let [_, mut bindgen] = build::page_in_parts(Profile::Page)?;
    lint(bindgen.args(WITH_LINTS))?;
    lint(&mut build::lint_page()?)
}

/// Runs a build, and fails if it warns. `-D warnings` would stop the build that the tests need.
fn lint(command: &mut Command) -> Result<()> {
    eprintln!("$ {}", process::describe(command));
    let mut warnings = 0;
    let ended = process::run(command.arg("--color=never"), |line| {
        warnings += line
            .iter()
            .filter(|line| line.starts_with("warning:") && line.contains(" generated "))
            .count();
        line.inspect(|line| eprintln!("{line}"));
    })?;
    ensure!(ended.ok, "{}", ended.reason());
    ensure!(warnings == 0, "there are warnings: see above");
    Ok(())
}

/// Installs what the end-to-end tests need. It runs beside the builds, because it mostly waits.
fn install_programs() -> Result<Browser> {
    let browser = Browser::ready()?;
    if need::in_ci() {
        Firefox::found()?;
    }
    browser::python_ready()?;
    browser::systems_ready()?;
    Ok(browser)
}

/// Tests of views run in parallel. Tests that measure run alone, after them.
fn e2e(programs: Option<JoinHandle<Result<Browser>>>, page: &mut Option<Page>) -> Result<()> {
    // First, so that a page that does not build leaves no installation half done.
    let installed = programs.and_then(|installation| installation.join().ok());
    Page::dist(page)?;
    let browser = installed.context("the installation of the programs panicked")??;
    process::show_and_run(&mut e2e::compile())?;
    let group = |words: &[&str]| {
        process::show_and_run(e2e::environment(e2e::command().arg("--").args(words), &browser)?)
    };
    if tools::on_path("trunk").is_some() {
        prove::trunk()?;
    }
    let side_by_side = group(&["--test-threads=5", "--skip", "measured::"]);
    let alone = group(&["--test-threads=1", "measured::"]);
    side_by_side.and(alone)
}
