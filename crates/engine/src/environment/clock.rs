//! The time and the timers of a run.

use std::future::Future;
use std::pin::pin;

use futures_util::future::{Either, select};
use fwit_quantities::units::Micros;

/// The time, and timers.
pub trait Clock {
    /// The time since the clock's start. Never decreases.
    fn now(&self) -> Micros;

    /// Resolves at this time or soon after.
    fn sleep_until(&self, at: Micros) -> impl Future<Output = ()>;

    /// The wall-clock time, ms since 1970. A clock without one starts in 1970.
    fn unix_time_ms(&self) -> i64 {
        (self.now().0 / 1_000) as i64
    }
}

/// A future's output, or `None` if it takes longer than `timeout`.
pub async fn with_timeout<C: Clock, F: Future>(
    clock: &C,
    timeout: Micros,
    future: F,
) -> Option<F::Output> {
    match select(pin!(future), pin!(clock.sleep_until(clock.now() + timeout))).await {
        Either::Left((out, _)) => Some(out),
        Either::Right(_) => None,
    }
}
