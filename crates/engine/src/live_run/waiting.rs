//! Waits of a run that end early: after a stop, or after a timeout.

use std::future::Future;
use std::pin::pin;

use futures_util::future::{Either, select};
use fwit_quantities::units::Micros;

use super::{LiveRun, RunStartError};
use crate::environment::{Clock, Transport, with_timeout};

/// How often a wait checks its condition.
const CONDITION_POLL_INTERVAL: Micros = Micros(20_000);

impl<T: Transport, C: Clock> LiveRun<T, C> {
    /// Does `work`, but for at most `grace_period` after a stop.
    pub(super) async fn unless_stopped(
        &self,
        grace_period: Micros,
        work: impl Future<Output = Result<(), RunStartError>>,
    ) -> Result<(), RunStartError> {
        if self.stop.is_stop_requested() {
            return Ok(());
        }
        match select(pin!(work), pin!(self.stop.wait_for_stop_request())).await {
            Either::Left((result, _)) => result,
            Either::Right(_) if grace_period == Micros::ZERO => Ok(()),
            Either::Right((_, work)) => {
                with_timeout(&self.shared.clock, grace_period, work).await.unwrap_or(Ok(()))
            }
        }
    }

    /// Waits until `condition` returns true, at most for `timeout`.
    pub(super) async fn wait_until(&self, timeout: Micros, condition: impl Fn() -> bool) {
        let shared = &self.shared;
        let end = shared.clock.now() + timeout;
        while !condition() && shared.clock.now() < end {
            shared.clock.sleep_until(shared.clock.now() + CONDITION_POLL_INTERVAL).await;
            shared.record_resource_timings();
        }
    }
}
