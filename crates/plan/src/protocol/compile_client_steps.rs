//! Compiles the requests of a client's setup and teardown.

use super::compile::ProtocolCompiler;
use super::file::ProtocolFile;
use super::operation::Operation;
use super::placeholder::{CLIENT_KEY_NAME, CLIENT_PLACEHOLDER};
use super::response_rules::ResponseRule;

impl ProtocolCompiler {
    /// Afterwards, requests may use what it captures.
    pub(super) fn compile_client_setup(
        &mut self,
        file: &ProtocolFile,
        shared_rules: &[ResponseRule],
    ) -> Vec<Operation> {
        self.setup_names.extend(file.has_client_state().then(|| CLIENT_PLACEHOLDER.to_owned()));
        let captures_key =
            file.client_setup.iter().any(|step| step.capture.contains_key(CLIENT_KEY_NAME));
        if captures_key && file.auth.is_none() {
            self.add_problem("auth", r#"a client's key needs its header: write {"header": "Authorization", "prefix": "Bearer "}"#);
        }
        self.compile_steps("client_setup", &file.client_setup, shared_rules)
    }
}
