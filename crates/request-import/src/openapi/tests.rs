//! Tests with OpenAPI documents, and the requests that they describe.

use fwit_plan::protocol::{OperationArgs, compile_protocol};
use serde_json::{Map, Value, json};

use crate::import_protocol;
use crate::placeholders::VALUE_PLACEHOLDER;

#[test]
fn operations_of_a_document_become_requests() {
    let text = json!({
        "openapi": "3.0.3", "info": { "title": "Pets" },
        "servers": [{ "url": "https://pets.example/api/" }],
        "paths": {
            "/owners/{owner}/pets/{id}": {
                "parameters": [{ "$ref": "#/components/parameters/owner" }],
                "get": { "operationId": "getPet", "parameters": [
                    { "name": "view", "in": "query", "required": true, "schema": { "enum": ["a b"] } },
                    { "name": "page", "in": "query", "schema": { "type": "integer" } } ] },
                "put": { "operationId": "putPet", "requestBody": { "content": {
                    "application/json": { "schema": { "$ref": "#/components/schemas/Pet" } } } } },
                "trace": {}
            },
            "/pets": { "get": {} }
        },
        "components": {
            "parameters": { "owner": { "name": "owner", "in": "path", "required": true, "example": "o/1" } },
            "schemas": { "Pet": { "type": "object", "properties": {
                "name": { "type": "string" }, "age": { "type": "integer" },
                "tags": { "type": "array", "items": { "type": "string" } },
                "parent": { "$ref": "#/components/schemas/Pet" } } } }
        }
    })
    .to_string();
    let imported = import_protocol(&text).unwrap();
    assert_eq!(
        (imported.file.title.as_str(), &imported.nodes[..]),
        ("Pets", &["https://pets.example".to_string()][..])
    );
    let protocol = compile_protocol("custom", imported.file).unwrap();
    let names: Vec<&str> = protocol.operations().iter().map(|o| o.name.as_str()).collect();
    assert_eq!(names, ["get_pet", "put_pet", "get_pets"]);
    let choice = OperationArgs { key: "k-1", value: "v", version: "" };
    let get = protocol.build_request(0, &choice);
    assert_eq!(get.path, "/api/owners/o%2F1/pets/k-1?view=a%20b");
    let put: Value = serde_json::from_str(&protocol.build_request(1, &choice).body).unwrap();
    assert_eq!(put["name"], "v");
    assert_eq!((&put["age"], &put["tags"]), (&json!(1), &json!(["v"])));
    assert_eq!(protocol.build_request(2, &choice).path, "/api/pets");
}

#[test]
fn recursive_schema_gives_a_bounded_body() {
    let reference = json!({ "$ref": "#/s" });
    let fields: Map<String, Value> =
        (0..40).map(|i| (format!("f{i}"), reference.clone())).collect();
    let text = json!({
        "openapi": "3.0.0", "info": {}, "s": { "properties": fields },
        "paths": { "/x/{a}/{b}": {
            "parameters": [{ "name": "a", "in": "path", "schema": { "type": "string" } }],
            "post": { "requestBody": { "content": { "application/json": { "schema": reference } } } } } }
    });
    let imported = import_protocol(&text.to_string()).unwrap();
    let request = &imported.file.operations[0].request;
    assert_eq!(request.path, "/x/a/${key}");
    assert!(fwit_plan::json::to_compact_string(&request.body).len() < 65_536);
}

/// References to references, variables of a server, types of version 3.1, forms, lists in a
/// query.
#[test]
fn handles_alternative_openapi_notations() {
    let text = json!({
        "openapi": "3.1.0", "info": {},
        "servers": [{ "url": "http://{host}:{port}/{base}", "variables": {
            "host": { "default": "a" }, "port": { "default": "7101" }, "base": { "default": "v2" } } }],
        "paths": {
            "/items/{id}": { "$ref": "#/components/pathItems/item" },
            "/old/{id}": { "$ref": "#/paths/~1items~1%7Bid%7D" },
            "/find": { "get": { "parameters": [{ "name": "status", "in": "query", "required": true,
                "schema": { "type": "array", "items": { "enum": ["open"] } } }] } },
            "/notes": { "post": { "requestBody": { "content": { "application/json": { "schema": {
                "properties": { "id": { "type": "integer", "readOnly": true },
                    "name": { "$ref": "#/components/schemas/Name" },
                    "note": { "type": ["null", "string"] } } } } } } } },
            "/token": { "post": { "requestBody": { "content": {
                "application/x-www-form-urlencoded": { "schema": { "properties": {
                    "scope": { "type": "string", "example": "a b" },
                    "text": { "type": "string" } } } } } } } }
        },
        "components": {
            "pathItems": { "item": { "get": {}, "delete": {} } },
            "schemas": { "Name": { "$ref": "#/components/schemas/Text" }, "Text": { "type": "string" } }
        }
    });
    let imported = import_protocol(&text.to_string()).unwrap();
    assert_eq!(imported.nodes, ["http://a:7101"]);
    let requests = imported.file.operations.iter().map(|o| &o.request);
    let requests: Vec<_> = requests.map(|r| json!([r.method.name(), r.path, r.body])).collect();
    for expected in [
        json!(["GET", "/v2/items/${key}", null]),
        json!(["DELETE", "/v2/items/${key}", null]),
        json!(["DELETE", "/v2/old/${key}", null]),
        json!(["GET", "/v2/find?status=open", null]),
        json!(["POST", "/v2/notes", { "name": VALUE_PLACEHOLDER, "note": VALUE_PLACEHOLDER }]),
        json!(["POST", "/v2/token", "scope=a+b&text=${value}"]),
    ] {
        assert!(requests.contains(&expected), "{expected} is not in {requests:#?}");
    }
}

#[test]
fn imports_swagger_2() {
    let text = json!({
        "swagger": "2.0", "info": {}, "host": "a:1", "basePath": "/v1",
        "paths": { "/x": { "post": { "parameters": [{ "in": "body", "name": "b",
            "schema": { "type": "object", "properties": { "n": { "type": "number" } } } }] } } }
    });
    let imported = import_protocol(&text.to_string()).unwrap();
    assert_eq!(imported.nodes, ["http://a:1"]);
    let request = &imported.file.operations[0].request;
    assert_eq!((request.path.as_str(), request.body.clone()), ("/v1/x", Some(json!({ "n": 1 }))));
}

/// A document with these paths and extra fields.
fn openapi_document_json(paths: &Value, extra_fields: Value) -> String {
    let mut whole = json!({ "openapi": "3.0.3", "info": {}, "paths": paths,
        "servers": [{ "url": "http://a:1" }] });
    if let (Value::Object(whole), Value::Object(extra_fields)) = (&mut whole, extra_fields) {
        whole.extend(extra_fields);
    }
    whole.to_string()
}

#[test]
fn generated_values_match_their_schemas() {
    let schemas = json!({
        "Status": { "type": "string", "enum": ["open", "paid"] },
        "Pet": { "properties": { "name": { "example": "Tom" } } },
        "Page<Item>": { "properties": { "n": { "type": "integer" } } },
        "Node": { "required": ["name"], "properties": { "name": { "example": "a" },
            "parent": { "$ref": "#/components/schemas/Node" },
            "children": { "type": "array", "items": { "$ref": "#/components/schemas/Node" } } } },
    });
    let reference = |name: &str| json!({ "$ref": format!("#/components/schemas/{name}") });
    for (schema, expected) in [
        (json!({ "allOf": [reference("Status")], "description": "x" }), json!("\"open\"")),
        (
            json!({ "allOf": [reference("Pet")], "properties": { "lives": { "default": 9 } } }),
            json!({ "name": "Tom", "lives": 9 }),
        ),
        (json!({ "anyOf": [{ "type": "null" }, reference("Pet")] }), json!({ "name": "Tom" })),
        (json!({ "oneOf": [{ "const": "a" }, { "const": "b" }] }), json!("\"a\"")),
        (reference("Page%3CItem%3E"), json!({ "n": 1 })),
        (reference("Node"), json!({ "name": "a", "children": [] })),
        (json!({ "type": "string" }), json!("\"${value}\"")),
        (json!({ "type": "string", "maxLength": 3 }), json!("\"tex\"")),
        (json!({ "example": { "price": "${5}" } }), json!({ "price": "${$}{5}" })),
        (
            json!({ "properties": { "id": { "$ref": "#/components/schemas/Status", "readOnly": true },
                "day": { "type": "string", "format": "date" },
                "age": { "type": "integer", "minimum": 18 },
                "part": { "type": "number", "exclusiveMinimum": 0, "maximum": 0.5 },
                "tens": { "type": "integer", "minimum": 11, "multipleOf": 10 },
                "two": { "type": "array", "minItems": 2, "items": { "type": "integer" } } } }),
            json!({ "day": "2024-01-01", "age": 18, "part": 0.25, "tens": 20, "two": [1, 1] }),
        ),
    ] {
        let body = json!({ "content": { "application/json": { "schema": schema } } });
        let paths = json!({ "/x": { "post": { "requestBody": body } } });
        let text = openapi_document_json(&paths, json!({ "components": { "schemas": schemas } }));
        let request = import_protocol(&text).unwrap().file.operations.remove(0).request;
        assert_eq!(request.body, Some(expected), "{schema}");
    }
}

#[test]
fn queries_have_the_style_of_their_parameters() {
    let list = json!({ "type": "array", "example": [3, 4] });
    let fields = json!({ "properties": { "min": { "example": 5 }, "max": { "example": 9 } } });
    for (path, parameter, expected) in [
        ("/f", json!({ "schema": list }), "/f?q=3&q=4"),
        ("/f", json!({ "schema": list, "explode": false }), "/f?q=3%2C4"),
        ("/f", json!({ "schema": list, "style": "pipeDelimited", "explode": false }), "/f?q=3%7C4"),
        ("/f", json!({ "schema": fields, "style": "deepObject" }), "/f?q%5Bmin%5D=5&q%5Bmax%5D=9"),
        ("/f", json!({ "schema": fields }), "/f?min=5&max=9"),
        ("/f", json!({ "type": "array", "default": [3, 4] }), "/f?q=3%2C4"),
        (
            "/f",
            json!({ "type": "array", "default": [3, 4], "collectionFormat": "multi" }),
            "/f?q=3&q=4",
        ),
        (
            "/f",
            json!({ "content": { "application/json": { "example": { "n": 1 } } } }),
            "/f?q=%7B%22n%22%3A1%7D",
        ),
        ("/f?a=b", json!({ "schema": { "type": "integer" } }), "/f?a=b&q=1"),
        ("/f", json!({ "examples": { "one": { "value": "lamp" } } }), "/f?q=lamp"),
    ] {
        let mut parameter = parameter;
        parameter["name"] = json!("q");
        parameter["in"] = json!("query");
        parameter["required"] = json!(true);
        let of_path = json!([{ "name": "q", "in": "query", "required": true, "example": "old" }]);
        let get = json!({ "parameters": [parameter] });
        let text = openapi_document_json(
            &json!({ path: { "parameters": of_path, "get": get } }),
            json!({}),
        );
        assert_eq!(
            import_protocol(&text).unwrap().file.operations[0].request.path,
            expected,
            "{parameter}"
        );
    }
}

#[test]
fn bodies_are_encoded_in_their_content_type() {
    let fields = json!({ "properties": { "tag": { "example": ["a", "b"] },
        "file": { "type": "string", "format": "binary" } } });
    let file = "--fwit-form-part\r\nContent-Disposition: form-data; name=\"file\"; filename=\"file\"\r\n\
        Content-Type: application/octet-stream\r\n\r\n${value}\r\n";
    let tag = |text: &str| {
        format!(
            "--fwit-form-part\r\nContent-Disposition: form-data; name=\"tag\"\r\n\r\n{text}\r\n"
        )
    };
    let multipart = format!("{}{}{file}--fwit-form-part--\r\n", tag("a"), tag("b"));
    let number = json!({ "properties": { "n": { "type": "integer" } } });
    for (kind, schema, body, sent) in [
        (
            "multipart/form-data",
            &fields,
            json!(multipart),
            "multipart/form-data; boundary=fwit-form-part",
        ),
        (
            "application/x-www-form-urlencoded",
            &fields,
            json!("tag=a&tag=b&file=${value}"),
            "application/x-www-form-urlencoded",
        ),
        ("application/vnd.api+json", &number, json!({ "n": 1 }), "application/vnd.api+json"),
        ("*/*", &number, json!({ "n": 1 }), "application/json"),
        ("application/xml", &number, json!("${value}"), "application/xml"),
    ] {
        let body_of = json!({ "content": { kind: { "schema": schema } } });
        let header =
            json!({ "name": "Content-Type", "in": "header", "required": true, "example": "x/y" });
        let post =
            json!({ "requestBody": body_of, "parameters": [header], "responses": { "201": {} } });
        let imported =
            import_protocol(&openapi_document_json(&json!({ "/x": { "post": post } }), json!({})))
                .unwrap();
        assert_eq!(
            imported.notes.iter().filter(|note| !note.starts_with("Fixed values")).count(),
            usize::from(kind == "application/xml"),
            "{:?}",
            imported.notes
        );
        let request = &imported.file.operations[0].request;
        assert_eq!(
            (request.body.as_ref(), request.content_type.as_deref()),
            (Some(&body), Some(sent))
        );
    }
}

#[test]
fn imports_servers_and_security_schemes() {
    for (servers, node, path) in [
        (json!([{ "url": "api/v3" }]), None, "/api/v3/x"),
        (json!([{ "url": "//b:2/v1" }]), Some("http://b:2"), "/v1/x"),
        (json!([{ "url": "https://{tenant}.test/v1" }]), None, "/v1/x"),
        (
            json!([{ "url": "http://b:{port}/", "variables": { "port": { "default": 7931 } } }]),
            Some("http://b:7931"),
            "/x",
        ),
    ] {
        // The operation's servers replace those of the document.
        let imported = import_protocol(&openapi_document_json(
            &json!({ "/x": { "get": { "servers": servers } } }),
            json!({}),
        ));
        let imported = imported.unwrap();
        assert_eq!(imported.nodes.first().map(String::as_str), node, "{servers}");
        assert_eq!(imported.file.operations[0].request.path, path, "{servers}");
    }
    for (scheme, auth) in [
        (
            json!({ "type": "apiKey", "in": "header", "name": "X-Team" }),
            json!({ "header": "X-Team" }),
        ),
        (
            json!({ "type": "http", "scheme": "bearer" }),
            json!({ "header": "Authorization", "prefix": "Bearer " }),
        ),
        (json!({ "type": "oauth2" }), json!({ "header": "Authorization", "prefix": "Bearer " })),
        (
            json!({ "type": "http", "scheme": "Basic" }),
            json!({ "header": "Authorization", "basic": true }),
        ),
        (json!({ "type": "apiKey", "in": "query", "name": "k" }), json!(null)),
    ] {
        let more = json!({ "components": { "securitySchemes": { "k": scheme } }, "security": [{ "k": [] }] });
        let imported =
            import_protocol(&openapi_document_json(&json!({ "/x": { "get": {} } }), more)).unwrap();
        assert_eq!((json!(imported.file.auth), imported.notes.len()), (auth, 1), "{scheme}");
    }
}

#[test]
fn notes_name_external_files() {
    let body = json!({ "$ref": "bodies.yaml#/Order" });
    let paths = json!({ "/x": { "$ref": "./x.yaml" }, "/y": { "post": { "requestBody": body } } });
    let notes = import_protocol(&openapi_document_json(&paths, json!({}))).unwrap().notes.concat();
    assert!(notes.contains("./x.yaml") && notes.contains("bodies.yaml"), "{notes}");
    let imported =
        import_protocol("{openapi: 3.0.3, servers: [{url: 'http://a:1'}], paths: {/x: {get: {}}}}");
    assert_eq!(imported.unwrap().nodes, ["http://a:1"]);
}

/// Keys fit the schema of the last parameter, and don't replace a table's name.
#[test]
fn key_placeholder_matches_parameter_schema() {
    for (path, schema, expected) in [
        ("/items/{id}", json!({ "type": "integer", "example": 10 }), "/items/${key|number}"),
        ("/items/{id}", json!({ "type": "string" }), "/items/${key}"),
        ("/items/{id}", json!({ "enum": ["a", "b"] }), "/items/a"),
        ("/items/{id}", json!({ "type": "string", "format": "uuid" }), "/items/id"),
        ("/c/{collection_name}/points", json!({ "example": "lamps" }), "/c/lamps/points"),
    ] {
        let name = path.split(['{', '}']).nth(1).unwrap();
        let parameter = json!({ "name": name, "in": "path", "required": true, "schema": schema });
        let text = openapi_document_json(
            &json!({ path: { "get": { "parameters": [parameter] } } }),
            json!({}),
        );
        let imported = import_protocol(&text).unwrap();
        assert_eq!(imported.file.operations[0].request.path, expected);
        assert!(compile_protocol("custom", imported.file).is_ok());
    }
}

#[test]
fn the_address_comes_from_the_first_server() {
    for (servers, nodes, note) in [
        (json!([]), vec![], "does not name the cluster's address"),
        (json!([{ "url": "/api/v3" }]), vec![], "does not name the cluster's address"),
        (json!([{ "url": "localhost:80/api" }]), vec!["http://localhost:80"], ""),
        (
            json!([{ "url": "https://a.test" }, { "url": "https://b.test" }]),
            vec!["https://a.test"],
            "and not https://b.test",
        ),
    ] {
        let text =
            openapi_document_json(&json!({ "/x": { "get": {} } }), json!({ "servers": servers }));
        let imported = import_protocol(&text).unwrap();
        assert_eq!(imported.nodes, nodes);
        assert!(imported.notes.concat().contains(note), "{:?}", imported.notes);
    }
    let text = "info:\n  title: X\n  description: Use curl to try it\nopenapi: 3.0.3\n\
                servers: [{url: 'http://a:1'}]\npaths:\n  /x: {get: {}}\n";
    assert_eq!(import_protocol(text).unwrap().file.title, "X");
}

#[test]
fn an_example_in_a_schema_may_be_json_text() {
    let schema = json!({ "type": "object", "example": "{\"most\": 7}" });
    let body = json!({ "content": { "application/json": { "schema": schema } } });
    let document =
        json!({ "openapi": "3.0.3", "paths": { "/a": { "post": { "requestBody": body } } } });
    let imported = import_protocol(&document.to_string()).unwrap();
    assert_eq!(json!(imported.file.operations[0].request.body), json!({ "most": 7 }));
}

#[test]
fn notes_name_each_unused_operation_and_requirement() {
    let key = |place, name| json!({ "type": "apiKey", "in": place, "name": name });
    let cookie = |name, required| json!({ "name": name, "in": "cookie", "required": required });
    let document = json!({
        "openapi": "3.2.0", "servers": [{ "url": "http://a" }],
        "security": [{ "id": [], "secret": [], "signature": [] }],
        "components": { "securitySchemes": { "id": key("header", "X-Id"),
            "secret": key("header", "X-Secret"), "signature": key("query", "sig") } },
        "paths": { "/notes": {
            "summary": "Notes", "x-owner": {}, "query": {}, "additionalOperations": { "COPY": {} },
            "get": { "parameters": [cookie("tenant", true), cookie("theme", false)],
                "requestBody": { "required": true, "content": {} } } } }
    });
    let imported = import_protocol(&document.to_string()).unwrap();
    assert_eq!(imported.file.auth.unwrap().header, "X-Id");
    let notes = imported.notes.join("\n");
    for named in
        ["QUERY /notes", "COPY /notes", "X-Secret", "sig in the query", "parameter tenant, body"]
    {
        assert!(notes.contains(named), "{named}: {notes}");
    }
    assert!(!["theme", "OWNER", "SUMMARY"].iter().any(|other| notes.contains(other)), "{notes}");
}
