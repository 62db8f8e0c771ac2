//! What a health check can find, with the numbers that the user is told.

use fwit_engine::cluster::failover::ClientPauseTotals;
use fwit_quantities::units::Micros;
use fwit_run_file::warning::WarningKind;
use hdrhistogram::Histogram;

use crate::connection_limit::ConnectionLimit;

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
