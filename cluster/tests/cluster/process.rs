//! The parent process: ports, how it stops, and folders.

use std::io::{BufRead, BufReader};
use std::net::TcpListener;
use std::process::{Command, Stdio};

use rustix::process::{Pid, Signal, kill_process, test_kill_process};

use crate::harness::{CLUSTER_BINARY, TestCluster, find_free_port_block, poll_until, wait_or_kill};

fn is_process_running(pid: i32) -> bool {
    // A killed child of a killed parent is a zombie for a moment. It does not count as running.
    let state = std::fs::read_to_string(format!("/proc/{pid}/stat")).unwrap_or_default();
    let zombie = state.rsplit_once(')').is_some_and(|(_, rest)| rest.starts_with(" Z"));
    test_kill_process(Pid::from_raw(pid).unwrap()).is_ok() && !zombie
}

#[test]
fn error_names_the_port_in_use() {
    let port = find_free_port_block();
    let taken = TcpListener::bind(("127.0.0.1", port + 1)).unwrap();
    let output =
        Command::new(CLUSTER_BINARY).args(["up", "--port", &port.to_string()]).output().unwrap();
    assert!(!output.status.success());
    let error = String::from_utf8(output.stderr).unwrap();
    assert!(error.contains(&format!("port {} is taken by another program", port + 1)), "{error}");
    drop(taken);
}

#[test]
fn bad_flags_are_explained() {
    for (args, expected) in [
        (&["up", "--nodes=8"][..], "1..=7"),
        (&["up", "--read-ms=-1"], "60000"),
        (&["up", "--read-ms=NaN"], "60000"),
        (&["up", "--client-ms=1,2,3,4"], "4 values for 3 nodes"),
        (&["node", "--id=4", "--data=/nowhere"], "not one of 3 nodes"),
    ] {
        let output = Command::new(CLUSTER_BINARY).args(args).output().unwrap();
        let error = String::from_utf8(output.stderr).unwrap();
        assert!(!output.status.success() && error.contains(expected), "{args:?}: {error}");
    }
}

#[tokio::test]
async fn nodes_exit_when_their_parent_is_killed() {
    let mut c = TestCluster::start(&[]);
    let pids: Vec<i32> = c.nodes.iter().map(|node| node.pid).collect();
    assert!(pids.iter().all(|pid| is_process_running(*pid)));
    let names: Vec<&str> = c.nodes.iter().map(|node| node.name.as_str()).collect();
    assert_eq!(names, ["n1", "n2", "n3"]);
    let mut roles: Vec<&str> = c.nodes.iter().map(|node| node.role.as_str()).collect();
    roles.sort_unstable();
    assert_eq!(roles, ["follower", "follower", "leader"]);
    c.up.kill().unwrap();
    c.up.wait().unwrap();
    poll_until("the nodes end", async || !pids.iter().any(|pid| is_process_running(*pid))).await;
}

#[tokio::test]
async fn temporary_data_folder_is_removed_on_shutdown() {
    let port = find_free_port_block();
    let folder = tempfile::tempdir().unwrap();
    let mut up = Command::new(CLUSTER_BINARY)
        .args(["up", "--nodes=1", "--port", &port.to_string()])
        .arg(format!("--peer-port={}", port + 10))
        .env("TMPDIR", folder.path())
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    let mut lines = BufReader::new(up.stdout.take().unwrap()).lines();
    assert!(lines.any(|line| line.unwrap() == "ready"));
    assert_eq!(std::fs::read_dir(folder.path()).unwrap().count(), 1);
    kill_process(Pid::from_raw(i32::try_from(up.id()).unwrap()).unwrap(), Signal::TERM).unwrap();
    wait_or_kill(&mut up);
    assert!(up.wait().unwrap().success(), "SIGTERM is an orderly end");
    assert_eq!(std::fs::read_dir(folder.path()).unwrap().count(), 0);
    assert!(TcpListener::bind(("127.0.0.1", port)).is_ok());
}
