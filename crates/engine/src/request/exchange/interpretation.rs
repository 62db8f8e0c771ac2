//! Derives the outcome of a request from its response.

use fwit_plan::protocol::{Operation, OperationKind, SET_COOKIE};
use fwit_quantities::sample::RequestOutcome;

use super::Exchange;
use crate::environment::{Clock, Transport};
use crate::identity::revocation_state::CredentialReaction;
use crate::request::operation_request::OperationRequest;
use crate::request::write_effect::may_have_taken_effect;
use crate::run_state::SharedRunState;

impl<T: Transport, C: Clock> SharedRunState<T, C> {
    /// Sets the outcome and the captured values, and requests a login if the response asks for one.
    pub(super) fn interpret_response(
        &self,
        request: &OperationRequest<'_>,
        exchange: &mut Exchange,
    ) {
        let OperationRequest { operation, identity, .. } = *request;
        exchange.outcome = match &exchange.response {
            Ok(Some(reply)) => reply.outcome(&self.protocol, operation),
            Ok(None) => RequestOutcome::Timeout,
            Err(error) if error.is_client_side() => RequestOutcome::Aborted,
            Err(_) => RequestOutcome::Network,
        };
        let Ok(Some(reply)) = &mut exchange.response else { return };
        if exchange.outcome == RequestOutcome::Ok && operation.has_captures() {
            // A cookie may be from an earlier response.
            if operation.captures_cookie() {
                let cookies = identity.cookies().list().into_iter();
                reply.headers.extend(cookies.map(|cookie| (SET_COOKIE.into(), cookie)));
            }
            let random = || request.values.as_ref().map_or(0, |values| values.random_number());
            exchange.captured = operation.capture(reply.text.as_deref(), &reply.headers, random);
        } else if exchange.outcome.is_error()
            && let Some(login) = self.auth_for(identity).login()
            && login.is_token_rejection(&reply.as_protocol_response())
        {
            exchange.is_token_rejected = true;
            if !identity.is_revoked() {
                identity.token.record_unauthorized(exchange.sent, self.clock.now());
            }
        }
    }

    /// What only the end of a request's hops shows.
    pub(super) fn interpret_last_response(
        &self,
        request: &OperationRequest<'_>,
        has_changed_method: bool,
        exchange: &mut Exchange,
    ) {
        let operation = request.operation;
        if has_changed_method {
            self.interpret_response_after_write(request, exchange);
        }
        self.check_other_page(operation, exchange);
        if !operation.is_client_step && request.identity.is_revoked() {
            let reaction = credential_reaction(request, exchange);
            request.identity.record_reaction(operation, exchange.sent, reaction);
            exchange.is_expected_refusal = reaction == CredentialReaction::Refused;
        }
    }

    /// A write that redirects to a GET has been executed, whatever the response to that GET says.
    fn interpret_response_after_write(
        &self,
        request: &OperationRequest<'_>,
        exchange: &mut Exchange,
    ) {
        if exchange.outcome != RequestOutcome::Ok && !may_have_taken_effect(exchange.outcome) {
            exchange.is_token_rejected = false;
            let message = self.error_message(request, exchange);
            exchange.reject_response(format!("after a redirect: {message}"));
        }
    }

    /// Decides whether a response from another page [is unproven](Exchange::is_unproven).
    fn check_other_page(&self, operation: &Operation, exchange: &mut Exchange) {
        let Some(page) = exchange.other_page() else { return };
        let mut pages = self.session.pages_of_reads.borrow_mut();
        if operation.kind == OperationKind::Read {
            pages.add(page);
        }
        exchange.is_unproven = pages.contains(page) || exchange.has_reached_interstitial();
    }
}

fn credential_reaction(request: &OperationRequest<'_>, exchange: &Exchange) -> CredentialReaction {
    // A web application redirects to its login page.
    let is_sent_away = matches!(exchange.status(), 301..=303) && exchange.outcome.is_error()
        || exchange.is_sent_to_login(&request.http.path);
    let is_unauthorized = matches!(exchange.status(), 401 | 403) || exchange.is_token_rejected;
    if is_unauthorized || is_sent_away || exchange.is_unproven {
        CredentialReaction::Refused
    } else if exchange.outcome.is_success() {
        CredentialReaction::Accepted
    } else {
        CredentialReaction::Unclear
    }
}
