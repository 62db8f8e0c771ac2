//! One run of fwit-t, as far as it was read.

use std::collections::{BTreeMap, HashMap};

use fwit_analysis::run::view::{SubscriberResults, SubscriberStats};
use fwit_plan::protocol::OperationKind;
use fwit_quantities::sample::RequestOutcome;
use fwit_run_file::import_source::{LatencyDetail, OmissionCorrection};

use super::table::{ClientTable, MAX_CLIENT_NAMES, MAX_SUM, RowTotals};
use super::{OPERATIONS, Operation, flag_value};
use crate::draft::{LatencyDefinition, RunDraft, SourceInfo};
use crate::quotation::quote_line;
use crate::request_classification::classify_failure;
use crate::time_span::TimeSpan;
use crate::units::parse_go_duration_us;

#[derive(Debug)]
pub(super) struct FwitTRun {
    pub draft: RunDraft,
    pub timing: RunTiming,
    pub table: ClientTable,
    pub failures: FailureLog,
    pub subscribers: Subscribers,
}

impl Default for FwitTRun {
    fn default() -> FwitTRun {
        FwitTRun {
            draft: RunDraft::new(SourceInfo {
                tool: "fwit-t",
                format: "text",
                unit: "Go's durations",
                carries: LatencyDetail::Means,
                corrected: OmissionCorrection::Uncorrected,
                latency: LatencyDefinition::new(
                    "from the call of the client to its return, redirects and retries included",
                    "successful calls only, “key not found” among them",
                ),
            }),
            timing: RunTiming::default(),
            table: ClientTable::default(),
            failures: FailureLog::default(),
            subscribers: Subscribers::default(),
        }
    }
}

impl FwitTRun {
    pub fn set_environment_entry(&mut self, label: &str, text: Option<&str>) {
        if let Some(text) = text.filter(|t| !t.is_empty()) {
            self.draft.environment.retain(|(known, _)| known != label);
            self.draft
                .environment
                .push((label.to_string(), quote_line(&shorten_urls(text)).into()));
        }
    }

    pub fn apply_command_line(&mut self, command: &str) {
        self.set_environment_entry("Command", Some(command));
        let clients = flag_value(command, "entities").and_then(|n| n.parse().ok());
        self.draft.clients_planned = clients;
        self.timing.planned_us = flag_value(command, "duration").and_then(parse_go_duration_us);
    }

    pub fn add_client_row(&mut self, name_cell: &str, row: &RowTotals, line: u64) {
        if let Some(client) = self.table.add_row(&mut self.draft, name_cell, row, line) {
            self.failures.set_count_in_table(client, row.failures);
        }
    }

    /// Operations are listed in the order in which these steps first add them.
    pub fn into_draft(self) -> RunDraft {
        let FwitTRun { mut draft, timing, table, mut failures, subscribers } = self;
        // The timing depends on the failures that are still deferred.
        timing.write_to_draft(&mut draft, &failures);
        let end_us = timing.end_us(&failures);
        failures.resolve_deferred(&mut draft, end_us);
        table.write_to_draft(&mut draft);
        failures.finish(&mut draft, table.total_failures());
        subscribers.write_to_draft(&mut draft, &table);
        draft
    }
}

/// About a year. A longer planned duration is invalid.
const MAX_PLANNED_US: f64 = 3.2e13;

/// Infers when a run of fwit-t took place, from its plan and the timestamps of its log.
#[derive(Debug, Default)]
pub(super) struct RunTiming {
    pub planned_us: Option<f64>,
    /// Whether the run was stopped by hand.
    pub was_stopped: bool,
    /// The timestamps of the log before the start line, and after it.
    before_start: Option<TimeSpan>,
    after_start: Option<TimeSpan>,
}

impl RunTiming {
    pub(super) fn record_log_line(&mut self, at_us: i64, has_started: bool) {
        let span = if has_started { &mut self.after_start } else { &mut self.before_start };
        *span = Some(TimeSpan::instant(at_us).union(*span));
    }

    pub(super) fn forget_log_before_start(&mut self) {
        self.before_start = None;
    }

    fn valid_planned_us(&self) -> Option<f64> {
        self.planned_us.filter(|us| (1.0..MAX_PLANNED_US).contains(us))
    }

    /// The start according to the log.
    fn start_us(&self) -> Option<i64> {
        // Without subscribers, the first log line after the start may be from the end of the run.
        let spans_run = |before: TimeSpan, after: TimeSpan| {
            let gap_us = after.first_us.saturating_sub(before.last_us) as f64;
            self.valid_planned_us().is_some_and(|planned_us| gap_us >= planned_us - 1e6)
        };
        match (self.before_start, self.after_start) {
            (Some(before), Some(after)) if spans_run(before, after) => Some(before.last_us),
            (_, Some(after)) => Some(after.first_us),
            (before, None) => before.map(|before| before.first_us),
        }
    }

    fn duration_us(&self) -> Option<f64> {
        self.valid_planned_us().filter(|_| !self.was_stopped).or_else(|| {
            let last_us = self.after_start.or(self.before_start)?.last_us;
            Some(last_us.saturating_sub(self.start_us()?) as f64).filter(|us| *us > 0.0)
        })
    }

    /// If the log does not show the end, the last failure that it may have caused marks it.
    fn end_us(&self, failures: &FailureLog) -> Option<i64> {
        match (self.start_us(), self.duration_us()) {
            (Some(start_us), Some(duration_us)) => {
                Some(start_us.saturating_add(duration_us as i64))
            }
            _ => failures.last_cancellation_us(),
        }
    }

    /// Sets the start and the duration.
    fn write_to_draft(&self, draft: &mut RunDraft, failures: &FailureLog) {
        let duration_us = self.duration_us();
        if duration_us.is_none() {
            draft.warn("It does not say how long it ran: there are no rates.");
        } else if self.valid_planned_us().is_none() {
            draft.warn(
                "It does not say how long it was to run: its duration is from the first to the \
                 last line of its log.",
            );
        }
        if self.was_stopped {
            draft.warn("It was stopped by hand before its planned end.");
        }
        draft.duration_s = duration_us.map(|us| us / 1e6);
        let before_end = || Some(self.end_us(failures)?.saturating_sub(duration_us? as i64));
        let started_us = self.start_us().or_else(before_end).or(failures.first_us());
        draft.started_us = started_us.filter(|us| *us > 0);
    }
}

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

/// Counts the failures of a run of fwit-t.
///
/// Invariant: each failure is counted once, whether it is in the table, in the error log, or in
/// both.
#[derive(Debug, Default)]
pub(super) struct FailureLog {
    by_client: BTreeMap<String, ClientFailureCounts>,
    deferred: Vec<DeferredFailure>,
    first_us: Option<i64>,
}

impl FailureLog {
    /// The time of the first listed failure.
    fn first_us(&self) -> Option<i64> {
        self.first_us
    }

    /// The time of the last failure that the end of the run may have caused.
    fn last_cancellation_us(&self) -> Option<i64> {
        self.deferred.iter().filter_map(|failure| failure.at_us).max()
    }

    fn set_count_in_table(&mut self, client: &str, count: u64) {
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
        let text = shorten_urls(text);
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
    fn resolve_deferred(&mut self, draft: &mut RunDraft, end_us: Option<i64>) {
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
    fn finish(self, draft: &mut RunDraft, table_total: u64) {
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

/// Further ones are ignored, to bound memory.
const MAX_SUBSCRIBERS: usize = 1_000;

#[derive(Debug, Default)]
struct Subscriber {
    /// The client to whose events it listens.
    client: String,
    /// `None` if the text lacks its summary.
    received_events: Option<u64>,
    /// Why it ended early, if it did.
    error: Option<String>,
}

/// Collects what the subscribers of a run of fwit-t received.
#[derive(Debug, Default)]
pub(super) struct Subscribers {
    by_id: BTreeMap<u32, Subscriber>,
    host_by_client: HashMap<String, String>,
}

impl Subscribers {
    fn entry(&mut self, id: u32) -> Option<&mut Subscriber> {
        let has_capacity = self.by_id.len() < MAX_SUBSCRIBERS || self.by_id.contains_key(&id);
        has_capacity.then(|| self.by_id.entry(id).or_default())
    }

    pub(super) fn record_events(&mut self, id: u32, client: &str, events: u64) {
        if let Some(subscriber) = self.entry(id) {
            subscriber.client = client.to_string();
            subscriber.received_events = Some(events.min(MAX_SUM));
        }
    }

    pub(super) fn record_exit(&mut self, id: u32, reason: &str) {
        if let Some(subscriber) = self.entry(id).filter(|_| !is_normal_disconnect(reason)) {
            subscriber.error = Some(shorten_urls(reason));
        }
    }

    pub(super) fn record_host(&mut self, client: &str, host: &str) {
        if self.host_by_client.len() < MAX_SUBSCRIBERS {
            self.host_by_client.insert(client.to_string(), quote_line(host));
        }
    }

    fn write_to_draft(self, draft: &mut RunDraft, table: &ClientTable) {
        let mut published_by_client = BTreeMap::new();
        let mut list = Vec::new();
        for Subscriber { client, received_events, error } in self.by_id.into_values() {
            let Some(received) = received_events else { continue };
            let published = table.published_by(&client);
            let host = self
                .host_by_client
                .get(&client)
                .map_or(String::new(), |host| format!(" at {host}"));
            list.push(SubscriberStats {
                node: quote_line(&format!("{client}{host}")),
                received,
                lost: published.unwrap_or_default().saturating_sub(received),
                last_error: error.as_deref().map(quote_line),
                ..SubscriberStats::default()
            });
            published_by_client.insert(client, published);
        }
        if list.is_empty() {
            return;
        }
        // The sum is unknown if the table lacks one of the clients.
        let published = published_by_client.into_values().sum::<Option<u64>>().unwrap_or_default();
        draft.subscribers = SubscriberResults { list, published, ..SubscriberResults::default() };
        draft.warn(
            "Events that a subscriber lost are what its client published less what it received: \
             the text does not say when it began to listen.",
        );
    }
}

/// Substrings of error messages, and the name of the operation that they identify. The more
/// specific ones come first.
const ERROR_OPERATION_HINTS: [(&str, &str); 13] = [
    ("/blob/set", "blob_set"),
    ("/blob/get", "blob_get"),
    ("/blob/delete", "blob_delete"),
    ("/cache/set", "cache_set"),
    ("/v1/events", "publish"),
    ("/v1/bump", "bump"),
    ("/v1/delete", "delete"),
    ("/v1/set", "set"),
    ("/v1/get", "get"),
    ("blob upload", "blob_set"),
    ("get blob", "blob_get"),
    ("delete blob", "blob_delete"),
    ("publish", "publish"),
];

/// The operation that an error message refers to.
fn operation_from_error(text: &str) -> Option<Operation> {
    let (_, name) = ERROR_OPERATION_HINTS.iter().find(|(hint, _)| text.contains(hint))?;
    OPERATIONS.into_iter().find(|operation| operation.name == *name)
}

/// Whether this is the error that requests get when the end of the run interrupts them.
fn is_cancellation_error(text: &str) -> bool {
    text.contains("context deadline exceeded") || text.contains("context canceled")
}

/// The outcome of a request, from the client's error text.
fn outcome_from_error(text: &str) -> RequestOutcome {
    let lower = text.to_ascii_lowercase();
    let status = |word: &str| {
        let rest = lower.split_once(word)?.1;
        rest.get(..3)?.parse::<u16>().ok().filter(|n| (400..600).contains(n))
    };
    if let Some(status) = status("status ").or_else(|| status("status: ")) {
        return classify_failure(status, "");
    }
    let any = |needles: &[&str]| needles.iter().any(|w| lower.contains(w));
    if any(&["rate limit"]) {
        RequestOutcome::RateLimited
    } else if any(&["api key", "tombstone", "limit exceeded", "(404)", "conflict"]) {
        // The tool counts a conflict between clients as a failure.
        RequestOutcome::Rejected
    } else if any(&["redirects, last", "missing location"]) {
        RequestOutcome::NotLeader
    } else {
        classify_failure(0, text)
    }
}

/// Whether a subscriber ended because the run did. 1000 is WebSocket's code for a normal closure.
fn is_normal_disconnect(reason: &str) -> bool {
    reason.contains("close 1000") || is_cancellation_error(reason)
}

/// Reduces the URLs in a text to their hosts and paths, so that the errors of all keys form one group.
fn shorten_urls(text: &str) -> String {
    let mut out = String::new();
    let mut rest = text;
    while let Some(at) = rest.find("://") {
        let (before, here) = rest.split_at(at + 3);
        let end = here.find(|c: char| c.is_whitespace() || "\"'<>)".contains(c));
        let (url, after) = here.split_at(end.unwrap_or(here.len()));
        let path = url.find(['/', '?', '#']).unwrap_or(url.len());
        let host = url.get(..path).map_or("", |host| host.rsplit('@').next().unwrap_or(host));
        let path = url.get(path..).unwrap_or_default();
        let query = path.find(['?', '#']).unwrap_or(path.len());
        out.push_str(before);
        out.push_str(host);
        out.push_str(path.get(..query).unwrap_or_default());
        // Keeps the colon of `…/get?key=a: what went wrong`, where the address has no quotes.
        out.push_str(if query < path.len() && url.ends_with(':') { ":" } else { "" });
        rest = after;
    }
    out.push_str(rest);
    out
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn classifies_outcomes_by_error_message() {
        for (text, expected) in [
            ("server error (status 401): TOMBSTONE - the key is gone", RequestOutcome::Rejected),
            (
                "server returned status 503 for POST http://a/b: no leader",
                RequestOutcome::Unavailable,
            ),
            ("rate limited (limit: 10, burst: 20)", RequestOutcome::RateLimited),
            (
                "http request failed: dial tcp 127.0.0.1:9: connection refused",
                RequestOutcome::Network,
            ),
            ("Post \"http://a\": context deadline exceeded", RequestOutcome::Timeout),
            ("unknown api key", RequestOutcome::Rejected),
            ("stopped after 10 redirects, last URL: http://a", RequestOutcome::NotLeader),
        ] {
            assert_eq!(outcome_from_error(text), expected, "{text}");
        }
    }

    #[test]
    fn urls_keep_only_their_hosts_and_paths() {
        let text = "Get \"https://me:pw@host:443/v1/get?key=k-1\": EOF";
        assert_eq!(shorten_urls(text), "Get \"https://host:443/v1/get\": EOF");
        assert_eq!(shorten_urls("for GET http://a/b?token=x: no"), "for GET http://a/b: no");
        assert_eq!(shorten_urls("http://me:pw@"), "http://");
    }
}
