//! Finds the login among curl commands, and removes its credentials.

use std::collections::BTreeMap;

use fwit_plan::protocol::HttpMethod;
use fwit_plan::protocol::edit::{edit_body_fields, set_login};
use fwit_plan::protocol::file::{CaptureSpec, ProtocolFile, RequestSpec};
use fwit_plan::protocol::percent_decode;
use fwit_plan::secret::is_secret_name;

use super::auth::{AuthHeaderCounts, ImportedCredentials, auth_spec_from_header};
use super::response_variables::ResponseVariable;
use super::service_filter::LOGIN_ENDPOINTS;
use super::{ImportedRequest, last_path_segment, request, urls};
use crate::lenient_json::parse_lenient_json;
use crate::notes::{NoteKind, Notes};

/// Removes the request that yields the token of the others, and returns it with its `token` set.
pub(super) fn take_login_request(
    requests: &mut Vec<ImportedRequest>,
    notes: &mut Notes,
) -> Option<ImportedRequest> {
    let (index, variable) = match find_token_variable(requests) {
        Some((index, variable)) => (index, Some(variable)),
        None => (find_login_endpoint(requests)?, None),
    };
    let mut login = requests.remove(index);
    // Its variables become placeholders for the credentials, so these notes would be wrong.
    let own_notes = Vec::from_iter(notes.0.drain(login.notes.clone()));
    notes.0.extend(own_notes.into_iter().filter(|note| note.0 != NoteKind::NewPlaceholder));
    let Some(variable) = variable else {
        let is_oauth = login.body.as_ref().is_some_and(|body| body.contains("grant_type"));
        let pointer = if is_oauth { "/access_token" } else { "/token" };
        return Some(ImportedRequest {
            token: Some(CaptureSpec::Pointer(pointer.into())),
            ..login
        });
    };
    for request in requests {
        let header = request.headers.iter().position(|(_, value)| value.contains(&variable.marker));
        if let Some((name, value)) = header.map(|index| request.headers.remove(index)) {
            request.auth = Some(auth_spec_from_header(&name, &value));
        }
    }
    login.token = Some(variable.place(notes));
    Some(login)
}

/// Like [`take_login_request`], if no other request goes to the login's server.
pub(super) fn take_foreign_login(
    requests: &mut Vec<ImportedRequest>,
    notes: &mut Notes,
) -> Option<ImportedRequest> {
    let (index, _) = find_token_variable(requests)?;
    let at_server = requests
        .iter()
        .filter(|request| server_of(&request.origin) == server_of(&requests[index].origin));
    (at_server.count() == 1).then(|| take_login_request(requests, notes)).flatten()
}

fn server_of(origin: &str) -> String {
    origin.replace("//localhost", "//127.0.0.1")
}

/// The last variable from a response that a header sends as a secret, and its request.
fn find_token_variable(requests: &[ImportedRequest]) -> Option<(usize, ResponseVariable)> {
    let is_token = |variable: &ResponseVariable| {
        let mut headers = requests.iter().flat_map(|request| &request.headers);
        headers.any(|(name, value)| {
            let is_secret = is_secret_name(name)
                || is_secret_name(&variable.name) && !name.eq_ignore_ascii_case("cookie");
            is_secret && value.contains(&variable.marker)
        })
    };
    let found = |(index, request): (usize, &ImportedRequest)| {
        Some((index, request.outputs.iter().find(|output| is_token(output))?.clone()))
    };
    requests.iter().enumerate().rev().find_map(found)
}

/// A POST to a path such as `/login`, if other requests send a bearer token and it does not.
fn find_login_endpoint(requests: &[ImportedRequest]) -> Option<usize> {
    let has_token = |request: &ImportedRequest| {
        request.headers.iter().any(|(_, value)| value.starts_with("Bearer"))
    };
    let is_login = |request: &ImportedRequest| {
        let is_post =
            request.method.map_or(request.body.is_some(), |method| method == HttpMethod::Post);
        is_post
            && !has_token(request)
            && LOGIN_ENDPOINTS.contains(&last_path_segment(&request.path))
    };
    requests.iter().position(is_login).filter(|_| requests.iter().any(has_token))
}

/// Makes a request the protocol's login. `nodes` are the origins of the other requests.
pub(super) fn add_login(
    file: &mut ProtocolFile,
    raw: &ImportedRequest,
    token: CaptureSpec,
    nodes: &[String],
    notes: &mut Notes,
) {
    let method = raw.method_or_default();
    let redacted =
        ImportedRequest { path: urls::encode_and_redact_path(&raw.path, notes), ..raw.clone() };
    let mut own_notes = Notes::default();
    let mut request = request::to_redacted_request_spec(
        method,
        &redacted,
        &mut AuthHeaderCounts::default(),
        &mut own_notes,
    );
    // Placeholders take the place of its secrets.
    own_notes.take(NoteKind::RemovedSecret);
    notes.0.extend(own_notes.0);
    let secret_header = raw.headers.iter().find(|(name, _)| is_secret_name(name));
    let secret_header = secret_header.map(|(name, value)| auth_spec_from_header(name, value));
    if let Some(auth) = &secret_header {
        let value = if auth.basic {
            "Basic ${api_key|base64}".into()
        } else {
            format!("{}${{api_key}}", auth.prefix)
        };
        request.headers.insert(auth.header.clone(), value);
    }
    let mut added = Notes::default();
    added.push(format!("{} is the login, and its token is expected at {token}.", request.label()));
    let emptied = set_login(file, request, token).into_iter();
    let Some(login) = &mut file.login else { return };
    let is_basic = secret_header.is_some_and(|auth| auth.basic);
    if let Some(text) = describe_needed_credentials(&login.request, is_basic) {
        added.add(NoteKind::AsksForCredentials, text);
    }
    added.extend(emptied.map(|name| format!("The value of {name} in the login was left out.")));
    if !raw.origin.is_empty() && !nodes.iter().any(|node| server_of(node) == server_of(&raw.origin))
    {
        added.push(format!("The login is at {}, which you will be asked to trust.", raw.origin));
        login.origin = Some(raw.origin.clone());
    }
    notes.take(NoteKind::AsksForCredentials);
    notes.0.splice(0..0, added.0);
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
pub(super) fn find_credentials(
    file: &ProtocolFile,
    raw: &ImportedRequest,
) -> Option<ImportedCredentials> {
    let header = raw.headers.iter().find(|(name, _)| is_secret_name(name));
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
