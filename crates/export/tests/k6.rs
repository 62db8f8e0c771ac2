//! Runs the exported k6 script in a JavaScript engine against a mock of k6 (k6/fake.js). The script
//! must be valid, build requests and classify responses as the page does, and follow the leader.
//! `UPDATE_GOLDEN=1` rewrites the golden script.
#![allow(clippy::unwrap_used, clippy::panic, reason = "a test fails by panicking")]

use std::path::PathBuf;

use fwit_export::k6::{K6ExportError, export_k6_script};
use fwit_plan::plan::{Plan, SIM_PRESETS, preset_plan, serialization};
use fwit_plan::protocol::{BUILT_IN_PROTOCOLS, OperationArgs, ProtocolResponse};
use serde_json::{Value, json};

/// A plan with three nodes at ports 1 to 3, after some changes.
fn three_node_plan(change: impl FnOnce(&mut Value)) -> Plan {
    let node = |i: u16| json!({ "name": format!("n{i}"), "url": format!("http://127.0.0.1:{i}") });
    let mut file = json!({
        "name": "ten\u{2028}users */",
        "cluster": { "dialect": "insi", "nodes": [node(1), node(2), node(3)] },
        "load": { "entities": 10, "think_ms": 10, "think_jitter_ms": 10, "warmup_s": 1,
            "duration_s": 20, "timeout_ms": 2000 },
    });
    change(&mut file);
    serialization::parse_plan(&file.to_string()).unwrap()
}

/// Loads the plan's script, runs the JavaScript `snippet`, and returns its result.
fn evaluate_in_script(plan: &Plan, snippet: &str) -> Value {
    evaluate_in_script_with_key("", plan, snippet)
}

/// Like [`evaluate_in_script`], with an API key in the environment.
fn evaluate_in_script_with_key(api_key: &str, plan: &Plan, snippet: &str) -> Value {
    let text = export_k6_script(plan).unwrap().text;
    // k6/fake.js defines what the script imports.
    let lines = text.lines().map(|line| if line.starts_with("import ") { "" } else { line });
    let code =
        lines.collect::<Vec<_>>().join("\n").replace("export default function", "function one");
    let source = format!(
        "{}\n__ENV.FWIT_API_KEY = {api_key:?};\n{code}\nglobalThis.result = JSON.stringify((() => {{ {snippet} }})());",
        include_str!("k6/fake.js")
    );
    let runtime = rquickjs::Runtime::new().unwrap();
    let context = rquickjs::Context::full(&runtime).unwrap();
    context.with(|ctx| {
        let module = rquickjs::Module::evaluate(ctx.clone(), "script", source);
        let done = module.and_then(|promise| promise.finish::<()>());
        if done.is_err() {
            panic!("{:?}", ctx.catch());
        }
        let text: String = ctx.globals().get("result").unwrap();
        serde_json::from_str(&text).unwrap()
    })
}

#[test]
fn script_matches_golden_file() {
    let plan = three_node_plan(|file| {
        file["thresholds"] = json!([
            "get.service.p95 < 50ms",
            "abort: errors < 5%",
            "rate > 200/s",
            "health = healthy"
        ]);
        file["load"]["stages"] = json!([{ "duration_s": 11, "entities": 10 },
            { "duration_s": 10, "entities": 5, "ramp": "step" }]);
        file["subscribers"] = json!(2);
    });
    let text = export_k6_script(&plan).unwrap().text;
    let path = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("tests/golden/plan.k6.js");
    if std::env::var_os("UPDATE_GOLDEN").is_some() {
        std::fs::write(&path, &text).unwrap();
    }
    let golden = std::fs::read_to_string(&path).unwrap_or_default();
    for (i, (actual, expected)) in text.lines().zip(golden.lines()).enumerate() {
        assert_eq!(actual, expected, "line {}", i + 1);
    }
    assert_eq!(text, golden, "UPDATE_GOLDEN=1 writes it anew");
}

#[test]
fn rejects_simulated_cluster_with_advice() {
    let error = export_k6_script(&preset_plan(SIM_PRESETS[0].name).unwrap()).unwrap_err();
    assert_eq!(error, K6ExportError::Simulated);
    assert!(error.to_string().contains("choose the protocol"));
}

/// Bodies that the rules of protocols check, and some that match no rule.
const RESPONSE_BODIES: [&str; 18] = [
    "",
    "{}",
    "null",
    "true\n",
    "no JSON",
    "Blob already exists: x",
    "etcdserver: not leader",
    r#"{"header":{"revision":"5"}}"#,
    r#"{"header":{"revision":"5"},"kvs":[{"value":"YQ=="}],"succeeded":true,"deleted":"1"}"#,
    r#"{"GET":null}"#,
    r#"{"GET":"x"}"#,
    r#"{"DEL":0}"#,
    r#"{"SET":[false,"READONLY You can't write"]}"#,
    r#"{"SET":[false,"ERR"]}"#,
    r#"{"Err":{"APIError":{"ForwardToLeader":{"leader_id":2}}}}"#,
    r#"{"results":[{"error":"not leader"}]}"#,
    r#"{"results":[{"values":[["a"]]}],"_seq_no":4,"found":false}"#,
    r#"{"error":"conflict","reason":"x","leader":"http://h:1"}"#,
];
const STATUSES: [u16; 12] = [200, 201, 204, 302, 400, 404, 409, 412, 421, 429, 500, 503];

#[test]
fn script_builds_and_classifies_like_engine_in_every_protocol() {
    let choice = OperationArgs { key: "a b.c'd\"é/~*", value: "{\"v\":'1'}", version: "7" };
    // The export refuses setup requests and signatures.
    for name in BUILT_IN_PROTOCOLS.iter().filter(|name| !["kubernetes", "s3"].contains(name)) {
        let plan = three_node_plan(|file| file["cluster"]["dialect"] = json!(name));
        let snippet = format!(
            "const chosen = {{ key: {:?}, value: {:?}, version: '7' }};
             const made = operations.map((o) => o.request(chosen));
             const judged = operations.map((o) => {}.map((status) => {}.map((body) =>
                judge(o, {{ status, body, headers: {{}} }}))));
             return {{ made, judged }};",
            choice.key,
            choice.value,
            json!(STATUSES),
            json!(RESPONSE_BODIES),
        );
        let found = evaluate_in_script(&plan, &snippet);
        let protocol = &plan.cluster.protocol;
        for (op, operation) in protocol.operations().iter().enumerate() {
            let context = format!("{name}, {}", operation.name);
            let expected = protocol.build_request(op, &choice);
            let actual = &found["made"][op];
            let body = actual["body"].as_str().unwrap_or_default();
            assert_eq!(
                (actual["method"].as_str(), body),
                (Some(expected.method.name()), &*expected.body),
                "{context}"
            );
            assert_eq!(actual["path"].as_str(), Some(&*expected.path), "{context}");
            for (header, value) in &expected.headers.list {
                assert_eq!(actual["headers"][header].as_str(), Some(value.as_str()), "{context}");
            }
            for (i, status) in STATUSES.into_iter().enumerate() {
                for (j, text) in RESPONSE_BODIES.into_iter().enumerate() {
                    let response = ProtocolResponse {
                        status,
                        bytes: text.len() as u64,
                        text: Some(text),
                        headers: &[],
                    };
                    let outcome = found["judged"][op][i][j].as_str();
                    assert_eq!(
                        outcome,
                        Some(
                            protocol
                                .classify_response(protocol.operations().get(op), &response)
                                .name()
                        ),
                        "{context}: {status} {text}"
                    );
                }
            }
        }
    }
}

/// Forty requests of a user, then the leader dies, and forty more.
const LEADER_FAILURE_SCENARIO: &str = "
    const run = setup();
    for (let i = 0; i < 40; i++) one(run);
    const before = fake.hops.length;
    fake.down = [0];
    fake.leader = 2;
    for (let i = 0; i < 40; i++) one(run);
    const requests = fake.points.filter((p) => p.metric === 'fwit_requests');
    return { before, hops: fake.hops, requests };";

#[test]
fn a_sticky_user_is_redirected_once_and_finds_the_next_leader() {
    let found = evaluate_in_script(
        &three_node_plan(|file| file["mix"] = json!({ "set": 1 })),
        LEADER_FAILURE_SCENARIO,
    );
    let hops = found["hops"].as_array().unwrap();
    let requests = found["requests"].as_array().unwrap();
    assert_eq!(requests.len(), 80);
    let before = found["before"].as_u64().unwrap() as usize;
    // At most one redirect, if the user's home node is not the leader.
    assert!((40..=41).contains(&before), "{before}");
    let failed: Vec<_> = requests.iter().filter(|r| r["answered"] == "false").collect();
    assert_eq!(failed.len(), 1, "{failed:?}");
    assert_eq!(failed[0]["outcome"], "network");
    // One request fails, three probe for the leader, and all others go to the new leader.
    let later = &hops[before..];
    assert_eq!(later.iter().filter(|hop| hop["fwit_hop"] == "0").count(), 3);
    assert_eq!(
        later.iter().filter(|hop| hop["fwit_hop"] != "0" && hop["node"] == "n3").count(),
        39
    );
    let warm = requests.iter().filter(|r| r["phase"] == "warmup").count();
    assert!((30..80).contains(&warm), "{warm}");
}

#[test]
fn without_stickiness_every_follower_request_is_redirected() {
    let plan = three_node_plan(|file| {
        file["mix"] = json!({ "set": 1 });
        file["disable_leader_stickiness"] = json!(true);
    });
    // The third user's home node is not the leader.
    let snippet = "const run = setup();
        const homes = [1, 2, 3, 4, 5, 6].map((id) => {
            [fake.user, user, fake.hops] = [id, null, []];
            for (let i = 0; i < 10; i++) one(run);
            return [user.home.name, fake.hops.length];
        });
        return homes;";
    let found = evaluate_in_script(&plan, snippet);
    let homes: Vec<(String, u64)> = serde_json::from_value(found).unwrap();
    assert!(homes.iter().any(|(home, _)| home != "n1"), "{homes:?}");
    for (home, hops) in &homes {
        assert_eq!(*hops, if home == "n1" { 10 } else { 20 }, "{homes:?}");
    }
}

#[test]
fn number_encoder_extracts_digits_from_key() {
    let snippet = "const id = template('/items/${key|number}');
        return ['stress-key-0480', 'k-000', 'none'].map((key) => id({ key }));";
    let found = evaluate_in_script(&three_node_plan(|_| ()), snippet);
    assert_eq!(found, json!(["/items/480", "/items/0", "/items/0"]));
}

#[test]
fn api_key_is_not_sent_to_unknown_origin() {
    let plan = three_node_plan(|file| file["mix"] = json!({ "set": 1 }));
    let snippet = "fake.stranger = 'http://elsewhere:9'; fake.leader = 8;
        one(setup());
        return [fake.hops, fake.points.filter((p) => p.metric === 'fwit_requests')];";
    let without = evaluate_in_script(&plan, snippet);
    let last = |found: &Value| found[0].as_array().unwrap().last().unwrap().clone();
    assert_eq!(last(&without)["node"], "http://elsewhere:9");
    assert_eq!(without[1][0]["outcome"], "ok");
    let with = evaluate_in_script_with_key("hush", &plan, snippet);
    assert_eq!(last(&with)["key"], "Bearer hush");
    assert!(with[0].as_array().unwrap().iter().all(|hop| hop["node"] != "http://elsewhere:9"));
    assert_eq!(with[1][0]["outcome"], "not_leader");
    assert!(!with[1].to_string().contains("hush"));
}

#[test]
fn generated_values_are_in_their_ranges() {
    let snippet = "one(setup()); return template('${int(3,3)|raw} ${choice(a b)|url} ${text(5)|raw} ${uuid|raw} ${$|raw}')({});";
    let found = evaluate_in_script(&three_node_plan(|_| ()), snippet);
    let words: Vec<&str> = found.as_str().unwrap().split(' ').collect();
    assert_eq!(
        (words[0], words[1], words[2].len(), words[3].len(), words[4]),
        ("3", "a%20b", 5, 36, "$")
    );
}

#[test]
fn zipfian_keys_follow_the_distribution() {
    let plan = three_node_plan(|file| {
        file["keys"] = json!({ "distribution": "zipfian", "space": 100, "known": 10 });
    });
    let snippet = "one(setup()); const counts = Array(100).fill(0);
        for (let i = 0; i < 20000; i++) counts[zipfianKey()]++;
        return counts;";
    let counts = evaluate_in_script(&plan, snippet);
    let weight = |key: usize| (key as f64 + 1.0).powf(-0.99);
    for key in [0, 1, 9, 99] {
        let expected = 20_000.0 * weight(key) / (0..100).map(weight).sum::<f64>();
        assert!(
            (counts[key].as_f64().unwrap() - expected).abs() < 5.0 * expected.sqrt(),
            "{counts}"
        );
    }
}

#[test]
fn features_that_the_script_lacks_are_refused_by_name() {
    let plan =
        serialization::parse_plan(include_str!("../../../tests/fixtures/formats/plan-3.json"));
    let error = export_k6_script(&plan.unwrap()).unwrap_err().to_string();
    assert!(error.contains("data files"), "{error}");
}
