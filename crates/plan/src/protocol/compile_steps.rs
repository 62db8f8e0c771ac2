//! Compiles the requests of setups and teardowns.

use super::compiler::{ProtocolCompiler, RequestContext};
use super::file::{KeySelectionSpec, NO_POOL, OperationSpec, ProtocolFile, StepAddress, StepSpec};
use super::key_selection::{KeyPool, KeySelection};
use super::operation::Operation;
use super::operation_kind::OperationKind;
use super::placeholder::{CLIENT_KEY_NAME, CLIENT_PLACEHOLDER, TemplateVariable};
use super::response_rules::ResponseRule;
use super::template_text::mentions_exactly;

const MAX_STEPS: usize = 255;

impl ProtocolCompiler {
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
            let key = KeySelection::Any(KeyPool::None);
            let operation = self.with_context(self.step_context(), |compiler| {
                compiler.compile_request_and_rules(&field_path, &spec, key, shared_rules)
            });
            let Some(mut operation) = operation else { continue };
            operation.is_sent_to_admin = step.at == Some(StepAddress::Admin);
            self.reject_key_placeholders(&field_path, &operation.request);
            self.setup_values.make_available(step.capture.keys().cloned());
            compiled.push(operation);
        }
        compiled
    }

    /// Afterwards, requests may use what it captures.
    pub(super) fn compile_client_setup(
        &mut self,
        file: &ProtocolFile,
        shared_rules: &[ResponseRule],
    ) -> Vec<Operation> {
        self.setup_values
            .make_available(file.has_client_state().then(|| CLIENT_PLACEHOLDER.to_owned()));
        let captures_key =
            file.client_setup.iter().any(|step| step.capture.contains_key(CLIENT_KEY_NAME));
        if captures_key && file.auth.is_none() {
            self.add_problem("auth", r#"a client's key needs its header: write {"header": "Authorization", "prefix": "Bearer "}"#);
        }
        self.compile_client_steps("client_setup", &file.client_setup, shared_rules)
    }

    /// Like [`ProtocolCompiler::compile_steps`], for those of a client, which may send the API key.
    pub(super) fn compile_client_steps(
        &mut self,
        section: &str,
        steps: &[StepSpec],
        shared_rules: &[ResponseRule],
    ) -> Vec<Operation> {
        self.with_variable(TemplateVariable::ApiKey, |compiler| {
            compiler.compile_steps(section, steps, shared_rules)
        })
    }

    /// A shared header may have a client's value, which earlier steps and the run's own lack.
    fn step_context(&self) -> RequestContext {
        let mut context = self.context().clone();
        for name in self.setup_values.unavailable_of_clients() {
            context.shared_headers.retain(|_, value| !mentions_exactly(value, name));
        }
        context
    }
}
