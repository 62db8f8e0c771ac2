//! The form in which every source hands its requests to the rest of the import.

use std::collections::BTreeSet;
use std::rc::Rc;

use fwit_plan::protocol::HttpMethod;
use fwit_plan::protocol::file::{AuthSpec, CaptureSpec};

use crate::evidence::{Evidence, RequestSource};
use crate::notes::{NoteGroup, Notes};
use crate::passwords::RecordedPasswords;
use crate::placeholders::Placeholders;
use crate::recorded_response::RecordedResponse;
use crate::response_variables::{FixedValue, ResponseVariable};
use crate::shell::Polling;

/// A request as found in a command, a recording or a document.
#[derive(Clone, Debug, Default)]
pub(crate) struct ImportedRequest {
    pub method: Option<HttpMethod>,
    /// `http://host:port`; empty if the text has none.
    pub origin: String,
    pub path: String,
    pub headers: Vec<(String, String)>,
    pub body: Option<String>,
    /// How the API key is sent, according to an API description.
    pub auth: Option<AuthSpec>,
    /// The operation's name in the source, if any.
    pub name: String,
    /// The variables that get values of its response.
    pub outputs: Vec<ResponseVariable>,
    /// For a login, where its response has the token.
    pub token: Option<CaptureSpec>,
    /// For a create, where the source shows the new ID in its response.
    pub id_place: Option<CaptureSpec>,
    /// For a create, the name by which other requests refer to the ID of one of its records.
    pub reference_name: Option<String>,
    pub evidence: Evidence,
    /// Those of its whole recording.
    pub passwords: Rc<RecordedPasswords>,
    /// Whether it has cookies that are kept as the credentials.
    pub has_cookies: bool,
    /// The notes about its command, if it is the last request of that command.
    pub note_group: Option<NoteGroup>,
    /// Of a recording.
    pub response: Option<Rc<RecordedResponse>>,
    /// Whether it is a step of a flow, whose headers may have the values of its pass.
    pub is_step: bool,
    /// How long its script sleeps after it.
    pub sleep_s: f64,
    /// Set if its script repeats it until its response has a value.
    pub polling: Option<Polling>,
    /// Whether the command reads or writes a file of cookies.
    pub uses_cookie_jar: bool,
    /// For a flow, values that are generated once for this request and the later ones.
    pub fixed_values: Vec<FixedValue>,
}

impl ImportedRequest {
    /// Without a method in the source, curl's.
    pub fn method_or_default(&self) -> HttpMethod {
        self.method.unwrap_or(if self.body.is_some() { HttpMethod::Post } else { HttpMethod::Get })
    }

    pub fn is_recorded(&self) -> bool {
        self.evidence.source == RequestSource::Recording
    }

    /// Whether fwit has chosen its values, from an API description.
    pub fn is_generated(&self) -> bool {
        self.evidence.source == RequestSource::ApiDescription
    }

    /// Method and path, without the query, which may have secrets.
    pub fn label(&self) -> String {
        let path = self.path.split(['?', ';']).next().unwrap_or_default();
        format!("{} {path}", self.method_or_default().name())
    }

    /// For notes that are written before the values have their names.
    pub fn label_without_markers(&self) -> String {
        Vec::from_iter(
            self.label().split('/').map(|segment| if segment.has_marker() { "…" } else { segment }),
        )
        .join("/")
    }

    pub fn header(&self, name: &str) -> Option<&str> {
        let found = self.headers.iter().find(|(other, _)| other.eq_ignore_ascii_case(name));
        found.map(|(_, value)| value.as_str())
    }

    /// Whether its path, headers or body contain this text.
    pub fn contains(&self, text: &str) -> bool {
        let headers = self.headers.iter().map(|(_, value)| value);
        headers.chain([&self.path]).chain(&self.body).any(|part| part.contains(text))
    }

    pub fn texts_mut(&mut self) -> impl Iterator<Item = &mut String> {
        self.headers
            .iter_mut()
            .map(|(_, value)| value)
            .chain([&mut self.path])
            .chain(&mut self.body)
    }
}

/// Requests, and notes on what was left out.
pub(crate) type RequestsAndNotes = (Vec<ImportedRequest>, Notes);

pub(crate) fn distinct_origins(requests: &[ImportedRequest]) -> Vec<String> {
    let mut seen = BTreeSet::new();
    let origins = requests.iter().map(|raw| &raw.origin);
    origins.filter(|origin| !origin.is_empty() && seen.insert(*origin)).cloned().collect()
}
