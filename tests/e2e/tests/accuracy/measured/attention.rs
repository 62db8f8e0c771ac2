//! While the tab is hidden or the page's main thread is blocked, the engine keeps sending at the
//! same rate as the reference loop.

use std::time::{Duration, Instant};

use fwit_analysis::run::view::DisturbanceKind;
use fwit_e2e::reference_loop::ReferenceLoopConfig;
use fwit_e2e::server::{LatencyProfile, MockServer, MockServerOptions};
use fwit_e2e::{Browser, PageServer, reference_loop};
use serde_json::json;

use super::super::{await_recorded_run, open_page, read_only_plan, start_run};
use crate::support::runs::RUN_TIMEOUT;

/// How long the tab is hidden. Browsers throttle the timers of a hidden page at once, and more
/// after five minutes. `cargo xtask prove` covers that case with `FWIT_HIDDEN_S=330`.
fn tab_hidden_duration() -> Duration {
    let seconds = std::env::var("FWIT_HIDDEN_S").ok().and_then(|s| s.parse().ok());
    Duration::from_secs(seconds.unwrap_or(6))
}

/// Allowed relative change between phases of the engine's request count divided by the loop's.
const RATE_RATIO_TOLERANCE: f64 = 0.2;

#[test]
fn hidden_tab_and_blocked_main_thread_do_not_affect_the_load() {
    let page = PageServer::serve().unwrap();
    let fixed = MockServerOptions::with_latency(LatencyProfile::Fixed(Duration::from_millis(60)));
    let server = MockServer::start(fixed).unwrap();
    let control = MockServer::start(fixed).unwrap();
    // Do not share the browser, because this test opens tabs.
    let browser = Browser::start().unwrap();
    open_page(&browser, &page);
    let script = "window.seen = [];
        document.addEventListener('visibilitychange', () => seen.push([document.visibilityState, \
        performance.now()]));";
    browser.eval(script, &[]).unwrap();
    // The reference loop runs in a worker of the same page during the whole test, against its own
    // server.
    let hidden_s = tab_hidden_duration().as_secs();
    let load = ReferenceLoopConfig {
        base_urls: vec![control.url("127.0.0.1")],
        concurrency: 6,
        think_ms: [0.0; 2],
        warmup: Duration::ZERO,
        measured: Duration::from_secs(600 + hidden_s),
        use_resource_timing: false,
        body: String::new(),
        post_share: 0.0,
    };
    reference_loop::start_loop(&browser, &load).unwrap();
    start_run(
        &browser,
        &read_only_plan(
            &server,
            &[],
            json!({ "load": { "warmup_s": 0.5, "duration_s": 600 + hidden_s } }),
        ),
    );
    wait_for_server_requests(&server, 100);

    let counts = || [&server, &control].map(|s| s.request_records().0.len());
    let rate_ratio = |[engine, loop_]: [usize; 2], [engine_to, loop_to]: [usize; 2]| {
        (engine_to - engine) as f64 / (loop_to - loop_).max(1) as f64
    };
    let from = counts();
    wait_for_server_requests(&server, from[0] + 200);
    let watched = rate_ratio(from, counts());

    // The main thread does nothing else for two seconds.
    let from = counts();
    let block = "const end = performance.now() + 2000; while (performance.now() < end);";
    browser.eval(block, &[]).unwrap();
    let blocked = rate_ratio(from, counts());

    let run = browser.open_tab_returning_previous().unwrap();
    let from = counts();
    // A fixed sleep is intended: the test is about staying hidden for this time.
    std::thread::sleep(tab_hidden_duration());
    let hidden = rate_ratio(from, counts());
    browser.switch_to_tab(run).unwrap();
    browser.eval("fwit.stop();", &[]).unwrap();
    let recorded = await_recorded_run(&browser, &server);
    recorded.assert_all_requests_counted();
    println!("engine over loop: {watched:.3} watched, {blocked:.3} blocked, {hidden:.3} hidden");
    for phase in [blocked, hidden] {
        assert!(
            (phase / watched - 1.0).abs() < RATE_RATIO_TOLERANCE,
            "{watched} watched, {blocked} blocked, {hidden} hidden"
        );
    }

    let seen = browser.eval("return seen;", &[]).unwrap();
    assert_eq!((&seen[0][0], &seen[1][0]), (&json!("hidden"), &json!("visible")), "{seen}");
    let hidden_ms = seen[1][1].as_f64().unwrap() - seen[0][1].as_f64().unwrap();
    assert!(
        hidden_ms >= 0.95 * tab_hidden_duration().as_secs_f64() * 1e3,
        "hidden for {hidden_ms} ms"
    );

    // All six connections were in use in every second, and the per-second counts add up to the
    // server's responses.
    let seconds: Vec<_> = recorded.view.seconds.iter().filter(|s| s.t_s >= 1).collect();
    let whole = &seconds[..seconds.len() - 1];
    let idle: Vec<_> = whole.iter().filter(|s| (s.in_flight / 6.0 - 1.0).abs() > 0.05).collect();
    assert!(idle.len() <= 1, "of {} seconds {idle:?}", whole.len());
    let successes: u64 = recorded.view.seconds.iter().map(|s| u64::from(s.successes)).sum();
    let served = recorded.all_records.0.len() as u64;
    assert!(
        served - successes.min(served) <= 12 && successes <= served,
        "{successes} answers, {served} at the server"
    );

    // The hidden time is annotated, but does not cause a warning by itself.
    let hidden: Vec<_> = recorded
        .file
        .health
        .annotations
        .iter()
        .filter(|a| a.kind == DisturbanceKind::Hidden)
        .collect();
    assert_eq!(hidden.len(), 1, "{:?}", recorded.file.health);
    assert!(
        (hidden[0].until_s - hidden[0].at_s - hidden_ms / 1e3).abs() < 1.0,
        "{:?}, {hidden_ms} ms",
        hidden[0]
    );
    assert!(
        !recorded.file.health.timing_warnings().iter().any(|s| s.contains("hidden")),
        "{:?}",
        recorded.file.health.timing_warnings()
    );
}

fn wait_for_server_requests(server: &MockServer, min_requests: usize) {
    let deadline = Instant::now() + RUN_TIMEOUT;
    while server.request_records().0.len() < min_requests {
        assert!(Instant::now() < deadline, "the load does not start");
        std::thread::sleep(Duration::from_millis(20));
    }
}
