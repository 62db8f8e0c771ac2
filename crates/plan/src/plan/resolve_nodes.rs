//! Finds the nodes that a plan's clients use, in a real or a simulated cluster.

use super::file::PlanFile;
use super::nodes::validate_nodes;
use super::problem::ProblemCollector;
use super::{NodeConfig, SimCluster};
use crate::protocol::{SIMULATED_PROTOCOL, built_in_protocol};

/// The nodes that clients use, and the simulated cluster, if the plan is for one.
pub(super) fn resolve_nodes(
    file: &PlanFile,
    problems: &mut ProblemCollector,
) -> (Vec<NodeConfig>, Option<SimCluster>) {
    if file.cluster.protocol == SIMULATED_PROTOCOL {
        return resolve_simulated_cluster(file, problems);
    }
    let nodes = validate_nodes(&file.cluster.nodes, problems);
    if file.cluster.sim.is_some() {
        problems.add(
            "cluster.sim",
            "belongs to a simulated cluster: set \"protocol\": \"sim\", or leave it out",
        );
    }
    (nodes, None)
}

/// A simulated cluster, and those of its nodes that clients may use: all, if the plan lists none.
fn resolve_simulated_cluster(
    file: &PlanFile,
    problems: &mut ProblemCollector,
) -> (Vec<NodeConfig>, Option<SimCluster>) {
    let protocol = built_in_protocol(SIMULATED_PROTOCOL);
    let operations: Vec<&str> =
        protocol.iter().flat_map(|d| d.operations()).map(|o| o.name.as_str()).collect();
    let sim = super::sim::validate_sim_cluster(file.cluster.sim.as_ref(), &operations, problems);
    let all = sim.as_ref().map(SimCluster::to_plan_nodes).unwrap_or_default();
    if file.cluster.nodes.is_empty() {
        return (all, sim);
    }
    let mut selected = validate_nodes(&file.cluster.nodes, problems);
    for (i, node) in selected.iter_mut().enumerate() {
        match all.iter().find(|n| n.url == node.url) {
            Some(known) if node.extra_addresses.is_empty() => node.name.clone_from(&known.name),
            Some(_) => problems.add(
                &format!("cluster.nodes.{i}.lanes"),
                "a simulated node has no extra addresses: its clients share no browser",
            ),
            None => problems.add(
                &format!("cluster.nodes.{i}.url"),
                "is not a node of the simulated cluster: leave the list empty, and all of its \
                 nodes are used",
            ),
        }
    }
    (selected, sim)
}
