//! Finds delays that the load generator has added to the measured times.

use fwit_engine::cluster::addresses::CONNECTIONS_PER_ORIGIN;
use fwit_plan::plan::{LoadModel, NodeConfig};
use fwit_quantities::units::Micros;
use fwit_run_file::health::DisturbanceKind;
use hdrhistogram::Histogram;

use super::HealthInput;
use super::finding::{DelayPercentiles, Finding};
use super::limits::{MAX_FRACTION_OF_BROWSER_RATE, MAX_PROXY_CONNECTIONS};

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

#[cfg(test)]
mod tests {
    use fwit_plan::plan::BaseUrl;

    use super::*;
    use crate::health::wording::describe_finding;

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
