//! One node: its store, consensus, leader and limits. `serve` opens its ports.

mod catch_up;
mod leadership_transfer;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use anyhow::Context;
use axum::http::HeaderValue;
use governor::{DefaultDirectRateLimiter, Quota, RateLimiter};
use openraft::{BasicNode, Config, SnapshotPolicy};
use tokio::sync::{broadcast, watch};

use crate::flags::{ClusterFlags, NodeFlags, duration_from_millis};
use crate::http::key_rate_limiters::KeyRateLimiters;
use crate::metrics::NodeMetrics;
use crate::raft::batch::CommandSubmitter;
use crate::raft::leader::{LeadershipView, spawn_leadership_watcher};
use crate::raft::log::LogStore;
use crate::raft::network::PeerNetwork;
use crate::raft::state_machine::{PublishedEvent, StateMachine};
use crate::raft::{NodeId, Raft};
use crate::secret::PeerSecret;
use crate::shape::{PreciseTimer, SingleServerQueue, TrafficGate};

/// Raft's heartbeat interval and its range of election timeouts, in milliseconds, without hops. A
/// dead leader is replaced after the longest timeout (its lease) plus one election timeout: 1 to
/// 1.2 s.
const HEARTBEAT_INTERVAL_MS: u64 = 250;
const MIN_ELECTION_TIMEOUT_MS: u64 = 400;
const MAX_ELECTION_TIMEOUT_MS: u64 = 600;
const INSTALL_SNAPSHOT_TIMEOUT_MS: u64 = 2000;
/// A snapshot is made when a restart would have to replay more than this.
const MAX_REPLAY_BYTES: usize = 64 << 20;
const MAX_REPLAY_ENTRIES: u64 = 20_000;
/// Log entries before a snapshot that are kept for slow followers.
const RETAINED_LOG_ENTRIES: u64 = 32;
/// Idle connections to other nodes are closed after this time, before those nodes would close them.
const PEER_IDLE_TIMEOUT: Duration = Duration::from_secs(10);
const PEER_CONNECT_TIMEOUT: Duration = Duration::from_millis(500);
/// Each forwarded request in flight needs its own connection.
const MAX_IDLE_CONNECTIONS_PER_PEER: usize = 256;

/// A running node; clones are handles to the same one.
#[derive(Debug, Clone)]
pub struct ClusterNode(Arc<NodeInner>);

impl std::ops::Deref for ClusterNode {
    type Target = NodeInner;

    fn deref(&self) -> &NodeInner {
        &self.0
    }
}

/// The parts of a node.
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
    /// When it was started.
    pub started: Instant,
    /// Consensus.
    pub raft: Raft,
    /// The state that this node has applied.
    pub machine: StateMachine,
    /// Submits writes to consensus.
    pub submitter: CommandSubmitter,
    /// The stream of events that this node has applied.
    pub events: broadcast::Sender<PublishedEvent>,
    /// This node's view of the leadership.
    pub leader: watch::Receiver<LeadershipView>,
    /// The connections to the other nodes.
    pub peers: PeerNetwork,
    /// The secret that the nodes of the cluster share.
    pub secret: PeerSecret,
    /// Counters and gauges.
    pub metrics: NodeMetrics,
    /// Waits with sub-millisecond precision.
    pub timer: PreciseTimer,
    /// The queue of the node's single server.
    pub service_queue: SingleServerQueue,
    /// Service time of a read.
    pub read_service_time: Duration,
    /// Service time of a write.
    pub write_service_time: Duration,
    /// Half a client's round trip.
    pub client_one_way_delay: Duration,
    /// Time for a redirect.
    pub redirect_delay: Duration,
    /// The limits of the keys that the admin API has created.
    pub key_limiters: KeyRateLimiters,
    /// Limit for data operations per second.
    pub data_limit: Option<DefaultDirectRateLimiter>,
    /// Limit for published events per second.
    pub event_limit: Option<DefaultDirectRateLimiter>,
    caught_up: AtomicBool,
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
        let name = format!("n{}", flags.id);
        let folder = flags.data.join(&name);
        std::fs::create_dir_all(&folder)
            .with_context(|| format!("cannot make {}", folder.display()))?;
        let secret = PeerSecret::read_or_create(&flags.data)?;
        let log_path = folder.join("log.redb");
        let log = LogStore::open(&log_path)
            .with_context(|| format!("cannot open {}", log_path.display()))?;
        let (machine, events) = StateMachine::open(&folder)?;

        let timer = PreciseTimer::start()?;
        let peers = build_peer_network(&cluster, &secret, &timer)?;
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
            events,
            leader,
            peers,
            secret,
            metrics,
            timer,
            service_queue: SingleServerQueue::default(),
            read_service_time: duration_from_millis(cluster.read_ms),
            write_service_time: duration_from_millis(cluster.write_ms),
            client_one_way_delay: cluster.client_one_way_delay(flags.id),
            redirect_delay: duration_from_millis(cluster.redirect_ms),
            key_limiters: KeyRateLimiters::default(),
            data_limit: build_rate_limiter(cluster.rate),
            event_limit: build_rate_limiter(cluster.event_rate),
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

    async fn run_snapshot_loop(&self) {
        let mut ticker = tokio::time::interval(Duration::from_secs(1));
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

fn build_peer_network(
    cluster: &ClusterFlags,
    secret: &PeerSecret,
    timer: &PreciseTimer,
) -> anyhow::Result<PeerNetwork> {
    let addresses =
        cluster.node_ids().map(|id| cluster.peer_address(id)).collect::<anyhow::Result<_>>()?;
    Ok(PeerNetwork {
        client: reqwest::Client::builder()
            .no_proxy()
            .redirect(reqwest::redirect::Policy::none())
            .default_headers(secret.auth_headers())
            .pool_max_idle_per_host(MAX_IDLE_CONNECTIONS_PER_PEER)
            .pool_idle_timeout(PEER_IDLE_TIMEOUT)
            .connect_timeout(PEER_CONNECT_TIMEOUT)
            .build()?,
        hop_delay: duration_from_millis(cluster.hop_ms),
        timer: timer.clone(),
        pause_gate: TrafficGate::default(),
        replication_gate: TrafficGate::default(),
        addresses,
    })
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

fn build_raft_config(cluster: &ClusterFlags) -> anyhow::Result<Config> {
    // A message and its response take two hops. The timeouts grow by twice that.
    #[allow(
        clippy::cast_possible_truncation,
        clippy::cast_sign_loss,
        reason = "0 to 60000, checked by the flag"
    )]
    let hops = (4.0 * cluster.hop_ms).ceil() as u64;
    let config = Config {
        cluster_name: "fwit".to_owned(),
        heartbeat_interval: HEARTBEAT_INTERVAL_MS + hops,
        election_timeout_min: MIN_ELECTION_TIMEOUT_MS + 2 * hops,
        election_timeout_max: MAX_ELECTION_TIMEOUT_MS + 2 * hops,
        install_snapshot_timeout: INSTALL_SNAPSHOT_TIMEOUT_MS + hops,
        snapshot_policy: SnapshotPolicy::Never,
        max_in_snapshot_log_to_keep: RETAINED_LOG_ENTRIES,
        ..Config::default()
    };
    config.validate().context("invalid Raft timing")
}

fn build_rate_limiter(per_second: u32) -> Option<DefaultDirectRateLimiter> {
    std::num::NonZeroU32::new(per_second).map(|rate| RateLimiter::direct(Quota::per_second(rate)))
}
