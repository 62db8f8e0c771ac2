//! Unit tests of `leadership`.

use RequestOutcome::{Conflict, Network, Ok};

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

#[test]
fn random_pauses_are_not_write_gaps() {
    let mut steady = WriteGapTracker::default();
    steady.reset_at_load_start(seconds_to_micros(0.0));
    // 100 writes per second, and none between 10 and 12.5 s.
    for i in 0..3_000 {
        let t = 0.01 * f64::from(i);
        if !(10.0..12.5).contains(&t) {
            steady.record_write_acknowledged(seconds_to_micros(t), seconds_to_micros(0.01));
        }
    }
    steady.record_load_end(seconds_to_micros(31.0));
    let gaps = steady.significant_write_gaps(seconds_to_micros(31.0));
    let seconds: Vec<f64> = gaps.iter().map(|gap| gap.duration().as_secs()).collect();
    assert!((seconds[0] - 2.51).abs() < 1e-6 && (seconds[1] - 1.01).abs() < 1e-6, "{gaps:?}");
    assert_eq!(seconds.len(), 2);
    // With one write per second, pauses of a second are normal.
    let mut slow = WriteGapTracker::default();
    slow.reset_at_load_start(seconds_to_micros(0.0));
    (0..60).for_each(|i| {
        slow.record_write_acknowledged(seconds_to_micros(f64::from(i)), seconds_to_micros(0.01));
    });
    slow.record_load_end(seconds_to_micros(60.0));
    assert!(slow.significant_write_gaps(seconds_to_micros(60.0)).is_empty());
    // Twenty clients whose writes take 0.6 s, and come in waves.
    let mut waves = WriteGapTracker::default();
    waves.reset_at_load_start(seconds_to_micros(0.0));
    for i in 0..600 {
        waves.record_write_acknowledged(
            seconds_to_micros(0.6 * f64::from(i / 20 + 1)),
            seconds_to_micros(0.6),
        );
    }
    assert!(waves.significant_write_gaps(seconds_to_micros(20.0)).is_empty());
}

#[test]
fn stored_gaps_are_bounded() {
    let mut tracker = WriteGapTracker::default();
    tracker.reset_at_load_start(seconds_to_micros(0.0));
    for i in 0..10_000_u32 {
        tracker.record_write_acknowledged(seconds_to_micros(f64::from(i)), seconds_to_micros(0.01));
    }
    assert_eq!(tracker.gaps.len(), MAX_WRITE_GAPS);
}

/// The longest outage between 100 and 1,000 µs, for writes in the order of their ends.
fn longest(writes: &[(u64, RequestOutcome, u64)]) -> Option<u64> {
    let mut tracker = WriteOutageTracker::new(Micros(100), Micros(1_000));
    for (due, outcome, ended) in writes {
        tracker.record_end(Micros(*due), *outcome, Micros(*ended), &DisturbanceMonitor::default());
    }
    tracker
        .longest_until(Micros(2_000), &DisturbanceMonitor::default())
        .map(|outage| outage.duration.0)
}

#[test]
fn only_time_with_attempts_counts() {
    assert_eq!(longest(&[(10, Ok, 90)]), None);
    assert_eq!(longest(&[(200, Ok, 210), (500, Conflict, 505), (900, Ok, 905)]), Some(10));
    assert_eq!(longest(&[(200, Network, 201), (300, Conflict, 301), (490, Ok, 500)]), Some(300));
    assert_eq!(longest(&[(200, Ok, 210), (205, Network, 600), (600, Ok, 610)]), Some(400));
    assert_eq!(longest(&[(50, Network, 60), (140, Ok, 150)]), Some(50));
    assert_eq!(longest(&[(700, Network, 701)]), Some(300));
}

#[test]
fn pauses_of_fwit_are_subtracted_from_an_outage() {
    let ms = |ms: u64| Micros(1_000 * ms);
    let mut monitor = DisturbanceMonitor::default();
    let mut tracker = WriteOutageTracker::new(ms(0), ms(10_000));
    tracker.record_attempt(ms(100));
    // One pause began before the write, and the last one has had no heartbeat yet.
    for (due, ran) in [(50, 300), (325, 326), (351, 500)] {
        monitor.record_heartbeat(ms(due), ms(ran));
    }
    tracker.record_end(ms(100), Ok, ms(700), &monitor);
    let outage = tracker.longest_until(ms(700), &monitor);
    assert_eq!(outage, Some(LongestOutage { duration: ms(76), with_pauses: ms(600) }));
}
