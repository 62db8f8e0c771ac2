//! Latency distributions with two modes and with a heavy tail, and times from the page's own clock.

use std::time::Duration;

use fwit_e2e::Browser;
use fwit_e2e::server::{LatencyProfile, MockServerOptions};
use serde_json::json;

use super::super::{ServiceTimeSamples, compare_with_reference_loop, percentile};

fn ms(ms: u64) -> Duration {
    Duration::from_millis(ms)
}

#[test]
fn service_time_is_accurate_without_timing_headers() {
    let options = MockServerOptions {
        timing_headers: false,
        ..MockServerOptions::with_latency(LatencyProfile::Fixed(ms(40)))
    };
    let browser = Browser::from_pool().unwrap();
    let recorded = compare_with_reference_loop(&browser, options, 0, 6, json!({})).last_run;
    assert_eq!(recorded.view.file.time_sources.label(), "page clock");
    assert_eq!(recorded.file.nodes[0].timing_header, Some(false));
    assert!(
        (recorded.file.concurrency.effective / 6.0 - 1.0).abs() < 0.05,
        "{:?}",
        recorded.file.concurrency
    );
}

#[test]
fn bimodal_latency_is_preserved_and_excludes_connection_wait() {
    let pace = LatencyProfile::Bimodal { fast: ms(20), slow: ms(60), slow_share: 0.3 };
    let browser = Browser::from_pool().unwrap();
    let comparison = compare_with_reference_loop(
        &browser,
        MockServerOptions::with_latency(pace),
        0,
        6,
        json!({}),
    );
    let recorded = &comparison.last_run;
    recorded.assert_latency_parts_add_up();
    let concurrency = recorded.file.concurrency;
    assert!((concurrency.effective / 6.0 - 1.0).abs() < 0.05, "{concurrency:?}");
    assert_eq!(comparison.server.peak_concurrency(), 6);
    // 44 of 50 requests are always waiting, and none is lost.
    assert!((concurrency.waiting / 44.0 - 1.0).abs() < 0.05, "{concurrency:?}");
    assert!(
        concurrency.littles_law_ratio.is_some_and(|c| (c - 1.0).abs() < 0.02),
        "{concurrency:?}"
    );
    assert_eq!(recorded.file.nodes[0].http_version, "HTTP/1.1");
    assert!(
        recorded.view.file.time_sources.label().starts_with("wire"),
        "{:?}",
        recorded.view.file.time_sources
    );
    // Compare the fraction of slow requests, and the median of each mode, between the server and
    // each client.
    let slow_fraction =
        |values: &[f64]| values.iter().filter(|v| **v > 50.0).count() as f64 / values.len() as f64;
    let side = |side: &ServiceTimeSamples| {
        let seen = slow_fraction(&side.client_ms);
        let server = slow_fraction(&side.server_ms);
        println!("{seen:.3} are slow, by the server {server:.3}");
        assert!((seen - server).abs() < 0.03 && (server - 0.3).abs() < 0.06, "{seen}, {server}");
        // The medians of the fast and of the slow requests.
        [
            percentile(&side.client_ms, (1.0 - seen) / 2.0)
                / percentile(&side.server_ms, (1.0 - server) / 2.0),
            percentile(&side.client_ms, 1.0 - seen / 2.0)
                / percentile(&side.server_ms, 1.0 - server / 2.0),
        ]
    };
    let engine = side(&comparison.engine);
    let bare = side(&comparison.reference);
    for ((engine, bare), middle) in engine.into_iter().zip(bare).zip([0.35, 0.85]) {
        println!("engine {engine:.3} times the server's, loop {bare:.3} times");
        assert!(
            (engine / bare - 1.0).abs() <= comparison.tolerance_at(middle),
            "a mode at {engine} times the server's, the loop's at {bare}"
        );
    }
}

#[test]
#[ignore = "slow: `cargo xtask prove slow` runs it"]
fn slow_heavy_tailed_p99_matches_reference_loop() {
    let pace = LatencyProfile::HeavyTailed { median: ms(25), sigma: 1.0, max: ms(2_000) };
    let browser = Browser::from_pool().unwrap();
    compare_with_reference_loop(&browser, MockServerOptions::with_latency(pace), 0, 6, json!({}))
        .assert_percentile_agrees(0.99);
}
