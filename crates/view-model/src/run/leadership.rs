//! Describes how the leadership of a cluster changed during a run.

use fwit_analysis::run::view::{LeaderElection, LeadershipHistory, WriteGap};

use super::duration_format::format_duration;
use crate::number_format::{format_elapsed, format_integer, format_percent};

/// Further elections and gaps are only counted.
const MAX_LISTED_ELECTIONS: usize = 20;
const MAX_LISTED_GAPS: usize = 10;

/// The leaders, and the effects of elections; one sentence each.
pub fn describe_leadership(leadership: &LeadershipHistory) -> Vec<String> {
    let mut sentences = Vec::from_iter(describe_first_leader(leadership));

    let elections = leadership.elections();
    sentences.extend(elections.iter().take(MAX_LISTED_ELECTIONS).map(describe_election));
    if elections.len() > MAX_LISTED_ELECTIONS {
        let more = elections.len() - MAX_LISTED_ELECTIONS;
        sentences.push(format!("{more} more changes of the leader."));
    }

    let gaps =
        Vec::from_iter(leadership.gaps.iter().filter(|gap| !is_of_election(gap, &elections)));
    sentences.extend(gaps.iter().take(MAX_LISTED_GAPS).map(|gap| describe_write_gap(gap)));
    if gaps.len() > MAX_LISTED_GAPS {
        sentences.push(format!("{} more such gaps.", gaps.len() - MAX_LISTED_GAPS));
    }

    sentences.extend(describe_writes_to_leader(leadership));
    sentences
}

/// An election records the length of its gap, and its sentence reports that.
fn is_of_election(gap: &WriteGap, elections: &[LeaderElection]) -> bool {
    elections.iter().any(|election| election.no_writes_s == Some(gap.until_s - gap.from_s))
}

fn describe_write_gap(gap: &WriteGap) -> String {
    let length = format_duration(gap.until_s - gap.from_s);
    format!("No write was acknowledged for {length} from {} on.", format_elapsed(gap.from_s))
}

fn describe_writes_to_leader(leadership: &LeadershipHistory) -> Option<String> {
    if leadership.writes == 0 {
        return None;
    }
    let share = format_percent(leadership.to_leader as f64 / leadership.writes as f64);
    let writes = format_integer(leadership.writes);
    let unknown = match leadership.unknown {
        0 => String::new(),
        count => format!("; {} more were issued while no leader was known", format_integer(count)),
    };
    Some(format!("{share} of {writes} writes were issued to the leader itself{unknown}."))
}

fn describe_first_leader(leadership: &LeadershipHistory) -> Option<String> {
    let Some(first) = leadership.spans.iter().find_map(|span| span.node.as_ref()) else {
        let unknown = "The leader is unknown: no node's status identified one of the plan's nodes as the leader.";
        return (leadership.polls > 0).then(|| unknown.into());
    };
    let has_always_led = leadership.spans.iter().all(|span| span.node.as_ref() == Some(first));
    Some(format!("{first} led {}.", if has_always_led { "throughout" } else { "first" }))
}

pub(super) fn describe_election_outcome(e: &LeaderElection) -> String {
    match &e.to {
        Some(to) if *to == e.from => format!("{to} leads again"),
        Some(to) => format!("{to} took over from {}", e.from),
        None => format!("{} stopped leading, and there was no new leader", e.from),
    }
}

fn describe_election(e: &LeaderElection) -> String {
    let to = describe_election_outcome(e);
    let term = e.term.map(|term| format!(", term {term}")).unwrap_or_default();
    let mut cost = Vec::new();
    if e.no_leader_s > 0.0 {
        cost.push(format!("no leader seen for {}", format_duration(e.no_leader_s)));
    }
    cost.extend(e.no_writes_s.map(|s| format!("no acknowledged write for {}", format_duration(s))));
    let cost = if cost.is_empty() { String::new() } else { format!(": {}", cost.join(", ")) };
    // A new leader takes over at the end of the time without one.
    let at_s = if e.to.is_some() { e.at_s + e.no_leader_s } else { e.at_s };
    format!("At {} {to}{term}{cost}.", format_elapsed(at_s))
}

#[cfg(test)]
mod tests {
    use fwit_analysis::run::view::LeaderSpan;

    use super::*;

    fn leader_span(from_s: f64, until_s: f64, node: Option<&str>, term: Option<u64>) -> LeaderSpan {
        LeaderSpan { from_s, until_s, node: node.map(Into::into), term }
    }

    #[test]
    fn describes_stable_leader_in_one_sentence() {
        let mut l = LeadershipHistory {
            spans: vec![leader_span(0.0, 60.0, Some("n1"), Some(2))],
            writes: 2_000,
            to_leader: 1_900,
            ..LeadershipHistory::default()
        };
        assert_eq!(
            describe_leadership(&l),
            [
                "n1 led throughout.",
                "95.0\u{202f}% of 2000 writes were issued to the leader itself."
            ]
        );
        l.writes = 0;
        l.spans = Vec::new();
        assert!(describe_leadership(&l).is_empty());
    }

    #[test]
    fn describes_elections_and_write_outages_with_durations() {
        let l = LeadershipHistory {
            spans: vec![
                leader_span(0.0, 10.0, Some("n1"), Some(1)),
                leader_span(10.0, 12.5, None, Some(1)),
                leader_span(12.5, 60.0, Some("n2"), Some(2)),
            ],
            gaps: vec![WriteGap::new(9.5, 12.5), WriteGap::new(40.0, 42.0)],
            ..LeadershipHistory::default()
        };
        assert_eq!(
            describe_leadership(&l),
            [
                "n1 led first.",
                "At 0:12 n2 took over from n1, term 2: no leader seen for 2.50 s, no acknowledged \
                 write for 3.00 s.",
                "No write was acknowledged for 2.00 s from 0:40 on.",
            ]
        );
    }
}
