//! Reads the parts of a client's request: its host, query and body.

use std::net::{Ipv4Addr, Ipv6Addr};
use std::time::Duration;

use axum::body::Body;
use axum::extract::Request;
use axum::http::StatusCode;
use axum::http::header::{self, HeaderMap};
use axum::response::Response;
use serde::Deserialize;

use super::{MAX_BODY_BYTES, MAX_VALUE_BYTES, responses};

/// `?key=`.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub struct KeyQuery {
    pub key: String,
}

/// `?prefix=&offset=&limit=`. The numbers are text, so that an error can name the wrong parameter.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub struct PrefixQuery {
    prefix: String,
    offset: String,
    limit: String,
}

/// Selects a page of keys.
#[derive(Debug, PartialEq, Eq)]
pub struct KeyPageRequest {
    /// The prefix of the keys, without a `*` at its end.
    pub prefix: String,
    /// How many keys are skipped.
    pub offset: usize,
    /// Maximum number of keys in the result.
    pub limit: usize,
}

const DEFAULT_PAGE_SIZE: usize = 100;
const MAX_PAGE_SIZE: usize = 1000;

impl PrefixQuery {
    /// The page. Both numbers are required.
    pub fn try_into_page_request(self) -> Result<KeyPageRequest, Box<Response>> {
        let offset: i64 = self
            .offset
            .parse()
            .map_err(|_| Box::new(responses::bad_request("Invalid offset parameter")))?;
        let limit: i64 = self
            .limit
            .parse()
            .map_err(|_| Box::new(responses::bad_request("Invalid limit parameter")))?;
        Ok(clamped_page_request(self.prefix, offset, limit))
    }

    /// The page. A missing or invalid number gives the default.
    pub fn into_page_with_defaults(self) -> KeyPageRequest {
        clamped_page_request(
            self.prefix,
            self.offset.parse().unwrap_or(0),
            self.limit.parse().unwrap_or(0),
        )
    }
}

fn clamped_page_request(mut prefix: String, offset: i64, limit: i64) -> KeyPageRequest {
    if prefix.ends_with('*') {
        prefix.pop();
    }
    let limit = usize::try_from(limit)
        .ok()
        .filter(|limit| *limit > 0)
        .unwrap_or(DEFAULT_PAGE_SIZE)
        .min(MAX_PAGE_SIZE);
    KeyPageRequest { prefix, offset: usize::try_from(offset).unwrap_or(0), limit }
}

/// The fields in the bodies of writes. As in Go, a missing field is empty.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub struct WriteRequestBody {
    pub key: String,
    /// The value, or the step of a bump.
    pub value: String,
    /// The value that a cas expects.
    pub old_value: String,
    /// The value that a cas sets.
    pub new_value: String,
}

/// Reads the body of `route`, whatever its content type says, and checks its sizes.
pub fn parse_write_body(route: &str, bytes: &[u8]) -> Result<WriteRequestBody, Box<Response>> {
    let body: WriteRequestBody = serde_json::from_slice(bytes).map_err(|e| {
        Box::new(responses::bad_request(format!("Invalid JSON payload for {route}: {e}")))
    })?;
    if body.key.is_empty() {
        return Err(Box::new(responses::bad_request(format!(
            "Missing key in {route} request payload"
        ))));
    }
    if body.key.len() > MAX_VALUE_BYTES {
        return Err(Box::new(responses::bad_request("Key is too large")));
    }
    if [&body.value, &body.old_value, &body.new_value]
        .iter()
        .any(|value| value.len() > MAX_VALUE_BYTES)
    {
        return Err(Box::new(responses::bad_request("Value is too large")));
    }
    Ok(body)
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

/// Time limit for receiving the body of a request.
pub const BODY_READ_TIMEOUT: Duration = Duration::from_secs(30);

/// Reads the whole body of a request. The error is the response to one that is too large or too
/// slow.
pub async fn buffer_body(request: Request, time_limit: Duration) -> Result<Request, Response> {
    let (parts, body) = request.into_parts();
    match tokio::time::timeout(time_limit, axum::body::to_bytes(body, MAX_BODY_BYTES)).await {
        Ok(Ok(bytes)) => Ok(Request::from_parts(parts, Body::from(bytes))),
        Ok(Err(_)) => Err(responses::text_response(
            StatusCode::PAYLOAD_TOO_LARGE,
            "The body is too large, or incomplete",
        )),
        Err(_) => {
            let message = format!("The body did not arrive within {} s", time_limit.as_secs());
            Err(responses::text_response(StatusCode::REQUEST_TIMEOUT, message))
        }
    }
}

#[cfg(test)]
mod tests {
    use axum::body::Bytes;
    use axum::http::StatusCode;
    use futures_util::{StreamExt, stream};

    use super::*;

    #[test]
    fn pages_have_defaults_and_bounds() {
        let page = |offset, limit| clamped_page_request("p*".to_owned(), offset, limit);
        assert_eq!(
            page(-1, 0),
            KeyPageRequest { prefix: "p".to_owned(), offset: 0, limit: DEFAULT_PAGE_SIZE }
        );
        assert_eq!(page(2, 5000).limit, MAX_PAGE_SIZE);
    }

    #[test]
    fn invalid_bodies_get_bad_request() {
        assert!(parse_write_body("set", br#"{"key":"k"}"#).is_ok());
        for bad in [&b"{"[..], b"[]", br#"{"value":"v"}"#, br#"{"key":5}"#] {
            assert_eq!(parse_write_body("set", bad).unwrap_err().status(), StatusCode::BAD_REQUEST);
        }
    }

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

    type BodyChunk = Result<Bytes, std::io::Error>;

    #[tokio::test]
    async fn buffers_complete_bodies_and_rejects_slow_or_large_ones() {
        let read = async |body: Body, time_limit| {
            let reading = buffer_body(Request::new(body), time_limit);
            tokio::time::timeout(BODY_READ_TIMEOUT, reading).await.expect("it comes to an end")
        };
        let first = || stream::once(async { BodyChunk::Ok(Bytes::from_static(b"ab")) });

        let buffered = read(Body::from_stream(first()), BODY_READ_TIMEOUT).await.unwrap();
        let bytes = axum::body::to_bytes(buffered.into_body(), MAX_BODY_BYTES).await.unwrap();
        assert_eq!(bytes, "ab");

        let stalled = first().chain(stream::pending());
        let slow = read(Body::from_stream(stalled), Duration::from_millis(1)).await.unwrap_err();
        assert_eq!(slow.status(), StatusCode::REQUEST_TIMEOUT);
        // The limit also applies if chunks keep trickling in.
        let trickle = stream::repeat(()).then(|()| async {
            tokio::time::sleep(Duration::from_millis(1)).await;
            BodyChunk::Ok(Bytes::from_static(b"a"))
        });
        let time_limit = Duration::from_millis(50);
        let slow = read(Body::from_stream(trickle), time_limit).await.unwrap_err();
        assert_eq!(slow.status(), StatusCode::REQUEST_TIMEOUT);

        let large =
            read(Body::from(vec![0; MAX_BODY_BYTES + 1]), BODY_READ_TIMEOUT).await.unwrap_err();
        assert_eq!(large.status(), StatusCode::PAYLOAD_TOO_LARGE);
        let broken = first().chain(stream::once(async { Err(std::io::Error::other("gone")) }));
        assert!(read(Body::from_stream(broken), BODY_READ_TIMEOUT).await.is_err());
    }
}
