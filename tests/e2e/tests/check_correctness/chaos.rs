//! The page injects the faults of a plan, on the local cluster and on etcd. Results are compared
//! with the nodes' own metrics.

use fwit_analysis::run::view::{RunView, TimelineEventKind};
use fwit_e2e::{Browser, EtcdCluster, PageServer, TestCluster};
use fwit_run_file::format::RunFile;
use fwit_run_file::leadership::WriteGap;
use fwit_test_support::lost_write_count;
use serde_json::{Value, json};

use crate::support::runs::{open_library, start_run, wait_for_run};

fn run_plan_in_page(page: &PageServer, plan: &Value) -> (RunFile, RunView) {
    let browser = open_library(page);
    start_run(&browser, plan);
    let (_, file, view) = wait_for_run(&browser);
    println!("{:?}\n{:?}\n{:?}", file.timeline, file.leadership, view.event_impacts);
    (file, view)
}

#[test]
fn planned_pause_and_crash_are_injected_and_cluster_recovers() {
    let page = PageServer::serve().unwrap();
    let origin = page.origin();
    // An election takes about a second. A leader that is back sooner resumes its term.
    let flags = ["--faults", "--restart-s", "3", "--reads", "newest", "--page-origin", &origin];
    let cluster = TestCluster::start(3, &flags).unwrap();
    let before = cluster.initial_leader().unwrap().name.clone();
    let clients = 12;
    let (file, view) = run_plan_in_page(
        &page,
        &json!({
            "format": "fwit-plan", "name": "chaos",
            "cluster": { "dialect": "insi", "nodes": cluster.plan_nodes_json() },
            "load": { "entities": clients, "think_ms": 250, "warmup_s": 1, "duration_s": 24, "timeout_ms": 5_000 },
            "mix": { "set": 2, "get": 2, "bump": 1 }, "verify": true,
            "chaos": ["at 5s: pause leader for 3s", "at 14s: crash leader", "at 20s: remove a client"],
        }),
    );
    let descriptions: Vec<&str> =
        view.file.timeline.iter().map(|e| e.description.as_str()).collect();
    assert_eq!(descriptions[0], format!("pause {before} for 3.00 s"));
    assert!(
        descriptions[1].starts_with("crash n")
            && descriptions[1].len() == 8
            && descriptions[2] == "a client removed",
        "{descriptions:?}"
    );
    let pause = &view.file.timeline[0];
    assert!(
        pause.until_s - pause.at_s >= 3.0 && pause.kind == TimelineEventKind::Fault,
        "{pause:?}"
    );
    // The gaps as recorded: those of the view are shorter by the time in which fwit did not run.
    let leadership = file.leadership.as_ref().unwrap();
    let elections = leadership.elections();
    assert!(elections.len() >= 2, "{elections:?}");
    assert!(elections.iter().all(|e| e.term.is_some()));
    // While the leader was paused, no write was acknowledged until another node became the leader.
    assert!(leadership.gaps.iter().any(|g| g.from_s < 6.0 && g.until_s > 5.0), "{leadership:?}");
    // The paused node is back, and the crashed one was restarted.
    let verification = view.file.verification.as_ref().unwrap();
    assert_eq!(
        (verification.missing, verification.outdated, verification.counters.low),
        (0, 0, 0),
        "{verification:?}"
    );
    assert!(
        verification.linearizable.as_ref().is_some_and(|l| l.keys > 0 && l.broken == 0),
        "{verification:?}"
    );
    // The recovery of the rate also depends on other load on this machine, so it is only printed.
    println!("after the pause: {:?}", view.event_impacts[0].recovery);
    // Each client may have a request at the paused node, which fails after that node is back.
    let after = view.event_impacts[0].after.as_ref().unwrap();
    assert!(after.rate_per_s > 0.0 && after.errors <= clients, "{after:?}");
    let terms: Vec<u64> = leadership.spans.iter().filter_map(|s| s.term).collect();
    // The current leader's own metrics have the time of its election. That time must be within the
    // gap without acknowledged writes, and not after the page noticed the new leader.
    let browser = Browser::from_pool().unwrap();
    let start =
        browser.eval("return Date.parse(args[0]);", &[json!(view.file.started_at)]).unwrap();
    let start = start.as_f64().unwrap() / 1e3;
    let since = |node| cluster.fetch_metrics(node).unwrap()["fwit_raft_leading_since_seconds"];
    let since = cluster.nodes().iter().map(since).fold(0.0, f64::max) - start;
    let seen = leadership.spans.last().unwrap();
    println!(
        "{:?} leads since {since:.3} s by its own metrics, seen at {:.3} s",
        seen.node, seen.from_s
    );
    // Both clocks are of the same machine. Times are rounded to milliseconds.
    let around = |g: &&WriteGap| g.from_s - 0.01 <= since && since <= g.until_s + 0.01;
    let gap = leadership.gaps.iter().find(around);
    assert!(seen.from_s >= since - 0.01, "{since} {leadership:?}");
    assert!(gap.is_some(), "{since} {leadership:?}");
    let term = |node| cluster.fetch_metrics(node).unwrap()["fwit_raft_term"] as u64;
    let latest = cluster.nodes().iter().map(term).max();
    assert_eq!(terms.last().copied(), latest);
}

#[test]
#[ignore = "slow: `cargo xtask prove slow` runs it"]
fn slow_etcds_leader_is_moved_by_the_plan() {
    let Some(etcd) = EtcdCluster::start().unwrap() else { return };
    let page = PageServer::serve().unwrap();
    let before = etcd.leader_index().unwrap();
    let (_, view) = run_plan_in_page(
        &page,
        &json!({
            "format": "fwit-plan", "name": "move-leader",
            "cluster": { "dialect": "etcd", "nodes": etcd.plan_nodes_json() },
            "load": { "entities": 10, "think_ms": 150, "warmup_s": 1, "duration_s": 14, "timeout_ms": 10_000 },
            "mix": { "put": 2, "get": 1, "publish": 1 }, "subscribers": 2, "verify": true,
            "chaos": ["at 6s: move-leader"],
        }),
    );
    let after = etcd.leader_index().unwrap();
    assert_ne!(before, after);
    assert_eq!(view.file.timeline.len(), 1);
    assert!(
        view.file.timeline[0].description.starts_with("move-leader "),
        "{:?}",
        view.file.timeline
    );
    assert!(!view.file.timeline[0].description.contains(':'), "{:?}", view.file.timeline);
    let elections = view.file.leadership.as_ref().unwrap().elections();
    assert_eq!(elections.len(), 1, "{elections:?}");
    let verification = view.file.verification.as_ref().unwrap();
    assert_eq!(lost_write_count(verification), 0, "{verification:?}");
    assert!(view.file.subscribers.list.iter().all(|s| s.lost == 0), "{:?}", view.file.subscribers);
}
