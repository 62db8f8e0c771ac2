//! Routings on a simulated cluster of three nodes, of which the first leads.

use fwit_analysis::run::summary::build_run_view;
use fwit_analysis::run::view::{OperationKind, Percentile};
use fwit_plan::plan::serialization::parse_plan;
use fwit_plan::plan::settings::{Setting, apply_settings};
use fwit_plan::plan::{Plan, STALLING_FOLLOWER_PRESET, preset_plan};
use fwit_run_file::format::RunFile;
use fwit_test_support::simulated::simulate_plan;
use serde_json::json;

fn change(plan: &Plan, settings: &str) -> Result<Plan, String> {
    apply_settings(
        plan,
        &Vec::from_iter(settings.split(' ').map(|text| text.parse::<Setting>().unwrap())),
    )
}

fn plan_with(settings: &str) -> Plan {
    let file = json!({
        "cluster": { "protocol": "sim", "sim": { "preset": "busy leader" } },
        "load": { "clients": 12, "warmup_s": 10, "duration_s": 5, "timeout_ms": 1000 },
        "mix": { "get": 3, "set": 1 },
    });
    change(&parse_plan(&file.to_string()).unwrap(), settings).unwrap()
}

fn simulate(plan: Plan) -> RunFile {
    simulate_plan(plan, "r", None, &Default::default())
}

/// How many of an operation's requests went to each node first.
fn counts(run: &RunFile, op: &str) -> [u64; 3] {
    [0, 1, 2].map(|index| {
        let counts =
            run.counts.iter().filter(|entry| entry.op == op && entry.node == run.nodes[index].name);
        counts.map(|entry| entry.counts.issued).sum()
    })
}

/// The same in percent, in steps of 10.
fn shares(run: &RunFile, op: &str) -> [u64; 3] {
    counts(run, op).map(|it| (10.0 * it as f64 / run.totals[op].issued as f64).round() as u64 * 10)
}

/// Whether a target uses each node, by the manual's table. Every node is some client's home.
fn expected_nodes(target: &str, other: &str, leader: usize, dead: Option<usize>) -> [bool; 3] {
    [0, 1, 2].map(|node| match target {
        "leader" => node == leader,
        "n2" => node == 1,
        "home" if other == "home" => true,
        _ if Some(node) == dead => false,
        "followers" => node != leader,
        "n1,n2" => node != 2,
        _ => true,
    })
}

#[test]
fn every_pair_of_targets_follows_elections_and_avoids_dead_nodes() {
    const OF_WRITES: [&str; 6] = ["leader", "home", "round_robin", "least_busy", "n2", "n1,n2"];
    // Without the first node, the others elect a leader.
    for dead in [None, Some(1), Some(0)] {
        let outage = dead.map(|node| format!(r#"{{"node":"n{}","at_s":1}}"#, node + 1));
        let load = format!(
            "rate=200 warmup=6 duration=2 cluster.sim.outages=[{}]",
            outage.unwrap_or_default()
        );
        for reads in OF_WRITES.into_iter().chain(["followers", "nearest"]) {
            for writes in OF_WRITES {
                let run =
                    simulate(plan_with(&format!("read_from={reads} write_to={writes} {load}")));
                let leader = run.nodes.iter().position(|node| node.leads == Some(true)).unwrap();
                assert_ne!(Some(leader), dead);
                for (op, target, other) in [("get", reads, writes), ("set", writes, reads)] {
                    let counts = counts(&run, op);
                    let case = format!("{op} with {reads}/{writes}, dead {dead:?}: {counts:?}");
                    let used = counts.map(|count| count > 0);
                    assert_eq!(used, expected_nodes(target, other, leader, dead), "{case}");
                    if dead.is_none_or(|node| !used[node]) {
                        assert_eq!(run.totals[op].errors(), 0, "{case}");
                    }
                    if ["round_robin", "n1,n2"].contains(&target) {
                        let most = counts.iter().max().unwrap();
                        assert!(counts.iter().all(|it| *it == 0 || most - it <= 1), "{case}");
                    }
                }
            }
        }
    }
}

#[test]
fn the_least_busy_node_avoids_a_follower_that_stalls() {
    let views = |load: &str| {
        ["followers", "least_busy"].map(|target| {
            let preset = preset_plan(STALLING_FOLLOWER_PRESET).unwrap();
            let mut plan = change(&preset, &format!("duration=40 read_from={target}")).unwrap();
            if load == "closed" {
                plan.load.model = plan_with("think=0").load.model;
            }
            build_run_view(&simulate(plan))
        })
    };
    let [followers, least_busy] = views("open")
        .map(|run| run.summary_of_kind(OperationKind::Read).unwrap().at_us[Percentile::P99]);
    assert!(followers > 600_000 && 10 * least_busy <= followers, "{followers} µs, {least_busy} µs");
    let [followers, least_busy] = views("closed").map(|run| run.total.rate_per_s);
    assert!(least_busy >= followers, "{followers}/s, {least_busy}/s");
}

#[test]
fn reads_follow_failures_and_elections_and_writes_go_to_the_leader() {
    let run = |routing: &str, outages: &str| {
        let plan = plan_with(&format!("read_from={routing} cluster.sim.outages=[{outages}]"));
        let run = simulate(plan);
        assert_eq!(run.totals["get"].errors(), 0, "{routing} {outages}");
        [shares(&run, "get"), shares(&run, "set")]
    };
    assert_eq!(run("leader", ""), [[100, 0, 0]; 2]);
    assert_eq!(run("followers", ""), [[0, 50, 50], [100, 0, 0]]);
    assert_eq!(run("nearest", ""), [[30; 3], [100, 0, 0]]);
    assert_eq!(run("followers", r#"{"node":"n2","at_s":1}"#), [[0, 0, 100], [100, 0, 0]]);
    assert_eq!(
        run("followers", r#"{"node":"n2","at_s":1,"back_s":4}"#),
        [[0, 50, 50], [100, 0, 0]]
    );
    assert_eq!(run("home", r#"{"node":"n2","at_s":1}"#)[0][1], 0);

    let mut after_election = run("followers", r#"{"node":"n1","at_s":1}"#);
    after_election.sort_unstable();
    assert_eq!(after_election, [[0, 0, 100], [0, 100, 0]]);
}
