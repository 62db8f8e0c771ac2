//! The reports for CI after a command that has no result, or fails after it has one.

use std::fs;
use std::net::TcpListener;
use std::process::Stdio;

use serde_json::Value;
use tempfile::TempDir;

use crate::shell::{run_fwit, write_simulated_plan};
use crate::{fwit_command, run_line};

const REPORTS: &str = "--junit out/junit.xml --markdown out/report.md";

fn folder_with_passed_run() -> TempDir {
    let folder = TempDir::new().unwrap();
    write_simulated_plan(folder.path(), "sim", 2.0, 1.0, &["errors < 50%"]);
    assert_eq!(run_line(folder.path(), &format!("run sim.json -o run.json {REPORTS}")).code, 0);
    folder
}

fn read(folder: &TempDir, name: &str) -> String {
    fs::read_to_string(folder.path().join(name)).unwrap()
}

fn assert_reports_have(folder: &TempDir, cause: &str) {
    let (junit, markdown) = (read(folder, "out/junit.xml"), read(folder, "out/report.md"));
    assert!(junit.contains("errors=\"1\"") && junit.contains(cause), "{junit}");
    assert!(
        markdown.starts_with("### fwit did not finish") && markdown.contains(cause),
        "{markdown}"
    );
}

#[test]
fn every_command_reports_its_error_and_leaves_the_result_alone() {
    let folder = folder_with_passed_run();
    let saved = read(&folder, "run.json");
    for (line, cause) in [
        ("run a.json -o run.json REPORTS", "a.json"),
        ("run sim.json --vary colour=1,2 REPORTS", "colour"),
        ("run sim.json --rate 100001 -o run.json REPORTS", "2 or more parts"),
        ("run sim.json -o sim.json REPORTS", "would replace"),
        ("check b.json REPORTS", "b.json"),
        ("experiment c.json -o run.json REPORTS", "c.json"),
        ("capacity d.json -o run.json", "d.json"),
        #[cfg(unix)]
        ("ab e.json --a true --b true REPORTS", "e.json"),
    ] {
        let full = line.replace("REPORTS", REPORTS) + " --json";
        let (code, stdout, stderr) = run_fwit(folder.path(), &Vec::from_iter(full.split(' ')));
        assert_eq!(code, Some(1), "{line}: {stderr}");
        let object: Value = serde_json::from_str(&stdout).unwrap();
        assert!(object["exit_code"] == 1 && object["status"] == "not_checked", "{object}");
        assert!(object["error"].as_str().unwrap().contains(cause), "{object}");
        if line.contains("REPORTS") {
            assert_reports_have(&folder, cause);
        }
    }
    for line in ["run a.json --junit run.json", "run a.json -o new --markdown missing/../new"] {
        assert_eq!(run_line(folder.path(), line).code, 1);
    }
    assert!(read(&folder, "run.json") == saved && !folder.path().join("new").exists());
}

#[test]
#[cfg(target_os = "linux")]
fn a_passed_run_that_cannot_be_saved_is_no_pass() {
    let folder = folder_with_passed_run();
    let mut command = fwit_command(&folder, &["run", "sim.json", "-o", "/dev/full"]);
    let output = command.args(REPORTS.split(' ')).env("TMPDIR", folder.path()).output().unwrap();
    assert_eq!(output.status.code(), Some(1));
    assert_reports_have(&folder, "cannot write");
    assert!(read(&folder, "out/junit.xml").contains("errors &lt; 50%"));
}

#[test]
fn a_killed_command_leaves_no_earlier_pass() {
    let folder = folder_with_passed_run();
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}/", listener.local_addr().unwrap());
    let mut child = fwit_command(&folder, &["run", &url, "-z", "60s"])
        .args(REPORTS.split(' '))
        .stderr(Stdio::null())
        .spawn()
        .unwrap();
    let _connection = listener.accept().unwrap();
    child.kill().unwrap();
    child.wait().unwrap();
    assert_reports_have(&folder, "it was killed");
}
