//! Checks that the cluster's ports are free, so that a conflict is reported before any node starts.

use std::net::{Ipv4Addr, Ipv6Addr, TcpListener};

use fwit_http_server::listen::{PORT_FLAGS, port_in_use_message};

use crate::flags::ClusterFlags;

pub(super) fn ensure_ports_free(cluster: &ClusterFlags) -> anyhow::Result<()> {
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
