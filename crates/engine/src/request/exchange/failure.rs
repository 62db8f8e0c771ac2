//! Says why a request has failed, without secrets.

use fwit_quantities::sample::RequestOutcome;

use super::Exchange;
use crate::environment::{Clock, Transport};
use crate::request::error_message::{
    failing_rule_message, failure_message, protocol_mismatch_message,
};
use crate::request::operation_request::OperationRequest;
use crate::run_state::SharedRunState;

impl<T: Transport, C: Clock> SharedRunState<T, C> {
    /// Why a request failed, without secrets.
    pub(crate) fn error_message(
        &self,
        request: &OperationRequest<'_>,
        exchange: &Exchange,
    ) -> String {
        let mask = |text: &str| self.mask_for_request(request, text);
        match (&exchange.problem, exchange.reply()) {
            (Some(problem), _) => problem.clone(),
            _ if let Some(page) = exchange.other_page() => {
                format!("redirected to {}, which says nothing about the record", mask(page))
            }
            (_, Some(reply)) if exchange.outcome == RequestOutcome::WrongAnswer => {
                protocol_mismatch_message(reply, &mask)
            }
            (_, Some(reply)) if let Some(rule) = self.failing_rule(request, exchange) => {
                failing_rule_message(reply, rule, &mask)
            }
            _ if matches!(exchange.response, Ok(None)) => {
                format!("no response within the timeout of {} (--timeout)", self.plan.load.timeout)
            }
            _ => failure_message(&exchange.response, &mask),
        }
    }

    /// The rule by which a request has failed, unless its status already shows an error.
    pub(crate) fn failing_rule<'a>(
        &self,
        request: &OperationRequest<'a>,
        exchange: &Exchange,
    ) -> Option<&'a str> {
        let reply = exchange.reply().filter(|_| exchange.outcome.is_error())?;
        self.protocol.failing_rule(request.operation, &reply.as_protocol_response())
    }

    /// Removes the session's secrets and the request's own data from a text of its response.
    pub(crate) fn mask_for_request(&self, request: &OperationRequest<'_>, text: &str) -> String {
        request.values.as_ref().map_or_else(|| self.session.mask(text), |values| values.mask(text))
    }
}
