//! Clients that create their own API keys: setup, teardown and revocation.

use std::collections::{BTreeMap, BTreeSet};

use fwit_test_support::rest_api::ApiRequest;

use super::*;

const ROOT_KEY: &str = "root-secret";

fn scenario(clients: u32) -> Scenario {
    let mut scenario = Scenario::with_protocol(&json!({
        "title": "API",
        "auth": { "header": "X-Key" },
        "client_setup": [
            step("POST /keys", &json!({ "body": { "name": "${client}", "run": "${run}" }, "capture": { "client_key": { "pointer": "/key" } } })),
            step("POST /limits", &json!({ "body": { "key": "${client_key}" } })),
        ],
        "client_teardown": [step("POST /revoke", &json!({ "body": { "key": "${client_key}" } }))],
        "operations": [operation("get", "any", "GET /data", &json!({ "pool": "none" }))],
    }));
    (scenario.key, scenario.plan["load"]["entities"]) = (Some(ROOT_KEY), json!(clients));
    scenario
}

fn key_of(request: &ApiRequest) -> &str {
    request.headers.get("x-key").map_or("", String::as_str)
}

/// Its items are the valid keys. `first` may respond instead.
fn start_server(
    mut first: impl FnMut(&ApiRequest) -> Option<(u16, Value)> + Send + 'static,
) -> RestApi {
    let api = RestApi::default();
    api.respond_instead(move |request, keys| {
        if let Some(response) = first(request) {
            return Some(response);
        }
        let refusal = (401, json!({ "error": format!("unknown key {}", key_of(request)) }));
        Some(match request.path.as_str() {
            "/data" if keys.contains_key(key_of(request)) => (200, json!({})),
            "/data" => refusal,
            _ if key_of(request) != ROOT_KEY => refusal,
            "/keys" => {
                let key = format!("Secret-of-{}-end", request.json()["name"].as_str()?);
                keys.insert(key.clone(), Value::Null);
                (200, json!({ "key": key }))
            }
            "/revoke" => (
                if keys.remove(request.json()["key"].as_str()?).is_some() { 200 } else { 404 },
                json!({}),
            ),
            _ => (200, json!({})),
        })
    });
    api
}

/// Each key that was created is deleted, and nothing else is. Returns their number.
#[track_caller]
fn assert_all_keys_deleted(api: &RestApi) -> usize {
    let server = api.state();
    let created =
        server.requests_to("POST", "/keys").iter().filter(|request| request.status == 200).count();
    let deletes = Vec::from_iter(
        server
            .requests_to("POST", "/revoke")
            .iter()
            .map(|request| request.status)
            .filter(|status| *status != 429),
    );
    assert_eq!((server.items.len(), deletes), (0, vec![200; created]));
    created
}

fn requests_by_key(api: &RestApi) -> BTreeMap<String, usize> {
    let mut counts = BTreeMap::new();
    for request in api.state().requests_to("GET", "/data") {
        *counts.entry(key_of(request).to_owned()).or_default() += 1;
    }
    counts
}

#[test]
fn clients_of_all_stages_are_set_up_before_the_load_and_unmeasured() {
    let api = start_server(|_| None);
    let mut scenario = scenario(1);
    scenario.plan["load"]["stages"] = json!([{ "clients": 2, "duration": 1, "ramp": "step" }, { "clients": 40, "duration": 2, "ramp": "step" }]);
    let file = scenario.run(&api).unwrap();
    assert_eq!((assert_all_keys_deleted(&api), requests_by_key(&api).len()), (40, 40));
    assert_check(&file, CheckKind::Cleanup, CheckStatus::Passed, "");
    let server = api.state();
    let setups = server.requests_to("POST", "/keys");
    let reads = server.requests_to("GET", "/data");
    assert_eq!(file.totals["get"].ok, reads.len() as u64);
    assert!(server.requests_to("POST", "/limits").iter().all(|step| step.at < reads[0].at));
    let concurrent = setups.iter().filter(|step| step.at == setups[0].at).count();
    assert!((2..=16).contains(&concurrent), "{concurrent}");
}

#[test]
fn arrivals_take_the_identities_in_turn() {
    let api = start_server(|_| None);
    let mut scenario = scenario(7);
    scenario.plan["load"] = json!({ "clients": 7, "rate": 70, "warmup": 0, "duration": 3 });
    scenario.run(&api).unwrap();
    let counts = BTreeSet::from_iter(requests_by_key(&api).into_values());
    assert_eq!(requests_by_key(&api).len(), 7);
    assert!(counts.last().unwrap() - counts.first().unwrap() <= 1, "{counts:?}");
}

#[test]
fn a_failed_setup_names_its_cause_and_only_created_keys_are_deleted() {
    for (path, nth) in [("/keys", 1), ("/keys", 25), ("/limits", 1), ("/limits", 25)] {
        let mut count = 0;
        let api = start_server(move |request| {
            count += u32::from(request.path == path);
            (request.path == path && count == nth)
                .then(|| (403, json!({ "error": format!("quota of {}", request.json()) })))
        });
        let error = scenario(60).run(&api).unwrap_err().to_string();
        assert!(
            error.contains(path) && error.contains("403: quota") && !error.contains("Secret-of"),
            "{error}"
        );
        assert!((1..60).contains(&assert_all_keys_deleted(&api)));
        assert!(requests_by_key(&api).is_empty());
    }
}

#[test]
fn keys_are_deleted_after_a_stop() {
    // During the setup, and during the load.
    for (stop_at, is_complete) in [(Micros(1), false), (Micros(2_000_000), true)] {
        let api = start_server(|_| None);
        let mut scenario = scenario(5_000);
        (scenario.stop_at, scenario.plan["load"]["think_ms"]) = (Some(stop_at), json!(5_000));
        scenario.plan["load"]["duration_s"] = json!(60);
        drop(scenario.run(&api));
        assert_eq!(assert_all_keys_deleted(&api) == 5_000, is_complete);
    }
}

#[test]
fn setups_and_teardowns_obey_a_rate_limit() {
    let mut per_second = BTreeMap::<u64, u32>::new();
    let api = start_server(move |request| {
        let count = per_second.entry(request.at.0 / 1_000_000).or_default();
        *count += u32::from(request.method == "POST");
        (request.method == "POST" && *count > 10).then(|| (429, json!({ "retry_after": 1 })))
    });
    scenario(50).run(&api).unwrap();
    assert_eq!(assert_all_keys_deleted(&api), 50);
    let refused = api.state().requests.iter().filter(|request| request.status == 429).count();
    assert!((1..300).contains(&refused), "{refused}");
}

#[test]
fn a_failed_teardown_is_reported() {
    let api = start_server(|request| {
        (request.json()["key"] == "Secret-of-2-end" && request.path == "/revoke")
            .then(|| (403, request.json()))
    });
    let file = scenario(4).run(&api).unwrap();
    assert_check(
        &file,
        CheckKind::Cleanup,
        CheckStatus::NotChecked,
        "the teardown of 1 client failed",
    );
    assert!(!json!(file).to_string().contains("Secret-of"));
}

#[test]
fn the_key_of_the_run_is_never_deleted() {
    let api = start_server(|request| {
        (request.path == "/keys").then(|| (200, json!({ "key": ROOT_KEY })))
    });
    let error = scenario(3).run(&api).unwrap_err().to_string();
    assert!(error.contains("the run's own key"), "{error}");
    assert!(api.state().requests_to("POST", "/revoke").is_empty());
}

#[test]
fn a_revoked_key_must_stop_working_at_every_node_within_five_seconds() {
    for (cached_s, status) in
        [(0.0, CheckStatus::Passed), (4.0, CheckStatus::Passed), (60.0, CheckStatus::Failed)]
    {
        let mut revoked_at = None;
        let api = start_server(move |request| {
            if request.path == "/revoke" {
                revoked_at.get_or_insert(request.at);
            }
            let is_cached = request.at < revoked_at? + Micros::from_secs(cached_s);
            (is_cached && request.path == "/data" && request.headers["host"] == "http://c:1")
                .then(|| (200, json!({})))
        });
        let mut scenario = scenario(6);
        scenario.plan["chaos"] = json!(["at 1s: revoke a client"]);
        let file = scenario.run(&api).unwrap();
        assert_check(&file, CheckKind::Revocation, status, "five seconds");
        assert_check(&file, CheckKind::Fault, CheckStatus::Passed, "");
        assert_eq!(
            (assert_all_keys_deleted(&api), file.errors.len(), file.censored.len()),
            (6, 0, 0)
        );
    }
}

#[test]
fn a_node_that_remembers_keys_is_named_whichever_node_the_client_uses() {
    for (index, host) in ["http://a:1", "http://b:1", "http://c:1"].into_iter().enumerate() {
        let mut is_revoked = false;
        let mut seen = BTreeSet::new();
        let api = start_server(move |request| {
            is_revoked |= request.path == "/revoke";
            if request.path != "/data" || request.headers["host"] != host {
                return None;
            }
            if !is_revoked {
                seen.insert(key_of(request).to_owned());
            }
            seen.contains(key_of(request)).then(|| (200, json!({})))
        });
        let mut scenario = scenario(6);
        scenario.plan["chaos"] = json!(["at 1s: revoke a client"]);
        let file = scenario.run(&api).unwrap();
        let place = format!("with “get” at {}", file.nodes[index].name);
        assert_check(&file, CheckKind::Revocation, CheckStatus::Failed, &place);
    }
}

#[test]
fn a_teardown_that_finds_nothing_is_no_success() {
    let mut scenario = scenario(2);
    scenario.protocol()["client_teardown"] = json!([step("DELETE /wrong/${client}", &json!({}))]);
    let api = start_server(|request| (request.method == "DELETE").then_some((404, Value::Null)));
    assert_check(&scenario.run(&api).unwrap(), CheckKind::Cleanup, CheckStatus::NotChecked, "404");
}

#[test]
fn a_refused_setup_asks_for_a_key_only_if_none_was_given() {
    for key in [None, Some("wrong")] {
        let scenario = Scenario { key, ..scenario(2) };
        let error = scenario.run(&start_server(|_| None)).unwrap_err().to_string();
        assert!(error.contains("HTTP 401"), "{error}");
        assert_eq!(error.contains("--key-env"), key.is_none(), "{error}");
    }
}

/// Three clients create an account at this path, and give it a role. The account `old` exists.
fn accounts_scenario(path: &str, status_of_old: u16, status_of_role: u16) -> (Scenario, RestApi) {
    let api = RestApi::default();
    api.state().items.insert("old".into(), Value::Null);
    api.respond_instead(move |request, accounts| {
        let status = match request.method.as_str() {
            "POST" => accounts
                .insert(request.json()["name"].as_str()?.into(), Value::Null)
                .map_or(201, |_| status_of_old),
            "DELETE" => accounts.remove(request.path.strip_prefix("/users/")?).map_or(404, |_| 200),
            "PUT" => status_of_role,
            _ => 200,
        };
        Some((status, json!({})))
    });
    let create = json!({ "body": { "name": "${users.name}" }, "answers": [{ "status": "409", "class": "ok" }] });
    let mut scenario = scenario(3);
    scenario.protocol()["client_setup"] = json!([
        step(&format!("POST {path}"), &create),
        step("PUT /roles/${users.name}", &json!({}))
    ]);
    scenario.protocol()["client_teardown"] =
        json!([step("DELETE /users/${users.name}", &json!({}))]);
    scenario.add_file("users", b"name\nann\nold\nbob\n");
    scenario.plan["data"] = json!({ "users": { "order": "per_client" } });
    (scenario, api)
}

/// Returns the remaining accounts, and the run's error.
fn create_accounts(path: &str, status_of_old: u16, status_of_role: u16) -> (Vec<String>, String) {
    let (scenario, api) = accounts_scenario(path, status_of_old, status_of_role);
    let error = scenario.run(&api).err().map(|error| error.to_string()).unwrap_or_default();
    let accounts = api.state().items.keys().cloned().collect();
    (accounts, error)
}

#[test]
fn a_teardown_deletes_the_new_accounts_or_says_that_they_may_remain() {
    for (path, status_of_role) in [("/users", 200), ("/users", 403), ("/enrol", 200)] {
        let (accounts, _) = create_accounts(path, 409, status_of_role);
        assert_eq!(accounts, ["old"], "{path} {status_of_role}");
    }
    let (accounts, error) = create_accounts("/enrol", 409, 403);
    assert_eq!(accounts, ["ann", "bob", "old"]);
    assert!(error.contains("was not sent for 2 clients"), "{error}");
}

#[test]
fn a_trial_keeps_an_account_whose_create_was_refused() {
    for name in ["ann", "old"] {
        let (mut scenario, api) = accounts_scenario("/users", 409, 200);
        scenario.inputs.files[0].bytes = format!("name\n{name}\nbob\neve\n").as_bytes().into();
        let notes = scenario.trial(&api).notes.join(" ");
        assert_eq!(Vec::from_iter(api.state().items.keys()), ["old"], "{name}");
        assert_eq!(notes.contains("may have existed before"), name == "old", "{notes}");
        assert!(scenario.prepare().0.has_unguarded_change());
    }
    let api = start_server(|_| None);
    scenario(3).trial(&api);
    assert_eq!(assert_all_keys_deleted(&api), 1);
}

#[test]
fn a_client_whose_account_existed_is_never_counted_as_revoked() {
    for (clients, expected) in [(2, vec![]), (3, vec![2])] {
        let (mut scenario, api) = accounts_scenario("/users", 409, 200);
        scenario.plan["load"]["entities"] = json!(clients);
        scenario.plan["chaos"] = json!(["at 1s: revoke a client", "at 2s: revoke a client"]);
        let file = scenario.run(&api).unwrap();
        let revocations = file.faults.iter().flat_map(|fault| &fault.revocations);
        assert_eq!(Vec::from_iter(revocations.map(|revoked| revoked.client)), expected);
        assert_eq!(file.faults[0].error.is_some(), expected.is_empty());
    }
}

#[test]
fn a_trial_shows_the_keys_header_only_for_requests_that_had_it() {
    let login = "login: {request: {method: POST, path: /token}, token: {pointer: /key}}";
    for fields in [
        "cookies: true",
        "client_setup: [{post: /keys, capture: {client_key: /key}}]",
        "client_setup: [{post: /keys, headers: {Authorization: 'Bearer ${client}'}}]",
        login,
    ] {
        for key in [None, Some("key-of-the-run")] {
            let api = RestApi::default();
            api.respond_instead(|_, _| Some((200, json!({ "key": "key-of-the-client" }))));
            let auth = "auth: {header: Authorization, prefix: 'Bearer '}";
            let yaml = format!("{auth}\n{fields}\nsteps: [{{get: /notes}}]");
            let report = Scenario { key, ..Scenario::from_short_form(&yaml) }.trial(&api);
            for (method, path) in [("POST", "/keys"), ("GET", "/notes")] {
                let state = api.state();
                let received = state.requests_to(method, path).into_iter();
                let received = received.filter(|sent| sent.headers.contains_key("authorization"));
                let steps = report.steps.iter().filter(|step| step.request.ends_with(path));
                let headers = steps.flat_map(|step| &step.headers);
                let shown = headers.filter(|(name, _)| name == "Authorization");
                assert_eq!(shown.count(), received.count(), "{path}, {fields}, {key:?}");
            }
        }
    }
}
