//! Which requests may end at the login form, wherever a plan sends them.

use super::*;

const FORM: &str = "application/x-www-form-urlencoded";

/// A protocol's login must not have a literal password.
const PASSWORD: &str = "password=${choice(right)}";
const OTHER_PASSWORD: &str = "password=${choice(other)}";

/// Every other path redirects to the login form.
fn start_site() -> RestApi {
    let api = RestApi::default();
    let mut count = 0;
    api.respond_instead(move |request, _| {
        count += 1;
        let record = json!({ "id": format!("Record{count}") });
        Some(match request.path.as_str() {
            "/enter" => (200, json!("<input type=password>")),
            "/check" | "/page" => (200, record),
            "/login" => (200, json!({ "id": "Token1234", "cookies": ["session=Session-0"] })),
            "/notes" => (303, json!({ "location": "/login" })),
            "/records" => (201, record),
            _ => (303, json!({ "location": "/enter" })),
        })
    });
    api
}

#[derive(Clone, Copy, Debug)]
enum Place {
    RunSetup,
    ClientSetup,
    LoneOperation,
    Flow,
    FlowWithLogin,
    ClientTeardown,
    RunTeardown,
}

const PLACES: [Place; 7] = [
    Place::RunSetup,
    Place::ClientSetup,
    Place::LoneOperation,
    Place::Flow,
    Place::FlowWithLogin,
    Place::ClientTeardown,
    Place::RunTeardown,
];

#[derive(Clone, Copy, Debug)]
enum ProtocolLogin {
    Absent,
    Token,
    Cookie,
}

const LOGINS: [ProtocolLogin; 3] =
    [ProtocolLogin::Absent, ProtocolLogin::Token, ProtocolLogin::Cookie];

/// It has another password than the scenario's own login.
fn add_login(protocol: &mut Value, login: ProtocolLogin) {
    let request = |body: &str| step("POST /login", &json!({ "type": FORM, "body": body }));
    match login {
        ProtocolLogin::Absent => {}
        ProtocolLogin::Token => {
            protocol["auth"] = json!({ "header": "Authorization" });
            protocol["login"] = request(OTHER_PASSWORD);
            protocol["login"]["token"] = json!({ "pointer": "/id" });
        }
        // Otherwise the clients would find the form for the run.
        ProtocolLogin::Cookie if protocol.get("setup").is_some() => {
            protocol["login"] = request(OTHER_PASSWORD);
        }
        ProtocolLogin::Cookie => {
            protocol["login"] = request(&format!("{OTHER_PASSWORD}&csrf=${{csrf}}"));
            let form =
                step("GET /enter", &json!({ "capture": { "csrf": { "regex": "<(input)" } } }));
            let others = protocol["client_setup"].as_array().cloned().unwrap_or_default();
            protocol["client_setup"] = [vec![form], others].concat().into();
        }
    }
}

fn scenario(place: Place, request: &str, options: &Value) -> Scenario {
    let id = json!({ "pointer": "/id" });
    let requests = [
        ("form", "GET /enter", json!({})),
        (
            "login",
            "POST /check",
            json!({ "type": FORM, "body": PASSWORD, "capture": { "own": id } }),
        ),
        ("page", "GET /page", json!({ "capture": { "read": id } })),
        ("create", "POST /records", json!({ "capture": { "created": id } })),
        ("tried", request, options.clone()),
    ];
    let steps = requests.each_ref().map(|(_, request, options)| step(request, options));
    let operations = requests.each_ref().map(|(name, request, options)| {
        let mut operation = operation(name, "any", request, options);
        operation["pool"] = "none".into();
        // Otherwise fwit repeats the login, and the cleanup has an extra session to end.
        operation["always_creates"] = (*name == "login").into();
        operation
    });
    let ([setup @ .., last_step], [.., tried]) = (&steps, &operations);
    let other = operation("other", "any", "GET /page", &json!({ "pool": "none" }));
    let names = requests.each_ref().map(|(name, ..)| name);
    let mut protocol = match place {
        Place::RunSetup => json!({ "setup": steps, "operations": [other] }),
        Place::ClientSetup => json!({ "client_setup": steps, "operations": [other] }),
        Place::LoneOperation => json!({ "client_setup": setup, "operations": [other, tried] }),
        Place::Flow => {
            json!({ "client_setup": setup, "operations": [tried], "flows": { "main": ["tried"] } })
        }
        Place::FlowWithLogin => json!({ "operations": operations, "flows": { "main": names } }),
        Place::ClientTeardown => {
            json!({ "client_setup": setup, "operations": [other], "client_teardown": [last_step] })
        }
        Place::RunTeardown => {
            json!({ "setup": setup, "operations": [other], "teardown": [last_step] })
        }
    };
    protocol["title"] = "Site".into();
    protocol["cookies"] = true.into();
    let mut scenario = Scenario::with_protocol(&protocol);
    scenario.plan["load"] = json!({ "clients": 1, "rate": 10, "warmup": 0, "duration": 3 });
    scenario
}

/// Returns the errors and the checks, or why the run did not start.
fn run(scenario: &Scenario, api: &RestApi) -> String {
    match scenario.run(api) {
        Ok(file) => json!([file.errors, file.checks]).to_string(),
        Err(error) => error.to_string(),
    }
}

fn assert_in_each_place(request: &str, options: &Value, fails: bool) {
    for login in LOGINS {
        assert_with_login(login, request, options, fails);
    }
}

fn assert_with_login(login: ProtocolLogin, request: &str, options: &Value, fails: bool) {
    let (method, path) = request.split_once(' ').unwrap();
    let prefix = path.split('$').next().unwrap();
    for place in PLACES {
        // A setup takes no consent.
        if matches!(place, Place::RunSetup | Place::ClientSetup)
            && options["changes_listed_records"] == true
        {
            continue;
        }
        let api = start_site();
        let mut scenario = scenario(place, request, options);
        add_login(scenario.protocol(), login);
        let report = run(&scenario, &api);
        let context = format!("{place:?}, {login:?}, {request}: {report}");
        assert!(!api.state().requests_to(method, prefix).is_empty(), "{context}");
        assert_eq!(report.contains("asks for a login"), fails, "{context}");
    }
}

#[test]
fn a_request_for_a_record_fails_at_the_form() {
    for (request, options) in [
        ("POST /talks/${created}/delete", json!({})),
        ("POST /sessions/${created}/guests", json!({})),
        ("POST /sessions/${created}/delete", json!({ "effect": "delete" })),
    ] {
        assert_in_each_place(request, &options, true);
    }
}

#[test]
fn a_logout_may_lead_to_the_form() {
    for request in [
        "POST /logout",
        "GET /logout/${read}",
        "POST /user/logout/confirm?form=${read}",
        "POST /session?_method=delete&csrf=${read}",
        "POST /sessions/revoke-all",
        "GET /session/destroy.php",
    ] {
        assert_in_each_place(request, &json!({}), false);
    }
    assert_in_each_place("GET /ucp.php?mode=logout", &json!({ "effect": "logout" }), false);
}

#[test]
fn a_plan_can_expect_the_form_after_any_request() {
    let options = json!({ "expect": { "header": "Location", "contains": "/enter" } });
    assert_in_each_place("POST /sessions/${created}/delete", &options, false);
}

#[test]
fn a_later_password_does_not_replace_the_protocols_login() {
    for password in [PASSWORD, OTHER_PASSWORD] {
        let mut scenario = scenario(Place::FlowWithLogin, "GET /private", &json!({}));
        let protocol = scenario.protocol();
        add_login(protocol, ProtocolLogin::Cookie);
        protocol["operations"][1]["request"]["body"] = password.into();
        protocol["flows"]["main"] = json!(["tried", "login", "form", "page", "create"]);
        let report = run(&scenario, &start_site());
        assert!(report.contains("asks for a login"), "{password}: {report}");
    }
}

#[test]
fn the_password_of_the_protocols_login_starts_another_session_after_a_logout() {
    let post = |path, body| step(&format!("POST {path}"), &json!({ "type": FORM, "body": body }));
    let mut scenario = scenario(Place::ClientSetup, "GET /page", &json!({}));
    scenario.protocol()["client_setup"] = json!([post("/records", PASSWORD)]);
    scenario.protocol()["client_teardown"] = json!([
        post("/logout", ""),
        post("/check", OTHER_PASSWORD),
        step("GET /private", &json!({}))
    ]);
    add_login(scenario.protocol(), ProtocolLogin::Cookie);
    let report = run(&scenario, &start_site());
    assert!(report.contains("GET /private") && report.contains("asks for a login"), "{report}");
}

#[test]
fn a_path_shows_the_login_page_if_no_client_has_read_the_form() {
    for place in [Place::Flow, Place::ClientTeardown] {
        let mut scenario = scenario(place, "POST /notes", &json!({}));
        let protocol = scenario.protocol();
        protocol["setup"] = std::mem::replace(&mut protocol["client_setup"], json!([]));
        assert!(run(&scenario, &start_site()).contains("asks for a login"), "{place:?}");
    }
}

#[test]
fn the_path_of_a_login_shows_its_form_without_a_read() {
    let password = json!({ "type": FORM, "body": PASSWORD });
    let login = step("POST /enter", &password);
    let write = step("POST /notes", &json!({}));
    for (mut protocol, request, error) in [
        (json!({ "login": login }), "POST /notes", "asks for a login"),
        (json!({ "client_setup": [login] }), "POST /notes", "asks for a login"),
        (json!({ "login": login, "client_setup": [write] }), "GET /page", "asks for a login"),
        (json!({ "setup": [login, write] }), "GET /page", "asks for a login"),
        (json!({ "login": login }), "POST /enter", "asks for the password again"),
    ] {
        let api = RestApi::default();
        api.respond_instead(|request, _| {
            Some(match request.path.as_str() {
                "/enter" if !request.body.ends_with(b"=right") => {
                    (200, json!("<input type=password>"))
                }
                "/notes" => (303, json!({ "location": "/enter" })),
                _ => (200, json!({ "cookies": ["session=Session-0"] })),
            })
        });
        let mut options = json!({ "pool": "none" });
        if request == "POST /enter" {
            (options["type"], options["body"]) = (FORM.into(), OTHER_PASSWORD.into());
        }
        protocol["operations"] = json!([operation("tried", "any", request, &options)]);
        (protocol["title"], protocol["cookies"]) = ("Site".into(), true.into());
        let report = run(&Scenario::with_protocol(&protocol), &api);
        assert!(report.contains(error), "{protocol}: {report}");
    }
}
