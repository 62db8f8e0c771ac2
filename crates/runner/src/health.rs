//! Health checks of the load generator: warnings that the browser or the local machine, rather than
//! the cluster, determined the results.
//!
//! A warning means that the timing may be inaccurate. An event that does not affect accuracy, such
//! as a hidden tab, is only an annotation.

mod annotations;
mod clocks;
mod connections;
mod details;
mod finding;
mod limits;
mod timing;
mod unsent_load;
mod wording;

use std::collections::BTreeMap;

use fwit_engine::cluster::failover::ClientPauseTotals;
use fwit_engine::cluster::trust::OriginTrust;
use fwit_engine::environment::ConcurrencyLimits;
use fwit_engine::monitoring::disturbance_monitor::DisturbanceMonitor;
use fwit_engine::recorder::Recorder;
use fwit_engine::run_windows::{RunWindows, TimeWindow};
use fwit_plan::plan::Plan;
use fwit_quantities::units::Micros;
use fwit_run_file::health::{
    BrowserCalibration, DisturbanceKind, DisturbanceSpan, GeneratorHealth, HealthVerdict,
};
use fwit_run_file::measurements::{RequestCounts, RunPhase};
use fwit_run_file::warning::WarningLevel;

use self::finding::Finding;
use self::limits::MIN_EVALUATION_TIME;
use self::wording::describe_finding;
use crate::connection_limit::ConnectionLimit;

/// The data from which a run's health is evaluated.
#[derive(Clone, Copy, Debug)]
pub(crate) struct HealthInput<'a> {
    pub plan: &'a Plan,
    pub recorder: &'a Recorder,
    pub instrument: &'a DisturbanceMonitor,
    pub now: Micros,
    /// Open model: arrivals due in the measured window.
    pub due: u64,
    /// Open model: how many of those arrivals were dropped.
    pub dropped: u64,
    /// Service time p50 of all successful requests; 0 if there are none.
    pub service_p50_us: u64,
    /// Likewise for the p99.
    pub service_p99_us: u64,
    pub calibration: Option<&'a BrowserCalibration>,
    pub trust: &'a OriginTrust,
    /// Whether every request has ended and is recorded.
    pub is_finished: bool,
    /// How many requests the transport can send at a time.
    pub concurrency_limits: ConcurrencyLimits,
    /// Whether a browser sends the requests. It may send a write twice.
    pub in_browser: bool,
    /// Whether each request opens a connection, and its latency includes that.
    pub includes_connect_time: bool,
    pub connections_needed: u32,
    /// Resources that this machine ran out of, with the number of affected requests.
    pub resource_shortages: &'a BTreeMap<String, u64>,
    /// How long a client paused on average.
    pub paused: ClientPauseTotals,
}

/// Evaluates the health of a run up to `input.now`.
pub(crate) fn evaluate_health(input: &HealthInput) -> GeneratorHealth {
    let mut health = GeneratorHealth {
        annotations: annotations::disturbance_annotations(input),
        calibration: input.calibration.cloned(),
        own_delay_us: timing::client_delay_mean_and_p99(input.instrument.heartbeat_lag()),
        ..GeneratorHealth::default()
    };
    if !input.has_measured_requests() {
        health.verdict = HealthVerdict::NotJudged;
        return health;
    }

    for finding in find_limits(input) {
        health.add_warning(WarningLevel::Limit, finding.kind(), describe_finding(finding));
    }
    for finding in find_warnings(input, &health.annotations) {
        health.add_warning(WarningLevel::Warning, finding.kind(), describe_finding(finding));
    }
    health.verdict = health.verdict_from_warnings();
    health.facts = details::labeled_diagnostics(input);
    for finding in find_hints(input) {
        health.add_hint(finding.kind(), describe_finding(finding));
    }
    health
}

/// The limits of the load generator that the run has reached.
fn find_limits<'a>(input: &HealthInput<'a>) -> Vec<Finding<'a>> {
    let mut findings = Vec::new();
    for (reason, count) in input.resource_shortages {
        findings.push(Finding::ResourceShortage { reason, requests: *count });
    }
    if let Some(finding) = unsent_load::find_connection_limit(input) {
        findings.push(finding);
    }
    findings
}

/// In the order of importance.
fn find_warnings<'a>(input: &HealthInput<'a>, annotations: &[DisturbanceSpan]) -> Vec<Finding<'a>> {
    let findings = [
        unsent_load::find_untrusted_leader(input),
        unsent_load::find_dropped_requests(input),
        unsent_load::find_rate_not_sustained(input),
        clocks::find_page_clock(input),
        clocks::find_suspension(input),
        timing::find_late_timers(input),
        timing::find_send_delay(input),
        connections::find_new_connections(input),
        connections::find_cached_responses(input),
        timing::find_browser_overhead(input),
        clocks::find_unaccounted_time(input, annotations),
        timing::find_cpu_pressure(input),
    ];
    findings.into_iter().flatten().collect()
}

/// Hints don't affect the verdict.
fn find_hints(input: &HealthInput) -> Vec<Finding<'static>> {
    let truncated_from = input.recorder.first_second_with_dropped_latencies();
    let has_ended = input.now >= input.recorder.window_bounds().measured_to;
    let findings = [
        unsent_load::find_client_backoff(input),
        connections::find_connect_time(input),
        connections::find_resent_writes(input),
        truncated_from.map(|from_second| Finding::SeriesTruncated { from_second }),
        (has_ended && input.is_too_short_to_evaluate()).then_some(Finding::TooShort),
    ];
    findings.into_iter().flatten().collect()
}

impl HealthInput<'_> {
    fn measured_counts(&self) -> RequestCounts {
        self.recorder.counts_in_window(RunPhase::Measured)
    }

    fn has_measured_requests(&self) -> bool {
        let RunWindows { start, measured_from, .. } = self.recorder.window_bounds();
        if self.now <= measured_from || measured_from < start {
            return false;
        }
        let counts = self.measured_counts();
        counts.issued + counts.completed > 0
    }

    fn measured_window(&self) -> TimeWindow {
        self.recorder.window_bounds().measured_until(self.now)
    }

    fn measured_duration(&self) -> Micros {
        self.measured_window().duration()
    }

    fn connection_limit(&self) -> ConnectionLimit {
        ConnectionLimit::find(self.plan, self.concurrency_limits)
    }

    /// The fraction of the measured window so far that this disturbance affected.
    fn disturbed_fraction(&self, disturbance: DisturbanceKind) -> f64 {
        let time =
            self.instrument.disturbance_duration(disturbance, self.measured_window(), self.now);
        time.as_secs() / self.measured_duration().as_secs().max(1e-9)
    }

    fn is_too_short_to_evaluate(&self) -> bool {
        self.measured_duration() < MIN_EVALUATION_TIME
    }
}
