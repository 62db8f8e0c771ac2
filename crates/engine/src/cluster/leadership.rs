//! Tracks which node was the leader when, according to the nodes' statuses.

mod write_routing;

use fwit_quantities::units::Micros;

pub use self::write_routing::WriteRoutingCounts;
use super::responsiveness::RESPONSIVENESS_WINDOW;

/// Maximum number of stored leader changes.
const MAX_LEADER_SPANS: usize = 4_000;
/// A new leader may need this long to apply the writes of the previous one.
const NEW_LEADER_GRACE: Micros = Micros(4_000_000);

/// A time range in which one node was the leader, or no leader was known.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ObservedLeaderSpan {
    /// When it was first seen.
    pub from: Micros,
    pub leader: Option<u16>,
    /// Its term, if the nodes report it.
    pub term: Option<u64>,
}

/// The last status of a node.
#[derive(Clone, Copy, Debug, Default)]
struct NodeLeaderReport {
    /// The leader that it reports.
    leader: Option<u16>,
    term: Option<u64>,
    /// Since when it reports this leader.
    since: Micros,
}

/// The history of leader changes.
#[derive(Clone, Debug, Default)]
pub struct LeadershipTracker {
    reports: Vec<NodeLeaderReport>,
    /// The leader as last seen.
    current_leader: Option<u16>,
    spans: Vec<ObservedLeaderSpan>,
    /// How many nodes must name a new leader, if statuses have neither a role nor a term. Otherwise
    /// 0.
    required_votes: usize,
    forgotten: u64,
    polls: u64,
    writes: WriteRoutingCounts,
}

impl LeadershipTracker {
    /// Starts the load. Only the current leader is kept from the time before.
    pub fn reset_at_load_start(&mut self, now: Micros) {
        let last = self.spans.last().copied();
        let reports = std::mem::take(&mut self.reports);
        *self = LeadershipTracker {
            reports,
            current_leader: self.current_leader,
            required_votes: self.required_votes,
            ..LeadershipTracker::default()
        };
        self.spans.extend(last.map(|span| ObservedLeaderSpan { from: now, ..span }));
    }

    /// Records the leader that a node reports. `None` if it names no leader, or does not respond.
    pub fn record_leader_report(
        &mut self,
        node: u16,
        leader: Option<u16>,
        term: Option<u64>,
        now: Micros,
    ) {
        let report = self.node_report_mut(node);
        if report.leader != leader {
            report.since = now;
        }
        report.leader = leader;
        report.term = term;

        let last_leader = self.spans.iter().rev().find_map(|span| span.leader);
        let best = self.most_credible_report(last_leader).unwrap_or_default();
        self.current_leader = best.leader;
        if self.required_votes > 0 && best.leader.is_some() && best.leader == last_leader {
            // Without a term, a moment of empty statuses proves no election.
            self.spans.pop_if(|span| {
                span.leader.is_none() && now.since(span.from) < RESPONSIVENESS_WINDOW
            });
        }
        self.extend_spans(best.leader, best.term, now);
    }

    /// A leader that was cut off still reports that it leads. So reports are ranked by their term,
    /// then by their votes if those are required, and then the newer one counts.
    fn most_credible_report(&self, last_leader: Option<u16>) -> Option<NodeLeaderReport> {
        let counts_votes = self.required_votes > 0;
        let votes_for = |leader: Option<u16>| {
            self.reports.iter().filter(|report| counts_votes && report.leader == leader).count()
        };
        let has_enough_votes = |leader: Option<u16>| {
            last_leader.is_none()
                || leader == last_leader
                || votes_for(leader) >= self.required_votes
        };
        let credibility = |report: &NodeLeaderReport| {
            let is_incumbent = counts_votes && report.leader == last_leader;
            (report.term, votes_for(report.leader), is_incumbent, report.since)
        };
        let reports = self.reports.iter().copied();
        reports
            .filter(|report| report.leader.is_some() && has_enough_votes(report.leader))
            .max_by_key(credibility)
    }

    /// Begins a new span if the leader or the term has changed.
    fn extend_spans(&mut self, leader: Option<u16>, term: Option<u64>, now: Micros) {
        let full = self.spans.len() >= MAX_LEADER_SPANS;
        // Every election starts a new term. If a new leader was first reported with the previous
        // leader's term, a higher term corrects that report, and is no second election.
        let previous = self.spans.iter().rev().skip(1).find(|span| span.leader.is_some());
        let old_term = previous.filter(|span| span.leader != leader).and_then(|span| span.term);
        match self.spans.last_mut() {
            Some(span) if span.leader == leader && (span.term == term || leader.is_none()) => {}
            // If only the term was unknown or outdated, it is still the same leader.
            Some(span) if span.leader == leader && span.term <= old_term => span.term = term,
            _ if full => self.forgotten += 1,
            _ => self.spans.push(ObservedLeaderSpan { from: now, leader, term }),
        }
    }

    fn node_report_mut(&mut self, node: u16) -> &mut NodeLeaderReport {
        let index = usize::from(node);
        if self.reports.len() <= index {
            self.reports.resize(index + 1, NodeLeaderReport::default());
        }
        &mut self.reports[index]
    }

    /// The last known leader.
    pub fn current_leader(&self) -> Option<u16> {
        self.current_leader
    }

    /// The last known leader, and since when it has led without interruption.
    pub fn leader_and_start_time(&self) -> Option<(u16, Micros)> {
        self.spans.last().and_then(|span| Some((span.leader?, span.from)))
    }

    /// The last known leader, and from when its reads must return the newest value. A node that
    /// has led since the load began has acknowledged all writes of the run itself.
    pub fn leader_and_catch_up_deadline(&self) -> Option<(u16, Micros)> {
        let span = self.spans.last()?;
        let catch_up = if self.spans.len() == 1 { Micros::ZERO } else { NEW_LEADER_GRACE };
        Some((span.leader?, span.from + catch_up))
    }

    /// The leaders in chronological order. Each span lasts until the next one begins.
    pub fn leader_spans(&self) -> &[ObservedLeaderSpan] {
        &self.spans
    }

    /// Records a write that is issued to a node in the measured window.
    pub fn record_write_issued(&mut self, node: u16) {
        self.writes.record(node, self.current_leader);
    }

    /// Writes of the measured window.
    pub fn write_routing(&self) -> WriteRoutingCounts {
        self.writes
    }

    /// From now on, half of the nodes must name a new leader. That is for statuses that have
    /// neither a role nor a term.
    pub(crate) fn require_votes(&mut self, node_count: usize) {
        self.required_votes = node_count.div_ceil(2);
    }

    pub(crate) fn count_poll(&mut self) {
        self.polls += 1;
    }

    /// How often the nodes were polled since the load began.
    pub fn polls(&self) -> u64 {
        self.polls
    }

    /// The number of leader changes that were not stored.
    pub fn forgotten_changes(&self) -> u64 {
        self.forgotten
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn seconds_to_micros(s: f64) -> Micros {
        Micros::from_secs(s)
    }

    fn spans_as_tuples(tracker: &LeadershipTracker) -> Vec<(f64, Option<u16>, Option<u64>)> {
        tracker.leader_spans().iter().map(|s| (s.from.as_secs(), s.leader, s.term)).collect()
    }

    #[test]
    fn records_election_with_leaderless_span() {
        let mut roles = LeadershipTracker::default();
        roles.record_leader_report(0, Some(0), Some(1), seconds_to_micros(0.1));
        roles.reset_at_load_start(seconds_to_micros(1.0));
        for node in [1, 2] {
            roles.record_leader_report(node, None, Some(1), seconds_to_micros(1.5));
        }
        roles.record_leader_report(0, None, None, seconds_to_micros(3.0));
        assert_eq!(roles.current_leader(), None);
        roles.record_leader_report(2, Some(2), Some(2), seconds_to_micros(4.0));
        // The old leader comes back, and does not know about the new one yet.
        roles.record_leader_report(0, Some(0), Some(1), seconds_to_micros(5.0));
        roles.record_leader_report(0, None, Some(2), seconds_to_micros(6.0));
        let expected = [(1.0, Some(0), Some(1)), (3.0, None, None), (4.0, Some(2), Some(2))];
        assert_eq!(spans_as_tuples(&roles), expected);
    }

    #[test]
    fn reelection_of_same_node_starts_a_new_span() {
        let mut roles = LeadershipTracker::default();
        roles.record_leader_report(0, Some(0), None, seconds_to_micros(0.0));
        roles.record_leader_report(0, Some(0), Some(3), seconds_to_micros(1.0));
        roles.record_leader_report(0, Some(0), Some(5), seconds_to_micros(2.0));
        assert_eq!(spans_as_tuples(&roles), [(0.0, Some(0), Some(3)), (2.0, Some(0), Some(5))]);
        // Without terms, the newer report counts.
        let mut roles = LeadershipTracker::default();
        roles.record_leader_report(0, Some(0), None, seconds_to_micros(0.0));
        roles.record_leader_report(1, Some(1), None, seconds_to_micros(1.0));
        roles.record_leader_report(0, Some(0), None, seconds_to_micros(2.0));
        assert_eq!(roles.current_leader(), Some(1));
    }

    #[test]
    fn accepts_leader_reported_by_a_follower() {
        let mut roles = LeadershipTracker::default();
        roles.record_leader_report(1, Some(0), None, seconds_to_micros(0.0));
        assert_eq!(roles.current_leader(), Some(0));
        roles.record_write_issued(0);
        roles.record_write_issued(1);
        roles.record_leader_report(1, None, None, seconds_to_micros(1.0));
        roles.record_write_issued(0);
        assert_eq!(roles.writes, WriteRoutingCounts { known: 2, to_leader: 1, unknown: 1 });
    }

    #[test]
    fn stored_spans_are_bounded() {
        let mut roles = LeadershipTracker::default();
        roles.reset_at_load_start(seconds_to_micros(0.0));
        for i in 0..10_000_u32 {
            let now = seconds_to_micros(f64::from(i));
            roles.record_leader_report(0, Some((i % 2) as u16), None, now);
        }
        assert!(roles.leader_spans().len() == MAX_LEADER_SPANS && roles.forgotten_changes() > 0);
    }

    #[test]
    fn a_new_leader_is_established_after_four_seconds() {
        let mut roles = LeadershipTracker::default();
        roles.record_leader_report(0, Some(0), Some(1), Micros(5));
        roles.reset_at_load_start(Micros(10));
        assert_eq!(roles.leader_and_catch_up_deadline(), Some((0, Micros(10))));
        roles.record_leader_report(1, Some(1), Some(2), Micros(2_000_000));
        assert_eq!(roles.leader_and_catch_up_deadline(), Some((1, Micros(6_000_000))));
    }

    #[test]
    fn a_term_that_is_reported_late_is_no_second_election() {
        let mut roles = LeadershipTracker::default();
        for (at, (leader, term)) in (0..).zip([(0, 2), (1, 2), (1, 3), (1, 4)]) {
            roles.record_leader_report(0, Some(leader), Some(term), Micros(at));
        }
        let spans: Vec<_> =
            roles.leader_spans().iter().map(|span| (span.leader, span.term)).collect();
        assert_eq!(spans, [(Some(0), Some(2)), (Some(1), Some(3)), (Some(1), Some(4))]);
    }

    #[test]
    fn an_empty_or_outdated_status_is_no_election() {
        let mut tracker = LeadershipTracker { required_votes: 2, ..LeadershipTracker::default() };
        let reports = [
            (0, Some(0)),
            (1, Some(0)),
            (2, Some(0)),
            (0, None),
            (1, Some(1)),
            (2, Some(1)),
            (0, Some(0)),
            (1, None),
            (2, None),
            (1, Some(1)),
            (0, None),
            (0, Some(0)),
        ];
        (0..).zip(reports).for_each(|(ms, (node, leader))| {
            tracker.record_leader_report(node, leader, None, Micros(1000 * ms));
        });
        assert_eq!(
            Vec::from_iter(tracker.leader_spans().iter().map(|span| span.leader)),
            [Some(0), Some(1)]
        );
    }
}
