//! Identifies the bottleneck: what becomes slow or fails first above the capacity.

use fwit_quantities::sample::RequestOutcome;
use fwit_run_file::capacity::{Bottleneck, CapacityStep};

use super::to_rate_step_result;

/// If requests are not sent in time, but the median latency grows by less than this factor, the
/// client is the bottleneck.
const SLOWDOWN_FACTOR: f64 = 2.0;
/// A node or operation is the bottleneck if it causes more than this fraction of the additional
/// latency.
const DOMINANT_FRACTION: f64 = 0.8;

/// The requests of a step at one node, or of one operation.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct LatencyTotals {
    pub(super) requests: f64,
    /// Sum of latencies, µs.
    pub(super) latency_sum_us: f64,
}

/// The measurements of a step.
#[derive(Clone, Debug, Default)]
pub(super) struct StepMeasurements {
    pub(super) step: CapacityStep,
    pub(super) failures: [u64; RequestOutcome::COUNT],
    /// Requests that were due but not sent.
    pub(super) unsent: f64,
    /// The CPU was overloaded for most of the step.
    pub(super) cpu_overloaded: bool,
    pub(super) nodes: Vec<LatencyTotals>,
    pub(super) ops: Vec<LatencyTotals>,
}

#[derive(Debug, Default)]
pub(super) struct NodeInfo {
    pub(super) name: String,
    pub(super) leads: bool,
}

/// The steps on both sides of the capacity.
struct StepsByCapacity<'a> {
    below: &'a [&'a StepMeasurements],
    above: &'a [&'a StepMeasurements],
}

/// Selects the totals of a step's nodes, or those of its operations.
type PartsOf = fn(&StepMeasurements) -> &[LatencyTotals];

/// What was late or failed in the steps above the capacity, and not in those below it.
pub(super) fn find_bottleneck(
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
