//! Decides whether a step of a flow has succeeded.

use fwit_plan::protocol::{OperationKind, is_login_or_logout_path};
use fwit_quantities::sample::RequestOutcome;

use crate::request::exchange::Exchange;
use crate::request::operation_request::OperationRequest;

/// What a request means for its pass, which continues only after `Ok`.
pub(crate) fn step_outcome(request: &OperationRequest<'_>, exchange: &Exchange) -> RequestOutcome {
    // A read with captures has found what the pass needs, for example in the login form.
    let has_found_values =
        request.operation.kind == OperationKind::Read && request.operation.has_captures();
    let is_sent_to_login = || {
        let is_login_page = exchange.other_page().is_some_and(is_login_or_logout_path);
        exchange.has_reached_interstitial()
            || is_login_page && !is_login_or_logout_path(&request.http.path)
    };
    match exchange.outcome {
        _ if exchange.is_expected_refusal => RequestOutcome::Aborted,
        RequestOutcome::Ok if !has_found_values && is_sent_to_login() => {
            RequestOutcome::WrongAnswer
        }
        outcome => outcome,
    }
}
