//! The verdict at the top of a run's result.

use fwit_analysis::judgement::failures;
use fwit_analysis::judgement::generator_error::LoadGenerator;
use fwit_analysis::judgement::single_run::{
    self, DistantLeader, FailingNode, LatencyCause, LatencyExplanation, LatencyShift, Medians,
    RoundTripShare,
};
use fwit_analysis::run::client_groups::Requests;
use fwit_analysis::run::flows::has_only_flows;
use fwit_analysis::run::silent_nodes::format_node_names;
use fwit_analysis::run::view::{NodeRecord, OperationKind, Percentile, RunView};
use fwit_quantities::units::{Micros, capitalize};
use fwit_run_file::text_format::join_sentences;

use super::capacity;
use super::cors::{describe_likely_cors_errors, describe_preflights};
use super::faults::{self, describe_faults};
use super::flows::{
    delay_per_pass_us, describe_completed_passes, describe_failed_passes, describe_slowest_step,
};
use super::nodes::{Slowness, describe_election_outcome, find_slowness};
use super::slowness_cause::SlownessCause;
use super::stages::describe_slowdown;
use super::stickiness::GroupFigures;
use crate::number_format::{format_count_with_noun, format_integer, format_ms, format_percent};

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
            cause: join_sentences(sentences.take(MAX_SENTENCES_OF_CAUSE)),
            ..RunVerdict::default()
        }
    }
}

/// Summarizes a run in a headline and its likely cause.
pub fn run_verdict(run: &RunView) -> RunVerdict {
    verdict_naming_delay(run, single_run::large_client_delay(run))
}

/// `delay` is what the load generator has added to a request, µs.
pub(crate) fn verdict_naming_delay(
    run: &RunView,
    delay: Option<(LoadGenerator, f64)>,
) -> RunVerdict {
    let verdict = unusual_findings(run)
        .map_or_else(|| verdict_on_speed(run, delay), RunVerdict::from_sentences);
    let cause = describe_likely_cors_errors(run).into_iter().chain(verdict.cause);
    RunVerdict { cause: join_sentences(cause.chain(describe_preflights(run))), ..verdict }
}

/// The most important comes first. `None` for a usual run.
fn unusual_findings(run: &RunView) -> Option<Vec<String>> {
    if let Some(sentences) = faults::describe_rolling_fault(run).and(describe_faults(run)) {
        return Some(sentences);
    }
    if let Some(passes) = describe_failed_passes(run)
        && describe_faults(run).is_none()
    {
        let has_other_errors =
            !has_only_flows(run) && failures::are_notable(run.total.error_share());
        let errors = describe_failing_nodes(run)
            .or_else(|| has_other_errors.then(|| describe_error_share(run)));
        return Some(passes.into_iter().chain(errors).collect());
    }
    if failures::has_mostly_failed(run) {
        // The latency of the few successful requests is not representative.
        let nodes = describe_failing_nodes(run);
        return Some([describe_error_share(run)].into_iter().chain(nodes).collect());
    }
    if let Some(redirects) = &run.common_page {
        // The latencies are those of the redirects and of that page.
        let medians = Medians::find(run).map(describe_medians);
        return Some([describe_common_page(redirects)].into_iter().chain(medians).collect());
    }
    if let Some(reason) = &run.inconclusive_reason {
        return Some(vec![describe_inconclusive(reason)]);
    }
    if run.total.successes() == 0 {
        return Some(Vec::new());
    }
    let found = run.file.capacity.as_ref()?;
    Some(vec![capacity::capacity_headline(found), capacity::capacity_reason(found)])
}

/// Chooses the findings for a run whose main result is its latency.
fn verdict_on_speed(run: &RunView, delay: Option<(LoadGenerator, f64)>) -> RunVerdict {
    let shift = LatencyShift::find(run);
    let speed = describe_speed(run, shift, delay);
    let failing_nodes = describe_failing_nodes(run);
    let lost_nodes = run.silent_nodes.describe_lost();
    if let Some(faults) = describe_faults(run) {
        // A new leader explains why the medians before and after differ.
        let sentences = faults.into_iter().chain(describe_last_election(run));
        return RunVerdict::from_sentences(
            sentences.chain(failing_nodes.or(lost_nodes)).chain([speed]),
        );
    }
    let has_notable_errors = failures::are_notable(run.total.error_share());
    let errors = failing_nodes.or_else(|| has_notable_errors.then(|| describe_error_share(run)));
    let problems = Vec::from_iter(errors.into_iter().chain(lost_nodes));
    if let Some(slowdown) = describe_slowdown(run).filter(|_| delay.is_none()) {
        return RunVerdict::from_sentences(problems.into_iter().chain(slowdown));
    }
    let mut followers = run.file.nodes.iter().filter(|node| node.leads != Some(true));
    let slow_node = followers.find_map(|node| describe_slow_node(run, node));
    // The final leader does not explain the latency before an event.
    let explanation =
        LatencyExplanation::find(run).filter(|_| slow_node.is_none() && shift.is_none());
    let cause = slow_node
        .or_else(|| describe_slowest_step(run))
        .or_else(|| Some(describe_explanation(run, explanation.as_ref()?)));
    let states_only_medians =
        shift.is_none() && problems.is_empty() && delay.is_none() && !has_only_flows(run);

    if let Some(groups) = GroupFigures::of_run(run).filter(|_| problems.is_empty()) {
        let of_groups = SlownessCause::find(run).map(|it| it.describe(run));
        let sentences = [speed, groups.describe() + "."].into_iter().chain(of_groups.or(cause));

        return RunVerdict { states_only_medians, ..RunVerdict::from_sentences(sentences) };
    }
    RunVerdict {
        has_distant_leader: explanation.as_ref().is_some_and(has_nearer_nodes)
            && run.is_sticky()
            && !run.file.plan.routes_reads_separately(),
        states_only_medians,
        ..RunVerdict::from_sentences(problems.into_iter().chain([speed]).chain(cause))
    }
}

fn has_nearer_nodes(explanation: &LatencyExplanation) -> bool {
    matches!(explanation, LatencyExplanation::DistantLeader(leader) if !leader.nearer_nodes.is_empty())
}

/// `client_delay` is that of a request, µs.
fn describe_speed(
    run: &RunView,
    shift: Option<LatencyShift>,
    mut client_delay: Option<(LoadGenerator, f64)>,
) -> String {
    let speed = if let Some(LatencyShift { event, before, after }) = shift {
        format!("Requests took {before} before “{event}”, and {after} after it (medians).")
    } else if let Some(groups) = describe_medians_of_groups(run) {
        groups
    } else if let Some(passes) = describe_completed_passes(run) {
        client_delay =
            client_delay.and_then(|(generator, us)| Some((generator, delay_per_pass_us(run, us)?)));
        passes
    } else {
        Medians::find(run).map_or_else(|| describe_successes(run), describe_medians)
    };
    match client_delay {
        Some((generator, us)) => {
            format!("{}; {}.", speed.trim_end_matches('.'), describe_added_delay(generator, us))
        }
        None => speed,
    }
}

fn describe_error_share(run: &RunView) -> String {
    format!("{} of the requests failed.", format_percent(run.total.error_share()))
}

fn describe_common_page(redirects: &str) -> String {
    capitalize(redirects) + "."
}

fn describe_inconclusive(reason: &str) -> String {
    format!("Inconclusive: {reason}.")
}

fn describe_last_election(run: &RunView) -> Option<String> {
    let elections = run.file.leadership.iter().flat_map(|leadership| leadership.elections());
    elections.last().map(|last| describe_election_outcome(&last) + ".")
}

/// `Reads take 45.0 or 95.0 ms, writes 260 ms (medians).` `None` without groups of clients.
fn describe_medians_of_groups(run: &RunView) -> Option<String> {
    if !run.client_groups.has_groups() && run.client_groups.peaks_us(Requests::READS).is_none() {
        return None;
    }
    let describe = |kind| match &run.client_groups.medians_us(Requests::Kind(kind))[..] {
        [] => Some(
            Micros(run.summary_of_kind(kind)?.percentile_us_if_enough_samples(Percentile::P50)?)
                .to_string(),
        ),
        medians => Some(format!("{} ms", run.client_groups.format_medians_ms(medians))),
    };
    Some(match (describe(OperationKind::Read), describe(OperationKind::Write)) {
        (Some(reads), Some(writes)) => format!("Reads take {reads}, writes {writes} (medians)."),
        (reads, writes) => format!("Requests take {} (medians).", reads.or(writes)?),
    })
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

fn describe_failing_nodes(run: &RunView) -> Option<String> {
    if let Some(sentence) = run.silent_nodes.describe_unresponsive() {
        return Some(sentence);
    }
    let FailingNode { node, errors, requests } = FailingNode::find(run)?;
    Some(format!(
        "Most errors are at {node}: {} of its {} requests failed.",
        format_integer(errors),
        format_integer(requests)
    ))
}

fn describe_medians(medians: Medians) -> String {
    match medians {
        Medians::OfAll(median) => format!("Requests take {median} (median)."),
        Medians::SameForBothKinds(median) => format!("Reads and writes take {median} (median)."),
        Medians::ByKind { read, write } => format!("Reads take {read}, writes {write} (medians)."),
    }
}

fn describe_explanation(run: &RunView, explanation: &LatencyExplanation) -> String {
    let (cause, all) = match explanation {
        LatencyExplanation::DistantLeader(leader) => return describe_distant_leader(leader),
        LatencyExplanation::Component { cause, mean_latency } => (*cause, mean_latency),
    };
    let micros = |us: f64| Micros(us as u64);
    match cause {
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
    }
}

fn describe_distant_leader(
    DistantLeader { name, rtt, nearer_nodes, included_in }: &DistantLeader,
) -> String {
    let others = describe_nearer_nodes(nearer_nodes).unwrap_or_default();
    let whole = match included_in {
        RoundTripShare::NoMedian => {
            return format!("The leader, {name}, has a round-trip time of {rtt}{others}.");
        }
        RoundTripShare::Reads => "a read",
        RoundTripShare::Writes => "a write",
        RoundTripShare::AllRequests => "the median latency",
    };
    format!("Of {whole}, {rtt} is the round trip to {name}, the leader{others}.")
}

/// `; n2 and n3 have an RTT of up to 5.10 ms`.
fn describe_nearer_nodes(nodes: &[&NodeRecord]) -> Option<String> {
    let rtts_us = || nodes.iter().filter_map(|node| node.rtt_us);
    let (shortest_us, longest_us) = rtts_us().min().zip(rtts_us().max())?;
    let verb = if nodes.len() == 1 { "has" } else { "have" };
    let bound = if longest_us > shortest_us { "up to " } else { "" };
    let names = format_node_names(&Vec::from_iter(nodes.iter().map(|node| &node.name)));
    Some(format!("; {names} {verb} an RTT of {bound}{}", Micros(longest_us)))
}

/// A warning if a node that received requests has a much higher RTT or latency than another.
fn describe_slow_node(run: &RunView, node: &NodeRecord) -> Option<String> {
    let name = &node.name;
    Some(match find_slowness(run, node)? {
        Slowness::RoundTrip(times) => {
            format!("{name} has {times} times the round-trip time of the nearest node.")
        }
        Slowness::Latency(times) => {
            format!("{name} takes {times} times as long as the fastest node.")
        }
    })
}

/// The run's main warnings, without the outages that the verdict on a fault already reports.
pub(crate) fn problems_beside_verdict(run: &RunView) -> Vec<String> {
    let mut problems = run.headlines.clone();
    if describe_faults(run).is_some() {
        problems.retain(|line| run.outages.iter().all(|outage| outage.to_warning() != *line));
    }
    problems
}

#[cfg(test)]
mod tests {
    use fwit_analysis::run::sample::{sample_run_view, sample_run_with_lost_node};
    use fwit_analysis::run::silent_nodes::SilentNodes;
    use fwit_analysis::run::summary::build_run_view;
    use fwit_analysis::run::view::{
        LatencyBreakdown, LatencySummary, NodeRecord, OperationKind, StatsRow,
    };
    use fwit_quantities::sample::RequestOutcome;

    use super::*;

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
    fn headline_names_a_node_that_was_lost_with_few_errors() {
        let headline =
            |back_s| run_verdict(&build_run_view(&sample_run_with_lost_node(back_s))).headline;
        assert!(headline(u32::MAX).starts_with("n1 failed to respond"), "{}", headline(u32::MAX));
        assert!(!headline(7).contains("n1"), "{}", headline(7));
    }

    #[test]
    fn headline_starts_with_failing_node() {
        let mut run = run_with_distant_leader();
        run.file.nodes[2] = node_with_rtt("n3", None, false);
        run.silent_nodes = SilentNodes::find(&run.file);
        assert_eq!(run_verdict(&run).headline, "n3 did not respond.");
        assert!(run_verdict(&run).cause.unwrap().starts_with("Reads take"));
        run.file.nodes[2] = node_with_rtt("n3", Some(4_000), false);
        run.silent_nodes = SilentNodes::find(&run.file);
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
        let before = range_stats(406_000);
        let after = range_stats(24_000);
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
            let label = label.to_string();
            let until_s = at_s;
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
