//! CORS preflights: the browser sends as few as possible, and the page reports the same number as
//! the server counts.

use std::collections::HashMap;
use std::time::Duration;

use fwit_e2e::server::{LatencyProfile, MockServer, MockServerOptions};
use fwit_e2e::{Browser, PageServer};
use serde_json::{Value, json};

use super::super::open_page;
use crate::support::runs::{merge_plan_changes, start_run_with_options, wait_for_run};

const RESPONSE_TIME: Duration = Duration::from_millis(20);
const WARMUP_S: f64 = 1.0;

/// Preflights in the measured window of a run with a key.
struct PreflightStats {
    /// Preflights per request, according to the server and to the run's file.
    per_request: [f64; 2],
    /// Number of preflights for each URL in the whole run.
    by_url: HashMap<String, usize>,
}

fn measure_preflights(max_age: Option<u32>, seconds: u32, changes: Value) -> PreflightStats {
    let page = PageServer::serve().unwrap();
    let server =
        MockServer::start(MockServerOptions::with_latency(LatencyProfile::Fixed(RESPONSE_TIME)))
            .unwrap();
    server.update_behaviour(|behaviour| behaviour.max_age = max_age);
    // Do not share the browser: Chromium caches 1,024 preflight results, and evicts random ones
    // when there are more. Preflights of other tests would evict ours.
    let browser = Browser::start().unwrap();
    open_page(&browser, &page);
    let mut plan = json!({
        "name": "preflights",
        "cluster": { "dialect": "insi",
            "nodes": [{ "name": "n1", "url": server.url("127.0.0.1") }] },
        "load": { "entities": 12, "think_ms": 60, "think_jitter_ms": 20, "warmup_s": WARMUP_S,
            "duration_s": seconds },
        "cleanup": false,
    });
    merge_plan_changes(&mut plan, changes);
    start_run_with_options(&browser, &plan, &json!({ "apiKey": "planted-key" }));
    let (_, _, view) = wait_for_run(&browser);
    assert_eq!(view.total.errors(), 0, "{:?}", view.file.errors);
    let counts = server.request_counts();
    let records = server.request_records();
    let begin = records.0.iter().map(|r| r.arrived).min().unwrap();
    let inside = |at: Duration| {
        let at = at.saturating_sub(begin).as_secs_f64();
        at >= WARMUP_S && at < WARMUP_S + f64::from(seconds)
    };
    let load = || {
        counts
            .preflights
            .iter()
            .filter(|(path, _)| !["/ping", "/metrics"].iter().any(|p| path.contains(p)))
    };
    let preflights = load().filter(|(_, at)| inside(*at)).count() as f64;
    let requests = records.0.iter().filter(|r| inside(r.arrived)).count() as f64;
    let share = |part: u64, of: u64| if of == 0 { 0.0 } else { part as f64 / of as f64 };
    let stats = PreflightStats {
        per_request: [preflights / requests, share(view.total.preflights, view.total.issued)],
        by_url: load().fold(HashMap::new(), |mut urls, (path, _)| {
            *urls.entry(path.clone()).or_default() += 1;
            urls
        }),
    };
    println!(
        "max-age {max_age:?}: preflights a request: server {:.4}, file {:.4}; {} \
         URLs, at most {:?} each",
        stats.per_request[0],
        stats.per_request[1],
        stats.by_url.len(),
        stats.by_url.values().max()
    );
    stats
}

/// Executes two runs at the same time. That is safe because they only count requests.
fn measure_two_runs_concurrently(runs: [(Option<u32>, u32, Value); 2]) -> [PreflightStats; 2] {
    runs.map(|(max_age, seconds, changes)| {
        std::thread::spawn(move || measure_preflights(max_age, seconds, changes))
    })
    .map(|running| running.join().unwrap())
}

impl PreflightStats {
    /// Checks that the file agrees with the server within two percentage points.
    fn assert_matches_server(&self) {
        let [server, file] = self.per_request;
        assert!((file - server).abs() < 0.02, "the file says {file}, the server {server}");
    }
}

#[test]
#[ignore = "slow: `cargo xtask prove slow` runs it"]
fn slow_preflights_occur_once_per_connection_and_url() {
    let [posts, gets] = measure_two_runs_concurrently([
        (Some(7_200), 3, json!({ "mix": { "set": 1 } })),
        (Some(7_200), 8, json!({ "mix": { "get": 1 }, "keys": { "space": 100 } })),
    ]);
    posts.assert_matches_server();
    assert_eq!(posts.by_url.len(), 1);
    assert!(posts.by_url.values().all(|n| *n <= 6), "{:?}", posts.by_url);
    gets.assert_matches_server();
    // One preflight per distinct URL. Each connection adds its own parameter to the URL.
    assert!(gets.by_url.values().all(|n| *n == 1), "{:?}", gets.by_url);
    assert!(gets.by_url.len() > 90, "{}", gets.by_url.len());
}

#[test]
#[ignore = "slow: `cargo xtask prove slow` runs it"]
fn slow_expired_preflights_are_repeated() {
    // Without `Access-Control-Max-Age`, browsers cache the preflight result for 5 s.
    let [default, short] = measure_two_runs_concurrently([
        (None, 12, json!({ "mix": { "set": 1 } })),
        (Some(3), 9, json!({ "mix": { "set": 1, "get": 1 }, "keys": { "space": 30 } })),
    ]);
    default.assert_matches_server();
    assert!(default.by_url.values().all(|n| *n > 6), "{:?}", default.by_url);
    short.assert_matches_server();
    assert!(short.per_request[0] > 0.03, "{:?}", short.per_request);
}

#[test]
fn cached_responses_cause_a_warning() {
    let page = PageServer::serve().unwrap();
    let server =
        MockServer::start(MockServerOptions::with_latency(LatencyProfile::Fixed(RESPONSE_TIME)))
            .unwrap();
    server.update_behaviour(|behaviour| behaviour.cache_control = Some("max-age=60"));
    let browser = Browser::from_pool().unwrap();
    open_page(&browser, &page);
    let plan = json!({
        "name": "cached",
        "cluster": { "dialect": "insi",
            "nodes": [{ "name": "n1", "url": server.url("127.0.0.1") }] },
        "load": { "entities": 2, "think_ms": 20, "warmup_s": 0, "duration_s": 2 },
        "mix": { "get": 1 },
        "keys": { "space": 3 },
    });
    let cached = |options: Value| {
        start_run_with_options(&browser, &plan, &options);
        let (_, _, view) = wait_for_run(&browser);
        view.file
            .health
            .timing_warnings()
            .iter()
            .any(|warning| warning.contains("came from the browser's cache"))
    };
    assert!(cached(json!({ "apiKey": "planted-key" })));
    // Without a key, the browser must not cache any response.
    assert!(!cached(json!({})));
}
