//! Finds the load generator's own problems: delays, unsent load, clocks and connections.

use fwit_engine::cluster::addresses::CONNECTIONS_PER_ORIGIN;
use fwit_engine::load::backoff::ClientPauseTotals;
use fwit_engine::recorder::Recorder;
use fwit_plan::plan::{LoadModel, NodeConfig};
use fwit_plan::protocol::OperationKind;
use fwit_quantities::sample::RequestOutcome;
use fwit_quantities::units::Micros;
use fwit_run_file::health::{DisturbanceKind, DisturbanceSpan};
use hdrhistogram::Histogram;

use super::HealthInput;
use super::finding::{
    DelayPercentiles, Finding, MAX_FRACTION_OF_BROWSER_RATE, MAX_PROXY_CONNECTIONS,
};
use crate::connection_limit::MAX_WAITING_CLIENT_FRACTION;

/// A client-side delay is significant if its p50 exceeds this fraction of the service p50.
const MAX_DELAY_FRACTION_OF_P50: f64 = 0.1;
/// A client-side delay is also significant if its p99 exceeds this fraction of the service p99.
/// Delay and service time are independent: a delay whose p99 is half of the service p99 increases
/// the p99 of the sum by about a seventh. A tenth of the p50 does the same to the p50 of the sum.
const MAX_DELAY_FRACTION_OF_P99: f64 = 0.5;
/// Delays below this p50 and p99 are the normal cost of timers and of starting a request.
const DELAY_P50_FLOOR_US: u64 = 5_000;
const DELAY_P99_FLOOR_US: u64 = 10_000;
/// A warning needs at least this many late heartbeats. A late heartbeat is counted once for each
/// one that was missed, so a single stall of 150 ms is 1 % of the first ten seconds, and every
/// machine has one now and then.
const MIN_LATE_HEARTBEATS: u64 = 3;
/// Warn if the CPU is under pressure for a larger fraction of the time. A busy page alone causes a
/// tenth.
const MAX_CPU_PRESSURE_FRACTION: f64 = 0.25;
/// The limit that applies if the page's timers were on time. A local cluster and the page alone
/// cause pressure half of the time.
const MAX_CPU_PRESSURE_FRACTION_IF_ON_TIME: f64 = 0.75;
/// Number of timer samples needed to estimate the client-side delay.
const MIN_DELAY_SAMPLES: u64 = 20;
/// With fewer samples, the p99 of a delay is not evaluated.
const MIN_HEARTBEATS: u64 = 100;
const MIN_SEND_DELAY_SAMPLES: u64 = 300;

impl HealthInput<'_> {
    /// The p50 above which a client-side delay is significant for these service times.
    fn p50_delay_limit_us(&self) -> u64 {
        let limit = (MAX_DELAY_FRACTION_OF_P50 * self.service_p50_us as f64) as u64;
        limit.max(DELAY_P50_FLOOR_US)
    }

    fn p99_delay_limit_us(&self) -> u64 {
        let limit = (MAX_DELAY_FRACTION_OF_P99 * self.service_p99_us as f64) as u64;
        limit.max(DELAY_P99_FLOOR_US)
    }

    fn is_significant_delay(&self, delay: &Histogram<u64>) -> bool {
        delay.value_at_quantile(0.5) > self.p50_delay_limit_us()
            || delay.value_at_quantile(0.99) > self.p99_delay_limit_us()
    }
}

/// Missed heartbeats are included, so a p99 above the limit means that for 1 % of the time a timer
/// would have been late by more than the limit.
pub(super) fn find_late_timers(input: &HealthInput) -> Option<Finding<'static>> {
    let lag = input.instrument.heartbeat_lag();
    let is_repeated = input.instrument.count_late_heartbeats(Micros(input.p50_delay_limit_us()))
        >= MIN_LATE_HEARTBEATS;
    (lag.len() >= MIN_HEARTBEATS && is_repeated && input.is_significant_delay(lag)).then(|| {
        Finding::LateTimers {
            delay: DelayPercentiles::of(lag),
            max: Micros(lag.max()),
            // Closed-model clients send fewer requests if responses are delivered late.
            lowers_throughput: matches!(input.plan.load.model, LoadModel::Closed { .. }),
        }
    })
}

/// Mean and p99 of the timers' lateness, minus its constant part.
pub(super) fn client_delay_mean_and_p99(lag: &Histogram<u64>) -> Option<[u64; 2]> {
    let delays = [lag.mean() as u64, lag.value_at_quantile(0.99)];
    (lag.len() >= MIN_DELAY_SAMPLES).then(|| delays.map(|us| us.saturating_sub(lag.min())))
}

pub(super) fn find_send_delay(input: &HealthInput) -> Option<Finding<'static>> {
    let stall = input.recorder.browser_stall_histogram();
    if stall.len() < MIN_SEND_DELAY_SAMPLES || !input.is_significant_delay(stall) {
        return None;
    }

    let delay = DelayPercentiles::of(stall);
    if !input.in_browser {
        return Some(Finding::NativeSendDelay(delay));
    }
    let exceeds_proxy_limit = exceeds_proxy_limit(&input.plan.cluster.nodes);
    Some(Finding::BrowserSendDelay { delay, exceeds_proxy_limit })
}

fn exceeds_proxy_limit(nodes: &[NodeConfig]) -> bool {
    let remote = nodes.iter().filter(|n| !n.url.is_loopback());
    let addresses: usize = remote.map(|node| node.request_target_urls().count()).sum();
    addresses * CONNECTIONS_PER_ORIGIN as usize > MAX_PROXY_CONNECTIONS
}

/// Compares the run with this browser's calibration against a no-op server.
pub(super) fn find_browser_overhead(input: &HealthInput) -> Option<Finding<'static>> {
    let calibration = input.calibration?;
    if input.is_too_short_to_evaluate() || calibration.requests_per_s <= 0.0 {
        return None;
    }
    let rate = (input.measured_counts().successes() + input.measured_counts().errors()) as f64
        / input.measured_duration().as_secs();
    let overhead = calibration.overhead_p50_us;
    if rate > MAX_FRACTION_OF_BROWSER_RATE.value * calibration.requests_per_s {
        Some(Finding::NearBrowserRate {
            rate_per_s: rate,
            browser_per_s: calibration.requests_per_s,
        })
    } else if input.service_p50_us > 0
        && overhead as f64 > MAX_DELAY_FRACTION_OF_P50 * input.service_p50_us as f64
    {
        Some(Finding::BrowserOverhead {
            overhead: Micros(overhead),
            service_p50: Micros(input.service_p50_us),
        })
    } else {
        None
    }
}

pub(super) fn find_cpu_pressure(input: &HealthInput) -> Option<Finding<'static>> {
    let share = input.disturbed_fraction(DisturbanceKind::Pressure);
    let lag = input.instrument.heartbeat_lag();
    // If timers were hardly late, the page itself kept up.
    let timers_on_time = lag.len() >= MIN_HEARTBEATS && !input.is_significant_delay(lag);
    let max_fraction = if timers_on_time {
        MAX_CPU_PRESSURE_FRACTION_IF_ON_TIME
    } else {
        MAX_CPU_PRESSURE_FRACTION
    };
    (share > max_fraction && !input.is_too_short_to_evaluate())
        .then_some(Finding::CpuPressure(share))
}

/// In the open model, the achieved rate may fall short of the offered rate by this fraction.
const MAX_RATE_SHORTFALL: f64 = 0.01;
/// Pauses get a hint if they last at least the measured time divided by this number.
const NOTABLE_PAUSE_DIVISOR: u64 = 20;

/// Requests that fwit itself failed because the reported leader is at an address to which the
/// API key may not be sent.
pub(super) fn find_untrusted_leader<'a>(input: &HealthInput<'a>) -> Option<Finding<'a>> {
    let origins: Vec<_> =
        input.trust.untrusted_leaders().iter().map(|s| s.origin.as_str()).collect();
    let failed_requests = input.trust.failed_requests;
    (failed_requests > 0).then_some(Finding::UntrustedLeader {
        origins,
        failed_requests,
        in_browser: input.in_browser,
    })
}

/// Closed model: clients that wait for connections.
pub(super) fn find_connection_limit(input: &HealthInput) -> Option<Finding<'static>> {
    let in_flight = input.recorder.mean_in_flight(input.now);
    let waiting = input.recorder.mean_waiting(input.now);
    let active = input.recorder.mean_active_clients(input.now);
    (active > 0.0 && waiting > MAX_WAITING_CLIENT_FRACTION * active).then(|| {
        Finding::ClientsWaited {
            limit: input.connection_limit(),
            clients: active,
            waiting,
            in_flight,
        }
    })
}

/// Open model: requests that were dropped because the queue was full.
pub(super) fn find_dropped_requests(input: &HealthInput) -> Option<Finding<'static>> {
    (input.dropped > 0).then_some(Finding::DroppedRequests {
        dropped: input.dropped,
        due: input.due,
        queue_max: input.plan.load.queue_max,
    })
}

/// Open model: compares the requests that were due with those that ended.
pub(super) fn find_rate_not_sustained(input: &HealthInput) -> Option<Finding<'static>> {
    let seconds = input.measured_duration().as_secs();
    if !matches!(input.plan.load.model, LoadModel::Open { .. }) || input.is_too_short_to_evaluate()
    {
        return None;
    }
    let counts = input.measured_counts();
    let Recorder { expected_refusals, measured_polls, .. } = *input.recorder;
    let ended = counts.completed + counts.errors() + expected_refusals + measured_polls;
    let due = input.due as f64;
    let missing = input.due.saturating_sub(ended) as f64;
    // Allow for the number of requests that a healthy cluster would have in flight now. Requests
    // that were in flight when the window began have ended within it.
    let expected_in_flight = due / seconds * input.service_p50_us as f64 / 1e6 + 1.0;
    let in_flight = input.recorder.mean_in_flight(input.now);
    let waiting = input.recorder.mean_waiting(input.now);
    (missing > MAX_RATE_SHORTFALL * due + expected_in_flight).then(|| Finding::RateNotSustained {
        offered_per_s: due / seconds,
        reached_per_s: ended as f64 / seconds,
        limit: (waiting > in_flight).then(|| input.connection_limit()),
    })
}

pub(super) fn find_client_backoff(input: &HealthInput) -> Option<Finding<'static>> {
    let ClientPauseTotals { after_failures, retry_after, .. } = input.paused;
    let longest = after_failures.max(retry_after);
    let is_notable =
        longest > Micros::ZERO && longest.0 * NOTABLE_PAUSE_DIVISOR >= input.measured_duration().0;
    is_notable.then_some(Finding::ClientsPaused(input.paused))
}

/// Warn if a larger fraction of the service times comes from the page's clock.
const MAX_PAGE_CLOCK_FRACTION: f64 = 0.01;
/// Tolerance for Little's law over the whole window, because clocks are rounded.
const LITTLES_LAW_TOLERANCE: f64 = 0.02;

/// Browsers occasionally lose a timing entry. For a node without `Timing-Allow-Origin`, all of them
/// are missing.
pub(super) fn find_page_clock(input: &HealthInput) -> Option<Finding<'static>> {
    let sources = input.recorder.measurements().time_sources;
    let all = sources.page_clock + sources.wire;
    let mut nodes = input.recorder.node_tallies().iter();
    let lacks_timing_header = nodes.any(|node| node.sources.page_clock > 0 && !node.timing_header);
    let is_frequent = sources.page_clock as f64 > MAX_PAGE_CLOCK_FRACTION * all as f64;
    is_frequent.then_some(Finding::PageClock {
        from_page_clock: sources.page_clock,
        all,
        lacks_timing_header,
    })
}

pub(super) fn find_suspension(input: &HealthInput) -> Option<Finding<'static>> {
    let window = input.measured_window();
    let frozen = input.instrument.disturbance_duration(DisturbanceKind::Frozen, window, input.now);
    let suspended = input
        .instrument
        .disturbance_duration(DisturbanceKind::StoodStill, window, input.now)
        .max(frozen);
    let has_clock_step = input.instrument.disturbance_spans(input.now).into_iter().any(|s| {
        s.kind == DisturbanceKind::ClockStep && (window.from..=window.to).contains(&s.from)
    });
    if suspended > Micros::ZERO {
        Some(Finding::Frozen(suspended))
    } else {
        has_clock_step.then_some(Finding::ClockStep)
    }
}

pub(super) fn find_unaccounted_time(
    input: &HealthInput,
    annotations: &[DisturbanceSpan],
) -> Option<Finding<'static>> {
    let failing = annotations.iter().filter(|a| a.kind == DisturbanceKind::NotClosed).count();
    let ratio = input
        .recorder
        .littles_law_ratio(input.now)
        .filter(|_| input.is_finished && !input.is_too_short_to_evaluate());
    let whole = ratio.filter(|ratio| (ratio - 1.0).abs() > LITTLES_LAW_TOLERANCE);
    match (whole, failing) {
        (Some(ratio), _) => Some(Finding::UnaccountedTime(ratio)),
        (None, 1..) => Some(Finding::UnaccountedIntervals(failing)),
        _ => None,
    }
}

/// If a larger fraction of the requests opens a new connection, keep-alive is not working.
const MAX_NEW_CONNECTION_FRACTION: f64 = 0.01;
/// Up to this many new connections are normal, however few requests there are.
const TOLERATED_NEW_CONNECTIONS: u64 = 20;

/// Any number of responses from the browser's cache causes a warning.
pub(super) fn find_cached_responses(input: &HealthInput) -> Option<Finding<'static>> {
    let cached: u64 = input.recorder.node_tallies().iter().map(|n| n.cached).sum();
    (cached > 0).then_some(Finding::CachedResponses(cached))
}

/// New connections beyond those that the load needed and those that replaced a
/// connection lost to a failed request, unless the plan asks for them.
pub(super) fn find_new_connections(input: &HealthInput) -> Option<Finding<'static>> {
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
    let is_excessive = closed > TOLERATED_NEW_CONNECTIONS
        && closed as f64 > MAX_NEW_CONNECTION_FRACTION * timed as f64;
    is_excessive.then_some(Finding::NewConnections {
        new,
        timed_requests: timed,
        in_browser: input.in_browser,
    })
}

/// The time that `Connection: close` costs, and that latencies leave out.
pub(super) fn find_connect_time(input: &HealthInput) -> Option<Finding<'static>> {
    if input.includes_connect_time || !input.plan.cluster.protocol.has_closing_requests() {
        return None;
    }
    let nodes = input.recorder.node_tallies();
    let count: u64 = nodes.iter().map(|node| node.new_connections).sum();
    let total_us: u64 = nodes.iter().map(|node| node.connect_time.0).sum();
    Some(Finding::ConnectTime(Micros(total_us.checked_div(count)?)))
}

/// Chromium resends a POST if its reused connection is reset before the response. A page cannot
/// detect that.
pub(super) fn find_resent_writes(input: &HealthInput) -> Option<Finding<'static>> {
    let operations = input.plan.cluster.protocol.operations();
    let writes =
        |op: u8| operations.get(usize::from(op)).is_some_and(|o| o.kind != OperationKind::Read);
    let broken = input.recorder.errors.groups_by_frequency().into_iter();
    let broken = broken.filter(|(key, _)| key.outcome == RequestOutcome::Network && writes(key.op));
    let count: u64 = broken.map(|(_, tally)| tally.count).sum();
    (count > 0 && input.in_browser).then_some(Finding::ResentWrites(count))
}

#[cfg(test)]
mod tests {
    use fwit_plan::plan::BaseUrl;

    use super::*;
    use crate::health::finding::describe_finding;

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
        assert!(exceeds_proxy_limit(&nodes("db.example", 6)));
        assert!(!exceeds_proxy_limit(&nodes("db.example", 5)));
        assert!(!exceeds_proxy_limit(&nodes("127.0.0.1:7101", 20)));
        let delay = DelayPercentiles { p50: Micros::ZERO, p99: Micros::ZERO };
        let text = |exceeds_proxy_limit| {
            describe_finding(Finding::BrowserSendDelay { delay, exceeds_proxy_limit })
        };
        assert!(text(true).contains("32 connections"));
        assert!(!text(false).contains("proxy"));
    }
}
