//! Health checks of the load generator: warnings that the browser or the local machine, rather than
//! the cluster, determined the results.
//!
//! A warning means that the timing may be inaccurate. An event that does not affect accuracy, such
//! as a hidden tab, is only an annotation.

mod connections;
mod details;
mod timing;
mod unsent_load;

use std::collections::BTreeMap;

use fwit_engine::cluster::failover::ClientPauseTotals;
use fwit_engine::cluster::trust::OriginTrust;
use fwit_engine::environment::ConcurrencyLimits;
use fwit_engine::monitoring::disturbance_monitor::DisturbanceMonitor;
use fwit_engine::recorder::Recorder;
use fwit_engine::run_windows::RunWindows;
use fwit_plan::plan::Plan;
use fwit_quantities::units::Micros;
use fwit_run_file::count_format::format_integer;
use fwit_run_file::health::{BrowserCalibration, DisturbanceKind, GeneratorHealth, HealthVerdict};
use fwit_run_file::measurements::{RequestCounts, RunPhase};
use fwit_run_file::warning::{WarningKind, WarningLevel};

pub(crate) use self::unsent_load::limit_and_remedy;

/// Rates and fractions are not evaluated until this much time has been measured.
const MIN_EVALUATION_TIME: Micros = Micros(3_000_000);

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
        annotations: details::disturbance_annotations(input),
        calibration: input.calibration.cloned(),
        own_delay_us: timing::client_delay_mean_and_p99(input.instrument.heartbeat_lag()),
        ..GeneratorHealth::default()
    };
    if !input.has_measured_requests() {
        health.verdict = HealthVerdict::NotJudged;
        return health;
    }

    add_limits(&mut health, input);
    add_warnings(&mut health, input);
    health.verdict = health.verdict_from_warnings();
    health.facts = details::labeled_diagnostics(input);
    add_hints(&mut health, input);
    health
}

/// The limits of the load generator that the run has reached.
fn add_limits(health: &mut GeneratorHealth, input: &HealthInput) {
    for (reason, count) in input.resource_shortages {
        let count = format_integer(*count);
        let text = format!(
            "{count} requests count as aborted, and not as the cluster's errors: {reason}."
        );
        health.add_warning(WarningLevel::Limit, WarningKind::ResourceLimit, text);
    }
    if let Some(text) = unsent_load::connection_limit_warning(input) {
        health.add_warning(WarningLevel::Limit, WarningKind::ConnectionLimit, text);
    }
}

fn add_warnings(health: &mut GeneratorHealth, input: &HealthInput) {
    // In the order of importance.
    let warnings = [
        (WarningKind::UntrustedLeader, unsent_load::untrusted_leader_warning(input)),
        (WarningKind::DroppedRequests, unsent_load::dropped_requests_warning(input)),
        (WarningKind::RateNotSustained, unsent_load::rate_not_sustained_warning(input)),
        (WarningKind::PageClock, timing::page_clock_warning(input)),
        (WarningKind::Suspended, timing::suspension_warning(input)),
        (WarningKind::LateTimers, timing::late_timers_warning(input)),
        (WarningKind::SendDelay, timing::send_delay_warning(input)),
        (WarningKind::NewConnections, connections::new_connections_warning(input)),
        (WarningKind::CachedResponses, connections::cached_responses_warning(input)),
        (WarningKind::BrowserOverhead, timing::browser_overhead_warning(input)),
        (WarningKind::LittlesLaw, timing::littles_law_warning(input, &health.annotations)),
        (WarningKind::CpuPressure, timing::cpu_pressure_warning(input)),
    ];
    for (kind, text) in warnings {
        if let Some(text) = text {
            health.add_warning(WarningLevel::Warning, kind, text);
        }
    }
}

/// Hints don't affect the verdict.
fn add_hints(health: &mut GeneratorHealth, input: &HealthInput) {
    if let Some(text) = unsent_load::client_backoff_hint(input) {
        health.add_hint(WarningKind::ClientsPaused, text);
    }
    if let Some(text) = connections::connect_time_hint(input) {
        health.add_hint(WarningKind::ConnectTime, text);
    }
    if let Some(text) = connections::resent_writes_hint(input) {
        health.add_hint(WarningKind::RepeatedWrites, text);
    }
    if let Some(second) = input.recorder.first_second_with_dropped_latencies() {
        let text = format!(
            "From second {second} on, the run was too long to keep latencies second by second. \
             Those of the whole run are complete."
        );
        health.add_hint(WarningKind::SeriesTruncated, text);
    }
    if input.is_too_short_to_evaluate() && input.now >= input.recorder.window_bounds().measured_to {
        let text = "Less than 3 s were measured: too short to check timing accuracy.";
        health.add_hint(WarningKind::TooShort, text);
    }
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

    fn measured_window(&self) -> (Micros, Micros) {
        let RunWindows { measured_from: from, measured_to: to, .. } = self.recorder.window_bounds();
        (from, self.now.min(to))
    }

    fn measured_duration(&self) -> Micros {
        let (from, to) = self.measured_window();
        to.since(from)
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
