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

use fwit_e2e::{Browser, EtcdCluster, PageServer, TestCluster, WebdisCluster};
use fwit_engine::consistency::linearizability::{
    LinearizabilityChecker, ReadGuarantee, TimedOperation,
};
use fwit_quantities::units::Micros;
use fwit_run_file::verification::LinearizabilityResult;
use fwit_stats::random::RandomStream;
use fwit_test_support::linearizability;
use reqwest::blocking::Client;
use serde_json::{Value, json};

use crate::support::runs::{RUN_TIMEOUT, open_library, start_run, wait_for_run};

/// Length of one run's measured window, seconds. Several runs follow each other.
const RUN_DURATION_S: u64 = 90;
const FAILOVER_ATTEMPTS: usize = 10;

fn run_count_from_env() -> u64 {
    let seconds = std::env::var("FWIT_ORDER_S").expect("FWIT_ORDER_S says how long");
    seconds.parse::<u64>().expect("FWIT_ORDER_S is a number").div_ceil(RUN_DURATION_S)
}

fn plan_with_verification(protocol: &str, nodes: &Value, seconds: u64, mix: &Value) -> Value {
    json!({
        "format": "fwit-plan", "name": "order",
        "cluster": { "dialect": protocol, "nodes": nodes },
        "load": { "entities": 20, "think_ms": 50, "warmup_s": 1, "duration_s": seconds, "timeout_ms": 5_000 },
        "keys": { "space": 50 }, "mix": mix, "verify": true,
    })
}

/// The finished run's linearizability result, and its number of failed requests.
fn await_linearizability_and_error_count(browser: &Browser) -> (LinearizabilityResult, u64) {
    let (_, file, view) = wait_for_run(browser);
    let verification = file.verification.unwrap();
    println!("{} errors; {:?}", view.total.errors(), verification.linearizable);
    (verification.linearizable.unwrap(), view.total.errors())
}

#[test]
#[ignore = "takes ten minutes: `cargo xtask prove order` runs it"]
fn local_cluster_is_linearizable_under_repeated_leader_kills() {
    let page = PageServer::serve().unwrap();
    let origin = page.origin();
    let flags = ["--faults", "--restart-s", "1", "--reads", "newest", "--page-origin", &origin];
    let cluster = TestCluster::start(3, &flags).unwrap();
    let browser = open_library(&page);
    for _ in 0..run_count_from_env() {
        let mix = json!({ "set": 1, "get": 2 });
        let mut plan =
            plan_with_verification("insi", &cluster.plan_nodes_json(), RUN_DURATION_S, &mix);
        plan["chaos"] = json!(["every 20s: crash leader"]);
        start_run(&browser, &plan);
        let (order, errors) = await_linearizability_and_error_count(&browser);
        assert!(errors > 0, "no kill was felt");
        assert!(order.operations > 1_000 && order.not_checked.is_none(), "{order:?}");
        assert_eq!(order.broken, 0, "{order:?}");
    }
}

#[test]
#[ignore = "takes ten minutes: `cargo xtask prove order` runs it"]
fn etcd_is_linearizable_under_repeated_leader_kills() {
    let Some(mut etcd) = EtcdCluster::start().unwrap() else { return };
    let page = PageServer::serve().unwrap();
    let browser = open_library(&page);
    for _ in 0..run_count_from_env() {
        start_run(
            &browser,
            &plan_with_verification(
                "etcd",
                &etcd.plan_nodes_json(),
                RUN_DURATION_S,
                &json!({ "put": 1, "get": 2 }),
            ),
        );
        browser
            .wait_for("document.documentElement.dataset.fwit === 'running'", RUN_TIMEOUT)
            .unwrap();
        for _ in 0..RUN_DURATION_S / 20 {
            thread::sleep(Duration::from_secs(15));
            let leader = etcd.leader_index().unwrap();
            etcd.kill_member(leader);
            thread::sleep(Duration::from_secs(5));
            etcd.restart_member(leader).unwrap();
        }
        let (order, errors) = await_linearizability_and_error_count(&browser);
        assert!(errors > 0, "no kill was felt");
        assert!(order.operations > 1_000 && order.not_checked.is_none(), "{order:?}");
        assert_eq!(order.broken, 0, "{order:?}");
    }
}

/// Sends a write or a read to a node, and returns the value.
fn send_read_or_write(
    client: &Client,
    node: &str,
    key: &str,
    value_to_write: Option<u64>,
) -> Option<u64> {
    let api = format!("{node}/db/api/v1");
    let Some(value) = value_to_write else {
        let response = client.get(format!("{api}/get?key={key}")).send().unwrap().text().unwrap();
        let response: Value = serde_json::from_str(&response).unwrap_or_default();
        return response["data"].as_str()?.parse().ok();
    };
    let body = json!({ "key": key, "value": value.to_string() }).to_string();
    let response = client.post(format!("{api}/set")).body(body).send().unwrap();
    assert!(response.status().is_success(), "{response:?}");
    Some(value)
}

/// Followers of the local cluster serve reads from their own data, which may be stale.
#[test]
#[ignore = "takes a minute: `cargo xtask prove order` runs it"]
fn another_checker_agrees_on_histories_of_the_local_cluster() {
    let cluster = TestCluster::start(3, &["--hop-ms", "4"]).unwrap();
    let nodes: Vec<String> = cluster.nodes().iter().map(|node| node.url.clone()).collect();
    let client = Client::new();
    let start = Instant::now();
    let mut wrong = 0;
    for history in 0..400 {
        let key = format!("history-{history}");
        let run_client = |client_id: u32| {
            let mut random = RandomStream::new(history, "local", client_id.into());
            let mut ops = Vec::new();
            for number in 0..4 {
                let write = (random.uniform_below(3) == 0)
                    .then_some(u64::from(10 * client_id + number + 1));
                let node = &nodes[random.uniform_below(3) as usize];
                let began = start.elapsed().as_micros() as u64;
                let value = send_read_or_write(&client, node, &key, write);
                let ended = start.elapsed().as_micros() as u64;
                // The check ignores reads that found no value.
                ops.extend(value.map(|value| (client_id, write.is_some(), value, began, ended)));
            }
            ops
        };
        let ops: Vec<_> = thread::scope(|scope| {
            let run_client = &run_client;
            let clients: Vec<_> =
                (0..4).map(|client_id| scope.spawn(move || run_client(client_id))).collect();
            clients.into_iter().flat_map(|client| client.join().unwrap()).collect()
        });
        let mut orders = LinearizabilityChecker::default();
        let event = |writes, began| TimedOperation::new(writes, 0, 0, 0, Micros(began));
        for (_, _, value, began, ended) in ops.iter().filter(|op| op.1) {
            orders.record_write_start(&key, *value, event(true, *began));
            orders.record_write_acknowledged(&key, *value, Micros(*ended));
        }
        for (_, _, value, began, ended) in ops.iter().filter(|op| !op.1) {
            let read = event(false, *began).with_end(Micros(*ended));
            orders.record_read(&key, *value, read, ReadGuarantee::Linearizable);
        }
        orders.check_all_keys(None);
        let each = ops.iter().map(|(client_id, writes, value, began, ended)| {
            (*client_id as usize, *writes, *value, *began, *ended)
        });
        let theirs = linearizability::is_linearizable(each);
        assert_eq!(orders.violating_key_count() == 0, theirs, "{ops:?}");
        wrong += u32::from(!theirs);
    }
    println!("400 histories, {wrong} not linearizable");
    assert!((20..380).contains(&wrong), "{wrong}");
}

/// A TCP proxy with a fixed address and a changeable target port, like a virtual IP address or a
/// load balancer.
struct SwitchableProxy {
    port: u16,
    target_port: Arc<AtomicU16>,
    connections: Arc<Mutex<Vec<TcpStream>>>,
}

impl SwitchableProxy {
    fn new(to: u16) -> io::Result<Self> {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
        let port = listener.local_addr()?.port();
        let to = Arc::new(AtomicU16::new(to));
        let connections = Arc::new(Mutex::new(Vec::new()));
        let proxy = Self { port, target_port: to.clone(), connections: connections.clone() };
        // The thread ends with the test process.
        thread::spawn(move || {
            for client in listener.incoming().flatten() {
                let to = (Ipv4Addr::LOCALHOST, to.load(Ordering::Relaxed));
                let Ok(server) = TcpStream::connect(to) else { continue };
                for (from, into) in [(&client, &server), (&server, &client)] {
                    let mut from = from.try_clone()?;
                    let mut into = into.try_clone()?;
                    connections.lock().unwrap().push(from.try_clone()?);
                    thread::spawn(move || {
                        // Either side may close the connection at any time.
                        let _ = io::copy(&mut from, &mut into);
                        let _ = into.shutdown(Shutdown::Both);
                    });
                }
            }
            io::Result::Ok(())
        });
        Ok(proxy)
    }

    fn switch_to_port(&self, port: u16) {
        self.target_port.store(port, Ordering::Relaxed);
        for stream in self.connections.lock().unwrap().drain(..) {
            // The connection may already be closed.
            let _ = stream.shutdown(Shutdown::Both);
        }
    }
}

#[test]
#[ignore = "takes four minutes: `cargo xtask prove order` runs it"]
fn lossy_redis_failover_is_always_detected() {
    let page = PageServer::serve().unwrap();
    let browser = open_library(&page);
    let mut broken = Vec::new();
    for _ in 0..FAILOVER_ATTEMPTS {
        let Some(mut redis) = WebdisCluster::start().unwrap() else { return };
        let proxy = SwitchableProxy::new(redis.webdis_port(0)).unwrap();
        let nodes = json!([{ "name": "redis", "url": format!("http://127.0.0.1:{}", proxy.port) }]);
        start_run(
            &browser,
            &plan_with_verification("redis-webdis", &nodes, 8, &json!({ "set": 1, "get": 2 })),
        );
        browser
            .wait_for("document.documentElement.dataset.fwit === 'running'", RUN_TIMEOUT)
            .unwrap();
        thread::sleep(Duration::from_secs(4));
        redis.get_json(1, "/REPLICAOF/NO/ONE").unwrap();
        thread::sleep(Duration::from_secs(1));
        redis.kill_redis(0);
        proxy.switch_to_port(redis.webdis_port(1));
        broken.push(await_linearizability_and_error_count(&browser).0.broken);
    }
    assert!(broken.iter().all(|keys| *keys > 0), "{broken:?}");
}
