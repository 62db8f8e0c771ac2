//! A web application with a login form, a CSRF token and session cookies.

use std::collections::BTreeSet;

use fwit_test_support::rest_api::ApiRequest;

use super::*;

const FORM: &str = "application/x-www-form-urlencoded";
const PASSWORD_FIELD: &str = "<input type=password>";

fn cookie<'a>(request: &'a ApiRequest, name: &str) -> Option<&'a str> {
    let mut cookies = request.headers.get("cookie")?.split("; ");
    cookies.find_map(|cookie| cookie.strip_prefix(name)?.strip_prefix('='))
}

/// A session lasts `lifetime_s`. Without one, every page redirects to the form.
fn start_site(lifetime_s: f64) -> RestApi {
    let api = RestApi::default();
    let mut forms = 0;
    let mut expiries = Vec::new();
    api.respond_instead(move |request, _| {
        let session = cookie(request, "session").and_then(|id| id.strip_prefix("Session-")?.parse::<usize>().ok());
        let is_logged_in = session.is_some_and(|id| expiries[id] > request.at);
        Some(match (request.method.as_str(), request.path.as_str()) {
            ("GET", "/login") => {
                forms += 1;
                let token = cookie(request, "csrf").map_or(format!("Token{forms}x"), Into::into);
                (200, json!({ "html": format!("<input name=csrf value={token}>{PASSWORD_FIELD}"), "cookies": [format!("csrf={token}")] }))
            }
            ("POST", "/login") => {
                let body = String::from_utf8_lossy(&request.body);
                if !body.ends_with(&format!("&csrf={}", cookie(request, "csrf").unwrap_or("none"))) {
                    return Some((403, json!("CSRF check failed")));
                }
                if !body.contains("password=p%26w") {
                    return Some((200, json!(PASSWORD_FIELD)));
                }
                expiries.push(request.at + Micros::from_secs(lifetime_s));
                (302, json!({ "location": "/home", "cookies": [format!("session=Session-{}; HttpOnly", expiries.len() - 1)] }))
            }
            _ if is_logged_in => (200, json!({})),
            _ => (302, json!({ "location": "/login" })),
        })
    });
    api
}

/// The form is sent by the `login`, or by a step of `client_setup`.
fn scenario(has_login: bool, second_password: &str) -> Scenario {
    let form = step(
        "GET /login",
        &json!({ "capture": { "csrf": { "regex": "name=csrf value=([^>]+)" } } }),
    );
    let post = step(
        "POST /login",
        &json!({ "type": FORM, "body": "user=${users.name}&password=${users.password}&csrf=${csrf}" }),
    );
    let mut scenario = Scenario::with_protocol(&json!({
        "version": 3, "title": "Site", "cookies": true,
        "client_setup": if has_login { json!([form]) } else { json!([form, post]) },
        "login": has_login.then_some(post),
        "operations": [operation("page", "any", "GET /page", &json!({ "pool": "none" }))],
    }));
    scenario
        .add_file("users", format!("name,password\nann,p&w\nbob,{second_password}\n").as_bytes());
    scenario.plan["data"] = json!({ "users": { "order": "per_client" } });
    scenario
}

#[test]
fn each_client_logs_in_through_the_form_and_keeps_its_session() {
    for has_login in [false, true] {
        let api = start_site(100.0);
        let file = scenario(has_login, "p&w").run(&api).unwrap();
        let server = api.state();
        let pages = server.requests_to("GET", "/page");
        let sessions = BTreeSet::from_iter(
            pages
                .iter()
                .map(|page| (cookie(page, "session").unwrap(), cookie(page, "csrf").unwrap())),
        );
        assert_eq!((sessions.len(), server.requests_to("GET", "/home").len()), (6, 6));
        assert!(pages.iter().all(|page| page.status == 200));
        assert_eq!(file.totals["page"].ok, pages.len() as u64);
    }
}

#[test]
fn a_refused_form_stops_the_run_with_its_cause() {
    for has_login in [false, true] {
        let api = start_site(100.0);
        let error = scenario(has_login, "guessed").run(&api).unwrap_err().to_string();
        assert!(
            error.contains("asks for the password again") && !error.contains("guessed"),
            "{error}"
        );
        assert!(api.state().requests_to("GET", "/page").is_empty());
    }
}

#[test]
fn a_refused_form_leaves_something_behind_only_if_it_may_be_a_sign_up() {
    for (teardown, may_remain) in [("POST /logout", false), ("DELETE /users/${users.name}", true)] {
        let mut scenario = scenario(false, "guessed");
        scenario.protocol()["client_teardown"] = json!([step(teardown, &json!({}))]);
        let error = scenario.run(&start_site(100.0)).unwrap_err().to_string();
        assert!(error.contains("asks for the password again"), "{error}");
        assert_eq!(error.contains("what it created may remain"), may_remain, "{error}");
    }
}

#[test]
fn a_teardown_of_an_id_from_a_read_is_neither_announced_as_a_risk_nor_sent() {
    let api = start_site(100.0);
    let mut scenario = scenario(false, "p&w");
    scenario.protocol()["client_teardown"] = json!([step("DELETE /notes/${csrf}", &json!({}))]);
    assert!(!scenario.prepare().0.has_unguarded_change());
    scenario.run(&api).unwrap();
    assert!(api.state().requests_to("DELETE", "/").is_empty());
}

#[test]
fn a_rule_decides_about_a_login() {
    let mut scenario = scenario(true, "p&w");
    scenario.protocol()["login"]["answers"] = json!([{ "status": "302", "class": "rejected" }]);
    let error = scenario.run(&start_site(100.0)).unwrap_err().to_string();
    assert!(error.contains("was rejected with “a redirect"), "{error}");
}

#[test]
fn a_login_that_is_redirected_to_a_refusal_names_its_rule() {
    for has_login in [false, true] {
        let mut scenario = scenario(has_login, "p&w");
        let when = json!({ "header": "Location", "contains": "/home" });
        let post =
            scenario.protocol().pointer_mut(if has_login { "/login" } else { "/client_setup/1" });
        post.unwrap()["answers"] = json!([{ "status": "302", "when": when, "class": "rejected" }]);
        let error = scenario.run(&start_site(100.0)).unwrap_err().to_string();
        assert!(error.contains("matches the rule") && error.contains("/home"), "{error}");
    }
}

#[test]
fn an_error_names_the_rule_that_has_matched() {
    let mut scenario = scenario(true, "p&w");
    scenario.protocol()["operations"][0]["answers"] = json!([
        { "when": { "contains": "Sorry" }, "class": "rejected" },
        { "when": { "smaller_than": 50 }, "class": "rejected" },
    ]);
    let file = scenario.run(&start_site(100.0)).unwrap();
    let text = &file.errors[0].text;
    assert!(text.starts_with(r#"HTTP 200 matches the rule {"when":{"smaller_than":50}"#), "{text}");
}

#[test]
fn a_session_with_a_lifetime_is_renewed_in_time() {
    let api = start_site(5.0);
    let mut scenario = scenario(true, "p&w");
    (scenario.protocol()["login"]["lifetime_s"], scenario.plan["load"]["duration_s"]) =
        (json!(5), json!(20));
    scenario.run(&api).unwrap();
    assert!(api.state().requests_to("GET", "/page").iter().all(|page| page.status == 200));
}

#[test]
fn cookies_reach_no_other_origin() {
    let api = RestApi::default();
    api.respond_instead(|request, _| match request.path.as_str() {
        "/start" => Some((200, json!({ "cookies": ["session=Session-0"] }))),
        _ => (request.headers["host"] != "http://other:1")
            .then(|| (307, json!({ "location": "http://other:1/page" }))),
    });
    let mut scenario = scenario(false, "");
    (
        scenario.protocol()["client_setup"],
        scenario.protocol()["operations"][0]["request"]["path"],
    ) = (json!([step("GET /start", &json!({}))]), json!("/page?user=${users.name}"));
    scenario.run(&api).unwrap();
    let server = api.state();
    assert!(server.requests.iter().any(|request| cookie(request, "session").is_some()));
    assert!(server.requests.iter().all(|request| request.headers["host"] != "http://other:1"
        || !request.headers.contains_key("cookie")));
}

#[test]
fn a_logout_that_only_clears_the_cookie_is_no_revocation() {
    let api = RestApi::default();
    api.respond_instead(|request, _| match request.path.as_str() {
        "/login" => Some((200, json!({ "cookies": ["session=Session-0"] }))),
        "/logout" => Some((200, json!({ "cookies": ["session=; Max-Age=0"] }))),
        _ => cookie(request, "session").is_none().then_some((401, Value::Null)),
    });
    let mut scenario = scenario(false, "");
    scenario.protocol()["client_setup"] =
        json!([step("POST /login", &json!({ "body": "${users.name}" }))]);
    scenario.protocol()["client_teardown"] = json!([step("POST /logout", &json!({}))]);
    scenario.plan["chaos"] = json!(["at 1s: revoke a client"]);
    assert_check(
        &scenario.run(&api).unwrap(),
        CheckKind::Revocation,
        CheckStatus::Failed,
        "still had access",
    );
}

/// After its logout, the only operation of a client is redirected to the form.
fn revocation_scenario(method: &str) -> (Scenario, RestApi) {
    let api = RestApi::default();
    let mut logged_out = None;
    api.respond_instead(move |request, _| {
        let (path, client) = request.path.rsplit_once('/')?;
        if path == "/logout" {
            logged_out = Some(client.to_owned());
        }
        let is_refused = path == "/page" && logged_out.as_deref() == Some(client);
        Some(if is_refused { (302, json!({ "location": "/login" })) } else { (200, json!({})) })
    });
    let mut scenario = Scenario::with_operations(&json!([operation(
        "page",
        "any",
        &format!("{method} /page/${{client}}"),
        &json!({})
    )]));
    scenario.protocol()["client_teardown"] = json!([step("POST /logout/${client}", &json!({}))]);
    scenario.plan["chaos"] = json!(["at 1s: revoke a client"]);
    (scenario, api)
}

#[test]
fn writes_that_end_at_the_form_are_refusals_and_do_not_lower_the_rate() {
    let (mut scenario, api) = revocation_scenario("POST");
    scenario.plan["load"] = json!({ "clients": 2, "rate": 50, "warmup": 0, "duration": 10 });
    let file = scenario.run(&api).unwrap();
    assert_check(&file, CheckKind::Revocation, CheckStatus::Passed, "");
    assert!(!json!(file.health).to_string().contains("not sustained"));
}

#[test]
fn the_redirects_of_a_revoked_client_are_listed_but_fail_no_check() {
    let (scenario, api) = revocation_scenario("GET");
    let file = scenario.run(&api).unwrap();
    assert_eq!(file.traffic.redirect_chains[0].target, "/login");
    assert!(
        file.checks.iter().all(|check| check.status != CheckStatus::Failed),
        "{:?}",
        file.checks
    );
}

#[test]
fn a_record_below_sessions_is_not_deleted_by_a_request_that_ends_at_the_login_form() {
    let by_field = json!({ "type": FORM, "body": "action=logout" });
    for (teardown, status) in [
        (step("POST /sessions/7/guests/${run}/delete", &json!({})), CheckStatus::NotChecked),
        (step("POST /sessions/current/delete", &json!({})), CheckStatus::Passed),
        (step("POST /index.php", &by_field), CheckStatus::Passed),
    ] {
        let mut scenario = scenario(false, "p&w");
        scenario.protocol()["client_teardown"] = json!([teardown]);
        let file = scenario.run(&start_site(2.0)).unwrap();
        assert_check(&file, CheckKind::Cleanup, status, "teardown");
    }
}

#[test]
fn a_teardown_that_ends_at_the_login_form_is_no_success_unless_it_logs_out() {
    for (request, lifetime_s, status) in [
        ("POST /account/delete", 100.0, CheckStatus::Passed),
        ("POST /account/delete", 2.0, CheckStatus::NotChecked),
        ("POST /logout", 2.0, CheckStatus::Passed),
        ("POST /session/${users.name}/delete", 2.0, CheckStatus::Passed),
    ] {
        let mut scenario = scenario(false, "p&w");
        // No setup has created the accounts.
        let consent = json!({ "changes_listed_records": request != "POST /logout" });
        scenario.protocol()["client_teardown"] = json!([step(request, &consent)]);
        let file = scenario.run(&start_site(lifetime_s)).unwrap();
        assert_check(&file, CheckKind::Cleanup, status, "teardown");
    }
}

#[test]
fn a_teardown_fails_at_the_login_form_even_beside_a_logout_or_a_login() {
    let delete = step("POST /notes/${run}/delete", &json!({}));
    let logout = step("POST /logout", &json!({}));
    let page = step("GET /page", &json!({}));
    let login = scenario(false, "p&w").protocol()["client_setup"][1].clone();
    for (teardown, status) in [
        (json!([logout, delete]), CheckStatus::NotChecked),
        (json!([delete, login]), CheckStatus::NotChecked),
        (json!([logout, page]), CheckStatus::Passed),
        (json!([logout, login, delete]), CheckStatus::Passed),
    ] {
        let mut scenario = scenario(false, "p&w");
        scenario.protocol()["client_teardown"] = teardown;
        let file = scenario.run(&start_site(2.0)).unwrap();
        assert_check(&file, CheckKind::Cleanup, status, "teardown");
    }
}

#[test]
fn a_renewal_fetches_the_csrf_tokens_that_each_login_replaces() {
    let api = RestApi::default();
    let mut logins = 0;
    api.respond_instead(move |request, _| {
        let token = cookie(request, "csrf").unwrap_or("First").to_owned();
        if request.method == "GET" {
            return Some((200, json!({ "html": format!("<input name=csrf value={token}>") })));
        }
        if !request.body.ends_with(format!("csrf={token}").as_bytes()) {
            return Some((403, json!("CSRF check failed")));
        }
        logins += 1;
        Some((200, json!({ "cookies": [format!("csrf=Token{logins}x")] })))
    });
    let mut scenario = scenario(true, "p&w");
    let home = step("GET /home", &json!({ "capture": { "later": { "cookie": "csrf" } } }));
    scenario.protocol()["client_setup"].as_array_mut().unwrap().push(home);
    scenario.protocol()["client_teardown"] =
        json!([step("POST /logout", &json!({ "type": FORM, "body": "csrf=${later}" }))]);
    scenario.protocol()["login"]["lifetime_s"] = json!(5);
    scenario.plan["load"]["duration_s"] = json!(10);
    let file = scenario.run(&api).unwrap();
    assert_check(&file, CheckKind::Login, CheckStatus::Passed, "18 logins");
    assert_check(&file, CheckKind::Cleanup, CheckStatus::Passed, "6 teardown");
}

#[test]
fn each_pass_begins_with_the_cookies_of_the_login_and_of_its_clients_setup() {
    let flow = "steps: [{get: '/feed/${client}'}, {get: /next}]";
    let mix = "steps: [{get: '/feed/${client}'}]\nmix: {get_feed: 1}";
    for (steps, cookies) in [(flow, ""), (mix, ""), (flow, "cookies: false")] {
        let mut scenario = Scenario::from_short_form(&format!(
            "load: {{clients: 2, rate: 20, arrivals: constant, duration: 1s, warmup: 0}}
auth: {{header: X-Token}}
login: {{request: {{method: POST, path: /login, body: '${{password}}'}}, token: {{pointer: /token}}}}
client_setup: [{{post: '/hello/${{client}}'}}]
{steps}
{cookies}"
        ));
        scenario.key = Some(CREDENTIALS);
        let api = RestApi::default();
        api.state().delays.insert("/next".into(), Micros(200_000));
        api.respond_instead(|request, _| {
            let cookie = match request.path.strip_prefix("/hello/") {
                Some(client) => format!("own={client}; Path=/"),
                None if request.path == "/login" => "login=1; Path=/".into(),
                None => "visit=1; Path=/".into(),
            };
            Some((200, json!({ "token": "t", "cookies": [cookie] })))
        });
        scenario.run(&api).unwrap();
        scenario.trial(&api);
        let server = api.state();
        let feeds = server.requests_to("GET", "/feed/");
        assert_eq!(feeds.len(), 21, "passes must not wait for each other");
        for feed in feeds {
            let expected = cookies.is_empty().then(|| format!("login=1; own={}", &feed.path[6..]));
            assert_eq!(feed.headers.get("cookie"), expected.as_ref(), "{steps}");
        }
    }
}
