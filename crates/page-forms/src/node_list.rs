//! The plan form's node list as a single text, and the results of probing those nodes.

use std::collections::BTreeMap;

use fwit_engine::diagnostics::connection_check::{AddressProbeResult, FindingSeverity};
use fwit_plan::plan::address_list::{AddressListEntry, parse_address_list};
use fwit_plan::plan::{BaseUrl, NodeDraft, PlanDraft};
use fwit_quantities::units::Micros;
use fwit_view_model::run::node_status::{NodeStatusRow, notable_slowdown_factor};
use fwit_view_model::tone::ColorTone;

use fwit_view_model::page::plan_form::next_unused_node_name;

/// The headers that a node must send to a page.
const REQUIRED_CORS_HEADERS: &str = "Access-Control-Allow-Origin: *\nAccess-Control-Allow-Headers: Authorization, *\n\
                    Access-Control-Allow-Methods: *\nTiming-Allow-Origin: *";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NodeProbeState {
    Pending,
    Ready,
    NeedsKey,
    Unusable,
}

/// The latest probe of a node.
#[derive(Clone, Debug, Default, PartialEq)]
struct NodeProbe {
    sequence: u32,
    with_key: bool,
    facts: Option<AddressProbeResult>,
}

impl NodeProbe {
    fn state(&self) -> NodeProbeState {
        match &self.facts {
            None => NodeProbeState::Pending,
            Some(facts) if matches!(facts.status, Some(401 | 403)) => {
                if facts.has_login {
                    NodeProbeState::Ready
                } else {
                    NodeProbeState::NeedsKey
                }
            }
            Some(facts) if facts.readable && facts.protocol_fits => NodeProbeState::Ready,
            Some(_) => NodeProbeState::Unusable,
        }
    }

    fn rtt_us(&self) -> Option<u64> {
        self.facts.as_ref()?.round_trip_us.filter(|_| self.state() == NodeProbeState::Ready)
    }
}

/// The latest probe of each node, by the node's own address.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct NodeProbeResults(BTreeMap<BaseUrl, NodeProbe>);

impl NodeProbeResults {
    /// Records that a node is being probed. Returns the probe's sequence number.
    pub fn begin_probe(&mut self, url: &BaseUrl) -> u32 {
        let probe = self.0.entry(url.clone()).or_default();
        // The previous result stays visible, so that the form does not jump.
        probe.sequence += 1;
        probe.sequence
    }

    /// Records a result, unless the node was probed again in the meantime.
    pub fn record_result(
        &mut self,
        url: &BaseUrl,
        sequence: u32,
        with_key: bool,
        facts: AddressProbeResult,
    ) {
        if let Some(probe) = self.0.get_mut(url).filter(|probe| probe.sequence == sequence) {
            (probe.with_key, probe.facts) = (with_key, Some(facts));
        }
    }

    /// `None` if the node was never probed.
    pub fn probe_state(&self, url: &BaseUrl) -> Option<NodeProbeState> {
        self.0.get(url).map(NodeProbe::state)
    }

    /// The probed nodes of a draft. A simulated cluster has none.
    fn probed_nodes<'a>(
        &'a self,
        draft: &'a PlanDraft,
    ) -> impl Iterator<Item = (&'a String, &'a NodeProbe)> {
        let nodes = draft.nodes.iter().filter(|_| !draft.is_simulated());
        nodes.filter_map(|node| Some((&node.name, self.0.get(&BaseUrl::parse(&node.url).ok()?)?)))
    }

    /// The names of a draft's nodes in this state.
    pub fn node_names_in_state(&self, draft: &PlanDraft, state: NodeProbeState) -> Vec<String> {
        self.probed_nodes(draft)
            .filter(|(_, probe)| probe.state() == state)
            .map(|(name, _)| name.clone())
            .collect()
    }

    /// Each node's state, with advice. Consecutive nodes with the same advice show it once.
    pub fn node_status_rows(&self, draft: &PlanDraft) -> Vec<NodeStatusRow> {
        let nearest = self.probed_nodes(draft).filter_map(|(_, probe)| probe.rtt_us()).min();
        let mut lines: Vec<NodeStatusRow> = Vec::new();
        for (name, probe) in self.probed_nodes(draft) {
            let line = NodeStatusRow { name: name.clone(), ..status_row_for_probe(probe, nearest) };
            if let Some(before) = lines
                .last_mut()
                .filter(|before| before.advice == line.advice && line.tone == ColorTone::Bad)
            {
                (before.advice, before.config_snippet) = (String::new(), "");
            }
            lines.push(line);
        }
        lines
    }
}

fn status_row_for_probe(probe: &NodeProbe, min_rtt_us: Option<u64>) -> NodeStatusRow {
    let line = |tone, state: &str, advice: &str| NodeStatusRow {
        tone,
        state: state.into(),
        advice: advice.into(),
        ..NodeStatusRow::default()
    };
    let Some(facts) = &probe.facts else { return line(ColorTone::Faint, "asking…", "") };
    match probe.state() {
        NodeProbeState::NeedsKey if probe.with_key => {
            line(ColorTone::Bad, "refuses this API key", "Enter another key below.")
        }
        NodeProbeState::NeedsKey => {
            line(ColorTone::Bad, "needs an API key", "Enter the key below.")
        }
        NodeProbeState::Ready => {
            let us = probe.rtt_us().unwrap_or_default();
            let far = notable_slowdown_factor(us, min_rtt_us.into_iter());
            NodeStatusRow {
                role: if facts.role.as_deref() == Some("leader") { "leader" } else { "" },
                requests: far
                    .map(|times| format!("RTT {times} times that of the nearest node"))
                    .unwrap_or_default(),
                ..line(ColorTone::Plain, &format!("RTT {}", Micros(us)), "")
            }
        }
        _ if !facts.readable && facts.waited_us.is_some() => line(
            ColorTone::Bad,
            "no response",
            "It hangs or is very slow, or a firewall drops the request.",
        ),
        _ if facts.reachable && !facts.readable && !facts.hidden_redirect => {
            let advice = "It responds, but the browser hides the response. Make it respond to \
                          OPTIONS with 204 and add these headers to every response, or use `fwit \
                          gateway`:";
            NodeStatusRow {
                config_snippet: REQUIRED_CORS_HEADERS,
                ..line(ColorTone::Bad, "CORS is missing", advice)
            }
        }
        _ => {
            let finding =
                facts.findings().into_iter().find(|finding| finding.grade == FindingSeverity::Bad);
            finding
                .map(|finding| line(ColorTone::Bad, &finding.subject, &finding.advice))
                .unwrap_or_default()
        }
    }
}

/// The nodes in one text. Names are included only if the user chose them.
pub fn format_node_list(nodes: &[NodeDraft]) -> String {
    let entry = |(i, node): (usize, &NodeDraft)| {
        let has_default_name = node.name.is_empty() || node.name == format!("n{}", i + 1);
        if has_default_name { node.url.clone() } else { format!("{}={}", node.name, node.url) }
    };
    let filled = nodes.iter().enumerate().filter(|(_, node)| !node.url.trim().is_empty());
    filled.map(entry).collect::<Vec<_>>().join(", ")
}

/// Replaces the nodes of a draft by those in a text: any list of addresses. Nodes that remain keep
/// their names and their extra addresses.
pub fn with_nodes_from_text(mut draft: PlanDraft, text: &str) -> PlanDraft {
    let mut list = parse_address_list(text);
    if list.is_empty() {
        // For example `localhost`. The form reports what is wrong with it.
        let tokens = text.split([',', ' ', '\n']).filter(|token| !token.is_empty());
        list = tokens.map(|token| AddressListEntry { name: None, address: token.into() }).collect();
    }
    let before = std::mem::take(&mut draft.nodes);
    for AddressListEntry { name, address } in list {
        let same = before.iter().find(|node| node.url == address);
        let new = || NodeDraft { url: address.clone(), ..NodeDraft::default() };
        let mut node = same.cloned().unwrap_or_else(new);
        node.name = name.unwrap_or(node.name);
        if node.name.is_empty() || draft.nodes.iter().any(|other| other.name == node.name) {
            node.name = next_unused_node_name(&draft);
        }
        draft.nodes.push(node);
    }
    draft
}

#[cfg(test)]
mod tests {

    use fwit_plan::plan::preset_plan;

    use super::*;

    #[test]
    fn node_list_round_trips_and_keeps_node_settings() {
        let mut draft = PlanDraft::from_plan(&preset_plan("quick").unwrap());
        let all = "http://127.0.0.1:7101, http://127.0.0.1:7102, http://127.0.0.1:7103";
        assert_eq!(format_node_list(&draft.nodes), all);
        assert_eq!(with_nodes_from_text(draft.clone(), all).nodes, draft.nodes);
        draft.nodes[1].name = "near".into();
        draft.nodes[1].extra_addresses = "http://a.localhost:7102".into();
        let fewer =
            with_nodes_from_text(draft.clone(), "near=http://127.0.0.1:7102\n10.0.0.1:7101");
        assert_eq!(fewer.nodes[0], draft.nodes[1]);
        assert_eq!(format_node_list(&fewer.nodes), "near=http://127.0.0.1:7102, n1=10.0.0.1:7101");
        assert_eq!(with_nodes_from_text(draft.clone(), "localhost").nodes[0].url, "localhost");
        assert!(with_nodes_from_text(draft, " ").nodes.is_empty());
    }

    #[test]
    fn each_failure_has_its_own_state_and_stale_results_are_ignored() {
        let mut draft = PlanDraft::from_plan(&preset_plan("quick").unwrap());
        let url = BaseUrl::parse(&draft.nodes[0].url).unwrap();
        let mut probes = NodeProbeResults::default();
        assert!(probes.node_status_rows(&draft).is_empty());
        let first = probes.begin_probe(&url);
        assert_eq!(probes.node_status_rows(&draft)[0].state, "asking…");
        let dead = AddressProbeResult::default;
        let responding = |status| AddressProbeResult {
            reachable: true,
            readable: true,
            status: Some(status),
            round_trip_us: Some(405_000),
            ..dead()
        };
        for (facts, with_key, state) in [
            (AddressProbeResult { protocol_fits: true, ..responding(200) }, false, "RTT 405 ms"),
            (responding(401), false, "needs an API key"),
            (responding(401), true, "refuses this API key"),
            (responding(200), false, "another protocol"),
            (AddressProbeResult { reachable: true, ..dead() }, false, "CORS is missing"),
            (AddressProbeResult { waited_us: Some(1), ..dead() }, false, "no response"),
            (dead(), false, "not reachable"),
        ] {
            let sequence = probes.begin_probe(&url);
            probes.record_result(&url, sequence, with_key, facts);
            probes.record_result(&url, first, false, responding(500));
            assert_eq!(probes.node_status_rows(&draft)[0].state, state);
        }
        assert_eq!(probes.node_names_in_state(&draft, NodeProbeState::Unusable), ["n1"]);
        fwit_view_model::page::plan_form::use_simulated_cluster(&mut draft, "busy leader");
        assert!(probes.node_names_in_state(&draft, NodeProbeState::Unusable).is_empty());
    }
}
