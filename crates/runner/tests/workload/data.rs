//! Data files and generated values in requests.

use fwit_test_support::rest_api::ApiRequest;

use super::*;

fn post(path: &str, more: &Value) -> Scenario {
    let mut scenario = Scenario::with_operations(&json!([operation(
        "post",
        "any",
        &format!("POST {path}"),
        more
    )]));
    scenario.plan["load"]["entities"] = json!(1);
    scenario
}

fn posted(scenario: &Scenario) -> Vec<ApiRequest> {
    let api = RestApi::default();
    scenario.run(&api).unwrap();
    let server = api.state();
    server.requests_to("POST", "/").into_iter().cloned().collect()
}

#[test]
fn every_cell_is_escaped_for_its_place() {
    let body = json!({ "text": "${rows.text}", "sql": "x = '${rows.text|sql}'", "n": "${rows.n}", "list": "${rows.list}", "as_text": "${rows.n|json}" });
    let mut scenario = post(
        "/a/${rows.text}/${rows.text|raw}?q=${rows.text}",
        &json!({ "body": body, "headers": { "X-Text": "${rows.text}" } }),
    );
    let text = "a \"b'/é#\r\nX: 1";
    scenario
        .add_file("rows", json!({ "text": text, "n": 7, "list": [1, "a"] }).to_string().as_bytes());
    let request = posted(&scenario).remove(0);
    let encoded = "a%20%22b%27%2F%C3%A9%23%0D%0AX%3A%201";
    assert_eq!(request.path, format!("/a/{encoded}/a%20%22b'/%C3%A9%23%0D%0AX:%201?q={encoded}"));
    assert_eq!(request.headers["x-text"], "a \"b'/%C3%A9#%0D%0AX: 1");
    assert_eq!(
        request.json(),
        json!({ "text": text, "sql": format!("x = '{}'", text.replace('\'', "''")), "n": 7, "list": [1, "a"], "as_text": "7" })
    );
    for (content_type, expected) in [
        ("application/x-ndjson", r#"<a \"b'/é#\r\nX: 1>"#),
        ("text/xml", "<a &#34;b&#39;/é#\r\nX: 1>"),
    ] {
        let text_body = Scenario {
            inputs: scenario.inputs.clone(),
            ..post("/a", &json!({ "body": "<${rows.text}>", "type": content_type }))
        };
        assert_eq!(String::from_utf8_lossy(&posted(&text_body)[0].body), expected);
    }
}

#[test]
fn rows_are_used_in_order_or_at_random_and_each_item_has_its_own() {
    let body = json!({ "$repeat": 2, "item": ["${rows.a}", "${rows.b|typed}"] });
    let mut scenario = post("/a", &json!({ "body": body }));
    scenario.add_file("rows", b"a,b\n1,1\n2,2\n3,3\n");
    let bodies =
        |scenario: &Scenario| posted(scenario).iter().map(ApiRequest::json).collect::<Vec<_>>();
    let in_order = bodies(&scenario);
    assert_eq!(in_order[..2], [json!([["1", 1], ["2", 2]]), json!([["3", 3], ["1", 1]])]);
    scenario.plan["data"] = json!({ "rows": { "order": "random" } });
    let random = bodies(&scenario);
    assert!(random != in_order && random == bodies(&scenario));
    assert!(
        random
            .iter()
            .flat_map(|batch| batch.as_array().unwrap())
            .all(|item| item[0].as_str() == Some(&item[1].to_string()))
    );
}

#[test]
fn the_seed_determines_generated_values() {
    let body = json!({ "id": "${uuid}", "n": "${int(1,9)}", "vector": { "$repeat": 4, "item": "${float(-1,1)}" } });
    let mut scenario = post("/a", &json!({ "body": body }));
    let first = posted(&scenario);
    assert!(
        first[0].json()["n"].is_u64()
            && first[0].json()["vector"][3].is_f64()
            && first[0].body != first[1].body
    );
    assert_eq!(posted(&scenario)[5].body, first[5].body);
    scenario.plan["seed"] = json!(2);
    assert_ne!(posted(&scenario)[5].body, first[5].body);
}

#[test]
fn a_saved_run_has_no_cells_even_if_the_server_quotes_them() {
    let mut scenario = post(
        "/a",
        &json!({ "body": { "to": "${users.mail}" }, "headers": { "X-Api-Key": "${users.key}", "X-Pin": "${users.pin}" } }),
    );
    scenario.add_file("users", b"mail,key,pin\nann@a.test,s3cret-key,q7\n");
    let api = RestApi::default();
    api.respond_instead(|request, _| {
        Some((403, json!({ "error": format!("{:?} for {}", request.headers, request.json()) })))
    });
    let file = scenario.run(&api).unwrap();
    let text = json!(file).to_string();
    assert!(
        text.contains("x-api-key")
            && !["ann@a.test", "s3cret-key", "q7\\"].iter().any(|cell| text.contains(cell)),
        "{:?}",
        file.errors
    );
    assert_eq!((file.plan.data["users"].rows, file.plan.data["users"].sha256.len()), (1, 64));
}

#[test]
fn a_missing_file_prevents_the_start() {
    let api = RestApi::default();
    let error = post("/${users.id}", &json!({})).run(&api).unwrap_err().to_string();
    assert!(
        error.contains("the path of “post”")
            && error.contains("--data users=FILE")
            && api.state().requests.is_empty(),
        "{error}"
    );
}

#[test]
fn a_header_of_version_1_stays_text() {
    let mut scenario = post("/a", &json!({ "headers": { "X-Template": "${key} ${HOME}" } }));
    scenario.protocol()["version"] = json!(1);
    assert_eq!(posted(&scenario)[0].headers["x-template"], "${key} ${HOME}");
}

#[test]
fn oversized_inputs_are_refused_before_the_run() {
    let repeated = |count: u32, item: &str| json!({ "body": { "$repeat": count, "item": item } });
    for (body, file, keys, expected) in [
        (repeated(10_000, "${value}"), String::new(), json!({ "value_bytes": 1 << 20 }), "64 MiB"),
        (repeated(1_000_000, "${float(0,1e300)}"), String::new(), json!({}), "64 MiB"),
        (
            repeated(1, "${value}"),
            String::new(),
            json!({ "value_bytes": 1 << 20, "space": 1_000_000, "preload": true }),
            "976 GiB",
        ),
        (repeated(10_000, "${d.a}"), format!("a\n{}", "x".repeat(100_000)), json!({}), "64 MiB"),
        (repeated(1, "${d.a}"), ",".repeat(17 << 20), json!({}), "16 MiB in line 1"),
        (repeated(1, "${d.a}"), "a\n".repeat(25_000_001), json!({}), "25 million lines"),
        (repeated(1, "${d.a}"), "ann,s3cret\nbob,other".into(), json!({}), "first row must have"),
    ] {
        let mut scenario = Scenario::with_operations(&json!([operation(
            "set",
            "any",
            "PUT /items/${key}",
            &body
        )]));
        scenario.plan["keys"] = keys;
        scenario.add_file("d", file.as_bytes());
        let error = match serialization::parse_plan(&scenario.plan.to_string()) {
            Ok(plan) => RunInputs::load(&[&plan.cluster.protocol], scenario.inputs).unwrap_err(),
            Err(problems) => problems[0].to_string(),
        };
        assert!(error.contains(expected) && !error.contains("s3cret"), "{error}");
    }
}

fn first_body(scenario: &Scenario) -> String {
    String::from_utf8(posted(scenario).remove(0).body).unwrap()
}

#[test]
fn numbers_keep_their_digits_in_plans_files_and_ids() {
    let numbers = "[19.90,25000000000000000001,1e3]";
    let mut scenario =
        post("/a", &json!({ "body": { "own": "OWN", "cell": "${rows.list}", "n": "${rows.n}" } }));
    scenario.add_file("rows", format!(r#"{{"list":{numbers},"n":5.00}}"#).as_bytes());
    let plan =
        serialization::parse_plan(&scenario.plan.to_string().replace("\"OWN\"", numbers)).unwrap();
    scenario.plan = serde_json::from_str(&serialization::plan_to_json(&plan)).unwrap();
    assert_eq!(first_body(&scenario), format!(r#"{{"own":{numbers},"cell":{numbers},"n":5.00}}"#));

    let api = RestApi::with_tokens_for(10.0);
    let mut id = 10_u128.pow(22);
    api.respond_instead(move |request, _| {
        id += 1;
        (request.path == "/items").then(|| (201, json!(format!(r#"{{"id":{id}}}"#))))
    });
    Scenario::from_curl().run(&api).unwrap();
    let server = api.state();
    let reads = server.requests_to("GET", "/items/");
    assert!(
        !reads.is_empty()
            && reads
                .iter()
                .all(|read| read.path[7..].parse::<u128>().is_ok_and(|id| id > 10_u128.pow(22)))
    );
}

#[test]
fn values_in_json_text_are_escaped_inside_strings_only() {
    let text = r#"{"t": "${rows.text}", "list": ${rows.list}, "whole": ${rows.text}, "b": "${rows.text|base64}"}"#;
    let part = json!([{ "name": "m", "value": text, "type": "application/json" }]);
    for more in [json!({ "multipart": part }), json!({ "body": text, "type": "application/json" })]
    {
        let mut scenario = post("/a", &more);
        scenario.protocol()["version"] = json!(3);
        scenario.add_file("rows", br#"{"text":"a\"b","list":["x"]}"#);
        let body = first_body(&scenario);
        assert!(
            body.contains(r#"{"t": "a\"b", "list": ["x"], "whole": "a\"b", "b": "YSJi"}"#),
            "{body}"
        );
    }
}

#[test]
fn typed_reads_a_decimal_comma_only_where_it_is_unambiguous() {
    for (version, cells, sent, warned_line) in [
        (3, "12,5\n1.250", "[12.5]", None),
        (3, "1.250\n0,125", "[1250]", None),
        (3, "1,250\n7", r#"["1,250"]"#, Some(2)),
        (3, "1.5\n12,5", "[1.5]", Some(3)),
        (3, "1,250.75", r#"["1,250.75"]"#, Some(2)),
        (3, "1,5\n", "[1.5]", Some(3)),
        (3, "$12.5", r#"["$12.5"]"#, Some(2)),
        (3, "1.200", "[1.200]", None),
        (2, "12,5", "[12.5]", None),
    ] {
        let mut scenario = post("/a", &json!({ "body": ["${rows.n|typed}"] }));
        scenario.protocol()["version"] = json!(version);
        scenario.add_file("rows", format!("id;n\na;{}", cells.replace('\n', "\nb;")).as_bytes());
        assert_eq!(first_body(&scenario), sent);
        let warnings = json!(scenario.run(&RestApi::default()).unwrap().health).to_string();
        let line =
            warnings.split_once("In line ").and_then(|(_, rest)| rest[..1].parse::<u32>().ok());
        assert_eq!(line, warned_line, "{cells}");
    }
}

#[test]
fn graphql_errors_are_failures() {
    let command = r#"curl http://a:1/api --json '{"query":"query { books { title } }"}'"#;
    let scenario =
        Scenario::with_protocol(&json!(import_selected_operations(command, &[]).unwrap().file));
    for (response, has_failed) in [
        (json!({ "errors": [{ "message": "no" }] }), true),
        (json!({ "errors": [], "data": {} }), false),
    ] {
        let api = RestApi::default();
        api.respond_instead(move |_, _| Some((200, response.clone())));
        assert_eq!(scenario.run(&api).unwrap().totals["post_api"].ok == 0, has_failed);
    }
}
