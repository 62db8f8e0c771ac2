//! What one run shows of the delay that its load generator adds.

use fwit_run_file::format::RunFile;
use fwit_run_file::warning::WarningKind;
use serde::{Deserialize, Serialize};

use super::native_delay::NativeDelay;
use crate::judgement::metric::Metric;
use crate::judgement::statistic::{Scope, Statistic};
use crate::run::view::{LatencyBreakdown, Measure};

/// Without the browser's own timing of requests, their delay is estimated as this many µs plus this
/// multiple of the timers' mean lateness. A request passes between threads four times.
const ASSUMED_BROWSER_DELAY_US: f64 = 2_000.0;
const THREAD_HANDOVERS: f64 = 4.0;
/// Redirects affect a percentile if they are more than this share of the requests above it.
const MIN_REDIRECTED_SHARE: f64 = 0.2;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum LoadGenerator {
    Browser,
    /// The native engine, or a simulation.
    Native,
    /// Its delay is unknown.
    #[default]
    OtherTool,
}

/// What a run shows of its load generator.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct GeneratorProfile {
    pub(super) kind: LoadGenerator,
    /// Of a typical hop, µs.
    pub(super) delay_us: f64,
    /// What the slowest requests may have in addition, µs.
    pub(super) stall_us: f64,
    /// Whether the page's clock has timed the requests, so that all latencies include the browser.
    uses_page_clock: bool,
    /// In a closed load, the mean time from one request of a client to its next, µs.
    pub(super) cycle_us: Option<f64>,
    /// Only the scopes that have redirected requests.
    redirected_shares: Vec<(Scope, f64)>,
    pub(super) has_waited_for_connections: bool,
    /// The mean of that wait, µs.
    connection_wait_us: f64,
    pub(super) in_flight: f64,
    pub(super) was_busy: bool,
    pub(super) was_throttled: bool,
}

impl GeneratorProfile {
    /// `parts` are those of all requests.
    pub(in crate::judgement) fn new(
        file: &RunFile,
        kind: LoadGenerator,
        parts: Option<LatencyBreakdown>,
        rate_per_s: f64,
        redirected_shares: Vec<(Scope, f64)>,
    ) -> GeneratorProfile {
        if kind == LoadGenerator::OtherTool || file.capacity.is_some() {
            return GeneratorProfile::default();
        }
        let [mean_lateness_us, p99_lateness_us] =
            file.health.own_delay_us.unwrap_or_default().map(|us| us as f64);
        let uses_page_clock = file.time_sources.page_clock > file.time_sources.wire;
        let is_closed = !file.plan.load.is_open() && rate_per_s > 0.0;
        let cycle_us = is_closed.then(|| 1e6 * f64::from(file.plan.load.clients) / rate_per_s);
        let native = NativeDelay::new([mean_lateness_us, p99_lateness_us], cycle_us);
        let (delay_us, stall_us) = match (kind, parts.filter(|_| !uses_page_clock)) {
            (LoadGenerator::Browser, Some(parts)) => {
                (parts.browser_us + parts.page_us, p99_lateness_us)
            }
            (LoadGenerator::Browser, None) => {
                (ASSUMED_BROWSER_DELAY_US + THREAD_HANDOVERS * mean_lateness_us, p99_lateness_us)
            }
            _ => (native.typical_us, native.tail_us - native.typical_us),
        };
        let has_waited_for_connections =
            file.health.warning(WarningKind::ConnectionLimit).is_some();
        let wait = parts.filter(|_| has_waited_for_connections);
        GeneratorProfile {
            kind,
            delay_us,
            stall_us,
            uses_page_clock,
            cycle_us,
            redirected_shares,
            has_waited_for_connections,
            connection_wait_us: wait.map_or(0.0, |parts| parts.wait_us),
            in_flight: file.concurrency.effective,
            was_busy: file.health.was_busy(),
            was_throttled: kind == LoadGenerator::Native && native.is_throttled,
        }
    }

    pub fn kind(&self) -> LoadGenerator {
        self.kind
    }

    /// The most that it has added to a median cluster latency, µs.
    pub fn median_error_us(&self, scope: Scope) -> f64 {
        let median = Metric::new(Statistic::Percentile(0.5), scope);
        self.error_us(&median, Measure::Cluster, SharedDelay::default())
    }

    /// The most that the generator has added to a latency, or to a client's cycle, µs. `shared` is
    /// left out.
    pub(super) fn error_us(&self, metric: &Metric, measure: Measure, shared: SharedDelay) -> f64 {
        let stall_us = if metric.is_tail() { self.stall_us - shared.stall_us } else { 0.0 };
        let delay_us = (self.delay_us - shared.delay_us).max(0.0);
        let includes_client = measure == Measure::Response || !metric.is_latency();
        let wait_us = if includes_client { self.connection_wait_us } else { 0.0 };
        if self.kind != LoadGenerator::Browser {
            return wait_us + delay_us + stall_us;
        }
        // The network's own times leave out the browser's queue and the page. They still include the
        // delays of its network process, which are at most as long.
        let factor = if self.uses_page_clock || includes_client { 2.0 } else { 1.0 };
        // A browser reports only when a redirect began and ended.
        let has_redirects =
            matches!(measure, Measure::Cluster | Measure::Response) && self.is_redirected(metric);
        let redirect_us = if has_redirects { self.delay_us } else { 0.0 };
        wait_us + factor * (delay_us + redirect_us) + stall_us.max(0.0)
    }

    fn is_redirected(&self, metric: &Metric) -> bool {
        let share_above =
            if let Statistic::Percentile(p) = metric.statistic { 1.0 - p } else { 0.5 };
        // In a closed load, the rate of one operation depends on all others.
        let scope = if metric.is_latency() { &metric.scope } else { &Scope::All };
        let mut shares = self.redirected_shares.iter();
        shares.any(|(known, share)| known == scope && *share > MIN_REDIRECTED_SHARE * share_above)
    }
}

/// What an idle browser adds to both sides.
#[derive(Clone, Copy, Default)]
pub(super) struct SharedDelay {
    pub(super) delay_us: f64,
    pub(super) stall_us: f64,
}
