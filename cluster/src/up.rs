//! `up`: runs a whole cluster, from the start of its nodes to their end.

use std::io::Write;
use std::net::{Ipv4Addr, Ipv6Addr, TcpListener};
use std::path::Path;
use std::process::Stdio;
use std::time::Duration;

use anyhow::Context;
use fwit_http_server::listen::{PORT_FLAGS, port_in_use_message};
use tokio::process::{Child, ChildStdin, Command};

use crate::control::{self, PingResponse};
use crate::flags::{API_KEY_ENV, ClusterFlags, UpFlags};
use crate::node::node_name;
use crate::raft::NodeId;

/// Runs a cluster until `stop` completes. Each node is this executable, run with the `node`
/// command. `on_ready` is called when the nodes have a leader.
///
/// # Errors
/// When a port is in use, a node does not start, the data folder can't be used, or `on_ready`
/// fails.
pub async fn run_cluster(
    flags: Box<UpFlags>,
    stop: impl Future<Output = ()>,
    on_ready: impl FnOnce(&[StartedNode]) -> anyhow::Result<()>,
) -> anyhow::Result<()> {
    flags.cluster.validate()?;
    ensure_ports_free(&flags.cluster)?;
    tokio::pin!(stop);
    let temporary;
    let data = match &flags.data {
        Some(data) => data.as_path(),
        None => {
            temporary = tempfile::Builder::new().prefix("fwit-cluster-").tempdir()?;
            temporary.path()
        }
    };
    let mut nodes = Vec::new();
    for id in flags.cluster.node_ids() {
        nodes.push(spawn_node_process(&flags.cluster, id, data)?);
    }

    let started = tokio::select! {
        started = wait_for_leader(&flags.cluster, &mut nodes) => started.map(Some),
        () = &mut stop => Ok(None),
    };
    if let Ok(Some(pings)) = &started {
        on_ready(&describe_nodes(&flags.cluster, &nodes, pings))?;
        tokio::select! {
            () = supervise_nodes(&flags, data, &mut nodes) => {}
            () = &mut stop => {}
        }
    }
    stop_all_nodes(nodes).await;
    started.map(drop)
}

/// A node that is ready.
#[derive(Clone, Debug)]
pub struct StartedNode {
    /// `n1`.
    pub name: String,
    /// Its address for clients.
    pub url: String,
    /// `leader` or `follower`.
    pub role: String,
    /// Its process.
    pub pid: u32,
}

/// `pings` has one response for each node.
fn describe_nodes(
    cluster: &ClusterFlags,
    nodes: &[NodeProcess],
    pings: &[PingResponse],
) -> Vec<StartedNode> {
    let described = nodes.iter().zip(pings).map(|(node, ping)| StartedNode {
        name: node_name(node.id),
        url: cluster.public_url(node.id),
        role: ping.role.clone(),
        pid: node.child.id().unwrap_or(0),
    });
    described.collect()
}

/// Prints the nodes: `pid: n1 123`, then `node: n1 URL ROLE`, then `ready`.
pub fn print_started_nodes(nodes: &[StartedNode]) -> anyhow::Result<()> {
    let mut out = std::io::stdout().lock();
    for node in nodes {
        writeln!(out, "pid: {} {}", node.name, node.pid)?;
    }
    for node in nodes {
        writeln!(out, "node: {} {} {}", node.name, node.url, node.role)?;
    }
    writeln!(out, "ready")?;
    out.flush()?;
    Ok(())
}

/// How long a node may take to stop before it is killed.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(5);

/// A node's process.
///
/// A node stops when its standard input ends. This process has the other end of the pipe, so the
/// nodes stop with it, even after a crash.
struct NodeProcess {
    id: NodeId,
    child: Child,
    /// The node stops when this is dropped. It is kept separately, because waiting for a child
    /// closes the child's standard input.
    stdin: Option<ChildStdin>,
}

fn spawn_node_process(
    cluster: &ClusterFlags,
    id: NodeId,
    data_folder: &Path,
) -> anyhow::Result<NodeProcess> {
    let mut command = Command::new(std::env::current_exe()?);
    command
        .arg("node")
        .arg(format!("--id={id}"))
        .arg("--exit-on-stdin-eof")
        .arg("--data")
        .arg(data_folder);
    command.args(cluster.to_args()).stdin(Stdio::piped()).stdout(Stdio::null()).kill_on_drop(true);
    // Ctrl-C in the terminal reaches only this process, which decides when the nodes stop.
    #[cfg(unix)]
    command.process_group(0);
    match &cluster.api_key {
        Some(key) => command.env(API_KEY_ENV, key),
        None => command.env_remove(API_KEY_ENV),
    };
    let mut child = command.spawn().with_context(|| format!("cannot start n{id}"))?;
    let stdin = child.stdin.take();
    Ok(NodeProcess { id, child, stdin })
}

async fn stop_all_nodes(mut nodes: Vec<NodeProcess>) {
    for node in &mut nodes {
        drop(node.stdin.take());
    }
    for NodeProcess { id, child, .. } in &mut nodes {
        if tokio::time::timeout(SHUTDOWN_TIMEOUT, child.wait()).await.is_err() {
            eprintln!("fwit-cluster: n{id} did not stop; killed");
            // It may have ended in the meantime.
            let _ = child.kill().await;
        }
    }
}

/// Checks that the cluster's ports are free, so that a conflict is reported before any node starts.
fn ensure_ports_free(cluster: &ClusterFlags) -> anyhow::Result<()> {
    for id in cluster.node_ids() {
        let public = cluster.public_port(id);
        for port in cluster.extra_port_range(id).chain([public, cluster.peer_address(id)?.port()]) {
            anyhow::ensure!(
                TcpListener::bind((Ipv4Addr::LOCALHOST, port)).is_ok(),
                port_in_use_message(port, PORT_FLAGS)
            );
        }
        if let Err(error) = TcpListener::bind((Ipv6Addr::LOCALHOST, public)) {
            anyhow::ensure!(
                error.kind() != std::io::ErrorKind::AddrInUse,
                port_in_use_message(public, PORT_FLAGS)
            );
        }
    }
    Ok(())
}

/// How long the nodes may take to find a leader.
const STARTUP_TIMEOUT: Duration = Duration::from_secs(30);
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// Waits until all nodes agree on a leader, and have caught up with it.
async fn wait_for_leader(
    cluster: &ClusterFlags,
    nodes: &mut [NodeProcess],
) -> anyhow::Result<Vec<PingResponse>> {
    let client = control::build_http_client()?;
    let deadline = tokio::time::Instant::now() + STARTUP_TIMEOUT;
    loop {
        for NodeProcess { id, child, .. } in nodes.iter_mut() {
            if let Some(status) = child.try_wait()? {
                anyhow::bail!("n{id} stopped while starting ({status})");
            }
        }
        let ping_requests = cluster.node_ids().map(|id| {
            control::ping_node(&client, cluster.public_url(id), cluster.api_key.as_deref())
        });
        let pings: Vec<_> =
            futures_util::future::join_all(ping_requests).await.into_iter().flatten().collect();
        if pings.len() == nodes.len() && have_caught_up_with_one_leader(&pings) {
            return Ok(pings);
        }
        anyhow::ensure!(
            tokio::time::Instant::now() < deadline,
            "the nodes found no leader within {} s ({} of {} respond)",
            STARTUP_TIMEOUT.as_secs(),
            pings.len(),
            nodes.len()
        );
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

fn have_caught_up_with_one_leader(pings: &[PingResponse]) -> bool {
    let Some(leader) = pings.first().and_then(PingResponse::leader_url) else { return false };
    pings.iter().all(|ping| ping.caught_up && ping.leader_url() == Some(leader))
}

/// Reports nodes that end, and restarts them if `--restart-s` is set, for as long as it is polled.
async fn supervise_nodes(flags: &UpFlags, data_folder: &Path, nodes: &mut [NodeProcess]) {
    let supervisors = nodes.iter_mut().map(|node| supervise_node(flags, data_folder, node));
    futures_util::future::join_all(supervisors).await;
    std::future::pending::<()>().await;
}

/// Returns when the node has ended and is not restarted.
async fn supervise_node(flags: &UpFlags, data_folder: &Path, node: &mut NodeProcess) {
    let id = node.id;
    loop {
        match node.child.wait().await {
            Ok(status) => eprintln!("fwit-cluster: n{id} ended ({status})"),
            Err(error) => return eprintln!("fwit-cluster: n{id}: {error}"),
        }
        let Some(seconds) = flags.restart_s else {
            return eprintln!("fwit-cluster: `fwit-cluster node --id {id} ...` restarts it");
        };
        tokio::time::sleep(Duration::from_secs_f64(seconds)).await;
        match spawn_node_process(&flags.cluster, id, data_folder) {
            Ok(restarted) => {
                *node = restarted;
                eprintln!("fwit-cluster: n{id} is restarting");
            }
            Err(error) => return eprintln!("fwit-cluster: n{id}: {error:#}"),
        }
    }
}
