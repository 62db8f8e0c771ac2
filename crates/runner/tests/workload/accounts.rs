//! A teardown keeps the account of a data file, unless the setup has created it.

use super::*;

const OF_FILE: &str = "${users.name}";
const OF_RUN: &str = "u-${run}";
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
    let confirmation = with_fields("POST /confirm", json!({}));
    let as_new_user = with_password("POST /login", OF_RUN);
    for (setup, teardown, expected) in [
        (json!([login, plain("PUT /cart")]), "DELETE /cart", false),
        (json!([login, plain("PUT /new/cart")]), "DELETE /new/cart", true),
        (
            json!([with_password("POST /new/users", OF_FILE), plain("PUT /cart")]),
            "DELETE /cart",
            true,
        ),
        (json!([with_password("POST /new/auth", OF_FILE)]), "POST /new/auth/unregister", false),
        (json!([with_password("POST /login?device=${run}", OF_FILE)]), "DELETE /me", false),
        (json!([with_password("POST /login", "${run}-${users.name}")]), "DELETE /me", true),
        (json!([with_password("POST /login", "ann")]), "DELETE /me", false),
        (json!([plain("GET /enter?token=${users.password}")]), "DELETE /me", false),
        (json!([login]), "GET /goodbye?nonce=${uuid}", true),
        (json!([login, plain("PUT /me")]), "DELETE /me", false),
        (json!([sign_up, login, plain("PUT /person")]), "DELETE /person", false),
        (json!([login, with_password("POST /sessions", OF_RUN)]), "DELETE /me", false),
        (json!([with_password("POST /new/auth", OF_FILE)]), "POST /new/auth/me/delete", false),
        (
            json!([plain("POST /enter?name=${users.name}"), plain("POST /new/users")]),
            "DELETE /new/users",
            false,
        ),
        (
            json!([plain("PUT /notes/${client}?text=${users.team}")]),
            "DELETE /notes/${client}",
            true,
        ),
        (
            json!([with_password("POST /links", OF_RUN), plain("POST /enter?name=${users.name}")]),
            "DELETE /me",
            false,
        ),
        (json!([]), "POST /ban?name=${users.name}", false),
        (
            json!([plain("POST /enter?name=${users.name}"), with_password("PUT /me", OF_RUN)]),
            "DELETE /me",
            false,
        ),
        (json!([as_new_user, plain("POST /notes?text=${users.team}")]), "DELETE /me", true),
        (json!([with_password("POST /graphql", OF_RUN), confirmation]), "DELETE /me", true),
        (json!([for_token, login]), "DELETE /me", false),
        (json!([for_token]), "DELETE /new/tokens/current", true),
        (json!([login, as_new_user, confirmation]), "DELETE /me", true),
        (json!([as_new_user, login]), "DELETE /me", false),
    ] {
        assert_sent_after(setup.as_array().unwrap(), teardown, expected);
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

#[test]
fn no_value_in_a_field_allows_the_delete_of_an_existing_account() {
    let note = with_capture(plain("POST /new/notes?reason=${run}&team=${users.team}"), "note");
    for (entry, expected) in [
        (with_password("POST /login", OF_FILE), false),
        (with_password("POST /new/tokens", OF_FILE), false),
        (plain("POST /users?name=${users.name}"), false),
        (with_password("POST /new/users?team=${users.team}", OF_FILE), true),
    ] {
        let setup = [with_capture(entry, "own"), note.clone()];
        for request in
            ["POST /me/delete", "POST /unregister", "DELETE /person", "DELETE /users/${users.name}"]
        {
            for value in [
                "choice(a,b)",
                "int(1,9)",
                "uuid",
                "now",
                "client",
                "run",
                "users.team",
                "own",
                "note",
            ] {
                assert_sent_after(&setup, &format!("{request}?reason=${{{value}}}"), expected);
            }
        }
    }
}

#[test]
fn an_existing_account_deletes_only_what_the_setup_has_created() {
    let login = with_capture(with_password("POST /new/tokens", OF_FILE), "own");
    for (create, teardown, expected) in [
        ("POST /new/upload", "DELETE /files/${id}", true),
        ("POST /new/upload", "POST /delete.php?file_id=${id}", true),
        ("POST /new/notes", "POST /notes/delete?note=${id}", true),
        ("POST /new/createNote", "POST /deleteNote?note=${id}", true),
        ("POST /new/orders", "POST /orders/${id}/refunds", true),
        ("PATCH /me", "POST /people/${id}/bans", false),
        ("GET /page", "POST /people/${id}/bans", false),
        ("POST /new/notes", "DELETE /users/${id}", false),
        ("POST /new/jobs", "DELETE /teams?name=${users.team}&job_id=${id}", false),
        ("POST /new/notes", "POST /users/${id}/ban", false),
        ("POST /new/notes", "DELETE /people/${own}", false),
        ("POST /new/notes", "DELETE /tokens/${own}", true),
        ("POST /new/notes", "POST /oauth/revoke?token=${own}", true),
        ("PUT /users/${users.name}", "DELETE /users/${id}", false),
        ("POST /users?name=${run}", "DELETE /users/${id}", true),
        ("POST /new/user?name=${run}", "DELETE /user/${id}", true),
        ("GET /user?name=u-${run}", "POST /user/${id}/delete", true),
        ("GET /user", "POST /user/${id}/delete", false),
        ("POST /new/signup?name=${run}", "DELETE /users/${id}", true),
        ("POST /new/users?name=${run}", "DELETE /new/users?name=${run}", false),
        ("POST /new/users?by=${users.name}", "DELETE /new/users/${users.name}", false),
        ("PUT /new/members/${users.name}", "DELETE /new/members/${users.name}", true),
        ("PUT /notes/${run}", "DELETE /notes/${run}", true),
        ("POST /notes?tag=${run}", "POST /notes/delete?tag=${run}", true),
        ("POST /notes?tag=${run}", "POST /notes/delete?reason=${run}", false),
        ("POST /teams?tag=${run}", "DELETE /teams?name=${users.team}&tag=${run}", false),
        ("POST /new/teams?name=${users.team}", "POST /teams/delete?name=${users.team}", true),
        ("POST /new/teams?name=${users.team}", "POST /teams/${users.team}/delete", true),
        ("POST /teams?name=${users.team}", "POST /teams/${users.team}/delete", false),
    ] {
        assert_sent_after(&[login.clone(), with_capture(plain(create), "id")], teardown, expected);
    }
}

#[test]
fn only_its_own_create_shows_that_the_record_of_a_cell_is_new() {
    for (create, expected) in [
        ("POST /new/teams?name=${users.team}", true),
        ("POST /new/found?name=${users.team}", true),
        ("POST /teams?name=${users.team}", false),
        ("POST /new/found", false),
        ("POST /new/leagues/7/teams?name=${users.team}", false),
        ("POST /new/notes?team=${users.team}", false),
        ("PUT /new/teams/${users.team}/logo", false),
    ] {
        for teardown in [
            "POST /teams/${users.team}/ban?",
            "DELETE /teams/${users.team}?",
            "POST /teams/delete?name=${users.team}&",
        ] {
            for field in ["a=b", "reason=${run}"] {
                assert_sent_after(&[plain(create)], &format!("{teardown}{field}"), expected);
            }
        }
    }
}

#[test]
fn trials_and_parts_keep_the_same_accounts() {
    let teardown = "POST /me/delete?reason=${run}";
    for (sign_up, expected) in [("POST /users", false), ("POST /new/users", true)] {
        let setup = [sign_up, "POST /login"].map(|request| with_password(request, OF_FILE));
        let mut scenario =
            scenario(json!({ "client_setup": setup, "client_teardown": [plain(teardown)] }));
        let (of_trial, of_part) = (start_site(), start_site());
        scenario.trial(&of_trial);
        scenario.part = Some(PartIndex { index: 1, count: 2 });
        scenario.run(&of_part).unwrap();
        assert_eq!([of_trial, of_part].map(|api| has_received(&api, teardown)), [expected; 2]);
    }
}

#[test]
fn an_account_is_kept_wherever_its_token_comes_from() {
    for (user, token, expected) in [
        (OF_RUN, "${users.password}", false),
        (OF_FILE, "${token}", false),
        (OF_RUN, "${token}", true),
        (OF_FILE, "${run}-${users.name}", true),
    ] {
        let setup = [with_capture(with_password("POST /login", user), "token")];
        let headers = json!({ "X-Token": token });
        let delete = step("DELETE /me", &json!({ "headers": headers }));
        let mut protocols = vec![json!({ "setup": setup, "client_teardown": [delete] })];
        if token != "${token}" {
            protocols.push(json!({ "headers": headers, "client_teardown": [plain("DELETE /me")] }));
        }
        for protocol in protocols {
            assert_eq!(is_sent(protocol.clone(), "DELETE /me"), expected, "{protocol}");
        }
    }
}

#[test]
fn a_unique_value_does_not_make_an_updated_record_new() {
    for (write, delete, expected) in [
        (
            "POST /rpc?method=user.update&note=${run}",
            "POST /rpc?method=user.delete&id=${id}",
            false,
        ),
        ("POST /users?name=${users.name}&note=${run}", "DELETE /users/${id}", false),
        ("POST /new/users?name=${users.name}&note=${run}", "DELETE /users/${id}", true),
        ("PUT /teams?name=${run}", "DELETE /teams/${id}", true),
        ("PUT /teams/add?name=${run}", "DELETE /teams/${id}", true),
        ("PUT /acl/token?name=${run}", "DELETE /acl/token/${id}", true),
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
        for (method, end) in [("PUT", ""), ("PATCH", ""), ("POST", "/edit")] {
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
fn a_put_to_a_collection_updates_the_record_of_its_id_field() {
    for (field, value, is_new) in [
        ("id", json!(7), false),
        ("_id", json!("red"), false),
        ("id", json!("${int(1,9)}"), false),
        ("id", json!("${uuid}"), true),
        ("owner_id", json!(7), true),
    ] {
        let text = value.as_str().map_or_else(|| value.to_string(), String::from);
        for put in [
            plain(&format!("PUT /teams?{field}={text}&note=${{run}}")),
            step("PUT /teams", &json!({ "body": { field: value, "note": "${run}" } })),
        ] {
            assert_may_delete_after(&[with_capture(put, "id")], "DELETE /teams/${id}", is_new);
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
        ("/teams/7/players?new", "/teams/7/players", false),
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
fn a_withheld_teardown_leaves_the_cleanup_unchecked_whichever_setup_has_its_create() {
    let create = with_capture(plain("POST /teams?name=${users.team}"), "id");
    for (setup, teardown, name) in [
        ("setup", "teardown", "${id}"),
        ("setup", "client_teardown", "${id}"),
        ("setup", "client_teardown", "${users.team}"),
        ("client_setup", "teardown", "${users.team}"),
        ("client_setup", "client_teardown", "${id}"),
    ] {
        let delete = plain(&format!("DELETE /teams/{name}"));
        let protocol = json!({ "version": 5, setup: [create], teardown: [delete] });
        let file = scenario(protocol).run(&start_site()).unwrap();
        assert_check(&file, CheckKind::Cleanup, CheckStatus::NotChecked, "may remain");
    }
}

#[test]
fn status_201_shows_that_a_record_is_new_only_for_the_same_row() {
    let create = with_capture(plain("POST /new/teams?name=${users.team}"), "id");
    let sign_up = with_password("POST /new/users", OF_FILE);
    let login = with_password("POST /login", OF_FILE);
    for (setup, delete, needs_same_row) in [
        (json!([create]), "DELETE /new/teams/${users.team}", true),
        (json!([create]), "DELETE /new/teams?name=${users.team}", true),
        (json!([create]), "DELETE /clubs/${users.name}/teams/${id}", true),
        (json!([sign_up, login]), "DELETE /me", true),
        (json!([plain("PUT /new/cart"), login]), "DELETE /new/cart", true),
        (json!([login, plain("PUT /new/cart")]), "DELETE /new/cart", false),
        (json!([create]), "DELETE /new/teams/${id}", false),
        (json!([create]), "DELETE /new/teams/${run}-${users.team}", false),
        (json!([sign_up]), "DELETE /me", false),
    ] {
        for owner in ["", "client_"] {
            let mut protocol = json!({ format!("{owner}teardown"): [plain(delete)] });
            protocol[format!("{owner}setup")] = setup.clone();
            for order in ["per_client", "sequential", "random", "zipfian"] {
                let api = start_site();
                let mut scenario = scenario(protocol.clone());
                scenario.plan["data"]["users"]["order"] = order.into();
                let file = scenario.run(&api).unwrap();
                let expected = order == "per_client" || !needs_same_row;
                let is_sent = !api.state().requests_to("DELETE", "/").is_empty();
                assert_eq!(is_sent, expected, "{order} {protocol}");
                if !expected {
                    assert_check(&file, CheckKind::Cleanup, CheckStatus::NotChecked, "may remain");
                }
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

#[test]
fn a_later_login_may_enter_the_account_of_another_row() {
    let sign_up = [with_password("POST /new/users", OF_FILE)];
    let login = with_password("POST /login", OF_FILE);
    let (cart, delete_cart) = (plain("PUT /new/cart"), "DELETE /new/cart");
    let mut protocols =
        list_protocols(&sign_up, &login, &plain("GET /page"), "DELETE /me").to_vec();
    let [_, later_logins @ ..] = list_protocols(&[], &login, &cart, delete_cart);
    protocols.extend(later_logins);
    protocols.push(json!({
        "headers": { "Authorization": "Bearer ${users.password}" },
        "client_setup": [cart],
        "client_teardown": [plain(delete_cart)],
    }));
    for protocol in protocols {
        for (rows, expected) in
            [("ann,first-secret\n", true), ("ann,first-secret\nbob,second-secret\n", false)]
        {
            let api = start_site();
            let mut scenario = scenario(protocol.clone());
            scenario.inputs.files.clear();
            scenario.add_file("users", format!("name,password\n{rows}").as_bytes());
            scenario.plan["data"]["users"]["order"] = "sequential".into();
            scenario.run(&api).unwrap();
            let is_sent = !api.state().requests_to("DELETE", "/").is_empty();
            assert_eq!(is_sent, expected, "{rows} {protocol}");
        }
    }
}

#[test]
fn a_sign_up_is_recognized_with_a_file_extension() {
    for (page, expected) in [
        ("register", true),
        ("sign_up", true),
        ("user_register", true),
        ("users", true),
        ("users.keys", false),
        ("event_registration", false),
        ("register_device", false),
    ] {
        for extension in ["", ".aspx", ".ASP", ".do", ".json", ".php"] {
            let sign_up = with_password(&format!("POST /new/{page}{extension}"), OF_FILE);
            assert_sent_after(&[sign_up], "DELETE /me", expected);
        }
    }
}

#[test]
fn only_the_name_of_its_user_shows_that_a_login_is_of_a_new_account() {
    for (user, is_new) in [
        (OF_FILE, false),
        ("ann", false),
        ("u${client}", false),
        (OF_RUN, true),
        ("u-${uuid}", true),
    ] {
        for (field, is_known) in
            [("user_name", true), ("user[email]", true), ("name", false), ("who", false)]
        {
            for label in ["device", "device_name", "client_id"] {
                let login = with_fields(
                    "POST /check",
                    json!({ field: user, label: "${run}", "remember": "on" }),
                );
                for protocol in list_protocols(&[], &login, &plain("GET /page"), "DELETE /me") {
                    assert_eq!(
                        is_sent(protocol.clone(), "DELETE /me"),
                        is_new && is_known,
                        "{protocol}"
                    );
                }
            }
        }
    }
    for (login, expected) in [
        (plain("POST /enter?name=${users.name}&device=${run}"), false),
        (with_fields("POST /tokens", json!({ "email": "ann", "name": "${run}" })), false),
        (
            with_fields("POST /login", json!({ "device[name]": "${run}", "user[name]": "ann" })),
            false,
        ),
        (with_fields("POST /login/${run}", json!({ "user": "ann" })), false),
        (with_fields("PUT /users/u-${run}", json!({})), true),
    ] {
        assert_sent_after(&[login], "DELETE /me", expected);
    }
}

#[test]
fn a_sign_up_does_not_count_for_another_user_with_the_same_password() {
    for own in [OF_RUN, "${run}-${users.name}", "new-${users.name}"] {
        let sign_up = with_capture(with_password("POST /new/users", own), "id");
        for (user, expected) in [(own, true), ("${id}", true), ("admin", false), (OF_FILE, false)] {
            for login in ["POST /login", "POST /check"] {
                assert_sent_after(
                    &[sign_up.clone(), with_password(login, user)],
                    "DELETE /me",
                    expected,
                );
            }
        }
    }
    let login = with_fields("POST /login", json!({ "who": "admin" }));
    assert_sent_after(&[with_password("POST /users", OF_RUN), login], "DELETE /me", false);
}

#[test]
fn a_captured_user_name_is_new_if_its_sign_up_sent_a_new_one() {
    for (source, expected) in [
        (with_password("POST /users", "u-${uuid}"), true),
        (with_password("POST /users", "ann"), false),
        (plain("POST /new/leases?name=${run}"), false),
    ] {
        let setup = [with_capture(source, "id"), with_password("POST /login", "${id}")];
        assert_sent_after(&setup, "DELETE /me", expected);
    }
}

#[test]
fn the_field_name_has_a_new_user_only_after_that_users_sign_up() {
    let sign_up = with_fields("POST /users", json!({ "name": OF_RUN }));
    for (fields, expected) in [
        (json!({ "name": OF_RUN }), true),
        (json!({ "identifier": "ann", "name": "token-${run}" }), false),
    ] {
        assert_sent_after(
            &[sign_up.clone(), with_fields("POST /check", fields)],
            "DELETE /me",
            expected,
        );
    }
}

#[test]
fn an_earlier_write_with_a_cell_does_not_hide_a_login_without_a_password() {
    for (page, expected) in [("visit", false), ("notes", false), ("users", true)] {
        for label in ["", "&tag=${run}"] {
            let first = plain(&format!("POST /new/{page}?name=${{users.name}}{label}"));
            let setup = [first, plain("POST /enter?name=${users.name}")];
            for teardown in ["DELETE /me", "POST /unregister"] {
                assert_sent_after(&setup, teardown, expected);
            }
        }
    }
    let setup = ["POST /new/visit?name=${users.name}&tag=${run}", "PUT /person?name=${users.name}"];
    assert_sent_after(&setup.map(plain), "DELETE /person", false);
}

#[test]
fn a_trial_keeps_a_record_whose_name_the_user_has_chosen() {
    let mut cases = vec![("POST /new/teams", "t${client}".to_owned(), true)];
    for name in CHOSEN_NAMES {
        cases.push(("POST /teams", name.into(), false));
        cases.push(("POST /teams", format!("{name}-${{run}}"), true));
    }
    for (create, name, expected) in cases {
        for reason in ["none", "${run}"] {
            for delete in [
                plain(&format!("POST /delete/{name}?reason={reason}")),
                plain(&format!("POST /delete?name={name}&reason={reason}")),
                step("POST /delete", &json!({ "body": { "name": name, "reason": reason } })),
            ] {
                let setup =
                    ["GET /page/${users.team}", &format!("{create}?name={name}")].map(plain);
                let protocol = json!({ "client_setup": setup, "client_teardown": [delete] });
                let api = start_site();
                scenario(protocol.clone()).trial(&api);
                let deletes = api.state().requests_to("POST", "/delete").len();
                assert_eq!(deletes, usize::from(expected), "{protocol}");
            }
        }
    }
}
