//! The form says what is wrong with each node, and answers questions without a cluster.

use fwit_e2e::{Browser, Cluster, Page};
use serde_json::json;

use crate::clicks::{press, write_into};
use crate::runs::PATIENCE;

fn shows(browser: &Browser, selector: &str, text: &str) {
    let found =
        format!("document.querySelector('{selector}')?.textContent.includes({})", json!(text));
    browser.wait(&found, PATIENCE).unwrap();
}

#[test]
fn start_asks_for_a_missing_key_and_a_typed_key_is_tried() {
    let (page, browser) = (Page::serve().unwrap(), Browser::shared().unwrap());
    let cluster = Cluster::start(1, &["--api-key", "right"]).unwrap();
    browser.open(&page.url(&format!("#/?nodes={}", cluster.link()))).unwrap();
    shows(&browser, ".node-states", "needs an API key");
    press(&browser, "Start");
    shows(&browser, ".actions", "A valid API key is needed for n1.");
    write_into(&browser, "f-api-key", "wrong");
    shows(&browser, ".node-states", "refuses this API key");
    browser.wait("!document.getElementById('silent-nodes')", PATIENCE).unwrap();
    write_into(&browser, "f-api-key", "right");
    shows(&browser, ".node-states", "leader");
}

#[test]
fn a_visitor_without_a_cluster_finds_lost_values_and_no_node_is_asked() {
    let (page, browser) = (Page::serve().unwrap(), Browser::shared().unwrap());
    browser.open(&page.url("#/")).unwrap();
    shows(&browser, ".examples", "No cluster yet?");
    // Timers fire in order, and the form's is shorter.
    let asked = "await new Promise((done) => setTimeout(done, 600));
        return [document.querySelector('.node-states').textContent,
            performance.getEntriesByType('resource').some(({ name }) => /:7101\\/|worker_loader/.test(name))];";
    assert_eq!(browser.eval(asked, &[]).unwrap(), json!(["", false]));
    browser.eval("document.querySelectorAll('[name=cluster]')[1].click();", &[]).unwrap();
    shows(&browser, ".actions", "for 10");
    press(&browser, "Undo");
    shows(&browser, ".actions", "for 20 s");
    press(&browser, "Does this database lose values?");
    browser.wait("document.querySelector('#correctness .chart-plot')", PATIENCE).unwrap();
    shows(&browser, ".answer", "The cluster loses");
    for (question, answer) in [
        ("What does a far leader cost?", "Reads take"),
        ("Should clients stick to the leader?", "Send reads to a nearby node"),
        ("How much load does a cluster sustain?", "The cluster sustains"),
    ] {
        browser.open(&page.url("#/")).unwrap();
        press(&browser, question);
        shows(&browser, ".answer", answer);
    }
}
