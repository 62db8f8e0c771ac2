//! Triggers snapshots, so that a restart has little to replay.

use std::time::Duration;

use super::ClusterNode;

/// A snapshot is made when a restart would have to replay more than this.
const MAX_REPLAY_BYTES: usize = 64 << 20;
const MAX_REPLAY_ENTRIES: u64 = 20_000;
const CHECK_INTERVAL: Duration = Duration::from_secs(1);

impl ClusterNode {
    /// Returns when consensus has stopped.
    pub(super) async fn run_snapshot_loop(&self) {
        let mut ticker = tokio::time::interval(CHECK_INTERVAL);
        loop {
            ticker.tick().await;
            let unsaved = self.machine.log_backlog_size();
            let due = unsaved.bytes > MAX_REPLAY_BYTES || unsaved.entries > MAX_REPLAY_ENTRIES;
            if due && self.raft.trigger().snapshot().await.is_err() {
                return;
            }
        }
    }
}
