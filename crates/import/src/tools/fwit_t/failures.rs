//! Counts the failures of a run of fwit-t.
//!
//! Invariant: each failure is counted once, whether it is in the table, in the error log, or in
//! both.

use std::collections::BTreeMap;

use fwit_plan::protocol::OperationKind;
use fwit_quantities::sample::RequestOutcome;

use super::cells::MAX_SUM;
use super::error_text::{is_cancellation_error, operation_from_error, outcome_from_error};
use super::redaction::redact_urls;
use super::table::MAX_CLIENT_NAMES;
use crate::draft::RunDraft;
use crate::time_span::TimeSpan;

/// Further ones are counted at once, to bound memory.
const MAX_DEFERRED_FAILURES: usize = 50_000;
/// The operation of failures that are counted, but not listed.
const UNKNOWN_OPERATION: &str = "(not said)";

/// A client's failures: as counted in the table, as listed in the error log, and those that the end
/// of the run caused.
#[derive(Clone, Copy, Debug, Default)]
struct ClientFailureCounts {
    in_table: u64,
    listed: u64,
    aborted: u64,
}

/// A failure, kept until it is known whether the end of the run caused it.
#[derive(Debug)]
struct DeferredFailure {
    at_us: Option<i64>,
    client: String,
    text: String,
}

#[derive(Debug, Default)]
pub(super) struct FailureLog {
    by_client: BTreeMap<String, ClientFailureCounts>,
    deferred: Vec<DeferredFailure>,
    first_us: Option<i64>,
}

impl FailureLog {
    /// The time of the first listed failure.
    pub(super) fn first_us(&self) -> Option<i64> {
        self.first_us
    }

    /// The time of the last failure that the end of the run may have caused.
    pub(super) fn last_cancellation_us(&self) -> Option<i64> {
        self.deferred.iter().filter_map(|failure| failure.at_us).max()
    }

    pub(super) fn set_count_in_table(&mut self, client: &str, count: u64) {
        self.by_client.entry(client.to_string()).or_default().in_table = count;
    }

    /// Adds a line of the error log.
    pub(super) fn add_listed(
        &mut self,
        draft: &mut RunDraft,
        at_us: Option<i64>,
        client: &str,
        text: &str,
    ) {
        let text = redact_urls(text);
        self.first_us = self.first_us.into_iter().chain(at_us).min();
        // The clients beyond the limit become one, without a name.
        let has_room =
            self.by_client.contains_key(client) || self.by_client.len() < MAX_CLIENT_NAMES;
        let client = if has_room { client } else { "" };
        self.by_client.entry(client.to_string()).or_default().listed += 1;
        if is_cancellation_error(&text) && self.deferred.len() < MAX_DEFERRED_FAILURES {
            self.deferred.push(DeferredFailure { at_us, client: client.to_string(), text });
        } else {
            count_failure(draft, at_us, outcome_from_error(&text), &text);
        }
    }

    /// Counts the deferred failures. Those from the last second before `end_us` on are aborted.
    pub(super) fn resolve_deferred(&mut self, draft: &mut RunDraft, end_us: Option<i64>) {
        let mut aborted_count = 0_u64;
        for DeferredFailure { at_us, client, text } in std::mem::take(&mut self.deferred) {
            if at_us.zip(end_us).is_some_and(|(at, end)| at >= end.saturating_sub(1_000_000)) {
                aborted_count += 1;
                self.by_client.entry(client).or_default().aborted += 1;
                count_failure(draft, at_us, RequestOutcome::Aborted, &text);
            } else {
                count_failure(draft, at_us, outcome_from_error(&text), &text);
            }
        }
        if aborted_count > 0 {
            draft.warn(format!(
                "Requests that the end of the run cut off count as aborted, not as failed as \
                 fwit-t counts them: {aborted_count}."
            ));
        }
    }

    /// Adds each client's errors, and the failures that are not in the error log. The deferred ones
    /// must be resolved. `table_total` may include rows that are missing.
    pub(super) fn finish(self, draft: &mut RunDraft, table_total: u64) {
        let mut unlisted = 0_u64;
        let mut listed = 0_u64;
        for (client, counts) in &self.by_client {
            unlisted = unlisted.saturating_add(counts.in_table.saturating_sub(counts.listed));
            listed = listed.saturating_add(counts.listed);
            let errors = counts.in_table.max(counts.listed).saturating_sub(counts.aborted);
            draft.add_errors_for_client(client, errors);
        }
        let unlisted = unlisted.max(table_total.saturating_sub(listed)).min(MAX_SUM);
        if unlisted == 0 {
            return;
        }
        let op_node = draft.op_node_index(UNKNOWN_OPERATION, Some(OperationKind::Write), "");
        let text = "failed; the text does not say how";
        draft.add_requests(op_node, RequestOutcome::Network, unlisted);
        draft.add_error_details(op_node, RequestOutcome::Network, text, unlisted, None);
        draft.warn(format!(
            "Failures whose operation and reason are not listed: {unlisted}. The end of the run may \
             have cut off some of them."
        ));
    }
}

fn count_failure(draft: &mut RunDraft, at_us: Option<i64>, outcome: RequestOutcome, text: &str) {
    let (op, kind) = match operation_from_error(text) {
        Some(operation) => (operation.name, operation.kind),
        None => (UNKNOWN_OPERATION, OperationKind::Write),
    };
    let op_node = draft.op_node_index(op, Some(kind), "");
    draft.add_requests(op_node, outcome, 1);
    draft.add_error_details(op_node, outcome, text, 1, at_us.map(TimeSpan::instant));
}
