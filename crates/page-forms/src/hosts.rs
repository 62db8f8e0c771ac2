//! The hosts that a plan's load goes to.

use fwit_plan::plan::serialization::{PlanFile, to_plan_file};
use fwit_plan::plan::{BaseUrl, Plan};
use fwit_plan::protocol::CUSTOM_PROTOCOL;
use fwit_plan::url_parts::without_scheme;
use fwit_view_model::number_format::join_with_and;

/// The nodes, and those of their extra addresses that are more than another name for a port of this
/// machine.
pub(crate) fn node_addresses(file: &PlanFile) -> Vec<BaseUrl> {
    let mut addresses = Vec::new();
    for node in file.cluster.nodes.iter().filter(|_| !file.is_simulated()) {
        let Ok(url) = BaseUrl::parse(&node.url) else { continue };
        let is_alias = |other: &BaseUrl| {
            url.is_loopback() && other.is_loopback() && other.port() == url.port()
        };
        let extra = node.extra_addresses.iter().flat_map(|url| BaseUrl::parse(url));
        addresses.push(url.clone());
        addresses.extend(extra.filter(|other| !is_alias(other)));
    }
    addresses
}

/// `api.example`, `10.0.0.1:8080`, or `127.0.0.1` for the nodes of a cluster. The user's own requests
/// may go to different applications, so their ports are listed.
pub(crate) fn describe_hosts(plan: &Plan) -> String {
    let nodes = Vec::from_iter(plan.cluster.nodes.iter().map(|node| node.url.clone()));
    let mut hosts = Vec::<(String, Vec<BaseUrl>)>::new();
    for url in node_addresses(&to_plan_file(plan)) {
        match hosts.iter_mut().find(|(host, _)| host == url.host()) {
            // Extra ports lead to the same node.
            Some((_, urls)) => urls.extend(nodes.contains(&url).then_some(url)),
            None => hosts.push((url.host().into(), vec![url])),
        }
    }
    let describe = |(host, urls): (String, Vec<BaseUrl>)| {
        let mut ports = Vec::from_iter(urls.iter().map(|url| url.port().to_string()));
        ports.dedup();
        match ports.len() {
            1 => host_and_port(&urls[0]),
            _ if plan.cluster.protocol.name() != CUSTOM_PROTOCOL => host,
            _ => format!("{host} (ports {})", ports.join(", ")),
        }
    };
    join_with_and(&Vec::from_iter(hosts.into_iter().map(describe)))
}

/// Without the scheme's default port.
pub(crate) fn host_and_port(url: &BaseUrl) -> String {
    without_scheme(&url.origin()).into()
}
