//! Rolling faults on nodes that respond after a restart, but may not have rejoined.

use super::*;

/// Node a leads. After its restart, node b has the status `status`, serves reads, and responds to
/// writes with `write_status`. Returns the number of restarted nodes.
fn count_restarts(has_leader: bool, status: Value, write_status: u16) -> usize {
    let mut scenario = Scenario::with_operations(&json!([
        operation("set", "any", "PUT /items/${key}", &json!({})),
        operation("get", "known", "GET /items/${key}", &json!({})),
    ]));
    scenario.protocol()["faults"] =
        json!([{ "name": "restart", "request": { "method": "POST", "path": "/restart" } }]);
    if has_leader {
        let leads = json!({ "pointer": "/leader", "same_as": "/id" });
        scenario.protocol()["leader"] =
            json!({ "request": { "method": "GET", "path": "/" }, "leads": leads });
        scenario.plan["send_to_leader"] = json!(true);
    } else {
        scenario.plan["mix"] = json!({ "set": 1 });
    }
    scenario.plan["chaos"] = json!(["at 1s: rolling restart within 8s"]);
    scenario.plan["load"]["duration_s"] = json!(30);
    let api = RestApi::default();
    let mut is_restarted = false;
    api.respond_instead(move |request, _| {
        let node = &request.headers["host"][7..8];
        is_restarted |= node == "b" && request.path == "/restart";
        match (request.path.as_str(), node == "b" && is_restarted) {
            ("/", true) => Some((200, status.clone())),
            ("/", false) => Some((200, json!({ "id": node, "leader": "a" }))),
            (_, true) if request.method == "PUT" => Some((write_status, json!({}))),
            _ => None,
        }
    });
    let file = scenario.run(&api).unwrap();
    let restarts = api.state().requests_to("POST", "/restart").len();
    if restarts < 3 {
        assert_check(&file, CheckKind::Fault, CheckStatus::Failed, "b did not rejoin");
    }
    restarts
}

#[test]
fn the_next_node_is_restarted_only_after_the_last_one_has_rejoined() {
    for (leader, write_status, restarts) in [
        (Some("a"), 503, 3),
        (None, 200, 3),
        (None, 503, 1),
        (None, 421, 1),
        (Some("0"), 503, 1),
        (Some("c"), 503, 1),
        (Some("b"), 200, 1),
    ] {
        let status = json!({ "id": "b", "leader": leader });
        assert_eq!(
            count_restarts(true, status, write_status),
            restarts,
            "{leader:?} {write_status}"
        );
    }
    assert_eq!([200, 503].map(|status| count_restarts(false, json!({}), status)), [3, 2]);
}
