//! What `up` reports about the nodes once they are ready.

use std::io::Write;

use super::node_process::NodeProcess;
use crate::control::PingResponse;
use crate::flags::ClusterFlags;
use crate::node::node_name;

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
pub(super) fn describe_nodes(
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
