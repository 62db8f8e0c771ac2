//! Routings among three plain URLs, which have no status and no leader.

use fwit_test_support::rest_api::CONNECTION_REFUSED;

use super::*;

/// The share of the requests that the server has logged at each node. `a` and `b` take 20 ms, and `c`
/// responds like this.
fn shares(target: &str, load: &Value, (status, delay_ms): (u16, u64)) -> [f64; 3] {
    let api = RestApi::default();
    api.state().has_unlimited_connections = true;
    api.respond_instead(move |request, _| {
        let (status, delay_ms) =
            if request.headers["host"] == "http://c:1" { (status, delay_ms) } else { (200, 20) };
        Some((status, json!({ "delay_ms": delay_ms })))
    });
    let mut scenario =
        Scenario::with_operations(&json!([operation("list", "any", "GET /list", &json!({}))]));
    scenario.plan["load"] = load.clone();
    scenario.plan["cleanup"] = false.into();
    scenario.plan["read_from"] = target.into();
    let file = scenario.run(&api).unwrap();
    if status == 200 {
        assert_check(&file, CheckKind::Nodes, CheckStatus::Passed, "had successful requests");
    }
    let state = api.state();
    let requests = state.requests_to("GET", "/list");
    ["a", "b", "c"].map(|node| {
        let own = requests.iter().filter(|it| it.headers["host"] == format!("http://{node}:1"));
        own.count() as f64 / requests.len() as f64
    })
}

#[test]
fn targets_without_a_leader_avoid_a_node_that_is_dead_slow_or_fails_quickly() {
    let closed = json!({ "clients": 12, "warmup": 0, "duration": 10, "think": "0ms", "think_jitter": "0ms" });
    let open = json!({ "rate": 200, "warmup": 0, "duration": 10 });
    for load in [closed, open] {
        for (target, response, share_of_c) in [
            ("round_robin", (200, 20), 0.33..0.34),
            ("round_robin", (CONNECTION_REFUSED, 0), 0.0..0.02),
            ("a,b", (200, 20), 0.0..0.001),
            ("nearest", (200, 20), 0.3..0.36),
            ("nearest", (200, 60), 0.0..0.02),
            ("least_busy", (200, 20), 0.3..0.36),
            ("least_busy", (200, 400), 0.0..0.08),
            ("least_busy", (500, 0), 0.0..0.1),
            ("least_busy", (CONNECTION_REFUSED, 0), 0.0..0.02),
        ] {
            let [a, b, c] = shares(target, &load, response);
            assert!(
                share_of_c.contains(&c) && (a - b).abs() < 0.05,
                "{target} {response:?} {load}: {a} {b} {c}"
            );
        }
    }
}
