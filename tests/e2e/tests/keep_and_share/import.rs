//! Imports files of other tools: dropped, in a folder, zipped, pasted, or from a link.

use std::io::Write;
use std::path::{Path, PathBuf};
use std::time::Duration;

use fwit_e2e::{Browser, PageServer};
use serde_json::{Value, json};

use crate::support::clicks::EXPAND_ROWS_JS;
use crate::support::plain_server;

const WAIT_TIMEOUT: Duration = Duration::from_secs(60);

fn fixture_path(path: &str) -> PathBuf {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../crates/import/tests/fixtures");
    // Chromium does not accept paths with “..”.
    folder.canonicalize().unwrap().join(path)
}

/// Drops files and folders on the page with real drag events.
pub fn drag_and_drop_files(browser: &Browser, paths: &[&Path]) {
    let data = json!({ "items": [], "files": paths, "dragOperationsMask": 1 });
    for kind in ["dragEnter", "dragOver", "drop"] {
        let event = json!({ "type": kind, "x": 300, "y": 300, "data": data });
        browser.send_devtools_command("Input.dispatchDragEvent", &event).unwrap();
    }
}

/// Waits until the library has this number of runs, and returns their names.
fn wait_for_run_names(browser: &Browser, count: usize) -> Vec<String> {
    let rows = "[...document.querySelectorAll('.table-runs tbody tr:not(.group) th a')].map((a) => a.innerText)";
    // An import that ends later opens its own view, so return to the list until it is complete.
    let condition = format!(
        "(location.hash = '#/runs', {EXPAND_ROWS_JS}, true) && {rows}.length === {count} && {rows}"
    );
    serde_json::from_value(browser.wait_for(&condition, WAIT_TIMEOUT).unwrap()).unwrap()
}

/// Returns the numbers of requests, failed requests and latencies in a run.
const RUN_TOTALS_SCRIPT: &str = "const sums = (file) => {
    const list = Object.values(file.totals);
    const sum = (of) => list.reduce((all, c) => all + of(c), 0);
    const failed = ['not_leader', 'rate_limited', 'rejected', 'unavailable', 'network', 'timeout'];
    const given = (file.given ?? []).find((g) => g.op === null && g.node === null);
    return { tool: file.source.tool, requests: sum((c) => c.issued),
        errors: sum((c) => failed.reduce((n, f) => n + c[f], 0)),
        timed: file.latency.reduce((n, l) => n + l.count, 0) || given?.count };
};";

fn expected_totals(path: &str) -> Value {
    let text = std::fs::read_to_string(fixture_path(&format!("{path}.truth.json"))).unwrap();
    serde_json::from_str::<Vec<Value>>(&text).unwrap().remove(0)
}

#[test]
fn dropped_files_and_folders_import_with_correct_totals() {
    let page = PageServer::serve().unwrap();
    let browser = Browser::from_pool().unwrap();
    browser.open(&page.url("#/runs")).unwrap();
    browser.wait_for("window.fwit", WAIT_TIMEOUT).unwrap();
    let k6 = "k6/points.json";
    let jtl = "jmeter/mix.csv.jtl";
    // Three files of one Locust run become one run.
    let locust_files = ["run.json", "run_failures.csv", "run_stats_history.csv"]
        .map(|name| fixture_path("../together").canonicalize().unwrap().join(name));
    let [json, failures, history] = &locust_files;
    drag_and_drop_files(
        &browser,
        &[&fixture_path(k6), json, &fixture_path(jtl), failures, history],
    );
    let is_compared =
        "location.hash.startsWith('#/compare/') && location.hash.split(',').length === 3";
    browser.wait_for(is_compared, WAIT_TIMEOUT).unwrap();
    let names = wait_for_run_names(&browser, 3);
    assert!(names.iter().any(|n| n.starts_with("k6: ")), "{names:?}");

    // A folder that contains a file without results, and a subfolder with a file.
    let folder = tempfile::tempdir().unwrap();
    let inner = folder.path().join("results");
    std::fs::create_dir_all(inner.join("old")).unwrap();
    let oha = "oha/get.json";
    let locust = "locust/run.json";
    std::fs::copy(fixture_path(oha), inner.join("a.json")).unwrap();
    std::fs::copy(fixture_path(locust), inner.join("old/b.json")).unwrap();
    std::fs::write(inner.join("notes.txt"), "remember the milk").unwrap();
    drag_and_drop_files(&browser, &[&inner]);
    let shows_notice = "[...document.querySelectorAll('.notice')].some((n) =>
        n.innerText.includes('notes.txt') && n.innerText.includes('Skipped 1 file'))";
    let is_compared = "location.hash.startsWith('#/compare/')";
    browser.wait_for(&format!("{is_compared} && {shows_notice}"), WAIT_TIMEOUT).unwrap();
    wait_for_run_names(&browser, 5);

    // The runs have the same numbers as the tools' output.
    for path in [k6, jtl, oha, locust] {
        let bytes = std::fs::read(fixture_path(path)).unwrap();
        let expected_totals = expected_totals(path);
        let script = format!(
            "{RUN_TOTALS_SCRIPT} const bytes = new Uint8Array(args[0]);
             const ids = await fwit.import(new Blob([bytes]), {{ name: args[1] }});
             return sums(await fwit.run(ids[0]));"
        );
        let seen = browser.eval(&script, &[json!(bytes), json!(path)]).unwrap();
        for figure in ["requests", "errors", "timed"] {
            if let Some(expected) = expected_totals.get(figure).filter(|v| !v.is_null()) {
                // Logs of single requests leave out the latencies of failures.
                let untimed = if figure == "timed"
                    && (path == "k6/points.json" || path.starts_with("jmeter/"))
                {
                    seen["errors"].as_u64().unwrap()
                } else {
                    0
                };
                assert_eq!(
                    &json!(seen[figure].as_u64().unwrap() + untimed),
                    expected,
                    "{path}: {figure}: {seen}"
                );
            }
        }
    }
    // Importing the same files again does not add runs.
    wait_for_run_names(&browser, 5);
    assert_eq!(browser.take_console_errors().unwrap(), Vec::<String>::new());
}

#[test]
fn imports_zip_archive_pasted_text_and_links() {
    let page = PageServer::serve().unwrap();
    let browser = Browser::from_pool().unwrap();
    browser.open(&page.url("#/runs")).unwrap();
    browser.wait_for("window.fwit", WAIT_TIMEOUT).unwrap();

    // A zip file with two results and a text file.
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("night.zip");
    let mut zip = zip::ZipWriter::new(std::fs::File::create(&path).unwrap());
    let options = zip::write::SimpleFileOptions::default();
    for (name, bytes) in [
        ("a/wrk.txt", std::fs::read(fixture_path("wrk/latency.txt")).unwrap()),
        ("a/hey.csv", std::fs::read(fixture_path("hey/get.csv")).unwrap()),
        ("a/README", b"two runs of the night".to_vec()),
    ] {
        zip.start_file(name, options).unwrap();
        zip.write_all(&bytes).unwrap();
    }
    zip.finish().unwrap();
    drag_and_drop_files(&browser, &[&path]);
    wait_for_run_names(&browser, 2);

    // fwit-t's log as text: three runs, with mean latencies of latency groups.
    let text = std::fs::read_to_string(fixture_path("fwit-t/three-runs.markdown")).unwrap();
    let script = "const data = new DataTransfer();
        data.setData('text/plain', args[0]);
        window.dispatchEvent(new ClipboardEvent('paste', { clipboardData: data }));";
    browser.eval(script, &[json!(text)]).unwrap();
    let names = wait_for_run_names(&browser, 5);
    assert!(names.iter().any(|n| n == "Before the update"), "{names:?}");

    // Links to two files, each with its own run name.
    let a = std::fs::read_to_string(fixture_path("oha/get.json")).unwrap();
    let b = text;
    let server = plain_server::serve(move |request| match request.path.as_str() {
        "/oha.json" => ("200 OK", a.clone()),
        "/fwit-t.log" => ("200 OK", b.clone()),
        _ => ("404 Not Found", String::new()),
    });
    let link =
        format!("#/open?run={server}/oha.json&run={server}/none.json&title=before%20the%20change");
    browser.eval("location.hash = args[0];", &[json!(link)]).unwrap();
    browser.wait_for("location.hash.startsWith('#/run/oha-')", WAIT_TIMEOUT).unwrap();
    let named = "document.querySelector('.key')?.innerText === 'before the change'";
    browser.wait_for(named, WAIT_TIMEOUT).unwrap();
    let shows_notice = "[...document.querySelectorAll('.notice')].some((n) =>
        n.innerText.includes('none.json') && n.innerText.includes('404'))";
    browser.wait_for(shows_notice, WAIT_TIMEOUT).unwrap();
    // The result names the tool, and lists what the file does not contain.
    crate::support::clicks::show_all_tabs(&browser);
    let page_text = "document.querySelector('article.result').textContent";
    for expected in ["oha", "What this file can't show", "Where the time goes"] {
        let shows_text = format!("{page_text}.includes(\"{expected}\")");
        browser.wait_for(&shows_text, WAIT_TIMEOUT).unwrap();
    }

    // A comparison of runs from different tools says what can't be compared.
    let script = "const cards = [...document.querySelectorAll('.table-runs tbody th a')];
        const of = (tool) => cards.find((a) => a.href.includes('/' + tool)).href.split('/').pop();
        location.hash = `#/compare/${of('oha')},${of('hey')}`;";
    wait_for_run_names(&browser, 6);
    browser.eval(script, &[]).unwrap();
    let shows_text = "document.body.textContent.includes('The runs come from different tools')";
    browser.wait_for(shows_text, WAIT_TIMEOUT).unwrap();
    assert_eq!(unexpected_console_errors(&browser), Vec::<String>::new());
}

#[test]
fn the_address_of_an_opened_file_works_in_another_profile() {
    let page = PageServer::serve().unwrap();
    let file = std::fs::read_to_string(fixture_path("oha/get.json")).unwrap();
    let server = plain_server::serve(move |_| ("200 OK", file.clone()));
    let mut address = format!("#/open?percentile=p95&run={server}/oha.json");
    for _profile in 0..2 {
        let browser = Browser::start_headless_shell().unwrap();
        browser.open(&page.url(&address)).unwrap();
        let is_shown = "document.querySelector('.tile')?.innerText.includes('p95')";
        let hash = browser.wait_for(&format!("{is_shown} && location.hash"), WAIT_TIMEOUT).unwrap();
        address = hash.as_str().unwrap().into();
        assert!(address.starts_with("#/run/"), "{address}");
    }
}

/// Console errors, except for the one about the missing address.
fn unexpected_console_errors(browser: &Browser) -> Vec<String> {
    let mut errors = browser.take_console_errors().unwrap();
    errors.retain(|error| !error.contains("none.json"));
    errors
}

#[test]
fn large_import_keeps_page_responsive_and_can_be_cancelled() {
    let page = PageServer::serve().unwrap();
    let browser = Browser::from_pool().unwrap();
    browser.open(&page.url("#/runs")).unwrap();
    browser.wait_for("window.fwit", WAIT_TIMEOUT).unwrap();
    // Create a JTL in the page, with one request every hundred milliseconds.
    let make = "const head = 'timeStamp,elapsed,label,responseCode,responseMessage,threadName,'
            + 'success,bytes,sentBytes,grpThreads,allThreads,Latency,IdleTime,Connect\\n';
        window.jtl = (rows) => {
            const parts = [head];
            for (let i = 0; i < rows; i += 10000) {
                const lines = [];
                for (let k = i; k < Math.min(rows, i + 10000); k++) {
                    const t = 1793613600000 + k * 2;
                    lines.push(`${t},${5 + (k % 90)},GET kv,${k % 100 ? 200 : 503},OK,Thread ${k % 50}`
                        + `,${k % 100 ? true : false},120,60,50,50,4,0,0\\n`);
                }
                parts.push(lines.join(''));
            }
            return new Blob(parts);
        };";
    browser.eval(make, &[]).unwrap();
    // All rows are counted, and the page drew frames during the import.
    let script = format!(
        "{RUN_TOTALS_SCRIPT} const blob = window.jtl(200000);
         let frames = 0, on = true;
         const count = () => {{ frames += 1; if (on) requestAnimationFrame(count); }};
         count();
         const ids = await fwit.import(blob, {{ name: 'large.jtl' }});
         on = false;
         return {{ ...sums(await fwit.run(ids[0])), frames, mb: blob.size / 1e6 }};"
    );
    let seen = browser.eval(&script, &[]).unwrap();
    println!("{seen}");
    assert_eq!((&seen["requests"], &seen["errors"]), (&json!(200_000), &json!(2_000)));
    assert!(seen["frames"].as_u64().unwrap() > 2, "the page stood still: {seen}");

    // Two imports at once run one after the other, and both are complete.
    let script = format!(
        "{RUN_TOTALS_SCRIPT} const both = [20000, 30000].map((rows) =>
             fwit.import(window.jtl(rows), {{ name: `${{rows}}.jtl` }}));
         const ids = await Promise.all(both);
         return Promise.all(ids.map(async ([id]) => sums(await fwit.run(id)).requests));"
    );
    assert_eq!(browser.eval(&script, &[]).unwrap(), json!([20_000, 30_000]));

    // A cancelled import is reported, and nothing of it is stored.
    let script = "window.cancelled = fwit.import(window.jtl(3000000), { name: 'huge.jtl' })
        .then(() => 'opened', (error) => error.message);";
    browser.eval(script, &[]).unwrap();
    // The list's dialogs have other buttons with that name.
    let cancel = "document.querySelector('.importing button')";
    browser.wait_for(cancel, WAIT_TIMEOUT).unwrap();
    browser.eval(&format!("{cancel}.click();"), &[]).unwrap();
    let message = browser.eval("return await window.cancelled;", &[]).unwrap();
    assert!(message.as_str().unwrap().contains("cancelled"), "{message}");
    browser.wait_for("!document.querySelector('.importing')", WAIT_TIMEOUT).unwrap();
    wait_for_run_names(&browser, 3);
    assert_eq!(browser.take_console_errors().unwrap(), Vec::<String>::new());
}

#[test]
fn a_dropped_folder_gets_its_baseline_and_follows_a_pattern() {
    let page = PageServer::serve().unwrap();
    let folder = tempfile::TempDir::new().unwrap();
    let output = std::fs::read_to_string(fixture_path("../benchmarks/pgbench-count.txt")).unwrap();
    let files = [
        "pair/after",
        "pair/before",
        "days/a-mon",
        "days/a-fri",
        "days/b-mon",
        "days/b-tue",
        "days/all",
    ];
    for (index, file) in files.iter().enumerate() {
        let path = folder.path().join(format!("{file}.txt"));
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(path, output.replace("tps = 7969", &format!("tps = 70{index}0"))).unwrap();
    }
    let browser = Browser::from_pool().unwrap();
    let wait_for_text = |selector: &str, text: &str| {
        let script =
            format!("document.querySelector('{selector}')?.textContent.includes('{text}')");
        browser.wait_for(&script, WAIT_TIMEOUT).unwrap();
    };
    browser.open(&page.url("#/runs")).unwrap();
    browser.wait_for("window.fwit", WAIT_TIMEOUT).unwrap();
    drag_and_drop_files(&browser, &[&folder.path().join("pair")]);
    wait_for_text(".edit-runs .sides li", "before");
    drag_and_drop_files(&browser, &[&folder.path().join("days")]);
    wait_for_text(".edit-runs", "b-tue");
    let script = "const field = document.getElementById('group-pattern');
        field.value = '{build}-{repeat}';
        field.dispatchEvent(new Event('change', { bubbles: true }));";
    browser.eval(script, &[]).unwrap();
    wait_for_text(".context", "by build, 2 repeats each");
    // The address has the pattern.
    let hash = browser.eval("return location.hash;", &[]).unwrap();
    browser.open(&page.url(&format!("?again{}", hash.as_str().unwrap()))).unwrap();
    wait_for_text(".caveats", "1 run that the pattern does not match");
}

#[test]
fn pasting_two_terminal_outputs_compares_their_groups() {
    let page = PageServer::serve().unwrap();
    let browser = Browser::from_pool().unwrap();
    browser.open(&page.url("#/runs")).unwrap();
    browser.wait_for("window.fwit", WAIT_TIMEOUT).unwrap();
    let output = std::fs::read_to_string(fixture_path("../benchmarks/pgbench-count.txt")).unwrap();
    for (heading, rate, expected) in
        [("before", 79, "among all 3"), ("after", 39, "after: throughput 5")]
    {
        let repeats = (1..=3).map(|n| output.replace("tps = 7969", &format!("tps = {rate}{n}0")));
        let script = "const data = new DataTransfer();
            data.setData('text/plain', args[0]);
            window.dispatchEvent(new ClipboardEvent('paste', { clipboardData: data }));";
        browser
            .eval(script, &[json!(format!("# {heading}\n{}", String::from_iter(repeats)))])
            .unwrap();
        browser
            .wait_for(&format!("document.body.innerText.includes('{expected}')"), WAIT_TIMEOUT)
            .unwrap();
    }
}
