//! A user-defined protocol, created in the page from pasted curl commands, for a server that is not
//! a cluster: a simple store of items.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use fwit_e2e::{Browser, PageServer};
use fwit_quantities::units::Micros;
use fwit_run_file::format::OutcomeCounts;
use fwit_test_support::redirecting_api;
use fwit_test_support::rest_api::{CREDENTIALS, RestApi, TOKEN_PREFIX};
use serde_json::json;

use crate::support::clicks::{BOX, click_button, fill_field};
use crate::support::plain_server::{self, PlainRequest};
use crate::support::runs::RUN_TIMEOUT;

/// Items by path, and the number of requests by method.
#[derive(Default)]
struct ItemStore {
    items: BTreeMap<String, String>,
    counts: BTreeMap<String, u64>,
}

/// Serves items at `/items/KEY`: PUT, GET, DELETE.
fn start_item_server() -> (String, Arc<Mutex<ItemStore>>) {
    let store = Arc::new(Mutex::new(ItemStore::default()));
    let shared = store.clone();
    let url = plain_server::serve(move |request: &PlainRequest| {
        let mut store = shared.lock().unwrap();
        let method = request.method.as_str();
        let path = &request.path;
        if path.starts_with("/items/") {
            *store.counts.entry(method.to_string()).or_default() += 1;
        }
        match method {
            "OPTIONS" => ("204 No Content", String::new()),
            "PUT" => {
                store.items.insert(path.clone(), request.body.clone());
                ("201 Created", String::new())
            }
            "DELETE" if store.items.remove(path).is_some() => ("204 No Content", String::new()),
            "GET" => match store.items.get(path) {
                Some(item) => ("200 OK", item.clone()),
                None => ("404 Not Found", "no such item".into()),
            },
            _ => ("404 Not Found", "no such item".into()),
        }
    });
    (url, store)
}

/// Clicks the first element that matches `selector` and contains `text`.
fn click_containing(browser: &Browser, selector: &str, text: &str) {
    let element = format!(
        "[...document.querySelectorAll('{selector}')].find((e) => e.textContent.includes('{text}'))"
    );
    browser.wait_for(&element, RUN_TIMEOUT).unwrap();
    browser.eval(&format!("{element}.click();"), &[]).unwrap();
}

/// Presses Start, and returns the saved run's JSON.
pub(crate) fn run_from_form(browser: &Browser) -> String {
    click_button(browser, "Start");
    browser.wait_for("document.documentElement.dataset.fwit === 'done'", RUN_TIMEOUT).unwrap();
    browser.wait_for("location.hash.startsWith('#/run/')", RUN_TIMEOUT).unwrap();
    let script = "return JSON.stringify(await fwit.run(location.hash.split('/').pop()));";
    browser.eval(script, &[]).unwrap().as_str().unwrap().into()
}

#[test]
fn a_protocol_made_of_curl_commands_in_the_page_loads_a_plain_server() {
    let (url, store) = start_item_server();
    let page = PageServer::serve().unwrap();
    let browser = Browser::from_pool().unwrap();
    browser.open(&page.url(&format!("#/?nodes=n1={url}"))).unwrap();
    browser.wait_for("window.fwit", RUN_TIMEOUT).unwrap();
    let curl = format!(
        "curl -X PUT '{url}/items/${{key}}' -H 'Content-Type: text/plain' -d '${{value}}'\n\
         curl '{url}/items/${{key}}'\ncurl -X DELETE '{url}/items/${{key}}'"
    );
    fill_field(&browser, BOX, &curl);
    browser.wait_for("document.querySelectorAll('.request').length === 3", RUN_TIMEOUT).unwrap();
    click_button(&browser, "Send one of each");
    browser
        .wait_for(
            "document.querySelectorAll('.request-result [data-tone]').length === 3",
            RUN_TIMEOUT,
        )
        .unwrap();
    let trial_text =
        browser.eval("return document.getElementById('trial').innerText;", &[]).unwrap();
    let trial_text = trial_text.as_str().unwrap();
    assert!(trial_text.contains("All 3 requests received"), "{trial_text}");
    fill_field(&browser, "f-load-duration", "4");
    fill_field(&browser, "f-load-clients", "6");
    store.lock().unwrap().counts.clear();
    let text = run_from_form(&browser);
    let (file, view) = fwit_analysis::run::read_run_with_view(text.as_bytes()).unwrap();
    let server_counts = store.lock().unwrap().counts.clone();
    println!("{server_counts:?}; {:?}", file.totals);
    for (op, method) in [("put_items", "PUT"), ("get_items", "GET"), ("delete_items", "DELETE")] {
        let own = |f: fn(&OutcomeCounts) -> u64| -> u64 {
            file.totals
                .iter()
                .chain(&file.warmup_totals)
                .filter(|(o, _)| *o == op)
                .map(|(_, c)| f(c))
                .sum()
        };
        let cleanup = file.cleanup.iter().filter(|_| method == "DELETE");
        let successes = own(|c| c.ok + c.not_found)
            + cleanup.map(|cleanup| cleanup.deleted + cleanup.not_found).sum::<u64>();
        let aborted = own(|c| c.aborted);
        assert!(successes > 0, "{op}");
        assert!((successes..=successes + aborted).contains(&server_counts[method]), "{op}");
    }
    assert_eq!(view.total.errors(), 0, "{:?}", view.file.errors);
    // PUT and DELETE need CORS preflights.
    assert!(server_counts["OPTIONS"] > 0);
    // The plan includes the protocol.
    assert!(file.plan.cluster.custom.is_some_and(|own| own.operations.len() == 3));
}

#[test]
fn the_id_is_picked_in_a_response_and_the_run_logs_in_and_cleans_up() {
    let api = RestApi::default();
    api.state().token_lifetime = Some(Micros(3_000_000));
    let url = api.serve();
    let page = PageServer::serve().unwrap();
    let browser = Browser::from_pool().unwrap();
    browser.open(&page.url("#/")).unwrap();
    browser.wait_for("window.fwit", RUN_TIMEOUT).unwrap();
    // The filter is wrong, so the user has to pick the ID.
    let curl = fwit_test_support::rest_api::curl_commands(&url).replace("jq -r .id", "jq -r .uid");
    fill_field(&browser, BOX, &curl);
    click_containing(&browser, "#order-choice button", "As a mix");
    browser.wait_for("document.querySelectorAll('.request').length === 4", RUN_TIMEOUT).unwrap();
    browser.wait_for("document.getElementById('f-api-key')", RUN_TIMEOUT).unwrap();
    fill_field(&browser, "f-api-key", CREDENTIALS);
    click_button(&browser, "Send one of each");
    click_containing(&browser, ".response-field", "/id");
    click_button(&browser, "Repeat the trial");
    let trial = "document.getElementById('trial')?.innerText.includes('All 4 requests received')";
    browser.wait_for(trial, RUN_TIMEOUT).unwrap();
    let shown = browser.eval("return document.body.textContent;", &[]).unwrap().to_string();
    assert!(!shown.contains(TOKEN_PREFIX));

    for (id, text) in [("f-load-duration", "5"), ("f-load-warmup", "0"), ("f-load-clients", "4")] {
        fill_field(&browser, id, text);
    }
    browser.eval("document.getElementById('f-verify').click();", &[]).unwrap();
    fill_field(&browser, "f-cleanup", "true");
    api.state().items.clear();
    let text = run_from_form(&browser);
    let (file, _) = fwit_analysis::run::read_run_with_view(text.as_bytes()).unwrap();
    assert!(
        file.totals["get_items"].ok > 0 && file.totals["get_items"].not_found == 0,
        "{:?}",
        file.totals
    );
    assert!(file.login.unwrap().succeeded >= 2 && file.verification.is_some());
    assert!(api.state().items.is_empty(), "{:?}", file.cleanup);
    assert!(!text.contains("correct-horse") && !text.contains(TOKEN_PREFIX));
}

#[test]
fn data_files_reach_the_server_unchanged_and_are_not_saved() {
    let api = RestApi::default();
    let request = json!({ "method": "POST", "path": "/upload/${users.name}", "body": "${file(image)}", "type": "image/png" });
    let plan = json!({
        "cluster": { "dialect": "custom", "nodes": [{ "name": "n1", "url": api.serve() }], "custom": {
            "title": "Uploads",
            "operations": [{ "name": "upload", "kind": "write", "key": "any", "pool": "none", "request": request }] } },
        "load": { "entities": 2, "warmup_s": 0, "duration_s": 2 },
    });
    let page = PageServer::serve().unwrap();
    let browser = Browser::from_pool().unwrap();
    browser.open(&page.url("#/")).unwrap();
    browser.wait_for("window.fwit", RUN_TIMEOUT).unwrap();
    let script = "const data = { users: 'name\\nfirst-user\\n', image: new Blob([new Uint8Array([0, 255, 128])]) };
        return JSON.stringify(await fwit.start(args[0], { data }));";
    let saved = browser.eval(script, &[plan]).unwrap().to_string();
    assert_eq!(api.state().requests_to("POST", "/upload/first-user")[0].body, [0, 255, 128]);
    assert!(saved.contains("sha256") && !saved.contains("first-user"), "{saved}");
}

#[test]
fn start_asks_before_it_changes_existing_records_and_a_script_is_not_asked() {
    let page = PageServer::serve().unwrap();
    let browser = Browser::start().unwrap();
    let api = fwit_test_support::rest_api::RestApi::default();
    let request = json!({ "method": "PUT", "path": "/items/${key|number}" });
    let operations = json!([{ "name": "put", "kind": "write", "key": "any", "request": request }]);
    let nodes = json!([{ "name": "a", "url": api.serve() }]);
    let plan = json!({
        "cluster": { "dialect": "custom", "custom": { "title": "API", "operations": operations }, "nodes": nodes },
        "load": { "entities": 2, "warmup_s": 0, "duration_s": 1 },
    });
    let parsed = fwit_plan::plan::serialization::parse_plan(&plan.to_string()).unwrap();
    browser
        .open(&page.url(&format!("#/?plan={}", fwit_plan::plan::encode_plan_link(&parsed))))
        .unwrap();
    click_button(&browser, "Start");
    browser
        .wait_for(
            "document.body.innerText.includes('Writes: PUT /items/${key|number}.')",
            RUN_TIMEOUT,
        )
        .unwrap();
    assert!(api.state().items.is_empty());
    click_button(&browser, "Start anyway");
    browser.wait_for("document.querySelector('.result .tiles')", RUN_TIMEOUT).unwrap();
    assert!(!std::mem::take(&mut api.state().items).is_empty());
    browser.eval("await fwit.start(args[0]);", &[plan]).unwrap();
    assert!(!api.state().items.is_empty());
}

#[test]
fn redirects_and_404s_are_counted_as_the_server_logs_them() {
    let page = PageServer::serve().unwrap();
    let browser = Browser::from_pool().unwrap();
    let (api, plan) = redirecting_api::start();
    browser.open(&page.url("#/")).unwrap();
    browser.wait_for("window.fwit", RUN_TIMEOUT).unwrap();
    let saved = browser.eval("return JSON.stringify(await fwit.start(args[0]));", &[plan]).unwrap();
    let (file, _) =
        fwit_analysis::run::read_run_with_view(saved.as_str().unwrap().as_bytes()).unwrap();
    redirecting_api::assert_matches_log(&file, &api, false);
}

#[test]
fn start_asks_before_it_writes_to_another_system_and_a_pasted_url_is_a_get() {
    let api = RestApi::default();
    let page = PageServer::serve().unwrap();
    api.respond_instead(|request, _| {
        Some((if request.path == "/health?a=1&b=2" { 200 } else { 404 }, json!({})))
    });
    let url = api.serve();
    let browser = Browser::from_pool().unwrap();
    browser.open(&page.url(&format!("#/?nodes=n1={url}"))).unwrap();
    click_button(&browser, "Start");
    browser
        .wait_for("document.body.innerText.includes('Starting anyway sends')", RUN_TIMEOUT)
        .unwrap();
    assert!(api.state().requests.iter().all(|request| request.method == "GET"));

    browser.open(&page.url(&format!("?again#/?nodes=n1={url}"))).unwrap();
    browser.wait_for("window.fwit", RUN_TIMEOUT).unwrap();
    fill_field(&browser, BOX, &format!("{}/health?a=1&b=2", url.replace("//", "//me:hunter2@")));
    browser
        .wait_for("document.body.innerText.includes('kept in memory, never saved')", RUN_TIMEOUT)
        .unwrap();
    fill_field(&browser, "f-load-duration", "1");
    assert!(!run_from_form(&browser).contains("hunter2"));
    let server = api.state();
    assert_eq!(
        server.requests_to("GET", "/health?a=1&b=2")[0].headers["authorization"],
        "Basic bWU6aHVudGVyMg=="
    );
}

#[test]
fn commands_in_this_order_run_as_a_flow() {
    let api = RestApi::default();
    let url = api.serve();
    let page = PageServer::serve().unwrap();
    let browser = Browser::from_pool().unwrap();
    browser.open(&page.url("#/")).unwrap();
    browser.wait_for("window.fwit", RUN_TIMEOUT).unwrap();
    let wait_for_text = |text: &str| {
        browser
            .wait_for(&format!("document.body.innerText.includes('{text}')"), RUN_TIMEOUT)
            .unwrap();
    };
    let commands = format!(
        "ID=$(curl {url}/items --json '{{}}' | jq -r .id)\ncurl {url}/items/$ID\ncurl {url}/items/$ID\n\
         curl -X DELETE {url}/items/999999\ncurl -X DELETE {url}/items/$ID"
    );
    fill_field(&browser, BOX, &commands);
    click_containing(&browser, "#order-choice button", "In this order");
    browser.wait_for("document.querySelectorAll('.grip').length === 5", RUN_TIMEOUT).unwrap();
    let switch = "document.querySelector('[aria-label=\"Send DELETE /items/999999\"]')";
    for state in ["Off", "Allowed"] {
        wait_for_text(&format!("{state}: it may delete the existing record items/999999"));
        browser.eval(&format!("{switch}.click();"), &[]).unwrap();
    }
    wait_for_text("Off: it may delete");
    click_button(&browser, "Send one of each");
    wait_for_text("All 4 ");
    for (id, text) in [("f-load-duration", "4"), ("f-load-warmup", "0"), ("f-load-clients", "3")] {
        fill_field(&browser, id, text);
    }
    fill_field(&browser, "f-cleanup", "true");
    api.state().requests.clear();
    let (file, _) =
        fwit_analysis::run::read_run_with_view(run_from_form(&browser).as_bytes()).unwrap();
    wait_for_text("Steps of main");
    wait_for_text("Time per pass");
    let flow = &file.flows[0];
    let server = api.state();
    assert!(flow.completed > 0 && flow.failed() == 0, "{flow:?}");
    let reads = server.requests_to("GET", "/items/").len() as u64;
    assert!(
        (2 * flow.completed..=2 * (flow.completed + flow.cut_off)).contains(&reads),
        "{reads} {flow:?}"
    );
    assert!(server.items.is_empty() && server.requests.iter().all(|request| request.status < 300));
}
