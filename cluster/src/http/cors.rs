//! CORS and timing headers, and the check of the `Host` header.

use std::net::{Ipv4Addr, Ipv6Addr};
use std::time::Duration;

use axum::http::header::{self, HeaderMap, HeaderName, HeaderValue};

const EXPOSED_HEADERS: HeaderValue = HeaderValue::from_static(
    "Location, Retry-After, X-Served-By, X-Forwarded-By, X-Blob-Already-Exists, \
     X-Blob-Tombstone-Exists, X-Time-Until-Next-Tombstone-Cycle, Server-Timing, Content-Range, \
     Access-Control-Max-Age",
);
const ANY_ORIGIN: HeaderValue = HeaderValue::from_static("*");
const ALLOWED_METHODS: HeaderValue =
    HeaderValue::from_static("GET, HEAD, POST, PUT, PATCH, DELETE, OPTIONS");
const ALLOWED_HEADERS: HeaderValue =
    HeaderValue::from_static("Authorization, Content-Type, Range, Traceparent");
/// Chromium's cap, in seconds.
const PREFLIGHT_MAX_AGE_S: HeaderValue = HeaderValue::from_static("7200");
const TRUE_VALUE: HeaderValue = HeaderValue::from_static("true");

const REQUEST_PRIVATE_NETWORK: HeaderName =
    HeaderName::from_static("access-control-request-private-network");
const ALLOW_PRIVATE_NETWORK: HeaderName =
    HeaderName::from_static("access-control-allow-private-network");
const TIMING_ALLOW_ORIGIN: HeaderName = HeaderName::from_static("timing-allow-origin");
const SERVER_TIMING: HeaderName = HeaderName::from_static("server-timing");
/// The node that processed the request.
pub const SERVED_BY: HeaderName = HeaderName::from_static("x-served-by");

/// Lets every origin read a response.
pub fn allow_any_origin(headers: &mut HeaderMap) {
    headers.insert(header::ACCESS_CONTROL_ALLOW_ORIGIN, ANY_ORIGIN);
    headers.insert(header::ACCESS_CONTROL_EXPOSE_HEADERS, EXPOSED_HEADERS);
    // Browsers ignore this header here. A page reads it to predict the number of preflights.
    headers.insert(header::ACCESS_CONTROL_MAX_AGE, PREFLIGHT_MAX_AGE_S);
    headers.insert(TIMING_ALLOW_ORIGIN, ANY_ORIGIN);
}

/// Lets one origin read a response.
pub fn allow_origin(headers: &mut HeaderMap, origin: &HeaderValue) {
    headers.insert(header::ACCESS_CONTROL_ALLOW_ORIGIN, origin.clone());
    headers.insert(header::ACCESS_CONTROL_EXPOSE_HEADERS, EXPOSED_HEADERS);
    headers.insert(header::VARY, HeaderValue::from_static("Origin"));
}

/// Adds the node's name and the time that the request took in the node.
pub fn add_served_by_and_timing(headers: &mut HeaderMap, node: &HeaderValue, took: Duration) {
    if !headers.contains_key(SERVED_BY) {
        headers.insert(SERVED_BY, node.clone());
    }
    // Digits and a dot are always valid in a header value.
    if let Ok(value) =
        HeaderValue::try_from(format!("handler;dur={:.3}", took.as_secs_f64() * 1000.0))
    {
        headers.insert(SERVER_TIMING, value);
    }
}

/// Adds the response headers for a preflight with these request headers.
pub fn add_preflight_headers(request_headers: &HeaderMap, headers: &mut HeaderMap) {
    headers.insert(header::ACCESS_CONTROL_ALLOW_METHODS, ALLOWED_METHODS);
    headers.insert(header::ACCESS_CONTROL_ALLOW_HEADERS, ALLOWED_HEADERS);
    headers.insert(header::ACCESS_CONTROL_MAX_AGE, PREFLIGHT_MAX_AGE_S);
    if request_headers.contains_key(REQUEST_PRIVATE_NETWORK) {
        headers.insert(ALLOW_PRIVATE_NETWORK, TRUE_VALUE);
    }
}

/// The `Host` header as it was sent; empty when there is none.
pub fn host_header(headers: &HeaderMap) -> &str {
    headers.get(header::HOST).and_then(|host| host.to_str().ok()).unwrap_or("")
}

/// The host name of a `Host` header, without its port; an IPv6 address keeps its brackets.
pub fn host_without_port(host: &str) -> &str {
    match host.rsplit_once(':') {
        Some((name, port)) if port.bytes().all(|b| b.is_ascii_digit()) && !name.is_empty() => name,
        _ => host,
    }
}

/// Whether a host name always means this machine, independent of DNS (RFC 6761, 6.3), or was
/// allowed by a flag. This refuses pages of a foreign site that points its own name to 127.0.0.1
/// (DNS rebinding).
pub fn is_allowed_host(name: &str, allowed: &[String]) -> bool {
    let lower = name.to_ascii_lowercase();
    let lower = lower.strip_suffix('.').unwrap_or(&lower);
    let bare = lower.strip_prefix('[').and_then(|rest| rest.strip_suffix(']'));
    lower == "localhost"
        || lower.ends_with(".localhost")
        || lower.parse::<Ipv4Addr>().is_ok_and(|ip| ip.is_loopback())
        || bare.is_some_and(|ip| ip.parse::<Ipv6Addr>().is_ok_and(|ip| ip.is_loopback()))
        || allowed.iter().any(|name| name.eq_ignore_ascii_case(lower))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn strips_the_port_from_hosts() {
        assert_eq!(host_without_port("localhost:7101"), "localhost");
        assert_eq!(host_without_port("[::1]:7101"), "[::1]");
        assert_eq!(host_without_port("[::1]"), "[::1]");
        assert_eq!(host_without_port("127.0.0.1"), "127.0.0.1");
    }

    #[test]
    fn accepts_only_loopback_and_allowed_hosts() {
        let allowed = ["demo.test".to_owned()];
        for name in [
            "localhost",
            "L3.localhost",
            "127.0.0.1",
            "127.9.9.9",
            "[::1]",
            "demo.test",
            "localhost.",
        ] {
            assert!(is_allowed_host(name, &allowed), "{name}");
        }
        for name in [
            "",
            "evil.test",
            "localhost.evil.test",
            "xlocalhost",
            "10.0.0.1",
            "[::2]",
            "127.0.0.1.evil.test",
        ] {
            assert!(!is_allowed_host(name, &allowed), "{name}");
        }
    }
}
