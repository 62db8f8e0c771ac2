//! How Locust's statistics become a draft, whichever of its files they come from.

use fwit_quantities::sample::RequestOutcome;
use fwit_run_file::format::UNEXPLAINED_LOCUST_FAILURE;
use fwit_run_file::import_source::{LatencyDetail, OmissionCorrection};

use super::locust_warnings::NO_FAILURE_REASONS_WARNING;
use crate::draft::{LatencyDefinition, OpNodeIndex, RunDraft, SourceInfo};
use crate::request_classification::classify_failure;
use crate::truncation::truncate_to_line;

/// What Locust measures as latency.
const LATENCY_DEFINITION: LatencyDefinition = LatencyDefinition::new(
    "from the start of a request to the end of its response, ms rounded to two \
                  digits from 100 ms on",
    "failed requests too",
);
pub(super) const UNEXPLAINED_FAILURE_MESSAGE: &str = UNEXPLAINED_LOCUST_FAILURE;
pub(super) const MAX_COUNT: u64 = 1 << 39;

pub(super) fn new_locust_draft(format: &'static str, carries: LatencyDetail) -> RunDraft {
    RunDraft::new(SourceInfo {
        tool: "Locust",
        format,
        unit: "ms, two digits from 100 ms on",
        carries,
        corrected: OmissionCorrection::Uncorrected,
        latency: LATENCY_DEFINITION,
    })
}

/// The name of a request as in Locust's tables: `GET /kv`.
pub(super) fn op_name(method: &str, name: &str) -> String {
    truncate_to_line(format!("{} {}", method.trim(), name.trim()).trim())
}

/// Counts `requests` requests, of which `failures` failed.
pub(super) fn add_ok_and_failed_counts(
    draft: &mut RunDraft,
    op_node: OpNodeIndex,
    requests: u64,
    failures: u64,
) {
    draft.add_requests(op_node, RequestOutcome::Ok, requests.saturating_sub(failures));
    if failures > 0 {
        let outcome = classify_failure(0, "");
        draft.add_requests(op_node, outcome, failures);
        draft.add_error_details(op_node, outcome, UNEXPLAINED_FAILURE_MESSAGE, failures, None);
        draft.warn_routinely(NO_FAILURE_REASONS_WARNING);
    }
}
