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

/// Whether a path has a word such as `login` or `sign_out`.
fn is_login_or_logout_path(path: &str) -> bool {
    let letters =
        path.split('?').next().unwrap_or_default().to_ascii_lowercase().replace(['_', '-'], "");
    let words = ["login", "logon", "signin", "logout", "logoff", "signout", "session", "sessions"];
    letters.split(|c: char| !c.is_ascii_alphabetic()).any(|word| words.contains(&word))
}
