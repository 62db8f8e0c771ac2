//! The result of an import, as the user gets it.

use std::collections::BTreeSet;

use fwit_plan::protocol::OperationKind;
use fwit_plan::protocol::file::{OperationSpec, ProtocolFile, RequestSpec};

use crate::credentials::ImportedCredentials;
use crate::notes::{NoteKind, Notes};
use crate::search_endpoints::is_read;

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
    /// The notes without those about credentials and single operations, which the form shows itself.
    pub notes_for_form: Vec<String>,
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
        }
    }

    /// Whether each client logs in with a row of the data file [`USERS_FILE`].
    pub fn needs_users(&self) -> bool {
        let placeholder = format!("${{{USERS_FILE}.");
        self.file.client_setup.iter().any(|step| step.request.contains(&placeholder))
    }

    /// The writes that a run would send. fwit can't know what they do, so the user has to look.
    pub fn describe_writes(&self) -> String {
        let is_on = |spec: &&OperationSpec| spec.default_weight() > 0;
        let operations = Vec::from_iter(self.file.operations.iter().filter(is_on));
        if operations.is_empty() {
            return "All operations are off. To switch one on, set its weight to 1: in its row of the form, or in the plan's “mix”.".into();
        }
        let steps = self.file.steps().map(|step| &step.request);
        let steps = steps.filter(|request| !is_read(request.method, &request.path));
        let writes = operations.iter().filter(|spec| spec.kind != OperationKind::Read);
        let mut seen = BTreeSet::new();
        let labels = writes.map(|spec| &spec.request).chain(steps).map(RequestSpec::label);
        let labels = Vec::from_iter(labels.filter(|label| seen.insert(label.clone())));
        if labels.is_empty() {
            return "No write is switched on.".into();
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
