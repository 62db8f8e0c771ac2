//! Tests of `fwit run --native` against faulty servers, and at the resource limits of its machine.
#![cfg(unix)]

use std::fs;
use std::io::{BufRead as _, BufReader, Read as _};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::sync::mpsc::channel;
use std::thread;
use std::time::{Duration, Instant};

use faulty_server::{FaultyServerState, ServerFault};
use fwit_test_support::faulty_server;
use serde_json::{Value, json};
use tempfile::TempDir;

/// How long a run of a few seconds may take.
const RUN_TIMEOUT: Duration = Duration::from_secs(120);

/// Starts a server on its own thread. Returns its URL and its counters.
fn spawn_faulty_server(fault: ServerFault) -> (String, Arc<FaultyServerState>) {
    let (sender, server) = channel();
    thread::spawn(move || {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
        runtime.unwrap().block_on(async {
            sender.send(faulty_server::start_faulty_server(fault).await).unwrap();
            std::future::pending::<()>().await;
        });
    });
    server.recv().unwrap()
}

/// A plan for the `/items` API, with these load settings.
fn plan_with_load(node: &str, load: &Value) -> Value {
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
    let mut load_settings =
        json!({ "entities": 10, "warmup_s": 0, "duration_s": 2, "timeout_ms": 5000 });
    load_settings.as_object_mut().unwrap().extend(load.as_object().unwrap().clone());
    json!({
        "format": "fwit-plan", "version": 1, "name": "faulty",
        "cluster": { "dialect": "custom", "custom": custom, "nodes": [{ "name": "n1", "url": node }] },
        "load": load_settings,
        "mix": { "put": 1, "get": 1 },
        "keys": { "space": 200, "known": 50, "value_bytes": 18 },
        "subscribers": 0,
    })
}

/// Starts a run in a shell that first executes `shell_setup`.
fn spawn_native_run(folder: &Path, shell_setup: &str, plan: &Value) -> Child {
    fs::write(folder.join("plan.json"), plan.to_string()).unwrap();
    let mut command = Command::new("sh");
    command.args(["-c", &format!("{shell_setup}\nexec \"$0\" \"$@\""), env!("CARGO_BIN_EXE_fwit")]);
    command.args(["run", "plan.json", "--native", "-o", "run.fwit.json"]).current_dir(folder);
    command.env_remove("GITHUB_STEP_SUMMARY").env("TMPDIR", folder);
    command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap()
}

/// Waits for a run to exit. Returns its exit code and its output.
fn wait_for_exit(mut child: Child) -> (Option<i32>, String) {
    let mut out = child.stdout.take().unwrap();
    let mut stderr = child.stderr.take().unwrap();
    let text = thread::spawn(move || {
        let mut text = String::new();
        out.read_to_string(&mut text).map(|_| text).unwrap()
    });
    let error_text = thread::spawn(move || {
        let mut text = String::new();
        stderr.read_to_string(&mut text).map(|_| text).unwrap()
    });
    let deadline = Instant::now() + RUN_TIMEOUT;
    while child.try_wait().unwrap().is_none() {
        if Instant::now() > deadline {
            child.kill().unwrap();
            panic!("the run does not end");
        }
        thread::sleep(Duration::from_millis(20));
    }
    let code = child.wait().unwrap().code();
    // Lines are wrapped.
    let all = text.join().unwrap() + &error_text.join().unwrap();
    (code, all.split_whitespace().collect::<Vec<_>>().join(" "))
}

fn run_against_faulty_server(
    shell_setup: &str,
    fault: ServerFault,
    load: &Value,
) -> (Option<i32>, String, Value, Arc<FaultyServerState>) {
    let folder = TempDir::new().unwrap();
    let (node, server_stats) = spawn_faulty_server(fault);
    let (code, text) =
        wait_for_exit(spawn_native_run(folder.path(), shell_setup, &plan_with_load(&node, load)));
    let saved = fs::read(folder.path().join("run.fwit.json")).unwrap_or_else(|_| panic!("{text}"));
    (code, text, serde_json::from_slice(&saved).unwrap(), server_stats)
}

/// The number of requests, over all operations, with one of these outcomes.
fn count_outcomes(run: &Value, outcomes: &[&str]) -> u64 {
    let all = run["totals"].as_object().unwrap().values();
    all.map(|op| outcomes.iter().filter_map(|name| op[*name].as_u64()).sum::<u64>()).sum()
}

const ERROR_OUTCOMES: [&str; 6] =
    ["not_leader", "rejected", "unavailable", "network", "timeout", "wrong_answer"];

#[test]
fn low_open_file_limit_is_reported_as_client_limit() {
    let load = json!({ "entities": 60, "think_ms": 0, "think_jitter_ms": 0, "failover": false });
    let slow = ServerFault::Slow(Duration::from_millis(20));
    let (code, text, saved, _) = run_against_faulty_server("ulimit -n 60", slow, &load);
    assert!(code == Some(4) && text.contains("the load was smaller than planned"), "{text}");
    assert!(
        text.contains("Limited by the load generator") && text.contains("open file limit"),
        "{text}"
    );
    assert_eq!(count_outcomes(&saved, &ERROR_OUTCOMES), 0, "{text}");
    assert!(count_outcomes(&saved, &["ok"]) > 0, "{text}");
}

#[test]
fn a_run_ends_although_connections_are_refused_at_once() {
    let load = json!({ "think_ms": 0, "think_jitter_ms": 0, "failover": false });
    let (code, text, saved, _) =
        run_against_faulty_server("", ServerFault::ShutDownAfter(20), &load);
    assert!(code == Some(99) && text.contains("refused"), "{text}");
    assert!(count_outcomes(&saved, &["network"]) > 20);
}

#[test]
fn gzip_responses_pass_verification() {
    let folder = TempDir::new().unwrap();
    let (node, _) = spawn_faulty_server(ServerFault::Gzip);
    let mut plan = plan_with_load(&node, &json!({}));
    plan["verify"] = json!(true);
    let (code, text) = wait_for_exit(spawn_native_run(folder.path(), "", &plan));
    assert!(code == Some(0) && !text.contains("unknown value"), "{text}");
}

#[test]
fn endless_responses_use_bounded_memory() {
    let load = json!({ "entities": 200, "think_ms": 0 });
    // The limit applies to address space, and each thread would reserve much of it for its own
    // malloc arena.
    let shell_setup = "export MALLOC_ARENA_MAX=1; ulimit -v 1200000";
    let (_, text, saved, _) =
        run_against_faulty_server(shell_setup, ServerFault::EndlessBody, &load);
    assert_eq!(count_outcomes(&saved, &["network", "wrong_answer", "unavailable"]), 0, "{text}");
}

#[test]
fn stall_is_not_reported_as_closed_connections() {
    let load =
        json!({ "model": "open", "rate_per_s": 100, "arrivals": "constant", "duration_s": 5 });
    let (_, text, _, server_stats) =
        run_against_faulty_server("", ServerFault::Stall(150, Duration::from_millis(1_500)), &load);
    assert!(
        server_stats.connections.load(Ordering::SeqCst) > 100,
        "the stall needed new connections"
    );
    assert!(!text.contains("something closes them"), "{text}");
}

#[test]
fn native_run_messages_do_not_mention_browsers() {
    let (far, far_server_stats) = spawn_faulty_server(ServerFault::None);
    for fault in [
        ServerFault::RedirectToOrigin(far.clone()),
        ServerFault::DropSecondRequest,
        ServerFault::RedirectToTrailingSlash(303),
    ] {
        let (_, text, _, _) = run_against_faulty_server("", fault.clone(), &json!({}));
        assert!(!text.contains("rowser"), "{fault:?}: {text}");
        if let ServerFault::RedirectToOrigin(_) = fault {
            assert!(text.contains(&far) && text.contains("--trust"), "{text}");
        }
    }
    assert_eq!(far_server_stats.connections.load(Ordering::SeqCst), 0);
}

#[test]
fn untrusted_leader_error_suggests_trust_flag() {
    let folder = TempDir::new().unwrap();
    let status = r#"{"status":"ok","node":"n2","role":"follower","leader":"127.0.0.1:9","leader_url":"http://127.0.0.1:9"}"#;
    let (node, _) = spawn_faulty_server(ServerFault::FixedBody(status));
    let plan = json!({
        "format": "fwit-plan", "name": "one follower",
        "cluster": { "dialect": "insi", "nodes": [{ "name": "n2", "url": node }] },
        "load": { "entities": 1, "duration_s": 1, "warmup_s": 0 },
        "mix": { "get": 1 }, "subscribers": 0,
    });
    let (code, text) = wait_for_exit(spawn_native_run(folder.path(), "", &plan));
    assert!(code == Some(1) && text.contains("--trust http://127.0.0.1:9"), "{text}");
}

#[test]
fn nohup_keeps_a_run_alive() {
    let (node, _) = spawn_faulty_server(ServerFault::None);
    for (shell_setup, code) in [("trap '' HUP", 0), ("", 130)] {
        let folder = TempDir::new().unwrap();
        let mut child = spawn_native_run(
            folder.path(),
            shell_setup,
            &plan_with_load(&node, &json!({ "duration_s": 5 })),
        );
        let mut lines = BufReader::new(child.stderr.take().unwrap()).lines();
        let first = lines.next().unwrap().unwrap();
        let id = rustix::process::Pid::from_child(&child);
        rustix::process::kill_process(id, rustix::process::Signal::HUP).unwrap();
        let rest: Vec<String> = lines.map_while(Result::ok).collect();
        let ended = child.wait().unwrap().code();
        assert_eq!(ended, Some(code), "{shell_setup}: {first} {rest:?}");
    }
}

#[test]
fn full_disk_still_prints_result_and_leaves_no_partial_file() {
    let folder = TempDir::new().unwrap();
    let (node, _) = spawn_faulty_server(ServerFault::None);
    // A file size limit makes writes fail as they do on a full disk.
    let shell_setup = "trap '' XFSZ; ulimit -f 4";
    let (code, text) = wait_for_exit(spawn_native_run(
        folder.path(),
        shell_setup,
        &plan_with_load(&node, &json!({})),
    ));
    assert!(code == Some(1) && text.contains("not saved") && text.contains("p50"), "{text}");
    let left = fs::read_dir(folder.path()).unwrap().map(|entry| entry.unwrap().file_name());
    assert_eq!(left.collect::<Vec<_>>(), ["plan.json"]);
}

#[test]
fn concurrent_processes_can_write_the_same_file() {
    let folder = TempDir::new().unwrap();
    let fwit =
        |args: &[&str]| crate::fwit_command(&folder, args).stdout(Stdio::null()).spawn().unwrap();
    let (node, _) = spawn_faulty_server(ServerFault::None);
    wait_for_exit(spawn_native_run(folder.path(), "", &plan_with_load(&node, &json!({}))));
    // More than once, because they only disturb each other if they write at the same moment.
    for _ in 0..8 {
        let all: Vec<Child> =
            (0..8).map(|_| fwit(&["convert", "run.fwit.json", "-o", "b.json"])).collect();
        assert!(all.into_iter().all(|mut child| child.wait().unwrap().success()));
    }
}

#[test]
fn started_at_follows_the_search_for_the_leader() {
    let before = jiff::Timestamp::now();
    let delay = Duration::from_millis(900);
    let api = fwit_test_support::rest_api::RestApi::default();
    let mut first_delay = delay;
    api.respond_instead(move |_, _| {
        std::thread::sleep(std::mem::take(&mut first_delay));
        Some((200, json!({ "status": "ok", "node": "n1", "role": "leader", "data": "" })))
    });
    let node = api.serve();
    let folder = TempDir::new().unwrap();
    let plan = plan_with_load(&node, &json!({ "duration_s": 1 }));
    let (_, text) = wait_for_exit(spawn_native_run(folder.path(), "true", &plan));
    let saved: Value =
        serde_json::from_slice(&fs::read(folder.path().join("run.fwit.json")).expect(&text))
            .unwrap();
    let started: jiff::Timestamp = saved["started_at"].as_str().unwrap().parse().unwrap();
    assert!(started >= before + delay, "{before} {started}");
}
