//! Correctness checks. One server loses acknowledged writes, serves stale reads and miscounts, and
//! the results are compared with its own counts. Another server has no faults.

use std::collections::BTreeMap;
use std::io::Write;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use fwit_e2e::{Browser, Page};
use fwit_report::run::view::{RunView, Verification, Violation};
use serde_json::{Value, json};

use crate::plain_server::{self, Asked, Streams};
use crate::runs::{PATIENCE, finish, start};

/// When a key got its value. `None` if the key was deleted.
type Stored = (Instant, Option<String>);

/// A store with insi's protocol, configurable faults, and counts of what it did.
#[derive(Default)]
pub struct Store {
    /// Every n-th write or increment is acknowledged but lost; 0 for none.
    loses: u64,
    /// Every n-th increment is applied twice; 0 for none.
    doubles: u64,
    /// Age of the data that reads return.
    behind: Duration,
    stored: BTreeMap<String, Vec<Stored>>,
    truth: BTreeMap<String, String>,
    writes: u64,
    increments: u64,
    untrue: u64,
    lost_increments: u64,
    doubled_increments: u64,
}

impl Store {
    /// A store that loses every n-th write, applies every n-th increment twice, and returns data of
    /// this age.
    pub fn with(loses: u64, doubles: u64, behind: Duration) -> Store {
        Store { loses, doubles, behind, ..Store::default() }
    }

    fn at(&self, key: &str, then: Instant) -> Option<String> {
        let list = self.stored.get(key)?;
        list.iter().rev().find(|(since, _)| *since <= then)?.1.clone()
    }

    fn put(&mut self, key: &str, value: Option<String>) {
        match &value {
            Some(value) => self.truth.insert(key.into(), value.clone()),
            None => self.truth.remove(key),
        };
        self.writes += 1;
        if self.loses == 0 || !self.writes.is_multiple_of(self.loses) {
            self.stored.entry(key.into()).or_default().push((Instant::now(), value));
        }
    }

    fn increment(&mut self, key: &str) {
        self.increments += 1;
        let lost = self.loses > 0 && self.increments.is_multiple_of(self.loses);
        let doubled = self.doubles > 0 && self.increments.is_multiple_of(self.doubles);
        self.lost_increments += u64::from(lost);
        self.doubled_increments += u64::from(doubled);
        let before: i64 =
            self.at(key, Instant::now()).and_then(|v| v.parse().ok()).unwrap_or_default();
        let value = Some((before + 1 - i64::from(lost) + i64::from(doubled)).to_string());
        self.stored.entry(key.into()).or_default().push((Instant::now(), value));
    }

    fn get(&mut self, key: &str) -> (&'static str, String) {
        let now = Instant::now();
        let found = self.at(key, now.checked_sub(self.behind).unwrap_or(now));
        if key.starts_with("stress-key") {
            self.untrue += u64::from(self.truth.get(key) != found.as_ref());
        }
        match found {
            Some(value) => ("200 OK", json!({ "data": value }).to_string()),
            None => ("404 Not Found", "404 page not found".into()),
        }
    }

    /// Number of keys with a wrong value.
    fn wrong(&self) -> u64 {
        let keys = self.stored.keys().chain(self.truth.keys());
        let keys: std::collections::BTreeSet<&String> =
            keys.filter(|key| key.starts_with("stress-key")).collect();
        let now = Instant::now();
        keys.into_iter().filter(|key| self.truth.get(*key) != self.at(key, now).as_ref()).count()
            as u64
    }

    /// Answers a request.
    pub fn answer(&mut self, asked: &Asked) -> (&'static str, String) {
        let body: Value = serde_json::from_str(&asked.body).unwrap_or_default();
        let key = body["key"].as_str().unwrap_or_default();
        match asked.path.split('?').next().unwrap_or_default() {
            "/db/api/v1/ping" => {
                return ("200 OK", r#"{"status":"ok","role":"leader","term":1}"#.into());
            }
            "/db/api/v1/set" => self.put(key, body["value"].as_str().map(Into::into)),
            "/db/api/v1/delete" => self.put(key, None),
            "/db/api/v1/bump" => self.increment(key),
            "/db/api/v1/get" => {
                let query = asked.path.split("key=").nth(1).unwrap_or_default();
                return self.get(query.split('&').next().unwrap_or_default());
            }
            _ => return ("404 Not Found", String::new()),
        }
        ("200 OK", String::new())
    }
}

/// Runs sets, gets, deletes and increments against a store.
fn run_over(store: Store, clients: u32, keys: &Value) -> (Store, RunView) {
    let store = Arc::new(Mutex::new(store));
    let shared = store.clone();
    let url = plain_server::serve(move |asked| shared.lock().unwrap().answer(asked));
    let page = Page::serve().unwrap();
    let browser = Browser::shared().unwrap();
    browser.open(&page.url("#/runs")).unwrap();
    browser.wait("window.fwit", PATIENCE).unwrap();
    let mut plan = json!({
        "format": "fwit-plan", "name": "kept",
        "cluster": { "dialect": "insi", "nodes": [{ "name": "n1", "url": url, "lanes": [] }] },
        "load": { "think_jitter_ms": 1, "warmup_s": 0, "duration_s": 5 },
        "mix": { "set": 3, "get": 4, "delete": 1, "bump": 1 },
        "keys": { "known": 20 }, "verify": true,
    });
    // A single client sends as many requests as it can. Many clients use a longer think time, so
    // that the machine is not overloaded.
    let load = json!({ "entities": clients, "think_ms": if clients == 1 { 2 } else { 50 } });
    crate::runs::merge(&mut plan, json!({ "load": load, "keys": keys }));
    start(&browser, &plan);
    let (_, _, view) = finish(&browser);
    // The page shows the verdict of the same checks.
    browser.open(&page.url(&format!("#/run/{}", view.id))).unwrap();
    let verdict = json!(fwit_present::checks::summary(&view.checks));
    let is_shown = format!("document.querySelector('.result')?.innerText.includes({verdict})");
    browser.wait(&is_shown, PATIENCE).unwrap();
    let store = std::mem::take(&mut *store.lock().unwrap());
    (store, view)
}

fn found(view: &RunView) -> &Verification {
    let found = view.verification.as_ref().unwrap();
    println!(
        "{} requests; {:?}",
        view.total.issued,
        Verification { findings: Vec::new(), ..found.clone() }
    );
    assert_eq!((found.unchecked, found.foreign), (0, 0), "{found:?}");
    assert_eq!(view.total.errors(), 0, "{:?}", view.errors);
    found
}

#[test]
fn a_server_that_keeps_its_word_is_found_to() {
    let (books, view) = run_over(Store::default(), 30, &json!({ "space": 200 }));
    let found = found(&view);
    assert_eq!(books.wrong(), 0);
    assert_eq!((found.lost(), found.stale(), found.counters.extra), (0, 0, 0));
    assert!(found.present > 30 && found.counters.right > 10 && found.findings.is_empty());
    assert!(found.reads[0].checked > 30);
}

#[test]
fn one_acknowledged_write_in_eight_that_is_lost_is_found_and_counted() {
    let store = Store { loses: 8, ..Store::default() };
    // With this many keys, writes to the same key do not overlap, so the last one is known.
    let (books, view) = run_over(store, 30, &json!({ "space": 1_000_000, "known": 200 }));
    let found = found(&view);
    assert_eq!(found.missing + found.outdated, books.wrong(), "{:?}", found.findings);
    assert_eq!(found.counters.lost, books.lost_increments);
    assert!(found.missing > 0 && found.counters.lost > 0, "{} writes", books.writes);
    assert_eq!(
        fwit_report::checks::verdict(&view.checks),
        fwit_report::checks::CheckStatus::Failed
    );
    let samples = found.findings.iter().filter(|f| f.what == Violation::Missing);
    assert!(
        samples.clone().count() > 0 && samples.clone().all(|f| f.key.starts_with("stress-key"))
    );
}

#[test]
fn reads_that_are_stale_for_two_hundred_milliseconds_are_counted_exactly() {
    let store = Store { behind: Duration::from_millis(200), ..Store::default() };
    // A single client sends one request after another, so the correct value of each read is known.
    let (books, view) = run_over(store, 1, &json!({ "space": 5 }));
    let found = found(&view);
    let stale: u64 = found.reads.iter().map(|r| r.stale).sum();
    let most = found.reads.iter().map(|r| r.stale_max_us).max().unwrap();
    println!("{stale} stale reads, up to {most} µs; {} by the server's books", books.untrue);
    // The final check of all keys began right after the last write, so the server's count includes
    // the reads that were wrong only at first.
    assert_eq!(stale + found.late, books.untrue);
    assert_eq!(found.lost(), 0);
    assert!(stale > 3 && most < 200_000 && most > 50_000);
    let sample = found.findings.iter().find(|f| f.what == Violation::StaleRead).unwrap();
    assert!(sample.client == Some(0) && sample.op == "get" && sample.node == "n1");
}

#[test]
fn increments_that_are_made_twice_are_counted_exactly() {
    let store = Store { doubles: 5, ..Store::default() };
    let (books, view) = run_over(store, 30, &json!({ "space": 200 }));
    let found = found(&view);
    assert_eq!(found.counters.extra, books.doubled_increments);
    assert!(found.counters.extra > 0 && found.lost() == 0 && found.stale() == 0);
}

/// The counts of an event server with faults.
#[derive(Default)]
struct Publisher {
    published: u64,
    dropped: u64,
    doubled: u64,
}

/// Publishes events on a server that drops every n-th event and sends every m-th twice; 0 for none.
fn publish_over(drops: u64, doubles: u64) -> (Publisher, RunView) {
    let (streams, books) = (Streams::default(), Arc::new(Mutex::new(Publisher::default())));
    let (out, inside) = (streams.clone(), books.clone());
    let url = plain_server::serve_streams(
        move |asked| {
            if asked.path != "/publish" {
                return ("404 Not Found", String::new());
            }
            // The lock makes all listeners receive the events in the same order.
            let mut books = inside.lock().unwrap();
            books.published += 1;
            let n = books.published;
            let times = match () {
                () if drops > 0 && n.is_multiple_of(drops) => 0,
                () if doubles > 0 && n % doubles == 1 => 2,
                () => 1,
            };
            books.dropped += u64::from(times == 0);
            books.doubled += u64::from(times == 2);
            for stream in out.lock().unwrap().iter_mut() {
                let line = format!("{}\n", asked.body).repeat(times);
                // Writing fails if a listener has disconnected.
                let _ = stream.write_all(line.as_bytes());
            }
            ("200 OK", String::new())
        },
        &streams,
    );
    let page = Page::serve().unwrap();
    let browser = Browser::shared().unwrap();
    browser.open(&page.url("#/runs")).unwrap();
    browser.wait("window.fwit", PATIENCE).unwrap();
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
    start(&browser, &plan);
    let (_, _, view) = finish(&browser);
    let books = std::mem::take(&mut *books.lock().unwrap());
    assert_eq!(view.total.errors(), 0, "{:?}", view.errors);
    assert_eq!(view.subscribers.published, books.published);
    println!("{} published; {:?}", books.published, view.subscribers.list);
    (books, view)
}

#[test]
fn events_that_are_dropped_or_doubled_are_counted_exactly() {
    let (books, view) = publish_over(10, 14);
    assert!(books.dropped > 2 && books.doubled > 2, "{}", books.published);
    for subscriber in &view.subscribers.list {
        assert_eq!((subscriber.lost, subscriber.duplicates), (books.dropped, books.doubled));
        assert_eq!((subscriber.missed, subscriber.disconnects), (0, 0));
        assert_eq!(subscriber.received + subscriber.lost, books.published);
    }
    let (books, view) = publish_over(0, 0);
    for subscriber in &view.subscribers.list {
        assert_eq!((subscriber.lost, subscriber.duplicates, subscriber.reordered), (0, 0, 0));
        assert_eq!(subscriber.received, books.published);
    }
}
