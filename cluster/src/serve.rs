//! `node`: opens the node's ports, starts the node, and serves it until a signal stops it.

use std::time::Duration;

use fwit_http_server::listen;
use fwit_http_server::shutdown::shutdown_signal;

use crate::flags::NodeFlags;
use crate::http;
use crate::node::ClusterNode;

/// Runs a node until a signal, or the end of standard input, stops it.
///
/// # Errors
/// When a port is in use, the data folder cannot be used, or consensus does not start.
pub async fn run_node(flags: Box<NodeFlags>) -> anyhow::Result<()> {
    fwit_process::raise_open_file_limit();
    flags.cluster.validate()?;
    let nodes = flags.cluster.nodes;
    anyhow::ensure!(
        flags.cluster.node_ids().contains(&flags.id),
        "--id {} is not one of {nodes} nodes",
        flags.id
    );
    let stopped = shutdown_signal(flags.exit_on_stdin_eof)?;
    let peers =
        listen::bind_address(flags.cluster.peer_address(flags.id)?, listen::PORT_FLAGS).await?;
    let mut public = listen::bind_loopback_v4_and_v6(flags.cluster.public_port(flags.id)).await?;
    for port in flags.cluster.extra_port_range(flags.id) {
        public.extend(listen::bind_loopback_v4_and_v6(port).await?);
    }
    let node = ClusterNode::start(&flags).await?;
    tokio::spawn(listen::serve_http(peers, http::peer_router(&node)));
    node.bootstrap_and_spawn_tasks().await?;
    for listener in public {
        tokio::spawn(listen::serve_http(listener, http::public_router(&node)));
    }
    stopped.await;
    // All acknowledged writes are on disk, so it does no harm if the shutdown does not finish.
    let _ = tokio::time::timeout(Duration::from_secs(2), node.raft.shutdown()).await;
    Ok(())
}
