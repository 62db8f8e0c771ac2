//! The API key is sent only to origins that the plan names or trusts, whichever node leads.

use fwit_analysis::experiment::{self, Experiment, stickiness_experiment};
use fwit_plan::plan::Routing;
use fwit_runner::experiment::ExperimentEnvironment;
use fwit_test_support::erased::{AnyClock, AnyTransport};
use fwit_test_support::test_run::run_experiment;

use super::*;

const EXTERNAL_LEADER_URL: &str = "http://10.0.0.9:7101/insi";
const EXTERNAL_ORIGIN: &str = "http://10.0.0.9:7101";
const UNTRUSTED_LEADER_MESSAGE: &str = "names http://10.0.0.9:7101 as the leader; the plan does not name it, so \
                     nothing is sent there: add the node or trust its origin";

/// A cluster whose leader is outside the plan from this time on, with this name.
fn cluster_with_external_leader(at_s: f64, leader_name: &'static str) -> FakeCluster {
    let cluster = FakeCluster::new(5.0);
    cluster.state.external_leader.replace(Some((
        EXTERNAL_LEADER_URL.into(),
        Micros::from_secs(at_s),
        leader_name,
    )));
    cluster
}

fn run_with_api_key(
    plan: Plan,
    cluster: &FakeCluster,
) -> Result<(RunFile, RunView), RunStartError> {
    let run = try_run_with_api_key(Some("secret"), plan, cluster, None);
    let is_of_plan = |url: &String| url.contains("//127.0.0.1:710");
    assert!(cluster.state.streams.borrow().iter().all(is_of_plan), "event streams hold the key");
    run
}

fn assert_only_plan_nodes_contacted(cluster: &FakeCluster) {
    let bases = cluster.state.bases.borrow();
    assert!(bases.len() == 3 && bases.keys().all(|b| b.contains("//127.0.0.1:710")), "{bases:?}");
}

fn with_external_origin_trusted(mut plan: Plan) -> Plan {
    plan.cluster.add_trusted_origins(&[EXTERNAL_ORIGIN.into()]).unwrap();
    plan
}

#[test]
fn run_with_untrusted_leader_does_not_start() {
    let cluster = cluster_with_external_leader(0.0, "");
    let error = run_with_api_key(quick_plan(), &cluster).unwrap_err();
    assert_eq!(error.untrusted_origins(), [EXTERNAL_ORIGIN]);
    assert!(error.to_string().ends_with(&format!("{UNTRUSTED_LEADER_MESSAGE}.")), "{error}");
    assert_only_plan_nodes_contacted(&cluster);
    assert!(cluster.state.arrived.borrow().is_empty(), "no load was sent");
}

#[test]
fn untrusted_leader_elected_mid_run_fails_requests_and_warns() {
    for (sticky, omits_leader) in [(true, false), (false, false), (true, true), (false, true)] {
        let cluster = cluster_with_external_leader(8.0, "");
        cluster.state.omits_leader.set(omits_leader);
        let plan = Plan {
            routing: if sticky { Routing::STICKY_NODE } else { Routing::HOME },
            ..quick_plan()
        };
        let (file, view) = run_with_api_key(plan, &cluster).unwrap();
        assert_only_plan_nodes_contacted(&cluster);
        let failed = view.total.outcome_count(RequestOutcome::NotLeader);
        assert!(failed > 100, "{:?}", view.file.errors);
        let other: Vec<_> = view
            .file
            .errors
            .iter()
            .filter(|e| !e.text.ends_with(UNTRUSTED_LEADER_MESSAGE))
            .collect();
        assert!(other.is_empty(), "sticky {sticky}, mute {omits_leader}: {other:?}");
        assert!(file.nodes.iter().all(|n| !n.discovered));
        let warnings = view.file.health.timing_warnings();
        let expected_warning = format!(
            "Nodes name a leader at {EXTERNAL_ORIGIN}, which the plan does not name: the API key was \
             not sent there ({failed} requests failed as not leader)."
        );
        assert!(warnings[0].starts_with(&expected_warning), "{warnings:?}");
    }
}

#[test]
fn trusted_external_leader_receives_load() {
    for (from, omits_leader) in [(0.0, false), (8.0, false), (8.0, true)] {
        let cluster = cluster_with_external_leader(from, "");
        cluster.state.omits_leader.set(omits_leader);
        let (file, view) =
            run_with_api_key(with_external_origin_trusted(quick_plan()), &cluster).unwrap();
        assert_eq!(view.total.errors(), 0, "{:?}", view.file.errors);
        assert!(cluster.state.bases.borrow()[EXTERNAL_LEADER_URL] > 500, "with its base path");
        let last = file.nodes.last().unwrap();
        assert_eq!((last.url.as_str(), last.discovered), (EXTERNAL_LEADER_URL, true));
        assert!(!view.file.health.timing_warnings().iter().any(|s| s.contains("does not name")));
    }
}

#[test]
fn other_path_on_a_nodes_origin_is_trusted() {
    let cluster = cluster_with_external_leader(0.0, "");
    let mut plan = quick_plan();
    plan.cluster.nodes[2].extra_addresses =
        vec![BaseUrl::parse(&format!("{EXTERNAL_ORIGIN}/other")).unwrap()];
    assert!(run_with_api_key(plan, &cluster).is_ok());
    assert!(cluster.state.bases.borrow()[EXTERNAL_LEADER_URL] > 500);
}

#[test]
fn untrusted_leader_using_a_nodes_name_gets_no_requests() {
    let cluster = cluster_with_external_leader(8.0, "n1");
    cluster.state.omits_leader.set(true);
    let (_, view) = run_with_api_key(quick_plan(), &cluster).unwrap();
    assert_only_plan_nodes_contacted(&cluster);
    assert!(view.total.outcome_count(RequestOutcome::NotLeader) > 100, "{:?}", view.file.errors);
}

#[test]
fn without_a_key_a_leader_may_be_anywhere() {
    let cluster = cluster_with_external_leader(0.0, "");
    let (_, view) = run_on_fake_cluster(quick_plan(), &cluster, None);
    assert_eq!(view.total.errors(), 0, "{:?}", view.file.errors);
    assert!(cluster.state.bases.borrow()[EXTERNAL_LEADER_URL] > 500);
}

/// Runs an experiment of six pairs with a key; returns the number of included periods.
fn included_periods_with_api_key(
    mut plan: Plan,
    cluster: &FakeCluster,
) -> Result<usize, RunStartError> {
    plan.load.clients = 3;
    let mut file = stickiness_experiment(&plan);
    file.design.pairs = 6;
    file.design.period_s = 5.0;
    file.design.settle_s = 1.0;
    let experiment = Experiment::from_file(&file).unwrap();
    let env = ExperimentEnvironment {
        inputs: Default::default(),
        transport: &|_| AnyTransport::new(cluster.clone()),
        clock: AnyClock::new(cluster.clock.clone()),
        api_key: Some("secret".into()),
        stop: StopHandle::default(),
        id: "x".into(),
        calibration: None,
        on_tick: &|_, _| {},
        finished_periods: Vec::new(),
        since_start: Micros::ZERO,
    };
    let periods = Cell::new(0);
    let on_event = |event: experiment::ExperimentEvent<'_>| {
        periods.set(
            periods.get()
                + usize::from(matches!(event, experiment::ExperimentEvent::PeriodStarted(_))),
        );
    };
    let outcome = cluster.clock.block_on(run_experiment(&experiment, env, &on_event)).unwrap();
    if outcome.is_err() {
        assert_eq!(periods.get(), 0, "refused before the first period");
    }
    outcome.map(|outcome| outcome.periods.iter().filter(|p| p.invalid.is_none()).count())
}

#[test]
fn experiment_rejects_untrusted_leader_with_same_message() {
    let cluster = cluster_with_external_leader(0.0, "");
    let error = included_periods_with_api_key(quick_plan(), &cluster).unwrap_err();
    assert!(error.to_string().ends_with(&format!("{UNTRUSTED_LEADER_MESSAGE}.")), "{error}");
    assert_only_plan_nodes_contacted(&cluster);
    let cluster = cluster_with_external_leader(0.0, "");
    assert_eq!(
        included_periods_with_api_key(with_external_origin_trusted(quick_plan()), &cluster)
            .unwrap(),
        12
    );
    assert!(cluster.state.bases.borrow()[EXTERNAL_LEADER_URL] > 500);
}
