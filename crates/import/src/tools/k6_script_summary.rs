//! Imports the summary that a k6 script exported by fwit writes in its `handleSummary`.

use fwit_plan::plan::Plan;
use fwit_plan::plan::serialization::PlanFile;
use fwit_quantities::sample::RequestOutcome;
use serde::Deserialize;
use serde_json::Value;

use super::k6_metric::{K6MetricMap, trend_to_summary};
use super::k6_script_run::{apply_plan, finish_script_run};
use crate::draft::RunDraft;
use crate::request_classification::kind_from_op_name;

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
