//! Runs the examples of docs/your-api.md against a small server.

use std::fs;
use std::process::Output;

use fwit_quantities::units::Micros;
use fwit_test_support::redirecting_api;
use fwit_test_support::rest_api::{CREDENTIALS, RestApi, TOKEN_PREFIX};
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::fwit_command;

/// The manual's code block with this name, for the server at `url`.
fn example(name: &str, url: &str) -> String {
    let page = include_str!("../../../docs/your-api.md");
    let (_, rest) = page.split_once(&format!(" example={name}\n")).unwrap();
    rest.split_once("```").unwrap().0.replace("https://api.example", url)
}

fn example_plan(name: &str, url: &str) -> Value {
    let json = fwit_plan::plan::source::to_plain_json(example(name, url).as_bytes()).unwrap();
    serde_json::from_slice(&json).unwrap()
}

/// Runs a plan for a few seconds, with `key` in the variable LOGIN. The result is in run.json.
fn run(folder: &TempDir, mut plan: Value, key: &str, flags: &[&str]) -> Output {
    plan["load"] = json!({ "entities": 4, "warmup_s": 0, "duration_s": 3, "think_ms": 10, "think_jitter_ms": 0 });
    fs::write(folder.path().join("plan.json"), plan.to_string()).unwrap();
    let mut command = fwit_command(folder, &["run", "plan.json", "--native", "-o", "run.json"]);
    command.args(flags).env("LOGIN", key).output().unwrap()
}

/// The plan that `fwit protocol` makes of the first example, with verification and cleanup.
fn import_items_example(folder: &TempDir, api: &RestApi) -> Value {
    api.state().token_lifetime = Some(Micros(2_500_000));
    fs::write(folder.path().join("items.sh"), example("items", &api.serve())).unwrap();
    let output = fwit_command(folder, &["protocol", "items.sh", "--plan"]).output().unwrap();
    let text = String::from_utf8(output.stdout).unwrap();
    assert!(!text.contains("alice") && !text.contains("secret"), "{text}");
    let mut plan: Value = serde_json::from_str(&text).unwrap();
    (plan["verify"], plan["cleanup"]) = (json!(true), json!(true));
    plan
}

#[test]
fn curl_commands_log_in_use_returned_ids_and_leave_nothing() {
    let folder = TempDir::new().unwrap();
    let api = RestApi::default();
    let plan = import_items_example(&folder, &api);
    let output = run(&folder, plan, CREDENTIALS, &["--key-env", "LOGIN"]);
    assert!(output.status.success(), "{output:?}");
    let server = api.state();
    assert!(!server.requests_to("GET", "/items/").is_empty() && server.items.is_empty());
    assert!(server.requests_to("POST", "/login").len() >= 2, "the token is renewed");
    let saved = fs::read_to_string(folder.path().join("run.json")).unwrap();
    let all = format!("{saved}{output:?}");
    assert!(!all.contains("correct-horse") && !all.contains(TOKEN_PREFIX));
}

#[test]
fn rejected_credentials_prevent_the_load() {
    let folder = TempDir::new().unwrap();
    let api = RestApi::default();
    let plan = import_items_example(&folder, &api);
    let output = run(&folder, plan, "alice:wrong-horse", &["--key-env", "LOGIN"]);
    let message = String::from_utf8_lossy(&output.stderr);
    assert!(!output.status.success() && message.contains("403"), "{output:?}");
    assert!(!message.contains("wrong-horse"), "{message}");
    assert!(api.state().requests_to("POST", "/items").is_empty());
}

#[cfg(unix)]
#[test]
fn ab_asks_for_credentials_before_it_starts_a_build() {
    let folder = TempDir::new().unwrap();
    let api = RestApi::default();
    fs::write(folder.path().join("plan.json"), import_items_example(&folder, &api).to_string())
        .unwrap();
    let args = ["ab", "plan.json", "--a", "touch started", "--b", "touch started"];
    let output = fwit_command(&folder, &args).output().unwrap();
    assert!(String::from_utf8_lossy(&output.stderr).contains("--key-env"), "{output:?}");
    assert!(!folder.path().join("started").exists());
}

#[test]
fn vectors_are_sent_between_setup_and_teardown() {
    let folder = TempDir::new().unwrap();
    let api = RestApi::default();
    let plan = example_plan("vectors", &api.serve());
    let output = run(&folder, plan, "", &[]);
    assert!(output.status.success(), "{output:?}");
    let server = api.state();
    let requests: Vec<_> =
        server.requests.iter().filter(|request| request.path.starts_with("/collections")).collect();
    let [setup, load @ .., teardown] = &requests[..] else { panic!("{requests:?}") };
    assert_eq!((&*setup.method, &*teardown.method, &setup.path), ("PUT", "DELETE", &teardown.path));
    let batch = load.iter().find(|request| request.path == format!("{}/points", setup.path));
    let points = batch.unwrap().json()["points"].take();
    assert!(points[31]["vector"][127].is_f64() && points[32].is_null(), "{points}");
    assert_ne!(points[0]["id"], points[1]["id"]);
}

#[test]
fn rows_and_files_fill_queries_headers_and_uploads() {
    let folder = TempDir::new().unwrap();
    let api = RestApi::default();
    let scan: Vec<u8> = (0..=255).collect();
    fs::write(folder.path().join("scan.pdf"), &scan).unwrap();
    fs::write(
        folder.path().join("users.csv"),
        "\u{feff}token;word\r\nfirst-token;a&b\r\nother-token;c d\r\n",
    )
    .unwrap();
    let mut plan = example_plan("files", &api.serve());
    plan["flows"]["upload"]["weight"] = json!(9);

    let output = run(&folder, plan.clone(), "", &["--data", "users=users.csv"]);
    assert!(String::from_utf8_lossy(&output.stderr).contains("--data scan=FILE"), "{output:?}");
    assert!(!output.status.success() && api.state().requests.is_empty());

    let output = run(&folder, plan, "", &["--data", "users=users.csv", "--data", "scan=scan.pdf"]);
    assert!(output.status.success(), "{output:?}");
    let server = api.state();
    for (query, token) in [("a%26b", "Bearer first-token"), ("c%20d", "Bearer other-token")] {
        let searches = server.requests_to("GET", &format!("/search?q={query}&since=20"));
        assert!(
            !searches.is_empty()
                && searches.iter().all(|request| request.headers["authorization"] == token)
        );
    }
    let upload = server.requests_to("POST", "/documents")[0];
    assert!(upload.headers["content-type"].starts_with("multipart/form-data; boundary="));
    assert!(upload.body.windows(scan.len()).any(|part| part == scan));
    let saved = fs::read_to_string(folder.path().join("run.json")).unwrap();
    assert!(saved.contains("users.csv") && !saved.contains("first-token"));
}

#[test]
fn an_api_key_that_occurs_in_responses_does_not_change_them() {
    let folder = TempDir::new().unwrap();
    let api = RestApi::default();
    let mut plan = import_items_example(&folder, &api);
    plan["cluster"]["custom"]["login"] = Value::Null;
    api.state().token_lifetime = None;
    let output = run(&folder, plan, "id", &["--key-env", "LOGIN"]);
    assert!(output.status.success() && api.state().items.is_empty(), "{output:?}");
}

#[test]
fn writes_are_listed_before_the_load_and_a_literal_secret_stays_out_of_reports() {
    let folder = TempDir::new().unwrap();
    let api = RestApi::default();
    let request = json!({ "method": "PUT", "path": "/items/${key|number}?api_key=DUMMY123456" });
    let operations = json!([{ "name": "put", "kind": "write", "key": "any", "request": request }]);
    let protocol = json!({ "title": "API", "operations": operations });
    let nodes = json!([{ "name": "a", "url": api.serve() }]);
    api.respond_instead(|request, _| Some((400, json!({ "error": request.path }))));
    let output = run(
        &folder,
        json!({ "cluster": { "dialect": "custom", "custom": protocol, "nodes": nodes } }),
        "",
        &[],
    );
    let messages = String::from_utf8_lossy(&output.stderr);
    assert!(messages.contains("Writes: PUT /items/${key|number}?"), "{messages}");
    assert!(
        fwit_command(&folder, &["report", "run.json", "-o", "r.html"]).status().unwrap().success()
    );
    let embedded = fwit_command(&folder, &["convert", "r.html"]).output().unwrap();
    let all = format!(
        "{output:?}{embedded:?}{}",
        fs::read_to_string(folder.path().join("r.html")).unwrap()
    );
    assert!(
        embedded.status.success()
            && all.contains("api_key=left-out")
            && !all.contains("DUMMY123456"),
        "{:?}",
        embedded.status
    );
}

#[test]
fn redirects_and_404s_are_counted_as_the_server_logs_them() {
    let folder = TempDir::new().unwrap();
    let (api, plan) = redirecting_api::start();
    run(&folder, plan, "", &[]);
    redirecting_api::assert_matches_log(
        &fwit_run_file::read_run_file(&fs::read(folder.path().join("run.json")).unwrap()).unwrap(),
        &api,
        true,
    );
}

#[test]
fn a_build_that_finds_nothing_is_worse_and_periods_share_no_uuid() {
    let folder = TempDir::new().unwrap();
    let apis = [RestApi::default(), RestApi::default()];
    apis[0].respond_instead(|_, _| {
        std::thread::sleep(std::time::Duration::from_millis(5));
        Some((200, json!({})))
    });
    let urls = apis.each_ref().map(RestApi::serve);
    let request = json!({ "method": "GET", "path": "/items/${uuid}" });
    let protocol = json!({ "title": "API", "operations": [{ "name": "get", "kind": "read", "key": "any", "request": request }] });
    let cluster = json!({ "dialect": "custom", "custom": protocol, "nodes": [{ "name": "a", "url": urls[0] }] });
    let load = json!({ "entities": 2, "warmup_s": 0, "think_ms": 5, "think_jitter_ms": 0 });
    fs::write(
        folder.path().join("plan.json"),
        json!({ "cluster": cluster, "load": load }).to_string(),
    )
    .unwrap();
    let args = [
        "ab",
        "plan.json",
        "--a-nodes",
        &urls[0],
        "--b-nodes",
        &urls[1],
        "--pairs=6",
        "--period=2",
        "--no-save",
        "--fail-if-worse",
    ];
    let output = fwit_command(&folder, &args).output().unwrap();
    let text = String::from_utf8_lossy(&output.stdout);
    assert!(
        output.status.code() == Some(99)
            && text.contains("B: errors rose")
            && !text.contains("faster")
            && !text.contains("better"),
        "{output:?}"
    );
    let mut paths = std::collections::BTreeSet::new();
    assert!(apis.iter().all(|api| {
        api.state()
            .requests_to("GET", "/items/")
            .iter()
            .all(|request| paths.insert(request.path.clone()))
    }));
}
