//! Hostile nodes: their responses neither exhaust the memory nor reveal a secret.

use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use fwit_e2e::server::{HostileMode, LatencyProfile, MockServer, MockServerOptions};
use fwit_e2e::{Browser, PageServer};
use fwit_quantities::sample::RequestOutcome;
use serde_json::{Value, json};

use crate::support::runs::{RUN_TIMEOUT, start_run_with_options, wait_for_run};

const API_KEY: &str = "pl/nted+key-7f3a";

fn single_node_plan(server: &MockServer, load: &Value) -> Value {
    json!({
        "format": "fwit-plan", "name": "hostile",
        "cluster": { "dialect": "insi", "nodes": [{ "name": "n1", "url": server.url("127.0.0.1") }] },
        "load": load,
        "mix": { "get": 1 },
    })
}

fn open_library_page(browser: &Browser, page: &PageServer) {
    browser.open(&page.url("#/runs")).unwrap();
    browser.wait_for("window.fwit", RUN_TIMEOUT).unwrap();
}

/// Returns everything that the page stores or shows: databases, local and session storage, the
/// document, and the address.
const DUMP_PAGE_STATE_SCRIPT: &str = "const db = await new Promise((ok, no) => {
        const r = indexedDB.open('fwit'); r.onsuccess = () => ok(r.result); r.onerror = no; });
    const kept = {};
    for (const name of db.objectStoreNames) {
        const r = db.transaction(name).objectStore(name).getAll();
        kept[name] = await new Promise((ok) => { r.onsuccess = () => ok(r.result); });
    }
    db.close();
    return JSON.stringify([kept, { ...localStorage }, { ...sessionStorage }, location.href,
        document.documentElement.outerHTML, document.title]);";

#[test]
fn api_key_echoed_by_a_node_is_redacted_everywhere() {
    let server = MockServer::start(MockServerOptions::with_latency(LatencyProfile::Fixed(
        Duration::from_millis(5),
    )))
    .unwrap();
    server.update_behaviour(|behaviour| behaviour.hostile = HostileMode::EchoApiKey);
    let page = PageServer::serve().unwrap();
    let browser = Browser::from_pool().unwrap();
    open_library_page(&browser, &page);
    let load = json!({ "entities": 2, "think_ms": 20, "warmup_s": 0, "duration_s": 7 });
    start_run_with_options(
        &browser,
        &single_node_plan(&server, &load),
        &json!({ "apiKey": API_KEY }),
    );
    let (text, file, view) = wait_for_run(&browser);
    assert!(
        server.request_counts().with_key > 0 && view.total.errors() > 0,
        "the key was quoted at all"
    );
    let error_texts = file.errors.iter().map(|e| e.text.as_str()).collect::<Vec<_>>().join(" ");
    assert!(error_texts.contains("bad key: Bearer …"), "{error_texts}");
    browser.eval("location.hash = '#/run/' + (await over).run.id;", &[]).unwrap();
    browser.wait_for("document.body.innerText.includes('bad key')", RUN_TIMEOUT).unwrap();
    let everything = browser.eval(DUMP_PAGE_STATE_SCRIPT, &[]).unwrap();
    let everything = everything.as_str().unwrap();
    let encoded = BASE64.encode(API_KEY);
    for (location, text) in [("the run", text.as_str()), ("the page", everything)] {
        for encoding in
            [API_KEY, &encoded[..encoded.len() - 3], "pl%2fnted", "pl%2Fnted", "pl\\/nted"]
        {
            assert!(!text.contains(encoding), "{encoding} is in {location}");
        }
    }
    assert!(everything.contains("bad key"), "the look was not at everything");
}

#[test]
fn rejects_api_key_with_invalid_header_characters() {
    let page = PageServer::serve().unwrap();
    let browser = Browser::from_pool().unwrap();
    browser.open(&page.url("#/?nodes=http://127.0.0.1:1")).unwrap();
    browser.wait_for("document.querySelector('#f-api-key')", RUN_TIMEOUT).unwrap();
    let script = "const f = document.querySelector('#f-api-key'); f.value = 'ключ';
        f.dispatchEvent(new Event('input', { bubbles: true }));";
    browser.eval(script, &[]).unwrap();
    let shows_problem =
        "document.querySelector('.field-key .problems').textContent.includes('“к”')";
    browser.wait_for(shows_problem, RUN_TIMEOUT).unwrap();
    let rejection = "try { await fwit.start(fwit.preset('quick'), { apiKey: 'bad\\nkey' }); }
        catch (error) { return String(error); }";
    let rejection = browser.eval(rejection, &[]).unwrap();
    assert!(rejection.as_str().unwrap().contains("a line break"), "{rejection}");
}

#[test]
fn endless_response_bodies_count_as_aborted() {
    let server = MockServer::start(MockServerOptions::with_latency(LatencyProfile::Fixed(
        Duration::from_millis(5),
    )))
    .unwrap();
    server.update_behaviour(|behaviour| behaviour.hostile = HostileMode::EndlessBody);
    let page = PageServer::serve().unwrap();
    let browser = Browser::from_pool().unwrap();
    open_library_page(&browser, &page);
    let load = json!({ "entities": 2, "think_ms": 20, "warmup_s": 0, "duration_s": 3 });
    start_run_with_options(&browser, &single_node_plan(&server, &load), &json!({}));
    let (_, file, view) = wait_for_run(&browser);
    let aborted = view.total.outcome_count(RequestOutcome::Aborted);
    assert!(aborted > 0 && aborted == view.total.issued, "{:?}", file.errors);
    assert!(
        file.health.limits().iter().any(|text| text.contains("at most 16 MiB")),
        "{:?}",
        file.health
    );
}

#[test]
fn arrivals_at_a_full_queue_are_dropped_counted_and_reported() {
    let server = MockServer::start(MockServerOptions::with_latency(LatencyProfile::Fixed(
        Duration::from_secs(1),
    )))
    .unwrap();
    let page = PageServer::serve().unwrap();
    let browser = Browser::from_pool().unwrap();
    open_library_page(&browser, &page);
    let load = json!({ "model": "open", "rate_per_s": 5_000, "arrivals": "constant", "entities": 50,
        "think_ms": null, "think_jitter_ms": null, "queue_max": 500, "warmup_s": 0, "duration_s": 4 });
    start_run_with_options(&browser, &single_node_plan(&server, &load), &json!({}));
    let (_, file, view) = wait_for_run(&browser);
    let due = file.concurrency.due.unwrap();
    let dropped = file.concurrency.dropped;
    let issued = view.total.issued;
    println!("{due} due, {issued} issued, {dropped} dropped");
    // Requests that were neither issued nor dropped were in the queue when the load ended. A
    // connection that was busy with a status request is not included, hence the tolerance.
    assert!((500..=520).contains(&(due - dropped - issued)), "{}", due - dropped - issued);
    assert!(
        view.file.health.timing_warnings().iter().any(|s| s.contains("were dropped")),
        "{:?}",
        view.file.health.timing_warnings()
    );
}
