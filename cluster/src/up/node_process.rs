//! A node's process.
//!
//! A node stops when its standard input ends. This process has the other end of the pipe, so the
//! nodes stop with it, even after a crash.

use std::path::Path;
use std::process::Stdio;
use std::time::Duration;

use anyhow::Context;
use tokio::process::{Child, ChildStdin, Command};

use crate::flags::{API_KEY_ENV, ClusterFlags};
use crate::raft::NodeId;

/// How long a node may take to stop before it is killed.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(5);

pub(super) struct NodeProcess {
    pub(super) id: NodeId,
    pub(super) child: Child,
    /// The node stops when this is dropped. It is kept separately, because waiting for a child
    /// closes the child's standard input.
    stdin: Option<ChildStdin>,
}

pub(super) fn spawn_node_process(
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

pub(super) async fn stop_all_nodes(mut nodes: Vec<NodeProcess>) {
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
