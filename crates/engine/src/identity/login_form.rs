//! Recognizes a form login that was refused. Web applications show the form again, with status 200.

use fwit_plan::protocol::ProtocolRequest;
use fwit_plan::secret::mentions_password;

use crate::environment::TransportResponse;

pub(crate) const LOGIN_FORM_AGAIN: &str = "the response asks for the password again";

/// Whether a request has sent a password, and ended on its own page with a password field.
/// `last_path` is the path after its redirects.
pub(crate) fn is_login_form_again(
    request: &ProtocolRequest<'_>,
    last_path: &str,
    reply: &TransportResponse,
) -> bool {
    let page_of =
        |path: &'_ str| path.split('?').next().unwrap_or_default().trim_end_matches('/').to_owned();
    let mut fields = request.body.split('&').filter_map(|field| field.split_once('='));
    let sends_password = fields.any(|(name, _)| mentions_password(name));
    if !sends_password
        || !(200..300).contains(&reply.status)
        || page_of(last_path) != page_of(&request.path)
    {
        return false;
    }
    let html = reply.text.as_deref().unwrap_or_default().to_ascii_lowercase();
    ["type=\"password\"", "type='password'", "type=password"]
        .iter()
        .any(|field| html.contains(field))
}
