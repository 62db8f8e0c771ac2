//! Estimates the capacity from the steps so far.

use fwit_plan::plan::threshold::ThresholdMetric;
use fwit_run_file::capacity::{Bottleneck, CapacityFinding, CapacityResult, CapacityStep};
use fwit_stats::capacity::CapacityInterval;

use super::bottleneck::{NodeInfo, StepMeasurements, find_bottleneck};
use super::{CapacitySearch, SearchState, to_rate_step_result};

impl CapacitySearch {
    /// The result so far.
    pub(super) fn estimate_capacity(
        &self,
        node_info: impl Fn(usize) -> NodeInfo,
        ops: &[String],
    ) -> CapacityResult {
        let state = self.state.borrow();
        let SearchState { estimator, steps } = &*state;
        let mut capacity = CapacityResult {
            limit: self.limit.text.clone(),
            at_most_per_s: self.max_rate,
            skipped_checks: self.skipped_checks.clone(),
            steps: steps.iter().map(|measured| measured.step).collect(),
            ..CapacityResult::default()
        };
        capacity.passed_per_s = capacity.sustained_step().map(CapacityStep::delivered_per_s);

        let passed = |measured: &&StepMeasurements| {
            estimator.is_within_limit(&to_rate_step_result(measured))
        };
        let max_passed_rate =
            steps.iter().filter(passed).map(|measured| measured.step.rate_per_s).reduce(f64::max);
        let step_s = self.step_duration_s(max_passed_rate.unwrap_or(self.max_rate)) as f64;
        // An overload of less than this fraction would not exceed the limit within a step.
        let unseen = match self.limit.metric {
            ThresholdMetric::Latency(..) => self.limit.limit / 1e6 / step_s,
            _ => 0.0,
        };
        let Some(estimate) = estimator.estimate(unseen) else {
            let min_rate = steps.iter().map(|measured| measured.step.rate_per_s).reduce(f64::min);
            (capacity.found, capacity.per_s) = match (max_passed_rate, min_rate) {
                (Some(max_passed_rate), _) => (CapacityFinding::AtLeast, max_passed_rate),
                (None, Some(min_rate)) => (CapacityFinding::Missed, min_rate),
                _ => return capacity,
            };
            if capacity.found == CapacityFinding::Missed {
                capacity.bottleneck =
                    find_bottleneck(&[], &steps.iter().collect::<Vec<_>>(), &node_info, ops);
            }
            return capacity;
        };

        let CapacityInterval { mut low, mut best, high } = estimate;
        // After a few steps, the fitted curve can be above the highest measured rate of responses.
        if let Some(max_success_rate) =
            steps.iter().map(|measured| measured.step.successes_per_s).reduce(f64::max)
        {
            low = low.min(max_success_rate);
            best = best.min(max_success_rate);
        }
        let (below, above): (Vec<_>, Vec<_>) = steps.iter().partition(passed);
        capacity.bottleneck = find_bottleneck(&below, &above, &node_info, ops);
        if capacity.bottleneck == Some(Bottleneck::Client) || low >= self.max_rate {
            let max_passed_rate = max_passed_rate.unwrap_or(low).min(best).min(self.max_rate);
            capacity.found = CapacityFinding::AtLeast;
            capacity.per_s = max_passed_rate;
        } else {
            capacity.found = CapacityFinding::Between;
            capacity.per_s = best;
            capacity.interval_per_s = Some([low, high]);
        }
        capacity
    }
}
