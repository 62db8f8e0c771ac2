//! Unit tests of `fwit_request_import`.

use fwit_plan::protocol::compile_protocol;
use proptest::prelude::*;
use serde_json::{Value, json};

use super::*;

/// The imported protocol as JSON. It must compile.
fn import(text: &str) -> Value {
    let file = import_protocol(text).unwrap().file;
    compile_protocol("custom", file.clone()).unwrap();
    json!(file)
}

/// Name, key, pool, path and ID source of each operation.
fn operations(protocol: &Value) -> Vec<String> {
    let describe = |spec: &Value| {
        let fields = [
            &spec["name"],
            &spec["key"],
            &spec["pool"],
            &spec["request"]["path"],
            &spec["key_from"]["pointer"],
        ];
        fields.iter().filter_map(|field| field.as_str()).collect::<Vec<_>>().join(" ")
    };
    protocol["operations"].as_array().unwrap().iter().map(describe).collect()
}

#[test]
fn credentials_become_placeholders() {
    for (command, request) in [
        (
            r#"--json '{"email":"me@a.test","password":"hunter2"}'"#,
            json!({ "body": { "email": "${user}", "password": "${password}" } }),
        ),
        (
            r#"-d "grant_type=client_credentials&client_id=$CLIENT&client_secret=hunter2""#,
            json!({ "body": "grant_type=client_credentials&client_id=${user}&client_secret=${password}" }),
        ),
        (
            "-u me@a.test:hunter2 -X POST",
            json!({ "headers": { "Authorization": "Basic ${api_key|base64}" } }),
        ),
        ("-H 'X-Api-Key: hunter2'", json!({ "headers": { "X-Api-Key": "${api_key}" } })),
        (r#"--json "{\"api_key\":\"$SECRET\"}""#, json!({ "body": { "api_key": "${api_key}" } })),
    ] {
        let text = format!(
            "export T=\"$(curl https://auth.test/enter {command} | jq -r '.data.token // empty')\"\ncurl a.test/me -H \"X-Vault-Token: $T\""
        );
        let protocol = import(&text);
        let login = &protocol["login"];
        request
            .as_object()
            .unwrap()
            .iter()
            .for_each(|(field, value)| assert_eq!(&login["request"][field], value));
        assert_eq!(
            (&login["origin"], &login["token"]),
            (&json!("https://auth.test"), &json!({ "pointer": "/data/token" }))
        );
        assert_eq!(
            (&protocol["auth"], operations(&protocol)),
            (&json!({ "header": "X-Vault-Token" }), vec!["get_me any none /me".into()])
        );
        let all = format!("{protocol} {:?}", import_protocol(&text).unwrap().notes);
        assert!(!all.contains("hunter2") && !all.contains("me@a.test"), "{all}");
    }
}

#[test]
fn variables_from_responses_become_keys_captures_and_setup() {
    let protocol = import(
        r#"P=$(curl a.test/projects --json '{}' | jq -r .id)
        R=$(curl a.test/projects/$P/locks --json '{}')
        ID=$(echo "$R" | jq -r '.locks[0].id'); LEASE=`jq -r .lease <<< "$R"`
        curl -X PUT a.test/projects/$P/locks/$ID --json "{\"lease\": $LEASE, \"v\": \"${version}\", \"n\": \"${int(1,9)}\"}"
        curl -X DELETE a.test/projects/$P/locks/$ID
        curl -X DELETE a.test/projects/$P"#,
    );
    assert_eq!(
        operations(&protocol),
        [
            "post_locks fresh locks /projects/${p}/locks /locks/0/id",
            "put_locks known locks /projects/${p}/locks/${key}",
            "delete_locks forget locks /projects/${p}/locks/${key}",
        ]
    );
    assert_eq!(
        protocol["operations"][1]["request"]["body"],
        json!({ "lease": "${lease|typed}", "v": "${version}", "n": "${int(1,9)}" })
    );
    assert_eq!(protocol["setup"][0]["capture"], json!({ "p": { "pointer": "/id" } }));
    assert_eq!(
        protocol["teardown"],
        json!([{ "request": { "method": "DELETE", "path": "/projects/${p}" } }])
    );
}

#[test]
fn literal_ids_are_replaced_only_if_a_request_creates_such_items() {
    let id = "3f2b8c1e-7a41-4c59-9d10-5b6f0e2a8c77";
    let items =
        format!("curl a.test/items/{id}\ncurl a.test/items/12\ncurl -X DELETE a.test/items/{id}");
    assert_eq!(
        operations(&import(&format!("curl a.test/items -d a=b\n{items}"))),
        [
            "post_items fresh items /items /id",
            "get_items known items /items/${key}",
            "delete_items forget items /items/${key}",
        ]
    );
    assert_eq!(operations(&import(&items))[2], format!("delete_items any none /items/{id}"));
}

#[test]
fn openapi_operations_are_chosen_and_dangerous_ones_need_their_name() {
    let mut paths = json!({
        "/namespaces/{namespace}/pods": { "get": { "operationId": "listPods" }, "post": {}, "delete": {} },
        "/namespaces/{namespace}/pods/{name}": { "delete": {} },
        "/namespaces/{namespace}/pods/{name}/exec": { "get": {} },
        "/namespaces/{name}": { "delete": {} },
        "/admin/restart": { "post": {} },
    });
    let chosen = |paths: &Value, only: &[&str]| {
        let only: Vec<String> = only.iter().map(ToString::to_string).collect();
        let imported = import_selected_operations(
            &json!({ "openapi": "3.0.3", "paths": paths }).to_string(),
            &only,
        )?;
        Ok::<Vec<String>, String>(
            imported.file.operations.into_iter().map(|spec| spec.name).collect(),
        )
    };
    assert_eq!(chosen(&paths, &[]).unwrap(), ["list_pods", "post_pods", "delete_pods"]);
    assert_eq!(chosen(&paths, &["DELETE *", "listPods"]).unwrap(), ["list_pods", "delete_pods"]);
    assert_eq!(chosen(&paths, &["POST /admin/restart"]).unwrap(), ["post_restart"]);
    assert!(chosen(&paths, &["/pets"]).unwrap_err().contains("No operation matches “/pets”"));
    (0..252).for_each(|number| paths[format!("/p{number}")] = json!({ "options": {} }));
    assert_eq!(chosen(&paths, &[]).unwrap().len(), 255);
    paths["/one-more"] = json!({ "get": {} });
    assert!(chosen(&paths, &[]).unwrap_err().contains("--only"));
}

#[test]
fn random_values_and_times_of_the_shell_become_generators() {
    let protocol = import(
        r#"REQUEST=$(uuidgen | tr A-Z a-z)
        curl a.test/pay -H "Idempotency-Key: $REQUEST" --json "{\"at\":$(date +%s),\"n\":$RANDOM,\"s\":\"$RANDOM\"}" "#,
    );
    let request = &protocol["operations"][0]["request"];
    assert_eq!(request["headers"]["Idempotency-Key"], "${uuid}");
    assert_eq!(
        request["body"],
        json!({ "at": "${now_s|typed}", "n": "${int(0,32767)|typed}", "s": "${int(0,32767)|json}" })
    );
    let shared = import("ID=$(uuidgen)\ncurl -X PUT a.test/items/$ID -d x\ncurl a.test/items/$ID");
    assert_eq!(shared["operations"][1]["request"]["path"], "/items/${key}");
    let form = import("curl a.test/find --data-urlencode 'q=a ${value}'");
    assert_eq!(form["operations"][0]["request"]["body"], "q=a+${value}");
}

#[test]
fn a_filtered_location_is_the_key() {
    let protocol = import(
        "URL=$(curl -si http://a:1/items -d x | grep -i '^location:' | cut -d' ' -f2)\n\
         curl http://a:1$URL\ncurl -X DELETE \"$URL\"",
    );
    assert_eq!(protocol["operations"][0]["key_from"], json!({ "header": "location" }));
    assert_eq!(
        operations(&protocol)[1..],
        ["get_items known items /items/${key}", "delete_items forget items /items/${key}"]
    );
}

#[test]
fn a_recording_shows_the_token_and_the_id() {
    let entry = |method: &str, path: &str, body: &str, token: &str, response: Value| {
        json!({
            "request": {
                "method": method, "url": format!("http://a:1{path}"), "postData": { "text": body },
                "headers": Vec::from_iter((!token.is_empty()).then(|| json!({ "name": "Authorization", "value": token }))),
            },
            "response": { "content": { "text": response.to_string() } },
        })
    };
    for id in [json!(4711), json!("ord_x7")] {
        let item = format!("/items/{}", id.to_string().trim_matches('"'));
        let bearer = "Bearer tok-0123456789";
        let entries = [
            entry(
                "POST",
                "/enter",
                r#"{"user":"kim","password":"pw"}"#,
                "",
                json!({ "data": { "jwt": "tok-0123456789" } }),
            ),
            entry("POST", "/items", r#"{"text":"a"}"#, bearer, json!({ "id": 1, "itemNo": id })),
            entry("DELETE", &item, "", bearer, json!({})),
        ];
        let protocol = import(&json!({ "log": { "entries": entries } }).to_string());
        assert_eq!(protocol["login"]["token"]["pointer"], "/data/jwt");
        assert_eq!(
            operations(&protocol),
            ["post_items fresh items /items /itemNo", "delete_items forget items /items/${key}"]
        );
    }
}

#[test]
fn an_api_description_shows_the_token() {
    let content = |properties: Value| json!({ "content": { "application/json": { "schema": { "type": "object", "required": ["email", "password"], "properties": properties } } } });
    let text = json!({ "type": "string" });
    let login = json!({ "security": [], "requestBody": content(json!({ "email": text, "password": text })), "responses": { "200": content(json!({ "accessToken": text })) } });
    let document = json!({
        "openapi": "3.0.0", "components": { "securitySchemes": { "jwt": { "type": "http", "scheme": "bearer" } } },
        "paths": { "/auth/login": { "post": login }, "/books": { "get": {} } },
    });
    let protocol = import(&document.to_string());
    assert_eq!(protocol["login"]["token"]["pointer"], "/accessToken");
    assert_eq!(
        protocol["login"]["request"]["body"],
        json!({ "email": "${user}", "password": "${password}" })
    );
}

#[test]
fn a_login_keeps_its_settings_and_may_have_a_second_secret() {
    for (options, credentials) in [
        (
            "-d 'AuthFlow=PASSWORD&username=kim&password=p:w&client_id=app&client_secret=hunter2'",
            "kim:p:w:hunter2",
        ),
        (
            "-u app:hunter2 -d 'AuthFlow=PASSWORD&username=kim&password=pw'",
            "kim:pw:YXBwOmh1bnRlcjI=",
        ),
    ] {
        let text = format!(
            "T=$(curl a.test/token {options} | jq -r .t)\ncurl a.test/x -H \"Authorization: Bearer $T\""
        );
        let login = import(&text)["login"].to_string();
        assert!(
            ["${client_secret}", "${password}", "AuthFlow=PASSWORD"]
                .iter()
                .all(|part| login.contains(part)),
            "{login}"
        );
        assert_eq!(import_protocol(&text).unwrap().credentials.unwrap().0, credentials);
    }
}

#[test]
fn sql_keeps_its_key_and_its_replicas() {
    let imported = import_protocol(
        r#"curl http://a:8123/ -d "INSERT INTO kv VALUES ('${key}', '${value}')"
        curl -G http://a:8124/ --data-urlencode "query=SELECT v FROM kv WHERE k = '${key}'"
        curl http://a:8123/ -d "SELECT 1"
        curl http://a:9090/"#,
    )
    .unwrap();
    assert_eq!(imported.nodes, ["http://a:8123", "http://a:8124"]);
    assert!(imported.file.operations[1].request.path.ends_with("%27${key}%27"));
    assert_eq!(imported.notes.iter().filter(|note| note.contains("effect: read")).count(), 1);
}

#[test]
fn a_token_in_a_cookie_is_captured_by_its_name() {
    let protocol = import(
        r#"TOKEN=$(curl -si a:1/login -d 'user=me&password=hunter2' | grep -o 'jwtToken=[^;]*' | cut -d= -f2)
        curl a:1/items -H "Authorization: Bearer $TOKEN""#,
    );
    assert_eq!(protocol["login"]["token"], json!({ "cookie": "jwtToken" }));
}

#[test]
fn imports_openapi_yaml() {
    let text = "# Lamps\n---\n'openapi': 3.0.3\ninfo: {title: Lamps, version: '1'}\nservers:\n\
            - url: http://127.0.0.1:7101\nx-common: &ok\n  200: {description: yes}\npaths:\n  \
            /lamps/{id}:\n    parameters:\n    - {name: id, in: path, required: true, schema: {type: \
            integer}}\n    get: {operationId: getLamp, responses: *ok}\n    delete:\n      \
            operationId: dropLamp\n      description: >\n        Folded,\n        and long.\n      \
            responses: *ok\n";
    let imported = import_protocol(text).unwrap();
    assert_eq!(
        (imported.file.title.as_str(), imported.nodes),
        ("Lamps", vec!["http://127.0.0.1:7101".into()])
    );
    let names: Vec<_> = imported.file.operations.iter().map(|o| o.name.as_str()).collect();
    assert_eq!(names.len(), 2, "{names:?}");
}

#[test]
fn rejects_yaml_alias_bomb() {
    let mut text = "openapi: 3.0.0\na0: &a0 [x, x, x, x, x, x, x, x, x, x]\n".to_string();
    for i in 1..12 {
        let list = vec![format!("*a{}", i - 1); 10].join(", ");
        text += &format!("a{i}: &a{i} [{list}]\n");
    }
    let error = import_protocol(&text).unwrap_err();
    assert!(error.contains("not valid YAML"), "{error}");
}

#[test]
fn errors_match_the_detected_format() {
    for (text, expected) in [
        ("", "is empty"),
        ("{", "is not: "),
        ("{}", "neither a HAR"),
        ("openapi: 3.0.0\n", "has no paths"),
        ("openapi: 3.0.0\n  x: [\n", "not valid YAML"),
        ("hello", "no curl command"),
        (r#"{"log":{"entries":[]}}"#, "no request"),
    ] {
        let error = import_protocol(text).unwrap_err();
        assert!(error.contains(expected), "{text}: {error}");
    }
}

#[test]
fn strips_secrets_from_custom_headers_and_queries() {
    let text =
        "curl -H 'X-Vault-Token: s3cret' 'http://a:1/x?api_key=s3cret&key=k&q={\"a\":\"b c\"}'";
    let imported = import_protocol(text).unwrap();
    let json = fwit_plan::json::to_compact_string(&imported.file);
    assert!(!json.contains("s3cret"), "{json}");
    let path = &imported.file.operations[0].request.path;
    assert_eq!(path, "/x?api_key=&key=k&q=%7B%22a%22:%22b%20c%22%7D");
    assert!(compile_protocol("custom", imported.file).is_ok() && imported.notes.len() == 3);
}

#[test]
fn strips_api_key_but_keeps_its_header_name() {
    let text = "curl -H 'Authorization: Bearer s3cret' http://a:1/x\ncurl -u u:p http://a:1/y";
    let imported = import_protocol(text).unwrap();
    let auth = imported.file.auth.clone().unwrap();
    assert_eq!((auth.header.as_str(), auth.prefix.as_str()), ("Authorization", "Bearer "));
    let json = fwit_plan::json::to_compact_string(&imported.file);
    assert!(!json.contains("s3cret") && !json.contains("u:p"), "{json}");
    assert!(imported.notes[0].contains("API key"), "{:?}", imported.notes);
}

proptest! {
    #[test]
    fn arbitrary_input_gives_a_protocol_or_an_error(
        words in prop::collection::vec(
            "curl|-X|POST|-d|[$]\\(|`|\\)|<<E|\\||[{]a,b[}]|'|\"|\\\\|http://a:1/b\\?c=d|-H|A: b|\n|--data-urlencode|x=y|-G|\\PC{0,6}",
            0..14,
        )
    ) {
        // Headers or placeholders from the source may be invalid. The form then reports them.
        if let Ok(imported) = import_protocol(&words.join(" "))
            && let Err(problems) = compile_protocol("custom", imported.file)
        {
            prop_assert!(!problems.is_empty());
        }
    }
}
