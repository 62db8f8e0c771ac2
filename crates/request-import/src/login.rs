//! Makes an imported request the protocol's login, with placeholders for its credentials.

use fwit_plan::protocol::edit::set_login;
use fwit_plan::protocol::file::{CaptureSpec, ProtocolFile, RequestSpec};
use fwit_plan::secret::is_secret_name;

use crate::auth::{AuthHeaderCounts, api_key_template, auth_spec_from_header};
use crate::imported_request::ImportedRequest;
use crate::notes::{NoteKind, Notes};
use crate::origins::server_of;
use crate::path_encoding::encode_and_redact_path;
use crate::request;

/// Makes a request the protocol's login. `nodes` are the origins of the other requests.
pub(crate) fn add_login(
    file: &mut ProtocolFile,
    raw: &ImportedRequest,
    token: CaptureSpec,
    nodes: &[String],
    notes: &mut Notes,
) {
    let method = raw.method_or_default();
    let redacted =
        ImportedRequest { path: encode_and_redact_path(&raw.path, notes), ..raw.clone() };
    let mut own_notes = Notes::default();
    let mut request = request::to_redacted_request_spec(
        method,
        &redacted,
        &mut AuthHeaderCounts::default(),
        &mut own_notes,
    );
    // Placeholders take the place of its secrets.
    own_notes.withdraw(NoteKind::RemovedSecret);
    notes.append(own_notes);
    let secret_header = raw.headers.iter().find(|(name, _)| is_secret_name(name));
    let secret_header = secret_header.map(|(name, value)| auth_spec_from_header(name, value));
    if let Some(auth) = &secret_header {
        request.headers.insert(auth.header.clone(), api_key_template(auth));
    }
    let mut added = Notes::default();
    added.push(format!("{} is the login, and its token is expected at {token}.", request.label()));
    let emptied = set_login(file, request, token).into_iter();
    let Some(login) = &mut file.login else { return };
    let is_basic = secret_header.is_some_and(|auth| auth.basic);
    if let Some(text) = describe_needed_credentials(&login.request, is_basic) {
        added.push_with_kind(NoteKind::AsksForCredentials, text);
    }
    added.extend(emptied.map(|name| format!("The value of {name} in the login was left out.")));
    if !raw.origin.is_empty() && !nodes.iter().any(|node| server_of(node) == server_of(&raw.origin))
    {
        added.push(format!("The login is at {}, which you will be asked to trust.", raw.origin));
        login.origin = Some(raw.origin.clone());
    }
    notes.withdraw(NoteKind::AsksForCredentials);
    notes.prepend(added);
}

/// What the user must pass for the placeholders in a login. `is_basic`: it uses Basic authentication.
fn describe_needed_credentials(login: &RequestSpec, is_basic: bool) -> Option<String> {
    if login.contains("${client_secret") {
        let hint = if is_basic {
            " The client secret is the Base64 of the client's ID:SECRET."
        } else {
            ""
        };
        Some(format!(
            "Its credentials were removed. Pass user:password:client_secret in the Credentials \
             field, or with --key-env.{hint}"
        ))
    } else if login.contains("${password}") || is_basic {
        Some("Its credentials were removed. Pass user:password in the Credentials field, or with --key-env.".into())
    } else if login.contains("${api_key") {
        Some("Its secret was removed. Pass it in the Credentials field, or with --key-env.".into())
    } else {
        None
    }
}
