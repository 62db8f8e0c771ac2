//! Instantiates the engine with this crate's clock and transport.
//!
//! Generic code is compiled in the crate that calls it. These boxed futures keep it here, so that
//! it is fully optimized although the `fwit` binary is not (see Cargo.toml).

use futures_util::future::LocalBoxFuture;
use fwit_analysis::experiment::{Experiment, ExperimentEvent, ExperimentOutcome};
use fwit_analysis::run::view::RunEndReason;
use fwit_engine::live_run::{LiveRun, RunStartError};
use fwit_runner::experiment::{ExperimentEnvironment, run_experiment};

use crate::clock::NativeClock;
use crate::transport::NativeTransport;

/// A run without a browser.
pub type NativeRun = LiveRun<NativeTransport, NativeClock>;

/// Executes a run: see [`LiveRun::execute`].
pub fn execute_native_run<'a>(
    run: &'a NativeRun,
    on_snapshot: &'a dyn Fn(&NativeRun),
) -> LocalBoxFuture<'a, Result<RunEndReason, RunStartError>> {
    Box::pin(run.execute(on_snapshot))
}

/// Executes an experiment.
pub fn execute_native_experiment<'a>(
    experiment: &'a Experiment,
    environment: ExperimentEnvironment<'a, NativeTransport, NativeClock>,
    on_event: &'a dyn Fn(ExperimentEvent<'_>),
) -> LocalBoxFuture<'a, Result<ExperimentOutcome, RunStartError>> {
    Box::pin(run_experiment(experiment, environment, on_event))
}
