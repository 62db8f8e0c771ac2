//! Imports k6's JSON lines for a script that fwit exported (`fwit_export::k6`).
//!
//! - Imported: the `fwit_…` metrics with their tags. A point of `fwit_requests` or `fwit_cluster`
//!   is one request, with the outcome that the script determined, however many hops it took.
//!   `fwit_run` carries the plan. k6's own points with the tag `fwit_hop` are counted as hops per
//!   node, not as requests.
//! - Ignored: `fwit_errors`, which repeats the outcomes. Warm-up requests (tag `phase`) are only
//!   counted.

use fwit_quantities::sample::{Measure, RequestOutcome};

use crate::draft::{RequestSample, RunDraft};
use crate::request_classification::kind_from_op_name;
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
