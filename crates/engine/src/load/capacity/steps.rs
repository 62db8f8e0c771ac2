//! The steps of a search: sets the rate, waits, and evaluates the recorded seconds.

use fwit_plan::plan::threshold::ThresholdMetric;
use fwit_quantities::sample::Measure;
use fwit_quantities::units::Micros;
use fwit_run_file::health::DisturbanceKind;
use fwit_stats::sparse::{SparseHistogram, bucket_start_and_width};

use super::bottleneck::{LatencyTotals, StepMeasurements};
use super::{
    CapacityResult, CapacitySearch, CapacityStep, MAX_FAILURE_FRACTION, to_rate_step_result,
};
use crate::environment::{Clock, Transport};
use crate::live_run::{LiveRun, TICK_INTERVAL};

/// The start of a step, in which the cluster adapts to the rate, s. It is not measured.
const SETTLE_TIME_S: u64 = 1;
/// Requests per second while the cluster drains the backlog of an overload.
const DRAIN_RATE: f64 = 0.01;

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
            let Some(rate) = search.state.borrow().0.next_rate() else { return };
            shared.workload.load_override.set(Some(rate));
            let second = |s: u64| start + Micros(1_000_000 * s);
            let from_s = shared.clock.now().since(start).0.div_ceil(1_000_000) + SETTLE_TIME_S;
            let to_s = from_s + search.step_duration_s(rate);
            shared.clock.sleep_until(second(from_s)).await;
            let before = self.unsent_request_count();
            for s in from_s + 1..=to_s {
                shared.clock.sleep_until(second(s)).await;
                if self.half_or_more_requests_failed(s - 1) {
                    return;
                }
            }
            let unsent = (self.unsent_request_count() - before).max(0.0);
            let measured = self.collect_step_measurements(search, rate, [from_s, to_s], unsent);
            let passed = {
                let (search, all) = &mut *search.state.borrow_mut();
                search.add_step(to_rate_step_result(&measured));
                all.push(measured);
                all.last()
                    .is_some_and(|measured| search.is_within_limit(&to_rate_step_result(measured)))
            };
            self.update_capacity_result(search);
            if !passed {
                shared.workload.load_override.set(Some(DRAIN_RATE));
                let deadline = shared.clock.now() + shared.plan.load.timeout;
                while shared.recording.recorder.borrow().requests_in_system() > 0
                    && shared.clock.now() < deadline
                {
                    shared.clock.sleep_until(shared.clock.now() + Micros(20_000)).await;
                }
            }
        }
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
        all >= 20.0 && failed >= MAX_FAILURE_FRACTION * all
    }

    fn collect_step_measurements(
        &self,
        search: &CapacitySearch,
        rate: f64,
        [from, to]: [u64; 2],
        unsent: f64,
    ) -> StepMeasurements {
        let shared = &self.shared;
        let recorder = shared.recording.recorder.borrow();
        let ops = shared.protocol.operations();
        let latency = matches!(search.limit.metric, ThresholdMetric::Latency(..));
        let mut measured = StepMeasurements {
            unsent,
            ops: vec![LatencyTotals::default(); ops.len()],
            nodes: vec![LatencyTotals::default(); recorder.node_tallies().len()],
            ..StepMeasurements::default()
        };
        let mut times = SparseHistogram::default();
        let mut late = 0.0;
        let mut ended = 0.0;
        let mut successes = 0.0;
        for second in recorder.second_tallies().iter().take(to as usize).skip(from as usize) {
            for (i, op) in second.ops.iter().enumerate() {
                let limited = search.limit.op.as_ref().is_none_or(|op| ops[i].name == *op);
                let latencies =
                    if search.measure == Measure::Response { &op.response } else { &op.cluster };
                let slow =
                    if latency { count_above_limit(latencies, search.limit.limit) } else { 0.0 };
                let part = &mut measured.ops[i];
                part.latency_sum_us += latencies
                    .bucket_counts()
                    .iter()
                    .map(|(bucket, count)| {
                        bucket_start_and_width(*bucket).0 as f64 * f64::from(*count)
                    })
                    .sum::<f64>();
                successes += f64::from(op.successes);
                if limited {
                    let failed = f64::from(op.errors);
                    part.requests += f64::from(op.successes) + failed;
                    ended += f64::from(op.successes) + failed;
                    for (outcome, count) in &op.kinds {
                        measured.failures[outcome.index()] += u64::from(*count);
                    }
                    late += failed + slow;
                    times.merge(latencies);
                }
            }
            for (part, node) in measured.nodes.iter_mut().zip(&second.nodes) {
                part.requests += f64::from(node.successes);
                part.latency_sum_us += node.cluster_us as f64;
            }
        }
        let seconds = (to - from) as f64;
        let all = ended + unsent;
        // Less than half of the requests ended, so most take longer than the step.
        let stuck = search.limit.op.is_none() && ended < rate * seconds / 2.0;
        let span = [from, to].map(|s| shared.recording.windows.get().start + Micros(1_000_000 * s));
        let instrument = shared.recording.disturbances.borrow();
        let pressure_time = instrument.disturbance_duration(
            DisturbanceKind::Pressure,
            (span[0], span[1]),
            shared.clock.now(),
        );
        measured.cpu_overloaded = 2 * pressure_time.0 > span[1].since(span[0]).0;
        measured.step = CapacityStep {
            from_s: from as u32,
            to_s: to as u32,
            rate_per_s: rate,
            successes_per_s: successes / seconds,
            late: if stuck { 1.0 } else { ((late + unsent) / all.max(1.0)).min(1.0) },
            p50_us: times.value_at_quantile(0.5).unwrap_or_default(),
            p99_us: times.value_at_quantile(0.99).unwrap_or_default(),
        };
        measured
    }
}
