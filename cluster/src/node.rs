//! One node: its assembly from its parts, and its background tasks. `serve` opens its ports.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use anyhow::Context;
use axum::http::HeaderValue;
use openraft::{BasicNode, Config, SnapshotPolicy};
use tokio::sync::watch;

use crate::flags::{ClusterFlags, FollowerReadMode, NodeFlags, duration_from_millis};
use crate::metrics::NodeMetrics;
use crate::raft::batch::CommandSubmitter;
use crate::raft::leader::{LeadershipView, spawn_leadership_watcher};
use crate::raft::log::LogStore;
use crate::raft::network::{ELECT_PATH, PeerNetwork, READ_INDEX_PATH};
use crate::raft::state_machine::StateMachine;
use crate::raft::{NodeId, Raft};
use crate::rate_limits::{RateLimiters, Rates};
use crate::route::DataRouteKind;
use crate::secret::PeerSecret;
use crate::shape::{PreciseTimer, SingleServerQueue};

/// How long a node waits until it has applied what the leader has committed. After that, it asks
/// again or refuses the read.
const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(2);
const RETRY_INTERVAL: Duration = Duration::from_millis(50);
/// How long the leader may take to report its commit index.
const READ_INDEX_TIMEOUT: Duration = Duration::from_secs(2);

/// A snapshot is made when a restart would have to replay more than this.
const MAX_REPLAY_BYTES: usize = 64 << 20;
const MAX_REPLAY_ENTRIES: u64 = 20_000;
const CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// Added to the lease, so that it has ended at every follower.
const LEASE_MARGIN_MS: u64 = 20;
/// After this, the next follower is asked.
const ELECT_REQUEST_TIMEOUT: Duration = Duration::from_millis(500);

/// `n1`, `n2`, ...
pub(crate) fn node_name(id: NodeId) -> String {
    format!("n{id}")
}

/// A running node; clones are handles to the same one.
#[derive(Debug, Clone)]
pub(crate) struct ClusterNode(Arc<NodeInner>);

impl std::ops::Deref for ClusterNode {
    type Target = NodeInner;

    fn deref(&self) -> &NodeInner {
        &self.0
    }
}

/// The parts of a node. None is replaced after the start, and each guards its own state.
#[allow(missing_debug_implementations, reason = "openraft's handle has none")]
pub(crate) struct NodeInner {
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
    /// When the timed pauses so far end. `None` if the node runs, or waits for `resume`.
    pause_end: tokio::sync::Mutex<Option<Instant>>,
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
        // The other kinds of reads promise the newest value.
        let lag_ms = if cluster.reads == FollowerReadMode::Local { cluster.lag_ms } else { 0.0 };
        let machine =
            StateMachine::open(&folder)?.with_read_lag(flags.id, duration_from_millis(lag_ms));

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
            pause_end: Default::default(),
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

    /// With a `duration`, the node resumes by itself, unless another pause lasts longer.
    pub async fn pause(&self, duration: Option<Duration>) {
        let mut latest_end = self.pause_end.lock().await;
        let end = duration.and_then(|duration| Instant::now().checked_add(duration));
        let is_untimed =
            end.is_none() || (latest_end.is_none() && self.peers.pause_gate.is_closed());
        *latest_end = if is_untimed { None } else { end.max(*latest_end) };
        self.set_paused(true);

        let Some(end) = *latest_end else { return };
        let node = self.clone();
        tokio::spawn(async move {
            tokio::time::sleep_until(end.into()).await;
            let mut latest_end = node.pause_end.lock().await;
            if latest_end.take_if(|latest| *latest == end).is_some() {
                node.set_paused(false);
            }
        });
    }

    pub async fn resume(&self) {
        let mut latest_end = self.pause_end.lock().await;
        *latest_end = None;
        self.set_paused(false);
    }

    /// Stops or resumes all traffic and Raft's timers, as SIGSTOP and SIGCONT would.
    fn set_paused(&self, paused: bool) {
        self.raft.runtime_config().tick(!paused);
        self.raft.runtime_config().heartbeat(!paused);
        self.raft.runtime_config().elect(!paused);
        self.peers.pause_gate.set_closed(paused);
    }

    /// Repeats until this node has applied everything that the leader had committed.
    async fn catch_up_with_leader(&self) {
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

    /// Returns when consensus has stopped.
    async fn run_snapshot_loop(&self) {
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

/// The delays that the flags add to requests, so that a local node behaves like a distant or busy
/// one.
#[derive(Debug)]
pub(crate) struct SimulatedLatency {
    timer: PreciseTimer,
    /// Reads and writes share it.
    queue: SingleServerQueue,
    read_service_time: Duration,
    write_service_time: Duration,
    client_one_way_delay: Duration,
    redirect_delay: Duration,
}

impl SimulatedLatency {
    fn new(cluster: &ClusterFlags, id: NodeId, timer: PreciseTimer) -> Self {
        Self {
            timer,
            queue: SingleServerQueue::default(),
            read_service_time: duration_from_millis(cluster.read_ms),
            write_service_time: duration_from_millis(cluster.write_ms),
            client_one_way_delay: cluster.client_one_way_delay(id),
            redirect_delay: duration_from_millis(cluster.redirect_ms),
        }
    }

    /// Waits for half a client's round trip.
    pub fn wait_one_way(&self) -> impl Future<Output = ()> {
        self.timer.sleep(self.client_one_way_delay)
    }

    /// Waits for the time that a follower needs for a redirect.
    pub fn wait_for_redirect(&self) -> impl Future<Output = ()> {
        self.timer.sleep(self.redirect_delay)
    }

    /// Queues a request. The future completes when it has been served. `None` if such requests
    /// have no service time.
    pub fn enqueue(&self, kind: DataRouteKind) -> Option<impl Future<Output = ()>> {
        let service_time = if kind == DataRouteKind::Read {
            self.read_service_time
        } else {
            self.write_service_time
        };
        let finishes_at = self.queue.enqueue(Instant::now(), service_time)?;
        Some(self.timer.sleep_until(finishes_at))
    }
}

/// Raft's heartbeat interval and its range of election timeouts, in milliseconds, without hops. A
/// dead leader is replaced after the longest timeout (its lease) plus one election timeout: 1 to
/// 1.2 s.
const HEARTBEAT_INTERVAL_MS: u64 = 250;
const MIN_ELECTION_TIMEOUT_MS: u64 = 400;
const MAX_ELECTION_TIMEOUT_MS: u64 = 600;
const INSTALL_SNAPSHOT_TIMEOUT_MS: u64 = 2000;
/// Log entries before a snapshot that are kept for slow followers.
const RETAINED_LOG_ENTRIES: u64 = 32;

/// Raft's settings. Its timeouts grow with the delay between the nodes.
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
        // `snapshots` triggers them, by bytes as well as entries.
        snapshot_policy: SnapshotPolicy::Never,
        max_in_snapshot_log_to_keep: RETAINED_LOG_ENTRIES,
        ..Config::default()
    };
    config.validate().context("invalid Raft timing")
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
