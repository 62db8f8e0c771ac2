//! Waits until a node has applied what the leader has committed: after a start, and before a read
//! that must be fresh.

use std::sync::atomic::Ordering;
use std::time::Duration;

use super::ClusterNode;
use crate::raft::NodeId;
use crate::raft::network::READ_INDEX_PATH;

/// How long a node waits until it has applied what the leader has committed. After that, it asks
/// again or refuses the read.
const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(2);
const RETRY_INTERVAL: Duration = Duration::from_millis(50);
/// How long the leader may take to report its commit index.
const READ_INDEX_TIMEOUT: Duration = Duration::from_secs(2);

impl ClusterNode {
    /// Repeats until this node has applied everything that the leader had committed.
    pub(super) async fn catch_up_with_leader(&self) {
        let mut leader = self.leader.clone();
        loop {
            let Ok(view) =
                leader.wait_for(|view| view.reachable_leader().is_some()).await.map(|view| *view)
            else {
                return;
            };
            let Some(id) = view.reachable_leader() else { continue };
            if self.wait_for_leader_commits(id).await {
                self.caught_up.store(true, Ordering::Release);
                return;
            }
            tokio::time::sleep(RETRY_INTERVAL).await;
        }
    }

    /// Waits until this node has applied everything that the leader had committed at the time of
    /// the call. Returns `false` if that takes longer than [`CATCH_UP_TIMEOUT`], or no leader
    /// responds.
    pub async fn wait_until_up_to_date(&self) -> bool {
        let leader = self.leader.borrow().reachable_leader();
        match leader {
            Some(leader) => self.wait_for_leader_commits(leader).await,
            None => false,
        }
    }

    async fn wait_for_leader_commits(&self, leader: NodeId) -> bool {
        let applied = async {
            let index = self.fetch_read_index(leader).await?;
            self.raft.wait(None).applied_index_at_least(Some(index), "newest").await.ok()
        };
        matches!(tokio::time::timeout(CATCH_UP_TIMEOUT, applied).await, Ok(Some(_)))
    }

    async fn fetch_read_index(&self, leader: NodeId) -> Option<u64> {
        if leader == self.id {
            // openraft lets a restarted leader continue in its term. It then only knows that the
            // entries up to the first one of that term are committed. The whole log may be, so wait
            // for all of it.
            let possibly_committed = if self.is_caught_up() {
                None
            } else {
                self.raft.metrics().borrow().last_log_index
            };
            let (read, _) = self.raft.get_read_log_id().await.ok()?;
            return Some(read.map_or(0, |id| id.index).max(possibly_committed.unwrap_or(0)));
        }
        let url = format!("http://{}{}", self.peers.peer_address(leader), READ_INDEX_PATH);
        let response = self.peers.client.get(url).timeout(READ_INDEX_TIMEOUT).send().await.ok()?;
        response.error_for_status().ok()?.text().await.ok()?.parse().ok()
    }
}
