//! Which IDs that a setup returns are those of new records.

use super::*;

const OF_FILE: &str = "${users.name}";
/// Templates of names that an existing record may have.
const CHOSEN_NAMES: [&str; 5] =
    ["${users.team}", "t${client}", "${int(1,9)}", "${choice(red,blue)}", "${text(3)}"];

fn with_password(request: &str, user: &str) -> Value {
    with_fields(request, json!({ "user": user }))
}

fn with_fields(request: &str, mut body: Value) -> Value {
    body["password"] = "${users.password}".into();
    step(request, &json!({ "body": body }))
}

fn plain(request: &str) -> Value {
    step(request, &json!({}))
}

fn with_capture(mut step: Value, name: &str) -> Value {
    let pointer = if step["request"]["method"] == "GET" { "/items/0/id" } else { "/id" };
    step["capture"] = json!({ name: { "pointer": pointer } });
    step
}

/// The first segment of a path selects the status, or the query `new`.
fn start_site() -> RestApi {
    let api = RestApi::default();
    api.respond_instead(|request, _| {
        let status = match request.path.split('/').nth(1) {
            _ if request.path.ends_with("?new") => 201,
            Some("new") => 201,
            Some("taken") => 409,
            Some("gone") => 404,
            _ => 200,
        };
        let name = request.path.split_once("name=").unwrap_or_default().1;
        let items = json!([{ "id": "id-7", "name": name }]);
        Some((status, json!({ "cookies": ["session=Session-0"], "id": "id-7", "items": items })))
    });
    api
}

fn scenario(mut protocol: Value) -> Scenario {
    (protocol["title"], protocol["cookies"]) = ("Site".into(), true.into());
    if protocol["operations"].is_null() {
        protocol["operations"] =
            json!([operation("page", "any", "GET /page", &json!({ "pool": "none" }))]);
    }
    let mut scenario = Scenario::with_protocol(&protocol);
    scenario
        .add_file("users", b"name,password,team\nann,first-secret,red\nbob,second-secret,blue\n");
    scenario.plan["data"] = json!({ "users": { "order": "per_client" } });
    scenario.plan["load"] = json!({ "clients": 2, "rate": 4, "warmup": 0, "duration": 1 });
    scenario
}

fn has_received(api: &RestApi, request: &str) -> bool {
    let (method, path) = request.split_once(' ').unwrap();
    let (prefix, suffix) = (path.split('$').next().unwrap(), path.rsplit('}').next().unwrap());
    api.state().requests_to(method, prefix).iter().any(|request| request.path.ends_with(suffix))
}

/// Whether the server gets the last request of the teardown.
fn is_sent(protocol: Value, teardown: &str) -> bool {
    let api = start_site();
    scenario(protocol).run(&api).unwrap();
    has_received(&api, teardown)
}

#[track_caller]
fn assert_sent_after(setup: &[Value], teardown: &str, expected: bool) {
    let protocol = json!({ "client_setup": setup, "client_teardown": [plain(teardown)] });
    assert_eq!(is_sent(protocol.clone(), teardown), expected, "{protocol}");
}

/// Checks the delete in a teardown, in the mix and in a flow.
#[track_caller]
fn assert_may_delete_after(setup: &[Value], delete: &str, expected: bool) {
    let setup = [&[plain("GET /page/${users.team}")], setup].concat();
    assert_sent_after(&setup, delete, expected);

    let in_load = operation("delete", "any", delete, &json!({ "pool": "none" }));
    let in_mix = json!({ "version": 5, "client_setup": setup, "operations": [in_load] });
    let mut in_flow = in_mix.clone();
    in_flow["flows"] = json!({ "remove": ["delete"] });
    for protocol in [in_mix, in_flow] {
        let api = start_site();
        assert_eq!(scenario(protocol.clone()).run(&api).is_ok(), expected, "{protocol}");
        assert_eq!(has_received(&api, delete), expected, "{protocol}");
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

#[test]
fn a_unique_value_does_not_make_an_updated_record_new() {
    for (write, delete, expected) in [
        ("PUT /new/teams?name=${run}", "DELETE /teams/${id}", true),
        ("PUT /teams?name=${run}", "DELETE /teams/${id}", false),
        ("PUT /team/7?note=${run}", "DELETE /team/${id}", false),
        ("POST /teams/${users.team}/notes?note=${run}", "DELETE /notes/${id}", true),
    ] {
        assert_may_delete_after(&[with_capture(plain(write), "id")], delete, expected);
    }
}

#[test]
fn the_id_from_an_update_needs_a_new_name_or_status_201() {
    let new_names = ["${run}-${users.team}", "${uuid}", "t${unique(10)}", "${text(20)}"];
    for name in CHOSEN_NAMES.iter().chain(&["7", "red"]).chain(&new_names) {
        for (method, end) in [("PUT", ""), ("PATCH", ""), ("PUT", "/title")] {
            for prefix in ["", "/new"] {
                let update = plain(&format!("{method} {prefix}/teams/{name}{end}?note=${{run}}"));
                let is_new = new_names.contains(name) || prefix == "/new";
                let setup = [with_capture(update, "id")];
                assert_may_delete_after(&setup, "DELETE /teams/${id}", is_new);
            }
        }
    }
}

#[test]
fn an_update_keeps_the_evidence_from_an_earlier_put_of_its_record() {
    for (put, updated, expected) in [
        ("/teams/red?new", "/teams/red", true),
        ("/teams/t${client}?new", "/teams/t${client}", true),
        ("/teams/${users.team}?new", "/teams/${users.team}", false),
        ("/teams/red", "/teams/red", false),
        ("/teams/blue?new", "/teams/red", false),
        ("/teams/${int(1,9)}?new", "/teams/${int(1,9)}", false),
    ] {
        for method in ["PUT", "PATCH"] {
            let update = with_capture(plain(&format!("{method} {updated}?note=${{run}}")), "id");
            let setup = [plain(&format!("PUT {put}")), update];
            assert_may_delete_after(&setup, "DELETE /teams/${id}", expected);
        }
    }
}

#[test]
fn an_earlier_put_is_no_evidence_after_its_path_has_changed() {
    let read = with_capture(plain("GET /teams"), "team");
    let put = plain("PUT /teams/${team}/logo?new");
    let update = with_capture(plain("PUT /teams/${team}/logo?note=${run}"), "id");
    for (between, expected) in [(plain("GET /page"), true), (read.clone(), false)] {
        let setup = [read.clone(), put.clone(), between, update.clone()];
        assert_may_delete_after(&setup, "DELETE /logos/${id}", expected);
    }
}

#[test]
fn the_id_from_an_update_is_only_as_new_as_the_captured_id_that_it_updates() {
    for (source, is_new) in [
        ("GET /teams", false),
        ("PATCH /teams/${int(1,9)}?note=${run}", false),
        ("GET /teams?name=${run}", true),
        ("POST /teams?name=${run}", true),
        ("POST /new/teams", true),
    ] {
        for name in ["team", "id"] {
            let source = with_capture(plain(source), name);
            let update = |prefix: &str, captured: &str| {
                let request = format!("PUT {prefix}/teams/${{{name}}}?note=${{run}}");
                with_capture(plain(&request), captured)
            };
            let by_field = plain(&format!("PUT /teams?id=${{{name}}}&note=${{run}}"));
            for (updates, expected) in [
                (vec![with_capture(by_field, "id")], is_new),
                (vec![update("", "id")], is_new),
                (vec![update("", name), update("", "id")], is_new),
                (vec![update("/new", "id")], true),
            ] {
                let setup = [vec![source.clone()], updates].concat();
                assert_may_delete_after(&setup, "DELETE /teams/${id}", expected);
            }
        }
    }
}

#[test]
fn a_404_of_a_teardown_does_not_show_that_the_record_is_gone() {
    let protocol = json!({
        "setup": [plain("PUT /new/teams/${run}-${users.team}")],
        "teardown": [plain("DELETE /gone/teams/${run}-${users.team}")],
    });
    for (order, status, detail) in [
        ("per_client", CheckStatus::NotChecked, "HTTP 404"),
        ("sequential", CheckStatus::NotChecked, "HTTP 404"),
    ] {
        let mut scenario = scenario(protocol.clone());
        scenario.plan["data"]["users"]["order"] = order.into();
        assert_check(&scenario.run(&start_site()).unwrap(), CheckKind::Cleanup, status, detail);
    }
}
