//! Correctness checks. One server loses acknowledged writes, serves stale reads and miscounts, and
//! the results are compared with its own counts. Another server has no faults.

use std::collections::BTreeMap;
use std::io::Write;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use fwit_analysis::run::view::{RunView, VerificationResult, ViolationKind};
use fwit_e2e::{Browser, PageServer};
use fwit_test_support::lost_write_count;
use serde_json::{Value, json};

use crate::support::plain_server::{self, OpenStreams, PlainRequest};
use crate::support::runs::{RUN_TIMEOUT, start_run, wait_for_run};

/// When a key got its value, and the value. `None` if the key was deleted.
type TimestampedValue = (Instant, Option<String>);

/// A store with insi's protocol, configurable faults, and counts of what it did.
#[derive(Default)]
pub struct FaultyStore {
    /// Every n-th write or increment is acknowledged but lost; 0 for none.
    lose_every: u64,
    /// Every n-th increment is applied twice; 0 for none.
    double_every: u64,
    /// Age of the data that reads return.
    staleness: Duration,
    versions: BTreeMap<String, Vec<TimestampedValue>>,
    acknowledged: BTreeMap<String, String>,
    writes: u64,
    increments: u64,
    wrong_reads: u64,
    lost_increments: u64,
    doubled_increments: u64,
}

impl FaultyStore {
    /// A store that loses every n-th write, applies every n-th increment twice, and returns data of
    /// this age.
    pub fn with_faults(lose_every: u64, double_every: u64, staleness: Duration) -> FaultyStore {
        FaultyStore { lose_every, double_every, staleness, ..FaultyStore::default() }
    }

    fn value_at(&self, key: &str, instant: Instant) -> Option<String> {
        let list = self.versions.get(key)?;
        list.iter().rev().find(|(since, _)| *since <= instant)?.1.clone()
    }

    fn put(&mut self, key: &str, value: Option<String>) {
        match &value {
            Some(value) => self.acknowledged.insert(key.into(), value.clone()),
            None => self.acknowledged.remove(key),
        };
        self.writes += 1;
        if self.lose_every == 0 || !self.writes.is_multiple_of(self.lose_every) {
            self.versions.entry(key.into()).or_default().push((Instant::now(), value));
        }
    }

    fn increment(&mut self, key: &str) {
        self.increments += 1;
        let lost = self.lose_every > 0 && self.increments.is_multiple_of(self.lose_every);
        let doubled = self.double_every > 0 && self.increments.is_multiple_of(self.double_every);
        self.lost_increments += u64::from(lost);
        self.doubled_increments += u64::from(doubled);
        let before: i64 =
            self.value_at(key, Instant::now()).and_then(|v| v.parse().ok()).unwrap_or_default();
        let value = Some((before + 1 - i64::from(lost) + i64::from(doubled)).to_string());
        self.versions.entry(key.into()).or_default().push((Instant::now(), value));
    }

    fn get(&mut self, key: &str) -> (&'static str, String) {
        let now = Instant::now();
        let stored_value = self.value_at(key, now.checked_sub(self.staleness).unwrap_or(now));
        if key.starts_with("stress-key") {
            self.wrong_reads += u64::from(self.acknowledged.get(key) != stored_value.as_ref());
        }
        match stored_value {
            Some(value) => ("200 OK", json!({ "data": value }).to_string()),
            None => ("404 Not Found", "404 page not found".into()),
        }
    }

    /// Number of keys whose stored value differs from the acknowledged one.
    fn count_wrong_keys(&self) -> u64 {
        let keys = self.versions.keys().chain(self.acknowledged.keys());
        let keys: std::collections::BTreeSet<&String> =
            keys.filter(|key| key.starts_with("stress-key")).collect();
        let now = Instant::now();
        keys.into_iter()
            .filter(|key| self.acknowledged.get(*key) != self.value_at(key, now).as_ref())
            .count() as u64
    }

    pub fn handle_request(&mut self, request: &PlainRequest) -> (&'static str, String) {
        let body: Value = serde_json::from_str(&request.body).unwrap_or_default();
        let key = body["key"].as_str().unwrap_or_default();
        match request.path.split('?').next().unwrap_or_default() {
            "/db/api/v1/ping" => {
                return ("200 OK", r#"{"status":"ok","role":"leader","term":1}"#.into());
            }
            "/db/api/v1/set" => self.put(key, body["value"].as_str().map(Into::into)),
            "/db/api/v1/delete" => self.put(key, None),
            "/db/api/v1/bump" => self.increment(key),
            "/db/api/v1/get" => {
                let query = request.path.split("key=").nth(1).unwrap_or_default();
                return self.get(query.split('&').next().unwrap_or_default());
            }
            _ => return ("404 Not Found", String::new()),
        }
        ("200 OK", String::new())
    }
}

/// Runs sets, gets, deletes and increments against a store.
fn run_against_store(store: FaultyStore, clients: u32, keys: &Value) -> (FaultyStore, RunView) {
    let store = Arc::new(Mutex::new(store));
    let shared = store.clone();
    let url = plain_server::serve(move |request| shared.lock().unwrap().handle_request(request));
    let page = PageServer::serve().unwrap();
    let browser = Browser::from_pool().unwrap();
    browser.open(&page.url("#/runs")).unwrap();
    browser.wait_for("window.fwit", RUN_TIMEOUT).unwrap();
    let mut plan = json!({
        "format": "fwit-plan", "name": "kept",
        "cluster": { "dialect": "insi", "nodes": [{ "name": "n1", "url": url, "lanes": [] }] },
        "load": { "think_jitter_ms": 1, "warmup_s": 0, "duration_s": 120, "requests": 900 },
        "mix": { "set": 3, "get": 4, "delete": 1, "bump": 1 },
        "keys": { "known": 20 }, "verify": true,
    });
    // A single client sends as many requests as it can. Many clients use a longer think time, so
    // that the machine is not overloaded.
    let load = json!({ "entities": clients, "think_ms": if clients == 1 { 2 } else { 50 } });
    crate::support::runs::merge_plan_changes(&mut plan, json!({ "load": load, "keys": keys }));
    start_run(&browser, &plan);
    let (_, _, view) = wait_for_run(&browser);
    // The page shows the verdict of the same checks.
    browser.open(&page.url(&format!("#/run/{}", view.file.id))).unwrap();
    browser.wait_for("document.querySelector('.result')", RUN_TIMEOUT).unwrap();
    crate::support::clicks::open_detail(&browser, "checks");
    let verdict = json!(fwit_view_model::run::checks::summarize_checks(&view.file.checks));
    let is_shown = format!("document.querySelector('.result')?.innerText.includes({verdict})");
    browser.wait_for(&is_shown, RUN_TIMEOUT).unwrap();
    let store = std::mem::take(&mut *store.lock().unwrap());
    (store, view)
}

fn expect_complete_verification(view: &RunView) -> &VerificationResult {
    let verification = view.file.verification.as_ref().unwrap();
    println!(
        "{} requests; {:?}",
        view.total.issued,
        VerificationResult { findings: Vec::new(), ..verification.clone() }
    );
    assert_eq!((verification.unchecked, verification.foreign), (0, 0), "{verification:?}");
    assert_eq!(view.total.errors(), 0, "{:?}", view.file.errors);
    verification
}

#[test]
fn correct_server_has_no_violations() {
    let (server, view) = run_against_store(FaultyStore::default(), 30, &json!({ "space": 200 }));
    let verification = expect_complete_verification(&view);
    assert_eq!(server.count_wrong_keys(), 0);
    assert_eq!(
        (
            lost_write_count(verification),
            verification.stale_read_count(),
            verification.counters.extra
        ),
        (0, 0, 0)
    );
    assert!(
        verification.present > 30
            && verification.counters.right > 10
            && verification.findings.is_empty()
    );
    assert!(verification.reads[0].checked > 30);
}

#[test]
fn lost_acknowledged_writes_are_counted_exactly() {
    let store = FaultyStore { lose_every: 8, ..FaultyStore::default() };
    // With this many keys, writes to the same key do not overlap, so the last one is known.
    let (server, view) = run_against_store(store, 30, &json!({ "space": 1_000_000, "known": 200 }));
    let verification = expect_complete_verification(&view);
    assert_eq!(
        verification.missing + verification.outdated,
        server.count_wrong_keys(),
        "{:?}",
        verification.findings
    );
    assert_eq!(verification.counters.lost, server.lost_increments);
    assert!(verification.missing > 0 && verification.counters.lost > 0, "{} writes", server.writes);
    assert_eq!(
        fwit_analysis::checks::overall_status(&view.file.checks),
        fwit_analysis::checks::CheckStatus::Failed
    );
    let samples = verification.findings.iter().filter(|f| f.kind == ViolationKind::Missing);
    assert!(
        samples.clone().count() > 0 && samples.clone().all(|f| f.key.starts_with("stress-key"))
    );
}

#[test]
fn reads_that_are_stale_for_two_hundred_milliseconds_are_counted_exactly() {
    let store = FaultyStore { staleness: Duration::from_millis(200), ..FaultyStore::default() };
    // A single client sends one request after another, so the correct value of each read is known.
    let (server, view) = run_against_store(store, 1, &json!({ "space": 5 }));
    let verification = expect_complete_verification(&view);
    let stale: u64 = verification.reads.iter().map(|r| r.stale).sum();
    let max_staleness_us = verification.reads.iter().map(|r| r.stale_max_us).max().unwrap();
    println!(
        "{stale} stale reads, up to {max_staleness_us} µs; {} by the server's books",
        server.wrong_reads
    );
    // The final check of all keys began right after the last write, so the server's count includes
    // the reads that were wrong only at first.
    assert_eq!(stale + verification.late, server.wrong_reads);
    assert_eq!(lost_write_count(verification), 0);
    assert!(stale > 3 && max_staleness_us < 200_000 && max_staleness_us > 50_000);
    let sample = verification.findings.iter().find(|f| f.kind == ViolationKind::StaleRead).unwrap();
    assert!(sample.client == Some(0) && sample.op == "get" && sample.node == "n1");
}

#[test]
#[ignore = "slow: `cargo xtask prove slow` runs it"]
fn slow_doubled_increments_are_counted_exactly() {
    let store = FaultyStore { double_every: 5, ..FaultyStore::default() };
    let (server, view) = run_against_store(store, 30, &json!({ "space": 200 }));
    let verification = expect_complete_verification(&view);
    assert_eq!(verification.counters.extra, server.doubled_increments);
    assert!(
        verification.counters.extra > 0
            && lost_write_count(verification) == 0
            && verification.stale_read_count() == 0
    );
}

/// The counts of an event server with faults.
#[derive(Default)]
struct PublisherCounts {
    published: u64,
    dropped: u64,
    doubled: u64,
}

/// Publishes events on a server that drops every n-th event and sends every m-th twice; 0 for none.
fn run_against_faulty_publisher(drop_every: u64, double_every: u64) -> (PublisherCounts, RunView) {
    let streams = OpenStreams::default();
    let server = Arc::new(Mutex::new(PublisherCounts::default()));
    let out = streams.clone();
    let shared_counts = server.clone();
    let url = plain_server::serve_with_streams(
        move |request| {
            if request.path != "/publish" {
                return ("404 Not Found", String::new());
            }
            // The lock makes all listeners receive the events in the same order.
            let mut server = shared_counts.lock().unwrap();
            server.published += 1;
            let n = server.published;
            let times = match () {
                () if drop_every > 0 && n.is_multiple_of(drop_every) => 0,
                () if double_every > 0 && n % double_every == 1 => 2,
                () => 1,
            };
            server.dropped += u64::from(times == 0);
            server.doubled += u64::from(times == 2);
            for stream in out.lock().unwrap().iter_mut() {
                let line = format!("{}\n", request.body).repeat(times);
                // Writing fails if a listener has disconnected.
                let _ = stream.write_all(line.as_bytes());
            }
            ("200 OK", String::new())
        },
        &streams,
    );
    let page = PageServer::serve().unwrap();
    let browser = Browser::from_pool().unwrap();
    browser.open(&page.url("#/runs")).unwrap();
    browser.wait_for("window.fwit", RUN_TIMEOUT).unwrap();
    let protocol = json!({
        "title": "events",
        "operations": [{ "name": "publish", "kind": "publish", "key": "topic",
            "request": { "method": "POST", "path": "/publish", "body": "${value}" } }],
        "events": { "stream": "json", "path": "/stream?topic=${key}", "event": {} },
    });
    let plan = json!({
        "format": "fwit-plan", "name": "events",
        "cluster": { "dialect": "custom", "custom": protocol,
            "nodes": [{ "name": "n1", "url": url, "lanes": [] }] },
        "load": { "entities": 3, "think_ms": 5, "warmup_s": 0, "duration_s": 5 },
        "subscribers": 2,
    });
    start_run(&browser, &plan);
    let (_, _, view) = wait_for_run(&browser);
    let server = std::mem::take(&mut *server.lock().unwrap());
    assert_eq!(view.total.errors(), 0, "{:?}", view.file.errors);
    assert_eq!(view.file.subscribers.published, server.published);
    println!("{} published; {:?}", server.published, view.file.subscribers.list);
    (server, view)
}

#[test]
#[ignore = "slow: `cargo xtask prove slow` runs it"]
fn slow_events_that_are_dropped_or_doubled_are_counted_exactly() {
    let (server, view) = run_against_faulty_publisher(10, 14);
    assert!(server.dropped > 2 && server.doubled > 2, "{}", server.published);
    for subscriber in &view.file.subscribers.list {
        assert_eq!((subscriber.lost, subscriber.duplicates), (server.dropped, server.doubled));
        assert_eq!((subscriber.missed, subscriber.disconnects), (0, 0));
        assert_eq!(subscriber.received + subscriber.lost, server.published);
    }
    let (server, view) = run_against_faulty_publisher(0, 0);
    for subscriber in &view.file.subscribers.list {
        assert_eq!((subscriber.lost, subscriber.duplicates, subscriber.reordered), (0, 0, 0));
        assert_eq!(subscriber.received, server.published);
    }
}
