//! Compares pairs of browser runs on generated clusters whose delays are configured, so that the true
//! ratios are known.
//!
//! `FWIT_DELAY_CASES` selects the clusters, such as `0..40`. `FWIT_KEEP_RUNS` names a folder for the
//! runs. Runs that are already there are evaluated again instead of repeated.

use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use fwit_analysis::grouping::Grouping;
use fwit_analysis::judgement::comparison::Comparison;
use fwit_analysis::judgement::{JudgedMetric, Outcome, Statistic};
use fwit_analysis::run::read_run_with_view;
use fwit_analysis::run::view::{Measure, Percentile, RunView};
use fwit_e2e::gateway::TestGateway;
use fwit_e2e::server::{LatencyProfile, MockServer, MockServerOptions, RedirectMode};
use fwit_e2e::{Browser, PageServer};
use fwit_stats::random::RandomStream;
use serde_json::json;

use crate::accuracy::redirects::non_sticky_write_plan;
use crate::accuracy::{extra_addresses, open_page};
use crate::support::runs::{RUN_TIMEOUT, start_run, wait_for_run};

const THINK_MS: f64 = 50.0;
/// The buckets of histograms are this wide.
const BOUND_TOLERANCE: f64 = 1.01;
/// A size that is not called a bound may exceed the true one by this factor.
const SIZE_TOLERANCE: f64 = 1.15;
/// Differences of at least this factor and this many ms must usually get an answer.
const PLAIN_FACTOR: f64 = 2.0;
const PLAIN_DIFFERENCE_MS: f64 = 100.0;

#[derive(Clone, Copy, Debug)]
enum Change {
    /// One node that takes this long in the first and in the second run, ms.
    Latency([f64; 2]),
    /// Sticky clients against others, whose writes two followers redirect to the leader.
    Stickiness { leader_ms: f64, follower_ms: f64 },
}

#[derive(Clone, Copy, Debug)]
struct Case {
    change: Change,
    clients: u32,
    is_busy: bool,
    uses_gateway: bool,
    has_extra_addresses: bool,
    has_timing_headers: bool,
}

impl Case {
    /// Every fifth has no true difference.
    fn generate(number: u32) -> Case {
        let mut random = RandomStream::new(number.into(), "known delays", 0);
        let mut pick =
            |options: &[f64]| options[random.uniform_below(options.len() as u32) as usize];
        let base_ms = pick(&[2.0, 10.0, 40.0, 120.0, 200.0]);
        let added_ms = match number % 5 {
            0 => 0.0,
            1 => base_ms * pick(&[0.1, 0.3, 0.6]),
            _ => base_ms.max(110.0) * pick(&[1.0, 1.5, 2.5]),
        };
        let change = match pick(&[0.0, 1.0, 2.0]) {
            0.0 => Change::Latency([base_ms, base_ms + added_ms]),
            1.0 => Change::Latency([base_ms + added_ms, base_ms]),
            _ => Change::Stickiness { leader_ms: base_ms, follower_ms: added_ms },
        };
        Case {
            change,
            clients: pick(&[5.0, 12.0, 25.0, 50.0]) as u32,
            is_busy: number % 2 == 1,
            uses_gateway: number % 4 >= 2,
            has_extra_addresses: pick(&[0.0, 1.0, 1.0]) == 1.0,
            has_timing_headers: pick(&[0.0, 1.0, 1.0, 1.0]) == 1.0,
        }
    }

    fn start_server(self, ms: f64) -> MockServer {
        let latency = LatencyProfile::Fixed(Duration::from_secs_f64(ms / 1e3));
        MockServer::start(MockServerOptions {
            timing_headers: self.has_timing_headers,
            ..MockServerOptions::with_latency(latency)
        })
        .unwrap()
    }

    /// The leader comes first.
    fn start_servers(self, side: usize) -> Vec<MockServer> {
        let (leader_ms, follower_ms) = match self.change {
            Change::Latency(ms) => return vec![self.start_server(ms[side])],
            Change::Stickiness { leader_ms, follower_ms } => (leader_ms, follower_ms),
        };
        let servers =
            Vec::from([leader_ms, follower_ms, follower_ms].map(|ms| self.start_server(ms)));
        let url = servers[0].url("127.0.0.1");
        for follower in &servers[1..] {
            follower.update_behaviour(|behaviour| {
                behaviour.is_leader = Some(false);
                behaviour.leader_url = Some(url.clone());
                behaviour.redirect = RedirectMode::To(url.clone());
            });
        }
        servers
    }

    /// Returns the run's JSON.
    fn run(self, side: usize, browser: &Browser, page: &PageServer) -> String {
        let servers = self.start_servers(side);
        let is_sticky = side == 0 || matches!(self.change, Change::Latency(_));
        let changes = json!({
            "seed": 3,
            "load": { "entities": self.clients, "think_ms": THINK_MS / 2.0, "think_jitter_ms": THINK_MS, "warmup_s": 1, "duration_s": 4 },
            "disable_leader_stickiness": !is_sticky,
            "send_to_leader": is_sticky,
        });
        let mut plan = non_sticky_write_plan(&Vec::from_iter(&servers), changes);
        let nodes = plan["cluster"]["nodes"].as_array_mut().unwrap();
        let named =
            (1..).zip(&servers).map(|(n, server)| format!("n{n}={}", server.url("127.0.0.1")));
        let gateway =
            self.uses_gateway.then(|| TestGateway::start(&Vec::from_iter(named), None).unwrap());
        if let Some(gateway) = &gateway {
            browser.open(&gateway.page_url).unwrap();
            browser.wait_for("window.fwit", RUN_TIMEOUT).unwrap();
            nodes.clone_from(
                crate::connect_nodes::gateway::read_nodes_from_form(browser).as_array().unwrap(),
            );
        } else {
            open_page(browser, page);
            for (node, server) in
                nodes.iter_mut().zip(&servers).filter(|_| self.has_extra_addresses)
            {
                node["lanes"] = json!(extra_addresses(server, 9));
            }
        }
        let (json, ..) = beside_busy_loops(self.is_busy, || {
            start_run(browser, &plan);
            wait_for_run(browser)
        });
        // The browser logs each of the gateway's “not leader” responses.
        browser.take_console_errors().unwrap();
        json
    }

    /// The configured value, with the share of redirects that the run has counted.
    fn true_value(self, statistic: Statistic, side: usize, run: &RunView) -> f64 {
        let redirected = run.total.redirected as f64 / run.total.issued as f64;
        let (direct_ms, redirect_ms) = match self.change {
            Change::Latency(ms) => (ms[side], 0.0),
            Change::Stickiness { leader_ms, follower_ms } => (leader_ms, follower_ms),
        };
        if let Statistic::Percentile(p) = statistic {
            return if redirected > 1.0 - p { direct_ms + redirect_ms } else { direct_ms };
        }
        // Each client keeps its node, so those of followers have a longer cycle.
        let rate_of = |home: &String| {
            let is_redirected = side == 1 && home != "n1";
            1.0 / (THINK_MS + direct_ms + if is_redirected { redirect_ms } else { 0.0 })
        };
        run.clients.iter().map(|client| rate_of(&client.home)).sum()
    }
}

/// With one loop per core, if `is_busy`.
fn beside_busy_loops<T>(is_busy: bool, work: impl FnOnce() -> T) -> T {
    struct StopOnDrop<'a>(&'a AtomicBool);
    impl Drop for StopOnDrop<'_> {
        fn drop(&mut self) {
            self.0.store(false, Ordering::Relaxed);
        }
    }
    let is_running = AtomicBool::new(is_busy);
    std::thread::scope(|scope| {
        for _ in 0..std::thread::available_parallelism().map_or(1, usize::from) {
            scope.spawn(|| {
                while is_running.load(Ordering::Relaxed) {
                    std::hint::spin_loop();
                }
            });
        }
        let _stop = StopOnDrop(&is_running);
        work()
    })
}

#[derive(Debug, Default)]
struct Findings {
    has_wrong_direction: bool,
    has_excessive_size: bool,
    is_plain: bool,
    has_answer: bool,
}

fn evaluate(case: Case, runs: [&RunView; 2]) -> Findings {
    let grouping = Grouping::of_single_runs(vec!["A".into(), "B".into()]);
    let table = Comparison::new(&grouping, &runs, Measure::Cluster, Percentile::P50, None);
    let mut findings = Findings::default();
    for JudgedMetric { estimate, verdict } in &table.cells[0][1].judgement.metrics {
        let statistic = estimate.metric.statistic;
        let [before, after] = [0, 1].map(|side| case.true_value(statistic, side, runs[side]));
        let true_ratio = after / before;
        let has_direction = matches!(verdict.outcome(), Outcome::Better | Outcome::Worse);
        println!(
            "  {}: true {true_ratio:.2}, measured {:.2}, {:?}, bound {:.2?}",
            estimate.metric.name,
            estimate.ratio,
            verdict.outcome(),
            verdict.bound()
        );
        if statistic == Statistic::Percentile(0.5) {
            let is_twofold = before.max(after) >= PLAIN_FACTOR * before.min(after);
            findings.is_plain = is_twofold && (after - before).abs() > PLAIN_DIFFERENCE_MS;
            findings.has_answer = has_direction;
        }
        if !has_direction {
            continue;
        }
        let (stated, tolerance) = verdict
            .bound()
            .map_or((estimate.ratio, SIZE_TOLERANCE), |bound| (bound, BOUND_TOLERANCE));
        findings.has_wrong_direction |= stated.ln() * true_ratio.ln() <= 0.0;
        findings.has_excessive_size |= stated.ln().abs() > true_ratio.ln().abs() + tolerance.ln();
    }
    findings
}

#[test]
fn directions_and_bounds_agree_with_the_configured_delays() {
    let selection = std::env::var("FWIT_DELAY_CASES").unwrap_or("2..6".into());
    let (first, end) = selection.split_once("..").unwrap();
    let folder = std::env::var_os("FWIT_KEEP_RUNS").map(PathBuf::from);
    let browser = Browser::from_pool().unwrap();
    let page = PageServer::serve().unwrap();
    let mut all = Vec::new();
    for number in first.parse().unwrap()..end.parse().unwrap() {
        let case = Case::generate(number);
        println!("{number}: {case:?}");
        let runs = [0, 1].map(|side| {
            let path = folder.as_ref().map(|folder| folder.join(format!("{number}-{side}.json")));
            let kept = path.as_ref().and_then(|path| std::fs::read_to_string(path).ok());
            let json = kept.unwrap_or_else(|| case.run(side, &browser, &page));
            path.iter().for_each(|path| std::fs::write(path, &json).unwrap());
            read_run_with_view(json.as_bytes()).unwrap().1
        });
        let findings = evaluate(case, runs.each_ref());
        println!("  {findings:?}");
        all.push(findings);
    }
    let count =
        |matches: fn(&Findings) -> bool| all.iter().filter(|findings| matches(findings)).count();
    let wrong = count(|findings| findings.has_wrong_direction);
    let excessive = count(|findings| findings.has_excessive_size);
    let plain = count(|findings| findings.is_plain);
    let answered = count(|findings| findings.is_plain && findings.has_answer);
    println!(
        "{} clusters: {wrong} with a wrong direction, {excessive} with an excessive size; {answered} of {plain} plain differences have an answer",
        all.len()
    );
    assert_eq!(wrong, 0);
    assert!(excessive <= all.len().div_ceil(20));
    assert!(plain - answered <= plain.div_ceil(5));
}
