//! Describes a trial's request and its response, without secrets.

use fwit_plan::protocol::{Operation, SET_COOKIE};
use fwit_plan::secret::is_secret_name;
use fwit_quantities::sample::RequestOutcome;

use super::preflight_reasons::preflight_reasons;
use super::{Trial, TrialRequestResult};
use crate::diagnostics::response_fields::list_response_fields;
use crate::diagnostics::secret_fields::mask_secret_fields;
use crate::environment::{Clock, Transport};
use crate::request::excerpt::{MaskFn, mask_beginning};
use crate::request::exchange::Exchange;
use crate::request::operation_request::OperationRequest;
use crate::workload::pool_item::SharedPoolItem;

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
        let mask = |text: &str| self.mask(text);
        let own_base = || Some(shared.routing.topology.borrow().first_address(result.node)?.1);
        let base = shared.admin_base_url(sent.operation, result.node).or_else(own_base);
        let base = base.map(|base| shared.session.mask(&base)).unwrap_or_default();
        let has_key = shared.session.has_credentials(&shared.protocol);
        let reasons = preflight_reasons(
            request,
            has_key,
            shared.protocol.token_header("").map(|(name, _)| name),
        )
        .into_iter();
        let text = result.reply().and_then(|reply| reply.text.as_deref()).unwrap_or_default();
        let fields = match result.reply() {
            Some(reply) if result.outcome == RequestOutcome::Ok || lacks_captured_value(result) => {
                let is_listed =
                    |(name, _): &&(String, String)| !name.eq_ignore_ascii_case(SET_COOKIE);
                let headers = Vec::from_iter(reply.headers.iter().filter(is_listed).cloned());
                list_response_fields(text, &headers, false, &mask)
            }
            _ => Vec::new(),
        };
        let rule = shared
            .failing_rule(sent, result)
            .map(|rule| format!("it matches the rule {}", mask(rule)));
        TrialRequestResult {
            request: format!("{} {base}{}", request.method.name(), mask(&request.path)),
            headers: self.describe_headers(sent),
            body: match &request.binary_body {
                Some(bytes) => format!("{} bytes", bytes.len()),
                None => self.excerpt(&request.body),
            },
            status: result.reply().map_or(0, |reply| reply.status),
            redirects: result.redirect_chain(mask).map(|chain| chain.to_string()),
            response: self.excerpt(&mask_secret_fields(text)),
            problem: result.problem.clone().or(rule),
            took_us: shared.clock.now().since(result.sent).0,
            class: result.outcome.label().into(),
            is_error: result.outcome.is_error(),
            failure: result.response.as_ref().err().map(|error| mask(&error.to_string())),
            preflight_reasons: reasons
                .map(|reason| mask(&reason))
                .chain(
                    shared.plan.cluster.traceparent.then(|| "the header traceparent".to_string()),
                )
                .collect(),
            fields,
            ..TrialRequestResult::default()
        }
    }

    fn describe_headers(&self, sent: &OperationRequest<'_>) -> Vec<(String, String)> {
        let shared = self.shared;
        let hidden = || "…".to_string();
        let listed = sent.http.headers.list.iter().map(|(name, value)| {
            (name.clone(), if is_secret_name(name) { hidden() } else { self.mask(value) })
        });
        let has_key = shared.session.has_credentials(&shared.protocol);
        let key = shared.protocol.token_header("").filter(|_| has_key).map(|(name, _)| name);
        let secret = shared.session.inputs.secret_headers.names();
        listed.chain(secret.chain(key).map(|name| (name.into(), hidden()))).collect()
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
        let values =
            captured.values.iter().map(|(name, value)| format!("{name} = {}", self.excerpt(value)));
        Some(Vec::from_iter(values).join(", "))
    }

    pub(super) fn excerpt(&self, text: &str) -> String {
        text_excerpt(text, &|text| self.mask(text))
    }

    pub(super) fn mask(&self, text: &str) -> String {
        self.private_texts.apply(&self.shared.session.mask(text))
    }

    fn remember_private_texts(&mut self, sent: &OperationRequest<'_>, result: &Exchange) {
        let sent = Vec::from_iter(sent.values.iter().flat_map(|values| values.private_texts()));
        let captured = result.captured.iter().flat_map(|captured| &captured.values);
        let texts = sent.iter().chain(captured.map(|(_, value)| value)).map(String::as_str);
        let texts = texts.filter(|text| text.len() >= MIN_PRIVATE_TEXT_BYTES);
        self.private_texts = self.private_texts.with_secrets(texts);
    }
}

pub(super) fn lacks_captured_value(result: &Exchange) -> bool {
    result.outcome == RequestOutcome::WrongAnswer && result.problem.is_some()
}

/// The beginning of a text, with an ellipsis if it is truncated.
pub(super) fn text_excerpt(text: &str, mask: MaskFn) -> String {
    let text = mask_beginning(text, mask);
    let mut short: String = text.chars().take(MAX_EXCERPT_CHARS).collect();
    if short.len() < text.len() {
        short.push('…');
    }
    short
}
