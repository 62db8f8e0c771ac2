//! The responses that a page gets: the gateway's own, and the headers of forwarded ones.

use std::time::Duration;

use axum::body::Body;
use axum::http::header::{self, HeaderMap, HeaderName, HeaderValue};
use axum::http::{Response, StatusCode};

/// The leader's address, in the response that replaces a redirect.
pub(crate) const LEADER_HEADER: HeaderName = HeaderName::from_static("fwit-leader");
/// The status of that redirect, and its target as a page reaches it.
pub(crate) const REDIRECT_HEADER: HeaderName = HeaderName::from_static("fwit-redirect");

/// The status of that response. 421 would fit better, but browsers repeat a request after a 421, as
/// the Fetch standard demands.
pub(crate) const NOT_LEADER_STATUS: StatusCode = StatusCode::SERVICE_UNAVAILABLE;

const REQUEST_PRIVATE_NETWORK: HeaderName =
    HeaderName::from_static("access-control-request-private-network");

/// Chromium's cap, in seconds.
const PREFLIGHT_MAX_AGE: HeaderValue = HeaderValue::from_static("7200");
const ALLOWED_METHODS: HeaderValue =
    HeaderValue::from_static("GET, HEAD, POST, PUT, PATCH, DELETE, OPTIONS");

/// A response whose body is `text`, collapsed to one line.
pub(crate) fn plain_text_response(status: StatusCode, text: &str) -> Response<Body> {
    let line: String = text.split_whitespace().collect::<Vec<_>>().join(" ");
    let mut response = Response::new(Body::from(line + "\n"));
    *response.status_mut() = status;
    let kind = HeaderValue::from_static("text/plain; charset=utf-8");
    response.headers_mut().insert(header::CONTENT_TYPE, kind);
    response
}

/// The response to a CORS preflight request.
pub(crate) fn preflight_response(request_headers: &HeaderMap) -> Response<Body> {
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

const SERVER_TIMING: HeaderName = HeaderName::from_static("server-timing");
const TIMING_ALLOW_ORIGIN: HeaderName = HeaderName::from_static("timing-allow-origin");
const ALLOW_PRIVATE_NETWORK: HeaderName =
    HeaderName::from_static("access-control-allow-private-network");
/// `*` exposes all other headers. The first three are for browsers that don't support it.
const EXPOSED_HEADERS: HeaderValue =
    HeaderValue::from_static("Fwit-Leader, Retry-After, Server-Timing, *");

/// Headers of a node that the gateway sets itself, or that would affect more than this node: a
/// browser applies cookies and headers about a host to all ports of 127.0.0.1.
const BLOCKED_UPSTREAM_HEADERS: [HeaderName; 12] = [
    header::ACCESS_CONTROL_ALLOW_CREDENTIALS,
    header::ACCESS_CONTROL_ALLOW_HEADERS,
    header::ACCESS_CONTROL_ALLOW_METHODS,
    header::ACCESS_CONTROL_ALLOW_ORIGIN,
    header::ACCESS_CONTROL_EXPOSE_HEADERS,
    header::ACCESS_CONTROL_MAX_AGE,
    ALLOW_PRIVATE_NETWORK,
    TIMING_ALLOW_ORIGIN,
    header::SET_COOKIE,
    header::ALT_SVC,
    header::STRICT_TRANSPORT_SECURITY,
    HeaderName::from_static("clear-site-data"),
];

/// Removes [`BLOCKED_UPSTREAM_HEADERS`] from a node's response.
pub(crate) fn remove_blocked_upstream_headers(headers: &mut HeaderMap) {
    for name in BLOCKED_UPSTREAM_HEADERS {
        headers.remove(name);
    }
}

/// Adds the headers of every response: which origin may read it and its times, and how long the
/// node took.
pub(crate) fn add_common_headers(
    headers: &mut HeaderMap,
    allowed_origin: Option<HeaderValue>,
    upstream_time: Duration,
) {
    if let Some(origin) = allowed_origin {
        headers.insert(TIMING_ALLOW_ORIGIN, origin.clone());
        headers.insert(header::ACCESS_CONTROL_ALLOW_ORIGIN, origin);
        headers.insert(header::ACCESS_CONTROL_EXPOSE_HEADERS, EXPOSED_HEADERS);
    }
    headers.append(header::VARY, HeaderValue::from_static("Origin"));
    // Digits and a dot are always a valid header value.
    if let Ok(value) =
        HeaderValue::try_from(format!("upstream;dur={:.3}", upstream_time.as_secs_f64() * 1000.0))
    {
        headers.append(SERVER_TIMING, value);
    }
    headers.entry(header::CACHE_CONTROL).or_insert(HeaderValue::from_static("no-store"));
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

    #[test]
    fn appends_server_timing_in_milliseconds() {
        let mut headers = HeaderMap::new();
        headers.insert(SERVER_TIMING, HeaderValue::from_static("db;dur=1"));
        add_common_headers(&mut headers, None, Duration::from_micros(12_345));
        let all: Vec<&HeaderValue> = headers.get_all(SERVER_TIMING).iter().collect();
        assert_eq!(all, ["db;dur=1", "upstream;dur=12.345"]);
        assert!(!headers.contains_key(header::ACCESS_CONTROL_ALLOW_ORIGIN));
    }
}
