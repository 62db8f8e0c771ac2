//! Makes a request the login of a protocol.

use super::credentials::replace_credentials_by_placeholders;
use crate::protocol::file::{AuthSpec, CaptureSpec, LoginSpec, ProtocolFile, RequestSpec};
use crate::protocol::vault::vault_token_rejection;

/// Turns an operation into the protocol's login.
pub fn use_operation_as_login(file: &mut ProtocolFile, operation: usize, token: CaptureSpec) {
    if operation < file.operations.len() {
        let request = file.operations.remove(operation).request;
        set_login(file, request, token);
    }
}

/// Sets the login, with placeholders instead of the credentials in its body. Returns the names of
/// the fields that were left empty.
pub fn set_login(
    file: &mut ProtocolFile,
    mut request: RequestSpec,
    token: CaptureSpec,
) -> Vec<String> {
    let emptied = replace_credentials_by_placeholders(&mut request);
    let renew_on = Vec::from_iter(vault_token_rejection(&token));
    file.login = Some(LoginSpec {
        origin: None,
        request,
        token: Some(token),
        response_rules: Vec::new(),
        lifetime_s: None,
        optional: false,
        renew_on,
    });
    if file.auth.as_ref().is_none_or(|auth| auth.basic) {
        file.auth = Some(AuthSpec {
            sigv4: false,
            header: "Authorization".into(),
            prefix: "Bearer ".into(),
            basic: false,
        });
    }
    emptied
}
