//! Makes an imported request the protocol's login, with placeholders for its credentials.

use std::collections::BTreeMap;

use fwit_plan::protocol::edit::{edit_body_fields, set_login};
use fwit_plan::protocol::file::{CaptureSpec, ProtocolFile, RequestSpec};
use fwit_plan::protocol::percent_decode;
use fwit_plan::secret::is_token_header;

use crate::credentials::{AuthHeaderCounts, ImportedCredentials, api_key_template};
use crate::fields::auth_spec_from_header;
use crate::imported_request::ImportedRequest;
use crate::json_values::parse_lenient_json;
use crate::notes::{NoteKind, Notes};
use crate::origins::server_of;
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
    let mut own_notes = Notes::default();
    let mut request = request::to_redacted_request_spec(
        method,
        &mut raw.clone(),
        &mut AuthHeaderCounts::default(),
        &mut own_notes,
    );
    // Placeholders take the place of the secrets in its body.
    own_notes.withdraw(NoteKind::RemovedSecret);
    notes.append(own_notes);
    let secret_header = raw.headers.iter().find(|(name, _)| is_token_header(name));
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

/// The values that the login's placeholders have replaced.
pub(crate) fn find_credentials(
    file: &ProtocolFile,
    raw: &ImportedRequest,
) -> Option<ImportedCredentials> {
    let header = raw.headers.iter().find(|(name, _)| is_token_header(name));
    let has_second_secret = file.login.as_ref()?.request.contains("${client_secret");
    if let Some((name, value)) = header.filter(|_| !has_second_secret) {
        return ImportedCredentials::from_headers(
            &raw.headers,
            &auth_spec_from_header(name, value),
        );
    }
    let fields = |mut request: RequestSpec| {
        let mut fields = BTreeMap::new();
        edit_body_fields(&mut request, &mut |name, value| {
            drop(fields.insert(name.to_string(), value.clone()));
        });
        fields
    };
    let template = &file.login.as_ref()?.request;
    let text = raw.body.as_ref()?;
    let json = parse_lenient_json(text);
    let is_form = json.is_none()
        && template.content_type.as_deref().is_some_and(|kind| kind.contains("urlencoded"));
    let placeholders = fields(template.clone());
    let values = fields(RequestSpec {
        body: json.or_else(|| Some(text.as_str().into())),
        ..template.clone()
    });
    let value_of = |placeholder: &str| {
        let value = values.get(placeholders.iter().find(|(_, value)| *value == placeholder)?.0)?;
        Some(if is_form && !text.trim_start().starts_with('{') {
            percent_decode(&value.replace('+', " "))
        } else {
            value.clone()
        })
    };
    let pair = value_of("${user}")
        .zip(value_of("${password}"))
        .map(|(user, password)| format!("{user}:{password}"));
    if has_second_secret {
        let in_header =
            header.and_then(|(_, value)| value.split_whitespace().last()).map(String::from);
        return ImportedCredentials::new(&format!(
            "{}:{}",
            pair?,
            in_header.or_else(|| value_of("${client_secret}"))?
        ));
    }
    ImportedCredentials::new(&pair.or_else(|| value_of("${api_key}"))?)
}
