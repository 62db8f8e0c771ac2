//! Clients that sign up, log in, and finally delete their own accounts.

use super::*;

/// Its items are the accounts, and a token is its account's name. The account `old` exists, and a
/// sign-up with that name gets `status_of_old`.
fn start_site(status_of_old: u16) -> RestApi {
    let api = RestApi::default();
    api.state().items.insert("old".into(), Value::Null);
    api.respond_instead(move |request, accounts| {
        let name = request.json()["name"].as_str().unwrap_or_default().to_owned();
        let token = request.headers.get("x-token").cloned().unwrap_or_default();
        let status = match (request.method.as_str(), request.path.as_str()) {
            (_, "/register") => {
                accounts.insert(name.clone(), Value::Null).map_or(201, |_| status_of_old)
            }
            (_, "/login") if accounts.contains_key(&name) => 200,
            ("DELETE", _) => accounts.remove(&token).map_or(401, |_| 200),
            _ if accounts.contains_key(&token) => 200,
            _ => 401,
        };
        Some((status, json!({ "token": name })))
    });
    api
}

fn scenario(names: [&str; 3]) -> Scenario {
    let body = json!({ "name": "${users.name}", "password": "pw-${users.name}" });
    let accepts_existing =
        json!([{ "status": "409", "class": "ok" }, { "status": "422", "class": "ok" }]);
    let mut scenario = Scenario::with_protocol(&json!({
        "title": "Site",
        "auth": { "header": "X-Token" },
        "client_setup": [
            step("POST /register", &json!({ "body": body, "answers": accepts_existing })),
            step("PUT /theme", &json!({})),
        ],
        "login": step("POST /login", &json!({ "body": body, "token": { "pointer": "/token" } })),
        "client_teardown": [step("DELETE /me", &json!({}))],
        "operations": [operation("page", "any", "GET /page", &json!({ "pool": "none" }))],
    }));
    scenario.add_file("users", format!("name\n{}\n", names.join("\n")).as_bytes());
    scenario.plan["data"] = json!({ "users": { "order": "per_client" } });
    scenario.plan["load"]["entities"] = json!(names.len());
    scenario
}

#[track_caller]
fn assert_only_old_account_remains(api: &RestApi) {
    let server = api.state();
    assert_eq!(Vec::from_iter(server.items.keys()), ["old"]);
    assert!(server.requests_to("POST", "/register").iter().any(|request| request.status == 201));
}

#[test]
fn the_login_follows_the_sign_up() {
    let mut scenario = scenario(["ann", "bob", "eve"]);
    scenario.protocol()["client_setup"][0]["request"]["body"] = json!({ "name": "${users.name}", "credentials": [{ "type": "password", "value": "pw-${users.name}" }] });
    let api = start_site(409);
    assert_check(
        &scenario.run(&api).unwrap(),
        CheckKind::Cleanup,
        CheckStatus::Passed,
        "3 teardown",
    );
    assert_only_old_account_remains(&api);
}

#[test]
fn new_accounts_are_deleted_after_the_failure_of_another_client() {
    let api = start_site(400);
    let error = scenario(["old", "ann", "bob"]).run(&api).unwrap_err().to_string();
    assert!(error.contains("HTTP 400") && !error.contains("cleanup"), "{error}");
    assert_only_old_account_remains(&api);
}

#[test]
fn an_existing_account_is_kept_also_if_the_teardown_does_not_name_it() {
    let login = json!({ "body": { "name": "${users.name}" }, "capture": { "id": { "pointer": "/token" } } });
    for (teardown, status_of_old) in [("DELETE /me", 409), ("DELETE /me", 422)] {
        for names in [["old", "ann", "bob"], ["ann", "old", "bob"]] {
            let mut scenario = scenario(names);
            scenario.protocol()["client_setup"][1] = step("POST /login", &login);
            scenario.protocol()["client_teardown"] = json!([step(teardown, &json!({}))]);
            let api = start_site(status_of_old);
            scenario.trial(&api);
            scenario.run(&api).unwrap();
            assert_only_old_account_remains(&api);
        }
    }
}

#[test]
fn any_accepted_refusal_keeps_the_account() {
    let api = start_site(422);
    scenario(["old"; 3]).run(&api).unwrap();
    assert!(api.state().requests_to("DELETE", "/me").is_empty());
}

#[test]
fn a_new_record_of_an_existing_account_is_deleted() {
    let api = RestApi::default();
    api.respond_instead(|request, _| {
        Some((if request.path == "/register" { 409 } else { 201 }, json!({ "token": "t-7" })))
    });
    let mut scenario = scenario(["old"; 3]);
    scenario.protocol()["client_setup"][1] = step(
        "POST /users/${users.name}/keys",
        &json!({ "capture": { "id": { "pointer": "/token" } } }),
    );
    scenario.protocol()["client_teardown"] = json!(
        ["DELETE /users/${users.name}/keys/${id}", "DELETE /me"]
            .map(|request| step(request, &json!({})))
    );
    scenario.run(&api).unwrap();
    let server = api.state();
    let deleted = server.requests_to("DELETE", "/").into_iter().map(|request| &request.path);
    assert_eq!(Vec::from_iter(deleted), ["/users/old/keys/t-7"; 3]);
}

#[test]
fn a_stopped_trial_sends_no_operation_but_deletes_its_account() {
    let mut scenario = scenario(["ann", "bob", "eve"]);
    let complete = start_site(409);
    assert!(scenario.trial(&complete).problems.is_empty());
    scenario.stop_at = Some(complete.state().requests_to("POST", "/register")[0].at + Micros(1));

    let api = start_site(409);
    assert!(scenario.trial(&api).problems.concat().contains("stopped"));
    assert_only_old_account_remains(&api);
    assert!(api.state().requests_to("GET", "/page").is_empty());
}
