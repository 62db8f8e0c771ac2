//! Finds the login among curl commands.

use fwit_plan::protocol::HttpMethod;
use fwit_plan::protocol::file::CaptureSpec;
use fwit_plan::secret::is_secret_name;

use crate::auth::auth_spec_from_header;
use crate::imported_request::ImportedRequest;
use crate::notes::Notes;
use crate::origins::server_of;
use crate::response_variables::ResponseVariable;
use crate::service_filter::LOGIN_ENDPOINTS;
use crate::urls::last_path_segment;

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
    if let Some(group) = login.note_group {
        let mut own_notes = notes.take_group(group);
        own_notes.withdraw_all_new_placeholders();
        notes.append(own_notes);
    }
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
