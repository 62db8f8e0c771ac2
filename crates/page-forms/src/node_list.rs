//! The results of probing the nodes of the plan form.

mod label;
mod probe;
mod problem;
mod text;

use std::collections::BTreeMap;

use fwit_engine::diagnostics::connection_check::AddressProbeResult;
use fwit_plan::plan::{BaseUrl, NodeDraft, PlanDraft};
use fwit_plan::protocol::CUSTOM_PROTOCOL;
use fwit_view_model::number_format::join_with_and;

pub use self::label::NodeLabel;
use self::probe::NodeProbe;
pub use self::probe::NodeProbeState;
pub use self::text::format_node_list;
use crate::hosts::host_and_port;

struct ListedNode<'a> {
    draft: &'a NodeDraft,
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

    /// Records a result, unless the node was probed again in the meantime.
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

    /// The valid nodes of a draft. A simulated cluster has none.
    fn nodes<'a>(&'a self, draft: &'a PlanDraft) -> impl Iterator<Item = ListedNode<'a>> {
        draft.nodes.iter().filter(|_| !draft.is_simulated()).filter_map(|node| {
            let url = BaseUrl::parse(&node.url).ok()?;
            let shown_name = if draft.protocol == CUSTOM_PROTOCOL {
                host_and_port(&url)
            } else {
                node.name.clone()
            };
            let probe = self.0.get(&(draft.protocol.clone(), url));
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
        self.nodes(draft).any(|node| node.probe.is_some_and(NodeProbe::asks_for_key))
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
        lines.reduce(|text, line| text + "\n" + &line)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::target::tests::target_with;

    #[test]
    fn each_failure_has_its_own_line_and_stale_results_are_ignored() {
        let draft = target_with("127.0.0.1:7101").draft;
        let url = BaseUrl::parse(&draft.nodes[0].url).unwrap();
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
            (AddressProbeResult { protocol_fits: true, ..responding(200) }, false, "405 ms"),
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
