//! Validates the plan's nodes: names, addresses and extra addresses, which must be unique.

use std::collections::{BTreeMap, BTreeSet};

use super::file::NodeEntry;
use super::problem::ProblemCollector;
use super::{BaseUrl, NodeConfig};

pub const MAX_NODES: usize = 64;
/// Limit per node.
const MAX_EXTRA_ADDRESSES: usize = 64;

/// The addresses seen so far, each with its node's name. Loopback aliases are treated as one host.
#[derive(Default)]
struct UsedAddresses {
    taken: BTreeMap<BaseUrl, Vec<(BaseUrl, String)>>,
}

impl UsedAddresses {
    /// Parses an address of a node. If it was used before, adds a problem for its field.
    fn parse_and_register(
        &mut self,
        field: &str,
        text: &str,
        node_name: &str,
        problems: &mut ProblemCollector,
    ) -> Option<BaseUrl> {
        let url = match BaseUrl::parse(text) {
            Ok(url) => url,
            Err(message) => {
                problems.add(field, message);
                return None;
            }
        };
        let same = self.taken.entry(url.with_localhost_name()).or_default();
        if let Some((_, owner)) = same.iter().find(|(other, _)| *other == url) {
            problems.add(field, format!("is {url}, which is an address of {owner} already"));
        } else if let Some((other, owner)) = same.iter().find(|(_, owner)| owner != node_name) {
            problems.add(
                field,
                format!(
                    "is another loopback name for {other}, an address of {owner}: make it an \
                     extra address of {owner}, or give {node_name} a port of its own"
                ),
            );
        }
        same.push((url.clone(), node_name.to_string()));
        Some(url)
    }

    /// A node's `own_url` may be repeated once among its extra addresses. Then it is one of them.
    fn parse_extra_addresses(
        &mut self,
        field: &str,
        texts: &[String],
        node_name: &str,
        own_url: Option<&BaseUrl>,
        problems: &mut ProblemCollector,
    ) -> Vec<BaseUrl> {
        if texts.len() > MAX_EXTRA_ADDRESSES {
            let count = texts.len();
            problems
                .add(field, format!("{count} addresses are too many: up to {MAX_EXTRA_ADDRESSES}"));
        }
        let mut urls: Vec<BaseUrl> = Vec::new();
        for (i, text) in texts.iter().enumerate() {
            match BaseUrl::parse(text) {
                Ok(url) if Some(&url) == own_url && !urls.contains(&url) => urls.push(url),
                _ => {
                    let field = format!("{field}.{i}");
                    urls.extend(self.parse_and_register(&field, text, node_name, problems));
                }
            }
        }
        urls
    }
}

pub(super) fn validate_nodes(
    entries: &[NodeEntry],
    problems: &mut ProblemCollector,
) -> Vec<NodeConfig> {
    if entries.is_empty() {
        problems.add("cluster.nodes", "there is no node: add at least one address");
    }
    if entries.len() > MAX_NODES {
        let text = format!("{} nodes are too many: up to {MAX_NODES}", entries.len());
        problems.add("cluster.nodes", text);
    }

    let mut names = BTreeSet::new();
    let mut addresses = UsedAddresses::default();
    let mut nodes = Vec::new();
    for (i, entry) in entries.iter().enumerate() {
        let path = format!("cluster.nodes.{i}");
        let name = match entry.name.trim() {
            "" => format!("n{}", i + 1),
            name => name.to_string(),
        };
        problems.check_node_name(&format!("{path}.name"), &name, &mut names);

        let url = addresses.parse_and_register(&format!("{path}.url"), &entry.url, &name, problems);
        let extra_addresses = addresses.parse_extra_addresses(
            &format!("{path}.lanes"),
            &entry.extra_addresses,
            &name,
            url.as_ref(),
            problems,
        );
        let raft = validate_raft_address(&format!("{path}.raft"), entry, &entries[..i], problems);
        let admin = validate_admin_address(&format!("{path}.admin"), entry, problems);
        if let Some(url) = url {
            nodes.push(NodeConfig { name, url, extra_addresses, raft, admin });
        }
    }
    nodes
}

fn validate_raft_address(
    field: &str,
    entry: &NodeEntry,
    earlier_entries: &[NodeEntry],
    problems: &mut ProblemCollector,
) -> Option<String> {
    let address = entry.raft.as_deref().map(str::trim).filter(|text| !text.is_empty())?;
    let is_host_and_port = !address.contains('/') && BaseUrl::parse(address).is_ok();
    let is_taken = earlier_entries.iter().any(|other| other.raft == entry.raft);
    if !is_host_and_port || is_taken {
        problems
            .add(field, "must be a host and port that no other node has, such as 10.0.0.1:2222");
    }
    Some(address.to_string())
}

fn validate_admin_address(
    field: &str,
    entry: &NodeEntry,
    problems: &mut ProblemCollector,
) -> Option<BaseUrl> {
    let address = entry.admin.as_deref().map(str::trim).filter(|text| !text.is_empty())?;
    BaseUrl::parse(address).map_err(|message| problems.add(field, message)).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the nodes for these addresses and extra addresses, and the problems as field and
    /// message.
    fn validate_addresses(list: &[(&str, &[&str])]) -> (Vec<NodeConfig>, Vec<(String, String)>) {
        let files: Vec<NodeEntry> = list
            .iter()
            .map(|(url, extra_addresses)| NodeEntry {
                raft: None,
                admin: None,
                name: String::new(),
                url: (*url).into(),
                extra_addresses: extra_addresses.iter().map(|l| (*l).into()).collect(),
            })
            .collect();
        let mut found = ProblemCollector::default();
        let nodes = validate_nodes(&files, &mut found);
        (nodes, found.into_problems().into_iter().map(|p| (p.field, p.message)).collect())
    }

    fn address_problems(list: &[(&str, &[&str])]) -> Vec<(String, String)> {
        validate_addresses(list).1
    }

    #[test]
    fn extra_address_may_repeat_the_node_address() {
        let (nodes, found) = validate_addresses(&[("http://a:1", &["http://A.:1/", "http://b:1"])]);
        assert_eq!((nodes[0].extra_addresses.len(), found), (2, vec![]));
        let twice = address_problems(&[("http://a:1", &["http://a:1", "http://a:1"])]);
        assert_eq!(twice[0].0, "cluster.nodes.0.lanes.1");
    }

    #[test]
    fn rejects_duplicate_address_in_another_notation() {
        for (first, second) in [
            ("http://a:1", "a:1/"),
            ("http://localhost", "http://LOCALHOST.:80"),
            ("http://[::1]:7", "http://[0:0:0:0:0:0:0:1]:7/"),
        ] {
            let found = address_problems(&[(first, &[]), (second, &[])]);
            assert_eq!(found.len(), 1, "{found:?}");
            assert_eq!(found[0].0, "cluster.nodes.1.url");
            assert!(found[0].1.ends_with("an address of n1 already"), "{found:?}");
        }
    }

    #[test]
    fn base_paths_distinguish_nodes_of_one_origin() {
        assert_eq!(
            address_problems(&[("http://a/n1", &[]), ("http://a/n2", &[]), ("http://a", &[])]),
            []
        );
        assert_eq!(address_problems(&[("http://a/n1", &[]), ("http://a/n1/", &[])]).len(), 1);
    }

    #[test]
    fn loopback_alias_is_an_extra_address_not_another_node() {
        let names = ["http://localhost:7/x", "http://127.0.0.1:7/x", "http://[::1]:7/x"];
        let found =
            address_problems(&[(names[0], &[]), (names[1], &[]), ("http://b", &[names[2]])]);
        let fields: Vec<&str> = found.iter().map(|(field, _)| field.as_str()).collect();
        assert_eq!(fields, ["cluster.nodes.1.url", "cluster.nodes.2.lanes.0"]);
        assert!(found[0].1.contains("make it an extra address of n1"), "{found:?}");
        assert_eq!(address_problems(&[(names[0], &names)]), []);
        // An address of this machine with another port, path, scheme or IP address may be another
        // node.
        for other in [
            "http://127.0.0.1:8/x",
            "http://[::1]:7/y",
            "https://[::1]:7/x",
            "http://127.0.0.2:7/x",
        ] {
            assert_eq!(address_problems(&[(names[0], &[]), (other, &[])]), [], "{other}");
        }
    }
}
