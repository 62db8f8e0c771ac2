//! The page's program has two files, and the workers' program is a third. Each may arrive late, or
//! in another version.

use std::fs;
use std::process::Command;

use fwit_e2e::{Browser, Page};

use serde_json::json;

use crate::runs::PATIENCE;

const LINK: &str = include_str!("../../fixtures/formats/link-1.txt");

#[test]
fn a_link_shows_its_result_before_the_second_file_and_it_stays_in_place() {
    let (page, browser) = (Page::serve().unwrap(), Browser::start().unwrap());
    let hold = "const real = fetch, held = new Promise((go) => (window.release = go));
        window.fetch = (url, ...more) => (/split_rest/.test(url) ? held : Promise.resolve()).then(() => real(url, ...more));";
    browser.devtools("Page.addScriptToEvaluateOnNewDocument", &json!({ "source": hold })).unwrap();
    browser.open(&page.url(&format!("#/link?run={}", LINK.trim()))).unwrap();
    let shown = || {
        browser.wait("document.querySelector('.chart-data-canvas[width]')", PATIENCE).unwrap();
        let read = "return ['h1', '.answer', '.tiles', '.chart-plot'].map((selector) => document.querySelector(selector))
            .map((element) => [element.innerText, Math.round(element.getBoundingClientRect().top)]);";
        browser.eval(read, &[]).unwrap()
    };
    let first = shown();
    assert_eq!(
        browser.eval("const has = !!window.fwit; release(); return has;", &[]).unwrap(),
        false
    );
    browser.wait("window.fwit", PATIENCE).unwrap();
    assert_eq!(shown(), first);

    // Tabs are built when they are opened. A printed page has all, with their charts drawn.
    let charts = "const all = [...document.querySelectorAll('.tab-parts .chart-data-canvas')];
        return [all.length, all.filter((canvas) => canvas.hasAttribute('width')).length];";
    assert_eq!(browser.eval(charts, &[]).unwrap(), json!([0, 0]));
    let count = format!(
        "addEventListener('afterprint', () => (window.printed = (() => {{ {charts} }})()));"
    );
    browser.eval(&count, &[]).unwrap();
    browser.devtools("Page.printToPDF", &json!({})).unwrap();
    let printed = browser.wait("window.printed", PATIENCE).unwrap();
    assert!(printed[0].as_u64() > Some(3) && printed[0] == printed[1], "{printed}");
    assert_eq!(browser.console_errors().unwrap(), Vec::<String>::new());
}

#[test]
fn a_links_result_stays_if_the_second_file_fails() {
    let (page, browser) = (Page::serve().unwrap(), Browser::start().unwrap());
    let fail = "const real = fetch, failed = new Promise((go) => (window.fail = go));
        window.fetch = (url, ...more) => /split_rest/.test(url) ? failed.then(() => new Response('', { status: 404 })) : real(url, ...more);";
    browser.devtools("Page.addScriptToEvaluateOnNewDocument", &json!({ "source": fail })).unwrap();
    browser.open(&page.url(&format!("#/link?run={}", LINK.trim()))).unwrap();
    browser.wait("document.querySelector('.result .tiles')", PATIENCE).unwrap();
    browser.eval("fail(); return 0;", &[]).unwrap();
    browser.wait("document.querySelector('.panic')", PATIENCE).unwrap();
    assert_eq!(
        browser.eval("return !!document.querySelector('.result .tiles');", &[]).unwrap(),
        true
    );
}

#[test]
fn a_link_opens_without_workers_and_workers_of_another_build_are_refused() {
    let folder = tempfile::tempdir().unwrap();
    let copy = folder.path().join("page");
    assert!(
        Command::new("cp")
            .arg("-r")
            .args([&Page::built().unwrap(), &copy])
            .status()
            .unwrap()
            .success()
    );
    let mut paths =
        fs::read_dir(&copy).unwrap().map(|entry| entry.unwrap().path().join("fwit-worker_bg.wasm"));
    let program = paths.find(|path| path.exists()).unwrap();
    let (mut bytes, build) = (fs::read(&program).unwrap(), b"fwit-messages-");
    let at = bytes.windows(build.len()).position(|part| part == build).unwrap();
    bytes[at] = b'F';
    fs::write(program, bytes).unwrap();

    let (page, browser) = (Page::serve_folder(&copy).unwrap(), Browser::start().unwrap());
    let link = LINK.trim();
    browser.open(&page.url(&format!("#/link?run={link}"))).unwrap();
    browser.wait("window.fwit && document.querySelector('.chart-plot')", PATIENCE).unwrap();
    let error = browser
        .eval("return fwit.start(fwit.preset('three regions')).then(() => '', String);", &[])
        .unwrap();
    assert!(error.as_str().unwrap().contains("another build"), "{error}");
}
