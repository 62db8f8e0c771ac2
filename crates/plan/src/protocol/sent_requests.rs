//! Tests that the built-in protocols, and those of earlier versions, send the same bytes as they did
//! when each version had its own rules. The recording was made with those rules.

use std::fmt::Write as _;

use serde_json::{Value, json};

use super::placeholder::{DataCell, DynamicValues, ValueText};
use super::template::TemplateValues;
use super::*;

const RECORDING: &str = include_str!("../../../../tests/fixtures/formats/sent-requests.txt");
const BODIES: &str = include_str!("../../../../tests/fixtures/formats/dialect-bodies.json");

#[derive(Debug)]
struct FixedValues;

impl DynamicValues for FixedValues {
    fn generate(&self, value: &GeneratedValue) -> String {
        value.generate(&|| 7, 0)
    }

    fn cell(&self, _file: &str, _column: &str) -> Option<DataCell<'_>> {
        None
    }

    fn file_content(&self, _file: &str) -> Option<&std::sync::Arc<[u8]>> {
        None
    }

    fn named_value(&self, name: &str) -> Option<ValueText> {
        Some(format!("<\"{name}\" &>").into())
    }

    fn with_new_rows(&self, render: &mut dyn FnMut()) {
        render();
    }
}

fn describe_requests(label: &str, protocol: &Protocol) -> String {
    let values = TemplateValues {
        key: "k-1",
        value: "v-1",
        version: "W/\"7 & 8\"",
        dynamic: Some(&FixedValues),
        ..TemplateValues::default()
    };
    let mut requests =
        Vec::from_iter(protocol.dynamic_requests().map(|(_, request)| request.render(&values)));
    requests.push(protocol.status_request());
    requests.extend(protocol.leader_probe_request());
    for fault in 0..protocol.faults().len() {
        requests.extend(protocol.fault_request(fault, "n2", None));
        requests.extend(protocol.undo_fault_request(fault));
    }

    let mut text = String::new();
    for request in requests {
        let mut headers = request.headers.list.clone();
        // As both transports do.
        if !request.body.is_empty() && request.headers.get("content-type").is_none() {
            headers.push(("Content-Type".into(), "text/plain;charset=UTF-8".into()));
        }
        headers.sort();
        let ProtocolRequest { method, path, body, .. } = &request;
        writeln!(text, "{label}: {} {path} {headers:?} {body:?}", method.name()).unwrap();
    }
    text
}

#[test]
fn requests_are_as_recorded() {
    let mut text = String::new();
    for name in BUILT_IN_PROTOCOLS {
        let protocol = built_in_protocol(name).unwrap();
        text += &describe_requests(name, &with_key_per_client(&protocol).unwrap_or(protocol));
    }
    let setup =
        json!([{ "request": { "method": "POST", "path": "/a", "body": { "b": "${run}" } } }]);
    let login = json!({
        "request": { "method": "POST", "path": "/login", "type": "application/json", "body": "{\"u\": ${user}}" },
        "token": { "pointer": "/t" },
    });
    for (label, fields) in [
        ("version 1", json!({ "version": 1 })),
        (
            "version 1 with a shared type",
            json!({ "version": 1, "headers": { "Content-Type": "application/json" } }),
        ),
        ("version 1 with a setup", json!({ "version": 1, "setup": setup })),
        ("version 1 with cookies", json!({ "version": 1, "cookies": true })),
        ("version 1 with typed captures", json!({ "version": 1, "typed_captures": true })),
        ("version 2", json!({ "version": 2, "auth": {}, "login": login })),
        ("version 3", json!({ "version": 3 })),
    ] {
        let mut file: Value = serde_json::from_str(BODIES).unwrap();
        file.as_object_mut().unwrap().extend(fields.as_object().unwrap().clone());
        text +=
            &describe_requests(label, &parse_protocol(CUSTOM_PROTOCOL, &file.to_string()).unwrap());
    }
    for (sent, recorded) in text.lines().zip(RECORDING.lines()) {
        assert_eq!(sent, recorded);
    }
    assert_eq!(text.lines().count(), RECORDING.lines().count());
}
