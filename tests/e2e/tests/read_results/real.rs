//! Verdicts in a real browser on a real cluster. Experiments with two equal variants rarely report
//! a difference. The effect of a busy leader is found within five minutes, and the counts match the
//! nodes' own.
//!
//! `FWIT_REAL` sets the number of experiments with equal variants (`cargo xtask prove real`).

use std::time::{Duration, Instant};

use fwit_analysis::experiment;
use fwit_analysis::experiment::view::ExperimentView;
use fwit_e2e::{Browser, PageServer, TestCluster};
use serde_json::{Value, json};

use crate::support::runs::RUN_TIMEOUT;

fn base_plan(cluster: &TestCluster, clients: u32) -> Value {
    let nodes = cluster.plan_nodes_json();
    json!({
        "cluster": { "dialect": "insi", "nodes": nodes },
        "load": { "entities": clients, "think_ms": 20, "think_jitter_ms": 20 },
        "mix": { "get": 1, "set": 1 },
    })
}

fn run_experiment(browser: &Browser, experiment: &Value) -> ExperimentView {
    let script = "window.over = null;
        fwit.experiment(args[0]).then((e) => { window.over = { e: JSON.stringify(e) }; },
            (error) => { window.over = { error: String(error) }; });";
    browser.eval(script, std::slice::from_ref(experiment)).unwrap();
    browser.wait_for("window.over", Duration::from_secs(900)).unwrap();
    let json = browser.eval("return over.error ?? over.e;", &[]).unwrap();
    let json = json.as_str().unwrap();
    let (_, view) = experiment::read_and_analyze_experiment(json.as_bytes())
        .unwrap_or_else(|error| panic!("{error}: {json}"));
    view
}

#[test]
#[ignore = "takes half an hour: `cargo xtask prove real` runs it"]
fn identical_variants_rarely_report_a_difference() {
    let count = std::env::var("FWIT_REAL").expect("FWIT_REAL says how many");
    let count: u32 = count.parse().expect("FWIT_REAL is a number");
    let page = PageServer::serve().unwrap();
    let cluster = TestCluster::start(3, &["--client-ms", "5"]).unwrap();
    let browser = Browser::from_pool().unwrap();
    browser.open(&page.url("#/runs")).unwrap();
    browser.wait_for("window.fwit", RUN_TIMEOUT).unwrap();
    let mut false_positives = 0;
    for i in 0..count {
        let experiment = json!({
            "format": "fwit-experiment", "version": 3, "name": "A-A", "seed": 1_000 + i,
            "base": base_plan(&cluster, 6),
            "arms": [{ "name": "a", "changes": {} }, { "name": "b", "changes": {} }],
            "design": { "pairs": 8, "period_s": 4.0, "settle_s": 1.0 },
        });
        let view = run_experiment(&browser, &experiment);
        let found = view.judged.primaries().filter(|m| m.tests.verdict.is_difference());
        let names: Vec<&str> = found.map(|m| m.metric().name.as_str()).collect();
        println!("A-A {}: {} pairs, claims {names:?}", i + 1, view.pairs_used);
        false_positives += u32::from(!names.is_empty());
    }
    println!("{false_positives} of {count} experiments without a difference claim one");
    // With 20 experiments, one false result is expected (5 %). More than three occur in 1.6 % of
    // such series.
    assert!(false_positives <= 3.max(count * 15 / 100), "{false_positives} of {count}");
}

#[test]
#[ignore = "takes five minutes: `cargo xtask prove real` runs it"]
fn busy_leader_experiment_is_conclusive_and_matches_node_counts() {
    let page = PageServer::serve().unwrap();
    // Each node handles one request at a time and needs 12 ms for it. The leader is overloaded when
    // it gets all requests, but the browser is not (at most 250 requests per second, with about 3
    // ms of CPU time each).
    let cluster = TestCluster::start(3, &["--read-ms", "12", "--write-ms", "12"]).unwrap();
    let browser = Browser::from_pool().unwrap();
    browser.open(&page.url(&format!("#/?nodes={}", cluster.nodes_link_param()))).unwrap();
    browser.wait_for("window.fwit", RUN_TIMEOUT).unwrap();
    let handled = || -> f64 {
        let sum = |series: &(&String, &f64)| {
            series.0.starts_with("fwit_requests_total{")
                && !series.0.contains("via=\"peer\"")
                && !series.0.contains("ping")
                && !series.0.contains("limits")
        };
        let handled_by =
            |n| cluster.fetch_metrics(n).unwrap().iter().filter(sum).map(|s| s.1).sum::<f64>();
        cluster.nodes().iter().map(handled_by).sum()
    };
    let before = handled();
    let began = Instant::now();
    crate::open_page::newcomer::run_stickiness_experiment(&browser, "10", "8");
    let took = began.elapsed().as_secs_f64();
    let handled = handled() - before;
    let file = "return JSON.stringify(await fwit.run(location.hash.split('/').pop()));";
    let file = browser.eval(file, &[]).unwrap();
    let (file, view) =
        experiment::read_and_analyze_experiment(file.as_str().unwrap().as_bytes()).unwrap();
    let headline = fwit_view_model::experiment::experiment_headline(&view).text;
    println!("after {took:.0} s: {headline}");
    let decided = view.judged.primaries().any(|m| m.tests.verdict.is_difference());
    assert!(decided, "{headline}");
    assert!(took < 300.0, "{took} s");
    // The nodes counted every hop that the periods report. They also counted requests from warm-ups
    // and from the calibration.
    let runs = || file.periods.iter().map(|p| &p.run);
    let issued: u64 = runs()
        .flat_map(|r| r.totals.values().chain(r.warmup_totals.values()))
        .map(|c| c.issued)
        .sum();
    let redirected: u64 = runs().flat_map(|r| &r.counts).map(|c| c.redirected).sum();
    println!(
        "{issued} issued, {redirected} of the measured ones redirected; the nodes handled {handled}"
    );
    let min_handled = (issued + redirected) as f64;
    assert!(handled >= min_handled && handled < 1.15 * min_handled, "{handled}, not {min_handled}");
}
