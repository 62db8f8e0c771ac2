//! The set-up of an experiment, with variants defined by fields of the plan or as text.

use fwit_e2e::{Browser, PageServer};
use serde_json::json;

use crate::runs::RUN_TIMEOUT;

/// Fills in a field or selects an option, then leaves the field.
fn fill_field(browser: &Browser, id: &str, text: &str) {
    let script = "const field = document.getElementById(args[0]);
        field.value = args[1];
        for (const name of ['input', 'change']) {
            field.dispatchEvent(new Event(name, { bubbles: true }));
        }";
    browser.eval(script, &[json!(id), json!(text)]).unwrap();
}

fn click_button(browser: &Browser, label: &str) {
    let script = "[...document.querySelectorAll('main button')]
        .find((button) => button.innerText.trim() === args[0]).click();";
    browser.eval(script, &[json!(label)]).unwrap();
}

/// The field's label, value, placeholder, and error message.
fn read_label_value_placeholder_error(browser: &Browser, id: &str) -> [String; 4] {
    let script = "const field = document.getElementById(args[0]);
        const told = (field.getAttribute('aria-describedby') ?? '').split(' ')
            .filter((id) => id.endsWith('-problem'))
            .map((id) => document.getElementById(id).innerText);
        return [field.labels[0].textContent, field.value, field.placeholder ?? '', told.join()];";
    serde_json::from_value(browser.eval(script, &[json!(id)]).unwrap()).unwrap()
}

#[test]
fn variants_can_be_edited_as_table_or_text_without_loss() {
    let (page, browser) = (PageServer::serve().unwrap(), Browser::from_pool().unwrap());
    browser.open("about:blank").unwrap();
    browser.open(&page.url("#/?preset=busy leader")).unwrap();
    browser.wait_for("window.fwit && location.hash === '#/'", RUN_TIMEOUT).unwrap();
    browser.eval("location.hash = '#/experiment';", &[]).unwrap();
    browser.wait_for("document.getElementById('x-arms')", RUN_TIMEOUT).unwrap();
    click_button(&browser, "Twice the clients?");
    browser.wait_for("document.getElementById('x-arms-1-load-entities')", RUN_TIMEOUT).unwrap();
    assert_eq!(
        read_label_value_placeholder_error(&browser, "x-arms-1-load-entities"),
        ["Clients, Variant 2", "100", "plan: 50", ""]
    );
    assert_eq!(
        read_label_value_placeholder_error(&browser, "x-arms-1-name"),
        ["Name, Variant 2", "", "100 clients", ""]
    );

    // The first cell of an added field gets the focus. Its error messages are the same as in the
    // plan form.
    fill_field(&browser, "x-add", "mix.get");
    click_button(&browser, "Add");
    browser.wait_for("document.activeElement.id === 'x-arms-0-mix-get'", RUN_TIMEOUT).unwrap();
    fill_field(&browser, "x-arms-1-mix-get", "-1");
    let wrong = "document.querySelector('#x-arms-1-mix-get[aria-invalid=true]')";
    browser.wait_for(wrong, RUN_TIMEOUT).unwrap();
    let [.., problem] = read_label_value_placeholder_error(&browser, "x-arms-1-mix-get");
    assert_eq!(problem, "“-1” is not a whole number from 0 up");
    click_button(&browser, "Start");
    browser.wait_for("document.activeElement.id === 'x'", RUN_TIMEOUT).unwrap();
    click_button(&browser, "Variant 2, Weight of get");
    browser.wait_for("document.activeElement.id === 'x-arms-1-mix-get'", RUN_TIMEOUT).unwrap();
    fill_field(&browser, "x-arms-1-mix-get", "3");

    // Changes that are not in the table of fields are kept as text.
    click_button(&browser, "As text");
    browser.wait_for("document.getElementById('x-arms-1-changes')?.value", RUN_TIMEOUT).unwrap();
    let text = "load.entities = 100\nmix.get = 3\ncluster.sim.drift.per_minute = 1.01";
    fill_field(&browser, "x-arms-1-changes", text);
    click_button(&browser, "As a table");
    browser.wait_for("document.getElementById('x-arms-1-mix-get')", RUN_TIMEOUT).unwrap();
    let other = "document.getElementById('x-arms-1-changes').innerText.includes('per_minute')";
    browser.wait_for(other, RUN_TIMEOUT).unwrap();
    fill_field(&browser, "x-arms-1-load-entities", "60");
    click_button(&browser, "As text");
    browser.wait_for("document.getElementById('x-arms-1-changes')?.value", RUN_TIMEOUT).unwrap();
    let [_, changes_text, ..] = read_label_value_placeholder_error(&browser, "x-arms-1-changes");
    assert_eq!(changes_text, text.replace("100", "60"));

    // Variants without a name are named after their differences.
    click_button(&browser, "As a table");
    fill_field(&browser, "x-design-pairs", "6");
    click_button(&browser, "Start");
    browser.wait_for("location.hash.startsWith('#/experiment/')", RUN_TIMEOUT).unwrap();
    browser.wait_for("document.querySelector('article.experiment')", RUN_TIMEOUT).unwrap();
    let page_text = browser.eval("return document.querySelector('article').textContent;", &[]);
    let page_text = page_text.unwrap().as_str().unwrap().to_string();
    for name in ["50 clients, get 1", "60 clients, get 3"] {
        assert!(page_text.contains(name), "{name} in {page_text}");
    }
    assert_eq!(browser.take_console_errors().unwrap(), Vec::<String>::new());
}
