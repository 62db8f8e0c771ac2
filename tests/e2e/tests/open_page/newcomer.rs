//! A new user's first steps on the demo's cluster, with clicks in the page: Start, the result, and
//! "Sticky or not?".

use std::io::{BufRead as _, BufReader};
use std::process::{Command, Stdio};
use std::time::Duration;

use fwit_e2e::{Browser, PageServer, TestCluster};
use serde_json::Value;

use crate::support::clicks::{click_button, fill_field, open_detail, show_all_tabs};

const WAIT_TIMEOUT: Duration = Duration::from_secs(120);
/// The same delays as in the demo (xtask/src/demo.rs).
const DEMO_CLUSTER_FLAGS: [&str; 2] = ["--client-ms", "400,5,5"];

fn element_text(browser: &Browser, selector: &str) -> String {
    let script = "return document.querySelector(args[0])?.innerText ?? '';";
    browser.eval(script, &[selector.into()]).unwrap().as_str().unwrap_or_default().into()
}

/// Returns the text of the section that has the run's health.
fn wait_for_health(browser: &Browser) -> String {
    let labels = "/Healthy|Timing may be|Too short|Limited by/";
    let has_health = format!("{labels}.test(document.getElementById('checks').innerText)");
    browser.wait_for(&has_health, WAIT_TIMEOUT).unwrap();
    element_text(browser, "#checks")
}

/// Starts the experiment "Sticky or not?" for the form's plan. Returns the saved experiment.
pub fn run_stickiness_experiment(browser: &Browser, pairs: &str, period_s: &str) -> Value {
    browser.wait_for("location.hash === '#/'", WAIT_TIMEOUT).unwrap();
    browser.eval("location.hash = '#/experiment';", &[]).unwrap();
    browser.wait_for("document.getElementById('x-pairs')", WAIT_TIMEOUT).unwrap();
    fill_field(browser, "x-pairs", pairs);
    fill_field(browser, "x-period_s", period_s);
    click_button(browser, "Start");
    let over = "location.hash.startsWith('#/experiment/')";
    browser.wait_for(over, Duration::from_secs(900)).unwrap();
    browser.wait_for("document.querySelector('.experiment .answer')", WAIT_TIMEOUT).unwrap();
    let saved = "return fwit.run(location.hash.split('/').pop());";
    browser.eval(saved, &[]).unwrap()
}

#[test]
fn first_run_and_stickiness_experiment_show_verdicts() {
    let page = PageServer::serve().unwrap();
    let cluster = TestCluster::start(3, &DEMO_CLUSTER_FLAGS).unwrap();
    let browser = Browser::from_pool().unwrap();
    browser.open(&page.url(&format!("#/?nodes={}", cluster.nodes_link_param()))).unwrap();
    browser.wait_for("window.fwit", WAIT_TIMEOUT).unwrap();
    // With so few clients, the page is never the bottleneck.
    fill_field(&browser, "f-load-clients", "20");
    click_button(&browser, "Start");
    let has_responses = "fwit.live()?.answers > 100 && Number(document.querySelector('.tile-value')?.innerText) > 0";
    browser.wait_for(has_responses, WAIT_TIMEOUT).unwrap();
    click_button(&browser, "Stop");
    browser.wait_for("document.querySelector('.result')", WAIT_TIMEOUT).unwrap();
    open_detail(&browser, "checks");
    wait_for_health(&browser);
    assert_eq!(element_text(&browser, ".key"), "20 clients, sticky, 3 nodes");

    // On a simulated cluster, the result does not depend on this machine.
    browser.open(&page.url("#/?preset=three regions")).unwrap();
    let experiment = run_stickiness_experiment(&browser, "6", "10");
    assert_eq!(experiment["periods"].as_array().unwrap().len(), 12);
    let metrics = experiment["comparisons"][0]["primaries"].as_array().unwrap();
    let reads = metrics.iter().find(|metric| metric["name"] == "read p50").unwrap();
    assert_eq!(reads["verdict"], "different", "{reads}");
    assert!(element_text(&browser, "article.experiment").contains("6 pairs · "));
    assert_eq!(browser.take_console_errors().unwrap(), Vec::<String>::new());
}

#[test]
#[ignore = "needs an idle machine: `cargo xtask prove newcomer` runs it"]
fn first_run_is_healthy_and_stickiness_experiment_is_conclusive() {
    let page = PageServer::serve().unwrap();
    let cluster = TestCluster::start(3, &DEMO_CLUSTER_FLAGS).unwrap();
    let browser = Browser::from_pool().unwrap();
    browser.open(&page.url(&format!("#/?nodes={}", cluster.nodes_link_param()))).unwrap();
    browser.wait_for("window.fwit", WAIT_TIMEOUT).unwrap();
    click_button(&browser, "Start");
    browser.wait_for("document.querySelector('.result')", WAIT_TIMEOUT).unwrap();
    open_detail(&browser, "checks");
    let checks = wait_for_health(&browser);
    assert!(checks.contains("Healthy."), "{checks}");

    browser.eval("location.hash = '#/';", &[]).unwrap();
    let period_s = std::env::var("FWIT_NEWCOMER_PERIOD_S").unwrap_or_else(|_| "10".into());
    run_stickiness_experiment(&browser, "8", &period_s);
    show_all_tabs(&browser);
    let page = element_text(&browser, "article.experiment");
    println!("{}", page.lines().take(12).collect::<Vec<_>>().join("\n"));
    assert!(page.contains("8 pairs · "), "{page}");
    // Without sticky clients, reads form two latency groups, depending on the node that received
    // them. These are groups of clients if each client has enough responses, otherwise of requests.
    // With sticky clients there is one group.
    let two = page.contains("Two groups") || page.contains("The role of the node asked explains");
    let alike = page.contains("All clients are")
        || page.contains("One group")
        || page.contains("Too few successful requests to look for groups");
    assert!(two && alike, "{page}");
}

/// The headline of the comparison after Start in `fwit demo`.
fn compare_stickiness_in_demo(cluster_flags: &[&str]) -> String {
    let port = fwit_e2e::cluster::find_free_port_range(3).unwrap().to_string();
    let mut demo = Command::new(fwit_e2e::fwit_binary_path().unwrap());
    demo.args(["demo", "--no-open", "--port", "0", "--cluster-port", &port, "--page"]);
    demo.arg(PageServer::dist_folder().unwrap())
        .args(["--", "--exit-on-stdin-eof"])
        .args(cluster_flags);
    let mut demo = demo.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
    let mut lines = BufReader::new(demo.stdout.take().unwrap()).lines().map(Result::unwrap);
    let link = lines.find_map(|line| line.strip_prefix("page: ").map(str::to_owned)).unwrap();
    let browser = Browser::from_pool().unwrap();
    browser.open(&link).unwrap();
    browser.wait_for("window.fwit", WAIT_TIMEOUT).unwrap();
    click_button(&browser, "Start");
    browser.wait_for("document.querySelector('.compare .answer')", WAIT_TIMEOUT).unwrap();
    let text = element_text(&browser, ".compare .answer");
    println!("{text}");
    demo.wait().unwrap();
    text
}

#[test]
#[ignore = "needs an idle machine: `cargo xtask prove newcomer` runs it"]
fn only_the_demo_with_delays_gives_a_verdict_on_stickiness() {
    let text = compare_stickiness_in_demo(&[]);
    assert!(text.contains("Sticky: reads even out at") && !text.contains("browser"), "{text}");
    let text = compare_stickiness_in_demo(&["--client-ms", "0"]);
    assert!(text.contains("within the browser's delay"), "{text}");
}
