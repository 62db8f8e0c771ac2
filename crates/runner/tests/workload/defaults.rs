//! What a plan does if it says nothing: about values, keys, cookies, and the end of a run.

use std::collections::BTreeSet;

use super::*;

/// Writes and reads keys. The plan has no `cleanup`.
fn key_value_scenario(key: &str) -> Scenario {
    let path = format!("/items/{key}");
    let body = json!({ "body": { "text": "${text(20)}" } });
    let mut scenario = Scenario::with_operations(&json!([
        operation("put", "any", &format!("PUT {path}"), &body),
        operation("get", "known", &format!("GET {path}"), &json!({})),
        operation("delete", "forget", &format!("DELETE {path}"), &json!({})),
    ]));
    scenario.plan["mix"] = json!({ "put": 1, "get": 1 });
    scenario.plan.as_object_mut().unwrap().remove("cleanup");
    scenario
}

/// The methods of the load's requests, and the paths and bodies of the writes.
fn sent_by(scenario: &Scenario) -> (RunFile, Vec<String>, BTreeSet<String>) {
    let api = RestApi::default();
    let file = scenario.run(&api).unwrap();
    let server = api.state();
    let methods = server.requests.iter().map(|request| request.method.clone());
    let methods = methods.filter(|method| method != "DELETE").collect();
    let writes = server.requests_to("PUT", "/items/");
    let texts = writes.iter().flat_map(|put| [put.path.clone(), put.json().to_string()]).collect();
    (file, methods, texts)
}

#[test]
fn runs_share_no_key_or_value_unless_one_has_the_value_seed_of_the_other() {
    let mut scenario = key_value_scenario("${key}");
    let (first, first_methods, first_texts) = sent_by(&scenario);
    scenario.run_id = "r2";
    let (second, second_methods, second_texts) = sent_by(&scenario);
    assert!(first_texts.len() > 50 && first_texts.is_disjoint(&second_texts));
    assert_eq!((first_methods, &first.plan), (second_methods, &second.plan));

    scenario.plan["value_seed"] = json!(first.value_seed);
    assert_eq!(sent_by(&scenario).2, first_texts);
}

#[test]
fn only_keys_that_fwit_has_named_are_deleted_by_default() {
    for (key, cleanup, is_deleted) in
        [("${key}", None, true), ("${key}", Some(false), false), ("${key|number}", None, false)]
    {
        let mut scenario = key_value_scenario(key);
        cleanup.into_iter().for_each(|cleanup| scenario.plan["cleanup"] = json!(cleanup));
        let api = RestApi::default();
        api.state().items.insert("stress-key-1".into(), json!("of an earlier release"));
        scenario.run(&api).unwrap();
        let server = api.state();
        assert!(server.items.contains_key("stress-key-1"));
        assert_eq!(server.items.len() == 1, is_deleted, "{key} {cleanup:?}");
        assert_eq!(server.requests_to("DELETE", "/").is_empty(), !is_deleted);
    }
}

#[test]
fn a_failed_default_cleanup_is_reported_but_fails_no_check() {
    let api = RestApi::default();
    api.respond_instead(|request, _| (request.method == "DELETE").then(|| (403, json!({}))));
    let file = key_value_scenario("${key}").run(&api).unwrap();
    assert!(file.checks.iter().all(|check| check.status == CheckStatus::Passed));
    let note = fwit_analysis::checks::describe_unchecked_cleanup(
        file.cleanup.as_ref().unwrap(),
        &file.plan,
    );
    let remaining = format!("{} keys", api.state().items.len());
    assert!(note.as_ref().is_some_and(|note| note.contains(&remaining)), "{note:?}");
}

#[test]
fn each_pass_has_its_own_cookies() {
    let api = RestApi::default();
    let mut visitors = 0..;
    api.respond_instead(move |request, _| {
        let id = visitors.next();
        (request.path == "/first")
            .then(|| (200, json!({ "id": id, "cookies": [format!("v={}", json!(id))] })))
            .or(Some((200, json!({}))))
    });
    let steps = "steps: [{get: /first, capture: {id: /id}}, {get: '/second/${id}'}]";
    Scenario::from_short_form(&format!("load: {{clients: 2, duration: 1s}}\n{steps}"))
        .run(&api)
        .unwrap();
    let server = api.state();
    assert!(server.requests_to("GET", "/first").iter().all(|r| !r.headers.contains_key("cookie")));
    let seconds = server.requests_to("GET", "/second/");
    assert!(seconds.len() > 10);
    for request in seconds {
        assert_eq!(request.headers["cookie"], request.path.replace("/second/", "v="));
    }
}

#[test]
fn the_end_of_the_duration_finishes_the_passes_but_a_stop_or_a_count_does_not() {
    let steps = "steps: [{post: /items, json: {a: '${uuid}'}, capture: {id: /id}, think: 1m}, {delete: '/items/${id}'}]";
    for (load, stop_at, remaining) in [
        ("duration: 2s", None, 0),
        ("duration: 2s", Some(Micros::from_secs(1.0)), 40),
        ("requests: 40", None, 40),
    ] {
        let mut scenario =
            Scenario::from_short_form(&format!("load: {{clients: 40, {load}}}\n{steps}"));
        scenario.stop_at = stop_at;
        let api = RestApi::default();
        let file = scenario.run(&api).unwrap();
        assert_eq!(api.state().items.len(), remaining, "{load} {stop_at:?}");
        assert_eq!(file.totals.values().map(|counts| counts.issued).sum::<u64>(), 40);
        assert!(api.clock.now() < Micros::from_secs(32.0), "the pause is shortened");
    }
}

#[test]
fn a_failed_setup_undoes_only_what_belongs_to_the_run() {
    let api = RestApi::default();
    api.respond_instead(|request, _| {
        Some((if request.path == "/index" { 400 } else { 200 }, json!({})))
    });
    let plain = |request| step(request, &json!({}));
    let scenario = Scenario::with_protocol(&json!({
        "title": "API",
        "operations": [operation("search", "any", "GET /search", &json!({}))],
        "setup": [plain("PUT /sets/fwit-${run}"), plain("PUT /sets/shared"), plain("POST /index")],
        "teardown": [plain("DELETE /sets/shared"), plain("DELETE /sets/fwit-${run}")],
    }));
    scenario.run(&api).unwrap_err();
    let server = api.state();
    let deleted = Vec::from_iter(server.requests_to("DELETE", "/").into_iter().map(|r| &r.path));
    assert_eq!(deleted, [&server.requests_to("PUT", "/sets/fwit-")[0].path]);
}
