//! Assembles one node from its parts. `serve` opens its ports.

mod catch_up;
mod latency;
mod leadership_transfer;
mod raft_config;
mod snapshots;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use anyhow::Context;
use axum::http::HeaderValue;
use openraft::BasicNode;
use tokio::sync::watch;

use self::raft_config::build_raft_config;
use crate::flags::{ClusterFlags, NodeFlags, duration_from_millis};
use crate::metrics::NodeMetrics;
use crate::raft::batch::CommandSubmitter;
use crate::raft::leader::LeadershipView;
use crate::raft::leader_watcher::spawn_leadership_watcher;
use crate::raft::log::LogStore;
use crate::raft::network::PeerNetwork;
use crate::raft::state_machine::StateMachine;
use crate::raft::{NodeId, Raft};
use crate::rate_limits::{RateLimiters, Rates};
use crate::secret::PeerSecret;
use crate::shape::PreciseTimer;

pub use self::latency::SimulatedLatency;

/// `n1`, `n2`, ...
pub fn node_name(id: NodeId) -> String {
    format!("n{id}")
}

/// A running node; clones are handles to the same one.
#[derive(Debug, Clone)]
pub struct ClusterNode(Arc<NodeInner>);

impl std::ops::Deref for ClusterNode {
    type Target = NodeInner;

    fn deref(&self) -> &NodeInner {
        &self.0
    }
}

/// The parts of a node. None is replaced after the start, and each guards its own state.
#[allow(missing_debug_implementations, reason = "openraft's handle has none")]
pub struct NodeInner {
    /// Its number.
    pub id: NodeId,
    /// `n1`, `n2`, ...
    pub name: String,
    /// The name as a header value.
    pub name_header: HeaderValue,
    /// The flags for all nodes.
    pub flags: ClusterFlags,
    /// Consensus.
    pub raft: Raft,
    /// The state that this node has applied.
    pub machine: StateMachine,
    /// Submits writes to consensus.
    pub submitter: CommandSubmitter,
    /// The connections to the other nodes.
    pub peers: PeerNetwork,
    /// The secret that the nodes of the cluster share.
    pub secret: PeerSecret,
    /// Counters and gauges.
    pub metrics: NodeMetrics,
    pub latency: SimulatedLatency,
    pub rate_limiters: RateLimiters,
    started: Instant,
    leader: watch::Receiver<LeadershipView>,
    /// Set once, by `catch_up`.
    caught_up: AtomicBool,
    /// Set by `leadership_transfer` while it runs.
    transferring_leadership: AtomicBool,
}

impl std::fmt::Debug for NodeInner {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("NodeInner").field("id", &self.id).finish_non_exhaustive()
    }
}

impl ClusterNode {
    /// Opens the store and starts consensus.
    ///
    /// # Errors
    /// When the data folder cannot be used, or consensus does not start.
    pub async fn start(flags: &NodeFlags) -> anyhow::Result<Self> {
        let cluster = flags.cluster.clone();
        let name = node_name(flags.id);
        let folder = flags.data.join(&name);
        std::fs::create_dir_all(&folder)
            .with_context(|| format!("cannot make {}", folder.display()))?;
        let secret = PeerSecret::read_or_create(&flags.data)?;
        let log_path = folder.join("log.redb");
        let log = LogStore::open(&log_path)
            .with_context(|| format!("cannot open {}", log_path.display()))?;
        let machine = StateMachine::open(&folder)?;

        let timer = PreciseTimer::start()?;
        let addresses =
            cluster.node_ids().map(|id| cluster.peer_address(id)).collect::<anyhow::Result<_>>()?;
        let hop_delay = duration_from_millis(cluster.hop_ms);
        let peers = PeerNetwork::new(addresses, &secret, hop_delay, timer.clone())?;
        let config = Arc::new(build_raft_config(&cluster)?);
        let raft = Raft::new(flags.id, config, peers.clone(), log, machine.clone()).await?;
        let metrics = NodeMetrics::default();
        let leader = watch_leadership(&raft, peers.clone(), metrics.clone());

        Ok(Self(Arc::new(NodeInner {
            id: flags.id,
            name_header: HeaderValue::try_from(&name)?,
            name,
            started: Instant::now(),
            submitter: CommandSubmitter::start(
                raft.clone(),
                duration_from_millis(cluster.write_timeout_ms),
            ),
            raft,
            machine,
            leader,
            peers,
            secret,
            metrics,
            latency: SimulatedLatency::new(&cluster, flags.id, timer),
            rate_limiters: RateLimiters::new(Rates {
                data: cluster.rate,
                events: cluster.event_rate,
            }),
            caught_up: AtomicBool::new(false),
            transferring_leadership: AtomicBool::new(false),
            flags: cluster,
        })))
    }

    /// Initializes the cluster if this is its first node, and starts the node's background tasks.
    pub async fn bootstrap_and_spawn_tasks(&self) -> anyhow::Result<()> {
        if self.id == 1 && !self.raft.is_initialized().await? {
            let members: std::collections::BTreeMap<_, _> = self
                .flags
                .node_ids()
                .map(|id| (id, BasicNode::new(self.peers.peer_address(id))))
                .collect();
            self.raft.initialize(members).await.context("cannot initialize the cluster")?;
        }
        let node = self.clone();
        tokio::spawn(async move { node.catch_up_with_leader().await });
        let node = self.clone();
        tokio::spawn(async move { node.run_snapshot_loop().await });
        Ok(())
    }

    pub fn uptime(&self) -> Duration {
        self.started.elapsed()
    }

    /// This node's current view of the leadership.
    pub fn leadership(&self) -> LeadershipView {
        *self.leader.borrow()
    }

    /// For waiting until [`Self::leadership`] changes.
    pub fn leadership_changes(&self) -> watch::Receiver<LeadershipView> {
        self.leader.clone()
    }

    /// Whether this node leads, and is not transferring its leadership.
    pub fn is_active_leader(&self) -> bool {
        self.leader.borrow().leading && !self.is_transferring_leadership()
    }

    /// Whether this node is transferring its leadership.
    pub fn is_transferring_leadership(&self) -> bool {
        self.transferring_leadership.load(Ordering::Acquire)
    }

    /// Why this node's consensus has stopped, if it has.
    pub fn consensus_stop_reason(&self) -> Option<String> {
        self.leader.borrow().stopped.then(|| match &self.raft.metrics().borrow().running_state {
            Err(error) => error.to_string(),
            // A panic is not reported in the metrics.
            Ok(()) => "it panicked".to_owned(),
        })
    }

    /// Whether this node has applied everything that was acknowledged before it started.
    pub fn is_caught_up(&self) -> bool {
        self.caught_up.load(Ordering::Acquire)
    }

    /// Stops or resumes all traffic and Raft's timers, as SIGSTOP and SIGCONT would.
    pub fn set_paused(&self, paused: bool) {
        self.raft.runtime_config().tick(!paused);
        self.raft.runtime_config().heartbeat(!paused);
        self.raft.runtime_config().elect(!paused);
        self.peers.pause_gate.set_closed(paused);
    }
}

fn watch_leadership(
    raft: &Raft,
    peers: PeerNetwork,
    metrics: NodeMetrics,
) -> watch::Receiver<LeadershipView> {
    spawn_leadership_watcher(
        raft,
        move |id| peers.peer_address(id),
        move |view| metrics.record_leader_change(view),
    )
}
