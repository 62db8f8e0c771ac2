//! One exchange with a node, as a protocol and a transport pass it to each other.

use std::borrow::Cow;
use std::sync::{Arc, LazyLock};

use super::http_method::HttpMethod;
use super::request_headers::RequestHeaders;

static NO_HEADERS: LazyLock<RequestHeaders> =
    LazyLock::new(|| RequestHeaders::new(Some(0), Vec::new()));

/// The request for an operation, without the node that it goes to.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ProtocolRequest<'a> {
    pub method: HttpMethod,
    /// Path and query, relative to the node's base URL.
    pub path: Cow<'a, str>,
    /// Body text, empty for none.
    pub body: Cow<'a, str>,
    /// The body instead of `body`, if it contains a file.
    pub binary_body: Option<Arc<[u8]>>,
    pub headers: Cow<'a, RequestHeaders>,
    /// It changes nothing, so it may be sent again if its connection breaks off.
    pub safe: bool,
}

impl<'a> ProtocolRequest<'a> {
    /// A GET request without a body or headers.
    pub fn get(path: impl Into<Cow<'a, str>>) -> ProtocolRequest<'a> {
        let body = Cow::Borrowed("");
        ProtocolRequest {
            method: HttpMethod::Get,
            path: path.into(),
            body,
            binary_body: None,
            headers: Cow::Borrowed(&NO_HEADERS),
            safe: true,
        }
    }

    /// The same request with other headers.
    pub fn with_headers<'b>(&'b self, headers: &'b RequestHeaders) -> ProtocolRequest<'b> {
        ProtocolRequest {
            method: self.method,
            path: Cow::Borrowed(&self.path),
            body: Cow::Borrowed(&self.body),
            binary_body: self.binary_body.clone(),
            headers: Cow::Borrowed(headers),
            safe: self.safe,
        }
    }

    pub fn body_bytes(&self) -> &[u8] {
        self.binary_body.as_deref().unwrap_or(self.body.as_bytes())
    }

    /// Whether a browser sends this request to another origin without a CORS preflight, if no other
    /// header is added (Fetch standard).
    pub fn is_cors_simple(&self) -> bool {
        matches!(self.method, HttpMethod::Get | HttpMethod::Post | HttpMethod::Head)
            && self.headers.simple
    }
}

/// The parts of a response that a protocol needs.
#[derive(Clone, Copy, Debug)]
pub struct ProtocolResponse<'a> {
    /// HTTP status.
    pub status: u16,
    /// Bytes of the body.
    pub bytes: u64,
    /// The body's text, if [`super::Protocol::needs_body_text`] returned true.
    pub text: Option<&'a str>,
    /// The headers that the request captures, or that its rules test.
    pub headers: &'a [(String, String)],
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn detects_requests_that_need_no_preflight() {
        let with =
            |name: &str, value: &str| RequestHeaders::new(None, vec![(name.into(), value.into())]);
        let simple = |method, headers: &RequestHeaders| {
            ProtocolRequest { method, headers: Cow::Borrowed(headers), ..ProtocolRequest::get("/") }
                .is_cors_simple()
        };
        assert!(ProtocolRequest::get("/").is_cors_simple());
        assert!(simple(HttpMethod::Post, &with("Content-Type", "text/plain; charset=UTF-8")));
        assert!(simple(HttpMethod::Head, &with("accept", "a/b")));
        for headers in [with("content-type", "application/json"), with("X-A", "b")] {
            assert!(!simple(HttpMethod::Post, &headers), "{headers:?}");
        }
        for method in [HttpMethod::Put, HttpMethod::Delete, HttpMethod::Patch] {
            assert!(!simple(method, &RequestHeaders::new(None, Vec::new())));
        }
    }
}
