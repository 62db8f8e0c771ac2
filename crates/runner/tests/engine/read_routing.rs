//! `read_from` on a simulated cluster of three nodes, of which the first leads.

use fwit_plan::plan::serialization::parse_plan;
use fwit_plan::plan::settings::{Setting, apply_settings};
use fwit_plan::plan::{Plan, PlanDraft};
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

/// The percentage of an operation's requests that went to each node first, in steps of 10.
fn shares(run: &RunFile, op: &str) -> [u64; 3] {
    [0, 1, 2].map(|index| {
        let counts =
            run.counts.iter().filter(|entry| entry.op == op && entry.node == run.nodes[index].name);
        let issued: u64 = counts.map(|entry| entry.counts.issued).sum();
        (10.0 * issued as f64 / run.totals[op].issued as f64).round() as u64 * 10
    })
}

#[test]
fn reads_follow_failures_and_elections_and_writes_go_to_the_leader() {
    let run = |routing: &str, outages: &str| {
        let plan = plan_with(&format!("read_from={routing} cluster.sim.outages=[{outages}]"));
        let run = simulate_plan(plan, "r", None, &Default::default());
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

#[test]
fn only_a_generated_variant_without_stickiness_drops_the_routing() {
    let plan = plan_with("read_from=followers");
    assert_eq!(PlanDraft::from_plan(&plan).to_plan().unwrap().switches, plan.switches);
    assert!(change(&plan, "read_from=home sticky=false").unwrap_err().contains("“sticky: false”"));
    for other in [
        change(&plan, "sticky=false").unwrap(),
        change(&plan, "read_from=none").unwrap(),
        plan.with_stickiness_toggled(),
    ] {
        assert_eq!(other.switches.read_from, None);
    }
}
