//! `fwit-webdriver` runs a plan in several browsers as one run. The merged run has the same counts
//! as the nodes, and killing a browser loses only that browser's part.
//!
//! `FWIT_GRID_S` sets how long the browsers of a Selenium Grid send (`cargo xtask prove grid`).

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::time::Instant;

use fwit_analysis::experiment::stickiness_experiment;
use fwit_analysis::run::summary;
use fwit_analysis::run::view::Percentile;
use fwit_analysis::run::view::{Measure, PERCENTILES, RunEndReason, RunView};
use fwit_e2e::grid::SeleniumGrid;
use fwit_e2e::{PageServer, TestCluster};
use fwit_plan::plan::{Plan, serialization};
use fwit_run_file::format::{LatencyRecord, RunFile};
use fwit_webdriver::{
    BrowserCompletion, BrowserExperimentOutcome, BrowserRunError, BrowserRunOutcome,
    BrowserSettings, BrowserSource, BrowserStopHandle, RemoteBrowserState, RemoteProgressSnapshot,
    run_plan_in_browsers,
};
use serde_json::json;
use tempfile::TempDir;

use crate::run_load::load::assert_counts_match_cluster;
use crate::support::runs::RUN_TIMEOUT;

fn cluster_plan(cluster: &TestCluster, clients: u32, seconds: u64) -> Plan {
    plan_with_think_time(cluster, clients, seconds, 180)
}

fn plan_with_think_time(cluster: &TestCluster, clients: u32, seconds: u64, think_ms: u32) -> Plan {
    let text = json!({
        "format": "fwit-plan", "name": "many browsers",
        "cluster": { "dialect": "insi", "nodes": cluster.plan_nodes_json() },
        "load": { "entities": clients, "think_ms": think_ms, "think_jitter_ms": 20, "warmup_s": 0,
            "duration_s": seconds },
        "mix": { "get": 3, "set": 2, "bump": 1 },
        "subscribers": 0,
    });
    serialization::parse_plan(&text.to_string()).unwrap()
}

fn local_browser_settings(page: &PageServer, browsers: u32) -> BrowserSettings {
    let env_path = |name| std::env::var_os(name).map(PathBuf::from);
    BrowserSettings {
        source: BrowserSource::Local {
            driver: env_path("CHROMEDRIVER"),
            browser: env_path("CHROME"),
        },
        browsers,
        ..BrowserSettings::from_page_url(&page.url(""))
    }
}

fn run_in_browsers(
    plan: &Plan,
    settings: &BrowserSettings,
    stop: &BrowserStopHandle,
    on_progress: &mut dyn FnMut(&RemoteProgressSnapshot),
) -> Result<BrowserRunOutcome, BrowserRunError> {
    current_thread_runtime().block_on(run_plan_in_browsers(plan, settings, stop, on_progress))
}

fn current_thread_runtime() -> tokio::runtime::Runtime {
    tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap()
}

/// Longer than the time by which a browser on a busy machine can start late.
const PERIOD_S: f64 = 8.0;

/// Runs the experiment “Sticky or not?”.
fn run_stickiness_experiment(
    cluster: &TestCluster,
    settings: &BrowserSettings,
    pairs: u32,
    on_progress: &mut dyn FnMut(&RemoteProgressSnapshot),
) -> BrowserExperimentOutcome {
    let mut file = stickiness_experiment(&cluster_plan(cluster, 6, 5));
    file.design.pairs = pairs;
    file.design.period_s = PERIOD_S;
    file.design.settle_s = 1.0;
    current_thread_runtime()
        .block_on(fwit_webdriver::run_experiment_in_browsers(
            &file,
            settings,
            &BrowserStopHandle::default(),
            on_progress,
        ))
        .unwrap()
}

/// Checks a merged run against the nodes' counts and the individual browsers' runs, and prints a
/// summary.
fn assert_merged_run_consistent(
    outcome: &BrowserRunOutcome,
    before: &std::collections::BTreeMap<String, u64>,
    cluster: &TestCluster,
) -> RunView {
    assert_counts_match_cluster(&outcome.file, before, &cluster.request_counts_by_op());
    let view = summary::build_run_view(&outcome.file);
    assert_eq!(view.total.errors(), 0, "{:?}", view.file.errors);
    let browser_runs: Vec<RunFile> = outcome
        .browsers
        .iter()
        .map(|browser| {
            let text = browser.run.as_ref().expect("each gives its own run");
            fwit_run_file::read_run_file(text.as_bytes()).unwrap()
        })
        .collect();
    for measure in Measure::ALL {
        let samples = sorted_latency_samples(&browser_runs, measure);
        assert_eq!(samples.len() as u64, view.total.latency(measure).count, "{measure:?}");
        // Use the percentiles of responses only: requests aborted at the end of the run have only a
        // lower bound.
        let summary = view.total.latency(measure);
        let at_us = summary.censored.map_or(summary.at_us, |cut| cut.successes_at_us);
        for (at_us, percentile) in at_us.into_iter().zip(PERCENTILES) {
            let rank = (percentile * samples.len() as f64).ceil().max(1.0) as usize;
            assert_eq!(at_us, samples[rank - 1], "{measure:?}");
        }
    }
    for (browser, seen) in outcome.browsers.iter().zip(&outcome.file.browsers) {
        println!(
            "  {}: {} requests from {:.3} s on, clock {:+.1} ± {:.1} ms, {:?}",
            browser.name,
            seen.issued,
            seen.started_s,
            browser.clock_offset.ahead_s * 1e3,
            browser.clock_offset.uncertainty_s * 1e3,
            browser.completion
        );
    }
    println!(
        "  together {} answers, {:.0}/s, p50 {} µs, p99 {} µs",
        view.total.successes(),
        view.total.rate_per_s,
        view.total.cluster.at_us[Percentile::P50],
        view.total.cluster.at_us[Percentile::P99]
    );
    view
}

/// All latency samples of several runs, sorted.
fn sorted_latency_samples(runs: &[RunFile], measure: Measure) -> Vec<u64> {
    let entries = runs.iter().flat_map(|run| &run.latency).flat_map(LatencyRecord::histograms);
    let mut all = Vec::new();
    for (_, latencies) in entries.filter(|(own, _)| *own == measure) {
        for cell in latencies.to_histogram().iter_recorded() {
            let count = usize::try_from(cell.count_at_value()).unwrap();
            all.extend(std::iter::repeat_n(cell.value_iterated_to(), count));
        }
    }
    all.sort_unstable();
    all
}

#[test]
fn two_browsers_produce_one_merged_run() {
    let page = PageServer::serve().unwrap();
    let cluster = TestCluster::start(3, &[]).unwrap();
    let before = cluster.request_counts_by_op();
    let mut updates = Vec::new();
    let plan = cluster_plan(&cluster, 13, 6);
    let stop = BrowserStopHandle::default();
    let mut on_progress = |progress: &RemoteProgressSnapshot| updates.push(progress.clone());
    let outcome =
        run_in_browsers(&plan, &local_browser_settings(&page, 2), &stop, &mut on_progress).unwrap();
    let view = assert_merged_run_consistent(&outcome, &before, &cluster);
    assert!(
        outcome.browsers.iter().all(|browser| browser.completion == BrowserCompletion::Complete)
    );
    assert_eq!((outcome.file.ended, view.clients.len()), (RunEndReason::Completed, 13));
    // Like the page's form, the driver found extra addresses for nodes on this machine.
    let mut executed_plan = outcome.file.plan;
    let addresses: Vec<_> = executed_plan
        .cluster
        .nodes
        .iter_mut()
        .map(|node| std::mem::take(&mut node.extra_addresses))
        .collect();
    assert!(addresses.iter().all(|addresses| addresses.len() > 1), "{addresses:?}");
    assert_eq!(executed_plan, serialization::to_plan_file(&plan));
    let summed = |p: &RemoteProgressSnapshot| {
        p.sum.successes > 0
            && p.sum.successes == p.browsers.iter().map(|b| b.numbers.successes).sum::<u64>()
    };
    assert!(updates.iter().any(summed), "{updates:?}");
    cluster.stop().unwrap();
}

#[test]
fn unreachable_nodes_are_rejected_with_the_page_message() {
    let page = PageServer::serve().unwrap();
    let cluster = TestCluster::start(1, &[]).unwrap();
    let plan = cluster_plan(&cluster, 2, 5);
    cluster.stop().unwrap();
    let result = run_in_browsers(
        &plan,
        &local_browser_settings(&page, 1),
        &BrowserStopHandle::default(),
        &mut |_| (),
    );
    let message = result.unwrap_err().to_string();
    assert!(message.contains("None of the plan's nodes responds"), "{message}");
}

#[test]
#[ignore = "slow: `cargo xtask prove slow` runs it"]
fn slow_two_browsers_share_every_period_of_an_experiment() {
    let page = PageServer::serve().unwrap();
    let cluster = TestCluster::start(3, &[]).unwrap();
    let before = cluster.request_counts_by_op();
    let mut variants = BTreeSet::new();
    let mut on_progress = |progress: &RemoteProgressSnapshot| {
        variants.extend(progress.period.iter().map(|period| (period.pair, period.variant.clone())));
    };
    let outcome =
        run_stickiness_experiment(&cluster, &local_browser_settings(&page, 2), 2, &mut on_progress);
    let file = &outcome.file;
    assert!(file.problem.is_none(), "{:?}", file.problem);
    let executed =
        file.periods.iter().map(|p| (p.pair + 1, file.variants[p.variant as usize].name.clone()));
    assert_eq!(variants, executed.collect());
    assert_eq!(variants.len(), 4);
    let mut started_s = -PERIOD_S;
    for period in &file.periods {
        let sent = period.run.browsers.iter().filter(|browser| browser.issued > 0);
        assert_eq!(sent.count(), 2, "{:?}", period.run.browsers);
        assert!(period.started_s >= started_s + PERIOD_S, "{} after {started_s}", period.started_s);
        started_s = period.started_s;
    }
    // Every request that the nodes received is counted in a period.
    let after = cluster.request_counts_by_op();
    for op in ["get", "set", "bump"] {
        let runs = file.periods.iter().map(|period| &period.run);
        let counted =
            runs.flat_map(|run| [run.totals.get(op), run.warmup_totals.get(op)]).flatten();
        let (min_requests, max_requests) =
            counted.fold((0, 0), |(min_requests, max_requests), counts| {
                let successes = counts.ok + counts.not_found;
                (min_requests + successes, max_requests + counts.issued)
            });
        let seen = after.get(op).unwrap_or(&0) - before.get(op).unwrap_or(&0);
        assert!(
            (min_requests..=max_requests).contains(&seen),
            "{op}: {seen} of {min_requests} to {max_requests}"
        );
    }
    cluster.stop().unwrap();
}

#[cfg(target_os = "linux")]
#[test]
fn experiment_keeps_completed_pairs_after_losing_a_browser() {
    let page = PageServer::serve().unwrap();
    let cluster = TestCluster::start(3, &[]).unwrap();
    let folder = TempDir::new().unwrap();
    let driver = symlink_chromedriver(folder.path());
    let mut is_killed = false;
    let mut on_progress = |progress: &RemoteProgressSnapshot| {
        let is_second = progress.period.as_ref().is_some_and(|period| period.pair == 2);
        if is_second && !is_killed {
            kill_one_browser(&driver);
            is_killed = true;
        }
    };
    let outcome = run_stickiness_experiment(
        &cluster,
        &with_driver(local_browser_settings(&page, 2), &driver),
        3,
        &mut on_progress,
    );
    let problem = outcome.file.problem.unwrap();
    assert!(problem.contains("disconnected"), "{problem}");
    assert_eq!(outcome.file.periods.iter().filter(|period| period.pair == 0).count(), 2);
    assert_eq!(outcome.file.ended, Some(RunEndReason::Stopped));
    cluster.stop().unwrap();
}

/// Needs Linux's /proc to find a browser's process.
#[cfg(target_os = "linux")]
#[test]
#[ignore = "slow: `cargo xtask prove slow` runs it"]
fn slow_killed_browser_loses_only_its_own_part() {
    let page = PageServer::serve().unwrap();
    let cluster = TestCluster::start(3, &[]).unwrap();
    let folder = TempDir::new().unwrap();
    let driver = symlink_chromedriver(folder.path());
    assert_run_survives_killed_browser(
        &with_driver(local_browser_settings(&page, 2), &driver),
        &driver,
        &cluster,
        10,
    );
    cluster.stop().unwrap();
}

/// Kills one browser as soon as every browser has saved a partial result, stops the others later,
/// and checks the merged run.
#[cfg(target_os = "linux")]
fn assert_run_survives_killed_browser(
    settings: &BrowserSettings,
    driver: &Path,
    cluster: &TestCluster,
    clients: u32,
) {
    let before = cluster.request_counts_by_op();
    let stop = BrowserStopHandle::default();
    let mut killed_at = None;
    let mut gone_at = None;
    let mut on_progress = |progress: &RemoteProgressSnapshot| {
        let gone = progress.browsers.iter().any(|b| matches!(b.state, RemoteBrowserState::Gone(_)));
        match killed_at {
            None if progress.browsers.iter().all(|browser| browser.has_checkpoint) => {
                kill_one_browser(driver);
                killed_at = Some(progress.elapsed);
            }
            Some(at) if gone && progress.elapsed.since(at).as_secs() > 4.0 => stop.request_stop(),
            _ => {}
        }
        if gone {
            gone_at.get_or_insert(progress.elapsed);
        }
    };
    let outcome =
        run_in_browsers(&cluster_plan(cluster, clients, 600), settings, &stop, &mut on_progress)
            .unwrap();
    let gone_s = gone_at.expect("one was killed").as_secs();
    let after = cluster.request_counts_by_op();
    for browser in &outcome.browsers {
        println!("  {}: {:?}", browser.name, browser.completion);
    }
    let cut = outcome.browsers.iter().filter_map(|browser| match &browser.completion {
        BrowserCompletion::Recovered { until, .. } => Some(until.as_secs()),
        _ => None,
    });
    let cut: Vec<f64> = cut.collect();
    assert!(cut.len() == 1 && cut[0] > 0.0 && cut[0] <= gone_s + 2.0, "{cut:?} {gone_s}");
    let whole = outcome
        .browsers
        .iter()
        .filter(|browser| browser.completion == BrowserCompletion::Complete)
        .count();
    assert_eq!(whole, outcome.browsers.len() - 1);
    let view = summary::build_run_view(&outcome.file);
    assert!(
        view.problems[0].to_string().contains("browsers disconnected or returned no result"),
        "{:?}",
        view.problems
    );
    assert!(view.file.window.measured_s > cut[0], "the others went on");
    for (op, counts) in outcome.file.totals.iter().chain(&outcome.file.warmup_totals) {
        assert!(counts.outcomes_sum_to_issued(), "{op}: {counts:?}");
    }
    // Requests that the killed browser sent after its last saved result are counted only by the
    // nodes.
    for (op, counts) in &outcome.file.totals {
        let seen = after.get(op).unwrap_or(&0) - before.get(op).unwrap_or(&0);
        assert!(counts.ok + counts.not_found <= seen, "{op}: {counts:?}, {seen} at the nodes");
    }
    let deadline = Instant::now() + RUN_TIMEOUT;
    while !browser_pids(driver).is_empty() {
        assert!(Instant::now() < deadline, "browsers are left: {:?}", browser_pids(driver));
        std::thread::yield_now();
    }
}

/// Creates a symlink to chromedriver. Its unique path identifies the browsers that it starts.
#[cfg(target_os = "linux")]
pub(crate) fn symlink_chromedriver(folder: &Path) -> PathBuf {
    let driver = folder.join("chromedriver");
    std::os::unix::fs::symlink(std::env::var_os("CHROMEDRIVER").unwrap(), &driver).unwrap();
    driver
}

#[cfg(target_os = "linux")]
fn with_driver(settings: BrowserSettings, driver: &Path) -> BrowserSettings {
    let browser = std::env::var_os("CHROME").map(PathBuf::from);
    BrowserSettings {
        source: BrowserSource::Local { driver: Some(driver.to_owned()), browser },
        ..settings
    }
}

/// Kills a browser that this driver started.
#[cfg(target_os = "linux")]
pub(crate) fn kill_one_browser(driver: &Path) {
    use nix::sys::signal::{Signal, kill};
    use nix::unistd::Pid;
    let victim = *browser_pids(driver).first().expect("a browser runs");
    kill(Pid::from_raw(victim), Signal::SIGKILL).unwrap();
}

/// The main process ids of the browsers that were started by this driver, or by a grid with this
/// text in its command line.
#[cfg(target_os = "linux")]
fn browser_pids(driver: &Path) -> Vec<i32> {
    let cmdline =
        |pid: i32| std::fs::read_to_string(format!("/proc/{pid}/cmdline")).unwrap_or_default();
    let parent = |pid: &i32| {
        let text = std::fs::read_to_string(format!("/proc/{pid}/status")).ok()?;
        let line = text.lines().find_map(|line| line.strip_prefix("PPid:"))?;
        line.trim().parse().ok().filter(|pid| *pid > 1)
    };
    let descends_from_driver = |pid: i32| {
        std::iter::successors(Some(pid), parent)
            .any(|pid| cmdline(pid).contains(driver.to_str().unwrap()))
    };
    let is_main_process = |pid: &i32| {
        let cmdline = cmdline(*pid);
        cmdline.contains("--headless") && !cmdline.contains("--type=")
    };
    let entries = std::fs::read_dir("/proc").unwrap().flatten();
    let pids = entries.filter_map(|entry| entry.file_name().to_str()?.parse().ok());
    let mut found: Vec<i32> =
        pids.filter(is_main_process).filter(|pid| descends_from_driver(*pid)).collect();
    found.sort_unstable();
    found
}

#[test]
#[ignore = "needs Selenium Grid, from npm: `cargo xtask prove grid` runs it"]
fn grid_of_two_and_of_four_browsers() {
    let seconds = std::env::var("FWIT_GRID_S").expect("FWIT_GRID_S says how long");
    let seconds = seconds.parse().expect("FWIT_GRID_S is a number");
    let page = PageServer::serve().unwrap();
    let cluster = TestCluster::start(3, &[]).unwrap();
    for browsers in [2, 4] {
        let Some(grid) = SeleniumGrid::start(browsers).unwrap() else { return };
        let at_grid = BrowserSettings {
            source: BrowserSource::Server(grid.url()),
            ..local_browser_settings(&page, browsers)
        };
        let plan = plan_with_think_time(&cluster, 12 * browsers, seconds, 60);
        let before = cluster.request_counts_by_op();
        println!("{browsers} browsers of a grid, {seconds} s:");
        let outcome =
            run_in_browsers(&plan, &at_grid, &BrowserStopHandle::default(), &mut |_| ()).unwrap();
        assert_merged_run_consistent(&outcome, &before, &cluster);
        assert!(
            outcome
                .browsers
                .iter()
                .all(|browser| browser.completion == BrowserCompletion::Complete)
        );
        #[cfg(target_os = "linux")]
        assert_run_survives_killed_browser(
            &at_grid,
            Path::new("selenium"),
            &cluster,
            12 * browsers,
        );
    }
    cluster.stop().unwrap();
}

#[test]
fn the_passes_of_several_browsers_add_up() {
    let api = fwit_test_support::rest_api::RestApi::default();
    let mut plan = fwit_test_support::rest_api::read_plan(&api.serve(), "/items/${id}", 6);
    let create = json!({ "name": "create", "kind": "write", "request": { "method": "POST", "path": "/items" },
        "capture": { "id": { "pointer": "/id" } } });
    let protocol = &mut plan["cluster"]["custom"];
    protocol["operations"].as_array_mut().unwrap().push(create);
    protocol["flows"] = json!({ "both": ["create", "get"] });
    let plan = serialization::parse_plan(&plan.to_string()).unwrap();
    let page = PageServer::serve().unwrap();
    let settings = local_browser_settings(&page, 2);
    let outcome =
        run_in_browsers(&plan, &settings, &BrowserStopHandle::default(), &mut |_| {}).unwrap();
    let flow = &outcome.file.flows[0];
    let reads = api.state().requests_to("GET", "/items/").len() as u64;
    assert!(flow.completed > 0 && flow.failed() == 0, "{flow:?}");
    assert!((flow.completed..=flow.completed + flow.cut_off).contains(&reads), "{reads} {flow:?}");
}
