//! Why some clients of a run are slow, if the run has evidence. Comparisons ask it too.

use fwit_analysis::judgement::Scope;
use fwit_analysis::judgement::trade_off::plural_of;
use fwit_analysis::run::latency_groups::view::LatencyGroup;
use fwit_analysis::run::view::{OperationKind, Percentile, RunView};
use fwit_quantities::units::Micros;

use super::browser::find_browser_limit;
use super::routing::NodeHandOvers;
use super::stickiness::{Place, dividing_kind, is_often_redirected, is_on_leader, mean_of_kind_us};

/// Why the slowest clients are slow.
#[derive(Clone, Copy, Debug)]
pub enum SlownessCause {
    /// Their nodes are followers that pass these requests on.
    Forwarding(OperationKind),
    RedirectToLeader,
    /// All their nodes are far away.
    Distance(RoundTrips),
    DistanceOfSomeNodes,
    /// None of their nodes is far away.
    SlowNodes,
}

#[derive(Clone, Copy, Debug)]
pub struct RoundTrips {
    /// The shortest among the nodes of the slowest clients.
    of_slow: Micros,
    /// The longest among the nodes of the fastest clients.
    of_fast: Micros,
}

/// One for each of the group's nodes. `None` if one is unknown.
fn round_trips_of(run: &RunView, group: &LatencyGroup) -> Option<Vec<Micros>> {
    let round_trip = |(name, _): &(String, u32)| {
        run.file.nodes.iter().find(|node| *name == node.name)?.round_trip_us().map(Micros)
    };
    group.nodes.iter().map(round_trip).collect()
}

impl SlownessCause {
    pub(crate) fn find(run: &RunView) -> Option<SlownessCause> {
        let of_groups = dividing_kind(run).and_then(|kind| find_slowness_cause(run, kind));
        // Clients that read from all nodes in turn form no groups.
        let forwards_reads = NodeHandOvers::find(run).forwarded.contains(&OperationKind::Read)
            && has_fastest_reads_at_leader(run);
        of_groups.or(forwards_reads.then_some(SlownessCause::Forwarding(OperationKind::Read)))
    }

    /// Whether it only repeats that the leader's clients are slow.
    pub(crate) fn only_names_leader(self, run: &RunView) -> bool {
        matches!(self, SlownessCause::SlowNodes)
            && run.latency_groups.groups.last().is_some_and(is_on_leader)
    }

    pub(crate) fn describe(self, run: &RunView) -> String {
        describe_slowness(run, self)
    }
}

fn has_fastest_reads_at_leader(run: &RunView) -> bool {
    let medians = run.file.nodes.iter().zip(&run.reads_by_node).filter_map(|(node, reads)| {
        Some((reads.percentile_us_if_enough_samples(Percentile::P50)?, node.leads == Some(true)))
    });
    medians.clone().count() > 1 && medians.min().is_some_and(|(_, leads)| leads)
}

fn describe_slowness(run: &RunView, cause: SlownessCause) -> String {
    let slow = run.latency_groups.groups.last();
    let (subject, bound) = match slow.map(|slow| &slow.nodes[..]) {
        _ if slow.is_some_and(is_on_leader) => ("The leader".into(), ""),
        Some([(name, _)]) => (format!("Node {name}"), ""),
        _ => ("Each of the slow clients' nodes".into(), "at least "),
    };
    let compare = |RoundTrips { of_slow, of_fast }: RoundTrips| {
        format!("round-trip time is {bound}{of_slow}, against {of_fast}")
    };
    match cause {
        SlownessCause::Forwarding(kind) => format!(
            "Followers forward {} to the leader, so going straight there saves a hop.",
            plural_of(&Scope::Kind(kind))
        ),
        SlownessCause::RedirectToLeader => {
            "Followers redirect these requests to the leader, which adds a round trip.".into()
        }
        SlownessCause::Distance(rtts) => {
            format!("{subject} is farther away: its {}.", compare(rtts))
        }
        SlownessCause::DistanceOfSomeNodes => {
            "Only some of the slow clients' nodes are farther away.".into()
        }
        SlownessCause::SlowNodes => {
            format!("{subject} responds more slowly; distance does not explain it.")
        }
    }
}

fn find_slowness_cause(run: &RunView, kind: OperationKind) -> Option<SlownessCause> {
    let fast = run.latency_groups.groups.first()?;
    let slow = run.latency_groups.groups.last()?;
    // Nodes explain nothing unless the slow clients have their own.
    Place::find(run, slow)?;

    let of_slow_nodes = round_trips_of(run, slow)?;
    let round_trips = RoundTrips {
        of_slow: *of_slow_nodes.iter().min()?,
        of_fast: round_trips_of(run, fast)?.into_iter().max()?,
    };
    // A node is far away if its longer round trip explains more than half of the gap.
    let gap_us = mean_of_kind_us(slow, kind)? - mean_of_kind_us(fast, kind)?;
    let is_far = |rtt: &Micros| 2.0 * rtt.since(round_trips.of_fast).0 as f64 > gap_us;
    let are_all_far = of_slow_nodes.iter().all(is_far);
    let is_redirected = !is_on_leader(slow) && is_often_redirected(run, kind);

    // Only distance can't come from a browser that is the limit.
    if find_browser_limit(run).is_some() && (is_redirected || !are_all_far) {
        None
    } else if is_redirected && is_on_leader(fast) {
        Some(SlownessCause::RedirectToLeader)
    } else if are_all_far {
        Some(SlownessCause::Distance(round_trips))
    } else if of_slow_nodes.iter().any(is_far) {
        Some(SlownessCause::DistanceOfSomeNodes)
    } else if is_redirected {
        None
    } else if is_on_leader(fast) && NodeHandOvers::find(run).forwarded.contains(&kind) {
        Some(SlownessCause::Forwarding(kind))
    } else {
        Some(SlownessCause::SlowNodes)
    }
}
