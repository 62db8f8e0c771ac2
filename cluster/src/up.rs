//! `up`: runs a whole cluster, from the start of its nodes to their end.

mod free_ports;
mod node_process;
mod readiness;
mod started_node;
mod supervisor;

use self::free_ports::ensure_ports_free;
use self::node_process::{spawn_node_process, stop_all_nodes};
use self::readiness::wait_for_leader;
use self::started_node::describe_nodes;
use self::supervisor::supervise_nodes;
use crate::flags::UpFlags;

pub use self::started_node::{StartedNode, print_started_nodes};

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
