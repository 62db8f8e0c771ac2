//! Finds why the slowest group of clients is slow.

use fwit_analysis::run::latency_groups::view::LatencyGroup;
use fwit_analysis::run::view::{OperationKind, RunView};
use fwit_quantities::units::Micros;

use super::client_groups::mean_of_kind_us;
use super::place::{Place, is_on_leader};
use crate::run::browser_limit::find_browser_limit;

/// Why the slowest clients are slow.
pub(super) enum SlownessCause {
    RedirectToLeader,
    /// All their nodes are far away.
    Distance(RoundTrips),
    DistanceOfSomeNodes,
    /// None of their nodes is far away.
    SlowNodes(RoundTrips),
}

#[derive(Clone, Copy)]
pub(super) struct RoundTrips {
    /// The shortest among the nodes of the slowest clients.
    pub of_slow: Micros,
    /// The longest among the nodes of the fastest clients.
    pub of_fast: Micros,
}

/// One for each of the group's nodes. `None` if one is unknown.
fn round_trips_of(run: &RunView, group: &LatencyGroup) -> Option<Vec<Micros>> {
    let round_trip = |(name, _): &(String, u32)| {
        run.file.nodes.iter().find(|node| *name == node.name)?.round_trip_us().map(Micros)
    };
    group.nodes.iter().map(round_trip).collect()
}

fn is_often_redirected(run: &RunView, kind: OperationKind) -> bool {
    let mut operations = run.by_op.iter().zip(&run.ops);
    operations.any(|(row, (_, op_kind))| *op_kind == kind && row.is_often_redirected())
}

pub(super) fn find_slowness_cause(run: &RunView, kind: OperationKind) -> Option<SlownessCause> {
    let fast = run.latency_groups.groups.first()?;
    let slow = run.latency_groups.groups.last()?;
    // Nodes explain nothing unless the slow clients have their own.
    Place::find(run, slow)?;

    let of_slow_nodes = round_trips_of(run, slow)?;
    let round_trips = RoundTrips {
        of_slow: *of_slow_nodes.iter().min()?,
        of_fast: round_trips_of(run, fast)?.into_iter().max()?,
    };
    // A node is far away if its longer round trip explains more than half of the gap.
    let gap_us = mean_of_kind_us(slow, kind)? - mean_of_kind_us(fast, kind)?;
    let is_far = |rtt: &Micros| 2.0 * rtt.since(round_trips.of_fast).0 as f64 > gap_us;
    let are_all_far = of_slow_nodes.iter().all(is_far);
    let is_redirected = !is_on_leader(slow) && is_often_redirected(run, kind);

    // Only distance can't come from a browser that is the limit.
    if find_browser_limit(run).is_some() && (is_redirected || !are_all_far) {
        None
    } else if is_redirected && is_on_leader(fast) {
        Some(SlownessCause::RedirectToLeader)
    } else if are_all_far {
        Some(SlownessCause::Distance(round_trips))
    } else if of_slow_nodes.iter().any(is_far) {
        Some(SlownessCause::DistanceOfSomeNodes)
    } else if is_redirected {
        None
    } else {
        Some(SlownessCause::SlowNodes(round_trips))
    }
}
