//! Decides what explains a run's latency.

use fwit_quantities::sides::Sides;
use fwit_quantities::units::Micros;

use super::failures;
use super::generator_error::{GeneratorProfile, LoadGenerator};
use super::profile::RunProfile;
use super::statistic::Scope;
use crate::run::api::is_api;
use crate::run::view::{
    LatencyBreakdown, LatencySummary, Measure, NodeRecord, OperationKind, Percentile,
    PercentileVisibility, RunView, StatsRow, percentile_visibility,
};

/// The RTT to the leader explains a median if it exceeds this share of it.
const MIN_LEADER_RTT_SHARE: f64 = 0.4;
/// Latency and RTT are both rounded, so a request to the leader can appear slightly faster than the
/// RTT.
const RTT_ROUNDING_FACTOR: f64 = 0.9;

/// The largest component of the latency, if it is large enough to mention.
#[derive(Clone, Debug)]
pub enum LatencyExplanation<'a> {
    DistantLeader(DistantLeader<'a>),
    Component { cause: LatencyCause, mean_latency: Micros },
}

impl LatencyExplanation<'_> {
    pub fn find(run: &RunView) -> Option<LatencyExplanation<'_>> {
        let slowest =
            run.by_kind.iter().filter_map(|(_, latency)| reliable_median(latency)).max()?;
        if let Some(leader) = DistantLeader::find(run, slowest) {
            return Some(LatencyExplanation::DistantLeader(leader));
        }
        let parts = run.total.parts.as_ref()?;
        let mean_latency = Micros((parts.redirect_us + parts.service_us) as u64);
        Some(LatencyExplanation::Component { cause: find_latency_cause(parts)?, mean_latency })
    }
}

#[derive(Clone, Debug)]
pub struct DistantLeader<'a> {
    pub name: &'a str,
    pub rtt: Micros,
    /// The nodes with less than half of that RTT.
    pub nearer_nodes: Vec<&'a NodeRecord>,
    pub included_in: RoundTripShare,
}

impl DistantLeader<'_> {
    fn find(run: &RunView, slowest_median: Micros) -> Option<DistantLeader<'_>> {
        let nodes = &run.file.nodes;
        let leader = nodes.iter().find(|node| node.leads == Some(true))?;
        let rtt = Micros(leader.rtt_us?);
        if rtt.0 as f64 <= MIN_LEADER_RTT_SHARE * slowest_median.0 as f64 {
            return None;
        }
        let may_include_rtt = |kind| {
            median_of(run, kind)
                .is_none_or(|median| median.0 as f64 > RTT_ROUNDING_FACTOR * rtt.0 as f64)
        };
        let included_in =
            match (may_include_rtt(OperationKind::Read), may_include_rtt(OperationKind::Write)) {
                _ if rtt >= slowest_median => RoundTripShare::NoMedian,
                _ if run.file.plan.routing().routes_reads() => RoundTripShare::NoMedian,
                (true, false) => RoundTripShare::Reads,
                (false, true) => RoundTripShare::Writes,
                _ => RoundTripShare::AllRequests,
            };
        let is_nearer = |node: &&NodeRecord| node.rtt_us.is_some_and(|us| 2 * us < rtt.0);
        Some(DistantLeader {
            name: &leader.name,
            rtt,
            nearer_nodes: nodes.iter().filter(is_nearer).collect(),
            included_in,
        })
    }
}

/// Which medians are long enough to include the round trip to the leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RoundTripShare {
    NoMedian,
    Reads,
    Writes,
    AllRequests,
}

/// A part of the mean response time explains it if it exceeds this share.
const MIN_CAUSE_SHARE: f64 = 0.3;

/// A part of the mean response time, with its mean in µs.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum LatencyCause {
    Wait(f64),
    Redirects(f64),
    Nodes(f64),
}

/// The first part that is large enough to explain the response time.
fn find_latency_cause(parts: &LatencyBreakdown) -> Option<LatencyCause> {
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

/// With fewer errors, their node may be chance.
const MIN_ERRORS_TO_NAME_NODE: u64 = 3;

#[derive(Clone, Debug)]
pub struct FailingNode {
    pub node: String,
    /// Both count the requests that ended at it.
    pub errors: u64,
    pub requests: u64,
}

impl FailingNode {
    /// The node with most of the errors, if another one does better.
    pub fn find(run: &RunView) -> Option<FailingNode> {
        let rows = Vec::from_iter(run.by_node.iter().map(StatsRow::at_last_hop));
        let worst = rows.iter().max_by_key(|row| row.errors())?;
        let all_errors = run.total.errors();
        let has_most_errors =
            all_errors >= MIN_ERRORS_TO_NAME_NODE && 2 * worst.errors() > all_errors;
        // Without a quorum, all nodes fail alike, and the one with the most requests is not the cause.
        let is_healthier = |row: &StatsRow| {
            2.0 * row.error_share() < worst.error_share()
                && row.successes() > worst.successes() / 10
        };
        let stands_out = has_most_errors
            && failures::are_notable(worst.error_share())
            && rows.iter().any(is_healthier);
        if !stands_out {
            return None;
        }
        Some(FailingNode {
            node: worst.node.clone()?,
            errors: worst.errors(),
            requests: worst.issued,
        })
    }
}

/// From this ratio of their medians on, reads and writes are reported separately.
const MIN_READ_WRITE_RATIO: f64 = 1.03;

/// The medians of the `cluster` latency.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Medians {
    /// Reads or writes have no median of their own, or they are an API's endpoints.
    OfAll(Micros),
    SameForBothKinds(Micros),
    ByKind {
        read: Micros,
        write: Micros,
    },
}

impl Medians {
    pub fn find(run: &RunView) -> Option<Medians> {
        if run.latencies_include_failures() {
            return None;
        }
        let of_all = reliable_median(&run.total.cluster);
        let by_kind = median_of(run, OperationKind::Read).zip(median_of(run, OperationKind::Write));
        match by_kind.filter(|_| !is_api(run)) {
            None => of_all.map(Medians::OfAll),
            Some((read, write)) if ratio(read, write) >= MIN_READ_WRITE_RATIO => {
                Some(Medians::ByKind { read, write })
            }
            Some(_) => of_all.map(Medians::SameForBothKinds),
        }
    }
}

fn median_of(run: &RunView, kind: OperationKind) -> Option<Micros> {
    let (_, latency) = run.by_kind.iter().find(|(known, _)| *known == kind)?;
    reliable_median(latency)
}

fn reliable_median(summary: &LatencySummary) -> Option<Micros> {
    let visibility = percentile_visibility(0.5, summary.count_including_censored());
    let is_reliable = visibility != PercentileVisibility::Hidden
        && summary.has_percentile(Percentile::P50)
        && !summary.is_percentile_lower_bound(Percentile::P50);
    is_reliable.then(|| Micros(summary.at_us[Percentile::P50]))
}

/// At least 1.
fn ratio(a: Micros, b: Micros) -> f64 {
    a.max(b).0 as f64 / a.min(b).0.max(1) as f64
}

/// A client-side delay is large if it exceeds both this many µs and this share of a median.
const MIN_LARGE_DELAY_US: f64 = 5_000.0;
const MIN_LARGE_DELAY_SHARE: f64 = 0.1;

struct DelayedMedian {
    delay_us: f64,
    median_us: f64,
}

/// The load generator, and the most that it has added to the median of all requests, µs.
pub fn median_client_delay(run: &RunView, measure: Measure) -> (LoadGenerator, f64) {
    let generator = RunProfile::from_run(run, measure).generator;
    let median = delay_within_median(&generator, Scope::All, run.total.latency(measure));
    (generator.kind(), median.map_or(0.0, |median| median.delay_us))
}

/// One long pause can raise the mean delay above the median.
fn delay_within_median(
    generator: &GeneratorProfile,
    scope: Scope,
    latency: &LatencySummary,
) -> Option<DelayedMedian> {
    let median_us = latency.percentile_us_if_enough_samples(Percentile::P50)? as f64;
    Some(DelayedMedian { delay_us: generator.median_error_us(scope).min(median_us), median_us })
}

/// The load generator, and the most that it has added to a median in µs, if that is a large part of
/// the median of reads or of writes.
pub fn large_client_delay(run: &RunView) -> Option<(LoadGenerator, f64)> {
    let generator = RunProfile::from_run(run, Measure::Cluster).generator;
    let large_delay_us = |(kind, latency): &(OperationKind, LatencySummary)| {
        let DelayedMedian { delay_us, median_us } =
            delay_within_median(&generator, Scope::Kind(*kind), latency)?;
        (delay_us > MIN_LARGE_DELAY_US && delay_us > MIN_LARGE_DELAY_SHARE * median_us)
            .then_some(delay_us)
    };
    let largest_us = run.by_kind.iter().filter_map(large_delay_us).reduce(f64::max)?;
    Some((generator.kind(), largest_us))
}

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

/// From this ratio on, the medians before and after an event are reported separately.
const MIN_LATENCY_SHIFT_RATIO: f64 = 2.0;

/// The first event that has changed the median substantially.
#[derive(Clone, Copy, Debug)]
pub struct LatencyShift<'a> {
    pub event: &'a str,
    pub before: Micros,
    pub after: Micros,
}

impl LatencyShift<'_> {
    pub fn find(run: &RunView) -> Option<LatencyShift<'_>> {
        let mut shifts = run.event_impacts.iter().filter_map(|impact| {
            let [before_us, _p99] = impact.before?.cluster_us?;
            let [after_us, _p99] = impact.after?.cluster_us?;
            Some(LatencyShift {
                event: &impact.description,
                before: Micros(before_us.into()),
                after: Micros(after_us.into()),
            })
        });
        shifts.find(|shift| ratio(shift.before, shift.after) >= MIN_LATENCY_SHIFT_RATIO)
    }
}
