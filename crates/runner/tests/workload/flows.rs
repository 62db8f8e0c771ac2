//! Flows against a shop. Expected values come from the shop's log, in which a header names each pass.

use std::collections::{BTreeMap, BTreeSet};

use fwit_analysis::run::summary::build_run_view;
use fwit_request_import::{ImportOptions, RequestOrder, import_requests};
use fwit_run_file::flows::merge_flow_results;
use fwit_test_support::rest_api::ApiRequest;

use super::*;

const PRODUCTS: [&str; 3] = ["p1", "p2", "p3"];
const STEPS: [&str; 3] = ["browse", "order", "pay"];
/// The shop responds after this time.
const RESPONSE_US: u64 = 2_000;
const THINK_US: u64 = 200_000;

fn step_of(request: &ApiRequest) -> Option<usize> {
    match (request.method.as_str(), request.path.as_str()) {
        ("GET", "/products") => Some(0),
        ("POST", "/orders") => Some(1),
        ("POST", path) if path.ends_with("/pay") => Some(2),
        _ => None,
    }
}

/// `failing` is a step, and how often it fails: 3 for every third request.
fn start_shop(failing: Option<(usize, u32)>) -> RestApi {
    let api = RestApi::default();
    let mut counts = [0; 3];
    api.respond_instead(move |request, orders| {
        if request.method == "DELETE" {
            let removed = orders.remove(request.path.rsplit('/').next()?);
            return Some((if removed.is_some() { 200 } else { 404 }, json!({})));
        }
        let step = step_of(request)?;
        counts[step] += 1;
        Some(match step {
            _ if failing.is_some_and(|(at, every)| at == step && counts[step] % every == 0) => (400, json!({})),
            0 => (200, json!({ "items": PRODUCTS.map(|id| json!({ "id": id, "price": format!("price-{id}") })) })),
            1 => {
                let id = format!("order-{}", counts[step]);
                orders.insert(id.clone(), json!(request.headers.get("x-pass")));
                (201, json!({ "id": id }))
            }
            _ => (200, json!({})),
        })
    });
    api
}

fn shop_scenario() -> Scenario {
    let headers = json!({ "X-Pass": "${pass}" });
    let customer = "${customers.name}";
    let listed = json!({ "product": { "pointer": "/items/*/id" }, "price": { "pointer": "/items/*/price" } });
    let order = json!({ "product": "${product}", "price": "${price}", "customer": customer });
    let mut scenario = Scenario::with_protocol(&json!({
        "version": 3, "title": "Shop", "no_status_requests": true,
        "operations": [
            operation("browse", "any", "GET /products", &json!({ "headers": headers, "capture": listed })),
            operation("order", "any", "POST /orders", &json!({ "headers": headers, "body": order, "capture": { "order": { "pointer": "/id" } } })),
            operation("pay", "any", "POST /orders/${order}/pay", &json!({ "headers": headers, "body": { "customer": customer } })),
            operation("home", "any", "GET /home", &json!({})),
        ],
        "flows": { "buy": [{ "do": "browse", "think": "200ms", "set": { "pass": "${uuid}" } }, "order", "pay"] },
    }));
    scenario.add_file("customers", b"name\nann\nbob\ncem\ndee\neve\n");
    scenario.plan["mix"] = json!({ "home": 1, "buy": 3 });
    scenario.plan["cleanup"] = json!(false);
    scenario
}

fn problems_of(scenario: &Scenario) -> String {
    format!("{:?}", serialization::parse_plan(&scenario.plan.to_string()).unwrap_err())
}

fn passes_in(requests: &[ApiRequest]) -> Vec<Vec<&ApiRequest>> {
    let mut passes = BTreeMap::<_, Vec<_>>::new();
    for request in requests {
        if let Some(pass) = request.headers.get("x-pass") {
            passes.entry(pass).or_default().push(request);
        }
    }
    passes.into_values().collect()
}

fn loads() -> [Value; 4] {
    [
        json!({ "entities": 6, "think_ms": 50, "warmup_s": 0, "duration_s": 3 }),
        json!({ "entities": 3, "think_ms": 0, "warmup_s": 0, "duration_s": 60, "requests": 101 }),
        // Each client has several passes under way.
        json!({ "model": "open", "entities": 2, "rate_per_s": 100, "warmup_s": 0, "duration_s": 3 }),
        json!({ "model": "open", "entities": 2, "rate_per_s": 100, "warmup_s": 0, "duration_s": 60, "requests": 101 }),
    ]
}

/// Checks the order and the values of a pass.
fn assert_pass(pass: &[&ApiRequest], orders: &BTreeMap<String, Value>, case: &str) {
    let steps = Vec::from_iter(pass.iter().map(|request| step_of(request).unwrap()));
    assert_eq!(steps, [0, 1, 2][..pass.len()], "{case}");
    assert!(pass[..pass.len() - 1].iter().all(|request| request.status < 300), "{case}");
    let [browse, order, rest @ ..] = pass else { return };
    assert!(order.at.0 - browse.at.0 >= THINK_US, "{case}");
    let body = order.json();
    assert_eq!(body["price"], format!("price-{}", body["product"].as_str().unwrap()), "{case}");
    let [pay] = rest else { return };
    assert_eq!(orders[pay.path.split('/').nth(2).unwrap()], pay.headers["x-pass"], "{case}");
    assert_eq!(pay.json()["customer"], body["customer"], "{case}");
}

#[test]
fn order_values_and_counts_equal_the_log_of_the_server() {
    let failures = [None, Some((0, 4)), Some((1, 3)), Some((2, 2))];
    for (load, failing) in
        loads().into_iter().flat_map(|load| failures.map(|failing| (load.clone(), failing)))
    {
        let api = start_shop(failing);
        let mut scenario = shop_scenario();
        let case = format!("{load} {failing:?}");
        scenario.plan["load"] = load.clone();
        let file = scenario.run(&api).unwrap();
        let server = api.state();
        // Later requests finish the passes that the end of the duration has cut off.
        let issued = build_run_view(&file).total.issued as usize;
        let (measured, later) = server.requests.split_at(issued);
        let end = Micros::from_secs(file.window.measured_s);
        assert!(later.iter().all(|request| request.at >= end && step_of(request) > Some(0)));
        assert!(load["requests"].is_null() || later.is_empty(), "{case}");
        let passes = passes_in(measured);
        passes.iter().for_each(|pass| assert_pass(pass, &server.items, &case));

        let failed_at = |step: usize| {
            passes
                .iter()
                .filter(|pass| pass.get(step).is_some_and(|request| request.status == 400))
                .count() as u64
        };
        let completed =
            passes.iter().filter(|pass| pass.get(2).is_some_and(|pay| pay.status == 200)).count()
                as u64;
        let [flow] = &file.flows[..] else { panic!("{case}") };
        let steps = Vec::from_iter(flow.steps.iter().map(|step| (step.op.as_str(), step.failed)));
        let failed_later = |step: usize| {
            later.iter().filter(|it| step_of(it) == Some(step) && it.status == 400).count() as u64
        };
        let failed = |step: usize| (STEPS[step], failed_at(step) + failed_later(step));
        assert_eq!(steps, [0, 1, 2].map(failed), "{case}");
        assert_eq!(
            (flow.completed, flow.completed + flow.failed() + flow.cut_off),
            (completed, passes.len() as u64),
            "{case}"
        );
        assert!(completed > 5 && failing.is_none_or(|(step, _)| failed_at(step) > 0), "{case}");
        let durations = flow.durations.to_histogram();
        assert_eq!(durations.len(), completed, "{case}");
        assert!(durations.max().abs_diff(3 * RESPONSE_US) < 100, "{case}: {}", durations.max());

        let view = build_run_view(&file);
        assert!(load["requests"].as_u64().is_none_or(|limit| limit == view.total.issued), "{case}");
        let orders = server.requests.iter().filter(|request| step_of(request) == Some(1));
        let products = BTreeSet::from_iter(orders.map(|order| order.json()["product"].to_string()));
        assert_eq!(products.len(), PRODUCTS.len(), "{case}");
        assert_check(&file, CheckKind::Flow, CheckStatus::Passed, "completed");
    }
}

#[test]
fn a_pause_that_ends_after_the_load_starts_no_pass() {
    let api = start_shop(None);
    let mut scenario = shop_scenario();
    scenario.protocol()["flows"]["buy"] = json!([{ "do": "browse", "set": { "pass": "${uuid}" } }]);
    // Some clients wake up while the last requests of others are still in flight.
    scenario.plan["load"] =
        json!({ "entities": 20, "think_ms": 3, "warmup_s": 0.1, "duration_s": 1 });
    let file = scenario.run(&api).unwrap();
    assert!(file.flows[0].completed > 0);
    assert_eq!(file.flows[0].cut_off, 0);
}

#[test]
fn the_rate_leaves_out_passes_that_end_after_the_measured_time() {
    const CLIENTS: u64 = 4;
    let mut scenario = shop_scenario();
    scenario.protocol()["flows"]["buy"] = json!([{ "do": "browse", "set": { "pass": "${uuid}" } }]);
    scenario.plan["mix"] = json!({ "buy": 1 });
    scenario.plan["load"] = json!({
        "entities": CLIENTS, "think_ms": 0, "think_jitter_ms": 0, "warmup_s": 0.101, "duration_s": 1,
    });
    let file = scenario.run(&start_shop(None)).unwrap();

    let possible_per_s = CLIENTS * 1_000_000 / RESPONSE_US;
    let view = build_run_view(&file);
    assert_eq!(view.flows[0].rate_per_s.round() as u64, possible_per_s);
    assert_eq!(view.total.rate_per_s.round() as u64, possible_per_s);
    // Each client's last pass still has its duration recorded.
    assert_eq!(file.flows[0].durations.count(), possible_per_s + CLIENTS);

    let mut sum = file.flows.clone();
    merge_flow_results(&mut sum, file.flows);
    assert_eq!(sum[0].completed_in_measured_time(), 2 * possible_per_s);
}

#[test]
fn an_arrival_starts_a_pass() {
    let api = start_shop(None);
    let mut scenario = shop_scenario();
    scenario.plan["mix"] = json!({ "buy": 1 });
    scenario.plan["load"] = json!({ "model": "open", "arrivals": "constant", "rate_per_s": 50, "warmup_s": 0, "duration_s": 4 });
    scenario.run(&api).unwrap();
    assert!(passes_in(&api.state().requests).len().abs_diff(200) <= 1);
}

#[test]
fn the_check_fails_without_a_completed_pass_and_is_inconclusive_if_all_were_cut_off() {
    let file = shop_scenario().run(&start_shop(Some((2, 1)))).unwrap();
    assert_check(&file, CheckKind::Flow, CheckStatus::Failed, "at step 3, “pay”");

    let mut scenario = shop_scenario();
    scenario.protocol()["flows"]["buy"][0]["think"] = json!("1m");
    let file = scenario.run(&start_shop(None)).unwrap();
    assert_check(&file, CheckKind::Flow, CheckStatus::Inconclusive, "before the last step");
    assert_eq!(file.flows[0].failed(), 0);
}

#[test]
fn a_response_without_the_value_fails_its_step() {
    let api = RestApi::default();
    api.respond_instead(|request, _| {
        (request.path == "/products").then(|| (200, json!({ "items": [] })))
    });
    assert_check(
        &shop_scenario().run(&api).unwrap(),
        CheckKind::Flow,
        CheckStatus::Failed,
        "“browse”",
    );
    assert!(api.state().requests_to("POST", "/orders").is_empty());
}

#[test]
fn thresholds_apply_to_passes() {
    for (threshold, status) in [
        ("buy.p50 < 7ms", CheckStatus::Passed),
        ("buy.p50 < 5ms", CheckStatus::Failed),
        ("buy.errors < 40%", CheckStatus::Failed),
        ("buy.errors < 60%", CheckStatus::Passed),
    ] {
        let mut scenario = shop_scenario();
        scenario.plan["thresholds"] = json!([threshold]);
        scenario.plan["load"]["duration_s"] = json!(30);
        assert_check(
            &scenario.run(&start_shop(Some((2, 2)))).unwrap(),
            CheckKind::Threshold,
            status,
            "",
        );
    }
}

#[test]
fn a_value_that_no_earlier_step_supplies_is_an_error_in_the_plan() {
    let first = json!({ "do": "browse", "set": { "pass": "a" } });
    for (steps, expected) in [
        (json!([first, "pay", "order"]), "“pay” needs ${order}"),
        (json!([first, "checkout"]), "“checkout” is not an operation"),
        (json!([{ "do": "browse", "think": "soon" }]), "flows.buy.0.think"),
        (json!([{ "do": "browse", "repeat": 3 }]), "repeat"),
        (json!([]), "needs 1 to"),
    ] {
        let mut scenario = shop_scenario();
        scenario.protocol()["flows"]["buy"] = steps;
        assert!(problems_of(&scenario).contains(expected), "{}", problems_of(&scenario));
    }
    let mut scenario = shop_scenario();
    scenario.plan["mix"] = json!({ "pay": 1 });
    assert!(problems_of(&scenario).contains("from an earlier step"));
}

fn add_delete(scenario: &mut Scenario, request: &str) {
    let protocol = scenario.protocol();
    protocol["operations"].as_array_mut().unwrap().push(operation(
        "delete",
        "any",
        request,
        &json!({}),
    ));
    protocol["flows"]["buy"].as_array_mut().unwrap().push(json!("delete"));
}

#[test]
fn a_listed_record_is_deleted_only_with_permission() {
    let mut scenario = shop_scenario();
    assert!(!scenario.prepare().0.has_unguarded_change());
    add_delete(&mut scenario, "DELETE /products/${product}");
    assert!(problems_of(&scenario).contains("changes_listed_records"));
    scenario.protocol()["operations"][4]["changes_listed_records"] = json!(true);
    let api = start_shop(None);
    scenario.run(&api).unwrap();
    assert!(!api.state().requests_to("DELETE", "/products/p").is_empty());
}

#[test]
fn cleanup_deletes_what_failed_and_unfinished_passes_created() {
    for (load, failing) in
        loads().into_iter().flat_map(|load| [(load.clone(), None), (load, Some((2, 3)))])
    {
        let api = start_shop(failing);
        let mut scenario = shop_scenario();
        add_delete(&mut scenario, "DELETE /orders/${order}");
        scenario.protocol()["flows"]["buy"][1] = json!({ "do": "order", "think": "300ms" });
        // An exact count has no second create.
        scenario.protocol()["operations"][1]["always_creates"] = json!(!load["requests"].is_null());
        (scenario.plan["load"], scenario.plan["cleanup"]) = (load.clone(), json!(true));
        api.state().items.insert("existing".into(), Value::Null);
        let file = scenario.run(&api).unwrap();
        assert!(file.flows[0].cut_off > 0, "{load}");
        assert_eq!(Vec::from_iter(api.state().items.keys()), ["existing"], "{load} {failing:?}");
        assert_check(&file, CheckKind::Cleanup, CheckStatus::Passed, "");
    }
}

#[test]
fn a_step_that_reads_the_record_confirms_a_redirected_delete_of_the_cleanup() {
    // The last read is a page that asks for confirmation.
    for (deletes, read, status) in [
        (true, "GET /items/${id}", CheckStatus::Passed),
        (false, "GET /items/${id}", CheckStatus::NotChecked),
        (true, "GET /items/${id}/delete", CheckStatus::Passed),
    ] {
        let api = RestApi::default();
        api.respond_instead(move |request, items| {
            let id = request.path.strip_prefix("/items/")?.strip_suffix("/delete")?;
            if request.method == "GET" {
                return Some((if items.contains_key(id) { 200 } else { 404 }, json!({})));
            }
            items.retain(|other, _| other != id || !deletes);
            Some((302, json!({ "location": "/list" })))
        });
        let mut scenario = Scenario::with_operations(&json!([
            operation(
                "create",
                "any",
                "POST /items",
                &json!({ "capture": { "id": { "pointer": "/id" } } })
            ),
            operation("open", "any", read, &json!({})),
            operation("delete", "any", "POST /items/${id}/delete", &json!({})),
        ]));
        scenario.protocol()["flows"] =
            json!({ "edit": ["create", { "do": "open", "think": "1m" }, "delete"] });
        // At the end of the duration, the passes would send their own deletes.
        scenario.stop_at = Some(Micros::from_secs(2.0));
        assert_check(&scenario.run(&api).unwrap(), CheckKind::Cleanup, status, "");
        assert_eq!(api.state().items.is_empty(), deletes);
    }
}

#[test]
fn a_record_that_an_upsert_returns_is_never_deleted() {
    for load in loads() {
        let api = RestApi::default();
        let mut scenario = shop_scenario();
        api.respond_instead(|_, _| {
            Some((200, json!({ "id": "existing", "items": [{ "id": "p1", "price": 1 }] })))
        });
        add_delete(&mut scenario, "DELETE /orders/${order}");
        (scenario.plan["load"], scenario.plan["cleanup"]) = (load, json!(true));
        let file = scenario.run(&api).unwrap();
        assert!(api.state().requests_to("DELETE", "/").is_empty());
        assert_eq!(file.flows[0].completed, 0);
    }
}

#[test]
fn rules_test_a_header_and_the_size_of_the_body() {
    // The response has a cookie, and 20 bytes.
    let body = json!({ "cookies": ["a=bc"] });
    assert_eq!(body.to_string().len(), 20);
    for (when, matches) in [
        (json!({ "larger_than": 19 }), true),
        (json!({ "larger_than": 20 }), false),
        (json!({ "smaller_than": 21 }), true),
        (json!({ "smaller_than": 20 }), false),
        (json!({ "header": "set-cookie", "contains": "=b" }), true),
        (json!({ "header": "Set-Cookie", "is": "a=b" }), false),
        (json!({ "header": "X-Cache", "present": false }), true),
        (json!({ "header": "X-Cache", "starts_with": "" }), false),
    ] {
        let rules = json!({ "answers": [{ "when": when, "class": "rejected" }] });
        let api = RestApi::default();
        let body = body.clone();
        api.respond_instead(move |_, _| Some((200, body.clone())));
        let file = Scenario::with_operations(&json!([operation("get", "any", "GET /a", &rules)]))
            .run(&api)
            .unwrap();
        let total = build_run_view(&file).total;
        assert_eq!(total.errors(), if matches { total.issued } else { 0 }, "{when}");
    }
}

#[test]
fn imported_commands_log_in_for_each_client_and_leave_nothing() {
    let options = ImportOptions { order: RequestOrder::Kept, ..ImportOptions::default() };
    let imported = import_requests(&curl_commands("http://a:1"), &options).unwrap();
    let mut scenario = Scenario::with_protocol(&json!(imported.file));
    scenario.add_file("users", b"name,password\nalice,correct-horse\n");
    scenario.plan["data"] = json!({ "users": { "order": "per_client" } });
    let api = RestApi::with_tokens_for(600.0);
    let file = scenario.run(&api).unwrap();
    assert_check(&file, CheckKind::Flow, CheckStatus::Passed, "");
    assert_eq!((file.flows[0].failed(), api.state().requests_to("POST", "/login").len()), (0, 6));
    assert_eq!(api.state().items, BTreeMap::new());
    assert!(!json!(file).to_string().contains(fwit_test_support::rest_api::TOKEN_PREFIX));
}

#[test]
fn an_id_that_a_setup_has_read_counts_as_listed() {
    for (field, request) in
        [("setup", "DELETE /products/${first}"), ("client_setup", "PUT /products/${first}")]
    {
        let mut scenario = shop_scenario();
        add_delete(&mut scenario, request);
        let capture = json!({ "capture": { "first": { "pointer": "/items/0/id" } } });
        scenario.protocol()[field] = json!([step("GET /products", &capture)]);
        let api = RestApi::default();
        api.respond_instead(|_, _| Some((200, json!({ "items": [{ "id": 7 }] }))));
        assert!(scenario.run(&api).unwrap_err().to_string().contains("changes_listed_records"));
        assert!(api.state().requests.iter().all(|request| request.path != "/products/7"));
    }
}

#[test]
fn updates_are_withheld_if_every_create_returns_the_same_id() {
    for is_upsert in [false, true] {
        let api = RestApi::default();
        api.respond_instead(move |request, _| {
            (is_upsert && request.method == "POST").then(|| (200, json!({ "id": 7 })))
        });
        let mut scenario = Scenario::with_operations(&json!([
            operation(
                "create",
                "any",
                "POST /items",
                &json!({ "capture": { "id": { "pointer": "/id" } } })
            ),
            operation("edit", "any", "PUT /items/${id}", &json!({})),
        ]));
        scenario.protocol()["flows"] = json!({ "both": ["create", "edit"] });
        let file = scenario.run(&api).unwrap();
        let [creates, edits] =
            ["POST", "PUT"].map(|method| api.state().requests_to(method, "/items").len());
        // The first create has overwritten that record anyway.
        assert!(
            creates > 100 && if is_upsert { edits <= 1 } else { edits + 6 >= creates },
            "{creates} {edits}"
        );
        assert_eq!(json!(file.health).to_string().contains("requests_withheld"), is_upsert);
    }
}

#[test]
fn a_step_that_ends_on_a_login_page_fails_its_pass() {
    for (request, target, fails) in [
        ("POST /posts", "/users/sign_in", true),
        ("GET /posts", "/gate?next=/posts", true),
        ("POST /posts", "/posts/5", false),
        ("POST /logout", "/login", false),
    ] {
        let api = RestApi::default();
        api.respond_instead(move |sent, _| {
            request.ends_with(&sent.path).then(|| (302, json!({ "location": target })))
        });
        let mut scenario =
            Scenario::with_operations(&json!([operation("step", "any", request, &json!({}))]));
        scenario.protocol()["flows"] = json!({ "main": ["step"] });
        let flow = scenario.run(&api).unwrap().flows.remove(0);
        assert_eq!((flow.completed == 0, flow.failed() > 0), (fails, fails), "{request} {target}");
    }
}

#[test]
fn no_result_or_trial_has_a_token_of_a_response() {
    let jwt = "eyJhbGciOiJIUzI1NiJ9.eyJ1IjoyfQ.hunter2222";
    let capture = json!({ "capture": { "grant": { "pointer": "/access_token" } } });
    let rejection = json!({ "answers": [{ "status": "200", "class": "rejected" }] });
    for token in ["hunter2222", r"ab\/hunter2222", r"hunter2222\u003d", jwt] {
        for (grant, body) in
            [(&capture, "token=${grant}"), (&rejection, "a=1"), (&json!({}), "a=1")]
        {
            let api = RestApi::default();
            api.respond_instead(move |_, _| {
                Some((200, format!(r#"{{"access_token":"{token}"}}"#).into()))
            });
            let operations = [
                operation("grant", "any", "POST /grants", grant),
                operation("revoke", "any", "POST /keys/revoke", &json!({ "body": body })),
            ];
            let mut scenario = Scenario::with_operations(&json!(operations));
            scenario.protocol()["flows"] = json!({ "main": ["grant", "revoke"] });
            scenario.protocol()["auth"] = json!({ "prefix": "Bearer " });
            // It begins like the other JSON Web Token.
            scenario.key = Some("eyJhbGciOiJIUzI1NiJ9.eyJ1IjoxfQ.signature");
            let trial = format!("{:?}", scenario.trial(&api));
            assert!(trial.contains("access_token") && !trial.contains("hunter"), "{trial}");
            assert!(
                !json!(scenario.run(&api).unwrap()).to_string().contains("hunter"),
                "{token} {grant}"
            );
        }
    }
}
