//! `run --vary`, `ab --vary`, and the comparison of folders.

use std::io::{BufRead as _, BufReader};
use std::net::TcpListener;
use std::process::Stdio;
use std::time::{Duration, Instant};

use fwit_test_support::rest_api::RestApi;
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::fwit_command;
use crate::shell::{run_fwit, send_sigint, write_simulated_plan};

fn run(folder: &TempDir, line: &str) -> (Option<i32>, String, String) {
    run_fwit(folder.path(), &Vec::from_iter(line.split(' ')))
}

#[test]
fn two_sweeps_compare_row_by_row() {
    let folder = TempDir::new().unwrap();
    for (build, factor) in [("v1", 1.0), ("v2", 20.0)] {
        write_simulated_plan(folder.path(), "plan", 3.0, factor, &[]);
        let (code, _, log) = run(
            &folder,
            &format!(
                "run plan.json --vary clients=2,4,8 --repeat 3 --tag build={build} -o {build}"
            ),
        );
        assert!(code == Some(0) && log.starts_with("A sweep of 9 runs, with 45"), "{log}");
        let order = Vec::from_iter(
            log.lines().filter_map(|line| line.split_once("clients=")?.1.parse::<u32>().ok()),
        );
        assert_eq!(Vec::from_iter(order.chunks(3).map(|round| round.iter().sum::<u32>())), [14; 3]);
    }
    let markdown = run(&folder, "compare v1 v2 --markdown").1;
    assert!(
        markdown.contains("v2: reads up to ")
            && markdown.contains(" slower throughout.")
            && markdown.lines().take_while(|line| !line.starts_with("<details>")).count() <= 15
            && markdown.split("<details>").next().unwrap().matches(" clients | ").count() == 3,
        "{markdown}"
    );
    let result: Value =
        serde_json::from_str(&run(&folder, "compare v1 v2 --json --by clients").1).unwrap();
    assert_eq!(
        (&result["groups"]["names"], &result["runs"][17]["label"]),
        (&json!(["2 clients", "4 clients", "8 clients"]), &json!("R"))
    );
    let csv = run(&folder, "compare v1 v2 --csv").1;
    assert!(csv.starts_with("build,") && csv.matches(",throughput,").count() == 6, "{csv}");
    assert!(run(&folder, "compare v1 v2 --by colour").2.contains("build, clients"));
}

#[test]
fn values_are_validated_first_and_the_worst_run_decides_the_exit_code() {
    let folder = TempDir::new().unwrap();
    write_simulated_plan(folder.path(), "plan", 3.0, 1.0, &["rate > 50/s"]);
    for flags in [
        "--vary clients=2,0",
        "--vary client=1,2",
        "--vary sticky=true,maybe",
        "--vary clients=2,2",
        "--repeat 2 --set load.nope=1",
    ] {
        let (code, _, log) = run(&folder, &format!("run plan.json -o out {flags}"));
        assert!(code == Some(1) && !folder.path().join("out").exists(), "{flags}: {log}");
    }
    assert_eq!(
        ["10,100", "100,200"].map(|rates| run(
            &folder,
            &format!("run plan.json --no-save --vary rate={rates}")
        )
        .0),
        [Some(99), Some(0)]
    );
}

#[test]
fn stop_keeps_the_finished_runs() {
    let folder = TempDir::new().unwrap();
    write_simulated_plan(folder.path(), "plan", 30.0, 1.0, &[]);
    let mut child = fwit_command(&folder, &["run", "plan.json", "--repeat", "1000", "--json"])
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    assert!(
        BufReader::new(child.stderr.take().unwrap())
            .lines()
            .any(|line| line.unwrap().starts_with("Run 3 of"))
    );
    send_sigint(&child);
    let result: Value = serde_json::from_slice(&child.wait_with_output().unwrap().stdout).unwrap();
    assert_eq!((&result["exit_code"], &result["status"]), (&json!(130), &json!("not_checked")));
    assert!(folder.path().join(result["runs"][1]["file"].as_str().unwrap()).exists());
}

#[test]
fn ab_fails_if_b_is_worse_at_one_value() {
    let folder = TempDir::new().unwrap();
    let ports = [(); 2].map(|()| TcpListener::bind("127.0.0.1:0").unwrap());
    let [a, b] = ports.each_ref().map(|port| format!("redis://{}", port.local_addr().unwrap()));
    let load = "echo >> calls; [ $FWIT_SIDE$FWIT_SIZE = b8 ] && r=5000 || r=9000; echo put: $((r + $(wc -l < calls))) ops/s";
    let (code, out, log) = run_fwit(
        folder.path(),
        &[
            "ab",
            "--a-nodes",
            &a,
            "--b-nodes",
            &b,
            "--load",
            load,
            "--pairs",
            "10",
            "--vary",
            "size=1,8",
            "--fail-if-worse",
        ],
    );
    assert_eq!((code, out.lines().last()), (Some(99), Some("B is worse at size=8.")), "{out}{log}");
}

#[test]
fn a_comparison_names_why_some_clients_are_slow() {
    let distance = |ms| json!({ "mean_ms": ms, "jitter_ms": 0.5 });
    for (last_node, writes, cause) in [
        (json!({ "name": "n3", "distance": distance(20) }), 1, "Followers redirect"),
        (json!({ "name": "n3", "distance": distance(200) }), 1, "Node n3 is farther away"),
        (
            json!({ "name": "n3", "distance": distance(20), "read": { "shape": "constant", "mean_ms": 60 } }),
            1,
            "Node n3 responds more slowly",
        ),
        (json!({ "name": "n3", "distance": distance(20) }), 0, "stickiness had no effect"),
    ] {
        let folder = TempDir::new().unwrap();
        let [n1, n2] = ["n1", "n2"].map(|name| json!({ "name": name, "distance": distance(20) }));
        let mut plan = json!({
            "cluster": { "protocol": "sim", "sim": { "nodes": [n1, n2, last_node] } },
        "load": { "clients": 18, "duration": "6s" }, "mix": { "get": 1, "set": writes },
        });
        for sticky in [true, false] {
            plan["sticky"] = sticky.into();
            std::fs::write(folder.path().join("plan.json"), plan.to_string()).unwrap();
            run(&folder, &format!("run plan.json -o {sticky}.json"));
        }
        let (_, text, log) = run(&folder, "compare true.json false.json --markdown");
        assert!(text.contains(cause), "{cause}: {text}{log}");
    }
}

#[test]
fn a_sweep_that_is_stopped_in_its_first_run_reports_that() {
    let folder = TempDir::new().unwrap();
    let api = RestApi::default();
    let line = format!(
        "run {}/items --rate 20 --repeat 2 -z 60s -o out --json --junit j.xml",
        api.serve()
    );
    let mut command = fwit_command(&folder, &Vec::from_iter(line.split(' ')));
    let child = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    let deadline = Instant::now() + Duration::from_secs(50);
    while api.state().requests.len() < 3 && Instant::now() < deadline {
        std::thread::sleep(Duration::from_millis(20));
    }
    send_sigint(&child);
    let output = child.wait_with_output().unwrap();
    let result: Value = serde_json::from_slice(&output.stdout).unwrap();
    assert_eq!(result["checks"][0]["detail"], "0 of 2 done: stopped");
    assert_eq!((output.status.code(), &result["runs"]), (Some(130), &json!([])));
    assert!(std::fs::read_to_string(folder.path().join("j.xml")).unwrap().contains("0 of 2 done"));
    assert!(String::from_utf8_lossy(&output.stderr).contains("out/01-"), "{output:?}");
}

#[test]
fn a_sweep_stops_at_a_full_store_but_not_at_a_rate_limit() {
    const REQUESTS: usize = 10;
    for (status, message, is_full) in [
        (507, &*("The volume has no room. ".repeat(20) + "See the runbook.").leak(), true),
        (429, "etcdserver: mvcc: database space exceeded", true),
        (429, "etcdserver: too many requests", false),
    ] {
        let folder = TempDir::new().unwrap();
        let api = RestApi::default();
        let mut count = 0;
        api.respond_instead(move |_, _| {
            count += 1;
            (count == REQUESTS + 5).then(|| (status, json!({ "message": message })))
        });
        let line = format!("run {}/items -c 1 -n {REQUESTS} --repeat 4 --no-save", api.serve());
        let (code, text, log) = run(&folder, &line);
        assert!(log.starts_with("A sweep of 4 runs, with at most 40 requests"), "{log}");
        let text = Vec::from_iter(text.split_whitespace()).join(" ");
        let is_reported = text.contains("1 of 4 done") && text.contains(message);
        assert_eq!((code == Some(99), is_reported), (is_full, is_full), "{text}");
        assert_eq!(api.state().requests.len(), if is_full { 2 } else { 4 } * REQUESTS);
    }
}

#[test]
fn the_documented_sweep_cannot_fill_a_default_etcd() {
    const QUOTA_BYTES: u64 = 2 << 30;
    // etcd stores each revision with its key, in whole pages.
    const OVERHEAD_BYTES: u64 = 4_096;
    let page = include_str!("../../../docs/compare.md").replace("\\\n", "");
    let command = page.lines().find(|line| line.contains("--vary value_bytes=")).unwrap();
    let numbers = |flag: &str| -> Vec<u64> {
        let list = command.split_once(flag).unwrap().1.split(' ').next().unwrap();
        list.split(',').map(|number| number.parse().unwrap()).collect()
    };
    let runs_per_size = numbers("clients=").len() as u64 * numbers("--repeat ")[0];
    let bytes: u64 = numbers("value_bytes=").iter().map(|size| size + OVERHEAD_BYTES).sum();
    assert!(runs_per_size * numbers(" -n ")[0] * bytes < QUOTA_BYTES / 5 * 3, "{command}");
}
