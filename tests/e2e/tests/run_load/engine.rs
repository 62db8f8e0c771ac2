//! Engine tests that need a browser: fetch, timing entries, aborted requests, and the same results
//! as natively. They run in Chromium and in Firefox.

use std::time::Duration;

use fwit_analysis::run::view::{Measure, Percentile};
use fwit_e2e::server::{LatencyProfile, MockServer, MockServerOptions};
use fwit_e2e::{Browser, PageServer};
use fwit_plan::plan::serialization;
use fwit_test_support::fixed_run;
use fwit_test_support::raw_server::{Afterwards, UNFINISHED, serve_raw};
use serde_json::{Value, json};

use crate::support::runs::{RUN_TIMEOUT, start_run, wait_for_run};

#[test]
fn engine_works_in_chromium() {
    assert_engine_works(&Browser::from_pool().unwrap());
}

#[test]
fn engine_works_in_firefox() {
    if let Some(firefox) = Browser::start_firefox().unwrap() {
        assert_engine_works(&firefox);
    }
}

fn assert_engine_works(browser: &Browser) {
    let page = PageServer::serve().unwrap();
    browser.open(&page.url("#/runs")).unwrap();
    browser.wait_for("window.fwit", RUN_TIMEOUT).unwrap();
    assert_eq!(browser.eval("return crossOriginIsolated;", &[]).unwrap(), json!(true));
    assert_same_url_requests_are_timed_individually(browser);
    assert_unfinished_body_keeps_its_status(browser);
    assert_simulated_run_matches_native(browser);
}

/// Reads one key, so that all requests have the same URL, with six of them in flight at a time. The
/// server stalls for a while, so that requests time out.
fn assert_same_url_requests_are_timed_individually(browser: &Browser) {
    let usual = Duration::from_millis(20);
    let after = Duration::from_secs(2);
    let length = Duration::from_secs(2);
    let server = MockServer::start(MockServerOptions::with_latency(LatencyProfile::Stall {
        usual,
        after,
        length,
    }))
    .unwrap();
    let plan = json!({
        "name": "one address",
        "cluster": { "dialect": "insi",
            "nodes": [{ "name": "n1", "url": server.url("127.0.0.1") }] },
        "load": { "entities": 12, "think_ms": 0, "think_jitter_ms": 0, "warmup_s": 0,
            "duration_s": 6, "timeout_ms": 1_000 },
        "mix": { "get": 1 }, "keys": { "space": 1 }, "subscribers": 0,
    });
    start_run(browser, &plan);
    let (_, file, view) = wait_for_run(browser);
    let timeouts: u64 = file.totals.values().map(|counts| counts.timeout).sum();
    assert!(timeouts > 0, "{:?}", file.totals);
    // For the last request of a client, the timing entry may come too late.
    let sources = file.time_sources;
    assert_eq!(sources.wire + sources.page_clock, view.total.successes());
    assert!(sources.page_clock <= 12 && sources.wire > sources.page_clock, "{sources:?}");
    // No request has the time of another one: none is shorter than the server's response time.
    let median_us = view.total.latency(Measure::Service).at_us[Percentile::P50];
    assert!(u128::from(median_us) >= usual.as_micros(), "{median_us} µs");
}

fn assert_unfinished_body_keeps_its_status(browser: &Browser) {
    let url = serve_raw(|_| (UNFINISHED, Afterwards::WaitForClient)).unwrap();
    let read =
        json!({ "name": "get", "kind": "read", "request": { "method": "GET", "path": "/" } });
    let protocol =
        json!({ "version": 3, "title": "Slow", "no_status_requests": true, "operations": [read] });
    let plan = json!({
        "cluster": { "protocol": "custom", "custom": protocol, "nodes": [url] },
        "load": { "clients": 1, "requests": 1, "warmup_s": 0, "timeout_ms": 4_000 },
    });
    start_run(browser, &plan);
    let errors = wait_for_run(browser).1.errors;
    assert!(errors[0].text.starts_with("HTTP 200, but the body did not end"), "{errors:?}");
}

fn assert_simulated_run_matches_native(browser: &Browser) {
    let plan: Value =
        serde_json::from_str(&serialization::plan_to_json(&fixed_run::all_features_plan()))
            .unwrap();
    start_run(browser, &plan);
    let (_, file, _) = wait_for_run(browser);
    // Keys and messages contain the run's id.
    let native = serde_json::to_value(fixed_run::simulate_run_file(&file.id)).unwrap();
    let run = serde_json::to_value(file).unwrap();
    for part in [
        "totals",
        "warmup_totals",
        "counts",
        "latency",
        "parts",
        "series",
        "entities",
        "subscribers",
        "errors",
        "verification",
        "leadership",
    ] {
        assert!(!native[part].is_null(), "{part}");
        if let (Some(run), Some(native)) = (run[part].as_array(), native[part].as_array()) {
            let pairs = run.iter().zip(native).enumerate();
            pairs.for_each(|(i, (run, native))| assert_eq!(run, native, "{part} {i}"));
        }
        assert_eq!(run[part], native[part], "{part}");
    }
}
