//! `run --vary`, `ab --vary`, and the comparison of folders.

use std::io::{BufRead as _, BufReader};
use std::net::TcpListener;
use std::process::Stdio;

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
        markdown.contains("v2 is slower than v1 throughout")
            && markdown.lines().count() <= 50
            && markdown.matches(" clients | ").count() == 3,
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
    let (folder, ports) =
        (TempDir::new().unwrap(), [(); 2].map(|()| TcpListener::bind("127.0.0.1:0").unwrap()));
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
    assert_eq!(
        (code, out.lines().last()),
        (Some(99), Some("B is worse at size=8. No relevant difference at size=1.")),
        "{out}{log}"
    );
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
