//! The view of a run: tables, curves and series, computed once, outside the main thread.
//!
//! These types are plain data that is sent between worker and page; `run::summary` computes and
//! tests them. Every latency is in microseconds. The HDR histograms stay in the run file.

use fwit_plan::plan::routing::{LEADER_NOT_AMONG_NODES, is_routing_label};
use fwit_quantities::sample::RequestOutcome;
use fwit_run_file::histogram_codec::round_to_three_decimals;
use fwit_run_file::latency_breakdown::LatencyBreakdownSums;
use serde::{Deserialize, Serialize};

use super::fault_phases::FaultPhases;
use super::intervals::view::RunIntervalEstimates;
use super::live_second::LiveSecond;
pub use super::problem::RunProblem;
use super::rough_percentiles::RoughPercentiles;
use super::settings::{RunSettings, SettingsCache};
use super::silent_nodes::SilentNodes;
use super::stages::StageResults;

pub use super::client_groups::ClientGroups;
use super::client_groups::has_steady_conditions;
pub use super::error_count::ErrorCount;
pub use super::event_impact::{EventImpact, ThroughputRecovery, TimeRangeStats};
pub use super::latency_groups::view::LatencyGroupsView;
pub use super::outages::{Outage, OutageScope};
pub use super::time_buckets::TimeBuckets;
pub use fwit_plan::protocol::OperationKind;
pub use fwit_quantities::sample::{BodyByteCounts, Measure, TimeSourceCounts};
pub use fwit_run_file::browsers::BrowserResult;
pub use fwit_run_file::capacity::{Bottleneck, CapacityFinding, CapacityResult, CapacityStep};
pub use fwit_run_file::faults::ActiveFaultRecord;
pub use fwit_run_file::format::{ErrorGroup, NodeRecord, RunFile};
pub use fwit_run_file::health::{
    BrowserCalibration, DisturbanceKind, DisturbanceSpan, GeneratorHealth, HealthVerdict,
    ThresholdResult,
};
pub use fwit_run_file::import_source::{
    ImportSource, LatencyDetail, MissingFailures, OmissionCorrection,
};
pub use fwit_run_file::labels::UserLabels;
pub use fwit_run_file::leadership::{LeaderElection, LeaderSpan, LeadershipHistory, WriteGap};
pub use fwit_run_file::membership::SweepMembership;
pub use fwit_run_file::percentiles::{
    AvailableStatistics, CensoredLatencies, LatencySummary, PERCENTILES, Percentile,
    PercentileVisibility, percentile_visibility,
};
pub use fwit_run_file::server_metrics::{NamedMetricSeries, NodeMetricSeries, ServerMetrics};
pub use fwit_run_file::slowest::{SlowRequest, SlowestRequestOfSecond};
pub use fwit_run_file::subscribers::{SubscriberResults, SubscriberStats};
pub use fwit_run_file::timeline::{LiveRunPhase, RunEndReason, TimelineEvent, TimelineEventKind};
pub use fwit_run_file::verification::{
    CounterVerification, ReadVerification, UncheckedCount, VerificationFinding, VerificationResult,
    ViolationKind,
};
pub use fwit_stats::error_groups::ErrorSample;

/// One run, ready to be displayed: the run itself, and what was computed from its measurements.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct RunView {
    /// The run without its counts, latencies, seconds and clients, which are summed up below.
    #[serde(with = "fwit_plan::json::as_json_string")]
    pub file: RunFile,
    /// Operations of the protocol with a weight, and their kind.
    pub ops: Vec<(String, OperationKind)>,
    /// Cluster latencies of reads and of writes; kinds without samples are omitted.
    pub by_kind: Vec<(OperationKind, LatencySummary)>,
    /// All operations and nodes.
    pub total: StatsRow,
    /// Confidence intervals for the whole run's rate, p50, p95 and p99
    /// (`run::intervals::single_run_intervals`).
    #[serde(rename = "spread")]
    pub intervals: Option<RunIntervalEstimates>,
    #[serde(default)]
    pub rough_percentiles: RoughPercentiles,
    /// One row per operation.
    pub by_op: Vec<StatsRow>,
    /// One row for each of the file's flows, with its name as `op`.
    #[serde(default)]
    pub flows: Vec<StatsRow>,
    /// For each of the flows, the cluster latencies of its steps.
    #[serde(default)]
    pub flow_steps: Vec<Vec<StatsRow>>,
    /// One row per target node.
    pub by_node: Vec<StatsRow>,
    /// One row per operation and node.
    pub by_op_node: Vec<StatsRow>,
    /// The seconds, warm-up included.
    pub seconds: Vec<PerSecondView>,
    /// The seconds, summed for charts.
    #[serde(default)]
    pub buckets: TimeBuckets,
    #[serde(default)]
    pub outages: Vec<Outage>,
    #[serde(default)]
    pub silent_nodes: SilentNodes,
    #[serde(default)]
    pub faults: Vec<FaultPhases>,
    /// `None` for a constant load.
    #[serde(default)]
    pub stages: Option<StageResults>,
    pub op_seconds: Vec<OpSeries>,
    /// Percentile curves of latencies at the cluster: all, each operation, each node.
    pub cluster_curves: Vec<LatencyPercentileCurve>,
    /// Response time curves: all, each operation, each node.
    pub response_curves: Vec<LatencyPercentileCurve>,
    /// Histograms of latencies at the cluster: all, each operation.
    pub histograms: Vec<LogHistogram>,
    /// Empty unless the run has both reads and writes.
    #[serde(default)]
    pub distributions_by_kind: Vec<KindDistribution>,
    /// Latencies at the cluster over time.
    pub heat: LatencyHeatMap,
    /// The most important comes first.
    pub problems: Vec<RunProblem>,
    /// Why the latencies say little, if nearly all responses to an operation were useless.
    #[serde(default)]
    pub inconclusive_reason: Option<String>,
    /// The other page that the requests of all operations were redirected to, as a clause.
    #[serde(default)]
    pub common_page: Option<String>,
    pub clients: Vec<VirtualClientView>,
    #[serde(default)]
    pub client_groups: ClientGroups,
    /// The cluster latencies of the reads that went to each of the file's nodes first.
    #[serde(default)]
    pub reads_by_node: Vec<LatencySummary>,
    /// Latency groups of clients and of requests.
    pub latency_groups: LatencyGroupsView,
    /// The events, elections included, with the numbers before, during and after.
    #[serde(rename = "episodes")]
    pub event_impacts: Vec<EventImpact>,
    /// What could not be read or shown, as text.
    pub warnings: Vec<String>,
    #[serde(skip)]
    pub settings_cache: SettingsCache,
}

impl RunView {
    /// Invariant: the plan does not change after the first call, except in a clone of the view.
    pub fn settings(&self) -> &RunSettings {
        self.settings_cache.get_or_compute(&self.file.plan)
    }

    /// The cluster latencies of its reads or writes.
    pub fn summary_of_kind(&self, kind: OperationKind) -> Option<&LatencySummary> {
        self.by_kind.iter().find(|(known, _)| *known == kind).map(|(_, summary)| summary)
    }

    /// The view of a run without measurements.
    pub fn new(file: RunFile) -> RunView {
        let mut view = RunView { file, ..RunView::default() };
        if view.lacks_leader_to_stick_to() {
            let parts = view
                .file
                .name
                .split(", ")
                .map(|part| if is_routing_label(part) { LEADER_NOT_AMONG_NODES } else { part });
            view.file.name = Vec::from_iter(parts).join(", ");
        }
        view
    }

    /// The row of an operation, or the total.
    pub fn row(&self, op: Option<&str>) -> Option<&StatsRow> {
        op.map_or(Some(&self.total), |_| {
            self.by_op.iter().chain(&self.flows).find(|row| row.op.as_deref() == op)
        })
    }

    /// A run in progress has its operations only in its file.
    pub fn kind_of(&self, row: &StatsRow) -> Option<OperationKind> {
        let planned = self.file.operations.iter().map(|op| (&op.name, op.kind));
        let mut operations = self.ops.iter().map(|(name, kind)| (name, *kind)).chain(planned);
        operations.find(|(name, _)| Some(*name) == row.op.as_ref()).map(|(_, kind)| kind)
    }

    pub fn op_names(&self) -> Vec<&str> {
        self.ops.iter().map(|(name, _)| name.as_str()).collect()
    }

    /// Whether figures of the whole run are typical of each client's requests.
    pub fn is_steady(&self) -> bool {
        self.outages.is_empty() && has_steady_conditions(&self.file, self.total.error_share())
    }

    /// Whether clients kept to the leader, at least for their writes.
    pub fn is_sticky(&self) -> bool {
        self.file.plan.routing().writes().is_leader()
    }

    pub fn routing_label(&self) -> String {
        match self.lacks_leader_to_stick_to() {
            true => LEADER_NOT_AMONG_NODES.into(),
            false => self.file.plan.routing_label(),
        }
    }

    /// Whether stickiness was on, but only followers reported their role, so that clients had no
    /// leader to stick to.
    pub fn lacks_leader_to_stick_to(&self) -> bool {
        let history = self.file.leadership.as_ref();
        self.is_sticky()
            && self.file.nodes.iter().any(|node| node.leads == Some(false))
            && self.file.nodes.iter().all(|node| node.leads != Some(true) && !node.discovered)
            && history.is_some_and(|history| history.spans.iter().all(|span| span.node.is_none()))
    }

    /// Whether it comes from another tool.
    pub(crate) fn is_imported(&self) -> bool {
        self.file.source.is_some()
    }

    /// Whether it ran on a simulated cluster, without sending requests.
    pub fn is_simulated(&self) -> bool {
        self.file.plan.is_simulated()
    }

    /// Whether its latencies include those of failed requests, as in files of most other tools.
    pub fn latencies_include_failures(&self) -> bool {
        let has_only_successes = self.total.cluster.count == self.total.successes();
        self.is_imported() && self.total.errors() > 0 && !has_only_successes
    }

    /// Whether the load was sent without a browser.
    pub fn is_native(&self) -> bool {
        crate::environment::is_native(&self.file.environment)
    }

    /// Whether a browser sent the load, so that the latencies include the browser's delays.
    pub fn is_browser_run(&self) -> bool {
        !self.is_simulated() && !self.is_native()
    }
}

/// One row of a table: an operation, a node, both, or all.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct StatsRow {
    /// The operation, if the row is for one.
    pub op: Option<String>,
    /// The target node, if the row is for one.
    pub node: Option<String>,
    /// Requests issued in the measured window.
    pub issued: u64,
    /// How they ended, in the order of [`RequestOutcome::ALL`].
    pub outcomes: [u64; RequestOutcome::COUNT],
    /// How the requests whose last hop was to its nodes ended, if that differs from `outcomes`.
    #[serde(default)]
    pub last_hop_outcomes: Option<[u64; RequestOutcome::COUNT]>,
    /// The failures that `outcomes` lacks.
    #[serde(default)]
    pub missing_failures: Option<MissingFailures>,
    /// How many of them were redirected.
    pub redirected: u64,
    /// CORS preflights that the browser sent for them. The nodes had to handle these too.
    pub preflights: u64,
    /// Requests that succeeded in the measured window, whenever they were issued.
    pub completed: u64,
    /// `completed` per second.
    pub rate_per_s: f64,
    /// Size of their request and response bodies; `None` if the file does not have it.
    #[serde(default)]
    pub bytes: Option<BodyByteCounts>,
    /// Cluster latency of successful requests: redirects and service.
    pub cluster: LatencySummary,
    /// Service time of successful requests: their last hop.
    pub service: LatencySummary,
    /// Time that successful requests waited for a connection.
    pub wait: LatencySummary,
    /// Response time of successful requests.
    pub response: LatencySummary,
    /// Time to first byte of successful requests.
    pub first_byte: LatencySummary,
    /// The parts of the response times. `None` if the file does not have them.
    pub parts: Option<LatencyBreakdown>,
}

impl StatsRow {
    /// The requests for which a timeout has left this latency unknown. Their wait was over.
    pub(super) fn timeouts_in(&self, measure: Measure) -> u64 {
        if measure == Measure::Wait { 0 } else { self.outcome_count(RequestOutcome::Timeout) }
    }

    /// Requests that ended in this way.
    pub fn outcome_count(&self, outcome: RequestOutcome) -> u64 {
        self.outcomes[outcome.index()]
    }

    /// Successful requests (ok, not found, conflict).
    pub fn successes(&self) -> u64 {
        self.count_outcomes_where(RequestOutcome::is_success)
    }

    pub fn error_count(&self) -> ErrorCount {
        ErrorCount::new(self.errors(), self.missing_failures)
    }

    /// The failed requests that were counted. Only [`StatsRow::error_count`] shows that none failed.
    pub fn errors(&self) -> u64 {
        self.count_outcomes_where(RequestOutcome::is_error)
    }

    /// The counts of the requests that ended at its nodes, wherever they were sent first.
    #[must_use]
    pub fn at_last_hop(&self) -> StatsRow {
        let Some(outcomes) = self.last_hop_outcomes else { return self.clone() };
        StatsRow {
            issued: outcomes.into_iter().fold(0, u64::saturating_add),
            outcomes,
            ..self.clone()
        }
    }

    /// Whether there are more redirects than sticky clients cause, which are redirected only once.
    pub fn is_often_redirected(&self) -> bool {
        const MAX_REQUESTS_PER_REDIRECT: u64 = 20;
        self.redirected > self.issued / MAX_REQUESTS_PER_REDIRECT
    }

    /// The fraction of failed requests among those that were not aborted.
    pub fn error_share(&self) -> f64 {
        fwit_quantities::sample::error_share(self.errors(), self.successes())
    }

    /// The latency of that kind.
    pub fn latency(&self, measure: Measure) -> &LatencySummary {
        match measure {
            Measure::Cluster => &self.cluster,
            Measure::Service => &self.service,
            Measure::Wait => &self.wait,
            Measure::Response => &self.response,
            Measure::FirstByte => &self.first_byte,
        }
    }

    pub(super) fn latency_mut(&mut self, measure: Measure) -> &mut LatencySummary {
        match measure {
            Measure::Cluster => &mut self.cluster,
            Measure::Service => &mut self.service,
            Measure::Wait => &mut self.wait,
            Measure::Response => &mut self.response,
            Measure::FirstByte => &mut self.first_byte,
        }
    }

    fn count_outcomes_where(&self, is_selected: fn(RequestOutcome) -> bool) -> u64 {
        RequestOutcome::ALL
            .into_iter()
            .filter(|o| is_selected(*o))
            .map(|o| self.outcome_count(o))
            .sum()
    }
}

/// The latency measures that at least one of these rows has samples for.
pub fn available_measures(rows: &[&StatsRow]) -> Vec<Measure> {
    let has = |measure: &Measure| {
        rows.iter().any(|row| row.latency(*measure).count_including_censored() > 0)
    };
    Measure::ALL.into_iter().filter(has).collect()
}

/// The mean parts of the response times of successful requests, µs, in order. Their sum is the mean
/// response time.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct LatencyBreakdown {
    #[serde(rename = "answers")]
    pub successes: u64,
    /// Responses timed by the page's clock. Their service time includes the browser queue and page
    /// processing.
    pub not_split: u64,
    /// Waiting for connections.
    pub wait_us: f64,
    /// Hops before the final one, and searching for the leader.
    pub redirect_us: f64,
    /// From handing the request to the browser until it starts: the browser's queue, a connection,
    /// a preflight.
    pub browser_us: f64,
    /// Request start to last byte.
    pub service_us: f64,
    /// From the last byte until fwit's code has the response.
    pub page_us: f64,
    /// The part of the service time that the nodes report as their own. `None` if not all responses
    /// report it.
    pub server_us: Option<f64>,
}

impl LatencyBreakdown {
    /// Computes the means from sums; `None` if there are no successful requests.
    pub(crate) fn from_sums(sums: &LatencyBreakdownSums) -> Option<LatencyBreakdown> {
        let mean = |sum: u64| round_to_three_decimals(sum as f64 / sums.successes as f64);
        (sums.successes > 0).then(|| LatencyBreakdown {
            successes: sums.successes,
            not_split: sums.not_split,
            wait_us: mean(sums.wait_us),
            redirect_us: mean(sums.redirect_us),
            browser_us: mean(sums.browser_us),
            service_us: mean(sums.service_us),
            page_us: mean(sums.page_us),
            server_us: (sums.server_timed_successes == sums.successes)
                .then(|| mean(sums.server_us)),
        })
    }

    /// Mean response time, µs: the sum of the parts.
    pub fn response_us(&self) -> f64 {
        self.wait_us + self.redirect_us + self.browser_us + self.service_us + self.page_us
    }
}

/// One second of the run.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct PerSecondView {
    /// Whole seconds since the start of the run, warm-up included.
    pub t_s: u32,
    /// Requests that succeeded in it.
    #[serde(rename = "answers")]
    pub successes: u32,
    /// Requests that failed in it.
    pub errors: u32,
    /// These failures by kind; empty if the file does not have them.
    #[serde(default)]
    pub kinds: Vec<(RequestOutcome, u32)>,
    /// Requests in flight, averaged over the second.
    pub in_flight: f32,
    /// Clients (or arrivals) waiting for a connection, averaged over the second.
    pub waiting: f32,
    /// Cluster latency, µs: p50, p99. `None` without successful requests.
    pub cluster_us: Option<[u32; 2]>,
    /// Empty unless the run is in progress.
    #[serde(default)]
    pub live: LiveSecond,
    /// Response time, µs: p50, p99.
    pub response_us: Option<[u32; 2]>,
    /// Little's law over the five seconds that end with this one; `None` before the run is over.
    pub littles_law_ratio: Option<f32>,
    /// The plan's target number of clients, or of arrivals per second, in the middle of this
    /// second, if the target varies.
    pub target: Option<f32>,
    /// Its slowest request; `None` if the file does not have it.
    pub slowest: Option<SlowestRequestOfSecond>,
}

/// The seconds of one operation.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct OpSeries {
    pub op: String,
    /// Its seconds, as many as the run has.
    pub seconds: Vec<PerSecondView>,
}

/// A latency curve over percentiles.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct LatencyPercentileCurve {
    /// The operation, `None` for all.
    pub op: Option<String>,
    /// The target node, `None` for all.
    pub node: Option<String>,
    /// Number of samples.
    pub count: u64,
    /// `(percentile 0..1, value µs)`, both rising.
    pub points: Vec<(f64, u64)>,
}

/// The cluster latencies of reads, or of writes.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct KindDistribution {
    pub kind: OperationKind,
    pub histogram: LogHistogram,
    pub curve: LatencyPercentileCurve,
}

/// One latency's histogram in bins of equal width on a log axis.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct LogHistogram {
    /// The operation, `None` for all.
    pub op: Option<String>,
    /// Lower edge of each bin, µs, and one more for the end of the last.
    pub edges_us: Vec<f64>,
    /// Samples per bin.
    pub counts: Vec<u64>,
}

/// Latency over time, for a heat map: one column per second (or per several, in long runs), and
/// rows on a logarithmic axis.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct LatencyHeatMap {
    /// Seconds per column.
    pub column_s: u32,
    /// Edges of the rows, µs, rising; one more than rows.
    pub edges_us: Vec<f64>,
    /// `counts[column * rows + row]`.
    pub counts: Vec<u32>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct VirtualClientView {
    /// Its name: `entity-12`.
    pub name: String,
    /// The node it picked at random when it was created.
    pub home: String,
    /// The node that it sticks to at the end, if any.
    #[serde(rename = "latched")]
    pub sticky_node: Option<String>,
    /// One entry per operation, in the order of [`RunView::ops`].
    pub ops: Vec<ClientOpStats>,
    /// Its failed requests.
    pub errors: u64,
}

impl VirtualClientView {
    pub fn sticky_or_home_node(&self) -> &String {
        self.sticky_node.as_ref().unwrap_or(&self.home)
    }
}

/// One client's numbers for one operation.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ClientOpStats {
    /// Successful requests.
    pub count: u64,
    /// Mean cluster latency, µs; 0 without successful requests.
    pub mean_us: f64,
    /// Standard deviation, µs; 0 with fewer than two successful requests.
    pub sd_us: f64,
}

/// The last complete second of a run in progress. At a low rate, it is up to ten of them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct RecentFigures {
    /// Successful requests per second.
    pub rate_per_s: f64,
    pub errors: u64,
    /// Of the cluster latency, µs. `None` without enough requests.
    pub p50_us: Option<u64>,
    pub p99_us: Option<u64>,
}

impl RecentFigures {
    /// Adds another browser's. Percentiles can't be added, so the higher one counts.
    #[must_use]
    pub fn merged_with(self, more: RecentFigures) -> RecentFigures {
        RecentFigures {
            rate_per_s: self.rate_per_s + more.rate_per_s,
            errors: self.errors.saturating_add(more.errors),
            p50_us: self.p50_us.max(more.p50_us),
            p99_us: self.p99_us.max(more.p99_us),
        }
    }
}

/// A node at the moment of a snapshot.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LiveNode {
    /// Those that send their reads to it.
    pub clients: u32,
    pub in_flight: u32,
    /// Whether a request has failed since its last status.
    pub is_down: bool,
    /// The name of a fault of the protocol that is in effect there.
    pub fault: Option<String>,
}

/// A run in progress, sent about once a second: its view so far, with the seconds that were
/// completed since the last snapshot.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct LiveSnapshot {
    /// During the warm-up, its tables are those of the warm-up.
    pub view: RunView,
    /// The run's current phase.
    pub phase: LiveRunPhase,
    /// Since the start of the warm-up, µs.
    pub elapsed_us: u64,
    /// Warm-up and measured window, µs.
    pub total_us: u64,
    #[serde(default)]
    pub recent: RecentFigures,
    /// Requests in flight now.
    pub in_flight: u32,
    /// Requests waiting for a connection now.
    pub waiting: u32,
    /// In the order of the run's nodes.
    #[serde(default)]
    pub nodes: Vec<LiveNode>,
    /// Events received by all subscribers.
    pub events_received: u64,
    /// Actions that the user is asked to perform, each with its index and text. Finished ones are
    /// removed.
    #[serde(rename = "asked")]
    pub pending_user_actions: Vec<(u32, String)>,
    /// The current target of the plan or the user: a number of clients, or requests per second.
    #[serde(rename = "wanted")]
    pub target_load: f64,
    /// The progress of the preloading or the cleanup, while one is running.
    pub progress: Option<String>,
    /// Whether the nodes don't offer the protocol's faults.
    #[serde(default)]
    pub lacks_faults: bool,
    /// What was known to go wrong before the load began. It is also the first headline.
    #[serde(default)]
    pub start_warning: Option<String>,
}
