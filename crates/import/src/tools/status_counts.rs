//! Adds the requests of a tool that reports only how many ended in each way.

use std::collections::BTreeMap;

use serde_json::Value;

use super::MAX_LIST_ENTRIES;
use super::json_document::parse_count;
use crate::draft::{OpNodeIndex, RunDraft};
use crate::request_classification::{classify_failure, outcome_from_status};

/// Adds request counts from a map of status to count, and records the failures as errors.
pub(super) fn add_status_counts(
    draft: &mut RunDraft,
    op_node: OpNodeIndex,
    statuses: &BTreeMap<String, Value>,
) {
    for (status, n) in statuses.iter().take(MAX_LIST_ENTRIES) {
        let code: Option<u16> = status.trim().parse().ok();
        let (Some(code), Some(n)) = (code.filter(|c| *c < 1_000), parse_count(n)) else {
            draft.warn_of_loss("Counts with an invalid status were left out.");
            continue;
        };
        add_status_count(draft, op_node, code, n);
    }
}

/// Counts `n` requests with this status.
pub(crate) fn add_status_count(
    draft: &mut RunDraft,
    op_node: OpNodeIndex,
    status: u16,
    count: u64,
) {
    if count == 0 {
        return;
    }
    let outcome = outcome_from_status(status);
    draft.add_requests(op_node, outcome, count);
    if (300..400).contains(&status) {
        draft.add_redirects(op_node, count);
    }
    if outcome.is_error() {
        let text = if status == 0 { "no response".to_string() } else { format!("HTTP {status}") };
        draft.add_error_details(op_node, outcome, &text, count, None);
    }
}

/// Counts `n` requests that failed without a valid response.
pub(crate) fn add_transport_failures(
    draft: &mut RunDraft,
    op_node: OpNodeIndex,
    error_message: &str,
    count: u64,
) {
    if count > 0 {
        let outcome = classify_failure(0, error_message);
        draft.add_requests(op_node, outcome, count);
        draft.add_error_details(op_node, outcome, error_message, count, None);
    }
}
