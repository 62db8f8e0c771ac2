//! The steps of a search: sets the rate, waits, and evaluates the recorded seconds.

use std::ops::Range;

use fwit_plan::plan::threshold::ThresholdMetric;
use fwit_quantities::sample::Measure;
use fwit_quantities::units::Micros;
use fwit_run_file::health::DisturbanceKind;
use fwit_stats::sparse::{SparseHistogram, bucket_start_and_width};

use super::bottleneck::{LatencyTotals, StepMeasurements};
use super::{CapacityResult, CapacitySearch, CapacityStep, MAX_FAILURE_FRACTION};
use crate::environment::{Clock, Transport};
use crate::live_run::{LiveRun, TICK_INTERVAL};

/// The start of a step, in which the cluster adapts to the rate, s. It is not measured.
const SETTLE_TIME_S: u64 = 1;
/// Requests per second while the cluster drains the backlog of an overload.
const DRAIN_RATE: f64 = 0.01;
const DRAIN_POLL_INTERVAL: Micros = Micros(20_000);
/// The failures of a second with fewer requests don't end the search.
const MIN_REQUESTS_TO_ABORT: f64 = 20.0;

/// The number of values at or above the limit. The bucket that contains the limit counts
/// proportionally.
fn count_above_limit(times: &SparseHistogram, limit_us: f64) -> f64 {
    let share = |&(bucket, count): &(u16, u32)| {
        let (low, width) = bucket_start_and_width(bucket);
        let part = (low as f64 + width as f64 - limit_us) / width as f64;
        f64::from(count) * part.clamp(0.0, 1.0)
    };
    times.bucket_counts().iter().map(share).sum()
}

/// Each latency counts as the start of its bucket.
fn sum_of_latencies_us(times: &SparseHistogram) -> f64 {
    let sum_in_bucket = |&(bucket, count): &(u16, u32)| {
        let (start_us, _) = bucket_start_and_width(bucket);
        start_us as f64 * f64::from(count)
    };
    times.bucket_counts().iter().map(sum_in_bucket).sum()
}

/// Sums over the seconds of a step. Only `successes` includes operations without the limit.
#[derive(Default)]
struct StepSums {
    successes: f64,
    ended: f64,
    /// Failed requests, and those above the latency limit.
    late: f64,
    latencies: SparseHistogram,
}

impl<T: Transport, C: Clock> LiveRun<T, C> {
    /// The result of the capacity search, if the run has one.
    pub fn capacity_result(&self) -> Option<CapacityResult> {
        self.capacity.borrow().as_ref().map(|search| search.result.borrow().clone())
    }

    /// Updates the result after a step.
    fn update_capacity_result(&self, search: &CapacitySearch) {
        let topology = self.shared.routing.topology.borrow();
        let leader = self.shared.routing.leader_cache.cached_leader().map(usize::from);
        let node_info = |node: usize| {
            let node_info = topology.nodes.get(node).map_or_else(String::new, |n| n.name.clone());
            (node_info, leader == Some(node))
        };
        let ops: Vec<String> =
            self.shared.protocol.operations().iter().map(|op| op.name.clone()).collect();
        search.result.replace(search.estimate_capacity(node_info, &ops));
    }

    /// Varies the rate until more steps would not improve the result. Never returns if the run has
    /// no search.
    pub(crate) async fn search_capacity(&self) {
        let shared = &self.shared;
        let search = self.capacity.borrow().clone();
        let Some(search) = search else { return std::future::pending().await };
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

    fn start_of_second(&self, second: u64) -> Micros {
        self.shared.recording.windows.get().start + Micros(1_000_000 * second)
    }

    /// Requests that were due, but wait to be sent or were dropped.
    fn unsent_request_count(&self) -> f64 {
        f64::from(self.shared.recording.recorder.borrow().in_flight_and_waiting_gauges().1.value())
            + self.dropped.get() as f64
    }

    /// Whether at least half of a second's requests failed.
    fn half_or_more_requests_failed(&self, second: u64) -> bool {
        let recorder = self.shared.recording.recorder.borrow();
        let Some(second) = recorder.second_tallies().get(second as usize) else { return false };
        let failed: f64 = second.ops.iter().map(|op| f64::from(op.errors)).sum();
        let all = failed + second.ops.iter().map(|op| f64::from(op.successes)).sum::<f64>();
        all >= MIN_REQUESTS_TO_ABORT && failed >= MAX_FAILURE_FRACTION * all
    }

    fn collect_step_measurements(
        &self,
        search: &CapacitySearch,
        rate: f64,
        seconds: Range<u64>,
        unsent: f64,
    ) -> StepMeasurements {
        let mut measured = StepMeasurements {
            unsent,
            cpu_overloaded: self.was_cpu_mostly_overloaded(&seconds),
            ..StepMeasurements::default()
        };
        let sums = self.add_up_seconds(search, &seconds, &mut measured);

        let duration_s = (seconds.end - seconds.start) as f64;
        // Less than half of the requests ended, so most take longer than the step.
        let is_stuck = search.limit.op.is_none() && sums.ended < rate * duration_s / 2.0;
        let late_fraction = ((sums.late + unsent) / (sums.ended + unsent).max(1.0)).min(1.0);
        measured.step = CapacityStep {
            from_s: seconds.start as u32,
            to_s: seconds.end as u32,
            rate_per_s: rate,
            successes_per_s: sums.successes / duration_s,
            late: if is_stuck { 1.0 } else { late_fraction },
            p50_us: sums.latencies.value_at_quantile(0.5).unwrap_or_default(),
            p99_us: sums.latencies.value_at_quantile(0.99).unwrap_or_default(),
        };
        measured
    }

    /// Also fills in the failures of `measured`, and its totals by operation and node.
    fn add_up_seconds(
        &self,
        search: &CapacitySearch,
        seconds: &Range<u64>,
        measured: &mut StepMeasurements,
    ) -> StepSums {
        let recorder = self.shared.recording.recorder.borrow();
        let operations = self.shared.protocol.operations();
        let limits_latency = matches!(search.limit.metric, ThresholdMetric::Latency(..));
        measured.ops = vec![LatencyTotals::default(); operations.len()];
        measured.nodes = vec![LatencyTotals::default(); recorder.node_tallies().len()];

        let mut sums = StepSums::default();
        let tallies = recorder.second_tallies().iter().take(seconds.end as usize);
        for second in tallies.skip(seconds.start as usize) {
            for (index, op) in second.ops.iter().enumerate() {
                let latencies =
                    if search.measure == Measure::Response { &op.response } else { &op.cluster };
                measured.ops[index].latency_sum_us += sum_of_latencies_us(latencies);
                sums.successes += f64::from(op.successes);
                if search.limit.op.as_ref().is_some_and(|name| operations[index].name != *name) {
                    continue;
                }

                let failed = f64::from(op.errors);
                let ended = f64::from(op.successes) + failed;
                let slow = if limits_latency {
                    count_above_limit(latencies, search.limit.limit)
                } else {
                    0.0
                };
                measured.ops[index].requests += ended;
                for (outcome, count) in &op.kinds {
                    measured.failures[outcome.index()] += u64::from(*count);
                }
                sums.ended += ended;
                sums.late += failed + slow;
                sums.latencies.merge(latencies);
            }
            for (totals, node) in measured.nodes.iter_mut().zip(&second.nodes) {
                totals.requests += f64::from(node.successes);
                totals.latency_sum_us += node.cluster_us as f64;
            }
        }
        sums
    }

    fn was_cpu_mostly_overloaded(&self, seconds: &Range<u64>) -> bool {
        let from = self.start_of_second(seconds.start);
        let to = self.start_of_second(seconds.end);
        let monitor = self.shared.recording.disturbances.borrow();
        let overloaded = monitor.disturbance_duration(
            DisturbanceKind::Pressure,
            (from, to),
            self.shared.clock.now(),
        );
        2 * overloaded.0 > to.since(from).0
    }
}
