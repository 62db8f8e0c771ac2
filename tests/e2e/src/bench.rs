//! Compares the engine with a hand-written JavaScript loop that only fetches. Both use the same
//! browser, server and concurrency, in alternating rounds, so that other load on the machine
//! affects both.

mod browser_cpu;

use std::collections::BTreeMap;
use std::thread;
use std::time::Duration;

use anyhow::{Context as _, Result, bail};
use serde_json::json;

pub use self::browser_cpu::PARTS;
use crate::reference_loop::run_in_worker;
use crate::server::{LatencyProfile, MockServer, MockServerOptions};
use crate::{Browser, PageServer};

const PAGE_READY_TIMEOUT: Duration = Duration::from_secs(60);

/// Parameters of the benchmark.
#[derive(Debug, Clone, Copy)]
pub struct BenchConfig {
    /// Number of rounds. Each has one run of the engine and one of the loop.
    pub rounds: u32,
    /// Number of concurrent requests.
    pub concurrency: u32,
    /// Number of addresses of this machine, with six connections each.
    pub addresses: u32,
    /// Warm-up, seconds.
    pub warmup_s: u32,
    /// Length of the measured window, seconds.
    pub measured_s: u32,
    /// Use as many writes as reads, instead of reads only.
    pub writes: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Sender {
    /// In the whole page as users see it, including the live view.
    Engine,
    /// The engine of the build in `FWIT_BEFORE`, if there is one.
    Baseline,
    /// The loop, with the options and calls that the engine needs for its measurements.
    MeasuringLoop,
    Loop,
}

#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Measurement {
    /// Completed requests per second.
    pub rate: f64,
    /// CPU time per request in each of [`PARTS`], µs.
    pub cpu_us: [f64; PARTS.len()],
}

pub type Round = BTreeMap<Sender, Measurement>;

/// Runs all rounds, and calls `on_round` with the result of each.
pub fn run_rounds(
    config: &BenchConfig,
    mut on_round: impl FnMut(u32, &Round),
) -> Result<Vec<Round>> {
    let page = PageServer::serve()?;
    let baseline = PageServer::baseline_dist_folder();
    let baseline = baseline.as_deref().map(PageServer::serve_folder).transpose()?;
    let mut senders =
        Vec::from([Sender::Engine, Sender::Loop, Sender::MeasuringLoop].map(|it| (it, &page)));
    senders.extend(baseline.iter().map(|page| (Sender::Baseline, page)));
    let server = MockServer::start(MockServerOptions::with_latency(LatencyProfile::Immediate))?;
    let browser = Browser::start()?;
    let mut rounds = Vec::new();
    for number in 0..config.rounds {
        let mut round = Round::new();
        for (sender, page) in &senders {
            // All start on a page that was just opened and is idle.
            browser.open(&page.url(""))?;
            browser.wait_for("window.fwit", PAGE_READY_TIMEOUT)?;
            browser
                .eval("return new Promise((done) => requestIdleCallback(() => done(0)));", &[])?;
            server.clear_records_and_counts();
            round.insert(*sender, measure(*sender, &browser, &server, config)?);
        }
        // They take turns in going first.
        senders.rotate_left(1);
        on_round(number + 1, &round);
        rounds.push(round);
    }
    Ok(rounds)
}

fn measure(
    sender: Sender,
    browser: &Browser,
    server: &MockServer,
    config: &BenchConfig,
) -> Result<Measurement> {
    // The load starts a little later than the script, so this window is a second shorter.
    let measure_cpu = || {
        let [(first, before), (last, after)] = [config.warmup_s + 1, config.measured_s.max(2) - 1]
            .map(|seconds| {
                thread::sleep(Duration::from_secs(seconds.into()));
                (server.request_counts().requests, browser_cpu::read_cpu_times())
            });
        std::array::from_fn(|part| (after[part] - before[part]) / (last - first) as f64)
    };
    thread::scope(|scope| {
        let cpu_us = scope.spawn(measure_cpu);
        let rate = match sender {
            Sender::Engine | Sender::Baseline => measure_engine_rate(browser, server, config)?,
            _ => measure_reference_loop_rate(
                browser,
                server,
                config,
                sender == Sender::MeasuringLoop,
            )?,
        };
        Ok(Measurement { rate, cpu_us: cpu_us.join().ok().context("the CPU time is unknown")? })
    })
}

fn base_urls(server: &MockServer, config: &BenchConfig) -> Vec<String> {
    (1..=config.addresses).map(|n| server.url(&format!("l{n}.localhost"))).collect()
}

fn measure_engine_rate(
    browser: &Browser,
    server: &MockServer,
    config: &BenchConfig,
) -> Result<f64> {
    // With several nodes, the live view draws the picture of the cluster.
    const ADDRESSES_PER_NODE: usize = 3;
    let urls = base_urls(server, config);
    let nodes = urls.chunks(ADDRESSES_PER_NODE).zip(1..).map(|(addresses, number)| {
        let name = format!("n{number}");
        json!({ "url": server.url(&format!("{name}.localhost")), "name": name, "lanes": addresses })
    });
    let plan = json!({
        "name": "bench",
        "cluster": { "dialect": "insi", "nodes": Vec::from_iter(nodes) },
        "load": { "entities": config.concurrency, "think_ms": 0, "think_jitter_ms": 0,
            "warmup_s": config.warmup_s, "duration_s": config.measured_s },
        "mix": if config.writes { json!({ "get": 1, "set": 1 }) } else { json!({ "get": 1 }) },
    });
    let run = browser.eval("return fwit.start(args[0]);", &[plan])?;
    let (_, view) = fwit_analysis::run::read_run_with_view(run.to_string().as_bytes())
        .context("the run is none")?;
    if view.total.errors() > 0 {
        bail!("requests failed: {:?}", view.file.errors);
    }
    Ok(view.total.rate_per_s)
}

fn measure_reference_loop_rate(
    browser: &Browser,
    server: &MockServer,
    config: &BenchConfig,
    measures: bool,
) -> Result<f64> {
    let message = json!({ "measures": measures, "bases": base_urls(server, config), "concurrency": config.concurrency,
        "warmup_ms": config.warmup_s * 1000, "measured_ms": config.measured_s * 1000,
        "post_share": if config.writes { 0.5 } else { 0.0 } });
    let rate = run_in_worker(browser, include_str!("bench/loop.js"), message)?;
    rate.as_f64().filter(|rate| *rate > 0.0).context("the loop counted nothing")
}

/// The median (the mean of the two middle values if their number is even), or 0 without values.
pub fn median(mut values: Vec<f64>) -> f64 {
    values.sort_by(f64::total_cmp);
    let half = values.len() / 2;
    match (values.get(half), values.len() % 2) {
        (Some(high), 0) => values.get(half - 1).map_or(*high, |low| f64::midpoint(*low, *high)),
        (Some(middle), _) => *middle,
        (None, _) => 0.0,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn median_handles_empty_odd_and_even_lengths() {
        assert!(median(vec![]).abs() < f64::EPSILON);
        assert!((median(vec![3.0, 1.0, 2.0]) - 2.0).abs() < f64::EPSILON);
        assert!((median(vec![4.0, 1.0, 2.0, 3.0]) - 2.5).abs() < f64::EPSILON);
    }
}
