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

#[test]
fn writes_before_and_after_the_load_go_to_the_nodes_that_are_named_for_writes() {
    let api = RestApi::default();
    let mut is_first_write = true;
    api.respond_instead(move |request, _| match request.method.as_str() {
        "GET" => None,
        _ if request.headers["host"] != "http://b:1" => Some((403, json!("a read-only replica"))),
        // The retry must not move on to the next node.
        "PUT" if request.path.starts_with("/items/") && std::mem::take(&mut is_first_write) => {
            Some((CONNECTION_REFUSED, json!({})))
        }
        _ => None,
    });
    let mut scenario = Scenario::with_operations(&json!([
        operation("set", "any", "PUT /items/${key}", &json!({ "body": { "text": "${value}" } })),
        operation("delete", "forget", "DELETE /items/${key}", &json!({})),
        operation("open", "any", "POST /open", &json!({})),
        operation("close", "any", "POST /close", &json!({})),
    ]));
    let protocol = scenario.protocol();
    protocol["flows"] = json!({ "visit": [{ "do": "open", "think": "2s" }, "close"] });
    protocol["setup"] = json!([step("PUT /shelves/${run}", &json!({}))]);
    protocol["client_setup"] = json!([step("POST /hello", &json!({}))]);
    protocol["teardown"] = json!([step("DELETE /shelves/${run}", &json!({}))]);
    scenario.plan["keys"] = json!({ "space": 5, "preload": true });
    (scenario.plan["mix"], scenario.plan["write_to"]) = (json!({ "visit": 1 }), "b".into());
    let file = scenario.run(&api).unwrap();

    assert_check(&file, CheckKind::Cleanup, CheckStatus::Passed, "");
    let state = api.state();
    let count = |path| state.requests_to("POST", path).len();
    assert!(count("/close") == count("/open") && count("/close") as u64 > file.totals["close"].ok);
    let refused = Vec::from_iter(state.requests.iter().filter(|it| it.status == 403));
    assert!(refused.is_empty() && state.items.is_empty(), "{refused:?}");
}
