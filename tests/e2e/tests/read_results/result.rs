//! The result page: selecting a time range, and exporting the run. What the page shows and saves
//! equals what the crates compute natively from the same file.

use std::process::Command;

use fwit_analysis::run::select::{RunSelection, build_selection_view};
use fwit_analysis::run::view::{Measure, RunView};
use fwit_e2e::{Browser, PageServer, PythonEnv, npm};
use fwit_export::{
    ExportFormat, ExportSelection, embed_files_in_report, export_run, pack_file_for_report,
    render_html_report,
};
use fwit_plan::plan::{preset_plan, serialization};
use fwit_quantities::units::Micros;
use fwit_run_file::format::RunFile;
use fwit_view_model::document::RunFilters;
use fwit_view_model::document::run::run_document;

use crate::support::clicks::click_button;
use crate::support::runs::{RUN_TIMEOUT, start_run, wait_for_run};

#[test]
fn selection_and_all_exports_match_native_output() {
    let page = PageServer::serve().unwrap();
    let browser = Browser::from_pool().unwrap();
    browser.open(&page.url("#/runs")).unwrap();
    browser.wait_for("window.fwit", RUN_TIMEOUT).unwrap();
    let mut plan = preset_plan("busy leader").unwrap();
    plan.load.warmup = Micros::from_secs(10.0);
    plan.load.duration = Micros::from_secs(50.0);
    start_run(&browser, &serde_json::from_str(&serialization::plan_to_json(&plan)).unwrap());
    let (_, file, view) = wait_for_run(&browser);
    browser.eval(&format!("location.hash = '#/run/{}';", view.file.id), &[]).unwrap();
    browser.wait_for("document.querySelector('.filter-bar')", RUN_TIMEOUT).unwrap();

    // When the focused button disappears, the focus stays in the view.
    let rename = "document.querySelector('[aria-label=\"Rename this run\"]')";
    browser.eval(&format!("{rename}.click();"), &[]).unwrap();
    browser.wait_for("document.activeElement.matches('.rename input')", RUN_TIMEOUT).unwrap();
    browser
        .eval(
            "const cancel = document.querySelector('.rename [type=button]'); cancel.focus(); cancel.click();",
            &[],
        )
        .unwrap();
    browser
        .wait_for(&format!("{rename} && document.activeElement.matches('main *')"), RUN_TIMEOUT)
        .unwrap();

    // Select the range from the third value to the seventh with the keyboard, and zoom into it.
    let keys = "const plot = document.querySelector('.board .chart-plot');
        const key = (key, shiftKey = false) =>
            plot.dispatchEvent(new KeyboardEvent('keydown', { key, shiftKey, bubbles: true }));
        plot.scrollIntoView(); plot.focus();
        // The cursor moves once the chart is drawn.
        while (!plot.closest('figure').querySelector('.chart-place')) {
            key('Home');
            await new Promise(requestAnimationFrame);
        }
        key('ArrowRight'); key('ArrowRight');
        for (let i = 0; i < 4; i++) key('ArrowRight', true);
        key('Enter');";
    browser.eval(keys, &[]).unwrap();
    let is_filtered = "document.querySelector('.result.is-part')";
    browser
        .wait_for(&format!("location.hash.includes('at=12-17') && {is_filtered}"), RUN_TIMEOUT)
        .unwrap();
    let selection = RunSelection { seconds: Some((12, 17)), ..RunSelection::default() };
    let part = build_selection_view(&file, &selection);
    let document =
        run_document(&view, RunFilters { selection: Some(&part), ..RunFilters::default() });
    let tiles = document.board.into_iter().flat_map(|column| column.tiles);
    let values = "return [...document.querySelectorAll('.board .tile-value')].map((tile) => tile.textContent);";
    assert_eq!(
        browser.eval(values, &[]).unwrap(),
        tiles.map(|tile| tile.value).collect::<serde_json::Value>()
    );
    click_button(&browser, "Requests");
    click_button(&browser, "Reset zoom");
    let is_reset = format!("document.querySelector('.reset-zoom').hidden && !{is_filtered}");
    browser.wait_for(&is_reset, RUN_TIMEOUT).unwrap();

    let catch = "window.saved = []; const make = URL.createObjectURL;
        URL.createObjectURL = (blob) => { saved.push(blob); return make.call(URL, blob); };";
    browser.eval(catch, &[]).unwrap();
    for (i, export_format) in ExportFormat::ALL.into_iter().enumerate() {
        browser.eval("document.querySelectorAll('.acts .menu:has(.submenu), .submenu').forEach((menu) => menu.open = true);", &[]).unwrap();
        let item = match export_format {
            ExportFormat::HtmlReport => "Save report (HTML)",
            ExportFormat::Markdown => "Save Markdown",
            other => other.label(),
        };
        let label = format!(
            "[...document.querySelectorAll('.menu-item')].find((b) => b.innerText.startsWith({item:?}) && !b.disabled)",
        );
        browser.wait_for(&label, RUN_TIMEOUT).unwrap();
        browser.eval(&format!("{label}.click();"), &[]).unwrap();
        browser.wait_for(&format!("saved.length === {}", i + 1), RUN_TIMEOUT).unwrap();
        let text = browser.eval(&format!("return await saved[{i}].text();"), &[]).unwrap();
        let mut expected_export =
            export_run(export_format, &file, &view, &ExportSelection::default()).unwrap();
        if export_format == ExportFormat::HtmlReport {
            expected_export.text = report_of_shown_latency(&file, &view);
        }
        println!("{}: {} bytes", expected_export.name, expected_export.text.len());
        // The page's report also has the state of its view.
        let mut lines =
            text.as_str().unwrap().lines().filter(|line| !line.starts_with("<meta name=\"fwit-"));
        for expected in expected_export.text.lines() {
            assert_eq!(lines.next(), Some(expected), "{item}");
        }
        assert_eq!(lines.next(), None, "{item}");
    }
    assert_hdrhistogram_libraries_agree(&file, &view);
}

/// The page's report has the kind of latency that is shown, and the CLI's has all of them.
fn report_of_shown_latency(file: &RunFile, view: &RunView) -> String {
    let filters = RunFilters { measure: Some(Measure::Cluster), ..RunFilters::default() };
    let packed = pack_file_for_report(&fwit_plan::json::to_compact_string(file));
    embed_files_in_report(&render_html_report(&run_document(view, filters)), &[packed])
}

/// The HdrHistogram libraries from PyPI and npm read the run's counts from the log, and the one
/// from npm prints the same percentile distribution for the run's histograms.
fn assert_hdrhistogram_libraries_agree(file: &RunFile, view: &RunView) {
    let written = |export_format| {
        export_run(export_format, file, view, &ExportSelection::default()).unwrap().text
    };
    let log = written(ExportFormat::HdrLog);
    let distribution = written(ExportFormat::HdrPercentiles);
    let script = "
import sys, tempfile
from hdrh.histogram import HdrHistogram
from hdrh.log import HistogramLogReader
with tempfile.NamedTemporaryFile('w', suffix='.hlog') as file:
    file.write(sys.stdin.read())
    file.flush()
    reader = HistogramLogReader(file.name, HdrHistogram(1, 3600 * 1000 * 1000, 3))
    count = 0
    while True:
        histogram = reader.get_next_interval_histogram()
        if histogram is None:
            break
        count += histogram.get_total_count()
print(count)
";
    let python = PythonEnv::find_or_install().unwrap().run_script(script, &log).unwrap();
    assert_eq!(python.trim(), view.total.completed.to_string(), "PyPI's library");

    let Some(package) = npm::install_package("hdr-histogram-js@3.0.1").unwrap() else { return };
    let folder = tempfile::tempdir().unwrap();
    let write = |name: &str, text: &str| std::fs::write(folder.path().join(name), text).unwrap();
    write("run.hlog", &log);
    write("run.json", &fwit_plan::json::to_compact_string(file));
    let script = "const hdr = require(process.argv[1]);
        const read = (name) => require('fs').readFileSync(name, 'utf8');
        const reader = new hdr.HistogramLogReader(read('run.hlog'));
        let [count, next] = [0, null];
        while ((next = reader.nextIntervalHistogram())) count += next.totalCount;
        const all = hdr.build({ highestTrackableValue: 3.6e9, numberOfSignificantValueDigits: 3 });
        JSON.parse(read('run.json')).latency.filter(({ measure }) => measure === 'cluster')
            .forEach(({ hist }) => all.add(hdr.decodeFromCompressedBase64(hist)));
        console.log(count);
        console.log(all.outputPercentileDistribution(5, 1000));";
    let mut node = Command::new("node");
    node.args(["-e", script]).arg(package).current_dir(folder.path());
    let output = node.output().unwrap();
    let stderr = String::from_utf8_lossy(&output.stderr);
    let stdout = String::from_utf8(output.stdout).unwrap();
    let (count, stdout) = stdout.split_once('\n').expect(&stderr);
    assert_eq!(count, view.total.completed.to_string(), "npm's library: {stderr}");
    // Ignore the footer: the libraries report different ends of the largest value's bucket, and
    // their own number of buckets.
    let lines = |text: &str| -> Vec<String> {
        let is_comparable =
            |line: &&str| !line.starts_with("#[Max") && !line.starts_with("#[Buckets");
        text.trim().lines().filter(is_comparable).map(Into::into).collect()
    };
    let theirs = lines(stdout);
    let ours = lines(&distribution);
    let first_difference = theirs.iter().zip(&ours).find(|(theirs, ours)| theirs != ours);
    assert_eq!((first_difference, theirs.len()), (None, ours.len()), "npm's library");
}

#[test]
fn capacity_search_runs_from_the_form() {
    let page = PageServer::serve().unwrap();
    let browser = Browser::from_pool().unwrap();
    browser.open(&page.url("#/?preset=busy leader")).unwrap();
    crate::support::clicks::choose(&browser, "Find capacity");
    browser.wait_for("document.getElementById('f-limit')", RUN_TIMEOUT).unwrap();
    // Nothing is sent before this.
    assert_eq!(browser.eval("return fwit.live();", &[]).unwrap(), serde_json::Value::Null);
    click_button(&browser, "Start");
    let has_headline =
        "document.querySelector('.answer')?.innerText.startsWith('The cluster sustains ')";
    browser
        .wait_for(&format!("location.hash.startsWith('#/run/') && {has_headline}"), RUN_TIMEOUT)
        .unwrap();
    let run = "return (await fwit.run(location.hash.slice('#/run/'.length))).capacity;";
    let found = browser.eval(run, &[]).unwrap();
    assert_eq!(found["found"], "between");
    assert!(found["steps"].as_array().unwrap().len() > 10, "{found}");
    click_button(&browser, "Requests");
    browser.wait_for("document.querySelector('#slowest')", RUN_TIMEOUT).unwrap();
}
