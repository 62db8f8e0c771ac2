//! The phases of a run in order: preparation, warm-up, measurement, draining and verification.

use std::future::Future;
use std::pin::{Pin, pin};

use futures_util::StreamExt;
use futures_util::future::{Either, join, select};
use futures_util::stream::FuturesUnordered;
use fwit_plan::plan::{LoadModel, Plan};
use fwit_quantities::units::Micros;
use fwit_run_file::timeline::RunEndReason;

use super::{LiveRun, LiveRunPhase, RunStartError, STOP_DRAIN_TIMEOUT, TICK_INTERVAL};
use crate::cluster::faults::FaultController;
use crate::environment::{Clock, Transport, with_timeout};
use crate::load::arrivals::ArrivalSchedule;
use crate::run_windows::RunWindows;

/// How long the end of a run waits for requests in flight, beyond the plan's timeout.
const FINISH_GRACE_PERIOD: Micros = Micros(1_000_000);
/// How long the end of a run waits for the last events and network timings.
const DRAIN_TIMEOUT: Micros = Micros(3_000_000);
/// Timeout of the verification after the load, once a stop was requested.
const VERIFY_AFTER_STOP_TIMEOUT: Micros = Micros(2_000_000);
/// How long the end of a run waits for the nodes to report their roles once more.
const FINAL_STATUS_TIMEOUT: Micros = Micros(1_500_000);

impl<T: Transport, C: Clock> LiveRun<T, C> {
    pub(super) async fn run_phases(
        &self,
        on_snapshot: &dyn Fn(&Self),
    ) -> Result<RunEndReason, RunStartError> {
        let shared = &self.shared;
        // If it is stopped before the load, nothing was measured, but the run is still valid.
        self.prepare_load().await?;
        self.check_nodes_accept_requests().await?;
        if let Some(warning) = FaultController::new(shared).describe_impossible_fault() {
            self.start_warning.replace(Some(warning));
            on_snapshot(self);
        }

        let windows = self.begin_load();
        // In its own list, so that steps of the load don't poll it.
        let mut end: FuturesUnordered<_> =
            std::iter::once(self.wait_for_load_end(windows)).collect();
        let ended = {
            // Requests in flight when this is dropped are aborted, and counted as aborted.
            let mut load = pin!(self.run_load_and_faults());
            let ended = match select(load.as_mut(), pin!(end.next())).await {
                Either::Right((Some(reason), _)) => reason,
                _ => RunEndReason::Completed,
            };
            self.end_measurement();
            self.drain_requests(load, ended).await;
            ended
        };

        // Undo the faults that are still active, because the run was stopped or an earlier attempt
        // failed.
        FaultController::new(shared).undo_all_faults(true).await;
        self.collect_last_observations().await;
        self.verify_after_load().await?;
        Ok(ended)
    }

    /// Starts the warm-up, or the measured window if the plan has no warm-up.
    fn begin_load(&self) -> RunWindows {
        let shared = &self.shared;
        shared.start_load();
        if self.stop.is_stop_requested()
            && (shared.protocol.is_dynamic() || shared.plan.has_identity_per_client())
        {
            // Requests may need values of a setup that has not finished.
            shared.routing.permits.close_to_new_requests();
        }

        let windows = shared.recording.windows.get();
        let has_warmup = windows.measured_from > shared.clock.now();
        self.phase.set(if has_warmup { LiveRunPhase::Warmup } else { LiveRunPhase::Measuring });
        windows
    }

    /// Waits until the time is over, the request limit is reached, a capacity search has finished,
    /// or the run is stopped.
    async fn wait_for_load_end(&self, windows: RunWindows) -> RunEndReason {
        let shared = &self.shared;
        let measuring = async {
            shared.clock.sleep_until(windows.measured_from).await;
            self.phase.set(LiveRunPhase::Measuring);
            select(
                pin!(shared.clock.sleep_until(windows.measured_to)),
                pin!(shared.workload.request_limit.reached.wait()),
            )
            .await;
        };
        let completed = async {
            select(pin!(measuring), pin!(self.search_capacity())).await;
        };
        match select(pin!(completed), pin!(self.stop.wait_for_stop_request())).await {
            Either::Left(_) => RunEndReason::Completed,
            Either::Right(_) => RunEndReason::Stopped,
        }
    }

    fn end_measurement(&self) {
        let shared = &self.shared;
        shared.recording.recorder.borrow_mut().end_measured_window(shared.clock.now());
        shared.recording.leadership.borrow_mut().record_load_end(shared.clock.now());
        shared.recording.write_outages.borrow_mut().end_at(shared.clock.now());
        self.phase.set(LiveRunPhase::Draining);
    }

    /// Lets the requests in flight end. After a stop, only a run with cleanup waits for them.
    async fn drain_requests(&self, load: Pin<&mut impl Future<Output = ()>>, ended: RunEndReason) {
        let shared = &self.shared;
        let is_drained = || shared.is_drained();
        if ended == RunEndReason::Completed {
            shared.routing.permits.close_to_new_requests();
            let drained = async {
                FaultController::new(shared).undo_all_faults(false).await;
                self.wait_until(shared.plan.load.timeout + FINISH_GRACE_PERIOD, is_drained).await;
            };
            let drained_or_stopped = async {
                select(pin!(drained), pin!(self.stop.wait_for_stop_request())).await;
            };
            select(load, pin!(drained_or_stopped)).await;
        } else if shared.plan.cleanup {
            shared.routing.permits.close_to_new_requests();
            select(load, pin!(self.wait_until(STOP_DRAIN_TIMEOUT, is_drained))).await;
        }
    }

    /// Waits for the last network timings and events, and asks the nodes for their final roles.
    async fn collect_last_observations(&self) {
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
        with_timeout(&shared.clock, FINAL_STATUS_TIMEOUT, shared.find_leader_from_statuses(false))
            .await;
    }

    /// Probes the revoked clients, and reads back what the run wrote.
    async fn verify_after_load(&self) -> Result<(), RunStartError> {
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

    /// The load, the plan's faults and the user's actions. Never returns.
    async fn run_load_and_faults(&self) {
        let controls = self.controls.take();
        let handle_controls = async {
            if let Some(controls) = controls {
                self.shared.execute_user_actions(controls).await;
            }
        };
        join(
            self.run_load(),
            join(FaultController::new(&self.shared).run_planned_faults(), handle_controls),
        )
        .await;
    }

    /// The load. Never returns.
    async fn run_load(&self) {
        match self.shared.plan.load.model {
            LoadModel::Closed { .. } => {
                let mut clients: FuturesUnordered<_> =
                    self.clients.iter().map(|c| c.run_closed_loop()).collect();
                while clients.next().await.is_some() {}
            }
            LoadModel::Open { rate_per_s, arrivals } => {
                let Plan { seed, load, .. } = &self.shared.plan;
                self.run_open_load(ArrivalSchedule::new(*seed, rate_per_s, arrivals, &load.stages))
                    .await;
            }
        }
        std::future::pending::<()>().await;
    }
}
