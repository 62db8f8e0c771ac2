//! An experiment file that has not run yet opens as text, can be edited, and starts.

use fwit_e2e::{Browser, PageServer};
use serde_json::json;

use crate::read_results::dashboard::{text_of, wait};
use crate::support::clicks::{click_button, fill_field};

#[test]
fn an_experiment_file_can_be_edited_as_text_and_started() {
    let page = PageServer::serve().unwrap();
    let browser = Browser::from_pool().unwrap();
    browser.open(&page.url("#/runs")).unwrap();
    wait(&browser, "window.fwit");
    let file = json!({ "format": "fwit-experiment", "version": 1, "name": "from a file",
        "base": { "cluster": { "dialect": "sim", "sim": { "preset": "busy leader" } } },
        "arms": [{ "name": "few", "changes": { "load.entities": 5 } }, { "name": "many", "changes": {} }] });
    browser.eval("await fwit.import(new Blob([args[0]]), { name: 'x.json' }); location.hash = '#/experiment';", &[file.to_string().into()]).unwrap();
    let text = wait(&browser, "document.getElementById('x-text')?.value");

    fill_field(&browser, "x-text", "{ \"arms\": ");
    click_button(&browser, "Start");
    wait(&browser, "document.activeElement.matches('#start-sentence.wrong')");
    fill_field(&browser, "x-text", &text.as_str().unwrap().replace("\"few\"", "\"edited\""));
    fill_field(&browser, "x-pairs", "6");
    fill_field(&browser, "x-p50", "7,5");
    click_button(&browser, "Start");
    assert!(text_of(&browser, ".experiment .keys").contains("edited"));
    let saved = browser.eval("return fwit.run(location.hash.split('/').pop());", &[]).unwrap();
    assert_eq!(
        (saved["periods"].as_array().unwrap().len(), &saved["margins"]["p50"]),
        (12, &json!(0.075))
    );
    assert_eq!(browser.take_console_errors().unwrap(), Vec::<String>::new());
}
