//! Evaluates the recorded seconds of a step.

use std::ops::Range;

use fwit_plan::plan::threshold::ThresholdMetric;
use fwit_quantities::sample::Measure;
use fwit_run_file::capacity::CapacityStep;
use fwit_run_file::health::DisturbanceKind;
use fwit_stats::sparse::{SparseHistogram, bucket_start_and_width};

use super::CapacitySearch;
use super::bottleneck::{LatencyTotals, StepMeasurements};
use crate::environment::{Clock, Transport};
use crate::live_run::LiveRun;
use crate::run_windows::TimeWindow;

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
    pub(super) fn collect_step_measurements(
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
            TimeWindow { from, to },
            self.shared.clock.now(),
        );
        2 * overloaded.0 > to.since(from).0
    }
}
