//! Completes the results after the last request of the load has ended.

use fwit_quantities::units::Micros;

use super::{LiveRun, RunStartError, TICK_INTERVAL};
use crate::cluster::leader_search::StatusWait;
use crate::environment::{Clock, Transport, with_timeout};

/// How long the end of a run waits for the last events and network timings.
const DRAIN_TIMEOUT: Micros = Micros(3_000_000);
/// Timeout of the verification after the load, once a stop was requested.
const VERIFY_AFTER_STOP_TIMEOUT: Micros = Micros(2_000_000);
/// How long the end of a run waits for the nodes to report their roles once more.
const FINAL_STATUS_TIMEOUT: Micros = Micros(1_500_000);

impl<T: Transport, C: Clock> LiveRun<T, C> {
    /// Waits for the last network timings and events, and asks the nodes for their final roles.
    pub(super) async fn collect_last_observations(&self) {
        let shared = &self.shared;
        let has_all_arrived = || {
            shared.recording.recorder.borrow().pending_timing_count() == 0
                && shared.recording.ledger.borrow().is_delivery_complete()
        };
        self.wait_until(DRAIN_TIMEOUT, has_all_arrived).await;
        if shared.plan.verify {
            self.wait_for_outstanding_events().await;
        }

        shared.run_periodic_tasks();
        shared.recording.recorder.borrow_mut().expire_pending_timings(Micros::MAX);
        with_timeout(
            &shared.clock,
            FINAL_STATUS_TIMEOUT,
            shared.find_leader_from_statuses(StatusWait::AllNodes),
        )
        .await;
    }

    /// Probes the revoked clients, and reads back what the run wrote.
    pub(super) async fn verify_after_load(&self) -> Result<(), RunStartError> {
        let shared = &self.shared;
        let probe = async {
            Box::pin(shared.probe_revoked_clients()).await;
            Ok(())
        };
        self.unless_stopped(Micros::ZERO, probe).await?;

        // Stop also ends the check, after a short time. Keys that were not read by then are
        // unchecked.
        let stop_deadline = async {
            self.stop.wait_for_stop_request().await;
            shared.clock.sleep_until(shared.clock.now() + VERIFY_AFTER_STOP_TIMEOUT).await;
        };
        let read_back = shared.verify_writes(stop_deadline).await;
        self.read_back.replace(read_back);
        Ok(())
    }

    /// Waits for missing events until the request timeout, so that a late event is not mistaken for
    /// a lost one.
    async fn wait_for_outstanding_events(&self) {
        let shared = &self.shared;
        let end = shared.clock.now() + shared.plan.load.timeout;
        while shared.recording.ledger.borrow().has_unexcused_missing_events() {
            if shared.clock.now() >= end || self.stop.is_stop_requested() {
                return shared.excuse_losses_at_unreachable_nodes().await;
            }
            shared.clock.sleep_until(shared.clock.now() + TICK_INTERVAL).await;
        }
    }
}
