//! What the short form sends, and which responses count as successes.

use super::*;

const LOAD: &str = "load: {clients: 1, think: 1s, duration: 20s}\n";

/// `/enter` has the login form, which posts to `/check`.
fn start_site() -> RestApi {
    let api = RestApi::default();
    api.respond_instead(|request, _| {
        let redirect = |target: &str| (302, json!({ "location": target }));
        Some(match request.path.split('?').next().unwrap() {
            "/profile" if request.method == "POST" => redirect("/profile"),
            "/admin" => redirect("/admin/login"),
            "/enter" | "/admin/login" | "/profile" | "/settings" => {
                (200, json!("<input type=password>"))
            }
            "/check" | "/signin" if request.body.ends_with(b"=right") => {
                (302, json!({ "location": "/home", "cookies": ["id=member"] }))
            }
            "/check" | "/signin" | "/register" => redirect("/enter"),
            "/logout" => (302, json!({ "location": "/enter", "cookies": ["id=; Max-Age=0"] })),
            "/home" if !request.headers.contains_key("cookie") => redirect("/enter"),
            "/twice" => redirect("/private"),
            "/private" => redirect("/login"),
            "/pay" => redirect("/checkout/sessions/7"),
            "/save" => redirect("/result?back=/save"),
            "/away" => redirect("http://elsewhere:1/done"),
            "/gone" => (404, json!({})),
            "/broken" => (503, json!({ "error": "busy" })),
            _ => (
                200,
                json!({ "n": 3, "digits": "3", "list": [1], "empty": "", "message": "Hello" }),
            ),
        })
    });
    api
}

#[test]
fn loads_and_trials_agree_on_what_fails() {
    let login =
        |password| format!("{{get: /enter}}, {{post: /check, form: {{password: {password}}}}}");
    for (steps, error) in [
        ("{post: /a, expect: {status: 201}}", "expected status 201, got HTTP 200: Hello"),
        ("{post: /a, expect: {status: 201}, capture: {id: /id}}", "expected status 201"),
        ("{post: /a, expect: {status: [200, 201], contains: Hello}}", ""),
        ("{get: /a, expect: {contains: Bye}}", "expected the body to contain “Bye”, got HTTP 200"),
        ("{get: /a, expect: {pointer: /n, is: 4}}", "expected /n to be 4, got HTTP 200: 3"),
        ("{get: /gone, expect: {status: 404}}", ""),
        ("{get: /broken, expect: {contains: busy}}", "HTTP 503"),
        ("{get: /broken, expect: {pointer: /n, is: 3}}", "HTTP 503: busy"),
        ("{get: /broken, expect: {status: 503, pointer: /n, is: 3}}", "HTTP 503: no such value"),
        ("{post: /a, expect: {status: 3xx}}", "expected a redirect (3xx), got HTTP 200"),
        ("{post: /pay, expect: {status: 302, contains: Hello}}", ""),
        ("{post: /away, expect: {status: 302}}", ""),
        ("{get: /private, expect: {header: Location, contains: /login}}", ""),
        ("{delete: /private, expect: {header: Location, contains: /login}}", ""),
        ("{post: /twice, expect: {header: Location, contains: /login}}", ""),
        (
            "{get: /private, expect: {header: Location, contains: /home}}",
            "expected the header Location",
        ),
        (
            "{delete: /private, expect: {header: Location, contains: /home}}",
            "expected the header Location",
        ),
        (
            "{post: /twice, expect: {header: Location, contains: /private}}",
            "expected the header Location",
        ),
        ("{get: /pay, capture: {n: {location: 'sessions/(7)'}}}, {get: '/b/${n}'}", ""),
        ("{post: /away}", "not followed"),
        ("{post: /private, expect: {status: 302}}", "redirected to /login"),
        ("{get: /a, capture: {x: /empty}}, {post: /b, form: {state: '${x}'}}", ""),
        ("{get: /a, capture: {x: /empty}}, {get: '/b/${x}'}", "“x” is empty"),
        ("{post: /a, capture: {x: /empty}}, {delete: '/b?id=${x}'}", "“x” is empty"),
        (&format!("{}, {{post: /save, expect: {{status: 302}}}}", login("right")), ""),
        (&login("wrong"), "asks for the password again"),
        (&format!("{}, {{get: /home}}, {{post: /logout}}, {{get: /home}}", login("right")), ""),
        (&format!("{}, {{post: /register}}", login("right")), "redirected to /enter"),
        (&format!("{}, {{get: /private}}", login("right")), ""),
        ("{post: /signin, form: {password: right}}, {post: /profile, form: {password: right}}", ""),
        (&format!("{}, {{get: /admin}}", login("right")), "redirected to /admin/login"),
        (&format!("{{post: /register, form: {{password: right}}}}, {}", login("right")), ""),
    ] {
        let scenario = Scenario::from_short_form(&format!("{LOAD}cookies: true\nsteps: [{steps}]"));
        let file = scenario.run(&start_site()).unwrap();
        let text = file.errors.first().map_or("", |group| &group.text);
        assert!(text.contains(error) && text.is_empty() == error.is_empty(), "{steps}: {text}");
        assert_eq!(file.flows[0].completed > 0, error.is_empty(), "{steps}");
        assert_eq!(
            scenario.trial(&start_site()).steps.iter().any(|step| step.is_error),
            !error.is_empty(),
            "{steps}"
        );
    }
}

#[test]
fn a_setup_fails_if_its_login_returns_to_the_form() {
    let setup = "[{get: /enter}, {post: /check, form: {password: wrong}}]";
    let scenario = Scenario::from_short_form(&format!(
        "{LOAD}cookies: true\nclient_setup: {setup}\nsteps: [{{get: /a}}]"
    ));
    assert!(
        scenario
            .run(&start_site())
            .unwrap_err()
            .to_string()
            .contains("asks for the password again")
    );
}

#[test]
fn another_request_with_a_password_hides_no_failure_wherever_the_setup_ends() {
    let post = |path, password| format!("{{post: {path}, form: {{password: {password}}}}}");
    let (form, page, refused) = ("{get: /enter}", "{get: /a}", "{post: /register}");
    let (login, wrong) = (&*post("/signin", "right"), &*post("/signin", "wrong"));
    let create = &*post("/users", "other");
    let confirm = "{post: /settings, form: {password: right}, expect: {contains: input}}";
    let sign_up = &*post("/register", "right");
    for (parts, error) in [
        (&[&[create][..], &[form, wrong]][..], "asks for the password again"),
        (&[&[create], &[form, login], &[refused]], "redirected to /enter"),
        (&[&[form, login], &[form, wrong]], "asks for the password again"),
        (&[&[form, login], &[refused], &[page, confirm]], "redirected to /enter"),
        (&[&[form, login], &["{get: /register}"], &[confirm]], "redirected to /enter"),
        (&[&[create], &[form, login], &["{get: /settings}", confirm]], ""),
        (&[&[&post("/register", "other"), form, login]], ""),
        (&[&[form, login], &[&post("/settings", "right")]], "asks for the password again"),
        (&[&[sign_up], &[refused, form, login]], ""),
        (&[&[form, login], &["{post: /logout}"], &["{get: /home}", form, login]], ""),
    ] {
        for setup_parts in 0..=parts.len() {
            let (setup, flow) = parts.split_at(setup_parts);
            let (setup, flow) =
                (setup.concat().join(", "), [&flow.concat()[..], &[page]].concat().join(", "));
            let plan = format!("{LOAD}cookies: true\nclient_setup: [{setup}]\nsteps: [{flow}]");
            let text: String = match Scenario::from_short_form(&plan).run(&start_site()) {
                Ok(file) => file.errors.iter().map(|group| group.text.as_str()).collect(),
                Err(error) => error.to_string(),
            };
            assert!(text.contains(error) && text.is_empty() == error.is_empty(), "{plan}: {text}");
        }
    }
}

#[test]
fn a_password_that_gets_its_form_again_is_refused_in_every_place() {
    let fields = json!({ "type": "application/x-www-form-urlencoded", "body": "password=right" });
    let login = step("POST /signin", &fields);
    let page = operation("page", "any", "GET /a", &json!({ "pool": "none" }));
    for place in ["setup", "client_setup", "operations", "client_teardown", "teardown"] {
        for is_expected in [false, true] {
            let mut fields = fields.clone();
            if is_expected {
                fields["expect"] = json!({ "contains": "input" });
            }
            let request = if place == "operations" {
                fields["pool"] = "none".into();
                operation("confirm", "any", "POST /settings", &fields)
            } else {
                step("POST /settings", &fields)
            };
            let mut protocol = json!({
                "title": "Site", "cookies": true, "operations": [page],
                "setup": [login], "client_setup": [login], "client_teardown": [], "teardown": [],
            });
            protocol[place].as_array_mut().unwrap().push(request);
            let result = match Scenario::with_protocol(&protocol).run(&start_site()) {
                Ok(file) => json!(file).to_string(),
                Err(error) => error.to_string(),
            };
            assert_eq!(result.contains("asks for the password again"), !is_expected, "{place}");
        }
    }
}

#[test]
fn captures_keep_their_types() {
    let steps = "steps: [{get: /a, capture: {n: /n, d: /digits, l: /list}}, {post: /b, json: ['${n}', '${d}', '${l}', '${n|json}']}]";
    let api = start_site();
    Scenario::from_short_form(steps).trial(&api);
    assert_eq!(api.state().requests_to("POST", "/b")[0].body, br#"[3,"3",[1],"3"]"#);
}

#[test]
fn a_form_names_the_node_that_gets_it() {
    let api = start_site();
    let step = "{post: /pay, headers: {Origin: '${node}', Referer: '${node}/cart'}, form: {a b: [1, 'x&${choice(ö)}']}}";
    let mut scenario = Scenario::from_short_form(&format!("{LOAD}steps: [{step}]"));
    scenario.plan["url"] = "http://b:1".into();
    assert_eq!(scenario.prepare().0.browser_problems(), []);
    scenario.trial(&api);
    let server = api.state();
    let (post, page) =
        (server.requests_to("POST", "/")[0], server.requests_to("GET", "/checkout")[0]);
    assert_eq!(String::from_utf8_lossy(&post.body), "a+b=1&a+b=x%26%C3%B6");
    assert_eq!(
        [&post.headers["origin"], &post.headers["referer"], &page.headers["referer"]],
        ["http://b:1", "http://b:1/cart", "http://b:1/cart"]
    );
    assert!(!page.headers.contains_key("origin"));
}

#[test]
fn the_header_of_a_step_replaces_the_plans_in_any_letter_case() {
    let yaml = "headers: {api-version: '1'}\nsteps: [{get: /a, headers: {Api-Version: '2'}}]";
    let trial = Scenario::from_short_form(yaml).trial(&RestApi::default());
    assert_eq!(trial.steps[0].headers, [("Api-Version".to_owned(), "2".to_owned())]);
}

#[test]
fn a_capture_from_a_header_needs_no_body() {
    for (place, needs_body) in [("{header: Location}", false), ("/id", true)] {
        let yaml = format!("steps: [{{get: /a, capture: {{id: {place}}}}}, get: '/b/${{id}}']");
        let protocol = Scenario::from_short_form(&yaml).prepare().0.cluster.protocol;
        assert_eq!(
            protocol.statuses_needing_text(&protocol.operations()[0]).contains(200),
            needs_body
        );
    }
}
