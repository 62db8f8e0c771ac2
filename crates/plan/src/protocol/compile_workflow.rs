//! Compiles what passes values between the requests of a protocol: named pools, captures, and the
//! steps of setup and teardown.

use std::collections::BTreeMap;

use serde_json::Value;

use super::compile::{NamedPool, ProtocolCompiler};
use super::file::{CaptureSpec, KeySelectionSpec, NO_POOL, OperationSpec, StepAddress, StepSpec};
use super::operation::Operation;
use super::placeholder::{
    PlaceholderScope, RUN_PLACEHOLDER, TemplateVariable, is_identifier, is_reserved_name,
};
use super::request::RequestTemplate;
use super::response_rules::{JsonPointer, ResponseRule};
use super::types::{KeyPool, KeySelection, OperationKind};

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
            self.named_pools.push(NamedPool {
                name: spec.pool.clone(),
                captures: names_captured_by_all(&fillers),
                has_comparable_values: all_write_value_at_one_place(members()),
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

    pub(super) fn check_capture_place(&mut self, field_path: &str, place: &CaptureSpec) {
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

    pub(super) fn reject_key_placeholders(&mut self, field_path: &str, request: &RequestTemplate) {
        if [TemplateVariable::Key, TemplateVariable::Value, TemplateVariable::Version]
            .into_iter()
            .any(|v| request.uses_variable(v))
        {
            self.add_problem(field_path, "only operations have a key, a value and a version. For a name that is new in each run, write ${run}");
        }
    }
}

fn names_captured_by_all(specs: &[&OperationSpec]) -> Vec<String> {
    let Some(first) = specs.first() else { return Vec::new() };
    let is_shared = |name: &&String| specs.iter().all(|spec| spec.capture.contains_key(*name));
    first.capture.keys().filter(is_shared).cloned().collect()
}

/// Reads and deletes among the operations are ignored.
fn all_write_value_at_one_place<'a>(specs: impl Iterator<Item = &'a OperationSpec>) -> bool {
    let places: Vec<Option<String>> = specs
        .filter(|spec| spec.kind == OperationKind::Write && spec.key != KeySelectionSpec::Forget)
        .map(|write| write.request.body.as_ref().and_then(find_value_pointer))
        .collect();
    places.iter().all(|place| place.is_some() && Some(place) == places.first())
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
