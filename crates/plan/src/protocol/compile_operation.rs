//! Compiles the operations of a protocol: their keys, requests and rules.

use std::collections::BTreeSet;

use super::compile::MAX_OPERATIONS;
use super::compiler::{ProtocolCompiler, RequestContext};
use super::file::{
    BLOBS_POOL, CaptureSpec, FlowStepSpec, KeySelectionSpec, NO_POOL, OperationSpec, ProtocolFile,
};
use super::format_version::DYNAMIC_VALUES_VERSION;
use super::http_method::HttpMethod;
use super::key_selection::{KeyPool, KeySelection};
use super::named_pools::NamedPools;
use super::operation::{CleanupRule, CreateTraits, Operation};
use super::operation_kind::OperationKind;
use super::placeholder::{
    MAX_IDENTIFIER_CHARS, PlaceholderScope, RUN_PLACEHOLDER, TemplateVariable, is_identifier,
};
use super::response_rules::ResponseRule;
use super::status_set::HttpStatusSet;
use super::template_text::mentions_key;
use super::value_extractor::ValueExtractor;

impl ProtocolCompiler {
    /// `specs` are the file's operations, with the pools that its flows imply. One whose request is
    /// invalid is left out.
    pub(super) fn compile_operations(
        &mut self,
        file: &ProtocolFile,
        specs: &[OperationSpec],
        shared_rules: &[ResponseRule],
    ) -> Vec<Operation> {
        let specs = specs.get(..MAX_OPERATIONS).unwrap_or(specs);
        self.named_pools = NamedPools::of_operations(specs);
        self.reject_unfilled_pools();

        let context =
            RequestContext { pass_names: pass_value_names(file), ..self.context().clone() };
        self.with_context(context, |compiler| compiler.compile_each_operation(specs, shared_rules))
    }

    fn reject_unfilled_pools(&mut self) {
        for pool in Vec::from_iter(self.named_pools.unfilled().cloned()) {
            let text = format!(
                "nothing fills the pool “{}”: write values, blobs or none, or add an operation \
                 with this pool and “key_from”",
                pool.name
            );
            self.add_problem(&format!("operations.{}.pool", pool.first_user), text);
        }
    }

    fn compile_each_operation(
        &mut self,
        specs: &[OperationSpec],
        shared_rules: &[ResponseRule],
    ) -> Vec<Operation> {
        let mut names = BTreeSet::new();
        let mut operations = Vec::new();
        for (i, spec) in specs.iter().enumerate() {
            let field_path = format!("operations.{i}");
            if !names.insert(&spec.name) {
                let text = format!("“{}” appears twice", spec.name);
                self.add_problem(&format!("{field_path}.name"), text);
            }
            operations.extend(self.compile_operation(&field_path, spec, shared_rules));
        }

        operations
    }

    fn compile_operation(
        &mut self,
        field_path: &str,
        spec: &OperationSpec,
        shared_rules: &[ResponseRule],
    ) -> Option<Operation> {
        if !is_identifier(&spec.name) {
            let text = format!(
                "“{}” is not a valid name: up to {MAX_IDENTIFIER_CHARS} of a-z, 0-9 and _, a \
                 letter first",
                spec.name
            );
            self.add_problem(&format!("{field_path}.name"), text);
        }
        self.check_operation_captures(field_path, spec);
        let key = self.compile_key_selection(field_path, spec);
        let mut operation = self.compile_request_and_rules(field_path, spec, key, shared_rules)?;

        // In version 1, `${key}` in a header is no placeholder, but a 404 to it is “not found”.
        let mut headers =
            spec.request.headers.values().chain(self.context().shared_headers.values());
        let selects_record = operation.selects_record() || headers.any(|text| mentions_key(text));
        let may_miss_record = selects_record || spec.request.method == HttpMethod::Delete;
        operation.is_404_an_error = operation.may_create_key() || !may_miss_record;
        Some(operation)
    }

    fn compile_key_selection(&mut self, field_path: &str, spec: &OperationSpec) -> KeySelection {
        let pool = match self.named_pools.key_pool_named(&spec.pool) {
            Some(named) => named,
            None if spec.pool == BLOBS_POOL => KeyPool::Blobs,
            None if spec.pool == NO_POOL => KeyPool::None,
            None => KeyPool::Values,
        };
        let key = match spec.key {
            KeySelectionSpec::Any => KeySelection::Any(pool),
            KeySelectionSpec::Known => KeySelection::Known(pool),
            KeySelectionSpec::Forget => KeySelection::Forget(pool),
            KeySelectionSpec::Fresh => KeySelection::Fresh(pool),
            KeySelectionSpec::Counter => KeySelection::Counter,
            KeySelectionSpec::Topic => KeySelection::Topic,
        };

        if (spec.kind == OperationKind::Publish) != (key == KeySelection::Topic) {
            let text = "publish operations, and no others, must have the key “topic”";
            self.add_problem(&format!("{field_path}.key"), text);
        }
        if key == KeySelection::Fresh(KeyPool::Values) && spec.key_from.is_none() {
            let text = "fresh keys have names of their own: write “blobs”, or “none” where nothing \
                        reads them";
            self.add_problem(&format!("{field_path}.pool"), text);
        }
        if key == KeySelection::Any(KeyPool::Blobs) {
            let text = "“blobs” is for fresh keys: write “values” or “none”";
            self.add_problem(&format!("{field_path}.pool"), text);
        }
        key
    }

    fn operation_context(&self, spec: &OperationSpec) -> RequestContext {
        let of_setup = self.setup_values.available().iter();
        let names =
            of_setup.chain(self.named_pools.captures_for(spec)).chain(&self.context().pass_names);
        let has_dynamic_values = self.version() >= DYNAMIC_VALUES_VERSION;
        RequestContext {
            placeholders: PlaceholderScope {
                is_dynamic: true,
                has_repetitions: has_dynamic_values,
                names: names.cloned().chain([RUN_PLACEHOLDER.into()]).collect(),
            },
            // The value of an event is JSON, which must not be escaped.
            escapes_text_bodies: has_dynamic_values && spec.kind != OperationKind::Publish,
            ..self.context().clone()
        }
    }

    /// The part of compiling that operations share with the requests of setup, teardown and cleanup.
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
        let places = Vec::from_iter(captures.iter().copied().chain(&tested_headers));
        let request = self.with_context(self.operation_context(spec), |compiler| {
            compiler.compile_capturing_request(
                &format!("{field_path}.request"),
                &spec.request,
                &places,
            )
        });

        let value = spec.value.as_ref().and_then(|value| {
            self.ok_or_report(
                &format!("{field_path}.value.pointer"),
                ValueExtractor::compile(value),
            )
        });
        let version = self.compile_pointer_extractor(
            &format!("{field_path}.version_at"),
            spec.version_at.as_ref(),
        );

        let request = request?;
        let uses = |variable| request.uses_variable(variable);
        // A value that is the whole body can't be missing, so its text is only needed for
        // comparison.
        let may_lack_value = version.is_some()
            || !captures.is_empty()
            || value.as_ref().is_some_and(|v| !v.is_whole_body());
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
            statuses_needing_body: statuses_needing_body(&rules, may_lack_value),
            rules,
            value,
            version,
        })
    }
}

/// `may_lack_value`: whether a successful response must be searched for a value.
fn statuses_needing_body(rules: &[ResponseRule], may_lack_value: bool) -> HttpStatusSet {
    let mut statuses = HttpStatusSet::default();
    for status in 100..600 {
        let is_success = (200..300).contains(&status);
        if rules.iter().any(|rule| rule.needs_body_text(status)) || (is_success && may_lack_value) {
            statuses.insert(status);
        }
    }
    statuses
}

/// The names of all values that a pass of any flow can have.
fn pass_value_names(file: &ProtocolFile) -> Vec<String> {
    let captured =
        file.operations.iter().filter(|spec| !spec.has_named_pool() || file.is_in_flow(&spec.name));
    let captured = captured.flat_map(|spec| spec.capture.keys());
    let fixed =
        file.flows.values().flatten().flat_map(FlowStepSpec::fixed_values).map(|(name, _)| name);
    BTreeSet::from_iter(captured.chain(fixed).cloned()).into_iter().collect()
}
