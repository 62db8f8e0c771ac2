//! Engine tests that need a browser: fetch, timing entries, aborted requests, and the same results
//! as natively. They run in Chromium and in Firefox.

use std::time::Duration;

use fwit_e2e::server::{Options, Pace, Server};
use fwit_e2e::{Browser, Page};
use fwit_model::plan::wire;
use fwit_report::run::view::Measure;
use serde_json::{Value, json};

use crate::runs::{PATIENCE, finish, start};

use fwit_test_support::hashed_run;

#[test]
fn in_chromium() {
    check(&Browser::shared().unwrap());
}

#[test]
fn in_firefox() {
    if let Some(firefox) = Browser::firefox().unwrap() {
        check(&firefox);
    }
}

fn check(browser: &Browser) {
    let page = Page::serve().unwrap();
    browser.open(&page.url("#/runs")).unwrap();
    browser.wait("window.fwit", PATIENCE).unwrap();
    assert_eq!(browser.eval("return crossOriginIsolated;", &[]).unwrap(), json!(true));
    requests_of_one_address_are_timed_one_by_one_also_after_timeouts(browser);
    a_simulated_run_is_the_same_as_natively(browser);
}

/// Reads one key, so that all requests have the same address, with six of them in progress at a
/// time. The server stops answering for a while, so that requests time out.
fn requests_of_one_address_are_timed_one_by_one_also_after_timeouts(browser: &Browser) {
    let usual = Duration::from_millis(20);
    let (after, length) = (Duration::from_secs(2), Duration::from_secs(2));
    let server = Server::start(Options::paced(Pace::Stall { usual, after, length })).unwrap();
    let plan = json!({
        "name": "one address",
        "cluster": { "dialect": "insi",
            "nodes": [{ "name": "n1", "url": server.url("127.0.0.1") }] },
        "load": { "entities": 12, "think_ms": 0, "think_jitter_ms": 0, "warmup_s": 0,
            "duration_s": 6, "timeout_ms": 1_000 },
        "mix": { "get": 1 }, "keys": { "space": 1 }, "subscribers": 0,
    });
    start(browser, &plan);
    let (_, file, view) = finish(browser);
    let given_up: u64 = file.totals.values().map(|counts| counts.timeout).sum();
    assert!(given_up > 0, "{:?}", file.totals);
    // For the last request of a client, the timing entry may come too late.
    let sources = file.time_sources;
    assert_eq!(sources.wire + sources.page_clock, view.total.answers());
    assert!(sources.page_clock <= 12 && sources.wire > sources.page_clock, "{sources:?}");
    // No request has the time of another one: none is shorter than the server's response time.
    let least = view.total.measure(Measure::Service).at_us[0];
    assert!(u128::from(least) >= usual.as_micros(), "{least} µs");
}

fn a_simulated_run_is_the_same_as_natively(browser: &Browser) {
    let plan: Value = serde_json::from_str(&wire::to_json(&hashed_run::plan())).unwrap();
    start(browser, &plan);
    let (_, file, _) = finish(browser);
    // Keys and messages contain the run's id.
    let native = serde_json::to_value(hashed_run::file(&file.id)).unwrap();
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
