//! Prints the time from `fwit.start` on an idle page until a node has received the load's first
//! request. Needs FWIT_DIST, CHROME and CHROMEDRIVER. Argument: ROUNDS. With FWIT_BEFORE, that
//! build is measured alternately.

use std::thread::sleep;
use std::time::{Duration, Instant, UNIX_EPOCH};

use anyhow::{Context as _, Result, ensure};
use fwit_e2e::bench::median;
use fwit_e2e::server::{LatencyProfile, MockServer, MockServerOptions};
use fwit_e2e::{Browser, PageServer};
use serde_json::json;

/// How long the page is left alone before the start, as while a user reads the form.
const IDLE_TIME: Duration = Duration::from_secs(3);
const TIMEOUT: Duration = Duration::from_secs(60);

fn main() -> Result<()> {
    let rounds: usize = std::env::args().nth(1).context("argument: ROUNDS")?.parse()?;
    let mut builds = vec![("this build", PageServer::serve()?, Vec::new())];
    if let Some(folder) = PageServer::baseline_dist_folder() {
        builds.push(("FWIT_BEFORE", PageServer::serve_folder(&folder)?, Vec::new()));
    }
    for _ in 0..rounds {
        for (_, page, times) in &mut builds {
            times.push(measure_start_ms(page)?);
        }
    }
    for (name, _, times) in builds {
        println!("{name}: first request after {:.0} ms, of {times:.0?}", median(times.clone()));
    }
    Ok(())
}

fn measure_start_ms(page: &PageServer) -> Result<f64> {
    let server = MockServer::start(MockServerOptions::with_latency(LatencyProfile::Immediate))?;
    let browser = Browser::start()?;
    browser.open(&page.url(""))?;
    browser.wait_for("window.fwit", TIMEOUT)?;
    sleep(IDLE_TIME);
    let plan = json!({
        "cluster": { "dialect": "insi", "nodes": [{ "name": "n1", "url": server.url("127.0.0.1") }] },
        "load": { "entities": 1, "think_ms": 0, "think_jitter_ms": 0, "warmup_s": 0, "duration_s": 1 },
        "mix": { "get": 1 },
    });
    // In a timer, so that this command returns before the page is busy.
    let start = "setTimeout(() => { window.startedAt = Date.now(); fwit.start(args[0]); }, 200);";
    browser.eval(start, &[plan])?;
    let deadline = Instant::now() + TIMEOUT;
    while server.request_records().0.is_empty() {
        ensure!(Instant::now() < deadline, "the load sent no request");
        sleep(Duration::from_millis(1));
    }
    let received_at_ms = UNIX_EPOCH.elapsed()?.as_secs_f64() * 1e3;
    let started_at_ms = browser.eval("return startedAt;", &[])?.as_f64().context("no time")?;
    Ok(received_at_ms - started_at_ms)
}
