//! Describes the events of a run: leaders, elections, write outages, and the metrics before, during
//! and after each event.

use fwit_analysis::run::fault_phases::MAX_FAULT_EFFECT_DELAY_S;
use fwit_analysis::run::view::{
    EventImpact, LeaderElection, LeadershipHistory, RunView, ThroughputRecovery, TimeRangeStats,
    TimelineEventKind, WriteGap,
};
use fwit_quantities::units::{Micros, capitalize, format_three_significant_digits};

use crate::number_format::{format_integer, format_percent, format_stopwatch_time};

/// Further elections and gaps are only counted.
const MAX_LISTED_ELECTIONS: usize = 20;
const MAX_LISTED_GAPS: usize = 10;
/// A shorter event gets one time instead of two, because times are in whole seconds.
const MIN_EVENT_SPAN_S: f64 = 0.5;

/// The faults in the measured window. If the run injected none, elections count as faults.
fn list_faults(run: &RunView) -> Vec<&EventImpact> {
    let of_kind = |kind| {
        let measured = run.event_impacts.iter().filter(|e| e.until_s >= run.file.window.warmup_s);
        Vec::from_iter(measured.filter(|e| e.kind == kind))
    };
    let injected = of_kind(Some(TimelineEventKind::Fault));
    if injected.is_empty() { of_kind(None) } else { injected }
}

fn longest_write_gap_s(run: &RunView, fault: &EventImpact) -> Option<f64> {
    let gaps = run.file.leadership.iter().flat_map(|leadership| &leadership.gaps);
    let near = gaps.filter(|gap| {
        gap.until_s >= fault.at_s && gap.from_s <= fault.until_s + MAX_FAULT_EFFECT_DELAY_S
    });
    near.map(|gap| gap.until_s - gap.from_s).reduce(f64::max)
}

/// The one whose effect lasted longest.
pub(crate) fn find_worst_fault(run: &RunView) -> Option<&EventImpact> {
    let effect_s = |fault: &EventImpact| {
        let gap_s = longest_write_gap_s(run, fault).unwrap_or_default();
        match fault.recovery {
            ThroughputRecovery::Never => f64::INFINITY,
            ThroughputRecovery::After(s) => s.max(gap_s),
            ThroughputRecovery::Undisturbed | ThroughputRecovery::Unknown => gap_s,
        }
    };
    list_faults(run).into_iter().max_by(|a, b| effect_s(a).total_cmp(&effect_s(b)))
}

/// Describes the effect of the worst fault.
pub(crate) fn describe_worst_fault(run: &RunView) -> Option<Vec<String>> {
    let faults = list_faults(run);
    let worst = find_worst_fault(run)?;
    let writes = longest_write_gap_s(run, worst)
        .map(|s| format!("no write was acknowledged for {}", format_duration(s)));
    let throughput = match worst.recovery {
        ThroughputRecovery::Unknown => None,
        ThroughputRecovery::Undisturbed => {
            writes.is_none().then(|| "throughput stayed above 90 %".into())
        }
        ThroughputRecovery::After(s) => {
            Some(format!("throughput recovered in {}", format_approximate_duration(s)))
        }
        ThroughputRecovery::Never => Some("throughput did not recover by the end".into()),
    };
    let mut effects = writes.into_iter().chain(throughput);
    let fault = &worst.description;
    let time = format_elapsed(worst.at_s);
    let mut sentences = vec![format!("After “{fault}” at {time}, {}.", effects.next()?)];
    sentences.extend(effects.map(|effect| capitalize(&effect) + "."));
    sentences.extend(
        (faults.len() > 1).then(|| format!("This was the worst of {} faults.", faults.len())),
    );
    Some(sentences)
}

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

/// A time since the start.
pub fn format_elapsed(s: f64) -> String {
    format_stopwatch_time(1_000_000 * (s.max(0.0) as u64))
}

fn format_duration(s: f64) -> String {
    Micros::from_secs(s.max(0.0)).to_string()
}

/// A duration that was measured in whole seconds.
fn format_approximate_duration(s: f64) -> String {
    format!("about {:.0} s", s.max(1.0))
}

/// The time of an episode: `0:08 to 0:11`.
pub fn format_event_time_range(e: &EventImpact) -> String {
    if e.until_s - e.at_s < MIN_EVENT_SPAN_S {
        format_elapsed(e.at_s)
    } else {
        format!("{} to {}", format_elapsed(e.at_s), format_elapsed(e.until_s))
    }
}

/// Formats the throughput, p50, p99 and error count of a time range for a table cell.
pub fn format_range_metrics(s: Option<&TimeRangeStats>) -> String {
    let Some(s) = s else { return "–".into() };
    let latency = s.cluster_us.map(|[p50, p99]| {
        format!(", p50 {}, p99 {}", Micros(u64::from(p50)), Micros(u64::from(p99)))
    });
    let errors = match s.errors {
        0 => String::new(),
        1 => ", 1 error".into(),
        n => format!(", {} errors", format_integer(n)),
    };
    format!(
        "{}/s{}{errors}",
        format_three_significant_digits(s.rate_per_s),
        latency.unwrap_or_default()
    )
}

/// How the throughput recovered, for a table.
pub fn recovery_label(e: &EventImpact) -> String {
    match e.recovery {
        ThroughputRecovery::Unknown => "–".into(),
        ThroughputRecovery::Undisturbed => "no dip below 90 %".into(),
        ThroughputRecovery::After(s) => format!("after {}", format_approximate_duration(s)),
        ThroughputRecovery::Never => "not by the end".into(),
    }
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

    #[test]
    fn formats_range_metrics_and_recovery_for_cells() {
        let s = TimeRangeStats {
            seconds: 10,
            rate_per_s: 123.4,
            errors: 2,
            cluster_us: Some([5_000, 12_000]),
        };
        assert_eq!(format_range_metrics(Some(&s)), "123/s, p50 5.00 ms, p99 12.0 ms, 2 errors");
        assert_eq!(format_range_metrics(None), "–");
        let mut e = EventImpact { at_s: 8.0, until_s: 11.0, ..EventImpact::default() };
        assert_eq!(
            (format_event_time_range(&e).as_str(), recovery_label(&e).as_str()),
            ("0:08 to 0:11", "–")
        );
        e.recovery = ThroughputRecovery::After(3.5);
        assert_eq!(recovery_label(&e), "after about 4 s");
    }
}
