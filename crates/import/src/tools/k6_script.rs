//! Imports k6's JSON lines for a script that fwit exported (`fwit_export::k6`).
//!
//! - Imported: the `fwit_…` metrics with their tags. A point of `fwit_requests` or `fwit_cluster`
//!   is one request, with the outcome that the script determined, however many hops it took.
//!   `fwit_run` carries the plan. k6's own points with the tag `fwit_hop` are counted as hops per
//!   node, not as requests.
//! - Ignored: `fwit_errors`, which repeats the outcomes. Warm-up requests (tag `phase`) are only
//!   counted.

use fwit_plan::plan::serialization::PlanFile;
use fwit_plan::plan::{LoadModel, Plan};
use fwit_quantities::sample::{Measure, RequestOutcome};
use serde::Deserialize;
use serde_json::Value;

use super::k6_metric::{K6MetricMap, trend_to_summary};
use crate::draft::{LatencyDefinition, RequestSample, RunDraft};
use crate::request_classification::kind_from_op_name;
use crate::script_results::ScriptPlanAndHopCounts;
use crate::units::millis_to_micros;

/// A point of one of the script's metrics.
#[derive(Clone, Copy, Debug)]
pub(super) struct ScriptPoint<'a> {
    pub metric: &'a str,
    pub value: f64,
    pub ended_us: Option<i64>,
    /// The virtual user's number; empty if missing.
    pub vu: &'a str,
}

/// The tags of the script's points; empty if missing.
#[derive(Clone, Copy, Debug)]
pub(super) struct ScriptTags<'a> {
    pub op: &'a str,
    pub outcome: &'a str,
    pub node: &'a str,
    pub phase: &'a str,
    pub redirected: &'a str,
    pub error_message: &'a str,
    /// `fwit_hop`: the hop's number, or 0 for a leader status request.
    pub hop: &'a str,
}

impl ScriptTags<'_> {
    fn is_warmup(&self) -> bool {
        self.phase == "warmup"
    }

    fn is_leader_status_request(&self) -> bool {
        self.hop == "0"
    }
}

pub(super) fn is_script_metric(metric: &str) -> bool {
    metric.starts_with("fwit_")
}

/// Counts a hop of a request, or a leader status request.
pub(super) fn count_hop_or_leader_probe(draft: &mut RunDraft, tags: &ScriptTags<'_>) {
    let results = draft.script_results.get_or_insert_default();
    let node = results.draft_node_name(tags.node);
    if tags.is_leader_status_request() {
        results.count_status_request(&node);
    } else if !tags.is_warmup() {
        results.count_hop(&node);
    }
}

/// Adds a point of one of the script's metrics. Returns `false` if its values are not valid.
pub(super) fn add_script_point_if_valid(
    draft: &mut RunDraft,
    ScriptPoint { metric, value, ended_us, vu }: ScriptPoint<'_>,
    tags: &ScriptTags<'_>,
) -> bool {
    let Some(outcome) = RequestOutcome::ALL.into_iter().find(|o| o.name() == tags.outcome) else {
        return false;
    };
    let results = draft.script_results.get_or_insert_default();
    let node = results.draft_node_name(tags.node);
    let kind = results.operation_kind(tags.op).or_else(|| kind_from_op_name(tags.op));
    let (latency_us, began_us) = match metric {
        "fwit_requests" if tags.is_warmup() => {
            let op_node = draft.op_node_index(tags.op, kind, &node);
            draft.add_warmup_request(op_node, outcome);
            return true;
        }
        _ if tags.is_warmup() => return true,
        // Successful requests are counted by `fwit_cluster`, which has their latency.
        "fwit_requests" if outcome.is_error() => (None, ended_us),
        "fwit_cluster" => {
            let (Some(us), Some(ended)) = (millis_to_micros(value), ended_us) else { return false };
            (Some(us), Some(ended.saturating_sub_unsigned(us)))
        }
        "fwit_service" | "fwit_response" => {
            let Some(us) = millis_to_micros(value) else { return false };
            let service = metric == "fwit_service";
            let measure = if service { Measure::Service } else { Measure::Response };
            let op_node = draft.op_node_index(tags.op, kind, &node);
            draft.add_latencies_for_measure(op_node, measure, us, 1);
            return true;
        }
        _ => return true,
    };
    let client = (!vu.is_empty()).then(|| format!("VU {vu}"));
    draft.add_sample(&RequestSample {
        op: tags.op,
        kind,
        url: &node,
        began_us,
        latency_us,
        outcome,
        redirected: !tags.redirected.is_empty(),
        client: client.as_deref(),
        status: 0,
        error: tags.error_message,
    });
    true
}

/// The data that the script's `handleSummary` adds to that of k6.
#[derive(Debug, Deserialize)]
pub(super) struct ScriptSummaryExtras {
    plan: Option<Value>,
    /// ms since 1970.
    started: Option<f64>,
}

/// Adds the script's metrics from a k6 summary.
pub(super) fn add_script_summary(
    draft: &mut RunDraft,
    metrics: &K6MetricMap,
    data: ScriptSummaryExtras,
) {
    let file = data.plan.and_then(|plan| fwit_plan::json::from_value::<PlanFile>(&plan).ok());
    apply_plan(draft, file, false);
    let started_us = data.started.filter(|ms| (0.0..1e15).contains(ms)).map(|ms| (ms * 1e3) as i64);
    let length_us = draft.duration_s.map(|s| (s.clamp(0.0, 1e9) * 1e6) as i64);
    draft.started_us = started_us;
    finish_script_run(
        draft,
        started_us.zip(length_us).map(|(from, length)| from.saturating_add(length)),
    );
    let ops: Vec<String> = match draft.script_results.as_ref().and_then(|results| results.plan()) {
        Some(plan) => active_operation_names(plan),
        None => return,
    };
    for op in ops {
        let tags = format!("{{phase:measured,op:{op}");
        let kind = draft.script_results.as_ref().and_then(|results| results.operation_kind(&op));
        let op_node = draft.op_node_index(&op, kind.or_else(|| kind_from_op_name(&op)), "");
        for outcome in RequestOutcome::ALL {
            let name = format!("fwit_requests{tags},outcome:{}}}", outcome.name());
            let count = metrics
                .get(&name)
                .and_then(|m| m.first_count_named(&["count"]))
                .unwrap_or_default();
            if count == 0 {
                continue;
            }
            draft.add_requests(op_node, outcome, count);
            if outcome.is_error() {
                draft.add_error_details(op_node, outcome, outcome.label(), count, None);
            }
        }
        if let Some(trend) = metrics.get(&format!("fwit_cluster{tags}}}")) {
            let summary = trend_to_summary(draft, trend, Some(op), 0);
            draft.reported_summaries.push(summary);
        }
    }
    if let Some(trend) = metrics.get("fwit_cluster{phase:measured}") {
        let summary = trend_to_summary(draft, trend, None, 0);
        draft.reported_summaries.push(summary);
    }
}

fn active_operation_names(plan: &Plan) -> Vec<String> {
    plan.mix.iter().filter(|(_, weight)| *weight > 0).map(|(op, _)| op.clone()).collect()
}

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
fn apply_plan(draft: &mut RunDraft, file: Option<PlanFile>, has_node_tags: bool) {
    draft.source_info.latency = LATENCY_DEFINITION;
    let results = ScriptPlanAndHopCounts::new(file);
    if let Some(plan) = results.plan() {
        draft.name = plan.name.as_str().into();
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
        draft.environment.push(("warm-up".into(), format!("{warmup_s} s, left out").into()));
        // The run's start is that of the measured window.
        draft.started_us = draft.started_us.map(|us| us.saturating_add((warmup_s * 1e6) as i64));
    }
}
