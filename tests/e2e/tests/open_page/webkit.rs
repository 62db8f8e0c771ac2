//! The demo in WebKitGTK, which has Safari's engine: a run, zooming, a shared link and a
//! comparison.

use fantoccini::Locator;
use fantoccini::actions::{InputSource as _, MOUSE_BUTTON_LEFT, MouseActions, PointerAction};
use fwit_e2e::{Browser, PageServer, TestCluster};
use fwit_run_file::histogram_codec::decode_histogram;
use serde_json::Value;

use crate::support::clicks::{click_button, fill_field};
use crate::support::runs::RUN_TIMEOUT;

/// The cluster adds this round-trip time to every request to the leader.
const LEADER_RTT_US: f64 = 400_000.0;
/// WebKit's clock has steps of 1 ms, at both ends of a request.
const CLOCK_ERROR_US: f64 = 2_000.0;

/// Presses Start, and returns the saved run.
fn run_from_form(browser: &Browser) -> Value {
    fill_field(browser, "f-load-duration", "8");
    click_button(browser, "Start");
    browser.wait_for("location.hash.startsWith('#/run/')", RUN_TIMEOUT).unwrap();
    browser.eval("return fwit.run(location.hash.split(/[/?]/)[2]);", &[]).unwrap()
}

fn drag_over_first_chart(browser: &Browser) {
    let plot = "document.querySelector('.board .chart-plot')";
    browser.wait_for(&format!("{plot}?.clientWidth > 300"), RUN_TIMEOUT).unwrap();
    browser.eval(&format!("{plot}.scrollIntoView({{ block: 'center' }});"), &[]).unwrap();
    let drag = async |client: &fantoccini::Client| {
        let element = client.find(Locator::Css(".board .chart-plot")).await?;
        let move_to = |x: i16| PointerAction::MoveToElement {
            element: element.clone(),
            duration: None,
            x: x.into(),
            y: 0.into(),
        };
        let mouse = MouseActions::new("mouse".into())
            .then(move_to(-80))
            .then(PointerAction::Down { button: MOUSE_BUTTON_LEFT })
            .then(move_to(0))
            .then(move_to(120))
            .then(PointerAction::Up { button: MOUSE_BUTTON_LEFT });
        client.perform_actions(mouse).await
    };
    browser.run_webdriver_command("drag over the chart", drag).unwrap();
}

#[test]
#[ignore = "needs WebKitGTK: `cargo xtask prove webkit` runs it"]
fn demo_measures_no_less_than_the_servers_delay_and_can_be_shared() {
    let page = PageServer::serve().unwrap();
    // Extra ports, as on macOS, where Safari may not resolve names under .localhost.
    let cluster = TestCluster::start(3, &["--client-ms", "400,5,5", "--extra-ports", "8"]).unwrap();
    let browser = Browser::start_webkit().unwrap();
    browser.open(&page.url(&format!("#/?nodes={}", cluster.nodes_link_param()))).unwrap();
    browser
        .wait_for("window.fwit && document.getElementById('f-load-duration')", RUN_TIMEOUT)
        .unwrap();
    let run = run_from_form(&browser);
    let leader = &run["nodes"][0];
    let addresses = leader["lanes"].as_array().unwrap();
    assert!(addresses.len() == 9 && !leader["lanes"].to_string().contains("localhost"), "{leader}");

    let histograms = run["latency"].as_array().unwrap().iter();
    let at_leader = histograms.filter(|row| row["node"] == "n1" && row["measure"] == "cluster");
    let minimums =
        at_leader.map(|row| decode_histogram(row["hist"].as_str().unwrap()).unwrap().min());
    let fastest = minimums.min().unwrap() as f64;
    println!(
        "leader's RTT: {} µs, fastest request: {fastest} µs; {}",
        leader["away_us"], run["health"]["signs"]
    );
    assert!(leader["away_us"].as_f64().unwrap() >= LEADER_RTT_US - CLOCK_ERROR_US, "{leader}");
    assert!(fastest >= LEADER_RTT_US - CLOCK_ERROR_US, "{fastest}");

    drag_over_first_chart(&browser);
    browser
        .wait_for(
            "location.hash.includes('at=') && document.querySelector('.result.is-part')",
            RUN_TIMEOUT,
        )
        .unwrap();
    assert_eq!(browser.eval("return String(getSelection());", &[]).unwrap(), "");

    click_button(&browser, "Share");
    let link =
        browser.wait_for("document.querySelector('.share-link')?.value", RUN_TIMEOUT).unwrap();
    let other = Browser::start_webkit().unwrap();
    other.open(link.as_str().unwrap()).unwrap();
    other
        .wait_for(
            "location.hash.startsWith('#/link') && document.querySelector('.chart-plot')",
            RUN_TIMEOUT,
        )
        .unwrap();
    assert_eq!(
        other.eval("return document.querySelector('.key').innerText;", &[]).unwrap(),
        run["name"]
    );
    drop(other);

    browser.eval("document.querySelector('.share').close();", &[]).unwrap();
    click_button(&browser, "Run again with stickiness off");
    let comparison =
        "location.hash.startsWith('#/compare/') && document.querySelector('.chart-plot')
        && /Not sticky: .*(reads|“get”) .*faster/.test(document.querySelector('main').innerText)";
    let shown = browser.wait_for(comparison, RUN_TIMEOUT);
    assert!(
        shown.is_ok(),
        "{:?}",
        browser.eval("return location.hash + document.body.innerText;", &[])
    );
}
