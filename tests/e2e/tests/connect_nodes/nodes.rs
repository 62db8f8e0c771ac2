//! The form reports the problem of each node, and its examples run without a cluster.

use fwit_e2e::{Browser, PageServer, TestCluster};
use serde_json::json;

use crate::support::clicks::{choose, click_button, fill_field, open_detail};
use crate::support::runs::RUN_TIMEOUT;

fn wait_for_text(browser: &Browser, selector: &str, text: &str) {
    let found =
        format!("document.querySelector('{selector}')?.textContent.includes({})", json!(text));
    browser.wait_for(&found, RUN_TIMEOUT).unwrap();
}

#[test]
fn form_requires_api_key_and_validates_it() {
    let page = PageServer::serve().unwrap();
    let browser = Browser::from_pool().unwrap();
    let cluster = TestCluster::start(1, &["--api-key", "right"]).unwrap();
    browser.open(&page.url(&format!("#/?nodes={}", cluster.nodes_link_param()))).unwrap();
    wait_for_text(&browser, "#node-problem", "An API key is needed");
    click_button(&browser, "Start");
    wait_for_text(&browser, ".notices", "n1: An API key is needed");
    fill_field(&browser, "f-api-key", "wrong");
    wait_for_text(&browser, "#node-problem", "is refused");
    browser.wait_for("!document.querySelector('.notice')", RUN_TIMEOUT).unwrap();
    fill_field(&browser, "f-api-key", "right");
    wait_for_text(&browser, ".node-states", "leader");
}

#[test]
fn simulated_examples_run_without_contacting_a_node() {
    let page = PageServer::serve().unwrap();
    let browser = Browser::from_pool().unwrap();
    browser.open(&page.url("#/runs")).unwrap();
    let count_messages = "window.messages = 0;
        const post = Worker.prototype.postMessage;
        Worker.prototype.postMessage = function (message, ...more) {
            if (message instanceof ArrayBuffer) messages += 1;
            post.call(this, message, ...more);
        };
        location.hash = '#/';";
    browser.eval(count_messages, &[]).unwrap();
    wait_for_text(&browser, ".examples", "Try an example");
    // The worker is started in advance, but gets no request.
    let has_worker =
        "performance.getEntriesByType('resource').some(({ name }) => /worker_loader/.test(name))";
    browser.wait_for(has_worker, RUN_TIMEOUT).unwrap();
    // Timers fire in order, and the form's is shorter.
    let contacted_script = "await new Promise((done) => setTimeout(done, 600));
        return [document.querySelector('.node-states').textContent.trim(), messages,
            performance.getEntriesByType('resource').some(({ name }) => /:7101\\//.test(name))];";
    assert_eq!(browser.eval(contacted_script, &[]).unwrap(), json!(["n1 n2 n3", 0, false]));
    fill_field(&browser, "f-cluster-protocol", "sim");
    wait_for_text(&browser, "#start-sentence", "nothing is sent");
    fill_field(&browser, "f-sim-preset", "loses values");
    fill_field(&browser, "f-load-duration", "60");
    choose(&browser, "Yes");
    click_button(&browser, "Start");
    wait_for_text(&browser, ".answer", "Failed: the cluster rolls values back");
    open_detail(&browser, "correctness");
    browser.wait_for("document.querySelector('#correctness .chart-plot')", RUN_TIMEOUT).unwrap();
    for (question, headline) in [
        ("Who gains and who pays for stickiness?", "Sticky: reads even out at "),
        ("How much load does a cluster sustain?", "The cluster sustains"),
    ] {
        browser.open(&page.url("#/")).unwrap();
        click_button(&browser, question);
        wait_for_text(&browser, ".answer", headline);
    }
}
