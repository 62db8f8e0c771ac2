//! The page against insi's recorded behaviour on a shared host, through the gateway.

use fwit_e2e::Browser;
use fwit_e2e::gateway::TestGateway;
use fwit_test_support::insi::{InsiCluster, RAFT_ADDRESSES};
use serde_json::json;

use crate::read_results::dashboard::wait;

#[test]
fn both_versions_pass_the_stickiness_experiment_and_a_killed_leader() {
    for forwards in [false, true] {
        let folder = tempfile::tempdir().unwrap();
        let cluster = InsiCluster::start(forwards, folder.path());
        let nodes = Vec::from_iter(
            (1..)
                .zip(&cluster.lock().unwrap().urls)
                .map(|(number, url)| format!("n{number}={url}")),
        );
        let raft = format!("--raft={}", RAFT_ADDRESSES.join(","));
        let gateway = TestGateway::start_with_flags(
            &nodes,
            None,
            forwards.then_some(raft.as_str()).as_slice(),
        )
        .unwrap();
        let browser = Browser::start_headless_shell().unwrap();
        browser.open(&gateway.page_url).unwrap();
        let mut plan = cluster.lock().unwrap().plan();
        plan["cluster"] =
            wait(&browser, "window.fwit && JSON.parse(localStorage.getItem('fwit.plan'))?.cluster");
        let mut experiment = json!(fwit_analysis::experiment::stickiness_experiment(
            &fwit_plan::plan::serialization::parse_plan(&plan.to_string()).unwrap()
        ));
        experiment["design"] = json!({ "pairs": 2, "period_s": 2, "settle_s": 0.5 });
        let script = "const { periods } = await fwit.experiment(args[0]);
            return periods.length >= 4 && periods.every(({ arm, run }) => run.counts.some((c) => c.node != 'n1' && c.issued) == (arm == 0));";
        assert_eq!(browser.eval(script, &[experiment]).unwrap(), true);

        plan["load"]["duration_s"] = json!(10);
        browser.eval("fwit.start(args[0]).then((run) => window.run = run);", &[plan]).unwrap();
        wait(
            &browser,
            "/n1: leader/.test(document.body.textContent) \
                && ![...document.querySelectorAll('.live-controls button')].some((b) => !b.hidden && b.textContent.includes('Pause leader'))",
        );
        std::fs::write(folder.path().join("n1"), "").unwrap();
        wait(&browser, "/n2: leader/.test(document.body.textContent)");
        let run = wait(&browser, "window.run");
        for kind in ["writes_kept", "counters", "nodes_agree"] {
            assert!(
                run["checks"]
                    .as_array()
                    .unwrap()
                    .iter()
                    .any(|check| check["kind"] == kind && check["status"] == "passed"),
                "{}",
                run["checks"]
            );
        }
        assert_eq!(run["verification"]["replicas"]["unreachable"], json!(["n1"]));
    }
}
