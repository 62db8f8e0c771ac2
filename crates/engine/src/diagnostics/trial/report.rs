//! The result of a trial, as the page and the CLI show it.

use fwit_plan::protocol::{
    CUSTOM_PROTOCOL, Operation, OperationKind, ProtocolRequest, RequestEffect, SET_COOKIE,
};
use fwit_plan::secret::{ForeignText, Redactor, is_secret_header, is_secret_name};
use fwit_quantities::sample::RequestOutcome;
use fwit_run_file::workload::{RemainingData, RemainingReason};
use serde::{Deserialize, Serialize};

use super::{SETUP, SuccessfulOperation, Trial, describe_writes};
use crate::diagnostics::response_fields::{ResponseField, list_response_fields, list_tokens};
use crate::environment::{Clock, Transport};
use crate::records::{SharedPoolItem, WithheldOperation};
use crate::request::exchange::{Exchange, OperationRequest};
use crate::workload::labels::ResultLabels;
use crate::workload::setup_records::SetupRecords;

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
    /// What fwit takes the request to do, if the user has written it.
    pub effect: Option<RequestEffect>,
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
    /// Whether it was not sent only to protect a record: its own, or that of a step that it needs.
    #[serde(default)]
    pub is_withheld: bool,
    /// If it was withheld, the operation that needs `always_creates` for it to be sent.
    #[serde(default)]
    pub unproven_create: Option<String>,
    /// The values in the response, from which the user can pick an ID, a token or a capture.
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

    pub(super) fn withheld<T: Transport, C: Clock>(
        name: String,
        labels: &ResultLabels<'_, T, C>,
        withheld: WithheldOperation,
    ) -> TrialRequestResult {
        TrialRequestResult {
            is_withheld: true,
            unproven_create: labels.unproven_create(withheld).map(String::from),
            ..TrialRequestResult::not_sent(name, withheld.op, labels.explain_withheld(withheld))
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
    Setup(usize),
    ClientSetup(usize),
    #[default]
    Teardown,
}

/// Maximum number of characters shown of a text.
pub(super) const MAX_EXCERPT_CHARS: usize = 600;
/// Shorter cells, such as small numbers, would hide unrelated parts of the requests.
const MIN_PRIVATE_TEXT_BYTES: usize = 3;

impl<T: Transport, C: Clock> Trial<'_, T, C> {
    pub(super) fn describe_exchange(
        &mut self,
        sent: &OperationRequest<'_>,
        result: &Exchange,
    ) -> TrialRequestResult {
        self.remember_private_texts(sent, result);
        let (shared, request) = (self.shared, &sent.http);
        let redactor = self.redactor();
        let mask = |text: &str| redactor.redact(&text.into());
        // The headers are those of the first hop, which a redirect to another origin does not get.
        let has_left_nodes = usize::from(result.node) >= shared.plan.cluster.nodes.len();
        let node = if has_left_nodes && result.redirect_target().is_some() {
            self.node
        } else {
            result.node
        };
        let own_base = || Some(shared.routing.topology.borrow().first_address(node)?.1);
        let base = shared.admin_base_url(sent.operation, result.node).or_else(own_base);
        let base = base.unwrap_or_default();
        let base = sent.url_target.as_ref().map_or(Some(&*base), |target| target.origin(&base));
        let base = shared.session.redactor().redact(&base.unwrap_or("…").into());
        let reasons =
            preflight_reasons(request, self.added_key_header(sent).as_deref()).into_iter();
        let text = result.reply().and_then(|reply| reply.text.clone()).unwrap_or_default();
        // The fields of an error have messages, such as `"password": "too short"`.
        let has_values = result.outcome == RequestOutcome::Ok || lacks_captured_value(result);
        let fields = match result.reply() {
            Some(reply) if has_values => {
                let is_listed =
                    |(name, _): &&(String, String)| !name.eq_ignore_ascii_case(SET_COOKIE);
                let headers =
                    Vec::from_iter(reply.headers.unmasked().iter().filter(is_listed).cloned());
                let redactor = shared.session.redactor().with_mask(self.secret_texts.clone());
                list_response_fields(
                    text.unmasked(),
                    &headers,
                    sent.operation.sends_password,
                    &redactor,
                )
            }
            _ => Vec::new(),
        };
        let text = if has_values { Redactor::redact_json_fields(text) } else { text };
        let rule = shared
            .failing_rule(sent, result)
            .map(|rule| format!("it matches the rule {}", mask(rule)));
        TrialRequestResult {
            request: format!("{} {base}{}", request.method.name(), mask(&request.path)),
            headers: self.describe_headers(sent),
            body: match &request.binary_body {
                Some(bytes) => format!("{} bytes", bytes.len()),
                None => self.excerpt(&(*request.body).into()),
            },
            status: result.received_status(),
            redirects: result
                .redirect_chain(|target| redactor.redact(target))
                .filter(|_| !result.has_ended_with_redirect())
                .map(|chain| chain.to_string()),
            response: self.excerpt(&text),
            problem: result.problem.clone().or(rule),
            took_us: shared.clock.now().since(result.sent).0,
            class: result.outcome.label().into(),
            is_error: result.outcome.is_error(),
            failure: match result.partial.is_some() || result.reply().is_some_and(|it| it.too_long)
            {
                true => Some(shared.error_message(sent, result)),
                false => {
                    result.response.as_ref().err().map(|error| redactor.redact(&error.message()))
                }
            },
            preflight_reasons: reasons
                .map(|reason| mask(&reason))
                .chain(
                    shared.plan.cluster.traceparent.then(|| "the header traceparent".to_string()),
                )
                .collect(),
            fields,
            effect: (shared.protocol.name() == CUSTOM_PROTOCOL)
                .then_some(sent.operation.access.effect),
            ..TrialRequestResult::default()
        }
    }

    fn describe_headers(&self, sent: &OperationRequest<'_>) -> Vec<(String, String)> {
        let shared = self.shared;
        let hidden = || "…".to_string();
        let listed = sent.http.headers.list.iter().map(|(name, value)| {
            (
                name.clone(),
                if is_secret_header(name) {
                    hidden()
                } else {
                    self.redactor().redact(&value.as_str().into())
                },
            )
        });
        let secret = shared.session.inputs.secret_headers.names().map(String::from);
        let added = secret.filter(|_| !sent.leaves_cluster()).chain(self.added_key_header(sent));
        listed.chain(added.map(|name| (name, hidden()))).collect()
    }

    /// The name of the header with the sender's credential, unless the request lists that header.
    fn added_key_header(&self, sent: &OperationRequest<'_>) -> Option<String> {
        let name = self.shared.auth_for_request(sent).credential_header()?;
        (sent.http.headers.get(name).is_none() && !sent.leaves_cluster()).then(|| name.into())
    }

    /// `ID 17`, or the names of the values that a pass keeps.
    pub(super) fn describe_captures(
        &self,
        operation: &Operation,
        result: &Exchange,
        items: &[SharedPoolItem],
    ) -> Option<String> {
        if !operation.picks_at_random {
            return items
                .first()
                .filter(|_| operation.create.id_name.is_none())
                .map(|item| format!("ID {}", self.excerpt(&item.borrow().key)));
        }
        let captured =
            result.captured.as_ref().ok().filter(|_| result.outcome == RequestOutcome::Ok)?;
        let values = captured
            .values
            .iter()
            .map(|(name, value)| format!("{name} = {}", self.excerpt(&value.text.as_str().into())));
        Some(Vec::from_iter(values).join(", "))
    }

    pub(super) fn excerpt(&self, text: &ForeignText) -> String {
        text_excerpt(text, &self.redactor())
    }

    pub(super) fn redactor(&self) -> Redactor {
        let redactor = self.shared.session.redactor().with_mask(self.private_texts.clone());
        redactor.with_public_texts(self.shared.planned_origins.clone())
    }

    fn remember_private_texts(&mut self, sent: &OperationRequest<'_>, result: &Exchange) {
        let is_login = sent.operation.sends_password;
        let is_cell = |text: &str| sent.values.iter().any(|values| values.has_cell(text));
        let values = sent.values.iter().flat_map(|values| values.private_texts());
        let sent = Vec::from_iter(values.chain(sent.encoded_credentials()));
        let captured = result.captured.iter().flat_map(|captured| &captured.values);
        let tokens = result
            .reply()
            .and_then(|reply| reply.unmasked_text())
            .map(list_tokens)
            .unwrap_or_default();
        let is_shown = |name: &str, text: &String| {
            !is_login && !is_secret_name(name) && !tokens.contains(text) && !is_cell(text)
        };
        let shown = Vec::from_iter(
            captured
                .clone()
                .filter(|(name, value)| is_shown(name, &value.text))
                .map(|(_, value)| value.text.clone()),
        );
        self.shown_captures.extend(shown);
        let texts = sent
            .iter()
            .chain(&tokens)
            .chain(captured.map(|(_, value)| &value.text))
            .map(String::as_str);
        let texts = texts.filter(|text| text.len() >= MIN_PRIVATE_TEXT_BYTES);
        let secrets = texts.clone().filter(|text| !self.shown_captures.contains(*text));
        self.secret_texts = self.secret_texts.with_secrets(secrets).into();
        self.private_texts = self.private_texts.with_secrets(texts).into();
    }

    /// Derives a trial's report from all its requests together.
    pub(super) fn into_report(self) -> TrialReport {
        let shown = |op: &str| self.count_shown_requests(op);
        let mut notes = describe_writes(&self.shared.session.finish_journal(), shown);
        let is_unproven = |data: &&RemainingData| {
            matches!(data.reason, RemainingReason::NotProvenNew | RemainingReason::MayBeRealRecord)
        };
        notes.extend(self.cleanup.remaining.iter().filter(is_unproven).map(|data| {
            format!(
                "The cleanup has kept the record of “{}”, which may have existed before. If that \
                 request never returns an existing record, give it “always_creates: true”.",
                data.op
            )
        }));
        let failed = self.cleanup.errors.iter().map(|it| Some(format!("In the cleanup, {it}")));
        let failed_cleanup = self.to_sentences(failed.collect());
        let records = SetupRecords::new(self.shared);
        notes.extend(self.shared.plan.describe_operations_without_ids());
        let remains = records.describe_remains_of_run();
        notes.extend(remains.iter().map(|text| format!("Teardown: {text}.")));
        let remains = records.describe_remains_of_clients();
        notes.extend(remains.iter().map(|text| format!("Client teardown: {text}.")));
        if self.has_skipped_teardown() {
            notes.push("Not all teardown requests were sent, because the setup did not finish. What its requests created may remain.".into());
        }
        if let [SuccessfulOperation { other_page: Some(page), .. }] = &self.successes[..] {
            notes.push(format!(
                "The request was redirected to {page}, and the response is that page's."
            ));
        }
        let stop = (self.is_stopped)().then(|| "The trial was stopped before its end.".to_owned());
        let problems =
            self.describe_common_page().into_iter().chain(self.node_problems.unwrap_or_default());
        TrialReport {
            problems: problems.chain(self.refusal).chain(failed_cleanup).chain(stop).collect(),
            notes,
            steps: self.results,
        }
    }

    fn has_skipped_teardown(&self) -> bool {
        let has_begun_setup = self.results.iter().any(|step| step.op == SETUP && !step.is_error);
        let steps = self.shared.protocol.teardown_requests();
        let due = SetupRecords::new(self.shared).due_steps(steps, self.shared.run_identity());
        has_begun_setup && !self.shared.session.setup.is_complete() && due.len() < steps.len()
    }

    fn count_shown_requests(&self, op: &str) -> u64 {
        let mut operations = self.shared.protocol.operations().iter();
        let role = operations.position(|operation| operation.name == op).map(TrialRole::Operation);
        // A step that was not sent has no request.
        let sent = self.results.iter().filter(|step| !step.request.is_empty());
        sent.filter(|step| Some(step.role) == role).count() as u64
    }

    /// The rule of a run's check of redirects, for one request of each operation.
    fn describe_common_page(&self) -> Option<String> {
        let [first, _, ..] = &self.successes[..] else { return None };
        let page = first.other_page.as_ref()?;
        let has_read = self.successes.iter().any(|success| success.kind == OperationKind::Read);
        let is_common = self.successes.iter().all(|success| success.other_page == first.other_page);
        (has_read && is_common)
            .then(|| format!("All requests were redirected to {page}, reads included."))
    }
}

pub(super) fn lacks_captured_value(result: &Exchange) -> bool {
    result.outcome == RequestOutcome::WrongAnswer && result.problem.is_some()
}

/// The beginning of a text, with an ellipsis if it is truncated.
pub(super) fn text_excerpt(text: &ForeignText, redactor: &Redactor) -> String {
    let text = redactor.redact_beginning(text);
    let mut short: String = text.chars().take(MAX_EXCERPT_CHARS).collect();
    if short.len() < text.len() {
        short.push('…');
    }
    short
}

/// The parts of a request that make a browser send a preflight (Fetch standard).
pub(super) fn preflight_reasons(
    request: &ProtocolRequest,
    key_header_name: Option<&str>,
) -> Vec<String> {
    let mut list = Vec::new();
    let plain = ProtocolRequest { headers: ProtocolRequest::get("/").headers, ..request.clone() };
    if !plain.is_cors_simple() {
        list.push(format!("the method {}", request.method.name()));
    }
    if !request.headers.simple {
        let headers = request.headers.list.iter();
        list.extend(headers.map(|(name, value)| format!("the header {name}: {value}")));
    }
    if let Some(name) = key_header_name {
        list.push(format!("the header {name}"));
    }
    list
}
