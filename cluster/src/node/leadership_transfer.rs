//! Hands the leadership to another node.

use std::sync::atomic::Ordering;
use std::time::Duration;

use super::ClusterNode;
use crate::raft::NodeId;
use crate::raft::network::ELECT_PATH;

/// Added to the lease, so that it has ended at every follower.
const LEASE_MARGIN_MS: u64 = 20;
/// After this, the next follower is asked.
const ELECT_REQUEST_TIMEOUT: Duration = Duration::from_millis(500);

impl ClusterNode {
    /// Transfers the leadership. Returns when another node leads.
    ///
    /// openraft 0.9 has no leadership transfer (Ongaro's thesis, 3.10). So this node refuses new
    /// writes, and waits until all earlier ones are applied. Then it sends no entries until its
    /// lease at the followers is over, and asks the most up-to-date follower to start an election.
    pub async fn transfer_leadership(&self) {
        let _undo = LeadershipTransferGuard::begin(self);
        let mut metrics = self.raft.metrics();
        // An error means that the node is stopping.
        let _ = metrics.wait_for(|m| m.last_applied.map(|id| id.index) == m.last_log_index).await;

        self.peers.replication_gate.set_closed(true);
        let lease_ms = self.raft.config().election_timeout_max;
        tokio::time::sleep(Duration::from_millis(lease_ms + LEASE_MARGIN_MS)).await;

        let election_timeout = Duration::from_millis(self.raft.config().election_timeout_min);
        let mut leader = self.leader.clone();
        loop {
            self.request_election().await;
            let other_leads = leader.wait_for(|view| view.leader.is_some_and(|id| id != self.id));
            if tokio::time::timeout(election_timeout, other_leads).await.is_ok() {
                return;
            }
        }
    }

    /// Asks the most up-to-date follower that responds to start an election.
    async fn request_election(&self) {
        for follower in self.followers_most_up_to_date_first() {
            let url = format!("http://{}{}", self.peers.peer_address(follower), ELECT_PATH);
            let sent = self.peers.client.post(url).timeout(ELECT_REQUEST_TIMEOUT).send().await;
            if sent.is_ok() {
                return;
            }
        }
    }

    fn followers_most_up_to_date_first(&self) -> Vec<NodeId> {
        let metrics = self.raft.metrics();
        let metrics = metrics.borrow();
        let mut by_progress: Vec<_> = metrics
            .replication
            .iter()
            .flatten()
            .filter(|(id, _)| **id != self.id)
            .map(|(id, matched)| (matched.map(|log_id| log_id.index), *id))
            .collect();
        by_progress.sort_unstable();
        by_progress.into_iter().rev().map(|(_, id)| id).collect()
    }
}

/// A leadership transfer in progress. Dropping it resumes normal operation.
struct LeadershipTransferGuard<'a>(&'a ClusterNode);

impl<'a> LeadershipTransferGuard<'a> {
    fn begin(node: &'a ClusterNode) -> Self {
        node.transferring_leadership.store(true, Ordering::Release);
        Self(node)
    }
}

impl Drop for LeadershipTransferGuard<'_> {
    fn drop(&mut self) {
        self.0.peers.replication_gate.set_closed(false);
        self.0.transferring_leadership.store(false, Ordering::Release);
    }
}
