//! Bounds the error that the load generator itself adds to a figure. docs/reference/latency.md
//! describes the rules for users, and `cargo xtask prove delays` checks them.

mod native_delay;
mod profile;

use fwit_quantities::sides::Sides;
use serde::Serialize;

use self::profile::SharedDelay;
pub use self::profile::{GeneratorProfile, LoadGenerator};
use super::metric::Metric;
use super::statistic::Statistic;
use crate::run::view::Measure;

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
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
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
#[derive(Clone, Copy, Debug, Default, PartialEq)]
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

#[cfg(test)]
mod tests;
