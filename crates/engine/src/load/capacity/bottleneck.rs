//! Identifies the bottleneck: what becomes slow or fails first above the capacity.

use fwit_quantities::sample::RequestOutcome;

use super::{Bottleneck, CapacityStep, to_rate_step_result};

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

/// What was late or failed in the steps above the capacity, and not in those below it.
pub(super) fn find_bottleneck(
    steps_below_capacity: &[&StepMeasurements],
    steps_above_capacity: &[&StepMeasurements],
    node_info: impl Fn(usize) -> (String, bool),
    ops: &[String],
) -> Option<Bottleneck> {
    let total = |value_of: fn(&StepMeasurements) -> f64| {
        steps_above_capacity.iter().map(|j| value_of(j)).sum::<f64>()
    };
    let late = total(|j| j.step.late * to_rate_step_result(j).requests);
    if steps_above_capacity.is_empty() || late <= 0.0 {
        return None;
    }
    let failed = total(|j| j.failures.iter().sum::<u64>() as f64);
    if 2.0 * failed > late {
        let sum = |o: &RequestOutcome| {
            steps_above_capacity.iter().map(|j| j.failures[o.index()]).sum::<u64>()
        };
        return RequestOutcome::ALL
            .into_iter()
            .filter(|o| o.is_error())
            .max_by_key(sum)
            .map(Bottleneck::Errors);
    }
    let median = |list: &[&StepMeasurements]| {
        let mut all: Vec<u64> = list.iter().map(|j| j.step.p50_us).collect();
        all.sort_unstable();
        all.get(all.len() / 2).copied().unwrap_or_default() as f64
    };
    // If the machine was as busy at lower rates, that is not what changed.
    let mostly_busy = |list: &[&StepMeasurements]| {
        2 * list.iter().filter(|j| j.cpu_overloaded).count() > list.len()
    };
    let busy = mostly_busy(steps_above_capacity) && !mostly_busy(steps_below_capacity);
    let as_fast = !steps_below_capacity.is_empty()
        && median(steps_above_capacity) < SLOWDOWN_FACTOR * median(steps_below_capacity);
    if busy || (2.0 * total(|j| j.unsent) > late && as_fast) {
        return Some(Bottleneck::Client);
    }
    // The growth of each part's latency.
    let sums = |list: &[&StepMeasurements],
                parts_of: fn(&StepMeasurements) -> &[LatencyTotals],
                i: usize| {
        list.iter().filter_map(|j| parts_of(j).get(i)).fold(LatencyTotals::default(), |a, b| {
            LatencyTotals {
                requests: a.requests + b.requests,
                latency_sum_us: a.latency_sum_us + b.latency_sum_us,
            }
        })
    };
    // An operation can only be the bottleneck if the mix has a second one. A node can be the
    // bottleneck even if it alone got requests, provided that the plan has several nodes.
    let dominant_part = |parts_of: fn(&StepMeasurements) -> &[LatencyTotals], min_parts: usize| {
        let parts =
            steps_above_capacity.iter().map(|j| parts_of(j).len()).max().unwrap_or_default();
        let grown: Vec<(usize, f64)> = (0..parts)
            .map(|i| {
                (
                    i,
                    sums(steps_above_capacity, parts_of, i),
                    sums(steps_below_capacity, parts_of, i),
                )
            })
            .filter(|(_, steps_above_capacity, _)| steps_above_capacity.requests > 0.0)
            .map(|(i, steps_above_capacity, steps_below_capacity)| {
                let before =
                    steps_below_capacity.latency_sum_us / steps_below_capacity.requests.max(1.0);
                (
                    i,
                    (steps_above_capacity.latency_sum_us / steps_above_capacity.requests - before)
                        .max(0.0)
                        * steps_above_capacity.requests,
                )
            })
            .collect();
        let all: f64 = grown.iter().map(|(_, growth)| growth).sum();
        let largest = grown.iter().max_by(|a, b| a.1.total_cmp(&b.1))?;
        (parts > 1 && grown.len() >= min_parts && largest.1 > DOMINANT_FRACTION * all)
            .then_some(largest.0)
    };
    if let Some(node) = dominant_part(|j| &j.nodes, 1) {
        let (node_info, leads) = node_info(node);
        return Some(Bottleneck::Node { name: node_info, leads });
    }
    let op = dominant_part(|j| &j.ops, 2).and_then(|op| ops.get(op));
    Some(op.map_or(Bottleneck::Cluster, |op| Bottleneck::Operation(op.clone())))
}
