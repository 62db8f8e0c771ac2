//! Extra addresses that the plan form discovers, and their effect on a run.

use std::collections::BTreeSet;
use std::time::Duration;

use fwit_e2e::server::{LatencyProfile, MockServer, MockServerOptions};
use fwit_e2e::{Browser, PageServer, TestCluster};
use fwit_run_file::format::RunFile;
use serde_json::{Value, json};

use crate::support::runs::RUN_TIMEOUT;

/// Opens the plan form with these nodes, in a fresh page load.
fn open_form(browser: &Browser, page: &PageServer, nodes: &str) {
    // Open a blank page first, since a change of only the hash would not reload the page.
    browser.open("about:blank").unwrap();
    browser.open(&page.url(&format!("#/?nodes={nodes}"))).unwrap();
    browser.wait_for("window.fwit && document.querySelector('.node')", RUN_TIMEOUT).unwrap();
}

/// Types a text into a field.
fn fill_field(browser: &Browser, id: &str, text: &str) {
    let script = "const field = document.getElementById(args[0]);
        field.value = args[1];
        field.dispatchEvent(new Event('input', { bubbles: true }));";
    browser.eval(script, &[json!(id), json!(text)]).unwrap();
}

fn click_button(browser: &Browser, label: &str) {
    let script = "[...document.querySelectorAll('main button')]
        .find((button) => button.textContent.trim() === args[0]).click();";
    browser.eval(script, &[json!(label)]).unwrap();
}

/// Waits until a node has `count` addresses in the form, and returns them.
fn wait_for_addresses(browser: &Browser, node: usize, count: usize) -> Vec<String> {
    let lines = format!(
        "(document.getElementById('f-cluster-nodes-{node}-extra_addresses')?.value ?? '').split('\\n').filter(Boolean)"
    );
    let found = format!("{lines}.length === {count} && {lines}");
    serde_json::from_value(browser.wait_for(&found, RUN_TIMEOUT).unwrap()).unwrap()
}

/// Presses Start and returns the run's file once it is over.
fn start_and_await_run(browser: &Browser) -> RunFile {
    click_button(browser, "Start");
    browser.wait_for("document.documentElement.dataset.fwit === 'running'", RUN_TIMEOUT).unwrap();
    browser.wait_for("/^#.(run|compare)[/]/.test(location.hash)", RUN_TIMEOUT).unwrap();
    let script = "const id = decodeURIComponent(location.hash.split('?')[0].split(/[/,]/).pop());
        const asked = (request) => new Promise((done, fail) => {
            [request.onsuccess, request.onerror] = [() => done(request.result), fail];
        });
        const runs = (await asked(indexedDB.open('fwit'))).transaction('runs').objectStore('runs');
        return asked(runs.get(id));";
    let text = browser.eval(script, &[]).unwrap();
    fwit_analysis::run::read_run_with_view(text.as_str().unwrap().as_bytes()).unwrap().0
}

/// Responds so slowly that 50 clients have nearly 50 requests in flight on any machine.
fn start_slow_server() -> MockServer {
    MockServer::start(MockServerOptions::with_latency(LatencyProfile::Fixed(
        Duration::from_millis(700),
    )))
    .unwrap()
}

fn fill_short_load_fields(browser: &Browser) {
    for (id, text) in [
        ("f-load-warmup", "1"),
        ("f-load-duration", "3"),
        ("f-load-think", "0"),
        ("f-load-think_jitter", "0"),
        ("f-subscribers", "0"),
    ] {
        fill_field(browser, id, text);
    }
}

#[test]
fn fifty_clients_get_nine_addresses_and_higher_concurrency() {
    let page = PageServer::serve().unwrap();
    let server = start_slow_server();
    let browser = Browser::from_pool().unwrap();
    let node_url = server.url("127.0.0.1");
    open_form(&browser, &page, &node_url);
    let mut expected = vec![node_url.clone()];
    expected.extend((1..9).map(|i| server.url(&format!("l{i}.localhost"))));
    assert_eq!(wait_for_addresses(&browser, 0, 9), expected);
    let notes = browser.eval("return document.querySelector('.lane-notes').textContent;", &[]);
    let notes = notes.unwrap().as_str().unwrap().to_string();
    assert!(notes.contains("9 addresses found for n1: 54 connections."), "{notes}");
    // Two status requests to the node for its state; then one each to the node and two extra
    // addresses.
    browser
        .wait_for("/\\d.*s$/.test(document.querySelector('.node-states').textContent)", RUN_TIMEOUT)
        .unwrap();
    let counts = server.request_counts();
    assert_eq!((counts.status, counts.requests, counts.with_key), (5, 5, 0), "{counts:?}");

    fill_short_load_fields(&browser);
    server.clear_records_and_counts();
    let file = start_and_await_run(&browser);
    assert_eq!(file.nodes[0].addresses, expected);
    let with_addresses = (server.peak_concurrency(), file.concurrency.effective);

    // After the extra addresses are removed, the node keeps one address, also in the plan that is
    // saved for the next visit.
    browser.eval("location.hash = '#/';", &[]).unwrap();
    assert_eq!(wait_for_addresses(&browser, 0, 9), expected);
    click_button(&browser, "Remove extra addresses");
    let one = vec![node_url];
    assert_eq!(wait_for_addresses(&browser, 0, 1), one);
    server.clear_records_and_counts();
    let file = start_and_await_run(&browser);
    assert_eq!(file.nodes[0].addresses, one);
    assert_eq!(server.peak_concurrency(), 6);
    assert!(file.concurrency.effective < 6.1, "{:?}", file.concurrency);
    let (peak, in_flight) = with_addresses;
    assert!(
        peak > 3 * server.peak_concurrency() && in_flight > 2.0 * file.concurrency.effective,
        "{with_addresses:?}"
    );

    browser.open("about:blank").unwrap();
    browser.open(&page.url("#/")).unwrap();
    assert_eq!(wait_for_addresses(&browser, 0, 1), one);
    click_button(&browser, "Find extra addresses");
    assert_eq!(wait_for_addresses(&browser, 0, 9), expected);
    assert_eq!(browser.take_console_errors().unwrap(), Vec::<String>::new());
}

#[test]
fn start_button_finds_addresses_but_scripted_and_loaded_plans_are_unchanged() {
    let page = PageServer::serve().unwrap();
    let server = start_slow_server();
    let browser = Browser::from_pool().unwrap();
    let node_url = server.url("127.0.0.1");
    open_form(&browser, &page, &node_url);
    fill_short_load_fields(&browser);
    // The run has extra addresses whether Start is pressed before or after they were found.
    let file = start_and_await_run(&browser);
    assert_eq!(file.nodes[0].addresses.len(), 9);

    let script = "const plan = fwit.preset('quick');
        plan.cluster.nodes = [{ name: 'n1', url: args[0] }];
        Object.assign(plan.load, { warmup_s: 0, duration_s: 1 });
        plan.subscribers = 0;
        const run = await fwit.start(plan);
        const found = await fwit.findLanes(plan);
        return [run.plan.cluster.nodes[0].lanes ?? [], found.cluster.nodes[0].lanes.length];";
    let result = browser.eval(script, &[json!(node_url)]).unwrap();
    assert_eq!(result, json!([[], 9]));

    // A plan loaded from a file is not changed until the user asks for it.
    let script = "const plan = fwit.preset('quick');
        plan.cluster.nodes = [{ name: 'n1', url: args[0] }];
        const files = new DataTransfer();
        files.items.add(new File([JSON.stringify(plan)], 'plan.json'));
        location.hash = '#/';
        const form = () => document.getElementById('f-name') && document.querySelector('input[aria-label=\"Open files\"]');
        while (!form()) await new Promise(requestAnimationFrame);
        const input = form();
        input.files = files.files;
        input.dispatchEvent(new Event('change', { bubbles: true }));";
    browser.eval(script, &[json!(node_url)]).unwrap();
    browser.wait_for("/is in the form/.test(document.body.innerText)", RUN_TIMEOUT).unwrap();
    server.clear_records_and_counts();
    fill_field(&browser, "f-load-duration", "1");
    fill_field(&browser, "f-subscribers", "0");
    let file = start_and_await_run(&browser);
    assert!(
        file.nodes[0].addresses.len() == 1 && server.peak_concurrency() == 6,
        "{:?}",
        file.nodes[0].addresses
    );
}

#[test]
fn every_node_of_a_cluster_gets_addresses_of_its_own() {
    let page = PageServer::serve().unwrap();
    let cluster = TestCluster::start(3, &[]).unwrap();
    let browser = Browser::from_pool().unwrap();
    let nodes: Vec<String> =
        cluster.nodes().iter().map(|n| format!("{}={}", n.name, n.url)).collect();
    open_form(&browser, &page, &nodes.join(","));
    let mut all = BTreeSet::new();
    for (i, node) in cluster.nodes().iter().enumerate() {
        let addresses = wait_for_addresses(&browser, i, 9);
        let port = node.url.rsplit(':').next().unwrap();
        assert!(addresses.iter().all(|address| address.ends_with(port)), "{addresses:?}");
        all.extend(addresses);
    }
    assert_eq!(all.len(), 27);
    // The discovered addresses are part of the plan.
    let opened = "9 addresses found for n1, n2 and n3";
    let condition =
        format!("document.querySelector('.lane-notes').textContent.includes('{opened}')");
    assert_eq!(browser.wait_for(&condition, RUN_TIMEOUT).unwrap(), Value::Bool(true));

    // When the window regains the focus, the form shows the current leader.
    let leader_name = "[...document.querySelectorAll('.node-states li')]
        .find((node) => node.textContent.includes('leader'))?.querySelector('b').textContent";
    let before = browser.wait_for(leader_name, RUN_TIMEOUT).unwrap();
    cluster.kill_node(before.as_str().unwrap()).unwrap();
    let after = format!(
        "window.dispatchEvent(new Event('focus')) && ({leader_name} ?? {before}) !== {before}"
    );
    browser.wait_for(&after, RUN_TIMEOUT).unwrap();
}
