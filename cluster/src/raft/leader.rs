//! A node's view of who leads, derived from openraft's metrics.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::{Duration, Instant};

use openraft::ServerState;
use tokio::io::AsyncReadExt;
use tokio::net::TcpStream;
use tokio::sync::watch;
use tokio::task::JoinHandle;

use super::{NodeId, Raft, RaftMetrics};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Role {
    Leader,
    Follower,
    Candidate,
    Stopped,
}

impl Role {
    pub const ALL: [Self; 4] = [Self::Leader, Self::Follower, Self::Candidate, Self::Stopped];

    /// The name in `ping` and in the metrics.
    pub fn name(self) -> &'static str {
        match self {
            Self::Leader => "leader",
            Self::Follower => "follower",
            Self::Candidate => "candidate",
            Self::Stopped => "stopped",
        }
    }
}

/// A node's view of the cluster's leadership.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(crate) struct LeadershipView {
    /// The leader of the current term, if it is known. It is this node only while this node leads.
    pub leader: Option<NodeId>,
    /// False if the leader's process is known to be gone.
    pub leader_alive: bool,
    /// This node leads.
    pub leading: bool,
    /// This node leads, and a majority follows.
    pub has_quorum: bool,
    /// This node asks for votes.
    pub candidate: bool,
    /// This node's consensus has stopped, because its storage failed or the node is stopping.
    pub stopped: bool,
    /// The current term.
    pub term: u64,
}

impl LeadershipView {
    pub fn role(&self) -> Role {
        match self {
            Self { stopped: true, .. } => Role::Stopped,
            Self { leading: true, .. } => Role::Leader,
            Self { candidate: true, .. } => Role::Candidate,
            _ => Role::Follower,
        }
    }

    /// The leader, if it is known and its process is running.
    pub fn reachable_leader(&self) -> Option<NodeId> {
        self.leader.filter(|_| self.leader_alive)
    }

    /// `leader_alive` is whether the leader's process is running. If this node leads,
    /// `since_quorum_ack` is the time since a majority last responded. It has a quorum as long as
    /// that is at most `quorum_timeout`.
    fn from_metrics(
        metrics: &RaftMetrics,
        leader_alive: bool,
        since_quorum_ack: Duration,
        quorum_timeout: Duration,
    ) -> Self {
        if metrics.running_state.is_err() {
            return Self::stopped_in_term(metrics.current_term);
        }
        let leading = is_leader(metrics);
        Self {
            // openraft returns the node that has this node's vote. That can be this node itself,
            // long after it led.
            leader: metrics.current_leader.filter(|id| leading || *id != metrics.id),
            leader_alive: leader_alive || leading,
            leading,
            has_quorum: leading && since_quorum_ack <= quorum_timeout,
            candidate: metrics.state == ServerState::Candidate,
            stopped: false,
            term: metrics.current_term,
        }
    }

    /// The view of a node whose consensus stopped in `term`. It no longer learns who leads.
    fn stopped_in_term(term: u64) -> Self {
        Self { stopped: true, term, ..Self::default() }
    }
}

fn is_leader(metrics: &RaftMetrics) -> bool {
    metrics.state == ServerState::Leader && metrics.current_leader == Some(metrics.id)
}

/// The term in which this node leads, and when it began to lead.
#[derive(Debug, Default)]
struct LeadershipTenure(Option<(u64, Instant)>);

impl LeadershipTenure {
    /// The time from the last response of a majority until `now`. If there was none, the time since
    /// this node began to lead. Zero if it does not lead.
    fn time_since_quorum_ack(&mut self, metrics: &RaftMetrics, now: Instant) -> Duration {
        if !is_leader(metrics) {
            self.0 = None;
            return Duration::ZERO;
        }
        let begun = self.0.filter(|(term, _)| *term == metrics.current_term);
        let (_, since) = *self.0.insert(begun.unwrap_or((metrics.current_term, now)));
        metrics.millis_since_quorum_ack.map_or_else(|| now - since, Duration::from_millis)
    }
}

/// Starts watching the leadership. A leader is considered to have a quorum until its followers
/// could have elected another one: they wait for one `election_timeout_max`, and start an election
/// after one more.
///
/// `peer_address` returns the peer address of a node. `on_leader_change` is called at each change
/// of leader.
pub(crate) fn spawn_leadership_watcher(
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

/// How often a leader that refuses connections is tried again.
const RECONNECT_INTERVAL: Duration = Duration::from_millis(50);

/// Finds out whether the leader's process is running.
///
/// Raft notices a dead leader only after about a second without messages. A TCP connection to the
/// leader's peer port shows it immediately: the connection of a killed process closes, and a new
/// one is refused. From then on, clients get 502 instead of waiting.
///
/// Probes at most one node at a time. A node counts as alive until a connection to it fails.
struct LeaderProbe {
    alive: Arc<watch::Sender<bool>>,
    target: Option<NodeId>,
    task: Option<JoinHandle<()>>,
}

impl LeaderProbe {
    /// The probe reports its findings to `alive`.
    fn new(alive: watch::Sender<bool>) -> Self {
        Self { alive: Arc::new(alive), target: None, task: None }
    }

    /// Returns whether the target has changed. Earlier findings no longer apply then.
    fn set_target(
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

#[cfg(test)]
mod tests {
    use openraft::ServerState;
    use openraft::error::Fatal;

    use super::*;

    const QUORUM_TIMEOUT: Duration = Duration::from_secs(1);

    /// Metrics of node 1 in term 3, which has voted for `leader`.
    fn raft_metrics_of_node_1(state: ServerState, leader: Option<NodeId>) -> RaftMetrics {
        let mut metrics = RaftMetrics::new_initial(1);
        metrics.state = state;
        metrics.current_leader = leader;
        metrics.current_term = 3;
        metrics
    }

    fn view_from_metrics(metrics: &RaftMetrics) -> LeadershipView {
        LeadershipView::from_metrics(metrics, true, Duration::ZERO, QUORUM_TIMEOUT)
    }

    #[test]
    fn node_reports_itself_as_leader_only_while_leading() {
        use ServerState::{Candidate, Follower, Leader, Learner, Shutdown};
        for state in [Candidate, Follower, Leader, Learner, Shutdown] {
            let itself = view_from_metrics(&raft_metrics_of_node_1(state, Some(1)));
            assert_eq!(itself.leader, (state == Leader).then_some(1), "{state:?}");
            assert_eq!(itself.leading, state == Leader);
            let other = view_from_metrics(&raft_metrics_of_node_1(state, Some(2)));
            assert_eq!(other.leader, Some(2), "{state:?}");
            assert!(!other.leading);
        }
    }

    #[test]
    fn stopped_consensus_has_no_leader() {
        for (state, leader) in [(ServerState::Shutdown, 1), (ServerState::Leader, 1)] {
            let mut metrics = raft_metrics_of_node_1(state, Some(leader));
            metrics.running_state = Err(Fatal::Panicked);
            let view = view_from_metrics(&metrics);
            assert_eq!(
                view,
                LeadershipView { stopped: true, term: 3, ..LeadershipView::default() }
            );
            assert_eq!((view.role().name(), view.reachable_leader()), ("stopped", None));
        }
    }

    #[test]
    fn leader_loses_quorum_after_the_timeout() {
        let mut leading = raft_metrics_of_node_1(ServerState::Leader, Some(1));
        let mut tenure = LeadershipTenure::default();
        let start = Instant::now();
        let mut has_quorum = |metrics: &RaftMetrics, after: Duration| {
            let since_quorum_ack = tenure.time_since_quorum_ack(metrics, start + after);
            LeadershipView::from_metrics(metrics, true, since_quorum_ack, QUORUM_TIMEOUT).has_quorum
        };
        // No majority has responded yet, so the time since the election counts.
        assert!(has_quorum(&leading, Duration::ZERO));
        assert!(has_quorum(&leading, QUORUM_TIMEOUT));
        assert!(!has_quorum(&leading, QUORUM_TIMEOUT * 2));
        leading.millis_since_quorum_ack = Some(1000);
        assert!(has_quorum(&leading, QUORUM_TIMEOUT * 3));
        leading.millis_since_quorum_ack = Some(1001);
        assert!(!has_quorum(&leading, QUORUM_TIMEOUT * 3));
        // After another election, the time starts again.
        leading.millis_since_quorum_ack = None;
        leading.current_term = 4;
        assert!(has_quorum(&leading, QUORUM_TIMEOUT * 4));
        assert!(!has_quorum(
            &raft_metrics_of_node_1(ServerState::Follower, Some(2)),
            QUORUM_TIMEOUT * 4
        ));
    }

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
