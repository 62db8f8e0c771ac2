//! The verdict at the top of a result: how fast the cluster is and why, in one sentence each.

use fwit_analysis::judgement::failures;
use fwit_analysis::judgement::generator_error::LoadGenerator;
use fwit_analysis::judgement::single_run::{self, LatencyCause};
use fwit_analysis::run::view::{
    LatencySummary, NodeRecord, PercentileVisibility, RunView, StatsRow, percentile_visibility,
};
use fwit_plan::protocol::OperationKind;
use fwit_quantities::units::{Micros, capitalize};

use super::event_descriptions::{describe_election_outcome, describe_worst_fault};
use super::node_status::{describe_slow_node, format_node_names, is_unresponsive};
use super::stickiness::{describe_cause, describe_client_groups, dividing_kind};
use super::{capacity, rolling};
use crate::number_format::{format_count_with_noun, format_integer, format_ms, format_percent};
use fwit_analysis::run::view::Percentile;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RunVerdict {
    /// One sentence: the effect of a fault, or else the failing nodes, or the median latencies.
    /// Empty if no request succeeded.
    pub headline: String,
    /// The second line: what else is most important, such as the groups of clients or the largest
    /// latency component.
    pub cause: Option<String>,
    /// Whether clients stick to a leader that is much further away than another node.
    pub has_distant_leader: bool,
    /// Whether the headline says nothing that a table of the latencies lacks.
    pub states_only_medians: bool,
}

impl RunVerdict {
    /// The most important sentence comes first.
    fn from_sentences(sentences: impl IntoIterator<Item = String>) -> RunVerdict {
        const MAX_SENTENCES_OF_CAUSE: usize = 2;
        let mut sentences = sentences.into_iter();
        RunVerdict {
            headline: sentences.next().unwrap_or_default(),
            cause: sentences.take(MAX_SENTENCES_OF_CAUSE).reduce(|line, next| line + " " + &next),
            ..RunVerdict::default()
        }
    }
}

/// Summarizes a run in a headline and its likely cause.
pub fn run_verdict(run: &RunView) -> RunVerdict {
    if let Some(sentences) = rolling::describe_rolling_fault(run).and(describe_faults(run)) {
        return RunVerdict::from_sentences(sentences);
    }
    let failing_nodes = describe_failing_nodes(run);
    let failures = format!("{} of the requests failed.", format_percent(run.total.error_share()));
    if failures::has_mostly_failed(run) {
        // The latency of the few successful requests is not representative.
        return RunVerdict::from_sentences([failures].into_iter().chain(failing_nodes));
    }
    if let Some(redirects) = &run.common_page {
        // The latencies are those of the redirects and of that page.
        let sentences =
            [capitalize(redirects) + "."].into_iter().chain(describe_median_latencies(run));
        return RunVerdict::from_sentences(sentences);
    }
    if let Some(reason) = &run.inconclusive_reason {
        return RunVerdict::from_sentences([format!("Inconclusive: {reason}.")]);
    }
    if run.total.successes() == 0 {
        return RunVerdict::default();
    }
    if let Some(found) = &run.file.capacity {
        return RunVerdict::from_sentences([
            capacity::capacity_headline(found),
            capacity::capacity_reason(found),
        ]);
    }
    let shifted = describe_latency_shift_after_event(run);
    let has_shifted = shifted.is_some();
    let speed = shifted
        .or_else(|| describe_median_latencies(run))
        .unwrap_or_else(|| describe_successes(run));
    let delay = describe_client_delay(run);
    let speed = match &delay {
        Some(delay) => format!("{}; {delay}.", speed.trim_end_matches('.')),
        None => speed,
    };
    if let Some(mut sentences) = describe_faults(run) {
        // A new leader explains why the medians before and after differ.
        let elections = run.file.leadership.iter().flat_map(|leadership| leadership.elections());
        sentences.extend(elections.last().map(|last| describe_election_outcome(&last) + "."));
        return RunVerdict::from_sentences(
            sentences.into_iter().chain(failing_nodes).chain([speed]),
        );
    }
    let failing_nodes =
        failing_nodes.or(failures::are_notable(run.total.error_share()).then_some(failures));
    // The final leader does not explain the latency before an event.
    let leader = || describe_latency_cause(run).filter(|_| !has_shifted);
    let mut followers = run.file.nodes.iter().filter(|node| node.leads != Some(true));
    let slow_node = followers.find_map(|node| describe_slow_node(run, node));
    let (cause, has_distant_leader) = slow_node.map(|text| (text, false)).or_else(leader).unzip();
    let states_only_medians = !has_shifted && failing_nodes.is_none() && delay.is_none();
    let kind = dividing_kind(run).filter(|_| failing_nodes.is_none());
    if let Some((kind, groups)) =
        kind.and_then(|kind| Some((kind, describe_client_groups(run, kind)?)))
    {
        let sentences = [speed, format!("{groups} (means).")]
            .into_iter()
            .chain(describe_cause(run, kind).or(cause));
        return RunVerdict { states_only_medians, ..RunVerdict::from_sentences(sentences) };
    }
    RunVerdict {
        has_distant_leader: has_distant_leader.unwrap_or_default(),
        states_only_medians,
        ..RunVerdict::from_sentences(failing_nodes.into_iter().chain([speed]).chain(cause))
    }
}

/// `the browser added up to 90.0 ms`, if that is a large part of a median.
fn describe_client_delay(run: &RunView) -> Option<String> {
    let (generator, delay_us) = single_run::large_client_delay(run)?;
    Some(describe_added_delay(generator, delay_us))
}

pub(crate) fn describe_added_delay(generator: LoadGenerator, delay_us: f64) -> String {
    let subject =
        if generator == LoadGenerator::Browser { "the browser" } else { "the load generator" };
    format!("{subject} added up to {} ms", format_ms(delay_us))
}

/// For a run whose medians are unknown.
fn describe_successes(run: &RunView) -> String {
    format!("{} succeeded.", format_count_with_noun(run.total.successes(), "request"))
}

/// Describes the medians before and after the first event that changed them substantially.
fn describe_latency_shift_after_event(run: &RunView) -> Option<String> {
    run.event_impacts.iter().find_map(|episode| {
        let ([before, _], [after, _]) = (episode.before?.cluster_us?, episode.after?.cluster_us?);
        single_run::has_latency_shifted(before.into(), after.into()).then(|| {
            let (before, after) = (Micros(before.into()), Micros(after.into()));
            format!(
                "Requests took {before} before “{}”, and {after} after it (medians).",
                episode.description
            )
        })
    })
}

/// The effects of the worst fault, the most important first. If a fault was not injected, its
/// apparent effect is coincidence.
pub(crate) fn describe_faults(run: &RunView) -> Option<Vec<String>> {
    let is_injected = run.file.faults.iter().all(|fault| fault.failed == 0);
    let mut sentences = rolling::describe_rolling_fault(run)
        .or_else(|| describe_worst_fault(run).filter(|_| is_injected))
        .unwrap_or_default();
    if let Some(overlap) = rolling::describe_overlapping_faults(run) {
        sentences.insert(sentences.len().min(1), overlap);
    }
    (!sentences.is_empty()).then_some(sentences)
}

fn reliable_median_us(summary: &LatencySummary) -> Option<u64> {
    let known = percentile_visibility(0.5, summary.count_including_censored())
        != PercentileVisibility::Hidden
        && summary.has_percentile(Percentile::P50);
    (known && !summary.is_percentile_lower_bound(Percentile::P50))
        .then(|| summary.at_us[Percentile::P50])
}

/// Names the nodes that did not respond, or else the node with most of the errors.
fn describe_failing_nodes(run: &RunView) -> Option<String> {
    let silent: Vec<&NodeRecord> =
        run.file.nodes.iter().filter(|node| is_unresponsive(run, node)).collect();
    if !silent.is_empty() {
        return Some(format!("{} did not respond.", format_node_names(&silent)));
    }
    let errors = run.total.errors();
    let worst_node = run.by_node.iter().map(StatsRow::at_last_hop).max_by_key(StatsRow::errors)?;
    let name = worst_node.node.as_ref()?;
    let has_most_errors = 2 * worst_node.errors() > errors && errors > 0 && run.by_node.len() > 1;
    // Without a quorum, all nodes fail alike, and the one with the most requests is not the cause.
    let rows = || run.by_node.iter().map(StatsRow::at_last_hop).filter(|row| row.issued > 0);
    let has_healthier_node = rows().any(|row| {
        2.0 * row.error_share() < worst_node.error_share()
            && row.successes() > worst_node.successes() / 10
    });
    (has_most_errors
        && has_healthier_node
        && errors > 2
        && failures::are_notable(worst_node.error_share()))
    .then(|| {
        format!(
            "Most errors are at {name}: {} of its {} requests failed.",
            format_integer(worst_node.errors()),
            format_integer(worst_node.issued)
        )
    })
}

fn describe_median_latencies(run: &RunView) -> Option<String> {
    if run.latencies_include_failures() {
        return None;
    }
    let median_of = |kind| {
        run.by_kind
            .iter()
            .find(|(known_kind, _)| *known_kind == kind)
            .and_then(|(_, s)| reliable_median_us(s))
    };
    let time = |us| Micros(us).to_string();
    Some(match (median_of(OperationKind::Write), median_of(OperationKind::Read)) {
        (Some(write), Some(read)) => {
            if !single_run::reads_and_writes_differ(read, write) {
                format!(
                    "Reads and writes take {} (median).",
                    time(reliable_median_us(&run.total.cluster)?)
                )
            } else {
                format!("Reads take {}, writes {} (medians).", time(read), time(write))
            }
        }
        _ => {
            format!("Requests take {} (median).", time(reliable_median_us(&run.total.cluster)?))
        }
    })
}

/// Describes the largest latency component, if it is large enough to mention. The flag is
/// [`RunVerdict::has_distant_leader`].
fn describe_latency_cause(run: &RunView) -> Option<(String, bool)> {
    let slowest = run.by_kind.iter().filter_map(|(_, s)| reliable_median_us(s)).max()?;
    let leader = run.file.nodes.iter().find(|node| node.leads == Some(true));
    if let Some((leader, leader_rtt_us)) = leader.and_then(|node| Some((node, node.rtt_us?)))
        && single_run::rtt_explains_median(leader_rtt_us, slowest)
    {
        return Some(describe_distant_leader(run, leader, leader_rtt_us, slowest));
    }
    let parts = run.total.parts.as_ref()?;
    let micros = |us: f64| Micros(us as u64);
    let all = micros(parts.redirect_us + parts.service_us);
    let text = match single_run::find_latency_cause(parts)? {
        // At a fixed rate, the wait also includes the lateness of timers.
        LatencyCause::Wait(us) if run.file.plan.load.is_open() => {
            format!("Requests were sent {} after they were due (mean).", micros(us))
        }
        LatencyCause::Wait(us) => {
            format!("Requests waited {} for a connection before they were sent (mean).", micros(us))
        }
        LatencyCause::Redirects(us) => {
            let target = if run.file.plan.has_leader() { " to the leader" } else { "" };
            format!("Redirects{target} take {} of the mean latency of {all}.", micros(us))
        }
        LatencyCause::Nodes(us) => {
            format!("The nodes themselves take {} of the mean latency of {all}.", micros(us))
        }
    };
    Some((text, false))
}

/// Describes the high RTT to the leader and names the nodes that are closer.
fn describe_distant_leader(
    run: &RunView,
    leader: &NodeRecord,
    leader_rtt_us: u64,
    slowest_median_us: u64,
) -> (String, bool) {
    let near: Vec<&NodeRecord> = run
        .file
        .nodes
        .iter()
        .filter(|node| node.rtt_us.is_some_and(|us| 2 * us < leader_rtt_us))
        .collect();
    let rtts = || near.iter().filter_map(|node| node.rtt_us);
    let others = rtts().max().map_or(String::new(), |us| {
        let are = match rtts().min() {
            _ if near.len() == 1 => "has an RTT of",
            Some(least) if us > least => "have an RTT of up to",
            _ => "have an RTT of",
        };
        format!("; {} {are} {}", format_node_names(&near), Micros(us))
    });
    let (name, leader_rtt) = (&leader.name, Micros(leader_rtt_us));
    // Only operations that take longer than the round trip can include it.
    let longer = |kind| {
        let matching = run.by_kind.iter().find(|(known_kind, _)| *known_kind == kind);
        matching
            .and_then(|(_, summary)| reliable_median_us(summary))
            .is_none_or(|us| single_run::median_can_include_rtt(us, leader_rtt_us))
    };
    let text = if leader_rtt_us < slowest_median_us {
        let scope = match (longer(OperationKind::Read), longer(OperationKind::Write)) {
            (true, false) => "Of a read, ",
            (false, true) => "Of a write, ",
            _ => "Of the median latency, ",
        };
        format!("{scope}{leader_rtt} is the round trip to {name}, the leader{others}.")
    } else {
        format!("The leader, {name}, has a round-trip time of {leader_rtt}{others}.")
    };
    (text, run.is_sticky() && !near.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;
    use fwit_analysis::run::sample::sample_run_view;
    use fwit_analysis::run::view::{LatencyBreakdown, StatsRow};
    use fwit_quantities::sample::RequestOutcome;

    fn node_with_rtt(name: &str, rtt_us: Option<u64>, leads: bool) -> NodeRecord {
        NodeRecord {
            name: name.into(),
            rtt_us,
            leads: Some(leads),
            status_requests: 3,
            ..NodeRecord::default()
        }
    }

    /// Writes take 600 ms and reads 12 ms. The RTT to the leader is 400 ms.
    fn run_with_distant_leader() -> RunView {
        let mut run = sample_run_view("a", 1.0);
        let summary = |us| LatencySummary { at_us: [us; 5], ..run.total.cluster };
        run.by_kind =
            vec![(OperationKind::Read, summary(12_000)), (OperationKind::Write, summary(600_000))];
        run.file.nodes = vec![
            node_with_rtt("n1", Some(400_000), true),
            node_with_rtt("n2", Some(5_000), false),
            node_with_rtt("n3", Some(4_000), false),
        ];
        run
    }

    #[test]
    fn wait_at_a_fixed_rate_is_not_blamed_on_connections() {
        let mut run = run_with_distant_leader();
        run.file.nodes.clear();
        run.total.parts = Some(LatencyBreakdown { wait_us: 1_500.0, ..Default::default() });
        assert!(run_verdict(&run).cause.unwrap().contains("1.50 ms for a connection"));
        run.file.plan.load.model = "open".into();
        assert!(run_verdict(&run).cause.unwrap().contains("1.50 ms after they were due"));
    }

    #[test]
    fn a_large_client_side_delay_is_stated_beside_the_latency() {
        let mut run = run_with_distant_leader();
        let mut headline = |browser_us, page_us| {
            run.total.parts = Some(LatencyBreakdown { browser_us, page_us, ..Default::default() });
            run_verdict(&run).headline
        };
        assert_eq!(headline(2_000.0, 2_000.0), "Reads take 12.0 ms, writes 600 ms (medians).");
        assert_eq!(
            headline(60_000.0, 30_000.0),
            "Reads take 12.0 ms, writes 600 ms (medians); the browser added up to 90.0 ms."
        );
    }

    #[test]
    fn reports_distant_leader_as_cause() {
        let RunVerdict { headline, cause, has_distant_leader: near_reads, .. } =
            run_verdict(&run_with_distant_leader());
        assert!(near_reads);
        assert_eq!(
            [headline, cause.unwrap()],
            [
                "Reads take 12.0 ms, writes 600 ms (medians).",
                "Of a write, 400 ms is the round trip to n1, the leader; n2 and n3 have an RTT of \
                 up to 5.00 ms."
            ]
        );
    }

    #[test]
    fn headline_starts_with_failing_node() {
        let mut run = run_with_distant_leader();
        run.file.nodes[2] = node_with_rtt("n3", None, false);
        assert_eq!(run_verdict(&run).headline, "n3 did not respond.");
        assert!(run_verdict(&run).cause.unwrap().starts_with("Reads take"));
        run.file.nodes[2] = node_with_rtt("n3", Some(4_000), false);
        let mut outcomes = [0; RequestOutcome::COUNT];
        outcomes[RequestOutcome::Unavailable.index()] = 90;
        run.total.outcomes[RequestOutcome::Unavailable.index()] = 90;
        let row = |name: &str, outcomes| StatsRow {
            node: Some(name.into()),
            issued: 100,
            outcomes,
            ..StatsRow::default()
        };
        run.by_node = vec![row("n1", outcomes), row("n3", outcomes)];
        assert!(run_verdict(&run).headline.starts_with("Reads take"), "all nodes fail alike");
        let mut healthy = [0; RequestOutcome::COUNT];
        healthy[RequestOutcome::Ok.index()] = 100;
        run.by_node = vec![row("n1", healthy), row("n3", outcomes)];
        let headline = run_verdict(&run).headline;
        assert!(
            headline.starts_with("Most errors are at n3: 90 of its 100 requests failed."),
            "{headline}"
        );
    }

    #[test]
    fn verdict_is_empty_without_successful_requests() {
        let mut run = run_with_distant_leader();
        run.total.outcomes = [0; RequestOutcome::COUNT];
        assert_eq!(run_verdict(&run), RunVerdict::default());
    }

    #[test]
    fn names_distant_follower_and_prefers_failures_to_latency() {
        let mut run = run_with_distant_leader();
        run.file.nodes =
            vec![node_with_rtt("n1", Some(2_000), true), node_with_rtt("n3", Some(250_000), false)];
        run.by_node = ["n1", "n3"]
            .map(|name| StatsRow { node: Some(name.into()), ..run.total.clone() })
            .into();
        assert_eq!(
            run_verdict(&run).cause.unwrap(),
            "n3 has 125 times the round-trip time of the nearest node."
        );
        run.total.outcomes[RequestOutcome::Network.index()] = 9 * run.total.successes();
        assert_eq!(run_verdict(&run).headline, "90.0\u{202f}% of the requests failed.");
    }

    #[test]
    fn reports_medians_before_and_after_fault_separately() {
        use fwit_analysis::run::view::{EventImpact, TimeRangeStats};
        let range_stats =
            |p50| Some(TimeRangeStats { cluster_us: Some([p50; 2]), ..TimeRangeStats::default() });
        let (before, after) = (range_stats(406_000), range_stats(24_000));
        let mut run = run_with_distant_leader();
        run.event_impacts = vec![EventImpact {
            description: "pause n1".into(),
            before,
            after,
            ..EventImpact::default()
        }];
        let headline =
            "Requests took 406 ms before “pause n1”, and 24.0 ms after it (medians).".into();
        assert_eq!(run_verdict(&run), RunVerdict { headline, ..RunVerdict::default() });
    }

    #[test]
    fn headline_describes_worst_fault() {
        use fwit_analysis::run::view::{
            EventImpact, LeadershipHistory, ThroughputRecovery, TimelineEventKind, WriteGap,
        };
        let mut run = run_with_distant_leader();
        let mut add = |label: &str, at_s, kind, recovery| {
            let (label, until_s) = (label.to_string(), at_s);
            let kind = Some(kind);
            run.event_impacts.push(EventImpact {
                description: label,
                kind,
                at_s,
                until_s,
                recovery,
                ..EventImpact::default()
            });
            run_verdict(&run)
        };
        let plain =
            add("deployed", 3.0, TimelineEventKind::Note, ThroughputRecovery::Unknown).headline;
        assert!(plain.starts_with("Reads take"), "{plain}");
        let harmless =
            add("pause n3", 5.0, TimelineEventKind::Fault, ThroughputRecovery::Undisturbed);
        assert_eq!(harmless.headline, "After “pause n3” at 0:05, throughput stayed above 90 %.");
        assert_eq!(harmless.cause, Some(plain));
        add("kill n1", 12.0, TimelineEventKind::Fault, ThroughputRecovery::After(3.0));
        let gaps = vec![WriteGap::new(11.9, 13.1), WriteGap::new(19.0, 21.0)];
        run.file.leadership = Some(LeadershipHistory { gaps, ..LeadershipHistory::default() });
        let RunVerdict { headline, cause, .. } = run_verdict(&run);
        assert_eq!(headline, "After “kill n1” at 0:12, no write was acknowledged for 1.20 s.");
        assert_eq!(
            cause.unwrap(),
            "Throughput recovered in about 3 s. This was the worst of 2 faults."
        );
    }
}
