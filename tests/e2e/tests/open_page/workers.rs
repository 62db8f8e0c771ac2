//! The page's WebAssembly module is split into two files, and the workers' module is a third. Each
//! may arrive late, or be from another build.

use std::fs;
use std::process::Command;

use fwit_e2e::{Browser, PageServer};
use serde_json::json;

use crate::support::runs::RUN_TIMEOUT;

const RUN_LINK: &str = include_str!("../../../fixtures/formats/link-1.txt");

/// Delays the second WebAssembly file until `release()` is called.
const HOLD_SECOND_FILE_JS: &str = "const real = fetch, held = new Promise((go) => (window.release = go));
        window.fetch = (url, ...more) => (/split_rest/.test(url) ? held : Promise.resolve()).then(() => real(url, ...more));";

#[test]
fn linked_result_renders_before_second_wasm_file_without_layout_shift() {
    let page = PageServer::serve().unwrap();
    let browser = Browser::start_headless_shell().unwrap();
    browser
        .send_devtools_command(
            "Page.addScriptToEvaluateOnNewDocument",
            &json!({ "source": HOLD_SECOND_FILE_JS }),
        )
        .unwrap();
    browser.open(&page.url(&format!("#/link?run={}", RUN_LINK.trim()))).unwrap();
    let read_layout = || {
        browser
            .wait_for("document.querySelector('.chart-data-canvas[width]')", RUN_TIMEOUT)
            .unwrap();
        let read = "return ['.key', '.answer', '.tiles', '.chart-plot'].map((selector) => document.querySelector(selector))
            .map((element) => [element.innerText, Math.round(element.getBoundingClientRect().top)]);";
        browser.eval(read, &[]).unwrap()
    };
    let first = read_layout();
    assert_eq!(
        browser.eval("const has = !!window.fwit; release(); return has;", &[]).unwrap(),
        false
    );
    browser.wait_for("window.fwit", RUN_TIMEOUT).unwrap();
    assert_eq!(read_layout(), first);

    // Tabs are built when they are opened. A printed page has all tabs, with their charts drawn.
    let charts = "const all = [...document.querySelectorAll('.tab-parts .chart-data-canvas')];
        return [all.length, all.filter((canvas) => canvas.hasAttribute('width')).length];";
    assert_eq!(browser.eval(charts, &[]).unwrap()[0], 1);
    let count = format!(
        "addEventListener('beforeprint', () => (window.printed = (() => {{ {charts} }})()));"
    );
    browser.eval(&count, &[]).unwrap();
    browser.send_devtools_command("Page.printToPDF", &json!({})).unwrap();
    let printed = browser.wait_for("window.printed", RUN_TIMEOUT).unwrap();
    assert!(printed[0].as_u64() > Some(3) && printed[0] == printed[1], "{printed}");
    assert_eq!(browser.take_console_errors().unwrap(), Vec::<String>::new());
}

#[test]
fn linked_comparison_has_its_charts_before_the_second_wasm_file() {
    let page = PageServer::serve().unwrap();
    let browser = Browser::start_headless_shell().unwrap();
    browser.resize_viewport(1280, 800).unwrap();
    browser
        .send_devtools_command(
            "Page.addScriptToEvaluateOnNewDocument",
            &json!({ "source": HOLD_SECOND_FILE_JS }),
        )
        .unwrap();
    let run = RUN_LINK.trim();
    browser
        .open(&page.url(&format!("#/compare/a,b?kind=writes&names=old,new&from={run},{run}")))
        .unwrap();
    let charts = "document.querySelector('.chart-data-canvas[width]')
        && [...document.querySelectorAll('.chart-sentence')].slice(0, 2).map((p) => p.textContent)";
    let first = browser.wait_for(charts, RUN_TIMEOUT).unwrap();
    assert_eq!(
        browser.eval("const has = !!window.fwit; release(); return has;", &[]).unwrap(),
        false
    );
    browser
        .wait_for("document.querySelector('.compare .dashboard[aria-busy=false]')", RUN_TIMEOUT)
        .unwrap();
    assert_eq!(browser.wait_for(charts, RUN_TIMEOUT).unwrap(), first);
}

#[test]
fn linked_result_stays_if_second_wasm_file_fails() {
    let page = PageServer::serve().unwrap();
    let browser = Browser::start_headless_shell().unwrap();
    let fail = "const real = fetch, failed = new Promise((go) => (window.fail = go));
        window.fetch = (url, ...more) => /split_rest/.test(url) ? failed.then(() => new Response('', { status: 404 })) : real(url, ...more);";
    browser
        .send_devtools_command("Page.addScriptToEvaluateOnNewDocument", &json!({ "source": fail }))
        .unwrap();
    browser.open(&page.url(&format!("#/link?run={}", RUN_LINK.trim()))).unwrap();
    browser.wait_for("document.querySelector('.preview .tiles')", RUN_TIMEOUT).unwrap();
    browser.eval("fail(); return 0;", &[]).unwrap();
    browser.wait_for("document.querySelector('.panic')", RUN_TIMEOUT).unwrap();
    assert_eq!(
        browser.eval("return !!document.querySelector('.preview .tiles');", &[]).unwrap(),
        true
    );
}

#[test]
fn link_opens_without_workers_and_mismatched_workers_are_rejected() {
    let folder = tempfile::tempdir().unwrap();
    let copy = folder.path().join("page");
    assert!(
        Command::new("cp")
            .arg("-r")
            .args([&PageServer::dist_folder().unwrap(), &copy])
            .status()
            .unwrap()
            .success()
    );
    let mut paths =
        fs::read_dir(&copy).unwrap().map(|entry| entry.unwrap().path().join("fwit-worker_bg.wasm"));
    let worker_wasm = paths.find(|path| path.exists()).unwrap();
    let mut bytes = fs::read(&worker_wasm).unwrap();
    let build = b"fwit-messages-";
    let at = bytes.windows(build.len()).position(|part| part == build).unwrap();
    bytes[at] = b'F';
    fs::write(worker_wasm, bytes).unwrap();

    let page = PageServer::serve_folder(&copy).unwrap();
    let browser = Browser::start_headless_shell().unwrap();
    let link = RUN_LINK.trim();
    browser.open(&page.url(&format!("#/link?run={link}"))).unwrap();
    browser.wait_for("window.fwit && document.querySelector('.chart-plot')", RUN_TIMEOUT).unwrap();
    let error = browser
        .eval("return fwit.start(fwit.preset('three regions')).then(() => '', String);", &[])
        .unwrap();
    assert!(error.as_str().unwrap().contains("another build"), "{error}");
}
