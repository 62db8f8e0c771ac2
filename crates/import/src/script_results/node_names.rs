//! The names of a plan's nodes in a draft. They are named by their position there, since their own
//! names may contain anything.

use std::collections::BTreeMap;

use fwit_plan::plan::{NodeConfig, Plan};
use fwit_run_file::format::RunFile;

pub(super) fn positional_name(index: usize) -> String {
    format!("node {index}")
}

/// Gives nodes the names and addresses that they have in the plan.
pub(super) fn restore_node_names(run: &mut RunFile, plan: &Plan) {
    let nodes = plan.cluster.nodes.iter().enumerate();
    let planned: BTreeMap<String, &NodeConfig> =
        nodes.map(|(index, node)| (positional_name(index), node)).collect();
    let restore = |name: &mut String| {
        if let Some(node) = planned.get(name) {
            name.clone_from(&node.name);
        }
    };
    for node in &mut run.nodes {
        if let Some(config) = planned.get(&node.name) {
            node.name.clone_from(&config.name);
            node.url = config.url.to_string();
        }
    }
    run.counts.iter_mut().for_each(|counts| restore(&mut counts.node));
    run.latency.iter_mut().for_each(|latency| restore(&mut latency.node));
    run.errors.iter_mut().for_each(|error| restore(&mut error.node));
    run.slowest.iter_mut().for_each(|request| restore(&mut request.node));
    run.clients.iter_mut().for_each(|client| restore(&mut client.home));
}
