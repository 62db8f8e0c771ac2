//! After twenty minutes of load at full rate, the page uses no more memory than after five.
//!
//! `FWIT_SOAK_S` sets the duration in seconds (`cargo xtask prove soak`).

use std::time::Duration;

use fwit_e2e::{Browser, PageServer, TestCluster};
use serde_json::json;

use crate::support::runs::{RUN_TIMEOUT, start_run};

/// Memory of the page and its workers after a garbage collection, bytes.
fn measure_memory_bytes(browser: &Browser) -> f64 {
    let script = "return (await performance.measureUserAgentSpecificMemory()).bytes;";
    browser.eval(script, &[]).unwrap().as_f64().unwrap()
}

#[test]
#[ignore = "takes twenty minutes: `cargo xtask prove soak` runs it"]
fn memory_does_not_grow_with_the_length_of_a_run() {
    let seconds = std::env::var("FWIT_SOAK_S").expect("FWIT_SOAK_S says how long");
    let seconds: u64 = seconds.parse().expect("FWIT_SOAK_S is a number");
    let page = PageServer::serve().unwrap();
    let cluster = TestCluster::start(3, &[]).unwrap();
    let browser = Browser::from_pool().unwrap();
    browser.open(&page.url("#/runs")).unwrap();
    browser.wait_for("window.fwit", RUN_TIMEOUT).unwrap();
    let nodes = cluster.plan_nodes_json();
    let plan = json!({
        "format": "fwit-plan", "name": "soak",
        "cluster": { "dialect": "insi", "nodes": nodes },
        "load": { "entities": 50, "think_ms": 0, "think_jitter_ms": 0, "warmup_s": 0,
            "duration_s": seconds + 60 },
        "mix": { "set": 1, "get": 2, "bump": 1, "cache_set": 1 },
    });
    start_run(&browser, &plan);
    browser.wait_for("document.documentElement.dataset.fwit === 'running'", RUN_TIMEOUT).unwrap();
    let mut samples = [0.0; 2];
    for (i, after) in [seconds / 4, seconds - seconds / 4].into_iter().enumerate() {
        std::thread::sleep(Duration::from_secs(after));
        samples[i] = measure_memory_bytes(&browser);
        println!("{:.1} MB", samples[i] / 1e6);
    }
    browser.eval("fwit.stop();", &[]).unwrap();
    browser.wait_for("document.documentElement.dataset.fwit === 'done'", RUN_TIMEOUT).unwrap();
    let issued = "const { run } = await over;
        return Object.values(run.totals).reduce((n, c) => n + c.issued, 0);";
    let issued = browser.eval(issued, &[]).unwrap();
    let grew = samples[1] / samples[0] - 1.0;
    println!("{issued} requests in {seconds} s; memory grew by {:.1} %", 100.0 * grew);
    assert!(grew < 0.10, "memory grew by {:.1} %", 100.0 * grew);
}
