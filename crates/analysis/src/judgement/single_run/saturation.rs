//! Recognizes a saturated leader from two runs.

use fwit_quantities::sides::Sides;

use super::cause::{LatencyCause, find_latency_cause};
use crate::run::view::RunView;

/// The leader must have had this many requests in flight, and this much more in one run.
const MIN_IN_FLIGHT: f64 = 2.0;
const MIN_IN_FLIGHT_RATIO: f64 = 1.05;
/// Of the rise that a leader without a queue would have.
const MAX_SHARE_OF_RISE: f64 = 0.3;

struct LeaderLoad {
    in_flight: f64,
    rate_per_s: f64,
}

/// `None` unless requests queue at the leader.
fn leader_load(run: &RunView) -> Option<LeaderLoad> {
    let leader = run.file.nodes.iter().find(|node| node.leads == Some(true))?;
    let parts = run.total.parts?;
    // Otherwise the queue may be in the network or in the load generator.
    let is_inside_nodes = matches!(find_latency_cause(&parts), Some(LatencyCause::Nodes(_)));
    let rate_per_s = leader.hops as f64 / run.file.window.measured_s;
    (is_inside_nodes && leader.in_flight >= MIN_IN_FLIGHT)
        .then_some(LeaderLoad { in_flight: leader.in_flight, rate_per_s })
}

/// The rate that the leader served in two runs, if it is saturated: one run had more requests in
/// flight there, but the leader served hardly more.
pub fn saturated_leader_rate(runs: Sides<&RunView>) -> Option<f64> {
    let first = leader_load(runs.baseline)?;
    let second = leader_load(runs.candidate)?;
    let load_rise = libm::log(first.in_flight / second.in_flight).abs();
    let rate_rise = libm::log(first.rate_per_s / second.rate_per_s).abs();
    // The mean rate of several stages is none that the leader has served.
    let loads = runs.map(|run| &run.file.plan.load);
    let is_constant = loads.iter().all(|load| !load.is_open() && load.stages.is_empty());
    let is_saturated =
        load_rise > libm::log(MIN_IN_FLIGHT_RATIO) && rate_rise < MAX_SHARE_OF_RISE * load_rise;
    (is_constant && is_saturated).then_some(first.rate_per_s.max(second.rate_per_s))
}
