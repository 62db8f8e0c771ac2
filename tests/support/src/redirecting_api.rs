//! A server with a slow redirect, a form and a missing path. Its log checks the counts of a run.

use std::time::Duration;

use fwit_run_file::format::RunFile;
use serde_json::{Value, json};

use crate::rest_api::RestApi;

const REDIRECT_TIME: Duration = Duration::from_millis(30);

/// Starts the server, and returns it with a plan for it.
#[allow(clippy::disallowed_methods, reason = "the server has a thread for each connection")]
pub fn start() -> (RestApi, Value) {
    let api = RestApi::default();
    api.respond_instead(|request, _| match request.path.as_str() {
        "/old" => {
            std::thread::sleep(REDIRECT_TIME);
            Some((302, json!({ "location": "/new" })))
        }
        "/form" | "/accepted" => Some((303, json!({ "location": "/thanks" }))),
        "/missing" => Some((404, json!({}))),
        _ => None,
    });
    let mut operations = [
        ("old", "GET", "read"),
        ("missing", "GET", "read"),
        ("form", "POST", "write"),
        ("accepted", "POST", "write"),
    ]
    .map(|(name, method, kind)| {
        let request = json!({ "method": method, "path": format!("/{name}") });
        json!({ "name": name, "kind": kind, "key": "any", "pool": "none", "request": request })
    });
    operations[3]["answers"] = json!([{ "status": "303", "class": "ok" }]);
    let protocol = json!({ "title": "API", "operations": operations });
    let nodes = json!([{ "name": "a", "url": api.serve() }]);
    let load = json!({ "entities": 1, "warmup_s": 0, "duration_s": 3, "think_ms": 0, "think_jitter_ms": 0 });
    (
        api,
        json!({ "cluster": { "dialect": "custom", "custom": protocol, "nodes": nodes }, "load": load }),
    )
}

/// `sees_redirects`: whether the client can read a redirect's target.
pub fn assert_matches_log(file: &RunFile, api: &RestApi, sees_redirects: bool) {
    let logged = |method, path| api.state().requests_to(method, path).len() as u64;
    let totals = &file.totals;
    assert!(
        totals.values().all(|counts| counts.issued > 0 && counts.not_leader == 0),
        "{totals:?}"
    );
    assert_eq!([totals["old"].ok, totals["old"].issued], [logged("GET", "/new"); 2]);
    assert_eq!(totals["missing"].rejected, logged("GET", "/missing"));
    assert_eq!(totals["accepted"].ok, logged("POST", "/accepted"));
    assert_eq!(totals["form"].ok, logged("GET", "/thanks"));
    assert_eq!(
        if sees_redirects { totals["form"].ok } else { totals["form"].wrong_answer },
        logged("POST", "/form")
    );
    for entry in
        file.latency.iter().filter(|entry| entry.op == "old" && entry.measure.name() == "cluster")
    {
        assert!(entry.redirected && entry.mean_us >= REDIRECT_TIME.as_micros() as f64, "{entry:?}");
    }
}
