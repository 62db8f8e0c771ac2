//! A result as its reader uses it: a part is looked at, and the run goes out in other forms. What
//! the page shows and saves is what the crates make of the same file natively.

use std::process::Command;

use fwit_e2e::{Browser, Page, Python, npm};
use fwit_export::{Choice, Form, export};
use fwit_model::plan::{preset, wire};
use fwit_present::selection::lines;
use fwit_quantities::units::Micros;
use fwit_report::run::select::{Selection, select};
use fwit_report::run::view::{Measure, RunView};
use fwit_run::wire::RunFile;
use serde_json::json;

use crate::clicks::press;
use crate::runs::{PATIENCE, finish, start};

/// The selection's table, row by row.
const TABLE: &str = "[...document.querySelectorAll('.selection tbody tr')].map((row) => \
                     [...row.cells].map((cell) => cell.innerText.trim()))";

#[test]
fn a_part_is_looked_at_and_the_run_goes_out_in_all_forms() {
    let page = Page::serve().unwrap();
    let browser = Browser::shared().unwrap();
    browser.open(&page.url("#/runs")).unwrap();
    browser.wait("window.fwit", PATIENCE).unwrap();
    let mut plan = preset("busy leader").unwrap();
    plan.load.duration = Micros::from_secs(60.0);
    start(&browser, &serde_json::from_str(&wire::to_json(&plan)).unwrap());
    let (_, file, view) = finish(&browser);
    browser.eval(&format!("location.hash = '#/run/{}';", view.id), &[]).unwrap();
    browser.wait("document.querySelector('.selection .chip')", PATIENCE).unwrap();

    // A button that goes away with the focus leaves it near.
    let rename = "document.querySelector('[aria-label=\"Rename this run\"]')";
    browser.eval(&format!("{rename}.click();"), &[]).unwrap();
    browser.wait("document.activeElement.matches('.rename input')", PATIENCE).unwrap();
    browser
        .eval(
            "const cancel = document.querySelector('.rename [type=button]'); cancel.focus(); cancel.click();",
            &[],
        )
        .unwrap();
    browser
        .wait(&format!("{rename} && document.activeElement.matches('main *')"), PATIENCE)
        .unwrap();

    // By the keyboard: from the third value to the seventh, and into that stretch.
    let keys = "const plot = document.querySelector('.first-screen .chart-plot');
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
    let row = "document.querySelector('.selection tbody tr')";
    browser.wait(row, PATIENCE).unwrap();
    let about =
        browser.eval("return document.querySelector('.selection [role=status]').innerText;", &[]);
    let about = about.unwrap().as_str().unwrap().to_string();
    let words: Vec<u32> = about.split(' ').filter_map(|word| word.parse().ok()).collect();
    let seconds = Some((words[0], words[1]));
    let selection = Selection { seconds, ..Selection::default() };
    let mine = lines(&select(&file, &selection), &view, Measure::Cluster);
    let mine: Vec<Vec<String>> = mine
        .into_iter()
        .map(|line| std::iter::once(line.name).chain(line.cells).collect())
        .collect();
    assert_eq!(browser.eval(&format!("return {TABLE};"), &[]).unwrap(), json!(mine), "{about}");
    // All charts over time show it, also those of a tab that is opened later.
    crate::clicks::press(&browser, "Charts");
    let zoomed = "[...document.querySelectorAll('.chart-tools button')].filter((b) => b.textContent === 'Show all').length";
    assert!(browser.eval(&format!("return {zoomed};"), &[]).unwrap().as_u64().unwrap() >= 4);
    browser.eval("document.querySelector('.selection .row button').click();", &[]).unwrap();
    browser.wait(&format!("{zoomed} === 0 && !{row}"), PATIENCE).unwrap();

    let catch = "window.saved = []; const make = URL.createObjectURL;
        URL.createObjectURL = (blob) => { saved.push(blob); return make.call(URL, blob); };";
    browser.eval(catch, &[]).unwrap();
    for (i, form) in Form::ALL.into_iter().enumerate() {
        browser.eval("document.querySelector('.menu').open = true;", &[]).unwrap();
        let label = format!(
            "[...document.querySelectorAll('.menu-item')].find((b) => b.innerText.startsWith({:?}) && !b.disabled)",
            form.label()
        );
        browser.wait(&label, PATIENCE).unwrap();
        browser.eval(&format!("{label}.click();"), &[]).unwrap();
        browser.wait(&format!("saved.length === {}", i + 1), PATIENCE).unwrap();
        let text = browser.eval(&format!("return await saved[{i}].text();"), &[]).unwrap();
        let own = export(form, &file, &view, &Choice::default()).unwrap();
        println!("{}: {} bytes", own.name, own.text.len());
        assert!(text.as_str() == Some(&own.text), "{}", form.label());
    }
    other_libraries_read_the_same(&file, &view);
}

/// HdrHistogram's libraries of PyPI and npm read the log to the run's counts, and npm's prints the
/// same percentile distribution of the run's histograms.
fn other_libraries_read_the_same(file: &RunFile, view: &RunView) {
    let written = |form| export(form, file, view, &Choice::default()).unwrap().text;
    let (log, distribution) = (written(Form::Log), written(Form::Percentiles));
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
    let python = Python::ready().unwrap().run(script, &log).unwrap();
    assert_eq!(python.trim(), view.total.completed.to_string(), "PyPI's library");

    let Some(package) = npm::package("hdr-histogram-js@3.0.1").unwrap() else { return };
    let folder = tempfile::tempdir().unwrap();
    let write = |name: &str, text: &str| std::fs::write(folder.path().join(name), text).unwrap();
    write("run.hlog", &log);
    write("run.json", &fwit_model::json::write(file));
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
    let wrong = String::from_utf8_lossy(&output.stderr);
    let said = String::from_utf8(output.stdout).unwrap();
    let (count, said) = said.split_once('\n').expect(&wrong);
    assert_eq!(count, view.total.completed.to_string(), "npm's library: {wrong}");
    // The libraries name either end of the largest value's bucket, and how much room they have.
    let lines = |text: &str| -> Vec<String> {
        let own = |line: &&str| !line.starts_with("#[Max") && !line.starts_with("#[Buckets");
        text.trim().lines().filter(own).map(Into::into).collect()
    };
    let (theirs, ours) = (lines(said), lines(&distribution));
    let apart = theirs.iter().zip(&ours).find(|(theirs, ours)| theirs != ours);
    assert_eq!((apart, theirs.len()), (None, ours.len()), "npm's library");
}

#[test]
fn the_form_finds_how_much_a_cluster_carries() {
    let page = Page::serve().unwrap();
    let browser = Browser::shared().unwrap();
    browser.open(&page.url("#/?preset=busy leader")).unwrap();
    press(&browser, "Find capacity…");
    browser.wait("document.getElementById('capacity-limit')", PATIENCE).unwrap();
    // Nothing is sent before this.
    assert_eq!(browser.eval("return fwit.live();", &[]).unwrap(), serde_json::Value::Null);
    press(&browser, "Start the search");
    let answer = "document.querySelector('.answer')?.innerText.startsWith('The cluster sustains ')";
    browser.wait(&format!("location.hash.startsWith('#/run/') && {answer}"), PATIENCE).unwrap();
    let run = "return (await fwit.run(location.hash.slice('#/run/'.length))).capacity;";
    let found = browser.eval(run, &[]).unwrap();
    assert_eq!(found["found"], "between");
    assert!(found["steps"].as_array().unwrap().len() > 10, "{found}");
    browser.wait("document.querySelector('#slowest')", PATIENCE).unwrap();
}
