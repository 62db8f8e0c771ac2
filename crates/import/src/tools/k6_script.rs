//! Reads k6's results of a script exported by fwit (`fwit_export::k6`): JSON lines, and the summary
//! that its `handleSummary` writes.
//!
//! Reads: the metrics `fwit_…` with their tags. A point of `fwit_requests` or `fwit_cluster` is
//! one request, with the outcome that the script found, whatever its number of hops; `fwit_run` has
//! the plan. k6's own points with the tag `fwit_hop` are hops: they are counted by node, not as
//! requests.
//! Ignores: `fwit_errors`, because it repeats the outcomes.
//! Leaves out: requests of the warm-up (tag `phase`), which are only counted.

use fwit_model::plan::wire::PlanFile;
use fwit_model::plan::{Model, Plan};
use fwit_quantities::sample::{Measure, Outcome};
use serde::Deserialize;
use serde_json::Value;

use super::k6_metric::{Metrics, given};
use super::kind_by_name;
use crate::draft::{Draft, Sample};
use crate::planned::Planned;
use crate::units::from_ms;

/// What the script measures as latency.
const LATENCY: &str = "the hops of each request that was answered, without connecting";
/// The last points of a complete run are at most this long before its end, s.
const SLACK_S: f64 = 1.5;

/// The tags of the script's points; empty if missing.
#[derive(Clone, Copy, Debug)]
pub(super) struct Tags<'a> {
    pub op: &'a str,
    pub outcome: &'a str,
    pub node: &'a str,
    pub phase: &'a str,
    pub redirected: &'a str,
    pub why: &'a str,
    /// `fwit_hop`: the hop's number; 0 for a request that asks which node leads.
    pub hop: &'a str,
}

/// The data that the script's `handleSummary` adds to that of k6.
#[derive(Debug, Deserialize)]
pub(super) struct ScriptData {
    plan: Option<Value>,
    /// ms since 1970.
    started: Option<f64>,
}

/// Whether a metric is the script's own.
pub(super) fn is_own(metric: &str) -> bool {
    metric.starts_with("fwit_")
}

/// Begins a run. `plan`: the plan's text, if the point has it.
pub(super) fn begin(draft: &mut Draft, plan: &str, at_us: Option<i64>) {
    let file = fwit_model::json::read::<PlanFile>(plan.as_bytes()).ok();
    planned(draft, file, true);
    draft.started_us = at_us;
}

/// `nodes`: whether the file has the node of each request.
fn planned(draft: &mut Draft, file: Option<PlanFile>, nodes: bool) {
    draft.about.latency = LATENCY;
    let planned = Planned::new(file);
    if let Some(plan) = planned.plan() {
        draft.name.clone_from(&plan.name);
        if let (Model::Open { rate_per_s, .. }, true) =
            (plan.load.model, plan.load.stages.is_empty())
        {
            draft.offered_per_s = Some(rate_per_s);
        }
        // Operations and nodes are listed in the plan's order, even if they received no requests.
        let mix = plan.mix.iter().filter(|(_, weight)| *weight > 0);
        for (op, kind) in mix.filter_map(|(op, _)| Some((op, planned.kind(op)?))) {
            for node in plan.cluster.nodes.iter().filter(|_| nodes) {
                draft.place(op, kind, &planned.key(&node.name));
            }
        }
    } else {
        draft.warn("It does not have the plan that its script was made of.");
    }
    draft.planned = Some(Box::new(planned));
}

/// Counts a hop of a request, or a request that asks which node leads.
pub(super) fn hop(draft: &mut Draft, tags: &Tags<'_>) {
    let planned = draft.planned.get_or_insert_default();
    let node = planned.key(tags.node);
    if tags.hop == "0" {
        planned.status(&node);
    } else if tags.phase != "warmup" {
        planned.hop(&node);
    }
}

/// Adds a point of one of the script's metrics. Returns `false` if its values are not valid.
pub(super) fn point(
    draft: &mut Draft,
    (metric, value, ended_us): (&str, f64, Option<i64>),
    tags: &Tags<'_>,
    vu: &str,
) -> bool {
    let Some(outcome) = Outcome::ALL.into_iter().find(|o| o.name() == tags.outcome) else {
        return false;
    };
    let planned = draft.planned.get_or_insert_default();
    let node = planned.key(tags.node);
    let kind = planned.kind(tags.op).unwrap_or_else(|| kind_by_name(tags.op));
    let (latency_us, began_us) = match metric {
        "fwit_requests" if tags.phase == "warmup" => {
            let place = draft.place(tags.op, kind, &node);
            draft.warmed_up(place, outcome);
            return true;
        }
        _ if tags.phase == "warmup" => return true,
        // Answers are counted by `fwit_cluster`, which has their latency.
        "fwit_requests" if outcome.is_error() => (None, ended_us),
        "fwit_cluster" => {
            let (Some(us), Some(ended)) = (from_ms(value), ended_us) else { return false };
            (Some(us), Some(ended.saturating_sub_unsigned(us)))
        }
        "fwit_service" | "fwit_response" => {
            let Some(us) = from_ms(value) else { return false };
            let service = metric == "fwit_service";
            let measure = if service { Measure::Service } else { Measure::Response };
            let place = draft.place(tags.op, kind, &node);
            draft.latency_of(place, measure, us, 1);
            return true;
        }
        _ => return true,
    };
    let client = (!vu.is_empty()).then(|| format!("VU {vu}"));
    draft.sample(&Sample {
        op: tags.op,
        kind,
        url: &node,
        began_us,
        latency_us,
        outcome,
        redirected: !tags.redirected.is_empty(),
        client: client.as_deref(),
        status: 0,
        error: tags.why,
    });
    true
}

/// Ends a run. Its measured window is as long as in the plan, or shorter if a threshold ended the
/// run.
pub(super) fn end(draft: &mut Draft, last_us: Option<i64>) {
    let Some(plan) = draft.planned.as_ref().and_then(|planned| planned.plan()) else { return };
    let (warmup_s, planned_s) = (plan.load.warmup.as_secs(), plan.load.duration.as_secs());
    let went = draft.started_us.zip(last_us).map(|(from, to)| to.saturating_sub(from) as f64 / 1e6);
    let measured = went.map_or(planned_s, |s| s - warmup_s);
    let whole = measured + SLACK_S >= planned_s;
    draft.duration_s = Some(if whole { planned_s } else { measured.max(0.0) });
    if !whole {
        draft.warn("It ended before the plan's time was over.");
    }
    if warmup_s > 0.0 {
        draft.facts.push(("warm-up".into(), format!("{warmup_s} s, left out")));
        // The run's start is that of the measured window.
        draft.started_us = draft.started_us.map(|us| us.saturating_add((warmup_s * 1e6) as i64));
    }
}

/// Reads the script's sums from a summary.
pub(super) fn read_summary(draft: &mut Draft, metrics: &Metrics, data: ScriptData) {
    let file = data.plan.and_then(|plan| fwit_model::json::read_value::<PlanFile>(&plan).ok());
    planned(draft, file, false);
    let started_us = data.started.filter(|ms| (0.0..1e15).contains(ms)).map(|ms| (ms * 1e3) as i64);
    let length_us = draft.duration_s.map(|s| (s.clamp(0.0, 1e9) * 1e6) as i64);
    draft.started_us = started_us;
    end(draft, started_us.zip(length_us).map(|(from, length)| from.saturating_add(length)));
    let ops: Vec<String> = match draft.planned.as_ref().and_then(|planned| planned.plan()) {
        Some(plan) => operations(plan),
        None => return,
    };
    for op in ops {
        let tags = format!("{{phase:measured,op:{op}");
        let kind = draft.planned.as_ref().and_then(|planned| planned.kind(&op));
        let place = draft.place(&op, kind.unwrap_or_else(|| kind_by_name(&op)), "");
        for outcome in Outcome::ALL {
            let name = format!("fwit_requests{tags},outcome:{}}}", outcome.name());
            let count = metrics.get(&name).and_then(|m| m.count(&["count"])).unwrap_or_default();
            if count == 0 {
                continue;
            }
            draft.count(place, outcome, count);
            if outcome.is_error() {
                draft.errors(place, outcome, outcome.label(), count, None);
            }
        }
        if let Some(trend) = metrics.get(&format!("fwit_cluster{tags}}}")) {
            let given = given(draft, trend, Some(op), 0);
            draft.given.push(given);
        }
    }
    if let Some(trend) = metrics.get("fwit_cluster{phase:measured}") {
        let given = given(draft, trend, None, 0);
        draft.given.push(given);
    }
}

fn operations(plan: &Plan) -> Vec<String> {
    plan.mix.iter().filter(|(_, weight)| *weight > 0).map(|(op, _)| op.clone()).collect()
}
