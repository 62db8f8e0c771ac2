//! Uses the page by keyboard only, from the set-up to the comparison of two runs. After each key
//! press, an element must have the focus, and be visible.

use fantoccini::key::Key;
use fwit_e2e::keyboard::Keyboard;
use fwit_e2e::{Browser, PageServer, TestCluster};

use crate::support::runs::RUN_TIMEOUT;

/// Waits for a view whose name or heading begins with this text, and which has the focus.
fn wait_for_focused_view(browser: &Browser, heading: &str) {
    let condition =
        format!("document.querySelector('main :is(.key, h1)')?.innerText.startsWith('{heading}')");
    browser.wait_for(&condition, RUN_TIMEOUT).unwrap();
    let focus = "document.activeElement.closest('main')";
    browser.wait_for(&format!("!!{focus}"), RUN_TIMEOUT).unwrap();
}

#[test]
fn page_is_usable_by_keyboard_from_setup_to_comparison() {
    let page = PageServer::serve().unwrap();
    let browser = Browser::start().unwrap();
    browser.resize_viewport(1280, 700).unwrap();
    let cluster = TestCluster::start(3, &["--page-origin", &page.origin()]).unwrap();
    browser.open(&page.url(&format!("#/?nodes={}", cluster.nodes_link_param()))).unwrap();
    browser.wait_for("window.fwit && document.querySelector('main form')", RUN_TIMEOUT).unwrap();
    let keys = Keyboard(&browser);

    // Fill in a plan, start it, and stop it.
    keys.tab_to("Clients").unwrap();
    keys.replace_text("4").unwrap();
    // The run must still be in progress when it is stopped, even on a slow machine.
    keys.tab_to("Duration").unwrap();
    keys.replace_text("600").unwrap();
    keys.tab_to("More settings").unwrap();
    keys.press_combination(&[Key::Enter]).unwrap();
    keys.tab_to("Name").unwrap();
    keys.replace_text("by keyboard").unwrap();
    keys.tab_to("Warm-up").unwrap();
    keys.replace_text("0").unwrap();
    keys.tab_to("Start").unwrap();
    keys.press_combination(&[Key::Enter]).unwrap();
    browser
        .wait_for("location.hash === '#/run' && document.querySelector('.board')", RUN_TIMEOUT)
        .unwrap();
    wait_for_focused_view(&browser, "by keyboard");
    let has_responses = "fwit.live()?.answers > 300";
    browser.wait_for(has_responses, RUN_TIMEOUT).unwrap();
    keys.tab_to("Stop").unwrap();
    keys.press_combination(&[Key::Enter]).unwrap();
    browser.wait_for("location.hash.startsWith('#/run/')", RUN_TIMEOUT).unwrap();
    wait_for_focused_view(&browser, "by keyboard");

    // Select a time range of the result, and export the result.
    keys.tab_to("Latency over time").unwrap();
    keys.press_combination(&[Key::Home]).unwrap();
    keys.press_combination(&[Key::Shift, Key::Right]).unwrap();
    keys.press_combination(&[Key::Enter]).unwrap();
    browser.wait_for("document.querySelector('.result.is-part')", RUN_TIMEOUT).unwrap();
    let catch = "window.saved = []; const make = URL.createObjectURL;
        URL.createObjectURL = (blob) => { saved.push(blob); return make.call(URL, blob); };";
    browser.eval(catch, &[]).unwrap();
    keys.tab_to("More").unwrap();
    keys.press_combination(&[Key::Enter]).unwrap();
    keys.tab_to("Export").unwrap();
    keys.press_combination(&[Key::Enter]).unwrap();
    keys.tab_to("Save Markdown").unwrap();
    keys.press_combination(&[Key::Enter]).unwrap();
    browser.wait_for("saved.length === 1", RUN_TIMEOUT).unwrap();

    // Start another run with the page's keyboard shortcuts.
    keys.type_text("n").unwrap();
    wait_for_focused_view(&browser, "What do you want to test?");
    keys.tab_to("Clients").unwrap();
    keys.press_combination(&[Key::Control, Key::Enter]).unwrap();
    browser
        .wait_for("location.hash === '#/run' && document.querySelector('.board')", RUN_TIMEOUT)
        .unwrap();
    browser.wait_for(has_responses, RUN_TIMEOUT).unwrap();
    keys.type_text("s").unwrap();
    browser.wait_for("location.hash.startsWith('#/compare/')", RUN_TIMEOUT).unwrap();

    // Compare both runs.
    keys.type_text("r").unwrap();
    wait_for_focused_view(&browser, "Runs");
    keys.tab_to("Runs of by keyboard").unwrap();
    keys.press_combination(&[Key::Enter]).unwrap();
    browser
        .wait_for("document.querySelectorAll('.table-runs .is-child').length === 2", RUN_TIMEOUT)
        .unwrap();
    keys.tab_to("Choose all").unwrap();
    keys.type_text(" ").unwrap();
    keys.tab_to("Compare 2").unwrap();
    keys.press_combination(&[Key::Enter]).unwrap();
    browser.wait_for("document.querySelector('.compare .answer')", RUN_TIMEOUT).unwrap();
    wait_for_focused_view(&browser, "");
    browser.wait_for("document.querySelector('main table tbody tr')", RUN_TIMEOUT).unwrap();
    assert_eq!(browser.take_console_errors().unwrap(), Vec::<String>::new());
    cluster.stop().unwrap();
}
