//! How many addresses each node needs, so that no client waits for a connection.

use fwit_plan::plan::Plan;
use fwit_plan::protocol::OperationKind;

use super::{CONNECTIONS_PER_ORIGIN, MAX_BROWSER_CONNECTIONS};

/// How many clients can send to one node at the same time. With leader-sticky clients, all of them
/// use the leader. So do writes, which are redirected there. Otherwise, a node has the clients
/// whose home it is. Homes are chosen at random, so this is 1.5 times the average.
pub fn max_clients_per_node(plan: &Plan) -> u32 {
    let all = plan.load.clients;
    let operations = plan.cluster.protocol.operations();
    let weighted = (0..operations.len()).filter(|op| plan.has_weight(*op));
    let mut sent = weighted.chain(plan.steps_in_mix().map(|step| step.op));
    let writes = sent.any(|op| operations[op].kind != OperationKind::Read);
    if !plan.disable_leader_stickiness || writes {
        return all;
    }
    let nodes = plan.cluster.nodes.len().max(1) as u64;
    let share = (3 * u64::from(all)).div_ceil(2 * nodes);
    u32::try_from(share).unwrap_or(all).min(all)
}

/// How many addresses each node needs, including its own, so that no client waits for a connection.
/// Fewer if the addresses of all nodes would exceed the browser's limit.
pub fn addresses_needed_per_node(plan: &Plan) -> usize {
    let nodes = plan.cluster.nodes.len().max(1) as u32;
    let max_addresses = (MAX_BROWSER_CONNECTIONS / CONNECTIONS_PER_ORIGIN / nodes).max(1);
    max_clients_per_node(plan).div_ceil(CONNECTIONS_PER_ORIGIN).clamp(1, max_addresses) as usize
}
