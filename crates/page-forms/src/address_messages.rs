//! Messages about extra addresses in the plan form.

use fwit_engine::cluster::addresses::{CONNECTIONS_PER_ORIGIN, ExtraAddressError};
use fwit_plan::plan::{NodeConfig, Plan};
use fwit_view_model::number_format::join_some_with_and;

use super::extra_addresses::{AddressSearchOutcome, AddressSearchOutcomes, urls_to_lines};

/// Further nodes are only counted.
const MAX_NAMED_NODES: usize = 5;

/// What the search found for a node.
#[derive(PartialEq)]
enum SearchFinding<'a> {
    /// This many addresses.
    Found(usize),
    NotFound(&'a ExtraAddressError),
}

/// Results of the search for extra addresses, one sentence each. Nodes with the same result share a
/// sentence.
pub fn describe_address_search(plan: &Plan, states: &AddressSearchOutcomes) -> Vec<String> {
    let mut groups: Vec<(SearchFinding, Vec<&str>)> = Vec::new();
    for node in &plan.cluster.nodes {
        let Some(finding) = current_finding(node, states) else { continue };
        match groups.iter_mut().find(|(known, _)| *known == finding) {
            Some((_, nodes)) => nodes.push(&node.name),
            None => groups.push((finding, vec![&node.name])),
        }
    }
    groups.iter().map(|(finding, nodes)| describe_finding(finding, nodes)).collect()
}

/// `None` if there was no search, or if the user has changed the node's addresses since.
fn current_finding<'a>(
    node: &NodeConfig,
    states: &'a AddressSearchOutcomes,
) -> Option<SearchFinding<'a>> {
    let count = node.extra_addresses.len();
    match states.get(&node.url)? {
        AddressSearchOutcome::Found(text) if *text == urls_to_lines(&node.extra_addresses) => {
            Some(SearchFinding::Found(count))
        }
        AddressSearchOutcome::NotFound(reason) if count < 2 => {
            Some(SearchFinding::NotFound(reason))
        }
        _ => None,
    }
}

fn describe_finding(finding: &SearchFinding, nodes: &[&str]) -> String {
    let names = join_some_with_and(nodes, MAX_NAMED_NODES);
    let by_number =
        |one: &'static str, several: &'static str| if nodes.len() > 1 { several } else { one };
    match finding {
        SearchFinding::Found(count) => {
            let connections = *count as u32 * CONNECTIONS_PER_ORIGIN;
            let each = by_number("", " each");
            format!("{count} addresses found for {names}: {connections} connections{each}.")
        }
        SearchFinding::NotFound(ExtraAddressError::NodeUnreachable) => format!(
            "{names} {} not respond as a node yet: “Check connections” says why. It is asked again \
             at the start.",
            by_number("does", "do")
        ),
        SearchFinding::NotFound(ExtraAddressError::NeedsKey) => format!(
            "{names} {} an API key: type it, and “Find extra addresses” asks with it.",
            by_number("wants", "want")
        ),
        SearchFinding::NotFound(ExtraAddressError::Multiplexed) => {
            format!("{names} {} HTTP/2 or 3: one address is enough.", by_number("speaks", "speak"))
        }
        SearchFinding::NotFound(ExtraAddressError::AliasUnreachable(url)) => {
            format!("No extra address for {names}: this browser does not reach it at {url}.")
        }
        SearchFinding::NotFound(ExtraAddressError::DifferentServer(url)) => {
            format!("No extra address for {names}: {url} may be another node.")
        }
    }
}

#[cfg(test)]
mod tests {
    use fwit_plan::plan::{BaseUrl, preset_plan};

    use super::*;

    fn plan_with_nodes(node_count: usize) -> Plan {
        let mut plan = preset_plan("quick").unwrap();
        plan.cluster.nodes.truncate(node_count);
        plan
    }

    /// Gives a node `count` extra addresses.
    fn set_extra_addresses(plan: &mut Plan, node_index: usize, count: usize) {
        let url = plan.cluster.nodes[node_index].url.clone();
        let host = |i| if i == 0 { url.host().into() } else { format!("l{i}.localhost") };
        plan.cluster.nodes[node_index].extra_addresses =
            (0..count).map(|i| url.with_host(&host(i))).collect();
    }

    fn same_state_for_all_nodes(
        plan: &Plan,
        state: &AddressSearchOutcome,
    ) -> AddressSearchOutcomes {
        plan.cluster.nodes.iter().map(|n| (n.url.clone(), state.clone())).collect()
    }

    #[test]
    fn groups_found_addresses_into_one_message() {
        let mut plan = plan_with_nodes(3);
        (0..3).for_each(|i| set_extra_addresses(&mut plan, i, 9));
        let addresses =
            plan.cluster.nodes.iter().map(|n| (n.url.clone(), urls_to_lines(&n.extra_addresses)));
        let found: AddressSearchOutcomes =
            addresses.map(|(url, text)| (url, AddressSearchOutcome::Found(text))).collect();
        let all = "9 addresses found for n1, n2 and n3: 54 connections each.";
        assert_eq!(describe_address_search(&plan, &found), [all]);
        // Extra addresses that the user has changed are not mentioned.
        plan.cluster.nodes[1].extra_addresses.pop();
        assert_eq!(describe_address_search(&plan, &found), [all.replace(", n2", "")]);
        plan.cluster.nodes.truncate(1);
        assert_eq!(
            describe_address_search(&plan, &found),
            ["9 addresses found for n1: 54 connections."]
        );
        assert_eq!(
            describe_address_search(&plan, &AddressSearchOutcomes::new()),
            Vec::<String>::new()
        );
    }

    #[test]
    fn explains_missing_addresses() {
        let name = || BaseUrl::parse("http://l1.localhost:7101").unwrap();
        let two = plan_with_nodes(2);
        for (reason, expected) in [
            (ExtraAddressError::NodeUnreachable, "n1 and n2 do not respond"),
            (ExtraAddressError::NeedsKey, "n1 and n2 want an API key"),
            (ExtraAddressError::Multiplexed, "n1 and n2 speak HTTP/2"),
            (
                ExtraAddressError::AliasUnreachable(name()),
                "No extra address for n1 and n2: this browser does not",
            ),
            (
                ExtraAddressError::DifferentServer(name()),
                "No extra address for n1 and n2: http://l1.localhost:7101",
            ),
        ] {
            let states = same_state_for_all_nodes(&two, &AddressSearchOutcome::NotFound(reason));
            let messages = describe_address_search(&two, &states);
            assert!(messages.len() == 1 && messages[0].starts_with(expected), "{messages:?}");
        }
        let one = plan_with_nodes(1);
        let messages = describe_address_search(
            &one,
            &same_state_for_all_nodes(
                &one,
                &AddressSearchOutcome::NotFound(ExtraAddressError::NodeUnreachable),
            ),
        );
        assert!(messages[0].starts_with("n1 does not respond"), "{messages:?}");
    }

    #[test]
    fn formats_name_lists() {
        assert_eq!(join_some_with_and(&["a"], 5), "a");
        assert_eq!(join_some_with_and(&["a", "b", "c"], 5), "a, b and c");
        assert_eq!(join_some_with_and(&["a", "b", "c", "d", "e", "f"], 5), "a, b, c, d and 2 more");
    }
}
