//! What remains of a native run after signals, and after its output has gone.

use std::fs;
use std::path::PathBuf;
use std::process::{Child, Stdio};
use std::time::{Duration, Instant};

use fwit_request_import::import_selected_operations;
use fwit_test_support::rest_api::{CREDENTIALS, RestApi, curl_commands};
use rustix::process::{Pid, Signal, kill_process};
use serde_json::json;
use tempfile::TempDir;

use crate::fwit_command;

fn start_run(folder: &TempDir, api: &RestApi, seconds: u32, output: &[&str]) -> Child {
    let url = api.serve();
    let protocol = import_selected_operations(&curl_commands(&url), &[]).unwrap().file;
    let plan = json!({
        "cluster": { "dialect": "custom", "custom": protocol, "nodes": [{ "name": "a", "url": url }] },
        "load": { "entities": 4, "warmup_s": 0, "duration_s": seconds, "think_ms": 20 },
        "mix": { "post_items": 1 },
        "cleanup": true,
    });
    fs::write(folder.path().join("plan"), plan.to_string()).unwrap();
    let mut command = fwit_command(folder, &["run", "plan", "--native", "--key-env", "LOGIN"]);
    command.args(output).env("LOGIN", CREDENTIALS).env("TMPDIR", folder.path());
    command.stdout(Stdio::piped()).stderr(Stdio::null()).spawn().unwrap()
}

fn result_files(folder: &TempDir) -> Vec<PathBuf> {
    let paths = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    paths.filter(|path| path.extension().is_some_and(|extension| extension == "json")).collect()
}

pub fn wait_until(mut condition: impl FnMut() -> bool) {
    let start = Instant::now();
    while !condition() {
        assert!(start.elapsed() < Duration::from_secs(90), "timed out");
        std::thread::sleep(Duration::from_millis(5));
    }
}

#[test]
fn repeated_signals_are_one_request_to_stop() {
    let folder = TempDir::new().unwrap();
    let api = RestApi::default();
    let mut child = start_run(&folder, &api, 60, &["-o", "run.json"]);
    wait_until(|| !result_files(&folder).is_empty());
    wait_until(|| {
        for signal in [Signal::HUP, Signal::TERM] {
            kill_process(Pid::from_child(&child), signal).unwrap();
        }
        child.try_wait().unwrap().is_some()
    });
    assert_eq!(child.wait().unwrap().code(), Some(130));
    assert_eq!(result_files(&folder), [folder.path().join("run.json")]);
    assert!(api.state().items.is_empty());
}

#[test]
fn a_killed_run_leaves_a_checkpoint_unless_it_saves_nothing() {
    let folder = TempDir::new().unwrap();
    let api = RestApi::default();
    let unsaved_folder = TempDir::new().unwrap();
    let children = [
        start_run(&unsaved_folder, &RestApi::default(), 60, &["--no-save"]),
        start_run(&folder, &api, 60, &[]),
    ];
    let read = || {
        Some(
            fwit_run_file::read_run_file(&fs::read(result_files(&folder).first()?).unwrap())
                .unwrap(),
        )
    };
    wait_until(|| read().is_some_and(|run| run.window.measured_s > 5.0));
    for mut child in children {
        child.kill().unwrap();
        child.wait().unwrap();
    }
    let run = read().unwrap();
    let per_second = run.series.seconds.iter().flat_map(|second| second.ops.values());
    assert_eq!(
        per_second.map(|op| u64::from(op.successes)).sum::<u64>(),
        run.totals["post_items"].ok
    );
    assert!((1..=api.state().items.len() as u64).contains(&run.totals["post_items"].ok));
    assert!(
        run.checks.iter().any(|check| check.detail.contains("the data that it created remains"))
    );
    assert!(result_files(&unsaved_folder).is_empty());
}

#[test]
fn a_result_for_a_closed_pipe_is_saved_elsewhere_and_is_an_error() {
    let folder = TempDir::new().unwrap();
    let mut child = start_run(&folder, &RestApi::default(), 1, &["-o", "-"]);
    drop(child.stdout.take());
    assert_eq!((child.wait().unwrap().code(), result_files(&folder).len()), (Some(1), 1));
}
