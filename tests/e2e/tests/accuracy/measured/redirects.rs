//! Redirects: every part of a response time is attributed correctly, whichever node received the
//! request first.

use fwit_analysis::run::view::{Measure, RunView};
use fwit_e2e::reference_loop::{self, ReferenceLoopConfig};
use fwit_e2e::{Browser, PageServer};
use serde_json::{Value, json};

use super::super::redirects::{RedirectingMockCluster, non_sticky_write_plan};
use super::super::{
    ROUND_MEASURED, ROUND_WARMUP, RunWithServerRecords, assert_client_overhead_comparable, mean,
    open_page, percentile, standard_error,
};
use crate::support::runs::{start_run_with_options, wait_for_run};

/// Checks that the parts add up to the response time, in total and in each row.
fn assert_latency_parts_add_up(view: &RunView) {
    let rows = std::iter::once(&view.total).chain(&view.by_op).chain(&view.by_op_node);
    for row in rows.filter(|row| row.successes() > 0) {
        let parts = row.parts.unwrap();
        let off = parts.response_us() / row.latency(Measure::Response).mean_us - 1.0;
        assert!(off.abs() < 1e-3, "{:?} at {:?}: off by {off}: {parts:?}", row.op, row.node);
        assert_eq!((parts.successes, parts.not_split), (row.response.count, 0));
    }
}

#[test]
fn redirects_respect_connection_limit_and_are_timed_separately() {
    compare_redirects_with_reference_loop(&Browser::from_pool().unwrap(), &json!({}), 3);
}

#[test]
#[ignore = "slow: `cargo xtask prove slow` runs it"]
fn slow_redirects_are_timed_correctly_with_an_api_key() {
    let cluster = compare_redirects_with_reference_loop(
        &Browser::from_pool().unwrap(),
        &json!({ "apiKey": "planted-key" }),
        2,
    );
    // The second hop has the key too, because the page sends it instead of the browser.
    let leader = cluster.leader.request_counts();
    assert_eq!(leader.with_key, leader.requests);
}

#[test]
#[ignore = "slow: `cargo xtask prove slow` runs it"]
fn slow_redirects_are_timed_correctly_in_firefox() {
    let Some(browser) = Browser::start_firefox().unwrap() else { return };
    compare_redirects_with_reference_loop(&browser, &json!({}), 2);
}

/// Compares the engine, which sends requests to all nodes, with a loop that only uses the leader.
/// The last round is the engine's.
fn compare_redirects_with_reference_loop(
    browser: &Browser,
    options: &Value,
    rounds: usize,
) -> RedirectingMockCluster {
    let page = PageServer::serve().unwrap();
    let cluster = RedirectingMockCluster::start();
    open_page(browser, &page);
    let loop_config = ReferenceLoopConfig {
        base_urls: vec![cluster.leader.url("127.0.0.1")],
        concurrency: 6,
        think_ms: [0.0, 0.0],
        warmup: ROUND_WARMUP,
        measured: ROUND_MEASURED,
        use_resource_timing: true,
        body: r#"{"key":"stress-key-1","value":"ABCDEFGHIJKLMNOPQR"}"#.into(),
        post_share: 1.0,
    };
    let mut logs = Vec::new();
    let mut engine = Vec::new();
    let mut bare = Vec::new();
    for round in 0..rounds {
        // The engine and the loop take turns in going first.
        for is_engine in [round % 2 == 0, round % 2 == 1] {
            cluster.servers().iter().for_each(|s| s.clear_records_and_counts());
            if is_engine {
                start_run_with_options(
                    browser,
                    &non_sticky_write_plan(&cluster.servers(), json!({})),
                    options,
                );
                let (_, file, view) = wait_for_run(browser);
                assert_eq!(view.total.errors(), 0, "{:?}", view.file.errors);
                assert!(view.total.redirected * 2 > view.total.successes(), "{:?}", view.total);
                assert_latency_parts_add_up(&view);
                // No request waited outside of the engine's queue: the browser did not exceed six
                // connections per server …
                cluster
                    .servers()
                    .iter()
                    .for_each(|s| assert!(s.peak_concurrency() <= 6, "{}", s.peak_concurrency()));
                // … and the servers recorded at least as many requests as the run reports.
                let at: Vec<u64> =
                    cluster.servers().iter().map(|s| s.request_records().0.len() as u64).collect();
                let hops: Vec<u64> = view.file.nodes.iter().map(|n| n.hops).collect();
                println!("hops measured {hops:?}, at the servers in all {at:?}");
                assert!(hops.iter().zip(&at).all(|(hops, at)| hops <= at));
                let parts = view.total.parts.unwrap();
                engine.push([parts.browser_us / 1e3, parts.page_us / 1e3]);
                println!("{parts:?}");
                let recorded = RunWithServerRecords {
                    window_records: cluster.leader.request_records(),
                    all_records: cluster.leader.request_records(),
                    file,
                    view,
                };
                logs.push(percentile(&recorded.service_times_ms(), 0.5).ln());
            } else {
                let results = reference_loop::run_loop(browser, &loop_config).unwrap();
                bare.push((
                    percentile(&results.times_ms, 0.5).ln(),
                    [mean(&results.browser_queue_ms), mean(&results.page_processing_ms)],
                ));
            }
        }
    }
    let differences: Vec<f64> = logs.iter().zip(&bare).map(|(e, b)| e - b.0).collect();
    let ratio = mean(&differences).exp();
    let error = standard_error(&differences);
    println!("service p50 at the leader, engine over loop: {ratio:.3} ± {error:.3}");
    assert!((ratio - 1.0).abs() <= 0.05 + 2.0 * error, "{ratio}");
    assert_client_overhead_comparable(&[engine, bare.iter().map(|b| b.1).collect()]);
    if browser.can_read_console() {
        assert_eq!(browser.take_console_errors().unwrap(), Vec::<String>::new());
    }
    cluster
}
