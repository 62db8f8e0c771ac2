//! Decides whether a step of a flow has succeeded.

use fwit_plan::protocol::OperationKind;
use fwit_quantities::sample::RequestOutcome;

use crate::request::exchange::Exchange;
use crate::request::operation_request::OperationRequest;

/// What a request means for its pass, which continues only after `Ok`.
pub(crate) fn step_outcome(request: &OperationRequest<'_>, exchange: &Exchange) -> RequestOutcome {
    // A read with captures has found what the pass needs, for example in the login form.
    let has_found_values =
        request.operation.kind == OperationKind::Read && request.operation.has_captures();
    match exchange.outcome {
        _ if exchange.is_expected_refusal => RequestOutcome::Aborted,
        RequestOutcome::Ok
            if !has_found_values && exchange.is_sent_to_login(&request.http.path) =>
        {
            RequestOutcome::WrongAnswer
        }
        outcome => outcome,
    }
}
