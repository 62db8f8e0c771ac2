//! The file format of runs, described in docs/reference/format.md. It is frozen: a change of
//! meaning needs a new version, and an upgrade step in `upgrade`.

mod gap_encoding;
mod homes;
mod series;
mod totals;

use std::collections::{BTreeMap, BTreeSet};

use fwit_plan::plan::serialization::PlanFile;
use fwit_plan::plan::split::PartKind;
use fwit_plan::plan::{Plan, PlanDocument, validate_plan};
use fwit_plan::protocol::OperationKind;
use fwit_quantities::sample::{RequestOutcome, TimeSourceCounts};
use fwit_stats::error_groups::ErrorSample;
use serde::{Deserialize, Serialize};

use crate::browsers::BrowserResult;
use crate::capacity::CapacityResult;
use crate::checks::Check;
use crate::explanation::Explanations;
use crate::faults::{ActiveFaultRecord, FaultResult};
use crate::flows::FlowResult;
use crate::health::GeneratorHealth;
use crate::import_source::{ImportSource, MissingFailures, ReportedSummary};
use crate::labels::{EditTimes, UserLabels};
use crate::latencies::EncodedHistogram;
use crate::leadership::LeadershipHistory;
use crate::membership::{SweepMembership, TestMembership};
use crate::parts::{JoinedParts, PartOfRun};
use crate::sampled_requests::SampledRequests;
use crate::server_metrics::ServerMetrics;
use crate::shared_view::SharedView;
use crate::slowest::SlowRequest;
use crate::subscribers::SubscriberResults;
use crate::thresholds::ThresholdResult;
use crate::timeline::{RunEndReason, TimelineEvent};
use crate::traffic::TrafficCounts;
use crate::verification::VerificationResult;
use crate::warning::{WarningKind, WarningLevel};
use crate::workload::{CleanupResult, LoginResult};

pub use self::homes::{HomeLatency, HomeRecord};
pub use self::series::{
    FlowSecondStats, HomeSecondStats, NodeSecondStats, OperationSecondStats, PerSecondRecord,
    SeriesResolution, TimeSeriesRecord,
};
pub use self::totals::{
    CensoredLatencyRecord, LatencyBreakdownRecord, LatencyRecord, NodeCountsRecord, OutcomeCounts,
};

/// The `format` field of a run file.
pub(crate) const RUN_FORMAT_NAME: &str = "fwit-run";
/// The current version of the file format.
pub const RUN_FORMAT_VERSION: u32 = 6;

/// The maximum number of buckets for all seconds together: about 130 MB of memory, and at most 110
/// MB of a run file. A day with 400 requests per second needs fewer.
pub const MAX_SERIES_BUCKETS: usize = 16_000_000;
/// The same for the seconds' latencies by home node. They have their own limit, so that they never
/// shorten the others.
pub const MAX_HOME_SERIES_BUCKETS: usize = MAX_SERIES_BUCKETS / 4;

/// A run, in the format of its file.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct RunFile {
    /// Always `fwit-run`.
    pub format: String,
    /// Version of the format.
    pub version: u32,
    pub id: String,
    pub name: String,
    /// The user's tags and note; omitted if empty.
    #[serde(default, skip_serializing_if = "UserLabels::is_empty")]
    pub labels: UserLabels,
    #[serde(default, skip_serializing_if = "EditTimes::is_empty")]
    pub edited: EditTimes,
    /// Absent unless the page's form has started the run, or a library has exported it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub test: Option<TestMembership>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sweep: Option<SweepMembership>,
    pub plan: PlanFile,
    /// The plan as the user wrote it, without comments and secrets. If left out, it is the long form.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub plan_source: Option<PlanDocument>,
    /// What the run drew for its keys and generated values, or took from its plan. Absent for
    /// simulations and imports, and in older files.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub value_seed: Option<u32>,
    /// RFC 3339, UTC.
    pub started_at: String,
    /// RFC 3339, UTC.
    pub finished_at: String,
    pub ended: RunEndReason,
    /// Actual lengths of warm-up and measured window.
    pub window: WindowDurations,
    /// Browser and machine: label to text.
    pub environment: BTreeMap<String, String>,
    pub time_sources: TimeSourceCounts,
    pub operations: Vec<OperationRecord>,
    pub nodes: Vec<NodeRecord>,
    /// Operation to counts, of the measured window.
    pub totals: BTreeMap<String, OutcomeCounts>,
    /// Operation to counts, of the warm-up.
    pub warmup_totals: BTreeMap<String, OutcomeCounts>,
    /// The measured window's counts by operation and node of the first hop.
    pub counts: Vec<NodeCountsRecord>,
    /// The last responses of the measured window's requests, by HTTP status. Absent in older files.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub statuses: BTreeMap<u16, u64>,
    /// Absent in older files.
    #[serde(default, skip_serializing_if = "TrafficCounts::is_empty")]
    pub traffic: TrafficCounts,
    pub latency: Vec<LatencyRecord>,
    /// Latencies of another tool that reports no distribution.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[serde(rename = "given")]
    pub reported: Vec<ReportedSummary>,
    /// Latencies that have only a lower bound.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub censored: Vec<CensoredLatencyRecord>,
    /// The latency breakdown of the measured window's successful requests. Empty in files of
    /// version 1.
    #[serde(default)]
    pub parts: Vec<LatencyBreakdownRecord>,
    pub series: TimeSeriesRecord,
    #[serde(rename = "entities")]
    pub clients: Vec<ClientRecord>,
    /// Absent in older files, and for a single node.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub homes: Vec<HomeRecord>,
    pub subscribers: SubscriberResults,
    /// Time from publishing to receipt, over all subscribers. Absent without events, and in older
    /// files.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub deliveries: Option<EncodedHistogram>,
    pub errors: Vec<ErrorGroup>,
    /// The slowest requests of each operation, the slowest first. Absent in older files.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub slowest: Vec<SlowRequest>,
    /// Absent in older files, imported and recovered runs, and links.
    #[serde(default, skip_serializing_if = "SampledRequests::is_empty")]
    pub sample: SampledRequests,
    /// Only in a link, and in the file of a view.
    #[serde(default, skip_serializing_if = "Explanations::is_empty")]
    pub explanations: Explanations,
    pub concurrency: ConcurrencyStats,
    #[serde(deserialize_with = "crate::upgrade::deserialize_health")]
    pub health: GeneratorHealth,
    /// The checks that were planned before the load. Their results are computed again whenever the
    /// file is opened. Absent in older files.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub checks: Vec<Check>,
    /// Whether each fault was injected and undone.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub faults: Vec<FaultResult>,
    /// The protocol's faults that were in effect at the last checkpoint of a recovered run.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub active_faults: Vec<ActiveFaultRecord>,
    /// The results of the plan's thresholds.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub thresholds: Vec<ThresholdResult>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub verification: Option<VerificationResult>,
    /// The longest write outage of the measured window, if the plan has a threshold for it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub longest_outage_us: Option<u64>,
    /// The same if the times count in which fwit itself did not run. Absent unless it is longer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub longest_outage_with_pauses_us: Option<u64>,
    /// The same without the time from its last failed write to the next one that was sent, in which
    /// it may have ended. Absent unless it is shorter.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub longest_observed_outage_us: Option<u64>,
    /// The flows that have a weight.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub flows: Vec<FlowResult>,
    /// The logins, if the protocol has one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub login: Option<LoginResult>,
    /// The cleanup and the teardown, if the plan has either.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cleanup: Option<CleanupResult>,
    /// Which node led when; absent in older files.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub leadership: Option<LeadershipHistory>,
    /// Faults, notes, changes of the load; absent in older files.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub timeline: Vec<TimelineEvent>,
    /// The nodes' metrics; absent in older files, and if no node reported any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub vitals: Option<ServerMetrics>,
    /// The result of the capacity search, if the run was one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub capacity: Option<CapacityResult>,
    /// The other tool's file that the run was imported from.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub source: Option<ImportSource>,
    /// The browsers or the parts that ran it, if there were several.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub browsers: Vec<BrowserResult>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub part_of: Option<Box<PartOfRun>>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub joined: Option<JoinedParts>,
    /// Parts of the run that are missing because it was opened from a link.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub left_out: Vec<String>,
    /// What the file did not have when it was read.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub estimated: BTreeSet<EstimatedValues>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub shared_view: Option<SharedView>,
    /// Only in the link or report of a comparison: the file that the sender opened, which may
    /// decide the run's group.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub opened_from: Option<String>,
}

/// Values that were not recorded, and are estimated from others.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum EstimatedValues {
    Homes,
    LastHops,
    OutcomesPerSecond,
    PausesInGaps,
}

impl EstimatedValues {
    pub fn label(self) -> &'static str {
        match self {
            Self::Homes => "latencies by home node",
            Self::LastHops => "where redirected requests ended",
            Self::OutcomesPerSecond => "outcomes per second",
            Self::PausesInGaps => "fwit's own pauses in outages",
        }
    }
}

impl Default for RunFile {
    fn default() -> RunFile {
        RunFile::new(PlanFile::default())
    }
}

impl RunFile {
    /// The plan that repeats it, compiled from its source. `None` for another tool's run, and if this
    /// release can't run the plan.
    pub fn to_plan(&self) -> Option<Plan> {
        let written = self.plan_source.as_ref().and_then(|source| source.compile().ok());
        let plan = written.or_else(|| validate_plan(&self.plan).ok())?;
        self.source.is_none().then(|| Plan { name: self.plan.name.clone(), ..plan })
    }

    /// See [`crate::flows::FlowStepResult::counts_each_try`].
    pub fn counts_each_try_of(&self, op: &str) -> bool {
        let mut steps = self.flows.iter().flat_map(|flow| &flow.steps);
        steps.any(|step| step.counts_each_try && step.op == op)
    }

    /// An empty run of this plan.
    pub fn new(plan: PlanFile) -> RunFile {
        RunFile {
            opened_from: None,
            format: RUN_FORMAT_NAME.into(),
            version: RUN_FORMAT_VERSION,
            id: String::new(),
            name: plan.name.clone(),
            labels: UserLabels::default(),
            edited: EditTimes::default(),
            test: None,
            sweep: None,
            active_faults: Vec::new(),
            plan,
            plan_source: None,
            value_seed: None,
            started_at: String::new(),
            finished_at: String::new(),
            ended: RunEndReason::Completed,
            window: WindowDurations::default(),
            environment: BTreeMap::new(),
            time_sources: TimeSourceCounts::default(),
            operations: Vec::new(),
            nodes: Vec::new(),
            totals: BTreeMap::new(),
            warmup_totals: BTreeMap::new(),
            counts: Vec::new(),
            statuses: BTreeMap::new(),
            traffic: TrafficCounts::default(),
            latency: Vec::new(),
            reported: Vec::new(),
            censored: Vec::new(),
            parts: Vec::new(),
            series: TimeSeriesRecord::new(Vec::new()),
            clients: Vec::new(),
            homes: Vec::new(),
            subscribers: SubscriberResults::default(),
            deliveries: None,
            errors: Vec::new(),
            slowest: Vec::new(),
            sample: SampledRequests::default(),
            explanations: Explanations::default(),
            concurrency: ConcurrencyStats::default(),
            health: GeneratorHealth::default(),
            checks: Vec::new(),
            faults: Vec::new(),
            thresholds: Vec::new(),
            verification: None,
            longest_outage_us: None,
            longest_outage_with_pauses_us: None,
            longest_observed_outage_us: None,
            flows: Vec::new(),
            login: None,
            cleanup: None,
            leadership: None,
            timeline: Vec::new(),
            vitals: None,
            capacity: None,
            source: None,
            browsers: Vec::new(),
            part_of: None,
            joined: None,
            left_out: Vec::new(),
            estimated: BTreeSet::new(),
            shared_view: None,
        }
    }

    /// Names the first request of the load that was withheld, and what allows it.
    pub fn describe_withheld_load(&self) -> Option<&str> {
        let mut limits = self.health.warnings.iter().filter(|it| it.level == WarningLevel::Limit);
        Some(limits.find(|it| it.kind == WarningKind::RequestsWithheld)?.text.trim_end_matches('.'))
    }

    /// The operations that have a weight in the mix, or requests.
    pub fn used_operations(&self) -> impl Iterator<Item = &OperationRecord> {
        self.operations.iter().filter(|op| {
            self.plan.mix.get(&op.name).is_some_and(|weight| *weight > 0)
                || self.totals.get(&op.name).is_some_and(|counts| counts.issued > 0)
        })
    }

    /// Whether its routing names other nodes than this one for all of its operations.
    pub fn routes_around(&self, node: &NodeRecord) -> bool {
        let routing = self.plan.routing();
        let mut targets = self.used_operations().map(|op| routing.target_of(op.kind)).peekable();
        targets.peek().is_some()
            && targets.all(|it| matches!(it, fwit_plan::plan::Target::Nodes(names) if !names.contains(&node.name)))
    }

    /// What its `browsers` are.
    pub fn part_kind(&self) -> PartKind {
        if self.joined.is_some() { PartKind::Native } else { PartKind::Browser }
    }

    /// `None` if it counts all failures, as every run of fwit does.
    pub fn missing_failures(&self) -> Option<MissingFailures> {
        self.source.as_ref()?.missing_failures
    }

    /// The run without its counts, latencies, seconds and clients, which are most of its size.
    pub fn without_measurements(&self) -> RunFile {
        RunFile {
            id: self.id.clone(),
            name: self.name.clone(),
            labels: self.labels.clone(),
            edited: self.edited.clone(),
            test: self.test.clone(),
            sweep: self.sweep.clone(),
            active_faults: self.active_faults.clone(),
            plan_source: self.plan_source.clone(),
            value_seed: self.value_seed,
            started_at: self.started_at.clone(),
            finished_at: self.finished_at.clone(),
            ended: self.ended,
            window: self.window,
            environment: self.environment.clone(),
            time_sources: self.time_sources,
            nodes: self.nodes.clone(),
            statuses: self.statuses.clone(),
            traffic: self.traffic.clone(),
            subscribers: self.subscribers.clone(),
            errors: self.errors.clone(),
            slowest: self.slowest.clone(),
            explanations: self.explanations.clone(),
            concurrency: self.concurrency,
            health: self.health.clone(),
            checks: self.checks.clone(),
            faults: self.faults.clone(),
            thresholds: self.thresholds.clone(),
            verification: self.verification.clone(),
            longest_outage_us: self.longest_outage_us,
            longest_outage_with_pauses_us: self.longest_outage_with_pauses_us,
            longest_observed_outage_us: self.longest_observed_outage_us,
            flows: self.flows.clone(),
            login: self.login.clone(),
            cleanup: self.cleanup.clone(),
            leadership: self.leadership.clone(),
            timeline: self.timeline.clone(),
            vitals: self.vitals.clone(),
            capacity: self.capacity.clone(),
            source: self.source.clone(),
            browsers: self.browsers.clone(),
            joined: self.joined.clone(),
            left_out: self.left_out.clone(),
            opened_from: self.opened_from.clone(),
            series: TimeSeriesRecord {
                coarse: self.series.coarse.clone(),
                ..TimeSeriesRecord::new(Vec::new())
            },
            ..RunFile::new(self.plan.clone())
        }
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct WindowDurations {
    pub warmup_s: f64,
    pub measured_s: f64,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OperationRecord {
    pub name: String,
    /// A read if it is unknown, because readers of the format expect a kind.
    pub kind: OperationKind,
    /// Another tool's file does not say whether it reads or writes.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_kind_unknown: bool,
}

impl OperationRecord {
    pub fn new(name: String, kind: OperationKind) -> OperationRecord {
        OperationRecord { name, kind, is_kind_unknown: false }
    }

    pub fn with_unknown_kind(name: String) -> OperationRecord {
        OperationRecord { name, kind: OperationKind::Read, is_kind_unknown: true }
    }

    pub fn known_kind(&self) -> Option<OperationKind> {
        (!self.is_kind_unknown).then_some(self.kind)
    }
}

#[allow(clippy::trivially_copy_pass_by_ref, reason = "serde asks so")]
fn is_zero_count(count: &u64) -> bool {
    *count == 0
}

/// A node of a run, as its file has it.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct NodeRecord {
    pub name: String,
    pub url: String,
    #[serde(rename = "lanes")]
    pub addresses: Vec<String>,
    /// Whether it reported that it leads, when last asked.
    pub leads: Option<bool>,
    /// `HTTP/1.1`, `HTTP/2`, `HTTP/3`, `unknown`.
    #[serde(rename = "protocol")]
    pub http_version: String,
    pub timing_header: Option<bool>,
    pub in_flight: f64,
    pub slots: u32,
    pub new_connections: u64,
    /// Hops that reached it in the measured window, redirected requests included.
    #[serde(default)]
    pub hops: u64,
    /// Status requests (leader polls) in the whole run. They are not part of the load.
    #[serde(default)]
    pub status_requests: u64,
    /// The shortest latency of any request, µs. Absent in older files.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[serde(rename = "away_us")]
    pub rtt_us: Option<u64>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub discovered: bool,
    /// The number of members whose status came from its address, if there were several.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub members: Option<u32>,
}

impl NodeRecord {
    /// `None` without status requests, because a request of the load includes the server's work.
    pub fn round_trip_us(&self) -> Option<u64> {
        self.rtt_us.filter(|_| self.status_requests > 0)
    }
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ClientRecord {
    pub name: String,
    pub home: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[serde(rename = "latched")]
    pub sticky_node: Option<String>,
    pub errors: u64,
    /// The operations with at least one successful request.
    pub ops: BTreeMap<String, ClientOperationStats>,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct ClientOperationStats {
    pub count: u64,
    /// Latency at the cluster: redirects and service.
    pub mean_us: f64,
    pub sd_us: f64,
}

/// The node that an imported run stores if the other tool's file names none.
pub const UNKNOWN_NODE_NAME: &str = "unknown";

/// The texts of failures for which another tool gives no reason. Files have no field for this, so
/// these texts are part of the format, and must not be reworded.
pub const UNEXPLAINED_GATLING_FAILURE: &str = "KO; the file does not say why";
pub const UNEXPLAINED_JMETER_FAILURE: &str = "a sample failed; the file does not say why";
pub const UNEXPLAINED_K6_FAILURE: &str = "failed; k6's summary does not say why";
pub const UNEXPLAINED_LOCUST_FAILURE: &str = "failed, says Locust";

/// Errors with the same outcome, operation, node and text.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ErrorGroup {
    /// How the requests ended.
    pub outcome: RequestOutcome,
    pub op: String,
    /// The node of the first hop.
    pub node: String,
    /// The node of the last hop, if that is another one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_node: Option<String>,
    /// The message of the node or the browser, shortened.
    pub text: String,
    /// Number of these errors.
    pub count: u64,
    /// First, µs since the start of the run.
    pub first_us: u64,
    /// Last, µs since the start of the run.
    pub last_us: u64,
    /// A few examples.
    pub samples: Vec<ErrorSample>,
}

impl ErrorGroup {
    /// The largest group of the most frequent message. A message has a group for each operation
    /// and node, so the largest group of all may have a rarer one.
    pub fn most_frequent<'a>(
        groups: impl IntoIterator<Item = &'a ErrorGroup>,
    ) -> Option<&'a ErrorGroup> {
        let groups = Vec::from_iter(groups);
        let mut counts_by_text = BTreeMap::<String, u64>::new();
        for group in &groups {
            let count = counts_by_text.entry(group.text_without_addresses()).or_default();
            *count = count.saturating_add(group.count);
        }
        groups
            .into_iter()
            .max_by_key(|group| (counts_by_text[&group.text_without_addresses()], group.count))
    }

    /// One host may have several IPv4 addresses.
    fn text_without_addresses(&self) -> String {
        let parts = self.text.split_inclusive(|c: char| !c.is_ascii_digit() && c != '.');
        let is_address = |part: &&str| {
            part.trim_end_matches(|c: char| !c.is_ascii_digit())
                .parse::<std::net::Ipv4Addr>()
                .is_ok()
        };
        parts.filter(|part| !is_address(part)).collect()
    }

    /// The label of its outcome. Failures for which another tool gives no reason are stored as
    /// network errors, but may be anything.
    pub fn kind_label(&self) -> &'static str {
        if self.is_unexplained() { "failed" } else { self.outcome.label() }
    }

    /// Whether its text only says that another tool gave no reason.
    pub fn is_unexplained(&self) -> bool {
        [
            UNEXPLAINED_GATLING_FAILURE,
            UNEXPLAINED_JMETER_FAILURE,
            UNEXPLAINED_K6_FAILURE,
            UNEXPLAINED_LOCUST_FAILURE,
        ]
        .contains(&self.text.as_str())
    }

    /// The node at which the requests failed.
    pub fn failing_node(&self) -> &String {
        self.last_node.as_ref().unwrap_or(&self.node)
    }

    /// `“HTTP 500” at n1`, or only the text if the node is not known.
    pub fn text_and_node(&self) -> String {
        match self.failing_node().as_str() {
            UNKNOWN_NODE_NAME => format!("“{}”", self.text),
            node => format!("“{}” at {node}", self.text),
        }
    }
}

/// How much load a run kept up, as its file has it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ConcurrencyStats {
    #[serde(rename = "entities")]
    pub clients: u32,
    /// Requests in flight, on average.
    pub effective: f64,
    /// Requests that waited for a connection, on average.
    pub waiting: f64,
    #[serde(rename = "closure")]
    pub littles_law_ratio: Option<f64>,
    /// Open model: arrivals that were due in the whole run.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub due: Option<u64>,
    /// Open model: arrivals that were dropped in the whole run, because the queue was full.
    #[serde(default, skip_serializing_if = "is_zero_count")]
    pub dropped: u64,
    /// Open model: arrivals per second that were due in the measured window.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub offered_per_s: Option<f64>,
}

#[cfg(test)]
mod tests {
    use super::*;

    fn errors(text: &str, node: &str, count: u64) -> ErrorGroup {
        ErrorGroup {
            outcome: RequestOutcome::Timeout,
            op: "get".into(),
            node: node.into(),
            last_node: None,
            text: text.into(),
            count,
            first_us: 0,
            last_us: 0,
            samples: Vec::new(),
        }
    }

    #[test]
    fn the_most_frequent_message_is_counted_across_nodes() {
        let groups = [errors("busy", "n1", 15), errors("late", "n2", 11), errors("late", "n3", 10)];
        let most_frequent = |groups| ErrorGroup::most_frequent(groups).unwrap().text_and_node();
        assert_eq!(most_frequent(&groups[..]), "“late” at n2");
        assert_eq!(most_frequent(&groups[..2]), "“busy” at n1");
    }

    #[test]
    fn an_unknown_node_is_not_named() {
        let at = |node| errors("late", node, 1);
        assert_eq!(at("n1").text_and_node(), "“late” at n1");
        assert_eq!(at("unknown").text_and_node(), "“late”");
    }
}
