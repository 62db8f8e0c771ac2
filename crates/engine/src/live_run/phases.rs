//! The phases of a run in order: preparation, warm-up, measurement, draining and verification.

use std::future::Future;
use std::pin::{Pin, pin};

use futures_util::StreamExt;
use futures_util::future::{Either, join, select};
use futures_util::stream::FuturesUnordered;
use fwit_plan::plan::{LoadModel, Plan};
use fwit_quantities::units::Micros;
use fwit_run_file::timeline::RunEndReason;

use super::{LiveRun, RunStartError, STOP_DRAIN_TIMEOUT};
use crate::cluster::faults::FaultController;
use crate::environment::{Clock, Transport};
use crate::load::arrivals::ArrivalSchedule;
use crate::run_windows::RunWindows;

/// How long the end of a run waits for requests in flight, beyond the plan's timeout.
const FINISH_GRACE_PERIOD: Micros = Micros(1_000_000);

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
        let faults = FaultController::new(shared);
        faults.undo_all_faults().await;
        faults.give_up_remaining_faults().await;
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
        self.phase.begin_load(has_warmup);
        windows
    }

    /// Waits until the time is over, the request limit is reached, a capacity search has finished,
    /// or the run is stopped.
    async fn wait_for_load_end(&self, windows: RunWindows) -> RunEndReason {
        let shared = &self.shared;
        let measuring = async {
            shared.clock.sleep_until(windows.measured_from).await;
            self.phase.end_warmup();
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
        shared.recording.write_gaps.borrow_mut().record_load_end(shared.clock.now());
        shared.recording.write_outages.borrow_mut().end_at(shared.clock.now());
        self.phase.end_measurement();
    }

    /// Lets the requests in flight end. After a stop, only a run with cleanup waits for them.
    async fn drain_requests(&self, load: Pin<&mut impl Future<Output = ()>>, ended: RunEndReason) {
        let shared = &self.shared;
        let is_drained = || shared.is_drained();
        if ended == RunEndReason::Completed {
            shared.routing.permits.close_to_new_requests();
            let drained = async {
                FaultController::new(shared).undo_all_faults().await;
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

    /// The load, the plan's faults and the user's actions. Never returns.
    async fn run_load_and_faults(&self) {
        let controls = self.take_controls();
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
