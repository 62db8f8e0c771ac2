//! Capacity search: finds the highest rate at which a limit is met. Defines its options, state and
//! result.

mod bottleneck;
mod steps;

use std::cell::RefCell;

use bottleneck::{StepMeasurements, find_bottleneck};
use fwit_plan::plan::chaos::ChaosAction;
use fwit_plan::plan::threshold::{self, ComparisonOperator, LatencyStatistic, ThresholdMetric};
use fwit_plan::plan::{ArrivalDistribution, LoadModel, Plan, Threshold};
use fwit_quantities::sample::Measure;
use fwit_quantities::units::Micros;
use fwit_run_file::capacity::{Bottleneck, CapacityFinding, CapacityResult, CapacityStep};
use fwit_stats::capacity::{CapacityEstimator, CapacityInterval, RateStepResult};
use serde::{Deserialize, Serialize};

/// The default of the highest rate that is tried, as a multiple of the plan's rate.
const DEFAULT_MAX_RATE_FACTOR: f64 = 10.0;
/// The same default for closed loads, which have no rate, in requests per second.
const DEFAULT_CLOSED_MAX_RATE: f64 = 10_000.0;
/// The first rate is at least the highest one divided by this, to limit the number of coarse steps.
const MAX_RATE_SPAN: f64 = 1e4;
pub const DEFAULT_CAPACITY_LIMIT: &str = "cluster.p99 < 500ms";
pub const DEFAULT_SEARCH_DURATION: Micros = Micros(180_000_000);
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

/// The user's settings for a capacity search.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct CapacityOptions {
    /// A threshold: `cluster.p99 < 200ms`.
    pub limit: String,
    /// The highest rate that may be sent, requests per second. The default is ten times the plan's.
    pub at_most: Option<f64>,
    /// Duration of the search.
    pub length: Micros,
}

/// A search in progress. Set it as `LiveRun::capacity` before the run starts.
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

impl CapacityOptions {
    /// The options that repeat the search of an earlier run with this plan.
    pub fn for_repeating_search(previous: &CapacityResult, plan: &Plan) -> CapacityOptions {
        let at_most = Some(previous.at_most_per_s);
        CapacityOptions { limit: previous.limit.clone(), at_most, length: plan.load.duration }
    }

    /// Returns the plan for the search, and the search itself. Thresholds, stages and faults are
    /// removed from the plan, because they were written for a different load.
    ///
    /// # Errors
    /// If the limit or the rate is invalid. The message says what to write instead.
    pub fn prepare_search(&self, mut plan: Plan) -> Result<(Plan, CapacitySearch), String> {
        if let Some((_, flow)) = plan.flows_in_mix().next() {
            return Err(format!(
                "A capacity search counts requests, but “{}” is a flow. Compare several rates instead: --vary rate=10,20,40.",
                flow.name
            ));
        }
        let ops: Vec<&str> = plan.mix.iter().map(|(op, _)| op.as_str()).collect();
        let limit =
            threshold::parse_threshold(&self.limit, &ops).map_err(|error| error.to_string())?;
        let (measure, allowed_fraction) = measure_and_allowed_fraction(&limit)?;
        let (rate, arrivals, at_most) = match plan.load.model {
            LoadModel::Open { rate_per_s, arrivals } => {
                (rate_per_s, arrivals, DEFAULT_MAX_RATE_FACTOR * rate_per_s)
            }
            LoadModel::Closed { .. } => (
                f64::from(plan.load.clients),
                ArrivalDistribution::Poisson,
                DEFAULT_CLOSED_MAX_RATE,
            ),
        };
        let at_most = self.at_most.unwrap_or(at_most);
        if !(at_most.is_finite() && (0.1..=1e6).contains(&at_most)) {
            return Err(
                "The highest rate must be between 0.1 and 1,000,000 requests per second.".into()
            );
        }

        let initial_rate = rate.clamp(at_most / MAX_RATE_SPAN, at_most);
        plan.load.model = LoadModel::Open { rate_per_s: initial_rate, arrivals };
        plan.load.duration = self.length;
        plan.load.stages.clear();
        plan.load.requests = None;
        let faults = plan.chaos.drain(..).filter(|c| matches!(c.action, ChaosAction::Fault { .. }));
        let thresholds = plan.thresholds.drain(..).filter(|t| t.text != limit.text);
        let skipped_checks = thresholds.map(|t| t.text).chain(faults.map(|c| c.text)).collect();
        plan.name = format!("Capacity with {}", limit.text);

        let rate_bounds = [initial_rate / DEFAULT_MAX_RATE_FACTOR, at_most];
        let estimator = CapacityEstimator::new(initial_rate, rate_bounds, allowed_fraction);
        let state = RefCell::new(SearchState { estimator, steps: Vec::new() });
        let search = CapacitySearch {
            limit,
            measure,
            max_rate: at_most,
            skipped_checks,
            state,
            result: RefCell::default(),
        };
        let empty_result = search.estimate_capacity(|_| Default::default(), &[]);
        search.result.replace(empty_result);
        Ok((plan, search))
    }
}

/// The latency that a limit applies to, and the fraction of requests that may be late or fail.
fn measure_and_allowed_fraction(limit: &Threshold) -> Result<(Measure, f64), String> {
    let help = "Write a percentile of the cluster's or the response time, or the share of errors: \
                cluster.p99 < 200ms, set.response.p95 < 1s, errors < 1%.";
    if !matches!(limit.operator, ComparisonOperator::Less | ComparisonOperator::AtMost) {
        return Err(format!("“{}” is not an upper limit. {help}", limit.text));
    }
    let (measure, share) = match limit.metric {
        ThresholdMetric::Latency(
            measure @ (Measure::Cluster | Measure::Response),
            LatencyStatistic::Percentile(p),
        ) => (measure, 1.0 - p),
        ThresholdMetric::Errors => (Measure::Cluster, limit.limit),
        _ => return Err(format!("“{}” can't limit a capacity. {help}", limit.text)),
    };
    if !(share > 0.0 && share <= MAX_FAILURE_FRACTION) {
        return Err(format!("“{}” allows none, or more than half. {help}", limit.text));
    }
    Ok((measure, share))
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

    /// The result so far.
    fn estimate_capacity(
        &self,
        node_info: impl Fn(usize) -> (String, bool),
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

fn to_rate_step_result(measured: &StepMeasurements) -> RateStepResult {
    let CapacityStep { from_s, to_s, rate_per_s, late, .. } = measured.step;
    RateStepResult {
        rate: rate_per_s,
        requests: rate_per_s * f64::from(to_s - from_s),
        late_fraction: late,
    }
}
