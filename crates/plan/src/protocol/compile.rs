//! Compiles a protocol from its file, or lists all problems of the file.

use std::collections::{BTreeMap, BTreeSet};

use super::client_steps::ClientSteps;
use super::features::{needs_version_2, needs_version_4};
use super::file::{
    BLOBS_POOL, BodyConditionSpec, CaptureSpec, KeySelectionSpec, LeaderDiscoverySpec, NO_POOL,
    PROTOCOL_FORMAT_VERSION, RequestSpec, ResponseRuleSpec, ValueExtractorSpec,
    protocol_format_name,
};
use super::file::{FlowStepSpec, OperationSpec, ProtocolFile};
use super::flow_records::FlowRecords;
use super::operation::CreateTraits;
use super::operation::{CleanupRule, Operation};
use super::placeholder::CLIENT_PLACEHOLDER;
use super::placeholder::TemplateVariable;
use super::placeholder::{PlaceholderScope, is_identifier};
use super::record_ids::assign_create_traits;
use super::response_rules::ResponseRule;
use super::response_rules::{BodyCondition, ValueExtractor};
use super::template::TextTemplate;
use super::types::HttpMethod;
use super::types::{HttpStatusSet, KeyPool, KeySelection, OperationKind, RequestHeaders};
use super::{CUSTOM_PROTOCOL, LeaderDiscovery, Protocol};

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

/// Maximum length of a title or name.
const MAX_NAME_CHARS: usize = 60;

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

    fn compile_protocol_file(&mut self, name: &str, mut file: ProtocolFile) -> Option<Protocol> {
        if file.format != protocol_format_name() {
            self.add_problem(
                "format",
                format!("“{}” is not the protocol format: write fwit-dialect", file.format),
            );
        }
        if file.version == 0 || file.version > PROTOCOL_FORMAT_VERSION {
            let text = format!(
                "{} is not known: this fwit reads up to {PROTOCOL_FORMAT_VERSION}",
                file.version
            );
            self.add_problem("version", text);
        }
        if file.title.trim().is_empty() || file.title.chars().count() > MAX_NAME_CHARS {
            self.add_problem("title", format!("needs 1 to {MAX_NAME_CHARS} characters"));
        }
        if needs_version_2(&file) {
            file.version = file.version.max(2);
        }
        // No plan contains a built-in protocol, and another version would change its requests.
        if needs_version_4(&file) && name == CUSTOM_PROTOCOL {
            file.version = file.version.max(4);
        }
        self.version = file.version;
        self.client_names = client_value_names(&file);
        self.keeps_cookies = file.cookies;
        if file.cookies {
            self.add_cookie_problem("cookies");
        }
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
        self.collect_named_pools(specs.get(..MAX_OPERATIONS).unwrap_or(specs));
        self.pass_names = pass_value_names(&file);
        let mut names = BTreeSet::new();
        let mut operations = Vec::new();
        for (i, operation) in specs.iter().enumerate().take(MAX_OPERATIONS) {
            let field_path = format!("operations.{i}");
            if !names.insert(&operation.name) {
                self.add_problem(
                    &format!("{field_path}.name"),
                    format!("“{}” appears twice", operation.name),
                );
            }
            operations.extend(self.compile_operation(&field_path, operation, &shared));
        }
        self.pass_names.clear();
        self.assign_cleanup_rules(specs, &mut operations);
        let cleanup_requests = self.compile_cleanup_requests(specs, &mut operations, &shared);
        assign_create_traits(specs, &mut operations);
        let flows = self.compile_flows(&file, &flow_records, &mut operations);
        let client_teardown = self.compile_steps("client_teardown", &file.client_teardown, &shared);
        let client_steps = ClientSteps::new(client_setup, client_teardown, login.as_ref());
        self.setup_names.truncate(run_name_count);
        let teardown = self.compile_steps("teardown", &file.teardown, &shared);
        let hint = file.hint.as_ref().and_then(|hint| {
            match (&hint.pointer, &hint.header) {
                (Some(pointer), None) => {
                    return self
                        .ok_or_report("hint.pointer", ValueExtractor::from_pointer(pointer));
                }
                (None, Some(header)) => self.check_header("hint.header", header, ""),
                _ => self.add_problem("hint", "needs a pointer or a header"),
            }
            None
        });
        if let Some(header) = &file.request_id {
            self.check_header("request_id", header, "");
        }
        if file.no_status_requests && file.leader.is_some() {
            self.add_problem(
                "no_status_requests",
                "“leader” needs status requests: remove one of them",
            );
        }
        let leader = match &file.leader {
            Some(leader) => self.compile_leader_discovery(leader)?,
            None => self.default_root_path_probe()?,
        };
        let events = file.events.as_ref().and_then(|events| self.compile_event_stream(events));
        let publishes = operations.iter().any(|o| o.kind == OperationKind::Publish);
        if file.events.is_some() && !publishes {
            self.add_problem(
                "events",
                "nothing publishes: leave them out, or add a publish operation",
            );
        }
        let name = name.to_string();
        let faults = self.compile_faults(&file.faults, leader.id.is_some());
        let vitals = file.vitals.as_ref().and_then(|vitals| self.compile_metrics_request(vitals));
        Some(Protocol {
            name,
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
            leader_hint: hint,
            leader,
            events,
            faults,
            metrics_request: vitals,
            browser_problems: std::mem::take(&mut self.browser_problems),
        })
    }

    fn compile_operation(
        &mut self,
        field_path: &str,
        spec: &OperationSpec,
        shared_rules: &[ResponseRule],
    ) -> Option<Operation> {
        if !is_identifier(&spec.name) {
            let text = format!(
                "“{}” is not a valid name: up to {MAX_NAME_CHARS} of a-z, 0-9 and _, a letter \
                 first",
                spec.name
            );
            self.add_problem(&format!("{field_path}.name"), text);
        }
        let pool = match self.named_pools.iter().position(|pool| pool.name == spec.pool) {
            Some(index) => KeyPool::Named(index as u8),
            None if spec.pool == BLOBS_POOL => KeyPool::Blobs,
            None if spec.pool == NO_POOL => KeyPool::None,
            None => KeyPool::Values,
        };
        self.check_operation_captures(field_path, spec);
        let key = match spec.key {
            KeySelectionSpec::Any => KeySelection::Any(pool),
            KeySelectionSpec::Known => KeySelection::Known(pool),
            KeySelectionSpec::Forget => KeySelection::Forget(pool),
            KeySelectionSpec::Fresh => KeySelection::Fresh(pool),
            KeySelectionSpec::Counter => KeySelection::Counter,
            KeySelectionSpec::Topic => KeySelection::Topic,
        };
        if (spec.kind == OperationKind::Publish) != (spec.key == KeySelectionSpec::Topic) {
            let text = "publish operations, and no others, must have the key “topic”";
            self.add_problem(&format!("{field_path}.key"), text);
        }
        match (spec.key, pool) {
            (KeySelectionSpec::Fresh, KeyPool::Values) if spec.key_from.is_none() => self.add_problem(
                &format!("{field_path}.pool"),
                "fresh keys have names of their own: write “blobs”, or “none” where nothing reads \
                 them",
            ),
            (KeySelectionSpec::Any, KeyPool::Blobs) => self.add_problem(
                &format!("{field_path}.pool"),
                "“blobs” is for fresh keys: write “values” or “none”",
            ),
            _ => {}
        }
        let mut operation = self.compile_request_and_rules(field_path, spec, key, shared_rules)?;
        // In version 1, `${key}` in a header is no placeholder, but a 404 to it is “not found”.
        let mut headers = spec.request.headers.values().chain(self.common.values());
        let selects_record =
            operation.selects_record() || headers.any(|text| text.contains("${key"));
        operation.is_404_an_error = operation.may_create_key()
            || spec.request.method != HttpMethod::Delete && !selects_record;
        Some(operation)
    }

    pub(super) fn compile_request_and_rules(
        &mut self,
        field_path: &str,
        spec: &OperationSpec,
        key: KeySelection,
        shared_rules: &[ResponseRule],
    ) -> Option<Operation> {
        let rules_at = format!("{field_path}.answers");
        let mut rules = self.compile_response_rules(&rules_at, &spec.response_rules);
        rules.extend_from_slice(shared_rules);
        let captures: Vec<&CaptureSpec> =
            spec.key_from.iter().chain(spec.capture.values()).collect();
        let tested_headers = Vec::from_iter(rules.iter().filter_map(ResponseRule::tested_header));
        self.enter_operation_scope(spec);
        let request = self.compile_capturing_request(
            &format!("{field_path}.request"),
            &spec.request,
            &Vec::from_iter(captures.iter().copied().chain(&tested_headers)),
        );
        self.leave_scope();
        let value = spec
            .value
            .as_ref()
            .and_then(|v| self.compile_extractor(&format!("{field_path}.value"), v));
        let version = spec.version_at.as_deref().and_then(|v| {
            self.ok_or_report(&format!("{field_path}.version_at"), ValueExtractor::from_pointer(v))
        });
        let request = request?;
        let uses = |variable| request.uses_variable(variable);
        // A value that is the whole body can't be missing, so its text is only needed for
        // comparison.
        let may_lack_value = version.is_some()
            || !captures.is_empty()
            || value.as_ref().is_some_and(|v| !v.is_whole_body());
        let mut texts = HttpStatusSet::default();
        for status in 100..600 {
            let successful = (200..300).contains(&status);
            if rules.iter().any(|r| r.needs_body_text(status)) || (successful && may_lack_value) {
                texts.insert(status);
            }
        }
        Some(Operation {
            name: spec.name.clone(),
            kind: spec.kind,
            key,
            takes_value: uses(TemplateVariable::Value),
            has_version: version.is_some() || uses(TemplateVariable::Version),
            sends_version: uses(TemplateVariable::Version),
            linearizable: spec.linearizable,
            fills_pool: spec.fills_named_pool(),
            cleanup: CleanupRule::CreatesNothing,
            create: CreateTraits::default(),
            is_404_an_error: false,
            is_client_step: false,
            is_sent_to_admin: false,
            pass_names: Vec::new(),
            picks_at_random: false,
            row_files: request.files_in_head(),
            key_from: spec.key_from.clone(),
            captures: spec.capture.clone(),
            request,
            rules,
            statuses_needing_body: texts,
            value,
            version,
        })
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
                let problems = super::header_problems(header, "");
                problems.into_iter().for_each(|problem| {
                    self.add_problem(&format!("{field_path}.{i}.when.header"), problem);
                });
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

    fn compile_body_condition(
        &mut self,
        field_path: &str,
        spec: Option<&BodyConditionSpec>,
    ) -> Option<BodyCondition> {
        spec.and_then(|spec| self.ok_or_report(field_path, BodyCondition::compile(spec)))
    }

    fn compile_extractor(
        &mut self,
        field_path: &str,
        spec: &ValueExtractorSpec,
    ) -> Option<ValueExtractor> {
        self.ok_or_report(&format!("{field_path}.pointer"), ValueExtractor::compile(spec))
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

    fn compile_leader_discovery(&mut self, spec: &LeaderDiscoverySpec) -> Option<LeaderDiscovery> {
        let request = self.compile_request("leader.request", &spec.request);
        let redirected = spec.redirected.as_ref();
        let redirected = redirected.map(|r| self.compile_request("leader.redirected", r));
        // A condition that compares two values has the leader's ID at one of them.
        let compared = spec.leads.iter().filter(|leads| leads.same_as.is_some());
        let mut compared = compared.flat_map(|leads| [&leads.pointer, &leads.same_as]).flatten();
        let leader_at = spec
            .leader_at
            .as_ref()
            .or_else(|| compared.find(|at| at.to_ascii_lowercase().contains("leader")));
        let leader = LeaderDiscovery {
            request: request?,
            is_following: self.compile_body_condition("leader.follows", spec.follows.as_ref()),
            offers_faults: self
                .compile_body_condition("leader.faults_when", spec.faults_when.as_ref()),
            leader_id: self.compile_pointer_extractor("leader.leader_at", leader_at),
            recognized: self.compile_body_condition("leader.recognized", spec.recognized.as_ref()),
            name: self.compile_pointer_extractor("leader.name_at", spec.name_at.as_ref()),
            is_leader: self.compile_body_condition("leader.leads", spec.leads.as_ref()),
            url: self.compile_pointer_extractor("leader.url_at", spec.url_at.as_ref()),
            host: self.compile_pointer_extractor("leader.host_at", spec.host_at.as_ref()),
            term: self.compile_pointer_extractor("leader.term_at", spec.term_at.as_ref()),
            id: self.compile_pointer_extractor("leader.id_at", spec.id_at.as_ref()),
            redirect_probe: redirected.flatten(),
        };
        let requests = [&leader.request].into_iter().chain(&leader.redirect_probe);
        if requests.flat_map(|r| [&r.path, &r.body]).any(TextTemplate::has_placeholders) {
            self.add_problem("leader", "its requests have no key and no value: write them out");
        }
        Some(leader)
    }

    /// For a protocol without a leader, a request for `/` shows whether a node responds.
    fn default_root_path_probe(&mut self) -> Option<LeaderDiscovery> {
        let root = RequestSpec::new(HttpMethod::Get, "/");
        Some(LeaderDiscovery {
            request: self.compile_request("leader.request", &root)?,
            recognized: None,
            name: None,
            is_leader: None,
            is_following: None,
            offers_faults: None,
            leader_id: None,
            url: None,
            host: None,
            term: None,
            id: None,
            redirect_probe: None,
        })
    }
}

/// The names that only a client's own requests can fill.
pub(super) fn client_value_names(file: &ProtocolFile) -> Vec<String> {
    let captured = file.client_setup.iter().flat_map(|step| step.capture.keys().cloned());
    let number = file.has_client_state().then(|| CLIENT_PLACEHOLDER.to_owned());
    number.into_iter().chain(captured).collect()
}

/// The names of all values that a pass of any flow can have.
pub(super) fn pass_value_names(file: &ProtocolFile) -> Vec<String> {
    let captured =
        file.operations.iter().filter(|spec| !spec.has_named_pool() || file.is_in_flow(&spec.name));
    let captured = captured.flat_map(|spec| spec.capture.keys());
    let fixed =
        file.flows.values().flatten().flat_map(FlowStepSpec::fixed_values).map(|(name, _)| name);
    BTreeSet::from_iter(captured.chain(fixed).cloned()).into_iter().collect()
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
