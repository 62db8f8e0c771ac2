//! Tests with commands as users paste them, and the requests that curl would send.

use fwit_plan::protocol::OperationKind;
use serde_json::{Value, json};

use super::super::{ImportedProtocol, import_protocol};

/// Method, path and body of each operation.
fn request_summaries(imported: &ImportedProtocol) -> Vec<Value> {
    let all = imported.file.operations.iter().map(|o| &o.request);
    all.map(|r| json!([r.method.name(), r.path, r.body])).collect()
}

#[test]
fn commands_are_read_as_a_shell_reads_them() {
    let text = "curl -sS 'http://a:8080/v3/kv/put' \\\n  -d '{\"key\":\"Zm9v\"}'\n\
                # don't be late\n\
                curl -sXDELETE \"http://b:8080/items/a b\" -H 'X-Trace: 1' -o /dev/null\n\
                /usr/bin/curl --get --data-urlencode 'q=a b' http://a:8080/find\n\
                curl --json '[1]' a:8080/j && curl -sSo /dev/null -km 2 http://a:8080/x --retry-delay 2 2>&1 > out.json";
    let imported = import_protocol(text).unwrap();
    assert_eq!(
        request_summaries(&imported),
        [
            json!(["POST", "/v3/kv/put", { "key": "Zm9v" }]),
            json!(["DELETE", "/items/a%20b", null]),
            json!(["GET", "/find?q=a+b", null]),
            json!(["POST", "/j", [1]]),
            json!(["GET", "/x", null]),
        ]
    );
    let types: Vec<_> =
        imported.file.operations.iter().map(|o| o.request.content_type.as_deref()).collect();
    assert_eq!(
        (types[0], types[3]),
        (Some("application/x-www-form-urlencoded"), Some("application/json"))
    );
    assert_eq!(imported.file.operations[1].request.headers["X-Trace"], "1");
    assert_eq!(imported.nodes, ["http://a:8080", "http://b:8080"]);
    let names: Vec<&str> = imported.file.operations.iter().map(|o| o.name.as_str()).collect();
    assert_eq!(names, ["post_put", "delete_a_20b", "get_find", "post_j", "get_x"]);
}

/// Each text must give these requests to this node.
#[test]
fn finds_commands_in_any_shell_context() {
    let node = "http://127.0.0.1:7101";
    for (text, expected) in [
        (
            "time curl N/a\nsudo curl N/b\nTOKEN=x curl N/c\ndocker exec web curl N/d\n$ curl N/e | jq .",
            json!([
                ["GET", "/a", null],
                ["GET", "/b", null],
                ["GET", "/c", null],
                ["GET", "/d", null],
                ["GET", "/e", null]
            ]),
        ),
        ("for i in 1 2; do curl N/items/$i; done", json!([["GET", "/items/${key}", null]])),
        (
            "curl –X POST “N/items” \\\n  -H “X-A: b” --data ‘{\"name\":\"it’s\"}’",
            json!([["POST", "/items", { "name": "it’s" }]]),
        ),
        (
            "curl --proxy http://127.0.0.1:3128 -e http://127.0.0.1:9000/app N/items",
            json!([["GET", "/items", null]]),
        ),
        (
            "curl --no-progress-meter 127.0.0.1:7101/a\ncurl --http2-prior-knowledge 127.0.0.1:7101/b\n\
             curl --retry-connrefused --retry 3 127.0.0.1:7101/c",
            json!([["GET", "/a", null], ["GET", "/b", null], ["GET", "/c", null]]),
        ),
        (
            "curl N/notes --data-binary @- <<'EOF'\nit's late\nEOF\ncurl N/notes",
            json!([["POST", "/notes", "it's late\n"], ["GET", "/notes", null]]),
        ),
        ("curl -T a/photo.png N/files/", json!([["PUT", "/files/photo.png", "${value}"]])),
        ("curl N/jobs -d ''", json!([["POST", "/jobs", null]])),
        ("curl N/r -d 'Dear ${name}'", json!([["POST", "/r", "Dear ${$}{name}"]])),
        ("curl N/a --next -d x N/b", json!([["GET", "/a", null], ["POST", "/b", "x"]])),
        ("curl.exe --url N/a `\n --data '{\"a\":1}'", json!([["POST", "/a", { "a": 1 }]])),
    ] {
        let imported = import_protocol(&text.replace("N/", &format!("{node}/"))).unwrap();
        assert_eq!(json!(request_summaries(&imported)), expected, "{text}");
        assert_eq!(imported.nodes, [node], "{text}");
        assert!(fwit_plan::protocol::compile_protocol("custom", imported.file).is_ok(), "{text}");
    }
}

#[test]
fn a_form_with_files_keeps_its_parts() {
    let imported = import_protocol("curl -F 'file=@a/b.png' -F name=lamp http://a/upload").unwrap();
    let request = &imported.file.operations[0].request;
    let body = request.body.as_ref().and_then(Value::as_str).unwrap();
    assert_eq!(
        body,
        "--fwit-form-part\r\nContent-Disposition: form-data; name=\"file\"; filename=\"b.png\"\r\n\
         Content-Type: image/png\r\n\r\n${file(file_a_b_png)}\r\n\
         --fwit-form-part\r\nContent-Disposition: form-data; name=\"name\"\r\n\r\nlamp\r\n\
         --fwit-form-part--\r\n"
    );
    let kind = request.content_type.as_deref();
    assert_eq!(kind, Some("multipart/form-data; boundary=fwit-form-part"));
    assert!(
        imported.notes.concat().contains("--data file_a_b_png=a/b.png"),
        "{:?}",
        imported.notes
    );
}

#[test]
fn an_upload_keeps_a_constant_token_and_gets_no_note_about_the_names_of_its_parts() {
    let imported =
        import_protocol("curl a.test/up -F to=a -H 'X-Atlassian-Token: no-check'").unwrap();
    assert_eq!(imported.file.operations[0].request.headers["X-Atlassian-Token"], "no-check");
    assert_eq!(imported.notes, [""; 0]);
}

#[test]
fn notes_name_unresolved_shell_variables() {
    let text = "curl -u \"$ADMIN:$PASS\" \"$BASE_URL/items\" -d '{\"a\":1}'\n\
                curl \"http://a:1/items/${ITEM_ID}\" -H \"Authorization: Bearer $TOKEN\"";
    let imported = import_protocol(text).unwrap();
    assert_eq!(
        request_summaries(&imported),
        [json!(["POST", "/items", { "a": 1 }]), json!(["GET", "/items/${key}", null])]
    );
    assert_eq!(imported.nodes, ["http://a:1"]);
    let notes = imported.notes.join(" ");
    assert!(notes.contains("$BASE_URL is a variable") && notes.contains("ITEM_ID became ${key}"));
    assert!(!fwit_plan::json::to_compact_string(&imported.file).contains("TOKEN"));
}

#[test]
fn skips_requests_to_other_services() {
    let text = "curl http://127.0.0.1:7201/login -d user=a\ncurl http://127.0.0.1:7101/items/7\n\
                curl http://127.0.0.1:7101/items/8 http://127.0.0.1:7301/ping http://127.0.0.1:7102/items/8";
    let imported = import_protocol(text).unwrap();
    assert_eq!(imported.nodes, ["http://127.0.0.1:7101", "http://127.0.0.1:7102"]);
    let left_out = imported.notes.iter().filter(|note| note.contains("another service")).count();
    assert_eq!(left_out, 2, "{:?}", imported.notes);
}

#[test]
fn notes_report_unsupported_input() {
    let imported =
        import_protocol("curl http://a/ -X PURGE\ncurl http://a/b -d @f -b 'a=b'\ncurl ftp://x")
            .unwrap();
    assert_eq!(imported.file.operations.len(), 1);
    let notes = imported.notes.join(" ");
    for part in [
        "PURGE is a method",
        "file f can't be read",
        "“ftp://x” is not an HTTP URL",
        "can't set cookies",
    ] {
        assert!(notes.contains(part), "{notes}");
    }
    assert!(import_protocol("curl 'http://a").unwrap_err().contains("not closed"));
}

const NODE_URL: &str = "http://127.0.0.1:7101";

/// Each text must give these requests to one node. `N` is the node's address.
fn assert_imported_requests(cases: &[(&str, Value)]) {
    for (text, expected) in cases {
        let imported = import_protocol(&text.replace("N/", &format!("{NODE_URL}/")))
            .unwrap_or_else(|error| {
                panic!("{text}: {error}");
            });
        assert_eq!(json!(request_summaries(&imported)), *expected, "{text}");
        assert_eq!(imported.nodes, [NODE_URL], "{text}");
        assert!(fwit_plan::protocol::compile_protocol("custom", imported.file).is_ok(), "{text}");
    }
}

#[test]
fn ignores_prose_around_commands() {
    let seven = json!([["GET", "/items/7", null]]);
    let both = json!([["GET", "/items/7", null], ["GET", "/items/8", null]]);
    let post = json!([["POST", "/items", { "a": 1 }]]);
    assert_imported_requests(&[
        ("Use curl for this: it works.\n\ncurl N/items/7", seven.clone()),
        ("Run curl N/items/7, then wait. You'll see that \"curl: (7)\" is gone.", seven.clone()),
        ("You can use curl to fetch http://b.test/x. It's easy:\ncurl N/items/7", seven.clone()),
        ("Here's how to add one:\n\ncurl N/items --json '{\"a\":1}'", post.clone()),
        ("Ask with `curl N/items/7`.\nOr with \"curl N/items/8\".", both.clone()),
        ("```bash\ncurl N/items \\\n  --json '{\"a\":1}'\n```\nThat's all.", post.clone()),
        ("$ curl N/items/7\n{\"name\": \"Tom's lamp\"}\n$ curl N/items/8", both.clone()),
        ("$ curl N/items \\\n>   --json '{\"a\":1}'", post.clone()),
        ("$ curl N/items --json '{\n> \"a\": 1\n> }'", post.clone()),
        ("C:\\Users\\me>curl N/items/7", seven.clone()),
        ("/ # curl N/items/7\nroot@web:/app# curl N/items/8", both),
        ("# curl N/items/7", seven.clone()),
        ("# curl N/items/9\ncurl N/items/7", seven),
        ("PS C:\\> curl.exe N/items `\n>> --json '{\"a\":1}'", post),
    ]);
}

#[test]
fn finds_nested_commands() {
    let seven = json!([["GET", "/items/7", null]]);
    let both = json!([["GET", "/items/7", null], ["GET", "/items/8", null]]);
    assert_imported_requests(&[
        ("code=$(curl -s -w '%{http_code}' N/items/7)\ncurl N/items/8", both.clone()),
        ("(curl -s N/items/7; curl -s N/items/8)", both.clone()),
        ("a=$(curl N/items/7 -H \"X: $(date)\")\ncurl N/items/8 2>\"a b\"", both.clone()),
        ("curl N/items/7&&curl N/items/8|cat", both.clone()),
        ("curl N/find?a=1&b=2", json!([["GET", "/find?a=1&b=2", null]])),
        ("curl -s 'N/items/7' | grep -o '\"id\":\"[^\"]*\"'", seven.clone()),
        ("bash -c 'curl -s N/items/7'\nssh me@web \"curl N/items/8\"", both.clone()),
        ("ssh web <<'EOF'\ncurl N/items/7\ncurl N/items/8\nEOF", both),
        ("docker run --rm curlimages/curl:8.5.0 -s N/items/7", seven.clone()),
        ("test: [\"CMD\", \"curl\", \"-f\", \"N/items/7\"]", seven.clone()),
        ("command: [\"curl\",\"-f\",\"N/items/7\"]", seven.clone()),
        ("test: [\"CMD-SHELL\", \"curl -f N/items/7 || exit 1\"]", seven),
    ]);
}

#[test]
fn handles_quoting_and_variables_of_each_shell() {
    let lamp = json!([["POST", "/items", { "name": "lamp" }]]);
    let key = json!([["GET", "/items/${key}", null]]);
    assert_imported_requests(&[
        (
            "curl N/s --json '{\"a\":\"^a\",\"b\":\"^\"}'",
            json!([["POST", "/s", { "a": "^a", "b": "^" }]]),
        ),
        ("curl N/find?a=1^&b=2", json!([["GET", "/find?a=1&b=2", null]])),
        (
            "curl ^\"N/notes^\" ^\n  --json ^\"^{^\\^\"a^\\^\":^\\^\"say ^\\^\\^\\^\"hi^\\^\\^\\^\"^\\^\"^}^\"",
            json!([["POST", "/notes", { "a": "say \"hi\"" }]]),
        ),
        ("curl.exe N/items --json '{\\\"name\\\":\\\"lamp\\\"}'", lamp.clone()),
        ("curl.exe N/items --json \"{`\"name`\":`\"lamp`\"}\"", lamp),
        ("set ID=7\ncurl \"N/items/%ID%\"", key.clone()),
        ("curl N/%C3%BCber%20b%C3%A9", json!([["GET", "/%C3%BCber%20b%C3%A9", null]])),
        (
            "$id = 7\ncurl.exe \"N/items/$id\" `\n  -H \"Authorization: Bearer $env:TOKEN\"",
            key.clone(),
        ),
        ("$base = 'http://127.0.0.1:7101'\ncurl.exe \"$base/items/$($x.id)\" `\n -s", key.clone()),
        ("BASE=http://127.0.0.1:7101\ncurl \"$BASE/items/$1\"", key),
        (
            "$body = @'\n{\"name\":\"it's\"}\n'@\ncurl.exe -X POST N/items `\n  -d $body",
            json!([["POST", "/items", { "name": "it's" }]]),
        ),
    ]);
}

#[test]
fn reads_body_from_heredocs_and_pipes() {
    let body = json!([["POST", "/items", { "a": "it's :)" }]]);
    assert_imported_requests(&[
        ("cat <<'EOF' | curl N/items --json @-\n{\"a\":\"it's :)\"}\nEOF", body.clone()),
        ("curl N/items --json \"$(cat <<EOF\n{\"a\":\"it's :)\"}\nEOF\n)\"", body.clone()),
        ("curl N/items --json @- <<\"THE END\"\n{\"a\":\"it's :)\"}\nTHE END", body.clone()),
        ("echo \"{\\\"a\\\":\\\"it's :)\\\"}\" |\n  curl N/items --json @-", body.clone()),
        ("curl N/items --json @<(echo '{\"a\":\"it'\\''s :)\"}')", body),
        ("curl -T - N/items/7 <<< hello", json!([["PUT", "/items/7", "hello\n"]])),
        (
            "curl N/items --json @- <<EOF\n{\"a\":\"$NAME\",\"n\":$N}\nEOF",
            json!([["POST", "/items", { "a": "${value}", "n": "${value}" }]]),
        ),
        ("curl N/x -d @- <<EOF\nopenapi: 3.0.0\nEOF", json!([["POST", "/x", "openapi: 3.0.0"]])),
        ("curl N/bulk -d '{}\n{}\n'", json!([["POST", "/bulk", "{}\n{}\n"]])),
    ]);
}

#[test]
fn handles_smart_punctuation_globs_and_placeholders() {
    let items = |ids: &[&str]| {
        json!(ids.iter().map(|id| json!(["GET", format!("/items/{id}"), null])).collect::<Vec<_>>())
    };
    assert_imported_requests(&[
        ("curl –-request PUT N/items/7 —data lamp", json!([["PUT", "/items/7", "lamp"]])),
        ("curl N/items -H“X-A: 1” -d“a=b”", json!([["POST", "/items", "a=b"]])),
        ("curl N/items —json ‘{“name”:“lamp”}’", json!([["POST", "/items", { "name": "lamp" }]])),
        ("curl N/items \\ \n  -d lamp", json!([["POST", "/items", "lamp"]])),
        ("curl N/items `# all` -X DELETE", json!([["DELETE", "/items", null]])),
        ("curl -G 'N/find?' -d a=1", json!([["GET", "/find?a=1", null]])),
        ("curl N/items/{7,8}", items(&["7", "8"])),
        ("curl 'N/items/[08-10]'", items(&["08", "09", "10"])),
        ("curl 'N/items/[1-999]'", items(&["${key}"])),
        ("seq 9 | xargs -I{} curl N/items/{}", items(&["${key}"])),
        ("curl N/items/<id>", items(&["${key}"])),
        ("curl -X PUT 'N/a/${key}' -d '${value}'", json!([["PUT", "/a/${key}", "${value}"]])),
        ("curl -g 'N/items/{7,8}'", items(&["%7B7,8%7D"])),
        ("curl 'N/items/7?id[]=1&f[a]=b'", items(&["7?id[]=1&f[a]=b"])),
    ]);
}

#[test]
fn chooses_one_api_key_header() {
    for (text, header, prefix, basic) in [
        (
            "curl a.test/x -H 'Authorization: Bearer s3' -H 'Idempotency-Key: 7'",
            "Authorization",
            "Bearer ",
            false,
        ),
        (
            "curl a.test/x -H 'authorization: Bearer s3' -H 'x-csrf-token: s3'",
            "authorization",
            "Bearer ",
            false,
        ),
        ("curl a.test/x -H 'X-Api-Key: s3' -H 'Authorization: s3 s3'", "Authorization", "", false),
        ("curl a.test/x -H \"Authorization: Bearer $TOKEN\"", "Authorization", "Bearer ", false),
        ("curl a.test/x -H 'X-Api-Key: s3' -H 'X-Author: me'", "X-Api-Key", "", false),
        ("curl a.test/x -H 'Key: s3'", "Key", "", false),
        ("curl http://me:s3@a.test/x", "Authorization", "", true),
    ] {
        let imported = import_protocol(text).unwrap();
        let auth = imported.file.auth.clone().unwrap();
        assert_eq!(
            (auth.header.as_str(), auth.prefix.as_str(), auth.basic),
            (header, prefix, basic),
            "{text}"
        );
        assert!(!fwit_plan::json::to_compact_string(&imported.file).contains("s3"), "{text}");
        assert!(!imported.nodes.concat().contains("s3"), "{text}");
    }
    let imported =
        import_protocol("curl 'a.test/x?keyword=lamp&author=me&page_token=9&api_key=s3'").unwrap();
    let path = &imported.file.operations[0].request.path;
    assert_eq!(
        (path.as_str(), imported.file.auth),
        ("/x?keyword=lamp&author=me&page_token=9&api_key=", None)
    );
}

#[test]
fn headers_are_sent_as_curl_sends_them() {
    let text = "curl a.test/x -H 'Accept: text/csv' -H 'X-Empty;' -H 'X-Gone:' -H @more.txt\n\
                curl a.test/y -H 'Accept: */*' -H 'Content-Type:' -d hello";
    let imported = import_protocol(text).unwrap();
    let request = |at: usize| &imported.file.operations[at].request;
    assert_eq!(json!(request(0).headers), json!({ "Accept": "text/csv", "X-Empty": "" }));
    assert_eq!((json!(request(1).headers), request(1).content_type.clone()), (json!({}), None));
    assert!(imported.notes.concat().contains("The headers in more.txt"), "{:?}", imported.notes);
}

#[test]
fn takes_nodes_from_one_service_only() {
    for (text, nodes) in [
        (
            "https://login.test/oauth/token https://api.test/items/7 https://api.test/items/8",
            vec!["https://api.test"],
        ),
        ("https://login.test/oauth/token https://api.test/items/7", vec!["https://api.test"]),
        (
            "http://localhost:71/a http://127.0.0.1:71/b http://[::1]:71/c",
            vec!["http://localhost:71"],
        ),
        ("https://a.test/a https://a.test:443/b", vec!["https://a.test"]),
        (
            "https://n1.test/a https://n2.test/b https://shop.test/c",
            vec!["https://n1.test", "https://n2.test"],
        ),
        ("https://sh.test/up http://127.0.0.1:71/x", vec!["http://127.0.0.1:71"]),
        ("https://get.test/a.sh https://get.test/b.gz https://a.test/x", vec!["https://a.test"]),
        ("http://users:8080/a http://orders:8080/b", vec!["http://users:8080"]),
        ("${BASE:-http://a:9200}/x", vec!["http://a:9200"]),
        ("http://node{1..2}:9200/x", vec!["http://node1:9200", "http://node2:9200"]),
        ("{{base}}/x/{{id}}", vec![]),
        ("http://a:9200/x http://b:9200/y", vec!["http://a:9200", "http://b:9200"]),
        (
            "https://users.a.test/api/v1/users https://orders.a.test/api/v1/orders",
            vec!["https://users.a.test"],
        ),
        ("--unix-socket /run/x.sock http://localhost/x", vec![]),
    ] {
        assert_eq!(import_protocol(&format!("curl {text}")).unwrap().nodes, nodes, "{text}");
    }
}

#[test]
fn parses_postman_style_form_quoting() {
    let text = "curl a.test/up --form 'name=\"a \\\"b\\\"; c\"' --form 'f=@\"x/lamp.png\"' \
                -F 'g=@a;filename=front.pdf' -F 'm={};type=application/json'";
    let imported = import_protocol(text).unwrap();
    let body = imported.file.operations[0].request.body.clone().unwrap();
    let body = body.as_str().unwrap();
    for part in [
        "name=\"name\"\r\n\r\na \"b\"; c\r\n",
        "name=\"f\"; filename=\"lamp.png\"\r\nContent-Type: image/png\r\n\r\n${file(",
        "name=\"g\"; filename=\"front.pdf\"\r\nContent-Type: application/pdf\r\n",
        "name=\"m\"\r\nContent-Type: application/json\r\n\r\n{}\r\n",
    ] {
        assert!(body.contains(part), "{part} is not in {body}");
    }
}

#[test]
fn loop_over_hosts_yields_all_nodes() {
    let text =
        "for ip in 10.0.0.1 10.0.0.2; do\n  curl -X PUT http://$ip:2379/kv/$i -d \"n=$i\"\ndone";
    let imported = import_protocol(text).unwrap();
    assert_eq!(imported.nodes, ["http://10.0.0.1:2379", "http://10.0.0.2:2379"]);
    assert_eq!(request_summaries(&imported), [json!(["PUT", "/kv/${key}", "n=${key}"])]);
    let array = "N=(http://a:1 http://b:1)\nfor n in \"${N[@]}\"; do curl \"$n/kv/foo\"; done";
    assert_eq!(
        request_summaries(&import_protocol(array).unwrap()),
        [json!(["GET", "/kv/foo", null])]
    );
}

/// Variables with values are substituted. The last one in a path is the key, unless it names a
/// table.
#[test]
fn maps_variables_to_values_or_placeholders() {
    assert_imported_requests(&[
        (
            "INDEX=lamps\nID=1\ncurl -X PUT \"N/$INDEX/_doc/$ID\" --json '{\"a\":1}'",
            json!([["PUT", "/lamps/_doc/${key}", { "a": 1 }]]),
        ),
        ("ORG=me\ncurl \"N/w?org=$ORG&b=$B\" -d m", json!([["POST", "/w?org=me&b=${key}", "m"]])),
        ("INDEX=lamps\ncurl \"N/$INDEX/_count\"", json!([["GET", "/lamps/_count", null]])),
        ("curl 'N/<index>/_doc/<_id>'", json!([["GET", "/index/_doc/${key}", null]])),
        ("curl N/c/{collection_name}/all", json!([["GET", "/c/collection_name/all", null]])),
        (
            "curl N/items --json \"{\\\"id\\\":$ITEM_ID,\\\"name\\\":\\\"$NAME\\\"}\"",
            json!([["POST", "/items", { "id": "${key}", "name": "${value}" }]]),
        ),
        (
            "curl N/items --json '{\"name\":\"{{name}}\",\"n\":{{n}}}'",
            json!([["POST", "/items", { "name": "${value}", "n": "${value}" }]]),
        ),
    ]);
    let imported =
        import_protocol("T=acme\ncurl a.test/x -H \"X-Tenant: $T\" -H \"X-Other: $O\"").unwrap();
    let headers = &imported.file.operations[0].request.headers;
    assert_eq!(json!(headers), json!({ "X-Tenant": "acme", "X-Other": "" }));
}

#[test]
fn keeps_json_field_order_and_strips_secrets() {
    let body = |text: &str| import_protocol(text).unwrap().file.operations.remove(0).request.body;
    let sent = |text: &str| fwit_plan::json::to_compact_string(&body(text).unwrap());
    let update = r#"{"delete":{"query":"*:*"},"add":{"doc":1}}"#;
    assert_eq!(sent(&format!("curl a.test/x --json '{update}'")), update);
    let twice = r#"{"add":{"id":"a:b"},"add":{"id":2}}"#;
    assert_eq!(body(&format!("curl a.test/x --json '{twice}'")), Some(json!(twice)));
    for text in [
        "curl a.test/login --json '{\"user\":\"ann\",\"password\":\"s3\"}'",
        "PASSWORD=s3\ncurl a.test/login --json \"{\\\"password\\\":\\\"$PASSWORD\\\"}\"",
        "curl a.test/token -d 'grant_type=x&client_secret=s3'",
        "curl 'a.test/q?u=ann&p=s3&q=x'",
        "curl 'a.test/q?key=AIzas3T9xQsecretsecretsecret1'",
    ] {
        let imported = import_protocol(text).unwrap();
        let json = fwit_plan::json::to_compact_string(&imported.file);
        assert!(!json.contains("s3") && !json.contains("PASSWORD"), "{text}: {json}");
    }
    let id = "/q?key=3fa85f64-5717-4562-b3fc-2c963f66afa6";
    assert_eq!(
        import_protocol(&format!("curl a.test{id}")).unwrap().file.operations[0].request.path,
        id
    );
}

#[test]
fn notes_report_options_a_browser_cannot_send() {
    for (text, note) in [
        ("--resolve a.test:443:10.0.0.5 a.test/x", "--resolve was left out"),
        ("-H 'Host: b.test' a.test/x", "can't set the header Host: b.test"),
        ("-K headers.txt a.test/x", "The options in headers.txt"),
        ("--digest -u a:b a.test/x", "can't sign requests (--digest)"),
        ("--aws-sigv4 aws:amz -u a:b a.test/x", "can't sign requests (--aws-sigv4)"),
        ("-X GET a.test/x -d a", "choose POST"),
    ] {
        let imported = import_protocol(&format!("curl {text}")).unwrap();
        assert!(imported.notes.concat().contains(note), "{text}: {:?}", imported.notes);
        assert_eq!(imported.file.auth, None, "{text}");
    }
    let text = "curl -X GET a.test/i/_search --json '{\"query\":1}' -H 'If-None-Match: \"v1\"'\n\
                curl -X POST a.test/run -H 'Content-Type: application/json'";
    let imported = import_protocol(text).unwrap();
    let [search, run] = imported.file.operations.as_slice() else { panic!("{:?}", imported.notes) };
    assert_eq!((search.request.method.name(), search.kind), ("POST", OperationKind::Read));
    assert_eq!(search.request.headers["If-None-Match"], "\"v1\"");
    assert_eq!(run.request.headers["Content-Type"], "application/json");
    assert!(fwit_plan::protocol::compile_protocol("custom", imported.file).is_ok());
}
