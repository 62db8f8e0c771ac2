//! Redirects: how each hop is followed, and how redirects that can't be followed are reported.

use std::time::Duration;

use fwit_analysis::run::view::RunView;
use fwit_e2e::server::{LatencyProfile, MockServer, MockServerOptions, RedirectMode};
use fwit_e2e::{Browser, PageServer};
use fwit_quantities::sample::RequestOutcome;
use serde_json::{Value, json};

use super::{ROUND_MEASURED, ROUND_WARMUP, RUN_TIMEOUT, open_page};
use crate::support::runs::{merge_plan_changes, start_run, wait_for_run};

fn server_with_latency_ms(ms: u64) -> MockServer {
    MockServer::start(MockServerOptions::with_latency(LatencyProfile::Fixed(
        Duration::from_millis(ms),
    )))
    .unwrap()
}

/// A leader with a response time of 40 ms, and two followers that redirect, by default after 5 ms.
pub struct RedirectingMockCluster {
    pub leader: MockServer,
    followers: [MockServer; 2],
}

impl RedirectingMockCluster {
    pub fn start() -> RedirectingMockCluster {
        RedirectingMockCluster::with_follower_latency(5)
    }

    pub fn with_follower_latency(ms: u64) -> RedirectingMockCluster {
        let leader = server_with_latency_ms(40);
        let url = leader.url("127.0.0.1");
        let followers = [server_with_latency_ms(ms), server_with_latency_ms(ms)];
        for follower in &followers {
            follower.update_behaviour(|behaviour| {
                behaviour.is_leader = Some(false);
                behaviour.leader_url = Some(url.clone());
                behaviour.redirect = RedirectMode::To(url.clone());
            });
        }
        RedirectingMockCluster { leader, followers }
    }

    pub fn servers(&self) -> [&MockServer; 3] {
        [&self.leader, &self.followers[0], &self.followers[1]]
    }
}

/// A plan for these nodes, with fifty clients that only write and are not sticky.
pub fn non_sticky_write_plan(nodes: &[&MockServer], changes: Value) -> Value {
    let nodes: Vec<_> = nodes
        .iter()
        .enumerate()
        .map(|(i, s)| json!({ "name": format!("n{}", i + 1), "url": s.url("127.0.0.1") }))
        .collect();
    let mut plan = json!({
        "name": "hops",
        "cluster": { "dialect": "insi", "nodes": nodes },
        "load": { "entities": 50, "think_ms": 0, "think_jitter_ms": 0,
            "warmup_s": ROUND_WARMUP.as_secs_f64(), "duration_s": ROUND_MEASURED.as_secs_f64() },
        "mix": { "set": 1 },
        "disable_leader_stickiness": true,
    });
    merge_plan_changes(&mut plan, changes);
    plan
}

/// Runs a small load until it has sent at least 30 requests. A slow machine gets more time.
fn run_small_load(nodes: &[&MockServer]) -> RunView {
    let page = PageServer::serve().unwrap();
    let browser = Browser::from_pool().unwrap();
    open_page(&browser, &page);
    let mut seconds = ROUND_MEASURED.as_secs_f64();
    loop {
        nodes.iter().for_each(|node| node.clear_records_and_counts());
        let load = json!({ "load": { "entities": 3, "think_ms": 50, "duration_s": seconds } });
        start_run(&browser, &non_sticky_write_plan(nodes, load));
        let view = wait_for_run(&browser).2;
        // The browser logs each failure. Clear the log for the next test.
        browser.take_console_errors().unwrap();
        if view.total.issued >= 30 || seconds > 60.0 {
            return view;
        }
        seconds *= 4.0;
    }
}

#[test]
fn unfollowable_redirects_are_reported_as_not_leader() {
    let server = server_with_latency_ms(2);
    let own_url = server.url("127.0.0.1");
    let cases = [
        // The node reports that it is the leader, and redirects to itself.
        (Some(true), RedirectMode::To(own_url), "although it reports being the leader"),
        // No server listens at these addresses.
        (None, RedirectMode::To("http://127.0.0.1:9".into()), "can't see"),
        (None, RedirectMode::To("http://0.0.0.0:9".into()), "can't see"),
        (None, RedirectMode::WithoutLocation, ""),
    ];
    for (is_leader, redirect, expected_text) in cases {
        server.update_behaviour(|behaviour| {
            behaviour.is_leader = is_leader;
            behaviour.redirect = redirect.clone();
        });
        let view = run_small_load(&[&server]);
        let total = &view.total;
        println!("{redirect:?}: {:?}", view.file.errors.first().map(|e| &e.text));
        assert!(
            total.issued > 10 && total.outcome_count(RequestOutcome::NotLeader) > 10,
            "{total:?}"
        );
        assert!(
            view.file.errors.iter().all(|e| e.outcome == RequestOutcome::NotLeader),
            "{:?}",
            view.file.errors
        );
        assert!(view.file.errors[0].text.contains(expected_text), "{:?}", view.file.errors);
        // A load request causes at most six hops. Requests that look for the leader are counted
        // separately.
        let hits = server.request_records().0.len() as u64;
        let status_requests = view.file.nodes[0].status_requests;
        assert!(hits <= 6 * (total.issued + 10) + status_requests, "{hits} hits, {}", total.issued);
    }
}

#[test]
fn redirect_without_cors_headers_is_a_network_error() {
    let server = server_with_latency_ms(2);
    let other = server_with_latency_ms(2);
    let redirect = RedirectMode::ToWithoutCors(other.url("127.0.0.1"));
    server.update_behaviour(|behaviour| behaviour.redirect = redirect);
    let view = run_small_load(&[&server]);
    assert!(view.total.outcome_count(RequestOutcome::Network) > 10, "{:?}", view.file.errors);
    assert_eq!(other.request_counts().requests, 0, "nobody was sent there");
}

#[test]
fn discovered_leader_keeps_its_base_path() {
    let leader = server_with_latency_ms(2);
    let follower = server_with_latency_ms(1);
    let base = format!("{}/insi", leader.url("127.0.0.1"));
    leader.update_behaviour(|behaviour| behaviour.base_path = "/insi");
    follower.update_behaviour(|behaviour| {
        behaviour.is_leader = Some(false);
        behaviour.leader_url = Some(base.clone());
        behaviour.redirect = RedirectMode::To(base.clone());
    });
    let view = run_small_load(&[&follower]);
    let total = &view.total;
    assert!(total.successes() > 20 && total.errors() == 0, "{:?}", view.file.errors);
    assert_eq!(total.outcome_count(RequestOutcome::NotFound), 0);
    assert_eq!(
        view.file.nodes.last().map(|n| (n.url.as_str(), n.discovered)),
        Some((&*base, true))
    );
}

/// The connection check follows a redirect once and reports its target, or that the browser can't
/// see it.
#[test]
fn connection_check_reports_redirect_targets() {
    let page = PageServer::serve().unwrap();
    let browser = Browser::from_pool().unwrap();
    open_page(&browser, &page);
    let leader = server_with_latency_ms(1);
    let seen = server_with_latency_ms(1);
    let hidden = server_with_latency_ms(1);
    let lost = server_with_latency_ms(1);
    let url = leader.url("127.0.0.1");
    for (server, redirect) in [
        (&seen, RedirectMode::To(url.clone())),
        (&hidden, RedirectMode::To("http://127.0.0.1:1".into())),
        (&lost, RedirectMode::WithoutLocation),
    ] {
        server.update_behaviour(|behaviour| {
            behaviour.redirect = redirect;
            behaviour.redirects_status = true;
        });
    }
    let nodes = [&seen, &hidden, &lost].map(|s| s.url("127.0.0.1")).join(",");
    browser.open(&page.url(&format!("#/?nodes={nodes}"))).unwrap();
    let press = "[...document.querySelectorAll('.plan-actions button')]
        .find((b) => b.textContent === 'Check connections' && !b.disabled)";
    browser.wait_for(press, RUN_TIMEOUT).unwrap();
    browser.eval(&format!("{press}.click();"), &[]).unwrap();
    browser.wait_for("document.querySelector('#check p:not(.busy)')", RUN_TIMEOUT).unwrap();
    let check_text =
        browser.eval("return document.querySelector('#check').textContent;", &[]).unwrap();
    let check_text = check_text.as_str().unwrap();
    assert!(check_text.contains(&format!("It redirects to {url}")), "{check_text}");
    let curl_hint = format!("curl -i {}/db/api/v1/ping", hidden.url("127.0.0.1"));
    assert!(
        check_text.contains("cannot see or reach") && check_text.contains(&curl_hint),
        "{check_text}"
    );
    assert!(
        check_text.contains("It responds with 307 but gives no redirect target"),
        "{check_text}"
    );
    // The check sends only a few requests to the leader.
    assert!(leader.request_counts().status <= 6, "{:?}", leader.request_counts());
}
