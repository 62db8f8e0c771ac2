//! Compiles a protocol from its file, or lists all problems of the file.

use super::Protocol;
use super::client_steps::ClientSteps;
use super::compiler::ProtocolCompiler;
use super::create_traits::assign_create_traits;
use super::file::{MAX_TITLE_CHARS, PROTOCOL_FORMAT_VERSION, ProtocolFile, protocol_format_name};
use super::flow_records::FlowRecords;
use super::format_version::required_version;
use super::operation::Operation;
use super::operation_kind::OperationKind;

/// An operation's index must fit into a byte.
pub const MAX_OPERATIONS: usize = 255;

/// Compiles a protocol from its JSON text.
///
/// # Errors
/// All problems, each as a field path and a message.
pub fn parse_protocol(name: &str, json: &str) -> Result<Protocol, Vec<(String, String)>> {
    let json = crate::json::keep_digits_in_bodies(json);
    let file = crate::json::parse_object::<ProtocolFile>(json.as_bytes())
        .map_err(|error| vec![(String::new(), format!("The protocol is invalid: {error}."))])?;
    compile_protocol(name, file)
}

/// Compiles a protocol that plans refer to as `name`.
///
/// # Errors
/// All problems, each as a field path and a message.
pub fn compile_protocol(name: &str, file: ProtocolFile) -> Result<Protocol, Vec<(String, String)>> {
    let version = required_version(name, &file);
    let mut compiler = ProtocolCompiler::new(&file, version);
    compiler.check_format_and_title(&file);
    let protocol = compiler.compile_protocol_file(name, ProtocolFile { version, ..file });
    compiler.finish(protocol)
}

impl ProtocolCompiler {
    /// The order of the steps is that of the problems, and decides which captured values each
    /// request may use.
    fn compile_protocol_file(&mut self, name: &str, file: ProtocolFile) -> Option<Protocol> {
        self.check_shared_settings(&file);

        let mut shared = self.compile_response_rules("answers", &file.response_rules);
        if file.operations.is_empty() || file.operations.len() > MAX_OPERATIONS {
            self.add_problem("operations", format!("needs 1 to {MAX_OPERATIONS} operations"));
        }
        let login = file.login.as_ref().and_then(|login| self.compile_login(login, &file));
        shared.extend(login.iter().flat_map(|login| login.token_rejections.clone()));

        let setup = self.compile_steps("setup", &file.setup, &shared);
        let values_of_run = self.setup_values.clone();
        let client_setup = self.compile_client_setup(&file, &shared);

        let flow_records = FlowRecords::new(&file);
        let specs = &flow_records.specs;
        let mut operations = self.compile_operations(&file, specs, &shared);
        self.assign_cleanup_rules(specs, &mut operations);
        let cleanup_requests = self.compile_cleanup_requests(specs, &mut operations, &shared);
        assign_create_traits(specs, &mut operations);
        let flows = self.compile_flows(&file, &flow_records, &mut operations);

        let client_teardown =
            self.compile_client_steps("client_teardown", &file.client_teardown, &shared);
        let client_steps = ClientSteps::new(client_setup, client_teardown, &file, login.as_ref());
        // The run's teardown has no client's values.
        self.setup_values = values_of_run;
        let teardown = self.compile_steps("teardown", &file.teardown, &shared);

        let leader_hint = file.hint.as_ref().and_then(|hint| self.compile_leader_hint(hint));
        if let Some(header) = &file.request_id {
            self.check_header("request_id", header, "");
        }
        let leader = self.compile_status_requests(&file)?;
        let events = file.events.as_ref().and_then(|events| self.compile_event_stream(events));
        self.require_publisher(&file, &operations);
        let faults = self.compile_faults(&file.faults, leader.reports_node_ids());
        let metrics_request =
            file.vitals.as_ref().and_then(|vitals| self.compile_metrics_request(vitals));

        Some(Protocol {
            name: name.to_string(),
            file,
            is_dynamic: !flows.is_empty() || operations.iter().any(Operation::is_dynamic),
            flows,
            operations,
            login,
            setup,
            teardown,
            client_steps,
            cleanup_requests,
            named_pools: std::mem::take(&mut self.named_pools),
            leader_hint,
            leader,
            events,
            faults,
            metrics_request,
            browser_problems: self.take_browser_problems(),
        })
    }

    fn check_format_and_title(&mut self, file: &ProtocolFile) {
        if file.format != protocol_format_name() {
            let text = format!("“{}” is not the protocol format: write fwit-dialect", file.format);
            self.add_problem("format", text);
        }
        if file.version == 0 || file.version > PROTOCOL_FORMAT_VERSION {
            let text = format!(
                "{} is not known: this fwit reads up to {PROTOCOL_FORMAT_VERSION}",
                file.version
            );
            self.add_problem("version", text);
        }
        if file.title.trim().is_empty() || file.title.chars().count() > MAX_TITLE_CHARS {
            self.add_problem("title", format!("needs 1 to {MAX_TITLE_CHARS} characters"));
        }
    }

    /// Checks what applies to all requests.
    fn check_shared_settings(&mut self, file: &ProtocolFile) {
        if file.cookies {
            self.add_cookie_problem("cookies");
        }

        self.check_headers("headers", &file.headers);

        if let Some(auth) = &file.auth {
            self.check_header("auth.header", &auth.header, &auth.prefix);
            if auth.basic && !auth.prefix.is_empty() {
                self.add_problem(
                    "auth.prefix",
                    "has no effect together with “basic”: leave it out",
                );
            }
        }
    }

    fn require_publisher(&mut self, file: &ProtocolFile, operations: &[Operation]) {
        let publishes = operations.iter().any(|operation| operation.kind == OperationKind::Publish);
        if file.events.is_some() && !publishes {
            self.add_problem(
                "events",
                "nothing publishes: leave them out, or add a publish operation",
            );
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::Value;
    use serde_json::json;

    use super::*;

    fn problems_after_change(change: impl FnOnce(&mut Value)) -> Vec<String> {
        let mut file = json!({
            "title": "x",
            "operations": [{
                "name": "get", "kind": "read", "key": "known",
                "request": { "method": "GET", "path": "/${key}" }
            }]
        });
        change(&mut file);
        match parse_protocol("custom", &file.to_string()) {
            Ok(_) => Vec::new(),
            Err(list) => list.into_iter().map(|(field, text)| format!("{field}: {text}")).collect(),
        }
    }

    #[test]
    fn minimal_protocol_is_valid() {
        assert_eq!(problems_after_change(|_| {}), [""; 0]);
    }

    #[test]
    fn reports_each_error_with_its_field_path() {
        type ProtocolJsonMutation = fn(&mut Value);
        let cases: [(ProtocolJsonMutation, &str); 12] = [
            (|f| f["title"] = json!(""), "title: needs 1 to 60"),
            (|f| f["version"] = json!(99), "version: 99 is not known"),
            (|f| f["operations"] = json!([]), "operations: needs 1 to 255"),
            (|f| f["oprations"] = json!([]), ": The protocol is invalid"),
            (
                |f| f["operations"][0]["request"]["path"] = json!("x ${kee}"),
                "operations.0.request.path",
            ),
            (
                |f| f["operations"][0]["request"]["path"] = json!("/${api_key}"),
                "is not allowed in a URL",
            ),
            (|f| f["operations"][0]["name"] = json!("Get it"), "operations.0.name"),
            (|f| f["operations"][0]["kind"] = json!("publish"), "operations.0.key"),
            (
                |f| f["operations"][0]["answers"] = json!([{ "class": "good" }]),
                "operations.0.answers.0.class: “good” is not a class",
            ),
            (|f| f["headers"] = json!({ "X": "a\nb" }), "headers.X: contains"),
            (|f| f["hint"] = json!({}), "hint: needs a pointer or a header"),
            (
                |f| f["leader"] = json!({ "request": { "method": "GET", "path": "/${key}" } }),
                "leader: its requests have no key",
            ),
        ];
        for (change, expected) in cases {
            let found = problems_after_change(change);
            assert!(found.iter().any(|p| p.contains(expected)), "{expected}: {found:?}");
        }
        let twice = problems_after_change(|f| {
            let operation = f["operations"][0].clone();
            f["operations"] = json!([operation.clone(), operation]);
        });
        assert_eq!(twice, ["operations.1.name: “get” appears twice"]);
    }

    #[test]
    fn problems_name_the_place_and_the_remedy() {
        let body = "/operations/0/request/body";
        for (pointer, value, field, message) in [
            (body, json!({ "a": "${lease}" }), "operations.0.request.body", "“lease” is not known"),
            (
                body,
                json!({ "a": "${password}" }),
                "operations.0.request.body",
                "“password” is not known",
            ),
            (body, json!("${int(9,1)}"), "operations.0.request.body", "${int(1,100)}"),
            (body, json!("${file(/etc/passwd)}"), "operations.0.request.body", "contains no paths"),
            (body, json!({ "$repeat": 2 }), "operations.0.request.body", "needs a count"),
            (
                body,
                json!({ "$repeat": 99999, "item": "${text(99999)}" }),
                "operations.0.request.body",
                "64 MiB",
            ),
            (
                body,
                json!({ "a": "x${uuid|typed}" }),
                "operations.0.request.body",
                "the whole value",
            ),
            (
                "/operations/0/request/headers",
                json!({ "X-Key": "${api_key}" }),
                "operations.0.request.headers.X-Key",
                "not allowed",
            ),
            (
                "/operations/0/key_from/pointer",
                json!("id"),
                "operations.0.key_from",
                "not a JSON pointer",
            ),
            ("/operations/0/key", json!("known"), "operations.0.key", "“fresh”"),
            ("/operations/1/pool", json!("item"), "operations.1.pool", "nothing fills"),
            (
                "/login/request/body",
                json!({ "password": "hunter2" }),
                "login.request",
                "would be saved",
            ),
            (
                "/login/request/path",
                json!("/login?p=${password}"),
                "login.request.path",
                "not allowed in a URL",
            ),
            ("/setup/0/request/path", json!("/${key}"), "setup.0", "${run}"),
            ("/auth", json!(null), "auth", "needs the token's header"),
        ] {
            let mut file = json!({
                "title": "T", "auth": { "header": "Authorization" },
                "login": { "request": { "method": "POST", "path": "/login", "body": "${password}" }, "token": { "pointer": "/t" } },
                "setup": [{ "request": { "method": "PUT", "path": "/" } }],
                "operations": [
                    { "name": "create", "kind": "write", "key": "fresh", "pool": "items", "key_from": { "pointer": "/id" },
                      "capture": { "lease": { "header": "Lease" } }, "request": { "method": "POST", "path": "/", "body": "", "headers": {} } },
                    { "name": "get", "kind": "read", "key": "known", "pool": "items", "request": { "method": "GET", "path": "/${key}" } },
                ],
            });
            parse_protocol("custom", &file.to_string()).unwrap();
            *file.pointer_mut(pointer).unwrap() = value;
            let problems = parse_protocol("custom", &file.to_string()).unwrap_err();
            assert!(
                problems[0].0 == field
                    && problems[0].1.contains(message)
                    && !problems[0].1.contains("hunter2"),
                "{problems:?}"
            );
        }
    }

    #[test]
    fn shares_headers_and_detects_cors_simple_requests() {
        let file = json!({
            "title": "x",
            "headers": { "Accept": "a/b" },
            "operations": [
                { "name": "a", "kind": "write", "key": "any",
                  "request": { "method": "POST", "path": "/", "body": { "k": "${key}" } } },
                { "name": "b", "kind": "write", "key": "any", "request": { "method": "POST",
                  "path": "/", "body": { "k": "${key}" }, "type": "application/json" } },
                { "name": "c", "kind": "write", "key": "any",
                  "request": { "method": "POST", "path": "/", "body": "k=${key}&v=${value}",
                  "type": "application/x-www-form-urlencoded" } }
            ]
        });
        let protocol = parse_protocol("custom", &file.to_string()).unwrap();
        let choice = super::super::OperationArgs { key: "a \"b", value: "c&d", version: "" };
        let requests: Vec<_> = (0..3).map(|op| protocol.build_request(op, &choice)).collect();
        assert_eq!(
            requests.iter().map(|r| r.is_cors_simple()).collect::<Vec<_>>(),
            [true, false, true]
        );
        assert_eq!(requests[0].body, r#"{"k":"a \"b"}"#);
        assert_eq!(requests[2].body, "k=a+%22b&v=c%26d");
        let takes: Vec<bool> = protocol.operations().iter().map(|o| o.takes_value).collect();
        assert_eq!(takes, [false, false, true]);
    }
}
