//! Diagnoses the condition of one node of a run.

use fwit_analysis::judgement::single_run::is_unresponsive;
use fwit_analysis::run::view::{NodeRecord, RunView, StatsRow};
use fwit_quantities::units::Micros;

use super::node_traffic::{contacted_row, stats_row_for_node};
use super::slow_nodes::find_slowness;

/// A node with a larger share of errors counts as failing.
const FAILING_NODE_ERROR_SHARE: f64 = 0.5;

/// What the status requests to a node have shown.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Reachability {
    RoundTrip(Micros),
    /// The run is starting, so the node may still respond.
    Pending,
    Unresponsive,
    /// The file has no round-trip time, although nothing indicates a problem.
    Unknown,
}

pub(super) struct NodeCondition<'a> {
    pub node: &'a NodeRecord,
    /// The requests whose first hop is the node.
    pub contacted: StatsRow,
    /// The requests whose last hop is the node.
    pub served: StatsRow,
    /// The share of `served` among the run's requests, 0 to 1.
    pub share: f64,
    pub reachability: Reachability,
    pub is_leader: bool,
    /// Never true for the leader.
    pub is_slow: bool,
    /// Whether it is idle only because all clients use the leader.
    pub is_bypassed: bool,
}

impl<'a> NodeCondition<'a> {
    /// While the run `is_starting`, a node that has not responded yet is not unresponsive.
    pub fn find(run: &RunView, node: &'a NodeRecord, is_starting: bool) -> NodeCondition<'a> {
        let contacted = contacted_row(run, node);
        let served = contacted.at_last_hop();
        let is_leader = node.leads == Some(true);
        let is_slow = !is_leader && find_slowness(run, node).is_some();
        let may_still_respond = is_starting && served.errors() == 0 && !run.is_simulated();
        let reachability = match node.round_trip_us() {
            Some(us) => Reachability::RoundTrip(Micros(us)),
            None if may_still_respond => Reachability::Pending,
            None if is_unresponsive(run, node) => Reachability::Unresponsive,
            None => Reachability::Unknown,
        };
        let seems_healthy = match reachability {
            Reachability::RoundTrip(_) => !is_slow,
            Reachability::Unknown => true,
            Reachability::Pending | Reachability::Unresponsive => false,
        };
        NodeCondition {
            node,
            share: served.issued as f64 / run.total.issued.max(1) as f64,
            is_bypassed: served.issued == 0 && seems_healthy && do_all_clients_use_leader(run),
            contacted,
            served,
            reachability,
            is_leader,
            is_slow,
        }
    }

    pub fn is_failing(&self) -> bool {
        self.reachability == Reachability::Unresponsive
            || self.served.error_share() > FAILING_NODE_ERROR_SHARE
    }
}

fn do_all_clients_use_leader(run: &RunView) -> bool {
    let has_all_requests = |node: &NodeRecord| {
        stats_row_for_node(run, node).is_some_and(|row| row.issued == run.total.issued)
    };
    run.total.issued > 0
        && run.is_sticky()
        && run.file.nodes.iter().any(|node| node.leads == Some(true) && has_all_requests(node))
}
