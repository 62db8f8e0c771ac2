//! Which nodes are up and which one leads, for the whole time of the simulated cluster. This
//! depends only on the plan's outages and the seed, so it is computed in advance.

use fwit_plan::plan::SimCluster;
use fwit_quantities::units::Micros;
use fwit_stats::random::RandomStream;

use super::network_delay::sample_full_delay;
use crate::run_windows::TimeWindow;

/// The outages and leaders of the cluster.
#[derive(Debug)]
pub struct OutageTimeline {
    /// The outages of each node. They are sorted and don't overlap.
    outages: Vec<Vec<TimeWindow>>,
    /// In order.
    leaders: Vec<LeaderChange>,
}

#[derive(Clone, Copy, Debug)]
struct LeaderChange {
    at: Micros,
    leader: Option<usize>,
}

impl OutageTimeline {
    /// The timeline of a plan's simulated cluster.
    pub fn new(sim: &SimCluster, seed: u64) -> OutageTimeline {
        let mut down = vec![Vec::new(); sim.nodes.len()];
        for outage in &sim.outages {
            let node_outages = sim.node_index(&outage.node).and_then(|i| down.get_mut(i));
            if let Some(list) = node_outages {
                let back = outage.back_s.map_or(Micros::MAX, Micros::from_secs);
                list.push(TimeWindow { from: Micros::from_secs(outage.at_s), to: back });
            }
        }
        down.iter_mut().for_each(merge_overlapping_outages);
        let first = sim.node_index(&sim.leader).unwrap_or_default();
        let mut timeline = OutageTimeline {
            outages: down,
            leaders: vec![LeaderChange { at: Micros::ZERO, leader: Some(first) }],
        };
        timeline.schedule_elections(sim, first, seed);
        timeline
    }

    /// Adds the elections. When the leader crashes or loses its majority, no node leads for a
    /// while. Then a random node of those that are up becomes the leader.
    fn schedule_elections(&mut self, sim: &SimCluster, first_leader: usize, seed: u64) {
        let nodes = self.outages.len();
        let mut random = RandomStream::new(seed, "sim election", 0);
        let mut changes: Vec<Micros> =
            self.outages.iter().flatten().flat_map(|outage| [outage.from, outage.to]).collect();
        changes.retain(|t| *t < Micros::MAX);
        changes.sort_by(Ord::cmp);
        changes.dedup();
        changes.push(Micros::MAX);
        let mut leader = Some(first_leader);
        let mut due = None;
        for change in changes {
            // An election ends after its duration, unless a node changed its state before that.
            if let Some(at) = due.take_if(|at| *at <= change) {
                let up: Vec<usize> = (0..nodes).filter(|n| self.is_up(*n, at)).collect();
                leader = up.get(random.uniform_below(up.len() as u32) as usize).copied();
                self.leaders.push(LeaderChange { at, leader });
            }
            if change == Micros::MAX {
                break;
            }
            let majority = (0..nodes).filter(|n| self.is_up(*n, change)).count() > nodes / 2;
            if leader.is_some_and(|l| !majority || !self.is_up(l, change)) {
                leader = None;
                self.leaders.push(LeaderChange { at: change, leader: None });
            }
            if !majority {
                due = None;
            } else if leader.is_none() && due.is_none() {
                due = Some(change + sample_full_delay(sim.election, &mut random));
            }
        }
    }

    /// Whether a node is up.
    pub fn is_up(&self, node: usize, at: Micros) -> bool {
        self.outages
            .get(node)
            .is_some_and(|list| list.iter().all(|outage| at < outage.from || at >= outage.to))
    }

    /// When the next outage of a node begins after `at`. `Micros::MAX` if there is none.
    pub fn next_outage_after(&self, node: usize, at: Micros) -> Micros {
        let list = self.outages.get(node).map_or(&[][..], Vec::as_slice);
        list.iter().map(|outage| outage.from).find(|from| *from > at).unwrap_or(Micros::MAX)
    }

    pub fn leader_at(&self, at: Micros) -> Option<usize> {
        let past = self.leaders.partition_point(|change| change.at <= at);
        self.leaders.get(past.checked_sub(1)?)?.leader
    }
}

/// Sorts outages and joins those that overlap.
fn merge_overlapping_outages(list: &mut Vec<TimeWindow>) {
    list.sort_by_key(|outage| (outage.from, outage.to));
    let mut joined: Vec<TimeWindow> = Vec::new();
    for outage in list.drain(..) {
        match joined.last_mut() {
            Some(last) if outage.from <= last.to => last.to = last.to.max(outage.to),
            _ => joined.push(outage),
        }
    }
    *list = joined;
}

#[cfg(test)]
mod tests {
    use fwit_plan::plan::{SimNode, SimOutage, SimRoundTrip};

    use super::*;

    fn timeline_with_outages(outages: &[(&str, f64, Option<f64>)]) -> OutageTimeline {
        let outage = |(node, at_s, back_s): &(&str, f64, Option<f64>)| SimOutage {
            node: (*node).into(),
            at_s: *at_s,
            back_s: *back_s,
        };
        let sim = SimCluster {
            nodes: vec![SimNode::default(); 3],
            leader: "n2".into(),
            election: SimRoundTrip { mean_ms: 1_000.0, jitter_ms: 0.0 },
            outages: outages.iter().map(outage).collect(),
            ..SimCluster::default()
        };
        OutageTimeline::new(&sim, 1)
    }

    fn leader_at_second(t: &OutageTimeline, s: f64) -> Option<usize> {
        t.leader_at(Micros::from_secs(s))
    }

    #[test]
    fn new_leader_is_elected_after_leader_crash() {
        let t = timeline_with_outages(&[("n2", 10.0, Some(30.0))]);
        assert_eq!(
            (leader_at_second(&t, 0.0), leader_at_second(&t, 9.99), leader_at_second(&t, 10.5)),
            (Some(1), Some(1), None)
        );
        let new = leader_at_second(&t, 11.0).unwrap();
        assert!(new != 1 && leader_at_second(&t, 1_000.0) == Some(new));
        assert!(t.is_up(1, Micros::from_secs(9.9)) && !t.is_up(1, Micros::from_secs(20.0)));
        assert!(t.is_up(1, Micros::from_secs(30.0)));
        assert_eq!(t.next_outage_after(1, Micros::ZERO), Micros::from_secs(10.0));
        assert_eq!(t.next_outage_after(0, Micros::ZERO), Micros::MAX);
    }

    #[test]
    fn without_a_majority_no_node_leads() {
        let t = timeline_with_outages(&[
            ("n1", 5.0, None),
            ("n3", 10.0, Some(20.0)),
            ("n3", 15.0, Some(25.0)),
        ]);
        assert_eq!(
            (leader_at_second(&t, 7.0), leader_at_second(&t, 10.0), leader_at_second(&t, 25.9)),
            (Some(1), None, None)
        );
        assert!(matches!(leader_at_second(&t, 26.0), Some(1 | 2)));
        let gone = timeline_with_outages(&[("n1", 1.0, None), ("n2", 1.0, None)]);
        assert_eq!((leader_at_second(&gone, 0.5), leader_at_second(&gone, 1e5)), (Some(1), None));
    }

    #[test]
    fn a_leader_that_is_back_before_the_election_is_a_candidate() {
        let winners: Vec<_> = (0..40)
            .map(|seed| {
                let sim = SimCluster {
                    nodes: vec![SimNode::default(); 3],
                    outages: vec![SimOutage { node: "n1".into(), at_s: 1.0, back_s: Some(1.1) }],
                    ..SimCluster::default()
                };
                OutageTimeline::new(&sim, seed).leader_at(Micros::from_secs(9.0)).unwrap()
            })
            .collect();
        assert!((0..3).all(|n| winners.contains(&n)), "{winners:?}");
    }
}
