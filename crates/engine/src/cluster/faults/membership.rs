//! Checks whether nodes are members of the cluster again. A restarted node may report its status
//! without having rejoined.

use futures_util::future::join_all;
use fwit_plan::protocol::{KeySelection, NodeStatus, OperationKind};
use fwit_quantities::sample::RequestOutcome;
use fwit_quantities::units::Micros;

use super::FaultController;
use crate::cluster::fault_state::proves_membership;
use crate::cluster::node_probe::NodeProbe;
use crate::environment::{Clock, Transport, with_timeout};
use crate::request::unmeasured::RetryPolicy;
use crate::workload::tracking::WriteTracker;

const STATUS_TIMEOUT: Micros = Micros(2_000_000);

impl<T: Transport, C: Clock> FaultController<'_, T, C> {
    /// The names of the nodes whose membership neither their status nor an operation shows.
    pub(super) async fn find_unjoined_nodes(&self) -> Vec<String> {
        let run = self.run;
        let nodes = 0..self.run.plan.cluster.nodes.len() as u16;
        let fetch_status = async |node| match run.protocol.supports_leader_discovery() {
            true => {
                with_timeout(
                    &run.clock,
                    STATUS_TIMEOUT,
                    NodeProbe::new(run).fetch_node_status(node),
                )
                .await?
            }
            false => None,
        };
        let statuses = join_all(nodes.clone().map(fetch_status)).await;
        let statuses: Vec<NodeStatus> =
            statuses.into_iter().map(Option::unwrap_or_default).collect();
        let mut unjoined = Vec::new();
        for (node, status) in nodes.zip(&statuses) {
            if !self.is_member(node, status, &statuses).await {
                unjoined.push(run.routing.node_name(node));
            }
        }
        unjoined
    }

    async fn is_member(&self, node: u16, status: &NodeStatus, all: &[NodeStatus]) -> bool {
        if agrees_on_leader(status, all) {
            return true;
        }
        if has_other_leader(status, all) {
            return false;
        }
        self.has_served_load(node) || self.completes_operation(node).await
    }

    fn has_served_load(&self, node: u16) -> bool {
        let seen = self.run.faults.rolling_observations();
        seen.is_some_and(|seen| seen.nodes[usize::from(node)].has_served)
    }

    /// Sends an operation to a node, which may have no clients. A write must be one of the mix.
    async fn completes_operation(&self, node: u16) -> bool {
        let run = self.run;
        let operations = self.run.protocol.operations();
        let candidates = operations.iter().enumerate().filter(|(op, operation)| {
            let is_read = operation.kind == OperationKind::Read;
            let needs_no_item = matches!(
                operation.key,
                KeySelection::Any(_) | KeySelection::Fresh(_) | KeySelection::Counter
            ) || is_read && operation.named_pool().is_none();
            needs_no_item
                && (run.plan.has_weight(*op) || is_read && operation.linearizable)
                && proves_membership(&run.protocol, operation, RequestOutcome::Ok)
        });
        let Some((op, operation)) =
            candidates.min_by_key(|(_, operation)| operation.kind != OperationKind::Read)
        else {
            return false;
        };
        let chosen = run.generate_unmeasured(op);
        let request = run.build_unmeasured(operation, &chosen.as_operation_args(), None);
        let (exchange, _) = WriteTracker::new(run)
            .send_unmeasured_operation(&chosen, &request, node, RetryPolicy::SameNode)
            .await;
        // A node that redirects knows the leader. One that only rejects the request may not.
        (exchange.node == node || exchange.was_redirected)
            && proves_membership(&run.protocol, operation, exchange.outcome)
    }
}

/// Whether a node names the leader that most nodes name. In a protocol without such names, it must
/// be the only leader, or follow that one.
fn agrees_on_leader(status: &NodeStatus, all: &[NodeStatus]) -> bool {
    let leaders = all.iter().filter(|other| other.is_leader == Some(true)).count();
    match named_leader(status) {
        Some(name) => {
            2 * all.iter().filter(|other| named_leader(other) == Some(name)).count() > all.len()
        }
        None => leaders == 1 && (status.is_following || status.is_leader == Some(true)),
    }
}

/// Whether a node that disagrees with the others belongs to another cluster. Its writes then prove
/// nothing.
fn has_other_leader(status: &NodeStatus, all: &[NodeStatus]) -> bool {
    let leads = |status: &NodeStatus| status.is_leader == Some(true);
    let has_majority_leader =
        all.iter().any(|other| named_leader(other).is_some() && agrees_on_leader(other, all));
    let is_one_of_several_leaders =
        leads(status) && all.iter().filter(|other| leads(other)).count() > 1;
    (named_leader(status).is_some() && has_majority_leader) || is_one_of_several_leaders
}

/// Raft libraries use the ID 0 for “no leader”.
fn named_leader(status: &NodeStatus) -> Option<&String> {
    let names = [&status.leader_id, &status.leader_host, &status.leader_url];
    names.into_iter().flatten().find(|name| *name != "0")
}
