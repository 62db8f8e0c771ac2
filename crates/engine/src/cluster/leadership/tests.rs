//! Unit tests of `leadership`.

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
    let spans: Vec<_> = roles.leader_spans().iter().map(|span| (span.leader, span.term)).collect();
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

#[test]
fn node_that_responds_to_load_is_responsive() {
    let mut nodes = NodeResponsiveness::default();
    nodes.record_response(2, seconds_to_micros(0.01), seconds_to_micros(0.0));
    assert!(
        !nodes.has_responded_recently(1, seconds_to_micros(0.1))
            && !nodes.has_responded_recently(7, seconds_to_micros(0.1))
    );
    nodes.record_response(1, seconds_to_micros(0.01), seconds_to_micros(2.5));
    assert!(
        nodes.has_responded_recently(1, seconds_to_micros(3.5))
            && !nodes.has_responded_recently(1, seconds_to_micros(3.6))
    );
    // A node that needs four seconds for a response is not unresponsive after two.
    nodes.record_response(1, seconds_to_micros(4.0), seconds_to_micros(4.0));
    assert!(
        nodes.has_responded_recently(1, seconds_to_micros(9.0))
            && !nodes.has_responded_recently(1, seconds_to_micros(9.1))
    );
    // Its slow response is forgotten after a while.
    (0..100).for_each(|_| {
        nodes.record_response(1, seconds_to_micros(0.01), seconds_to_micros(10.0));
    });
    assert!(!nodes.has_responded_recently(1, seconds_to_micros(11.1)));
}
