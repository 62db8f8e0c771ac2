//! Health checks of the load generator: warnings that the browser or the local machine, rather than
//! the cluster, determined the results.
//!
//! A warning means that the timing may be inaccurate. An event that does not affect accuracy, such
//! as a hidden tab, is only an annotation.

mod checks;
mod finding;

use std::collections::BTreeMap;

use fwit_engine::cluster::trust::OriginTrust;
use fwit_engine::environment::ConcurrencyLimits;
use fwit_engine::load::backoff::ClientPauseTotals;
use fwit_engine::monitoring::disturbance_monitor::DisturbanceMonitor;
use fwit_engine::recorder::Recorder;
use fwit_engine::run_windows::{RunWindows, TimeWindow};
use fwit_plan::plan::Plan;
use fwit_quantities::units::{Micros, format_three_significant_digits};
use fwit_run_file::health::{
    BROWSER_STALL_FACT, BrowserCalibration, CALIBRATION_FACT, DisturbanceKind, DisturbanceSpan,
    GeneratorHealth, HEARTBEAT_LAG_FACT, HealthVerdict,
};
use fwit_run_file::histogram_codec::round_to_three_decimals;
use fwit_run_file::measurements::{RequestCounts, RunPhase};
use fwit_run_file::warning::WarningLevel;

use self::finding::{
    DelayPercentiles, Finding, MIN_EVALUATION_TIME, describe_finding, labeled_pauses,
};
use crate::connection_limit::ConnectionLimit;
use crate::littles_law::{self, ViolatingInterval};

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
        annotations: disturbance_annotations(input),
        calibration: input.calibration.cloned(),
        own_delay_us: checks::client_delay_mean_and_p99(input.instrument.heartbeat_lag()),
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
    health.facts = labeled_diagnostics(input);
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
    if let Some(finding) = checks::find_connection_limit(input) {
        findings.push(finding);
    }
    findings
}

/// In the order of importance.
fn find_warnings<'a>(input: &HealthInput<'a>, annotations: &[DisturbanceSpan]) -> Vec<Finding<'a>> {
    let findings = [
        checks::find_untrusted_leader(input),
        checks::find_dropped_requests(input),
        checks::find_rate_not_sustained(input),
        checks::find_page_clock(input),
        checks::find_suspension(input),
        checks::find_late_timers(input),
        checks::find_send_delay(input),
        checks::find_new_connections(input),
        checks::find_cached_responses(input),
        checks::find_browser_overhead(input),
        checks::find_unaccounted_time(input, annotations),
        checks::find_cpu_pressure(input),
    ];
    findings.into_iter().flatten().collect()
}

/// Hints don't affect the verdict.
fn find_hints(input: &HealthInput) -> Vec<Finding<'static>> {
    let truncated_from = input.recorder.first_second_with_dropped_latencies();
    let has_ended = input.now >= input.recorder.window_bounds().measured_to;
    let findings = [
        checks::find_client_backoff(input),
        checks::find_connect_time(input),
        checks::find_resent_writes(input),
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

/// The disturbances, with their times in seconds since the start.
fn disturbance_annotations(input: &HealthInput) -> Vec<DisturbanceSpan> {
    let RunWindows { start, measured_to: to, .. } = input.recorder.window_bounds();
    let end = input.now.min(to);
    let mut list: Vec<DisturbanceSpan> = Vec::new();
    for span in input.instrument.disturbance_spans(input.now) {
        let from = span.from.max(start);
        let until = span.until.min(end);
        if from <= until && span.until >= start {
            list.push(DisturbanceSpan {
                at_s: round_to_three_decimals(from.since(start).as_secs()),
                until_s: round_to_three_decimals(until.since(start).as_secs()),
                kind: span.kind,
                description: span.kind.label().into(),
            });
        }
    }
    let failing = if input.is_finished {
        littles_law::violating_intervals(input.recorder, input.now)
    } else {
        Vec::new()
    };
    for ViolatingInterval { first_second: second, ratio: littles_law_ratio } in failing {
        list.push(DisturbanceSpan {
            at_s: second as f64,
            until_s: (second + littles_law::INTERVAL_S) as f64,
            kind: DisturbanceKind::NotClosed,
            description: format!("{}: {littles_law_ratio:.2}", DisturbanceKind::NotClosed.label()),
        });
    }
    list
}

/// Diagnostic values for display, as label-value pairs.
fn labeled_diagnostics(input: &HealthInput) -> Vec<(String, String)> {
    let recorder = input.recorder;
    let stall_label =
        if input.in_browser { BROWSER_STALL_FACT } else { "wait for new connections" };
    let mut list = Vec::new();
    for (label, histogram) in [
        (stall_label, recorder.browser_stall_histogram()),
        ("time by the nodes' own word (Server-Timing)", recorder.server_time_histogram()),
        ("cost of redirects", recorder.redirect_time_histogram()),
        (HEARTBEAT_LAG_FACT, input.instrument.heartbeat_lag()),
    ] {
        if !histogram.is_empty() {
            let DelayPercentiles { p50, p99 } = DelayPercentiles::of(histogram);
            list.push((label.into(), format!("p50 {p50}, p99 {p99}")));
        }
    }
    list.extend(
        labeled_pauses(input.paused)
            .map(|(time, reason)| (format!("pauses of a client {reason}"), time.to_string())),
    );
    let connections: u64 = input.recorder.node_tallies().iter().map(|n| n.new_connections).sum();
    list.push(("new connections in the measured window".into(), connections.to_string()));
    let RequestCounts { redirected, preflights, .. } = input.measured_counts();
    list.push(("redirected requests".into(), redirected.to_string()));
    if preflights > 0 {
        let text = format!("{preflights}, which the nodes served too");
        list.push(("CORS preflights in the measured window".into(), text));
    }
    if input.instrument.reports_cpu_pressure {
        let share = format!(
            "{}% of the time",
            format_three_significant_digits(
                100.0 * input.disturbed_fraction(DisturbanceKind::Pressure)
            )
        );
        list.push(("CPU under critical pressure".into(), share));
    }
    if let Some(calibration) = input.calibration {
        list.push((CALIBRATION_FACT.into(), describe_calibration(calibration)));
    }
    list
}

fn describe_calibration(calibration: &BrowserCalibration) -> String {
    let service = calibration.service_p50_us.map(|us| format!(" (service p50 {})", Micros(us)));
    format!(
        "{}/s with {} in flight{}; single request p50 {}, p99 {}",
        format_three_significant_digits(calibration.requests_per_s),
        calibration.in_flight,
        service.unwrap_or_default(),
        Micros(calibration.overhead_p50_us),
        Micros(calibration.overhead_p99_us)
    )
}
