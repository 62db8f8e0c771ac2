//! Builds the HTTP request for a request of the protocol.

use std::rc::Rc;

use bytes::Bytes;
use fwit_engine::environment::TransportError;
use fwit_plan::protocol::{self, HttpMethod};
use hyper::Request;
use hyper::header::{self, HeaderValue};

use super::ThreadHttpClient;
use crate::connection::HttpRequest;
use crate::headers;
use crate::origin::OriginEndpoint;

/// One request, and where it goes.
pub(super) struct OutgoingRequest<'a> {
    pub(super) origin: &'a Rc<OriginEndpoint>,
    /// Path and query, with the base's own path.
    pub(super) path: &'a str,
    pub(super) request: &'a protocol::ProtocolRequest<'a>,
    pub(super) with_key: bool,
    /// Whether it gets a connection of its own, which is closed afterwards.
    pub(super) is_single_use: bool,
    /// The header `traceparent`.
    pub(super) trace: Option<HeaderValue>,
}

impl ThreadHttpClient {
    pub(super) fn build_http_request(
        &self,
        outgoing: &OutgoingRequest<'_>,
    ) -> Result<HttpRequest, TransportError> {
        let protocol::ProtocolRequest { method, body, binary_body, headers, .. } = outgoing.request;
        let body = binary_body
            .clone()
            .map_or_else(|| Bytes::copy_from_slice(body.as_bytes()), Bytes::from_owner);
        let has_body = !body.is_empty();
        let mut request = Request::new(body);
        *request.method_mut() = match method {
            HttpMethod::Get => hyper::Method::GET,
            HttpMethod::Post => hyper::Method::POST,
            HttpMethod::Put => hyper::Method::PUT,
            HttpMethod::Delete => hyper::Method::DELETE,
            HttpMethod::Patch => hyper::Method::PATCH,
            HttpMethod::Head => hyper::Method::HEAD,
            HttpMethod::Options => hyper::Method::OPTIONS,
        };
        *request.headers_mut() =
            self.cached_request_headers(outgoing.origin, headers, outgoing.with_key)?;
        if let Some(trace) = &outgoing.trace {
            request.headers_mut().insert("traceparent", trace.clone());
        }
        if outgoing.is_single_use {
            request.headers_mut().insert(header::CONNECTION, HeaderValue::from_static("close"));
        }
        if has_body {
            request.headers_mut().entry(header::CONTENT_TYPE).or_insert(headers::TEXT_CONTENT_TYPE);
        } else if matches!(method, HttpMethod::Post | HttpMethod::Put | HttpMethod::Patch) {
            request.headers_mut().insert(header::CONTENT_LENGTH, HeaderValue::from_static("0"));
        }
        Ok(request)
    }
}
