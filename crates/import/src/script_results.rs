//! Data that only the results of a k6 script exported by fwit contain: the plan, and the hops per
//! node.
//!
//! Invariant: the number of nodes is limited, so memory is bounded.
//!
//! Covered by the importers' tests.

use std::collections::BTreeMap;

use fwit_analysis::run::{summary, threshold};
use fwit_plan::plan::serialization::PlanFile;
use fwit_plan::plan::{NodeConfig, Plan, validate_plan};
use fwit_plan::protocol::OperationKind;
use fwit_run_file::format::RunFile;

use crate::url::url_host;

/// Maximum number of nodes that are counted here. It is higher than a draft's limit.
const MAX_TRACKED_NODES: usize = 100;

/// The plan and hop counts from the results of a script exported by fwit.
#[derive(Clone, Debug, Default)]
pub struct ScriptPlanAndHopCounts {
    plan: Option<ValidPlan>,
    /// By the node's name in the draft.
    nodes: BTreeMap<String, NodeCounts>,
}

#[derive(Clone, Debug)]
struct ValidPlan {
    file: PlanFile,
    plan: Plan,
}

#[derive(Clone, Copy, Debug, Default)]
struct NodeCounts {
    /// In the measured window.
    hops: u64,
    status_requests: u64,
}

impl ScriptPlanAndHopCounts {
    /// Starts with the plan in the file. An invalid plan is ignored.
    pub(crate) fn new(plan: Option<PlanFile>) -> ScriptPlanAndHopCounts {
        let plan = plan.and_then(|file| {
            let plan = validate_plan(&file).ok()?;
            Some(ValidPlan { file, plan })
        });
        ScriptPlanAndHopCounts { plan, ..ScriptPlanAndHopCounts::default() }
    }

    pub(crate) fn plan(&self) -> Option<&Plan> {
        Some(&self.plan.as_ref()?.plan)
    }

    /// Whether an operation reads or writes, if the plan's protocol has it.
    pub(crate) fn operation_kind(&self, op: &str) -> Option<OperationKind> {
        let operations = self.plan()?.cluster.protocol.operations();
        operations.iter().find(|o| o.name == op).map(|o| o.kind)
    }

    /// The name of a node in a draft. Nodes of the plan are named by their position, since their
    /// names may contain anything; other nodes by their host and port.
    pub(crate) fn draft_node_name(&self, node: &str) -> String {
        let nodes = self.plan().map(|plan| plan.cluster.nodes.as_slice()).unwrap_or_default();
        let index = nodes.iter().position(|n| n.name == node);
        index.map_or_else(|| url_host(node).to_string(), positional_name)
    }

    /// Counts a hop that reached a node in the measured window.
    pub(crate) fn count_hop(&mut self, node: &str) {
        if let Some(counts) = entry_within_node_limit(&mut self.nodes, node) {
            counts.hops += 1;
        }
    }

    pub(crate) fn count_status_request(&mut self, node: &str) {
        if let Some(counts) = entry_within_node_limit(&mut self.nodes, node) {
            counts.status_requests += 1;
        }
    }

    /// Adds the plan, hop counts and threshold results to the run that was built from the draft.
    pub(crate) fn apply_to_run(self, run: &mut RunFile) {
        for node in &mut run.nodes {
            let counts = self.nodes.get(&node.name).copied().unwrap_or_default();
            node.hops = counts.hops;
            node.status_requests = counts.status_requests;
        }
        let Some(ValidPlan { file, plan }) = self.plan else { return };
        run.plan = file;
        restore_node_names(run, &plan);
        // A k6 summary already has threshold results.
        if run.thresholds.is_empty() {
            let view = summary::build_run_view(run);
            let evaluate = |t| threshold::evaluate_threshold(t, (&view).into());
            run.thresholds = plan.thresholds.iter().map(evaluate).collect();
        }
    }
}

fn entry_within_node_limit<'a, T: Default>(
    map: &'a mut BTreeMap<String, T>,
    name: &str,
) -> Option<&'a mut T> {
    if !map.contains_key(name) && map.len() >= MAX_TRACKED_NODES {
        return None;
    }
    Some(map.entry(name.to_string()).or_default())
}

/// The names of a plan's nodes in a draft. They are named by their position there, since their own
/// names may contain anything.
fn positional_name(index: usize) -> String {
    format!("node {index}")
}

/// Gives nodes the names and addresses that they have in the plan.
fn restore_node_names(run: &mut RunFile, plan: &Plan) {
    let nodes = plan.cluster.nodes.iter().enumerate();
    let planned: BTreeMap<String, &NodeConfig> =
        nodes.map(|(index, node)| (positional_name(index), node)).collect();
    let restore = |name: &mut String| {
        if let Some(node) = planned.get(name) {
            name.clone_from(&node.name);
        }
    };
    for node in &mut run.nodes {
        if let Some(config) = planned.get(&node.name) {
            node.name.clone_from(&config.name);
            node.url = config.url.to_string();
        }
    }
    run.counts.iter_mut().for_each(|counts| restore(&mut counts.node));
    run.latency.iter_mut().for_each(|latency| restore(&mut latency.node));
    run.errors.iter_mut().for_each(|error| restore(&mut error.node));
    run.slowest.iter_mut().for_each(|request| restore(&mut request.node));
    run.clients.iter_mut().for_each(|client| restore(&mut client.home));
}

#[cfg(test)]
mod tests {
    use fwit_plan::plan::serialization::{parse_plan, to_plan_file};
    use fwit_quantities::sample::RequestOutcome;
    use fwit_run_file::import_source::{LatencyDetail, OmissionCorrection};

    use super::*;
    use crate::draft::{LatencyDefinition, RequestSample, RunDraft, SourceInfo};

    #[test]
    fn slowest_requests_have_the_node_names_of_the_plan() {
        let plan = r#"{"cluster":{"protocol":"etcd","nodes":[{"name":"far","url":"http://a:1"}]}}"#;
        let results = ScriptPlanAndHopCounts::new(Some(to_plan_file(&parse_plan(plan).unwrap())));
        let mut draft = RunDraft::new(SourceInfo {
            tool: "k6",
            format: "JSON lines",
            unit: "ms",
            carries: LatencyDetail::Samples,
            corrected: OmissionCorrection::Uncorrected,
            latency: LatencyDefinition::without_scope("of a request"),
        });
        draft.add_sample(&RequestSample {
            op: "get",
            kind: None,
            url: &results.draft_node_name("far"),
            began_us: Some(1_795_814_721_000_000),
            latency_us: Some(5_000),
            outcome: RequestOutcome::Ok,
            redirected: false,
            client: None,
            status: 0,
            error: "",
        });
        draft.script_results = Some(Box::new(results));
        let run = draft.into_run_file("x").unwrap();
        assert_eq!(run.nodes[0].name, "far");
        assert_eq!(run.slowest[0].node, "far");
    }
}
