//! What a health check can find, with the numbers that the user is told.

use fwit_engine::load::backoff::ClientPauseTotals;
use fwit_quantities::units::{Micros, format_three_significant_digits};
use fwit_run_file::text_format::format_integer;
use fwit_run_file::warning::WarningKind;
use hdrhistogram::Histogram;

use crate::connection_limit::ConnectionLimit;
use crate::littles_law::INTERVAL_S;

#[derive(Debug)]
pub(super) enum Finding<'a> {
    ResourceShortage {
        reason: &'a str,
        requests: u64,
    },
    /// The numbers are means over the measured window.
    ClientsWaited {
        limit: ConnectionLimit,
        clients: f64,
        waiting: f64,
        in_flight: f64,
    },
    UntrustedLeader {
        origins: Vec<&'a str>,
        failed_requests: u64,
        in_browser: bool,
    },
    DroppedRequests {
        dropped: u64,
        due: u64,
        queue_max: u32,
    },
    /// Without a `limit`, the cluster was the cause.
    RateNotSustained {
        offered_per_s: f64,
        reached_per_s: f64,
        limit: Option<ConnectionLimit>,
    },
    PageClock {
        from_page_clock: u64,
        all: u64,
        lacks_timing_header: bool,
    },
    Frozen(Micros),
    ClockStep,
    LateTimers {
        delay: DelayPercentiles,
        max: Micros,
        lowers_throughput: bool,
    },
    NativeSendDelay(DelayPercentiles),
    BrowserSendDelay {
        delay: DelayPercentiles,
        exceeds_proxy_limit: bool,
    },
    NewConnections {
        new: u64,
        timed_requests: u64,
        in_browser: bool,
    },
    CachedResponses(u64),
    NearBrowserRate {
        rate_per_s: f64,
        browser_per_s: f64,
    },
    BrowserOverhead {
        overhead: Micros,
        service_p50: Micros,
    },
    /// The ratio of Little's law over the whole measured window.
    UnaccountedTime(f64),
    /// The number of intervals in which Little's law does not hold.
    UnaccountedIntervals(usize),
    /// The fraction of the time.
    CpuPressure(f64),
    ClientsPaused(ClientPauseTotals),
    /// The mean time to open a connection.
    ConnectTime(Micros),
    /// The number of writes that lost their connection.
    ResentWrites(u64),
    SeriesTruncated {
        from_second: u32,
    },
    TooShort,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct DelayPercentiles {
    pub p50: Micros,
    pub p99: Micros,
}

impl DelayPercentiles {
    pub fn of(delays: &Histogram<u64>) -> DelayPercentiles {
        DelayPercentiles {
            p50: Micros(delays.value_at_quantile(0.5)),
            p99: Micros(delays.value_at_quantile(0.99)),
        }
    }
}

impl Finding<'_> {
    pub fn kind(&self) -> WarningKind {
        match self {
            Finding::ResourceShortage { .. } => WarningKind::ResourceLimit,
            Finding::ClientsWaited { .. } => WarningKind::ConnectionLimit,
            Finding::UntrustedLeader { .. } => WarningKind::UntrustedLeader,
            Finding::DroppedRequests { .. } => WarningKind::DroppedRequests,
            Finding::RateNotSustained { .. } => WarningKind::RateNotSustained,
            Finding::PageClock { .. } => WarningKind::PageClock,
            Finding::Frozen(_) | Finding::ClockStep => WarningKind::Suspended,
            Finding::LateTimers { .. } => WarningKind::LateTimers,
            Finding::NativeSendDelay(_) | Finding::BrowserSendDelay { .. } => {
                WarningKind::SendDelay
            }
            Finding::NewConnections { .. } => WarningKind::NewConnections,
            Finding::CachedResponses(_) => WarningKind::CachedResponses,
            Finding::NearBrowserRate { .. } | Finding::BrowserOverhead { .. } => {
                WarningKind::BrowserOverhead
            }
            Finding::UnaccountedTime(_) | Finding::UnaccountedIntervals(_) => {
                WarningKind::LittlesLaw
            }
            Finding::CpuPressure(_) => WarningKind::CpuPressure,
            Finding::ClientsPaused(_) => WarningKind::ClientsPaused,
            Finding::ConnectTime(_) => WarningKind::ConnectTime,
            Finding::ResentWrites(_) => WarningKind::RepeatedWrites,
            Finding::SeriesTruncated { .. } => WarningKind::SeriesTruncated,
            Finding::TooShort => WarningKind::TooShort,
        }
    }
}

/// A mean number of clients that is this close to a whole number is shown as one. It differs more
/// if clients were added or removed during the run.
const WHOLE_NUMBER_TOLERANCE: f64 = 0.05;

pub(super) fn describe_finding(finding: Finding<'_>) -> String {
    let digits = format_three_significant_digits;
    match finding {
        Finding::ResourceShortage { reason, requests } => {
            let count = format_integer(requests);
            format!("{count} requests count as aborted, and not as the cluster's errors: {reason}.")
        }
        Finding::ClientsWaited { limit, clients, waiting, in_flight } => {
            let is_whole = (clients - clients.round()).abs() < WHOLE_NUMBER_TOLERANCE;
            let all = if is_whole { format!("{clients:.0}") } else { digits(clients) };
            let (limit, remedy) = (limit.name(), limit.remedy());
            format!(
                "{} of {all} clients waited for a connection on average, because of {limit}. \
                 There were {} requests in flight. {remedy}, or take the wait into account.",
                digits(waiting),
                digits(in_flight)
            )
        }
        Finding::UntrustedLeader { origins, failed_requests, in_browser } => format!(
            "Nodes name a leader at {}, which the plan does not name: the API key was not sent \
             there ({failed_requests} requests failed as not leader). Add the node, or trust its \
             origin{}.",
            origins.join(", "),
            if in_browser { "" } else { " (--trust)" }
        ),
        Finding::DroppedRequests { dropped, due, queue_max } => format!(
            "{dropped} of {due} requests were dropped when they were due: {queue_max} were \
             already waiting for a connection. Latencies do not include them. Lower the rate, or \
             increase the queue size."
        ),
        Finding::RateNotSustained { offered_per_s, reached_per_s, limit } => {
            let reason = match limit {
                Some(limit) => {
                    format!("Requests waited because of {}. {}.", limit.name(), limit.remedy())
                }
                None => "The cluster could not handle more requests.".into(),
            };
            format!(
                "Offered {}/s, reached {}/s: the rate was not sustained. {reason} Response times \
                 grow with the length of such a run.",
                digits(offered_per_s),
                digits(reached_per_s)
            )
        }
        Finding::PageClock { from_page_clock, all, lacks_timing_header } => {
            let advice = if lacks_timing_header {
                "Let every node send “Timing-Allow-Origin: *”."
            } else {
                "Safari and other WebKit browsers don't time concurrent requests to one URL \
                 separately; Chromium and Firefox do."
            };
            format!(
                "{from_page_clock} of {all} service times use JavaScript timing, so they include \
                 browser overhead. {advice}"
            )
        }
        Finding::Frozen(suspended) => format!(
            "fwit was frozen for {suspended}, probably because the machine was overloaded or \
             asleep. Latencies of requests in flight at that time are too high."
        ),
        Finding::ClockStep => {
            "The system clock changed, or the machine slept, during the run: see the marked times."
                .into()
        }
        Finding::LateTimers { delay, max, lowers_throughput } => {
            let rate = if lowers_throughput { ", and the throughput too low" } else { "" };
            format!(
                "The load generator was overloaded: latencies can be {} too long (p50), or {} \
                 (p99){rate}. The longest client-side delay was {max}. Close other programs and \
                 run again.",
                delay.p50, delay.p99
            )
        }
        Finding::NativeSendDelay(DelayPercentiles { p50, p99 }) => format!(
            "Requests waited for a new connection or a busy machine before they were sent: p50 \
             {p50}, p99 {p99}. Service times do not include this wait."
        ),
        Finding::BrowserSendDelay { delay: DelayPercentiles { p50, p99 }, exceeds_proxy_limit } => {
            let proxy = if exceeds_proxy_limit {
                format!(
                    " Through a proxy, the browser opens only {MAX_PROXY_CONNECTIONS} connections: \
                     let it reach the nodes directly."
                )
            } else {
                String::new()
            };
            format!(
                "Requests waited inside the browser before they were sent: p50 {p50}, p99 {p99}. \
                 The cause is the browser's own queue, a preflight or a busy machine. Service \
                 times do not include this wait, but it lowers the rate.{proxy}"
            )
        }
        Finding::NewConnections { new, timed_requests: timed, in_browser } => {
            let others = if in_browser {
                "a proxy, or WebKit on Linux, which opens one for every POST"
            } else {
                "or a proxy"
            };
            format!(
                "{new} of {timed} successful requests opened a new connection: something closes \
                 them (keep-alive off or short, {others}). Each one costs a round trip or more."
            )
        }
        Finding::CachedResponses(cached) => format!(
            "{cached} responses came from the browser's cache instead of the nodes: with an API \
             key the browser may cache responses. Send “Cache-Control: no-store”."
        ),
        Finding::NearBrowserRate { rate_per_s, browser_per_s } => format!(
            "{}/s is more than {} of what this browser reaches against a no-op server ({}/s): \
             the browser itself may be the bottleneck.",
            digits(rate_per_s),
            MAX_FRACTION_OF_BROWSER_RATE.name,
            digits(browser_per_s)
        ),
        Finding::BrowserOverhead { overhead, service_p50 } => format!(
            "A request to a no-op server takes {overhead} here, against a service p50 of \
             {service_p50}: much of the latency may be browser overhead."
        ),
        Finding::UnaccountedTime(littles_law_ratio) => format!(
            "Some request time was not recorded correctly: the recorded latencies add up to \
             {littles_law_ratio:.2} times the time that requests were in flight. The load \
             generator may have been overloaded."
        ),
        Finding::UnaccountedIntervals(failing) => format!(
            "Some request time was not recorded correctly in {failing} of the run's {INTERVAL_S} \
             s windows. See the marked times."
        ),
        Finding::CpuPressure(share) => format!(
            "The load generator's CPU was busy for {}% of the time: latencies can be too long. \
             Close other programs and run again.",
            digits(100.0 * share)
        ),
        Finding::ClientsPaused(totals) => {
            let pauses = labeled_pauses(totals).map(|(time, reason)| format!("{time} {reason}"));
            format!(
                "On average, each client paused for {}.",
                Vec::from_iter(pauses).join(", and for ")
            )
        }
        Finding::ConnectTime(mean) => format!(
            "A new connection took {mean} (mean), which the latencies leave out. \
             --disable-keepalive includes it."
        ),
        Finding::ResentWrites(count) => format!(
            "{count} writes lost their connection. Chromium automatically resends a POST when a \
             reused connection is reset, so the cluster may have executed more writes than were \
             issued."
        ),
        Finding::SeriesTruncated { from_second: second } => format!(
            "From second {second} on, the run was too long to keep latencies second by second. \
             Those of the whole run are complete."
        ),
        Finding::TooShort => {
            let seconds = MIN_EVALUATION_TIME.as_secs();
            format!("Less than {seconds} s were measured: too short to check timing accuracy.")
        }
    }
}

/// The times that are not zero, each with its reason.
pub(super) fn labeled_pauses(
    totals: ClientPauseTotals,
) -> impl Iterator<Item = (Micros, &'static str)> {
    let ClientPauseTotals { after_failures, retry_after, .. } = totals;
    let all =
        [(after_failures, "after failed connections"), (retry_after, "because of Retry-After")];
    all.into_iter().filter(|(time, _)| *time > Micros::ZERO)
}

/// Rates and fractions are not evaluated until this much time has been measured.
pub(super) const MIN_EVALUATION_TIME: Micros = Micros(3_000_000);

/// Chromium's limit on connections through a proxy, across all nodes.
pub(super) const MAX_PROXY_CONNECTIONS: usize = 32;

/// Warn above this fraction of the browser's calibrated maximum rate.
pub(super) const MAX_FRACTION_OF_BROWSER_RATE: NamedFraction =
    NamedFraction { value: 0.5, name: "half" };

/// A fraction that a text gives in words.
pub(super) struct NamedFraction {
    pub value: f64,
    pub name: &'static str,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn new_connections_are_attributed_to_webkit_only_in_a_browser() {
        for in_browser in [false, true] {
            let finding = Finding::NewConnections { new: 90, timed_requests: 100, in_browser };
            assert_eq!(describe_finding(finding).contains("WebKit"), in_browser);
        }
    }
}
