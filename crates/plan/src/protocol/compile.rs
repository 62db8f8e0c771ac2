//! Compiles a protocol from its file, or lists all problems of the file.

use std::collections::BTreeMap;

use super::client_steps::ClientSteps;
use super::features::{needs_version_2, needs_version_4};
use super::file::{
    MAX_TITLE_CHARS, PROTOCOL_FORMAT_VERSION, ProtocolFile, ResponseRuleSpec, protocol_format_name,
};
use super::flow_records::FlowRecords;
use super::headers::header_problems;
use super::operation::Operation;
use super::placeholder::{CLIENT_PLACEHOLDER, PlaceholderScope};
use super::record_ids::assign_create_traits;
use super::response_rules::{ResponseRule, ValueExtractor};
use super::types::{OperationKind, RequestHeaders};
use super::{CUSTOM_PROTOCOL, Protocol};

/// A pool of keys that the protocol names.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct NamedPool {
    pub name: String,
    /// The values that every key of the pool has, because all operations that fill it capture them.
    pub captures: Vec<String>,
    /// Whether a read returns the `${value}` of the last write. It does not if a write has none, or
    /// has it in another field.
    pub has_comparable_values: bool,
}

/// An operation's index must fit into a byte.
pub const MAX_OPERATIONS: usize = 255;
/// Maximum number of rules in one list.
const MAX_RULES: usize = 64;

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
    let mut compiler = ProtocolCompiler::default();
    let protocol = compiler.compile_protocol_file(name, file);
    match protocol {
        Some(protocol) if compiler.problems.is_empty() => Ok(protocol),
        _ => Err(compiler.problems),
    }
}

/// The problems so far, and what the compiled parts of a file imply for the later ones. The modules
/// of those parts add methods to it.
#[derive(Default)]
pub(super) struct ProtocolCompiler {
    problems: Vec<(String, String)>,
    browser_problems: Vec<(String, String)>,
    /// Distinct sets of headers.
    pub(super) headers: Vec<RequestHeaders>,
    /// Headers that every request has.
    pub(super) common: BTreeMap<String, String>,
    pub(super) version: u32,
    pub(super) named_pools: Vec<NamedPool>,
    /// The names of the values that the setup captures.
    pub(super) setup_names: Vec<String>,
    /// The names that only a client's own requests can fill.
    pub(super) client_names: Vec<String>,
    /// The names that the steps of flows supply, while the operations are compiled.
    pub(super) pass_names: Vec<String>,
    pub(super) keeps_cookies: bool,
    /// The placeholders that the current request may have.
    pub(super) scope: PlaceholderScope,
    /// Whether the current request's text body is escaped according to its content type.
    pub(super) escapes_text_bodies: bool,
}

impl ProtocolCompiler {
    pub(super) fn add_problem(&mut self, field: &str, message: impl Into<String>) {
        self.problems.push((field.to_string(), message.into()));
    }

    /// Records something that only a native run can send.
    pub(super) fn add_browser_problem(&mut self, field: &str, message: &str) {
        self.browser_problems
            .push((field.into(), format!("{message}. The CLI sends it with --native")));
    }

    pub(super) fn add_cookie_problem(&mut self, field: &str) {
        let message = "a page can't read cookies, or keep them apart for its clients. Send the load with the native engine: `fwit serve --native`, or `fwit run --native`";
        self.browser_problems.push((field.into(), message.into()));
    }

    /// Returns the value, or adds the error to the problems.
    pub(super) fn ok_or_report<T>(&mut self, field: &str, result: Result<T, String>) -> Option<T> {
        result.map_err(|message| self.add_problem(field, message)).ok()
    }

    /// The order of the steps is that of the problems, and decides which captured values each
    /// request may use.
    fn compile_protocol_file(&mut self, name: &str, mut file: ProtocolFile) -> Option<Protocol> {
        self.check_format_and_title(&file);
        file.version = required_version(name, &file);
        self.adopt_shared_settings(&file);

        let mut shared = self.compile_response_rules("answers", &file.response_rules);
        if file.operations.is_empty() || file.operations.len() > MAX_OPERATIONS {
            self.add_problem("operations", format!("needs 1 to {MAX_OPERATIONS} operations"));
        }
        let login = file.login.as_ref().and_then(|login| self.compile_login(login, &file));
        shared.extend(login.iter().flat_map(|login| login.token_rejections.clone()));

        let setup = self.compile_steps("setup", &file.setup, &shared);
        let run_name_count = self.setup_names.len();
        let client_setup = self.compile_client_setup(&file, &shared);

        let flow_records = FlowRecords::new(&file);
        let specs = &flow_records.specs;
        let mut operations = self.compile_operations(&file, specs, &shared);
        self.assign_cleanup_rules(specs, &mut operations);
        let cleanup_requests = self.compile_cleanup_requests(specs, &mut operations, &shared);
        assign_create_traits(specs, &mut operations);
        let flows = self.compile_flows(&file, &flow_records, &mut operations);

        let client_teardown = self.compile_steps("client_teardown", &file.client_teardown, &shared);
        let client_steps = ClientSteps::new(client_setup, client_teardown, login.as_ref());
        // The run's teardown has no client's values.
        self.setup_names.truncate(run_name_count);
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
            browser_problems: std::mem::take(&mut self.browser_problems),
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

    /// Checks and remembers what applies to all requests.
    fn adopt_shared_settings(&mut self, file: &ProtocolFile) {
        self.version = file.version;
        self.client_names = client_value_names(file);
        self.keeps_cookies = file.cookies;
        if file.cookies {
            self.add_cookie_problem("cookies");
        }

        // The empty set must have the index 0.
        self.intern_header_set(Vec::new(), Vec::new());
        self.check_headers("headers", &file.headers);
        self.common.clone_from(&file.headers);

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

    pub(super) fn compile_response_rules(
        &mut self,
        field_path: &str,
        specs: &[ResponseRuleSpec],
    ) -> Vec<ResponseRule> {
        if specs.len() > MAX_RULES {
            self.add_problem(
                field_path,
                format!("{} rules are too many: up to {MAX_RULES}", specs.len()),
            );
        }
        let mut rules = Vec::new();
        for (i, spec) in specs.iter().enumerate().take(MAX_RULES) {
            if let Some(header) = spec.when.as_ref().and_then(|when| when.header.as_ref()) {
                for problem in header_problems(header, "") {
                    self.add_problem(&format!("{field_path}.{i}.when.header"), problem);
                }
            }
            match ResponseRule::compile(spec) {
                Ok(rule) => rules.push(rule),
                Err((field, message)) => {
                    self.add_problem(&format!("{field_path}.{i}.{field}"), message);
                }
            }
        }
        rules
    }

    pub(super) fn compile_pointer_extractor(
        &mut self,
        field_path: &str,
        pointer: Option<&String>,
    ) -> Option<ValueExtractor> {
        pointer.and_then(|pointer| {
            self.ok_or_report(field_path, ValueExtractor::from_pointer(pointer))
        })
    }
}

/// The file's version, raised to the one that its features need.
fn required_version(name: &str, file: &ProtocolFile) -> u32 {
    // No plan contains a built-in protocol, and another version would change its requests.
    if needs_version_4(file) && name == CUSTOM_PROTOCOL {
        file.version.max(4)
    } else if needs_version_2(file) {
        file.version.max(2)
    } else {
        file.version
    }
}

/// The names that only a client's own requests can fill.
fn client_value_names(file: &ProtocolFile) -> Vec<String> {
    let captured = file.client_setup.iter().flat_map(|step| step.capture.keys().cloned());
    let number = file.has_client_state().then(|| CLIENT_PLACEHOLDER.to_owned());
    number.into_iter().chain(captured).collect()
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
