//! Waits until the nodes of a build respond.

use std::net::{TcpStream, ToSocketAddrs as _};
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use fwit_engine::environment::TransportResponse;
use fwit_plan::plan::ClusterConfig;

use crate::native::NativeClientConfig;
use crate::node_probe::fetch_node_status;
use crate::runtime::block_on_local;

/// How long nodes may take to respond and to elect a leader.
const READY_TIMEOUT: Duration = Duration::from_secs(120);
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// Timeout of a single readiness probe.
pub const PROBE_TIMEOUT: Duration = Duration::from_secs(10);

/// Waits until `is_ready` succeeds, for two minutes at most. An error of `is_alive` ends the wait.
pub fn wait_until_ready(
    mut is_alive: impl FnMut() -> Result<()>,
    is_ready: impl Fn() -> Result<()>,
) -> Result<()> {
    let started = Instant::now();
    loop {
        is_alive()?;
        match is_ready() {
            Err(_) if started.elapsed() < READY_TIMEOUT => thread::sleep(POLL_INTERVAL),
            result => {
                return result.with_context(|| format!("after {} s", READY_TIMEOUT.as_secs()));
            }
        }
    }
}

pub fn check_port_accepts_connections(host: &str, port: u16) -> Result<()> {
    let mut addresses =
        (host, port).to_socket_addrs().with_context(|| format!("cannot find {host}"))?;
    ensure!(
        addresses.any(|address| TcpStream::connect_timeout(&address, PROBE_TIMEOUT).is_ok()),
        "{host} accepts no connection on port {port}"
    );
    Ok(())
}

/// Checks that every node responds and, if the protocol reports a leader, that there is one.
pub fn check_cluster_ready(
    cluster: &ClusterConfig,
    client_config: &NativeClientConfig,
) -> Result<()> {
    let ClusterProbe { responding, has_leader } = probe_cluster(cluster, client_config)?;
    let nodes = cluster.nodes.iter().map(|node| node.url.to_string()).collect::<Vec<_>>();
    ensure!(
        responding == nodes.len() && has_leader,
        "{responding} of {} nodes respond{}. They are expected at {}",
        nodes.len(),
        if has_leader { "" } else { ", and none is the leader" },
        nodes.join(", ")
    );
    Ok(())
}

struct ClusterProbe {
    /// The number of nodes that respond.
    responding: usize,
    /// Also true if the protocol reports no leader.
    has_leader: bool,
}

fn probe_cluster(
    cluster: &ClusterConfig,
    client_config: &NativeClientConfig,
) -> Result<ClusterProbe> {
    // On a separate thread, because the caller's may already run an async runtime.
    let replies = thread::scope(|scope| {
        scope
            .spawn(|| block_on_local(fetch_node_statuses(cluster, client_config))?)
            .join()
            .unwrap_or_else(|_| Ok(Vec::new()))
    })?;
    let protocol = &cluster.protocol;
    let statuses =
        replies.iter().filter_map(|reply| protocol.parse_node_status(reply.text.as_deref()?));
    let has_leader = !protocol.supports_leader_discovery()
        || statuses.into_iter().any(|status| {
            status.is_leader == Some(true)
                || status.leader_url.is_some()
                || status.leader_host.is_some()
        });
    Ok(ClusterProbe { responding: replies.len(), has_leader })
}

async fn fetch_node_statuses(
    cluster: &ClusterConfig,
    client_config: &NativeClientConfig,
) -> Result<Vec<TransportResponse>> {
    let transport = client_config.transport_for(cluster)?;
    let mut replies = Vec::new();
    for node in &cluster.nodes {
        let reply = fetch_node_status(&transport, cluster, node, client_config.network.clock).await;
        // A node that responds with a server error is not ready yet.
        replies.extend(reply.and_then(Result::ok).filter(|r| r.redirect || r.status < 500));
    }
    Ok(replies)
}
