//! `fwit bisect`: finds the commit that made a cluster slower.
//!
//! The verdicts are saved after each commit, so that a search that was stopped can continue.

mod cache;
mod effect;
mod measure;
mod result;
mod saved;
mod search;
mod slowdown;

use std::path::PathBuf;

use anyhow::Result;
use fwit_analysis::checks::{CheckKind, planned_checks};
use fwit_plan::plan::Plan;

use self::cache::create_cache_folder;
use self::measure::FaultInjectionError;
use self::result::BisectResult;
use super::commits::{commits_between, resolve_commit};
use super::plan::read_ab_plan;
use super::process_faults::SignalFaultInjector;
use crate::exit::ExitOutcome;
use crate::flags::{BisectFlags, BrowserFlags};
use crate::interrupt::InterruptFlag;
use crate::native::NativeClientConfig;
use crate::progress::ProgressReporter;

struct Bisection<'a> {
    flags: &'a BisectFlags,
    plan: Option<Plan>,
    /// Hash of the fast commit.
    good: String,
    /// Contains the builds and the saved progress.
    folder: PathBuf,
    client_config: NativeClientConfig,
    interrupt: InterruptFlag,
    progress: ProgressReporter,
}

/// Runs `fwit bisect`.
pub fn run_bisect(flags: &BisectFlags) -> Result<ExitOutcome> {
    let mut plan = read_ab_plan(flags.plan.as_deref(), &flags.load)?;
    let commits = commits_between(&flags.good, &flags.bad)?;

    let progress = ProgressReporter::new();
    let interrupt = InterruptFlag::install_handler(progress.line_printer(), || {}, || {})?;
    let good = resolve_commit(&flags.good)?;
    let folder = create_cache_folder(plan.as_ref(), flags, &good)?;
    let skipped_checks = plan.as_mut().map(remove_verify_and_thresholds).unwrap_or_default();
    let client_config = NativeClientConfig::new(
        &flags.network.to_native_flags(),
        &BrowserFlags {
            data: flags.data.clone(),
            key_env: flags.key_env.clone(),
            ..BrowserFlags::default()
        },
    )?
    .with_faults(SignalFaultInjector);
    let bisection = Bisection { flags, plan, good, folder, client_config, interrupt, progress };

    let print = bisection.progress.line_printer();
    if !skipped_checks.is_empty() {
        let names = skipped_checks.join("”, “");
        print(&format!("bisect compares only speed, and skips these checks: “{names}”."));
    }
    print(&format!("Builds are kept in {}", bisection.folder.display()));
    let result = bisection.find_first_slow_commit(&commits).or_else(|error| {
        error
            .downcast::<FaultInjectionError>()
            .map(|fault| BisectResult::NotFound(fault.to_string()))
    });
    bisection.progress.finish_and_clear();
    if result.is_err() && bisection.interrupt.is_interrupted() {
        print("Stopped. Run the same command to resume.");
        return Ok(ExitOutcome::Interrupted);
    }
    result?.print_report(flags, &skipped_checks)
}

/// Removes `verify` and the thresholds from the plan. Returns the names of their checks. Faults are
/// still injected and checked.
fn remove_verify_and_thresholds(plan: &mut Plan) -> Vec<String> {
    let checks = planned_checks(plan).into_iter();
    let skipped = checks.filter(|c| !matches!(c.kind, CheckKind::Fault | CheckKind::LoadCompleted));
    plan.verify = false;
    plan.thresholds = Vec::new();
    skipped.map(|check| check.name).collect()
}
