//! Setup, teardown, and what the cleanup deletes and spares.

use fwit_analysis::experiment::{Experiment, default_experiment_file};
use fwit_runner::experiment::ExperimentEnvironment;
use fwit_test_support::erased::{AnyClock, AnyTransport};
use fwit_test_support::test_run::run_experiment;

use super::*;

/// A bucket whose ID the setup captures, and the teardown uses.
fn scenario_with_bucket() -> Scenario {
    let mut scenario = Scenario::from_curl();
    scenario.protocol()["setup"] = json!([{ "request": { "method": "POST", "path": "/buckets/${run}" }, "capture": { "bucket": { "pointer": "/id" } } }]);
    scenario.protocol()["teardown"] =
        json!([{ "request": { "method": "DELETE", "path": "/buckets/${bucket}" } }]);
    scenario
}

fn api_with_buckets(create_status: u16, delete_status: u16) -> RestApi {
    let api = RestApi::with_tokens_for(10.0);
    api.respond_instead(move |request, _| {
        let status = if request.method == "POST" { create_status } else { delete_status };
        request.path.starts_with("/buckets").then(|| (status, json!({ "id": "b7" })))
    });
    api
}

/// The writes other than logins, as `METHOD PATH`.
fn writes(api: &RestApi) -> Vec<String> {
    let server = api.state();
    let all = server
        .requests
        .iter()
        .filter(|request| request.method != "GET" && request.path != "/login");
    all.map(|request| format!("{} {}", request.method, request.path)).collect()
}

#[test]
fn after_stop_nothing_remains_and_the_teardown_comes_last() {
    let api = api_with_buckets(200, 200);
    let mut scenario = scenario_with_bucket();
    // Without think time, creates are in flight at the stop.
    scenario.plan["load"] = json!({ "entities": 6, "warmup_s": 0, "duration_s": 60, "think_ms": 0, "think_jitter_ms": 0 });
    scenario.plan["mix"] = json!({ "post_items": 1 });
    scenario.stop_at = Some(Micros(1));
    let file = scenario.run(&api).unwrap();
    assert_check(
        &file,
        CheckKind::Cleanup,
        CheckStatus::Passed,
        "keys deleted with “delete_items”; 1 teardown request succeeded",
    );
    let writes = writes(&api);
    assert_eq!([&writes[0], &writes[writes.len() - 1]], ["POST /buckets/r1", "DELETE /buckets/b7"]);
    assert!(api.state().items.is_empty());
}

#[test]
fn a_failed_setup_starts_no_load_and_no_teardown() {
    let api = api_with_buckets(409, 200);
    let error = scenario_with_bucket().run(&api).unwrap_err().to_string();
    assert!(error.contains("POST /buckets/${run} failed: HTTP 409"), "{error}");
    assert_eq!(writes(&api), ["POST /buckets/r1"]);
}

#[test]
fn failed_deletes_and_teardowns_are_reported() {
    let file = scenario_with_bucket().run(&api_with_buckets(200, 500)).unwrap();
    assert_check(
        &file,
        CheckKind::Cleanup,
        CheckStatus::NotChecked,
        "DELETE /buckets/${bucket} failed: HTTP 500",
    );

    let api = RestApi::with_tokens_for(10.0);
    let mut scenario = Scenario::from_curl();
    scenario.plan["mix"] = json!({ "post_items": 1 });
    scenario.plan["load"] = json!({ "clients": 1, "warmup": 0, "requests": 6 });
    api.respond_instead(|request, _| {
        (request.method == "DELETE" && request.path != "/items/2")
            .then(|| (403, json!({ "error": "no" })))
    });
    let expected = "1 key deleted with “delete_items”; not deleted: 5 keys of “post_items”, such as 1, 3, 4; “delete_items” failed: HTTP 403: no";
    assert_check(
        &scenario.run(&api).unwrap(),
        CheckKind::Cleanup,
        CheckStatus::NotChecked,
        expected,
    );
}

#[test]
fn cleanup_deletes_generated_keys_and_never_real_records() {
    let named = json!({ "pool": "items" });
    let none = json!({});
    let returns_id = |pointer: &str| json!({ "pool": "items", "key_from": { "pointer": pointer } });
    let delete =
        |path: &str, more| operation("delete", "forget", &format!("DELETE /items/{path}"), more);
    for (write, delete, is_deleted) in [
        (operation("load", "any", "PUT /items/${key}", &none), delete("${key}", &none), true),
        (
            operation("load", "any", "PUT /items/${key|number}", &none),
            delete("${key|number}", &none),
            false,
        ),
        (
            operation("load", "any", "PUT /items/${key}", &none),
            delete("${key|number}", &none),
            false,
        ),
        (
            operation("load", "any", "PUT /items/${key}", &none),
            delete("${real.id}?for=${key}", &none),
            false,
        ),
        (operation("load", "any", "PUT /items/${key}", &none), delete("1", &none), false),
        (
            operation("load", "any", "GET /items", &returns_id("/*/id")),
            delete("${key}", &named),
            false,
        ),
        (
            operation("load", "fresh", "PUT /items/${real.id}", &returns_id("/id")),
            delete("${key}", &named),
            false,
        ),
    ] {
        let api = RestApi::default();
        let mut scenario = Scenario::with_operations(&json!([write, delete]));
        api.state().items.insert("1".into(), json!({ "id": 1 }));
        if scenario.plan.to_string().contains("${real.") {
            scenario.add_file("real", b"id\n1\n");
        }
        (scenario.plan["mix"], scenario.plan["keys"]) =
            (json!({ "load": 1 }), json!({ "space": 5 }));
        let file = scenario.run(&api).unwrap();
        let server = api.state();
        assert_eq!(
            server.requests_to("DELETE", "/").len(),
            if is_deleted { 5 } else { 0 },
            "{write} {delete}"
        );
        assert!(server.items.contains_key("1") && file.totals["load"].ok > 100);
        assert_eq!(
            file.cleanup.unwrap().remaining.is_empty(),
            is_deleted || write["kind"] == "read"
        );
    }
}

#[test]
fn an_experiment_sets_up_once_and_cleans_up_after_its_last_period() {
    let api = api_with_buckets(200, 200);
    let (plan, _) = scenario_with_bucket().prepare();
    let variants = json!([{ "name": "few", "changes": {} }, { "name": "many", "changes": { "load.entities": 8 } }]);
    let mut file = default_experiment_file(&plan, "E", serde_json::from_value(variants).unwrap());
    file.design.pairs = 6;
    file.design.period_s = 4.0;
    file.design.settle_s = 1.0;
    let environment = ExperimentEnvironment {
        transport: &|_| AnyTransport::new(api.clone()),
        clock: AnyClock::new(api.clock.clone()),
        api_key: Some(CREDENTIALS.into()),
        inputs: Default::default(),
        stop: StopHandle::default(),
        id: "e1".into(),
        calibration: None,
        on_tick: &|_, _| {},
        finished_periods: Vec::new(),
        since_start: Micros::ZERO,
    };
    let experiment = Experiment::from_file(&file).unwrap();
    let outcome =
        api.clock.block_on(run_experiment(&experiment, environment, &|_| {})).unwrap().unwrap();
    assert!(
        outcome.periods.len() >= 12
            && outcome.cleanup.unwrap().deleted > 0
            && api.state().items.is_empty()
    );
    let buckets: Vec<String> =
        writes(&api).into_iter().filter(|write| write.contains("/buckets")).collect();
    assert_eq!(buckets, ["POST /buckets/e1", "DELETE /buckets/b7"]);
}

#[test]
fn counters_that_existed_or_could_not_be_read_are_kept() {
    let mut scenario = Scenario::with_operations(&json!([
        operation("add", "counter", "PUT /items/${key}", &json!({})),
        operation("get", "known", "GET /items/${key}", &json!({})),
        operation("delete", "forget", "DELETE /items/${key}", &json!({})),
    ]));
    (scenario.plan["mix"], scenario.plan["keys"]) = (json!({ "add": 1 }), json!({ "space": 5 }));
    scenario.plan["value_seed"] = json!(7);
    let api = RestApi::default();
    api.state().items.insert("stress-counter-7-1".into(), json!(1000));
    api.respond_instead(|request, _| {
        (request.method == "GET" && request.path.ends_with("-2")).then(|| (500, json!({})))
    });
    assert_check(
        &scenario.run(&api).unwrap(),
        CheckKind::Cleanup,
        CheckStatus::Inconclusive,
        "stress-counter-7-1, which existed before",
    );
    assert!(api.state().items.keys().eq(["stress-counter-7-1", "stress-counter-7-2"]));
}

#[test]
fn a_create_that_redirects_to_its_item_may_leave_it() {
    let api = RestApi::default();
    api.respond_instead(|request, _| (request.path == "/items").then(|| (303, json!({}))));
    assert_check(
        &Scenario::from_curl().run(&api).unwrap(),
        CheckKind::Cleanup,
        CheckStatus::Inconclusive,
        "may remain",
    );
}

#[test]
fn a_server_that_refuses_duplicates_is_cleaned_up() {
    for (refusal, always_creates) in [(409, false), (500, false), (409, true)] {
        let api = RestApi::default();
        let mut scenario = Scenario::from_curl();
        let create = &mut scenario.protocol()["operations"][0];
        (create["request"]["body"]["text"], create["always_creates"]) =
            (json!("${u.name}"), json!(always_creates));
        let rows: String = (0..5000).map(|row| format!("n{row}\n")).collect();
        scenario.add_file("u", format!("name\n{rows}").as_bytes());
        api.respond_instead(move |request, items| {
            items
                .values()
                .any(|item| item["text"] == request.json()["text"])
                .then(|| (refusal, json!({})))
        });
        assert!(scenario.run(&api).unwrap().cleanup.unwrap().deleted > 0);
        let server = api.state();
        assert!(server.items.is_empty());
        assert_eq!(
            server.requests.iter().any(|request| request.status == refusal),
            !always_creates
        );
    }
}

#[test]
fn rows_with_an_empty_cell_say_nothing_about_an_upsert_by_that_column() {
    let api = RestApi::default();
    let mut scenario = Scenario::from_curl();
    scenario.protocol()["operations"][0]["request"]["body"]["email"] = json!("${u.email}");
    let rows: String =
        (0..5000).map(|row| if row < 12 { "n,\n".into() } else { format!("n,e{row}\n") }).collect();
    scenario.add_file("u", format!("name,email\n{rows}").as_bytes());
    api.respond_instead(|request, _| {
        let email = request.json()["email"].as_str()?.to_owned();
        (!email.is_empty()).then(|| (201, json!({ "id": format!("old-{email}") })))
    });
    scenario.run(&api).unwrap();
    let server = api.state();
    let mut for_old =
        server.requests.iter().filter(|request| request.path.contains("old-")).peekable();
    assert!(for_old.peek().is_some() && for_old.all(|request| request.method != "DELETE"));
}

#[test]
fn items_that_a_delete_does_not_find_are_tried_again_and_then_reported() {
    for (lag_s, status, detail) in
        [(2.0, CheckStatus::Passed, "deleted"), (60.0, CheckStatus::Inconclusive, "may remain")]
    {
        let api = RestApi::default();
        let mut scenario = Scenario::from_curl();
        let mut first_s = None;
        scenario.plan["mix"] = json!({ "post_items": 1 });
        api.respond_instead(move |request, _| {
            let now = request.at.as_secs();
            (request.method == "DELETE" && now < *first_s.get_or_insert(now) + lag_s)
                .then(|| (404, json!({})))
        });
        assert_check(&scenario.run(&api).unwrap(), CheckKind::Cleanup, status, detail);
        assert_eq!(api.state().items.is_empty(), status == CheckStatus::Passed);
    }
}

#[test]
fn a_number_is_not_deleted_again_after_a_delete_without_a_clear_response() {
    let api = RestApi::with_tokens_for(1e3);
    let mut scenario = Scenario::from_curl();
    scenario.plan["mix"] = json!({ "post_items": 2, "delete_items": 1 });
    let mut lost_responses = 0..3;
    api.respond_instead(move |request, items| {
        let id = request.path.strip_prefix("/items/").filter(|_| request.method == "DELETE")?;
        lost_responses.next()?;
        // The server gives the free number to another user's record.
        items.insert(id.into(), json!("foreign"));
        Some((502, json!({})))
    });
    let file = scenario.run(&api).unwrap();
    assert_eq!(Vec::from_iter(api.state().items.values()), [&json!("foreign"); 3]);
    assert_check(&file, CheckKind::Cleanup, CheckStatus::Inconclusive, "may remain: 3 keys");
}

#[test]
fn keys_that_no_delete_finds_are_all_reported() {
    let api = RestApi::with_tokens_for(1e3);
    let mut scenario = Scenario::from_curl();
    scenario.plan["mix"] = json!({ "post_items": 2, "delete_items": 1 });
    api.respond_instead(|request, _| (request.method == "DELETE").then(|| (404, json!({}))));
    let file = scenario.run(&api).unwrap();
    let expected = format!("may remain: {} keys", api.state().items.len());
    assert_check(&file, CheckKind::Cleanup, CheckStatus::Inconclusive, &expected);
}

#[test]
fn a_trial_does_not_list_a_record_that_its_cleanup_request_has_deleted() {
    let more = json!({ "pool": "none", "cleanup": { "method": "POST", "path": "/evict/${key}" } });
    let scenario =
        Scenario::with_operations(&json!([operation("put", "any", "PUT /cache/${key}", &more)]));
    for status in [200, 403] {
        let api = RestApi::default();
        api.respond_instead(move |request, _| {
            Some((if request.method == "POST" { status } else { 200 }, json!({})))
        });
        let notes = scenario.trial(&api).notes.join(" ");
        assert_eq!(notes.contains("Left behind"), status == 403, "{notes}");
    }
}

#[test]
fn a_trial_says_whether_an_unfinished_setup_has_left_something() {
    for (stop_at, second_status, is_left) in [
        (None, 200, false),
        (None, 409, true),
        (Some(Micros(1)), 200, true),
        (Some(Micros(0)), 200, false),
    ] {
        let api = RestApi::default();
        api.respond_instead(move |request, _| {
            Some((if request.path == "/b" { second_status } else { 200 }, json!({})))
        });
        let step = |method, path| json!({ "request": { "method": method, "path": path } });
        let mut scenario = Scenario::with_protocol(&json!({
            "title": "API", "no_status_requests": true,
            "operations": [operation("home", "any", "GET /home", &json!({}))],
            "setup": [step("PUT", "/a"), step("PUT", "/b")],
            "teardown": [step("DELETE", "/a")],
        }));
        scenario.plan["cleanup"] = json!(false);
        // With several nodes, a probe would come first.
        scenario.plan["cluster"]["nodes"].as_array_mut().unwrap().truncate(1);
        scenario.stop_at = stop_at;
        let notes = scenario.trial(&api).notes.join(" ");
        let requests = api.state().requests.iter().filter(|request| request.path == "/a").count();
        assert_eq!(requests == 1, is_left, "{stop_at:?} {second_status}");
        assert_eq!(notes.contains("Not all teardown requests were sent"), is_left, "{notes}");
    }
}
