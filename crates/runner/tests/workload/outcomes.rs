//! How responses are classified, and what depends on the protocol's version.

use super::*;

fn responding_with(status: u16, body: Value) -> RestApi {
    let api = RestApi::default();
    api.respond_instead(move |_, _| Some((status, body.clone())));
    api
}

fn one_operation(request: &str, more: &Value) -> Scenario {
    let mut operation = operation("op", "any", request, more);
    operation["pool"] = json!("none");
    Scenario::with_operations(&json!([operation]))
}

#[test]
fn not_found_is_an_error_unless_a_rule_or_a_generated_key_explains_it() {
    for (request, has_rule, is_error) in [
        ("GET /a", false, true),
        ("GET /a/${run}?t=${now}", false, true),
        ("GET /a", true, false),
        ("DELETE /a", false, true),
        ("GET /a/${key}", false, false),
        ("GET /a/${key|number}", false, false),
        ("GET /a?id=${int(1,9)}", false, true),
    ] {
        let mut scenario =
            one_operation(request, &json!({ "headers": { "X-Request-Id": "${uuid}" } }));
        if has_rule {
            scenario.protocol()["answers"] = json!([{ "status": "404", "class": "not_found" }]);
        }
        let counts = scenario.run(&responding_with(404, json!({}))).unwrap().totals["op"];
        assert_eq!((counts.rejected > 0, counts.not_found == 0), (is_error, is_error), "{request}");
    }
}

#[test]
fn not_found_is_an_error_once_the_write_of_those_keys_has_no_route() {
    let api = RestApi::default();
    api.respond_instead(|request, _| {
        let is_stored = request.method == "PUT" && request.path.starts_with("/values");
        Some((if is_stored { 200 } else { 404 }, json!({})))
    });
    let blobs = json!({ "pool": "blobs" });
    let mut scenario = Scenario::with_operations(&json!([
        operation("put", "any", "PUT /values/${key}", &json!({ "pool": "values" })),
        operation("get", "known", "GET /values/${key}", &json!({ "pool": "values" })),
        operation("put_blob", "fresh", "PUT /blobs/${key}", &blobs),
        operation("get_blob", "known", "GET /blobs/${key}", &blobs),
    ]));
    scenario.plan["load"]["entities"] = json!(1);
    let totals = scenario.run(&api).unwrap().totals;
    let server = api.state();
    let blob_requests = server.requests.iter().filter(|request| request.path.starts_with("/blobs"));
    let early_reads = blob_requests.take_while(|request| request.method == "GET").count() as u64;
    assert_eq!(totals["get_blob"].not_found, early_reads);
    assert!(totals["get_blob"].rejected > 0 && totals["get"].not_found > 0, "{totals:?}");
    assert_eq!(totals["get"].errors(), 0);
}

#[test]
fn built_in_operations_keep_their_not_found() {
    for name in fwit_plan::protocol::BUILT_IN_PROTOCOLS {
        let protocol = fwit_plan::protocol::built_in_protocol(name).unwrap();
        let others = protocol.operations().iter().filter(|op| !op.has_generated_key);
        assert_eq!(Vec::from_iter(others.map(|op| &op.name)), [""; 0], "{name}");
    }
}

#[test]
fn a_star_in_a_condition_matches_any_item() {
    for (body, is_rejected) in [
        (json!([{ "a": [200] }, { "a": [200, 500] }]), true),
        (json!([{ "a": [200] }, 500]), false),
        (json!([]), false),
    ] {
        let mut scenario = one_operation("GET /a", &json!({}));
        scenario.protocol()["answers"] =
            json!([{ "when": { "pointer": "/*/a/*", "is": 500 }, "class": "rejected" }]);
        assert_eq!(
            scenario.run(&responding_with(200, body)).unwrap().totals["op"].ok == 0,
            is_rejected
        );
    }
}

#[test]
fn uuids_never_repeat_and_old_versions_keep_their_content_type() {
    for version in 1..=3 {
        let mut scenario = one_operation("POST /a", &json!({ "body": { "id": "${uuid}" } }));
        scenario.protocol()["version"] = json!(version);
        let api = responding_with(201, json!({}));
        (0..2).for_each(|_| drop(scenario.run(&api).unwrap()));
        let server = api.state();
        let posts = server.requests_to("POST", "/a");
        let ids = std::collections::BTreeSet::from_iter(posts.iter().map(|post| &post.body));
        assert_eq!(ids.len(), posts.len());
        let content_type = posts[0].headers.get("content-type");
        assert_eq!(content_type.is_some_and(|name| name == "application/json"), version == 3);
    }
}

#[test]
fn an_invalid_repetition_is_plain_data_in_version_1() {
    let body = json!({ "$repeat": "daily" });
    let api = responding_with(200, json!({}));
    let mut scenario = one_operation("POST /a", &json!({ "body": body }));
    scenario.protocol()["version"] = json!(1);
    scenario.run(&api).unwrap();
    assert_eq!(api.state().requests_to("POST", "/a")[0].json(), body);
}

#[test]
fn each_version_deletes_listed_records_only_with_consent() {
    for (version, consent, is_valid) in
        [(2, false, false), (2, true, true), (3, false, false), (3, true, true)]
    {
        let mut scenario = Scenario::with_operations(&json!([
            { "name": "list", "kind": "read", "key": "any", "pool": "p", "key_from": { "pointer": "/*" },
              "request": { "method": "GET", "path": "/a" } },
            { "name": "delete", "kind": "write", "key": "forget", "pool": "p", "changes_listed_records": consent,
              "request": { "method": "DELETE", "path": "/a/${key}" } },
        ]));
        scenario.protocol()["version"] = json!(version);
        assert_eq!(serialization::parse_plan(&scenario.plan.to_string()).is_ok(), is_valid);
    }
}

#[test]
fn nearly_only_conflicts_or_missing_new_items_are_inconclusive() {
    for (method, status, detail) in
        [("POST", 409, "created almost nothing"), ("GET", 404, "had just created")]
    {
        let api = RestApi::default();
        let mut count = 0;
        api.respond_instead(move |request, _| {
            let is_affected = request.method == method && request.path.starts_with("/items");
            count += u32::from(is_affected);
            (is_affected && count % 50 != 0).then(|| (status, json!({})))
        });
        let mut scenario = Scenario::from_curl();
        scenario.protocol()["answers"] = json!([{ "status": "404", "class": "not_found" }, { "status": "409", "class": "conflict" }]);
        assert_check(
            &scenario.run(&api).unwrap(),
            CheckKind::Operations,
            CheckStatus::Inconclusive,
            detail,
        );
    }
}

#[test]
fn a_watch_starts_again_after_410_and_its_losses_are_reported() {
    let request = json!({ "method": "POST", "path": "/events", "body": "${value}" });
    let mut scenario = Scenario::with_operations(
        &json!([{ "name": "publish", "kind": "publish", "key": "topic", "request": request }]),
    );
    let resume = json!({ "position_at": "/version", "path": "/watch?from=${position}" });
    scenario.protocol()["events"] = json!({ "stream": "json", "path": "/watch", "event": { "pointer": "/event" }, "resume": resume });
    (scenario.plan["subscribers"], scenario.plan["verify"]) = (json!(1), json!(true));
    let api = RestApi::default();
    let mut last_event = Value::Null;
    api.respond_instead(move |request, _| match request.path.as_str() {
        "/watch" => Some((200, json!([{ "version": 1, "event": last_event }]))),
        "/watch?from=1" => Some((
            200,
            json!([{ "type": "ERROR", "object": { "code": 410, "message": "too old" } }]),
        )),
        _ => {
            last_event = request.json();
            None
        }
    });
    let file = scenario.run(&api).unwrap();
    assert_eq!(api.state().requests_to("WATCH", "/")[2].path, "/watch");
    assert_check(
        &file,
        CheckKind::EventsDelivered,
        CheckStatus::Inconclusive,
        "missed most events",
    );
}

#[test]
fn a_failed_graphql_batch_has_the_message_of_the_server() {
    let api = RestApi::default();
    let responses = json!([{ "data": { "a": 1 } }, { "errors": [{ "message": "b is down" }] }]);
    api.respond_instead(move |_, _| Some((200, responses.clone())));
    let steps = "steps: [{post: /api, json: [{query: '{ a }'}, {query: '{ b }'}]}]";
    let scenario = Scenario::from_short_form(&format!("load: {{clients: 1, passes: 2}}\n{steps}"));
    let file = scenario.run(&api).unwrap();
    assert_eq!(file.errors[0].text, "HTTP 200: b is down");
}
