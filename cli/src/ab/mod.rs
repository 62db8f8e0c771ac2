//! `fwit ab` and `fwit bisect`: start two builds of a cluster, alternate the load between them, and
//! report which is faster.
//!
//! Invariants:
//! - Commands come only from the command line, and are never saved.
//! - Builds listen on 127.0.0.1, on ports that were free.
//! - Faults affect only the builds' own processes.
//! - `fwit ab` leaves no process, folder or worktree behind. If it is killed, a [`guard`]
//!   terminates the processes, and the next `fwit ab` removes the worktrees. `fwit bisect` keeps
//!   its builds.
//!
//! End-to-end tests are in tests/cli/ab.rs.

mod ab_run;
mod benchmark;
mod bisect;
mod build_process;
mod builds;
mod command;
mod commits;
mod context;
mod decimal_comma;
mod design;
mod git;
mod guard;
mod listeners;
mod output;
mod plan;
mod ports;
mod process_faults;
mod readiness;
mod result_json;
mod sender;
mod summary_line;
mod sweep;
mod tail;
mod variant_build;
mod worktree;

use anyhow::{Result, anyhow};
use fwit_plan::plan::settings::apply_settings;

pub use self::bisect::run_bisect;
use self::builds::{BuildPair, prepare_builds};
use self::context::AbContext;
pub use self::guard::run_guard;
use self::process_faults::SignalFaultInjector;
use self::sender::{check_load_can_be_sent, uses_browsers};
use self::sweep::AbSweep;
use crate::browsers::BrowserStopHandle;
use crate::checkpoint::CheckpointFile;
use crate::exit::ExitOutcome;
use crate::flags::AbFlags;
use crate::interrupt::InterruptFlag;
use crate::native::NativeClientConfig;
use crate::progress::ProgressReporter;
use crate::save;

/// Runs `fwit ab`: compares two builds.
///
/// # Errors
/// When a build fails to compile or start, or the result can't be saved.
pub fn run_ab(flags: &AbFlags) -> Result<ExitOutcome> {
    // Validate the arguments before building, which may take an hour.
    let mut plan = plan::read_ab_plan(flags.plan.as_deref(), &flags.load)?;
    if let Some(plan) = &mut plan {
        *plan = apply_settings(plan, &flags.set).map_err(|problem| anyhow!("--set {problem}"))?;
    }
    check_load_can_be_sent(flags, plan.as_ref())?;
    let sweep =
        if flags.vary.is_empty() { None } else { Some(AbSweep::new(flags, plan.as_ref())?) };
    let checkpoint = match &sweep {
        Some(sweep) => sweep.checkpoint(),
        None => CheckpointFile::new(&flags.save),
    };
    let client_config = NativeClientConfig::new(&flags.network.to_native_flags(), &flags.browsers)?
        .with_checkpoint(&checkpoint)
        .with_faults(SignalFaultInjector);
    save::check_stdout_conflict(flags.json, &flags.save)?;
    if sweep.is_none() {
        save::check_outputs_writable(&flags.save, flags.verdict.report_paths())?;
    }

    let progress = ProgressReporter::with_metrics_server(&flags.metrics)?;
    let stop = BrowserStopHandle::default();
    let stop_handle = stop.clone();
    let interrupt = InterruptFlag::install_handler(
        progress.line_printer(),
        move || stop_handle.request_stop(),
        || {},
    )?;

    let BuildPair { builds, worktrees: _trees } = prepare_builds(&flags.builds, &progress)?;
    let context = AbContext {
        flags,
        client_config: &client_config,
        browser_stop: uses_browsers(flags).then_some(&stop),
        interrupt: &interrupt,
        progress: &progress,
    };
    match sweep {
        Some(sweep) => sweep.run(&context, builds, &checkpoint),
        None => context.compare_and_report(builds, plan.as_ref(), &checkpoint),
    }
}
