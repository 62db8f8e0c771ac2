//! Reacts to nodes that end while the cluster runs.

use std::path::Path;
use std::time::Duration;

use super::node_process::{NodeProcess, spawn_node_process};
use crate::flags::UpFlags;

/// Reports nodes that end, and restarts them if `--restart-s` is set, for as long as it is polled.
pub(super) async fn supervise_nodes(
    flags: &UpFlags,
    data_folder: &Path,
    nodes: &mut [NodeProcess],
) {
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
