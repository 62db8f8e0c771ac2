//! k6 runs the script of a plan against the cluster. Its results open in the page, with the same
//! counts as the nodes have.

use fwit_e2e::{Browser, K6Runner, PageServer, TestCluster};
use serde_json::{Value, json};

use crate::support::runs::RUN_TIMEOUT;

#[test]
#[ignore = "slow: `cargo xtask prove slow` runs it"]
fn slow_k6_script_follows_the_plan_and_its_output_imports() {
    let k6 = K6Runner::install().unwrap();
    let cluster = TestCluster::start(3, &[]).unwrap();
    let plan = json!({
        "name": "by k6", "cluster": { "dialect": "insi", "nodes": cluster.plan_nodes_json() },
        "load": { "entities": 10, "think_ms": 50, "think_jitter_ms": 10, "warmup_s": 1,
            "duration_s": 5 },
        "thresholds": ["errors < 1%", "get.service.p50 < 60s"],
    });
    let before = cluster.request_counts_by_op();
    let output = k6.run_plan(&plan).unwrap();
    output.verify_counts_match_cluster(&before, &cluster.request_counts_by_op()).unwrap();
    assert!(
        output.thresholds_passed && output.run.thresholds.iter().all(|t| t.pass == Some(true)),
        "{:?}",
        output.run
    );

    let page = PageServer::serve().unwrap();
    let browser = Browser::from_pool().unwrap();
    browser.open(&page.url("#/runs")).unwrap();
    browser.wait_for("window.fwit", RUN_TIMEOUT).unwrap();
    let script = "const [id] = await fwit.import(new Blob([args[0]]), { name: 'lines.json' });
        const { name, totals, plan } = await fwit.run(id);
        return { name, totals, nodes: plan.cluster.nodes.length };";
    let text = String::from_utf8(output.json_lines).unwrap();
    let opened: Value = browser.eval(script, &[json!(text)]).unwrap();
    assert_eq!((&opened["name"], &opened["nodes"]), (&json!("by k6"), &json!(3)));
    assert_eq!(opened["totals"], serde_json::to_value(&output.run.totals).unwrap());
}
