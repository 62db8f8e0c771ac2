//! Extra addresses in the plan's form: which nodes get them, and whether the page or the user
//! decided that.
//!
//! May not enter: sending requests (the page does it), the number needed
//! (`fwit_engine::addresses`), texts ([`address_words`](super::address_words)). Invariant: extra
//! addresses that the user wrote, and those in a plan that was opened, change only when the user
//! asks for it. Tests: beside the code.

use std::collections::BTreeMap;

use fwit_engine::addresses::{AddressSearch, NoExtraAddresses, found, names, needed, to_ask};
use fwit_engine::check::NodeCheck;
use fwit_model::plan::{BaseUrl, Node, NodeDraft, Plan, PlanDraft};

/// Number of extra addresses that a click adds to a node, if the form is not a valid plan yet.
pub const LOOPBACK_ADDRESSES: usize = 9;

/// What is known about a node's extra addresses, in addition to the form.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Known {
    /// The page found these extra addresses, and wrote them into the form.
    Found(String),
    /// The page searched, and found none.
    Not(NoExtraAddresses),
    /// The user has decided: by writing the extra addresses, or by opening a plan.
    User,
}

/// What is known about extra addresses, by the node's own address.
pub type Book = BTreeMap<BaseUrl, Known>;

/// Who searches for extra addresses, and when.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Look {
    /// The page, once the user has entered a node's address.
    Settled,
    /// The page, before a run.
    Start,
    /// The user, with the button.
    User,
}

/// The addresses to check in a search: [`to_ask`] for the nodes that may get extra addresses.
pub fn wanted(plan: &Plan, book: &Book, look: Look) -> Option<Plan> {
    to_ask(plan, |node| may_get(plan, node, book, look))
}

fn may_get(plan: &Plan, node: &Node, book: &Book, look: Look) -> bool {
    let known = book.get(&node.url);
    match look {
        Look::Settled => node.extra_addresses.is_empty() && known.is_none(),
        Look::Start => node.extra_addresses.is_empty() && known != Some(&Known::User),
        Look::User => {
            let generated = names(plan, node, node.extra_addresses.len()) == node.extra_addresses;
            generated && node.extra_addresses.len() < needed(plan)
        }
    }
}

/// Writes the extra addresses that were found into the form, and notes which nodes have none.
pub fn take(draft: &mut PlanDraft, book: &mut Book, look: Look, answers: &[NodeCheck]) {
    let Some(plan) = own_plan(draft) else { return };
    for AddressSearch { url, extra_addresses } in found(&plan, answers) {
        let mut nodes = plan.cluster.nodes.iter().zip(&mut draft.nodes);
        let Some((_, at)) =
            nodes.find(|(node, _)| node.url == url && may_get(&plan, node, book, look))
        else {
            continue;
        };
        let known = match extra_addresses {
            Ok(extra_addresses) => {
                at.extra_addresses = lines(&extra_addresses);
                Known::Found(at.extra_addresses.clone())
            }
            Err(why) => Known::Not(why),
        };
        book.insert(url, known);
    }
}

/// Adjusts the number of extra addresses found by the page to what the plan needs. Returns whether
/// any changed.
pub fn fit(draft: &mut PlanDraft, book: &mut Book) -> bool {
    let Some(plan) = own_plan(draft) else { return false };
    let count = needed(&plan);
    let mut changed = false;
    for (node, at) in plan.cluster.nodes.iter().zip(&mut draft.nodes) {
        if book.get(&node.url) != Some(&Known::Found(at.extra_addresses.clone()))
            || node.extra_addresses.len() == count
        {
            continue;
        }
        changed = true;
        if count > 1 {
            at.extra_addresses = lines(&names(&plan, node, count));
            book.insert(node.url.clone(), Known::Found(at.extra_addresses.clone()));
        } else {
            at.extra_addresses.clear();
            book.remove(&node.url);
        }
    }
    changed
}

/// Leaves one address for every node. For a node on this machine, it is written into the form. So
/// the page does not search for others, neither now nor when the plan is used again.
pub fn remove(draft: &mut PlanDraft, book: &mut Book) {
    for node in &mut draft.nodes {
        let url = BaseUrl::parse(&node.url).ok();
        if let Some(url) = &url {
            book.remove(url);
        }
        node.extra_addresses =
            url.filter(BaseUrl::is_loopback).map(|u| u.to_string()).unwrap_or_default();
    }
}

/// Changes a node's address. Extra addresses that were made from the old one are removed.
pub fn set_address(node: &mut NodeDraft, text: &str) {
    if let Ok(url) = BaseUrl::parse(&node.url) {
        let generated = |extra_address: &str| {
            let extra_address = BaseUrl::parse(extra_address).ok().filter(BaseUrl::is_loopback);
            extra_address.is_some_and(|extra_address| extra_address.with_host(url.host()) == url)
        };
        if url.is_loopback() && node.extra_addresses.split_whitespace().all(generated) {
            node.extra_addresses.clear();
        }
    }
    node.url = text.to_string();
}

/// Notes that the user has decided on the extra addresses of these nodes.
pub fn decided(book: &mut Book, nodes: &[Node]) {
    book.extend(nodes.iter().map(|n| (n.url.clone(), Known::User)));
}

/// The draft's plan, if it has the same nodes. `None` for a simulated cluster.
fn own_plan(draft: &PlanDraft) -> Option<Plan> {
    if draft.is_simulated() { None } else { draft.plan().ok() }
}

/// Addresses in the form's notation, one per line.
pub(super) fn lines(urls: &[BaseUrl]) -> String {
    urls.iter().map(ToString::to_string).collect::<Vec<_>>().join("\n")
}

/// How extra addresses of a node on this machine are made.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AddressKind {
    /// `l1.localhost`, `l2.localhost`, …
    Names,
    /// `127.0.0.2`, `127.0.0.3`, …
    Addresses,
}

/// Whether extra addresses on this machine can be made for a node: it must have no others yet.
pub fn can_add_addresses(node: &NodeDraft) -> bool {
    BaseUrl::parse(&node.url).is_ok_and(|url| {
        let mut extra_addresses = node.extra_addresses.split_whitespace().map(BaseUrl::parse);
        url.is_loopback() && extra_addresses.all(|extra_address| extra_address.as_ref() == Ok(&url))
    })
}

/// Gives a node on this machine `count` extra addresses, including its own, if it has no others.
/// Does not check whether they reach the node.
pub fn add_loopback_addresses(node: &mut NodeDraft, kind: AddressKind, count: usize) {
    if let (true, Ok(url)) = (can_add_addresses(node), BaseUrl::parse(&node.url)) {
        let host = |i: usize| match kind {
            AddressKind::Names => format!("l{i}.localhost"),
            AddressKind::Addresses => format!("127.0.0.{}", i + 1),
        };
        let more = (1..count).map(|i| url.with_host(&host(i)));
        node.extra_addresses = lines(&std::iter::once(url.clone()).chain(more).collect::<Vec<_>>());
    }
}

/// Number of extra addresses that a click adds to a node: what the plan needs, at least two.
pub fn to_add(draft: &PlanDraft) -> usize {
    draft.plan().map_or(LOOPBACK_ADDRESSES, |plan| needed(&plan).max(2))
}

#[cfg(test)]
mod tests {
    use super::*;
    use fwit_engine::check::AddressFacts;
    use fwit_model::plan::preset;

    fn draft() -> PlanDraft {
        PlanDraft::from_plan(&preset("quick").unwrap())
    }

    /// The answers of all nodes to a search. `name_answers`: whether the other names reach them.
    fn answers(asked: &Plan, name_answers: bool) -> Vec<NodeCheck> {
        let facts = |url: &BaseUrl, readable: bool| AddressFacts {
            url: url.to_string(),
            status: readable.then_some(200),
            protocol_fits: readable,
            readable,
            ..AddressFacts::default()
        };
        let check = |node: &Node| NodeCheck {
            name: node.name.clone(),
            addresses: std::iter::once(facts(&node.url, true))
                .chain(
                    node.extra_addresses
                        .iter()
                        .map(|extra_address| facts(extra_address, name_answers)),
                )
                .collect(),
        };
        asked.cluster.nodes.iter().map(check).collect()
    }

    fn look(draft: &mut PlanDraft, book: &mut Book, by: Look, names: bool) -> bool {
        let asked = wanted(&draft.plan().unwrap(), book, by);
        if let Some(asked) = &asked {
            take(draft, book, by, &answers(asked, names));
        }
        asked.is_some()
    }

    fn counts(draft: &PlanDraft) -> Vec<usize> {
        draft.nodes.iter().map(|n| n.extra_addresses.split_whitespace().count()).collect()
    }

    #[test]
    fn found_addresses_stand_in_the_form_and_follow_the_clients() {
        let (mut draft, mut book) = (draft(), Book::new());
        draft.nodes[1].extra_addresses = "http://127.0.0.1:7102\nhttp://a.localhost:7102".into();
        assert!(look(&mut draft, &mut book, Look::Settled, true));
        assert_eq!(counts(&draft), [9, 2, 9]);
        assert_eq!(draft.nodes[0].extra_addresses.lines().last(), Some("http://l8.localhost:7101"));
        assert!(!look(&mut draft, &mut book, Look::Start, true) && !fit(&mut draft, &mut book));
        draft.set("load.entities", "20");
        assert!(fit(&mut draft, &mut book));
        assert_eq!(counts(&draft), [4, 2, 4]);
        // Extra addresses that were edited belong to the user.
        draft.nodes[0].extra_addresses.push_str("\nhttp://other:1");
        draft.set("load.entities", "6");
        assert!(fit(&mut draft, &mut book));
        assert_eq!(counts(&draft), [5, 2, 0]);
        draft.set("load.entities", "1000");
        fit(&mut draft, &mut book);
        assert!(look(&mut draft, &mut book, Look::Settled, true));
        assert_eq!(counts(&draft), [5, 2, 14]);
        // The button adjusts the addresses made by the page, and does not change those of the user.
        draft.nodes[2].extra_addresses = "http://127.0.0.1:7103".into();
        assert!(!look(&mut draft, &mut book, Look::Start, true));
        assert!(look(&mut draft, &mut book, Look::User, true));
        assert_eq!(counts(&draft), [5, 2, 14]);
    }

    #[test]
    fn one_address_stays_one_address() {
        let (mut draft, mut book) = (draft(), Book::new());
        look(&mut draft, &mut book, Look::Settled, true);
        draft.nodes[2].url = "http://10.0.0.1:1".into();
        remove(&mut draft, &mut book);
        assert_eq!(counts(&draft), [1, 1, 0]);
        for by in [Look::Settled, Look::Start] {
            assert!(!look(&mut draft, &mut book, by, true));
        }
        // This also applies to the saved plan.
        let mut again = PlanDraft::from_plan(&draft.plan().unwrap());
        assert!(!look(&mut again, &mut Book::new(), Look::Start, true));
        // A plan that was opened does not change until the user asks for it.
        let mut given = self::draft();
        decided(&mut book, &given.plan().unwrap().cluster.nodes);
        assert!(!look(&mut given, &mut book, Look::Start, true));
        assert!(look(&mut given, &mut book, Look::User, true));
        assert_eq!(counts(&given), [9, 9, 9]);
    }

    #[test]
    fn where_nothing_was_found_it_is_asked_again_before_a_run() {
        let (mut draft, mut book) = (draft(), Book::new());
        assert!(look(&mut draft, &mut book, Look::Settled, false));
        assert_eq!(counts(&draft), [0, 0, 0]);
        assert!(!look(&mut draft, &mut book, Look::Settled, true));
        assert!(look(&mut draft, &mut book, Look::Start, true));
        assert_eq!(counts(&draft), [9, 9, 9]);
    }

    #[test]
    fn addresses_go_with_the_address_they_were_made_from() {
        let mut draft = draft();
        let node = &mut draft.nodes[0];
        for kind in [AddressKind::Names, AddressKind::Addresses] {
            add_loopback_addresses(node, kind, 9);
            assert_eq!(node.extra_addresses.lines().count(), 9);
            set_address(node, "http://127.0.0.1:710");
            assert_eq!(node.extra_addresses, "");
        }
        node.extra_addresses = "http://127.0.0.1:710\nhttp://127.0.0.1:9".into();
        set_address(node, "http://127.0.0.1:7101");
        assert_eq!(node.extra_addresses.lines().count(), 2);
    }

    #[test]
    fn addresses_of_a_loopback_node_are_valid_and_others_get_none() {
        let mut draft = draft();
        let mut other = draft.nodes[0].clone();
        other.extra_addresses.clone_from(&other.url);
        add_loopback_addresses(&mut other, AddressKind::Addresses, 3);
        assert_eq!(other.extra_addresses.lines().nth(1), Some("http://127.0.0.2:7101"));
        let count = to_add(&draft);
        draft.nodes.iter_mut().for_each(|n| add_loopback_addresses(n, AddressKind::Names, count));
        assert_eq!(counts(&draft), [9, 9, 9]);
        assert!(draft.plan().is_ok());
        let mut far = NodeDraft { url: "http://10.0.0.1:1".into(), ..NodeDraft::default() };
        add_loopback_addresses(&mut far, AddressKind::Names, 9);
        assert!(far.extra_addresses.is_empty() && !can_add_addresses(&draft.nodes[0]));
    }
}
