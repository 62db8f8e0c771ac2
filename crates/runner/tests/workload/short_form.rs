//! What the short form says besides its steps: credentials, headers of flows, setups and cleanups.

use std::collections::BTreeSet;

use super::*;

const USERS: &[u8] = "name,password\nann,pw\nbob,s€cret: two\n".as_bytes();
/// From `printf 'ann:pw' | base64`, and likewise for Bob.
const CREDENTIALS_OF_USERS: [&str; 2] = ["Basic YW5uOnB3", "Basic Ym9iOnPigqxjcmV0OiB0d28="];

const NOTES: &str = r#"
basic: {user: "${users.name}", password: "${users.password}"}
load: {clients: 3, duration: 2s, think: 50ms}
setup:
  - put: /shelves/test-${run}
flows:
  write:
    headers: {X-Client: editor}
    steps:
      - post: /items
        capture: {id: /id}
        cleanup: {delete: "/items/${id}"}
  read:
    basic: {user: guest, password: 007}
    steps:
      - get: /list
teardown:
  - delete: /shelves/test-${run}
"#;

fn notes_scenario(yaml: &str) -> Scenario {
    let mut scenario = Scenario::from_short_form(yaml);
    scenario.add_file("users", USERS);
    scenario
}

#[test]
fn each_record_is_deleted_after_the_load_by_the_user_who_created_it() {
    let api = RestApi::default();
    api.state().items.insert("old".into(), json!({}));
    let file = notes_scenario(NOTES).run(&api).unwrap();
    assert_check(&file, CheckKind::Cleanup, CheckStatus::Passed, "“DELETE /items/${id}”");

    let state = api.state();
    assert_eq!(Vec::from_iter(state.items.keys()), ["old"]);
    let creates = state.requests_to("POST", "/items");
    let deletes = state.requests_to("DELETE", "/items");
    assert_eq!(creates.len(), deletes.len());
    for delete in &deletes {
        let create = creates[delete.path["/items/".len()..].parse::<usize>().unwrap() - 1];
        assert_eq!(delete.headers["authorization"], create.headers["authorization"]);
        assert_eq!([&create.headers["x-client"], &delete.headers["x-client"]], ["editor"; 2]);
        assert!(delete.at > creates[creates.len() - 1].at);
    }
    let users = BTreeSet::from_iter(creates.iter().map(|it| &*it.headers["authorization"]));
    assert_eq!(users, CREDENTIALS_OF_USERS.into());

    let read = state.requests_to("GET", "/list")[0];
    assert_eq!(read.headers["authorization"], "Basic Z3Vlc3Q6MDA3");
    assert!(!read.headers.contains_key("x-client"));
    let [setup, .., teardown] = &state.requests[..] else { panic!() };
    assert_eq!([&setup.method, &teardown.method], ["PUT", "DELETE"]);
    assert_eq!((&setup.path, &setup.headers), (&teardown.path, &teardown.headers));
}

#[test]
fn a_cleanup_needs_evidence_and_is_checked_unless_it_is_switched_off() {
    use CheckStatus::{Inconclusive, NotChecked, Passed};
    type Respond = fn(&str) -> Option<(u16, Value)>;
    let upsert: Respond = |method| (method == "POST").then(|| (200, json!({ "id": "old" })));
    let refusal: Respond = |method| (method == "DELETE").then(|| (403, json!({})));
    let own_delete = "  - delete: /items/${id}\n";
    let other_create = "  - post: /items\n    name: kept\n";
    for (respond, more, status, leaves_records, sends_deletes) in [
        (upsert, "", Some(Inconclusive), false, false),
        (refusal, "", Some(NotChecked), true, true),
        (|_| None, own_delete, Some(Passed), false, true),
        (|_| None, other_create, Some(Passed), true, true),
        (|_| None, "cleanup: false\n", None, true, false),
    ] {
        let api = RestApi::default();
        api.respond_instead(move |request, _| respond(&request.method));
        let file = Scenario::from_short_form(&format!(
            "load: {{clients: 2, duration: 1s, think: 50ms}}\nsteps:\n  - post: /items\n    \
             capture: {{id: /id}}\n    cleanup: {{delete: '/items/${{id}}'}}\n{more}"
        ))
        .run(&api)
        .unwrap();
        let check = file.checks.iter().find(|check| check.kind == CheckKind::Cleanup);
        assert_eq!(check.map(|it| it.status), status, "{more}: {check:?}");
        let state = api.state();
        let deletes = state.requests_to("DELETE", "/items");
        assert_eq!((!state.items.is_empty(), !deletes.is_empty()), (leaves_records, sends_deletes));
        assert!(deletes.iter().all(|it| it.status != 404), "{more}");
    }
}

#[test]
fn a_trial_deletes_a_record_whose_name_it_has_generated() {
    let api = RestApi::default();
    let steps = "steps:\n  - put: /items/${name}\n    set: {name: 'n-${uuid}'}\n    \
                 cleanup: {delete: '/items/${name}'}";
    Scenario::from_short_form(steps).trial(&api);
    let state = api.state();
    assert!(state.items.is_empty() && state.requests_to("DELETE", "/items/n-").len() == 1);
}

#[test]
fn a_trial_says_why_its_cleanup_has_left_a_record() {
    let steps = "steps: [{post: /items, capture: {id: /id}, cleanup: {delete: '/items/${id}'}}]";
    let api = RestApi::default();
    api.respond_instead(|request, _| (request.method == "DELETE").then(|| (403, json!("locked"))));
    let problems = Scenario::from_short_form(steps).trial(&api).problems;
    assert!(problems.len() == 1 && problems[0].contains("403: locked"), "{problems:?}");

    api.respond_instead(|_, _| Some((200, json!({ "id": 7 }))));
    let notes = Scenario::from_short_form(steps).trial(&api).notes.join(" ");
    assert!(notes.contains("always_creates: true"), "{notes}");
}

#[test]
fn no_result_has_the_credentials_that_a_server_repeats() {
    let api = RestApi::default();
    api.respond_instead(|request, _| {
        let encoded = request.headers["authorization"].trim_start_matches("Basic ");
        request.path.starts_with("/items").then(|| (403, json!(format!("who is {encoded}?"))))
    });
    let is_masked = |text: &str| {
        text.contains("who is") && text.split("who is ").skip(1).all(|rest| rest.starts_with("…?"))
    };
    let typed = NOTES.replace(r#""${users.password}""#, "'a b'");
    for (yaml, secrets) in [(NOTES, ["YW5uOnB3", "Z3Vlc3Q6MDA3"]), (&typed, ["YW5uOmEgYg", ":a b"])]
    {
        let scenario = notes_scenario(yaml);
        let saved = json!(scenario.run(&api).unwrap()).to_string();
        let trial = format!("{:?}", scenario.trial(&api));
        for text in [saved, trial] {
            assert!(is_masked(&text) && !secrets.iter().any(|it| text.contains(it)), "{text}");
        }
    }
}

#[test]
fn a_header_of_a_flow_is_sent_from_the_first_request_that_has_its_value() {
    let login = "{post: /login, json: {username: alice, password: correct-horse}, capture: {token: /token}}";
    for flow in [
        format!("steps: [{login}, {{get: /items}}]"),
        format!("clients: 2, client_setup: [{login}], steps: [{{get: /items}}]"),
    ] {
        let api = RestApi::with_tokens_for(60.0);
        let yaml = format!(
            "load: {{passes: 5}}\nflows: {{visit: {{headers: {{Authorization: 'Bearer ${{token}}'}}, {flow}}}}}"
        );
        Scenario::from_short_form(&yaml).run(&api).unwrap();
        let state = api.state();
        assert_eq!(state.requests_to("GET", "/items").len(), 5);
        for request in &state.requests {
            let has_header = request.headers.contains_key("authorization");
            assert!(
                request.status == 200 && has_header == (request.method == "GET"),
                "{request:?}"
            );
        }
    }
}

#[test]
fn a_client_undoes_its_setup_and_a_step_finds_its_record_in_a_list() {
    let api = RestApi::default();
    api.state().items.insert("0".into(), json!({ "id": 0, "text": "old" }));
    let yaml = r#"
load: {clients: 2, passes: 4}
client_setup: [{post: /items, capture: {own: /id}}]
steps:
  - {post: /items, set: {title: "note-${uuid}"}, json: {text: "${title}"}}
  - {get: /items, capture: {note: /*/id}, find_by: {note: title}}
  - delete: /items/${note}
client_teardown: [{delete: "/items/${own}"}]
"#;
    let file = Scenario::from_short_form(yaml).run(&api).unwrap();
    assert_check(&file, CheckKind::Cleanup, CheckStatus::Passed, "2 teardown requests");
    assert_eq!(Vec::from_iter(api.state().items.keys()), ["0"]);
    assert_eq!(api.state().requests_to("DELETE", "/items").len(), 6);
}
