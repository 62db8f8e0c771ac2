//! Capacity search: finds the highest rate at which a limit is met.

use std::cell::RefCell;
use std::ops::Range;

use fwit_plan::plan::chaos::ChaosAction;
use fwit_plan::plan::threshold::{self, ComparisonOperator};
use fwit_plan::plan::{ArrivalDistribution, LoadModel, Plan, Threshold};
use fwit_plan::protocol::FlowStep;
use fwit_quantities::sample::{Measure, RequestOutcome};
use fwit_quantities::statistic::Statistic;
use fwit_quantities::units::Micros;
use fwit_run_file::capacity::{Bottleneck, CapacityFinding, CapacityResult, CapacityStep};
use fwit_run_file::format::FlowSecondStats;
use fwit_run_file::health::DisturbanceKind;
use fwit_stats::capacity::{CapacityEstimator, CapacityInterval, RateStepResult};
use fwit_stats::sparse::{SparseHistogram, bucket_start_and_width};
use serde::{Deserialize, Serialize};

use super::open_load::RATE_POLL_INTERVAL;
use crate::environment::{Clock, Transport};
use crate::live_run::LiveRun;
use crate::run_windows::TimeWindow;

/// No step takes more than this part of a search.
const MIN_STEP_COUNT: f64 = 4.0;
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

/// The start of a step, in which the cluster adapts to the rate, s. It is not measured.
const SETTLE_TIME_S: u64 = 1;
/// Requests per second while the cluster drains the backlog of an overload.
const DRAIN_RATE: f64 = 0.01;
const DRAIN_POLL_INTERVAL: Micros = Micros(20_000);
/// The failures of a second with fewer requests don't end the search.
const MIN_REQUESTS_TO_ABORT: f64 = 20.0;

/// A search in progress. Pass it to `LiveRun::set_capacity_search` before the run starts.
#[derive(Debug)]
pub struct CapacitySearch {
    limit: Threshold,
    measure: Measure,
    max_rate: f64,
    /// Whether the shared load has flows, so that its rate is one of passes.
    counts_passes: bool,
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

    /// What its rates count.
    pub fn unit(&self) -> &'static str {
        self.result.borrow().unit()
    }

    /// The unmeasured start of a step, s. Passes end at the new rate only after one has had time to
    /// finish. `pauses` are the think times in a pass.
    fn settle_time_s(&self, pauses: Micros) -> u64 {
        let steps = &self.state.borrow().steps;
        let durations = steps.iter().filter_map(|measured| measured.pass_duration);
        let duration_s = durations.min().unwrap_or_default().as_secs().min(MAX_STEP_S);
        SETTLE_TIME_S + (pauses.as_secs() + duration_s).round() as u64
    }

    /// Length of the measured part of a step at this rate, s.
    fn step_duration_s(&self, rate: f64) -> u64 {
        let preferred_s = match self.limit.statistic {
            _ if self.state.borrow().estimator.is_still_bracketing() => COARSE_STEP_S,
            Statistic::Percentile(_) => {
                (STEP_TO_LIMIT_RATIO * self.limit.limit / 1e6).clamp(MIN_STEP_S, MAX_STEP_S)
            }
            _ => MIN_STEP_S,
        };
        preferred_s.max(MIN_REQUESTS_PER_STEP / rate).min(MAX_STEP_S).ceil() as u64
    }

    /// The result so far.
    fn estimate_capacity(
        &self,
        node_info: impl Fn(usize) -> NodeInfo,
        ops: &[String],
    ) -> CapacityResult {
        let state = self.state.borrow();
        let SearchState { estimator, steps } = &*state;
        let mut capacity = CapacityResult {
            limit: self.limit.text.clone(),
            at_most_per_s: self.max_rate,
            counts_passes: self.counts_passes,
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
        let unseen = match self.limit.statistic {
            Statistic::Percentile(_) => self.limit.limit / 1e6 / step_s,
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

/// If requests are not sent in time, but the median latency grows by less than this factor, the
/// client is the bottleneck.
const SLOWDOWN_FACTOR: f64 = 2.0;
/// A node or operation is the bottleneck if it causes more than this fraction of the additional
/// latency.
const DOMINANT_FRACTION: f64 = 0.8;

/// The requests of a step at one node, or of one operation.
#[derive(Clone, Copy, Debug, Default)]
struct LatencyTotals {
    requests: f64,
    /// Sum of latencies, µs.
    latency_sum_us: f64,
}

/// The measurements of a step.
#[derive(Clone, Debug, Default)]
struct StepMeasurements {
    step: CapacityStep,
    failures: [u64; RequestOutcome::COUNT],
    /// Requests that were due but not sent.
    unsent: f64,
    /// The CPU was overloaded for most of the step.
    cpu_overloaded: bool,
    /// The median of the slowest shared flow, without its pauses.
    pass_duration: Option<Micros>,
    nodes: Vec<LatencyTotals>,
    ops: Vec<LatencyTotals>,
}

#[derive(Debug, Default)]
struct NodeInfo {
    name: String,
    leads: bool,
}

/// The steps on both sides of the capacity.
struct StepsByCapacity<'a> {
    below: &'a [&'a StepMeasurements],
    above: &'a [&'a StepMeasurements],
}

/// Selects the totals of a step's nodes, or those of its operations.
type PartsOf = fn(&StepMeasurements) -> &[LatencyTotals];

/// What was late or failed in the steps above the capacity, and not in those below it.
fn find_bottleneck(
    steps_below_capacity: &[&StepMeasurements],
    steps_above_capacity: &[&StepMeasurements],
    node_info: impl Fn(usize) -> NodeInfo,
    ops: &[String],
) -> Option<Bottleneck> {
    let steps = StepsByCapacity { below: steps_below_capacity, above: steps_above_capacity };
    let late =
        steps.sum_above(|measured| measured.step.late * to_rate_step_result(measured).requests);
    if steps.above.is_empty() || late <= 0.0 {
        return None;
    }

    let failed = steps.sum_above(|measured| measured.failures.iter().sum::<u64>() as f64);
    if 2.0 * failed > late {
        return steps.most_frequent_error().map(Bottleneck::Errors);
    }
    let is_mostly_unsent = 2.0 * steps.sum_above(|measured| measured.unsent) > late;
    let is_held_back = is_mostly_unsent && steps.is_latency_unchanged();
    if steps.has_cpu_become_overloaded() || is_held_back {
        return Some(Bottleneck::Client);
    }

    // A node can be the bottleneck even if it alone got requests, provided that the plan has
    // several nodes.
    if let Some(node) = steps.dominant_part(|measured| &measured.nodes, 1) {
        let NodeInfo { name, leads } = node_info(node);
        return Some(Bottleneck::Node { name, leads });
    }
    // An operation can only be the bottleneck if the mix has a second one.
    let op = steps.dominant_part(|measured| &measured.ops, 2).and_then(|op| ops.get(op));
    Some(op.map_or(Bottleneck::Cluster, |op| Bottleneck::Operation(op.clone())))
}

impl StepsByCapacity<'_> {
    fn sum_above(&self, value_of: fn(&StepMeasurements) -> f64) -> f64 {
        self.above.iter().map(|measured| value_of(measured)).sum()
    }

    fn most_frequent_error(&self) -> Option<RequestOutcome> {
        let count = |outcome: &RequestOutcome| {
            self.above.iter().map(|measured| measured.failures[outcome.index()]).sum::<u64>()
        };
        RequestOutcome::ALL.into_iter().filter(|outcome| outcome.is_error()).max_by_key(count)
    }

    /// If the machine was as busy at lower rates, that is not what changed.
    fn has_cpu_become_overloaded(&self) -> bool {
        is_mostly_cpu_overloaded(self.above) && !is_mostly_cpu_overloaded(self.below)
    }

    fn is_latency_unchanged(&self) -> bool {
        !self.below.is_empty()
            && median_p50_us(self.above) < SLOWDOWN_FACTOR * median_p50_us(self.below)
    }

    /// The index of the node or operation that causes most of the additional latency. At least
    /// `min_active_parts` must have had requests above the capacity.
    fn dominant_part(&self, parts_of: PartsOf, min_active_parts: usize) -> Option<usize> {
        let part_count = self.above.iter().map(|measured| parts_of(measured).len()).max()?;
        let growths: Vec<(usize, f64)> = (0..part_count)
            .filter_map(|part| Some((part, self.additional_latency_us(parts_of, part)?)))
            .collect();
        if part_count < 2 || growths.len() < min_active_parts {
            return None;
        }
        let total: f64 = growths.iter().map(|(_, growth)| growth).sum();
        let &(part, growth) = growths.iter().max_by(|(_, a), (_, b)| a.total_cmp(b))?;
        (growth > DOMINANT_FRACTION * total).then_some(part)
    }

    /// How much longer a part's requests took above the capacity, together. `None` if it had none.
    fn additional_latency_us(&self, parts_of: PartsOf, part: usize) -> Option<f64> {
        let above = totals_of_part(self.above, parts_of, part);
        let below = totals_of_part(self.below, parts_of, part);
        if above.requests <= 0.0 {
            return None;
        }
        let mean_above_us = above.latency_sum_us / above.requests;
        let mean_below_us = below.latency_sum_us / below.requests.max(1.0);
        Some((mean_above_us - mean_below_us).max(0.0) * above.requests)
    }
}

fn is_mostly_cpu_overloaded(steps: &[&StepMeasurements]) -> bool {
    2 * steps.iter().filter(|measured| measured.cpu_overloaded).count() > steps.len()
}

fn median_p50_us(steps: &[&StepMeasurements]) -> f64 {
    let mut medians: Vec<u64> = steps.iter().map(|measured| measured.step.p50_us).collect();
    medians.sort_unstable();
    medians.get(medians.len() / 2).copied().unwrap_or_default() as f64
}

fn totals_of_part(steps: &[&StepMeasurements], parts_of: PartsOf, part: usize) -> LatencyTotals {
    let mut sum = LatencyTotals::default();
    for totals in steps.iter().filter_map(|measured| parts_of(measured).get(part)) {
        sum.requests += totals.requests;
        sum.latency_sum_us += totals.latency_sum_us;
    }
    sum
}

/// The default of the highest rate that is tried, as a multiple of the plan's rate.
const DEFAULT_MAX_RATE_FACTOR: f64 = 10.0;
/// The same default for closed loads, which have no rate, in requests per second.
const DEFAULT_CLOSED_MAX_RATE: f64 = 10_000.0;
/// The first rate is at least the highest one divided by this, to limit the number of coarse steps.
const MAX_RATE_SPAN: f64 = 1e4;
pub const DEFAULT_CAPACITY_LIMIT: &str = "cluster.p99 < 500ms";
pub const DEFAULT_SEARCH_DURATION: Micros = Micros(180_000_000);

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
        check_shared_load(&plan)?;
        let counts_passes = plan.flows_of(&plan.shared_population()).next().is_some();
        let ops: Vec<&str> = plan.mix.iter().map(|(op, _)| op.as_str()).collect();
        let limit =
            threshold::parse_threshold(&self.limit, &ops).map_err(|error| error.to_string())?;
        let is_retried =
            |step: &FlowStep| step.retry.is_some() && limit.op.as_deref() == Some(ops[step.op]);
        if plan.steps_in_mix().any(is_retried) {
            return Err(format!(
                "“{}” names a step with “retry”. Limit its whole flow instead.",
                limit.text
            ));
        }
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
        plan.load.limit = None;
        let faults = plan.chaos.drain(..).filter(|c| matches!(c.action, ChaosAction::Fault { .. }));
        let thresholds = plan.thresholds.drain(..).filter(|t| t.text != limit.text);
        let skipped_checks = thresholds.map(|t| t.text).chain(faults.map(|c| c.text)).collect();
        if plan.has_automatic_name() {
            plan.name = format!("{}{}", fwit_plan::plan::name::CAPACITY_NAME_PREFIX, limit.text);
        }

        let rate_bounds = [initial_rate / DEFAULT_MAX_RATE_FACTOR, at_most];
        let estimator = CapacityEstimator::new(initial_rate, rate_bounds, allowed_fraction);
        let state = RefCell::new(SearchState { estimator, steps: Vec::new() });
        let search = CapacitySearch {
            limit,
            measure,
            max_rate: at_most,
            counts_passes,
            skipped_checks,
            state,
            result: RefCell::default(),
        };
        let empty_result = search.estimate_capacity(|_| Default::default(), &[]);
        search.result.replace(empty_result);
        Ok((plan, search))
    }
}

/// A search varies the rate of the shared load, and counts what that completes.
fn check_shared_load(plan: &Plan) -> Result<(), String> {
    if plan.load.clients == 0 {
        return Err("A capacity search varies the load that flows share by weight, but every flow has its own. Remove “clients” and “rate” from the flows that it should vary.".into());
    }
    let Some(step) = plan.steps_in_mix().find(|step| plan.has_weight(step.op)) else {
        return Ok(());
    };
    let name = &plan.cluster.protocol.operations()[step.op].name;
    Err(format!(
        "A capacity search can't count the passes of “{name}”, which has a weight and is also a step. Use two operations."
    ))
}

/// The latency that a limit applies to, and the fraction of requests that may be late or fail.
fn measure_and_allowed_fraction(limit: &Threshold) -> Result<(Measure, f64), String> {
    let help = "Write a percentile of the cluster's or the response time, or the share of errors: \
                cluster.p99 < 200ms, set.response.p95 < 1s, errors < 1%.";
    if !matches!(limit.operator, ComparisonOperator::Less | ComparisonOperator::AtMost) {
        return Err(format!("“{}” is not an upper limit. {help}", limit.text));
    }
    let (measure, share) = match limit.statistic {
        Statistic::Percentile(p)
            if matches!(limit.measure, Measure::Cluster | Measure::Response) =>
        {
            (limit.measure, 1.0 - p)
        }
        Statistic::ERRORS => (Measure::Cluster, limit.limit),
        _ => return Err(format!("“{}” can't limit a capacity. {help}", limit.text)),
    };
    if !(share > 0.0 && share <= MAX_FAILURE_FRACTION) {
        return Err(format!("“{}” allows none, or more than half. {help}", limit.text));
    }
    Ok((measure, share))
}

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

/// Sums over the seconds of a step. All but `successes` are of the requests or passes with the limit.
#[derive(Default)]
struct StepSums {
    /// The completed passes of the shared load. An operation outside a flow is a pass too.
    successes: f64,
    ended: f64,
    /// Failed requests, and those above the latency limit.
    late: f64,
    latencies: SparseHistogram,
}

impl<T: Transport, C: Clock> LiveRun<T, C> {
    /// Evaluates the recorded seconds of a step.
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
        let mut sums = self.add_up_seconds(search, &seconds, &mut measured);
        self.add_up_passes(search, &seconds, &mut sums, &mut measured);

        let duration_s = (seconds.end - seconds.start) as f64;
        // Less than half of the requests ended, so most take longer than the step.
        let has_few = sums.ended < rate * duration_s / 2.0;
        // Passes that wait for a job send more requests the longer it takes.
        let has_few_passes = search.counts_passes && sums.successes < rate * duration_s / 2.0;
        let is_stuck = search.limit.op.is_none() && has_few || has_few_passes;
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
        let limits_latency = search.limit.statistic.is_latency();
        measured.ops = vec![LatencyTotals::default(); operations.len()];
        measured.nodes = vec![LatencyTotals::default(); recorder.node_tallies().len()];

        let plan = &self.shared.plan;
        let is_in_mix = Vec::from_iter(
            (0..operations.len()).map(|op| plan.steps_in_mix().all(|step| step.op != op)),
        );
        let mut sums = StepSums::default();
        let tallies = recorder.second_tallies().iter().take(seconds.end as usize);
        for second in tallies.skip(seconds.start as usize) {
            for (index, op) in second.ops.iter().enumerate() {
                let latencies =
                    if search.measure == Measure::Response { &op.response } else { &op.cluster };
                measured.ops[index].latency_sum_us += sum_of_latencies_us(latencies);
                if is_in_mix[index] {
                    sums.successes += f64::from(op.successes);
                }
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

    fn add_up_passes(
        &self,
        search: &CapacitySearch,
        seconds: &Range<u64>,
        sums: &mut StepSums,
        measured: &mut StepMeasurements,
    ) {
        let (plan, recorder) = (&self.shared.plan, self.shared.recording.recorder.borrow());
        for (index, flow) in plan.flows_in_mix() {
            let tallies = recorder.second_tallies().iter().take(seconds.end as usize);
            let tallies = tallies.skip(seconds.start as usize);
            let mut passes = FlowSecondStats::default();
            tallies.filter_map(|second| second.flows.get(index)).for_each(|it| passes.merge(it));
            if !plan.load.flows.contains_key(&flow.name) {
                sums.successes += passes.completed() as f64;
                let median = passes.durations.value_at_quantile(0.5).map(Micros);
                measured.pass_duration = measured.pass_duration.max(median);
            }
            if search.limit.op.as_ref() == Some(&flow.name) {
                sums.ended += (passes.completed() + passes.failed()) as f64;
                sums.late += passes.failed() as f64;
                if search.limit.statistic.is_latency() {
                    sums.late += count_above_limit(&passes.durations, search.limit.limit);
                }
                sums.latencies.merge(&passes.durations);
            }
        }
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
        shared.workload.load_override.set(Some(DRAIN_RATE));
        shared.clock.sleep_until(shared.clock.now() + RATE_POLL_INTERVAL).await;
    }

    /// Tries one rate after another, until no further one would improve the result.
    async fn run_capacity_steps(&self, search: &CapacitySearch) {
        let shared = &self.shared;
        let start = shared.recording.windows.get().start;
        let pauses = shared.plan.longest_pauses_of_pass(&shared.plan.shared_population());
        loop {
            let Some(rate) = search.state.borrow().estimator.next_rate() else { return };
            shared.workload.load_override.set(Some(rate));
            let now_s = shared.clock.now().since(start).0.div_ceil(1_000_000);
            let from_s = now_s + search.settle_time_s(pauses);
            // At a low rate, a short search would otherwise end within its first step.
            let longest_s = (shared.plan.load.duration.as_secs() / MIN_STEP_COUNT).max(MIN_STEP_S);
            let to_s = from_s + search.step_duration_s(rate).min(longest_s as u64);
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
        // The flows with their own load go on.
        let of_flows = shared.plan.load.flows.values().filter(|flow| !flow.model.is_open());
        let usual: u32 = of_flows.map(|flow| flow.clients).sum();
        let waiting = || shared.workload.demand_of(&shared.plan.shared_population()).waiting_passes;
        while (shared.recording.recorder.borrow().requests_in_system() > usual || waiting() > 0)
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
        f64::from(self.shared.recording.recorder.borrow().waiting_gauge().value())
            + self.shared.workload.dropped.total() as f64
            + self.shared.workload.demand_of(&self.shared.plan.shared_population()).waiting_passes
                as f64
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
