//! Compares the engine with a hand-written JavaScript loop that only fetches. Both use the same
//! browser, server and concurrency, in alternating rounds, so that other load on the machine
//! affects both.

use std::time::Duration;

use anyhow::{Context as _, Result, bail};
use serde_json::json;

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

/// Results of one round, in completed requests per second.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct BenchRoundRates {
    /// The engine, in the whole page as users see it, including the live view.
    pub engine_rate: f64,
    /// The hand-written loop.
    pub loop_rate: f64,
    /// The engine of the build in `FWIT_BEFORE`, if there is one.
    pub baseline_rate: Option<f64>,
}

impl BenchRoundRates {
    /// The engine's rate divided by the loop's.
    pub fn engine_to_loop_ratio(&self) -> f64 {
        self.engine_rate / self.loop_rate
    }
}

enum Sender {
    Engine,
    Loop,
    Baseline,
}

/// Runs all rounds, and calls `on_round` with the result of each.
pub fn run_rounds(
    config: &BenchConfig,
    mut on_round: impl FnMut(u32, BenchRoundRates),
) -> Result<Vec<BenchRoundRates>> {
    let page = PageServer::serve()?;
    let baseline = PageServer::baseline_dist_folder();
    let baseline = baseline.as_deref().map(PageServer::serve_folder).transpose()?;
    let mut senders = vec![(Sender::Engine, &page), (Sender::Loop, &page)];
    senders.extend(baseline.iter().map(|page| (Sender::Baseline, page)));
    let server = MockServer::start(MockServerOptions::with_latency(LatencyProfile::Immediate))?;
    let browser = Browser::start()?;
    let mut rounds = Vec::new();
    for number in 0..config.rounds {
        let mut round = BenchRoundRates { engine_rate: 0.0, loop_rate: 0.0, baseline_rate: None };
        for (sender, page) in &senders {
            // All start on a page that was just opened and is idle.
            browser.open(&page.url(""))?;
            browser.wait_for("window.fwit", PAGE_READY_TIMEOUT)?;
            browser
                .eval("return new Promise((done) => requestIdleCallback(() => done(0)));", &[])?;
            server.clear_records_and_counts();
            let engine_rate = || measure_engine_rate(&browser, &server, config);
            match sender {
                Sender::Engine => round.engine_rate = engine_rate()?,
                Sender::Baseline => round.baseline_rate = Some(engine_rate()?),
                Sender::Loop => {
                    round.loop_rate = measure_reference_loop_rate(&browser, &server, config)?;
                }
            }
        }
        // They take turns in going first.
        senders.rotate_left(1);
        on_round(number + 1, round);
        rounds.push(round);
    }
    Ok(rounds)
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
) -> Result<f64> {
    let message = json!({ "bases": base_urls(server, config), "concurrency": config.concurrency,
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
