//! Validates the plan's nodes: names, addresses and extra addresses, which must be unique.

use std::collections::{BTreeMap, BTreeSet};

use super::file::{ClusterSection, NodeEntry};
use super::problem::ProblemCollector;
use super::{BaseUrl, ClusterConfig, NodeConfig, ValidationProblem};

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
            &format!("{path}.extra_addresses"),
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

const MAX_TRUSTED_ORIGINS: usize = 64;
/// The field's path in the plan file.
const FIELD_PATH: &str = "cluster.trusted_origins";

impl ClusterConfig {
    /// All origins to which an API key may be sent.
    pub fn allowed_api_key_origins(&self) -> BTreeSet<BaseUrl> {
        self.node_addresses().chain(&self.trusted_origins).map(BaseUrl::without_path).collect()
    }

    /// Whether a base URL has the origin of one of the nodes' addresses.
    pub fn is_at_node(&self, base: &BaseUrl) -> bool {
        let origin = base.without_path();
        self.node_addresses().any(|address| address.without_path() == origin)
    }

    fn node_addresses(&self) -> impl Iterator<Item = &BaseUrl> {
        self.nodes
            .iter()
            .flat_map(|n| std::iter::once(&n.url).chain(&n.extra_addresses).chain(&n.admin))
    }

    /// Adds trusted origins. Each is written as an address such as `http://10.0.0.9:7101`.
    pub fn add_trusted_origins(
        &mut self,
        origins: &[String],
    ) -> Result<(), Vec<ValidationProblem>> {
        let mut problems = ProblemCollector::default();
        for url in parse_origins(origins, &mut problems) {
            if !self.trusted_origins.contains(&url) {
                self.trusted_origins.push(url);
            }
        }
        problems.finish()
    }
}

/// Validates the trusted origins of a plan file. Base URLs are reduced to their origins, and
/// duplicates are removed.
pub(super) fn validate_trusted_origins(
    file: &ClusterSection,
    simulated: bool,
    problems: &mut ProblemCollector,
) -> Vec<BaseUrl> {
    if simulated && !file.trusted_origins.is_empty() {
        problems.add(
            FIELD_PATH,
            "belongs to a real cluster: a simulated one gets no API key, leave it out",
        );
    }
    if file.trusted_origins.len() > MAX_TRUSTED_ORIGINS {
        let count = file.trusted_origins.len();
        problems
            .add(FIELD_PATH, format!("{count} origins are too many: up to {MAX_TRUSTED_ORIGINS}"));
    }
    parse_origins(&file.trusted_origins, problems)
}

fn parse_origins(texts: &[String], problems: &mut ProblemCollector) -> Vec<BaseUrl> {
    let mut list = Vec::new();
    for (i, text) in texts.iter().enumerate() {
        match BaseUrl::parse(text) {
            Ok(url) if list.contains(&url.without_path()) => {}
            Ok(url) => list.push(url.without_path()),
            Err(message) => problems.add(&format!("{FIELD_PATH}.{i}"), message),
        }
    }
    list
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::plan::{PlanDraft, decode_plan_link, encode_plan_link, preset_plan, serialization};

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
        assert_eq!(twice[0].0, "cluster.nodes.0.extra_addresses.1");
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
        assert_eq!(fields, ["cluster.nodes.1.url", "cluster.nodes.2.extra_addresses.0"]);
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

    fn parse_plan_with_cluster(cluster: &str) -> Result<crate::plan::Plan, Vec<ValidationProblem>> {
        serialization::parse_plan(&format!(r#"{{"cluster":{{{cluster}}}}}"#))
    }

    const CLUSTER_JSON_FIELDS: &str = r#""dialect":"insi","nodes":[{"name":"a","url":"http://a:1/x",
        "lanes":["http://b:1/x"]}]"#;

    #[test]
    fn base_urls_are_reduced_to_origins_each_once() {
        let plan = parse_plan_with_cluster(&format!(
            r#"{CLUSTER_JSON_FIELDS},"trusted_origins":["http://C:80/insi/"," c ","https://c","http://10.0.0.9:7101/"]"#
        ))
        .unwrap();
        let origins: Vec<_> =
            plan.cluster.trusted_origins.iter().map(ToString::to_string).collect();
        assert_eq!(origins, ["http://c", "https://c", "http://10.0.0.9:7101"]);
        let all: Vec<_> =
            plan.cluster.allowed_api_key_origins().iter().map(ToString::to_string).collect();
        assert_eq!(
            all,
            ["http://10.0.0.9:7101", "http://a:1", "http://b:1", "http://c", "https://c"]
        );
        assert_eq!(
            serialization::parse_plan(&serialization::plan_to_json(&plan)),
            Ok(plan.clone())
        );
        assert_eq!(decode_plan_link(&encode_plan_link(&plan)), Ok(plan.clone()));
        assert_eq!(
            PlanDraft::from_plan(&plan).to_plan(),
            Ok(plan.with_generated_name_if_unnamed())
        );
    }

    #[test]
    fn omits_empty_trusted_origins_from_the_file() {
        assert!(!serialization::plan_to_json(&preset_plan("quick").unwrap()).contains("trusted"));
    }

    #[test]
    fn invalid_origins_report_field_and_reason() {
        let many = vec!["\"http://a\""; 65].join(",");
        for (cluster, field, expected) in [
            (
                format!(r#"{CLUSTER_JSON_FIELDS},"trusted_origins":["http://a","ftp://b"]"#),
                ".1",
                "scheme",
            ),
            (format!(r#"{CLUSTER_JSON_FIELDS},"trusted_origins":["*"]"#), ".0", "not a host name"),
            (
                format!(r#"{CLUSTER_JSON_FIELDS},"trusted_origins":["http://u:p@a"]"#),
                ".0",
                "API key field",
            ),
            (format!(r#"{CLUSTER_JSON_FIELDS},"trusted_origins":[{many}]"#), "", "up to 64"),
            (r#""dialect":"sim","trusted_origins":["http://a"]"#.into(), "", "a real cluster"),
        ] {
            let problems = parse_plan_with_cluster(&cluster).unwrap_err();
            assert_eq!(problems.len(), 1, "{problems:?}");
            assert_eq!(problems[0].field, format!("{FIELD_PATH}{field}"));
            assert!(problems[0].message.contains(expected), "{problems:?}");
        }
    }

    #[test]
    fn adds_trusted_origins_without_duplicates() {
        let mut cluster = preset_plan("quick").unwrap().cluster;
        assert_eq!(cluster.add_trusted_origins(&["http://a/x".into(), "a".into()]), Ok(()));
        assert_eq!(cluster.add_trusted_origins(&["http://a".into()]), Ok(()));
        assert_eq!(cluster.trusted_origins.len(), 1);
        assert_eq!(
            cluster.add_trusted_origins(&[String::new()]).unwrap_err()[0].field,
            format!("{FIELD_PATH}.0")
        );
    }
}
