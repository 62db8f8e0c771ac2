//! Collects the data of one fwit-t run and fills a draft with it.
//!
//! Invariant: the totals are used if the text has them, otherwise the sums of the rows. Each
//! failure is counted once, whether or not it is listed.
//!
//! Tested with fixtures.

use std::collections::{BTreeMap, HashMap, HashSet};

use fwit_analysis::run::view::{SubscriberResults, SubscriberStats};
use fwit_plan::protocol::OperationKind;
use fwit_quantities::sample::RequestOutcome;
use fwit_run_file::import_source::{LatencyDetail, OmissionCorrection, ReportedSummary};

use super::lines::{
    OPERATIONS, Operation, TableColumn, flag_value, is_cancellation_error, operation_from_error,
    outcome_from_error, redact_urls,
};
use crate::draft::{RunDraft, SourceInfo};
use crate::units::parse_go_duration_us;

/// The section of a run's output that the parser has reached.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum OutputSection {
    #[default]
    Nothing,
    Command,
    Setup,
    Started,
    Summary,
    Subscribers,
    Errors,
}

/// Limits that bound memory.
const MAX_CLIENT_NAMES: usize = 100_000;
const MAX_DEFERRED_FAILURES: usize = 50_000;
pub const MAX_SUBSCRIBERS: usize = 1_000;
/// Sums are capped at this value to stay within the limits of a run file.
pub const MAX_SUM: u64 = 1 << 49;
/// The operation of failures that are counted, but not listed.
const UNKNOWN_OPERATION: &str = "(not said)";

/// About a year. A longer planned duration is invalid.
const MAX_PLANNED_US: f64 = 3.2e13;
/// A warning names this many deleted clients.
const MAX_NAMED_CLIENTS: usize = 5;

/// Calls of an operation and the sum of their times, µs.
#[derive(Clone, Copy, Debug, Default)]
pub struct OperationCallTotals {
    count: u64,
    total_us: f64,
    has_latency: bool,
}

impl OperationCallTotals {
    pub fn add_calls(&mut self, (count, mean_us): (u64, Option<f64>)) {
        self.count = self.count.saturating_add(count).min(MAX_SUM);
        self.total_us += mean_us.unwrap_or_default() * count as f64;
        self.has_latency |= mean_us.is_some();
    }

    fn to_summary(self, op: Option<&str>) -> ReportedSummary {
        let mean_us =
            (self.has_latency && self.count > 0).then(|| self.total_us / self.count as f64);
        ReportedSummary {
            op: op.map(Into::into),
            count: self.count,
            mean_us,
            ..ReportedSummary::default()
        }
    }
}

/// A row of the table, or the totals.
#[derive(Clone, Debug, Default)]
pub struct RowTotals {
    pub ops: [OperationCallTotals; OPERATIONS.len()],
    pub failures: u64,
}

/// A client's failures: as counted in the table, as listed in the error log, and those that the end
/// of the run caused.
#[derive(Clone, Copy, Debug, Default)]
pub struct ClientFailureCounts {
    in_table: u64,
    listed: u64,
    aborted: u64,
}

/// A failure, kept until it is known whether the end of the run caused it.
#[derive(Debug)]
pub struct DeferredFailure {
    at_us: Option<i64>,
    client: String,
    text: String,
}

#[derive(Debug, Default)]
pub struct Subscriber {
    /// The client to whose events it listens.
    pub client: String,
    /// `None` if the text lacks its summary.
    pub received_events: Option<u64>,
    /// Why it ended early, if it did.
    pub error: Option<String>,
}

#[derive(Debug)]
pub struct FwitTRun {
    pub stage: OutputSection,
    pub draft: RunDraft,
    pub planned_us: Option<f64>,
    pub stopped: bool,
    /// First and last log timestamp (µs) before the start line, and after it.
    pub log_range_before_start: Option<(i64, i64)>,
    pub log_range_after_start: Option<(i64, i64)>,
    pub columns: Option<Vec<TableColumn>>,
    pub in_table: bool,
    names: HashSet<String>,
    rows: RowTotals,
    pub totals: Option<RowTotals>,
    published: HashMap<String, u64>,
    failures: BTreeMap<String, ClientFailureCounts>,
    deferred_failures: Vec<DeferredFailure>,
    first_failure_us: Option<i64>,
    pub hosts: HashMap<String, String>,
    subscribers: BTreeMap<u32, Subscriber>,
    deleted: Vec<String>,
    /// Rows that can't be read.
    malformed_rows: u64,
    first_malformed_line: Option<u64>,
}

impl Default for FwitTRun {
    fn default() -> FwitTRun {
        FwitTRun {
            stage: OutputSection::Nothing,
            draft: RunDraft::new(SourceInfo {
                tool: "fwit-t",
                format: "text",
                unit: "Go's durations",
                carries: LatencyDetail::Means,
                corrected: OmissionCorrection::Uncorrected,
                latency: "from the call of the client to its return, redirects and retries \
                          included; successful calls only, “key not found” among them",
            }),
            planned_us: None,
            stopped: false,
            log_range_before_start: None,
            log_range_after_start: None,
            columns: None,
            in_table: false,
            names: HashSet::new(),
            rows: RowTotals::default(),
            totals: None,
            published: HashMap::new(),
            failures: BTreeMap::new(),
            deferred_failures: Vec::new(),
            first_failure_us: None,
            hosts: HashMap::new(),
            subscribers: BTreeMap::new(),
            deleted: Vec::new(),
            malformed_rows: 0,
            first_malformed_line: None,
        }
    }
}

/// Extends a time range to include a timestamp.
pub fn extend_time_range(span: &mut Option<(i64, i64)>, at: i64) {
    let (first, last) = span.unwrap_or((at, at));
    *span = Some((first.min(at), last.max(at)));
}

impl FwitTRun {
    pub fn set_environment_entry(&mut self, label: &str, text: Option<&str>) {
        if let Some(text) = text.filter(|t| !t.is_empty()) {
            self.draft.environment.retain(|(known, _)| known != label);
            self.draft
                .environment
                .push((label.to_string(), crate::error::truncate_to_line(&redact_urls(text))));
        }
    }

    pub fn apply_command_line(&mut self, command: &str) {
        self.set_environment_entry("Command", Some(command));
        let clients = flag_value(command, "entities").and_then(|n| n.parse().ok());
        self.draft.clients_planned = clients;
        self.planned_us = flag_value(command, "duration").and_then(parse_go_duration_us);
    }

    pub fn subscriber_entry(&mut self, id: u32) -> Option<&mut Subscriber> {
        let has_capacity =
            self.subscribers.len() < MAX_SUBSCRIBERS || self.subscribers.contains_key(&id);
        has_capacity.then(|| self.subscribers.entry(id).or_default())
    }

    pub fn record_malformed_row(&mut self, line: u64) {
        self.malformed_rows += 1;
        self.first_malformed_line.get_or_insert(line);
    }

    pub fn add_client_row(&mut self, client_name: &str, totals: &RowTotals, line: u64) {
        // A fire emoji after the name means that chaos mode deleted the client.
        let (client_name, fire) = client_name.split_once(' ').unwrap_or((client_name, ""));
        if client_name.is_empty()
            || self.names.len() >= MAX_CLIENT_NAMES
            || !self.names.insert(client_name.to_string())
        {
            return self.record_malformed_row(line);
        }
        if fire.contains('🔥') {
            self.deleted.push(crate::error::truncate_to_line(client_name));
        }
        for ((sum, all), Operation { name: op, kind, .. }) in
            totals.ops.iter().zip(&mut self.rows.ops).zip(OPERATIONS)
        {
            let mean_us = sum.has_latency.then(|| sum.total_us / sum.count.max(1) as f64);
            all.add_calls((sum.count, mean_us));
            if sum.count > 0 {
                self.draft.add_client_summary(
                    client_name,
                    (op, kind),
                    sum.count,
                    mean_us.unwrap_or_default(),
                );
            }
            if kind == OperationKind::Publish {
                self.published.insert(client_name.to_string(), sum.count);
            }
        }
        self.rows.failures = self.rows.failures.saturating_add(totals.failures);
        self.draft.add_errors_for_client(client_name, 0);
        self.failures.entry(client_name.to_string()).or_default().in_table = totals.failures;
    }

    pub fn add_listed_failure(&mut self, at: Option<i64>, client: &str, text: &str) {
        let text = redact_urls(text);
        self.first_failure_us = self.first_failure_us.into_iter().chain(at).min();
        let known = self.failures.contains_key(client) || self.failures.len() < MAX_CLIENT_NAMES;
        let client = if known { client } else { "" };
        self.failures.entry(client.to_string()).or_default().listed += 1;
        if is_cancellation_error(&text) && self.deferred_failures.len() < MAX_DEFERRED_FAILURES {
            self.deferred_failures.push(DeferredFailure {
                at_us: at,
                client: client.to_string(),
                text,
            });
        } else {
            self.count_failure(at, outcome_from_error(&text), &text);
        }
    }

    fn count_failure(&mut self, at: Option<i64>, outcome: RequestOutcome, text: &str) {
        let (op, kind) = match operation_from_error(text) {
            Some(operation) => (operation.name, operation.kind),
            None => (UNKNOWN_OPERATION, OperationKind::Write),
        };
        let op_node = self.draft.op_node_index(op, kind, "");
        self.draft.add_requests(op_node, outcome, 1);
        self.draft.add_error_details(op_node, outcome, text, 1, at.map(|at| (at, at)));
    }

    /// Fills the draft with what was read.
    pub fn fill_draft(&mut self) {
        let end = self.set_timing_and_get_end();
        let aborted = self.resolve_deferred_and_count_aborted(end);
        let sums = self.totals.clone().unwrap_or_else(|| self.rows.clone());
        let mut all = OperationCallTotals::default();
        for (sum, Operation { name: op, kind, .. }) in
            sums.ops.iter().zip(OPERATIONS).filter(|(sum, _)| sum.count > 0)
        {
            let op_node = self.draft.op_node_index(op, kind, "");
            self.draft.add_requests(op_node, RequestOutcome::Ok, sum.count);
            all.add_calls((sum.count, sum.has_latency.then(|| sum.total_us / sum.count as f64)));
            self.draft.reported_summaries.push(sum.to_summary(Some(op)));
        }
        if all.count > 0 {
            self.draft.reported_summaries.insert(0, all.to_summary(None));
        }
        let unlisted = self.add_unlisted_failures();
        self.add_subscriber_results();
        self.add_warnings(aborted, unlisted);
    }

    /// Sets the start and the duration. Returns the planned end.
    fn set_timing_and_get_end(&mut self) -> Option<i64> {
        let planned = self.planned_us.filter(|us| (1.0..MAX_PLANNED_US).contains(us));
        // Without subscribers, the first log line after the start may be from the end of the run.
        let late = |after: i64, before: i64| {
            planned.is_some_and(|us| (after.saturating_sub(before)) as f64 >= us - 1e6)
        };
        let start = match (self.log_range_before_start, self.log_range_after_start) {
            (Some((_, before)), Some((after, _))) if late(after, before) => Some(before),
            (_, Some((after, _))) => Some(after),
            (Some((before, _)), None) => Some(before),
            (None, None) => None,
        };
        let last = self.log_range_after_start.or(self.log_range_before_start).map(|(_, last)| last);
        let seen = start.zip(last).map(|(start, last)| last.saturating_sub(start) as f64);
        let duration_us = match planned {
            Some(us) if !self.stopped => Some(us),
            _ => seen.filter(|us| *us > 0.0),
        };
        if planned.is_none() && duration_us.is_some() {
            self.draft.warn(
                "It does not say how long it was to run: its duration is from the first to the \
                 last line of its log.",
            );
        } else if duration_us.is_none() {
            self.draft.warn("It does not say how long it ran: there are no rates.");
        }
        self.draft.duration_s = duration_us.map(|us| us / 1e6);
        let stamps = self.deferred_failures.iter().filter_map(|w| w.at_us);
        let end = match (start, duration_us) {
            (Some(start), Some(duration_us)) => Some(start.saturating_add(duration_us as i64)),
            // The deferred failures are those that the end of the run may have caused, so the last
            // one marks the end.
            _ => stamps.max(),
        };
        let back = || Some(end?.saturating_sub(duration_us? as i64));
        self.draft.started_us = start.or_else(back).or(self.first_failure_us).filter(|us| *us > 0);
        end
    }

    /// Counts the deferred failures. Returns how many of them the end of the run caused.
    fn resolve_deferred_and_count_aborted(&mut self, end: Option<i64>) -> u64 {
        let mut count = 0;
        for DeferredFailure { at_us: at, client, text } in
            std::mem::take(&mut self.deferred_failures)
        {
            let since = |end: i64| at.is_some_and(|at| at >= end.saturating_sub(1_000_000));
            if end.is_some_and(since) {
                count += 1;
                self.failures.entry(client).or_default().aborted += 1;
                self.count_failure(at, RequestOutcome::Aborted, &text);
            } else {
                self.count_failure(at, outcome_from_error(&text), &text);
            }
        }
        count
    }

    /// Counts the failures that are not in the list. Returns their number.
    fn add_unlisted_failures(&mut self) -> u64 {
        let mut unlisted: u64 = 0;
        for (client, f) in &self.failures {
            unlisted = unlisted.saturating_add(f.in_table.saturating_sub(f.listed));
            self.draft
                .add_errors_for_client(client, f.in_table.max(f.listed).saturating_sub(f.aborted));
        }
        // The totals may include rows that are missing.
        let totals = self.totals.as_ref().map_or(0, |t| t.failures);
        let known = self.failures.values().fold(0, |sum: u64, f| sum.saturating_add(f.listed));
        let unlisted = unlisted.max(totals.saturating_sub(known)).min(MAX_SUM);
        if unlisted > 0 {
            let op_node = self.draft.op_node_index(UNKNOWN_OPERATION, OperationKind::Write, "");
            let text = "failed; the text does not say how";
            self.draft.add_requests(op_node, RequestOutcome::Network, unlisted);
            self.draft.add_error_details(op_node, RequestOutcome::Network, text, unlisted, None);
        }
        unlisted
    }

    fn add_subscriber_results(&mut self) {
        let mut published_by_client = BTreeMap::new();
        let mut unknown = false;
        let mut list = Vec::new();
        for Subscriber { client, received_events, error } in
            std::mem::take(&mut self.subscribers).into_values()
        {
            let Some(received) = received_events else { continue };
            let published = self.published.get(&client).copied();
            unknown |= published.is_none();
            let lost = published.unwrap_or_default().saturating_sub(received);
            let host = self.hosts.get(&client).map_or(String::new(), |host| format!(" at {host}"));
            list.push(SubscriberStats {
                node: crate::error::truncate_to_line(&format!("{client}{host}")),
                received,
                lost,
                last_error: error.map(|t| crate::error::truncate_to_line(&t)),
                ..SubscriberStats::default()
            });
            published_by_client.insert(client, published.unwrap_or_default());
        }
        if list.is_empty() {
            return;
        }
        let published = if unknown { 0 } else { published_by_client.values().sum() };
        self.draft.subscribers =
            SubscriberResults { list, published, ..SubscriberResults::default() };
        self.draft.warn(
            "Events that a subscriber lost are what its client published less what it received: \
             the text does not say when it began to listen.",
        );
    }

    fn add_warnings(&mut self, aborted_count: u64, unlisted_count: u64) {
        let draft = &mut self.draft;
        if aborted_count > 0 {
            draft.warn(format!(
                "Requests that the end of the run cut off count as aborted, not as failed as \
                 fwit-t counts them: {aborted_count}."
            ));
        }
        if unlisted_count > 0 {
            draft.warn(format!(
                "Failures whose operation and reason are not listed: {unlisted_count}. The end of the \
                 run may have cut off some of them."
            ));
        }
        if let Some(line) = self.first_malformed_line {
            let count = self.malformed_rows;
            draft.warn_of_loss(format!(
                "Rows of the table that can't be read, or are there twice, were left out: \
                 {count}, the first in line {line}."
            ));
        }
        if self.stopped {
            draft.warn("It was stopped by hand before its planned end.");
        }
        if !self.deleted.is_empty() {
            let some = self
                .deleted
                .get(..self.deleted.len().min(MAX_NAMED_CLIENTS))
                .unwrap_or_default()
                .join(", ");
            draft.warn(format!(
                "Chaos deleted clients during the run, {} in all ({some}), which caused their \
                 failures.",
                self.deleted.len()
            ));
        }
        match &self.totals {
            None if !self.names.is_empty() => draft.warn(
                "The table ends before its totals: the text may be cut off. Its rows are counted.",
            ),
            Some(totals) => {
                let counts = |s: &RowTotals| s.ops.map(|op| op.count);
                let same = counts(totals) == counts(&self.rows);
                if !same || totals.failures != self.rows.failures {
                    draft.warn("The rows of the table do not add up to its totals: those count.");
                }
            }
            None => {}
        }
    }
}
