//! Lets a simulation share the worker with its messages.

use std::cell::Cell;
use std::future::Future;

use fwit_engine::environment::Clock as _;
use fwit_engine::sim::clock::VirtualClock;
use fwit_quantities::units::Micros;
use gloo_timers::future::TimeoutFuture;

use crate::browser::clock::BrowserClock;

/// Maximum time of simulation before the worker reads messages again.
const MAX_SLICE_DURATION: Micros = Micros(50_000);

/// Runs simulated work in slices of the browser's time, so that the worker can read a Stop between
/// them.
///
/// # Errors
/// When the work waits for something that never happens.
pub(super) async fn run_simulation_in_slices<F: Future>(
    virtual_clock: &VirtualClock,
    clock: &BrowserClock,
    work: F,
) -> Result<F::Output, String> {
    let slice = Cell::new(clock.now());
    let is_slice_over = || clock.now().since(slice.get()) >= MAX_SLICE_DURATION;
    let yield_now = async || {
        TimeoutFuture::new(0).await;
        slice.set(clock.now());
    };
    virtual_clock.run_in_slices(work, is_slice_over, yield_now).await.map_err(|e| e.to_string())
}
