//! Finds the recorded request whose response has the token of later ones.

use fwit_plan::protocol::HttpMethod;
use fwit_plan::protocol::file::CaptureSpec;
use fwit_plan::secret::is_secret_name;

use super::MAX_LATER_REQUESTS;
use super::response_values::ResponseValues;
use crate::auth::auth_spec_from_header;
use crate::imported_request::ImportedRequest;

/// A shorter value may be in a response by chance.
const MIN_TOKEN_BYTES: usize = 8;

/// The first request whose response has the token of later ones, with its `token` set.
pub(super) fn find_login(
    requests: &[ImportedRequest],
    responses: &[ResponseValues],
) -> Option<ImportedRequest> {
    requests.iter().zip(responses).enumerate().find_map(|(index, (request, values))| {
        // A request that has a token itself renews it.
        let has_token = request.headers.iter().any(|(_, value)| value.starts_with("Bearer "));
        if request.method != Some(HttpMethod::Post) || has_token {
            return None;
        }
        let later = &requests[index + 1..requests.len().min(index + 1 + MAX_LATER_REQUESTS)];
        Some(ImportedRequest { token: Some(find_token(values, later)?), ..request.clone() })
    })
}

fn find_token(values: &ResponseValues, later: &[ImportedRequest]) -> Option<CaptureSpec> {
    let headers = later.iter().flat_map(|request| &request.headers);
    headers
        .filter(|(name, _)| is_secret_name(name) && !name.to_ascii_lowercase().contains("srf"))
        .find_map(|(name, value)| {
            let token = value.strip_prefix(&auth_spec_from_header(name, value).prefix)?;
            let found =
                values.iter().find(|value| value.text == token && token.len() >= MIN_TOKEN_BYTES);
            found.map(|value| value.place.clone())
        })
}
