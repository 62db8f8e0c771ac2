//! Finds what is late or fails first above the capacity.

use fwit_quantities::sample::Outcome;

use super::{CapacityStep, GaveWay, step};

/// If requests are not sent in time, but the median latency grows by less than this factor, the
/// client is the bottleneck.
const SLOWER: f64 = 2.0;
/// A node or operation is named if it causes more than this share of the additional latency.
const MOST: f64 = 0.8;

/// The requests of a step at one node, or of one operation.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Part {
    pub(super) requests: f64,
    /// Sum of latencies, µs.
    pub(super) took: f64,
}

/// The measurements of a step.
#[derive(Clone, Debug, Default)]
pub(super) struct Judged {
    pub(super) step: CapacityStep,
    pub(super) failures: [u64; Outcome::COUNT],
    /// Requests that were due but not sent.
    pub(super) unsent: f64,
    /// The CPU was overloaded for most of the step.
    pub(super) busy: bool,
    pub(super) nodes: Vec<Part>,
    pub(super) ops: Vec<Part>,
}

/// What was late or failed in the steps above the capacity, and not in those below it.
pub(super) fn gave_way(
    below: &[&Judged],
    above: &[&Judged],
    name: impl Fn(usize) -> (String, bool),
    ops: &[String],
) -> Option<GaveWay> {
    let total = |value_of: fn(&Judged) -> f64| above.iter().map(|j| value_of(j)).sum::<f64>();
    let late = total(|j| j.step.late * step(j).requests);
    if above.is_empty() || late <= 0.0 {
        return None;
    }
    let failed = total(|j| j.failures.iter().sum::<u64>() as f64);
    if 2.0 * failed > late {
        let sum = |o: &Outcome| above.iter().map(|j| j.failures[o.index()]).sum::<u64>();
        return Outcome::ALL
            .into_iter()
            .filter(|o| o.is_error())
            .max_by_key(sum)
            .map(GaveWay::Errors);
    }
    let median = |list: &[&Judged]| {
        let mut all: Vec<u64> = list.iter().map(|j| j.step.p50_us).collect();
        all.sort_unstable();
        all.get(all.len() / 2).copied().unwrap_or_default() as f64
    };
    // If the machine was as busy at lower rates, that is not what changed.
    let mostly_busy = |list: &[&Judged]| 2 * list.iter().filter(|j| j.busy).count() > list.len();
    let busy = mostly_busy(above) && !mostly_busy(below);
    let as_fast = !below.is_empty() && median(above) < SLOWER * median(below);
    if busy || (2.0 * total(|j| j.unsent) > late && as_fast) {
        return Some(GaveWay::Client);
    }
    // The growth of each part's latency.
    let sums = |list: &[&Judged], parts_of: fn(&Judged) -> &[Part], i: usize| {
        list.iter().filter_map(|j| parts_of(j).get(i)).fold(Part::default(), |a, b| Part {
            requests: a.requests + b.requests,
            took: a.took + b.took,
        })
    };
    // A result for an operation needs a second one in the mix. A node can be the only one with
    // requests, if the plan has several.
    let alone = |parts_of: fn(&Judged) -> &[Part], least: usize| {
        let parts = above.iter().map(|j| parts_of(j).len()).max().unwrap_or_default();
        let grown: Vec<(usize, f64)> = (0..parts)
            .map(|i| (i, sums(above, parts_of, i), sums(below, parts_of, i)))
            .filter(|(_, above, _)| above.requests > 0.0)
            .map(|(i, above, below)| {
                let before = below.took / below.requests.max(1.0);
                (i, (above.took / above.requests - before).max(0.0) * above.requests)
            })
            .collect();
        let all: f64 = grown.iter().map(|(_, growth)| growth).sum();
        let most = grown.iter().max_by(|a, b| a.1.total_cmp(&b.1))?;
        (parts > 1 && grown.len() >= least && most.1 > MOST * all).then_some(most.0)
    };
    if let Some(node) = alone(|j| &j.nodes, 1) {
        let (name, leads) = name(node);
        return Some(GaveWay::Node { name, leads });
    }
    let op = alone(|j| &j.ops, 2).and_then(|op| ops.get(op));
    Some(op.map_or(GaveWay::Cluster, |op| GaveWay::Operation(op.clone())))
}
