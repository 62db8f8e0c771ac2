//! Builds the page's link, with the gateway's nodes in its form.

use super::LOOPBACK_HOST;
use crate::flags::GatewayFlags;
use crate::proxy::{GatewayState, ProxiedNode};
use crate::url_host::http_origin;

/// The address of the page, with its form filled in.
pub(super) fn page_link(flags: &GatewayFlags, gateway: &GatewayState, page_port: u16) -> String {
    let url = |proxied: &ProxiedNode| proxied.gateway_url(LOOPBACK_HOST, &gateway.policy);
    let (admins, nodes): (Vec<&ProxiedNode>, Vec<&ProxiedNode>) =
        gateway.nodes.iter().partition(|proxied| proxied.node.admin_of.is_some());

    let named_urls = Vec::from_iter(
        nodes.iter().map(|proxied| format!("{}={}", proxied.node.name, url(proxied))),
    );
    let page = http_origin(LOOPBACK_HOST, page_port);
    let mut link = format!("{page}/#/?nodes={}", named_urls.join(","));
    if let Some(protocol) = &flags.protocol {
        link += &format!("&dialect={protocol}");
    }
    let raft = raft_addresses(flags, &nodes);
    if !raft.is_empty() {
        link += &format!("&raft={raft}");
    }
    if !admins.is_empty() {
        let admin_url = |proxied: &ProxiedNode| {
            let name = Some(&proxied.node.name);
            admins
                .iter()
                .copied()
                .find(|admin| admin.node.admin_of.as_ref() == name)
                .map(url)
                .unwrap_or_default()
        };
        link +=
            &format!("&admin={}", Vec::from_iter(nodes.iter().copied().map(admin_url)).join(","));
    }
    link + "&load=light"
}

/// Those of `--raft`, or else the nodes' hosts if they tell the nodes apart. The page needs them,
/// because it sees only the gateway's host.
fn raft_addresses(flags: &GatewayFlags, nodes: &[&ProxiedNode]) -> String {
    let hosts = Vec::from_iter(nodes.iter().filter_map(|proxied| proxied.node.url.host_str()));
    let are_distinct = hosts.len() > 1
        && hosts.iter().enumerate().all(|(index, host)| !hosts[..index].contains(host));
    if flags.raft.is_empty() && are_distinct { hosts.join(",") } else { flags.raft.join(",") }
}
