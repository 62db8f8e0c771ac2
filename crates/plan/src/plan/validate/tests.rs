//! Unit tests of `validate`.

use fwit_quantities::units::Micros;
use proptest::prelude::*;
use serde_json::json;

use super::*;
use crate::plan::serialization::{self, parse_plan};
use crate::plan::{
    ArrivalDistribution, BaseUrl, DEFAULT_QUEUE_CAPACITY, LoadConfig, LoadModel, NodeConfig,
    preset_plan,
};

fn problem_field_paths(problems: &[ValidationProblem]) -> Vec<&str> {
    problems.iter().map(|p| p.field.as_str()).collect()
}

#[test]
fn reports_all_problems_with_their_fields() {
    let json = r#"{ "cluster": { "dialect": "insi", "nodes": [
              { "name": "a", "url": "http://x:1" }, { "name": "a", "url": "ftp://y" }, { "url": "http://x:1" } ] },
            "load": { "model": "closed", "entities": 0, "duration_s": -1, "warmup_s": 0, "timeout_ms": 10, "rate_per_s": 5 },
            "mix": { "fly": 1 }, "keys": { "space": 0, "known": 1, "value_bytes": 1 }, "subscribers": 101 }"#;
    let problems = serialization::parse_plan(json).unwrap_err();
    assert_eq!(
        problem_field_paths(&problems),
        [
            "cluster.nodes.1.name",
            "cluster.nodes.1.url",
            "cluster.nodes.2.url",
            "load.entities",
            "load.duration_s",
            "load.rate_per_s",
            "mix.fly",
            "mix",
            "keys.space",
            "subscribers"
        ]
    );
}

#[test]
fn plan_round_trips_through_json() {
    let plan = preset_plan("fwit-t").unwrap();
    assert_eq!(serialization::parse_plan(&serialization::plan_to_json(&plan)), Ok(plan));
}

#[test]
fn distinguishes_newer_versions_from_other_formats() {
    let field = |json: &str| serialization::parse_plan(json).unwrap_err()[0].field.clone();
    assert_eq!(field(r#"{"format":"fwit-plan","version":99}"#), "version");
    assert_eq!(field(r#"{"format":"fwit-run","version":1}"#), "format");
    assert!(serialization::parse_plan("{").unwrap_err()[0].message.contains("not JSON"));
    assert!(
        serialization::parse_plan(r#"{"cluster":{"dialect":"insi","nodes":[]},"lod":{}}"#)
            .unwrap_err()[0]
            .message
            .contains("load")
    );
}

#[test]
fn stages_and_thresholds_round_trip_and_set_derived_values() {
    for (open, unit) in [(false, "entities"), (true, "rate_per_s")] {
        let model = if open { r#""model":"open","rate_per_s":1,"# } else { "" };
        let json = format!(
            r#"{{"cluster":{{"dialect":"insi","nodes":[{{"url":"http://a:1"}}]}},"thresholds":["errors < 1%",""," abort: rate > 5"],
                    "load":{{{model}"warmup_s":5,"stages":[{{"duration_s":10,"{unit}":80}},{{"duration_s":30,"{unit}":20,"ramp":"step"}}]}}}}"#
        );
        let plan = serialization::parse_plan(&json).unwrap();
        assert_eq!(
            (plan.load.total_duration(), plan.load.duration),
            (Micros(40_000_000), Micros(35_000_000))
        );
        assert_eq!(
            (
                plan.load.target_load_at(Micros(5_000_000)),
                plan.load.target_load_at(Micros(15_000_000))
            ),
            (40.0, 20.0)
        );
        assert_eq!(plan.load.clients, if open { 50 } else { 80 });
        assert_eq!(plan.thresholds.len(), 2);
        assert_eq!(
            serialization::parse_plan(&serialization::plan_to_json(&plan)),
            Ok(plan.clone())
        );
        assert_eq!(
            crate::plan::PlanDraft::from_plan(&plan).to_plan(),
            Ok(plan.with_generated_name_if_unnamed())
        );
    }
    let json = r#"{"cluster":{"dialect":"insi","nodes":[{"url":"http://a:1"}]},"thresholds":["rate > 1","rate > x"],
            "load":{"warmup_s":60,"stages":[{"duration_s":10,"entities":0,"ramp":"bent"},{"duration_s":1,"rate_per_s":3}]}}"#;
    let problems = serialization::parse_plan(json).unwrap_err();
    assert_eq!(
        problem_field_paths(&problems),
        ["load.stages"; 4].into_iter().chain(["thresholds.1"]).collect::<Vec<_>>()
    );
}

#[test]
fn subscribers_leave_one_connection_free_per_address() {
    let problems = |subscribers: u32, nodes: &str| {
        let json = format!(
            r#"{{"cluster":{{"dialect":"redis-webdis","nodes":[{nodes}]}},"subscribers":{subscribers}}}"#
        );
        serialization::parse_plan(&json).err().unwrap_or_default()
    };
    let node = r#"{"url":"http://a:1"}"#;
    assert_eq!(problems(5, node), []);
    assert!(problems(6, node)[0].message.contains("up to 5 here"));
    // Two nodes with the same origin share its six connections.
    let shared = r#"{"url":"http://a:1/x"},{"url":"http://a:1/y"}"#;
    assert!(problems(9, shared)[0].message.contains("up to 4 here"));
    let uneven = r#"{"url":"http://a:1"},{"url":"http://b:1","lanes":["http://b:1","http://c:1"]}"#;
    assert!(problems(100, uneven)[0].message.contains("up to 10 here"));
    // WebSockets do not use these connections.
    let etcd = r#"{"cluster":{"dialect":"etcd","nodes":[{"url":"http://a:1"}]},"subscribers":50}"#;
    assert!(serialization::parse_plan(etcd).is_ok());
    let none = r#"{"cluster":{"dialect":"consul","nodes":[{"url":"http://a:1"}]},"subscribers":1}"#;
    assert_eq!(serialization::parse_plan(none).unwrap_err()[0].field, "subscribers");
}

#[test]
fn validates_embedded_custom_protocol() {
    let plan = |protocol: &str, custom: &str| {
        serialization::parse_plan(&format!(
            r#"{{"cluster":{{"dialect":"{protocol}","custom":{custom},"nodes":[{{"url":"http://a:1"}}]}},
                    "thresholds":["get.service.p95 < 50ms"]}}"#
        ))
    };
    let get = r#"{"name":"get","kind":"read","key":"any","request":{"method":"GET","path":"/a"}}"#;
    let custom = format!(r#"{{"title":"x","operations":[{get}]}}"#);
    let read = plan("custom", &custom).unwrap();
    assert_eq!((read.cluster.protocol.name(), read.mix), ("custom", vec![("get".into(), 1)]));
    assert_eq!(problem_field_paths(&plan("etcd", &custom).unwrap_err())[0], "cluster.custom");
    let wrong = plan("custom", &custom.replace("/a", "a b")).unwrap_err();
    // No problems are reported for the thresholds.
    assert!(
        wrong.iter().all(|p| p.field == "cluster.custom.operations.0.request.path"),
        "{wrong:?}"
    );
    assert_eq!(problem_field_paths(&plan("custom", "null").unwrap_err()), ["cluster.custom"]);
}

proptest! {
        /// Any valid plan must be the same after conversion to its file, form or link and back.
        #[test]
        fn any_plan_round_trips_through_file_form_and_link(
            name in "[ -~äß日本]{0,40}",
            seed in any::<u64>(),
            nodes in 1..8_u16,
            extra_addresses in 0..5_u16,
            clients in 1..10_000_u32,
            think in proptest::option::of((0..100_000_u64, 0..100_000_u64)),
            rate in 1..1_000_000_u32,
            (warmup, duration, timeout) in (0..86_400_000_u64, 1_000..86_400_000_u64, 1..600_000_u64),
            weights in proptest::collection::vec(0..1_000_u32, 9),
            (space, known, value_bytes) in (1..=1_000_000_u32, 1..=10_000_u32, 1..=1_048_576_u32),
            (sticky, verify, constant) in any::<(bool, bool, bool)>(),
            subscribers in 0..=100_u32,
        ) {
            let mut plan = preset_plan("quick").unwrap();
plan.name = name.trim().to_string();
plan.seed = seed;
            plan.cluster.nodes = (0..nodes)
                .map(|i| NodeConfig { raft: None, admin: None,
                    name: format!("node {i}"),
                    url: BaseUrl::parse(&format!("https://h{i}.example:{}/base", 1 + i)).unwrap(),
                    extra_addresses: (0..extra_addresses).map(|l| BaseUrl::parse(&format!("http://l{l}.h{i}.localhost")).unwrap()).collect(),
                })
                .collect();
            plan.load = LoadConfig {
                model: match think {
                    Some((think, jitter)) => LoadModel::Closed { think: Micros(think * 10), jitter: Micros(jitter * 10) },
                    None => LoadModel::Open {
                        rate_per_s: f64::from(rate) / 100.0,
                        arrivals: if constant { ArrivalDistribution::Constant } else { ArrivalDistribution::Poisson },
                    },
                },
                clients,
                warmup: Micros(warmup * 1_000),
                duration: Micros(duration * 1_000),
                limit: None,
                flows: Default::default(),
                timeout: Micros(timeout * 1_000),
                queue_max: if think.is_none() { 1 + rate / 10 } else { DEFAULT_QUEUE_CAPACITY },
                failover: rate % 2 == 0,
                stages: Vec::new(),
            };
            plan.mix.iter_mut().zip(&weights).for_each(|(m, w)| m.1 = *w);
            plan.mix[0].1 += 1;
            plan.keys = KeyValueConfig { space, first: known, known, value_bytes, ..plan.keys };
plan.routing = if sticky { crate::plan::Routing::STICKY_NODE } else { crate::plan::Routing::HOME };
plan.switches.verify = verify;
plan.subscribers = subscribers;
            prop_assert_eq!(serialization::parse_plan(&serialization::plan_to_json(&plan)), Ok(plan.clone()));
            prop_assert_eq!(crate::plan::decode_plan_link(&crate::plan::encode_plan_link(&plan)), Ok(plan.clone()));
            prop_assert_eq!(crate::plan::PlanDraft::from_plan(&plan).to_plan(), Ok(plan.with_generated_name_if_unnamed()));
        }

        /// Any text gives a plan or a list of problems.
        #[test]
        fn any_text_is_a_plan_or_has_problems(text in "[\\PC]{0,200}", at in any::<usize>(), bit in 0..7_u8) {
            prop_assert!(serialization::parse_plan(&text).is_err());
            let mut json = serialization::plan_to_json(&preset_plan("quick").unwrap()).into_bytes();
            let at = at % json.len();
            json[at] ^= 1 << bit;
            if let Ok(json) = String::from_utf8(json)
                && let Err(problems) = serialization::parse_plan(&json)
            {
                prop_assert!(!problems.is_empty());
            }
        }
    }

#[test]
fn an_id_from_the_list_that_a_write_returns_counts_as_listed() {
    let is_accepted = |pointer: &str, always_creates: bool| {
        let add = json!({
            "name": "add", "kind": "write", "always_creates": always_creates,
            "request": { "method": "POST", "path": "/cart" }, "capture": { "item": { "pointer": pointer } },
        });
        let request = json!({ "method": "DELETE", "path": "/cart/${item}" });
        let operations = [add, json!({ "name": "delete", "kind": "write", "request": request })];
        let custom = json!({ "title": "API", "operations": operations, "flows": { "buy": ["add", "delete"] } });
        let cluster = json!({ "protocol": "custom", "custom": custom, "nodes": ["http://a:1"] });
        parse_plan(&json!({ "cluster": cluster, "mix": { "buy": 1 } }).to_string()).is_ok()
    };
    assert!(!is_accepted("/items/*/id", false));
    assert!(is_accepted("/items/*/id", true) && is_accepted("/id", false));
}
