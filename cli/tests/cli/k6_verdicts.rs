//! k6 and fwit run the same plan against broken servers, and must agree on passing or failing.

use std::fs;
use std::net::TcpListener;
use std::process::Command;
use std::thread;
use std::time::Duration;

use fwit_test_support::rest_api::{ApiRequest, RestApi};
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::broken_server::{BrokenServer, ServerDefect, server_protocol_json};
use crate::run_line;

/// Without verification, subscribers and faults, which the script leaves out.
fn plan(url: &str, thresholds: &[&str]) -> Value {
    json!({
        "cluster": { "protocol": "custom", "custom": server_protocol_json(), "nodes": [url] },
        "load": { "clients": 6, "think_ms": 10, "think_jitter_ms": 0, "warmup_s": 0, "duration_s": 3, "timeout_ms": 400 },
        "keys": { "space": 30 }, "mix": { "put": 4, "get": 1, "publish": 1 }, "thresholds": thresholds,
    })
}

/// `respond` gets each request's number, from 1.
fn serve(respond: fn(usize, &ApiRequest) -> (u16, Value)) -> String {
    let api = RestApi::default();
    let mut count = 0;
    api.respond_instead(move |request, _| {
        count += 1;
        Some(respond(count, request))
    });
    api.serve()
}

/// Never responds to every fifth connection, and closes the others after one response.
fn serve_with_timeouts() -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    let handle = |(number, mut stream): (usize, std::net::TcpStream)| {
        thread::spawn(move || {
            let _ = std::io::Read::read(&mut stream, &mut [0; 65_536]);
            if number % 5 != 4 {
                let response =
                    b"HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: 2\r\n\r\n{}";
                let _ = std::io::Write::write_all(&mut stream, response);
            }
            thread::sleep(Duration::from_secs(1));
        });
    };
    thread::spawn(move || listener.incoming().flatten().enumerate().for_each(handle));
    url
}

fn redirect(status: u16, location: &str) -> (u16, Value) {
    (status, json!({ "location": location }))
}

/// Each has its name, its plan, and whether it passes.
fn cases() -> Vec<(String, Value, bool)> {
    use ServerDefect as Defect;
    let defects: &[(Defect, &[&str], bool)] = &[
        (Defect::None, &["errors = 0"], true),
        (Defect::Slow, &["cluster.p50 < 40ms"], false),
        (Defect::LowCapacity, &[], true),
        (Defect::WritesFail(1), &[], true),
        (Defect::WritesFail(1), &["errors < 1%"], false),
        (Defect::WritesFail(9), &["get.errors < 1%"], false),
        (Defect::PublishFails, &["errors < 90%"], false),
        (Defect::PublishFails, &["publish.errors <= 100%"], true),
        (Defect::UnreadableKeys, &[], true),
        (Defect::WritesConflict, &[], true),
        // Only verification, subscribers or faults reveal these.
        (Defect::LosesWrites, &[], true),
        (Defect::ReadsFindNothing, &[], true),
        (Defect::WrongValues, &[], true),
        (Defect::DropsEvents(1), &[], true),
        (Defect::RefusesSubscribers, &[], true),
        (Defect::ClosesStreams, &[], true),
        (Defect::IgnoresResume, &[], true),
        (Defect::FaultFails, &[], true),
        (Defect::UndoFails, &[], true),
    ];
    let of_gate_tests = defects.iter().map(|(defect, thresholds, passes)| {
        (format!("{defect:?}"), plan(&BrokenServer::new(*defect).listen(), thresholds), *passes)
    });
    let login = |_, request: &ApiRequest| match request.path.as_str() {
        "/login" => (200, json!("Log in")),
        _ => redirect(302, "/login"),
    };
    let slash = |_, request: &ApiRequest| match request.path.ends_with('/') {
        true => (if request.path.contains("..") { 400 } else { 200 }, json!({})),
        false => redirect(308, &format!("/old/..{}/", request.path)),
    };
    let needs_gzip = |_, request: &ApiRequest| {
        let encodings = request.headers.get("accept-encoding").map(String::as_str);
        (if encodings == Some("gzip, deflate, br, zstd") { 200 } else { 406 }, json!({}))
    };
    let others: [(&str, String, &[&str], bool); 9] = [
        ("only 500", serve(|_, _| (500, json!({}))), &["p95 < 500ms"], false),
        ("timeouts above the limit", serve_with_timeouts(), &["p90 < 300ms"], false),
        ("timeouts below the limit", serve_with_timeouts(), &["p90 < 5s"], false),
        ("timeouts beyond the median", serve_with_timeouts(), &["p50 < 300ms"], true),
        ("login page", serve(login), &[], false),
        ("trailing slash", serve(slash), &["errors = 0"], true),
        ("encodings", serve(needs_gzip), &["errors = 0"], true),
        (
            "202 with Retry-After",
            serve(|_, _| (202, json!({ "retry_after": 5 }))),
            &["rate > 10/s"],
            true,
        ),
        (
            "429 with Retry-After",
            serve(|count, _| {
                if count % 2 == 0 { (429, json!({ "retry_after": 5 })) } else { (200, json!({})) }
            }),
            &["rate > 10/s"],
            false,
        ),
    ];
    let others =
        others.map(|(name, url, thresholds, passes)| (name.into(), plan(&url, thresholds), passes));
    of_gate_tests.chain(others).collect()
}

#[test]
#[ignore = "needs k6: `cargo xtask prove k6-verdicts` runs it"]
fn k6_and_fwit_agree_on_passing_or_failing() {
    let k6 = std::env::var_os("K6").unwrap_or("k6".into());
    let mut disagreements = Vec::new();
    for (name, plan, passes) in cases() {
        let folder = TempDir::new().unwrap();
        fs::write(folder.path().join("plan.json"), plan.to_string()).unwrap();
        let fwit = run_line(folder.path(), "run plan.json --native --no-save");
        let exported = run_line(folder.path(), "export k6 plan.json -o script.js");
        assert_eq!(exported.code, 0, "{exported:?}");
        let mut command = Command::new(&k6);
        command.current_dir(&folder).args(["run", "--quiet", "--no-usage-report", "script.js"]);
        let output = command.output().unwrap();
        let expected = if passes { 0 } else { 99 };
        if (fwit.code == 0) != passes || fwit.code == 1 || output.status.code() != Some(expected) {
            disagreements.push(format!("{name}: {fwit:?}, {output:?}"));
        }
    }
    assert!(disagreements.is_empty(), "{}", disagreements.join("\n\n"));
}
