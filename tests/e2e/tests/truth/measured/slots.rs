//! Connections, extra addresses, effective concurrency and HTTP/2.

use std::time::Duration;

use fwit_e2e::Browser;
use fwit_e2e::server::{Options, Pace};
use serde_json::json;

use super::super::{beside_the_loop, run_against};

/// Response time for tests with fifty concurrent requests, ms. This gives 70 requests per second,
/// which a browser on a busy machine can handle.
const SLOW: u64 = 700;

fn fixed(ms: u64) -> Options {
    Options::paced(Pace::Fixed(Duration::from_millis(ms)))
}

#[test]
fn addresses_lift_the_cap_and_service_stays_the_servers() {
    // About 160 requests per second, which a browser on a slow machine can handle. If the CPU were
    // the bottleneck, the engine and the loop would be compared at different loads.
    let think = json!({ "load": { "think_ms": 250, "think_jitter_ms": 100 } });
    let browser = Browser::shared().unwrap();
    let beside = beside_the_loop(&browser, fixed(60), 9, 50, think);
    beside.last.assert_adds_up();
    assert!(beside.server.peak() > 6, "{}", beside.server.peak());
}

#[test]
fn nine_addresses_keep_fifty_requests_under_way() {
    let (told, server) = run_against(fixed(SLOW), 9, json!({}));
    told.assert_adds_up();
    told.assert_all_under_way();
    told.assert_same_load();
    assert_eq!(server.peak(), 50);
}

#[test]
fn http2_needs_no_addresses() {
    let options = Options { tls: true, ..fixed(SLOW) };
    let (told, server) = run_against(options, 0, json!({ "load": { "warmup_s": 2 } }));
    let node = &told.file.nodes[0];
    assert_eq!((node.http_version.as_str(), node.slots), ("HTTP/2", 100));
    told.assert_all_under_way();
    told.assert_same_load();
    assert_eq!(server.peak(), 50);
}
