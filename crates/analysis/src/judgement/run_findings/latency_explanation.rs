//! Finds what makes up most of a run's latency.

use fwit_quantities::units::Micros;

use super::{median_of, reliable_median};
use crate::judgement::single_run::{LatencyCause, find_latency_cause};
use crate::run::view::{NodeRecord, OperationKind, RunView};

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
