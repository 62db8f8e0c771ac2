//! The engine with this crate's clock and transport.
//!
//! Generic code is compiled in the crate that calls it. These boxed futures keep it here, so that
//! it is fully optimized although the program `fwit` is not (see Cargo.toml).

use futures_util::future::LocalBoxFuture;
use fwit_engine::live_run::{CannotStart, LiveRun};
use fwit_report::experiment::{Carried, Event, Experiment};
use fwit_report::run::view::Ended;
use fwit_runner::experiment::{ExperimentEnvironment, carry_out};

use crate::clock::NativeClock;
use crate::transport::NativeTransport;

/// A run without a browser.
pub type NativeRun = LiveRun<NativeTransport, NativeClock>;

/// [`LiveRun::carry_out`].
pub fn plan<'a>(
    run: &'a NativeRun,
    on_snapshot: &'a dyn Fn(&NativeRun),
) -> LocalBoxFuture<'a, Result<Ended, CannotStart>> {
    Box::pin(run.carry_out(on_snapshot))
}

/// [`carry_out`] of an experiment.
pub fn experiment<'a>(
    experiment: &'a Experiment,
    world: ExperimentEnvironment<'a, NativeTransport, NativeClock>,
    on: &'a dyn Fn(Event<'_>),
) -> LocalBoxFuture<'a, Result<Carried, CannotStart>> {
    Box::pin(carry_out(experiment, world, on))
}
