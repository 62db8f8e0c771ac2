//! Runs in a real browser against a real cluster. The run's counts must match the cluster's.

use std::collections::BTreeMap;
use std::time::Instant;

use fwit_analysis::run::view::Measure;
use fwit_e2e::cluster::REDIRECTS_KEY;
use fwit_e2e::{Browser, PageServer, PythonEnv, TestCluster};
use fwit_quantities::sample::RequestOutcome;
use fwit_run_file::format::RunFile;
use serde_json::{Value, json};

use crate::support::runs::{RUN_TIMEOUT, merge_plan_changes, start_run, wait_for_run};

/// The preset `quick` (50 clients) with all nine operations for a cluster, with changes. It has no
/// cleanup, so that the cluster counts only the load.
fn quick_plan(browser: &Browser, cluster: &TestCluster, changes: Value) -> Value {
    let mut plan = browser.eval("return fwit.preset('quick');", &[]).unwrap();
    let nodes = cluster.plan_nodes_json();
    plan["cluster"]["nodes"] = nodes;
    plan["cleanup"] = json!(false);
    plan["mix"].as_object_mut().unwrap().values_mut().for_each(|weight| *weight = json!(1));
    merge_plan_changes(&mut plan, changes);
    plan
}

/// Waits until the cluster has received this number of requests for an operation.
fn wait_for_cluster_requests(cluster: &TestCluster, op: &str, min_requests: u64) {
    let deadline = Instant::now() + RUN_TIMEOUT;
    while cluster.request_counts_by_op().get(op).is_none_or(|n| *n < min_requests) {
        assert!(Instant::now() < deadline, "the load does not start");
        std::thread::sleep(std::time::Duration::from_millis(50));
    }
}

/// Checks that the run's counts equal the cluster's, except for requests that got no response.
pub fn assert_counts_match_cluster(
    file: &RunFile,
    before: &BTreeMap<String, u64>,
    after: &BTreeMap<String, u64>,
) {
    let sent = |op: &&String| file.plan.mix.get(*op).is_some_and(|weight| *weight > 0);
    for (op, measured) in file.totals.iter().filter(|(op, _)| sent(op)) {
        let warmup = file.warmup_totals[op];
        let issued = measured.issued + warmup.issued;
        let unseen =
            [measured, &warmup].iter().map(|c| c.aborted + c.timeout + c.network).sum::<u64>();
        let seen = after.get(op).unwrap_or(&0) - before.get(op).unwrap_or(&0);
        assert!(
            (issued - unseen..=issued).contains(&seen),
            "{op}: {issued} issued, {unseen} unseen, {seen} at the cluster"
        );
        assert!(measured.ok + measured.not_found > 0, "{op}: {measured:?}");
    }
}

fn final_leader_name(file: &RunFile) -> &str {
    &file.nodes.iter().find(|n| n.leads == Some(true)).expect("a leader at the end").name
}

#[test]
fn counts_match_the_cluster_with_and_without_stickiness() {
    let page = PageServer::serve().unwrap();
    let cluster = TestCluster::start(3, &[]).unwrap();
    let browser = Browser::from_pool().unwrap();
    browser.open(&page.url("#/runs")).unwrap();
    browser.wait_for("window.fwit", RUN_TIMEOUT).unwrap();
    assert_eq!(
        browser.eval("return document.documentElement.dataset.fwit;", &[]).unwrap(),
        json!("idle")
    );

    let mut texts = Vec::new();
    for sticky in [true, false] {
        let before = cluster.request_counts_by_op();
        let name = if sticky { "sticky" } else { "not sticky" };
        let changes = json!({ "name": name, "disable_leader_stickiness": !sticky,
            "load": { "warmup_s": 0, "duration_s": 5 } });
        start_run(&browser, &quick_plan(&browser, &cluster, changes));
        browser
            .wait_for("document.documentElement.dataset.fwit === 'running'", RUN_TIMEOUT)
            .unwrap();
        let (text, file, view) = wait_for_run(&browser);
        let after = cluster.request_counts_by_op();
        assert_counts_match_cluster(&file, &before, &after);
        assert_eq!(view.total.errors(), 0, "{:?}", view.file.errors);
        assert!((view.file.window.measured_s - 5.0).abs() < 0.5 && view.clients.len() == 50);

        // Times are from Resource Timing, except for the last request of a client, whose entry may
        // come too late. Service time and wait add up to the response time.
        let sources = file.time_sources;
        assert_eq!(sources.wire + sources.page_clock, view.total.successes());
        assert!(sources.page_clock <= 50, "{sources:?}");
        let wait = view.total.wait.mean_us;
        let response = view.total.response.mean_us;
        assert!(view.total.service.mean_us + wait <= response * 1.02, "{:?}", view.total);

        // The number of redirects matches the nodes' counts, except for those in progress at the
        // end of the run.
        let leader = final_leader_name(&file).to_string();
        let redirected: u64 = file.counts.iter().map(|c| c.redirected).sum();
        let sent = after.get(REDIRECTS_KEY).unwrap_or(&0) - before.get(REDIRECTS_KEY).unwrap_or(&0);
        assert!(
            (redirected..=redirected + 50).contains(&sent),
            "{redirected} redirects, {sent} by the nodes"
        );
        let elsewhere = file.clients.iter().filter(|e| e.home != leader).count() as u64;
        if sticky {
            // At most one redirect per client. Afterwards, the client stays with the leader.
            assert!(
                sent <= elsewhere,
                "{sent} redirects of {elsewhere} clients that began elsewhere"
            );
            let latched = file.clients.iter().filter(|e| e.sticky_node.is_some()).count() as u64;
            assert!(latched >= redirected, "{latched} on the leader, {redirected} redirects");
            let on_wrong_node: Vec<_> = file
                .clients
                .iter()
                .filter(|e| e.sticky_node.as_ref().is_some_and(|l| *l != leader))
                .collect();
            assert!(on_wrong_node.is_empty(), "not on {leader}: {on_wrong_node:?}");
        } else {
            assert!(file.clients.iter().all(|e| e.sticky_node.is_none()));
            // More than one redirect per client, since clients are not sticky.
            assert!(
                elsewhere > 10 && redirected > elsewhere,
                "{elsewhere} elsewhere, {redirected} redirects"
            );
        }

        // Both subscribers received every acknowledged event once and in order.
        assert!(file.subscribers.published > 0);
        for s in &file.subscribers.list {
            assert_eq!((s.lost, s.duplicates, s.disconnects), (0, 0, 0), "{s:?}");
            assert!(s.received >= file.subscribers.published, "{s:?}");
        }
        texts.push((text, view));
    }

    // A saved file gives the same numbers when it is opened again.
    let (text, view) = &texts[0];
    browser.open(&page.url("#/runs")).unwrap();
    browser.wait_for("window.fwit", RUN_TIMEOUT).unwrap();
    let id = browser.eval("return fwit.open(args[0]);", &[json!(text)]).unwrap();
    assert_eq!(id, json!(view.file.id));
    let page_text = browser
        .wait_for(
            "document.querySelector('main')?.innerText.includes('sticky') && \
                              document.querySelector('main').innerText",
            RUN_TIMEOUT,
        )
        .unwrap();
    assert!(page_text.as_str().unwrap().contains("set"), "{page_text}");
    for broken in [&text[..text.len() / 2], "{}", "no json"] {
        let error = browser.eval(
            "return fwit.open(args[0]).then(() => null, (e) => e.message);",
            &[json!(broken)],
        );
        assert!(error.unwrap().as_str().is_some_and(|e| e.contains("This ")), "{broken:.40}");
    }
    assert_python_decodes_same_histograms(text);
    assert_eq!(browser.take_console_errors().unwrap(), Vec::<String>::new());
    cluster.stop().unwrap();
}

/// Checks that Python's `hdrhistogram` decodes the same counts and percentiles.
fn assert_python_decodes_same_histograms(run: &str) {
    let python = PythonEnv::find_or_install().unwrap();
    let script = "
import json, sys
from hdrh.histogram import HdrHistogram
out = []
for entry in json.load(sys.stdin)['latency']:
    h = HdrHistogram.decode(entry['hist'])
    out.append([h.get_total_count(), h.get_max_value()] + [h.get_value_at_percentile(p) for p in \
    (50, 90, 95, 99, 99.9)])
print(json.dumps(out))
";
    let read: Vec<Vec<u64>> =
        serde_json::from_str(&python.run_script(script, run).unwrap()).unwrap();
    let (file, _) = fwit_analysis::run::read_run_with_view(run.as_bytes()).unwrap();
    assert_eq!(read.len(), file.latency.len());
    for (python, entry) in read.iter().zip(&file.latency) {
        let ours = entry.hist.to_histogram();
        // Python rounds the rank p n to the nearest integer, while HdrHistogram rounds up. Use
        // Python's rank here.
        let at = |p: f64| {
            let rank = ((p * entry.count as f64 + 0.5) as u64).max(1);
            let mut seen = 0;
            let cell = ours.iter_recorded().find(|cell| {
                seen += cell.count_at_value();
                seen >= rank
            });
            cell.map_or(0, |cell| cell.value_iterated_to())
        };
        let mut expected = vec![entry.count, entry.max_us];
        expected.extend(fwit_analysis::run::view::PERCENTILES.map(at));
        for (theirs, ours_value) in python.iter().zip(&expected) {
            // The libraries may return different ends of the same bucket.
            let same = theirs == ours_value || ours.equivalent(*theirs, *ours_value);
            assert!(same, "{} {}: {python:?} {expected:?}", entry.op, entry.node);
        }
        assert_eq!(python[0], entry.count);
    }
}

#[test]
fn a_stopped_run_is_a_valid_run() {
    let page = PageServer::serve().unwrap();
    let cluster = TestCluster::start(3, &[]).unwrap();
    let browser = Browser::from_pool().unwrap();
    browser.open(&page.url("#/runs")).unwrap();
    browser.wait_for("window.fwit", RUN_TIMEOUT).unwrap();
    start_run(
        &browser,
        &quick_plan(&browser, &cluster, json!({ "load": { "warmup_s": 0, "duration_s": 600 } })),
    );
    browser.wait_for("document.documentElement.dataset.fwit === 'running'", RUN_TIMEOUT).unwrap();
    // The live view shows responses before the run is stopped.
    browser
        .wait_for(
            "/answers|throughput/i.test(document.querySelector('main').innerText)",
            RUN_TIMEOUT,
        )
        .unwrap();
    wait_for_cluster_requests(&cluster, "set", 20);
    browser.eval("fwit.stop();", &[]).unwrap();
    let (_, file, view) = wait_for_run(&browser);
    assert_eq!(file.ended, fwit_analysis::run::view::RunEndReason::Stopped);
    assert!(view.total.successes() > 0 && view.file.window.measured_s < 600.0);
    for measure in [Measure::Cluster, Measure::Service, Measure::Response] {
        assert_eq!(view.total.latency(measure).count, view.total.successes());
    }
    // Stop aborted these requests, so their full service times would have been longer.
    let lower_bounds = file.censored.iter().filter(|record| record.measure == Measure::Service);
    let cut: u64 = lower_bounds.map(|record| record.count).sum();
    assert_eq!(
        cut,
        view.total.outcome_count(RequestOutcome::Aborted)
            + view.total.outcome_count(RequestOutcome::Timeout)
    );
    let error = browser
        .eval(
            "return fwit.start({ cluster: { dialect: 'insi', nodes: [] }, load: \
                              { entities: 0 } }).catch((e) => e.problems.map((p) => p.field));",
            &[],
        )
        .unwrap();
    assert_eq!(error, json!(["cluster.nodes", "load.entities"]));
    cluster.stop().unwrap();
}

#[cfg(unix)]
#[test]
#[ignore = "slow: `cargo xtask prove slow` runs it"]
fn slow_run_continues_after_the_leader_is_killed() {
    let page = PageServer::serve().unwrap();
    let cluster = TestCluster::start(3, &[]).unwrap();
    let browser = Browser::from_pool().unwrap();
    browser.open(&page.url("#/runs")).unwrap();
    browser.wait_for("window.fwit", RUN_TIMEOUT).unwrap();
    let load = json!({ "entities": 21, "think_ms": 150, "warmup_s": 0, "duration_s": 600 });
    let changes = json!({ "load": load, "verify": true,
        "mix": { "set": 2, "get": 1, "blob_set": 2, "bump": 1, "publish": 1 }, "subscribers": 0 });
    start_run(&browser, &quick_plan(&browser, &cluster, changes));
    wait_for_cluster_requests(&cluster, "blob_set", 80);
    let dead = cluster.initial_leader().unwrap().name.clone();
    cluster.kill_node(&dead).unwrap();
    // The two remaining nodes elect a new leader, and the load continues there.
    let served = cluster.request_counts_by_op().get("blob_set").copied().unwrap_or_default();
    wait_for_cluster_requests(&cluster, "blob_set", served + 200);
    let at = "return performance.now();";
    let before = browser.eval(at, &[]).unwrap().as_f64().unwrap();
    browser.wait_for(&format!("performance.now() > {before} + 3000"), RUN_TIMEOUT).unwrap();
    browser.eval("fwit.stop();", &[]).unwrap();
    let (_, file, view) = wait_for_run(&browser);
    let leader = final_leader_name(&file);
    assert_ne!(leader, dead);
    // In the last two full seconds there are successful requests and no errors, and all clients use
    // the new leader.
    let end = view.seconds.iter().map(|s| s.t_s).max().unwrap();
    let last: Vec<_> = view.seconds.iter().filter(|s| (end - 2..end).contains(&s.t_s)).collect();
    assert!(
        last.len() == 2 && last.iter().all(|s| s.successes > 0 && s.errors == 0),
        "{:?}",
        view.seconds
    );
    assert!(
        file.clients.iter().all(|e| e.sticky_node.as_deref().unwrap_or(&e.home) == leader),
        "{:?}",
        view.file.nodes
    );
    // Errors have the correct class.
    assert!(view.total.errors() > 0);
    for e in &view.file.errors {
        use fwit_quantities::sample::RequestOutcome::{Network, NotLeader, Unavailable};
        // While there is no leader, a node may still redirect to the old one.
        assert!(matches!(e.outcome, Network | NotLeader | Unavailable), "{e:?}");
    }
    // No acknowledged write was lost: each blob's key was requested, and none is missing. If the
    // machine is so busy that another election happens in the meantime, some keys are not checked.
    let check = view.file.verification.unwrap();
    assert_eq!(check.missing, 0, "{check:?}");
    let read_back = check.present + check.unchecked;
    assert!(check.present > 0 && read_back >= file.totals["blob_set"].ok, "{check:?}");
    println!("{} keys unchecked of {read_back}", check.unchecked);
    cluster.stop().unwrap();
}
