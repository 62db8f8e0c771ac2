//! `fwit run --native` at servers with a fault, and at the limits of its machine.
#![cfg(unix)]

use fwit_test_support::faulty;

use std::fs;
use std::io::{BufRead as _, BufReader, Read as _};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::sync::mpsc::channel;
use std::thread;
use std::time::{Duration, Instant};

use faulty::{Fault, Seen};
use serde_json::{Value, json};
use tempfile::TempDir;

/// How long a run of a few seconds may take.
const PATIENCE: Duration = Duration::from_secs(120);

/// A server on a thread of its own.
fn serve(fault: Fault) -> (String, Arc<Seen>) {
    let (sender, server) = channel();
    thread::spawn(move || {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
        runtime.unwrap().block_on(async {
            sender.send(faulty::serve(fault).await).unwrap();
            std::future::pending::<()>().await;
        });
    });
    server.recv().unwrap()
}

/// A plan for items, with these settings of the load.
fn plan(node: &str, load: &Value) -> Value {
    let operation = |name: &str, kind: &str, key: &str, method: &str, body: &str| {
        let mut request = json!({ "method": method, "path": "/items/${key}" });
        if !body.is_empty() {
            request["body"] = json!(body);
        }
        json!({ "name": name, "kind": kind, "key": key, "request": request })
    };
    let mut get = operation("get", "read", "known", "GET", "");
    get["value"] = json!({ "pointer": "/value" });
    let custom = json!({
        "format": "fwit-dialect", "version": 1, "title": "Items",
        "operations": [operation("put", "write", "any", "PUT", "${value}"), get],
    });
    let mut all = json!({ "entities": 10, "warmup_s": 0, "duration_s": 2, "timeout_ms": 5000 });
    all.as_object_mut().unwrap().extend(load.as_object().unwrap().clone());
    json!({
        "format": "fwit-plan", "version": 1, "name": "faulty",
        "cluster": { "dialect": "custom", "custom": custom, "nodes": [{ "name": "n1", "url": node }] },
        "load": all,
        "mix": { "put": 1, "get": 1 },
        "keys": { "space": 200, "known": 50, "value_bytes": 18 },
        "subscribers": 0,
    })
}

/// Starts a run after these commands of a shell.
fn start(folder: &Path, before: &str, plan: &Value) -> Child {
    fs::write(folder.join("plan.json"), plan.to_string()).unwrap();
    let mut command = Command::new("sh");
    command.args(["-c", &format!("{before}\nexec \"$0\" \"$@\""), env!("CARGO_BIN_EXE_fwit")]);
    command.args(["run", "plan.json", "--native", "-o", "run.fwit.json"]).current_dir(folder);
    command.env_remove("GITHUB_STEP_SUMMARY").env("TMPDIR", folder);
    command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap()
}

/// Waits for the end of a run: its exit code, and what it printed.
fn end(mut child: Child) -> (Option<i32>, String) {
    let mut out = child.stdout.take().unwrap();
    let mut wrong = child.stderr.take().unwrap();
    let text = thread::spawn(move || {
        let mut text = String::new();
        out.read_to_string(&mut text).map(|_| text).unwrap()
    });
    let more = thread::spawn(move || {
        let mut text = String::new();
        wrong.read_to_string(&mut text).map(|_| text).unwrap()
    });
    let until = Instant::now() + PATIENCE;
    while child.try_wait().unwrap().is_none() {
        if Instant::now() > until {
            child.kill().unwrap();
            panic!("the run does not end");
        }
        thread::sleep(Duration::from_millis(20));
    }
    let code = child.wait().unwrap().code();
    // Lines are wrapped.
    let all = text.join().unwrap() + &more.join().unwrap();
    (code, all.split_whitespace().collect::<Vec<_>>().join(" "))
}

fn run(before: &str, fault: Fault, load: &Value) -> (Option<i32>, String, Value, Arc<Seen>) {
    let folder = TempDir::new().unwrap();
    let (node, seen) = serve(fault);
    let (code, text) = end(start(folder.path(), before, &plan(&node, load)));
    let saved = fs::read(folder.path().join("run.fwit.json")).unwrap_or_else(|_| panic!("{text}"));
    (code, text, serde_json::from_slice(&saved).unwrap(), seen)
}

/// Requests of all operations that ended in one of these ways.
fn count(run: &Value, outcomes: &[&str]) -> u64 {
    let all = run["totals"].as_object().unwrap().values();
    all.map(|op| outcomes.iter().filter_map(|name| op[*name].as_u64()).sum::<u64>()).sum()
}

const ERRORS: [&str; 6] =
    ["not_leader", "rejected", "unavailable", "network", "timeout", "wrong_answer"];

#[test]
fn too_few_files_limit_the_client_and_not_the_cluster() {
    let load = json!({ "entities": 60, "think_ms": 0, "think_jitter_ms": 0, "failover": false });
    let slow = Fault::Slow(Duration::from_millis(20));
    let (_, text, saved, _) = run("ulimit -n 60", slow, &load);
    assert!(text.contains("Client-limited") && text.contains("limit of open files"), "{text}");
    assert_eq!(count(&saved, &ERRORS), 0, "{text}");
    assert!(count(&saved, &["ok"]) > 0, "{text}");
}

#[test]
fn a_run_ends_although_connections_are_refused_at_once() {
    let load = json!({ "think_ms": 0, "think_jitter_ms": 0, "failover": false });
    let (code, text, saved, _) = run("", Fault::Gone(20), &load);
    assert!(code == Some(99) && text.contains("refused"), "{text}");
    assert!(count(&saved, &["network"]) > 20);
}

#[test]
fn packed_answers_are_right_and_pass_the_check() {
    let folder = TempDir::new().unwrap();
    let (node, _) = serve(Fault::Gzip);
    let mut plan = plan(&node, &json!({}));
    plan["verify"] = json!(true);
    let (code, text) = end(start(folder.path(), "", &plan));
    assert!(code == Some(0) && !text.contains("unknown value"), "{text}");
}

#[test]
fn endless_answers_need_little_memory() {
    let load = json!({ "entities": 200, "think_ms": 0 });
    // The limit is for addresses. Each thread takes many of them for an arena of its own.
    let before = "export MALLOC_ARENA_MAX=1; ulimit -v 1200000";
    let (_, text, saved, _) = run(before, Fault::Endless, &load);
    assert_eq!(count(&saved, &["network", "wrong_answer", "unavailable"]), 0, "{text}");
}

#[test]
fn a_stall_is_not_taken_for_closed_connections() {
    let load =
        json!({ "model": "open", "rate_per_s": 100, "arrivals": "constant", "duration_s": 5 });
    let (_, text, _, seen) = run("", Fault::Stall(150, Duration::from_millis(1_500)), &load);
    assert!(seen.connections.load(Ordering::SeqCst) > 100, "the stall needed new connections");
    assert!(!text.contains("something closes them"), "{text}");
}

#[test]
fn texts_of_a_native_run_name_addresses_and_no_browser() {
    let (far, seen_there) = serve(Fault::None);
    for fault in [Fault::Away(far.clone()), Fault::Swallows, Fault::Slash(303)] {
        let (_, text, _, _) = run("", fault.clone(), &json!({}));
        assert!(!text.contains("rowser"), "{fault:?}: {text}");
        if let Fault::Away(_) = fault {
            assert!(text.contains(&far) && text.contains("--trust"), "{text}");
        }
    }
    assert_eq!(seen_there.connections.load(Ordering::SeqCst), 0);
}

#[test]
fn a_leader_outside_of_the_plan_is_named_with_the_flag_that_allows_it() {
    let folder = TempDir::new().unwrap();
    let status = r#"{"status":"ok","node":"n2","role":"follower","leader":"127.0.0.1:9","leader_url":"http://127.0.0.1:9"}"#;
    let (node, _) = serve(Fault::Text(status));
    let plan = json!({
        "format": "fwit-plan", "name": "one follower",
        "cluster": { "dialect": "insi", "nodes": [{ "name": "n2", "url": node }] },
        "load": { "entities": 1, "duration_s": 1, "warmup_s": 0 },
        "mix": { "get": 1 }, "subscribers": 0,
    });
    let (code, text) = end(start(folder.path(), "", &plan));
    assert!(code == Some(1) && text.contains("--trust http://127.0.0.1:9"), "{text}");
}

#[test]
fn nohup_keeps_a_run_alive() {
    let (node, _) = serve(Fault::None);
    for (before, code) in [("trap '' HUP", 0), ("", 130)] {
        let folder = TempDir::new().unwrap();
        let mut child = start(folder.path(), before, &plan(&node, &json!({ "duration_s": 5 })));
        let mut lines = BufReader::new(child.stderr.take().unwrap()).lines();
        let first = lines.next().unwrap().unwrap();
        let id = rustix::process::Pid::from_child(&child);
        rustix::process::kill_process(id, rustix::process::Signal::HUP).unwrap();
        let rest: Vec<String> = lines.map_while(Result::ok).collect();
        let ended = child.wait().unwrap().code();
        assert_eq!(ended, Some(code), "{before}: {first} {rest:?}");
    }
}

#[test]
fn a_full_disk_costs_neither_the_table_nor_more_room() {
    let folder = TempDir::new().unwrap();
    let (node, _) = serve(Fault::None);
    // The system refuses larger files as it refuses them on a full disk.
    let before = "trap '' XFSZ; ulimit -f 4";
    let (code, text) = end(start(folder.path(), before, &plan(&node, &json!({}))));
    assert!(code == Some(1) && text.contains("not saved") && text.contains("p50"), "{text}");
    let left = fs::read_dir(folder.path()).unwrap().map(|entry| entry.unwrap().file_name());
    assert_eq!(left.collect::<Vec<_>>(), ["plan.json"]);
}

#[test]
fn several_programs_may_write_one_file() {
    let folder = TempDir::new().unwrap();
    let fwit = |words: &[&str]| crate::fwit(&folder, words).stdout(Stdio::null()).spawn().unwrap();
    let (node, _) = serve(Fault::None);
    end(start(folder.path(), "", &plan(&node, &json!({}))));
    // More than once, because they only disturb each other if they write at the same moment.
    for _ in 0..8 {
        let all: Vec<Child> =
            (0..8).map(|_| fwit(&["convert", "run.fwit.json", "-o", "b.json"])).collect();
        assert!(all.into_iter().all(|mut child| child.wait().unwrap().success()));
    }
}
