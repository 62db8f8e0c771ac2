//! Capacity search: finds the highest rate at which a limit is met.

mod bottleneck;
mod estimate;
mod measurement;
mod options;
mod steps;

use std::cell::RefCell;

use fwit_plan::plan::Threshold;
use fwit_plan::plan::threshold::ThresholdMetric;
use fwit_quantities::sample::Measure;
use fwit_run_file::capacity::{CapacityResult, CapacityStep};
use fwit_stats::capacity::{CapacityEstimator, RateStepResult};

use self::bottleneck::StepMeasurements;
pub use self::options::{CapacityOptions, DEFAULT_CAPACITY_LIMIT, DEFAULT_SEARCH_DURATION};

/// Measured duration of a coarse step, and the minimum and maximum for other steps, in seconds.
const COARSE_STEP_S: f64 = 3.0;
const MIN_STEP_S: f64 = 5.0;
const MAX_STEP_S: f64 = 20.0;
/// Length of a step as a multiple of the latency limit. An overload of 4 % then exceeds the limit
/// before the step ends.
const STEP_TO_LIMIT_RATIO: f64 = 25.0;
/// Minimum number of requests in a step, unless that would take too long.
const MIN_REQUESTS_PER_STEP: f64 = 300.0;
/// The search ends when at least this fraction of the requests fails.
const MAX_FAILURE_FRACTION: f64 = 0.5;

/// A search in progress. Pass it to `LiveRun::set_capacity_search` before the run starts.
#[derive(Debug)]
pub struct CapacitySearch {
    limit: Threshold,
    measure: Measure,
    max_rate: f64,
    /// The plan's thresholds and faults, which a search skips.
    skipped_checks: Vec<String>,
    state: RefCell<SearchState>,
    /// Updated after each step. The fit takes milliseconds, which is too long for a snapshot.
    result: RefCell<CapacityResult>,
}

#[derive(Debug)]
struct SearchState {
    estimator: CapacityEstimator,
    steps: Vec<StepMeasurements>,
}

impl SearchState {
    /// Returns whether the step has met the limit.
    fn add_step(&mut self, measured: StepMeasurements) -> bool {
        self.estimator.add_step(to_rate_step_result(&measured));
        let has_passed = self.estimator.is_within_limit(&to_rate_step_result(&measured));
        self.steps.push(measured);
        has_passed
    }
}

impl CapacitySearch {
    /// The highest rate that may be sent, requests per second.
    pub fn max_rate(&self) -> f64 {
        self.max_rate
    }

    /// Length of the measured part of a step at this rate, s.
    fn step_duration_s(&self, rate: f64) -> u64 {
        let preferred_s = match self.limit.metric {
            _ if self.state.borrow().estimator.is_still_bracketing() => COARSE_STEP_S,
            ThresholdMetric::Latency(..) => {
                (STEP_TO_LIMIT_RATIO * self.limit.limit / 1e6).clamp(MIN_STEP_S, MAX_STEP_S)
            }
            _ => MIN_STEP_S,
        };
        preferred_s.max(MIN_REQUESTS_PER_STEP / rate).min(MAX_STEP_S).ceil() as u64
    }
}

fn to_rate_step_result(measured: &StepMeasurements) -> RateStepResult {
    let CapacityStep { from_s, to_s, rate_per_s, late, .. } = measured.step;
    RateStepResult {
        rate: rate_per_s,
        requests: rate_per_s * f64::from(to_s - from_s),
        late_fraction: late,
    }
}
