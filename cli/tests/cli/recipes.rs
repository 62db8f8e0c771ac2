//! The recipes of docs/recipes.md that need other programs. `manual_examples` runs the others.

use std::fs;
use std::net::TcpListener;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use fwit_test_support::rest_api::RestApi;
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::manual_examples::{Server, is_installed};
use crate::run_line;

const DASHBOARD: &str = include_str!("../../../docs/examples/grafana-dashboard.json");
const PROMETHEUS_TIMEOUT: Duration = Duration::from_secs(60);

fn example(name: &str) -> &'static str {
    let page = include_str!("../../../docs/recipes.md");
    let (_, rest) = page.split_once(&format!(" example={name}\n")).unwrap();
    rest.split_once("```").unwrap().0
}

/// Runs the workflow's step with this name, and returns its exit code. `gh` only copies the comment.
fn run_workflow_step(folder: &Path, name: &str) -> i32 {
    let workflow = fwit_plan::plan::source::to_plain_json(example("workflow").as_bytes()).unwrap();
    let workflow: Value = serde_json::from_slice(&workflow).unwrap();
    let steps = workflow["jobs"]["load"]["steps"].as_array().unwrap();
    let step = steps.iter().find(|step| step["name"] == name).unwrap();
    let functions = r#"fwit() { "$FWIT" "$@"; }
        gh() { while [ "$1" != --body-file ]; do shift; done; cp "$2" posted.md; }"#;
    let mut shell = Command::new("sh");
    shell.args(["-ec", &format!("{functions}\n{}", step["run"].as_str().unwrap())]);
    shell.env("FWIT", env!("CARGO_BIN_EXE_fwit")).env_remove("GITHUB_STEP_SUMMARY");
    shell.current_dir(folder).output().unwrap().status.code().unwrap()
}

#[test]
fn a_slower_pull_request_fails_and_gets_a_comment() {
    let folder = TempDir::new().unwrap();
    let write_plan = |is_sticky: bool| {
        let plan = json!({
            "cluster": { "protocol": "sim", "sim": { "preset": "three regions" } },
            "load": { "duration": "1m" },
            "mix": { "set": 1 },
            "sticky": is_sticky,
        });
        fs::write(folder.path().join("plan.yaml"), plan.to_string()).unwrap();
    };
    let step = |name| run_workflow_step(folder.path(), name);
    write_plan(true);
    assert_eq!(step("Compare"), 4, "there is no baseline yet");
    assert_eq!(step("Record"), 0);
    assert_eq!(step("Compare"), 0);
    // Redirects make the writes a fifth slower.
    write_plan(false);
    assert_eq!((step("Compare"), step("Comment")), (99, 0));
    let comment = fs::read_to_string(folder.path().join("posted.md")).unwrap();
    assert!(comment.contains("main.json") && comment.contains("slower"), "{comment}");
}

fn free_address() -> String {
    TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap().to_string()
}

fn unix_time_s() -> f64 {
    SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_secs_f64()
}

struct Prometheus {
    address: String,
    started_s: f64,
    _process: Server,
}

impl Prometheus {
    /// Returns once it has tried to scrape `target`, which it then does every second.
    fn start(folder: &Path, target: &str) -> Prometheus {
        let config = example("prometheus").replace("127.0.0.1:9464", target).replace("5s", "1s");
        fs::write(folder.join("prometheus.yml"), config).unwrap();
        let address = free_address();
        let mut command = Command::new("prometheus");
        command.args(["--config.file=prometheus.yml", "--storage.tsdb.path=data"]);
        command.args(["--web.listen-address", &address]).current_dir(folder).stderr(Stdio::null());
        let process = Server(command.spawn().unwrap());
        let prometheus = Prometheus { address, started_s: unix_time_s(), _process: process };
        prometheus.wait_for_peak("up", |_| true);
        prometheus
    }

    /// The largest value that any series of the query has had. Empty results and NaN have none.
    fn peak(&self, query: &str) -> Option<f64> {
        let mut curl = Command::new("curl");
        curl.args(["-s", "--noproxy", "*", "--data-urlencode", &format!("query={query}"), "-d"]);
        curl.arg(format!("start={}&end={}&step=0.2", self.started_s, unix_time_s()));
        curl.arg(format!("http://{}/api/v1/query_range", self.address));
        let response: Value = serde_json::from_slice(&curl.output().unwrap().stdout).ok()?;
        assert_eq!(response["status"], "success", "{query}: {response}");
        let series = response["data"]["result"].as_array().unwrap().iter();
        let samples = series.flat_map(|series| series["values"].as_array().unwrap());
        let values = samples.map(|sample| sample[1].as_str().unwrap().parse::<f64>().unwrap());
        values.filter(|value| !value.is_nan()).reduce(f64::max)
    }

    fn wait_for_peak(&self, query: &str, is_expected: impl Fn(f64) -> bool) {
        let deadline = Instant::now() + PROMETHEUS_TIMEOUT;
        while !self.peak(query).is_some_and(&is_expected) {
            assert!(Instant::now() < deadline, "{query} gives {:?}", self.peak(query));
            std::thread::sleep(Duration::from_millis(100));
        }
    }
}

#[test]
fn the_dashboard_shows_what_the_server_has_counted() {
    if !is_installed("prometheus") || !is_installed("curl") {
        return;
    }
    let folder = TempDir::new().unwrap();
    let api = RestApi::default();
    let mut orders = 0;
    api.respond_instead(move |request, _| {
        orders += u32::from(request.path == "/orders");
        let is_failure = request.path == "/orders" && orders % 5 == 0;
        Some((if is_failure { 500 } else { 200 }, json!({})))
    });
    let plan = format!("url: {}\nsteps: [get: /products, post: /orders]", api.serve());
    fs::write(folder.path().join("shop.yaml"), plan).unwrap();
    let metrics = free_address();
    let prometheus = Prometheus::start(folder.path(), &metrics);

    let load = "--rate 20 --set passes=120 --no-save";
    let printed = run_line(folder.path(), &format!("run shop.yaml {load} --metrics {metrics}"));
    assert_eq!(printed.code, 0, "{}", printed.text);

    let statuses = Vec::from_iter(api.state().requests.iter().map(|request| request.status));
    let failures = statuses.iter().filter(|status| **status == 500).count();
    assert_eq!((statuses.len(), failures), (240, 24));
    let dashboard: Value = serde_json::from_str(DASHBOARD).unwrap();
    let mut exact_count = 0;
    for panel in dashboard["panels"].as_array().unwrap() {
        for target in panel["targets"].as_array().unwrap() {
            let query = target["expr"].as_str().unwrap().replace("$__rate_interval", "4s");
            let legend = target["legendFormat"].as_str().unwrap();
            let expected = match legend {
                "requests" => Some(statuses.len()),
                "failed requests" => Some(failures),
                "target" => Some(20),
                _ => None,
            };
            exact_count += usize::from(expected.is_some());
            // A fast server may have no request in progress at any scrape.
            let may_be_zero = ["in flight", "waiting", "clients"].contains(&legend);
            prometheus.wait_for_peak(&query, |peak| {
                expected.map_or(peak > 0.0 || may_be_zero, |count| peak == count as f64)
            });
        }
    }
    assert_eq!(exact_count, 3);
}
