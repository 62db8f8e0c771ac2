//! Health checks of the load generator: warnings that the browser or the local machine, rather than
//! the cluster, determined the results.
//!
//! A warning means that the timing may be inaccurate. An event that does not affect accuracy, such
//! as a hidden tab, is only an annotation.

use std::collections::BTreeMap;

use fwit_engine::cluster::failover::ClientPauseTotals;
use fwit_engine::cluster::trust::OriginTrust;
use fwit_engine::environment::ConcurrencyLimits;
use fwit_engine::monitoring::disturbance_monitor::DisturbanceMonitor;
use fwit_engine::recorder::Recorder;
use fwit_engine::run_windows::RunWindows;
use fwit_plan::plan::{LoadModel, NodeConfig, Plan};
use fwit_plan::protocol::OperationKind;
use fwit_quantities::sample::RequestOutcome;
use fwit_quantities::units::{Micros, format_three_significant_digits};
use fwit_run_file::count_format::format_integer;
use fwit_run_file::health::{BROWSER_STALL_FACT, CALIBRATION_FACT, HEARTBEAT_LAG_FACT};
use fwit_run_file::health::{
    BrowserCalibration, DisturbanceKind, DisturbanceSpan, GeneratorHealth, HealthVerdict,
};
use fwit_run_file::histogram_codec::round_to_three_decimals;
use fwit_run_file::measurements::{RequestCounts, RunPhase};
use fwit_run_file::warning::{WarningKind, WarningLevel};
use hdrhistogram::Histogram;

use crate::littles_law;

/// If a larger fraction of the clients waits for a connection, the connection limit is the
/// bottleneck, not the cluster.
const MAX_WAITING_CLIENT_FRACTION: f64 = 0.05;
/// Warn if a larger fraction of the service times comes from the page's clock.
const MAX_PAGE_CLOCK_FRACTION: f64 = 0.01;
/// A client-side delay is significant if its p50 exceeds this fraction of the service p50.
const MAX_DELAY_FRACTION_OF_P50: f64 = 0.1;
/// A client-side delay is also significant if its p99 exceeds this fraction of the service p99.
/// Delay and service time are independent: a delay whose p99 is half of the service p99 increases
/// the p99 of the sum by about a seventh. A tenth of the p50 does the same to the p50 of the sum.
const MAX_DELAY_FRACTION_OF_P99: f64 = 0.5;
/// Delays below this p50 and p99 are the normal cost of timers and of starting a request.
const DELAY_FLOOR_US: [u64; 2] = [5_000, 10_000];
/// A warning needs at least this many late heartbeats. A late heartbeat is counted once for each
/// one that was missed, so a single stall of 150 ms is 1 % of the first ten seconds, and every
/// machine has one now and then.
const MIN_LATE_HEARTBEATS: u64 = 3;
/// If a larger fraction of the requests opens a new connection, keep-alive is not working.
const MAX_NEW_CONNECTION_FRACTION: f64 = 0.01;
/// Up to this many new connections are normal, however few requests there are.
const TOLERATED_NEW_CONNECTIONS: u64 = 20;
/// Warn if the CPU is under pressure for a larger fraction of the time. A busy page alone causes a
/// tenth.
const MAX_CPU_PRESSURE_FRACTION: f64 = 0.25;
/// The limit that applies if the page's timers were on time. A local cluster and the page alone
/// cause pressure half of the time.
const MAX_CPU_PRESSURE_FRACTION_IF_ON_TIME: f64 = 0.75;
/// Warn above this fraction of the browser's calibrated maximum rate.
const MAX_FRACTION_OF_BROWSER_RATE: f64 = 0.5;
/// In the open model, the achieved rate may fall short of the offered rate by this fraction.
const MAX_RATE_SHORTFALL: f64 = 0.01;
/// Tolerance for Little's law over the whole window, because clocks are rounded.
const LITTLES_LAW_TOLERANCE: f64 = 0.02;
/// Pauses get a hint if they last at least the measured time divided by this number.
const NOTABLE_PAUSE_DIVISOR: u64 = 20;
/// Number of timer samples needed to estimate the client-side delay.
const MIN_DELAY_SAMPLES: u64 = 20;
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
    let HealthInput { recorder, now, .. } = *input;
    let mut health = GeneratorHealth {
        annotations: disturbance_annotations(input),
        calibration: input.calibration.cloned(),
        own_delay_us: client_delay_mean_and_p99(input.instrument.heartbeat_lag()),
        ..GeneratorHealth::default()
    };
    let RunWindows { start, measured_from: from, .. } = recorder.window_bounds();
    if now <= from || from < start {
        health.verdict = HealthVerdict::NotJudged;
        return health;
    }
    let counts = recorder.counts_in_window(RunPhase::Measured);
    if counts.issued + counts.completed == 0 {
        health.verdict = HealthVerdict::NotJudged;
        return health;
    }
    for (reason, count) in input.resource_shortages {
        let count = format_integer(*count);
        let text = format!(
            "{count} requests count as aborted, and not as the cluster's errors: {reason}."
        );
        health.add_warning(WarningLevel::Limit, WarningKind::ResourceLimit, text);
    }
    if let Some(text) = connection_limit_warning(input) {
        health.add_warning(WarningLevel::Limit, WarningKind::ConnectionLimit, text);
    }
    // In the order of importance.
    let warnings = [
        (WarningKind::UntrustedLeader, untrusted_leader_warning(input)),
        (WarningKind::DroppedRequests, dropped_requests_warning(input)),
        (WarningKind::RateNotSustained, rate_not_sustained_warning(input)),
        (WarningKind::PageClock, page_clock_warning(input)),
        (WarningKind::Suspended, suspension_warning(input)),
        (WarningKind::LateTimers, late_timers_warning(input)),
        (WarningKind::SendDelay, send_delay_warning(input)),
        (WarningKind::NewConnections, new_connections_warning(input)),
        (WarningKind::CachedResponses, cached_responses_warning(input)),
        (WarningKind::BrowserOverhead, browser_overhead_warning(input)),
        (WarningKind::LittlesLaw, littles_law_warning(input, &health.annotations)),
        (WarningKind::CpuPressure, cpu_pressure_warning(input)),
    ];
    for (kind, text) in warnings {
        text.into_iter().for_each(|text| health.add_warning(WarningLevel::Warning, kind, text));
    }
    health.verdict = health.verdict_from_warnings();
    health.facts = labeled_diagnostics(input);
    if mean_pauses_by_reason(input)
        .iter()
        .any(|(time, _)| time.0 * NOTABLE_PAUSE_DIVISOR >= input.measured_duration().0)
    {
        health.add_hint(WarningKind::ClientsPaused, client_backoff_hint(input));
    }
    if let Some(text) = connect_time_hint(input) {
        health.add_hint(WarningKind::ConnectTime, text);
    }
    if let Some(text) = resent_writes_hint(input) {
        health.add_hint(WarningKind::RepeatedWrites, text);
    }
    if let Some(second) = recorder.first_second_with_dropped_latencies() {
        let text = format!(
            "From second {second} on, the run was too long to keep latencies second by second. \
             Those of the whole run are complete."
        );
        health.add_hint(WarningKind::SeriesTruncated, text);
    }
    if input.is_too_short_to_evaluate() && input.now >= recorder.window_bounds().measured_to {
        let text = "Less than 3 s were measured: too short to check timing accuracy.";
        health.add_hint(WarningKind::TooShort, text);
    }
    health
}

impl HealthInput<'_> {
    fn measured_counts(&self) -> RequestCounts {
        self.recorder.counts_in_window(RunPhase::Measured)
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

    /// The p50 and p99 above which a client-side delay is significant for these service times.
    fn p50_p99_delay_limits_us(&self) -> [u64; 2] {
        let scaled = |share: f64, us: u64| (share * us as f64) as u64;
        let limits = [
            scaled(MAX_DELAY_FRACTION_OF_P50, self.service_p50_us),
            scaled(MAX_DELAY_FRACTION_OF_P99, self.service_p99_us),
        ];
        std::array::from_fn(|i| limits[i].max(DELAY_FLOOR_US[i]))
    }

    fn is_significant_delay(&self, delay: &Histogram<u64>) -> bool {
        let [p50, p99] = self.p50_p99_delay_limits_us();
        delay.value_at_quantile(0.5) > p50 || delay.value_at_quantile(0.99) > p99
    }
}

/// Warns if fwit itself failed requests because the reported leader is at an address to which the
/// API key may not be sent.
fn untrusted_leader_warning(input: &HealthInput) -> Option<String> {
    let origins: Vec<_> =
        input.trust.untrusted_leaders().iter().map(|s| s.origin.as_str()).collect();
    (input.trust.failed_requests > 0).then(|| {
        format!(
            "Nodes name a leader at {}, which the plan does not name: the API key was not \
             sent there ({} requests failed as not leader). Add the node, or trust its origin{}.",
            origins.join(", "),
            input.trust.failed_requests,
            if input.in_browser { "" } else { " (--trust)" }
        )
    })
}

/// What limits the requests in flight, and how to allow more.
pub(crate) fn limit_and_remedy(
    plan: &Plan,
    limits: ConcurrencyLimits,
) -> (&'static str, &'static str) {
    match plan.cluster.sim {
        Some(_) => ("the simulation's connection limit", "Raise it"),
        None if limits == ConcurrencyLimits::BROWSER => {
            ("the browser's connection limit", "Give the nodes extra addresses")
        }
        None if limits.per_address == ConcurrencyLimits::UNBOUNDED.per_address => {
            ("this machine's open file limit", "Raise it (`ulimit -n`)")
        }
        None => ("the connection limit", "Raise it"),
    }
}

/// Closed model: warns if clients wait for connections.
fn connection_limit_warning(input: &HealthInput) -> Option<String> {
    let (effective, waiting) = input.recorder.mean_in_flight_and_waiting(input.now);
    let active = input.recorder.mean_active_clients(input.now);
    (active > 0.0 && waiting > MAX_WAITING_CLIENT_FRACTION * active).then(|| {
        let (limit, remedy) = limit_and_remedy(input.plan, input.concurrency_limits);
        // If clients are added or removed during the run, their average is not a whole number.
        let whole = (active - active.round()).abs() < 0.05;
        let all =
            if whole { format!("{active:.0}") } else { format_three_significant_digits(active) };
        format!(
            "{} of {all} clients waited for a connection on average, because of {limit}. \
             There were {} requests in flight. {remedy}, or take the wait into account.",
            format_three_significant_digits(waiting),
            format_three_significant_digits(effective),
        )
    })
}

/// Open model: requests that were dropped because the queue was full.
fn dropped_requests_warning(input: &HealthInput) -> Option<String> {
    (input.dropped > 0).then(|| {
        format!(
            "{} of {} requests were dropped when they were due: {} were already waiting for a \
             connection. Latencies do not include them. Lower the rate, or increase the queue \
             size.",
            input.dropped, input.due, input.plan.load.queue_max
        )
    })
}

/// Open model: compares the requests that were due with those that ended.
fn rate_not_sustained_warning(input: &HealthInput) -> Option<String> {
    let seconds = input.measured_duration().as_secs();
    if !matches!(input.plan.load.model, LoadModel::Open { .. }) || input.is_too_short_to_evaluate()
    {
        return None;
    }
    let ended = input.measured_counts().completed + input.measured_counts().errors();
    let due = input.due as f64;
    let missing = input.due.saturating_sub(ended) as f64;
    // Allow for the number of requests that a healthy cluster would have in flight now. Requests
    // that were in flight when the window began have ended within it.
    let expected_in_flight = due / seconds * input.service_p50_us as f64 / 1e6 + 1.0;
    let (effective, waiting) = input.recorder.mean_in_flight_and_waiting(input.now);
    (missing > MAX_RATE_SHORTFALL * due + expected_in_flight).then(|| {
        let (limit, remedy) = limit_and_remedy(input.plan, input.concurrency_limits);
        let reason = match waiting > effective {
            true => format!("Requests waited because of {limit}. {remedy}."),
            false => "The cluster could not handle more requests.".into(),
        };
        format!(
            "Offered {}/s, reached {}/s: the rate was not sustained. {reason} Response times grow \
             with the length of such a run.",
            format_three_significant_digits(due / seconds),
            format_three_significant_digits(ended as f64 / seconds),
        )
    })
}

/// Browsers occasionally lose a timing entry. For a node without `Timing-Allow-Origin`, all of them
/// are missing.
fn page_clock_warning(input: &HealthInput) -> Option<String> {
    let sources = input.recorder.measurements().time_sources;
    let all = sources.page_clock + sources.wire;
    let mut nodes = input.recorder.node_tallies().iter();
    let advice = match nodes.any(|node| node.sources.page_clock > 0 && !node.timing_header) {
        true => "Let every node send “Timing-Allow-Origin: *”.",
        false => {
            "Safari and other WebKit browsers don't time concurrent requests to one URL \
                  separately; Chromium and Firefox do."
        }
    };
    (sources.page_clock as f64 > MAX_PAGE_CLOCK_FRACTION * all as f64).then(|| {
        format!(
            "{} of {all} service times use JavaScript timing, so they include browser overhead. \
             {advice}",
            sources.page_clock,
        )
    })
}

fn suspension_warning(input: &HealthInput) -> Option<String> {
    let window = input.measured_window();
    let frozen = input.instrument.disturbance_duration(DisturbanceKind::Frozen, window, input.now);
    let suspended = input
        .instrument
        .disturbance_duration(DisturbanceKind::StoodStill, window, input.now)
        .max(frozen);
    let has_clock_step =
        input.instrument.disturbance_spans(input.now).into_iter().any(|s| {
            s.kind == DisturbanceKind::ClockStep && (window.0..=window.1).contains(&s.from)
        });
    if suspended > Micros::ZERO {
        Some(format!(
            "fwit was frozen for {suspended}, probably because the machine was overloaded or \
             asleep. Latencies of requests in flight at that time are too high."
        ))
    } else if has_clock_step {
        Some(
            "The system clock changed, or the machine slept, during the run: see the marked times."
                .into(),
        )
    } else {
        None
    }
}

/// Missed heartbeats are included, so a p99 above the limit means that for 1 % of the time a timer
/// would have been late by more than the limit.
fn late_timers_warning(input: &HealthInput) -> Option<String> {
    let lag = input.instrument.heartbeat_lag();
    let is_repeated =
        input.instrument.count_late_heartbeats(Micros(input.p50_p99_delay_limits_us()[0]))
            >= MIN_LATE_HEARTBEATS;
    (lag.len() >= 100 && is_repeated && input.is_significant_delay(lag)).then(|| {
        // Closed-model clients send fewer requests if responses are delivered late.
        let rate = match input.plan.load.model {
            LoadModel::Closed { .. } => ", and the throughput too low",
            LoadModel::Open { .. } => "",
        };
        format!(
            "The load generator was overloaded: latencies can be {} too long (p50), or {} \
             (p99){rate}. The longest client-side delay was {}. Close other programs and run \
             again.",
            Micros(lag.value_at_quantile(0.5)),
            Micros(lag.value_at_quantile(0.99)),
            Micros(lag.max())
        )
    })
}

/// Mean and p99 of the timers' lateness, minus its constant part.
fn client_delay_mean_and_p99(lag: &Histogram<u64>) -> Option<[u64; 2]> {
    let delays = [lag.mean() as u64, lag.value_at_quantile(0.99)];
    (lag.len() >= MIN_DELAY_SAMPLES).then(|| delays.map(|us| us.saturating_sub(lag.min())))
}

fn send_delay_warning(input: &HealthInput) -> Option<String> {
    let stall = input.recorder.browser_stall_histogram();
    let proxy = proxy_limit_hint(&input.plan.cluster.nodes);
    (stall.len() >= 300 && input.is_significant_delay(stall)).then(|| {
        if !input.in_browser {
            return format!(
                "Requests waited for a new connection or a busy machine before they were sent: p50 \
                 {}, p99 {}. Service times do not include this wait.",
                Micros(stall.value_at_quantile(0.5)),
                Micros(stall.value_at_quantile(0.99))
            );
        }
        format!(
            "Requests waited inside the browser before they were sent: p50 {}, p99 {}. The cause \
             is the browser's own queue, a preflight or a busy machine. Service times do not \
             include this wait, but it lowers the rate.{proxy}",
            Micros(stall.value_at_quantile(0.5)),
            Micros(stall.value_at_quantile(0.99))
        )
    })
}

/// Chromium opens at most 32 connections through a proxy, across all nodes.
fn proxy_limit_hint(nodes: &[NodeConfig]) -> &'static str {
    let remote = nodes.iter().filter(|n| !n.url.is_loopback());
    if remote.map(|n| 6 * n.request_target_urls().count()).sum::<usize>() > 32 {
        " Through a proxy, the browser opens only 32 connections: let it reach the nodes directly."
    } else {
        ""
    }
}

/// Any number of responses from the browser's cache causes a warning.
fn cached_responses_warning(input: &HealthInput) -> Option<String> {
    let cached: u64 = input.recorder.node_tallies().iter().map(|n| n.cached).sum();
    (cached > 0).then(|| {
        format!(
            "{cached} responses came from the browser's cache instead of the nodes: with an API \
             key the browser may cache responses. Send “Cache-Control: no-store”."
        )
    })
}

/// Warns about new connections beyond those that the load needed and those that replaced a
/// connection lost to a failed request, unless the plan asks for them.
fn new_connections_warning(input: &HealthInput) -> Option<String> {
    if input.includes_connect_time || input.plan.cluster.protocol.has_closing_requests() {
        return None;
    }
    let new: u64 = input.recorder.node_tallies().iter().map(|n| n.new_connections).sum();
    let timed = input.recorder.measurements().time_sources.wire;
    let without_response =
        [RequestOutcome::Timeout, RequestOutcome::Network, RequestOutcome::Aborted];
    let without_response: u64 =
        without_response.map(|o| input.measured_counts().outcomes[o.index()]).iter().sum();
    let closed = new.saturating_sub(u64::from(input.connections_needed) + without_response);
    (closed > TOLERATED_NEW_CONNECTIONS && closed as f64 > MAX_NEW_CONNECTION_FRACTION * timed as f64).then(|| {
        format!(
            "{new} of {timed} requests opened a new connection: something closes them (keep-alive \
             off or short, a proxy, or WebKit on Linux, which opens one for every POST). Each one \
             costs a round trip or more."
        )
    })
}

/// The time that `Connection: close` costs, and that latencies leave out.
fn connect_time_hint(input: &HealthInput) -> Option<String> {
    if input.includes_connect_time || !input.plan.cluster.protocol.has_closing_requests() {
        return None;
    }
    let nodes = input.recorder.node_tallies();
    let count: u64 = nodes.iter().map(|node| node.new_connections).sum();
    let total_us: u64 = nodes.iter().map(|node| node.connect_time.0).sum();
    Some(format!(
        "A new connection took {} (mean), which the latencies leave out. --disable-keepalive includes it.",
        Micros(total_us.checked_div(count)?)
    ))
}

/// How long a client paused on average, and why.
fn mean_pauses_by_reason(input: &HealthInput) -> Vec<(Micros, &'static str)> {
    let ClientPauseTotals { after_failures, retry_after } = input.paused;
    let all =
        [(after_failures, "after failed connections"), (retry_after, "because of Retry-After")];
    all.into_iter().filter(|(time, _)| *time > Micros::ZERO).collect()
}

fn client_backoff_hint(input: &HealthInput) -> String {
    let all: Vec<String> = mean_pauses_by_reason(input)
        .iter()
        .map(|(time, reason)| format!("{time} {reason}"))
        .collect();
    format!("On average, each client paused for {}.", all.join(", and for "))
}

/// Chromium resends a POST if its reused connection is reset before the response. A page cannot
/// detect that.
fn resent_writes_hint(input: &HealthInput) -> Option<String> {
    let operations = input.plan.cluster.protocol.operations();
    let writes =
        |op: u8| operations.get(usize::from(op)).is_some_and(|o| o.kind != OperationKind::Read);
    let broken = input.recorder.errors.groups_by_frequency().into_iter();
    let broken = broken.filter(|(key, _)| key.outcome == RequestOutcome::Network && writes(key.op));
    let count: u64 = broken.map(|(_, tally)| tally.count).sum();
    (count > 0 && input.in_browser).then(|| {
        format!(
            "{count} writes lost their connection. Chromium automatically resends a POST when a \
             reused connection is reset, so the cluster may have executed more writes than were \
             issued."
        )
    })
}

/// Compares the run with this browser's calibration against a no-op server.
fn browser_overhead_warning(input: &HealthInput) -> Option<String> {
    let calibration = input.calibration?;
    if input.is_too_short_to_evaluate() || calibration.requests_per_s <= 0.0 {
        return None;
    }
    let rate = (input.measured_counts().successes() + input.measured_counts().errors()) as f64
        / input.measured_duration().as_secs();
    let overhead = calibration.overhead_p50_us;
    if rate > MAX_FRACTION_OF_BROWSER_RATE * calibration.requests_per_s {
        Some(format!(
            "{}/s is more than half of what this browser reaches against a no-op server ({}/s): \
             the browser itself may be the bottleneck.",
            format_three_significant_digits(rate),
            format_three_significant_digits(calibration.requests_per_s)
        ))
    } else if input.service_p50_us > 0
        && overhead as f64 > MAX_DELAY_FRACTION_OF_P50 * input.service_p50_us as f64
    {
        Some(format!(
            "A request to a no-op server takes {} here, against a service p50 of {}: much of the \
             latency may be browser overhead.",
            Micros(overhead),
            Micros(input.service_p50_us)
        ))
    } else {
        None
    }
}

fn littles_law_warning(input: &HealthInput, annotations: &[DisturbanceSpan]) -> Option<String> {
    let failing = annotations.iter().filter(|a| a.kind == DisturbanceKind::NotClosed).count();
    let ratio = input
        .recorder
        .littles_law_ratio(input.now)
        .filter(|_| input.is_finished && !input.is_too_short_to_evaluate());
    let whole = ratio.filter(|ratio| (ratio - 1.0).abs() > LITTLES_LAW_TOLERANCE);
    match (whole, failing) {
        (Some(littles_law_ratio), _) => Some(format!(
            "Some request time was not recorded correctly: the recorded latencies add up to \
             {littles_law_ratio:.2} times the time that requests were in flight. The load \
             generator may have been overloaded."
        )),
        (None, 1..) => Some(format!(
            "Some request time was not recorded correctly in {failing} of the run's 5 s windows. \
             See the marked times."
        )),
        _ => None,
    }
}

fn cpu_pressure_warning(input: &HealthInput) -> Option<String> {
    let share = input.disturbed_fraction(DisturbanceKind::Pressure);
    let lag = input.instrument.heartbeat_lag();
    // If timers were hardly late, the page itself kept up.
    let timers_on_time = lag.len() >= 100 && !input.is_significant_delay(lag);
    let max_fraction = if timers_on_time {
        MAX_CPU_PRESSURE_FRACTION_IF_ON_TIME
    } else {
        MAX_CPU_PRESSURE_FRACTION
    };
    (share > max_fraction && !input.is_too_short_to_evaluate()).then(|| {
        format!(
            "The load generator's CPU was busy for {}% of the time: latencies can be too long. \
             Close other programs and run again.",
            format_three_significant_digits(100.0 * share)
        )
    })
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
    for (second, littles_law_ratio) in failing {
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
    let format_p50_p99 = |h: &Histogram<u64>| {
        format!(
            "p50 {}, p99 {}",
            Micros(h.value_at_quantile(0.5)),
            Micros(h.value_at_quantile(0.99))
        )
    };
    let mut list = Vec::new();
    for (label, histogram) in [
        (
            if input.in_browser { BROWSER_STALL_FACT } else { "wait for new connections" },
            recorder.browser_stall_histogram(),
        ),
        ("time by the nodes' own word (Server-Timing)", recorder.server_time_histogram()),
        ("cost of redirects", recorder.redirect_time_histogram()),
        (HEARTBEAT_LAG_FACT, input.instrument.heartbeat_lag()),
    ] {
        if !histogram.is_empty() {
            list.push((label.into(), format_p50_p99(histogram)));
        }
    }
    list.extend(
        mean_pauses_by_reason(input)
            .into_iter()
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
    if let Some(c) = input.calibration {
        let service = c.service_p50_us.map(|us| format!(" (service p50 {})", Micros(us)));
        let text = format!(
            "{}/s with {} in flight{}; single request p50 {}, p99 {}",
            format_three_significant_digits(c.requests_per_s),
            c.in_flight,
            service.unwrap_or_default(),
            Micros(c.overhead_p50_us),
            Micros(c.overhead_p99_us)
        );
        list.push((CALIBRATION_FACT.into(), text));
    }
    list
}

#[cfg(test)]
mod tests {
    use fwit_plan::plan::BaseUrl;

    use super::*;

    #[test]
    fn mentions_proxy_limit_above_32_remote_connections() {
        let nodes = |host: &str, count: usize| -> Vec<NodeConfig> {
            let url = BaseUrl::parse(&format!("http://{host}")).unwrap();
            vec![
                NodeConfig {
                    raft: None,
                    admin: None,
                    name: "n1".into(),
                    url,
                    extra_addresses: Vec::new()
                };
                count
            ]
        };
        assert!(proxy_limit_hint(&nodes("db.example", 6)).contains("32 connections"));
        assert_eq!(proxy_limit_hint(&nodes("db.example", 5)), "");
        assert_eq!(proxy_limit_hint(&nodes("127.0.0.1:7101", 20)), "");
    }
}
