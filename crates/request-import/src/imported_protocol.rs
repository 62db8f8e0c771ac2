//! The result of an import, as the user gets it.

use std::collections::BTreeSet;

use fwit_plan::json::to_compact_string;
use fwit_plan::protocol::edit::strip_query;
use fwit_plan::protocol::file::{OperationSpec, ProtocolFile, RequestSpec};
use fwit_plan::protocol::{OperationKind, StepState, switch_steps};
use fwit_plan::secret::Redactor;
use fwit_plan::url_parts::has_scheme;

use crate::credentials::ImportedCredentials;
use crate::notes::{NoteKind, Notes};

/// The result of an import.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ImportedProtocol {
    /// The protocol.
    pub file: ProtocolFile,
    /// The base URLs of the nodes in the text, without duplicates.
    pub nodes: Vec<String>,
    /// What was left out, and why: one sentence each.
    pub notes: Vec<String>,
    pub credentials: Option<ImportedCredentials>,
    /// Pasted cookies that are sent in addition to the `credentials`.
    pub cookies: Option<ImportedCredentials>,
    /// The name and the password with which the source's flow has logged in.
    pub user: Option<[ImportedCredentials; 2]>,
    /// The notes without those about credentials and single operations, which the form shows itself.
    pub notes_for_form: Vec<String>,
    /// How long the flow took in its recording. 0 if that is unknown.
    pub pass_s: u32,
}

impl ImportedProtocol {
    pub(crate) fn new(
        file: ProtocolFile,
        nodes: Vec<String>,
        mut notes: Notes,
        credentials: Option<ImportedCredentials>,
    ) -> ImportedProtocol {
        let all_notes = notes.texts();
        notes.withdraw(NoteKind::AsksForCredentials);
        notes.withdraw(NoteKind::AboutOperation);
        ImportedProtocol {
            file,
            nodes,
            notes: all_notes,
            notes_for_form: notes.texts(),
            credentials,
            cookies: None,
            user: None,
            pass_s: 0,
        }
    }

    /// A plan with these requests and no nodes. A flow is in the short form, if that loses nothing.
    pub fn to_document(&self) -> fwit_plan::plan::PlanDocument {
        crate::written_steps::write_requests(&self.file)
    }

    /// The imported text without its credentials, and without the other secrets that the import
    /// has left out.
    pub fn mask_secrets(&self, text: &str) -> String {
        let protocol = to_compact_string(&(&self.file, &self.nodes));
        // The next import of the text must still find the data and the addresses.
        let is_data = |value: &str| protocol.contains(value) || has_scheme(value);
        Redactor::redact_commands(text, self.credentials.as_ref().map(|key| &*key.0), &is_data)
    }

    /// Whether each client logs in with a row of the data file [`USERS_FILE`].
    pub fn needs_users(&self) -> bool {
        let placeholder = format!("${{{USERS_FILE}.");
        self.file.client_setup.iter().any(|step| step.request.contains(&placeholder))
    }

    /// Switches on the steps with this name, and those that only lacked their values. `all` stands
    /// for all steps.
    ///
    /// # Errors
    /// There is no such step. The message names those that are off.
    pub fn allow_step(&mut self, name: &str) -> Result<(), String> {
        if self.file.is_in_flow(name) {
            switch_steps(&mut self.file, name, true);
            return Ok(());
        }
        let off = self.list_steps().into_iter().filter(|(_, state)| !state.is_on());
        let off = BTreeSet::from_iter(off.map(|(spec, _)| spec.name.clone()));
        if name == "all" {
            off.iter().for_each(|name| switch_steps(&mut self.file, name, true));
            return Ok(());
        }
        if off.is_empty() {
            return Err(format!("there is no step “{name}”, and no step is off"));
        }
        Err(format!("there is no step “{name}”. These are off: {}", Vec::from_iter(off).join(", ")))
    }

    pub fn has_step_that_is_on(&self) -> bool {
        self.list_steps().iter().any(|(_, state)| state.is_on())
    }

    pub fn has_step_that_is_off(&self) -> bool {
        self.list_steps().iter().any(|(_, state)| !state.is_on())
    }

    /// A sentence for each step that is off, or that the user has allowed.
    pub fn describe_switched_steps(&self) -> Vec<String> {
        let texts = self.list_steps().into_iter().filter_map(|(spec, state)| {
            let switch = if state.is_on() { "allowed" } else { "off" };
            Some(format!(
                "The step “{}” ({}) is {switch}: it {}.",
                spec.name,
                strip_query(&spec.request.label()),
                state.reason()?
            ))
        });
        let mut seen = BTreeSet::new();
        texts.filter(|text| seen.insert(text.clone())).collect()
    }

    fn list_steps(&self) -> Vec<(&OperationSpec, StepState)> {
        let file = &self.file;
        let steps =
            file.flows.values().flat_map(|steps| steps.iter().zip(StepState::list(file, steps)));
        steps
            .filter_map(|(step, state)| Some((file.find_operation(step.operation())?, state)))
            .collect()
    }

    /// The writes that a run would send. fwit can't know what they do, so the user has to look.
    pub fn describe_writes(&self) -> String {
        let steps = self.list_steps();
        let is_sent_step =
            |name: &str| steps.iter().any(|(spec, state)| spec.name == name && state.is_on());
        let is_on = |spec: &&OperationSpec| {
            if steps.is_empty() { spec.default_weight() > 0 } else { is_sent_step(&spec.name) }
        };
        let operations = Vec::from_iter(self.file.operations.iter().filter(is_on));
        if operations.is_empty() && steps.is_empty() {
            return "All operations are off. To switch one on, set its weight to 1: in its row of the form, or in the plan's “mix”.".into();
        }
        let steps = self.file.steps().map(|step| &step.request);
        let steps = steps.filter(|request| !request.is_read());
        let writes = operations.iter().filter(|spec| spec.kind != OperationKind::Read);
        let mut seen = BTreeSet::new();
        let labels = writes.map(|spec| &spec.request).chain(steps).map(RequestSpec::label);
        let labels = Vec::from_iter(labels.filter(|label| seen.insert(label.clone())));
        if labels.is_empty() {
            return "fwit recognizes no write among the requests that are on. It can't know what they do on your server.".into();
        }
        format!(
            "These writes are switched on: {}. fwit can't know what they do on your server, so check each.",
            labels.join(", ")
        )
    }
}

pub(crate) fn no_request_error(notes: &Notes) -> String {
    /// A long recording has a note for each of its requests.
    const MAX_REASON_CHARS: usize = 400;
    let reasons = notes.texts().join(" ").chars().take(MAX_REASON_CHARS).collect::<String>();
    format!("It contains no request that a page can send. {reasons}").trim().into()
}

/// The data file with a name and a password for each client.
pub const USERS_FILE: &str = "users";

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use crate::import_protocol;

    #[test]
    fn masked_commands_have_no_secret_and_the_same_requests() {
        for text in [
            "curl a:1/x -H 'Authorization: Bearer SECRET1' -H 'X-Api-Key: SECRET2'",
            "curl 'a:1/x?key=page' -H 'Authorization: Bearer SECRET1' -H 'Key: SECRET2'",
            "curl -u me:SECRET a:1/x -H 'Cookie: a=SECRET2; b=SECRET3'",
            "curl 'http://me:SEC%40RET@a:1/x?api_key=SECRET2&page=2'",
            "T=SECRET\ncurl http://auth:1/x -H \"Authorization: Bearer $T\"",
            "curl a:1/x -H 'Authorization: Basic bWU6U0VDUkVU'",
            "T=$(curl a:1/login --json '{\"user\":\"me\",\"password\":\"SECRET\"}' | jq -r .token)\n\
             curl a:1/x -H \"Authorization: Bearer $T\" --json '{\"auth_type\":\"basic\"}'",
        ] {
            let imported = import_protocol(text).unwrap();
            let masked = imported.mask_secrets(text);
            assert!(!masked.contains("SEC") && !masked.contains("bWU6"), "{masked}");
            let again = import_protocol(&masked).unwrap();
            assert_eq!(again.mask_secrets(&masked), masked);
            assert_eq!((again.file, again.nodes), (imported.file, imported.nodes), "{masked}");
            assert_eq!(again.credentials, None, "{masked}");
        }
    }

    proptest! {
        #[test]
        fn masks_any_text_without_panic(text in "(token|-u |://|[ :=@'\"•éa/\\\\]){0,30}") {
            import_protocol("curl -u a:é a:1").unwrap().mask_secrets(&text);
        }
    }
}
