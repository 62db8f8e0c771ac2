//! Command lines and files that earlier releases accepted keep their results.

use std::fs;

use fwit_test_support::rest_api::{RestApi, read_plan};
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::shell::run_fwit;

/// Returns the standard output of a command that has to succeed.
fn run(folder: &TempDir, line: &str) -> String {
    let (code, out, error) = run_fwit(folder.path(), &Vec::from_iter(line.split(' ')));
    assert_eq!(code, Some(0), "{line}: {out}{error}");
    out
}

fn run_json(folder: &TempDir, line: &str) -> Value {
    serde_json::from_str(&run(folder, line)).unwrap()
}

#[test]
fn a_generated_name_follows_the_edits_of_its_plan() {
    let folder = TempDir::new().unwrap();
    for (source, name) in [
        ("quick --protocol etcd --nodes http://a:1", "2 clients, not sticky, 1 node"),
        ("drifting -c 9", "drifting, 2 clients, not sticky"),
        ("http://a:1/health", "GET http://b:1/health"),
        ("quick --set name=nightly", "nightly"),
    ] {
        let text =
            run(&folder, &format!("plan {source}")).replace("\"http://a:1\"", "\"http://b:1\"");
        let mut plan: Value = serde_json::from_str(&text).unwrap();
        (plan["load"]["entities"], plan["disable_leader_stickiness"]) = (json!(2), json!(true));
        fs::write(folder.path().join("plan.json"), plan.to_string()).unwrap();
        assert_eq!(run_json(&folder, "plan plan.json")["name"], name);
    }
}

#[test]
fn a_404_for_a_key_in_a_header_is_no_error() {
    let folder = TempDir::new().unwrap();
    let api = RestApi::default();
    api.respond_instead(|_, _| Some((404, Value::Null)));
    let mut plan = read_plan(&api.serve(), "/missing", 1);
    plan["cluster"]["custom"]["operations"][0]["request"]["headers"] = json!({ "X-Id": "${key}" });
    fs::write(folder.path().join("plan.json"), plan.to_string()).unwrap();
    let result = run_json(&folder, "run plan.json --native -n 5 --no-save --json");
    assert_eq!(result["requests"]["not_found"], 5);
}

#[test]
fn a_simulation_ignores_the_flags_of_native_loads() {
    let folder = TempDir::new().unwrap();
    for flag in
        ["--insecure", "--ca a.pem", "--client-cert a.pem", "--threads 2", "--connections 4"]
    {
        run(&folder, &format!("run quick --sim -z 1s --no-save {flag}"));
    }
}

#[test]
fn a_folder_does_not_hide_a_preset() {
    let folder = TempDir::new().unwrap();
    for name in ["quick", "ycsb-a"] {
        fs::create_dir(folder.path().join(name)).unwrap();
    }
    run(&folder, "plan");
    run(&folder, "experiment quick --sim --pairs 6 --period 2 --no-save");
    let plan = run_json(&folder, "plan ycsb-a --protocol etcd --nodes http://a:1");
    assert_eq!(plan["cluster"]["dialect"], "etcd");
}

#[test]
fn a_simulated_experiment_lists_its_nodes() {
    let folder = TempDir::new().unwrap();
    let mut file = run_json(&folder, "experiment drifting --pairs 6 --period 2 -o -");
    (file["base"]["cluster"]["nodes"], file["periods"]) = (json!([]), json!([]));
    fs::write(folder.path().join("experiment.json"), file.to_string()).unwrap();
    let saved = run_json(&folder, "experiment experiment.json --sim -o -");
    assert_eq!(saved["base"]["cluster"]["nodes"][0]["name"], "n1");
}
