//! The node at which a client begins.

use fwit_plan::plan::Plan;
use fwit_stats::random::RandomStream;

/// The plan's seed determines it.
pub(crate) fn home_node(plan: &Plan, client: u32) -> u16 {
    let nodes = plan.cluster.nodes.len() as u32;
    RandomStream::new(plan.seed, "home", client.into()).uniform_below(nodes.max(1)) as u16
}
