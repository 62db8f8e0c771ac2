//! Decides the outcome of a request from its response.

use fwit_quantities::sample::RequestOutcome;

use super::operation::Operation;
use super::operation_kind::OperationKind;
use super::request::ProtocolResponse;
use super::response_rules::{ResponseBody, find_failing_rule};
use super::{CUSTOM_PROTOCOL, HttpStatusSet, Protocol};

impl Protocol {
    /// The statuses whose responses are classified or described with their body text.
    pub fn statuses_needing_text(&self, operation: &Operation) -> HttpStatusSet {
        if self.forbids_html_or_xml_response(operation) {
            operation.statuses_needing_body | HttpStatusSet::SUCCESSES
        } else {
            operation.statuses_needing_body
        }
    }

    /// Classifies a response: by the operation's rules, then by the protocol's, then by the
    /// standard meaning of the HTTP status. “Not found” and “conflict” are statements about the
    /// record. The engine decides whether they are errors.
    pub fn classify_response(
        &self,
        operation: Option<&Operation>,
        response: &ProtocolResponse,
    ) -> RequestOutcome {
        let mut body = ResponseBody::of_response(response);
        let rules = operation.map(|o| o.rules.as_slice()).unwrap_or_default();
        let plain = || match outcome_for_http_status(response.status) {
            // The operation needs no existing key, so it is the path that does not exist.
            RequestOutcome::NotFound if operation.is_some_and(Operation::may_create_key) => {
                RequestOutcome::Rejected
            }
            outcome => outcome,
        };
        let outcome = rules
            .iter()
            .find_map(|rule| rule.classify(response.status, &mut body))
            .unwrap_or_else(plain);
        match (outcome, operation) {
            (RequestOutcome::Ok, Some(operation))
                if self.is_unexpected_body(operation, &mut body) =>
            {
                RequestOutcome::WrongAnswer
            }
            _ => outcome,
        }
    }

    /// The user's own rule that makes an error of a response whose status shows none, as JSON.
    pub fn failing_rule<'a>(
        &self,
        operation: &'a Operation,
        response: &ProtocolResponse,
    ) -> Option<&'a str> {
        if self.name != CUSTOM_PROTOCOL {
            return None;
        }
        find_failing_rule(&operation.rules, response)
    }

    /// The class that a rule gives a redirect, in a protocol without a leader. The status 0 stands
    /// for any of 301 to 303, because a browser hides it.
    pub fn classify_redirect(
        &self,
        operation: &Operation,
        response: &ProtocolResponse,
    ) -> Option<RequestOutcome> {
        if self.supports_leader_discovery() {
            return None;
        }
        let body = &mut ResponseBody::of_response(response);
        let mut rules = operation.rules.iter().filter(|rule| rule.names_statuses());
        rules.find_map(|rule| rule.classify_possible_redirect(response.status, body))
    }

    /// Whether a response with a success status is not from this protocol: the value is missing, or
    /// a write returned a web page.
    fn is_unexpected_body(&self, operation: &Operation, body: &mut ResponseBody) -> bool {
        let Some(text) = body.text() else { return false };
        match &operation.value {
            Some(value) => value.extract(body).is_none(),
            None => {
                self.forbids_html_or_xml_response(operation) && text.trim_start().starts_with('<')
            }
        }
    }

    /// Whether a response must not be HTML or XML. Built-in protocols respond to writes with JSON
    /// or plain text.
    fn forbids_html_or_xml_response(&self, operation: &Operation) -> bool {
        self.name != CUSTOM_PROTOCOL && operation.kind != OperationKind::Read
    }
}

/// The standard meaning of an HTTP status, for responses that match no rule.
pub fn outcome_for_http_status(status: u16) -> RequestOutcome {
    match status {
        200..=299 | 304 => RequestOutcome::Ok,
        404 => RequestOutcome::NotFound,
        409 | 412 => RequestOutcome::Conflict,
        421 => RequestOutcome::NotLeader,
        429 => RequestOutcome::RateLimited,
        400..=499 => RequestOutcome::Rejected,
        500.. => RequestOutcome::Unavailable,
        // Redirects that were not followed, and informational statuses: no node did the work.
        _ => RequestOutcome::NotLeader,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn maps_http_statuses_to_outcomes() {
        for (status, outcome) in [
            (200, RequestOutcome::Ok),
            (202, RequestOutcome::Ok),
            (307, RequestOutcome::NotLeader),
            (401, RequestOutcome::Rejected),
            (404, RequestOutcome::NotFound),
            (409, RequestOutcome::Conflict),
            (429, RequestOutcome::RateLimited),
            (502, RequestOutcome::Unavailable),
        ] {
            assert_eq!(outcome_for_http_status(status), outcome);
        }
    }
}
