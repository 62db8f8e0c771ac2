//! The tasks that accompany a run from its start to its end.

use std::pin::pin;

use futures_util::StreamExt;
use futures_util::future::{Either, select};
use futures_util::stream::FuturesUnordered;
use fwit_run_file::timeline::RunEndReason;

use super::{BoxedTask, LiveRun, RunStartError, TICK_INTERVAL};
use crate::cluster::leader_search::ROLE_POLL_INTERVAL;
use crate::environment::{Clock, Transport};
use crate::events::subscriber;
use crate::monitoring::disturbance_monitor::HEARTBEAT_INTERVAL;

const TICKS_PER_SNAPSHOT: u64 = 4;

impl<T: Transport, C: Clock> LiveRun<T, C> {
    /// The callback is `dyn`, so that this is compiled once per transport instead of per caller.
    pub(super) async fn execute_with_background_tasks(
        &self,
        on_snapshot: &dyn Fn(&Self),
    ) -> Result<RunEndReason, RunStartError> {
        let shared = &self.shared;
        let subscribers = (0..shared.plan.subscribers as usize)
            .map(|s| Box::pin(subscriber::run_subscriber(shared.clone(), s)) as BoxedTask);
        let poll_roles = async {
            // The start of the run has already asked all nodes.
            shared.clock.sleep_until(shared.clock.now() + ROLE_POLL_INTERVAL).await;
            shared.poll_node_roles().await;
        };
        let poll_metrics = async {
            // Nodes whose metrics pages can't read are skipped after a few tries.
            shared.clock.sleep_until(shared.clock.now() + ROLE_POLL_INTERVAL).await;
            shared.poll_server_metrics().await;
        };
        let timed: [BoxedTask; 5] = [
            Box::pin(poll_metrics),
            Box::pin(self.run_ticks(on_snapshot)),
            Box::pin(self.run_heartbeat()),
            Box::pin(shared.refresh_leader_periodically()),
            Box::pin(poll_roles),
        ];
        let mut background: FuturesUnordered<BoxedTask> =
            timed.into_iter().chain(subscribers).collect();
        // Subscribers may end. The other tasks never end.
        let background = async { while background.next().await.is_some() {} };
        match select(pin!(self.run_session(on_snapshot)), pin!(background)).await {
            Either::Left((ended, _)) => {
                shared.run_periodic_tasks();
                on_snapshot(self);
                ended
            }
            // The background never ends.
            Either::Right(_) => Ok(RunEndReason::Stopped),
        }
    }

    /// Runs the periodic tasks and takes the snapshots. Never returns.
    async fn run_ticks(&self, on_snapshot: &dyn Fn(&Self)) {
        let shared = &self.shared;
        for number in 0_u64.. {
            shared.clock.sleep_until(shared.clock.now() + TICK_INTERVAL).await;
            shared.run_periodic_tasks();
            if number.is_multiple_of(TICKS_PER_SNAPSHOT) {
                on_snapshot(self);
            }
        }
    }

    /// Measures how late this thread's timers are. Never returns.
    async fn run_heartbeat(&self) {
        let shared = &self.shared;
        let mut due = shared.clock.now();
        loop {
            // The clock's timers have whole milliseconds. So each heartbeat is compared with
            // its own due time.
            due = due.max(shared.clock.now()) + HEARTBEAT_INTERVAL;
            shared.clock.sleep_until(due).await;
            shared.recording.disturbances.borrow_mut().record_heartbeat(due, shared.clock.now());
        }
    }
}
