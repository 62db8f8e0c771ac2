//! The nodes in the plan's form as one text, and their answers to a check.

use std::collections::BTreeMap;

use fwit_engine::check::{AddressFacts, Grade};
use fwit_model::plan::address_list::{Listed, addresses};
use fwit_model::plan::{BaseUrl, NodeDraft, PlanDraft};
use fwit_present::document::Tone;
use fwit_present::nodes::{NodeLine, times_longer};
use fwit_quantities::units::Micros;

use fwit_present::form::free_name;

/// The headers that a node must send to a page.
const CORS: &str = "Access-Control-Allow-Origin: *\nAccess-Control-Allow-Headers: Authorization, *\n\
                    Access-Control-Allow-Methods: *\nTiming-Allow-Origin: *";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NodeState {
    Asking,
    Ready,
    NeedsKey,
    Unusable,
}

/// The latest question to a node.
#[derive(Clone, Debug, Default, PartialEq)]
struct Asked {
    number: u32,
    with_key: bool,
    facts: Option<AddressFacts>,
}

impl Asked {
    fn state(&self) -> NodeState {
        match &self.facts {
            None => NodeState::Asking,
            Some(facts) if matches!(facts.status, Some(401 | 403)) => NodeState::NeedsKey,
            Some(facts) if facts.readable && facts.protocol_fits => NodeState::Ready,
            Some(_) => NodeState::Unusable,
        }
    }

    fn away_us(&self) -> Option<u64> {
        self.facts.as_ref()?.round_trip_us.filter(|_| self.state() == NodeState::Ready)
    }
}

/// What the nodes have answered, by their own addresses.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Answers(BTreeMap<BaseUrl, Asked>);

impl Answers {
    /// Notes that a node is asked. Returns the number of the question.
    pub fn ask(&mut self, url: &BaseUrl) -> u32 {
        let asked = self.0.entry(url.clone()).or_default();
        // The last answer stays in view, so that the form does not jump.
        asked.number += 1;
        asked.number
    }

    /// Notes an answer, unless the node was asked again in the meantime.
    pub fn learn(&mut self, url: &BaseUrl, number: u32, with_key: bool, facts: AddressFacts) {
        if let Some(asked) = self.0.get_mut(url).filter(|asked| asked.number == number) {
            (asked.with_key, asked.facts) = (with_key, Some(facts));
        }
    }

    /// `None` if the node was never asked.
    pub fn state(&self, url: &BaseUrl) -> Option<NodeState> {
        self.0.get(url).map(Asked::state)
    }

    /// The asked nodes of a draft. A simulated cluster has none.
    fn of<'a>(&'a self, draft: &'a PlanDraft) -> impl Iterator<Item = (&'a String, &'a Asked)> {
        let nodes = draft.nodes.iter().filter(|_| !draft.is_simulated());
        nodes.filter_map(|node| Some((&node.name, self.0.get(&BaseUrl::parse(&node.url).ok()?)?)))
    }

    /// The names of a draft's nodes in this state.
    pub fn names(&self, draft: &PlanDraft, state: NodeState) -> Vec<String> {
        self.of(draft)
            .filter(|(_, asked)| asked.state() == state)
            .map(|(name, _)| name.clone())
            .collect()
    }

    /// Each node's state, and what to do. Neighbours with the same advice share it.
    pub fn lines(&self, draft: &PlanDraft) -> Vec<NodeLine> {
        let nearest = self.of(draft).filter_map(|(_, asked)| asked.away_us()).min();
        let mut lines: Vec<NodeLine> = Vec::new();
        for (name, asked) in self.of(draft) {
            let line = NodeLine { name: name.clone(), ..explain(asked, nearest) };
            if let Some(before) = lines
                .last_mut()
                .filter(|before| before.advice == line.advice && line.tone == Tone::Bad)
            {
                (before.advice, before.code) = (String::new(), "");
            }
            lines.push(line);
        }
        lines
    }
}

fn explain(asked: &Asked, nearest_us: Option<u64>) -> NodeLine {
    let line = |tone, state: &str, advice: &str| NodeLine {
        tone,
        state: state.into(),
        advice: advice.into(),
        ..NodeLine::default()
    };
    let Some(facts) = &asked.facts else { return line(Tone::Faint, "asking…", "") };
    match asked.state() {
        NodeState::NeedsKey if asked.with_key => {
            line(Tone::Bad, "refuses this API key", "Enter another key below.")
        }
        NodeState::NeedsKey => line(Tone::Bad, "needs an API key", "Enter the key below."),
        NodeState::Ready => {
            let us = asked.away_us().unwrap_or_default();
            let far = times_longer(us, nearest_us.into_iter());
            NodeLine {
                role: if facts.role.as_deref() == Some("leader") { "leader" } else { "" },
                requests: far
                    .map(|times| format!("{times} times further than the nearest node"))
                    .unwrap_or_default(),
                ..line(Tone::Plain, &format!("{} away", Micros(us)), "")
            }
        }
        _ if !facts.readable && facts.waited_us.is_some() => line(
            Tone::Bad,
            "no answer",
            "It hangs or is very slow, or a firewall drops the request.",
        ),
        _ if facts.reachable && !facts.readable && !facts.hidden_redirect => {
            let advice = "It answers, but the browser hides the answer. Let it answer OPTIONS with 204 and \
                          add these headers to every answer, or use `fwit gateway`:";
            NodeLine { code: CORS, ..line(Tone::Bad, "CORS is missing", advice) }
        }
        _ => {
            let finding = facts.findings().into_iter().find(|finding| finding.grade == Grade::Bad);
            finding
                .map(|finding| line(Tone::Bad, &finding.what, &finding.advice))
                .unwrap_or_default()
        }
    }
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
    fn each_cause_has_its_own_state_and_late_answers_are_dropped() {
        let mut draft = PlanDraft::from_plan(&preset("quick").unwrap());
        let url = BaseUrl::parse(&draft.nodes[0].url).unwrap();
        let mut known = Answers::default();
        assert!(known.lines(&draft).is_empty());
        let first = known.ask(&url);
        assert_eq!(known.lines(&draft)[0].state, "asking…");
        let dead = AddressFacts::default;
        let answers = |status| AddressFacts {
            reachable: true,
            readable: true,
            status: Some(status),
            round_trip_us: Some(405_000),
            ..dead()
        };
        for (facts, with_key, state) in [
            (AddressFacts { protocol_fits: true, ..answers(200) }, false, "405 ms away"),
            (answers(401), false, "needs an API key"),
            (answers(401), true, "refuses this API key"),
            (answers(200), false, "another protocol"),
            (AddressFacts { reachable: true, ..dead() }, false, "CORS is missing"),
            (AddressFacts { waited_us: Some(1), ..dead() }, false, "no answer"),
            (dead(), false, "not reachable"),
        ] {
            let number = known.ask(&url);
            known.learn(&url, number, with_key, facts);
            known.learn(&url, first, false, answers(500));
            assert_eq!(known.lines(&draft)[0].state, state);
        }
        assert_eq!(known.names(&draft, NodeState::Unusable), ["n1"]);
        fwit_present::form::simulate(&mut draft, "busy leader");
        assert!(known.names(&draft, NodeState::Unusable).is_empty());
    }
}
