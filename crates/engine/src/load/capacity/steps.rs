//! Runs the steps of a search, each at its own rate.

use fwit_quantities::units::Micros;
use fwit_run_file::capacity::CapacityResult;

use super::bottleneck::NodeInfo;
use super::{CapacitySearch, MAX_FAILURE_FRACTION};
use crate::environment::{Clock, Transport};
use crate::live_run::{LiveRun, TICK_INTERVAL};

/// The start of a step, in which the cluster adapts to the rate, s. It is not measured.
const SETTLE_TIME_S: u64 = 1;
/// Requests per second while the cluster drains the backlog of an overload.
const DRAIN_RATE: f64 = 0.01;
const DRAIN_POLL_INTERVAL: Micros = Micros(20_000);
/// The failures of a second with fewer requests don't end the search.
const MIN_REQUESTS_TO_ABORT: f64 = 20.0;

impl<T: Transport, C: Clock> LiveRun<T, C> {
    /// The result of the capacity search, if the run has one.
    pub fn capacity_result(&self) -> Option<CapacityResult> {
        self.capacity_search().map(|search| search.result.borrow().clone())
    }

    /// Updates the result after a step.
    fn update_capacity_result(&self, search: &CapacitySearch) {
        let topology = self.shared.routing.topology.borrow();
        let leader = self.shared.routing.leader_cache.cached_leader().map(usize::from);
        let node_info = |node: usize| {
            let name = topology.nodes.get(node).map_or_else(String::new, |n| n.name.clone());
            NodeInfo { name, leads: leader == Some(node) }
        };
        let ops: Vec<String> =
            self.shared.protocol.operations().iter().map(|op| op.name.clone()).collect();
        search.result.replace(search.estimate_capacity(node_info, &ops));
    }

    /// Varies the rate until more steps would not improve the result. Never returns if the run has
    /// no search.
    pub(crate) async fn search_capacity(&self) {
        let shared = &self.shared;
        let Some(search) = self.capacity_search() else { return std::future::pending().await };
        shared.clock.sleep_until(shared.recording.windows.get().measured_from).await;
        self.run_capacity_steps(&search).await;
        // The load reads its rate once per tick.
        shared.workload.load_override.set(Some(DRAIN_RATE));
        shared.clock.sleep_until(shared.clock.now() + TICK_INTERVAL).await;
    }

    /// Tries one rate after another, until no further one would improve the result.
    async fn run_capacity_steps(&self, search: &CapacitySearch) {
        let shared = &self.shared;
        let start = shared.recording.windows.get().start;
        loop {
            let Some(rate) = search.state.borrow().estimator.next_rate() else { return };
            shared.workload.load_override.set(Some(rate));
            let from_s = shared.clock.now().since(start).0.div_ceil(1_000_000) + SETTLE_TIME_S;
            let to_s = from_s + search.step_duration_s(rate);
            shared.clock.sleep_until(self.start_of_second(from_s)).await;
            let before = self.unsent_request_count();
            for s in from_s + 1..=to_s {
                shared.clock.sleep_until(self.start_of_second(s)).await;
                if self.half_or_more_requests_failed(s - 1) {
                    return;
                }
            }
            let unsent = (self.unsent_request_count() - before).max(0.0);
            let measured = self.collect_step_measurements(search, rate, from_s..to_s, unsent);
            let has_passed = search.state.borrow_mut().add_step(measured);
            self.update_capacity_result(search);
            if !has_passed {
                self.drain_backlog().await;
            }
        }
    }

    /// Lets the cluster work off an overload, so that it does not affect the next step.
    async fn drain_backlog(&self) {
        let shared = &self.shared;
        shared.workload.load_override.set(Some(DRAIN_RATE));
        let deadline = shared.clock.now() + shared.plan.load.timeout;
        while shared.recording.recorder.borrow().requests_in_system() > 0
            && shared.clock.now() < deadline
        {
            shared.clock.sleep_until(shared.clock.now() + DRAIN_POLL_INTERVAL).await;
        }
    }

    pub(super) fn start_of_second(&self, second: u64) -> Micros {
        self.shared.recording.windows.get().start + Micros(1_000_000 * second)
    }

    /// Requests that were due, but wait to be sent or were dropped.
    fn unsent_request_count(&self) -> f64 {
        f64::from(self.shared.recording.recorder.borrow().waiting_gauge().value())
            + self.shared.workload.dropped.total() as f64
    }

    /// Whether at least half of a second's requests failed.
    fn half_or_more_requests_failed(&self, second: u64) -> bool {
        let recorder = self.shared.recording.recorder.borrow();
        let Some(second) = recorder.second_tallies().get(second as usize) else { return false };
        let failed: f64 = second.ops.iter().map(|op| f64::from(op.errors)).sum();
        let all = failed + second.ops.iter().map(|op| f64::from(op.successes)).sum::<f64>();
        all >= MIN_REQUESTS_TO_ABORT && failed >= MAX_FAILURE_FRACTION * all
    }
}
