//! The page through fwit-gateway: the API key stays in the gateway, a follower's redirect names the
//! leader, and nodes without timing headers are timed.

use fwit_e2e::gateway::TestGateway;
use fwit_e2e::{Browser, EtcdCluster, TestCluster};
use fwit_plan::secret::GATEWAY_TOKEN_PREFIX;
use serde_json::{Value, json};

use crate::support::runs::{RUN_TIMEOUT, start_run, wait_for_run};

const API_KEY: &str = "gateway-key-that-no-page-may-see";

/// The nodes that the gateway's URL filled into the form, in the format of a plan's JSON.
pub fn read_nodes_from_form(browser: &Browser) -> Value {
    let script = "return [...document.querySelectorAll('.node > legend')]\
                  .map((legend, i) => ({ name: `n${i + 1}`, url: legend.textContent }));";
    browser.eval(script, &[]).unwrap()
}

fn non_sticky_plan(name: &str, protocol: &str, nodes: &Value) -> Value {
    json!({
        "format": "fwit-plan", "name": name,
        "cluster": { "dialect": protocol, "nodes": nodes },
        "load": { "entities": 12, "think_ms": 150, "warmup_s": 1, "duration_s": 6 },
        "disable_leader_stickiness": true,
    })
}

#[test]
fn the_key_stays_at_the_gateway_and_a_redirect_names_the_leader() {
    let cluster = TestCluster::start(3, &["--api-key", API_KEY]).unwrap();
    let nodes: Vec<String> =
        cluster.nodes().iter().map(|n| format!("{}={}", n.name, n.url)).collect();
    let gateway = TestGateway::start(&nodes, Some(("Bearer ", API_KEY))).unwrap();
    let browser = Browser::from_pool().unwrap();
    browser.open(&gateway.page_url).unwrap();
    browser.wait_for("window.fwit", RUN_TIMEOUT).unwrap();
    let nodes = read_nodes_from_form(&browser);
    assert_eq!(nodes.as_array().map(Vec::len), Some(3), "{nodes}");
    start_run(&browser, &non_sticky_plan("through the gateway", "insi", &nodes));
    let (text, file, view) = wait_for_run(&browser);
    println!(
        "{} requests, {} sent on, {} preflights, {} errors; {:?}",
        view.total.issued,
        view.total.redirected,
        view.total.preflights,
        view.total.errors(),
        view.file.errors
    );
    assert!(view.total.successes() > 0 && view.total.redirected > 0);
    assert_eq!((view.total.preflights, view.total.errors()), (0, 0), "{:?}", view.file.errors);
    // No other nodes were found, and no node was asked for the leader repeatedly …
    assert_eq!(view.file.nodes.len(), 3);
    // … except for one poll per second, and the server metrics.
    let polls = view.file.leadership.as_ref().unwrap().polls;
    let readings = view.file.vitals.as_ref().map_or(0, |v| v.t_s.len() as u64);
    let all: u64 = view.file.nodes.iter().map(|n| n.status_requests).sum();
    let vitals = view.file.vitals.as_ref().unwrap();
    for node in &vitals.nodes {
        let memory = node.memory_bytes.iter().flatten().filter(|bytes| **bytes > 0.0).count();
        assert!(memory > 1 && node.tasks.iter().flatten().count() > 1, "{node:?}");
    }
    let extra_status_requests = all.saturating_sub(3 * (polls + readings));
    // Neither count has the search before the load, nor the poll and the scrape that the end cuts
    // off. While requests are redirected, one node is also asked for the leader once per second.
    let allowed = 3 * 3 + (file.window.warmup_s + file.window.measured_s).ceil() as u64 + 1;
    assert!(
        extra_status_requests <= allowed,
        "{extra_status_requests} status requests for {} refusals",
        view.total.redirected
    );
    assert!(gateway.page_url.contains(GATEWAY_TOKEN_PREFIX));
    assert!(!text.contains(API_KEY) && !text.contains(GATEWAY_TOKEN_PREFIX));
    let everywhere = browser
        .eval("return document.documentElement.outerHTML + JSON.stringify({...localStorage});", &[])
        .unwrap();
    let everywhere = everywhere.as_str().unwrap();
    for secret in [API_KEY, GATEWAY_TOKEN_PREFIX] {
        let before = everywhere.split_once(secret).map(|(before, _)| before.rsplit('<').next());
        assert_eq!(before, None, "{secret}");
    }
    assert!(file.totals.values().map(|c| c.ok).sum::<u64>() > 0);
}

/// etcd's members, in the format of the gateway's `--node`.
fn etcd_node_args(etcd: &EtcdCluster) -> Vec<String> {
    let nodes = etcd.plan_nodes_json();
    let member =
        |n: &Value| format!("{}={}", n["name"].as_str().unwrap(), n["url"].as_str().unwrap());
    nodes.as_array().unwrap().iter().map(member).collect()
}

#[test]
#[ignore = "slow: `cargo xtask prove slow` runs it"]
fn slow_etcd_is_timed_through_the_gateway_which_alone_has_the_token() {
    let Some(etcd) = EtcdCluster::start().unwrap() else { return };
    let token = etcd.enable_auth().unwrap();
    let gateway = TestGateway::start(&etcd_node_args(&etcd), Some(("", &token))).unwrap();
    let browser = Browser::from_pool().unwrap();
    browser.open(&gateway.page_url).unwrap();
    browser.wait_for("window.fwit", RUN_TIMEOUT).unwrap();
    start_run(
        &browser,
        &non_sticky_plan("etcd through the gateway", "etcd", &read_nodes_from_form(&browser)),
    );
    let (text, _, view) = wait_for_run(&browser);
    println!("{} requests, {} timed on the wire", view.total.issued, view.file.time_sources.wire);
    assert_eq!((view.total.errors(), view.total.preflights), (0, 0), "{:?}", view.file.errors);
    assert!(view.file.time_sources.wire * 10 > view.total.successes() * 9);
    assert!(!text.contains(&token));
}
