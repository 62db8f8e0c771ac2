//! Checks that the page's numbers are correct. Each is compared with the records of a server with
//! exactly known times, and with a minimal JavaScript loop in the same browser, on the same server,
//! in alternating rounds. The machine's own delays affect both. No limit is an absolute time;
//! absolute times are only printed.

mod api_key;
mod redirects;

mod measured {
    mod attention;
    mod connections;
    mod firefox;
    mod known_delays;
    mod latency;
    mod open_load;
    mod preflights;
    mod redirects;
    mod stickiness;
}

use std::time::Duration;

use fwit_analysis::run::view::Percentile;
use fwit_analysis::run::view::{Measure, RunView};
use fwit_e2e::reference_loop::{self, ReferenceLoopConfig};
use fwit_e2e::server::{MockServer, MockServerOptions, RequestRecords};
use fwit_e2e::{Browser, PageServer};
use fwit_run_file::format::RunFile;
use serde_json::{Value, json};

use crate::support::runs::{RUN_TIMEOUT, merge_plan_changes, start_run, wait_for_run};

/// Warm-up and measured window of a single run, seconds.
const WARMUP_S: f64 = 1.0;
const MEASURED_S: f64 = 3.0;

/// Warm-up and measured window of a round that is compared with the loop.
const ROUND_WARMUP: Duration = Duration::from_millis(500);
const ROUND_MEASURED: Duration = Duration::from_millis(1_500);

/// Minimum and maximum number of rounds. More than the minimum are used while the results vary too
/// much to detect a difference of 5 %.
const MIN_ROUNDS: usize = 3;
const MAX_ROUNDS: usize = 6;

/// No more rounds are needed once the standard error of the mean log ratio is below this value.
const TARGET_STANDARD_ERROR: f64 = 0.012;

/// Allowed relative difference between the engine and the loop.
const RELATIVE_TOLERANCE: f64 = 0.05;

fn open_page(browser: &Browser, page: &PageServer) {
    browser.open(&page.url("#/runs")).unwrap();
    browser.wait_for("window.fwit", RUN_TIMEOUT).unwrap();
}

/// A plan with 50 clients without think time, only GET requests, and one node at `127.0.0.1` with
/// these extra addresses.
fn read_only_plan(server: &MockServer, addresses: &[String], changes: Value) -> Value {
    let mut plan = json!({
        "name": "truth",
        "cluster": { "dialect": "insi", "nodes": [{ "name": "n1", "url": server.url("127.0.0.1"), "lanes": addresses }] },
        "load": { "entities": 50, "think_ms": 0, "think_jitter_ms": 0, "warmup_s": WARMUP_S, "duration_s": MEASURED_S },
        "mix": { "get": 1 },
    });
    merge_plan_changes(&mut plan, changes);
    plan
}

/// Host names of this machine as extra addresses, with six connections each.
fn extra_addresses(server: &MockServer, count: usize) -> Vec<String> {
    (1..=count).map(|n| server.url(&format!("l{n}.localhost"))).collect()
}

/// A run, and the server's records of its measured window and of the whole run.
struct RunWithServerRecords {
    file: RunFile,
    view: RunView,
    window_records: RequestRecords,
    all_records: RequestRecords,
}

fn run_and_record(browser: &Browser, server: &MockServer, plan: &Value) -> RunWithServerRecords {
    server.clear_records_and_counts();
    start_run(browser, plan);
    let recorded = await_recorded_run(browser, server);
    recorded.assert_all_requests_counted();
    recorded
}

fn await_recorded_run(browser: &Browser, server: &MockServer) -> RunWithServerRecords {
    let (_, file, view) = wait_for_run(browser);
    let all = server.request_records();
    let seconds = |s: f64| Duration::from_secs_f64(s);
    let records =
        all.arrived_in_window(seconds(file.window.warmup_s), seconds(file.window.measured_s));
    RunWithServerRecords { file, view, window_records: records, all_records: all }
}

/// Runs against a server with these options and this number of extra addresses (0: only the node's
/// own address).
fn run_against_mock_server(
    options: MockServerOptions,
    address_count: usize,
    changes: Value,
) -> (RunWithServerRecords, MockServer) {
    let page = PageServer::serve().unwrap();
    let server = MockServer::start(options).unwrap();
    let browser = Browser::from_pool().unwrap();
    open_page(&browser, &page);
    let recorded = run_and_record(
        &browser,
        &server,
        &read_only_plan(&server, &extra_addresses(&server, address_count), changes),
    );
    recorded.print_summary();
    assert_eq!(browser.take_console_errors().unwrap(), Vec::<String>::new());
    (recorded, server)
}

/// The service times that one client measured, and the server's own for the same requests, ms.
#[derive(Default)]
struct ServiceTimeSamples {
    client_ms: Vec<f64>,
    server_ms: Vec<f64>,
}

impl ServiceTimeSamples {
    /// A client measures all its requests after the warm-up. They are selected by their number,
    /// because a time window can differ by one slow request, which moves a high percentile.
    fn add_round(&mut self, client_ms: Vec<f64>, all_records: &RequestRecords) {
        let records = all_records.last_arrivals(client_ms.len());
        assert!(
            client_ms.len() > 20 && records.0.len() > 20,
            "{} and {}",
            client_ms.len(),
            records.0.len()
        );
        self.client_ms.extend(client_ms);
        self.server_ms.extend(records.0.iter().map(|r| r.response_time().as_secs_f64() * 1e3));
    }

    /// The client's percentile divided by the server's own.
    fn client_to_server_percentile_ratio(&self, p: f64) -> f64 {
        percentile(&self.client_ms, p) / percentile(&self.server_ms, p)
    }
}

/// Results of the engine and the loop on the same server.
struct ReferenceLoopComparison {
    /// The engine and the loop, for each round.
    rounds: Vec<[ServiceTimeSamples; 2]>,
    engine: ServiceTimeSamples,
    reference: ServiceTimeSamples,
    /// The engine's last run.
    last_run: RunWithServerRecords,
    server: MockServer,
}

impl ReferenceLoopComparison {
    /// The engine's percentile divided by the loop's, each relative to the server's own, because
    /// random response times differ between the two.
    fn engine_to_loop_ratio(&self, p: f64) -> f64 {
        self.engine.client_to_server_percentile_ratio(p)
            / self.reference.client_to_server_percentile_ratio(p)
    }

    /// Allowed difference from the loop at this percentile: 5 %, plus twice the standard error
    /// between rounds. The latter is larger on a busy machine, and larger in the tail than at the
    /// median.
    fn tolerance_at(&self, p: f64) -> f64 {
        RELATIVE_TOLERANCE + 2.0 * log_ratio_standard_error(&self.rounds, p)
    }

    /// Checks that the engine and the loop agree at this percentile.
    fn assert_percentile_agrees(&self, p: f64) {
        let ratio = self.engine_to_loop_ratio(p);
        let ms = |side: &ServiceTimeSamples| {
            (percentile(&side.client_ms, p), percentile(&side.server_ms, p))
        };
        let (engine, at_engine) = ms(&self.engine);
        let (bare, at_bare) = ms(&self.reference);
        println!(
            "p{}: engine {engine:.2} ms (server {at_engine:.2}), loop {bare:.2} ms (server \
             {at_bare:.2}), ratio {ratio:.3}, allowed {:.3}; {} and {} answers",
            100.0 * p,
            self.tolerance_at(p),
            self.engine.client_ms.len(),
            self.reference.client_ms.len()
        );
        assert!(
            (ratio - 1.0).abs() <= self.tolerance_at(p),
            "p{}: engine over loop is {ratio:.3}",
            100.0 * p
        );
    }
}

/// Runs the engine and the loop in alternating rounds against a server with these options.
/// `concurrency` is the number of concurrent requests that the plan causes: six per address, or one
/// per client if there are enough connections.
fn compare_with_reference_loop(
    browser: &Browser,
    options: MockServerOptions,
    address_count: usize,
    concurrency: usize,
    changes: Value,
) -> ReferenceLoopComparison {
    let page = PageServer::serve().unwrap();
    let server = MockServer::start(options).unwrap();
    open_page(browser, &page);
    let addresses = extra_addresses(&server, address_count);
    let warmup = ROUND_WARMUP;
    let measured = ROUND_MEASURED;
    let mut plan = read_only_plan(&server, &addresses, changes);
    plan["load"]["warmup_s"] = json!(warmup.as_secs_f64());
    plan["load"]["duration_s"] = json!(measured.as_secs_f64());
    let think = |name: &str| plan["load"][name].as_f64().unwrap();
    let load = ReferenceLoopConfig {
        base_urls: if addresses.is_empty() { vec![server.url("127.0.0.1")] } else { addresses },
        concurrency,
        think_ms: [think("think_ms"), think("think_jitter_ms")],
        warmup,
        measured,
        use_resource_timing: options.timing_headers,
        body: String::new(),
        post_share: 0.0,
    };
    let mut engine = ServiceTimeSamples::default();
    let mut bare = ServiceTimeSamples::default();
    let mut last = None;
    let mut rounds: Vec<[ServiceTimeSamples; 2]> = Vec::new();
    let mut parts: [Vec<[f64; 2]>; 2] = Default::default();
    while rounds.len() < MIN_ROUNDS
        || (rounds.len() < MAX_ROUNDS
            && log_ratio_standard_error(&rounds, 0.5) > TARGET_STANDARD_ERROR)
    {
        let mut round = [ServiceTimeSamples::default(), ServiceTimeSamples::default()];
        // The engine and the loop take turns in going first.
        for is_engine in [rounds.len().is_multiple_of(2), rounds.len() % 2 == 1] {
            if is_engine {
                let recorded = run_and_record(browser, &server, &plan);
                round[0].add_round(recorded.service_times_ms(), &recorded.all_records);
                let latency_parts = recorded.view.total.parts.unwrap_or_default();
                parts[0].push([latency_parts.browser_us / 1e3, latency_parts.page_us / 1e3]);
                last = Some(recorded);
            } else {
                server.clear_records_and_counts();
                let results = reference_loop::run_loop(browser, &load).unwrap();
                parts[1].push(
                    [&results.browser_queue_ms, &results.page_processing_ms].map(|list| mean(list)),
                );
                round[1].add_round(results.times_ms, &server.request_records());
            }
        }
        for (all, round) in [&mut engine, &mut bare].into_iter().zip(&round) {
            all.client_ms.extend(&round.client_ms);
            all.server_ms.extend(&round.server_ms);
        }
        rounds.push(round);
    }
    let ratios: Vec<_> = engine_to_loop_log_ratios(&rounds, 0.5)
        .iter()
        .map(|log| format!("{:.3}", log.exp()))
        .collect();
    let error = log_ratio_standard_error(&rounds, 0.5);
    println!("medians of the rounds, engine over loop, ±{error:.3}: {}", ratios.join(" "));
    if options.timing_headers {
        assert_client_overhead_comparable(&parts);
    }
    if browser.can_read_console() {
        assert_eq!(browser.take_console_errors().unwrap(), Vec::<String>::new());
    }
    let comparison = ReferenceLoopComparison {
        rounds,
        engine,
        reference: bare,
        last_run: last.unwrap(),
        server,
    };
    comparison.assert_percentile_agrees(0.5);
    comparison
}

/// For each round, the logarithm of the engine's percentile divided by the loop's, each relative to
/// the server's own.
fn engine_to_loop_log_ratios(rounds: &[[ServiceTimeSamples; 2]], p: f64) -> Vec<f64> {
    rounds
        .iter()
        .map(|[engine, bare]| {
            (engine.client_to_server_percentile_ratio(p)
                / bare.client_to_server_percentile_ratio(p))
            .ln()
        })
        .collect()
}

/// The standard error of the mean log ratio, which is larger on a busy machine.
fn log_ratio_standard_error(rounds: &[[ServiceTimeSamples; 2]], p: f64) -> f64 {
    standard_error(&engine_to_loop_log_ratios(rounds, p))
}

/// Compares the time that the browser and the page add to a request, between the engine and the
/// loop. It is a few milliseconds, and the ratio depends on other load on the machine. The aim is
/// at most a tenth more; the ratio is printed. The limit only detects waiting time that is wrongly
/// included here, which would be a hundred times as long.
fn assert_client_overhead_comparable(parts: &[Vec<[f64; 2]>; 2]) {
    let [engine, bare] = parts
        .each_ref()
        .map(|side| side.iter().map(|[browser, page]| browser + page).collect::<Vec<_>>());
    let logs: Vec<f64> = engine.iter().zip(&bare).map(|(e, b)| (e / b).ln()).collect();
    let ratio = mean(&logs).exp();
    let error = standard_error(&logs);
    println!("browser and page, engine over loop: {ratio:.3} ± {error:.3}");
    assert!(ratio.ln().abs() < 4.0_f64.ln(), "{ratio}");
    for (i, name) in ["browser", "page"].into_iter().enumerate() {
        let [engine, bare] =
            parts.each_ref().map(|side| side.iter().map(|part| part[i]).collect::<Vec<_>>());
        let ratio = mean(&engine) / mean(&bare);
        println!("{name}: engine {engine:.2?}, loop {bare:.2?} ms, ratio {ratio:.3}");
    }
}

fn mean(values: &[f64]) -> f64 {
    values.iter().sum::<f64>() / values.len().max(1) as f64
}

/// The standard error of the mean.
fn standard_error(values: &[f64]) -> f64 {
    let n = values.len() as f64;
    let mean = values.iter().sum::<f64>() / n;
    let squares = values.iter().map(|v| (v - mean).powi(2)).sum::<f64>();
    (squares / (n - 1.0) / n).sqrt()
}

/// A percentile by the nearest-rank method, with p from 0 to 1.
fn percentile(values: &[f64], p: f64) -> f64 {
    let mut sorted = values.to_vec();
    sorted.sort_by(f64::total_cmp);
    let rank = (p * sorted.len() as f64).ceil() as usize;
    sorted[rank.saturating_sub(1)]
}

impl RunWithServerRecords {
    /// The service times in the run's histograms, ms.
    fn service_times_ms(&self) -> Vec<f64> {
        let mut times = Vec::new();
        for entry in self.file.latency.iter().filter(|l| l.measure == Measure::Service) {
            let histogram = entry.hist.to_histogram();
            for cell in histogram.iter_recorded() {
                let ms = histogram.median_equivalent(cell.value_iterated_to()) as f64 / 1e3;
                times.extend(std::iter::repeat_n(ms, cell.count_at_value() as usize));
            }
        }
        times
    }

    /// A percentile of the service time, ms.
    fn service_percentile_ms(&self, percentile: Percentile) -> f64 {
        self.view.total.latency(Measure::Service).at_us[percentile] as f64 / 1e3
    }

    fn print_summary(&self) {
        let ours = self.service_percentile_ms(Percentile::P50);
        let theirs = self.window_records.percentile_ms(0.5);
        println!(
            "service p50 {ours:.2} ms, server {theirs:.2} ms ({:+.1} %); p99 {:.2} ms, server \
             {:.2} ms; {:.0}/s, in flight {:.2}",
            100.0 * (ours / theirs - 1.0),
            self.service_percentile_ms(Percentile::P99),
            self.window_records.percentile_ms(0.99),
            self.view.total.rate_per_s,
            self.file.concurrency.effective,
        );
    }

    /// Checks that all measured requests were counted, none failed, and the server recorded as many
    /// requests as the run reports, so that none was lost or sent twice.
    fn assert_all_requests_counted(&self) {
        assert_eq!(self.view.total.errors(), 0, "{:?}", self.view.file.errors);
        // Service times belong to requests issued in the window, response times to requests that
        // became due in it. The two counts may differ by the requests that were waiting when the
        // window began or ended.
        for measure in [Measure::Service, Measure::Cluster] {
            assert_eq!(self.view.total.latency(measure).count, self.view.total.successes());
        }
        let total = &self.view.total;
        let waiting = u64::from(self.file.concurrency.clients);
        assert!(total.response.count.abs_diff(total.successes()) <= waiting, "{total:?}");
        let sources = self.view.file.time_sources;
        assert_eq!(sources.wire + sources.page_clock, self.view.total.successes());
        let counts = || self.file.totals.values().chain(self.file.warmup_totals.values());
        let issued: u64 = counts().map(|c| c.issued).sum();
        let unseen: u64 = counts().map(|c| c.aborted).sum();
        let seen = self.all_records.0.len() as u64;
        assert!(
            (issued - unseen..=issued).contains(&seen),
            "{issued} issued, {unseen} aborted, {seen} at the server"
        );
    }

    /// Checks that the five parts add up to the response time. The browser's and the page's parts
    /// depend on the machine, so they are only printed.
    fn assert_latency_parts_add_up(&self) {
        let parts = self.view.total.parts.unwrap();
        let response = self.view.total.response.mean_us;
        println!("mean response {response:.0} µs: {parts:?}");
        // The histograms' means are accurate to 0.1 %.
        assert!((parts.response_us() / response - 1.0).abs() < 1e-3, "{parts:?}");
        assert_eq!(parts.redirect_us, 0.0);
    }

    /// Checks that all fifty clients always have a request in progress, except for the time that
    /// the page itself needs for each.
    fn assert_all_clients_in_flight(&self) {
        let concurrency = self.file.concurrency;
        let parts = self.view.total.parts.unwrap();
        let response = self.view.total.response.mean_us;
        let expected = 50.0 * (1.0 - parts.page_us / response);
        println!("{:.1} under way, {expected:.1} expected", concurrency.effective);
        assert!((0.9 * expected..50.1).contains(&concurrency.effective), "{concurrency:?}");
    }

    /// Compares the mean number of requests at the server, from its own records, with the number in
    /// flight in the page. By Little's law, their ratio is that of the times spent at the server
    /// and in flight.
    fn assert_concurrency_matches_server(&self) {
        let in_flight = self.file.concurrency.effective;
        let [wait, response] =
            [Measure::Wait, Measure::Response].map(|m| self.view.total.latency(m).mean_us / 1e3);
        let expected = in_flight * self.window_records.mean_ms() / (response - wait);
        // Exclude the end of the window: requests in progress at the end were aborted, and the
        // server has no record of them.
        let skip = self.file.window.warmup_s;
        let length = self.file.window.measured_s - 0.5;
        let at_server = self
            .all_records
            .mean_concurrency(Duration::from_secs_f64(skip), Duration::from_secs_f64(length));
        println!(
            "{in_flight:.2} in flight, so {expected:.2} at the server; by its books {at_server:.2}"
        );
        assert!(
            (at_server / expected - 1.0).abs() < RELATIVE_TOLERANCE,
            "{at_server} at the server, not {expected}"
        );
    }
}
