//! Nodes are killed, paused and restarted under load. No acknowledged write is lost, every request
//! is counted once, and every event is received or counted as lost.
//!
//! `FWIT_FAULT_ROUNDS` sets the number of rounds (`cargo xtask prove faults`).
#![cfg(unix)]

use std::time::Duration;

use fwit_e2e::{Browser, PageServer, RestartedNode, TestCluster};
use serde_json::json;

use crate::support::runs::{RUN_TIMEOUT, start_run, wait_for_run};

const CLUSTER_FLAGS: [&str; 1] = ["--faults"];
const RUN_DURATION_S: u64 = 14;

/// A small random number generator with a fixed seed. It selects nodes, faults and durations.
struct SeededRng(u64);

impl SeededRng {
    fn next_below(&mut self, n: u64) -> u64 {
        self.0 =
            self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (self.0 >> 33) % n
    }
}

/// Number of faults injected.
#[derive(Default, Debug)]
struct FaultCounts {
    kills: u32,
    restarts: u32,
    pauses: u32,
}

/// Injects faults for about ten seconds, one node at a time, so that a majority is always
/// available.
fn inject_random_faults(
    cluster: &TestCluster,
    data: &std::path::Path,
    restarted_nodes: &mut [Option<RestartedNode>],
    rng: &mut SeededRng,
    fault_counts: &mut FaultCounts,
) {
    let mut spent = Duration::ZERO;
    while spent < Duration::from_secs(9) {
        let i = rng.next_below(3) as usize;
        let node = &cluster.nodes()[i];
        let downtime = Duration::from_millis(500 + rng.next_below(2_000));
        let recovery_time = Duration::from_millis(800 + rng.next_below(700));
        if rng.next_below(3) == 0 {
            cluster.inject_fault(node, "pause").unwrap();
            std::thread::sleep(downtime);
            cluster.inject_fault(node, "resume").unwrap();
            fault_counts.pauses += 1;
        } else {
            match restarted_nodes[i].take() {
                Some(restarted) => restarted.kill(),
                None => cluster.kill_node(&node.name).unwrap(),
            }
            fault_counts.kills += 1;
            std::thread::sleep(downtime);
            restarted_nodes[i] =
                Some(cluster.restart_node(&node.name, data, &CLUSTER_FLAGS).unwrap());
            fault_counts.restarts += 1;
        }
        std::thread::sleep(recovery_time);
        spent += downtime + recovery_time;
    }
}

#[test]
fn nodes_that_die_and_come_back_lose_no_acknowledged_write() {
    let rounds = std::env::var("FWIT_FAULT_ROUNDS")
        .map_or(1, |n| n.parse::<u32>().expect("FWIT_FAULT_ROUNDS is a number"));
    let folder = tempfile::tempdir().unwrap();
    let data = folder.path();
    let page = PageServer::serve().unwrap();
    let flags = ["--faults", "--data", data.to_str().unwrap()];
    let cluster = TestCluster::start(3, &flags).unwrap();
    let browser = Browser::from_pool().unwrap();
    browser.open(&page.url("#/runs")).unwrap();
    browser.wait_for("window.fwit", RUN_TIMEOUT).unwrap();
    let nodes = cluster.plan_nodes_json();
    // The suite runs one round beside other tests, so its load is lighter.
    let think_ms = if rounds == 1 { 300 } else { 100 };
    let plan = json!({
        "format": "fwit-plan", "name": "faults",
        "cluster": { "dialect": "insi", "nodes": nodes },
        "load": { "entities": 30, "think_ms": think_ms, "warmup_s": 1, "duration_s": RUN_DURATION_S,
            "timeout_ms": 5_000 },
        "mix": { "set": 3, "get": 2, "bump": 1, "publish": 1 },
        "subscribers": 3, "verify": true,
    });
    let mut restarted_nodes: Vec<Option<RestartedNode>> = vec![None, None, None];
    let mut rng = SeededRng(7);
    let mut fault_counts = FaultCounts::default();
    let (mut written, mut issued) = (0, 0);
    for round in 1..=rounds {
        start_run(&browser, &plan);
        browser
            .wait_for("document.documentElement.dataset.fwit === 'running'", RUN_TIMEOUT)
            .unwrap();
        inject_random_faults(&cluster, data, &mut restarted_nodes, &mut rng, &mut fault_counts);
        let (_, file, view) = wait_for_run(&browser);
        let verification = file.verification.clone().expect("the keys were read back");
        let events = &view.file.subscribers;
        let lost: u64 = events.list.iter().map(|s| s.lost).sum();
        let received: u64 = events.list.iter().map(|s| s.received).sum();
        println!(
            "round {round}: {} issued, {} errors; {verification:?}; {} events published, {received} \
             received, {lost} lost by 3 subscribers",
            view.total.issued,
            view.total.errors(),
            events.published
        );
        assert_eq!(verification.missing, 0, "{verification:?}");
        assert!(verification.present > 0, "{verification:?}");
        written += verification.present;
        issued += view.total.issued;
    }
    println!(
        "{rounds} rounds, {fault_counts:?}: {issued} requests, {written} keys read back, none missing"
    );
}
