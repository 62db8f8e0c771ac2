//! Messages about extra addresses and connections in the plan form.

use fwit_engine::cluster::addresses::{
    CONNECTIONS_PER_ORIGIN, ExtraAddressError, MAX_BROWSER_CONNECTIONS, max_clients_per_node,
};
use fwit_plan::plan::{LoadModel, NodeConfig, Plan};

use super::extra_addresses::{AddressSearchOutcome, AddressSearchOutcomes, urls_to_lines};

/// Results of the search for extra addresses, one sentence each: first what was found, then where
/// nothing was.
pub fn describe_address_search(plan: &Plan, states: &AddressSearchOutcomes) -> Vec<String> {
    // Nodes with the same result share a sentence.
    let mut groups: Vec<(String, Vec<&str>)> = Vec::new();
    for node in &plan.cluster.nodes {
        let message = match states.get(&node.url) {
            Some(AddressSearchOutcome::Found(text))
                if *text == urls_to_lines(&node.extra_addresses) =>
            {
                let count = node.extra_addresses.len();
                format!(
                    "{count} addresses found for {{}}: {} connections{{each}}.",
                    count as u32 * CONNECTIONS_PER_ORIGIN
                )
            }
            Some(AddressSearchOutcome::NotFound(reason)) if node.extra_addresses.len() < 2 => {
                not_found_message_template(reason)
            }
            _ => continue,
        };
        match groups.iter_mut().find(|(text, _)| *text == message) {
            Some((_, nodes)) => nodes.push(&node.name),
            None => groups.push((message, vec![&node.name])),
        }
    }
    let format_message = |(text, nodes): (String, Vec<&str>)| {
        let many = nodes.len() > 1;
        let verb = |text: String, one: &str, several: &str| {
            text.replace(&format!("{{{one}}}"), if many { several } else { one })
        };
        let text = verb(verb(verb(text, "does", "do"), "wants", "want"), "speaks", "speak");
        let text = text.replace("{each}", if many { " each" } else { "" });
        text.replace("{}", &format_name_list(&nodes))
    };
    groups.into_iter().map(format_message).collect()
}

/// Why a node has no extra addresses. `{}` is replaced by the node's name.
fn not_found_message_template(reason: &ExtraAddressError) -> String {
    match reason {
        ExtraAddressError::NodeUnreachable => {
            "{} {does} not respond as a node yet: “Check connections” says why. It is asked again \
             at the start."
                .into()
        }
        ExtraAddressError::NeedsKey => {
            "{} {wants} an API key: type it, and “Find extra addresses” asks with it.".into()
        }
        ExtraAddressError::Multiplexed => "{} {speaks} HTTP/2 or 3: one address is enough.".into(),
        ExtraAddressError::AliasUnreachable(url) => {
            format!("No extra address for {{}}: this browser does not reach it at {url}.")
        }
        ExtraAddressError::DifferentServer(url) => {
            format!("No extra address for {{}}: {url} may be another node.")
        }
    }
}

/// How many connections a plan opens.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConnectionCountSummary {
    pub text: String,
    /// Whether requests will wait for connections.
    pub is_insufficient: bool,
    /// How to get more extra addresses, if some are missing and other names of this machine do not
    /// help.
    pub advice: Option<&'static str>,
}

const MORE_CONNECTIONS_ADVICE: &str = "Other addresses of the same node give more connections: 127.0.0.2, 127.0.0.3 … \
                          where it listens on all of them, more ports, or names at a reverse \
                          proxy in front of it. Over HTTP/2 one is enough.";

/// The number of connections that a plan opens, and whether it is enough. `None` for a simulated
/// cluster.
pub fn summarize_connection_count(
    plan: &Plan,
    states: &AddressSearchOutcomes,
) -> Option<ConnectionCountSummary> {
    if plan.cluster.sim.is_some() {
        return None;
    }
    let (limit, nodes) = (MAX_BROWSER_CONNECTIONS, &plan.cluster.nodes);
    let counts: Vec<u32> = nodes.iter().map(|n| n.request_target_urls().count() as u32).collect();
    let (addresses, first) = (counts.iter().sum::<u32>(), *counts.first()?);
    let total = CONNECTIONS_PER_ORIGIN * addresses;
    let even = counts.iter().all(|c| *c == first);
    let address_count =
        |n: u32| if n == 1 { "1 address".to_string() } else { format!("{n} addresses") };
    let breakdown = match nodes.as_slice() {
        [node] => format!("{} × {CONNECTIONS_PER_ORIGIN} at {}", address_count(first), node.name),
        _ if even => {
            format!(
                "{} × {CONNECTIONS_PER_ORIGIN} at each of {} nodes",
                address_count(first),
                nodes.len()
            )
        }
        _ => format!("{} × {CONNECTIONS_PER_ORIGIN}", address_count(addresses)),
    };
    let mut is_insufficient = total > limit;
    let mut text = if is_insufficient {
        format!(
            "This plan asks for up to {total} connections: {breakdown}. The browser opens {limit} at \
             most, and requests above them wait: use fewer addresses."
        )
    } else {
        format!(
            "This plan opens up to {total} connections: {breakdown}; the browser's limit is {limit}."
        )
    };
    let clients = max_clients_per_node(plan);
    let is_short = |(node, count): &(&NodeConfig, &u32)| {
        let multiplexed = states.get(&node.url)
            == Some(&AddressSearchOutcome::NotFound(ExtraAddressError::Multiplexed));
        CONNECTIONS_PER_ORIGIN * **count < clients && !multiplexed
    };
    let short: Vec<_> = nodes.iter().zip(&counts).filter(is_short).collect();
    let closed = matches!(plan.load.model, LoadModel::Closed { .. });
    let mut advice = None;
    if let Some(worst) =
        short.iter().map(|(_, count)| CONNECTIONS_PER_ORIGIN * **count).min().filter(|_| closed)
    {
        is_insufficient = true;
        let names: Vec<&str> = short.iter().map(|(node, _)| node.name.as_str()).collect();
        text.push_str(&format!(
            " At {}: {worst} connections for {clients} clients, so up to {} wait at any time.",
            format_name_list(&names),
            clients - worst
        ));
        let needs_manual_addresses = |node: &NodeConfig| {
            let known = states.get(&node.url);
            let no_name = matches!(
                known,
                Some(AddressSearchOutcome::NotFound(
                    ExtraAddressError::AliasUnreachable(_) | ExtraAddressError::DifferentServer(_)
                ))
            );
            !node.url.is_loopback() || no_name
        };
        advice = short
            .iter()
            .any(|(node, _)| needs_manual_addresses(node))
            .then_some(MORE_CONNECTIONS_ADVICE);
    }
    Some(ConnectionCountSummary { text, is_insufficient, advice })
}

/// `n1, n2 and n3`. Of more than five names, the first four and the number of others.
fn format_name_list(names: &[&str]) -> String {
    match names {
        [] => String::new(),
        [one] => (*one).to_string(),
        [few @ .., last] if names.len() <= 5 => format!("{} and {last}", few.join(", ")),
        _ => format!("{} and {} more", names[..4].join(", "), names.len() - 4),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use fwit_plan::plan::{BaseUrl, preset_plan};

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
    fn explains_missing_addresses_and_offers_advice() {
        let name = || BaseUrl::parse("http://l1.localhost:7101").unwrap();
        let two = plan_with_nodes(2);
        for (reason, expected, has_advice) in [
            (ExtraAddressError::NodeUnreachable, "n1 and n2 do not respond", false),
            (ExtraAddressError::NeedsKey, "n1 and n2 want an API key", false),
            (ExtraAddressError::Multiplexed, "n1 and n2 speak HTTP/2", false),
            (
                ExtraAddressError::AliasUnreachable(name()),
                "No extra address for n1 and n2: this browser does not",
                true,
            ),
            (
                ExtraAddressError::DifferentServer(name()),
                "No extra address for n1 and n2: http://l1.localhost:7101",
                true,
            ),
        ] {
            let states = same_state_for_all_nodes(&two, &AddressSearchOutcome::NotFound(reason));
            let messages = describe_address_search(&two, &states);
            assert!(messages.len() == 1 && messages[0].starts_with(expected), "{messages:?}");
            let advice = summarize_connection_count(&two, &states).unwrap().advice;
            assert_eq!(advice.is_some_and(|a| a.contains("127.0.0.2")), has_advice, "{messages:?}");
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
    fn summarizes_connection_count_and_shortage() {
        let mut plan = plan_with_nodes(3);
        let summary = |plan: &Plan, states: &AddressSearchOutcomes| {
            let line = summarize_connection_count(plan, states).unwrap();
            (line.text, line.is_insufficient, line.advice.is_some())
        };
        let none = AddressSearchOutcomes::new();
        let text = "This plan opens up to 18 connections: 1 address × 6 at each of 3 nodes; the \
                    browser's limit is 256. At n1, n2 and n3: 6 connections for 50 clients, so \
                    up to 44 wait at any time.";
        assert_eq!(summary(&plan, &none), (text.into(), true, false));
        (0..3).for_each(|i| set_extra_addresses(&mut plan, i, 9));
        let text = "This plan opens up to 162 connections: 9 addresses × 6 at each of 3 nodes; the \
                    browser's limit is 256.";
        assert_eq!(summary(&plan, &none), (text.into(), false, false));
        set_extra_addresses(&mut plan, 0, 40);
        let (text, is_insufficient, _) = summary(&plan, &none);
        let over = "348 connections: 58 addresses × 6. The browser opens 256";
        assert!(is_insufficient && text.contains(over), "{text}");
        plan.cluster.nodes.truncate(1);
        plan.cluster.nodes[0].url = BaseUrl::parse("https://far.example").unwrap();
        plan.cluster.nodes[0].extra_addresses.clear();
        let (text, is_insufficient, advice) = summary(&plan, &none);
        assert!(
            text.contains("6 connections: 1 address × 6 at n1;") && is_insufficient && advice,
            "{text}"
        );
        assert!(
            !summary(
                &plan,
                &same_state_for_all_nodes(
                    &plan,
                    &AddressSearchOutcome::NotFound(ExtraAddressError::Multiplexed)
                )
            )
            .1
        );
        assert_eq!(summarize_connection_count(&preset_plan("three regions").unwrap(), &none), None);
    }

    #[test]
    fn formats_name_lists() {
        assert_eq!(format_name_list(&["a"]), "a");
        assert_eq!(format_name_list(&["a", "b", "c"]), "a, b and c");
        assert_eq!(format_name_list(&["a", "b", "c", "d", "e", "f"]), "a, b, c, d and 2 more");
    }
}
