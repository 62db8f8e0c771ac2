//! Accumulates what an importer has read of one run: counts, latencies, per-second series, clients
//! and errors.
//!
//! An importer adds samples or aggregates, and [`RunDraft::into_run_file`] builds the run file from
//! them. This module is independent of any tool's format.
//!
//! Invariant: memory is bounded. The numbers of operations, nodes, seconds, clients and error
//! messages are limited. Whatever exceeds a limit is still counted, and reported in a warning.

mod clients;
mod errors;
mod names;
mod run_file;
mod series;

use std::collections::{BTreeMap, HashMap};

use fwit_analysis::run::view::{ErrorSample, SubscriberResults, ThresholdResult};
use fwit_plan::protocol::OperationKind;
use fwit_plan::secret::{ForeignText, Redactor};
use fwit_quantities::sample::{Measure, RequestOutcome};
use fwit_run_file::format::OperationRecord;
use fwit_run_file::import_source::{
    LatencyDetail, MissingFailures, OmissionCorrection, ReportedSummary, UNCOUNTED_FAILURES,
    UNREAD_DATA,
};
use fwit_run_file::measurements::{Measurements, OperationNodeStats, RequestCounts, RunPhase};
use fwit_run_file::slowest::SlowRequest;
use fwit_stats::histogram::record_latency;
use fwit_stats::slowest::SLOWEST_PER_OPERATION;

use self::clients::{ClientStats, DraftClients};
use self::errors::{DraftErrors, ErrorKey, TimedErrorGroup};
use self::series::SecondBucket;
use crate::overrides::ValueInterpretation;
use crate::script_results::ScriptPlanAndHopCounts;
use crate::time_span::TimeSpan;

pub use self::names::{MAX_OPERATIONS, OpNodeIndex};

/// Maximum number of distinct clients.
pub(crate) const MAX_CLIENTS: usize = 2_000;
/// Maximum length of the per-second series: one day.
pub(crate) const MAX_SERIES_SECONDS: i64 = 86_400;
/// Largest accepted number of users, or of requests in flight.
pub(crate) const MAX_USERS: f64 = 1e9;

/// Number of samples that are buffered before the start time of the run is fixed.
const MAX_EARLY_SAMPLES: usize = 10_000;

/// Maximum number of distinct warnings. Further ones are dropped.
const MAX_WARNINGS: usize = 100;

/// A run that is being imported.
#[derive(Clone, Debug)]
pub struct RunDraft {
    /// The tool and the kind of file.
    pub source_info: SourceInfo,
    /// The tool's version.
    pub version: Option<ForeignText>,
    /// The run's name. If empty, it is made from the name of the file.
    pub name: ForeignText,
    /// When the run began, µs since 1970, if the file states it apart from its samples.
    pub started_us: Option<i64>,
    /// How long the run took according to the tool, s. `None`: from the first sample to the last.
    pub duration_s: Option<f64>,
    /// Number of virtual users, connections or threads.
    pub clients_planned: Option<u32>,
    /// Requests per second that the tool was asked to send, if any.
    pub offered_per_s: Option<f64>,
    /// What the file says about browser, machine and command: label and text.
    pub environment: Vec<(String, ForeignText)>,
    /// Alternative interpretations of what is ambiguous in the file.
    pub alternatives: Vec<ValueInterpretation>,
    /// Latencies for which the tool reports only mean, maximum and percentiles.
    pub reported_summaries: Vec<ReportedSummary>,
    /// The tool's thresholds.
    pub thresholds: Vec<ThresholdResult>,
    /// What subscribers received, if the tool has subscribers.
    pub subscribers: SubscriberResults,
    /// Data that only the results of a script exported by fwit contain.
    pub script_results: Option<Box<ScriptPlanAndHopCounts>>,
    missing_failures: Option<MissingFailures>,
    ops: Vec<OperationRecord>,
    /// Counts and latencies. Its nodes are addresses.
    measurements: Measurements,
    seconds: BTreeMap<i64, SecondBucket>,
    /// Start of the first second.
    base_us: Option<i64>,
    /// The first samples, kept until the start is fixed.
    early_samples: Vec<TimeSeriesSample>,
    /// Whether the file lists single requests, so that failures can be left out of the latencies.
    has_samples: bool,
    first_us: i64,
    last_us: i64,
    clients: DraftClients,
    slowest: SlowestByOperation,
    errors: DraftErrors,
    warnings: BTreeMap<String, WarningRecord>,
    op_indexes: HashMap<String, usize>,
    node_indexes: HashMap<String, usize>,
}

impl RunDraft {
    /// A run without any data.
    pub(crate) fn new(source_info: SourceInfo) -> RunDraft {
        RunDraft {
            source_info,
            version: None,
            name: ForeignText::default(),
            started_us: None,
            duration_s: None,
            clients_planned: None,
            offered_per_s: None,
            environment: Vec::new(),
            alternatives: Vec::new(),
            reported_summaries: Vec::new(),
            thresholds: Vec::new(),
            subscribers: SubscriberResults::default(),
            script_results: None,
            missing_failures: None,
            ops: Vec::new(),
            measurements: Measurements::default(),
            seconds: BTreeMap::new(),
            base_us: None,
            early_samples: Vec::new(),
            has_samples: false,
            first_us: 0,
            last_us: 0,
            clients: DraftClients::default(),
            slowest: SlowestByOperation::default(),
            errors: DraftErrors::default(),
            warnings: BTreeMap::new(),
            op_indexes: HashMap::new(),
            node_indexes: HashMap::new(),
        }
    }

    /// The entries for a run's file. The run began at `start_us`.
    fn build_slow_requests(&self, start_us: i64) -> Vec<SlowRequest> {
        let all = self.slowest.0.iter().flat_map(|(op, list)| list.iter().map(move |s| (op, s)));
        let entry = |(op, slow): (&usize, &SlowSample)| SlowRequest {
            op: self.op_name_at(*op),
            at_us: slow.began_us.saturating_sub(start_us).max(0).unsigned_abs(),
            took_us: slow.took_us,
            client: slow.client,
            node: self.node_name(slow.node),
            responding_node: String::new(),
            key: String::new(),
            outcome: slow.outcome,
            id: String::new(),
            parts_us: [0; 5],
        };
        all.map(entry).collect()
    }

    /// Adds one request.
    pub(crate) fn add_sample(&mut self, s: &RequestSample<'_>) {
        let op_node = self.op_node_index(s.op, s.kind, s.url);
        self.has_samples = true;
        self.add_requests(op_node, s.outcome, 1);
        if s.redirected {
            self.add_redirects(op_node, 1);
        }
        match (s.latency_us, s.outcome) {
            (Some(us), outcome) if outcome.is_success() => self.add_latencies(op_node, us, 1),
            // As in fwit's own runs, a timeout is a lower bound, and other failures have no
            // latency.
            (Some(us @ 1..), RequestOutcome::Timeout) => self.add_censored_latency(op_node, us),
            _ => {}
        }
        let took = s.latency_us.unwrap_or_default();
        let ended = s.began_us.map(|began| began.saturating_add_unsigned(took));
        if let (Some(began), Some(ended)) = (s.began_us, ended) {
            self.add_or_buffer_series_sample(TimeSeriesSample {
                began,
                ended,
                op: op_node.op,
                outcome: s.outcome,
                latency_us: s.latency_us,
            });
        }
        let client_index = s.client.and_then(|name| self.add_client_sample(name, op_node, s));
        self.slowest.record_if_slow(op_node, s, client_index);
        if s.outcome.is_error() {
            self.add_error_sample(op_node, s, ended, client_index);
        }
    }

    /// Whether it has no requests at all.
    pub(crate) fn is_empty(&self) -> bool {
        self.request_count() == 0
            && self.latency_count() == 0
            && self.reported_summaries.iter().all(|g| g.count == 0)
    }

    fn measurements_mut(&mut self, op_node: OpNodeIndex) -> &mut OperationNodeStats {
        self.measurements.stats_mut(op_node.op, op_node.node)
    }

    fn counts_mut(&mut self, op_node: OpNodeIndex) -> &mut RequestCounts {
        self.measurements_mut(op_node).counts_mut(RunPhase::Measured)
    }

    /// Adds `n` requests with this outcome.
    pub(crate) fn add_requests(&mut self, op_node: OpNodeIndex, outcome: RequestOutcome, n: u64) {
        self.counts_mut(op_node).add_requests_with_outcome(outcome, n);
    }

    /// Takes back `n` requests that were added with this outcome.
    fn remove_requests(&mut self, op_node: OpNodeIndex, outcome: RequestOutcome, n: u64) {
        let counts = self.counts_mut(op_node);
        counts.issued = counts.issued.saturating_sub(n);
        counts.outcomes[outcome.index()] = counts.outcomes[outcome.index()].saturating_sub(n);
    }

    /// Adds a warm-up request. Only its outcome is recorded.
    pub(crate) fn add_warmup_request(&mut self, op_node: OpNodeIndex, outcome: RequestOutcome) {
        self.measurements_mut(op_node)
            .counts_mut(RunPhase::Warmup)
            .add_requests_with_outcome(outcome, 1);
    }

    /// Records that `n` of the requests were redirected.
    pub(crate) fn add_redirects(&mut self, op_node: OpNodeIndex, n: u64) {
        let counts = self.counts_mut(op_node);
        counts.redirected = counts.redirected.saturating_add(n);
    }

    /// Adds `n` latencies of `us` µs each.
    pub(crate) fn add_latencies(&mut self, op_node: OpNodeIndex, us: u64, n: u64) {
        self.add_latencies_for_measure(op_node, Measure::Cluster, us, n);
    }

    /// Adds `n` latencies of `us` µs each for any measure, including those that only fwit records.
    pub(crate) fn add_latencies_for_measure(
        &mut self,
        op_node: OpNodeIndex,
        measure: Measure,
        us: u64,
        n: u64,
    ) {
        self.measurements_mut(op_node).latencies_mut(false).record_exact(measure, us, n);
    }

    /// Adds a latency that is only a lower bound, such as that of a timeout.
    fn add_censored_latency(&mut self, op_node: OpNodeIndex, us: u64) {
        let latencies = self.measurements_mut(op_node).latencies_mut(false);
        record_latency(latencies.censored_histogram_mut(Measure::Cluster), us);
    }

    /// The exact sum of the latencies of an operation on a node, in µs.
    pub(crate) fn latency_sum_us_mut(&mut self, op_node: OpNodeIndex) -> &mut f64 {
        &mut self
            .measurements_mut(op_node)
            .latencies_mut(false)
            .exact_sum_and_max_mut(Measure::Cluster)
            .sum_us
    }

    /// Sets the exact mean and maximum latency of an operation on a node, if the tool reports them.
    pub(crate) fn set_exact_mean_and_max(
        &mut self,
        op_node: OpNodeIndex,
        mean_us: Option<f64>,
        max_us: Option<u64>,
    ) {
        let times = self.measurements_mut(op_node).latencies_mut(false);
        let count = times.observed_histogram_mut(Measure::Cluster).len();
        let exact = times.exact_sum_and_max_mut(Measure::Cluster);
        if let Some(mean_us) = mean_us {
            exact.sum_us = mean_us * count as f64;
        }
        if let Some(max_us) = max_us {
            exact.max_us = max_us;
        }
    }

    pub(crate) fn request_count(&self) -> u64 {
        self.measurements.total_counts(RunPhase::Measured, &|_, _| true).issued
    }

    pub(crate) fn latency_count(&self) -> u64 {
        self.measurements.success_latency_histogram(Measure::Cluster, &|_, _| true).len()
    }

    /// Number of latencies recorded for one operation on one node.
    pub(crate) fn latency_count_for(&mut self, op_node: OpNodeIndex) -> u64 {
        self.measurements_mut(op_node)
            .latencies_mut(false)
            .observed_histogram_mut(Measure::Cluster)
            .len()
    }

    // Holds the first samples back until the start of the run is known.
    //
    // Many files are sorted by the end of the requests, so the first line may not be the request that
    // began first.

    fn add_or_buffer_series_sample(&mut self, timed: TimeSeriesSample) {
        if self.base_us.is_some() {
            self.add_to_series(&timed);
            return;
        }
        self.early_samples.push(timed);
        if self.early_samples.len() >= MAX_EARLY_SAMPLES {
            self.finalize_start_time();
        }
    }

    /// Sets the start of the run to the earliest sample so far.
    fn finalize_start_time(&mut self) {
        let early = std::mem::take(&mut self.early_samples);
        if let Some(first) = early.iter().min_by_key(|timed| timed.began) {
            self.extend_time_range(first.began, first.ended);
        }
        early.iter().for_each(|timed| self.add_to_series(timed));
    }

    fn add_to_series(&mut self, timed: &TimeSeriesSample) {
        self.extend_time_range(timed.began, timed.ended);
        let second = self.second_index(timed.ended);
        if let Some(cell) = self.second_bucket_mut(second) {
            let op = cell.ops.entry(timed.op).or_default();
            op.count_outcome(timed.outcome);
            if let Some(us) = timed.latency_us.filter(|_| timed.outcome.is_success()) {
                op.cluster.record(us);
            }
        }
    }

    /// Adds a warning: a full sentence. A repeated warning is counted.
    pub(crate) fn warn(&mut self, text: impl Into<String>) {
        self.record_warning(text.into(), false);
    }

    pub(crate) fn warn_routinely(&mut self, warning: RoutineWarning) {
        self.record_warning(warning.0.into(), true);
    }

    pub(crate) fn withdraw_warning(&mut self, warning: RoutineWarning) {
        self.warnings.remove(warning.0);
    }

    /// Repeats the warnings about another file of the same run, except the routine ones.
    pub(crate) fn merge_warnings(&mut self, other: &RunDraft) {
        for (text, record) in other.warnings.iter().filter(|(_, record)| !record.is_routine) {
            self.warn(record.describe(text));
        }
    }

    /// Warns that the run lacks or overrules a part of the file. Comparisons show these warnings too.
    pub(crate) fn warn_of_loss(&mut self, text: impl Into<String>) {
        let text = text.into();
        let is_new = !self.warnings.contains_key(&text) && self.warnings.len() < MAX_WARNINGS;
        match self.environment.iter_mut().find(|(name, _)| name == UNREAD_DATA) {
            Some((_, known)) if is_new => *known = format!("{} {text}", known.unmasked()).into(),
            Some(_) => {}
            None => self.environment.push((UNREAD_DATA.into(), text.as_str().into())),
        }
        self.warn(text);
    }

    /// For a file that does not say how its requests ended.
    pub(crate) fn mark_failures_unknown(&mut self) {
        if self.missing_failures.replace(MissingFailures::All).is_none() {
            self.warn("Its errors are unknown, so the rate and the latencies may include failed requests.");
        }
    }

    pub(crate) fn mark_only_responses_listed(&mut self) {
        self.missing_failures = Some(MissingFailures::WithoutResponse);
        self.warn(format!(
            "{} lists only requests with a response, so further errors are unknown.",
            self.source_info.tool
        ));
    }

    /// Warns of failures that the run does not count as errors. Comparisons name their `kind`.
    pub(crate) fn add_uncounted_failures(&mut self, kind: &str, warning: String) {
        match self.environment.iter_mut().find(|(name, _)| name == UNCOUNTED_FAILURES) {
            Some((_, kinds)) if kinds.unmasked().contains(kind) => {}
            Some((_, kinds)) => *kinds = format!("{} and {kind}", kinds.unmasked()).into(),
            None => self.environment.push((UNCOUNTED_FAILURES.into(), kind.into())),
        }
        self.warn(warning);
    }

    /// The warnings so far, in alphabetical order.
    pub(crate) fn warnings(&self) -> Vec<String> {
        self.warnings
            .iter()
            .map(|(text, record)| Redactor::default().redact(&record.describe(text).into()))
            .collect()
    }

    fn record_warning(&mut self, text: String, is_routine: bool) {
        let has_capacity = self.warnings.len() < MAX_WARNINGS;
        if let Some(record) = self.warnings.get_mut(&text) {
            record.times += 1;
        } else if has_capacity {
            self.warnings.insert(text, WarningRecord { times: 1, is_routine });
        }
    }

    fn add_client_sample(
        &mut self,
        client_name: &str,
        op_node: OpNodeIndex,
        s: &RequestSample<'_>,
    ) -> Option<u32> {
        let (client_index, client) = self.client_entry(client_name)?;
        client.record_sample(op_node, s);
        Some(client_index)
    }

    /// Adds a client's number of successful requests and their mean latency for one operation, for
    /// tools that report nothing more.
    pub(crate) fn add_client_summary(
        &mut self,
        client_name: &str,
        (op, kind): (&str, Option<OperationKind>),
        count: u64,
        mean_us: f64,
    ) {
        let op = self.register_op(op, kind);
        if let Some((_, client)) = self.client_entry(client_name) {
            client.set_summary(op, count, mean_us);
        }
    }

    pub(crate) fn add_errors_for_client(&mut self, client_name: &str, error_count: u64) {
        if let Some((_, client)) = self.client_entry(client_name) {
            client.add_errors(error_count);
        }
    }

    /// Warns if there are too many clients to add this one.
    fn client_entry(&mut self, client_name: &str) -> Option<(u32, &mut ClientStats)> {
        if !self.clients.has_room_for(client_name) {
            self.warn(format!(
                "It has more than {MAX_CLIENTS} clients: the chart shows the first of them."
            ));
            return None;
        }
        Some(self.clients.entry(client_name))
    }

    fn add_error_sample(
        &mut self,
        op_node: OpNodeIndex,
        s: &RequestSample<'_>,
        ended: Option<i64>,
        client: Option<u32>,
    ) {
        let text = match (s.error.trim(), s.status) {
            ("", 0) => s.outcome.label().to_string(),
            ("", status) => format!("HTTP {status}"),
            (text, 0) => text.to_string(),
            (text, status) if text.starts_with(&status.to_string()) => text.to_string(),
            (text, status) => format!("HTTP {status}: {text}"),
        };
        let at_us = ended.unwrap_or_default();
        let took = s.latency_us.unwrap_or_default();
        let sample = ended.map(|at_us| ErrorSample {
            at_us: at_us.max(0).unsigned_abs(),
            client: client.unwrap_or_default(),
            status: s.status,
            took_us: took,
            data_lines: Vec::new(),
        });
        self.errors.add(
            self.error_key(op_node, s.outcome, &text),
            1,
            Some(TimeSpan::instant(at_us)),
            sample,
        );
    }

    /// Adds `count` failures with the same message, and their first and last timestamp if the tool
    /// reports them.
    pub(crate) fn add_error_details(
        &mut self,
        op_node: OpNodeIndex,
        outcome: RequestOutcome,
        message: &str,
        count: u64,
        span: Option<TimeSpan>,
    ) {
        self.errors.add(self.error_key(op_node, outcome, message), count, span, None);
    }

    fn error_key<'a>(
        &self,
        op_node: OpNodeIndex,
        outcome: RequestOutcome,
        text: &'a str,
    ) -> ErrorKey<'a> {
        ErrorKey { op: self.op_name(op_node), node: self.node_name(op_node.node), outcome, text }
    }

    pub(crate) fn has_errors(&self) -> bool {
        !self.errors.groups().is_empty()
    }

    /// Replaces failures whose message is `placeholder` with those of the same operation in
    /// `reasons`. The number of requests does not change. Returns how many are left unexplained.
    pub(crate) fn explain_failures(&mut self, placeholder: &str, reasons: &RunDraft) -> u64 {
        for reason in reasons.errors.groups() {
            self.explain_group(placeholder, reason);
        }
        self.errors.remove_empty_groups();
        let unexplained =
            self.errors.groups().iter().filter(|timed| timed.group.text == placeholder);
        unexplained.fold(0, |sum: u64, timed| sum.saturating_add(timed.group.count))
    }

    fn explain_group(&mut self, placeholder: &str, reason: &TimedErrorGroup) {
        let TimedErrorGroup { group, span } = reason;
        let kind = self.ops.iter().find(|op| op.name == group.op).map(|op| op.known_kind());
        let Some(kind) = kind else { return };
        let Some((previous_outcome, count)) = self.errors.take_unexplained(placeholder, group)
        else {
            return;
        };

        let op_node = self.op_node_index(&group.op, kind, "");
        self.remove_requests(op_node, previous_outcome, count);
        self.add_requests(op_node, group.outcome, count);
        // If the run has no start, times can't be converted to its clock.
        let has_times = *span != TimeSpan::default() && self.has_time_range();
        self.add_error_details(
            op_node,
            group.outcome,
            &group.text,
            count,
            has_times.then_some(*span),
        );
    }
}

/// The tool and file format that a run comes from, and what its latencies mean.
#[derive(Clone, Debug)]
pub struct SourceInfo {
    /// `k6`, `Locust` …
    pub tool: &'static str,
    /// Which of its file formats: `summary`, `JSON lines` …
    pub format: &'static str,
    /// The unit of times in the file.
    pub unit: &'static str,
    /// Which latency data the file contains: values, a distribution, means …
    pub carries: LatencyDetail,
    /// Whether latencies were corrected for coordinated omission.
    pub corrected: OmissionCorrection,
    pub latency: LatencyDefinition,
}

/// What a tool measures as latency. Its parts form one sentence without its full stop.
#[derive(Clone, Copy, Debug)]
pub struct LatencyDefinition {
    /// From when to when a request is timed.
    interval: &'static str,
    /// Which requests the tool's own figures include.
    scope: Option<&'static str>,
}

impl LatencyDefinition {
    pub(crate) const fn new(interval: &'static str, scope: &'static str) -> LatencyDefinition {
        LatencyDefinition { interval, scope: Some(scope) }
    }

    pub(crate) const fn without_scope(interval: &'static str) -> LatencyDefinition {
        LatencyDefinition { interval, scope: None }
    }

    /// If the file lists single requests, the draft has chosen among them, not the tool.
    fn describe(self, has_samples: bool) -> String {
        let interval = self.interval;
        match self.scope {
            Some(_) if has_samples => format!("{interval}; successful requests and timeouts"),
            Some(scope) => format!("{interval}; {scope}"),
            None => interval.to_string(),
        }
    }
}

#[derive(Clone, Debug)]
struct SlowSample {
    took_us: u64,
    began_us: i64,
    node: usize,
    client: Option<u32>,
    outcome: RequestOutcome,
}

/// The slowest requests of each operation, slowest first.
#[derive(Clone, Debug, Default)]
struct SlowestByOperation(BTreeMap<usize, Vec<SlowSample>>);

impl SlowestByOperation {
    fn record_if_slow(
        &mut self,
        op_node: OpNodeIndex,
        sample: &RequestSample<'_>,
        client: Option<u32>,
    ) {
        let (Some(took_us), Some(began_us)) = (sample.latency_us, sample.began_us) else { return };
        let list = self.0.entry(op_node.op).or_default();
        let at = list.partition_point(|slow| slow.took_us >= took_us);
        if at < SLOWEST_PER_OPERATION {
            list.truncate(SLOWEST_PER_OPERATION - 1);
            let outcome = sample.outcome;
            list.insert(at, SlowSample { took_us, began_us, node: op_node.node, client, outcome });
        }
    }
}

/// One finished request, from a tool that lists each request.
#[derive(Clone, Debug)]
pub struct RequestSample<'a> {
    /// Its operation, by the tool's name for the request.
    pub op: &'a str,
    /// Whether it reads or writes, if the file says so.
    pub kind: Option<OperationKind>,
    /// Its address, of which only the origin is used. Empty if unknown.
    pub url: &'a str,
    /// When it began, µs since 1970 or since any other moment. `None` if unknown.
    pub began_us: Option<i64>,
    /// How long it took, µs. `None`: it is counted, but has no latency.
    pub latency_us: Option<u64>,
    /// How it ended.
    pub outcome: RequestOutcome,
    /// Whether the response was a redirect.
    pub redirected: bool,
    /// Which virtual user or thread sent it.
    pub client: Option<&'a str>,
    /// Its HTTP status; 0 if there is none.
    pub status: u16,
    /// The error message; empty if there was no error.
    pub error: &'a str,
}

/// The part of a sample that the per-second series needs.
#[derive(Clone, Debug)]
struct TimeSeriesSample {
    began: i64,
    ended: i64,
    op: usize,
    outcome: RequestOutcome,
    latency_us: Option<u64>,
}

/// A warning that every file of its kind has. Another file of the same run may make up for it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct RoutineWarning(pub &'static str);

/// How a warning was given.
#[derive(Clone, Copy, Debug)]
struct WarningRecord {
    times: u64,
    is_routine: bool,
}

impl WarningRecord {
    fn describe(self, text: &str) -> String {
        match self.times {
            1 => text.to_string(),
            n => format!("{text} ({n} times)"),
        }
    }
}
