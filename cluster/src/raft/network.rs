//! Raft's messages to other nodes: HTTP POSTs to the peer port with bodies in postcard's format,
//! delayed by `--hop-ms`.

use std::fmt::Debug;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use openraft::error::{
    InstallSnapshotError, NetworkError, RPCError, RaftError, RemoteError, Unreachable,
};
use openraft::network::{Backoff, RPCOption, RaftNetwork, RaftNetworkFactory};
use openraft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, InstallSnapshotRequest, InstallSnapshotResponse,
    VoteRequest, VoteResponse,
};
use openraft::{AnyError, BasicNode};
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::{NodeId, TypeConfig};
use crate::secret::PeerSecret;
use crate::shape::{PreciseTimer, TrafficGate};

/// Paths of the peer port that Raft's messages go to.
pub(crate) const APPEND_PATH: &str = "/raft/append";
pub(crate) const VOTE_PATH: &str = "/raft/vote";
pub(crate) const SNAPSHOT_PATH: &str = "/raft/snapshot";
/// The path that asks a node to start an election.
pub(crate) const ELECT_PATH: &str = "/raft/elect";
/// The path that returns a log index. A node that has applied the log up to it has every
/// acknowledged write. Nodes that don't lead respond with 503.
pub(crate) const READ_INDEX_PATH: &str = "/raft/read-index";

/// Idle connections to other nodes are closed after this time, before those nodes would close them.
const PEER_IDLE_TIMEOUT: Duration = Duration::from_secs(10);
const PEER_CONNECT_TIMEOUT: Duration = Duration::from_millis(500);
/// Each forwarded request in flight needs its own connection.
const MAX_IDLE_CONNECTIONS_PER_PEER: usize = 256;
/// The pause before another attempt to reach an unreachable node.
const RETRY_INTERVAL: Duration = Duration::from_millis(100);

/// The connections to all nodes. Clones share them.
#[derive(Debug, Clone)]
pub(crate) struct PeerNetwork {
    /// The HTTP client. It sends the cluster's secret with each request.
    pub client: reqwest::Client,
    /// One-way delay between two nodes.
    hop_delay: Duration,
    /// Waits with sub-millisecond precision.
    timer: PreciseTimer,
    /// Closed while the node is paused.
    pub pause_gate: TrafficGate,
    /// Closed while the node transfers its leadership. It then sends no entries.
    pub replication_gate: TrafficGate,
    /// Peer addresses, node 1 first.
    addresses: Arc<[SocketAddr]>,
}

impl PeerNetwork {
    /// `addresses` are the peer addresses, node 1 first. Both gates start open.
    pub fn new(
        addresses: Arc<[SocketAddr]>,
        secret: &PeerSecret,
        hop_delay: Duration,
        timer: PreciseTimer,
    ) -> reqwest::Result<Self> {
        Ok(Self {
            client: reqwest::Client::builder()
                .no_proxy()
                .redirect(reqwest::redirect::Policy::none())
                .default_headers(secret.auth_headers())
                .pool_max_idle_per_host(MAX_IDLE_CONNECTIONS_PER_PEER)
                .pool_idle_timeout(PEER_IDLE_TIMEOUT)
                .connect_timeout(PEER_CONNECT_TIMEOUT)
                .build()?,
            hop_delay,
            timer,
            pause_gate: TrafficGate::default(),
            replication_gate: TrafficGate::default(),
            addresses,
        })
    }

    /// Waits for the one-way delay between two nodes.
    pub fn wait_one_hop(&self) -> impl Future<Output = ()> {
        self.timer.sleep(self.hop_delay)
    }

    /// The peer address of a node. For an unknown number, an address that refuses connections.
    pub fn peer_address(&self, node: NodeId) -> SocketAddr {
        usize::try_from(node)
            .ok()
            .and_then(|number| self.addresses.get(number.checked_sub(1)?))
            .copied()
            .unwrap_or_else(|| SocketAddr::from(([127, 0, 0, 1], 0)))
    }
}

impl RaftNetworkFactory<TypeConfig> for PeerNetwork {
    type Network = PeerConnection;

    async fn new_client(&mut self, target: NodeId, _: &BasicNode) -> PeerConnection {
        PeerConnection { target, peers: self.clone() }
    }
}

/// The connection to one other node.
#[derive(Debug)]
pub(crate) struct PeerConnection {
    target: NodeId,
    peers: PeerNetwork,
}

type RpcResult<T, E> = Result<T, RPCError<NodeId, BasicNode, E>>;

impl PeerConnection {
    async fn send_rpc<T, E>(
        &self,
        path: &str,
        message: &impl Serialize,
        timeout: Duration,
    ) -> RpcResult<T, E>
    where
        T: DeserializeOwned,
        E: std::error::Error + DeserializeOwned + Debug + 'static,
    {
        self.peers.pause_gate.wait_until_open().await;
        let body = postcard::to_stdvec(message).map_err(|e| to_network_error(&e))?;
        self.peers.wait_one_hop().await;
        let url = format!("http://{}{path}", self.peers.peer_address(self.target));
        let response = self.peers.client.post(url).timeout(timeout).body(body).send().await;
        let response = response.map_err(|e| {
            if e.is_connect() {
                RPCError::Unreachable(Unreachable::new(&e))
            } else {
                to_network_error(&e)
            }
        })?;
        if !response.status().is_success() {
            return Err(to_network_error(&AnyError::error(format!(
                "peer responded with {}",
                response.status()
            ))));
        }
        let bytes = response.bytes().await.map_err(|e| to_network_error(&e))?;
        self.peers.wait_one_hop().await;
        self.peers.pause_gate.wait_until_open().await;
        let result: Result<T, E> =
            postcard::from_bytes(&bytes).map_err(|e| to_network_error(&e))?;
        result.map_err(|e| RPCError::RemoteError(RemoteError::new(self.target, e)))
    }
}

fn to_network_error<E: std::error::Error>(
    error: &(impl std::error::Error + 'static),
) -> RPCError<NodeId, BasicNode, E> {
    RPCError::Network(NetworkError::new(error))
}

impl RaftNetwork<TypeConfig> for PeerConnection {
    async fn append_entries(
        &mut self,
        message: AppendEntriesRequest<TypeConfig>,
        option: RPCOption,
    ) -> RpcResult<AppendEntriesResponse<NodeId>, RaftError<NodeId>> {
        self.peers.replication_gate.wait_until_open().await;
        self.send_rpc(APPEND_PATH, &message, option.hard_ttl()).await
    }

    async fn install_snapshot(
        &mut self,
        message: InstallSnapshotRequest<TypeConfig>,
        option: RPCOption,
    ) -> RpcResult<InstallSnapshotResponse<NodeId>, RaftError<NodeId, InstallSnapshotError>> {
        self.send_rpc(SNAPSHOT_PATH, &message, option.hard_ttl()).await
    }

    async fn vote(
        &mut self,
        message: VoteRequest<NodeId>,
        option: RPCOption,
    ) -> RpcResult<VoteResponse<NodeId>, RaftError<NodeId>> {
        self.send_rpc(VOTE_PATH, &message, option.hard_ttl()).await
    }

    fn backoff(&self) -> Backoff {
        Backoff::new(std::iter::repeat(RETRY_INTERVAL))
    }
}
