//! The form reports the problem of each node, and its examples run without a cluster.

use fwit_e2e::{Browser, PageServer, TestCluster};
use serde_json::json;

use crate::clicks::{click_button, fill_field, open_detail};
use crate::runs::RUN_TIMEOUT;

fn wait_for_text(browser: &Browser, selector: &str, text: &str) {
    let found =
        format!("document.querySelector('{selector}')?.textContent.includes({})", json!(text));
    browser.wait_for(&found, RUN_TIMEOUT).unwrap();
}

#[test]
fn form_requires_api_key_and_validates_it() {
    let (page, browser) = (PageServer::serve().unwrap(), Browser::from_pool().unwrap());
    let cluster = TestCluster::start(1, &["--api-key", "right"]).unwrap();
    browser.open(&page.url(&format!("#/?nodes={}", cluster.nodes_link_param()))).unwrap();
    wait_for_text(&browser, ".node-states", "needs an API key");
    click_button(&browser, "Start");
    wait_for_text(&browser, ".actions", "A valid API key is needed for n1.");
    fill_field(&browser, "f-api-key", "wrong");
    wait_for_text(&browser, ".node-states", "refuses this API key");
    browser.wait_for("!document.getElementById('silent-nodes')", RUN_TIMEOUT).unwrap();
    fill_field(&browser, "f-api-key", "right");
    wait_for_text(&browser, ".node-states", "leader");
}

#[test]
fn simulated_examples_run_without_contacting_a_node() {
    let (page, browser) = (PageServer::serve().unwrap(), Browser::from_pool().unwrap());
    browser.open(&page.url("#/runs")).unwrap();
    let count_messages = "window.messages = 0;
        const post = Worker.prototype.postMessage;
        Worker.prototype.postMessage = function (message, ...more) {
            if (message instanceof ArrayBuffer) messages += 1;
            post.call(this, message, ...more);
        };
        location.hash = '#/';";
    browser.eval(count_messages, &[]).unwrap();
    wait_for_text(&browser, ".examples", "Try a simulated cluster");
    // The worker is started in advance, but gets no request.
    let has_worker =
        "performance.getEntriesByType('resource').some(({ name }) => /worker_loader/.test(name))";
    browser.wait_for(has_worker, RUN_TIMEOUT).unwrap();
    // Timers fire in order, and the form's is shorter.
    let contacted_script = "await new Promise((done) => setTimeout(done, 600));
        return [document.querySelector('.node-states').textContent, messages,
            performance.getEntriesByType('resource').some(({ name }) => /:7101\\//.test(name))];";
    assert_eq!(browser.eval(contacted_script, &[]).unwrap(), json!(["", 0, false]));
    browser.eval("document.querySelectorAll('[name=cluster]')[2].click();", &[]).unwrap();
    wait_for_text(&browser, ".actions", "for 10");
    click_button(&browser, "Undo");
    wait_for_text(&browser, ".actions", "for 20 s");
    click_button(&browser, "Does this database lose values?");
    wait_for_text(&browser, ".answer", "Failed: the cluster rolls values back");
    open_detail(&browser, "correctness");
    browser.wait_for("document.querySelector('#correctness .chart-plot')", RUN_TIMEOUT).unwrap();
    for (question, headline) in [
        ("What does a distant leader cost?", "Distant leader: reads "),
        ("Should clients stick to the leader?", "Not sticky: "),
        ("How much load does a cluster sustain?", "The cluster sustains"),
    ] {
        browser.open(&page.url("#/")).unwrap();
        click_button(&browser, question);
        wait_for_text(&browser, ".answer", headline);
    }
}
