//! Why a node refuses a request before it has an effect.

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RejectionReason {
    RateLimited,
    /// The API key is missing or wrong.
    Unauthorized,
    /// The `Host` header is not a name of this node.
    Host,
    /// A request to the peer port lacks the cluster's secret.
    Secret,
    /// A page of this origin may not inject faults.
    Origin,
    NoLeader,
    /// The leader's process is gone.
    LeaderDead,
    /// This node leads, but no majority follows.
    NoMajority,
    /// This node's consensus has stopped.
    Stopped,
    /// This node has not yet applied what was acknowledged before its start.
    CatchingUp,
}

impl RejectionReason {
    pub(super) fn metric_label(self) -> &'static str {
        match self {
            Self::RateLimited => "ratelimited",
            Self::Unauthorized => "unauthorized",
            Self::Host => "host",
            Self::Secret => "secret",
            Self::Origin => "origin",
            Self::NoLeader => "no_leader",
            Self::LeaderDead => "leader_dead",
            Self::NoMajority => "no_majority",
            Self::Stopped => "stopped",
            Self::CatchingUp => "catching_up",
        }
    }
}
