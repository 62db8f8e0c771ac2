//! Native runs against insi's recorded behaviour on a shared host.

use fwit_test_support::insi::{InsiCluster, RAFT_ADDRESSES};
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::shell::run_fwit;

fn run(
    folder: &TempDir,
    command: &str,
    input: &Value,
    flags: &[&str],
) -> (Option<i32>, Value, String) {
    std::fs::write(folder.path().join("in.json"), input.to_string()).unwrap();
    let (code, out, log) = run_fwit(
        folder.path(),
        &[&[command, "in.json", "--native", "-o", "out.json"], flags].concat(),
    );
    (
        code,
        serde_json::from_slice(&std::fs::read(folder.path().join("out.json")).unwrap_or_default())
            .unwrap_or_default(),
        out + &log,
    )
}

#[test]
fn both_versions_pass_the_stickiness_experiment_and_a_killed_leader() {
    for forwards in [false, true] {
        let folder = TempDir::new().unwrap();
        let cluster = InsiCluster::start(forwards, folder.path());
        let mut plan = cluster.lock().unwrap().plan();
        if forwards {
            assert!(run(&folder, "experiment", &plan, &[]).2.contains("`raft` address"));
            (0..3).for_each(|node| {
                plan["cluster"]["nodes"][node]["raft"] = json!(RAFT_ADDRESSES[node]);
            });
        }
        let mut experiment = json!(fwit_analysis::experiment::stickiness_experiment(
            &fwit_plan::plan::serialization::parse_plan(&plan.to_string()).unwrap()
        ));
        experiment["design"] = json!({ "pairs": 2, "period_s": 2, "settle_s": 0.5 });
        let (code, file, text) = run(&folder, "experiment", &experiment, &[]);
        assert_eq!(code, Some(0), "{text}");
        for period in file["periods"].as_array().unwrap() {
            let uses_followers = period["run"]["counts"]
                .as_array()
                .unwrap()
                .iter()
                .any(|counts| counts["node"] != "n1" && counts["issued"] != 0);
            assert_eq!(uses_followers, period["arm"] == 0);
        }

        plan["chaos"] = json!(["at 1s: kill leader for 2s"]);
        let (code, file, text) = run(
            &folder,
            "run",
            &plan,
            &["--fault", "kill=touch ${node}", "--undo", "kill=rm ${node}", "--details"],
        );
        assert!(code == Some(0) && text.contains("✓ nodes have the same values"), "{text}");
        assert_eq!(
            Vec::from_iter(
                file["leadership"]["spans"]
                    .as_array()
                    .unwrap()
                    .iter()
                    .filter_map(|span| span["node"].as_str())
            ),
            ["n1", "n2"]
        );
        assert_eq!(cluster.lock().unwrap().values.len(), 0, "{text}");
    }
}

#[test]
fn a_diverged_follower_fails_only_the_comparison_of_nodes() {
    let check = |forwards| {
        let folder = TempDir::new().unwrap();
        let cluster = InsiCluster::start(forwards, folder.path());
        cluster.lock().unwrap().has_diverged = true;
        let plan = cluster.lock().unwrap().plan();
        let (code, file, text) = run(&folder, "run", &plan, &["--details"]);
        let failed = file["checks"].as_array().unwrap().iter().filter(|c| c["status"] == "failed");
        assert!(
            code == Some(99)
                && failed.count() == 1
                && text.contains("✓ counters add up")
                && text.contains("✓ no acknowledged write is lost"),
            "{text}"
        );
        assert_eq!(
            file["verification"]["replicas"]["different"],
            cluster.lock().unwrap().values.keys().filter(|key| key.contains("counter")).count()
        );
    };
    std::thread::scope(|scope| {
        scope.spawn(|| check(true));
        check(false);
    });
}
