//! The nodes in the plan's form as one text, and their answers to a check.

use std::collections::BTreeMap;

use fwit_engine::check::NodeCheck;
use fwit_model::plan::address_list::{Listed, addresses};
use fwit_model::plan::{BaseUrl, NodeDraft, PlanDraft};
use fwit_quantities::units::Micros;

use fwit_present::form::free_name;

/// A node's answer to a check.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Answer {
    /// `leader` or `follower`, if the protocol reports it.
    role: Option<String>,
    /// Round trip, µs; `None` if it did not answer.
    away_us: Option<u64>,
    /// It requires an API key.
    wants_key: bool,
}

impl Answer {
    /// Whether the node answered.
    pub fn is_there(&self) -> bool {
        self.away_us.is_some()
    }
}

/// Answers by the node's own address.
pub type Answers = BTreeMap<BaseUrl, Answer>;

/// Adds the results of checks.
pub fn learn(known: &mut Answers, checks: &[NodeCheck]) {
    for facts in checks.iter().filter_map(|check| check.addresses.first()) {
        let Ok(url) = BaseUrl::parse(&facts.url) else { continue };
        let wants_key = matches!(facts.status, Some(401 | 403));
        let is_node = facts.readable && (facts.protocol_fits || wants_key);
        let away_us = facts.round_trip_us.filter(|_| is_node);
        known.insert(url, Answer { role: facts.role.clone(), away_us, wants_key });
    }
}

fn answer<'a>(known: &'a Answers, address: &str) -> Option<&'a Answer> {
    known.get(&BaseUrl::parse(address).ok()?)
}

/// Whether the node at this address was checked and did not answer.
pub fn is_silent(address: &str, known: &Answers) -> bool {
    answer(known, address).is_some_and(|answer| !answer.is_there())
}

/// The names of the nodes that did not answer.
pub fn silent(draft: &PlanDraft, known: &Answers) -> Vec<String> {
    let silent = draft.nodes.iter().filter(|node| is_silent(&node.url, known));
    silent.map(|node| node.name.clone()).collect()
}

/// A node's name, its answer in words, and whether it answered. Empty if no node was checked.
pub fn states(nodes: &[NodeDraft], known: &Answers) -> Vec<(String, String, bool)> {
    let words = |answer: &Answer| match answer {
        Answer { wants_key: true, .. } => "wants an API key".to_string(),
        Answer { away_us: None, .. } => "no answer".to_string(),
        Answer { role, away_us: Some(us), .. } => {
            let leads = role.as_deref() == Some("leader");
            format!("{}{} away", if leads { "leader, " } else { "" }, Micros(*us))
        }
    };
    let state = |node: &NodeDraft| {
        let answer = answer(known, &node.url)?;
        Some((node.name.clone(), words(answer), answer.is_there()))
    };
    nodes.iter().filter_map(state).collect()
}

/// The nodes in one text. Names are included only if the user chose them.
pub fn text(nodes: &[NodeDraft]) -> String {
    let entry = |(i, node): (usize, &NodeDraft)| {
        let has_default_name = node.name.is_empty() || node.name == format!("n{}", i + 1);
        if has_default_name { node.url.clone() } else { format!("{}={}", node.name, node.url) }
    };
    let filled = nodes.iter().enumerate().filter(|(_, node)| !node.url.trim().is_empty());
    filled.map(entry).collect::<Vec<_>>().join(", ")
}

/// Replaces the nodes of a draft by those in a text: any list of addresses. Nodes that remain keep
/// their names and their extra addresses.
pub fn with_text(mut draft: PlanDraft, text: &str) -> PlanDraft {
    let mut list = addresses(text);
    if list.is_empty() {
        // For example `localhost`. The form reports what is wrong with it.
        let words = text.split([',', ' ', '\n']).filter(|word| !word.is_empty());
        list = words.map(|word| Listed { name: None, address: word.into() }).collect();
    }
    let before = std::mem::take(&mut draft.nodes);
    for Listed { name, address } in list {
        let same = before.iter().find(|node| node.url == address);
        let new = || NodeDraft { url: address.clone(), ..NodeDraft::default() };
        let mut node = same.cloned().unwrap_or_else(new);
        node.name = name.unwrap_or(node.name);
        if node.name.is_empty() || draft.nodes.iter().any(|other| other.name == node.name) {
            node.name = free_name(&draft);
        }
        draft.nodes.push(node);
    }
    draft
}

#[cfg(test)]
mod tests {
    use fwit_engine::check::AddressFacts;
    use fwit_model::plan::preset;

    use super::*;

    #[test]
    fn nodes_are_one_text_and_keep_what_they_have() {
        let mut draft = PlanDraft::from_plan(&preset("quick").unwrap());
        let all = "http://127.0.0.1:7101, http://127.0.0.1:7102, http://127.0.0.1:7103";
        assert_eq!(text(&draft.nodes), all);
        assert_eq!(with_text(draft.clone(), all).nodes, draft.nodes);
        draft.nodes[1].name = "near".into();
        draft.nodes[1].extra_addresses = "http://a.localhost:7102".into();
        let fewer = with_text(draft.clone(), "near=http://127.0.0.1:7102\n10.0.0.1:7101");
        assert_eq!(fewer.nodes[0], draft.nodes[1]);
        assert_eq!(text(&fewer.nodes), "near=http://127.0.0.1:7102, n1=10.0.0.1:7101");
        assert_eq!(with_text(draft.clone(), "localhost").nodes[0].url, "localhost");
        assert!(with_text(draft, " ").nodes.is_empty());
    }

    #[test]
    fn a_node_without_an_answer_is_named() {
        let draft = PlanDraft::from_plan(&preset("quick").unwrap());
        let check = |port: u16, away: Option<u64>| NodeCheck {
            name: String::new(),
            addresses: vec![AddressFacts {
                url: format!("http://127.0.0.1:{port}"),
                readable: away.is_some(),
                protocol_fits: away.is_some(),
                round_trip_us: away,
                role: away.map(|_| "leader".into()),
                ..AddressFacts::default()
            }],
        };
        let mut known = Answers::new();
        assert!(states(&draft.nodes, &known).is_empty());
        learn(&mut known, &[check(7101, Some(405_000)), check(7103, None)]);
        let shown: Vec<_> = states(&draft.nodes, &known).into_iter().map(|s| (s.1, s.2)).collect();
        assert_eq!(shown, [("leader, 405 ms away".into(), true), ("no answer".into(), false)]);
        assert_eq!(silent(&draft, &known), ["n3"]);
        learn(&mut known, &[check(7101, None), check(7102, None)]);
        assert_eq!(silent(&draft, &known).len(), 3);
    }
}
