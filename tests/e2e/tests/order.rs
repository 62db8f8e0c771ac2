//! Linearizability checks: they report no false violation while leaders crash, and find a failover
//! that loses writes.
//!
//! `FWIT_ORDER_S` sets how long each cluster is loaded, in seconds (`cargo xtask prove order`).

use std::io;
use std::net::{Ipv4Addr, Shutdown, TcpListener, TcpStream};
use std::sync::atomic::{AtomicU16, Ordering};
use std::sync::{Arc, Mutex};
use std::thread;
use std::time::{Duration, Instant};

use fwit_e2e::{Browser, Cluster, Etcd, Page, Webdis};
use fwit_engine::order::{Event, Orders, Promise};
use fwit_quantities::units::Micros;
use fwit_run::verification::Linearizable;
use fwit_stats::random::Stream;
use reqwest::blocking::Client;
use serde_json::{Value, json};

use fwit_test_support::checker;

use crate::runs::{PATIENCE, finish, open, start};

/// Length of one run's measured window, seconds. Several runs follow each other.
const SECONDS: u64 = 90;
/// Number of failovers to try.
const TRIES: usize = 10;

fn runs() -> u64 {
    let seconds = std::env::var("FWIT_ORDER_S").expect("FWIT_ORDER_S says how long");
    seconds.parse::<u64>().expect("FWIT_ORDER_S is a number").div_ceil(SECONDS)
}

fn plan(protocol: &str, nodes: &Value, seconds: u64, mix: &Value) -> Value {
    json!({
        "format": "fwit-plan", "name": "order",
        "cluster": { "dialect": protocol, "nodes": nodes },
        "load": { "entities": 20, "think_ms": 50, "warmup_s": 1, "duration_s": seconds, "timeout_ms": 5_000 },
        "keys": { "space": 50 }, "mix": mix, "verify": true,
    })
}

/// The finished run's linearizability result, and its number of failed requests.
fn found(browser: &Browser) -> (Linearizable, u64) {
    let (_, file, view) = finish(browser);
    let found = file.verification.unwrap();
    println!("{} errors; {:?}", view.total.errors(), found.linearizable);
    (found.linearizable.unwrap(), view.total.errors())
}

#[test]
#[ignore = "takes ten minutes: `cargo xtask prove order` runs it"]
fn a_cluster_whose_leader_is_killed_again_and_again_is_linearizable() {
    let page = Page::serve().unwrap();
    let origin = page.origin();
    let flags = ["--faults", "--restart-s", "1", "--reads", "newest", "--page-origin", &origin];
    let cluster = Cluster::start(3, &flags).unwrap();
    let browser = open(&page);
    for _ in 0..runs() {
        let mix = json!({ "set": 1, "get": 2 });
        let mut plan = plan("insi", &cluster.plan_nodes(), SECONDS, &mix);
        plan["chaos"] = json!(["every 20s: crash leader"]);
        start(&browser, &plan);
        let (order, errors) = found(&browser);
        assert!(errors > 0, "no kill was felt");
        assert!(order.operations > 1_000 && order.not_checked.is_none(), "{order:?}");
        assert_eq!(order.broken, 0, "{order:?}");
    }
}

#[test]
#[ignore = "takes ten minutes: `cargo xtask prove order` runs it"]
fn etcd_whose_leader_is_killed_again_and_again_is_linearizable() {
    let Some(mut etcd) = Etcd::start().unwrap() else { return };
    let page = Page::serve().unwrap();
    let browser = open(&page);
    for _ in 0..runs() {
        start(&browser, &plan("etcd", &etcd.nodes(), SECONDS, &json!({ "put": 1, "get": 2 })));
        browser.wait("document.documentElement.dataset.fwit === 'running'", PATIENCE).unwrap();
        for _ in 0..SECONDS / 20 {
            thread::sleep(Duration::from_secs(15));
            let leader = etcd.leader().unwrap();
            etcd.kill(leader);
            thread::sleep(Duration::from_secs(5));
            etcd.restart(leader).unwrap();
        }
        let (order, errors) = found(&browser);
        assert!(errors > 0, "no kill was felt");
        assert!(order.operations > 1_000 && order.not_checked.is_none(), "{order:?}");
        assert_eq!(order.broken, 0, "{order:?}");
    }
}

/// Sends a write or a read to a node, and returns the value.
fn ask(client: &Client, node: &str, key: &str, write: Option<u64>) -> Option<u64> {
    let api = format!("{node}/db/api/v1");
    let Some(value) = write else {
        let answer = client.get(format!("{api}/get?key={key}")).send().unwrap().text().unwrap();
        let answer: Value = serde_json::from_str(&answer).unwrap_or_default();
        return answer["data"].as_str()?.parse().ok();
    };
    let body = json!({ "key": key, "value": value.to_string() }).to_string();
    let answer = client.post(format!("{api}/set")).body(body).send().unwrap();
    assert!(answer.status().is_success(), "{answer:?}");
    Some(value)
}

/// Followers of the local cluster answer reads with their own data, which may be stale.
#[test]
#[ignore = "takes a minute: `cargo xtask prove order` runs it"]
fn another_checker_agrees_on_histories_of_the_local_cluster() {
    let cluster = Cluster::start(3, &["--hop-ms", "4"]).unwrap();
    let nodes: Vec<String> = cluster.nodes().iter().map(|node| node.url.clone()).collect();
    let (client, start) = (Client::new(), Instant::now());
    let mut wrong = 0;
    for history in 0..400 {
        let key = format!("history-{history}");
        let one = |who: u32| {
            let mut random = Stream::new(history, "local", who.into());
            let mut ops = Vec::new();
            for number in 0..4 {
                let write = (random.below(3) == 0).then_some(u64::from(10 * who + number + 1));
                let node = &nodes[random.below(3) as usize];
                let began = start.elapsed().as_micros() as u64;
                let value = ask(&client, node, &key, write);
                let ended = start.elapsed().as_micros() as u64;
                // The check ignores reads that found no value.
                ops.extend(value.map(|value| (who, write.is_some(), value, began, ended)));
            }
            ops
        };
        let ops: Vec<_> = thread::scope(|scope| {
            let one = &one;
            let clients: Vec<_> = (0..4).map(|who| scope.spawn(move || one(who))).collect();
            clients.into_iter().flat_map(|client| client.join().unwrap()).collect()
        });
        let mut orders = Orders::default();
        let event = |writes, began| Event::new(writes, 0, 0, 0, Micros(began));
        for (_, _, value, began, ended) in ops.iter().filter(|op| op.1) {
            orders.write(&key, *value, event(true, *began));
            orders.written(&key, *value, Micros(*ended));
        }
        for (_, _, value, began, ended) in ops.iter().filter(|op| !op.1) {
            let read = event(false, *began).until(Micros(*ended));
            orders.read(&key, *value, read, Promise::Newest);
        }
        orders.finish(None);
        let each = ops.iter().map(|(who, writes, value, began, ended)| {
            (*who as usize, *writes, *value, *began, *ended)
        });
        let theirs = checker::is_linearizable(each);
        assert_eq!(orders.wrong() == 0, theirs, "{ops:?}");
        wrong += u32::from(!theirs);
    }
    println!("400 histories, {wrong} not linearizable");
    assert!((20..380).contains(&wrong), "{wrong}");
}

/// A TCP proxy with a fixed address and a changeable target port, like a virtual IP address or a
/// load balancer.
struct Address {
    port: u16,
    to: Arc<AtomicU16>,
    open: Arc<Mutex<Vec<TcpStream>>>,
}

impl Address {
    fn new(to: u16) -> io::Result<Self> {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
        let port = listener.local_addr()?.port();
        let (to, open) = (Arc::new(AtomicU16::new(to)), Arc::new(Mutex::new(Vec::new())));
        let address = Self { port, to: to.clone(), open: open.clone() };
        // The thread ends with the test process.
        thread::spawn(move || {
            for client in listener.incoming().flatten() {
                let to = (Ipv4Addr::LOCALHOST, to.load(Ordering::Relaxed));
                let Ok(server) = TcpStream::connect(to) else { continue };
                for (from, into) in [(&client, &server), (&server, &client)] {
                    let (mut from, mut into) = (from.try_clone()?, into.try_clone()?);
                    open.lock().unwrap().push(from.try_clone()?);
                    thread::spawn(move || {
                        // Either side may close the connection at any time.
                        let _ = io::copy(&mut from, &mut into);
                        let _ = into.shutdown(Shutdown::Both);
                    });
                }
            }
            io::Result::Ok(())
        });
        Ok(address)
    }

    fn lead_to(&self, port: u16) {
        self.to.store(port, Ordering::Relaxed);
        for stream in self.open.lock().unwrap().drain(..) {
            // The connection may already be closed.
            let _ = stream.shutdown(Shutdown::Both);
        }
    }
}

#[test]
#[ignore = "takes four minutes: `cargo xtask prove order` runs it"]
fn a_failover_of_redis_that_loses_writes_is_found_each_time() {
    let page = Page::serve().unwrap();
    let browser = open(&page);
    let mut broken = Vec::new();
    for _ in 0..TRIES {
        let Some(mut redis) = Webdis::start().unwrap() else { return };
        let address = Address::new(redis.port(0)).unwrap();
        let nodes =
            json!([{ "name": "redis", "url": format!("http://127.0.0.1:{}", address.port) }]);
        start(&browser, &plan("redis-webdis", &nodes, 8, &json!({ "set": 1, "get": 2 })));
        browser.wait("document.documentElement.dataset.fwit === 'running'", PATIENCE).unwrap();
        thread::sleep(Duration::from_secs(4));
        redis.get(1, "/REPLICAOF/NO/ONE").unwrap();
        thread::sleep(Duration::from_secs(1));
        redis.kill(0);
        address.lead_to(redis.port(1));
        broken.push(found(&browser).0.broken);
    }
    assert!(broken.iter().all(|keys| *keys > 0), "{broken:?}");
}
