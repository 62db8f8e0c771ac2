//! Compiles what connects the requests of a protocol: the login, setup and teardown, named pools
//! with their captured values, and the rules of cleanup.

use std::collections::BTreeMap;

use fwit_quantities::sample::RequestOutcome;
use serde_json::Value;

use super::compile::{NamedPool, ProtocolCompiler};
use super::file::{
    CaptureSpec, KeySelectionSpec, LoginSpec, NO_POOL, OperationSpec, ProtocolFile,
    ResponseRuleSpec, StepAddress, StepSpec,
};
use super::login::Login;
use super::operation::{CleanupRule, Operation};
use super::placeholder::{
    CLIENT_SECRET_PLACEHOLDER, PASSWORD_PLACEHOLDER, Placeholder, PlaceholderScope,
    RUN_PLACEHOLDER, TemplateVariable, USER_PLACEHOLDER, is_identifier, is_reserved_name,
};
use super::request::RequestTemplate;
use super::response_rules::{JsonPointer, ResponseRule};
use super::types::{HttpMethod, KeyPool, KeySelection, OperationKind};
use crate::secret::is_credential_name;

const MAX_STEPS: usize = 255;

impl ProtocolCompiler {
    /// Finds the named pools, and checks that an operation fills each.
    pub(super) fn collect_named_pools(&mut self, specs: &[OperationSpec]) {
        for (i, spec) in specs.iter().enumerate().filter(|(_, spec)| spec.has_named_pool()) {
            if self.named_pools.iter().any(|pool| pool.name == spec.pool) {
                continue;
            }
            let members = || specs.iter().filter(|other| other.pool == spec.pool);
            let fillers: Vec<&OperationSpec> =
                members().filter(|other| other.fills_named_pool()).collect();
            if fillers.is_empty() {
                let text = format!(
                    "nothing fills the pool “{}”: write values, blobs or none, or add an operation with this pool and “key_from”",
                    spec.pool
                );
                self.add_problem(&format!("operations.{i}.pool"), text);
            }
            let captured = fillers.first().into_iter().flat_map(|first| first.capture.keys());
            let captures = captured
                .filter(|name| fillers.iter().all(|other| other.capture.contains_key(*name)));
            let writes = members().filter(|other| {
                other.kind == OperationKind::Write && other.key != KeySelectionSpec::Forget
            });
            let places: Vec<_> = writes
                .map(|write| write.request.body.as_ref().and_then(find_value_pointer))
                .collect();
            self.named_pools.push(NamedPool {
                name: spec.pool.clone(),
                captures: captures.cloned().collect(),
                has_comparable_values: places
                    .iter()
                    .all(|place| place.is_some() && Some(place) == places.first()),
            });
        }
    }

    /// Allows the placeholders of an operation until the scope is reset.
    pub(super) fn enter_operation_scope(&mut self, spec: &OperationSpec) {
        let pool =
            self.named_pools.iter().find(|pool| pool.name == spec.pool && !spec.fills_named_pool());
        let names = self
            .setup_names
            .iter()
            .chain(pool.into_iter().flat_map(|pool| &pool.captures))
            .chain(&self.pass_names)
            .cloned();
        self.scope = PlaceholderScope {
            is_dynamic: true,
            has_repetitions: self.version >= 2,
            names: names.chain([RUN_PLACEHOLDER.into()]).collect(),
        };
        // The value of an event is JSON, which must not be escaped.
        self.escapes_text_bodies = self.version >= 2 && spec.kind != OperationKind::Publish;
    }

    pub(super) fn leave_scope(&mut self) {
        self.scope = PlaceholderScope::default();
        self.escapes_text_bodies = false;
    }

    /// Checks `key_from` and `capture` of an operation.
    pub(super) fn check_operation_captures(&mut self, field_path: &str, spec: &OperationSpec) {
        self.check_captures(field_path, &spec.capture);
        if !spec.has_named_pool() && spec.key_from.is_some() {
            let text = "captured values need a pool of their own: write a name such as “items” here, and in the operations that use them";
            self.add_problem(&format!("{field_path}.pool"), text);
        }
        let Some(place) = &spec.key_from else {
            if spec.has_named_pool()
                && !matches!(
                    spec.key,
                    KeySelectionSpec::Known | KeySelectionSpec::Forget | KeySelectionSpec::Fresh
                )
            {
                self.add_problem(
                    &format!("{field_path}.key"),
                    "in a named pool, write fresh, known or forget, or add “key_from”",
                );
            }
            return;
        };
        self.check_capture_place(&format!("{field_path}.key_from"), place);
        if !matches!(
            (spec.kind, spec.key),
            (OperationKind::Write, KeySelectionSpec::Fresh)
                | (OperationKind::Read, KeySelectionSpec::Any)
        ) {
            let text = "with “key_from”, write “fresh” for a write that creates an item, or “any” for a read that lists items";
            self.add_problem(&format!("{field_path}.key"), text);
        }
    }

    fn check_captures(&mut self, field_path: &str, captures: &BTreeMap<String, CaptureSpec>) {
        for (name, place) in captures {
            let field_path = format!("{field_path}.capture.{name}");
            self.check_value_name(&field_path, name);
            self.check_capture_place(&field_path, place);
        }
    }

    pub(super) fn check_value_name(&mut self, field_path: &str, name: &str) {
        if !is_identifier(name) || is_reserved_name(name) {
            self.add_problem(field_path, format!("“{name}” can't name a captured value: use a-z, 0-9 and _, and no built-in placeholder"));
        }
    }

    fn check_capture_place(&mut self, field_path: &str, place: &CaptureSpec) {
        match place {
            CaptureSpec::Pointer(pointer) => {
                drop(self.ok_or_report(field_path, JsonPointer::parse(pointer)));
            }
            CaptureSpec::Header(name) => self.check_header(field_path, name, ""),
            CaptureSpec::Regex(pattern) | CaptureSpec::Location(pattern) => {
                self.ok_or_report(field_path, pattern.regex());
            }
            CaptureSpec::Cookie(_) => self.add_cookie_problem(field_path),
        }
    }

    /// Compiles the requests of a setup or a teardown. Later requests may use what they capture.
    pub(super) fn compile_steps(
        &mut self,
        section: &str,
        steps: &[StepSpec],
        shared_rules: &[ResponseRule],
    ) -> Vec<Operation> {
        if steps.len() > MAX_STEPS {
            self.add_problem(section, format!("has more than {MAX_STEPS} requests"));
        }
        let mut compiled = Vec::new();
        for (i, step) in steps.iter().enumerate().take(MAX_STEPS) {
            let field_path = format!("{section}.{i}");
            let spec = OperationSpec {
                response_rules: step.response_rules.clone(),
                capture: step.capture.clone(),
                ..OperationSpec::new(
                    step.request.label(),
                    OperationKind::Write,
                    KeySelectionSpec::Any,
                    NO_POOL,
                    step.request.clone(),
                )
            };
            self.check_captures(&field_path, &step.capture);
            let common = self.common.clone();
            self.omit_headers_without_client_values();
            let operation = self.compile_request_and_rules(
                &field_path,
                &spec,
                KeySelection::Any(KeyPool::None),
                shared_rules,
            );
            self.common = common;
            let Some(mut operation) = operation else { continue };
            operation.is_sent_to_admin = step.at == Some(StepAddress::Admin);
            self.reject_key_placeholders(&field_path, &operation.request);
            self.setup_names.extend(step.capture.keys().cloned());
            compiled.push(operation);
        }
        compiled
    }

    /// A shared header may have a client's value, which earlier steps and the run's own lack.
    fn omit_headers_without_client_values(&mut self) {
        for name in self.client_names.iter().filter(|name| !self.setup_names.contains(name)) {
            let uses = [format!("${{{name}}}"), format!("${{{name}|")];
            self.common.retain(|_, value| !uses.iter().any(|text| value.contains(text)));
        }
    }

    /// They are numbered after the operations.
    pub(super) fn compile_cleanup_requests(
        &mut self,
        specs: &[OperationSpec],
        operations: &mut [Operation],
        shared_rules: &[ResponseRule],
    ) -> Vec<Operation> {
        let first_index = operations.len();
        let mut compiled = Vec::new();
        for (i, (spec, writer)) in specs.iter().zip(operations).enumerate() {
            let Some(request) = &spec.cleanup else { continue };
            let path = format!("operations.{i}.cleanup");
            let delete = OperationSpec::new(
                request.label(),
                OperationKind::Write,
                KeySelectionSpec::Any,
                NO_POOL,
                request.clone(),
            );
            let Some(delete) = self.compile_request_and_rules(
                &path,
                &delete,
                KeySelection::Any(KeyPool::None),
                shared_rules,
            ) else {
                continue;
            };
            if spec.kind != OperationKind::Write
                || spec.pool != NO_POOL
                || !request.contains("${key")
                || !spec.request.contains("${key")
                || delete.uses_key_number()
                || writer.uses_key_number()
            {
                self.add_problem(&path, "is for a write with the pool “none”. Both requests must contain ${key}, and not as a number");
            }
            writer.cleanup = CleanupRule::DeleteWith(first_index + compiled.len());
            compiled.push(delete);
        }
        compiled
    }

    fn reject_key_placeholders(&mut self, field_path: &str, request: &RequestTemplate) {
        if [TemplateVariable::Key, TemplateVariable::Value, TemplateVariable::Version]
            .into_iter()
            .any(|v| request.uses_variable(v))
        {
            self.add_problem(field_path, "only operations have a key, a value and a version. For a name that is new in each run, write ${run}");
        }
    }

    pub(super) fn compile_login(&mut self, spec: &LoginSpec, file: &ProtocolFile) -> Option<Login> {
        if spec.token.is_none() && !file.cookies {
            self.add_problem("login.token", r#"is missing: write where the response has it, such as {"pointer": "/token"}, or set "cookies": true"#);
        }
        let is_cookie_enough =
            file.cookies && matches!(spec.token, None | Some(CaptureSpec::Cookie(_)));
        if file.auth.as_ref().is_none_or(|auth| auth.basic) && !is_cookie_enough {
            self.add_problem("auth", r#"a login needs the token's header: write {"header": "Authorization", "prefix": "Bearer "}"#);
        }
        if let Some(place) = &spec.token {
            self.check_capture_place("login.token", place);
        }
        let mut names =
            [USER_PLACEHOLDER, PASSWORD_PLACEHOLDER, CLIENT_SECRET_PLACEHOLDER, RUN_PLACEHOLDER]
                .map(String::from)
                .to_vec();
        names.extend_from_slice(&self.client_names);
        self.scope =
            PlaceholderScope { is_dynamic: true, has_repetitions: self.version >= 2, names };
        self.escapes_text_bodies = true;
        // Shared headers with placeholders may need values that exist only after the setup.
        let common = self.common.clone();
        self.common.retain(|_, value| !value.contains("${"));
        let rules = self.compile_response_rules("login.answers", &spec.response_rules);
        let tested_headers = Vec::from_iter(rules.iter().filter_map(ResponseRule::tested_header));
        let request = self.compile_capturing_request(
            "login.request",
            &spec.request,
            &Vec::from_iter(spec.token.iter().chain(&tested_headers)),
        );
        self.common = common;
        self.leave_scope();
        let request = request?;
        self.reject_key_placeholders("login.request", &request);
        let is_password = |(found, _): &(&Placeholder, _)| matches!(found, Placeholder::Named(name) if name == PASSWORD_PLACEHOLDER || name == CLIENT_SECRET_PLACEHOLDER);
        if request.path.placeholders().iter().any(is_password) {
            self.add_problem("login.request.path", "a password is not allowed in a URL, because servers log it: send it in the body or a header");
        }
        if let Some(name) = find_literal_secret(spec) {
            let text = format!(
                "“{name}” would be saved with the plan: write ${{password}}, ${{client_secret}} or ${{api_key}} in its place, and pass the secret in the Credentials field or with --key-env"
            );
            self.add_problem("login.request", text);
        }
        let rejections = spec.renew_on.iter().map(|rejection| ResponseRuleSpec {
            status: Some(rejection.status.clone()),
            when: rejection.when.clone(),
            class: RequestOutcome::Rejected.name().into(),
        });
        let token_rejections =
            self.compile_response_rules("login.renew_on", &rejections.collect::<Vec<_>>());
        Some(Login { spec: spec.clone(), request, rules, token_rejections })
    }

    /// Decides for each operation how cleanup deletes its keys.
    pub(super) fn assign_cleanup_rules(
        &mut self,
        specs: &[OperationSpec],
        operations: &mut [Operation],
    ) {
        if specs.len() != operations.len() {
            return;
        }
        for (i, spec) in specs.iter().enumerate() {
            let named = |name: &String| {
                operations.iter().position(|other| other.name == *name && other.is_delete())
            };
            let explicit = spec.deleted_by.as_ref().map(named);
            if explicit == Some(None) {
                self.add_problem(
                    &format!("operations.{i}.deleted_by"),
                    "must name a write with the key “forget”",
                );
            }
            let writer = &operations[i];
            let pool = if writer.key == KeySelection::Counter {
                Some(KeyPool::Values)
            } else {
                writer.key.pool()
            };
            let is_candidate = |(index, other): &(usize, &Operation)| match explicit {
                Some(explicit) => explicit == Some(*index),
                None => {
                    other.is_delete() && other.key.pool() == pool && pool != Some(KeyPool::None)
                }
            };
            let candidates: Vec<_> = operations.iter().enumerate().filter(is_candidate).collect();
            let pool_captures = writer
                .named_pool()
                .and_then(|pool| self.named_pools.get(usize::from(pool)))
                .map_or(&[][..], |pool| &pool.captures);
            let usable = candidates
                .iter()
                .find(|(_, delete)| deletes_only_keys_of(writer, delete, pool_captures));
            let creates = match writer.kind {
                OperationKind::Read => false,
                OperationKind::Publish => explicit.is_some(),
                OperationKind::Write => {
                    !writer.is_delete()
                        && writer.request.method != HttpMethod::Delete
                        && (writer.fills_pool || writer.named_pool().is_none())
                }
            };
            operations[i].cleanup = match usable {
                _ if !creates => CleanupRule::CreatesNothing,
                _ if writer.uses_key_number() => CleanupRule::NumberedKeys,
                _ if !writer.fills_pool && !writer.request.uses_variable(TemplateVariable::Key) => {
                    CleanupRule::UnknownKeys
                }
                Some((index, _)) => CleanupRule::DeleteWith(*index),
                None if candidates.iter().any(|(_, delete)| delete.uses_key_number()) => {
                    CleanupRule::NumberedKeys
                }
                None => CleanupRule::NoDeleteOperation,
            };
        }
    }
}

/// Whether a delete request addresses exactly the item that `writer` created: by its key or a
/// captured value, and not by a number, a random value or another row of a data file.
fn deletes_only_keys_of(writer: &Operation, delete: &Operation, pool_captures: &[String]) -> bool {
    let target = || {
        [&delete.request.path, &delete.request.body]
            .into_iter()
            .flat_map(|template| template.placeholders())
            .map(|(found, _)| found)
    };
    let names_item = target().any(|found| match found {
        Placeholder::Named(name) => pool_captures.contains(name),
        found => *found == Placeholder::Variable(TemplateVariable::Key),
    });
    // A generated key has one row, as an item has. A key in the query may be only a parameter.
    let key = Placeholder::Variable(TemplateVariable::Key);
    let is_key_target = delete.request.path.placeholders_before_query().any(|found| *found == key)
        || delete.request.body.uses_variable(TemplateVariable::Key);
    let has_row_of_writer = |file: &str| {
        let has_row_of_key =
            writer.addresses_generated_key() && delete.addresses_row_of(file) && is_key_target;
        writer.addresses_row_of(file) && (writer.fills_pool || has_row_of_key)
    };
    let may_name_other = target().any(|found| match found {
        Placeholder::Column { file, .. } => !has_row_of_writer(file),
        Placeholder::Generated(_) | Placeholder::File(_) => true,
        _ => false,
    });
    names_item && !may_name_other && !delete.uses_key_number()
}

/// The place of the first `${value}` in a body, as the steps of a pointer.
fn find_value_pointer(body: &Value) -> Option<String> {
    match body {
        Value::String(text) => text.contains("${value").then(|| format!(" {text}")),
        Value::Array(items) => items
            .iter()
            .enumerate()
            .find_map(|(i, item)| Some(format!("/{i}{}", find_value_pointer(item)?))),
        Value::Object(members) => members
            .iter()
            .find_map(|(name, value)| Some(format!("/{name}{}", find_value_pointer(value)?))),
        _ => None,
    }
}

/// The name of a header or field of a login that has a secret instead of a placeholder.
fn find_literal_secret(login: &LoginSpec) -> Option<String> {
    let mut fields: Vec<(String, String)> = login.request.headers.clone().into_iter().collect();
    fields
        .extend(login.request.multipart.iter().map(|part| (part.name.clone(), part.value.clone())));
    let form_fields = |text: &str| -> Vec<(String, String)> {
        text.split(['?', '&'])
            .filter_map(|field| field.split_once('='))
            .map(|(name, value)| (name.into(), value.into()))
            .collect()
    };
    fields.extend(form_fields(&login.request.path));
    let mut pending: Vec<(&str, &Value)> =
        login.request.body.iter().map(|body| ("", body)).collect();
    while let Some((name, value)) = pending.pop() {
        match value {
            Value::String(text) if name.is_empty() => fields.extend(form_fields(text)),
            Value::String(text) => fields.push((name.into(), text.clone())),
            Value::Array(items) => pending.extend(items.iter().map(|item| (name, item))),
            Value::Object(members) => {
                pending.extend(members.iter().map(|(name, value)| (name.as_str(), value)));
            }
            _ => {}
        }
    }
    let is_literal_secret = |(name, value): &(String, String)| {
        // Plans have always been allowed these two. They get a warning instead.
        !["jwt", "assertion"].iter().any(|end| name.to_ascii_lowercase().ends_with(end))
            && is_credential_name(name)
            && !value.is_empty()
            && !value.contains("${")
    };
    fields.into_iter().find(is_literal_secret).map(|(name, _)| name)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use crate::protocol::parse_protocol;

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
}
