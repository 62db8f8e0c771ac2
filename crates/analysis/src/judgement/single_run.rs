//! Decides what explains the latency of a single run: a component of it, or the load generator.

use fwit_quantities::sides::Sides;

use super::generator_error::{GeneratorProfile, LoadGenerator};
use super::profile::RunProfile;
use super::statistic::Scope;
use crate::run::view::{
    LatencyBreakdown, LatencySummary, Measure, OperationKind, Percentile, RunView,
};

/// A part of the mean response time explains it if it exceeds this share.
const MIN_CAUSE_SHARE: f64 = 0.3;
/// A client-side delay is large if it exceeds both this many µs and this share of a median.
const MIN_LARGE_DELAY_US: f64 = 5_000.0;
const MIN_LARGE_DELAY_SHARE: f64 = 0.1;

/// A part of the mean response time, with its mean in µs.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum LatencyCause {
    Wait(f64),
    Redirects(f64),
    Nodes(f64),
}

/// The first part that is large enough to explain the response time.
pub fn find_latency_cause(parts: &LatencyBreakdown) -> Option<LatencyCause> {
    let explains = |us: f64| us > MIN_CAUSE_SHARE * parts.response_us();
    let server_us = parts.server_us.map_or(0.0, |us| us.min(parts.service_us));
    if explains(parts.wait_us) {
        Some(LatencyCause::Wait(parts.wait_us))
    } else if explains(parts.redirect_us) {
        Some(LatencyCause::Redirects(parts.redirect_us))
    } else if explains(server_us) {
        Some(LatencyCause::Nodes(server_us))
    } else {
        None
    }
}

/// The load generator, and the most that it has added to the median of all requests, µs.
pub fn median_client_delay(run: &RunView, measure: Measure) -> (LoadGenerator, f64) {
    let generator = RunProfile::from_run(run, measure).generator;
    let delay_us = delay_within_median(&generator, Scope::All, run.total.latency(measure));
    (generator.kind(), delay_us.map_or(0.0, |[delay_us, _]| delay_us))
}

/// The delay and the median, µs. One long pause can raise the mean delay above the median.
fn delay_within_median(
    generator: &GeneratorProfile,
    scope: Scope,
    latency: &LatencySummary,
) -> Option<[f64; 2]> {
    let median_us = latency.percentile_us_if_enough_samples(Percentile::P50)? as f64;
    Some([generator.median_error_us(scope).min(median_us), median_us])
}

/// The load generator, and the most that it has added to a median in µs, if that is a large part of
/// the median of reads or of writes.
pub fn large_client_delay(run: &RunView) -> Option<(LoadGenerator, f64)> {
    let generator = RunProfile::from_run(run, Measure::Cluster).generator;
    let large_delay_us = |(kind, latency): &(OperationKind, LatencySummary)| {
        let [delay_us, median_us] = delay_within_median(&generator, Scope::Kind(*kind), latency)?;
        (delay_us > MIN_LARGE_DELAY_US && delay_us > MIN_LARGE_DELAY_SHARE * median_us)
            .then_some(delay_us)
    };
    let largest_us = run.by_kind.iter().filter_map(large_delay_us).reduce(f64::max)?;
    Some((generator.kind(), largest_us))
}

/// The rate that the leader served in two runs, if it is saturated: one run had more requests in
/// flight there, but the leader served hardly more.
pub fn saturated_leader_rate(runs: Sides<&RunView>) -> Option<f64> {
    /// The leader must have had this many requests in flight, and this much more in one run.
    const MIN_IN_FLIGHT: f64 = 2.0;
    const MIN_IN_FLIGHT_RATIO: f64 = 1.05;
    /// Of the rise that a leader without a queue would have.
    const MAX_SHARE_OF_RISE: f64 = 0.3;
    let load_of = |run: &RunView| {
        let leader = run.file.nodes.iter().find(|node| node.leads == Some(true))?;
        let parts = run.total.parts?;
        // Otherwise the queue may be in the network or in the load generator.
        let is_inside_nodes = matches!(find_latency_cause(&parts), Some(LatencyCause::Nodes(_)));
        let rate = leader.hops as f64 / run.file.window.measured_s;
        (is_inside_nodes && leader.in_flight >= MIN_IN_FLIGHT).then_some((leader.in_flight, rate))
    };
    let (first_in_flight, first_rate) = load_of(runs.baseline)?;
    let (second_in_flight, second_rate) = load_of(runs.candidate)?;
    let load_rise = libm::log(first_in_flight / second_in_flight).abs();
    let rate_rise = libm::log(first_rate / second_rate).abs();
    // The mean rate of several stages is none that the leader has served.
    let loads = runs.map(|run| &run.file.plan.load);
    let is_constant = loads.iter().all(|load| !load.is_open() && load.stages.is_empty());
    let is_saturated =
        load_rise > libm::log(MIN_IN_FLIGHT_RATIO) && rate_rise < MAX_SHARE_OF_RISE * load_rise;
    (is_constant && is_saturated).then_some(first_rate.max(second_rate))
}
