//! Finds the nodes that a fault applies to.

use fwit_plan::plan::chaos::FaultTarget;
use fwit_quantities::units::Micros;
use fwit_stats::random::RandomStream;

use super::{FAULT_REQUEST_TIMEOUT, FaultController};
use crate::environment::{Clock, Transport, with_timeout};

/// How long a fault waits for a leader during an election, and the poll interval.
const LEADER_WAIT_TIMEOUT: Micros = Micros(5_000_000);
const LEADER_POLL_INTERVAL: Micros = Micros(50_000);

impl<T: Transport, C: Clock> FaultController<'_, T, C> {
    /// The node that a fault applies to. If that depends on the leader, waits for one.
    pub(super) async fn wait_for_fault_target(
        &self,
        target_node: FaultTarget,
        random: &mut RandomStream,
    ) -> Option<u16> {
        let deadline = self.run.clock.now() + LEADER_WAIT_TIMEOUT;
        // No faults are injected after the load.
        while !self.run.routing.permits.is_closed_to_new_requests() {
            let node = self.resolve_fault_target(target_node, random);
            if node.is_some() || self.run.clock.now() >= deadline {
                return node;
            }
            self.run.clock.sleep_until(self.run.clock.now() + LEADER_POLL_INTERVAL).await;
        }
        None
    }

    /// The node that a fault applies to now. `None` if that depends on the leader, and no leader is
    /// known.
    fn resolve_fault_target(
        &self,
        target_node: FaultTarget,
        random: &mut RandomStream,
    ) -> Option<u16> {
        let nodes = self.run.plan.cluster.nodes.len() as u16;
        let leader = || {
            self.run
                .recording
                .leadership
                .borrow()
                .current_leader()
                .or_else(|| self.run.routing.leader_cache.cached_leader())
        };
        match target_node {
            FaultTarget::Node(node) => Some(node),
            FaultTarget::Rolling(_) => None,
            FaultTarget::Any => (nodes > 0).then(|| random.uniform_below(u32::from(nodes)) as u16),
            FaultTarget::Leader => leader(),
            FaultTarget::Follower => {
                let leader = leader()?;
                let followers: Vec<u16> = (0..nodes).filter(|node| *node != leader).collect();
                let index = random.uniform_below(followers.len().max(1) as u32) as usize;
                followers.get(index).copied()
            }
        }
    }

    /// The id of any other node.
    pub(super) async fn fetch_other_node_id(&self, node: u16) -> Option<String> {
        let others = (0..self.run.plan.cluster.nodes.len() as u16).filter(|other| *other != node);
        for other in others {
            let status = with_timeout(
                &self.run.clock,
                FAULT_REQUEST_TIMEOUT,
                self.run.fetch_node_status(other),
            )
            .await
            .flatten();
            if let Some(id) = status.and_then(|status| status.id) {
                return Some(id);
            }
        }
        None
    }
}
