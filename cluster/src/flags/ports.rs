//! Derives each node's ports from the flags.

use std::net::{Ipv4Addr, SocketAddr};

use super::{ClusterFlags, node_index};
use crate::raft::NodeId;

/// From `--port` to the first peer port, unless `--peer-port` is given.
const PEER_PORT_OFFSET: u16 = 1000;
/// From `--port` to the first additional port.
pub(super) const EXTRA_PORT_OFFSET: u16 = 10_000;

impl ClusterFlags {
    /// The first peer port.
    ///
    /// # Errors
    /// When the public port plus the offset is not a valid port.
    pub fn first_peer_port(&self) -> anyhow::Result<u16> {
        self.peer_port.or_else(|| self.port.checked_add(PEER_PORT_OFFSET)).ok_or_else(|| {
            anyhow::anyhow!("--port {} leaves no room for peer ports; use --peer-port", self.port)
        })
    }

    /// A node's public port.
    pub fn public_port(&self, id: NodeId) -> u16 {
        self.port + node_index(id)
    }

    /// A node's additional public ports.
    pub fn extra_port_range(&self, id: NodeId) -> std::ops::Range<u16> {
        let first = self.port.saturating_add(EXTRA_PORT_OFFSET + node_index(id) * self.extra_ports);
        first..first.saturating_add(self.extra_ports)
    }

    /// The additional ports of all nodes as the page's links have them: `17101-17108,17109-17116`.
    pub fn extra_port_list(&self) -> Option<String> {
        let ranges = self.node_ids().map(|id| self.extra_port_range(id));
        let ranges = ranges.map(|ports| format!("{}-{}", ports.start, ports.end - 1));
        (self.extra_ports > 0).then(|| ranges.collect::<Vec<_>>().join(","))
    }

    /// A node's public URL.
    pub fn public_url(&self, id: NodeId) -> String {
        format!("http://127.0.0.1:{}", self.public_port(id))
    }

    /// A node's peer address.
    ///
    /// # Errors
    /// As [`Self::first_peer_port`].
    pub fn peer_address(&self, id: NodeId) -> anyhow::Result<SocketAddr> {
        Ok(SocketAddr::from((Ipv4Addr::LOCALHOST, self.first_peer_port()? + node_index(id))))
    }
}
