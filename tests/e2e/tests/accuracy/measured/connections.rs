//! Connections, extra addresses, effective concurrency and HTTP/2.

use std::time::Duration;

use fwit_e2e::Browser;
use fwit_e2e::server::{LatencyProfile, MockServerOptions};
use serde_json::json;

use super::super::{compare_with_reference_loop, run_against_mock_server};

/// Response time for tests with fifty concurrent requests, ms. This gives 70 requests per second,
/// which a browser on a busy machine can handle.
const SLOW_RESPONSE_MS: u64 = 700;

fn fixed_latency_options(ms: u64) -> MockServerOptions {
    MockServerOptions::with_latency(LatencyProfile::Fixed(Duration::from_millis(ms)))
}

#[test]
#[ignore = "slow: `cargo xtask prove slow` runs it"]
fn slow_extra_addresses_raise_concurrency_without_changing_service_time() {
    // About 160 requests per second, which a browser on a slow machine can handle. If the CPU were
    // the bottleneck, the engine and the loop would be compared at different loads.
    let think = json!({ "load": { "think_ms": 250, "think_jitter_ms": 100 } });
    let browser = Browser::from_pool().unwrap();
    let comparison = compare_with_reference_loop(&browser, fixed_latency_options(60), 9, 50, think);
    comparison.last_run.assert_latency_parts_add_up();
    assert!(comparison.server.peak_concurrency() > 6, "{}", comparison.server.peak_concurrency());
}

#[test]
fn nine_addresses_keep_fifty_requests_in_flight() {
    let (recorded, server) =
        run_against_mock_server(fixed_latency_options(SLOW_RESPONSE_MS), 9, json!({}));
    recorded.assert_latency_parts_add_up();
    recorded.assert_all_clients_in_flight();
    recorded.assert_concurrency_matches_server();
    assert_eq!(server.peak_concurrency(), 50);
}

#[test]
#[ignore = "slow: `cargo xtask prove slow` runs it"]
fn slow_http2_needs_no_extra_addresses() {
    let options = MockServerOptions { tls: true, ..fixed_latency_options(SLOW_RESPONSE_MS) };
    let (recorded, server) =
        run_against_mock_server(options, 0, json!({ "load": { "warmup_s": 2 } }));
    let node = &recorded.file.nodes[0];
    assert_eq!((node.http_version.as_str(), node.slots), ("HTTP/2", 100));
    recorded.assert_all_clients_in_flight();
    recorded.assert_concurrency_matches_server();
    assert_eq!(server.peak_concurrency(), 50);
}
