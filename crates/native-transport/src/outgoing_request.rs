//! A request as it is sent, in either HTTP version, and how that can fail.

use std::rc::Rc;

use fwit_engine::environment::TransportError;
use fwit_plan::protocol::{HttpMethod, ProtocolRequest};
use http::header::{CONNECTION, CONTENT_LENGTH, CONTENT_TYPE};
use http::{HeaderMap, HeaderName, HeaderValue, Method};

use crate::address::OriginAddress;

/// The content type that a browser sends with a text body.
const TEXT_CONTENT_TYPE: HeaderValue = HeaderValue::from_static("text/plain;charset=UTF-8");
const TRACEPARENT: HeaderName = HeaderName::from_static("traceparent");

pub(crate) struct OutgoingRequest<'a> {
    pub address: &'a OriginAddress,
    /// Path and query, with the base's own path.
    pub path: &'a str,
    pub request: &'a ProtocolRequest<'a>,
    /// Those that it may have in common with other requests. Each name has one value.
    pub headers: Rc<HeaderMap>,
    /// Whether it gets a connection of its own, which is closed afterwards.
    pub is_single_use: bool,
    /// The header `traceparent`.
    pub trace: Option<HeaderValue>,
}

impl OutgoingRequest<'_> {
    pub fn method(&self) -> Method {
        match self.request.method {
            HttpMethod::Get => Method::GET,
            HttpMethod::Post => Method::POST,
            HttpMethod::Put => Method::PUT,
            HttpMethod::Delete => Method::DELETE,
            HttpMethod::Patch => Method::PATCH,
            HttpMethod::Head => Method::HEAD,
            HttpMethod::Options => Method::OPTIONS,
        }
    }

    pub fn for_each_header(&self, mut visit: impl FnMut(&HeaderName, &HeaderValue)) {
        for (name, value) in &*self.headers {
            let is_replaced = self.is_single_use && name == CONNECTION
                || self.trace.is_some() && name == TRACEPARENT;
            if !is_replaced {
                visit(name, value);
            }
        }
        if let Some(trace) = &self.trace {
            visit(&TRACEPARENT, trace);
        }
        if self.is_single_use {
            visit(&CONNECTION, &HeaderValue::from_static("close"));
        }

        let length = self.request.body_bytes().len();
        if length > 0 && !self.headers.contains_key(CONTENT_TYPE) {
            visit(&CONTENT_TYPE, &TEXT_CONTENT_TYPE);
        }
        let expects_body =
            matches!(self.request.method, HttpMethod::Post | HttpMethod::Put | HttpMethod::Patch);
        if length > 0 || expects_body {
            visit(&CONTENT_LENGTH, &length.into());
        }
    }
}

/// Why a request has no response.
pub(crate) struct SendFailure {
    pub error: TransportError,
    /// False if none of it was written.
    pub was_sent: bool,
    /// The server has sent a valid status line, so it speaks the request's protocol.
    pub has_responded: bool,
    /// The connection has ended before any byte of a response.
    pub is_unanswered_close: bool,
    pub processing: Processing,
}

/// Whether the server has processed a request that has no response.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Processing {
    Possible,
    /// It has refused the request, and may do so again.
    Refused,
    /// It has closed the connection after other requests, as servers do routinely.
    Postponed,
    /// Probably not, and it is a read: the server was closing the connection as it was sent.
    CrossedClose,
    /// It can't be written as HTTP.
    Impossible,
}

impl SendFailure {
    pub(crate) fn invalid_request(error: TransportError) -> SendFailure {
        SendFailure {
            error,
            was_sent: false,
            has_responded: false,
            is_unanswered_close: false,
            processing: Processing::Impossible,
        }
    }
}
