//! The result of a trial, as the page and the CLI show it.

use serde::{Deserialize, Serialize};

use crate::diagnostics::response_fields::ResponseField;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TrialReport {
    pub steps: Vec<TrialRequestResult>,
    /// What is wrong with other nodes, or with all steps together. Each is a sentence.
    pub problems: Vec<String>,
    /// The writes that the steps don't show, and the records that remain.
    pub notes: Vec<String>,
}

/// One trial request and its response.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TrialRequestResult {
    pub op: String,
    /// Method and address.
    pub request: String,
    /// The protocol's headers, and the names of those with credentials.
    #[serde(default)]
    pub headers: Vec<(String, String)>,
    /// The beginning of its body.
    pub body: String,
    /// HTTP status, or 0 without a response.
    pub status: u16,
    /// The redirects before that status: `302 → /login → 200`.
    #[serde(default)]
    pub redirects: Option<String>,
    /// The beginning of the response's text.
    #[serde(rename = "answer")]
    pub response: String,
    /// How long it took, µs.
    pub took_us: u64,
    /// The outcome: `ok`, `not found`, …
    pub class: String,
    /// Whether that outcome is an error.
    pub is_error: bool,
    /// The value that the protocol finds in the response.
    pub value: Option<String>,
    /// The key's version that the protocol finds in the response.
    pub version: Option<String>,
    /// The browser's error message, if there is no response.
    pub failure: Option<String>,
    /// The parts of the request that need a CORS preflight.
    #[serde(rename = "asks_leave_for")]
    pub preflight_reasons: Vec<String>,
    pub role: TrialRole,
    /// What was taken from the response: `ID 17`.
    pub captured: Option<String>,
    /// Why it failed or was not sent, if the response does not show that.
    pub problem: Option<String>,
    /// The values in the response, from which the user can pick an ID or a token.
    pub fields: Vec<ResponseField>,
}

impl TrialRequestResult {
    /// The result for the operation with index `op`, if it could not be sent.
    pub(super) fn not_sent(name: String, op: usize, problem: String) -> TrialRequestResult {
        TrialRequestResult {
            op: name,
            role: TrialRole::Operation(op),
            class: "not sent".into(),
            is_error: true,
            problem: Some(problem),
            ..TrialRequestResult::default()
        }
    }

    /// `HTTP 200`, with the redirects before it. `None` without a response.
    pub fn status_label(&self) -> Option<String> {
        let statuses = self
            .redirects
            .clone()
            .or_else(|| (self.status > 0).then(|| self.status.to_string()))?;
        Some(format!("HTTP {statuses}"))
    }
}

/// The part of the protocol that a trial request belongs to.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum TrialRole {
    Login,
    /// The operation with this index.
    Operation(usize),
    /// Setup or teardown.
    #[default]
    Step,
}
