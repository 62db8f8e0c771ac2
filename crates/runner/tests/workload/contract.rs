//! The rules of docs/reference/records.md, checked against the server's log.

use super::*;

const ONE_CLIENT: &str = "load: {clients: 1, requests: 12}\n";

fn short_scenario(yaml: &str) -> Scenario {
    Scenario::from_short_form(&format!("{ONE_CLIENT}{yaml}"))
}

fn paths_of(api: &RestApi, method: &str) -> Vec<String> {
    api.state().requests_to(method, "/").iter().map(|request| request.path.clone()).collect()
}

fn server_with_items() -> RestApi {
    let api = RestApi::default();
    api.state().items.insert("700".into(), json!({ "id": 700 }));
    api
}

#[test]
fn a_request_with_a_listed_id_is_sent_unless_it_updates_or_deletes() {
    for (step, is_guarded) in [
        ("post: '/things/${id}/like'", false),
        ("post: '/things/${id}'", false),
        ("get: '/search?query=trash+can&category=${id}'", false),
        ("put: '/cart', json: {product_id: '${id}'}", false),
        ("get: '/things/${id}/trash', effect: read", false),
        ("delete: '/things/${id}', changes_listed_records: true", false),
        ("get: '/things/${id}/trash'", true),
        ("put: '/things', json: {id: '${id}'}", true),
        ("post: '/things/erase', json: {thing: '${id}'}, effect: delete", true),
        ("delete: '/sessions/${id}'", true),
    ] {
        let list = "{get: /items, capture: {id: /*/id}}";
        let scenario = short_scenario(&format!("steps: [{list}, {{name: second, {step}}}]"));
        if let Err(problems) = serialization::parse_plan(&scenario.plan.to_string()) {
            let message = &problems[0].message;
            assert!(is_guarded && message.contains("changes_listed_records"), "{step}: {message}");
            continue;
        }
        let api = server_with_items();
        let file = scenario.run(&api).unwrap();
        assert!(!is_guarded && file.totals["second"].ok > 0, "{step}");
    }
}

#[test]
fn a_withheld_update_leaves_the_load_unchecked_and_names_the_line_that_allows_it() {
    for (line, is_sent) in [("", false), (", changes_listed_records: true", true)] {
        let api = server_with_items();
        api.respond_instead(|request, _| {
            (request.method == "POST").then(|| (200, json!({ "id": 700 })))
        });
        let create = "{post: /items, capture: {id: /id}}";
        let steps = format!("steps: [{create}, {{put: '/items/${{id}}'{line}}}]");
        let file = short_scenario(&steps).run(&api).unwrap();
        assert_eq!(!paths_of(&api, "PUT").is_empty(), is_sent);
        let (status, detail) = match is_sent {
            true => (CheckStatus::Passed, "as planned"),
            false => (CheckStatus::NotChecked, "“changes_listed_records: true” to “put_items”"),
        };
        assert_check(&file, CheckKind::LoadCompleted, status, detail);
    }
}

#[test]
fn records_with_status_201_and_without_a_delete_never_pass_the_cleanup() {
    for (other, status) in [
        ("{get: /items}", CheckStatus::NotChecked),
        ("{delete: /items/700, expect: {status: [200, 204, 404]}}", CheckStatus::Inconclusive),
    ] {
        let steps = format!("cleanup: true\nsteps: [{{post: /items, json: {{n: 1}}}}, {other}]");
        let file = short_scenario(&steps).run(&server_with_items()).unwrap();
        assert_check(&file, CheckKind::Cleanup, status, "6 writes of “post_items”");
    }
}

#[test]
fn a_create_with_weight_0_is_not_sent_for_another_operation() {
    let pool = json!({ "pool": "items", "key_from": { "pointer": "/id" } });
    let mut scenario = Scenario::with_operations(&json!([
        operation("create", "fresh", "POST /items", &pool),
        operation("read", "known", "GET /items/${key}", &json!({ "pool": "items" })),
        operation("home", "any", "GET /home", &json!({})),
    ]));
    scenario.plan["mix"] = json!({ "read": 1, "home": 1 });
    let api = RestApi::default();
    let file = scenario.run(&api).unwrap();
    assert_eq!(paths_of(&api, "POST"), [""; 0]);
    assert_check(&file, CheckKind::LoadCompleted, CheckStatus::NotChecked, "“create: 1”");

    scenario.plan["mix"] = json!({ "read": 1 });
    assert!(serialization::parse_plan(&scenario.plan.to_string()).is_err());
}

#[test]
fn the_fields_of_a_step_apply_if_the_mix_names_it() {
    let scenario = Scenario::from_short_form(
        "load: {clients: 1, duration: 10s}
mix: {list: 3, remove: 1}
steps:
  - {name: list, get: '/items?n=${n}', set: {n: 'a-${int(1,1)}'}, think: 1s}
  - {name: remove, delete: /items/700, enabled: false}
  - {name: other, get: /other}",
    );
    assert_eq!(scenario.prepare().0.unsent_steps(), ["remove", "other"]);
    let api = server_with_items();
    scenario.run(&api).unwrap();
    assert_eq!(paths_of(&api, "GET"), ["/items?n=a-1"; 10]);
    assert_eq!(api.state().requests.len(), 10);
}

#[test]
fn after_a_refused_write_a_teardown_changes_only_records_of_the_run() {
    let teardown = [
        ("DELETE /db/taken", false),
        ("DELETE /db/other", false),
        ("PUT /settings", false),
        ("DELETE /db/new", true),
        ("DELETE /db/of-${run}", true),
        ("DELETE /session", true),
        ("POST /metrics/flush", true),
    ];
    for (prefix, status) in [("", 200), ("", 409), ("client_", 200), ("client_", 409)] {
        let api = RestApi::default();
        api.respond_instead(move |request, _| match (&*request.method, &*request.path) {
            ("PUT", "/db/taken") => Some((status, json!({}))),
            ("PUT", "/db/new") => Some((201, json!({}))),
            _ => None,
        });
        let home = operation("home", "any", "GET /home", &json!({}));
        let mut scenario = Scenario::with_operations(&json!([home]));
        scenario.plan["load"]["entities"] = json!(1);
        let accept = json!({ "answers": [{ "status": "409", "class": "ok" }] });
        scenario.protocol()[format!("{prefix}setup")] =
            json!([step("PUT /db/taken", &accept), step("PUT /db/new", &json!({}))]);
        scenario.protocol()[format!("{prefix}teardown")] =
            json!(teardown.map(|(line, _)| step(line, &json!({}))));
        let file = scenario.run(&api).unwrap();

        for (line, is_always_sent) in teardown {
            let line = line.replace("${run}", "r1");
            let (method, path) = line.split_once(' ').unwrap();
            let is_sent = !api.state().requests_to(method, path).is_empty();
            assert_eq!(is_sent, is_always_sent || status == 200, "{prefix} {status} {line}");
        }
        let (status, detail) = match status {
            200 => (CheckStatus::Passed, "7 teardown requests"),
            _ => (CheckStatus::NotChecked, "changes_listed_records"),
        };
        assert_check(&file, CheckKind::Cleanup, status, detail);
    }
}

#[test]
fn a_teardown_uses_the_rows_of_its_setup() {
    for prefix in ["", "client_"] {
        let read = operation("read", "any", "GET /home?${users.name}", &json!({}));
        let mut scenario = Scenario::with_operations(&json!([read]));
        let twice = |line| json!([step(line, &json!({})), step(line, &json!({}))]);
        scenario.protocol()[format!("{prefix}setup")] = twice("PUT /items/${users.name}");
        scenario.protocol()[format!("{prefix}teardown")] = twice("DELETE /items/${users.name}");
        let names = String::from_iter((0..997).map(|n| format!("u{n}\n")));
        scenario.add_file("users", format!("name\n{names}").as_bytes());
        let api = RestApi::default();
        scenario.run(&api).unwrap();
        let [mut created, mut deleted] = ["PUT", "DELETE"].map(|method| paths_of(&api, method));
        created.sort();
        deleted.sort();
        assert!(created[0] != created[1] && created == deleted, "{created:?} {deleted:?}");
    }
}

#[test]
fn only_a_delete_or_a_declared_one_shows_that_a_record_is_gone() {
    use CheckStatus::{Inconclusive, Passed};
    let remove = "{post: '/items/${id}/remove', think: 1m}";
    for (later, status, detail) in [
        (remove.to_owned(), Inconclusive, "add “effect: delete”"),
        (format!("{remove}, {{delete: '/items/${{id}}'}}"), Passed, "with “delete_items”"),
        ("{post: '/items/${id}/erase', effect: delete}".into(), Passed, "with “post_erase”"),
    ] {
        let api = RestApi::default();
        api.respond_instead(|request, items| {
            let (id, action) = request.path.strip_prefix("/items/")?.split_once('/')?;
            items.retain(|other, _| other != id || action != "erase");
            Some((200, json!({})))
        });
        let create = "{post: /items, capture: {id: /id}, think: 1m}";
        let mut scenario = Scenario::from_short_form(&format!(
            "load: {{clients: 2, duration: 5m}}\ncleanup: true\nsteps: [{create}, {later}]"
        ));
        scenario.stop_at = Some(Micros::from_secs(if status == Passed { 30.0 } else { 90.0 }));
        assert_check(&scenario.run(&api).unwrap(), CheckKind::Cleanup, status, detail);
        assert_eq!(api.state().items.is_empty(), status == Passed, "{later}");
    }
}

#[test]
fn cleanup_first_sends_the_reads_that_its_delete_needs() {
    let api = RestApi::default();
    api.respond_instead(|request, _| match request.path.strip_prefix("/confirm/") {
        Some(id) => Some((200, json!({ "code": format!("code-{id}") }))),
        None if request.method == "DELETE" => {
            let code = request.path.replace("/items/", "code-");
            (request.headers["x-code"] != code).then(|| (403, json!({})))
        }
        None => None,
    });
    let mut scenario = Scenario::from_short_form(
        "load: {clients: 2, duration: 5m}
cleanup: true
steps:
  - {post: /items, capture: {id: /id}, think: 1m}
  - {get: /unrelated}
  - {get: '/confirm/${id}', capture: {code: /code}}
  - {delete: '/items/${id}', headers: {X-Code: '${code}'}}",
    );
    scenario.stop_at = Some(Micros::from_secs(30.0));
    assert_check(&scenario.run(&api).unwrap(), CheckKind::Cleanup, CheckStatus::Passed, "2 keys");
    assert!(
        api.state().items.is_empty() && api.state().requests_to("GET", "/unrelated").is_empty()
    );
}

#[test]
fn a_written_graphql_query_is_a_read_and_fails_with_errors() {
    for (expect, is_error) in [("", true), (", expect: {pointer: /errors/0, present: true}", false)]
    {
        let api = RestApi::default();
        api.respond_instead(|_, _| Some((200, json!({ "data": null, "errors": [{}] }))));
        let scenario =
            short_scenario(&format!("steps: [{{post: /api, json: {{query: '{{ a }}'}}{expect}}}]"));
        assert!(scenario.prepare().0.writes_of_load().is_empty());
        assert_eq!(scenario.run(&api).unwrap().totals["post_api"].errors() > 0, is_error);
    }
}
