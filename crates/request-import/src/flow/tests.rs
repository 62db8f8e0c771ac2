use fwit_plan::protocol::compile_protocol;
use proptest::prelude::*;
use serde_json::{Value, json};

use crate::{ImportOptions, ImportedProtocol, RequestOrder, import_requests};

fn try_import(text: &str) -> Result<ImportedProtocol, String> {
    import_requests(text, &ImportOptions { order: RequestOrder::Kept, ..ImportOptions::default() })
}

fn import(text: &str) -> ImportedProtocol {
    let imported = try_import(text).unwrap();
    compile_protocol("custom", imported.file.clone()).unwrap();
    imported
}

/// One line for each request of the setup and each step that is on, with its headers and captures.
fn describe(imported: &ImportedProtocol) -> Vec<String> {
    let file = &imported.file;
    let setup = file.client_setup.iter().map(|step| ("setup ", &step.request, &step.capture));
    let steps = file.flows["main"].iter().filter(|step| step.is_enabled()).map(|step| {
        let spec = file.operations.iter().find(|spec| spec.name == step.operation()).unwrap();
        ("", &spec.request, &spec.capture)
    });
    let lines = setup.chain(steps).map(|(role, request, captures)| {
        let body = request
            .body
            .iter()
            .map(|body| format!(" {}", body.as_str().map_or(body.to_string(), Into::into)));
        let headers = request
            .headers
            .iter()
            .filter(|(name, _)| *name != "Accept")
            .map(|(name, value)| format!(" [{name}: {value}]"));
        let captures = captures.iter().map(|(name, place)| format!(" -> {name} from {place}"));
        format!(
            "{role}{} {}{}",
            request.method.name(),
            request.path,
            String::from_iter(body.chain(headers).chain(captures))
        )
    });
    lines.collect()
}

fn reasons(imported: &ImportedProtocol) -> String {
    imported.describe_switched_steps().join("\n")
}

/// `request` is `METHOD PATH BODY`. A response that is a string is a page.
fn entry(request: &str, status: u16, response: &Value) -> Value {
    let mut parts = request.splitn(3, ' ');
    let method = parts.next().unwrap();
    let path = parts.next().unwrap();
    let mut request = json!({ "method": method, "url": format!("http://a{path}"), "headers": [] });
    if let Some(body) = parts.next() {
        let kind = if body.starts_with('{') {
            "application/json"
        } else {
            "application/x-www-form-urlencoded"
        };
        request["postData"] = json!({ "mimeType": kind, "text": body });
    }
    let content = match response.as_str() {
        Some(page) => json!({ "mimeType": "text/html", "text": page }),
        None => json!({ "mimeType": "application/json", "text": response.to_string() }),
    };
    json!({ "request": request, "response": { "status": status, "content": content } })
}

fn redirect(request: &str, target: &str) -> Value {
    let mut entry = entry(request, 302, &json!(""));
    entry["response"]["headers"] = json!([{ "name": "Location", "value": target }]);
    entry
}

fn with_header(mut entry: Value, name: &str, value: &str) -> Value {
    entry["request"]["headers"] = json!([{ "name": name, "value": value }]);
    entry
}

fn har(entries: &[Value]) -> String {
    json!({ "log": { "entries": entries } }).to_string()
}

fn form(token: &str) -> Value {
    json!(format!("<form>\n<input type=\"hidden\" name=\"csrf_token\" value=\"{token}\">"))
}

fn admin_recording() -> Vec<Value> {
    let list = json!("<a href=\"/groups/1/change/\">old</a>");
    let added = json!(
        "<a href=\"/groups/2/change/\">x</a>\n<li>Added <a href=\"/groups/14/change/\">Editors</a>"
    );
    vec![
        redirect("GET /", "/login?next=/"),
        entry("GET /login?next=/", 200, &form("SECRETa1b2c3")),
        redirect("POST /login csrf_token=SECRETa1b2c3&username=ann&password=SECRET", "/"),
        entry("GET /", 200, &json!("Welcome")),
        entry("GET /groups/", 200, &list),
        entry("GET /groups/add/", 200, &form("SECRETd4e5f6")),
        redirect("POST /groups/add/ csrf_token=SECRETd4e5f6&name=Editors", "http://a/groups/"),
        entry("GET /groups/", 200, &added),
        entry("GET /groups/14/change/", 200, &form("SECRETg7h8i9")),
        entry("POST /groups/1/delete/ csrf_token=SECRETg7h8i9", 200, &json!("")),
        entry("POST /groups/14/delete/ csrf_token=SECRETg7h8i9", 200, &json!("")),
        entry("GET /groups/", 200, &list),
        entry("GET /missing", 404, &json!("")),
        entry("POST /logout csrf_token=SECRETg7h8i9", 200, &json!("")),
    ]
}

#[test]
fn a_recording_of_forms_becomes_a_login_and_steps() {
    let imported = import(&har(&admin_recording()));
    let field = r#"the pattern <input type="hidden" name="csrf_token" value="([^"]+)"#;
    assert_eq!(
        describe(&imported),
        [
            format!("setup GET / -> csrf from {field}"),
            "setup POST /login csrf_token=${csrf}&username=${users.name}&password=${users.password}".into(),
            r#"GET /groups/ -> group_id from the pattern <a href="/groups/(\d+)"#.into(),
            format!("GET /groups/add/ -> csrf_2 from {field}"),
            r#"POST /groups/add/ csrf_token=${csrf_2}&name=${name} -> group_id_2 from the pattern <a href="/groups/(\d+)"#.into(),
            format!("GET /groups/${{group_id_2}}/change/ -> csrf_2 from {field}"),
            "POST /groups/${group_id_2}/delete/ csrf_token=${csrf_2}".into(),
            "GET /groups/".into(),
        ]
    );
    // An empty list must not fail the pass for a step that is off.
    assert!(
        !compile_protocol("custom", imported.file.clone()).unwrap().operations()[0].has_captures()
    );
    assert!(
        !imported.file.keeps_cookies()
            && imported.needs_users()
            && imported.file.operations.len() == 8
    );
    assert_eq!(json!(imported.file.operations[2].find_by), json!({ "group_id_2": "name" }));
    assert_eq!(
        json!(imported.file.flows)["main"][2]["set"],
        json!({ "name": "Editors-${unique(10)}" })
    );
    let notes = imported.notes.join("\n") + &reasons(&imported);
    for expected in [
        "${group_id_2} in GET /groups/${group_id_2}/change/ and 1 more comes from",
        "(POST /logout) is off: it logs out.",
        "add “cookies: true” if it sets a cookie",
        "Left out, because it got the status 404 in the recording: GET /missing.",
        "is off: it may delete any existing record that GET /groups/ returns.",
    ] {
        assert!(notes.contains(expected), "{notes}");
    }
    assert!(!format!("{imported:?}").contains("SECRET"));
}

#[test]
fn a_recorded_cookie_gives_each_client_a_jar() {
    let mut entries = admin_recording();
    entries[2]["request"]["headers"] = json!([{ "name": "Cookie", "value": "sid=SECRETsid" }]);
    assert!(import(&har(&entries)).file.keeps_cookies());
}

#[test]
fn without_recorded_pages_a_token_is_looked_for_in_the_form() {
    let mut entries = admin_recording();
    entries.iter_mut().for_each(|entry| entry["response"]["content"]["text"] = json!(""));
    let lines = describe(&import(&har(&entries)));
    assert!(lines[0].ends_with(r#"name="csrf_token"[^>]*? value="([^"]+)""#), "{lines:#?}");
    assert!(!lines.concat().contains("delete/"), "{lines:#?}");
}

#[test]
fn a_token_and_ids_of_an_api_become_captures() {
    let call = |request: &str, status, response: Value| {
        with_header(entry(request, status, &response), "Authorization", "Bearer SECRET-token")
    };
    let products =
        json!({ "items": [{ "id": 11 }, { "id": 12, "sku": "SKU-00012" }, { "id": 13 }] });
    let imported = import(&har(&[
        entry(
            r#"POST /auth {"email":"a@b","password":"SECRET"}"#,
            200,
            &json!({ "jwt": "SECRET-token" }),
        ),
        call("GET /products", 200, products),
        call("GET /products/12", 200, json!({})),
        call("GET /products/13", 200, json!({})),
        call(
            r#"POST /checkout {"product_id":12,"sku":"SKU-00012","count":12}"#,
            201,
            json!({ "order_id": 7 }),
        ),
        call(r#"POST /orders/7/pay {"coupon_id":11}"#, 200, json!({})),
    ]));
    let lines = describe(&imported);
    assert_eq!(
        lines.iter().filter(|line| line.contains("[Authorization: Bearer ${token}]")).count(),
        5
    );
    assert_eq!(
        Vec::from_iter(
            lines.iter().map(|line| line.replace(" [Authorization: Bearer ${token}]", ""))
        ),
        [
            r#"setup POST /auth {"email":"${users.name}","password":"${users.password}"} -> token from /jwt"#,
            "GET /products -> product_id from /items/*/id -> product_id_2 from /items/2/id -> sku from /items/*/sku",
            "GET /products/${product_id}",
            "GET /products/${product_id_2}",
            r#"POST /checkout {"product_id":"${product_id|typed}","sku":"${sku}","count":12} -> order_id from /order_id"#,
            r#"POST /orders/${order_id}/pay {"coupon_id":11}"#,
        ]
    );
    assert!(imported.notes.concat().contains("by chance: coupon_id = 11"));
    assert!(
        !imported.file.keeps_cookies()
            && imported.file.auth.is_none()
            && !format!("{imported:?}").contains("SECRET")
    );
}

#[test]
fn only_the_record_that_a_create_returned_is_deleted() {
    const UUID: &str = "3f2b8c1e-0000-4000-8000-123456789abc";
    let note = json!({ "id": 5, "user_id": 6, "owner": { "id": 7 }, "board": UUID });
    for (earlier, response, delete, is_kept) in [
        ("POST /notes {}", &note, "/notes/5".into(), true),
        ("POST /notes {}", &note, "/notes/9".into(), false),
        ("POST /notes {}", &note, "/users/5".into(), false),
        ("POST /notes {}", &note, "/users/6".into(), false),
        ("POST /notes {}", &note, "/notes/7".into(), false),
        ("POST /notes {}", &note, format!("/boards/{UUID}"), false),
        ("POST /users/1/notes {}", &note, "/users/5".into(), false),
        ("GET /notes", &json!([{ "id": 5 }]), "/notes/5".into(), false),
        ("POST /notes/search {}", &json!([{ "id": UUID }]), format!("/notes/{UUID}"), false),
        ("POST /notes {}", &json!({ "data": { "id": UUID } }), format!("/notes/{UUID}"), true),
    ] {
        let item = |method: &str| entry(&format!("{method} {delete}"), 200, &json!({}));
        for is_read_first in [false, true] {
            let entries = [
                Some(entry(earlier, 200, response)),
                is_read_first.then(|| item("GET")),
                Some(item("DELETE")),
            ];
            let imported = import(&har(&Vec::from_iter(entries.into_iter().flatten())));
            let lines = describe(&imported);
            assert_eq!(
                lines.last().unwrap().starts_with("DELETE"),
                is_kept,
                "{earlier} {delete}: {lines:?}"
            );
            assert_eq!(imported.has_step_that_is_off(), !is_kept);
        }
    }
}

#[test]
fn a_token_does_not_make_a_fixed_record_the_own() {
    for request in [
        "POST /groups/1/delete _token=SECRETa1b2c3",
        "POST /groups/1/delete?proof=SECRETa1b2c3 a=b",
        "POST /account/delete _token=SECRETa1b2c3",
        "POST /account/delete?csrf=SECRETa1b2c3 a=b",
    ] {
        let entries = [&admin_recording()[..5], &[entry(request, 200, &json!({}))]].concat();
        let lines = describe(&import(&har(&entries).replace("csrf_token", "_token")));
        assert!(!lines.concat().contains("delete"), "{lines:#?}");
    }
}

#[test]
fn a_record_from_the_login_or_with_a_listed_id_in_a_body_is_not_changed() {
    let mutation = |name: &str, id: u8| {
        let body = json!({ "query": format!("mutation {name}($id: ID) {{ a(id: $id) }}"), "variables": { "id": id.to_string() } });
        entry(&format!("POST /graphql {body}"), 200, &json!({}))
    };
    let imported = import(&har(&[
        redirect("POST /login user=ann&password=SECRET", "/posts"),
        entry("GET /posts", 200, &json!("<a href=\"/posts/1\">")),
        entry("GET /posts/1", 200, &json!({ "todos": [{ "id": 3 }] })),
        entry("POST /posts/1 _method=delete", 200, &json!({})),
        mutation("Complete", 3),
        mutation("Add", 4),
    ]));
    assert_eq!(describe(&imported)[1..], ["GET /posts/${post_id}"]);
    assert!(
        reasons(&imported).contains(
            "“complete” (POST /graphql) is off: it may change the existing record id = 3."
        )
    );
}

#[test]
fn pauses_last_from_a_response_to_the_next_step() {
    let timed = |request: &str, start: &str, time: u32| {
        let mut entry = entry(request, 200, &json!({}));
        (entry["startedDateTime"], entry["time"]) =
            (json!(format!("2026-01-01T10:00:{start}+01:00")), json!(time));
        entry
    };
    let entries = [
        timed("GET /a", "00.000", 100),
        timed("DELETE /b/1", "01.000", 10),
        timed("GET /a", "02.500", 900),
        timed("GET /c", "02.600", 1),
    ];
    assert_eq!(
        json!(import(&har(&entries)).file.flows["main"]),
        json!([
            { "do": "get_a", "think": "900ms" },
            { "do": "delete_b", "think": "1490ms", "enabled": false, "reason": "may delete the existing record b/1" },
            { "do": "get_a", "think": "0ms" },
            "get_c",
        ])
    );
}

#[test]
fn the_variables_of_a_script_become_values_of_the_pass() {
    let imported = import(
        r#"curl -c jar http://a/login
CSRF=$(awk '/csrftoken/ {print $7}' jar)
curl -b jar -c jar http://a/login -d "csrf=$CSRF" -d "user=$USER" -d "password=$PASSWORD"
NAME="load-$(uuidgen)"
ID=$(curl -b jar -w '%{redirect_url}' http://a/groups/add -d "name=$NAME" | grep -oP 'groups/\K[0-9]+')
REV=$(curl -b jar "http://a/groups/$ID?q=$NAME" | grep -oP 'data-rev="\K[^"]+')
curl -b jar -X DELETE "http://a/groups/$ID" -H "If-Match: $REV"
OTHER=$(curl -b jar -X PUT http://a/groups/1 -d a=b | jq -r .id)
curl -b jar http://a/groups/$OTHER"#,
    );
    assert_eq!(
        describe(&imported),
        [
            "setup GET /login -> csrf from the cookie csrftoken",
            "setup POST /login csrf=${csrf}&user=${users.name}&password=${users.password}",
            "POST /groups/add name=${name} -> id from the pattern groups/([^/?#]+) of the header Location",
            r#"GET /groups/${id}?q=${name} -> rev from the pattern data-rev="([^"]+)"#,
            "DELETE /groups/${id} [If-Match: ${rev}]",
        ]
    );
    assert_eq!(json!(imported.file.flows)["main"][0]["set"], json!({ "name": "load-${uuid}" }));
    assert!(reasons(&imported).contains("is off: it needs a value from the step “put_groups”"));
}

#[test]
fn commands_without_variables_address_what_they_created() {
    for (commands, expected) in [
        (
            "curl a:1/docs -d a=b\ncurl a:1/docs/7\ncurl -X DELETE a:1/docs/7\ncurl -X DELETE a:1/docs/8",
            "DELETE /docs/${doc_id}",
        ),
        (
            "curl a:1/docs -d id=intro\ncurl a:1/docs/intro\ncurl -X DELETE a:1/docs/intro",
            "DELETE /docs/${id}",
        ),
        (
            "curl -X PUT a:1/kv/$KEY -d a\ncurl a:1/kv/$KEY\ncurl -X DELETE a:1/kv/$KEY",
            "DELETE /kv/${id}",
        ),
    ] {
        assert_eq!(describe(&import(commands))[2..], [expected]);
    }
}

#[test]
fn a_login_at_another_service_stays_a_login() {
    let imported = import(
        "T=$(curl https://id.test/token -d 'user=a&password=b' | jq -r .token)\n\
         curl http://a:1/x -H \"Authorization: Bearer $T\"",
    );
    assert_eq!(imported.file.login.unwrap().origin.unwrap(), "https://id.test");
    assert_eq!(imported.nodes, ["http://a:1"]);
}

#[test]
fn an_api_description_has_no_order() {
    assert!(try_import("openapi: 3.0.3\npaths: {/a: {get: {}}}").unwrap_err().contains("no order"));
}

proptest! {
    #[test]
    fn any_part_of_a_recording_gives_a_valid_flow_without_secrets(
        indices in prop::collection::vec(0..14_usize, 0..20),
        page in "(groups/|14|SECRETd4e5f6|é|[<>\"(\\\\\n ]|http://|Editors){0,12}",
    ) {
        let mut recording = admin_recording();
        recording[4]["response"]["content"]["text"] = json!(page);
        let entries = Vec::from_iter(indices.iter().map(|index| recording[*index].clone()));
        if let Ok(imported) = try_import(&har(&entries)) {
            prop_assert!(!json!(imported.file).to_string().contains("SECRET"));
            let can_run = imported.has_step_that_is_on();
            prop_assert_eq!(compile_protocol("custom", imported.file).is_ok(), can_run);
        }
    }
}

const CREATE_AND_DELETE: &str = r#"T=$(curl a:1/login --json '{"username":"u","password":"p"}' | jq -r .access)
ID=$(curl a:1/items -H "Authorization: Bearer $T" --json '{"a":1}' | jq -r .id)
curl -X DELETE a:1/items/$ID -H "Authorization: Bearer $T""#;

#[test]
fn a_token_of_any_name_is_not_taken_for_a_listed_id() {
    let lines = describe(&import(CREATE_AND_DELETE));
    assert!(lines.last().unwrap().starts_with("DELETE /items/${id}"), "{lines:?}");
}

#[test]
fn fixed_credentials_do_not_replace_a_captured_token() {
    let imported = import(&format!("{CREATE_AND_DELETE}\ncurl -u ops:secret a:1/stats"));
    assert_eq!(describe(&imported), describe(&import(CREATE_AND_DELETE)));
    assert!(imported.file.auth.is_none());
    assert!(reasons(&imported).contains("(GET /stats) is off: it has fixed credentials"));
}

#[test]
fn a_generated_value_outlives_a_request_that_is_left_out() {
    let steps = "curl -X PUT a:1/items/$ID -d x=1\ncurl a:1/items/$ID";
    let with_other = import(&format!("ID=$(uuidgen)\ncurl https://other.test/ping\n{steps}"));
    assert_eq!(with_other.file, import(&format!("ID=$(uuidgen)\n{steps}")).file);
}

#[test]
fn a_pause_of_a_script_gets_a_note() {
    assert!(
        import("curl a:1/a\nsleep $N\ncurl a:1/b").notes.concat().contains("“sleep” was left out")
    );
}

#[test]
fn a_possible_write_with_an_existing_id_is_off_in_flows_and_mixes() {
    let ok = |request: &str| entry(request, 200, &json!({}));
    let with_token = |entry| with_header(entry, "X-CSRF-Token", "abc");
    for (recorded, is_on) in [
        (ok("GET /notes/5"), true),
        (ok("GET /notes?page=2&_wpnonce=abc"), false),
        (ok("GET /notes/5/publish?_wpnonce=abc"), false),
        (ok("GET /act.php?post=5&csrf="), true),
        (ok("GET /act.php?post=5&csrf=abc"), false),
        (with_token(ok("GET /notes/5/publish")), false),
        (ok("GET /pages/about/delete"), false),
        (redirect("GET /notes/5/done", "/notes"), false),
        (redirect("GET /done?note=5", "/notes"), false),
        (redirect("GET /notes/5", "https://www.a/notes/5/"), true),
        (redirect("GET /old", "/notes"), true),
        (ok("POST /save note_id=5&text=a"), false),
        (ok("POST /trash/empty a=b"), false),
        (ok(r#"POST /vote {"product":12}"#), false),
        (ok(r#"POST /rpc {"jsonrpc":"2.0","id":5,"method":"notes.list"}"#), true),
        (ok("POST /notes/5/comments text=a"), false),
        (entry("POST /notes/5/comments text=a", 200, &json!({ "id": 8, "note_id": 5 })), true),
        (entry("POST /notes/5/comments text=a", 200, &json!({ "id": 5 })), false),
        (entry("POST /notes/5/comments text=a", 201, &json!({ "id": 5 })), true),
        (entry("POST /notes/5/copy a=b", 201, &json!({ "id": 8 })), true),
        (entry("POST /save id=5", 201, &json!({ "id": 5 })), false),
        (entry("POST /save id=5", 200, &json!({ "request_id": 8 })), false),
        (entry("POST /notes/5/edit a=b", 201, &json!({ "id": 8 })), false),
        (redirect("POST /orders product_id=12", "/orders/8"), true),
        (redirect("POST /save product_id=12", "/products/12"), false),
        (ok("POST /signup user=ann&password=SECRET"), false),
    ] {
        let mut entries = [entry("GET /products", 200, &json!([{ "id": 12 }])), recorded];
        entries[1]["_resourceType"] = json!("xhr");
        let (flow, mix) = (import(&har(&entries)), crate::import_protocol(&har(&entries)).unwrap());
        let switches = [
            flow.file.flows["main"][1].is_enabled(),
            mix.file.operations[1].off_by_default.is_none(),
        ];
        assert_eq!(switches, [is_on; 2], "{}", entries[1]);
        assert!(!format!("{flow:?}{mix:?}").contains("SECRET"));
        assert!(flow.notes_for_form.concat().contains("even a GET may delete"));
    }
}

#[test]
fn a_write_that_lacks_a_part_is_off() {
    for (command, missing) in [
        ("curl a:1/$1 -d a=b", Some("the argument $1")),
        ("curl a:1/notes --json @note.json", Some("its body")),
        (
            "curl a:1/notes -H \"X-Tenant: $TENANT\" -d a=b",
            Some("the value of a variable in X-Tenant"),
        ),
        ("curl -X POST a:1/notes\n -d a=b", Some("the line with -d")),
        ("curl 'a:1/notes?token=SECRET' -d a=b", Some("the value of token")),
        ("curl a:1/notes -H \"Authorization: Bearer $TOKEN\" -d a=b", None),
        ("curl -X PUT a:1/kv/$KEY -d $VALUE", None),
        ("curl a:1/notes -H \"X-Tenant: $TENANT\"", None),
    ] {
        let reasons = reasons(&import(&format!("curl a:1/\n{command}")));
        assert!(
            missing.map_or(reasons.is_empty(), |part| reasons.contains(&format!("lacks {part}"))),
            "{command}: {reasons}"
        );
    }
}

#[test]
fn allowing_a_step_gives_consent_only_to_it_and_switches_on_its_dependents() {
    let mut imported = import(
        "ID=$(curl a:1/notes | jq -r '.[0].id')\n\
         REV=$(curl -X PUT a:1/notes/$ID -d a=b | jq -r .rev)\n\
         curl a:1/revisions/$REV\n\
         curl -X DELETE a:1/notes/$ID",
    );
    assert_eq!(describe(&imported).len(), 1);
    assert!(
        imported.allow_step("put").unwrap_err().ends_with("delete_notes, get_revisions, put_notes")
    );
    assert_eq!(imported.file.operations[3].default_weight(), 0);
    imported.allow_step("get_revisions").unwrap();
    assert_eq!(describe(&imported).len(), 1);

    imported.allow_step("put_notes").unwrap();
    let consents = imported.file.operations.iter().map(|spec| spec.changes_listed_records);
    assert_eq!(Vec::from_iter(consents), [false, true, false, false]);
    assert!(
        reasons(&imported)
            .contains("is allowed: it may change any existing record that GET /notes returns.")
    );
    assert_eq!(compile_protocol("custom", imported.file).unwrap().flows()[0].steps.len(), 3);
}

#[test]
fn the_type_of_its_input_makes_a_field_a_password() {
    let text = har(&[
        entry("GET /login", 200, &json!("<input name=u><input name=p type=password>")),
        entry("POST /login u=ann&p=SECRET%21word", 200, &json!({})),
        entry("GET /notes?p=2", 200, &json!({})),
        entry("GET /unlock?p=SECRET", 200, &json!({})),
        entry(r#"POST /confirm {"again":"SECRET!word"}"#, 200, &json!({})),
    ]);
    let (flow, mix) = (import(&text), crate::import_protocol(&text).unwrap());
    assert_eq!(
        describe(&flow)[1..],
        [
            "setup POST /login u=${users.name}&p=${users.password}",
            "GET /notes?p=2",
            "GET /unlock?p="
        ]
    );
    assert!(!format!("{flow:?}{mix:?}").contains("SECRET"));
}

#[test]
fn of_commands_only_the_changes_of_fixed_records_are_off() {
    for (command, is_off) in [
        ("curl a:1/issues/1/close -d a=b", true),
        ("curl a:1/issues/edit -d issue_id=1", true),
        ("curl -X PUT a:1/settings -d a=b", true),
        ("curl a:1/issues/1/labels -d a=b", false),
        ("curl a:1/quote -d product_id=1", false),
        ("P=$(curl a:1/products | jq -r .[0].id)\ncurl -X POST a:1/products/$P/like", false),
        ("P=$(curl a:1/products | jq -r .[0].id)\ncurl -X DELETE a:1/products/$P", true),
    ] {
        assert_eq!(try_import(command).unwrap().has_step_that_is_off(), is_off, "{command}");
    }
}

#[test]
fn steps_in_loops_and_conditions_of_a_shell_are_off_until_all_are_allowed() {
    let mut imported = import(
        "if you like, try this\ncurl a:1/first
until [ \"$(curl a:1/poll)\" = done ]; do sleep 1; done
for n in 1 2; do if true; then curl a:1/then; else curl a:1/else; fi; curl a:1/each; done
curl a:1/last || curl a:1/fallback",
    );
    let steps = imported.file.flows["main"].iter();
    let reasons = steps.map(|step| step.reason().and_then(|text| text.split(' ').nth(3)));
    let [on, repeated, chosen] = [None, Some("loop"), Some("condition")];
    assert_eq!(Vec::from_iter(reasons), [on, repeated, chosen, chosen, repeated, on, chosen]);
    imported.allow_step("all").unwrap();
    assert!(!imported.has_step_that_is_off());
}

#[test]
fn the_files_of_other_clients_are_named() {
    for (text, name) in [
        (r#"{"info": {"name": "Shop"}, "item": []}"#, "Postman"),
        ("GET http://a/items\nHTTP 200\n", "Hurl"),
        ("### List\nGET {{host}}/items\n", ".http"),
    ] {
        assert!(try_import(text).unwrap_err().contains(name), "{text}");
    }
}

#[test]
fn a_recorded_form_keeps_its_hidden_fields_and_a_json_write_expects_its_keys() {
    let page = r#"<input type="hidden" name="_method" value="patch">
        <input value="0" type="hidden" name="lock"><select name="priority_id"></select>"#;
    let imported = import_entries(&[
        entry("POST /notes a=b", 201, &json!({ "id": 81_234_567, "ok": true, "note": null })),
        entry("GET /notes/81234567/edit", 200, &json!(page)),
        entry("POST /notes/81234567 _method=patch&lock=0&priority_id=3", 200, &json!({})),
        entry("POST /notes/81234567/rename a=b", 200, &json!({})),
    ]);
    let lines = describe(&imported);
    assert_eq!(lines[2], "POST /notes/${note_id} _method=patch&lock=${lock}&priority_id=3");
    let operations = &imported.file.operations;
    let expected = json!({ "status": 201, "keys": ["id", "ok"], "pointer": "/ok", "is": true });
    assert_eq!(json!(operations[0].expect), expected);
    assert_eq!(json!([operations[2].effect, operations[3].effect]), json!([null, "update"]));
}

#[test]
fn hidden_fields_with_one_value_are_each_captured_by_their_name() {
    let hidden = |name| format!(r#"<input type="hidden" value="20270105093516" name="{name}">"#);
    let imported = import_entries(&[
        entry("GET /home", 200, &json!("<p>Cached time: 20270105093516</p>")),
        entry("GET /notes/new", 200, &json!(hidden("begun") + &hidden("edited"))),
        entry("POST /notes begun=20270105093516&edited=20270105093516", 201, &json!({})),
    ]);
    let captured = imported.file.operations.iter().map(|spec| Vec::from_iter(spec.capture.keys()));
    assert_eq!(json!(Vec::from_iter(captured)), json!([[], ["begun", "edited"], []]));
}

#[test]
fn the_other_links_and_tokens_of_an_item_prove_no_new_record() {
    let row = json!(
        r#"<li>milk <a href="/notes/5?nonce=a1b2c3d4">Open</a> <a href="/users/3">Ann</a></li>"#
    );
    for (write, last, expected) in [
        ("POST /notes text=milk", "DELETE /notes/5", [true, true]),
        ("POST /notes text=milk", "DELETE /users/3", [false, false]),
        ("POST /save note_id=5&text=milk", "GET /preview?nonce=a1b2c3d4", [false, false]),
    ] {
        let entries =
            [redirect(write, "/"), entry("GET /", 200, &row), entry(last, 200, &json!({}))];
        let steps = &try_import(&har(&entries)).unwrap().file.flows["main"];
        assert_eq!([steps[0].is_enabled(), steps[1].is_enabled()], expected, "{write}, {last}");
    }
}

/// The writes that are sent in any role, as a mix and as a flow.
fn sent_writes(commands: &str) -> [String; 2] {
    let mix = crate::import_protocol(commands).unwrap();
    compile_protocol("custom", mix.file.clone()).unwrap();
    [mix, try_import(commands).unwrap()].map(|imported| {
        let file = &imported.file;
        json!([
            imported.describe_writes(),
            file.setup,
            file.client_setup,
            file.teardown,
            file.login
        ])
        .to_string()
    })
}

#[test]
fn a_write_to_an_existing_record_gets_no_role_that_lacks_a_switch() {
    let roles = [
        "P=$(WRITE | jq -r .id)\nN=$(curl a:1/projects/$P/notes -d a=b | jq -r .id)\ncurl a:1/projects/$P/notes/$N",
        "E=$(WRITE | jq -r .code)\nT=$(curl a:1/login -d \"user=a&password=b&code=$E\" | jq -r .token)\ncurl a:1/me -H \"Authorization: Bearer $T\"",
        "T=$(WRITE | jq -r .token)\ncurl a:1/me -H \"Authorization: Bearer $T\"",
    ];
    let writes = [
        ("-X PUT a:1/users/7", false),
        ("a:1/users/7/reset", false),
        ("-X DELETE a:1/users/7", false),
        ("a:1/users", true),
    ];
    for role in roles {
        for (write, is_sent) in writes {
            let commands = role.replace("WRITE", &format!("curl {write} -d a=b"));
            for sent in sent_writes(&commands) {
                assert_eq!(sent.contains("/users"), is_sent, "{commands}\n{sent}");
            }
        }
    }
    let teardown = roles[0].replace("WRITE", "curl a:1/projects -d a=b")
        + "\ncurl -X DELETE \"a:1/users/7?project=$P\"";
    assert!(!sent_writes(&teardown).concat().contains("/users"));
}

#[test]
fn an_id_counts_in_the_arguments_of_a_mutation_and_in_a_key_field() {
    let mutation = |arguments: &str| {
        format!(r#"--json "{{\"query\":\"mutation {{ closeTodo({arguments}) {{ id }} }}\"}}""#)
    };
    for (body, is_sent) in [
        (mutation("id: 5"), false),
        (mutation("input: {todoIds: [5, 6]}"), false),
        (mutation("where: {id: {_eq: 5}}"), false),
        (mutation("id: $OLD"), false),
        ("-H 'Content-Type: application/graphql' -d 'mutation { close(id: 5) }'".into(), false),
        ("-d \"action=close&issue_key=$OLD\"".into(), false),
        (mutation("id: \\\"${uuid}\\\""), true),
    ] {
        let commands = format!("OLD=$(curl a:1/todos | jq -r .[0].id)\ncurl a:1/api {body}");
        for sent in sent_writes(&commands) {
            assert_eq!(sent.contains("POST /api"), is_sent, "{commands}\n{sent}");
        }
    }
}

#[test]
fn an_action_on_a_listed_record_is_on_only_if_it_has_returned_a_new_id() {
    for (id, is_on) in [(901, true), (17, false)] {
        let mut imported = import(&har(&[
            entry("GET /products", 200, &json!([{ "id": 17 }])),
            entry("POST /products/17/buy {}", 200, &json!({ "id": id })),
        ]));
        assert_eq!(imported.has_step_that_is_off(), !is_on);

        let name = imported.file.operations[1].name.clone();
        imported.allow_step(&name).unwrap();
        fwit_plan::protocol::switch_steps(&mut imported.file, &name, false);
        assert_eq!(imported.file.operations[1].off_by_default.is_none(), is_on);
    }
}

fn import_entries(entries: &[Value]) -> ImportedProtocol {
    import(&json!({ "log": { "entries": entries } }).to_string())
}

#[test]
fn a_recorded_redirect_is_expected_and_followed_once() {
    for (location, target) in [
        ("../list", "/list"),
        ("?saved=1", "/notes/new?saved=1"),
        ("//a/b#c", "/b"),
        (".", "/notes/"),
    ] {
        let page = entry(&format!("GET {target}"), 200, &json!("page"));
        let file =
            try_import(&har(&[redirect("POST /notes/new a=b", location), page])).unwrap().file;
        assert_eq!(
            json!(Vec::from_iter(file.operations.iter().map(|spec| &spec.expect))),
            json!([{ "status": "301-303" }])
        );
    }
}

#[test]
fn it_replays_what_the_browser_sent() {
    let (mut cached, mut video) =
        (entry("GET /a", 200, &json!({})), entry("GET /b", 200, &json!({})));
    cached["_fromCache"] = "disk".into();
    video["_resourceType"] = "xhr".into();
    video["response"]["content"]["mimeType"] = "video/mp2t".into();
    let mut post = entry("POST /c csrf=ab%2Bcdefgh1", 201, &json!({ "id": 8 }));
    post["request"]["headers"] = json!([{ "name": "Origin", "value": "http://a" }, { "name": "Referer", "value": "http://a/form?token=x" }]);
    let form = entry("GET /form", 200, &json!(r#"<input name="csrf" value="ab&#43;cdefgh1">"#));
    assert_eq!(
        describe(&import_entries(&[cached, video, form, post]))[1..],
        ["POST /c csrf=${csrf} [Origin: ${node}] [Referer: ${node}/form]"]
    );
}

#[test]
fn a_short_id_is_linked_under_its_own_name() {
    let hidden = r#"<input type="hidden" name="tag_id" value="8">"#;
    for (source, response, is_linked) in [
        ("POST /tags a=1", json!({ "id": 8 }), true),
        ("POST /users a=1", json!({ "id": 8 }), false),
        ("POST /new a=1", json!("<a href='/x?tag_id=8'>"), true),
        ("GET /new", json!(hidden), true),
        ("GET /new", json!(hidden.to_owned() + &hidden.replace('8', "9")), false),
    ] {
        let entries = [entry(source, 200, &response), entry("GET /show?tag_id=8", 200, &json!({}))];
        let path = &try_import(&har(&entries)).unwrap().file.operations[1].request.path;
        assert_eq!(path == "/show?tag_id=${tag_id}", is_linked, "{source}: {path}");
    }
}

#[test]
fn a_far_too_long_script_is_refused() {
    assert!(
        try_import(&"curl http://a\n".repeat(10_001))
            .unwrap_err()
            .contains("a flow takes 1000 steps")
    );
}

#[test]
fn a_loop_that_waits_for_a_value_becomes_a_step_with_retry() {
    let poll = r#""$(curl http://a/jobs/$JOB | jq -r .state)""#;
    for (wait, is_retried) in [
        (format!("until [ {poll} = done ]; do\n  sleep 0.2\ndone"), true),
        (format!("while [[ {poll} != \"done\" ]]\ndo sleep 0.2; done"), true),
        (format!("while true; do S={poll}; [ $S = done ] && break; sleep 0.2; done"), true),
        (
            format!("for i in $(seq 30); do if [ {poll} = done ]; then break; fi; sleep 0.2; done"),
            true,
        ),
        (format!("while [ \"$S\" != done ]; do sleep 0.2; S={poll}; echo $S; done"), true),
        (format!("while true; do S={poll}; [ $S = done ] || break; sleep 0.2; done"), false),
        (format!("while true; do S={poll}; [ $T = done ] && break; sleep 0.2; done"), false),
        (format!("while [ {poll} = done ]; do sleep 0.2; done"), false),
        (format!("until [ {poll} = done ]; do curl -X POST http://a/nudge; done"), false),
    ] {
        let start = "JOB=$(curl -X POST http://a/jobs | jq -r .id)";
        let file = import(&format!("{start}\n{wait}\ncurl http://a/files/$JOB")).file;
        let steps = Vec::from_iter(file.flows["main"].iter().map(|step| step.to_options()));
        assert_eq!(steps.iter().any(|step| step.retry.is_some()), is_retried, "{wait}");
        if is_retried {
            assert!(steps.len() == 3 && steps.iter().all(|step| step.enabled), "{wait}");
            assert_eq!(json!(steps[1].retry), json!({ "every": "0.2s", "for": "60s" }));
            let expected = json!({ "pointer": "/state", "is": "done" });
            assert_eq!(json!(file.operations[1].expect), expected);
        }
    }
}
