//! The verdict of a run, and its cause.

use fwit_analysis::run::sample::{sample_run_view, sample_run_with_lost_node};
use fwit_analysis::run::silent_nodes::SilentNodes;
use fwit_analysis::run::summary::build_run_view;
use fwit_analysis::run::view::{
    LatencyBreakdown, LatencySummary, NodeRecord, OperationKind, StatsRow,
};
use fwit_quantities::sample::RequestOutcome;

use super::*;
use crate::findings::Finding;
use crate::wording::{Names, describe_finding};

#[derive(Debug, Default, PartialEq, Eq)]
struct RunVerdict {
    headline: String,
    cause: Option<String>,
    has_distant_leader: bool,
    states_only_medians: bool,
}

fn run_verdict(run: &RunView) -> RunVerdict {
    let RankedRun { verdict, causes, has_distant_leader, states_only_medians } =
        rank_run_findings(run, large_client_delay(run));
    let describe = |it| describe_finding(&Finding::OfRun(run, it), Names::default()).unwrap();
    RunVerdict {
        headline: verdict.map(describe).unwrap_or_default(),
        cause: causes.into_iter().map(describe).reduce(|all, next| all + " " + &next),
        has_distant_leader,
        states_only_medians,
    }
}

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
    run.by_node =
        ["n1", "n3"].map(|name| StatsRow { node: Some(name.into()), ..run.total.clone() }).into();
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
    let headline = "Requests took 406 ms before “pause n1”, and 24.0 ms after it (medians).".into();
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
    let plain = add("deployed", 3.0, TimelineEventKind::Note, ThroughputRecovery::Unknown).headline;
    assert!(plain.starts_with("Reads take"), "{plain}");
    let harmless = add("pause n3", 5.0, TimelineEventKind::Fault, ThroughputRecovery::Undisturbed);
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

#[test]
fn only_an_injected_rolling_fault_has_effects() {
    use fwit_analysis::checks::{CheckKind, check_with_default_name};
    use fwit_run_file::faults::{FaultResult, RollingResult, RollingStep};
    for injected in [0, 1] {
        let text = "at 2s: rolling crash";
        let steps = vec![RollingStep { outage_us: Some(142_000), ..RollingStep::default() }];
        let rolling = Some(RollingResult { steps, ..RollingResult::default() });
        let mut run = sample_run_view("a", 1.0);
        run.file.faults =
            vec![FaultResult { text: text.into(), injected, rolling, ..FaultResult::default() }];
        let mut check = check_with_default_name(CheckKind::Fault);
        check.name = text.into();
        run.file.checks = vec![check];
        let sentences = run_verdict(&run).cause.unwrap_or_default();
        assert_eq!(sentences.contains("142"), injected > 0, "{sentences}");
    }
}
