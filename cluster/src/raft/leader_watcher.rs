//! The task that keeps a node's [`LeadershipView`] up to date.

use std::net::SocketAddr;
use std::time::{Duration, Instant};

use tokio::sync::watch;

use super::leader::{LeadershipTenure, LeadershipView};
use super::leader_probe::LeaderProbe;
use super::{NodeId, Raft, RaftMetrics};

/// Starts watching the leadership. A leader is considered to have a quorum until its followers
/// could have elected another one: they wait for one `election_timeout_max`, and start an election
/// after one more.
///
/// `peer_address` returns the peer address of a node. `on_leader_change` is called at each change
/// of leader.
pub fn spawn_leadership_watcher(
    raft: &Raft,
    peer_address: impl Fn(NodeId) -> SocketAddr + Send + Sync + 'static,
    on_leader_change: impl Fn(LeadershipView) + Send + 'static,
) -> watch::Receiver<LeadershipView> {
    let quorum_timeout = Duration::from_millis(2 * raft.config().election_timeout_max);
    let (sender, receiver) = watch::channel(LeadershipView::default());
    tokio::spawn(track_leadership(
        raft.metrics(),
        quorum_timeout,
        sender,
        peer_address,
        on_leader_change,
    ));
    receiver
}

async fn track_leadership(
    mut metrics: watch::Receiver<RaftMetrics>,
    quorum_timeout: Duration,
    sender: watch::Sender<LeadershipView>,
    peer_address: impl Fn(NodeId) -> SocketAddr,
    on_leader_change: impl Fn(LeadershipView),
) {
    let (alive_sender, mut alive) = watch::channel(true);
    let mut probe = LeaderProbe::new(alive_sender);
    let mut tenure = LeadershipTenure::default();
    let mut ended = false;
    loop {
        let mut view = {
            let metrics = metrics.borrow_and_update();
            let now_alive = *alive.borrow_and_update();
            let since_quorum_ack = tenure.time_since_quorum_ack(&metrics, Instant::now());
            if ended {
                LeadershipView::stopped_in_term(metrics.current_term)
            } else {
                LeadershipView::from_metrics(&metrics, now_alive, since_quorum_ack, quorum_timeout)
            }
        };
        let target = view.leader.filter(|_| !view.leading);
        if probe.set_target(target, &peer_address) {
            view.leader_alive = true;
        }
        let before = *sender.borrow();
        if before != view {
            // First, so that no write is acknowledged before the recorded time of the election.
            if before.leader != view.leader {
                on_leader_change(view);
            }
            sender.send_replace(view);
        }
        if ended {
            return;
        }
        // If consensus panics, it does not report an error, but the channel closes.
        ended = tokio::select! {
            more = metrics.changed() => more.is_err(),
            more = alive.changed() => more.is_err(),
        };
    }
}

#[cfg(test)]
mod tests {
    use openraft::ServerState;

    use super::*;

    /// A panic in consensus is not reported in its metrics.
    #[tokio::test]
    async fn closed_metrics_channel_means_consensus_stopped() {
        let mut leading = RaftMetrics::new_initial(1);
        leading.state = ServerState::Leader;
        leading.current_leader = Some(1);
        leading.current_term = 3;
        let (metrics_sender, metrics) = watch::channel(leading);
        let (sender, mut views) = watch::channel(LeadershipView::default());
        let nowhere = |_| SocketAddr::from(([127, 0, 0, 1], 0));
        tokio::spawn(track_leadership(metrics, Duration::from_secs(1), sender, nowhere, |_| {}));
        views.wait_for(|view| view.leading).await.unwrap();
        drop(metrics_sender);
        views.wait_for(|view| view.stopped && view.leader.is_none()).await.unwrap();
    }
}
