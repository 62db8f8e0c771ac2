//! The search for a node's extra addresses (`lanes` in files) among local host names. It sends no
//! requests itself, but evaluates those of the connection check.
//!
//! Invariant: a host name becomes an extra address only after it has responded like the node
//! itself.

use std::iter;

use fwit_plan::plan::{BaseUrl, NodeConfig, Plan};
use fwit_plan::protocol::OperationKind;
use fwit_quantities::sample::HttpVersion;

use crate::diagnostics::connection_check::{AddressProbeResult, NodeConnectionCheck};
use crate::environment::ConcurrencyLimits;

/// Connections that a browser opens to one HTTP/1.1 origin, so per extra address.
pub const CONNECTIONS_PER_ORIGIN: u32 = ConcurrencyLimits::BROWSER.per_address;
/// Connections that a browser opens in total.
const MAX_BROWSER_CONNECTIONS: u32 = ConcurrencyLimits::BROWSER.total;

/// Why a node got no extra addresses.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ExtraAddressError {
    /// The node's own address does not respond like a node. The connection check shows the reason.
    NodeUnreachable,
    /// Its status needs an API key, and the search had none.
    NeedsKey,
    /// It uses HTTP/2 or HTTP/3, where one connection has many requests at a time.
    Multiplexed,
    /// This address did not respond.
    AliasUnreachable(BaseUrl),
    /// A different server responds at this address, or that can't be ruled out.
    DifferentServer(BaseUrl),
}

/// The result of the search for one node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ExtraAddressSearchResult {
    /// The node's own address.
    pub url: BaseUrl,
    /// Its extra addresses, its own address first.
    pub extra_addresses: Result<Vec<BaseUrl>, ExtraAddressError>,
}

/// A node's own address, and `l1.localhost`, `l2.localhost` … with its port and base path, except
/// for names that other nodes use.
pub fn candidate_addresses(plan: &Plan, node: &NodeConfig, count: usize) -> Vec<BaseUrl> {
    let others = plan.cluster.nodes.iter().filter(|n| n.url != node.url);
    let taken: Vec<&BaseUrl> = others
        .flat_map(|n| iter::once(&n.url).chain(&n.extra_addresses))
        .chain([&node.url])
        .collect();
    let more = (1..).map(|i| node.url.with_host(&format!("l{i}.localhost")));
    let more = more.filter(|name| !taken.contains(&name));
    iter::once(node.url.clone()).chain(more).take(count).collect()
}

/// The plan for the connection check that searches for extra addresses. It contains the selected
/// local nodes, each with its first and last candidate address. `None` if there is nothing to
/// check.
pub fn address_probe_plan(plan: &Plan, is_selected: impl Fn(&NodeConfig) -> bool) -> Option<Plan> {
    let count = addresses_needed_per_node(plan);
    if count < 2 || plan.cluster.sim.is_some() {
        return None;
    }
    let mut probe_plan = plan.clone();
    probe_plan.cluster.nodes.retain(|n| n.url.is_loopback() && is_selected(n));
    for node in &mut probe_plan.cluster.nodes {
        // The first candidate is the node's own address.
        let mut aliases = candidate_addresses(plan, node, count).into_iter().skip(1);
        let first = aliases.next();
        node.extra_addresses = first.into_iter().chain(aliases.next_back()).collect();
    }
    (!probe_plan.cluster.nodes.is_empty()).then_some(probe_plan)
}

/// The search result for each node of the plan that was checked.
pub fn address_search_results(
    plan: &Plan,
    checks: &[NodeConnectionCheck],
) -> Vec<ExtraAddressSearchResult> {
    let count = addresses_needed_per_node(plan);
    let nodes = plan.cluster.nodes.iter();
    nodes
        .filter_map(|node| {
            let node_url = node.url.to_string();
            let mut facts = checks.iter().map(|check| check.addresses.as_slice());
            let facts = facts.find(|facts| facts.first().is_some_and(|f| f.url == node_url))?;
            let extra_addresses = verify_addresses_reach_node(node, facts)
                .map(|()| candidate_addresses(plan, node, count));
            Some(ExtraAddressSearchResult { url: node.url.clone(), extra_addresses })
        })
        .collect()
}

/// Checks that the candidate addresses reach the node.
fn verify_addresses_reach_node(
    node: &NodeConfig,
    probe_results: &[AddressProbeResult],
) -> Result<(), ExtraAddressError> {
    let [node_result, alias_results @ ..] = probe_results else {
        return Err(ExtraAddressError::NodeUnreachable);
    };
    if matches!(node_result.status, Some(401 | 403)) && !node_result.has_login {
        return Err(ExtraAddressError::NeedsKey);
    }
    if !responds_as_node(node_result) {
        return Err(ExtraAddressError::NodeUnreachable);
    }
    if is_multiplexed(node_result) {
        return Err(ExtraAddressError::Multiplexed);
    }
    // The names resolve to 127.0.0.1 or [::1]. For a node at 127.0.0.2, that can be another program
    // with the same port.
    let is_other_loopback = node.url.host().starts_with("127.") && node.url.host() != "127.0.0.1";
    for name in alias_results {
        let url = BaseUrl::parse(&name.url).map_err(|_| ExtraAddressError::NodeUnreachable)?;
        if !name.readable {
            return Err(ExtraAddressError::AliasUnreachable(url));
        }
        let is_unidentified = node_result.node.is_none() && is_other_loopback;
        let is_same_node = responds_as_node(name) && name.node == node_result.node;
        if is_unidentified || !is_same_node {
            return Err(ExtraAddressError::DifferentServer(url));
        }
    }
    Ok(())
}

/// Whether the address itself returned a valid status response for the protocol.
fn responds_as_node(probe_result: &AddressProbeResult) -> bool {
    probe_result.readable
        && probe_result.protocol_fits
        && probe_result.redirects_to.is_none()
        && !probe_result.hidden_redirect
}

/// A probe's result is sent to the page, and has the HTTP version only as its label.
pub fn is_multiplexed(probe_result: &AddressProbeResult) -> bool {
    let versions = [HttpVersion::Http2, HttpVersion::Http3];
    versions.iter().any(|version| version.label() == probe_result.http_version)
}

/// How many clients can send to one node at the same time. With leader-sticky clients, all of them
/// use the leader. So do writes, which are redirected there. Otherwise, a node has the clients
/// whose home it is. Homes are chosen at random, so this is 1.5 times the average.
pub fn max_clients_per_node(plan: &Plan) -> u32 {
    let all = plan.load.total_clients();
    let operations = plan.cluster.protocol.operations();
    let weighted = (0..operations.len()).filter(|op| plan.has_weight(*op));
    let mut sent = weighted.chain(plan.steps_in_mix().map(|step| step.op));
    let writes = sent.any(|op| operations[op].kind != OperationKind::Read);
    let stays_home = plan.routing.stays_home() && plan.cluster.protocol.supports_leader_discovery();
    if !stays_home || writes {
        return all;
    }
    let nodes = plan.cluster.nodes.len().max(1) as u64;
    let share = (3 * u64::from(all)).div_ceil(2 * nodes);
    u32::try_from(share).unwrap_or(all).min(all)
}

/// How many addresses each node needs, including its own, so that no client waits for a connection.
/// Fewer if the addresses of all nodes would exceed the browser's limit.
pub fn addresses_needed_per_node(plan: &Plan) -> usize {
    let nodes = plan.cluster.nodes.len().max(1) as u32;
    let max_addresses = (MAX_BROWSER_CONNECTIONS / CONNECTIONS_PER_ORIGIN / nodes).max(1);
    max_clients_per_node(plan).div_ceil(CONNECTIONS_PER_ORIGIN).clamp(1, max_addresses) as usize
}

#[cfg(test)]
mod tests {
    use fwit_plan::plan::preset_plan;

    use super::*;

    fn plan_with_nodes(urls: &[&str]) -> Plan {
        let mut plan = preset_plan("quick").unwrap();
        plan.cluster.nodes = urls
            .iter()
            .enumerate()
            .map(|(i, url)| NodeConfig {
                raft: None,
                admin: None,
                name: format!("n{}", i + 1),
                url: BaseUrl::parse(url).unwrap(),
                extra_addresses: Vec::new(),
            })
            .collect();
        plan
    }

    fn url_strings(urls: &[BaseUrl]) -> Vec<String> {
        urls.iter().map(ToString::to_string).collect()
    }

    #[test]
    fn potential_leader_needs_connections_for_all_clients() {
        let mut plan =
            plan_with_nodes(&["http://127.0.0.1:1", "http://127.0.0.1:2", "http://127.0.0.1:3"]);
        assert_eq!((max_clients_per_node(&plan), addresses_needed_per_node(&plan)), (50, 9));
        plan.routing = fwit_plan::plan::Routing::HOME;
        assert_eq!((max_clients_per_node(&plan), addresses_needed_per_node(&plan)), (50, 9));
        // Reads stay at the home node, with 17 clients each on average.
        plan.mix.iter_mut().for_each(|(op, weight)| *weight = u32::from(op == "get"));
        assert_eq!((max_clients_per_node(&plan), addresses_needed_per_node(&plan)), (25, 5));
        plan.load.clients = 6;
        assert_eq!(addresses_needed_per_node(&plan), 1);
        plan.routing = fwit_plan::plan::Routing::STICKY_NODE;
        plan.load.clients = 0;
        assert_eq!(addresses_needed_per_node(&plan), 1);
    }

    #[test]
    fn all_addresses_together_stay_within_the_browsers_limit() {
        for (nodes, extra_addresses) in [(1, 42), (3, 14), (5, 8), (64, 1)] {
            let urls: Vec<String> = (1..=nodes).map(|i| format!("http://127.0.0.1:{i}")).collect();
            let mut plan = plan_with_nodes(&urls.iter().map(String::as_str).collect::<Vec<_>>());
            plan.load.clients = 1_000;
            assert_eq!(addresses_needed_per_node(&plan), extra_addresses, "{nodes} nodes");
            assert!(
                nodes * extra_addresses as u32 * CONNECTIONS_PER_ORIGIN
                    <= MAX_BROWSER_CONNECTIONS.max(64 * 6)
            );
        }
    }

    #[test]
    fn candidates_keep_port_and_path_and_skip_other_nodes() {
        let plan = plan_with_nodes(&["http://l2.localhost:1/insi", "http://l1.localhost:1/insi"]);
        assert_eq!(
            url_strings(&candidate_addresses(&plan, &plan.cluster.nodes[0], 3)),
            [
                "http://l2.localhost:1/insi",
                "http://l3.localhost:1/insi",
                "http://l4.localhost:1/insi"
            ]
        );
    }

    #[test]
    fn local_nodes_are_probed_at_two_candidate_addresses() {
        let mut plan =
            plan_with_nodes(&["http://127.0.0.1:1", "http://10.0.0.1:1", "http://127.0.0.1:2"]);
        let probed = address_probe_plan(&plan, |n| n.url.port() == 1).unwrap();
        assert_eq!(probed.cluster.nodes.len(), 1);
        let probed = url_strings(&probed.cluster.nodes[0].extra_addresses);
        assert_eq!(probed, ["http://l1.localhost:1", "http://l8.localhost:1"]);
        for (clients, probed) in [(12, 1), (13, 2), (6, 0)] {
            plan.load.clients = clients;
            let nodes = address_probe_plan(&plan, |_| true).map_or(Vec::new(), |p| p.cluster.nodes);
            assert!(
                nodes.iter().all(|n| n.extra_addresses.len() == probed),
                "{clients}: {nodes:?}"
            );
            assert_eq!(nodes.is_empty(), probed == 0);
        }
        assert_eq!(address_probe_plan(&preset_plan("three regions").unwrap(), |_| true), None);
    }

    fn healthy_probe_result(url: &str, node: Option<&str>) -> AddressProbeResult {
        AddressProbeResult {
            url: url.into(),
            readable: true,
            protocol_fits: true,
            status: Some(200),
            node: node.map(ToString::to_string),
            ..AddressProbeResult::default()
        }
    }

    #[test]
    fn accepts_candidate_only_if_same_node_responds() {
        let name = BaseUrl::parse("http://l1.localhost:1").unwrap();
        let search = |node_facts: AddressProbeResult, extra_address: AddressProbeResult| {
            let plan = plan_with_nodes(&[&node_facts.url]);
            let checks = [NodeConnectionCheck {
                name: "n1".into(),
                addresses: vec![node_facts, extra_address],
            }];
            let results = address_search_results(&plan, &checks);
            assert_eq!(results.len(), 1);
            results[0].extra_addresses.as_ref().map(Vec::len).map_err(Clone::clone)
        };
        let node_facts = || healthy_probe_result("http://127.0.0.1:1", Some("a"));
        let extra_address = || healthy_probe_result("http://l1.localhost:1", Some("a"));
        assert_eq!(search(node_facts(), extra_address()), Ok(9));
        let unnamed = |url| healthy_probe_result(url, None);
        let loopback = "http://127.0.0.1:1";
        assert_eq!(search(unnamed(loopback), unnamed("http://l1.localhost:1")), Ok(9));
        let another = Err(ExtraAddressError::DifferentServer(name.clone()));
        assert_eq!(
            search(node_facts(), healthy_probe_result("http://l1.localhost:1", Some("b"))),
            another
        );
        assert_eq!(search(node_facts(), unnamed("http://l1.localhost:1")), another);
        // At another loopback address, only a node that reports its name can be identified.
        let other_loopback = "http://127.0.0.2:1";
        assert_eq!(search(unnamed(other_loopback), unnamed("http://l1.localhost:1")), another);
        assert_eq!(search(healthy_probe_result(other_loopback, Some("a")), extra_address()), Ok(9));
        assert_eq!(
            search(node_facts(), AddressProbeResult { protocol_fits: false, ..extra_address() }),
            another
        );
        let moved = AddressProbeResult { redirects_to: Some("http://b".into()), ..extra_address() };
        assert_eq!(search(node_facts(), moved), another);
        let silent = AddressProbeResult { readable: false, ..extra_address() };
        assert_eq!(search(node_facts(), silent), Err(ExtraAddressError::AliasUnreachable(name)));
        let keyed = AddressProbeResult { status: Some(401), protocol_fits: false, ..node_facts() };
        assert_eq!(search(keyed, extra_address()), Err(ExtraAddressError::NeedsKey));
        let down = AddressProbeResult { readable: false, ..node_facts() };
        assert_eq!(search(down, extra_address()), Err(ExtraAddressError::NodeUnreachable));
        let h2 = AddressProbeResult { http_version: "HTTP/2".into(), ..node_facts() };
        assert_eq!(search(h2, extra_address()), Err(ExtraAddressError::Multiplexed));
    }

    #[test]
    fn omits_nodes_that_were_not_probed() {
        assert_eq!(
            address_search_results(
                &plan_with_nodes(&["http://127.0.0.1:1"]),
                &[NodeConnectionCheck::default()]
            ),
            []
        );
    }
}
