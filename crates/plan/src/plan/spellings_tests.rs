//! Reads plans as people write them, and compares them with the same plans in the saved spelling.

use proptest::prelude::*;

use super::Plan;
use super::serialization::{parse_plan, plan_to_json};
use super::source::{WrittenKind, detect_written_kind, to_plain_json};

fn read(text: &str) -> Result<Plan, String> {
    let json = String::from_utf8(to_plain_json(text.as_bytes())?).unwrap();
    parse_plan(&json)
        .map_err(|problems| Vec::from_iter(problems.iter().map(ToString::to_string)).join("\n"))
}

const SAVED: &str = r#"{
  "cluster": { "dialect": "insi", "nodes": [{ "url": "http://a:1" }, { "name": "b", "url": "http://b:1" }] },
  "load": { "entities": 20, "duration_s": 90, "warmup_s": 2, "timeout_ms": 1500, "think_ms": 0.5 },
  "disable_leader_stickiness": true,
  "chaos": ["at 5s: pause leader for 2s"],
  "thresholds": ["get.cluster.p95 < 200ms", "abort: cluster.p99.9 < 1s"]
}"#;

const YAML: &str = "# nightly
$schema: plan.schema.json
cluster:
  protocol: insi
  nodes:
    - http://a:1
    - { name: b, url: 'http://b:1' }
load:
  clients: 20
  duration: 1m30s
  warmup: 2
  timeout: 1.5s
  think_ms: 0.50
sticky: false
chaos:
- at 5s: pause leader for 2s
thresholds:
- get.p95 < 200ms
- abort: p(99.9) < 1s
";

const JSON: &str = r#"// nightly
{
  "cluster": { "protocol": "insi", "nodes": ["http://a:1", { "name": "b", "url": "http://b:1" },] },
  /* "load": {}, */
  "load": { "clients": 20, "duration_s": "90s", "warmup": "2000ms", "timeout": "1500ms", "think": "0.5ms" },
  "sticky": false,
  "chaos": ["at 5s: pause leader for 2s"],
  "thresholds": ["get.p95 < 200ms", "abort: p99.9 < 1s"], // limits
}"#;

#[test]
fn all_spellings_are_saved_with_the_released_names() {
    let saved = plan_to_json(&parse_plan(SAVED).unwrap());
    for text in [SAVED, YAML, JSON] {
        assert_eq!(detect_written_kind(text.as_bytes()), Some(WrittenKind::Plan));
        assert_eq!(plan_to_json(&read(text).unwrap()), saved);
        assert_eq!(plan_to_json(&read(&text.replace('\n', "\r\n")).unwrap()), saved);
    }
}

#[test]
fn a_rate_selects_the_open_model_and_a_count_lifts_the_default_times() {
    let load = |load: &str| {
        read(&format!("cluster: {{protocol: etcd, nodes: ['http://a:1']}}\nload: {load}"))
            .unwrap()
            .load
    };
    assert_eq!(load("{rate: 120/min}"), load("{model: open, rate_per_s: 2}"));
    assert_eq!(
        load("{stages: [{duration: 1m, rate: 5}]}"),
        load("{model: open, stages: [{duration_s: 60, rate_per_s: 5}]}")
    );
    assert_eq!(load("{requests: 7}"), load("{requests: 7, warmup_s: 0, duration_s: 86400}"));
}

#[test]
fn errors_name_the_written_field_its_line_and_the_remedy() {
    for (text, from, to, expected) in [
        (YAML, "clients: 20", "clients: 0", "load.clients (line 9): 0 is out of range"),
        (
            YAML,
            "clients: 20",
            "clints: 20",
            "load.clints (line 9): is not a field: write “clients”",
        ),
        (YAML, "clients: 20", "vus: 20", "load.vus (line 9): is not a field: write “clients”"),
        (YAML, "clients: 20", "clients: many", "load.clients (line 9): expected a whole number"),
        (
            YAML,
            "warmup: 2",
            "entities: 2",
            "load.clients (line 9): is the same setting as “entities”",
        ),
        (YAML, "warmup: 2", "clients: 2", "line 11: “clients” is given twice"),
        (YAML, "1.5s", "1500", "load.timeout (line 12): expected a duration with its unit"),
        (YAML, "1m30s", "1m30", "load.duration (line 10): expected a duration"),
        (
            YAML,
            "sticky: false",
            "duration: 5s",
            "duration (line 14): is not a field: write “duration” inside “load”",
        ),
        (YAML, "sticky: false", "sticky: no", "sticky (line 14): expected true or false"),
        (YAML, "sticky: false", "---\na: 1", "line 15: a second document"),
        (YAML, "insi", "etdc", "cluster.protocol (line 4): “etdc” is not known; write “etcd”"),
        (YAML, "- http://a:1", "- 5", "cluster.nodes.0 (line 6): expected an object, not 5"),
        (YAML, "get.p95", "get.p97", "thresholds.0 (line 18): "),
        (
            JSON,
            r#""sticky": false"#,
            r#""verify": true, "verify": false"#,
            "verify (line 6): is given twice",
        ),
        (
            JSON,
            r#""sticky": false"#,
            r#""keys": {"distribution": "zipfan"}"#,
            "(line 6): unknown value “zipfan” (write “zipfian”)",
        ),
        (JSON, r#""sticky": false,"#, r#""sticky": false"#, "line 7"),
        (
            SAVED,
            "disable_leader_stickiness",
            "stiky",
            "stiky (line 4): is not a field: write “sticky”",
        ),
    ] {
        let error = read(&text.replacen(from, to, 1)).unwrap_err();
        assert!(error.contains(expected), "{to}: {error}");
    }
}

proptest! {
    #[test]
    fn no_error_names_a_rust_type(
        field in "cluster|load|keys|mix|data|chaos|thresholds|verify|seed|name",
        inner in "|nodes|sim|custom|stages|clients|space|distribution|x",
        value in r#"-1|1\.5|x|true|\[\]|\[1\]|\[\[\]\]|\{\}|\{a: 1\}|\[\{\}\]"#,
    ) {
        let value = if inner.is_empty() { value } else { format!("{{{inner}: {value}}}") };
        let cluster = if field == "cluster" { "" } else { "cluster: {protocol: etcd, nodes: ['http://a:1']}\n" };
        let error = read(&format!("{cluster}{field}: {value}\n")).err().unwrap_or_default();
        for word in ["struct", "enum ", "u32", "u64", "f64", "sequence", "map", "variant", "`"] {
            prop_assert!(!error.contains(word), "{error}");
        }
    }
}
