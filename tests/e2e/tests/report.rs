//! The HTML report as a recipient sees it: opened from a disk, in two browsers.

use std::fs;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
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
    let file = simulated::file(20.0);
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
        let rows = browser.eval(CELLS, &[json!("#operations .table-scroll")]).unwrap();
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

/// The answer, the warnings and the numbers of a first screen, without columns that a terminal may
/// drop.
const FIRST_SCREEN: &str =
    "return [...document.querySelectorAll(`.first-screen :is(.answer, .outcome,
    p.verdict, .verdict > summary, .tile-value, .node-state, td:not(.spare))`)]
    .map((part) => (part.matches('td') ? part.firstChild : part).textContent);";

/// Only letters and digits: writers wrap and escape differently.
fn bare(text: &str) -> String {
    let text = text.replace("&lt;", "").replace("&gt;", "").replace("&#39;", "");
    text.chars().filter(|c| c.is_alphanumeric()).collect()
}

#[test]
fn page_report_markdown_and_terminal_begin_alike() {
    let (page, browser) = (Page::serve().unwrap(), Browser::start().unwrap());
    let folder = tempfile::tempdir().unwrap();
    let root = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("../../crates");
    let run = folder.path().join("run.json");
    fs::write(&run, serde_json::to_string(&simulated::file(20.0)).unwrap()).unwrap();
    let others = ["import/tests/fixtures/jmeter/mix.csv.jtl", "builder/runs/sticky-or-not.json.gz"];
    for path in [run].into_iter().chain(others.map(|file| root.join(file))) {
        browser.open("about:blank").unwrap();
        browser.open(&page.url("#/runs")).unwrap();
        browser.wait("window.fwit", PATIENCE).unwrap();
        let open = "window.saved = [];
            URL.createObjectURL = (blob) => { saved.push(blob); return 'data:,'; };
            const [id] = await fwit.import(await (await fetch(args[0])).blob(), { name: args[1] });
            location.hash = `#/${args[1].endsWith('.gz') ? 'experiment' : 'run'}/${id}`;";
        let data = format!("data:;base64,{}", BASE64.encode(fs::read(&path).unwrap()));
        browser.eval(open, &[json!(data), json!(path.file_name().unwrap().to_str())]).unwrap();
        browser.wait("document.querySelector('.answer')", PATIENCE).unwrap();
        let shown = browser.eval(FIRST_SCREEN, &[]).unwrap();
        let save = "for (const button of document.querySelectorAll('.acts button'))
            if (/HTML|Markdown/.test(button.textContent)) button.click();";
        browser.eval(save, &[]).unwrap();
        browser.wait("saved.length === 2", PATIENCE).unwrap();
        let parse =
            "const document = new DOMParser().parseFromString(await saved[0].text(), 'text/html');";
        assert_eq!(browser.eval(&format!("{parse} {FIRST_SCREEN}"), &[]).unwrap(), shown);
        let markdown = browser.eval("return saved[1].text();", &[]).unwrap();
        let mut show = std::process::Command::new(std::env::var_os("FWIT_BIN").unwrap());
        let terminal =
            String::from_utf8(show.arg("show").arg(&path).output().unwrap().stdout).unwrap();
        let shown: Vec<String> = serde_json::from_value(shown).unwrap();
        assert!(shown.len() >= 5, "{shown:?}");
        for written in [markdown.as_str().unwrap(), &terminal] {
            let mut rest = bare(written);
            for part in &shown {
                let at = rest.find(&bare(part)).unwrap_or_else(|| panic!("{part}\n{written}"));
                rest.drain(..at + bare(part).len());
            }
        }
    }
}
