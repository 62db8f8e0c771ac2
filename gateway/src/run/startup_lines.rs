//! What the gateway prints when its ports are open.

use super::LOOPBACK_HOST;
use super::page_link::page_link;
use super::ports::BoundPort;
use crate::flags::GatewayFlags;
use crate::proxy::GatewayState;

/// `node_ports` are the ports of the nodes. They all have the same addresses.
pub(super) fn startup_lines(
    flags: &GatewayFlags,
    gateway: &GatewayState,
    node_ports: &[BoundPort],
) -> Vec<String> {
    let mut lines = Vec::new();
    for proxied in &gateway.nodes {
        let url = proxied.gateway_url(LOOPBACK_HOST, &gateway.policy);
        lines.push(format!("gateway: {} {url} -> {}", proxied.node.name, proxied.node.url));
    }
    if let Some(key) = &gateway.key {
        let variable = flags.key_env.as_deref().unwrap_or_default();
        lines.push(format!("key: from {variable}, in the header {}", key.header_name()));
    }

    let addresses = node_ports.first().into_iter().flat_map(BoundPort::local_addresses);
    let addresses = Vec::from_iter(addresses.map(|address| address.ip().to_string())).join(", ");
    lines.push(format!("extra addresses: {addresses}, and l1.localhost, l2.localhost ..."));

    lines.extend(gateway.policy.origins.iter().map(|origin| format!("allowed: pages of {origin}")));
    if let Some(token) = &gateway.policy.token {
        lines.push(format!("token: every path begins with {}", token.as_path_prefix()));
    }
    if let Some(port) = gateway.policy.page_port {
        lines.push(format!("open: {}", page_link(flags, gateway, port)));
    }
    lines
}
