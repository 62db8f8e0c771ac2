//! Data that only the results of a k6 script exported by fwit contain: the plan, and the hops per
//! node.
//!
//! Invariant: the number of nodes is limited, so memory is bounded.
//!
//! Covered by the importers' tests.

mod node_names;

use std::collections::BTreeMap;

use fwit_analysis::run::{summary, threshold};
use fwit_plan::plan::serialization::PlanFile;
use fwit_plan::plan::{Plan, validate_plan};
use fwit_plan::protocol::OperationKind;
use fwit_run_file::format::RunFile;

use self::node_names::{positional_name, restore_node_names};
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
    pub fn new(plan: Option<PlanFile>) -> ScriptPlanAndHopCounts {
        let plan = plan.and_then(|file| {
            let plan = validate_plan(&file).ok()?;
            Some(ValidPlan { file, plan })
        });
        ScriptPlanAndHopCounts { plan, ..ScriptPlanAndHopCounts::default() }
    }

    pub fn plan(&self) -> Option<&Plan> {
        Some(&self.plan.as_ref()?.plan)
    }

    /// Whether an operation reads or writes, if the plan's protocol has it.
    pub fn operation_kind(&self, op: &str) -> Option<OperationKind> {
        let operations = self.plan()?.cluster.protocol.operations();
        operations.iter().find(|o| o.name == op).map(|o| o.kind)
    }

    /// The name of a node in a draft. Nodes of the plan are named by their position, since their
    /// names may contain anything; other nodes by their host and port.
    pub fn draft_node_name(&self, node: &str) -> String {
        let nodes = self.plan().map(|plan| plan.cluster.nodes.as_slice()).unwrap_or_default();
        let index = nodes.iter().position(|n| n.name == node);
        index.map_or_else(|| url_host(node).to_string(), positional_name)
    }

    /// Counts a hop that reached a node in the measured window.
    pub fn count_hop(&mut self, node: &str) {
        if let Some(counts) = entry_within_node_limit(&mut self.nodes, node) {
            counts.hops += 1;
        }
    }

    pub fn count_status_request(&mut self, node: &str) {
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
