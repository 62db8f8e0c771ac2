//! A teardown keeps the account of a data file, unless the setup has created it.

use super::*;

const OF_FILE: &str = "${users.name}";
const OF_RUN: &str = "u-${run}";

fn with_password(request: &str, user: &str) -> Value {
    step(request, &json!({ "body": { "user": user, "password": "${users.password}" } }))
}

fn plain(request: &str) -> Value {
    step(request, &json!({}))
}

/// Whether the server gets the last request of the teardown.
fn is_sent(mut protocol: Value, teardown: &str) -> bool {
    let api = RestApi::default();
    api.respond_instead(|request, _| {
        let status = match request.path.split('/').nth(1) {
            Some("new") => 201,
            Some("taken") => 409,
            _ => 200,
        };
        Some((status, json!({ "cookies": ["session=Session-0"] })))
    });
    (protocol["title"], protocol["cookies"]) = ("Site".into(), true.into());
    if protocol["operations"].is_null() {
        protocol["operations"] =
            json!([operation("page", "any", "GET /page", &json!({ "pool": "none" }))]);
    }
    let mut scenario = Scenario::with_protocol(&protocol);
    scenario.add_file("users", b"name,password\nann,first-secret\nbob,second-secret\n");
    scenario.plan["data"] = json!({ "users": { "order": "per_client" } });
    scenario.plan["load"] = json!({ "clients": 2, "rate": 4, "warmup": 0, "duration": 1 });
    scenario.run(&api).unwrap();
    let (method, path) = teardown.split_once(' ').unwrap();
    !api.state().requests_to(method, path).is_empty()
}

/// One protocol for each place of the login.
fn list_protocols(before: &[Value], login: &Value, after: &Value, teardown: &str) -> [Value; 4] {
    let last = plain(teardown);
    let setup = [before, std::slice::from_ref(after)].concat();
    let with_login = [before, &[login.clone(), after.clone()]].concat();
    let in_load =
        json!({ "name": "login", "kind": "write", "pool": "none", "request": login["request"] });
    [
        json!({ "client_setup": with_login, "client_teardown": [last] }),
        json!({ "client_setup": setup, "login": login, "client_teardown": [last] }),
        json!({ "client_setup": setup, "operations": [in_load], "client_teardown": [last] }),
        json!({ "client_setup": setup, "client_teardown": [login, last] }),
    ]
}

#[test]
fn only_its_own_sign_up_shows_that_an_account_is_new() {
    for (before, user, expected) in [
        (vec![], OF_FILE, false),
        (vec![with_password("POST /users", OF_FILE)], OF_FILE, false),
        (vec![with_password("POST /new/users", OF_RUN)], OF_FILE, false),
        (vec![with_password("POST /new/users", OF_FILE)], OF_FILE, true),
        (vec![with_password("POST /users", OF_RUN)], OF_RUN, true),
    ] {
        for login in ["POST /login", "POST /check", "POST /new/tokens"] {
            let login = with_password(login, user);
            for after in ["GET /page", "POST /notes?title=${run}", "POST /new/notes"].map(plain) {
                for teardown in ["DELETE /me", "POST /me/unregister"] {
                    for protocol in list_protocols(&before, &login, &after, teardown) {
                        assert_eq!(is_sent(protocol.clone(), teardown), expected, "{protocol}");
                    }
                }
            }
        }
    }
}

#[test]
fn a_teardown_is_sent_if_it_is_not_meant_for_the_account() {
    let login = with_password("POST /login", OF_FILE);
    let sign_up = with_password("POST /users", OF_FILE);
    let for_token = with_password("POST /new/tokens", OF_FILE);
    let confirmation = with_password("POST /confirm", "me");
    let as_new_user = with_password("POST /login", OF_RUN);
    for (setup, teardown, expected) in [
        (json!([login, plain("PUT /cart")]), "DELETE /cart", true),
        (json!([login, plain("PUT /me")]), "DELETE /me", false),
        (json!([sign_up, login, plain("PUT /person")]), "DELETE /person", false),
        (json!([login, with_password("POST /sessions", OF_RUN)]), "DELETE /me", false),
        (json!([with_password("POST /new/auth", OF_FILE)]), "POST /new/auth/me/delete", false),
        (json!([for_token, login]), "DELETE /me", false),
        (json!([for_token]), "DELETE /new/tokens/current", true),
        (json!([login, as_new_user, confirmation]), "DELETE /me", true),
        (json!([as_new_user, login]), "DELETE /me", false),
    ] {
        let protocol = json!({ "client_setup": setup, "client_teardown": [plain(teardown)] });
        assert_eq!(is_sent(protocol, teardown), expected, "{setup}");
    }
}

#[test]
fn the_runs_teardown_keeps_the_account_too() {
    for (teardown, expected) in [("DELETE /me", false), ("POST /logout", true)] {
        let login = with_password("POST /login", OF_FILE);
        assert_eq!(
            is_sent(json!({ "login": login, "teardown": [plain(teardown)] }), teardown),
            expected
        );
    }
}

#[test]
fn a_teardown_logs_in_again_after_a_sign_up_has_found_the_account() {
    let mut sign_up = with_password("POST /taken/users", OF_FILE);
    sign_up["answers"] = json!([{ "status": "409", "class": "ok" }]);
    let login = with_password("POST /login", OF_FILE);
    assert!(is_sent(
        json!({ "client_setup": [sign_up], "client_teardown": [login] }),
        "POST /login"
    ));
}
