//! Whole runs on the simulated cluster, which must behave according to its parameters.

use std::collections::BTreeSet;

use fwit_analysis::checks::CheckStatus;
use fwit_analysis::run::intervals::regression::{self, RunWithView};
use fwit_analysis::run::problem::RunProblem;
use fwit_analysis::run::view::{Percentile, RunView};
use fwit_engine::environment::Clock;
use fwit_engine::live_run::StopHandle;
use fwit_engine::sim::clock::VirtualClock;
use fwit_engine::sim::transport::SimTransport;
use fwit_plan::plan::serialization::{LoadSection, StageEntry};
use fwit_plan::plan::{
    FollowerReadMode, FollowerWriteMode, LoadModel, Plan, SimCluster, SimOutage, SimRateLimit,
    preset_plan, preset_sim_cluster,
};
use fwit_quantities::sample::RequestOutcome;
use fwit_quantities::units::Micros;
use fwit_run_file::format::{ClientRecord, RunFile};
use fwit_run_file::verification::LinearizabilityResult;
use fwit_runner::report::RunMetadata;
use fwit_stats::latency_groups::clients::{PooledMeanLatency, cluster_clients};
use fwit_test_support::test_run::TestRun;

/// The quick preset on a simulated cluster, for this number of seconds.
pub fn simulated_plan(sim: SimCluster, sticky: bool, seconds: f64) -> Plan {
    let mut plan = preset_plan("quick").unwrap();
    plan.cluster.protocol =
        fwit_plan::protocol::built_in_protocol(fwit_plan::protocol::SIMULATED_PROTOCOL).unwrap();
    plan.mix = plan.cluster.protocol.source_file().default_mix();
    plan.cluster.nodes = sim.to_plan_nodes();
    plan.cluster.sim = Some(sim);
    plan.routing =
        if sticky { fwit_plan::plan::Routing::STICKY_NODE } else { fwit_plan::plan::Routing::HOME };
    plan.load.duration = Micros::from_secs(seconds);
    plan
}

fn run_on_transport(transport: &SimTransport, plan: Plan, id: &str) -> (RunFile, RunView) {
    let run = TestRun::new(
        plan,
        transport.clone(),
        transport.clock().clone(),
        id.into(),
        None,
        StopHandle::default(),
    );
    let ended = transport.clock().block_on(run.execute(|_| ())).unwrap().unwrap();
    let file = run.to_run_file(ended, &RunMetadata::default());
    let (again, view) =
        fwit_analysis::run::read_run_with_view(&serde_json::to_vec(&file).unwrap()).unwrap();
    assert_eq!(again, file);
    for (op, counts) in file.totals.iter().chain(&file.warmup_totals) {
        assert!(counts.outcomes_sum_to_issued(), "{op}: {counts:?}");
    }
    (file, view)
}

pub fn run_simulation(plan: Plan) -> (RunFile, RunView) {
    let transport =
        SimTransport::new(plan.cluster.sim.as_ref().unwrap(), plan.seed, VirtualClock::default());
    run_on_transport(&transport, plan, "r1")
}

fn preset_cluster(name: &str) -> SimCluster {
    preset_sim_cluster(name).unwrap()
}

fn group_clients_by_get_latency(file: &RunFile) -> Vec<Vec<usize>> {
    let mean = |e: &ClientRecord| {
        let get = e.ops.get("get")?;
        Some(PooledMeanLatency { count: get.count, mean_us: get.mean_us, sd_us: Some(get.sd_us) })
    };
    cluster_clients(&file.clients.iter().map(mean).collect::<Vec<_>>()).unwrap().latency_groups
}

#[test]
fn two_read_groups_without_stickiness_and_one_with_it() {
    let (file, _) = run_simulation(simulated_plan(preset_cluster("three regions"), false, 120.0));
    let latency_groups = group_clients_by_get_latency(&file);
    assert_eq!(latency_groups.len(), 2, "{latency_groups:?}");
    let homes = |group: &[usize]| -> BTreeSet<&str> {
        group.iter().map(|e| file.clients[*e].home.as_str()).collect()
    };
    assert_eq!(homes(&latency_groups[0]), BTreeSet::from(["near-1", "near-2"]));
    assert_eq!(homes(&latency_groups[1]), BTreeSet::from(["leader-far"]));
    let (file, view) = run_simulation(simulated_plan(preset_cluster("three regions"), true, 120.0));
    assert_eq!(group_clients_by_get_latency(&file).len(), 1);
    assert!(
        file.clients.iter().all(|e| e.sticky_node.as_deref().unwrap_or(&e.home) == "leader-far")
    );
    // The measured times match the parameters: mainly the network delay.
    let get = view.by_op.iter().find(|r| r.op.as_deref() == Some("get")).unwrap();
    assert!((80_000..95_000).contains(&get.service.at_us[Percentile::P50]), "{:?}", get.service);
    assert_eq!((view.total.errors(), view.file.time_sources.page_clock), (0, 0));
}

#[test]
fn in_flight_requests_equal_clients_without_think_time() {
    let mut plan = simulated_plan(preset_cluster("busy leader"), true, 20.0);
    plan.load.clients = 300;
    plan.load.model = LoadModel::Closed { think: Micros::ZERO, jitter: Micros::ZERO };
    let (_, view) = run_simulation(plan);
    assert!(view.file.concurrency.effective > 295.0, "{:?}", view.file.concurrency);
    assert!((view.file.concurrency.littles_law_ratio.unwrap() - 1.0).abs() < 0.05);
}

#[test]
fn run_is_determined_by_its_seed() {
    let json_of = |seed| {
        let mut plan = simulated_plan(preset_cluster("drifting"), false, 20.0);
        plan.seed = seed;
        serde_json::to_string(&run_simulation(plan).0).unwrap()
    };
    let first = json_of(1);
    assert_eq!(first, json_of(1));
    assert_ne!(first.len(), 0);
    assert_ne!(first, json_of(2));
}

#[test]
fn after_a_crash_there_is_a_new_leader_and_the_run_goes_on() {
    for sticky in [true, false] {
        let mut sim = preset_cluster("busy leader");
        sim.outages = vec![SimOutage { node: "n1".into(), at_s: 10.0, back_s: Some(20.0) }];
        let (file, view) = run_simulation(simulated_plan(sim, sticky, 40.0));
        let second = |t| view.seconds.iter().find(|s| s.t_s == t).unwrap();
        assert!(
            view.total.outcome_count(RequestOutcome::Network) > 0
                && view.total.outcome_count(RequestOutcome::Unavailable) > 0
        );
        let before = second(8);
        let during = second(10);
        let after = second(30);
        assert!(before.errors == 0 && after.errors == 0, "{before:?} {after:?}");
        assert!(during.errors > 50 && during.successes < before.successes, "{during:?}");
        assert!(after.successes > before.successes / 2, "{after:?}");
        assert!(
            view.file.nodes.iter().any(|n| n.leads == Some(true) && n.name != "n1"),
            "{:?}",
            view.file.nodes
        );
        // The subscriber at the crashed node missed the events sent meanwhile, and reconnected.
        let [gone, stayed] = &view.file.subscribers.list[..] else { panic!("two subscribers") };
        assert!(
            gone.disconnects > 0 && gone.lost > 100 && gone.received > 2 * gone.lost,
            "{gone:?}"
        );
        assert_eq!((stayed.disconnects, stayed.lost), (0, 0), "{stayed:?}");
        assert!(file.totals["set"].issued > 100);
    }
}

#[test]
fn a_write_without_a_majority_is_refused() {
    let mut sim = preset_cluster("busy leader");
    let outage = |node: &str| SimOutage { node: node.into(), at_s: 5.0, back_s: None };
    sim.outages = vec![outage("n2"), outage("n3")];
    let mut plan = simulated_plan(sim, false, 20.0);
    plan.cluster.nodes.truncate(1);
    let (_, view) = run_simulation(plan);
    let late = view.seconds.iter().filter(|s| s.t_s > 8);
    let (successes, errors) = late.fold((0, 0), |(a, e), s| (a + s.successes, e + s.errors));
    // Two of nine operations are reads, which the remaining node serves.
    let share = f64::from(successes) / f64::from(successes + errors);
    assert!((share - 2.0 / 9.0).abs() < 0.02, "{share}");
    assert!(
        view.file
            .errors
            .iter()
            .all(|e| e.text.contains("no current leader") || e.text.contains("lost the"))
    );
}

#[test]
fn rate_limit_responds_429_with_retry_after() {
    let mut sim = preset_cluster("no difference");
    sim.rate_limit = Some(SimRateLimit { per_s: 50.0, burst: 20.0 });
    let (_, view) = run_simulation(simulated_plan(sim, true, 30.0));
    assert!(view.total.outcome_count(RequestOutcome::RateLimited) > 100, "{:?}", view.total);
    assert!(view.total.rate_per_s <= 51.0, "{}", view.total.rate_per_s);
    // If the fifty clients retried at once, there would be thousands per second.
    assert!(view.total.outcome_count(RequestOutcome::RateLimited) < 3_000);
}

#[test]
fn events_are_delivered_or_counted_as_lost() {
    let (_, whole) = run_simulation(simulated_plan(preset_cluster("busy leader"), true, 30.0));
    let published = whole.file.subscribers.published;
    assert!(published > 1_000);
    for s in &whole.file.subscribers.list {
        assert_eq!((s.lost, s.duplicates, s.disconnects), (0, 0, 0), "{s:?}");
    }
    let mut lossy = preset_cluster("busy leader");
    lossy.events.loss = 0.05;
    lossy.events.duplication = 0.02;
    let (_, view) = run_simulation(simulated_plan(lossy, true, 30.0));
    for s in &view.file.subscribers.list {
        let share = s.lost as f64 / view.file.subscribers.published as f64;
        assert!((0.03..0.07).contains(&share) && s.duplicates > 5, "{s:?}");
    }
}

#[test]
fn service_times_drift() {
    let mut sim = preset_cluster("no difference");
    sim.drift.per_minute = 1.5;
    sim.drift.sigma = 0.0;
    let mut plan = simulated_plan(sim, true, 120.0);
    plan.load.clients = 1;
    let (_, view) = run_simulation(plan);
    let mean_rate = |from, to| {
        let list: Vec<f64> = view
            .seconds
            .iter()
            .filter(|s| (from..to).contains(&s.t_s))
            .map(|s| f64::from(s.successes))
            .collect();
        list.iter().sum::<f64>() / list.len() as f64
    };
    // Each minute, about 3.4 ms of the 8.4 ms latency grow by a factor of 1.5, with a think time of
    // 14.5 ms.
    let early = mean_rate(2, 12);
    let late = mean_rate(110, 120);
    assert!(late < early * 0.92 && late > early * 0.7, "{early} {late}");
}

#[test]
fn reads_and_writes_can_be_forwarded_or_sent_to_the_leader() {
    let run = |reads, writes| {
        let mut sim = preset_cluster("three regions");
        sim.reads = reads;
        sim.writes = writes;
        run_simulation(simulated_plan(sim, false, 30.0)).1
    };
    let median = |view: &RunView, op: &str, node: &str| {
        let row = view
            .by_op_node
            .iter()
            .find(|r| r.op.as_deref() == Some(op) && r.node.as_deref() == Some(node));
        row.unwrap().cluster.at_us[Percentile::P50] as f64 / 1e3
    };
    let redirects = |view: &RunView, op| {
        view.by_op.iter().find(|r| r.op.as_deref() == Some(op)).unwrap().redirected
    };
    let local = run(FollowerReadMode::Local, FollowerWriteMode::Redirect);
    assert_eq!((redirects(&local, "get"), redirects(&local, "set") > 0), (0, true));
    let forward = run(FollowerReadMode::Forward, FollowerWriteMode::Forward);
    assert_eq!(forward.total.redirected, 0);
    // Through a follower with an RTT of 40 ms to the client and 95 ms to the leader.
    assert!(
        (median(&forward, "get", "near-1") - 137.0).abs() < 6.0,
        "{}",
        median(&forward, "get", "near-1")
    );
    let leader = run(FollowerReadMode::Leader, FollowerWriteMode::Redirect);
    assert!(redirects(&leader, "get") > 0);
    assert!(
        (median(&leader, "get", "near-1") - 124.0).abs() < 6.0,
        "{}",
        median(&leader, "get", "near-1")
    );
    assert!((median(&leader, "get", "leader-far") - 83.0).abs() < 5.0);
}

#[test]
fn acknowledged_writes_are_read_back() {
    let mut plan = simulated_plan(preset_cluster("busy leader"), false, 10.0);
    plan.switches.verify = true;
    let (file, _) = run_simulation(plan);
    let found = file.verification.unwrap();
    assert!(found.present > 50 && found.missing == 0, "{found:?}");
}

#[test]
fn cluster_state_persists_across_runs() {
    let mut sim = preset_cluster("busy leader");
    sim.outages = vec![SimOutage { node: "n1".into(), at_s: 30.0, back_s: None }];
    let transport = SimTransport::new(&sim, 1, VirtualClock::default());
    assert_eq!(transport.current_leader(), Some(0));
    let (_, first) = run_on_transport(&transport, simulated_plan(sim.clone(), true, 20.0), "p1");
    assert_eq!(first.total.errors(), 0);
    let (_, second) = run_on_transport(&transport, simulated_plan(sim.clone(), true, 20.0), "p2");
    assert!(second.total.errors() > 0);
    let leader = transport.current_leader().unwrap();
    let (file, third) = run_on_transport(&transport, simulated_plan(sim, true, 20.0), "p3");
    assert!(leader != 0 && transport.clock().now() > Micros::from_secs(66.0));
    assert!(third.file.nodes[leader].leads == Some(true) && file.nodes.len() == 3);
}

/// Notices unintended changes of the engine. tests/e2e/tests/engine.rs compares the whole file with
/// that of a browser.
#[test]
fn simulated_run_matches_its_snapshot() {
    let file = crate::fixed_run::simulate_run_file("fixed");
    let view = fwit_analysis::run::summary::build_run_view(&file);
    let rows = view.by_op.iter().chain(&view.by_node).map(|row| {
        let name = row.op.as_ref().or(row.node.as_ref()).unwrap();
        format!(
            "{name}: {} issued, {} failed, {} redirected, percentiles {:?} µs",
            row.issued,
            row.errors(),
            row.redirected,
            row.cluster.at_us
        )
    });
    let checks = view
        .file
        .checks
        .iter()
        .map(|check| format!("{:?} {:?}: {}", check.kind, check.status, check.detail));
    let leaders =
        file.leadership.iter().flat_map(|history| &history.spans).map(|span| format!("{span:?}"));
    let text = Vec::from_iter(rows.chain(checks).chain(leaders)).join("\n") + "\n";
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/engine/fixed_run.txt");
    if std::env::var_os("UPDATE_GOLDEN").is_some() {
        std::fs::write(path, &text).unwrap();
    }
    let snapshot = std::fs::read_to_string(path).unwrap();
    for (line, expected) in text.split('\n').zip(snapshot.split('\n')) {
        assert_eq!(line, expected, "UPDATE_GOLDEN=1 rewrites {path}");
    }
}

/// The linearizability check of a run on this preset of the simulated cluster.
fn linearizability_of_preset(
    preset_name: &str,
    change: impl FnOnce(&mut Plan),
) -> LinearizabilityResult {
    let mut plan = preset_plan(preset_name).unwrap();
    plan.load.duration = Micros::from_secs(50.0);
    plan.switches.verify = true;
    change(&mut plan);
    let transport =
        SimTransport::new(plan.cluster.sim.as_ref().unwrap(), plan.seed, VirtualClock::default());
    let clock = transport.clock().clone();
    let stop = StopHandle::default();
    let run = TestRun::new(plan, transport.clone(), clock, "order".into(), None, stop);
    let ended = transport.clock().block_on(run.execute(|_| ())).unwrap().unwrap();
    let file = run.to_run_file(ended, &RunMetadata::default());
    file.verification.unwrap().linearizable.unwrap()
}

#[test]
fn a_cluster_that_loses_what_clients_have_read_is_not_linearizable() {
    let found = linearizability_of_preset("loses values", |_| ());
    assert!(found.broken > 0 && found.not_checked.is_none(), "{found:?}");
    // A value was written and acknowledged, replaced, the new value was read, and then the old one
    // again.
    let story = &found.contradictions[0].operations;
    let values: Vec<_> = story.iter().map(|op| (op.writes, op.value.as_str())).collect();
    assert_eq!(values, [(true, "A"), (true, "B"), (false, "B"), (false, "A")]);
    assert_eq!(story[1].ended_us, None);
    // The same crashes, but without that defect.
    let honest = linearizability_of_preset("loses values", |plan| {
        plan.cluster.sim.as_mut().unwrap().uncommitted_reads = false;
    });
    assert!(honest.broken == 0 && honest.operations > 10_000, "{honest:?}");
}

#[test]
fn reports_why_linearizability_was_not_checked() {
    // Values of three bytes are not unique.
    let short = linearizability_of_preset("three regions", |plan| plan.keys.value_bytes = 3);
    assert!(short.not_checked.unwrap().contains("repeat") && short.contradictions.is_empty());
    let usual = linearizability_of_preset("three regions", |_| ());
    assert_eq!((usual.broken, usual.not_checked), (0, None));
}

/// One-minute runs whose seconds are too correlated for a confidence interval.
#[test]
fn a_large_regression_is_found_although_the_runs_drift() {
    let drifting = |seed: u64, slower: f64| {
        let mut cluster = preset_cluster("no difference");
        for node in &mut cluster.nodes {
            node.distance.mean_ms = 0.1;
            node.distance.jitter_ms = 0.0;
            node.read.mean_ms = 5.0 * slower;
        }
        cluster.drift.per_minute = 1.15;
        let mut plan = simulated_plan(cluster, false, 64.0);
        plan.seed = seed;
        run_simulation(plan)
    };
    let rules = [regression::parse_baseline_rule("get.cluster.p50 +60 %", &["get"]).unwrap()];
    let before = drifting(1, 1.0);
    let again = drifting(2, 1.0);
    let slower = drifting(3, 4.0);
    let side = |run: &'_ (RunFile, RunView)| -> CheckStatus {
        let [first, second] = [&before, run].map(|(file, view)| RunWithView { file, view });
        regression::evaluate_baseline_rules(&rules, first, second).remove(0).status
    };
    let unfit =
        regression::unusable_as_baseline_reason(RunWithView { file: &before.0, view: &before.1 });
    assert!(unfit.unwrap().contains("it drifted too slowly"));
    assert_eq!((side(&again), side(&slower)), (CheckStatus::Passed, CheckStatus::Failed));

    let changes: [fn(&mut LoadSection); 4] = [
        |load| load.clients += 1,
        |load| load.think_ms = Some(123.0),
        |load| *load = LoadSection { clients: load.clients, ..LoadSection::for_urls(true) },
        |load| {
            let (clients, ramp) = (Some(1.0), "step".into());
            load.stages = vec![StageEntry { duration_s: 64.0, clients, rate_per_s: None, ramp }];
        },
    ];
    for change in changes {
        let mut other_load = again.clone();
        change(&mut other_load.0.plan.load);
        assert_eq!(side(&other_load), CheckStatus::NotChecked, "{:?}", other_load.0.plan.load);
    }
}

#[test]
fn slow_clients_with_few_requests_form_a_group_too() {
    let node = |name, ms| serde_json::json!({ "name": name, "distance": { "mean_ms": ms, "jitter_ms": 0.25 } });
    let plan = serde_json::json!({
        "cluster": { "protocol": "sim", "sim": { "nodes": [node("n1", 2), node("n2", 40), node("n3", 200)] } },
        "load": { "clients": 30, "duration": "10s" }, "sticky": false,
    });
    let (_, view) =
        run_simulation(fwit_plan::plan::serialization::parse_plan(&plan.to_string()).unwrap());
    let groups = view
        .latency_groups
        .groups
        .iter()
        .map(|group| (group.nodes[0].0.as_str(), group.clients.len()));
    let at_home = |name| (name, view.clients.iter().filter(|client| client.home == name).count());
    assert_eq!(Vec::from_iter(groups), ["n1", "n2", "n3"].map(at_home));
}

#[test]
fn two_leaders_get_a_warning() {
    let (mut file, view) =
        run_simulation(simulated_plan(preset_cluster("three regions"), true, 5.0));
    file.nodes.iter_mut().take(2).for_each(|node| node.leads = Some(true));
    let problems = fwit_analysis::run::summary::build_run_view(&file).problems;
    assert_eq!(view.problems, []);
    assert_eq!(problems, [RunProblem::SeveralLeaders(vec!["leader-far".into(), "near-1".into()])]);
}
