//! A store whose users have their own records. Each key keeps one owner.

use std::collections::{BTreeMap, BTreeSet};

use fwit_run_file::warning::WarningKind;
use fwit_test_support::rest_api::ApiRequest;

use super::*;

const USERS: &[u8] = b"name\nann\nbob\ncem\ndee\n";

/// How a request names its user.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Selector {
    Header,
    Path,
    Login,
}

fn scenario(selector: Selector, order: &str) -> Scenario {
    let (path, headers) = match selector {
        Selector::Header => ("/kv/${key}", json!({ "X-User": "${users.name}" })),
        Selector::Path => ("/kv/${users.name}/${key}", json!({})),
        Selector::Login => ("/kv/${key}", json!({})),
    };
    let mut scenario = Scenario::with_operations(&json!([
        operation(
            "put",
            "any",
            &format!("PUT {path}"),
            &json!({ "headers": headers, "body": { "text": "${value}" } })
        ),
        operation(
            "get",
            "known",
            &format!("GET {path}"),
            &json!({ "headers": headers, "value": { "pointer": "/text" } })
        ),
        operation("delete", "forget", &format!("DELETE {path}"), &json!({ "headers": headers })),
    ]));
    if selector == Selector::Login {
        let mut login = step("POST /login", &json!({ "body": { "name": "${users.name}" } }));
        login["token"] = json!({ "pointer": "/token" });
        (scenario.protocol()["login"], scenario.protocol()["auth"]) =
            (login, json!({ "header": "X-User" }));
    }
    scenario.add_file("users", USERS);
    scenario.plan["data"] = json!({ "users": { "order": order } });
    scenario.plan["mix"] = json!({ "put": 4, "get": 4, "delete": 1 });
    (scenario.plan["verify"], scenario.plan["keys"]) = (json!(true), json!({ "space": 30 }));
    scenario
}

fn user_and_key(request: &ApiRequest) -> Option<(&str, &str)> {
    let path = request.path.strip_prefix("/kv/")?;
    path.split_once('/').or_else(|| Some((request.headers.get("x-user")?, path)))
}

/// It acknowledges the writes of `forgotten_user` without storing them.
fn start_store(has_namespaces: bool, forgotten_user: &'static str) -> RestApi {
    let api = RestApi::default();
    api.respond_instead(move |request, items| {
        if request.path == "/login" {
            return Some((200, json!({ "token": request.json()["name"] })));
        }
        let (user, key) = user_and_key(request)?;
        let key = if has_namespaces { format!("{user}/{key}") } else { key.into() };
        let found = match request.method.as_str() {
            "PUT" if user == forgotten_user => Some(json!({})),
            "PUT" => items.insert(key, request.json()).or(Some(json!({}))),
            "DELETE" => items.remove(&key),
            _ => items.get(&key).cloned(),
        };
        Some(found.map_or((404, Value::Null), |item| (200, item)))
    });
    api
}

fn cases() -> impl Iterator<Item = (Selector, &'static str, Value)> {
    use Selector::*;
    let loads = [
        json!({ "entities": 6, "think_ms": 50, "warmup_s": 0, "duration_s": 3 }),
        json!({ "model": "open", "entities": 5, "rate_per_s": 100, "warmup_s": 0, "duration_s": 3 }),
    ];
    [
        (Header, "sequential"),
        (Header, "random"),
        (Header, "per_client"),
        (Path, "random"),
        (Path, "per_client"),
        (Login, "per_client"),
    ]
    .into_iter()
    .flat_map(move |(selector, order)| loads.clone().map(|load| (selector, order, load)))
}

#[test]
fn a_correct_store_passes_and_ends_empty() {
    for ((selector, order, load), has_namespaces) in
        cases().flat_map(|case| [(case.clone(), true), (case, false)])
    {
        let api = start_store(has_namespaces, "");
        let mut scenario = scenario(selector, order);
        let case = format!("{selector:?} {order} {load} {has_namespaces}");
        scenario.plan["load"] = load;
        let file = scenario.run(&api).unwrap();
        let not_passed = file
            .checks
            .iter()
            .find(|check| matches!(check.status, CheckStatus::Failed | CheckStatus::Inconclusive));
        assert_eq!(not_passed, None, "{case}");
        assert_check(&file, CheckKind::WritesKept, CheckStatus::Passed, "");
        let server = api.state();
        assert_eq!(server.items, BTreeMap::new(), "{case}");
        let pairs = BTreeSet::from_iter(server.requests.iter().filter_map(user_and_key));
        let (users, keys): (BTreeSet<_>, BTreeSet<_>) = pairs.iter().copied().unzip();
        assert_eq!((users.len(), keys.len()), (4, pairs.len()), "{case}");
    }
}

#[test]
fn a_store_that_loses_the_writes_of_one_tenant_fails() {
    for (selector, order, load) in cases() {
        let mut scenario = scenario(selector, order);
        scenario.plan["load"] = load;
        let file = scenario.run(&start_store(true, "cem")).unwrap();
        let owner = if order == "per_client" { "client 2" } else { "row 3 of “users”" };
        assert_check(&file, CheckKind::WritesKept, CheckStatus::Failed, owner);
    }
}

#[test]
fn only_the_creator_reads_and_deletes_a_record_with_an_id() {
    let items = json!({ "pool": "items" });
    let mut scenario = scenario(Selector::Login, "per_client");
    scenario.protocol()["operations"] = json!([
        operation(
            "create",
            "fresh",
            "POST /items",
            &json!({ "pool": "items", "key_from": { "pointer": "/id" }, "body": { "text": "${value}" } })
        ),
        operation("get", "known", "GET /items/${key}", &items),
        operation("delete", "forget", "DELETE /items/${key}", &items),
    ]);
    scenario.plan["mix"] = json!({ "create": 2, "get": 4, "delete": 1 });
    let api = RestApi::default();
    let mut owners = Vec::new();
    api.respond_instead(move |request, _| match (request.method.as_str(), request.path.as_str()) {
        (_, "/login") => Some((200, json!({ "token": request.json()["name"] }))),
        ("POST", _) => {
            owners.push(request.headers["x-user"].clone());
            None
        }
        (_, path) => {
            let id: usize = path.strip_prefix("/items/")?.parse().ok()?;
            (owners[id - 1] != request.headers["x-user"]).then_some((403, Value::Null))
        }
    });
    let file = scenario.run(&api).unwrap();
    assert!(file.totals["get"].ok > 50 && file.cleanup.unwrap().deleted > 10);
    let server = api.state();
    assert!(server.items.is_empty() && server.requests.iter().all(|request| request.status != 403));
}

#[test]
fn each_client_logs_in_and_renews_with_its_own_row() {
    let api = RestApi::default();
    let mut scenario = scenario(Selector::Login, "per_client");
    scenario.plan["load"]["duration_s"] = json!(25);
    let mut expiries = Vec::new();
    api.respond_instead(move |request, _| {
        if request.path == "/login" {
            expiries.push(request.at + Micros::from_secs(10.0));
            return Some((
                200,
                json!({ "token": format!("token-{}", expiries.len() - 1), "expires_in": 10 }),
            ));
        }
        let number: usize = request.headers.get("x-user")?.strip_prefix("token-")?.parse().ok()?;
        (expiries[number] <= request.at).then_some((401, Value::Null))
    });
    let file = scenario.run(&api).unwrap();
    let server = api.state();
    assert!(server.requests.iter().all(|request| request.status != 401));
    let logins = server.requests_to("POST", "/login");
    let mut first =
        Vec::from_iter(logins[..6].iter().map(|login| login.json()["name"].to_string()));
    first.sort();
    assert_eq!(first.concat().replace('"', ""), "annannbobbobcemdee");
    assert!(logins.len() >= 18, "{}", logins.len());
    assert_check(&file, CheckKind::Login, CheckStatus::Passed, &format!("{} logins", logins.len()));
    let note =
        file.health.warnings.iter().find(|warning| warning.kind == WarningKind::RowsRepeated);
    assert!(format!("{note:?}").contains("4 rows for 6 clients"), "{note:?}");
}

#[test]
fn a_part_numbers_an_owner_as_the_whole_run_does() {
    for (order, owner) in [("per_client", "client 3"), ("random", "row 4 of “users”")] {
        let mut scenario = scenario(Selector::Header, order);
        scenario.plan["load"]["entities"] = json!(4);
        scenario.part = Some(PartIndex { index: 1, count: 2 });
        let file = scenario.run(&start_store(true, "dee")).unwrap();
        assert_check(&file, CheckKind::WritesKept, CheckStatus::Failed, owner);
    }
}

#[test]
fn a_request_without_a_key_is_no_evidence_about_a_key() {
    let mut scenario = scenario(Selector::Header, "per_client");
    let operations = scenario.protocol()["operations"].as_array_mut().unwrap();
    operations.insert(0, operation("audit", "any", "POST /audit", &json!({ "body": { "a": 1 } })));
    operations.insert(0, operation("list", "known", "GET /all", &json!({ "value": {} })));
    (scenario.plan["mix"]["audit"], scenario.plan["mix"]["list"]) = (json!(4), json!(4));
    let file = scenario.run(&start_store(true, "")).unwrap();
    assert_check(&file, CheckKind::WritesKept, CheckStatus::Passed, "");
    assert!(
        file.checks.iter().all(|check| check.status != CheckStatus::Failed),
        "{:?}",
        file.checks
    );
}

#[test]
fn a_failed_status_request_does_not_cancel_the_verification() {
    let mut scenario = scenario(Selector::Header, "per_client");
    scenario.plan["cluster"]["nodes"] = json!(["http://a:1"]);
    let api = start_store(true, "");
    let mut respond = api.state().respond_instead.take().unwrap();
    let mut has_failed = false;
    api.respond_instead(move |request, items| {
        if request.path == "/"
            && request.at.as_secs() >= 3.0
            && !std::mem::replace(&mut has_failed, true)
        {
            return Some((fwit_test_support::rest_api::CONNECTION_REFUSED, Value::Null));
        }
        respond(request, items)
    });
    let file = scenario.run(&api).unwrap();
    assert!(api.state().requests.iter().any(|request| request.status < 100));
    assert_check(&file, CheckKind::WritesKept, CheckStatus::Passed, "");
}

#[test]
fn rows_are_called_shared_only_if_the_server_got_one_from_two_clients() {
    for requests in [4, 60] {
        let read = operation("read", "any", "GET /read/${users.name}/${client}", &json!({}));
        let mut scenario = Scenario::with_operations(&json!([read]));
        scenario.protocol()["client_setup"] = json!([step("GET /hello", &json!({}))]);
        scenario.add_file("users", USERS);
        scenario.plan["data"] = json!({ "users": { "order": "per_client" } });
        scenario.plan["load"] =
            json!({ "clients": 6, "requests": requests, "think": 0, "think_jitter": 0 });
        let api = RestApi::default();
        let file = scenario.run(&api).unwrap();
        let server = api.state();
        let pairs =
            BTreeSet::from_iter(server.requests_to("GET", "/read/").into_iter().map(|it| &it.path));
        let names = BTreeSet::from_iter(pairs.iter().map(|path| path.split('/').nth(2)));
        let has_note = file.health.warnings.iter().any(|it| it.kind == WarningKind::RowsRepeated);
        assert_eq!(
            (has_note, names.len() < pairs.len()),
            (requests > 4, requests > 4),
            "{pairs:?}"
        );
    }
}
