//! A new user's first steps on the demo's cluster, with clicks in the page: Start, the result, and
//! "Sticky or not?".

use std::time::Duration;

use fwit_e2e::{Browser, Cluster, Page};
use serde_json::Value;

use crate::clicks::{press, write_into};

const PATIENCE: Duration = Duration::from_secs(120);
/// The same delays as in the demo (xtask/src/demo.rs).
const SHAPE: [&str; 2] = ["--client-ms", "400,5,5"];

fn text(browser: &Browser, selector: &str) -> String {
    let script = "return document.querySelector(args[0])?.innerText ?? '';";
    browser.eval(script, &[selector.into()]).unwrap().as_str().unwrap_or_default().into()
}

/// Clicks "Sticky or not?", fills in the experiment's design, and starts it. Returns the saved
/// experiment.
fn sticky_or_not(browser: &Browser, pairs: &str, period_s: &str, settle_s: &str) -> Value {
    press(browser, "Sticky or not?");
    for (id, value) in [
        ("x-design-pairs", pairs),
        ("x-design-period_s", period_s),
        ("x-design-settle_s", settle_s),
    ] {
        browser.wait(&format!("document.getElementById('{id}')"), PATIENCE).unwrap();
        write_into(browser, id, value);
    }
    press(browser, "Start");
    let over = "location.hash.startsWith('#/experiment/')";
    browser.wait(over, Duration::from_secs(900)).unwrap();
    browser.wait("document.querySelector('.experiment .answer')", PATIENCE).unwrap();
    let saved = "return fwit.run(location.hash.split('/').pop());";
    browser.eval(saved, &[]).unwrap()
}

#[test]
fn a_first_run_and_sticky_or_not_have_answers() {
    let page = Page::serve().unwrap();
    let cluster = Cluster::start(3, &SHAPE).unwrap();
    let browser = Browser::shared().unwrap();
    browser.open(&page.url(&format!("#/?nodes={}", cluster.link()))).unwrap();
    browser.wait("window.fwit", PATIENCE).unwrap();
    // With so few clients, the page is never the bottleneck.
    write_into(&browser, "f-load-entities", "20");
    press(&browser, "Start");
    let answers =
        "Number(document.querySelector('.tile-note')?.innerText.replace(/\\D/g, '')) > 100";
    browser.wait(answers, PATIENCE).unwrap();
    press(&browser, "Stop");
    browser.wait("location.hash.startsWith('#/run/')", PATIENCE).unwrap();
    browser.wait("document.querySelector('[data-verdict]')", PATIENCE).unwrap();
    assert_eq!(text(&browser, "h1"), "20 clients, sticky, 3 nodes");

    // On a simulated cluster, the result does not depend on this machine.
    browser.open(&page.url("#/?preset=three regions")).unwrap();
    let experiment = sticky_or_not(&browser, "6", "10", "2");
    assert_eq!(experiment["periods"].as_array().unwrap().len(), 12);
    let metrics = experiment["comparisons"][0]["primaries"].as_array().unwrap();
    let reads = metrics.iter().find(|metric| metric["name"] == "read p50").unwrap();
    assert_eq!(reads["verdict"], "different", "{reads}");
    assert!(text(&browser, "article.experiment").contains("6 of 6 pairs count"));
    assert_eq!(browser.console_errors().unwrap(), Vec::<String>::new());
}

#[test]
#[ignore = "needs an idle machine: `cargo xtask prove newcomer` runs it"]
fn the_first_run_is_healthy_and_sticky_or_not_is_decided() {
    let page = Page::serve().unwrap();
    let cluster = Cluster::start(3, &SHAPE).unwrap();
    let browser = Browser::shared().unwrap();
    browser.open(&page.url(&format!("#/?nodes={}", cluster.link()))).unwrap();
    browser.wait("window.fwit", PATIENCE).unwrap();
    press(&browser, "Start");
    browser.wait("location.hash.startsWith('#/run/')", PATIENCE).unwrap();
    browser.wait("document.querySelector('[data-verdict]')", PATIENCE).unwrap();
    let verdict = text(&browser, "[data-verdict]");
    assert!(verdict.starts_with("Healthy."), "{verdict}");

    browser.eval("location.hash = '#/';", &[]).unwrap();
    let period_s = std::env::var("FWIT_NEWCOMER_PERIOD_S").unwrap_or_else(|_| "10".into());
    sticky_or_not(&browser, "8", &period_s, "2");
    press(&browser, "All");
    let page = text(&browser, "article.experiment");
    println!("{}", page.lines().take(12).collect::<Vec<_>>().join("\n"));
    assert!(page.contains("8 of 8 pairs count"), "{page}");
    // Without sticky clients, reads form two latency groups, depending on the node that was asked.
    // These are groups of clients if each client has enough answers, otherwise of requests. With
    // sticky clients there is one group.
    let two = page.contains("Two groups") || page.contains("The role of the node asked explains");
    let alike = page.contains("All clients are")
        || page.contains("One group")
        || page.contains("Too few answers to look for groups");
    assert!(two && alike, "{page}");
}
