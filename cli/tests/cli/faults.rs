//! Faults by command: real nodes on loopback are stopped and continued with signals.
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

/// Commands that stop and continue a node, and write that down.
const FAULT: &str = "halt=kill -STOP $(cat ${node}.pid) && echo halted ${node} >> log";
const UNDO: &str = "halt=kill -CONT $(cat ${node}.pid) && echo continued ${node} >> log";

/// A node of the local cluster, in a folder with its process id and a plan for it.
struct Node {
    folder: TempDir,
    child: Child,
}

impl Drop for Node {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

fn until(what: &str, holds: impl Fn() -> bool) {
    let deadline = Instant::now() + Duration::from_secs(60);
    while !holds() {
        assert!(Instant::now() < deadline, "{what} takes too long");
        std::thread::sleep(Duration::from_millis(5));
    }
}

impl Node {
    fn start(name: &str, seconds: u32, chaos: &[&str]) -> Node {
        let folder = TempDir::new().unwrap();
        let free = || TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).unwrap();
        let ports = [free(), free()].map(|listener| listener.local_addr().unwrap().port());
        let [port, peer] = ports.map(|port| port.to_string());
        let mut node = Command::new(env!("CARGO_BIN_EXE_fwit"));
        node.args(["node", "--id", "1", "--nodes", "1", "--port", &port, "--peer-port", &peer]);
        node.arg("--data").arg(folder.path().join("data")).stdin(Stdio::null());
        let child = node.stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap();
        until("a node", || TcpStream::connect((Ipv4Addr::LOCALHOST, ports[0])).is_ok());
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
        Node { folder, child }
    }

    fn path(&self) -> &Path {
        self.folder.path()
    }

    fn fwit(&self, words: &[&str]) -> Command {
        let mut command = crate::fwit(self.path(), words);
        command.stdout(Stdio::null()).stderr(Stdio::piped());
        command
    }

    fn run(&self, more: &[&str]) -> Command {
        let words = ["run", "plan.json", "--native", "-o", "run.json"];
        self.fwit(&[&words[..], more].concat())
    }

    fn log(&self) -> String {
        fs::read_to_string(self.path().join("log")).unwrap_or_default()
    }

    fn saved(&self, name: &str) -> (String, Value) {
        let text = fs::read_to_string(self.path().join(name)).unwrap();
        (text.clone(), serde_json::from_str(&text).unwrap())
    }
}

fn interrupt(child: &Child) {
    kill_process(Pid::from_child(child), Signal::INT).unwrap();
}

#[test]
fn a_command_causes_an_outage_that_the_run_sees_and_it_is_undone() {
    let lines = ["at 1s: broken any", "at 2s: halt leader for 2s", "at 6s: halt n1"];
    let node = Node::start("n1", 7, &lines);
    let broken = "broken=echo no such node: ${node} >&2; exit 3";
    let mended = "broken=echo mended ${node} >> log";
    let more = ["--fault", FAULT, "--undo", UNDO, "--fault", broken, "--undo", mended];
    let output = node.run(&more).stdout(Stdio::piped()).output().unwrap();
    assert_eq!(output.status.code(), Some(4), "{output:?}");
    let printed = String::from_utf8_lossy(&output.stdout);
    let position = |text| printed.find(text).unwrap_or_else(|| panic!("{printed}"));
    assert!(position("could not be injected") < position("halt n1 for 2.00 s"), "{printed}");
    // A command that failed may have done a part of its work, so it is undone too.
    let log = node.log();
    let mut last: Vec<&str> = log.lines().skip(2).collect();
    last.sort_unstable();
    assert!(log.starts_with("halted n1\ncontinued n1\n"), "{log}");
    assert_eq!(last, ["continued n1", "halted n1", "mended n1"]);
    let (text, run) = node.saved("run.json");
    let events: Vec<&str> =
        run["timeline"].as_array().unwrap().iter().map(|e| e["words"].as_str().unwrap()).collect();
    let failed = "broken n1: the command failed (exit code 3): no such node: n1";
    assert_eq!(events, [failed, "halt n1 for 2.00 s", "halt n1"]);
    assert!(!text.contains("STOP") && !text.contains(".pid"), "a command is in the file");
    // No write was acknowledged while the node was halted.
    let gaps = run["leadership"]["gaps"].to_string();
    assert!(run["leadership"]["gaps"].as_array().is_some_and(|gaps| !gaps.is_empty()), "{gaps}");

    // Without the flags, the saved run still opens, and can't be repeated.
    assert!(node.fwit(&["show", "run.json"]).status().unwrap().success());
    for words in
        [&["run", "run.json", "--native"][..], &["run", "run.json"], &["experiment", "plan.json"]]
    {
        let output = node.fwit(words).output().unwrap();
        let wrong = String::from_utf8(output.stderr).unwrap();
        assert_eq!(output.status.code(), Some(1), "{wrong}");
        assert!(wrong.contains("--fault 'halt=COMMAND ${node}'"), "{wrong}");
    }
}

#[test]
fn ctrl_c_undoes_faults_once_or_twice() {
    for twice in [false, true] {
        let node = Node::start("n1", 600, &["at 0s: halt n1"]);
        let mut child = node.run(&["--fault", FAULT, "--undo", UNDO]).spawn().unwrap();
        until("the fault", || node.log() == "halted n1\n");
        interrupt(&child);
        if twice {
            let lines = BufReader::new(child.stderr.take().unwrap()).lines();
            assert!(lines.map(Result::unwrap).any(|line| line.starts_with("Stopping")));
            interrupt(&child);
        }
        assert_eq!(child.wait().unwrap().code(), Some(130));
        until("undoing", || node.log().contains("continued"));
        assert_eq!(node.log(), "halted n1\ncontinued n1\n");
        assert_eq!(node.path().join("run.json").exists(), !twice);
    }
}

#[test]
fn a_second_ctrl_c_kills_a_running_fault_command_before_the_undo() {
    let node = Node::start("n1", 600, &["at 0s: halt n1"]);
    // The subshell stands for a process that the command started. The undo notes if it still runs.
    let fault = "halt=(sleep 600; echo ${node}) & echo $! > child.pid; echo started >> log; wait";
    let undo = "halt=echo undo ${node} $(grep -s sleeping /proc/$(cat child.pid)/status) >> log";
    let mut child = node.run(&["--fault", fault, "--undo", undo]).spawn().unwrap();
    until("the fault", || node.log() == "started\n");
    interrupt(&child);
    let mut lines = BufReader::new(child.stderr.take().unwrap()).lines().map(Result::unwrap);
    assert!(lines.any(|line| line.starts_with("Stopping")));
    interrupt(&child);
    assert_eq!(child.wait().unwrap().code(), Some(130));
    until("undoing", || node.log().contains("undo"));
    assert_eq!(node.log(), "started\nundo n1\n");
}

#[test]
fn each_period_of_an_experiment_undoes_its_faults() {
    let node = Node::start("n1", 5, &["at 1s: halt leader"]);
    let plan = fs::read_to_string(node.path().join("plan.json")).unwrap();
    let file = json!({
        "format": "fwit-experiment", "version": 3, "name": "faults", "seed": 1,
        "base": serde_json::from_str::<Value>(&plan).unwrap(),
        "arms": [{ "name": "a", "changes": {} }, { "name": "b", "changes": { "load.entities": 5 } }],
        "design": { "pairs": 2, "period_s": 3, "settle_s": 0 },
    });
    fs::write(node.path().join("experiment.json"), file.to_string()).unwrap();
    let words = ["experiment", "experiment.json", "--native", "-o", "done.json"];
    let words = [&words[..], &["--fault", FAULT, "--undo", UNDO]].concat();
    let output = node.fwit(&words).output().unwrap();
    assert_eq!(output.status.code(), Some(0), "{output:?}");
    assert_eq!(node.saved("done.json").1["periods"].as_array().unwrap().len(), 4);
    assert_eq!(node.log(), "halted n1\ncontinued n1\n".repeat(4));
    assert!(node.fwit(&["show", "done.json"]).status().unwrap().success());
}

#[test]
fn names_that_a_shell_could_misread_are_refused() {
    for name in ["$(touch x)", "a b", "-rf"] {
        let node = Node::start(name, 1, &["at 0s: halt any"]);
        let output = node.run(&["--fault", FAULT, "--undo", UNDO]).output().unwrap();
        let wrong = String::from_utf8(output.stderr).unwrap();
        assert_eq!(output.status.code(), Some(1), "{wrong}");
        assert!(wrong.contains(&format!("rename “{name}”")), "{wrong}");
        assert!(!node.path().join("x").exists() && node.log().is_empty());
    }
}
