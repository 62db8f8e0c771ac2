//! What the gateway prints at startup: its warnings, its addresses and the page's link.

use tokio::net::TcpListener;

use crate::access::http_origin;
use crate::flags::{GatewayFlags, NodeConfig, admin_name};
use crate::key::GatewayApiKey;
use crate::proxy::{GatewayState, ProxiedNode};

/// The host in all printed addresses.
const LOOPBACK_HOST: &str = "127.0.0.1";

/// `listeners` are those of each node.
pub(super) fn startup_lines(
    flags: &GatewayFlags,
    gateway: &GatewayState,
    listeners: &[Vec<TcpListener>],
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

    let addresses = listeners.first().into_iter().flatten().filter_map(|l| l.local_addr().ok());
    let addresses = Vec::from_iter(addresses.map(|address| address.ip().to_string())).join(", ");
    lines.push(format!("extra addresses: {addresses}, and l1.localhost, l2.localhost ..."));

    lines.extend(gateway.policy.origins.iter().map(|origin| format!("allowed: pages of {origin}")));
    if let Some(token) = &gateway.policy.token {
        lines.push(format!("token: every path begins with {token}"));
    }
    if let Some(port) = gateway.policy.page_port {
        lines.push(format!("open: {}", page_link(flags, gateway, port)));
    }
    lines
}

/// The address of the page, with its form filled in.
fn page_link(flags: &GatewayFlags, gateway: &GatewayState, page_port: u16) -> String {
    let url = |proxied: &ProxiedNode| proxied.gateway_url(LOOPBACK_HOST, &gateway.policy);
    let (nodes, admins) = gateway.nodes.split_at(flags.nodes.len());

    let named_urls = Vec::from_iter(
        nodes.iter().map(|proxied| format!("{}={}", proxied.node.name, url(proxied))),
    );
    let page = http_origin(LOOPBACK_HOST, page_port);
    let mut link = format!("{page}/#/?nodes={}", named_urls.join(","));
    if let Some(protocol) = &flags.protocol {
        link += &format!("&dialect={protocol}");
    }
    let raft = raft_addresses(flags, nodes);
    if !raft.is_empty() {
        link += &format!("&raft={raft}");
    }
    if !admins.is_empty() {
        let admin_url = |proxied: &ProxiedNode| {
            let name = admin_name(&proxied.node.name);
            admins.iter().find(|admin| admin.node.name == name).map(url).unwrap_or_default()
        };
        link += &format!("&admin={}", Vec::from_iter(nodes.iter().map(admin_url)).join(","));
    }
    link + "&load=light"
}

/// Those of `--raft`, or else the nodes' hosts if they tell the nodes apart. The page needs them,
/// because it sees only the gateway's host.
fn raft_addresses(flags: &GatewayFlags, nodes: &[ProxiedNode]) -> String {
    let hosts = Vec::from_iter(nodes.iter().filter_map(|proxied| proxied.node.url.host_str()));
    let are_distinct = hosts.len() > 1
        && hosts.iter().enumerate().all(|(index, host)| !hosts[..index].contains(host));
    if flags.raft.is_empty() && are_distinct { hosts.join(",") } else { flags.raft.join(",") }
}

/// Warnings about flags and nodes that expose the key or the gateway.
pub(super) fn security_warnings(
    flags: &GatewayFlags,
    nodes: &[NodeConfig],
    key: Option<&GatewayApiKey>,
) -> Vec<String> {
    let mut warnings = Vec::new();
    if flags.insecure {
        warnings.push(
            "--insecure: no certificate is checked; anyone on the network path to the nodes can \
             read the key and change what is sent"
                .to_owned(),
        );
    }
    if flags.listen_all {
        warnings.push(
            "--listen-all: every machine that reaches this one and knows the token may use the \
             gateway; token and requests are not encrypted"
                .to_owned(),
        );
    }
    for node in nodes.iter().filter(|_| key.is_some()) {
        let host = node.url.host_str().unwrap_or_default();
        let is_local = is_loopback_host(host);
        if node.url.scheme() == "http" && !is_local {
            warnings.push(format!("{}: the key goes to {host} unencrypted", node.name));
        }
    }
    warnings
}

fn is_loopback_host(host: &str) -> bool {
    host == "localhost"
        || host
            .trim_matches(['[', ']'])
            .parse::<std::net::IpAddr>()
            .is_ok_and(|ip| ip.is_loopback())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_that_begins_like_a_loopback_address_is_not_one() {
        assert_eq!(
            ["127.0.0.2", "[::1]", "127.example.com"].map(is_loopback_host),
            [true, true, false]
        );
    }
}
