//! Tests of `--fault`: real nodes on loopback are stopped and continued with signals.
#![cfg(unix)]

use std::fs;
use std::io::{BufRead as _, BufReader};
use std::net::{Ipv4Addr, TcpListener, TcpStream};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use rustix::process::{Pid, Signal, kill_process};
use serde_json::{Value, json};
use tempfile::TempDir;

/// Commands that stop and continue a node, and log that they did.
const HALT_FAULT: &str = "halt=kill -STOP $(cat ${node}.pid) && echo halted ${node} >> log";
const HALT_UNDO: &str = "halt=kill -CONT $(cat ${node}.pid) && echo continued ${node} >> log";

/// A node of the local cluster, in a folder with its process id and a plan for it.
struct TestNode {
    folder: TempDir,
    child: Child,
}

impl Drop for TestNode {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

fn wait_until(description: &str, condition: impl Fn() -> bool) {
    let deadline = Instant::now() + Duration::from_secs(60);
    while !condition() {
        assert!(Instant::now() < deadline, "{description} takes too long");
        std::thread::sleep(Duration::from_millis(5));
    }
}

impl TestNode {
    fn start(name: &str, seconds: u32, chaos: &[&str]) -> TestNode {
        let folder = TempDir::new().unwrap();
        let free = || TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).unwrap();
        let ports = [free(), free()].map(|listener| listener.local_addr().unwrap().port());
        let [port, peer] = ports.map(|port| port.to_string());
        let mut node = Command::new(env!("CARGO_BIN_EXE_fwit"));
        node.args(["node", "--id", "1", "--nodes", "1", "--port", &port, "--peer-port", &peer]);
        node.arg("--data").arg(folder.path().join("data")).stdin(Stdio::null());
        let child = node.stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap();
        wait_until("a node", || TcpStream::connect((Ipv4Addr::LOCALHOST, ports[0])).is_ok());
        fs::write(folder.path().join("n1.pid"), child.id().to_string()).unwrap();
        let plan = json!({
            "format": "fwit-plan", "name": "faults",
            "cluster": {
                "dialect": "insi",
                "nodes": [{ "name": name, "url": format!("http://127.0.0.1:{port}") }],
            },
            "load": { "entities": 4, "think_ms": 5, "warmup_s": 0, "duration_s": seconds },
            "mix": { "get": 1, "set": 1 },
            "chaos": chaos,
        });
        fs::write(folder.path().join("plan.json"), plan.to_string()).unwrap();
        TestNode { folder, child }
    }

    fn folder_path(&self) -> &Path {
        self.folder.path()
    }

    fn fwit_command(&self, args: &[&str]) -> Command {
        let mut command = crate::fwit_command(self.folder_path(), args);
        command.stdout(Stdio::null()).stderr(Stdio::piped());
        command
    }

    fn native_run_command(&self, extra_args: &[&str]) -> Command {
        let args = ["run", "plan.json", "--native", "-o", "run.json"];
        self.fwit_command(&[&args[..], extra_args].concat())
    }

    fn read_fault_log(&self) -> String {
        fs::read_to_string(self.folder_path().join("log")).unwrap_or_default()
    }

    fn read_saved_json(&self, name: &str) -> (String, Value) {
        let text = fs::read_to_string(self.folder_path().join(name)).unwrap();
        (text.clone(), serde_json::from_str(&text).unwrap())
    }
}

/// Signals that follow each other faster count as one key press.
const KEY_PRESS_INTERVAL: std::time::Duration = std::time::Duration::from_millis(200);

fn send_sigint(child: &Child) {
    kill_process(Pid::from_child(child), Signal::INT).unwrap();
}

#[test]
fn injected_fault_causes_recorded_outage_and_is_undone() {
    let lines = ["at 1s: broken any", "at 2s: halt leader for 2s", "at 6s: halt n1"];
    let node = TestNode::start("n1", 7, &lines);
    let broken = "broken=echo no such node: ${node} >&2; exit 3";
    let undo_broken = "broken=echo mended ${node} >> log";
    let extra_args =
        ["--fault", HALT_FAULT, "--undo", HALT_UNDO, "--fault", broken, "--undo", undo_broken];
    let mut command = node.native_run_command(&extra_args);
    let output = command.arg("--details").stdout(Stdio::piped()).output().unwrap();
    assert_eq!(output.status.code(), Some(4), "{output:?}");
    let printed = String::from_utf8_lossy(&output.stdout);
    let position = |text| printed.find(text).unwrap_or_else(|| panic!("{printed}"));
    assert!(position("could not be injected") < position("halt n1 for 2.00 s"), "{printed}");
    // A command that failed may have done a part of its work, so it is undone too.
    let log = node.read_fault_log();
    let mut last: Vec<&str> = log.lines().skip(2).collect();
    last.sort_unstable();
    assert!(log.starts_with("halted n1\ncontinued n1\n"), "{log}");
    assert_eq!(last, ["continued n1", "halted n1", "mended n1"]);
    let (text, run) = node.read_saved_json("run.json");
    let events: Vec<&str> =
        run["timeline"].as_array().unwrap().iter().map(|e| e["words"].as_str().unwrap()).collect();
    let failed = "broken n1: the command failed (exit code 3): no such node: n1";
    assert_eq!(events, [failed, "halt n1 for 2.00 s", "halt n1"]);
    assert!(!text.contains("STOP") && !text.contains(".pid"), "a command is in the file");
    // No write was acknowledged while the node was halted.
    let gaps = run["leadership"]["gaps"].to_string();
    assert!(run["leadership"]["gaps"].as_array().is_some_and(|gaps| !gaps.is_empty()), "{gaps}");

    // Without the flags, the saved run still opens, and can't be repeated.
    assert!(node.fwit_command(&["show", "run.json"]).status().unwrap().success());
    for args in
        [&["run", "run.json", "--native"][..], &["run", "run.json"], &["experiment", "plan.json"]]
    {
        let output = node.fwit_command(args).output().unwrap();
        let stderr = String::from_utf8(output.stderr).unwrap();
        assert_eq!(output.status.code(), Some(1), "{stderr}");
        assert!(stderr.contains("--fault 'halt=COMMAND ${node}'"), "{stderr}");
    }
}

#[test]
fn a_rolling_fault_leads_the_result_and_a_node_that_stays_down_fails_it() {
    let node = TestNode::start("n1", 9, &["at 0s: rolling upgrade within 1s"]);
    let mut command = node.native_run_command(&["--fault", "upgrade=kill -9 $(cat ${node}.pid)"]);
    let output = command.stdout(Stdio::piped()).output().unwrap();
    let text =
        String::from_utf8_lossy(&output.stdout).split_whitespace().collect::<Vec<_>>().join(" ");
    assert_eq!(output.status.code(), Some(99), "{output:?}");
    assert!(
        text.contains(
            "“rolling upgrade within 1s” failed: after the step at n1, n1 did not return"
        ),
        "{text}"
    );
    assert!(text.contains("node downtime write outage errors p50 before n1 (leader)"), "{text}");
}

#[test]
fn the_end_of_the_load_does_not_cut_off_a_command() {
    let node = TestNode::start("n1", 1, &["at 0s: slow n1"]);
    node.native_run_command(&["--fault", "slow=sleep 4; echo finished ${node} >> log"])
        .output()
        .unwrap();
    assert_eq!(node.read_fault_log(), "finished n1\n");
}

#[test]
fn ctrl_c_undoes_faults_once_or_twice() {
    for twice in [false, true] {
        let node = TestNode::start("n1", 600, &["at 0s: halt n1"]);
        let mut child =
            node.native_run_command(&["--fault", HALT_FAULT, "--undo", HALT_UNDO]).spawn().unwrap();
        wait_until("the fault", || node.read_fault_log() == "halted n1\n");
        send_sigint(&child);
        if twice {
            let lines = BufReader::new(child.stderr.take().unwrap()).lines();
            assert!(lines.map(Result::unwrap).any(|line| line.starts_with("Stopping")));
            std::thread::sleep(KEY_PRESS_INTERVAL);
            send_sigint(&child);
        }
        assert_eq!(child.wait().unwrap().code(), Some(130));
        wait_until("undoing", || node.read_fault_log().contains("continued"));
        assert_eq!(node.read_fault_log(), "halted n1\ncontinued n1\n");
        assert_eq!(node.folder_path().join("run.json").exists(), !twice);
    }
}

#[test]
fn a_second_ctrl_c_kills_a_running_fault_command_before_the_undo() {
    let node = TestNode::start("n1", 600, &["at 0s: halt n1"]);
    // The subshell represents a process that the command started. The undo command logs whether it
    // is still running.
    let fault = "halt=(sleep 600; echo ${node}) & echo $! > child.pid; echo started >> log; wait";
    let undo = "halt=echo undo ${node} $(grep -s sleeping /proc/$(cat child.pid)/status) >> log";
    let mut child = node.native_run_command(&["--fault", fault, "--undo", undo]).spawn().unwrap();
    wait_until("the fault", || node.read_fault_log() == "started\n");
    send_sigint(&child);
    let mut lines = BufReader::new(child.stderr.take().unwrap()).lines().map(Result::unwrap);
    assert!(lines.any(|line| line.starts_with("Stopping")));
    std::thread::sleep(KEY_PRESS_INTERVAL);
    send_sigint(&child);
    assert_eq!(child.wait().unwrap().code(), Some(130));
    wait_until("undoing", || node.read_fault_log().contains("undo"));
    assert_eq!(node.read_fault_log(), "started\nundo n1\n");
}

#[test]
fn each_period_of_an_experiment_undoes_its_faults() {
    let node = TestNode::start("n1", 5, &["at 1s: halt leader"]);
    let plan = fs::read_to_string(node.folder_path().join("plan.json")).unwrap();
    let file = json!({
        "format": "fwit-experiment", "version": 3, "name": "faults", "seed": 1,
        "base": serde_json::from_str::<Value>(&plan).unwrap(),
        "arms": [{ "name": "a", "changes": {} }, { "name": "b", "changes": { "load.entities": 5 } }],
        "design": { "pairs": 2, "period_s": 3, "settle_s": 0 },
    });
    fs::write(node.folder_path().join("experiment.json"), file.to_string()).unwrap();
    let args = ["experiment", "experiment.json", "--native", "-o", "done.json"];
    let args = [&args[..], &["--fault", HALT_FAULT, "--undo", HALT_UNDO]].concat();
    let output = node.fwit_command(&args).output().unwrap();
    assert_eq!(output.status.code(), Some(0), "{output:?}");
    assert_eq!(node.read_saved_json("done.json").1["periods"].as_array().unwrap().len(), 4);
    assert_eq!(node.read_fault_log(), "halted n1\ncontinued n1\n".repeat(4));
    assert!(node.fwit_command(&["show", "done.json"]).status().unwrap().success());
}

#[test]
fn rejects_shell_unsafe_node_names() {
    for name in ["$(touch x)", "a b", "-rf"] {
        let node = TestNode::start(name, 1, &["at 0s: halt any"]);
        let output = node
            .native_run_command(&["--fault", HALT_FAULT, "--undo", HALT_UNDO])
            .output()
            .unwrap();
        let stderr = String::from_utf8(output.stderr).unwrap();
        assert_eq!(output.status.code(), Some(1), "{stderr}");
        assert!(stderr.contains(&format!("rename “{name}”")), "{stderr}");
        assert!(!node.folder_path().join("x").exists() && node.read_fault_log().is_empty());
    }
}
