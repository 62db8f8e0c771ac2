//! The responses that the gateway makes itself.

use axum::body::Body;
use axum::http::header::{self, HeaderMap, HeaderName, HeaderValue};
use axum::http::{Response, StatusCode};

use crate::response_headers::ALLOW_PRIVATE_NETWORK;

/// The leader's address, in the response that replaces a redirect.
pub const LEADER_HEADER: HeaderName = HeaderName::from_static("fwit-leader");
/// The status of that redirect, and its target as a page reaches it.
pub const REDIRECT_HEADER: HeaderName = HeaderName::from_static("fwit-redirect");

/// The status of that response. 421 would fit better, but browsers repeat a request after a 421, as
/// the Fetch standard demands.
pub const NOT_LEADER_STATUS: StatusCode = StatusCode::SERVICE_UNAVAILABLE;

const REQUEST_PRIVATE_NETWORK: HeaderName =
    HeaderName::from_static("access-control-request-private-network");

/// Chromium's cap, in seconds.
const PREFLIGHT_MAX_AGE: HeaderValue = HeaderValue::from_static("7200");
const ALLOWED_METHODS: HeaderValue =
    HeaderValue::from_static("GET, HEAD, POST, PUT, PATCH, DELETE, OPTIONS");

/// A response whose body is `text`, collapsed to one line.
pub fn plain_text_response(status: StatusCode, text: &str) -> Response<Body> {
    let line: String = text.split_whitespace().collect::<Vec<_>>().join(" ");
    let mut response = Response::new(Body::from(line + "\n"));
    *response.status_mut() = status;
    let kind = HeaderValue::from_static("text/plain; charset=utf-8");
    response.headers_mut().insert(header::CONTENT_TYPE, kind);
    response
}

/// The response to a CORS preflight request.
pub fn preflight_response(request_headers: &HeaderMap) -> Response<Body> {
    let mut response = Response::new(Body::empty());
    *response.status_mut() = StatusCode::NO_CONTENT;
    let headers = response.headers_mut();
    headers.insert(header::ACCESS_CONTROL_ALLOW_METHODS, ALLOWED_METHODS);
    if let Some(names) = request_headers.get(header::ACCESS_CONTROL_REQUEST_HEADERS) {
        headers.insert(header::ACCESS_CONTROL_ALLOW_HEADERS, names.clone());
    }
    headers.insert(header::ACCESS_CONTROL_MAX_AGE, PREFLIGHT_MAX_AGE);
    if request_headers.contains_key(REQUEST_PRIVATE_NETWORK) {
        headers.insert(ALLOW_PRIVATE_NETWORK, HeaderValue::from_static("true"));
    }
    response
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_responses_are_one_line() {
        let response = plain_text_response(StatusCode::BAD_GATEWAY, "a\r\n b:\n c");
        let size = axum::body::HttpBody::size_hint(response.body()).exact();
        assert_eq!(size, Some("a b: c\n".len() as u64));
    }
}
