//! The results of probing the nodes of the plan form.

use std::collections::BTreeMap;

use fwit_engine::cluster::addresses::is_multiplexed;
use fwit_engine::cluster::members::describe_different_clusters;
use fwit_engine::diagnostics::connection_check::{AddressProbeResult, FindingSeverity};
use fwit_plan::plan::{BaseUrl, NodeEntry, PlanDraft};
use fwit_plan::protocol::CUSTOM_PROTOCOL;
use fwit_quantities::units::Micros;
use fwit_view_model::number_format::join_with_and;
use fwit_view_model::page::plan_form::has_leader;
use fwit_view_model::tone::ColorTone;

use crate::hosts::host_and_port;
use crate::target::is_local_cluster;

const NO_LEADER_MESSAGE: &str =
    "No leader: no node reports one. Check that a majority of the cluster runs.";

struct ListedNode<'a> {
    draft: &'a NodeEntry,
    shown_name: String,
    probe: Option<&'a NodeProbe>,
}

/// The latest probe of each node, by the protocol's name and the node's own address.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct NodeProbeResults(BTreeMap<(String, BaseUrl), NodeProbe>);

impl NodeProbeResults {
    /// Records that a node is being probed. Returns the probe's sequence number.
    pub fn begin_probe(&mut self, protocol: &str, url: &BaseUrl) -> u32 {
        self.0.entry((protocol.into(), url.clone())).or_default().begin()
    }

    /// Records a result, unless that of a later probe is known.
    pub fn record_result(
        &mut self,
        protocol: &str,
        url: &BaseUrl,
        sequence: u32,
        with_key: bool,
        facts: AddressProbeResult,
    ) {
        if let Some(probe) = self.0.get_mut(&(protocol.into(), url.clone())) {
            probe.record(sequence, with_key, facts);
        }
    }

    /// `None` if the node was never probed.
    pub fn probe_state(&self, protocol: &str, url: &BaseUrl) -> Option<NodeProbeState> {
        self.0.get(&(protocol.into(), url.clone())).map(NodeProbe::state)
    }

    /// Whether the node has responded with HTTP/2 or HTTP/3.
    pub fn is_multiplexed(&self, protocol: &str, url: &BaseUrl) -> bool {
        self.0
            .get(&(protocol.into(), url.clone()))
            .and_then(NodeProbe::facts)
            .is_some_and(is_multiplexed)
    }

    /// The valid nodes of a draft. A simulated cluster has none.
    fn nodes<'a>(&'a self, draft: &'a PlanDraft) -> impl Iterator<Item = ListedNode<'a>> {
        draft.nodes().iter().filter(|_| !draft.is_simulated()).filter_map(|node| {
            let url = BaseUrl::parse(&node.url).ok()?;
            let shown_name = if draft.protocol() == CUSTOM_PROTOCOL {
                host_and_port(&url)
            } else {
                node.name.clone()
            };
            let probe = self.0.get(&(draft.protocol().into(), url));
            Some(ListedNode { draft: node, shown_name, probe })
        })
    }

    /// The names of a draft's nodes in this state.
    pub fn node_names_in_state(&self, draft: &PlanDraft, state: NodeProbeState) -> Vec<String> {
        let nodes =
            self.nodes(draft).filter(|node| node.probe.map(NodeProbe::state) == Some(state));
        nodes.map(|node| node.draft.name.clone()).collect()
    }

    pub fn node_labels(&self, draft: &PlanDraft) -> Vec<NodeLabel> {
        self.nodes(draft).map(|node| NodeLabel::new(node.shown_name, node.probe, draft)).collect()
    }

    pub fn asks_for_key(&self, draft: &PlanDraft) -> bool {
        // A probe is sent without the requests that log a client in.
        let logs_in = draft.protocol_file().is_some_and(|file| !file.client_setup.is_empty());
        !logs_in && self.nodes(draft).any(|node| node.probe.is_some_and(NodeProbe::asks_for_key))
    }

    /// One line for each cause, with the nodes that it affects. `None` if all can be used.
    pub fn describe_problems(&self, draft: &PlanDraft) -> Option<String> {
        let mut causes = Vec::<(String, Vec<String>)>::new();
        for ListedNode { shown_name: name, probe, .. } in self.nodes(draft) {
            let Some(problem) = probe.and_then(|probe| probe.find_problem(draft)) else { continue };
            let cause = problem.describe();
            match causes.iter_mut().find(|(known, _)| *known == cause) {
                Some((_, names)) => names.push(name),
                None => causes.push((cause, vec![name])),
            }
        }
        let lines =
            causes.into_iter().map(|(cause, names)| format!("{}: {cause}", join_with_and(&names)));
        let no_leader = self.lacks_leader(draft).then(|| NO_LEADER_MESSAGE.into());
        let clusters = self
            .nodes(draft)
            .filter_map(|node| Some((node.shown_name, node.probe?.facts()?.cluster.clone()?)));
        lines
            .chain(no_leader)
            .chain(describe_different_clusters(clusters))
            .reduce(|text, line| text + "\n" + &line)
    }

    /// Whether all nodes were probed, and none of those that gave their status knows a leader.
    fn lacks_leader(&self, draft: &PlanDraft) -> bool {
        let facts: Option<Vec<_>> = self.nodes(draft).map(|node| node.probe?.facts()).collect();
        let facts = facts.unwrap_or_default();
        let has_status = |facts: &&AddressProbeResult| {
            facts.protocol_fits && !matches!(facts.status, Some(401 | 403))
        };
        has_leader(draft)
            && facts.iter().any(has_status)
            && !facts.iter().any(|facts| facts.knows_leader)
    }
}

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
    /// Of the probe that `facts` are from.
    recorded_sequence: u32,
    with_key: bool,
    facts: Option<AddressProbeResult>,
}

impl NodeProbe {
    /// Returns the sequence number of a new probe. The previous result stays visible, so that the
    /// form does not jump.
    fn begin(&mut self) -> u32 {
        self.sequence += 1;
        self.sequence
    }

    /// Ignores a result that is older than the known one. A start waits only for its own probe.
    fn record(&mut self, sequence: u32, with_key: bool, facts: AddressProbeResult) {
        if sequence > self.recorded_sequence {
            self.recorded_sequence = sequence;
            self.with_key = with_key;
            self.facts = Some(facts);
        }
    }

    /// `None` until the first result arrives.
    fn facts(&self) -> Option<&AddressProbeResult> {
        self.facts.as_ref()
    }

    fn state(&self) -> NodeProbeState {
        match &self.facts {
            None => NodeProbeState::Pending,
            // The root of an API is none of its requests, so any response will do.
            Some(facts) if facts.readable && facts.path == "/" => NodeProbeState::Ready,
            Some(facts) if matches!(facts.status, Some(401 | 403)) && facts.has_login => {
                NodeProbeState::Ready
            }
            Some(facts) if matches!(facts.status, Some(401 | 403)) => NodeProbeState::NeedsKey,
            Some(facts) if facts.readable && facts.protocol_fits => NodeProbeState::Ready,
            Some(_) => NodeProbeState::Unusable,
        }
    }

    /// Also if only the root of an API does so, which does not prevent a start.
    fn asks_for_key(&self) -> bool {
        let is_unauthorized =
            self.facts.as_ref().is_some_and(|facts| facts.status == Some(401) && !facts.has_login);
        self.state() == NodeProbeState::NeedsKey || (is_unauthorized && !self.with_key)
    }

    /// The error status of `GET /`, if that is all that the draft would send.
    fn root_error(&self, draft: &PlanDraft) -> Option<u16> {
        let status = self.facts.as_ref()?.status.filter(|status| *status > 401)?;
        let file = draft.protocol_file()?;
        file.operations.iter().all(|spec| spec.request.label() == "GET /").then_some(status)
    }

    fn find_problem(&self, draft: &PlanDraft) -> Option<NodeProblem> {
        let facts = self.facts.as_ref()?;
        if let Some(status) = self.root_error(draft) {
            return Some(NodeProblem::RootFails(status));
        }
        match self.state() {
            NodeProbeState::Pending | NodeProbeState::Ready => return None,
            NodeProbeState::NeedsKey if self.with_key => return Some(NodeProblem::KeyRefused),
            NodeProbeState::NeedsKey => return Some(NodeProblem::KeyNeeded),
            NodeProbeState::Unusable => {}
        }

        if !facts.reachable && facts.page_is_loopback && is_local_cluster(draft) {
            Some(NodeProblem::LocalClusterDown)
        } else if !facts.readable && facts.waited_us.is_some() {
            Some(NodeProblem::TimedOut)
        } else if facts.reachable && !facts.readable && !facts.hidden_redirect {
            Some(NodeProblem::BlockedByCors {
                with_key: self.with_key,
                page_origin: facts.page_origin.clone(),
            })
        } else {
            let mut findings = facts.findings().into_iter();
            let worst = findings.find(|finding| finding.grade == FindingSeverity::Bad)?;
            Some(NodeProblem::Other(worst.advice))
        }
    }
}

/// Why a node can't be used.
enum NodeProblem {
    /// The status of `GET /`, which is all that the draft would send.
    RootFails(u16),
    KeyRefused,
    KeyNeeded,
    LocalClusterDown,
    TimedOut,
    BlockedByCors {
        with_key: bool,
        page_origin: String,
    },
    /// The advice of the connection check.
    Other(String),
}

impl NodeProblem {
    /// What follows the names of the nodes: the cause, and the next step.
    fn describe(self) -> String {
        match self {
            NodeProblem::RootFails(status) => {
                format!("GET / gives {status}. Add a path, or choose your system under Protocol.")
            }
            NodeProblem::KeyRefused => "The API key is refused. Enter another one.".into(),
            NodeProblem::KeyNeeded => "An API key is needed. Enter it below.".into(),
            NodeProblem::LocalClusterDown => {
                "No response. Start the local cluster with “cargo run -p fwit-cluster -- up \
                 --client-ms 30,12,12 --read-ms 50 --write-ms 40 --hop-ms 5”, or enter your own URLs."
                    .into()
            }
            NodeProblem::TimedOut => {
                "No response in time. Check that it runs, and that no firewall drops the request."
                    .into()
            }
            NodeProblem::BlockedByCors { with_key, page_origin } => format!(
                "The browser blocks the responses. Add the CORS header \
                 “Access-Control-Allow-Origin: {page_origin}”{}, or use “fwit serve --native”. \
                 Also check that this is the port for clients.",
                if with_key { " and allow the key's header" } else { "" }
            ),
            NodeProblem::Other(advice) => advice,
        }
    }
}

/// A node below the box.
#[derive(Clone, Debug, PartialEq)]
pub struct NodeLabel {
    pub name: String,
    /// Its role and round-trip time; empty before it is probed.
    pub status: String,
    pub tone: ColorTone,
}

impl NodeLabel {
    fn new(name: String, probe: Option<&NodeProbe>, draft: &PlanDraft) -> NodeLabel {
        let label = |status: &str, tone| NodeLabel { name, status: status.into(), tone };
        let Some(probe) = probe else { return label("", ColorTone::Faint) };
        let Some(facts) = probe.facts() else { return label("connecting…", ColorTone::Faint) };
        if probe.find_problem(draft).is_some() {
            return label("failed", ColorTone::Bad);
        }
        if probe.asks_for_key() {
            return label("GET / asks for a key", ColorTone::Warn);
        }
        let role = if facts.role.as_deref() == Some("leader") { "leader, " } else { "" };
        let round_trip = Micros(facts.round_trip_us.unwrap_or_default());
        label(&format!("{role}{round_trip}"), ColorTone::Good)
    }
}

/// The nodes in one text. Names are included only if the user chose them.
pub fn format_node_list(nodes: &[NodeEntry]) -> String {
    let entry = |(i, node): (usize, &NodeEntry)| {
        let has_default_name = node.name.is_empty() || node.name == format!("n{}", i + 1);
        if has_default_name { node.url.clone() } else { format!("{}={}", node.name, node.url) }
    };
    let filled = nodes.iter().enumerate().filter(|(_, node)| !node.url.trim().is_empty());
    filled.map(entry).collect::<Vec<_>>().join(", ")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::target::tests::target_with;

    #[test]
    fn each_failure_has_its_own_line_and_stale_results_are_ignored() {
        let draft = target_with("127.0.0.1:7101").draft;
        let url = BaseUrl::parse(&draft.nodes()[0].url).unwrap();
        let mut probes = NodeProbeResults::default();
        let first = probes.begin_probe("insi", &url);
        assert_eq!(probes.node_labels(&draft)[0].status, "connecting…");
        let dead =
            || AddressProbeResult { page_is_loopback: true, ..AddressProbeResult::default() };
        let responding = |status| AddressProbeResult {
            reachable: true,
            readable: true,
            status: Some(status),
            round_trip_us: Some(405_000),
            ..dead()
        };
        for (facts, with_key, expected) in [
            (
                AddressProbeResult { protocol_fits: true, knows_leader: true, ..responding(200) },
                false,
                "405 ms",
            ),
            (AddressProbeResult { protocol_fits: true, ..responding(200) }, false, "No leader"),
            (AddressProbeResult { reachable: true, ..dead() }, false, "the port for clients"),
            (AddressProbeResult { path: "/".into(), ..responding(403) }, true, "405 ms"),
            (AddressProbeResult { path: "/".into(), ..responding(401) }, false, "asks for a key"),
            (responding(401), false, "n1: An API key is needed"),
            (responding(401), true, "is refused"),
            (responding(200), false, "does not match the selected protocol"),
            (AddressProbeResult { reachable: true, ..dead() }, false, "fwit serve --native"),
            (dead(), false, "Start the local cluster"),
        ] {
            let sequence = probes.begin_probe("insi", &url);
            probes.record_result("insi", &url, sequence, with_key, facts);
            probes.record_result("insi", &url, first, false, responding(500));
            let shown = probes
                .describe_problems(&draft)
                .unwrap_or(probes.node_labels(&draft)[0].status.clone());
            assert!(shown.contains(expected), "{shown}");
        }
        assert_eq!(probes.node_names_in_state(&draft, NodeProbeState::Unusable), ["n1"]);
        assert_eq!(probes.probe_state("etcd", &url), None);
    }

    #[test]
    fn a_probe_counts_although_a_later_one_has_begun() {
        let url = BaseUrl::parse("a:1").unwrap();
        let mut probes = NodeProbeResults::default();
        let [of_start, _later] = [(); 2].map(|()| probes.begin_probe(CUSTOM_PROTOCOL, &url));
        probes.record_result(CUSTOM_PROTOCOL, &url, of_start, false, AddressProbeResult::default());
        assert_eq!(probes.probe_state(CUSTOM_PROTOCOL, &url), Some(NodeProbeState::Unusable));
    }

    #[test]
    fn an_error_at_the_root_matters_only_if_the_load_goes_there() {
        let url = BaseUrl::parse("a:1").unwrap();
        let mut probes = NodeProbeResults::default();
        let facts = AddressProbeResult {
            readable: true,
            path: "/".into(),
            status: Some(404),
            ..AddressProbeResult::default()
        };
        let sequence = probes.begin_probe(CUSTOM_PROTOCOL, &url);
        probes.record_result(CUSTOM_PROTOCOL, &url, sequence, false, facts);
        assert!(probes.describe_problems(&target_with("a:1").draft).unwrap().contains("gives 404"));
        assert_eq!(probes.describe_problems(&target_with("a:1/health").draft), None);
    }
}
