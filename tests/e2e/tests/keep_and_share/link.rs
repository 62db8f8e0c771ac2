//! Links to results: the address includes the current selection, and another browser shows the same
//! result from the link alone.

use fwit_e2e::{Browser, PageServer};

use crate::support::clicks::{click_button, fill_field};
use crate::support::runs::RUN_TIMEOUT;

/// The rows of the table of operations.
const OPERATION_ROWS_JS: &str = "[...document.querySelectorAll('#summary tbody tr')].map((row) => \
                     [...row.cells].map((cell) => cell.textContent.trim()))";

const SELECTED_OPERATIONS_JS: &str = "document.getElementById('filter-op')?.value";

#[test]
fn shared_link_reproduces_result_and_selection() {
    let page = PageServer::serve().unwrap();
    let browser = Browser::from_pool().unwrap();
    browser.open(&page.url("#/runs")).unwrap();
    browser.wait_for("window.fwit", RUN_TIMEOUT).unwrap();
    let simulate = "const plan = fwit.preset('three regions');
        plan.load.duration_s = 20;
        plan.name = 'to be sent';
        const run = await fwit.start(plan);
        location.hash = `#/run/${run.id}`;
        return run.id;";
    let id = browser.eval(simulate, &[]).unwrap();
    let id = id.as_str().unwrap();
    let op = browser
        .wait_for("document.getElementById('filter-op')?.options[3].value", RUN_TIMEOUT)
        .unwrap();
    let op = op.as_str().unwrap();

    // The address changes without a new history entry, and a reload shows the same selection.
    let before = browser.eval("return history.length;", &[]).unwrap();
    click_button(&browser, "Requests");
    let series = "document.querySelector('.chart-key[aria-pressed=true]')";
    browser.wait_for(series, RUN_TIMEOUT).unwrap();
    browser.eval(&format!("{series}.click();"), &[]).unwrap();
    browser.wait_for("location.hash.includes('hide=')", RUN_TIMEOUT).unwrap();
    browser.eval("window.old = true; location.reload();", &[]).unwrap();
    let is_hidden = "!window.old && document.querySelector('.chart-key[aria-pressed=false]')";
    browser.wait_for(is_hidden, RUN_TIMEOUT).unwrap();
    click_button(&browser, "Details");
    fill_field(&browser, "filter-op", op);
    fill_field(&browser, "filter-measure", "response");
    let followed = "/measure=.*op=/.test(location.hash) && location.hash";
    let address = browser.wait_for(followed, RUN_TIMEOUT).unwrap();
    assert_eq!(browser.eval("return history.length;", &[]).unwrap(), before);
    browser.eval("location.reload();", &[]).unwrap();
    browser
        .wait_for(&format!("window.fwit && {SELECTED_OPERATIONS_JS} === '{op}'"), RUN_TIMEOUT)
        .unwrap();
    assert_eq!(browser.eval("return location.hash;", &[]).unwrap(), address);
    // Returning from another view also keeps the selection.
    browser.eval("location.hash = '#/runs';", &[]).unwrap();
    browser.wait_for("document.querySelector('.table-runs')", RUN_TIMEOUT).unwrap();
    browser.eval("history.back();", &[]).unwrap();
    browser.wait_for(&format!("{SELECTED_OPERATIONS_JS} === '{op}'"), RUN_TIMEOUT).unwrap();

    // The page shows what the link contains before it is copied.
    click_button(&browser, "Share");
    let link =
        browser.wait_for("document.querySelector('.share-link')?.value", RUN_TIMEOUT).unwrap();
    let link = link.as_str().unwrap().to_string();
    assert!(
        link.len() <= 16_383 && link.starts_with(&page.url("#/link?show=details&measure=")),
        "{link}"
    );
    let dialog_text =
        browser.eval("return document.querySelector('.share').innerText;", &[]).unwrap();
    assert!(dialog_text.as_str().unwrap().contains("no API key"), "{dialog_text}");
    browser.eval("document.querySelector('.share').close();", &[]).unwrap();
    // A worker computes the numbers of the selected operation.
    click_button(&browser, "Summary");
    let selected = format!("{OPERATION_ROWS_JS}.length === 1 && {OPERATION_ROWS_JS}");
    let table = browser.wait_for(&selected, RUN_TIMEOUT).unwrap();

    // Another user's browser.
    let other = Browser::from_pool().unwrap();
    other.open(&link).unwrap();
    other.wait_for("document.querySelector('#plan')", RUN_TIMEOUT).unwrap();
    click_button(&other, "Summary");
    assert_eq!(other.wait_for(&selected, RUN_TIMEOUT).unwrap(), table);
    other.wait_for(&format!("{SELECTED_OPERATIONS_JS} === '{op}'"), RUN_TIMEOUT).unwrap();
    assert_eq!(
        other.eval("return document.querySelector('.key').innerText;", &[]).unwrap(),
        "to be sent"
    );
    click_button(&other, "Keep it in your library");
    other.wait_for(&format!("location.hash.startsWith('#/run/{id}?')"), RUN_TIMEOUT).unwrap();
    click_button(&other, "Details");
    other.wait_for("document.querySelector('.result .labels')", RUN_TIMEOUT).unwrap();
    other.eval("location.hash = '#/runs';", &[]).unwrap();
    other.wait_for(&format!("document.getElementById('row-{id}')"), RUN_TIMEOUT).unwrap();

    // A truncated link, and an invalid one.
    for (cut, reason) in
        [(&link[..link.len() - 300], "cut off"), (&page.url("#/link?run=x"), "no run")]
    {
        other.open("about:blank").unwrap();
        other.open(cut).unwrap();
        let shows_error =
            format!("document.querySelector('[role=alert]')?.innerText.includes('{reason}')");
        other.wait_for(&shows_error, RUN_TIMEOUT).unwrap();
    }
    for browser in [&browser, &other] {
        assert_eq!(browser.take_console_errors().unwrap(), Vec::<String>::new());
    }
}
