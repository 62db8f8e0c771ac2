//! The steps that bring the server into the state that the load needs, in order.

use fwit_quantities::units::Micros;

use super::{LiveRun, RunStartError, STOP_DRAIN_TIMEOUT};
use crate::environment::{Clock, Transport};

/// How long the start waits for subscribers to connect.
const SUBSCRIBE_TIMEOUT: Micros = Micros(3_000_000);

impl<T: Transport, C: Clock> LiveRun<T, C> {
    /// Returns early after a stop.
    pub(super) async fn prepare_load(&self) -> Result<(), RunStartError> {
        let shared = &self.shared;
        let set_up_run = async {
            let leader = shared.find_initial_leader().await?;
            shared.routing.leader_cache.record_result(shared.clock.now(), leader);
            Box::pin(shared.run_setup()).await.map_err(RunStartError::Preparation)
        };
        self.unless_stopped(Micros::ZERO, set_up_run).await?;
        let is_stopped = || self.stop.is_stop_requested();
        let set_up_clients = async {
            Box::pin(shared.set_up_clients(&is_stopped)).await.map_err(RunStartError::Preparation)
        };
        self.unless_stopped(STOP_DRAIN_TIMEOUT, set_up_clients).await?;
        let fill_and_wait = async {
            Box::pin(shared.preload_keys()).await.map_err(RunStartError::Preparation)?;
            let open = || {
                (0..shared.plan.subscribers as usize)
                    .all(|s| shared.recording.ledger.borrow().stream_status(s).was_opened)
            };
            self.wait_until(SUBSCRIBE_TIMEOUT, open).await;
            shared.read_initial_counters().await;
            if let Some(time) = shared.session.rate_limit.take_recovery_time() {
                shared.clock.sleep_until(shared.clock.now() + time).await;
            }
            if let Some(at) = self.earliest_start() {
                shared.clock.sleep_until(at).await;
            }
            Ok(())
        };
        self.unless_stopped(Micros::ZERO, fill_and_wait).await
    }
}
