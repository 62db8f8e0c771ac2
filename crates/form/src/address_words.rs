//! Texts about extra addresses and connections in the plan's form.
//!
//! Tests: beside the code.

use fwit_engine::addresses::{A_ADDRESS, AT_ALL, NoExtraAddresses, clients_at_a_node};
use fwit_model::plan::{Model, Node, Plan};

use super::addresses::{Book, Known, lines};

/// Results of the search for extra addresses, one sentence each: first what was found, then where
/// nothing was.
pub fn looked(plan: &Plan, book: &Book) -> Vec<String> {
    // Nodes with the same result share a sentence.
    let mut groups: Vec<(String, Vec<&str>)> = Vec::new();
    for node in &plan.cluster.nodes {
        let message = match book.get(&node.url) {
            Some(Known::Found(text)) if *text == lines(&node.extra_addresses) => {
                let count = node.extra_addresses.len();
                format!(
                    "{count} addresses found for {{}}: {} connections{{each}}.",
                    count as u32 * A_ADDRESS
                )
            }
            Some(Known::Not(why)) if node.extra_addresses.len() < 2 => not_found(why),
            _ => continue,
        };
        match groups.iter_mut().find(|(text, _)| *text == message) {
            Some((_, nodes)) => nodes.push(&node.name),
            None => groups.push((message, vec![&node.name])),
        }
    }
    let sentence = |(text, nodes): (String, Vec<&str>)| {
        let many = nodes.len() > 1;
        let verb = |text: String, one: &str, several: &str| {
            text.replace(&format!("{{{one}}}"), if many { several } else { one })
        };
        let text = verb(verb(verb(text, "does", "do"), "wants", "want"), "speaks", "speak");
        let text = text.replace("{each}", if many { " each" } else { "" });
        text.replace("{}", &list(&nodes))
    };
    groups.into_iter().map(sentence).collect()
}

/// Why a node has no extra addresses. `{}` is replaced by the node's name.
fn not_found(why: &NoExtraAddresses) -> String {
    match why {
        NoExtraAddresses::NodeSilent => {
            "{} {does} not answer as a node yet: “Check connections” says why. \
                                It is asked again at the start."
                .into()
        }
        NoExtraAddresses::NeedsKey => {
            "{} {wants} an API key: type it, and “Find extra addresses” asks with it.".into()
        }
        NoExtraAddresses::Multiplexed => "{} {speaks} HTTP/2 or 3: one address is enough.".into(),
        NoExtraAddresses::NameSilent(url) => {
            format!("No extra address for {{}}: this browser does not reach it at {url}.")
        }
        NoExtraAddresses::Another(url) => {
            format!("No extra address for {{}}: {url} may be another node.")
        }
    }
}

/// How many connections a plan opens.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Connections {
    /// In words.
    pub text: String,
    /// Whether requests will wait for connections.
    pub tight: bool,
    /// How to get more extra addresses, if some are missing and other names of this machine do not
    /// help.
    pub advice: Option<&'static str>,
}

const OTHER_WAYS: &str = "Other addresses of the same node give more connections: 127.0.0.2, 127.0.0.3 … \
                          where it listens on all of them, more ports, or names at a reverse \
                          proxy in front of it. Over HTTP/2 one is enough.";

/// The number of connections that a plan opens, and whether it is enough. `None` for a simulated
/// cluster.
pub fn connections(plan: &Plan, book: &Book) -> Option<Connections> {
    if plan.cluster.sim.is_some() {
        return None;
    }
    let (limit, nodes) = (AT_ALL, &plan.cluster.nodes);
    let counts: Vec<u32> = nodes.iter().map(|n| n.address_urls().count() as u32).collect();
    let (addresses, first) = (counts.iter().sum::<u32>(), *counts.first()?);
    let total = A_ADDRESS * addresses;
    let even = counts.iter().all(|c| *c == first);
    let address_count =
        |n: u32| if n == 1 { "1 address".to_string() } else { format!("{n} addresses") };
    let place = match nodes.as_slice() {
        [node] => format!("{} × {A_ADDRESS} at {}", address_count(first), node.name),
        _ if even => {
            format!("{} × {A_ADDRESS} at each of {} nodes", address_count(first), nodes.len())
        }
        _ => format!("{} × {A_ADDRESS}", address_count(addresses)),
    };
    let mut tight = total > limit;
    let mut text = if tight {
        format!(
            "This plan asks for up to {total} connections: {place}. The browser opens {limit} at \
             most, and requests above them wait: use fewer addresses."
        )
    } else {
        format!(
            "This plan opens up to {total} connections: {place}; the browser's limit is {limit}."
        )
    };
    let clients = clients_at_a_node(plan);
    let is_short = |(node, count): &(&Node, &u32)| {
        let multiplexed = book.get(&node.url) == Some(&Known::Not(NoExtraAddresses::Multiplexed));
        A_ADDRESS * **count < clients && !multiplexed
    };
    let short: Vec<_> = nodes.iter().zip(&counts).filter(is_short).collect();
    let closed = matches!(plan.load.model, Model::Closed { .. });
    let mut advice = None;
    if let Some(worst) = short.iter().map(|(_, count)| A_ADDRESS * **count).min().filter(|_| closed)
    {
        tight = true;
        let names: Vec<&str> = short.iter().map(|(node, _)| node.name.as_str()).collect();
        text.push_str(&format!(
            " At {}: {worst} connections for {clients} clients, so up to {} wait at any time.",
            list(&names),
            clients - worst
        ));
        let helpless = |node: &Node| {
            let known = book.get(&node.url);
            let no_name = matches!(
                known,
                Some(Known::Not(NoExtraAddresses::NameSilent(_) | NoExtraAddresses::Another(_)))
            );
            !node.url.is_loopback() || no_name
        };
        advice = short.iter().any(|(node, _)| helpless(node)).then_some(OTHER_WAYS);
    }
    Some(Connections { text, tight, advice })
}

/// `n1, n2 and n3`. Of more than five names, the first four and the number of others.
fn list(names: &[&str]) -> String {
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
    use fwit_model::plan::{BaseUrl, preset};

    fn plan(nodes: usize) -> Plan {
        let mut plan = preset("quick").unwrap();
        plan.cluster.nodes.truncate(nodes);
        plan
    }

    /// Gives a node `count` extra addresses.
    fn add(plan: &mut Plan, node: usize, count: usize) {
        let url = plan.cluster.nodes[node].url.clone();
        let host = |i| if i == 0 { url.host().into() } else { format!("l{i}.localhost") };
        plan.cluster.nodes[node].extra_addresses =
            (0..count).map(|i| url.with_host(&host(i))).collect();
    }

    fn book(plan: &Plan, known: &Known) -> Book {
        plan.cluster.nodes.iter().map(|n| (n.url.clone(), known.clone())).collect()
    }

    #[test]
    fn what_was_found_is_said_in_a_sentence() {
        let mut plan = plan(3);
        (0..3).for_each(|i| add(&mut plan, i, 9));
        let addresses =
            plan.cluster.nodes.iter().map(|n| (n.url.clone(), lines(&n.extra_addresses)));
        let found: Book = addresses.map(|(url, text)| (url, Known::Found(text))).collect();
        let all = "9 addresses found for n1, n2 and n3: 54 connections each.";
        assert_eq!(looked(&plan, &found), [all]);
        // Extra addresses that the user has changed are not mentioned.
        plan.cluster.nodes[1].extra_addresses.pop();
        assert_eq!(looked(&plan, &found), [all.replace(", n2", "")]);
        plan.cluster.nodes.truncate(1);
        assert_eq!(looked(&plan, &found), ["9 addresses found for n1: 54 connections."]);
        assert_eq!(looked(&plan, &Book::new()), Vec::<String>::new());
    }

    #[test]
    fn why_there_are_none_is_said_and_other_ways() {
        let name = || BaseUrl::parse("http://l1.localhost:7101").unwrap();
        let two = plan(2);
        for (why, says, other_ways) in [
            (NoExtraAddresses::NodeSilent, "n1 and n2 do not answer", false),
            (NoExtraAddresses::NeedsKey, "n1 and n2 want an API key", false),
            (NoExtraAddresses::Multiplexed, "n1 and n2 speak HTTP/2", false),
            (
                NoExtraAddresses::NameSilent(name()),
                "No extra address for n1 and n2: this browser does not",
                true,
            ),
            (
                NoExtraAddresses::Another(name()),
                "No extra address for n1 and n2: http://l1.localhost:7101",
                true,
            ),
        ] {
            let book = book(&two, &Known::Not(why));
            let messages = looked(&two, &book);
            assert!(messages.len() == 1 && messages[0].starts_with(says), "{messages:?}");
            let advice = connections(&two, &book).unwrap().advice;
            assert_eq!(advice.is_some_and(|a| a.contains("127.0.0.2")), other_ways, "{messages:?}");
        }
        let one = plan(1);
        let messages = looked(&one, &book(&one, &Known::Not(NoExtraAddresses::NodeSilent)));
        assert!(messages[0].starts_with("n1 does not answer"), "{messages:?}");
    }

    #[test]
    fn the_form_says_how_many_connections_there_are() {
        let mut plan = plan(3);
        let summary = |plan: &Plan, book: &Book| {
            let line = connections(plan, book).unwrap();
            (line.text, line.tight, line.advice.is_some())
        };
        let none = Book::new();
        let text = "This plan opens up to 18 connections: 1 address × 6 at each of 3 nodes; the \
                    browser's limit is 256. At n1, n2 and n3: 6 connections for 50 clients, so \
                    up to 44 wait at any time.";
        assert_eq!(summary(&plan, &none), (text.into(), true, false));
        (0..3).for_each(|i| add(&mut plan, i, 9));
        let text = "This plan opens up to 162 connections: 9 addresses × 6 at each of 3 nodes; the \
                    browser's limit is 256.";
        assert_eq!(summary(&plan, &none), (text.into(), false, false));
        add(&mut plan, 0, 40);
        let (text, tight, _) = summary(&plan, &none);
        let over = "348 connections: 58 addresses × 6. The browser opens 256";
        assert!(tight && text.contains(over), "{text}");
        plan.cluster.nodes.truncate(1);
        plan.cluster.nodes[0].url = BaseUrl::parse("https://far.example").unwrap();
        plan.cluster.nodes[0].extra_addresses.clear();
        let (text, tight, advice) = summary(&plan, &none);
        assert!(text.contains("6 connections: 1 address × 6 at n1;") && tight && advice, "{text}");
        assert!(!summary(&plan, &book(&plan, &Known::Not(NoExtraAddresses::Multiplexed))).1);
        assert_eq!(connections(&preset("three regions").unwrap(), &none), None);
    }

    #[test]
    fn names_are_listed_as_people_do() {
        assert_eq!(list(&["a"]), "a");
        assert_eq!(list(&["a", "b", "c"]), "a, b and c");
        assert_eq!(list(&["a", "b", "c", "d", "e", "f"]), "a, b, c, d and 2 more");
    }
}
