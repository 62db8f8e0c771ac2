//! Finds nodes that are much slower or farther away than the others.

use fwit_analysis::run::view::{NodeRecord, Percentile, RunView, StatsRow};

use super::node_traffic::stats_row_for_node;

/// A node counts as slow or distant if its time is at least this multiple of the best node's, and
/// also exceeds it by [`SLOW_NODE_MIN_EXCESS_US`].
const SLOW_NODE_MIN_RATIO: u64 = 5;
const SLOW_NODE_MIN_EXCESS_US: u64 = 10_000;
/// A node needs this many successful requests to be reported as slow.
const SLOW_NODE_MIN_SUCCESSES: u64 = 20;

/// How many times longer a time is than the shortest of all, if that is worth a warning.
fn notable_slowdown_factor(us: u64, all: impl Iterator<Item = u64>) -> Option<u64> {
    let min_us = all.min()?.max(1);
    (us / min_us >= SLOW_NODE_MIN_RATIO && us - min_us >= SLOW_NODE_MIN_EXCESS_US)
        .then(|| us / min_us)
}

/// How many times a node's time is that of the best node.
pub(super) enum Slowness {
    RoundTrip(u64),
    Latency(u64),
}

/// The figures of a node, if they can be compared with those of other nodes.
fn comparable_row<'a>(run: &'a RunView, node: &NodeRecord) -> Option<&'a StatsRow> {
    // Other tools also log samples without an address, such as scripts. These are not a node.
    if run.file.source.is_some() && node.url.is_empty() {
        return None;
    }
    stats_row_for_node(run, node).filter(|row| row.successes() >= SLOW_NODE_MIN_SUCCESSES)
}

pub(super) fn find_slowness(run: &RunView, node: &NodeRecord) -> Option<Slowness> {
    let row = comparable_row(run, node)?;
    let rtts = run.file.nodes.iter().filter_map(NodeRecord::round_trip_us);
    if let Some(times) = node.round_trip_us().and_then(|us| notable_slowdown_factor(us, rtts)) {
        return Some(Slowness::RoundTrip(times));
    }
    // Requests to a leader, and redirected ones, are slower for other reasons.
    if node.leads == Some(true) || row.redirected > 0 {
        return None;
    }
    let rows = run.file.nodes.iter().filter_map(|other| comparable_row(run, other));
    notable_slowdown_factor(median_us(row), rows.map(median_us)).map(Slowness::Latency)
}

pub(super) fn median_us(row: &StatsRow) -> u64 {
    row.cluster.at_us[Percentile::P50]
}
