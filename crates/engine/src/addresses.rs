//! Extra addresses (`lanes` in files): how many a plan needs, which names of this machine can be
//! used, and whether those names reach the node.
//!
//! May not enter: sending (the page's `worker::check` does it), words (`fwit-present` has them).
//! Invariant: a name becomes an extra address only after it has answered like the node itself.
//! Tests: next to the code.

use std::iter;

use fwit_model::plan::{BaseUrl, Node, Plan};
use fwit_model::protocol::Kind;
use fwit_quantities::sample::HttpVersion;

use crate::check::{AddressFacts, NodeCheck};
use crate::environment::Room;

/// Connections that a browser opens to one HTTP/1.1 origin, so per extra address.
pub const A_ADDRESS: u32 = Room::BROWSER.address;
/// Connections that a browser opens in total.
pub const AT_ALL: u32 = Room::BROWSER.total;

/// Why a node got no extra addresses.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum NoExtraAddresses {
    /// Its own address does not answer like a node. The connection check shows the reason.
    NodeSilent,
    /// Its status needs an API key, and the search had none.
    NeedsKey,
    /// It uses HTTP/2 or HTTP/3, where one connection has many requests at a time.
    Multiplexed,
    /// This address did not answer.
    NameSilent(BaseUrl),
    /// Another server answers at this address, or it can't be ruled out.
    Another(BaseUrl),
}

/// The result of the search for one node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AddressSearch {
    /// The node's own address.
    pub url: BaseUrl,
    /// Its extra addresses, its own address first.
    pub extra_addresses: Result<Vec<BaseUrl>, NoExtraAddresses>,
}

/// How many clients can send to one node at the same time. With leader-sticky clients, all of them
/// use the leader. So do writes, which are redirected there. Otherwise, a node has the clients
/// whose home it is. Homes are chosen at random, so this is 1.5 times the average.
pub fn clients_at_a_node(plan: &Plan) -> u32 {
    let all = plan.load.clients;
    let operations = plan.cluster.protocol.operations();
    let mut mix = operations.iter().zip(&plan.mix);
    let writes = mix.any(|(operation, (_, weight))| *weight > 0 && operation.kind != Kind::Read);
    if !plan.disable_leader_stickiness || writes {
        return all;
    }
    let nodes = plan.cluster.nodes.len().max(1) as u64;
    let share = (3 * u64::from(all)).div_ceil(2 * nodes);
    u32::try_from(share).unwrap_or(all).min(all)
}

/// How many extra addresses each node needs, so that no client waits for a connection. Fewer if the
/// extra addresses of all nodes would exceed the browser's limit.
pub fn needed(plan: &Plan) -> usize {
    let nodes = plan.cluster.nodes.len().max(1) as u32;
    let most = (AT_ALL / A_ADDRESS / nodes).max(1);
    clients_at_a_node(plan).div_ceil(A_ADDRESS).clamp(1, most) as usize
}

/// A node's own address, and `l1.localhost`, `l2.localhost` … with its port and base path, except
/// for names that other nodes use.
pub fn names(plan: &Plan, node: &Node, count: usize) -> Vec<BaseUrl> {
    let others = plan.cluster.nodes.iter().filter(|n| n.url != node.url);
    let taken: Vec<&BaseUrl> = others
        .flat_map(|n| iter::once(&n.url).chain(&n.extra_addresses))
        .chain([&node.url])
        .collect();
    let more = (1..).map(|i| node.url.with_host(&format!("l{i}.localhost")));
    let more = more.filter(|name| !taken.contains(&name));
    iter::once(node.url.clone()).chain(more).take(count).collect()
}

/// The plan for the connection check that searches for extra addresses. It has the wanted nodes on
/// this machine, each with the first and the last name that it would get. `None` if there is
/// nothing to check.
pub fn to_ask(plan: &Plan, wanted: impl Fn(&Node) -> bool) -> Option<Plan> {
    let count = needed(plan);
    if count < 2 || plan.cluster.sim.is_some() {
        return None;
    }
    let mut asked = plan.clone();
    asked.cluster.nodes.retain(|n| n.url.is_loopback() && wanted(n));
    for node in &mut asked.cluster.nodes {
        let names = names(plan, node, count);
        node.extra_addresses = names.into_iter().skip(1).collect();
        node.extra_addresses.drain(1..node.extra_addresses.len().saturating_sub(1).max(1));
    }
    (!asked.cluster.nodes.is_empty()).then_some(asked)
}

/// The results, for each node of the plan that was checked.
pub fn found(plan: &Plan, answers: &[NodeCheck]) -> Vec<AddressSearch> {
    let count = needed(plan);
    let nodes = plan.cluster.nodes.iter();
    nodes
        .filter_map(|node| {
            let node_url = node.url.to_string();
            let mut facts = answers.iter().map(|check| check.addresses.as_slice());
            let facts = facts.find(|facts| facts.first().is_some_and(|f| f.url == node_url))?;
            let extra_addresses = judged(node, facts).map(|()| names(plan, node, count));
            Some(AddressSearch { url: node.url.clone(), extra_addresses })
        })
        .collect()
}

/// Checks that the names reach the node.
fn judged(node: &Node, facts: &[AddressFacts]) -> Result<(), NoExtraAddresses> {
    let [node_facts, names @ ..] = facts else { return Err(NoExtraAddresses::NodeSilent) };
    if matches!(node_facts.status, Some(401 | 403)) {
        return Err(NoExtraAddresses::NeedsKey);
    }
    if !is_a_node(node_facts) {
        return Err(NoExtraAddresses::NodeSilent);
    }
    if [HttpVersion::Http2, HttpVersion::Http3].iter().any(|p| p.label() == node_facts.http_version)
    {
        return Err(NoExtraAddresses::Multiplexed);
    }
    // The names resolve to 127.0.0.1 or [::1]. For a node at 127.0.0.2, that can be another program
    // with the same port.
    let elsewhere = node.url.host().starts_with("127.") && node.url.host() != "127.0.0.1";
    for name in names {
        let url = BaseUrl::parse(&name.url).map_err(|_| NoExtraAddresses::NodeSilent)?;
        if !name.readable {
            return Err(NoExtraAddresses::NameSilent(url));
        }
        let same = name.node == node_facts.node && !(node_facts.node.is_none() && elsewhere);
        if !is_a_node(name) || !same {
            return Err(NoExtraAddresses::Another(url));
        }
    }
    Ok(())
}

/// Whether the address itself answered with a status of the protocol.
fn is_a_node(facts: &AddressFacts) -> bool {
    facts.readable && facts.protocol_fits && facts.redirects_to.is_none() && !facts.hidden_redirect
}

#[cfg(test)]
mod tests {
    use super::*;
    use fwit_model::plan::preset;

    fn plan(urls: &[&str]) -> Plan {
        let mut plan = preset("quick").unwrap();
        plan.cluster.nodes = urls
            .iter()
            .enumerate()
            .map(|(i, url)| Node {
                name: format!("n{}", i + 1),
                url: BaseUrl::parse(url).unwrap(),
                extra_addresses: Vec::new(),
            })
            .collect();
        plan
    }

    fn texts(urls: &[BaseUrl]) -> Vec<String> {
        urls.iter().map(ToString::to_string).collect()
    }

    #[test]
    fn a_node_that_may_lead_needs_room_for_all() {
        let mut plan = plan(&["http://127.0.0.1:1", "http://127.0.0.1:2", "http://127.0.0.1:3"]);
        assert_eq!((clients_at_a_node(&plan), needed(&plan)), (50, 9));
        plan.disable_leader_stickiness = true;
        assert_eq!((clients_at_a_node(&plan), needed(&plan)), (50, 9));
        // Reads stay at the home node, with 17 clients each on average.
        plan.mix.iter_mut().for_each(|(op, weight)| *weight = u32::from(op == "get"));
        assert_eq!((clients_at_a_node(&plan), needed(&plan)), (25, 5));
        plan.load.clients = 6;
        assert_eq!(needed(&plan), 1);
        plan.disable_leader_stickiness = false;
        plan.load.clients = 0;
        assert_eq!(needed(&plan), 1);
    }

    #[test]
    fn all_addresses_together_stay_within_the_browsers_limit() {
        for (nodes, extra_addresses) in [(1, 42), (3, 14), (5, 8), (64, 1)] {
            let urls: Vec<String> = (1..=nodes).map(|i| format!("http://127.0.0.1:{i}")).collect();
            let mut plan = plan(&urls.iter().map(String::as_str).collect::<Vec<_>>());
            plan.load.clients = 1_000;
            assert_eq!(needed(&plan), extra_addresses, "{nodes} nodes");
            assert!(nodes * extra_addresses as u32 * A_ADDRESS <= AT_ALL.max(64 * 6));
        }
    }

    #[test]
    fn names_keep_port_and_path_and_leave_other_nodes_alone() {
        let plan = plan(&["http://l2.localhost:1/insi", "http://l1.localhost:1/insi"]);
        assert_eq!(
            texts(&names(&plan, &plan.cluster.nodes[0], 3)),
            [
                "http://l2.localhost:1/insi",
                "http://l3.localhost:1/insi",
                "http://l4.localhost:1/insi"
            ]
        );
    }

    #[test]
    fn nodes_of_this_machine_are_asked_by_two_names() {
        let mut plan = plan(&["http://127.0.0.1:1", "http://10.0.0.1:1", "http://127.0.0.1:2"]);
        let asked = to_ask(&plan, |n| n.url.port() == 1).unwrap();
        assert_eq!(asked.cluster.nodes.len(), 1);
        let asked = texts(&asked.cluster.nodes[0].extra_addresses);
        assert_eq!(asked, ["http://l1.localhost:1", "http://l8.localhost:1"]);
        for (clients, asked) in [(12, 1), (13, 2), (6, 0)] {
            plan.load.clients = clients;
            let nodes = to_ask(&plan, |_| true).map_or(Vec::new(), |p| p.cluster.nodes);
            assert!(nodes.iter().all(|n| n.extra_addresses.len() == asked), "{clients}: {nodes:?}");
            assert_eq!(nodes.is_empty(), asked == 0);
        }
        assert_eq!(to_ask(&preset("three regions").unwrap(), |_| true), None);
    }

    fn facts(url: &str, node: Option<&str>) -> AddressFacts {
        AddressFacts {
            url: url.into(),
            readable: true,
            protocol_fits: true,
            status: Some(200),
            node: node.map(ToString::to_string),
            ..AddressFacts::default()
        }
    }

    #[test]
    fn a_name_is_an_address_where_the_node_itself_answers() {
        let name = BaseUrl::parse("http://l1.localhost:1").unwrap();
        let look = |node_facts: AddressFacts, extra_address: AddressFacts| {
            let plan = plan(&[&node_facts.url]);
            let answers =
                [NodeCheck { name: "n1".into(), addresses: vec![node_facts, extra_address] }];
            let looked = found(&plan, &answers);
            assert_eq!(looked.len(), 1);
            looked[0].extra_addresses.as_ref().map(Vec::len).map_err(Clone::clone)
        };
        let node_facts = || facts("http://127.0.0.1:1", Some("a"));
        let extra_address = || facts("http://l1.localhost:1", Some("a"));
        assert_eq!(look(node_facts(), extra_address()), Ok(9));
        let unnamed = |url| facts(url, None);
        let loopback = "http://127.0.0.1:1";
        assert_eq!(look(unnamed(loopback), unnamed("http://l1.localhost:1")), Ok(9));
        let another = Err(NoExtraAddresses::Another(name.clone()));
        assert_eq!(look(node_facts(), facts("http://l1.localhost:1", Some("b"))), another);
        assert_eq!(look(node_facts(), unnamed("http://l1.localhost:1")), another);
        // At another loopback address, only a node that reports its name can be identified.
        let other_loopback = "http://127.0.0.2:1";
        assert_eq!(look(unnamed(other_loopback), unnamed("http://l1.localhost:1")), another);
        assert_eq!(look(facts(other_loopback, Some("a")), extra_address()), Ok(9));
        assert_eq!(
            look(node_facts(), AddressFacts { protocol_fits: false, ..extra_address() }),
            another
        );
        let moved = AddressFacts { redirects_to: Some("http://b".into()), ..extra_address() };
        assert_eq!(look(node_facts(), moved), another);
        let silent = AddressFacts { readable: false, ..extra_address() };
        assert_eq!(look(node_facts(), silent), Err(NoExtraAddresses::NameSilent(name)));
        let keyed = AddressFacts { status: Some(401), protocol_fits: false, ..node_facts() };
        assert_eq!(look(keyed, extra_address()), Err(NoExtraAddresses::NeedsKey));
        let down = AddressFacts { readable: false, ..node_facts() };
        assert_eq!(look(down, extra_address()), Err(NoExtraAddresses::NodeSilent));
        let h2 = AddressFacts { http_version: "HTTP/2".into(), ..node_facts() };
        assert_eq!(look(h2, extra_address()), Err(NoExtraAddresses::Multiplexed));
    }

    #[test]
    fn nodes_that_were_not_asked_are_left_out() {
        assert_eq!(found(&plan(&["http://127.0.0.1:1"]), &[NodeCheck::default()]), []);
    }
}
