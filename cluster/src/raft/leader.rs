//! A node's view of who leads, derived from openraft's metrics.

use std::time::{Duration, Instant};

use openraft::ServerState;

use super::{NodeId, RaftMetrics};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Role {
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
pub struct LeadershipView {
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
    pub(super) fn from_metrics(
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
    pub(super) fn stopped_in_term(term: u64) -> Self {
        Self { stopped: true, term, ..Self::default() }
    }
}

fn is_leader(metrics: &RaftMetrics) -> bool {
    metrics.state == ServerState::Leader && metrics.current_leader == Some(metrics.id)
}

/// The term in which this node leads, and when it began to lead.
#[derive(Debug, Default)]
pub(super) struct LeadershipTenure(Option<(u64, Instant)>);

impl LeadershipTenure {
    /// The time from the last response of a majority until `now`. If there was none, the time since
    /// this node began to lead. Zero if it does not lead.
    pub(super) fn time_since_quorum_ack(
        &mut self,
        metrics: &RaftMetrics,
        now: Instant,
    ) -> Duration {
        if !is_leader(metrics) {
            self.0 = None;
            return Duration::ZERO;
        }
        let begun = self.0.filter(|(term, _)| *term == metrics.current_term);
        let (_, since) = *self.0.insert(begun.unwrap_or((metrics.current_term, now)));
        metrics.millis_since_quorum_ack.map_or_else(|| now - since, Duration::from_millis)
    }
}

#[cfg(test)]
mod tests {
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
}
