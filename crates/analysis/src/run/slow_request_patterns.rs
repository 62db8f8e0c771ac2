//! Finds what the slowest requests of a run have in common, if it is unlikely to be chance.

use std::collections::BTreeMap;

use fwit_quantities::sample::Measure;
use fwit_run_file::format::RunFile;
use fwit_run_file::leadership::LeadershipHistory;
use fwit_run_file::slowest::SlowRequest;
use fwit_run_file::timeline::TimelineEventKind;

/// Number of requests to examine, over all operations.
const MAX_EXAMINED_REQUESTS: usize = 20;
/// Only requests that took longer than this multiple of the mean are examined.
const MIN_SLOWDOWN_FACTOR: f64 = 1.5;
/// With fewer requests, nothing is reported.
const MIN_SLOW_REQUESTS: usize = 8;
/// A property is common if at least this share of the requests have it.
const MIN_COMMON_SHARE: f64 = 0.7;
/// A property is reported only if its probability by chance is below this value. Six properties are
/// examined.
const SIGNIFICANCE_LEVEL: f64 = 0.001 / 6.0;
/// A request that begins up to this long after an event may still be slow because of it, µs.
const EVENT_AFTERMATH_US: u64 = 300_000;

/// One sentence per common property; empty if there is none.
pub(super) fn describe_slow_request_patterns(file: &RunFile) -> Vec<String> {
    let mut slow: Vec<&SlowRequest> = file.slowest.iter().collect();
    slow.sort_by_key(|request| std::cmp::Reverse(request.took_us));
    slow.truncate(MAX_EXAMINED_REQUESTS);
    // If all requests take equally long, only the order of the list would decide which ones are
    // “slow”.
    let usual = file.latency.iter().filter(|l| l.measure == Measure::Cluster);
    let (sum, count) = usual.fold((0.0, 0.0), |(sum, count), l| {
        (sum + l.mean_us * l.count as f64, count + l.count as f64)
    });
    slow.retain(|request| request.took_us as f64 * count > MIN_SLOWDOWN_FACTOR * sum);
    if slow.len() < MIN_SLOW_REQUESTS {
        return Vec::new();
    }
    let shares = RequestsByOperationAndNode::from_run(file);
    let mean = |share: &dyn Fn(&SlowRequest) -> f64| {
        slow.iter().map(|request| share(request)).sum::<f64>() / slow.len() as f64
    };
    let common = |value: &dyn Fn(&SlowRequest) -> String, chance: &dyn Fn(&str) -> f64| {
        let mut counts: BTreeMap<String, usize> = BTreeMap::new();
        slow.iter().for_each(|request| *counts.entry(value(request)).or_default() += 1);
        let (value, count) = counts.into_iter().max_by_key(|(_, count)| *count)?;
        let named = !value.is_empty() && is_significant_majority(count, slow.len(), chance(&value));
        named.then_some((value, count))
    };
    let op = common(&|r| r.op.clone(), &|op| shares.operation_share(op));
    let node = common(&|r| r.node.clone(), &|node| mean(&|r| shares.node_share(&r.op, node)));
    let clients = f64::from(file.concurrency.clients.max(1));
    let client = |r: &SlowRequest| r.client.map(|c| c.to_string()).unwrap_or_default();
    let client = common(&client, &|_| 1.0 / clients);
    let keys = f64::from(file.plan.keys.space.max(1));
    let key = common(&|r| r.key.clone(), &|_| 1.0 / keys);

    let all = slow.len();
    let format_count = |count: usize| {
        if count == all {
            format!("All {all} slowest requests")
        } else {
            format!("{count} of the {all} slowest requests")
        }
    };
    let mut found = Vec::new();
    if let Some(description) = describe_fault_or_election_overlap(file, &slow, &format_count) {
        found.push(description);
    }
    match (op, node) {
        (Some((op, _)), Some((node, _)))
            if let both = slow.iter().filter(|r| r.op == op && r.node == node).count()
                && both as f64 >= MIN_COMMON_SHARE * all as f64 =>
        {
            found.push(format!("{} are “{op}” to {node}.", format_count(both)));
        }
        (_, Some((node, count))) => found.push(format!("{} went to {node}.", format_count(count))),
        (Some((op, count)), None) => found.push(format!("{} are “{op}”.", format_count(count))),
        (None, None) => {}
    }
    if let Some((client, count)) = client {
        found.push(format!("{} are of client {client}.", format_count(count)));
    }
    if let Some((key, count)) = key {
        found.push(format!("{} are about the key {key}.", format_count(count)));
    }
    found
}

/// A sentence if most of the slow requests were in flight during a leader change or a fault, or
/// began just after it.
fn describe_fault_or_election_overlap(
    file: &RunFile,
    slow: &[&SlowRequest],
    format_count: &dyn Fn(usize) -> String,
) -> Option<String> {
    let length_us = 1e6 * (file.window.warmup_s + file.window.measured_s);
    let took = slow.iter().map(|r| r.took_us).sum::<u64>() / slow.len() as u64;
    let near = |events: &[[f64; 2]], event_label: &str| {
        let events = events.iter().map(|event| event.map(|s| (1e6 * s) as u64));
        let events: Vec<[u64; 2]> = events.collect();
        let is_near = |r: &&&SlowRequest| {
            let (from, until) =
                (r.at_us.saturating_sub(EVENT_AFTERMATH_US), r.at_us.saturating_add(r.took_us));
            events.iter().any(|[begin, end]| from <= *end && *begin <= until)
        };
        let count = slow.iter().filter(is_near).count();
        let length = |[begin, end]: &[u64; 2]| {
            (end.saturating_sub(*begin) + took + EVENT_AFTERMATH_US) as f64
        };
        let chance = events.iter().map(length).sum::<f64>() / length_us.max(1.0);
        is_significant_majority(count, slow.len(), chance.min(1.0)).then(|| {
            format!(
                "{} were in flight at {event_label}, or began within 300 ms after it.",
                format_count(count)
            )
        })
    };
    let changes = file.leadership.iter().flat_map(LeadershipHistory::elections);
    let changes: Vec<[f64; 2]> = changes.map(|e| [e.at_s, e.at_s + e.no_leader_s]).collect();
    let faults = file.timeline.iter().filter(|event| event.kind == TimelineEventKind::Fault);
    let faults: Vec<[f64; 2]> = faults.map(|event| [event.at_s, event.until_s]).collect();
    near(&changes, "a leader change").or_else(|| near(&faults, "a fault"))
}

/// Whether `count` of `all` is a large share, and unlikely to be chance if each has the probability
/// `chance`.
fn is_significant_majority(count: usize, all: usize, chance: f64) -> bool {
    if (count as f64) < MIN_COMMON_SHARE * all as f64 || chance >= 1.0 {
        return false;
    }
    // The upper tail of the binomial distribution, term by term.
    let term = |k: usize| {
        let combinations = (0..k).map(|i| (all - i) as f64 / (i + 1) as f64).product::<f64>();
        combinations * chance.powi(k as i32) * (1.0 - chance).powi((all - k) as i32)
    };
    (count..=all).map(term).sum::<f64>() < SIGNIFICANCE_LEVEL
}

/// The number of requests by operation and node.
struct RequestsByOperationAndNode(BTreeMap<String, BTreeMap<String, u64>>);

impl RequestsByOperationAndNode {
    fn from_run(file: &RunFile) -> RequestsByOperationAndNode {
        let mut all: BTreeMap<String, BTreeMap<String, u64>> = BTreeMap::new();
        for entry in &file.counts {
            let slot = all.entry(entry.op.clone()).or_default().entry(entry.node.clone());
            let sum = slot.or_default();
            *sum = sum.saturating_add(entry.counts.issued);
        }
        RequestsByOperationAndNode(all)
    }

    fn operation_share(&self, op: &str) -> f64 {
        let sum = |nodes: &BTreeMap<String, u64>| nodes.values().map(|n| *n as f64).sum::<f64>();
        let all: f64 = self.0.values().map(sum).sum();
        self.0.get(op).map_or(0.0, sum) / all.max(1.0)
    }

    /// The share of an operation's requests that went to a node.
    fn node_share(&self, op: &str, node: &str) -> f64 {
        let Some(nodes) = self.0.get(op) else { return 0.0 };
        let all: f64 = nodes.values().map(|n| *n as f64).sum();
        nodes.get(node).map_or(0.0, |n| *n as f64) / all.max(1.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn common_property_must_be_a_majority_and_unlikely_by_chance() {
        // A third of all requests go to each of three nodes.
        assert!(is_significant_majority(17, 20, 1.0 / 3.0));
        assert!(!is_significant_majority(13, 20, 1.0 / 3.0), "less than most");
        assert!(!is_significant_majority(20, 20, 0.8) && !is_significant_majority(20, 20, 1.0));
        assert!(!is_significant_majority(6, 8, 0.4), "of few it may be chance");
    }
}
