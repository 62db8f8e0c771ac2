//! The nodes' own metrics, from a server whose counters follow from its requests.

use fwit_analysis::run::node_costs::NodeCosts;

use super::*;

#[test]
fn counters_are_reported_per_request_and_gauges_by_their_mean_and_maximum() {
    let api = RestApi::default();
    let mut served = std::collections::BTreeMap::<String, f64>::new();
    api.respond_instead(move |request, _| {
        let host = &request.headers["host"];
        let count = served.entry(host.clone()).or_default();
        if request.path != "/metrics" {
            *count += 1.0;
            return Some((200, json!({})));
        }
        // One node misses two rounds.
        if host == "http://b:1" && (4.5..6.5).contains(&request.at.as_secs()) {
            return Some((503, json!("busy")));
        }
        let queue = if host == "http://c:1" { 7 } else { 1 };
        let text = format!(
            "process_resident_memory_bytes -1\nprocess_cpu_seconds_total {}\n# TYPE sent counter\nsent{{to=\"x\"}} {}\nsent{{to=\"y\"}} {}\nqueue {queue}\n",
            *count * 0.002,
            *count * 500.0,
            *count * 9.0,
        );
        Some((200, json!(text)))
    });
    let mut scenario =
        Scenario::with_operations(&json!([operation("list", "any", "GET /list", &json!({}))]));
    let metrics = json!({ "bytes": r#"sent{to="x"}"#, "queue": "queue", "absent": "other" });
    scenario.protocol()["vitals"] = json!({ "path": "/metrics", "metrics": metrics });
    scenario.plan["load"] =
        json!({ "rate": 120, "arrivals": "constant", "warmup": 2, "duration": 15 });
    scenario.plan["cleanup"] = false.into();
    let file = scenario.run(&api).unwrap();

    assert!(file.vitals.as_ref().unwrap().t_s.len() >= 15);
    let figures = NodeCosts::figures_of_run(&fwit_analysis::run::summary::build_run_view(&file));
    assert_eq!(figures, NodeCosts::figures_of_file(&file));
    let expected = [
        ("CPU of the busiest node (cores)", 0.08),
        ("CPU per request (µs)", 2_000.0),
        ("bytes per second", 60_000.0),
        ("bytes per request", 500.0),
        ("mean queue", 3.1),
        ("highest queue", 7.0),
    ];
    assert_eq!(figures.len(), expected.len(), "{figures:?}");
    for (figure, (name, value)) in figures.iter().zip(expected) {
        assert!(figure.name == name && (figure.value / value - 1.0).abs() < 0.02, "{figure:?}");
    }
}
