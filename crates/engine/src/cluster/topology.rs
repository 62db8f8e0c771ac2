//! The nodes of a run with their addresses: those of the plan, then those that redirects have led
//! to.

use std::collections::BTreeMap;
use std::rc::Rc;

use fwit_plan::plan::{BaseUrl, ClusterConfig};
use fwit_plan::protocol::NodeStatus;
use fwit_plan::url_parts::without_query;

/// Maximum number of nodes that a run adds after redirects.
const MAX_DISCOVERED_NODES: usize = 64;

/// The nodes and addresses of a run.
#[derive(Clone, Debug)]
pub struct ClusterTopology {
    /// The nodes. Samples use these indices.
    pub nodes: Vec<TopologyNode>,
    /// The addresses. `PermitPool` uses these indices.
    pub addresses: Vec<TopologyAddress>,
    /// The nodes by their Raft addresses, as the plan declares them or redirects reveal them.
    by_raft_address: BTreeMap<BaseUrl, u16>,
}

/// A node of the run.
#[derive(Clone, Debug)]
pub struct TopologyNode {
    pub name: String,
    /// Its own URL.
    pub url: BaseUrl,
    /// The indices of its addresses.
    pub addresses: Vec<usize>,
    /// Whether it was added during the run.
    pub discovered: bool,
    /// Whether requests go to it without credentials: a redirect has led to its origin, which is
    /// neither that of a planned node nor named as the leader's.
    is_anonymous: bool,
    /// Whether it is the leader according to the last search. `None` if that has not shown it.
    pub leads: Option<bool>,
    /// Whether it has ever responded. `Some(false)` after a failure without any response.
    has_responded: Option<bool>,
    /// How many clients have got an address.
    assigned_clients: usize,
}

/// An address of a node.
#[derive(Clone, Debug)]
pub struct TopologyAddress {
    pub node: u16,
    pub url: BaseUrl,
    /// The URL as text, to which paths are appended.
    pub base: Rc<str>,
}

impl ClusterTopology {
    /// Every address's index and base URL.
    pub(crate) fn indexed_base_urls(&self) -> Vec<(usize, Rc<str>)> {
        self.addresses.iter().enumerate().map(|(i, address)| (i, address.base.clone())).collect()
    }

    /// The plan's nodes and addresses.
    pub(crate) fn new(cluster: &ClusterConfig) -> ClusterTopology {
        let mut topology = ClusterTopology {
            nodes: Vec::new(),
            addresses: Vec::new(),
            by_raft_address: BTreeMap::new(),
        };
        for node in &cluster.nodes {
            let index = topology.add_node(node.name.clone(), node.url.clone(), false);
            node.raft.iter().for_each(|address| topology.set_raft_address(index, address));
            for url in node.request_target_urls() {
                topology.add_address(index, url.clone());
            }
        }
        topology
    }

    fn add_node(&mut self, name: String, url: BaseUrl, discovered: bool) -> u16 {
        let addresses = Vec::new();
        self.nodes.push(TopologyNode {
            name,
            url,
            addresses,
            discovered,
            is_anonymous: false,
            leads: None,
            has_responded: None,
            assigned_clients: 0,
        });
        (self.nodes.len() - 1) as u16
    }

    fn add_address(&mut self, node: u16, url: BaseUrl) {
        let address = self.addresses.len();
        self.addresses.push(TopologyAddress { node, base: url.to_string().into(), url });
        if let Some(entry) = self.nodes.get_mut(usize::from(node)) {
            entry.addresses.push(address);
        }
    }

    pub(super) fn set_anonymous(&mut self, node: u16, is_anonymous: bool) {
        if let Some(entry) = self.nodes.get_mut(usize::from(node)) {
            entry.is_anonymous = is_anonymous;
        }
    }

    pub(super) fn is_anonymous_node(&self, node: u16) -> bool {
        self.nodes.get(usize::from(node)).is_some_and(|node| node.is_anonymous)
    }

    /// Whether requests to this address go without credentials.
    pub(crate) fn is_anonymous_address(&self, address: usize) -> bool {
        self.addresses.get(address).is_some_and(|address| self.is_anonymous_node(address.node))
    }

    /// Records the role in a node's status. `None` without a status, or if that has no role.
    pub(super) fn record_role(&mut self, node: u16, leads: Option<bool>) {
        if let Some(entry) = self.nodes.get_mut(usize::from(node)) {
            entry.leads = leads;
        }
    }

    /// Gives each node that has reported no role the one that follows from this leader.
    pub(super) fn infer_missing_roles(&mut self, leader: u16) {
        for (index, node) in self.nodes.iter_mut().enumerate() {
            node.leads.get_or_insert(index == usize::from(leader));
        }
    }

    /// See [`TopologyNode::leads`].
    pub(crate) fn node_leads(&self, node: u16) -> Option<bool> {
        self.nodes.get(usize::from(node))?.leads
    }

    pub(crate) fn mark_responded(&mut self, node: u16) {
        if let Some(entry) = self.nodes.get_mut(usize::from(node)) {
            entry.has_responded = Some(true);
        }
    }

    /// Records that a node did not respond.
    pub(crate) fn mark_no_response(&mut self, node: u16) {
        if let Some(entry) = self.nodes.get_mut(usize::from(node)) {
            entry.has_responded.get_or_insert(false);
        }
    }

    /// Whether a node can be the leader that others name. Not if it is missing from the plan and
    /// its address has never responded, for example because it only exists inside a container.
    pub(crate) fn can_be_leader(&self, node: u16) -> bool {
        let entry = self.nodes.get(usize::from(node));
        entry.is_some_and(|entry| !entry.discovered || entry.has_responded != Some(false))
    }

    /// An address for a client that is new at a node. A node's addresses are assigned in turn.
    /// `None` if the node does not exist.
    pub(crate) fn assign_next_address(&mut self, node: u16) -> Option<usize> {
        let entry = self.nodes.get_mut(usize::from(node))?;
        let address =
            entry.addresses.get(entry.assigned_clients % entry.addresses.len().max(1)).copied();
        entry.assigned_clients += 1;
        address
    }

    /// A node's first address and its base URL, for the few requests that are not part of the load.
    pub(crate) fn first_address(&self, node: u16) -> Option<(usize, Rc<str>)> {
        let address = *self.nodes.get(usize::from(node))?.addresses.first()?;
        Some((address, self.addresses.get(address)?.base.clone()))
    }

    /// The connection limit of every address, if a browser opens `connections_per_origin`
    /// connections to an origin. Addresses with the same origin share them evenly, with at least
    /// one each.
    pub(crate) fn connection_limits_per_address(&self, connections_per_origin: u32) -> Vec<u32> {
        let mut sharing: BTreeMap<BaseUrl, u32> = BTreeMap::new();
        for address in &self.addresses {
            *sharing.entry(address.url.without_path()).or_default() += 1;
        }
        let share = |address: &TopologyAddress| {
            sharing.get(&address.url.without_path()).copied().unwrap_or(1)
        };
        self.addresses
            .iter()
            .map(|address| (connections_per_origin / share(address)).max(1))
            .collect()
    }

    /// The base URL of the node that responded to a request, from the URL after redirects. It is
    /// the URL without the request's own path. If the URL does not end with that path, it is the
    /// longest base URL of a known node that contains the URL, or else the URL's origin.
    pub(crate) fn base_url_from_response_url(
        &self,
        response_url: &str,
        request_path: &str,
    ) -> Result<BaseUrl, String> {
        if let Some(base) = BaseUrl::from_response_url(response_url, request_path)? {
            return Ok(base);
        }
        let url = BaseUrl::parse(without_query(response_url))?;
        let known = self.addresses.iter().map(|l| &l.url).chain(self.nodes.iter().map(|n| &n.url));
        let longest = known
            .filter(|base| url.is_same_or_subpath_of(base))
            .max_by_key(|base| base.path().len());
        Ok(longest.cloned().unwrap_or_else(|| url.without_path()))
    }

    /// Finds a node by the base URL of its addresses, by its own base URL, or by its name
    /// (`X-Served-By`). `None` if there is no such node.
    pub(crate) fn find_node(&self, base: &BaseUrl, name: Option<&str>) -> Option<u16> {
        let by_address = self.addresses.iter().find(|l| l.url == *base).map(|l| l.node);
        let by = |fits: &dyn Fn(&TopologyNode) -> bool| {
            self.nodes.iter().position(fits).map(|i| i as u16)
        };
        // Another name of this machine with the same port and path is the same node.
        let same = |n: &TopologyNode| {
            let local = base.is_loopback() && n.url.is_loopback();
            local && (n.url.port(), n.url.path()) == (base.port(), base.path())
        };
        by_address
            .or_else(|| by(&|n| n.url == *base))
            .or_else(|| by(&|n| Some(n.name.as_str()) == name))
            .or_else(|| by(&same))
    }

    /// The node that a status names as the leader: by its URL or, without one, by its host. `None`
    /// if it names no leader, or an unknown one.
    pub(super) fn leader_named_in_status(&self, status: &NodeStatus) -> Option<u16> {
        match status.leader_url.as_deref().and_then(|url| BaseUrl::parse(url).ok()) {
            Some(url) => self.find_node(&url, None).filter(|node| self.can_be_leader(*node)),
            None => self.node_with_raft_address(status.leader_host.as_deref()?),
        }
    }

    pub(super) fn set_raft_address(&mut self, node: u16, address: &str) {
        self.by_raft_address
            .extend(BaseUrl::parse(address).map(|address| (address.with_localhost_name(), node)));
    }

    /// The node with this Raft address (`10.0.0.2:8300`), or else the only one on its host.
    pub(super) fn node_with_raft_address(&self, address: &str) -> Option<u16> {
        let address = BaseUrl::parse(address).ok()?;
        // A host that is declared without a port has the default one.
        if let Some(node) = [address.clone(), address.with_port(80)]
            .iter()
            .find_map(|known| self.by_raft_address.get(&known.with_localhost_name()))
        {
            return Some(*node);
        }
        let mut on_host = (0..).zip(&self.nodes).filter(|(_, n)| n.url.host() == address.host());
        let (node, _) = on_host.next()?;
        on_host.next().is_none().then_some(node)
    }

    /// Like [`ClusterTopology::find_node`], but adds the node if it is unknown. Returns the node,
    /// and whether it is new.
    pub(crate) fn find_or_add_node(
        &mut self,
        base: &BaseUrl,
        name: Option<&str>,
    ) -> Option<(u16, bool)> {
        if let Some(node) = self.find_node(base, name) {
            return Some((node, false));
        }
        if self.nodes.iter().filter(|n| n.discovered).count() >= MAX_DISCOVERED_NODES {
            return None;
        }
        let name = name.filter(|n| !n.is_empty()).map_or_else(|| base.to_string(), Into::into);
        let node = self.add_node(name, base.clone(), true);
        self.add_address(node, base.clone());
        Some((node, true))
    }
}

#[cfg(test)]
mod tests {
    use fwit_plan::plan::NodeConfig;
    use fwit_plan::protocol::built_in_protocol;

    use super::*;

    fn parse_base_url(text: &str) -> BaseUrl {
        BaseUrl::parse(text).unwrap()
    }

    fn two_node_topology() -> ClusterTopology {
        ClusterTopology::new(&ClusterConfig {
            protocol: built_in_protocol("insi").unwrap(),
            nodes: vec![
                NodeConfig {
                    raft: None,
                    admin: None,
                    name: "a".into(),
                    url: parse_base_url("http://127.0.0.1:1"),
                    extra_addresses: vec![],
                },
                NodeConfig {
                    raft: None,
                    admin: None,
                    name: "b".into(),
                    url: parse_base_url("http://127.0.0.1:2"),
                    extra_addresses: vec![
                        parse_base_url("http://x.localhost:2"),
                        parse_base_url("http://y.localhost:2"),
                    ],
                },
            ],
            trusted_origins: vec![],
            traceparent: false,
            sim: None,
        })
    }

    #[test]
    fn addresses_are_assigned_round_robin() {
        let mut t = two_node_topology();
        assert_eq!(t.addresses.len(), 3);
        assert_eq!(
            (0..4).filter_map(|_| t.assign_next_address(1)).collect::<Vec<_>>(),
            [1, 2, 1, 2]
        );
        assert_eq!(t.assign_next_address(0), Some(0));
        assert_eq!(t.assign_next_address(9), None);
    }

    #[test]
    fn finds_nodes_by_base_url_or_name() {
        let mut t = two_node_topology();
        assert_eq!(t.find_node(&parse_base_url("http://y.localhost:2"), None), Some(1));
        assert_eq!(t.find_node(&parse_base_url("http://127.0.0.1:2"), None), Some(1));
        assert_eq!(t.find_node(&parse_base_url("http://elsewhere:9"), Some("a")), Some(0));
        assert_eq!(t.find_node(&parse_base_url("http://localhost:1"), None), Some(0));
        assert_eq!(t.find_node(&parse_base_url("http://localhost:1/other"), None), None);
        assert_eq!(
            t.find_or_add_node(&parse_base_url("http://elsewhere:9"), Some("c")),
            Some((2, true))
        );
        assert_eq!(
            t.find_or_add_node(&parse_base_url("http://elsewhere:9/"), None),
            Some((2, false))
        );
        assert!(t.nodes[2].discovered);
    }

    #[test]
    fn a_follower_on_the_leaders_host_is_not_taken_for_the_leader() {
        let mut topology = two_node_topology();
        topology.nodes.truncate(1);
        let host = Some("127.0.0.1:12222".to_owned());
        let mut status = NodeStatus { leader_host: host, ..NodeStatus::default() };
        assert_eq!(topology.leader_named_in_status(&status), Some(0));
        status.leader_url = Some("http://127.0.0.1:7101".into());
        assert_eq!(topology.leader_named_in_status(&status), None);
    }

    #[test]
    fn a_discovered_node_keeps_its_base_path() {
        let mut t = two_node_topology();
        assert_eq!(t.find_or_add_node(&parse_base_url("http://far:9/insi"), None), Some((2, true)));
        assert_eq!(
            t.find_or_add_node(&parse_base_url("http://far:9/insi"), None),
            Some((2, false))
        );
        // With another path on the same origin, or without one, it is another node.
        assert_eq!(
            t.find_or_add_node(&parse_base_url("http://far:9/other"), None),
            Some((3, true))
        );
        assert_eq!(t.find_or_add_node(&parse_base_url("http://far:9"), None), Some((4, true)));
        let bases: Vec<_> =
            t.indexed_base_urls().into_iter().skip(3).map(|(_, base)| base).collect();
        assert_eq!(
            bases,
            ["http://far:9/insi", "http://far:9/other", "http://far:9"].map(Rc::from)
        );
        assert_eq!(t.nodes[3].name, "http://far:9/other");
    }

    #[test]
    fn derives_node_base_url_from_response_url() {
        let mut t = two_node_topology();
        for base in ["http://p/n", "http://p/n/2"] {
            t.find_or_add_node(&parse_base_url(base), None);
        }
        let base = |response_url: &str| {
            t.base_url_from_response_url(response_url, "/db/get?key=x").map(|b| b.to_string())
        };
        for (response_url, expected) in [
            ("http://p/n/db/get?key=x", "http://p/n"),
            ("http://p/n/2/db/get", "http://p/n/2"),
            ("http://p/n/3/db/get?key=x#1", "http://p/n/3"),
            ("http://p/db/get?key=x", "http://p"),
            // With another path, the longest matching base URL counts. Only whole path segments
            // match.
            ("http://p/n/2/login?to=x", "http://p/n/2"),
            ("http://p/n/22/login", "http://p/n"),
            ("http://p/login", "http://p"),
            ("http://x.localhost:2/login", "http://x.localhost:2"),
            ("http://far:9/insi/login", "http://far:9"),
        ] {
            assert_eq!(base(response_url), Ok(expected.to_string()), "{response_url}");
        }
        assert!(base("data:x").is_err());
    }

    #[test]
    fn addresses_of_one_origin_share_its_connections() {
        assert_eq!(two_node_topology().connection_limits_per_address(6), [6, 6, 6]);
        let mut t = two_node_topology();
        for base in ["http://p/1", "http://p/2", "http://p/3", "http://p/4"] {
            t.find_or_add_node(&parse_base_url(base), None);
        }
        assert_eq!(t.connection_limits_per_address(6), [6, 6, 6, 1, 1, 1, 1]);
        assert_eq!(t.connection_limits_per_address(2)[3..], [1, 1, 1, 1]);
        t.find_or_add_node(&parse_base_url("https://p/1"), None);
        assert_eq!(t.connection_limits_per_address(9), [9, 9, 9, 2, 2, 2, 2, 9]);
    }
}
