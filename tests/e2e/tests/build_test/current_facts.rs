//! Start checks the nodes when it is pressed, and an interrupted load leaves no fault and hides no run.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};

use fwit_e2e::{Browser, PageServer, TestCluster};
use fwit_test_support::rest_api::RestApi;
use serde_json::json;

use crate::read_results::dashboard::{text_of, wait};
use crate::support::clicks::{choose, click_button, fill_field, reload, type_into, wait_for_text};
use crate::support::plain_server;
use crate::support::runs::{start_run, wait_for_successes};

fn open_form(page: &PageServer, cluster: &TestCluster) -> Browser {
    let browser = Browser::start().unwrap();
    browser.resize_viewport(1280, 900).unwrap();
    browser.open(&page.url(&format!("#/?nodes={}", cluster.nodes_link_param()))).unwrap();
    wait(&browser, "document.querySelectorAll('.node-states [data-tone=good]').length === 3");
    fill_field(&browser, "f-load-clients", "3");
    fill_field(&browser, "f-load-warmup", "0");
    browser
}

#[test]
fn start_asks_about_a_node_that_has_died_since_it_was_checked() {
    let page = PageServer::serve().unwrap();
    let cluster = TestCluster::start(3, &[]).unwrap();
    let browser = open_form(&page, &cluster);
    cluster.kill_node("n2").unwrap();
    click_button(&browser, "Start");
    wait_for_text(&browser, "Start without n2");
    assert_eq!(browser.eval("return fwit.live();", &[]).unwrap(), json!(null));
}

#[test]
fn a_stopped_sweep_shows_both_runs_and_a_double_click_injects_one_fault() {
    let page = PageServer::serve().unwrap();
    let cluster = TestCluster::start(3, &["--faults", "--page-origin", &page.origin()]).unwrap();
    let browser = open_form(&page, &cluster);
    choose(&browser, "Yes");
    fill_field(&browser, "f-load-duration", "600");
    click_button(&browser, "Start");
    wait_for_successes(&browser, 5);

    type_into(&browser, "live-level", "abc\u{e007}");
    wait_for_text(&browser, "Enter a whole number");
    let click_twice = "const button = [...document.querySelectorAll('button')].find((b) => b.textContent.startsWith('Pause leader'));
        [1, 2].forEach((detail) => button.dispatchEvent(new MouseEvent('click', { detail, bubbles: true })));
        window.clickedAt = fwit.live().elapsed_s;";
    browser.eval(click_twice, &[]).unwrap();
    wait(&browser, "fwit.live().elapsed_s > clickedAt + 2");
    browser.eval("fwit.stop();", &[]).unwrap();
    wait(&browser, "location.hash.startsWith('#/run/')");
    let injected = "return (await fwit.run(location.hash.split('/').pop())).faults.map((fault) => fault.injected);";
    assert_eq!(browser.eval(injected, &[]).unwrap(), json!([1]));

    browser.eval("location.hash = '#/';", &[]).unwrap();
    type_into(&browser, "f-load-duration", "6");
    choose(&browser, "Compare both");
    click_button(&browser, "Start");
    wait(
        &browser,
        "(window.first ??= fwit.live()?.id) && fwit.live()?.id !== first && fwit.live()?.answers > 0 && !fwit.stop()",
    );
    wait(&browser, "document.querySelector('.compare .answer')");
    wait_for_text(&browser, "This sweep is incomplete: 1 of 2 runs finished.");
    browser.eval("location.hash = '#/runs';", &[]).unwrap();
    assert!(text_of(&browser, ".table-runs .group").contains("1 of 2 runs finished"));
}

#[test]
fn a_recovered_run_offers_to_undo_its_fault_and_to_delete_its_keys() {
    let store = Arc::new(Mutex::new(BTreeSet::from(["/kv/other".to_string()])));
    let keys = store.clone();
    let log = Arc::new(Mutex::new(Vec::new()));
    let paths = log.clone();
    let url = plain_server::serve(move |request| {
        paths.lock().unwrap().extend((request.method == "POST").then(|| request.path.clone()));
        match request.method.as_str() {
            "PUT" => drop(keys.lock().unwrap().insert(request.path.clone())),
            "DELETE" if !keys.lock().unwrap().remove(&request.path) => {
                return ("404 Not Found", "{}".into());
            }
            _ => {}
        }
        ("200 OK", "{}".into())
    });
    let page = PageServer::serve().unwrap();
    let browser = Browser::start().unwrap();
    browser.open(&page.url("#/runs")).unwrap();
    wait(&browser, "window.fwit");
    let post = |path| json!({ "method": "POST", "path": path });
    let protocol = json!({
        "title": "Slow",
        "operations": [
            { "name": "put", "kind": "write", "request": { "method": "PUT", "path": "/kv/${key}" } },
            { "name": "delete", "kind": "write", "key": "forget", "request": { "method": "DELETE", "path": "/kv/${key}" } },
        ],
        "faults": [{ "name": "slow", "request": post("/slow"), "undo": post("/fast"), "duration_parameter": "ms" }],
    });
    start_run(
        &browser,
        &json!({
            "cluster": { "protocol": "custom", "custom": protocol, "nodes": [url] },
            "load": { "clients": 1, "think_ms": 100, "warmup_s": 0, "duration_s": 600 },
            "mix": { "put": 1 },
            "keys": { "space": 50 },
            "chaos": ["at 1s: slow n1 for 500s"],
        }),
    );
    wait(&browser, "(await fwit.kept())?.head.includes('active_faults')");
    reload(&browser);
    click_button(&browser, "Show");
    click_button(&browser, "Undo the fault");
    wait_for_text(&browser, "n1 has undone “slow”.");
    assert_eq!(*log.lock().unwrap(), ["/slow?ms=500000", "/fast"]);

    wait_for_text(&browser, "of “put”");
    let written = store.lock().unwrap().len() - 1;
    assert!(written > 1);
    click_button(&browser, "Delete its keys");
    let outcome = format!("{written} deletes succeeded, and {} found no key.", 50 - written);
    wait_for_text(&browser, &outcome);
    assert_eq!(Vec::from_iter(store.lock().unwrap().iter()), ["/kv/other"]);
    reload(&browser);
    wait_for_text(&browser, &outcome);
    wait(&browser, "!document.querySelector('.leftover-keys button').checkVisibility()");
}

#[test]
fn one_click_allows_the_step_that_a_trial_or_an_exact_count_withholds() {
    let api = RestApi::default();
    let mut last_id = 0;
    api.respond_instead(move |request, items| {
        (request.method == "POST").then(|| {
            last_id += 1;
            items.insert(last_id.to_string(), json!({}));
            (200, json!({ "id": last_id }))
        })
    });
    let page = PageServer::serve().unwrap();
    let browser = Browser::start().unwrap();
    browser.open(&page.url("#/")).unwrap();
    let plan = json!({
        "url": api.serve(),
        "load": { "clients": 1, "warmup": 0, "requests": 4 },
        "steps": [{ "post": "/items", "capture": { "id": { "pointer": "/id" } } }, { "delete": "/items/${id}" }],
    });
    let plan = fwit_plan::plan::serialization::parse_plan(&plan.to_string()).unwrap();
    let link = format!("location.hash = '#/?plan={}';", fwit_plan::plan::encode_plan_link(&plan));
    wait(&browser, "window.fwit");
    browser.eval(&link, &[]).unwrap();
    wait(&browser, "document.querySelectorAll('.request').length === 2");
    let deletes = || api.state().requests_to("DELETE", "/items").len();
    const ALLOW: &str = "Allow: it always creates";

    click_button(&browser, "Send one of each");
    wait(&browser, "document.querySelector('#trial .unproven-create')");
    wait_for_text(&browser, "Not checked: fwit withheld 1 request.");
    assert_eq!(deletes(), 0);
    click_button(&browser, ALLOW);
    wait_for_text(&browser, "The requests have changed since this trial.");
    click_button(&browser, "Undo");
    wait(&browser, "document.querySelector('#trial .unproven-create')");

    click_button(&browser, "Start");
    // The page asks before it writes to a server for the first time.
    wait(
        &browser,
        "([...document.querySelectorAll('button')].find((b) => b.textContent === 'Start anyway')?.click(), document.querySelector('.result'))",
    );
    assert_eq!(deletes(), 0);
    click_button(&browser, ALLOW);
    wait(&browser, "document.querySelector('.request')");
    click_button(&browser, "Send one of each");
    wait(&browser, "document.querySelectorAll('.request [data-tone=good]').length === 2");
    assert_eq!(deletes(), 1);
}
