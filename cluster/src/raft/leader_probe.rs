//! Finds out whether the leader's process is running.
//!
//! Raft notices a dead leader only after about a second without messages. A TCP connection to the
//! leader's peer port shows it immediately: the connection of a killed process closes, and a new
//! one is refused. From then on, clients get 502 instead of waiting.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use tokio::io::AsyncReadExt;
use tokio::net::TcpStream;
use tokio::sync::watch;
use tokio::task::JoinHandle;

use super::NodeId;

/// How often a leader that refuses connections is tried again.
const RECONNECT_INTERVAL: Duration = Duration::from_millis(50);

/// Probes at most one node at a time. A node counts as alive until a connection to it fails.
pub(super) struct LeaderProbe {
    alive: Arc<watch::Sender<bool>>,
    target: Option<NodeId>,
    task: Option<JoinHandle<()>>,
}

impl LeaderProbe {
    /// The probe reports its findings to `alive`.
    pub(super) fn new(alive: watch::Sender<bool>) -> Self {
        Self { alive: Arc::new(alive), target: None, task: None }
    }

    /// Returns whether the target has changed. Earlier findings no longer apply then.
    pub(super) fn set_target(
        &mut self,
        target: Option<NodeId>,
        peer_address: impl FnOnce(NodeId) -> SocketAddr,
    ) -> bool {
        if target == self.target {
            return false;
        }
        self.target = target;
        if let Some(old) = self.task.take() {
            old.abort();
        }
        self.alive.send_replace(true);
        self.task = target.map(|leader| {
            tokio::spawn(monitor_leader_liveness(peer_address(leader), self.alive.clone()))
        });
        true
    }
}

/// Keeps a connection to the leader open, and sets `alive` to whether that is possible.
async fn monitor_leader_liveness(peer: SocketAddr, alive: Arc<watch::Sender<bool>>) {
    loop {
        match TcpStream::connect(peer).await {
            Ok(mut stream) => {
                alive.send_if_modified(|is_alive| !std::mem::replace(is_alive, true));
                // Nothing is ever sent. The read returns when the process ends, or when the leader
                // closes the idle connection.
                let _ = stream.read(&mut [0; 1]).await;
            }
            Err(_) => {
                alive.send_if_modified(|is_alive| std::mem::replace(is_alive, false));
                tokio::time::sleep(RECONNECT_INTERVAL).await;
            }
        }
    }
}
