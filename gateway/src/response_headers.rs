//! Adjusts the headers of the responses that a page gets.

use std::time::Duration;

use axum::http::header::{self, HeaderMap, HeaderName, HeaderValue};

const SERVER_TIMING: HeaderName = HeaderName::from_static("server-timing");
const TIMING_ALLOW_ORIGIN: HeaderName = HeaderName::from_static("timing-allow-origin");
pub(crate) const ALLOW_PRIVATE_NETWORK: HeaderName =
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
pub fn remove_blocked_upstream_headers(headers: &mut HeaderMap) {
    for name in BLOCKED_UPSTREAM_HEADERS {
        headers.remove(name);
    }
}

/// Adds the headers of every response: which origin may read it and its times, and how long the
/// node took.
pub fn add_common_headers(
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
    fn appends_server_timing_in_milliseconds() {
        let mut headers = HeaderMap::new();
        headers.insert(SERVER_TIMING, HeaderValue::from_static("db;dur=1"));
        add_common_headers(&mut headers, None, Duration::from_micros(12_345));
        let all: Vec<&HeaderValue> = headers.get_all(SERVER_TIMING).iter().collect();
        assert_eq!(all, ["db;dur=1", "upstream;dur=12.345"]);
        assert!(!headers.contains_key(header::ACCESS_CONTROL_ALLOW_ORIGIN));
    }
}
