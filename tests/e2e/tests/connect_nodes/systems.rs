//! Clusters of other projects: etcd and Redis, each with its own protocol. Results are compared
//! with the clusters' own counts.

use fwit_e2e::{EtcdCluster, PageServer, WebdisCluster};
use fwit_run_file::format::{OutcomeCounts, RunFile};
use serde_json::{Value, json};

use crate::support::runs::{
    open_library, start_run, stop_run, wait_for_run, wait_for_successes, wait_until_errors_stop,
};

/// Maximum length of the measured window, seconds. Tests with a failover stop their run earlier.
const MAX_DURATION_S: u64 = 300;

fn plan_with_changes(name: &str, protocol: &str, nodes: &Value, changes: Value) -> Value {
    let mut plan = json!({
        "format": "fwit-plan", "name": name,
        "cluster": { "dialect": protocol, "nodes": nodes },
        "load": { "entities": 20, "think_ms": 240, "warmup_s": 1, "duration_s": MAX_DURATION_S,
            "timeout_ms": 15_000 },
    });
    crate::support::runs::merge_plan_changes(&mut plan, changes);
    plan
}

/// The counts of these operations, including the warm-up.
fn operation_counts<'a>(
    file: &'a RunFile,
    ops: &'a [&str],
) -> impl Iterator<Item = &'a OutcomeCounts> {
    let all = file.totals.iter().chain(&file.warmup_totals);
    all.filter(|(op, _)| ops.contains(&op.as_str())).map(|(_, counts)| counts)
}

/// Whether an operation had successful requests and no errors in the last full seconds.
fn is_healthy_at_end(file: &RunFile, op: &str) -> bool {
    let last = file.series.seconds.iter().rev().skip(1).take(4);
    let of_op: Vec<_> = last.filter_map(|second| second.ops.get(op)).collect();
    of_op.iter().any(|op| op.successes > 0) && of_op.iter().all(|op| op.errors == 0)
}

#[test]
fn counts_match_etcd_metrics() {
    let Some(etcd) = EtcdCluster::start().unwrap() else { return };
    let page = PageServer::serve().unwrap();
    let browser = open_library(&page);
    let methods = ["Put", "Range", "DeleteRange", "Txn"];
    let handled = || methods.map(|method| etcd.successful_grpc_calls(method).unwrap());
    let before = handled();
    let changes = json!({ "subscribers": 2, "cleanup": false, "load": { "duration_s": 10 } });
    start_run(&browser, &plan_with_changes("etcd", "etcd", &etcd.plan_nodes_json(), changes));
    let (_, file, view) = wait_for_run(&browser);
    let after = handled();
    let ops_by_method = [
        &["put", "publish"][..],
        &["get", "get_serializable"],
        &["delete"],
        &["put_new", "compare_and_put"],
    ];
    for (i, ops) in ops_by_method.into_iter().enumerate() {
        let successes: u64 =
            operation_counts(&file, ops).map(|c| c.ok + c.not_found + c.conflict).sum();
        let unknown: u64 =
            operation_counts(&file, ops).map(|c| c.aborted + c.network + c.timeout).sum();
        let theirs = after[i] - before[i];
        println!(
            "{}: {theirs} by etcd's books, {successes} answered, {unknown} cut off",
            methods[i]
        );
        assert!((successes..=successes + unknown).contains(&theirs), "{}", methods[i]);
        assert!(successes > 0);
    }
    for op in ["get", "compare_and_put", "put_new"] {
        let ops = [op];
        let own: Vec<&OutcomeCounts> = operation_counts(&file, &ops).collect();
        assert!(own.iter().any(|c| c.ok > 0), "{op}: {own:?}");
    }
    let errors = view.total.errors();
    assert_eq!(errors, 0, "{:?}", view.file.errors);
    for subscriber in &view.file.subscribers.list {
        assert!(subscriber.received > 0 && subscriber.lost == 0, "{subscriber:?}");
    }
    assert!(view.file.subscribers.published > 0);
}

#[test]
fn etcd_without_its_leader_loses_no_acknowledged_write() {
    let Some(mut etcd) = EtcdCluster::start().unwrap() else { return };
    let page = PageServer::serve().unwrap();
    let browser = open_library(&page);
    let mix = json!({ "put": 2, "get": 1, "publish": 1 });
    let changes = json!({
        "mix": mix, "verify": true, "cleanup": false, "keys": { "space": 100_000 }, "subscribers": 3,
    });
    start_run(
        &browser,
        &plan_with_changes("etcd, leader killed", "etcd", &etcd.plan_nodes_json(), changes),
    );
    wait_for_successes(&browser, 100);
    let leader = etcd.leader_index().unwrap();
    etcd.kill_member(leader);
    // Clients that used the killed member get errors, and continue with the new leader.
    wait_until_errors_stop(&browser);
    etcd.restart_member(leader).unwrap();
    wait_until_errors_stop(&browser);
    stop_run(&browser);
    let (_, file, view) = wait_for_run(&browser);
    let verification = file.verification.clone().unwrap();
    let keys = etcd.keys_with_prefix("stress-key-").unwrap();
    println!(
        "{} issued, {} errors; read back {verification:?}; etcdctl has {} keys",
        view.total.issued,
        view.total.errors(),
        keys.len()
    );
    assert_eq!((verification.missing, verification.outdated), (0, 0), "{verification:?}");
    assert!(verification.linearizable.as_ref().is_none_or(|l| l.broken == 0), "{verification:?}");
    println!("{:?}", view.file.subscribers);
    // Every watch resumed from the revision at which it was interrupted.
    let events = &view.file.subscribers;
    assert!(events.published > 0);
    assert!(events.list.iter().all(|s| s.received > 0 && s.lost == 0), "{events:?}");
    assert!(events.list.iter().any(|s| s.disconnects > 0), "{events:?}");
    assert!(
        verification.present > 0 && keys.len() as u64 >= verification.present,
        "{verification:?}"
    );
    let failed: u64 = operation_counts(&file, &["put", "get"]).map(|c| c.network + c.timeout).sum();
    assert!(failed > 0, "the kill was not felt");
    assert!(is_healthy_at_end(&file, "put"), "the new leader was not found");
}

#[test]
#[ignore = "slow: `cargo xtask prove slow` runs it"]
fn slow_redis_readonly_replies_and_failover_are_followed() {
    let Some(redis) = WebdisCluster::start().unwrap() else { return };
    let page = PageServer::serve().unwrap();
    let browser = open_library(&page);
    let changes = json!({ "disable_leader_stickiness": true, "subscribers": 1 });
    start_run(
        &browser,
        &plan_with_changes("redis", "redis-webdis", &redis.plan_nodes_json(), changes),
    );
    wait_for_successes(&browser, 300);
    redis.fail_over(1).unwrap();
    wait_until_errors_stop(&browser);
    stop_run(&browser);
    let (_, file, view) = wait_for_run(&browser);
    let writes = ["set", "set_new", "delete", "increment"];
    let ok: u64 = operation_counts(&file, &writes).map(|c| c.ok).sum();
    let rejected: u64 = operation_counts(&file, &writes).map(|c| c.not_leader).sum();
    let redirected = view.total.redirected;
    println!(
        "{ok} writes done, {rejected} refused, {redirected} sent on by READONLY; {:?}",
        view.file.errors
    );
    // Two of three nodes are always replicas. Writes sent to them are redirected to the master.
    assert!(ok > 0 && redirected > 0);
    assert!(rejected * 20 < ok, "{rejected} of {ok}");
    assert_eq!(redis.role(1).as_deref(), Some("master"));
    assert!(is_healthy_at_end(&file, "increment"), "the new master was not found");
}
