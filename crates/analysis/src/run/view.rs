//! The view of a run: tables, curves and series, computed once, outside the main thread.
//!
//! These types are plain data that is sent between worker and page; `run::summary` computes and
//! tests them. Every latency is in microseconds. The HDR histograms stay in the run file.

mod breakdown;
mod clients;
mod distributions;
mod live;
mod outcome_counts;
mod seconds;
mod stats_row;

pub use fwit_plan::protocol::OperationKind;
use fwit_plan::protocol::SIMULATED_PROTOCOL;
pub use fwit_quantities::sample::{BodyByteCounts, Measure, TimeSourceCounts};
pub use fwit_run_file::browsers::BrowserResult;
pub use fwit_run_file::capacity::{Bottleneck, CapacityFinding, CapacityResult, CapacityStep};
pub use fwit_run_file::format::{ErrorGroup, NodeRecord, RunFile};
pub use fwit_run_file::health::{
    BrowserCalibration, DisturbanceKind, DisturbanceSpan, GeneratorHealth, HealthVerdict,
    ThresholdResult,
};
pub use fwit_run_file::import_source::{ImportSource, LatencyDetail, OmissionCorrection};
pub use fwit_run_file::labels::UserLabels;
pub use fwit_run_file::leadership::{LeaderElection, LeaderSpan, LeadershipHistory, WriteGap};
pub use fwit_run_file::percentiles::{
    AvailableStatistics, CensoredLatencies, LatencySummary, PERCENTILES, Percentile,
    PercentileVisibility, percentile_visibility,
};
pub use fwit_run_file::server_metrics::{NodeMetricSeries, ServerMetrics};
pub use fwit_run_file::slowest::{SlowRequest, SlowestRequestOfSecond};
pub use fwit_run_file::subscribers::{SubscriberResults, SubscriberStats};
pub use fwit_run_file::timeline::{LiveRunPhase, RunEndReason, TimelineEvent, TimelineEventKind};
pub use fwit_run_file::verification::{
    CounterVerification, ReadVerification, UncheckedCount, VerificationFinding, VerificationResult,
    ViolationKind,
};
pub use fwit_stats::error_groups::ErrorSample;
use serde::{Deserialize, Serialize};

pub use self::breakdown::LatencyBreakdown;
pub use self::clients::{ClientOpStats, VirtualClientView};
pub use self::distributions::{LatencyHeatMap, LatencyPercentileCurve, LogHistogram};
pub use self::live::LiveSnapshot;
pub use self::seconds::{OpSeries, PerSecondView};
pub use self::stats_row::{StatsRow, available_measures};
pub use super::event_impact::{EventImpact, ThroughputRecovery, TimeRangeStats};
use super::fault_phases::FaultPhases;
use super::intervals::view::RunIntervalEstimates;
pub use super::latency_groups::view::LatencyGroupsView;
pub use super::outages::Outage;
pub use super::time_buckets::TimeBuckets;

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
    /// One row per operation.
    pub by_op: Vec<StatsRow>,
    /// One row for each of the file's flows, with its name as `op`.
    #[serde(default)]
    pub flows: Vec<StatsRow>,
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
    pub faults: Vec<FaultPhases>,
    pub op_seconds: Vec<OpSeries>,
    /// Percentile curves of latencies at the cluster: all, each operation, each node.
    pub cluster_curves: Vec<LatencyPercentileCurve>,
    /// Response time curves: all, each operation, each node.
    pub response_curves: Vec<LatencyPercentileCurve>,
    /// Histograms of latencies at the cluster: all, each operation.
    pub histograms: Vec<LogHistogram>,
    /// Latencies at the cluster over time.
    pub heat: LatencyHeatMap,
    /// Warnings to show before all numbers, one sentence each.
    pub headlines: Vec<String>,
    /// Why the latencies say little, if nearly all responses to an operation were useless.
    #[serde(default)]
    pub inconclusive_reason: Option<String>,
    /// The other page that the requests of all operations were redirected to, as a clause.
    #[serde(default)]
    pub common_page: Option<String>,
    pub clients: Vec<VirtualClientView>,
    /// Latency groups of clients and of requests.
    pub latency_groups: LatencyGroupsView,
    /// The events, elections included, with the numbers before, during and after.
    #[serde(rename = "episodes")]
    pub event_impacts: Vec<EventImpact>,
    /// What could not be read or shown, as text.
    pub warnings: Vec<String>,
}

impl RunView {
    /// The cluster latencies of its reads or writes.
    pub fn summary_of_kind(&self, kind: OperationKind) -> Option<&LatencySummary> {
        self.by_kind.iter().find(|(known, _)| *known == kind).map(|(_, summary)| summary)
    }

    /// The view of a run without measurements.
    pub fn new(file: RunFile) -> RunView {
        RunView { file, ..RunView::default() }
    }

    /// The row of an operation, or the total.
    pub fn row(&self, op: Option<&str>) -> Option<&StatsRow> {
        op.map_or(Some(&self.total), |_| {
            self.by_op.iter().chain(&self.flows).find(|row| row.op.as_deref() == op)
        })
    }

    pub fn op_names(&self) -> Vec<&str> {
        self.ops.iter().map(|(name, _)| name.as_str()).collect()
    }

    /// Whether leader stickiness was on.
    pub fn is_sticky(&self) -> bool {
        self.file.plan.has_leader() && !self.file.plan.disable_leader_stickiness
    }

    /// Whether it comes from another tool.
    pub fn is_imported(&self) -> bool {
        self.file.source.is_some()
    }

    /// Whether it ran on a simulated cluster, without sending requests.
    pub fn is_simulated(&self) -> bool {
        self.file.plan.cluster.protocol == SIMULATED_PROTOCOL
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
