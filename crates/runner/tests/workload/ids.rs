//! IDs and other values from responses, and their verification.

use fwit_engine::diagnostics::trial::send_trial_requests;
use fwit_run_file::checks::overall_status;
use fwit_test_support::rest_api::TOKEN_PREFIX;

use super::*;

fn verified_scenario() -> Scenario {
    let mut scenario = Scenario::from_curl();
    scenario.plan["verify"] = json!(true);
    scenario
}

#[test]
fn four_curl_commands_give_a_valid_run() {
    for load in [
        json!({ "entities": 6, "think_ms": 50 }),
        json!({ "model": "open", "entities": 1, "rate_per_s": 300 }),
    ] {
        let api = RestApi::with_tokens_for(10.0);
        let mut scenario = verified_scenario();
        scenario.plan["load"] = load;
        (scenario.plan["load"]["warmup_s"], scenario.plan["load"]["duration_s"]) =
            (json!(0), json!(30));
        // Each node needs a client.
        let clients = scenario.plan["load"]["entities"].as_u64().unwrap();
        scenario.plan["cluster"]["nodes"].as_array_mut().unwrap().truncate(clients as usize);
        let file = scenario.run(&api).unwrap();
        assert_eq!(overall_status(&file.checks), CheckStatus::Passed, "{:#?}", file.checks);
        assert_check(&file, CheckKind::ValuesMatch, CheckStatus::Passed, "checked");
        assert_eq!(
            file.totals.keys().collect::<Vec<_>>(),
            ["delete_items", "get_items", "post_items"]
        );
        assert!(
            file.totals
                .values()
                .all(|counts| counts.not_found == 0 && counts.ok > 500 && counts.errors() < 5)
        );
        let server = api.state();
        assert_eq!(
            server.requests_to("POST", "/items").len() as u64,
            file.totals["post_items"].issued
        );
        let deletes = file.totals["delete_items"].issued + file.cleanup.as_ref().unwrap().deleted;
        assert_eq!(server.requests_to("DELETE", "/items").len() as u64, deletes);
        assert!(server.items.is_empty());
        // The server quotes the token in its 401.
        let text = json!(file).to_string();
        assert!(
            text.contains("has expired")
                && ![TOKEN_PREFIX, "alice", "correct-horse"]
                    .iter()
                    .any(|secret| text.contains(secret))
        );
    }
}

#[test]
fn a_server_that_loses_items_fails_and_keeps_the_evidence() {
    // With these weights, the load deletes every item, so only a delete can notice the loss.
    for mix in [json!({}), json!({ "post_items": 1, "delete_items": 100 })] {
        let api = RestApi::with_tokens_for(1000.0);
        let mut scenario = verified_scenario();
        scenario.plan["mix"] = mix;
        scenario.protocol()["teardown"] =
            json!([{ "request": { "method": "DELETE", "path": "/all" } }]);
        api.respond_instead(|_, items| items.remove("7").and(None));
        let file = scenario.run(&api).unwrap();
        assert_check(
            &file,
            CheckKind::WritesKept,
            CheckStatus::Failed,
            "1 key is absent. For example 7",
        );
        assert_check(&file, CheckKind::Cleanup, CheckStatus::Inconclusive, "keep the evidence");
        assert_eq!(
            api.state().requests_to("DELETE", "/").len() as u64,
            file.totals["delete_items"].issued
        );
    }
}

#[test]
fn a_server_that_returns_one_id_for_all_items_does_not_pass() {
    let api = RestApi::with_tokens_for(1000.0);
    let mut scenario = verified_scenario();
    scenario.plan["mix"] = json!({ "post_items": 1, "get_items": 1 });
    api.respond_instead(|request, items| {
        (request.path == "/items").then(|| {
            items.insert("1".into(), json!({ "id": 1, "text": request.json()["text"] }));
            (201, items["1"].clone())
        })
    });
    assert_check(
        &scenario.run(&api).unwrap(),
        CheckKind::WritesKept,
        CheckStatus::NotChecked,
        "the same ID",
    );
}

#[test]
fn a_capture_that_never_matches_names_the_operation_and_the_place() {
    let mut scenario = Scenario::from_curl();
    scenario.protocol()["operations"][0]["key_from"] = json!({ "pointer": "/data/id" });
    let file = scenario.run(&RestApi::with_tokens_for(1000.0)).unwrap();
    assert_check(&file, CheckKind::Operations, CheckStatus::Failed, "“post_items” failed in all");
    assert_check(&file, CheckKind::Operations, CheckStatus::Failed, "no ID at /data/id");
    assert_check(&file, CheckKind::Cleanup, CheckStatus::Inconclusive, "no ID arrived");
}

#[test]
fn captured_values_and_rows_stay_with_their_key() {
    let owner = json!({ "X-Owner": "${users.name}" });
    let create = json!({ "pool": "items", "key_from": { "header": "Location" }, "capture": { "lease": { "pointer": "/lease" } },
        "always_creates": true,
        "headers": owner, "body": { "text": "${value}" } });
    let mut scenario = Scenario::with_operations(&json!([
        operation("create", "fresh", "POST /items", &create),
        operation(
            "renew",
            "known",
            "POST /renew/${key}",
            &json!({ "pool": "items", "body": { "lease": "${lease}" }, "headers": owner })
        ),
        operation("get", "known", "GET /items/${key}", &json!({ "pool": "items" })),
    ]));
    scenario.add_file("users", b"name\nann\nbob\ncy\n");
    (scenario.plan["mix"], scenario.plan["verify"]) =
        (json!({ "create": 1, "renew": 10_000 }), json!(true));
    let api = RestApi::default();
    let file = scenario.run(&api).unwrap();
    // A renewal has no value, which is no reason to call the item's value outdated.
    assert_check(&file, CheckKind::WritesKept, CheckStatus::Passed, "6 keys");
    assert_check(
        &file,
        CheckKind::Cleanup,
        CheckStatus::NotChecked,
        "6 writes of “create”, for which the protocol has no delete",
    );
    let server = api.state();
    let creates = server.requests_to("POST", "/items");
    let renewals = server.requests_to("POST", "/renew/");
    assert!(creates.len() == 6 && renewals.len() > 100);
    for renewal in renewals {
        let id: usize = renewal.path.trim_start_matches("/renew/").parse().unwrap();
        assert_eq!(renewal.json()["lease"], format!("lease-{id}"));
        assert_eq!(renewal.headers["x-owner"], creates[id - 1].headers["x-owner"]);
    }
}

#[test]
fn a_trial_creates_first_deletes_last_and_hides_the_token() {
    let api = RestApi::with_tokens_for(10.0);
    let mut scenario = Scenario::from_curl();
    scenario.protocol()["operations"].as_array_mut().unwrap().reverse();
    let (plan, session) = scenario.prepare();
    let steps = api
        .clock
        .block_on(send_trial_requests(plan, session, api.clone(), api.clock.clone(), &|| false))
        .unwrap()
        .unwrap()
        .steps;
    let summary: Vec<_> = steps.iter().map(|step| (step.op.as_str(), step.status)).collect();
    assert_eq!(
        summary,
        [("login", 200), ("post_items", 201), ("get_items", 200), ("delete_items", 200)]
    );
    let places: Vec<String> = steps[1].fields.iter().map(|field| field.place.to_string()).collect();
    assert_eq!(places, ["the header Location", "/id", "/text", "/lease"]);
    let text = format!("{steps:?}");
    assert!(!text.contains(TOKEN_PREFIX) && !text.contains("correct-horse"), "{text}");
}
