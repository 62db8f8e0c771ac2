//! Chooses the node for each of a client's reads, or for each of its writes.

use fwit_plan::plan::{Plan, Target};
use fwit_quantities::units::Micros;

use super::ClusterView;

/// Nodes within this of the lowest round-trip time are the nearest: MongoDB's `localThresholdMS`.
const LATENCY_WINDOW: Micros = Micros(15_000);

#[derive(Debug)]
pub(super) struct NodeChoice {
    pub target: Target,
    /// The target's own nodes, or else all of the plan.
    nodes: Vec<u16>,
    /// Kept to reuse its buffer.
    available: Vec<u16>,
    /// Counts the client's requests, to take the nodes in turn. Clients begin at different ones.
    turn: usize,
}

impl NodeChoice {
    /// `None` if the client keeps one node for this target.
    pub fn new(plan: &Plan, target: &Target, client: u32) -> Option<NodeChoice> {
        (!target.is_leader() && !plan.routing.stays_home()).then(|| NodeChoice {
            target: target.clone(),
            nodes: target.node_indexes(&plan.cluster.nodes),
            available: Vec::new(),
            turn: client as usize,
        })
    }

    /// For a target that all clients share. If none of its nodes is available, all are.
    pub fn choose_listed(
        &mut self,
        is_write: bool,
        cluster: ClusterView<'_>,
        now: Micros,
    ) -> Option<u16> {
        let is_available = |node: &&u16| cluster.node_health.is_available(**node, now);
        self.available.clear();
        self.available.extend(self.nodes.iter().filter(is_available));
        let nodes = if self.available.is_empty() { &self.nodes } else { &self.available };
        if self.target == Target::LeastBusy {
            return cluster.node_loads.choose_less_busy(nodes, now);
        }
        Some(nodes[cluster.node_loads.next_turn(is_write).checked_rem(nodes.len())?])
    }

    /// For a target that prefers some nodes, and takes the others if those don't respond.
    pub fn choose_preferred(
        &mut self,
        home: u16,
        leader: Option<u16>,
        mut nodes: Vec<(u16, Micros)>,
    ) -> Option<u16> {
        let lowest_rtt = nodes.iter().map(|(_, rtt)| *rtt).min().unwrap_or_default();
        let is_preferred = |&(node, rtt): &(u16, Micros)| match self.target {
            Target::Followers => Some(node) != leader,
            Target::Nearest => rtt <= lowest_rtt + LATENCY_WINDOW,
            _ => node == home,
        };
        if nodes.iter().any(is_preferred) {
            nodes.retain(is_preferred);
        }
        let index = self.turn.checked_rem(nodes.len());
        self.turn = self.turn.wrapping_add(1);
        Some(nodes[index?].0)
    }
}
