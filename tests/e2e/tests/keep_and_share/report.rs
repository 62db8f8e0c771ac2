//! The HTML report as a recipient sees it: opened from a disk, in two browsers.

use std::fs;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use fwit_analysis::run::summary;
use fwit_e2e::axe::{AUDITED_LAYOUTS, AxeAuditor};
use fwit_e2e::{Browser, PageServer};
use fwit_export::{ExportFormat, ExportSelection, export_run};
use fwit_test_support::simulated;
use serde_json::{Value, json};

use crate::support::runs::RUN_TIMEOUT;

/// The cells of the table of operations in an element, row by row.
const TABLE_CELLS_SCRIPT: &str =
    "const rows = document.querySelectorAll(`${args[0]} :is(tbody, tfoot) tr`);
    return [...rows].map((row) => [...row.cells].map((cell) => cell.textContent.trim()));";

/// Number of visible charts, requests that the file made, and whether the page is wider than the
/// window.
const REPORT_STATS_SCRIPT: &str = "const drawn = [...document.querySelectorAll('figure svg')];
    return {
        charts: drawn.filter((svg) => svg.getBoundingClientRect().height > 100).length,
        asked: performance.getEntriesByType('resource').map(({ name }) => name),
        wide: document.documentElement.scrollWidth > innerWidth,
    };";

fn body_rows(rows: &Value) -> Vec<Vec<String>> {
    serde_json::from_value(rows.clone()).unwrap()
}

#[test]
fn the_report_opens_from_a_disk_and_has_the_pages_numbers() {
    let file = simulated::sample_run_file(20.0);
    let view = summary::build_run_view(&file);
    let report =
        export_run(ExportFormat::HtmlReport, &file, &view, &ExportSelection::default()).unwrap();
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join(report.name);
    fs::write(&path, report.text).unwrap();
    let address = url::Url::from_file_path(&path).unwrap();

    let page = PageServer::serve().unwrap();
    let browser = Browser::start_headless_shell().unwrap();
    browser.open(&page.url("#/runs")).unwrap();
    browser.wait_for("window.fwit", RUN_TIMEOUT).unwrap();
    let text = serde_json::to_string(&file).unwrap();
    browser.eval("location.hash = `#/run/${await fwit.open(args[0])}`;", &[json!(text)]).unwrap();
    crate::support::clicks::open_detail(&browser, "operations");
    let table = "[aria-label=\"Latency by operation\"]";
    browser.wait_for(&format!("document.querySelector('{table} tbody tr')"), RUN_TIMEOUT).unwrap();
    let expected = body_rows(&browser.eval(TABLE_CELLS_SCRIPT, &[json!(table)]).unwrap());
    assert!(expected.len() > 5 && expected[0].len() > 5, "{expected:?}");

    let assert_report_matches = |browser: &Browser| {
        browser.open(address.as_str()).unwrap();
        let rows = browser.eval(TABLE_CELLS_SCRIPT, &[json!("#operations .table-scroll")]).unwrap();
        assert_eq!(body_rows(&rows)[..expected.len()], expected);
        let seen = browser.eval(REPORT_STATS_SCRIPT, &[]).unwrap();
        assert!(seen["charts"].as_u64().unwrap() >= 8, "{seen}");
        assert_eq!((&seen["asked"], &seen["wide"]), (&json!([]), &json!(false)));
    };
    assert_report_matches(&browser);
    assert_eq!(browser.take_console_errors().unwrap(), Vec::<String>::new());
    if let Some(axe) = AxeAuditor::install().unwrap() {
        let violations =
            axe.find_serious_violations_across_layouts(&browser, &AUDITED_LAYOUTS[..2]).unwrap();
        assert!(violations.is_empty(), "{}", violations.join("\n"));
    }
    if let Some(firefox) = Browser::start_firefox().unwrap() {
        assert_report_matches(&firefox);
    }
}

/// Returns the headline, the reason and the figures of the tiles.
const FIRST_SCREEN_SCRIPT: &str =
    "return [...document.querySelectorAll('h1.answer, h1 + .outcome, .board .tile-value')]
    .map((part) => part.textContent);";

/// Keeps only letters and digits, because the output formats wrap and escape text differently.
fn alphanumeric_only(text: &str) -> String {
    let text = text.replace("&lt;", "").replace("&gt;", "").replace("&#39;", "");
    text.chars().filter(|c| c.is_alphanumeric()).collect()
}

#[test]
fn first_screen_matches_in_page_html_markdown_and_terminal() {
    let page = PageServer::serve().unwrap();
    let browser = Browser::start_headless_shell().unwrap();
    let folder = tempfile::tempdir().unwrap();
    let root = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    let run = folder.path().join("run.json");
    fs::write(&run, serde_json::to_string(&simulated::sample_run_file(20.0)).unwrap()).unwrap();
    let others = [
        "crates/import/tests/fixtures/jmeter/mix.csv.jtl",
        "tools/builder/runs/sticky-or-not.json.gz",
    ];
    for path in [run].into_iter().chain(others.map(|file| root.join(file))) {
        browser.open("about:blank").unwrap();
        browser.open(&page.url("#/runs")).unwrap();
        browser.wait_for("window.fwit", RUN_TIMEOUT).unwrap();
        let open = "window.saved = [];
            URL.createObjectURL = (blob) => { saved.push(blob); return 'data:,'; };
            const [id] = await fwit.import(await (await fetch(args[0])).blob(), { name: args[1] });
            location.hash = `#/${args[1].endsWith('.gz') ? 'experiment' : 'run'}/${id}`;";
        let data = format!("data:;base64,{}", BASE64.encode(fs::read(&path).unwrap()));
        browser.eval(open, &[json!(data), json!(path.file_name().unwrap().to_str())]).unwrap();
        browser.wait_for("document.querySelector('.answer')", RUN_TIMEOUT).unwrap();
        let first_screen = browser.eval(FIRST_SCREEN_SCRIPT, &[]).unwrap();
        let save = "for (const button of document.querySelectorAll('.acts button'))
            if (/HTML|Markdown/.test(button.textContent)) button.click();";
        browser.eval(save, &[]).unwrap();
        browser
            .wait_for(
                "saved.length === 2 && saved.sort((a, b) => a.type.localeCompare(b.type))",
                RUN_TIMEOUT,
            )
            .unwrap();
        let parse =
            "const document = new DOMParser().parseFromString(await saved[0].text(), 'text/html');";
        let mut of_report = browser.eval(&format!("{parse} {FIRST_SCREEN_SCRIPT}"), &[]).unwrap();
        // The page has the first sentence of the reason there, and the others under “Further findings”.
        let [reason, of_page] = [&of_report, &first_screen].map(|it| it[1].as_str().unwrap());
        if let Some(further) = reason.strip_prefix(&format!("{of_page} ")) {
            let text = browser.eval("return document.body.textContent;", &[]).unwrap();
            assert!(text.as_str().unwrap().contains(further), "{further}");
            of_report[1] = first_screen[1].clone();
        }
        assert_eq!(of_report, first_screen);
        let markdown = browser.eval("return saved[1].text();", &[]).unwrap();
        let mut show = std::process::Command::new(std::env::var_os("FWIT_BIN").unwrap());
        let terminal =
            String::from_utf8(show.args(["show", "--details"]).arg(&path).output().unwrap().stdout)
                .unwrap();
        let first_screen: Vec<String> = serde_json::from_value(first_screen).unwrap();
        assert!(first_screen.len() >= 4, "{first_screen:?}");
        for written in [markdown.as_str().unwrap(), &terminal] {
            let text = alphanumeric_only(written);
            for part in &first_screen {
                assert!(text.contains(&alphanumeric_only(part)), "{part}\n{written}");
            }
        }
    }
}
