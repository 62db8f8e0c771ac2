//! The HTML report as a recipient sees it: opened from a disk, in two browsers.

use std::fs;

use fwit_e2e::axe::Axe;
use fwit_e2e::{Browser, Page};
use fwit_export::{Choice, Form, export};
use fwit_report::run::summary;
use serde_json::{Value, json};

use crate::runs::PATIENCE;

use fwit_test_support::simulated;

/// The cells of the table of operations in an element, row by row.
const CELLS: &str = "const rows = document.querySelectorAll(`${args[0]} tr`);
    return [...rows].map((row) => [...row.cells].map((cell) => cell.innerText.trim()));";

/// Number of visible charts, requests that the file made, and whether the page is wider than the
/// window.
const SEEN: &str = "const drawn = [...document.querySelectorAll('figure svg')];
    return {
        charts: drawn.filter((svg) => svg.getBoundingClientRect().height > 100).length,
        asked: performance.getEntriesByType('resource').map(({ name }) => name),
        wide: document.documentElement.scrollWidth > innerWidth,
    };";

/// The rows without the header, which differs because the page's headers have sort buttons.
fn figures(rows: &Value) -> Vec<Vec<String>> {
    let rows: Vec<Vec<String>> = serde_json::from_value(rows.clone()).unwrap();
    rows.into_iter().skip(1).collect()
}

#[test]
fn the_report_opens_from_a_disk_and_has_the_pages_numbers() {
    let file = simulated::file(60.0);
    let view = summary::view(&file);
    let report = export(Form::Report, &file, &view, &Choice::default()).unwrap();
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join(report.name);
    fs::write(&path, report.text).unwrap();
    let address = url::Url::from_file_path(&path).unwrap();

    let (page, browser) = (Page::serve().unwrap(), Browser::start().unwrap());
    browser.open(&page.url("#/runs")).unwrap();
    browser.wait("window.fwit", PATIENCE).unwrap();
    let text = serde_json::to_string(&file).unwrap();
    browser.eval("location.hash = `#/run/${await fwit.open(args[0])}`;", &[json!(text)]).unwrap();
    let table = "[aria-label=\"Latency by operation\"]";
    browser.wait(&format!("document.querySelector('{table} tbody tr')"), PATIENCE).unwrap();
    let wanted = figures(&browser.eval(CELLS, &[json!(table)]).unwrap());
    assert!(wanted.len() > 5 && wanted[0].len() > 5, "{wanted:?}");

    let opened = |browser: &Browser| {
        browser.open(address.as_str()).unwrap();
        let rows = browser.eval(CELLS, &[json!("#operations .scroll")]).unwrap();
        assert_eq!(figures(&rows)[..wanted.len()], wanted);
        let seen = browser.eval(SEEN, &[]).unwrap();
        assert!(seen["charts"].as_u64().unwrap() >= 8, "{seen}");
        assert_eq!((&seen["asked"], &seen["wide"]), (&json!([]), &json!(false)));
    };
    opened(&browser);
    assert_eq!(browser.console_errors().unwrap(), Vec::<String>::new());
    if let Some(axe) = Axe::ready().unwrap() {
        let wrong = axe.look_everywhere(&browser, false).unwrap();
        assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    }
    if let Some(firefox) = Browser::firefox().unwrap() {
        opened(&firefox);
    }
}
