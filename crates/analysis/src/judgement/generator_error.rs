//! Bounds the error that the load generator itself adds to a figure. docs/reference/latency.md
//! describes the rules for users, and `cargo xtask prove delays` checks them.

use fwit_quantities::sides::Sides;
use fwit_run_file::format::RunFile;
use fwit_run_file::warning::WarningKind;
use serde::{Deserialize, Serialize};

use super::metric::Metric;
use super::statistic::{Scope, Statistic};
use crate::run::view::{LatencyBreakdown, Measure};

/// Even an idle browser delays a request by up to this, µs. What both sides share of it belongs to
/// the instrument, and can't reverse a direction.
const IDLE_BROWSER_DELAY_US: f64 = 5_000.0;
/// The same for the p99 of its timers' lateness, µs.
const IDLE_BROWSER_STALL_US: f64 = 10_000.0;
/// Stalls that affect few requests can exceed a median. So at most this share of a native figure
/// counts as delay.
const MAX_NATIVE_DELAY_SHARE: f64 = 0.9;
/// Two sides have had the same connection limit if their requests in flight differ by less.
const SAME_CONCURRENCY_FACTOR: f64 = 1.15;

/// The released names for why a browser left a figure undecided.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum BrowserLimit {
    /// It was busy, or had too few connections.
    Overloaded,
    TooSmall,
}

type Side<'a> = &'a [&'a GeneratorProfile];

fn mean_of(side: Side, value_of: impl Fn(&GeneratorProfile) -> f64) -> f64 {
    side.iter().map(|profile| value_of(profile)).sum::<f64>() / side.len().max(1) as f64
}

fn shared_delay(baseline: Side, candidate: Side) -> SharedDelay {
    let lower_of = |value_of: fn(&GeneratorProfile) -> f64, limit: f64| {
        let of_browser = |run: &GeneratorProfile| {
            if run.kind == LoadGenerator::Browser { value_of(run) } else { 0.0 }
        };
        mean_of(baseline, of_browser).min(mean_of(candidate, of_browser)).min(limit)
    };
    SharedDelay {
        delay_us: lower_of(|run| run.delay_us, IDLE_BROWSER_DELAY_US),
        stall_us: lower_of(|run| run.stall_us, IDLE_BROWSER_STALL_US),
    }
}

/// Whether clients waited for connections, unless the other side had no more requests in flight for
/// the same reason.
fn had_fewer_connections(side: Side, other: Side) -> bool {
    let has_waited = |side| mean_of(side, |run| f64::from(run.has_waited_for_connections)) > 0.5;
    let in_flight = |side| mean_of(side, |run| run.in_flight);
    let is_equally_limited =
        has_waited(other) && in_flight(other) <= SAME_CONCURRENCY_FACTOR * in_flight(side);
    has_waited(side) && !is_equally_limited
}

/// How far the true ratio of an estimate may be from the measured one.
///
/// It works on costs, of which less is better: latencies, and the inverse of a throughput.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct GeneratorError {
    /// The largest delay in each side's cost, as a share of the baseline's cost.
    baseline_delay: f64,
    candidate_delay: f64,
    /// Whether the true ratio of the costs may be any lower or any higher, because a side waited for
    /// connections.
    may_be_any_lower: bool,
    may_be_any_higher: bool,
    /// Whether each side may have all of its delay or none, as in a browser or under throttling.
    /// Otherwise the native engine has timed its own thread, and both have the same share of theirs.
    are_delays_independent: bool,
    pub browser: Option<BrowserLimit>,
}

impl GeneratorError {
    /// `values` are the metric's, of the baseline and of the candidate.
    pub(super) fn between(
        baseline: Side,
        candidate: Side,
        metric: &Metric,
        measure: Measure,
        values: Sides<f64>,
    ) -> GeneratorError {
        let is_throughput = metric.statistic == Statistic::Throughput;
        if !is_throughput && (!metric.is_latency() || measure == Measure::Wait) {
            return GeneratorError::default();
        }
        let shared = shared_delay(baseline, candidate);
        let error_us = |run: &GeneratorProfile| run.error_us(metric, measure, shared);
        let Sides { baseline: before, candidate: after } = values;
        let (baseline_delay, candidate_delay) = if is_throughput {
            let share = |run: &GeneratorProfile| {
                run.cycle_us.map_or(0.0, |cycle_us| error_us(run) / cycle_us)
            };
            let cost = if after > 0.0 { before / after } else { 1.0 };
            (mean_of(baseline, share), mean_of(candidate, share) * cost)
        } else {
            (
                mean_of(baseline, error_us) / before.max(1.0),
                mean_of(candidate, error_us) / before.max(1.0),
            )
        };
        let baseline_waited = had_fewer_connections(baseline, candidate);
        let candidate_waited = had_fewer_connections(candidate, baseline);
        // The wait lightens the cluster's load, but lowers the throughput and is part of a response time.
        let (may_be_any_lower, may_be_any_higher) = if is_throughput || measure == Measure::Response
        {
            (candidate_waited, baseline_waited)
        } else {
            (baseline_waited, candidate_waited)
        };
        let runs = || baseline.iter().chain(candidate);
        let is_overloaded = runs().any(|run| run.was_busy || run.has_waited_for_connections);
        let limit = if is_overloaded { BrowserLimit::Overloaded } else { BrowserLimit::TooSmall };
        let browser = runs().any(|run| run.kind == LoadGenerator::Browser).then_some(limit);
        GeneratorError {
            baseline_delay,
            candidate_delay,
            may_be_any_lower,
            may_be_any_higher,
            are_delays_independent: browser.is_some() || runs().any(|run| run.was_throttled),
            browser,
        }
    }

    /// The lowest and the highest true ratio of the costs, if this one is measured.
    pub(super) fn cost_range(&self, measured: f64) -> [f64; 2] {
        let [low, high] = self.range_of_delays(measured);
        [
            if self.may_be_any_lower { 0.0 } else { low },
            if self.may_be_any_higher { f64::INFINITY } else { high },
        ]
    }

    fn range_of_delays(&self, measured: f64) -> [f64; 2] {
        let GeneratorError { baseline_delay, candidate_delay, .. } = *self;
        if baseline_delay == 0.0 && candidate_delay == 0.0 {
            return [measured; 2];
        }
        if self.are_delays_independent {
            return [
                (measured - candidate_delay).max(0.0),
                measured / (1.0 - baseline_delay).max(0.0),
            ];
        }
        let largest_share = baseline_delay.max(candidate_delay / measured);
        let scale = (MAX_NATIVE_DELAY_SHARE / largest_share).min(1.0);
        let without_delay = (measured - scale * candidate_delay) / (1.0 - scale * baseline_delay);
        [measured.min(without_delay), measured.max(without_delay)]
    }

    /// Whether a wait for connections alone could explain this ratio of the costs.
    pub(super) fn is_explained_by_wait(&self, measured: f64) -> bool {
        let explains_rise = self.may_be_any_lower && measured >= 1.0;
        let explains_fall = self.may_be_any_higher && measured <= 1.0;
        explains_rise || explains_fall
    }

    /// Whether a side had fewer connections than its clients needed.
    pub fn has_wait(&self) -> bool {
        self.may_be_any_lower || self.may_be_any_higher
    }
}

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
    kind: LoadGenerator,
    /// Of a typical hop, µs.
    delay_us: f64,
    /// What the slowest requests may have in addition, µs.
    stall_us: f64,
    /// Whether the page's clock has timed the requests, so that all latencies include the browser.
    uses_page_clock: bool,
    /// In a closed load, the mean time from one request of a client to its next, µs.
    cycle_us: Option<f64>,
    /// Only the scopes that have redirected requests.
    redirected_shares: Vec<(Scope, f64)>,
    has_waited_for_connections: bool,
    /// The mean of that wait, µs.
    connection_wait_us: f64,
    in_flight: f64,
    was_busy: bool,
    was_throttled: bool,
}

impl GeneratorProfile {
    /// `parts` are those of all requests.
    pub(super) fn new(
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
        let cycle_us =
            is_closed.then(|| 1e6 * f64::from(file.plan.load.total_clients()) / rate_per_s);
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

    pub(super) fn kind(&self) -> LoadGenerator {
        self.kind
    }

    /// The most that it has added to a median cluster latency, µs.
    pub(super) fn median_error_us(&self, scope: Scope) -> f64 {
        let median = Metric::new(Statistic::Percentile(0.5), scope);
        self.error_us(&median, Measure::Cluster, SharedDelay::default())
    }

    /// The most that the generator has added to a latency, or to a client's cycle, µs. `shared` is
    /// left out.
    fn error_us(&self, metric: &Metric, measure: Measure, shared: SharedDelay) -> f64 {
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
struct SharedDelay {
    delay_us: f64,
    stall_us: f64,
}

/// The mean and the p99 of a timer's lateness on an idle machine, µs. They come from the timers'
/// resolution, and delay no response.
const IDLE_MEAN_US: f64 = 1_200.0;
const IDLE_P99_US: f64 = 2_000.0;
/// A stall of this length is a single freeze, and not a part of the usual lateness, µs.
const MIN_FREEZE_US: f64 = 1e6;
/// A lower mean lateness also occurs if other programs only compete for the CPU, µs.
const MIN_THROTTLED_MEAN_US: f64 = 5_000.0;
/// The stalled shares of the time that count as throttling. An estimate far above 1 means a steady
/// lateness instead of stalls.
const THROTTLED_SHARES: std::ops::Range<f64> = 0.4..1.5;

/// Derives the delay of the native engine's requests from how late its timers were.
#[derive(Clone, Copy, Debug)]
struct NativeDelay {
    /// Of a typical request, µs.
    typical_us: f64,
    /// Of the slowest requests, µs.
    tail_us: f64,
    /// Whether the engine was stopped again and again for much of the time, as by a CPU quota.
    is_throttled: bool,
}

impl NativeDelay {
    /// `cycle_us` is the mean time between the requests of a client, in a closed load.
    fn new([mean_lateness_us, p99_lateness_us]: [f64; 2], cycle_us: Option<f64>) -> NativeDelay {
        let mean_us = (mean_lateness_us - IDLE_MEAN_US).max(0.0);
        let stall_us = (p99_lateness_us - IDLE_P99_US).max(mean_us);
        // During a stall, a timer is on average late by half of its length.
        let stalled_share = 2.0 * mean_us / stall_us.max(1.0);
        let is_freeze = stall_us >= MIN_FREEZE_US;
        let is_throttled = !is_freeze
            && mean_us > MIN_THROTTLED_MEAN_US
            && THROTTLED_SHARES.contains(&stalled_share);
        let typical_us = match cycle_us {
            // Clients fall into step with the stalls, so each request may wait for a whole one.
            _ if is_throttled => stall_us,
            // Clients send nothing during a freeze, so it delays only one request of each.
            Some(cycle_us) if is_freeze => mean_us.min(stalled_share * cycle_us),
            _ => mean_us,
        };
        NativeDelay { typical_us, tail_us: stall_us, is_throttled }
    }
}

#[cfg(test)]
mod tests;
