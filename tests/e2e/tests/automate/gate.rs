//! What a CI job reports with and without a fault of the cluster: the exit code of `fwit run`, the
//! JUnit tests that fail, and the first finding on the run's page.
//!
//! `cargo xtask prove gate` tries all faults, and prints the table of docs/ci.md.

use std::fs;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use fwit_e2e::TestCluster;
use serde_json::json;
use tempfile::TempDir;

use crate::automate::cli_run::{exit_code_and_output, fwit_run_command};
use crate::check_correctness::correctness::FaultyStore;
use crate::support::plain_server::{self, PlainRequest, PlainResponse};

/// A fault: its name, how the server responds to data requests, the expected exit code, and a JUnit
/// test that must fail.
struct FaultScenario {
    name: &'static str,
    store: FaultyStore,
    /// Replaces the store's response if it returns `Some`.
    override_response: fn(u64) -> Option<PlainResponse>,
    expected_exit_code: i32,
    failing_junit_test: &'static str,
    /// Whether the scenario runs by default, without `FWIT_GATE`.
    runs_by_default: bool,
}

const LOGIN_PAGE: &str = "<h1>Please log in</h1>";
/// A status line followed by headers.
const RETRY_LATER_HEAD: &str =
    "429 Too Many Requests\r\nRetry-After: 600\r\nAccess-Control-Expose-Headers: Retry-After";

fn fault_scenarios() -> Vec<FaultScenario> {
    let fault = |name, code, test| FaultScenario {
        name,
        store: FaultyStore::default(),
        override_response: |_| None,
        expected_exit_code: code,
        failing_junit_test: test,
        runs_by_default: false,
    };
    let responding = |name, override_response, code, test| FaultScenario {
        override_response,
        ..fault(name, code, test)
    };
    vec![
        FaultScenario { runs_by_default: true, ..fault("none", 0, "") },
        FaultScenario {
            store: FaultyStore::with_faults(30, 0, Duration::ZERO),
            ..fault("one acknowledged write in 30 is lost", 99, "no acknowledged write is lost")
        },
        FaultScenario {
            store: FaultyStore::with_faults(0, 0, Duration::from_millis(200)),
            ..fault("the leader reads what was there 200 ms ago", 99, "reads find the newest value")
        },
        FaultScenario {
            store: FaultyStore::with_faults(0, 5, Duration::ZERO),
            ..fault("one increment in 5 is made twice", 99, "counters add up")
        },
        FaultScenario {
            runs_by_default: true,
            ..responding(
                "a login page answers, with status 200",
                |_| Some(("200 OK", LOGIN_PAGE.into())),
                99,
                "requests succeed",
            )
        },
        responding(
            "answers are cut off",
            |_| Some(("200 OK", "{\"data".into())),
            99,
            "requests succeed",
        ),
        responding(
            "every request fails",
            |_| Some(("500 Internal Server Error", "disk full".into())),
            99,
            "requests succeed",
        ),
        responding(
            "two of three requests are refused",
            |n| (n % 3 > 0).then(|| ("429 Too Many Requests", String::new())),
            99,
            "requests succeed",
        ),
        FaultScenario {
            runs_by_default: true,
            ..responding(
                "the rate limit asks for a pause of ten minutes",
                |_| Some((RETRY_LATER_HEAD, String::new())),
                4,
                "requests succeed",
            )
        },
    ]
}

#[test]
#[ignore = "slow: `cargo xtask prove slow` runs it"]
fn slow_ci_job_passes_only_on_a_correct_cluster() {
    let all = std::env::var("FWIT_GATE").is_ok();
    println!("| fault | exit code | JUnit: not passed | the run begins with |");
    println!("| --- | ---: | --- | --- |");
    for FaultScenario {
        name,
        store,
        override_response,
        expected_exit_code: code,
        failing_junit_test: test,
        runs_by_default,
    } in fault_scenarios()
    {
        if !all && !runs_by_default {
            continue;
        }
        let state = Mutex::new((store, 0_u64));
        let url = plain_server::serve(move |request: &PlainRequest| {
            let mut state = state.lock().unwrap();
            let data = !request.path.contains("/ping") && request.method != "OPTIONS";
            state.1 += u64::from(data);
            let count = state.1;
            let overridden = if data { override_response(count) } else { None };
            overridden.unwrap_or_else(|| state.0.handle_request(request))
        });
        let folder = TempDir::new().unwrap();
        let plan = json!({
            "format": "fwit-plan", "name": name,
            "cluster": { "dialect": "insi", "nodes": [{ "name": "n1", "url": url }] },
            "load": { "entities": 6, "think_ms": 20, "think_jitter_ms": 20, "warmup_s": 1,
                "duration_s": 4 },
            "mix": { "set": 3, "get": 4, "bump": 1 },
            "keys": { "known": 20 }, "verify": true, "subscribers": 0,
        });
        fs::write(folder.path().join("plan.json"), plan.to_string()).unwrap();
        let (exit_code, text) = exit_code_and_output(
            &fwit_run_command(folder.path(), &["--junit", "junit.xml"]).output().unwrap(),
        );
        let junit = fs::read_to_string(folder.path().join("junit.xml")).unwrap_or_default();
        let bad = |line: &&str| line.contains("<failure") || line.contains("<error");
        let named = |line: &str| line.split(" name=\"").nth(1)?.split('"').next().map(String::from);
        let failed: Vec<String> = junit.lines().filter(bad).filter_map(named).collect();
        let saved = fs::read(folder.path().join("run.fwit.json")).unwrap();
        let (_, view) = fwit_analysis::run::read_run_with_view(&saved).unwrap();
        let first = Vec::from_iter(view.problems.iter().map(ToString::to_string)).join(" ");
        println!("| {name} | {} | {} | {first} |", exit_code.unwrap_or(-1), failed.join(", "));
        assert_eq!(exit_code, Some(code), "{name}: {text}");
        assert_eq!(failed.is_empty(), code == 0, "{name}: {failed:?}");
        assert!(test.is_empty() || failed.iter().any(|f| f == test), "{name}: {failed:?}");
    }
}

/// Runs jobs of one minute on the real cluster while another program uses one core. No job fails if
/// nothing has changed, and none passes if the latency to the cluster has doubled.
#[test]
#[ignore = "takes 25 minutes: `cargo xtask prove gate` runs it"]
fn regression_gate_is_reliable_under_cpu_contention() {
    let jobs = std::env::var("FWIT_GATE").ok().and_then(|n| n.parse().ok()).unwrap_or(10);
    let folder = TempDir::new().unwrap();
    let run = |ms: u32, args: &[&str]| {
        let cluster = TestCluster::start(3, &["--client-ms", &ms.to_string()]).unwrap();
        let plan = json!({
            "format": "fwit-plan", "name": "job",
            "cluster": { "dialect": "insi", "nodes": cluster.plan_nodes_json() },
            "load": { "entities": 12, "think_ms": 20, "think_jitter_ms": 20, "warmup_s": 2,
                "duration_s": 62 },
            "mix": { "get": 2, "set": 1 }, "subscribers": 0,
        });
        fs::write(folder.path().join("plan.json"), plan.to_string()).unwrap();
        let (code, text) =
            exit_code_and_output(&fwit_run_command(folder.path(), args).output().unwrap());
        let rules = text.lines().filter(|line| line.contains("+20 %")).map(str::trim);
        println!("{ms} ms: exit code {code:?} {}", rules.collect::<Vec<_>>().join(" "));
        code
    };
    assert_eq!(run(20, &[]), Some(0));
    fs::rename(folder.path().join("run.fwit.json"), folder.path().join("main.json")).unwrap();
    let finished = AtomicBool::new(false);
    std::thread::scope(|scope| {
        scope.spawn(|| {
            while !finished.load(Ordering::Relaxed) {
                std::hint::spin_loop();
            }
        });
        let args = ["--baseline", "main.json", "--fail-on", "get.cluster.p95 +20 %"];
        let codes = |ms| (0..jobs).map(|_| run(ms, &args)).collect::<Vec<_>>();
        let same = codes(20);
        let twice = codes(40);
        finished.store(true, Ordering::Relaxed);
        assert!(!same.contains(&Some(99)), "{same:?}");
        assert!(!twice.contains(&Some(0)), "{twice:?}");
    });
}
