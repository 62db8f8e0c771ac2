//! A setting gives one load, however it is given.

use std::fs;

use fwit_test_support::rest_api::RestApi;
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::shell::run_fwit;

fn run(folder: &TempDir, line: &str) -> String {
    let (_, text, log) = run_fwit(folder.path(), &Vec::from_iter(line.split(' ')));
    assert!(!log.contains("fwit: ") && !log.contains("error: "), "{line}: {log}");
    text
}

fn planned_load(folder: &TempDir, arguments: &str) -> Value {
    serde_json::from_str::<Value>(&run(folder, &format!("plan {arguments}"))).unwrap()["load"]
        .take()
}

/// That of the first run of a sweep.
fn varied_load(folder: &TempDir, arguments: &str) -> Value {
    let result: Value =
        serde_json::from_str(&run(folder, &format!("run {arguments} --json"))).unwrap();
    let file = fs::read(folder.path().join(result["runs"][0]["file"].as_str().unwrap())).unwrap();
    serde_json::from_slice::<Value>(&file).unwrap()["plan"]["load"].take()
}

#[test]
fn files_flags_set_and_vary_agree_for_each_pair_of_settings() {
    let folder = TempDir::new().unwrap();
    let settings = [
        ("clients", json!(3)),
        ("duration", json!("0.1m")),
        ("requests", json!(20)),
        ("rate", json!("600/m")),
        ("timeout", json!("1.5s")),
    ];
    let write = |name: &str, load: Value| {
        let plan = json!({ "cluster": { "protocol": "sim", "sim": { "nodes": [{ "name": "n1" }] } }, "load": load });
        fs::write(folder.path().join(name), plan.to_string()).unwrap();
    };
    write("base.json", json!({}));
    for (first, a) in &settings {
        for (second, b) in settings.iter().filter(|(second, _)| second != first) {
            write("both.json", json!({ *first: a, *second: b }));
            let expected = planned_load(&folder, "both.json");
            let [a, b] = [a, b].map(|value| value.to_string().replace('"', ""));
            for given in
                [format!("base.json --{first} {a}"), format!("base.json --set {first}={a}")]
            {
                for rest in [format!("--{second} {b}"), format!("--set {second}={b}")] {
                    assert_eq!(
                        planned_load(&folder, &format!("{given} {rest}")),
                        expected,
                        "{given} {rest}"
                    );
                }
                // The others would simulate ten minutes.
                if [first, second].iter().any(|name| ["duration", "requests"].contains(name)) {
                    assert_eq!(
                        varied_load(&folder, &format!("{given} --vary {second}={b}")),
                        expected,
                        "{given} {second}"
                    );
                }
            }
        }
    }
}

#[test]
fn a_url_gets_the_same_load_from_vary_as_from_rate() {
    let folder = TempDir::new().unwrap();
    let api = RestApi::default();
    let load = format!("{}/items -n 3", api.serve());
    assert_eq!(
        varied_load(&folder, &format!("{load} --vary rate=50")),
        planned_load(&folder, &format!("{load} --rate 50"))
    );
}

#[test]
fn yaml_is_short_reads_back_and_errors_use_its_words() {
    let folder = TempDir::new().unwrap();
    for arguments in [
        "http://a:1/items?n=1",
        "http://a:1/items --body {\"n\":1.10} --rate 5 -n 9",
        "ycsb-a --protocol etcd",
        "drifting",
    ] {
        let yaml = run(&folder, &format!("plan {arguments} --yaml"));
        assert!(!arguments.starts_with("http") || yaml.lines().count() <= 25, "{yaml}");
        fs::write(folder.path().join("plan.yaml"), yaml).unwrap();
        fs::write(folder.path().join("plan.json"), run(&folder, &format!("plan {arguments}")))
            .unwrap();
        assert_eq!(run(&folder, "plan plan.yaml"), run(&folder, "plan plan.json"));
    }
    fs::write(
        folder.path().join("flow.yaml"),
        "{cluster: {protocol: etcd, nodes: ['http://a:1']}, load: {clients: 10.0}}",
    )
    .unwrap();
    assert_eq!(planned_load(&folder, "flow.yaml")["entities"], 10);
    let log = run_fwit(folder.path(), &["plan", "-z", "5s", "-c", "0"]).2;
    assert!(log.starts_with("fwit: --clients: load.clients: "), "{log}");
}

#[test]
fn a_ramp_is_named_by_its_peak_and_a_begun_experiment_keeps_its_pairs() {
    let folder = TempDir::new().unwrap();
    let ramp = r#"run quick --sim --rate 50 --set load.stages=[{"duration":5,"rate":50}]"#;
    let out = run(&folder, ramp);
    assert!(out.contains("\nup to 50/s · ") && !out.contains("clients"), "{out}");
    let out = run(&folder, r#"run quick --sim --set load.stages=[{"duration":5,"clients":7}]"#);
    assert!(out.contains("\nup to 7 clients · "), "{out}");
    run(&folder, "experiment quick --sim -c 2 --pairs 6 --period 2 -o e.json");
    let (code, _, log) = run_fwit(folder.path(), &["experiment", "e.json", "--pairs", "12"]);
    assert!(code == Some(1) && log.contains("began with 6 pairs"), "{log}");
}

#[test]
fn a_plan_is_validated_together_with_its_flags() {
    let folder = TempDir::new().unwrap();
    let plan = "cluster: {protocol: insi, nodes: ['http://a:1']}\nchaos: ['at 5s: revoke a client']\nthresholds: [p95<1s]";
    fs::write(folder.path().join("plan.yaml"), plan).unwrap();
    let text = run(&folder, "plan plan.yaml --set key_per_client=true --threshold errors<1%");
    let printed: Value = serde_json::from_str(&text).unwrap();
    assert_eq!(printed["key_per_client"], true);
    assert_eq!(printed["thresholds"], json!(["cluster.p95<1s", "errors<1%"]));
    let (_, _, log) = run_fwit(folder.path(), &["plan", "plan.yaml", "--clients", "3"]);
    assert!(log.contains("nothing to revoke") && log.contains("line 2"), "{log}");
}

#[test]
fn a_plan_may_have_any_line_ends_and_a_refusal_names_its_cause() {
    let folder = tempfile::TempDir::new().unwrap();
    let read = |text: &str| {
        std::fs::write(folder.path().join("plan.yaml"), text).unwrap();
        crate::run_line(folder.path(), "plan plan.yaml --yaml").text
    };
    let plan = "# A shop\nurl: http://127.0.0.1:9\nsteps:\n  - get: /items\n";
    assert!(read(plan).contains("/items"));
    assert_eq!(read(&plan.replace('\n', "\r")), read(plan));
    for (text, cause) in [
        (&*format!("```yaml\n{plan}```"), "line 1 is a Markdown code fence"),
        ("", "it is empty"),
        ("target: shop\nphases: 2", "begins with `target`, `phases`"),
    ] {
        assert!(read(text).contains(cause), "{}", read(text));
    }
}

fn run_to_json(folder: &TempDir, line: &str) -> Value {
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
        assert_eq!(run_to_json(&folder, "plan plan.json")["name"], name);
    }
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
    let plan = run_to_json(&folder, "plan ycsb-a --protocol etcd --nodes http://a:1");
    assert_eq!(plan["cluster"]["dialect"], "etcd");
}

#[test]
fn a_simulated_experiment_lists_its_nodes() {
    let folder = TempDir::new().unwrap();
    let mut file = run_to_json(&folder, "experiment drifting --pairs 6 --period 2 -o -");
    (file["base"]["cluster"]["nodes"], file["periods"]) = (json!([]), json!([]));
    fs::write(folder.path().join("experiment.json"), file.to_string()).unwrap();
    let saved = run_to_json(&folder, "experiment experiment.json --sim -o -");
    assert_eq!(saved["base"]["cluster"]["nodes"][0]["name"], "n1");
}

#[test]
fn a_run_saves_its_plan_as_it_was_written_with_the_flags() {
    let (folder, api) = (TempDir::new().unwrap(), RestApi::default());
    api.respond_instead(|_, _| Some((200, json!({}))));
    let url = api.serve();
    let flows =
        "flows:\n  look: {weight: 9, steps: [{get: /a}]} # mostly\n  buy: {steps: [{get: /b}]}";
    fs::write(folder.path().join("plan.yaml"), format!("url: {url}\n{flows}")).unwrap();
    run(
        &folder,
        "run plan.yaml --native -c 2 --set passes=4 --set flows.look.weight=3 -o new.json",
    );
    let mut file: Value =
        serde_json::from_slice(&fs::read(folder.path().join("new.json")).unwrap()).unwrap();
    let source = file.as_object_mut().unwrap().remove("plan_source").unwrap();
    let look = json!({ "weight": 3, "steps": [{ "get": "/a" }] });
    assert_eq!(source["flows"], json!({ "look": look, "buy": { "steps": [{ "get": "/b" }] } }));
    assert_eq!((&source["load"]["clients"], &file["plan"]["mix"]["look"]), (&json!(2), &json!(3)));

    // Both the source and an older run, which has none, give the same plan.
    fs::write(folder.path().join("source.json"), source.to_string()).unwrap();
    fs::write(folder.path().join("old.json"), file.to_string()).unwrap();
    let [of_source, of_old] = ["source.json", "old.json"].map(|name| {
        let plan: Value = serde_json::from_str(&run(&folder, &format!("plan {name}"))).unwrap();
        ["cluster", "load", "mix"].map(|section| plan[section].clone())
    });
    assert_eq!(of_source, of_old);
}
