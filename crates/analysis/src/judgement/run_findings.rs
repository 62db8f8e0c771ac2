//! What the headline of a single run may report, as types. `fwit-view-model` words them.

use fwit_quantities::units::Micros;

use super::failures;
use super::single_run::{LatencyCause, find_latency_cause};
use crate::run::view::{
    LatencySummary, NodeRecord, OperationKind, Percentile, PercentileVisibility, RunView, StatsRow,
    percentile_visibility,
};

/// From this ratio of their medians on, reads and writes are reported separately.
const MIN_READ_WRITE_RATIO: f64 = 1.03;
/// From this ratio on, the medians before and after an event are reported separately.
const MIN_LATENCY_SHIFT_RATIO: f64 = 2.0;
/// Latency and RTT are both rounded, so a request to the leader can appear slightly faster than the
/// RTT.
const RTT_ROUNDING_FACTOR: f64 = 0.9;
/// The RTT to the leader explains a median if it exceeds this share of it.
const MIN_LEADER_RTT_SHARE: f64 = 0.4;
/// With fewer errors, their node may be chance.
const MIN_ERRORS_TO_NAME_NODE: u64 = 3;

/// The medians of the `cluster` latency.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Medians {
    /// Reads or writes have no median of their own.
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
        match by_kind {
            None => of_all.map(Medians::OfAll),
            Some((read, write)) if ratio(read, write) >= MIN_READ_WRITE_RATIO => {
                Some(Medians::ByKind { read, write })
            }
            Some(_) => of_all.map(Medians::SameForBothKinds),
        }
    }
}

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

#[derive(Clone, Debug)]
pub enum FailingNodes<'a> {
    Unresponsive(Vec<&'a NodeRecord>),
    /// The requests that ended at the node with most of the errors.
    MostErrors {
        node: String,
        errors: u64,
        requests: u64,
    },
}

impl FailingNodes<'_> {
    pub fn find(run: &RunView) -> Option<FailingNodes<'_>> {
        let silent =
            Vec::from_iter(run.file.nodes.iter().filter(|node| is_unresponsive(run, node)));
        if !silent.is_empty() {
            return Some(FailingNodes::Unresponsive(silent));
        }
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
        if !has_most_errors
            || !failures::are_notable(worst.error_share())
            || !rows.iter().any(is_healthier)
        {
            return None;
        }
        Some(FailingNodes::MostErrors {
            node: worst.node.clone()?,
            errors: worst.errors(),
            requests: worst.issued,
        })
    }
}

/// Whether a node did not respond to status requests while another node did.
pub fn is_unresponsive(run: &RunView, node: &NodeRecord) -> bool {
    let row = run.by_node.iter().find(|row| row.node.as_ref() == Some(&node.name));
    node.status_requests > 0
        && node.rtt_us.is_none()
        && run.file.nodes.iter().any(|other| other.rtt_us.is_some())
        && row.is_none_or(|row| row.successes() == 0)
}

/// The largest component of the latency, if it is large enough to mention.
#[derive(Clone, Debug)]
pub enum LatencyExplanation<'a> {
    DistantLeader(DistantLeader<'a>),
    Component { cause: LatencyCause, mean_latency: Micros },
}

#[derive(Clone, Debug)]
pub struct DistantLeader<'a> {
    pub name: &'a str,
    pub rtt: Micros,
    /// The nodes with less than half of that RTT.
    pub nearer_nodes: Vec<&'a NodeRecord>,
    pub included_in: RoundTripShare,
}

/// Which medians are long enough to include the round trip to the leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RoundTripShare {
    NoMedian,
    Reads,
    Writes,
    AllRequests,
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
