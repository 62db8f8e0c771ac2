//! Two tabs of one browser: each knows about runs in the other, and their libraries show the same
//! runs.

use fwit_e2e::{Browser, PageServer, TestCluster};
use serde_json::{Value, json};

use crate::support::runs::{RUN_TIMEOUT, start_run, start_run_with_options, wait_for_run};

fn open_route(browser: &Browser, page: &PageServer, route: &str) {
    browser.open(&page.url(route)).unwrap();
    browser.wait_for("window.fwit", RUN_TIMEOUT).unwrap();
}

#[test]
fn second_tab_warns_about_active_run_and_lists_it_afterwards() {
    let page = PageServer::serve().unwrap();
    let cluster = TestCluster::start(1, &[]).unwrap();
    let browser = Browser::from_pool().unwrap();
    let plan = |name: &str, duration_s: u32| {
        let node = &cluster.nodes()[0];
        json!({
            "format": "fwit-plan", "name": name,
            "cluster": { "dialect": "insi", "nodes": [{ "name": "n1", "url": node.url }] },
            "load": { "entities": 2, "think_ms": 100, "warmup_s": 0.5, "duration_s": duration_s },
            "mix": { "get": 1 },
        })
    };
    open_route(&browser, &page, "#/runs");
    start_run(&browser, &plan("the first", 60));
    browser.wait_for("document.documentElement.dataset.fwit === 'running'", RUN_TIMEOUT).unwrap();
    let first = browser.open_tab_returning_previous().unwrap();
    open_route(&browser, &page, "#/runs");
    browser.wait_for("document.querySelector('.empty')", RUN_TIMEOUT).unwrap();

    // A script's run is rejected unless it sets `beside`.
    start_run(&browser, &plan("the second", 1));
    let error = browser.eval("return (await over).error;", &[]).unwrap();
    let error = error.as_str().unwrap();
    assert!(error.contains("“the first”") && error.contains("beside"), "{error}");
    start_run_with_options(&browser, &plan("the second", 1), &json!({ "beside": true }));
    let (_, file, _) = wait_for_run(&browser);
    assert_eq!(file.name, "the second");

    // If the user clicks Start, the page asks first.
    open_route(&browser, &page, &format!("#/?nodes={}", cluster.nodes()[0].url));
    browser.wait_for("document.querySelector('button[type=submit]')", RUN_TIMEOUT).unwrap();
    browser.eval("document.querySelector('button[type=submit]').click();", &[]).unwrap();
    let question = "[...document.querySelectorAll('.notice')]
        .find((n) => n.innerText.includes('Another tab') && n.innerText.includes('the first'))";
    browser.wait_for(question, RUN_TIMEOUT).unwrap();
    let no = format!(
        "[...({question}).querySelectorAll('button')].find((b) => b.innerText === \"Cancel\").click();"
    );
    browser.eval(&no, &[]).unwrap();
    let state = browser.eval("return document.documentElement.dataset.fwit;", &[]).unwrap();
    assert_ne!(state, json!("running"));

    // Runs that the first tab stores appear in the second tab's list at once.
    open_route(&browser, &page, "#/runs");
    let second = browser
        .run_webdriver_command("ask for the tab", async |client| client.window().await)
        .unwrap();
    browser.switch_to_tab(first).unwrap();
    browser.eval("fwit.stop();", &[]).unwrap();
    let (_, file, _) = wait_for_run(&browser);
    assert_eq!(file.name, "the first");
    browser.switch_to_tab(second).unwrap();
    let rows =
        "[...document.querySelectorAll('.table-runs tbody tr')].map((r) => r.innerText).join('')";
    browser.wait_for(&format!("({rows}).includes('the first')"), RUN_TIMEOUT).unwrap();
    let rows = browser.eval(&format!("return {rows};"), &[]).unwrap();
    assert!(rows.as_str().unwrap().contains("the second"), "{rows}");
    assert_eq!(browser.take_console_errors().unwrap(), Vec::<String>::new());
    assert_ne!(Value::Null, rows);
}
