//! Prints how long results take to open in fwit, Locust's report, k6's dashboard file and
//! speedscope. Then prints how long a list of fifty runs takes to load, and how regular frames are
//! while a range of a result is selected. Needs FWIT_DIST, FWIT_CLUSTER_BIN, CHROME and
//! CHROMEDRIVER, and pip and npm. Argument: ROUNDS (default 7). With FWIT_BEFORE, that build
//! replaces the other tools.
//!
//! The first time, Locust and k6 load a test server for ten minutes. Their files stay in the tools'
//! cache. The viewers take turns in one browser, with a warm cache for all.

mod files;

use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use fwit_e2e::bench::median;
use fwit_e2e::{Browser, Page};
use serde_json::{Value, json};

use files::{Files, Viewer};

/// Maximum time for a viewer to show its file. A slower one is an error.
const PATIENCE: Duration = Duration::from_secs(120);

/// Number of runs in the list.
const RUNS: usize = 50;

/// Resolves when an expression is true and the next frame was drawn.
const WATCH: &str = "
    window.drawnAfter = (there, begun = 0) => new Promise((done) => {
        const look = () => {
            if (!there()) return requestAnimationFrame(look);
            requestAnimationFrame(() => requestAnimationFrame(() => done(performance.now() - begun)));
        };
        look();
    });";

/// Opens a file with the page's own file input, and waits until the result is drawn.
const GIVE: &str = "
    const data = new DataTransfer();
    data.items.add(new File([window.text], 'run.json'));
    const field = document.querySelector('input[type=file]');
    field.files = data.files;
    const begun = performance.now();
    field.dispatchEvent(new Event('change', { bubbles: true }));
    return drawnAfter(() => eval(args[0]), begun);";

fn main() -> Result<()> {
    let rounds: usize = match std::env::args().nth(1) {
        Some(word) => word.parse().with_context(|| format!("`{word}` is no number of rounds"))?,
        None => 7,
    };
    ensure!(rounds > 0, "there must be a round");
    let page = Page::serve()?;
    let browser = Browser::start()?;
    browser.devtools("Page.addScriptToEvaluateOnNewDocument", &json!({ "source": WATCH }))?;
    let run = ten_minutes(&browser, &page)?;
    let before = Page::before().map(|folder| Page::serve_folder(&folder)).transpose()?;
    let files = before.is_none().then(|| Files::ready(&run)).transpose()?;
    let viewers = match &files {
        Some(files) => files.viewers(&page),
        None => {
            let builds =
                ["fwit", "the build before"].into_iter().zip([&page].into_iter().chain(&before));
            builds.map(|(name, page)| files::of_build(name, page, &run)).collect()
        }
    };
    let mut times = vec![Vec::new(); viewers.len()];
    for round in 0..=rounds {
        for (place, viewer) in viewers.iter().enumerate() {
            let time = shown(&browser, viewer).with_context(|| format!("at {}", viewer.name))?;
            eprintln!("  round {round} of {rounds}: {time:>6.0} ms  {}", viewer.name);
            // The first round only fills the browser's caches.
            if round > 0 {
                times[place].push(time);
            }
        }
    }
    println!(
        "\n| ten minutes of nine operations | file, kB | shown after, median [range] | fwit's time ÷ its |"
    );
    println!("| --- | ---: | ---: | ---: |");
    for (viewer, own) in viewers.iter().zip(&times) {
        let of = &times[viewer.beside];
        let ratio = median(of.iter().zip(own).map(|(ours, its)| ours / its).collect());
        println!(
            "| {} | {:.0} | {} | {ratio:.2} |",
            viewer.name,
            viewer.bytes as f64 / 1e3,
            spread(own)
        );
    }
    frames(&browser, &viewers)?;
    list(&browser, &page, &run, rounds)
}

/// Returns the file of a simulated run.
fn ten_minutes(browser: &Browser, page: &Page) -> Result<String> {
    browser.open(&page.url("#/runs"))?;
    browser.wait("window.fwit", PATIENCE)?;
    let run = "return JSON.stringify(await fwit.start(fwit.preset('three regions')));";
    let run = browser.eval(run, &[])?;
    Ok(run.as_str().context("no run")?.to_owned())
}

/// Milliseconds until a viewer shows its file.
fn shown(browser: &Browser, viewer: &Viewer) -> Result<f64> {
    browser.open("about:blank")?;
    browser.open(&viewer.url)?;
    let there = json!(viewer.there);
    let time = if let Some(text) = &viewer.given {
        browser.wait(viewer.ready, PATIENCE)?;
        browser.eval("window.text = args[0];", &[json!(text)])?;
        browser.eval(GIVE, &[there])?
    } else {
        browser.eval("return drawnAfter(() => eval(args[0]));", &[there])?
    };
    time.as_f64().context("no time")
}

/// Prints the frame times while the mouse selects a range in a chart.
fn frames(browser: &Browser, viewers: &[Viewer]) -> Result<()> {
    println!("\n| while the mouse drags | frames | p50 | p95 | longest |");
    println!("| --- | ---: | ---: | ---: | ---: |");
    for viewer in viewers {
        let Some(picture) = viewer.dragged else { continue };
        shown(browser, viewer)?;
        let place = format!(
            "const at = {picture}; at.scrollIntoView({{ block: 'center' }});
             await new Promise((done) => setTimeout(done, 500));
             const {{ left, top, width, height }} = at.getBoundingClientRect();
             window.frames_ = []; let last = performance.now();
             const tick = (now) => {{ frames_.push(now - last); last = now; requestAnimationFrame(tick); }};
             requestAnimationFrame(tick);
             return [left + width * 0.2, top + height / 2, width * 0.6];"
        );
        let place = browser.eval(&place, &[])?;
        let [x, y, width] = [0, 1, 2].map(|i| place[i].as_f64().unwrap_or_default());
        let mouse = |kind: &str, x: f64, buttons: u8| {
            let event = json!({ "type": kind, "x": x, "y": y, "button": "left", "buttons": buttons, "clickCount": 1 });
            browser.devtools("Input.dispatchMouseEvent", &event)
        };
        mouse("mouseMoved", x, 0)?;
        mouse("mousePressed", x, 1)?;
        browser.eval("frames_.length = 0;", &[])?;
        for step in 0..200 {
            mouse("mouseMoved", x + width * f64::from(step) / 200.0, 1)?;
        }
        mouse("mouseReleased", x + width, 0)?;
        let found = browser
            .eval("await new Promise((done) => setTimeout(done, 300)); return frames_;", &[])?;
        let mut times: Vec<f64> = serde_json::from_value(found)?;
        times.sort_by(f64::total_cmp);
        let at = |share: f64| {
            times.get((times.len() as f64 * share) as usize).copied().unwrap_or_default()
        };
        let longest = times.last().copied().unwrap_or_default();
        println!(
            "| {} | {} | {:.0} ms | {:.0} ms | {longest:.0} ms |",
            viewer.name,
            times.len(),
            at(0.5),
            at(0.95)
        );
    }
    Ok(())
}

/// Prints how long the library takes to list its runs, measured from navigation.
fn list(browser: &Browser, page: &Page, run: &str, rounds: usize) -> Result<()> {
    let mut file: Value = serde_json::from_str(run)?;
    browser.open("about:blank")?;
    browser.open(&page.url("#/runs"))?;
    browser.wait("window.fwit", PATIENCE)?;
    for number in 1..=RUNS {
        (file["id"], file["name"]) =
            (json!(format!("run-{number}")), json!(format!("Run {number}")));
        browser.eval("await fwit.open(args[0]);", &[json!(file.to_string())])?;
    }
    let there = format!("document.querySelectorAll('.table-runs tbody tr').length >= {RUNS}");
    let mut times = Vec::new();
    for _ in 0..rounds {
        browser.open("about:blank")?;
        browser.open(&page.url("#/runs"))?;
        let time = browser.eval("return drawnAfter(() => eval(args[0]));", &[json!(there)])?;
        times.push(time.as_f64().context("no time")?);
    }
    println!(
        "\n{RUNS} runs of ten minutes listed after {}, from the navigation on",
        spread(&times)
    );
    Ok(())
}

/// The median, and the range.
fn spread(times: &[f64]) -> String {
    let low = times.iter().copied().fold(f64::INFINITY, f64::min);
    let high = times.iter().copied().fold(0.0, f64::max);
    format!("{:.0} ms [{low:.0}–{high:.0}]", median(times.to_vec()))
}
