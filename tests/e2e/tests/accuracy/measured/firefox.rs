//! Compares the engine's numbers with the server's and the loop's in Firefox.

use std::time::Duration;

use fwit_e2e::Browser;
use fwit_e2e::server::{LatencyProfile, MockServerOptions};
use serde_json::json;

use super::super::compare_with_reference_loop;

#[test]
#[ignore = "slow: `cargo xtask prove slow` runs it"]
fn slow_engine_matches_reference_loop_in_firefox() {
    let Some(browser) = Browser::start_firefox().unwrap() else { return };
    let options = MockServerOptions::with_latency(LatencyProfile::Fixed(Duration::from_millis(40)));
    let comparison = compare_with_reference_loop(&browser, options, 0, 6, json!({}));
    comparison.last_run.assert_latency_parts_add_up();
    assert_eq!(comparison.server.peak_concurrency(), 6);
    assert!(
        comparison.last_run.view.file.time_sources.label().starts_with("wire"),
        "{:?}",
        comparison.last_run.view.file.time_sources
    );
}
