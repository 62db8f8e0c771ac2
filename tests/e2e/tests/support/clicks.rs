//! Helpers that simulate a user of the page, who clicks buttons and fills in fields.

use fwit_e2e::Browser;
use fwit_e2e::keyboard::Keyboard;
use serde_json::json;

use crate::support::runs::RUN_TIMEOUT;

/// An expression that shows the runs of all tests and groups in the list.
pub const EXPAND_ROWS_JS: &str =
    "document.querySelectorAll('.group [aria-expanded=false]').forEach((b) => b.click())";

/// Clicks the button with this label, once it is enabled.
pub fn click_button(browser: &Browser, label: &str) {
    let button = format!(
        "[...document.querySelectorAll('button')].find((b) => !b.disabled
            && (b.querySelector('span') ?? b).textContent.trim() === '{label}')"
    );
    browser.wait_for(&button, RUN_TIMEOUT).unwrap();
    browser.eval(&format!("{button}.click();"), &[]).unwrap();
}

pub fn show_all_tabs(browser: &Browser) {
    browser.wait_for("document.querySelector('.tab')", RUN_TIMEOUT).unwrap();
    browser.eval(fwit_e2e::SHOW_ALL_TABS_JS, &[]).unwrap();
}

/// Opens a folded section of the Details tab.
pub fn open_detail(browser: &Browser, id: &str) {
    click_button(browser, "Details");
    browser.wait_for(&format!("document.getElementById('{id}')"), RUN_TIMEOUT).unwrap();
    browser.eval("document.getElementById(args[0]).open = true;", &[id.into()]).unwrap();
}

/// The ID of the start screen's box.
pub const BOX: &str = "f-cluster-nodes";

/// Chooses a part of a segmented control.
pub fn choose(browser: &Browser, label: &str) {
    let found = format!(
        "[...document.querySelectorAll('.switch label')].find((l) => l.innerText === '{label}')"
    );
    browser.wait_for(&found, RUN_TIMEOUT).unwrap();
    browser.eval(&format!("{found}.click();"), &[]).unwrap();
}

/// Fills in a field, or selects an option.
pub fn fill_field(browser: &Browser, id: &str, text: &str) {
    let script = "const field = document.getElementById(args[0]);
        const set = Object.getOwnPropertyDescriptor(Object.getPrototypeOf(field), 'value').set;
        set.call(field, args[1]);
        field.dispatchEvent(new Event('input', { bubbles: true }));
        field.dispatchEvent(new Event('change', { bubbles: true }));";
    browser.eval(script, &[id.into(), text.into()]).unwrap();
}

/// Replaces the text of a field key by key. The field keeps the focus.
pub fn type_into(browser: &Browser, id: &str, text: &str) {
    let focus = format!(
        "((field) => {{
            for (let fold = field?.closest('details'); fold; fold = fold.parentElement.closest('details')) fold.open = true;
            field?.focus();
            return field && document.activeElement === field;
        }})(document.getElementById('{id}'))"
    );
    browser.wait_for(&focus, RUN_TIMEOUT).unwrap();
    Keyboard(browser).replace_text(text).unwrap();
}

pub fn leave_field(browser: &Browser) {
    browser.eval("document.activeElement.blur();", &[]).unwrap();
}

pub fn value_of(browser: &Browser, id: &str) -> String {
    let script = format!("((field) => field && [field.value])(document.getElementById('{id}'))");
    browser.wait_for(&script, RUN_TIMEOUT).unwrap()[0].as_str().unwrap().into()
}

/// Waits until the page's text has this part.
pub fn wait_for_text(browser: &Browser, text: &str) {
    browser
        .wait_for(&format!("document.body.innerText.includes({})", json!(text)), RUN_TIMEOUT)
        .unwrap();
}

/// Reloads the page without the question that it asks during a run.
pub fn reload(browser: &Browser) {
    let script = "addEventListener('beforeunload', (e) => e.stopImmediatePropagation(), true);
        window.isOld = true;
        setTimeout(() => location.reload());";
    browser.eval(script, &[]).unwrap();
    browser
        .wait_for("!window.isOld && window.fwit && document.querySelector('main')", RUN_TIMEOUT)
        .unwrap();
}
