//! Describes the run of an exported k6 script by the plan that the script was made of.

use fwit_plan::plan::LoadModel;
use fwit_plan::plan::serialization::PlanFile;

use crate::draft::{LatencyDefinition, RunDraft};
use crate::script_results::ScriptPlanAndHopCounts;

/// What the script measures as latency.
const LATENCY_DEFINITION: LatencyDefinition = LatencyDefinition::without_scope(
    "the hops of each request that got a response, without connecting",
);
/// The last points of a complete run are at most this long before its end, s.
const END_TOLERANCE_S: f64 = 1.5;

/// Begins a run. `plan`: the plan's text, if the point has it.
pub(super) fn start_script_run(draft: &mut RunDraft, plan_json: &str, at_us: Option<i64>) {
    let file = fwit_plan::json::parse_json::<PlanFile>(plan_json.as_bytes()).ok();
    apply_plan(draft, file, true);
    draft.started_us = at_us;
}

/// `has_node_tags` says whether the file records the node of each request.
pub(super) fn apply_plan(draft: &mut RunDraft, file: Option<PlanFile>, has_node_tags: bool) {
    draft.source_info.latency = LATENCY_DEFINITION;
    let results = ScriptPlanAndHopCounts::new(file);
    if let Some(plan) = results.plan() {
        draft.name.clone_from(&plan.name);
        if let (LoadModel::Open { rate_per_s, .. }, true) =
            (plan.load.model, plan.load.stages.is_empty())
        {
            draft.offered_per_s = Some(rate_per_s);
        }
        // Operations and nodes are listed in the plan's order, even if they received no requests.
        let mix = plan.mix.iter().filter(|(_, weight)| *weight > 0);
        for (op, kind) in mix.filter_map(|(op, _)| Some((op, results.operation_kind(op)?))) {
            for node in plan.cluster.nodes.iter().filter(|_| has_node_tags) {
                draft.op_node_index(op, Some(kind), &results.draft_node_name(&node.name));
            }
        }
    } else {
        draft.warn("It does not have the plan that its script was made of.");
    }
    draft.script_results = Some(Box::new(results));
}

/// Ends a run. Its measured window is as long as in the plan, or shorter if a threshold ended the
/// run.
pub(super) fn finish_script_run(draft: &mut RunDraft, last_us: Option<i64>) {
    let Some(plan) = draft.script_results.as_ref().and_then(|results| results.plan()) else {
        return;
    };
    let warmup_s = plan.load.warmup.as_secs();
    let planned_s = plan.load.duration.as_secs();
    let elapsed_s =
        draft.started_us.zip(last_us).map(|(from, to)| to.saturating_sub(from) as f64 / 1e6);
    let measured = elapsed_s.map_or(planned_s, |s| s - warmup_s);
    let is_complete = measured + END_TOLERANCE_S >= planned_s;
    draft.duration_s = Some(if is_complete { planned_s } else { measured.max(0.0) });
    if !is_complete {
        draft.warn("It ended before the plan's time was over.");
    }
    if warmup_s > 0.0 {
        draft.environment.push(("warm-up".into(), format!("{warmup_s} s, left out")));
        // The run's start is that of the measured window.
        draft.started_us = draft.started_us.map(|us| us.saturating_add((warmup_s * 1e6) as i64));
    }
}
