//! The file format of runs, described in docs/reference/format.md. It is frozen: a change of
//! meaning needs a new version, and an upgrade step in `upgrade`.

use std::collections::BTreeMap;

use fwit_plan::plan::serialization::PlanFile;
use fwit_plan::plan::split::PartKind;
use fwit_plan::protocol::OperationKind;
use fwit_quantities::sample::{BodyByteCounts, RequestOutcome};
use fwit_quantities::sample::{Measure, TimeSourceCounts};
use fwit_stats::error_groups::ErrorSample;
use fwit_stats::sparse::SparseHistogram;
use serde::{Deserialize, Serialize, Serializer};

use crate::browsers::BrowserResult;
use crate::capacity::CapacityResult;
use crate::checks::Check;
use crate::faults::FaultResult;
use crate::flows::FlowResult;
use crate::health::{GeneratorHealth, ThresholdResult};
use crate::import_source::{ImportSource, ReportedSummary};
use crate::labels::UserLabels;
use crate::latencies::EncodedHistogram;
use crate::latency_breakdown::LatencyBreakdownSums;
use crate::leadership::LeadershipHistory;
use crate::parts::{JoinedParts, PartOfRun};
use crate::server_metrics::ServerMetrics;
use crate::shared_view::SharedView;
use crate::slowest::{SlowRequest, SlowestRequestOfSecond};
use crate::subscribers::SubscriberResults;
use crate::timeline::RunEndReason;
use crate::timeline::TimelineEvent;
use crate::traffic::TrafficCounts;
use crate::verification::VerificationResult;
use crate::workload::{CleanupResult, LoginResult};

/// The newest version of the file format.
pub const RUN_FORMAT_VERSION: u32 = 3;
/// The version of runs that need no later one, so that earlier releases can read them.
pub const BASE_RUN_VERSION: u32 = 2;

/// The maximum number of buckets for all seconds together: about 130 MB of memory, and at most 110
/// MB of a run file. A day with 400 requests per second needs fewer.
pub const MAX_SERIES_BUCKETS: usize = 16_000_000;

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
    pub plan: PlanFile,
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
    pub subscribers: SubscriberResults,
    /// Time from publishing to receipt, over all subscribers. Absent without events, and in older
    /// files.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub deliveries: Option<EncodedHistogram>,
    pub errors: Vec<ErrorGroup>,
    /// The slowest requests of each operation, the slowest first. Absent in older files.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub slowest: Vec<SlowRequest>,
    pub concurrency: ConcurrencyStats,
    pub health: GeneratorHealth,
    /// The checks that were planned before the load. Their results are computed again whenever the
    /// file is opened. Absent in older files.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub checks: Vec<Check>,
    /// Whether each fault was injected and undone.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub faults: Vec<FaultResult>,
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
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub shared_view: Option<SharedView>,
    /// Only in the link or report of a comparison: the file that the sender opened, which may
    /// decide the run's group.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub opened_from: Option<String>,
}

impl Default for RunFile {
    fn default() -> RunFile {
        RunFile::new(PlanFile::default())
    }
}

impl RunFile {
    /// An empty run of this plan.
    pub fn new(plan: PlanFile) -> RunFile {
        RunFile {
            opened_from: None,
            format: "fwit-run".into(),
            version: BASE_RUN_VERSION,
            id: String::new(),
            name: plan.name.clone(),
            labels: UserLabels::default(),
            plan,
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
            subscribers: SubscriberResults::default(),
            deliveries: None,
            errors: Vec::new(),
            slowest: Vec::new(),
            concurrency: ConcurrencyStats::default(),
            health: GeneratorHealth::default(),
            checks: Vec::new(),
            faults: Vec::new(),
            thresholds: Vec::new(),
            verification: None,
            longest_outage_us: None,
            longest_outage_with_pauses_us: None,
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
            shared_view: None,
        }
    }

    /// What its `browsers` are.
    pub fn part_kind(&self) -> PartKind {
        if self.joined.is_some() { PartKind::Native } else { PartKind::Browser }
    }

    /// In version 3, `bytes.received` may be absent, and the plan may have version 5.
    pub fn set_required_version(&mut self) {
        let lacks_received = self
            .counts
            .iter()
            .filter_map(|entry| entry.bytes)
            .any(|bytes| bytes.received.is_none());
        let has_new_plan =
            self.plan.version >= fwit_plan::plan::serialization::IDENTITIES_PLAN_VERSION;
        self.version =
            if lacks_received || has_new_plan { RUN_FORMAT_VERSION } else { BASE_RUN_VERSION };
    }

    /// The run without its counts, latencies, seconds and clients, which are most of its size.
    pub fn without_measurements(&self) -> RunFile {
        RunFile {
            id: self.id.clone(),
            name: self.name.clone(),
            labels: self.labels.clone(),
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
            concurrency: self.concurrency,
            health: self.health.clone(),
            checks: self.checks.clone(),
            faults: self.faults.clone(),
            thresholds: self.thresholds.clone(),
            verification: self.verification.clone(),
            longest_outage_us: self.longest_outage_us,
            longest_outage_with_pauses_us: self.longest_outage_with_pauses_us,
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
                coarse: self.series.coarse,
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
    pub kind: OperationKind,
}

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
}

impl NodeRecord {
    /// `None` without status requests, because a request of the load includes the server's work.
    pub fn round_trip_us(&self) -> Option<u64> {
        self.rtt_us.filter(|_| self.status_requests > 0)
    }
}

/// `issued` is the sum of the rest.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct OutcomeCounts {
    pub issued: u64,
    pub ok: u64,
    pub not_found: u64,
    pub conflict: u64,
    pub not_leader: u64,
    pub rate_limited: u64,
    pub rejected: u64,
    pub unavailable: u64,
    pub network: u64,
    pub timeout: u64,
    pub aborted: u64,
    /// Omitted if 0, as in older files.
    #[serde(default, skip_serializing_if = "is_zero_count")]
    pub wrong_answer: u64,
}

#[allow(clippy::trivially_copy_pass_by_ref, reason = "serde asks so")]
fn is_zero_count(count: &u64) -> bool {
    *count == 0
}

impl OutcomeCounts {
    /// From counts in the order of `RequestOutcome::ALL`.
    pub fn new(issued: u64, c: [u64; RequestOutcome::COUNT]) -> OutcomeCounts {
        OutcomeCounts {
            issued,
            ok: c[0],
            not_found: c[1],
            conflict: c[2],
            not_leader: c[3],
            rate_limited: c[4],
            rejected: c[5],
            unavailable: c[6],
            network: c[7],
            timeout: c[8],
            aborted: c[9],
            wrong_answer: c[10],
        }
    }

    /// In the order of `RequestOutcome::ALL`.
    pub fn counts_by_outcome(&self) -> [u64; RequestOutcome::COUNT] {
        [
            self.ok,
            self.not_found,
            self.conflict,
            self.not_leader,
            self.rate_limited,
            self.rejected,
            self.unavailable,
            self.network,
            self.timeout,
            self.aborted,
            self.wrong_answer,
        ]
    }

    /// Adds other counts to these.
    pub fn merge(&mut self, more: &OutcomeCounts) {
        let mut outcomes = self.counts_by_outcome();
        outcomes
            .iter_mut()
            .zip(more.counts_by_outcome())
            .for_each(|(a, b)| *a = a.saturating_add(b));
        *self = OutcomeCounts::new(self.issued.saturating_add(more.issued), outcomes);
    }

    pub fn successes(&self) -> u64 {
        let all = RequestOutcome::ALL.into_iter().zip(self.counts_by_outcome());
        all.filter(|(o, _)| o.is_success()).fold(0_u64, |sum, (_, n)| sum.saturating_add(n))
    }

    pub fn errors(&self) -> u64 {
        let all = RequestOutcome::ALL.into_iter().zip(self.counts_by_outcome());
        all.filter(|(o, _)| o.is_error()).fold(0_u64, |sum, (_, n)| sum.saturating_add(n))
    }

    /// Whether the outcomes add up to `issued`.
    pub fn outcomes_sum_to_issued(&self) -> bool {
        self.counts_by_outcome().iter().fold(0_u64, |a, b| a.saturating_add(*b)) == self.issued
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeCountsRecord {
    pub op: String,
    pub node: String,
    pub redirected: u64,
    /// CORS preflights of these requests' hops, by the rules of browsers.
    #[serde(default)]
    pub preflights: u64,
    /// Successful responses that arrived in the measured window, whenever their requests were
    /// issued. Without this field, the successes among the requests issued in the window are used.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub completed: Option<u64>,
    /// Size of the bodies of those responses and their requests. Absent in older files.
    #[serde(default, skip_serializing_if = "Option::is_none", serialize_with = "known_bytes")]
    pub bytes: Option<BodyByteCounts>,
    /// The requests whose last hop was to this node. Absent in older files, and if no request
    /// changed its node.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_hop: Option<OutcomeCounts>,
    #[serde(flatten)]
    pub counts: OutcomeCounts,
}

/// Omits the unknown counts. [`BodyByteCounts`] itself can't, because postcard needs all fields.
#[allow(clippy::ref_option, reason = "serde asks so")]
fn known_bytes<S: Serializer>(
    bytes: &Option<BodyByteCounts>,
    serializer: S,
) -> Result<S::Ok, S::Error> {
    let BodyByteCounts { sent, received, transferred } = bytes.unwrap_or_default();
    let counts = [("sent", Some(sent)), ("received", received), ("transferred", transferred)];
    serializer.collect_map(counts.into_iter().filter_map(|(name, count)| Some((name, count?))))
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct LatencyRecord {
    pub op: String,
    /// The node of the first hop.
    pub node: String,
    pub redirected: bool,
    pub measure: Measure,
    pub count: u64,
    pub mean_us: f64,
    pub max_us: u64,
    pub hist: EncodedHistogram,
    /// For service times: request start to first byte. Absent in older files.
    #[serde(default, skip_serializing_if = "EncodedHistogram::is_empty")]
    pub first_byte: EncodedHistogram,
}

impl LatencyRecord {
    /// Its histograms: its own measure, and the time to first byte.
    pub fn histograms(&self) -> impl Iterator<Item = (Measure, &EncodedHistogram)> {
        let all = [(self.measure, &self.hist), (Measure::FirstByte, &self.first_byte)];
        all.into_iter().filter(|(_, latencies)| !latencies.is_empty())
    }
}

impl NodeCountsRecord {
    /// The successful requests that the rate of the measured window is computed from.
    pub fn successes_for_rate(&self) -> u64 {
        self.completed.unwrap_or_else(|| self.counts.successes())
    }
}

/// Censored latencies: timeouts, requests aborted by Stop, and requests that never got a
/// connection.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct CensoredLatencyRecord {
    pub op: String,
    /// The node of the first hop.
    pub node: String,
    pub redirected: bool,
    pub measure: Measure,
    pub count: u64,
    /// Lower bounds.
    pub hist: EncodedHistogram,
}

/// Sums over successful requests, in microseconds. The five parts add up to the response times.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LatencyBreakdownRecord {
    pub op: String,
    /// The node of the first hop.
    pub node: String,
    pub redirected: bool,
    #[serde(flatten)]
    pub sums: LatencyBreakdownSums,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct TimeSeriesRecord {
    /// Always 1.
    pub interval_s: u32,
    /// Present if the run came from a link that has coarser histograms.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub coarse: Option<SeriesResolution>,
    pub seconds: Vec<PerSecondRecord>,
}

impl TimeSeriesRecord {
    pub fn new(seconds: Vec<PerSecondRecord>) -> TimeSeriesRecord {
        TimeSeriesRecord { interval_s: 1, coarse: None, seconds }
    }

    pub fn resolution(&self) -> SeriesResolution {
        self.coarse.unwrap_or(SeriesResolution::FULL)
    }
}

/// The resolution of the seconds' histograms. Each second's total of requests is always exact.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SeriesResolution {
    /// The histograms of up to this many seconds are merged into the first of them.
    pub histogram_s: u32,
    /// This many adjacent buckets are merged into the middle one.
    pub bucket_step: u16,
}

impl SeriesResolution {
    pub const FULL: SeriesResolution = SeriesResolution { histogram_s: 1, bucket_step: 1 };
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct PerSecondRecord {
    /// Since the start, warm-up included.
    pub t_s: u32,
    pub in_flight: f32,
    pub waiting: f32,
    /// Little's law over the five seconds that end with this one.
    #[serde(rename = "closure", default, skip_serializing_if = "Option::is_none")]
    pub littles_law_ratio: Option<f32>,
    /// With stages: the number of clients, or arrivals per second, that the plan wants in the
    /// middle of this second.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub target: Option<f32>,
    /// p50 and p99 of the second, µs, if another tool reported them without a distribution.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[serde(rename = "given_us")]
    pub reported_us: Option<[u32; 2]>,
    /// Operations with requests that ended in this second.
    pub ops: BTreeMap<String, OperationSecondStats>,
    /// The passes that were completed in this second, by flow.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub flows: BTreeMap<String, FlowSecondStats>,
    /// Requests that ended in this second, by the node of their first hop: successes, failures, and
    /// mean latency at the cluster, µs. Absent in older files.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub nodes: BTreeMap<String, [u32; 3]>,
    /// Its slowest request. Absent in older files.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub slowest: Option<SlowestRequestOfSecond>,
    /// The latency breakdown of its successful requests: [`LatencyBreakdownSums`] as an array.
    /// Zeros in older files.
    #[serde(default, skip_serializing_if = "is_all_zeros")]
    pub parts: [u64; 9],
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct FlowSecondStats {
    #[serde(with = "gap_encoding")]
    pub durations: SparseHistogram,
}

impl PerSecondRecord {
    /// All operations together.
    pub fn sum_over_operations(&self) -> OperationSecondStats {
        self.ops.values().fold(OperationSecondStats::default(), |mut sum, op| {
            sum.merge(op);
            sum
        })
    }
}

/// One second of the requests to one node, while it is added up.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct NodeSecondStats {
    pub successes: u32,
    /// Failed requests.
    pub errors: u32,
    /// Sum of the successful requests' latencies at the cluster, µs.
    pub cluster_us: u64,
}

impl NodeSecondStats {
    /// From the numbers in a file.
    pub fn from_array([successes, errors, mean_us]: [u32; 3]) -> NodeSecondStats {
        NodeSecondStats { successes, errors, cluster_us: u64::from(successes) * u64::from(mean_us) }
    }

    /// The numbers in a file: successes, failures, and mean latency, µs.
    pub fn to_array(self) -> [u32; 3] {
        let mean_us = self.cluster_us / u64::from(self.successes.max(1));
        [self.successes, self.errors, u32::try_from(mean_us).unwrap_or(u32::MAX)]
    }

    /// Adds other requests of the same second.
    pub fn merge(&mut self, more: NodeSecondStats) {
        self.successes = self.successes.saturating_add(more.successes);
        self.errors = self.errors.saturating_add(more.errors);
        self.cluster_us = self.cluster_us.saturating_add(more.cluster_us);
    }
}

/// One second of an operation.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct OperationSecondStats {
    #[serde(rename = "answers")]
    pub successes: u32,
    /// These two are included in `successes`. Absent in older files.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub not_found: u32,
    #[serde(default, skip_serializing_if = "is_zero")]
    pub conflict: u32,
    #[serde(default, skip_serializing_if = "is_zero")]
    pub errors: u32,
    /// The failures by kind. Absent in older files.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub kinds: BTreeMap<RequestOutcome, u32>,
    #[serde(default, skip_serializing_if = "is_zero")]
    pub aborted: u32,
    /// Latency at the cluster. Version 1 called it `service`.
    #[serde(
        default,
        alias = "service",
        with = "gap_encoding",
        skip_serializing_if = "SparseHistogram::is_empty"
    )]
    pub cluster: SparseHistogram,
    /// Response times.
    #[serde(default, with = "gap_encoding", skip_serializing_if = "SparseHistogram::is_empty")]
    pub response: SparseHistogram,
}

impl OperationSecondStats {
    /// Counts a request that ended in this second.
    pub fn count_outcome(&mut self, outcome: RequestOutcome) {
        if outcome.is_error() {
            self.errors += 1;
            *self.kinds.entry(outcome).or_default() += 1;
        } else if outcome.is_success() {
            self.successes += 1;
            self.not_found += u32::from(outcome == RequestOutcome::NotFound);
            self.conflict += u32::from(outcome == RequestOutcome::Conflict);
        } else {
            self.aborted += 1;
        }
    }

    /// Adds other requests of the same second.
    pub fn merge(&mut self, more: &OperationSecondStats) {
        for (sum, more) in [
            (&mut self.successes, more.successes),
            (&mut self.not_found, more.not_found),
            (&mut self.conflict, more.conflict),
            (&mut self.errors, more.errors),
            (&mut self.aborted, more.aborted),
        ] {
            *sum = sum.saturating_add(more);
        }
        for (kind, count) in &more.kinds {
            let sum = self.kinds.entry(*kind).or_default();
            *sum = sum.saturating_add(*count);
        }
        self.cluster.merge(&more.cluster);
        self.response.merge(&more.response);
    }

    /// Whether no request ended.
    pub fn is_empty(&self) -> bool {
        self.successes + self.errors + self.aborted == 0
    }
}

/// The format of histograms in files: see docs/reference/format.md, "Sparse histograms".
mod gap_encoding {
    use serde::{Deserialize, Deserializer, Serialize, Serializer, de};

    use super::SparseHistogram;

    pub(super) fn serialize<S: Serializer>(
        sparse: &SparseHistogram,
        serializer: S,
    ) -> Result<S::Ok, S::Error> {
        sparse.to_delta_encoded().serialize(serializer)
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(
        deserializer: D,
    ) -> Result<SparseHistogram, D::Error> {
        let gaps = Vec::deserialize(deserializer)?;
        let message = "its numbers are not a sparse histogram";
        SparseHistogram::from_delta_encoded(&gaps).ok_or_else(|| de::Error::custom(message))
    }
}

fn is_zero_u64(n: &u64) -> bool {
    *n == 0
}

fn is_all_zeros(list: &[u64; 9]) -> bool {
    *list == [0; 9]
}

fn is_zero(n: &u32) -> bool {
    *n == 0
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

#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ConcurrencyStats {
    #[serde(rename = "entities")]
    pub clients: u32,
    pub effective: f64,
    pub waiting: f64,
    #[serde(rename = "closure")]
    pub littles_law_ratio: Option<f64>,
    /// Open model: arrivals that were due in the whole run.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub due: Option<u64>,
    /// Open model: arrivals that were dropped in the whole run, because the queue was full.
    #[serde(default, skip_serializing_if = "is_zero_u64")]
    pub dropped: u64,
    /// Open model: arrivals per second that were due in the measured window.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub offered_per_s: Option<f64>,
}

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
    /// The label of its outcome. Failures for which another tool gives no reason are stored as
    /// network errors, but may be anything.
    pub fn kind_label(&self) -> &'static str {
        if self.is_unexplained() { "failed" } else { self.outcome.label() }
    }

    /// Whether its text only says that another tool gave no reason.
    pub fn is_unexplained(&self) -> bool {
        self.text.ends_with("does not say why") || self.text == "failed, says Locust"
    }

    /// The node at which the requests failed.
    pub fn failing_node(&self) -> &String {
        self.last_node.as_ref().unwrap_or(&self.node)
    }
}
