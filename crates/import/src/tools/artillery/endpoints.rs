//! Assigns Artillery's overall counts to its endpoints, which become operations.

use super::metrics::{OutcomeCounts, PeriodMetrics};
use crate::draft::RunDraft;
use crate::tools::MAX_LIST_ENTRIES;
use crate::tools::status_counts::{add_status_count, add_transport_failures};

const ENDPOINT_PREFIX: &str = "plugins.metrics-by-endpoint.";
const ENDPOINT_LATENCY_PREFIX: &str = "plugins.metrics-by-endpoint.response_time.";

/// Counts requests by endpoint, and those that belong to no endpoint.
pub(super) fn add_counts_by_endpoint(draft: &mut RunDraft, all: &PeriodMetrics) {
    let mut rest = all.overall_outcomes();
    let responses = rest.codes.values().sum::<u64>();
    // Requests without a response. There may be fewer of these than errors, because Artillery also
    // counts scenario errors.
    let requests = all.counter("http.requests").max(responses);
    let mut unanswered = requests - responses;
    for (endpoint, outcomes) in
        all.outcomes_by_endpoint(ENDPOINT_PREFIX).iter().take(MAX_LIST_ENTRIES)
    {
        let name = endpoint.strip_suffix('.').unwrap_or(endpoint);
        let op_node = draft.op_node_index(name, None, "");
        for (code, n) in &outcomes.codes {
            let left = rest.codes.entry(*code).or_default();
            let n = (*n).min(*left);
            *left -= n;
            add_status_count(draft, op_node, *code, n);
        }
        for (text, n) in &outcomes.errors {
            let left = rest.errors.entry(text.clone()).or_default();
            let n = (*n).min(*left).min(unanswered);
            *left -= n;
            unanswered -= n;
            add_transport_failures(draft, op_node, text, n);
        }
        if let Some(times) = all.latency_summary(&format!("{ENDPOINT_LATENCY_PREFIX}{name}")) {
            times.to_reported_latency().add_for_operation(draft, op_node);
        }
    }
    add_requests_without_endpoint(draft, rest, unanswered);
}

/// `rest` has the responses and errors that remain, and `unanswered` the requests that still lack
/// an error.
fn add_requests_without_endpoint(
    draft: &mut RunDraft,
    mut rest: OutcomeCounts,
    mut unanswered: u64,
) {
    rest.codes.retain(|_, n| *n > 0);
    rest.errors.retain(|_, n| *n > 0);
    if rest.codes.is_empty() && unanswered == 0 && rest.errors.is_empty() {
        return;
    }
    let hops = unanswered == 0 && rest.codes.keys().all(|code| (300..400).contains(code));
    let name = if hops { "redirects" } else { "other requests" };
    let op_node = draft.op_node_index(name, None, "");
    for (code, n) in &rest.codes {
        add_status_count(draft, op_node, *code, *n);
    }
    let mut scenarios = 0_u64;
    for (text, n) in &rest.errors {
        let of_requests = (*n).min(unanswered);
        unanswered -= of_requests;
        scenarios = scenarios.saturating_add(*n - of_requests);
        add_transport_failures(draft, op_node, text, of_requests);
    }
    add_transport_failures(draft, op_node, "no response", unanswered);
    if scenarios > 0 {
        draft.warn(format!(
            "Artillery counts {scenarios} scenario errors that are not failed requests: they are \
             left out."
        ));
    }
}
