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
mod slowest;

use std::collections::{BTreeMap, HashMap};

use fwit_analysis::run::view::{SubscriberResults, ThresholdResult};
use fwit_plan::protocol::OperationKind;
use fwit_quantities::sample::{Measure, RequestOutcome};
use fwit_run_file::format::OperationSecondStats;
use fwit_run_file::import_source::{
    LatencyDetail, OmissionCorrection, ReportedSummary, UNCOUNTED_FAILURES, UNREAD_DATA,
};
use fwit_run_file::measurements::{Measurements, OperationNodeStats, RequestCounts, RunPhase};
use fwit_stats::histogram::record_latency;

pub(crate) use self::clients::ClientStats;
pub(crate) use self::errors::TimedErrorGroup;
use self::slowest::SlowestByOperation;
use crate::overrides::ValueInterpretation;
pub use crate::request_classification::{classify_failure, kind_from_method, outcome_from_status};
use crate::request_classification::{url_host, url_origin};
use crate::script_results::ScriptPlanAndHopCounts;

/// Maximum number of distinct operations. The rest are counted as `(others)`.
pub const MAX_OPERATIONS: usize = 60;
/// Maximum number of distinct nodes.
pub const MAX_NODES: usize = 16;
/// Maximum number of distinct clients.
pub const MAX_CLIENTS: usize = 2_000;
/// Maximum length of the per-second series: one day.
pub const MAX_SERIES_SECONDS: i64 = 86_400;
/// Largest accepted number of users, or of requests in flight.
pub(crate) const MAX_USERS: f64 = 1e9;
/// Number of samples that are buffered before the start time of the run is fixed.
const MAX_EARLY_SAMPLES: usize = 10_000;
/// Maximum number of distinct warnings. Further ones are dropped.
const MAX_WARNINGS: usize = 100;
/// Name of the operation or node that collects everything beyond [`MAX_OPERATIONS`] or
/// [`MAX_NODES`].
const OVERFLOW_NAME: &str = "(others)";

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
    /// What the tool measures as latency: one sentence without its full stop, shown to the user.
    pub latency: &'static str,
}

/// One finished request, from a tool that lists each request.
#[derive(Clone, Debug)]
pub struct RequestSample<'a> {
    /// Its operation, by the tool's name for the request.
    pub op: &'a str,
    /// Whether it reads or writes.
    pub kind: OperationKind,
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

/// Identifies an operation on a node. Counts and latencies are recorded per such pair.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct OpNodeIndex {
    pub(crate) op: usize,
    pub(crate) node: usize,
}

/// One second of the run.
#[derive(Clone, Debug, Default)]
pub(crate) struct SecondBucket {
    pub ops: BTreeMap<usize, OperationSecondStats>,
    /// p50 and p99 as the tool reported them, µs.
    pub reported_us: Option<[u32; 2]>,
    /// Requests in flight, or users.
    pub in_flight: Option<f32>,
}

/// A run that is being imported.
#[derive(Clone, Debug)]
pub struct RunDraft {
    /// The tool and the kind of file.
    pub source_info: SourceInfo,
    /// The tool's version.
    pub version: Option<String>,
    /// The run's name. If empty, it is made from the name of the file.
    pub name: String,
    /// When the run began, µs since 1970, if the file states it apart from its samples.
    pub started_us: Option<i64>,
    /// How long the run took according to the tool, s. `None`: from the first sample to the last.
    pub duration_s: Option<f64>,
    /// Number of virtual users, connections or threads.
    pub clients_planned: Option<u32>,
    /// Requests per second that the tool was asked to send, if any.
    pub offered_per_s: Option<f64>,
    /// What the file says about browser, machine and command: label and text.
    pub environment: Vec<(String, String)>,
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
    pub(crate) ops: Vec<(String, OperationKind)>,
    /// Counts and latencies. Its nodes are addresses.
    pub(crate) measurements: Measurements,
    pub(crate) seconds: BTreeMap<i64, SecondBucket>,
    /// Start of the first second.
    pub(crate) base_us: Option<i64>,
    /// The first samples, kept until the start is fixed: many files are sorted by the end of the
    /// requests, so the first line may not be the request that began first.
    early_samples: Vec<TimeSeriesSample>,
    /// Whether the file lists single requests, so that failures can be left out of the latencies.
    pub(crate) has_samples: bool,
    pub(crate) first_us: i64,
    pub(crate) last_us: i64,
    pub(crate) clients: Vec<(String, ClientStats)>,
    client_indexes: HashMap<String, usize>,
    pub(crate) slowest: SlowestByOperation,
    pub(crate) errors: Vec<TimedErrorGroup>,
    warnings: BTreeMap<String, u64>,
    op_indexes: HashMap<String, usize>,
    node_indexes: HashMap<String, usize>,
}

impl RunDraft {
    /// A run without any data.
    pub fn new(source_info: SourceInfo) -> RunDraft {
        RunDraft {
            source_info,
            version: None,
            name: String::new(),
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
            ops: Vec::new(),
            measurements: Measurements::default(),
            seconds: BTreeMap::new(),
            base_us: None,
            early_samples: Vec::new(),
            has_samples: false,
            first_us: 0,
            last_us: 0,
            clients: Vec::new(),
            client_indexes: HashMap::new(),
            slowest: SlowestByOperation::default(),
            errors: Vec::new(),
            warnings: BTreeMap::new(),
            op_indexes: HashMap::new(),
            node_indexes: HashMap::new(),
        }
    }

    /// Adds a warning: a full sentence. A repeated warning is counted.
    pub fn warn(&mut self, text: impl Into<String>) {
        let text = text.into();
        let has_capacity = self.warnings.len() < MAX_WARNINGS;
        if let Some(times) = self.warnings.get_mut(&text) {
            *times += 1;
        } else if has_capacity {
            self.warnings.insert(text, 1);
        }
    }

    /// Warns that the run lacks or overrules a part of the file. Comparisons show the first such warning.
    pub(crate) fn warn_of_loss(&mut self, text: impl Into<String>) {
        let text = text.into();
        if self.environment.iter().all(|(name, _)| name != UNREAD_DATA) {
            self.environment.push((UNREAD_DATA.into(), text.clone()));
        }
        self.warn(text);
    }

    pub(crate) fn remove_warning(&mut self, text: &str) {
        self.warnings.remove(text);
    }

    /// The warnings so far.
    pub fn warnings(&self) -> Vec<String> {
        let warning = |(text, times): (&String, &u64)| match times {
            1 => text.clone(),
            n => format!("{text} ({n} times)"),
        };
        self.warnings.iter().map(warning).collect()
    }

    /// Warns of failures that the run does not count as errors. Comparisons name their `kind`.
    pub(crate) fn add_uncounted_failures(&mut self, kind: &str, warning: String) {
        match self.environment.iter_mut().find(|(name, _)| name == UNCOUNTED_FAILURES) {
            Some((_, kinds)) if kinds.contains(kind) => {}
            Some((_, kinds)) => *kinds = format!("{kinds} and {kind}"),
            None => self.environment.push((UNCOUNTED_FAILURES.into(), kind.into())),
        }
        self.warn(warning);
    }

    /// Whether it has no requests at all.
    pub fn is_empty(&self) -> bool {
        self.request_count() == 0
            && self.latency_count() == 0
            && self.reported_summaries.iter().all(|g| g.count == 0)
    }

    /// Returns the index of an operation on a node, registering both if they are new. Only the
    /// origin of `url` is used; it is empty if unknown.
    pub fn op_node_index(&mut self, op: &str, kind: OperationKind, url: &str) -> OpNodeIndex {
        let op = self.register_op(op, kind);
        OpNodeIndex { op, node: self.register_node(url) }
    }

    pub(crate) fn register_op(&mut self, name: &str, kind: OperationKind) -> usize {
        if let Some(index) = self.op_indexes.get(name) {
            return *index;
        }
        if self.ops.len() >= MAX_OPERATIONS && name != OVERFLOW_NAME {
            self.warn(format!(
                "It has more than {MAX_OPERATIONS} kinds of requests: the rest are one, “{OVERFLOW_NAME}”."
            ));
            // The number of names is limited, so further ones are not kept.
            return self.register_op(OVERFLOW_NAME, kind);
        }
        let display_name = if name.is_empty() {
            "request".to_string()
        } else {
            crate::error::truncate_to_line(name)
        };
        let index = self.ops.iter().position(|(n, _)| *n == display_name).unwrap_or(self.ops.len());
        if index == self.ops.len() {
            self.measurements.operations.push(display_name.clone());
            self.ops.push((display_name, kind));
        }
        self.op_indexes.insert(name.to_string(), index);
        index
    }

    fn register_node(&mut self, url: &str) -> usize {
        let origin = url_origin(url);
        if let Some(index) = self.node_indexes.get(origin) {
            return *index;
        }
        // Nodes are named by their hosts, so addresses that differ in scheme only are one node.
        let nodes = &mut self.measurements.nodes;
        if let Some(index) = nodes.iter().position(|node| url_host(node) == url_host(origin)) {
            self.node_indexes.insert(origin.to_string(), index);
            return index;
        }
        if nodes.len() >= MAX_NODES && origin != OVERFLOW_NAME {
            self.warn(format!("It has more than {MAX_NODES} addresses: the rest are one."));
            return self.register_node(OVERFLOW_NAME);
        }
        nodes.push(origin.to_string());
        self.node_indexes.insert(origin.to_string(), nodes.len() - 1);
        nodes.len() - 1
    }

    fn measurements_mut(&mut self, op_node: OpNodeIndex) -> &mut OperationNodeStats {
        self.measurements.stats_mut(op_node.op, op_node.node)
    }

    pub(crate) fn counts_mut(&mut self, op_node: OpNodeIndex) -> &mut RequestCounts {
        self.measurements_mut(op_node).counts_mut(RunPhase::Measured)
    }

    /// Adds `n` requests with this outcome.
    pub fn add_requests(&mut self, op_node: OpNodeIndex, outcome: RequestOutcome, n: u64) {
        self.counts_mut(op_node).add_requests_with_outcome(outcome, n);
    }

    /// Adds a warm-up request. Only its outcome is recorded.
    pub(crate) fn add_warmup_request(&mut self, op_node: OpNodeIndex, outcome: RequestOutcome) {
        self.measurements_mut(op_node)
            .counts_mut(RunPhase::Warmup)
            .add_requests_with_outcome(outcome, 1);
    }

    /// Records that `n` of the requests were redirected.
    pub fn add_redirects(&mut self, op_node: OpNodeIndex, n: u64) {
        let counts = self.counts_mut(op_node);
        counts.redirected = counts.redirected.saturating_add(n);
    }

    /// Adds `n` latencies of `us` µs each.
    pub fn add_latencies(&mut self, op_node: OpNodeIndex, us: u64, n: u64) {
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

    /// The exact sum of the latencies of an operation on a node, in µs.
    pub(crate) fn latency_sum_us_mut(&mut self, op_node: OpNodeIndex) -> &mut f64 {
        &mut self
            .measurements_mut(op_node)
            .latencies_mut(false)
            .exact_sum_and_max_mut(Measure::Cluster)
            .0
    }

    /// Sets the exact mean and maximum latency of an operation on a node, if the tool reports them.
    pub fn set_exact_mean_and_max(
        &mut self,
        op_node: OpNodeIndex,
        mean_us: Option<f64>,
        max_us: Option<u64>,
    ) {
        let times = self.measurements_mut(op_node).latencies_mut(false);
        let count = times.observed_histogram_mut(Measure::Cluster).len();
        let (exact_sum_us, exact_max_us) = times.exact_sum_and_max_mut(Measure::Cluster);
        if let Some(mean_us) = mean_us {
            *exact_sum_us = mean_us * count as f64;
        }
        if let Some(max_us) = max_us {
            *exact_max_us = max_us;
        }
    }

    /// Adds one request.
    pub fn add_sample(&mut self, s: &RequestSample<'_>) {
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
            (Some(us @ 1..), RequestOutcome::Timeout) => record_latency(
                self.measurements_mut(op_node)
                    .latencies_mut(false)
                    .censored_histogram_mut(Measure::Cluster),
                us,
            ),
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
    pub(crate) fn finalize_start_time(&mut self) {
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

    pub(crate) fn node_name(&self, node: usize) -> String {
        match self.measurements.nodes.get(node).map(String::as_str) {
            None | Some("") => "unknown".to_string(),
            Some(origin) => url_host(origin).to_string(),
        }
    }

    /// The display name of the operation.
    pub(crate) fn op_name(&self, op_node: OpNodeIndex) -> String {
        self.op_name_at(op_node.op)
    }

    pub(crate) fn op_name_at(&self, index: usize) -> String {
        self.ops.get(index).map(|(name, _)| name.clone()).unwrap_or_default()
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
}
