//! Warnings that the measured times are inaccurate: coarse clocks, late timers, or a busy machine.

use fwit_engine::cluster::addresses::CONNECTIONS_PER_ORIGIN;
use fwit_plan::plan::{LoadModel, NodeConfig};
use fwit_quantities::units::{Micros, format_three_significant_digits};
use fwit_run_file::health::{DisturbanceKind, DisturbanceSpan};
use hdrhistogram::Histogram;

use super::HealthInput;

/// Warn if a larger fraction of the service times comes from the page's clock.
const MAX_PAGE_CLOCK_FRACTION: f64 = 0.01;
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
/// Warn above this fraction of the browser's calibrated maximum rate.
const MAX_FRACTION_OF_BROWSER_RATE: f64 = 0.5;
/// Tolerance for Little's law over the whole window, because clocks are rounded.
const LITTLES_LAW_TOLERANCE: f64 = 0.02;
/// Number of timer samples needed to estimate the client-side delay.
const MIN_DELAY_SAMPLES: u64 = 20;
/// With fewer samples, the p99 of a delay is not evaluated.
const MIN_HEARTBEATS: u64 = 100;
const MIN_SEND_DELAY_SAMPLES: u64 = 300;
/// Chromium's limit on connections through a proxy, across all nodes.
const MAX_PROXY_CONNECTIONS: usize = 32;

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

/// Browsers occasionally lose a timing entry. For a node without `Timing-Allow-Origin`, all of them
/// are missing.
pub(super) fn page_clock_warning(input: &HealthInput) -> Option<String> {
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

pub(super) fn suspension_warning(input: &HealthInput) -> Option<String> {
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
pub(super) fn late_timers_warning(input: &HealthInput) -> Option<String> {
    let lag = input.instrument.heartbeat_lag();
    let is_repeated = input.instrument.count_late_heartbeats(Micros(input.p50_delay_limit_us()))
        >= MIN_LATE_HEARTBEATS;
    (lag.len() >= MIN_HEARTBEATS && is_repeated && input.is_significant_delay(lag)).then(|| {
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
pub(super) fn client_delay_mean_and_p99(lag: &Histogram<u64>) -> Option<[u64; 2]> {
    let delays = [lag.mean() as u64, lag.value_at_quantile(0.99)];
    (lag.len() >= MIN_DELAY_SAMPLES).then(|| delays.map(|us| us.saturating_sub(lag.min())))
}

pub(super) fn send_delay_warning(input: &HealthInput) -> Option<String> {
    let stall = input.recorder.browser_stall_histogram();
    if stall.len() < MIN_SEND_DELAY_SAMPLES || !input.is_significant_delay(stall) {
        return None;
    }

    let p50 = Micros(stall.value_at_quantile(0.5));
    let p99 = Micros(stall.value_at_quantile(0.99));
    if !input.in_browser {
        return Some(format!(
            "Requests waited for a new connection or a busy machine before they were sent: p50 \
             {p50}, p99 {p99}. Service times do not include this wait."
        ));
    }
    let proxy = proxy_limit_hint(&input.plan.cluster.nodes);
    Some(format!(
        "Requests waited inside the browser before they were sent: p50 {p50}, p99 {p99}. The cause \
         is the browser's own queue, a preflight or a busy machine. Service times do not include \
         this wait, but it lowers the rate.{proxy}"
    ))
}

fn proxy_limit_hint(nodes: &[NodeConfig]) -> &'static str {
    let remote = nodes.iter().filter(|n| !n.url.is_loopback());
    let addresses: usize = remote.map(|node| node.request_target_urls().count()).sum();
    if addresses * CONNECTIONS_PER_ORIGIN as usize > MAX_PROXY_CONNECTIONS {
        " Through a proxy, the browser opens only 32 connections: let it reach the nodes directly."
    } else {
        ""
    }
}

/// Compares the run with this browser's calibration against a no-op server.
pub(super) fn browser_overhead_warning(input: &HealthInput) -> Option<String> {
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

pub(super) fn littles_law_warning(
    input: &HealthInput,
    annotations: &[DisturbanceSpan],
) -> Option<String> {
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

pub(super) fn cpu_pressure_warning(input: &HealthInput) -> Option<String> {
    let share = input.disturbed_fraction(DisturbanceKind::Pressure);
    let lag = input.instrument.heartbeat_lag();
    // If timers were hardly late, the page itself kept up.
    let timers_on_time = lag.len() >= MIN_HEARTBEATS && !input.is_significant_delay(lag);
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
