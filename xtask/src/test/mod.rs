//! `cargo xtask test`: runs the checks that every change must pass, locally and in CI.
//!
//! The checks themselves are tests, lints and budgets elsewhere. A requested step either runs or
//! fails; none is skipped silently.

mod e2e_step;
mod lints;
mod page_build;
mod step;
mod summary_table;

use std::thread;
use std::time::Instant;

use anyhow::{Result, bail};

use self::e2e_step::{install_e2e_dependencies, run_e2e_step};
use self::lints::{lint_native, lint_page, lint_shell_scripts};
use self::page_build::BackgroundPageBuild;
use self::summary_table::{StepOutcome, StepResult};
use crate::cargo::{cargo_command, workspace_cargo_command};
use crate::{process, prove, workspace};

pub use self::step::TestStep;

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

fn check_page_size() -> Result<()> {
    let measure = ["run", "--quiet", "--locked", "--package", "xtask", "--example", "page-size"];
    process::echo_and_run(cargo_command().args(measure).arg("--").arg(workspace::dist_dir()?))
}
