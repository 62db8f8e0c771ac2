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
use fwit_e2e::{Browser, PageServer};
use serde_json::{Value, json};

use files::{ResultFiles, ResultViewer};

/// Maximum time for a viewer to show its file. A slower one is an error.
const RENDER_TIMEOUT: Duration = Duration::from_secs(120);

/// Number of runs in the list.
const LISTED_RUN_COUNT: usize = 50;

/// Resolves when an expression is true and the next frame was drawn.
const DRAWN_AFTER_SCRIPT: &str = "
    window.drawnAfter = (there, begun = 0) => new Promise((done) => {
        const look = () => {
            if (!there()) return requestAnimationFrame(look);
            requestAnimationFrame(() => requestAnimationFrame(() => done(performance.now() - begun)));
        };
        look();
    });";

/// Opens a file with the page's own file input, and waits until the result is drawn.
const OPEN_FILE_SCRIPT: &str = "
    const data = new DataTransfer();
    data.items.add(new File([window.text], 'run.json'));
    const field = document.querySelector('input[type=file]');
    field.files = data.files;
    const begun = performance.now();
    field.dispatchEvent(new Event('change', { bubbles: true }));
    return drawnAfter(() => eval(args[0]), begun);";

fn main() -> Result<()> {
    let rounds: usize = match std::env::args().nth(1) {
        Some(arg) => arg.parse().with_context(|| format!("`{arg}` is no number of rounds"))?,
        None => 7,
    };
    ensure!(rounds > 0, "there must be a round");
    let page = PageServer::serve()?;
    let browser = Browser::start()?;
    browser.send_devtools_command(
        "Page.addScriptToEvaluateOnNewDocument",
        &json!({ "source": DRAWN_AFTER_SCRIPT }),
    )?;
    let run = simulate_ten_minute_run(&browser, &page)?;
    let before = PageServer::baseline_dist_folder()
        .map(|folder| PageServer::serve_folder(&folder))
        .transpose()?;
    let files = before.is_none().then(|| ResultFiles::prepare(&run)).transpose()?;
    let viewers = match &files {
        Some(files) => files.viewers(&page),
        None => {
            let builds =
                ["fwit", "the build before"].into_iter().zip([&page].into_iter().chain(&before));
            builds.map(|(name, page)| files::fwit_result_viewer(name, page, &run)).collect()
        }
    };
    let mut times = vec![Vec::new(); viewers.len()];
    for round in 0..=rounds {
        for (index, viewer) in viewers.iter().enumerate() {
            let time = measure_render_ms(&browser, viewer)
                .with_context(|| format!("at {}", viewer.name))?;
            eprintln!("  round {round} of {rounds}: {time:>6.0} ms  {}", viewer.name);
            // The first round only fills the browser's caches.
            if round > 0 {
                times[index].push(time);
            }
        }
    }
    println!(
        "\n| ten minutes of nine operations | file, kB | shown after, median [range] | fwit's time ÷ its |"
    );
    println!("| --- | ---: | ---: | ---: |");
    for (viewer, viewer_times) in viewers.iter().zip(&times) {
        let baseline_times = &times[viewer.baseline_index];
        let ratio = median(
            baseline_times.iter().zip(viewer_times).map(|(ours, theirs)| ours / theirs).collect(),
        );
        println!(
            "| {} | {:.0} | {} | {ratio:.2} |",
            viewer.name,
            viewer.bytes as f64 / 1e3,
            format_median_and_range(viewer_times)
        );
    }
    print_drag_frame_times(&browser, &viewers)?;
    print_library_load_time(&browser, &page, &run, rounds)
}

/// Returns the file of a simulated run.
fn simulate_ten_minute_run(browser: &Browser, page: &PageServer) -> Result<String> {
    browser.open(&page.url("#/runs"))?;
    browser.wait_for("window.fwit", RENDER_TIMEOUT)?;
    let run = "return JSON.stringify(await fwit.start(fwit.preset('three regions')));";
    let run = browser.eval(run, &[])?;
    Ok(run.as_str().context("no run")?.to_owned())
}

/// Milliseconds until a viewer shows its file.
fn measure_render_ms(browser: &Browser, viewer: &ResultViewer) -> Result<f64> {
    browser.open("about:blank")?;
    browser.open(&viewer.url)?;
    let condition = json!(viewer.rendered_condition);
    let time = if let Some(text) = &viewer.file_text {
        browser.wait_for(viewer.ready_condition, RENDER_TIMEOUT)?;
        browser.eval("window.text = args[0];", &[json!(text)])?;
        browser.eval(OPEN_FILE_SCRIPT, &[condition])?
    } else {
        browser.eval("return drawnAfter(() => eval(args[0]));", &[condition])?
    };
    time.as_f64().context("no time")
}

/// Prints the frame times while the mouse selects a range in a chart.
fn print_drag_frame_times(browser: &Browser, viewers: &[ResultViewer]) -> Result<()> {
    println!("\n| while the mouse drags | frames | p50 | p95 | longest |");
    println!("| --- | ---: | ---: | ---: | ---: |");
    for viewer in viewers {
        let Some(picture) = viewer.drag_target else { continue };
        measure_render_ms(browser, viewer)?;
        let bounds = format!(
            "const at = {picture}; at.scrollIntoView({{ block: 'center' }});
             await new Promise((done) => setTimeout(done, 500));
             const {{ left, top, width, height }} = at.getBoundingClientRect();
             window.frames_ = []; let last = performance.now();
             const tick = (now) => {{ frames_.push(now - last); last = now; requestAnimationFrame(tick); }};
             requestAnimationFrame(tick);
             return [left + width * 0.2, top + height / 2, width * 0.6];"
        );
        let bounds = browser.eval(&bounds, &[])?;
        let [x, y, width] = [0, 1, 2].map(|i| bounds[i].as_f64().unwrap_or_default());
        let mouse = |kind: &str, x: f64, buttons: u8| {
            let event = json!({ "type": kind, "x": x, "y": y, "button": "left", "buttons": buttons, "clickCount": 1 });
            browser.send_devtools_command("Input.dispatchMouseEvent", &event)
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
        let percentile = |share: f64| {
            times.get((times.len() as f64 * share) as usize).copied().unwrap_or_default()
        };
        let longest = times.last().copied().unwrap_or_default();
        println!(
            "| {} | {} | {:.0} ms | {:.0} ms | {longest:.0} ms |",
            viewer.name,
            times.len(),
            percentile(0.5),
            percentile(0.95)
        );
    }
    Ok(())
}

/// Prints how long the library takes to list its runs, measured from navigation.
fn print_library_load_time(
    browser: &Browser,
    page: &PageServer,
    run: &str,
    rounds: usize,
) -> Result<()> {
    let mut file: Value = serde_json::from_str(run)?;
    browser.open("about:blank")?;
    browser.open(&page.url("#/runs"))?;
    browser.wait_for("window.fwit", RENDER_TIMEOUT)?;
    for number in 1..=LISTED_RUN_COUNT {
        (file["id"], file["name"]) =
            (json!(format!("run-{number}")), json!(format!("Run {number}")));
        browser.eval("await fwit.open(args[0]);", &[json!(file.to_string())])?;
    }
    let condition =
        format!("document.querySelectorAll('.table-runs tbody tr').length >= {LISTED_RUN_COUNT}");
    let mut times = Vec::new();
    for _ in 0..rounds {
        browser.open("about:blank")?;
        browser.open(&page.url("#/runs"))?;
        let time = browser.eval("return drawnAfter(() => eval(args[0]));", &[json!(condition)])?;
        times.push(time.as_f64().context("no time")?);
    }
    println!(
        "\n{LISTED_RUN_COUNT} runs of ten minutes listed after {}, from the navigation on",
        format_median_and_range(&times)
    );
    Ok(())
}

fn format_median_and_range(times: &[f64]) -> String {
    let low = times.iter().copied().fold(f64::INFINITY, f64::min);
    let high = times.iter().copied().fold(0.0, f64::max);
    format!("{:.0} ms [{low:.0}–{high:.0}]", median(times.to_vec()))
}
