//! Counts the requests that each node of a run has received.

use fwit_analysis::run::select::RunSelection;
use fwit_analysis::run::view::{NodeRecord, OperationKind, RunView, StatsRow};

use super::stickiness::nothing_redirects;

/// The requests whose first hop is this node. `None` if the run has no figures of it.
pub(crate) fn stats_row_for_node<'a>(run: &'a RunView, node: &NodeRecord) -> Option<&'a StatsRow> {
    run.by_node.iter().find(|row| row.node.as_ref() == Some(&node.name))
}

/// Like [`stats_row_for_node`], with an empty row in place of a missing one.
pub(crate) fn contacted_row(run: &RunView, node: &NodeRecord) -> StatsRow {
    stats_row_for_node(run, node).cloned().unwrap_or_default()
}

/// Older files count a redirected request only at its first hop.
pub(crate) fn knows_last_hops(run: &RunView) -> bool {
    run.by_node.iter().any(|row| row.last_hop_outcomes.is_some())
}

/// The successful requests of one node.
#[derive(Clone, Copy)]
pub(crate) struct NodeTraffic {
    /// Those that were sent to it first.
    pub contacted: f64,
    pub served: f64,
}

impl NodeTraffic {
    pub fn from_row(row: &StatsRow) -> NodeTraffic {
        NodeTraffic {
            contacted: row.successes() as f64,
            served: row.at_last_hop().successes() as f64,
        }
    }

    pub fn since(self, earlier: NodeTraffic) -> NodeTraffic {
        NodeTraffic {
            contacted: (self.contacted - earlier.contacted).max(0.0),
            served: (self.served - earlier.served).max(0.0),
        }
    }
}

/// In the order of the run's nodes. `None` if the file does not show where redirects went.
pub(crate) fn traffic_by_node(run: &RunView) -> Option<Vec<NodeTraffic>> {
    let rows = Vec::from_iter(run.file.nodes.iter().map(|node| contacted_row(run, node)));
    let has_redirects_to_leader = run.total.redirected > 0 && run.file.plan.has_leader();
    if !has_redirects_to_leader || knows_last_hops(run) {
        return Some(rows.iter().map(NodeTraffic::from_row).collect());
    }

    // Older files have only the number of redirects. All went to the leader if it never changed.
    let leader = stable_leader(run).filter(|_| run.total.errors() == 0)?;
    let mut traffic = Vec::from_iter(rows.iter().map(|row| NodeTraffic {
        contacted: row.successes() as f64,
        served: row.successes().saturating_sub(row.redirected) as f64,
    }));
    traffic[leader].served += run.total.redirected as f64;
    Some(traffic)
}

/// Whether followers accepted writes. Clients can't see what those pass on to the leader.
pub(crate) fn may_forward(run: &RunView) -> bool {
    nothing_redirects(run) && run.by_kind.iter().any(|(kind, _)| *kind == OperationKind::Write)
}

fn stable_leader(run: &RunView) -> Option<usize> {
    run.file
        .nodes
        .iter()
        .position(|node| node.leads == Some(true))
        .filter(|_| run.file.leadership.iter().all(|history| history.elections().is_empty()))
}

/// Files have the last hops of requests only for whole runs, by operation.
pub(crate) fn has_last_hops(selection: &RunSelection) -> bool {
    selection.seconds.is_none() && selection.nodes.is_empty()
}
