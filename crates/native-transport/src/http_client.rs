//! The HTTP client of one thread: takes a request through all its steps.

mod attempts;
mod failure_advice;
mod lease;
mod location;
mod redirects;
mod request;
mod response;

use std::borrow::Cow;
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;

use fwit_engine::environment::{
    Clock as _, MAX_BODY_BYTES, TimingAvailability, TransportError, TransportRequest,
};
use fwit_plan::protocol::RequestHeaders;
use fwit_quantities::sample::HttpVersion;
use hyper::Response;
use hyper::header::HeaderMap;

use self::location::redirect_url;
use self::request::OutgoingRequest;
pub(crate) use self::response::CompletedResponse;
use self::response::read_body;
use crate::body::BodyTextReader;
use crate::connection::{HttpConnection, ResponseBody};
use crate::headers::ResponseHeaders;
use crate::origin::OriginEndpoint;
use crate::settings::HttpClientSettings;
use crate::trace;

/// The HTTP client of one thread, with its connections.
#[derive(Debug)]
pub(crate) struct ThreadHttpClient {
    pub(crate) settings: Rc<HttpClientSettings>,
    origins: RefCell<BTreeMap<String, Rc<OriginEndpoint>>>,
    /// The emptied map of the last response. hyper parses a response into its request's map, which
    /// would have to grow each time if it were a new one.
    spare_headers: RefCell<HeaderMap>,
}

impl ThreadHttpClient {
    pub(crate) fn new(settings: HttpClientSettings) -> ThreadHttpClient {
        ThreadHttpClient {
            settings: Rc::new(settings),
            origins: RefCell::default(),
            spare_headers: RefCell::default(),
        }
    }

    /// The endpoint for a base URL. Fails if the plan neither names nor trusts its origin.
    pub(crate) fn get_allowed_origin(
        &self,
        base: &str,
    ) -> Result<Rc<OriginEndpoint>, TransportError> {
        if let Some(known) = self.origins.borrow().get(base) {
            return Ok(known.clone());
        }
        let origin = Rc::new(OriginEndpoint::new(base, self.settings.clone())?);
        if !self.settings.allowed_origins.contains(&origin.address.base.without_path()) {
            return Err(TransportError::Network(format!(
                "nothing is sent to {}: the plan does not name it. Add the node, or trust its origin",
                origin.address.root
            )));
        }
        self.origins.borrow_mut().insert(base.to_owned(), origin.clone());
        Ok(origin)
    }

    /// The headers of a protocol's set.
    pub(crate) fn cached_request_headers(
        &self,
        origin: &OriginEndpoint,
        set: &RequestHeaders,
        with_key: bool,
    ) -> Result<HeaderMap, TransportError> {
        origin.request_headers(set, with_key, || self.spare_headers.take())
    }

    pub(crate) async fn check_connection(&self, base: &str) -> Result<HttpVersion, TransportError> {
        let origin = self.get_allowed_origin(base)?;
        let connection = self
            .open_connection(&origin)
            .await
            .map_err(|error| self.add_certificate_advice(&origin, error))?;
        if let (HttpConnection::Http2(connection), Some(_)) =
            (&connection, self.settings.connection_limit)
        {
            connection.ping().await;
        }
        origin.publish_stream_limit(&connection);
        Ok(connection.http_version())
    }

    /// Returns whether there were idle connections.
    pub(crate) fn close_idle_connections(&self) -> bool {
        let origins: Vec<Rc<OriginEndpoint>> = self.origins.borrow().values().cloned().collect();
        let closed = origins.iter().map(|origin| origin.idle.close_all());
        closed.sum::<usize>() > 0
    }

    /// Sends a request, and reads the response to its last byte. Its connection is idle afterwards.
    pub(crate) async fn send_single_hop(
        &self,
        origin: &Rc<OriginEndpoint>,
        path: &str,
        call: &TransportRequest<'_>,
    ) -> Result<Box<CompletedResponse>, TransportError> {
        // Status requests keep their connections, because they measure the round-trip time.
        let includes_connect = self.settings.options.disable_keepalive && call.is_timed();
        let connect_start = includes_connect.then(|| self.settings.clock.now());
        let asks_to_close =
            self.settings.has_closing_requests && call.request.headers.closes_connection();
        let (trace_id, trace) = self.settings.traceparent.then(trace::new_trace_context).unzip();
        let outgoing = OutgoingRequest {
            origin,
            path,
            request: call.request,
            with_key: !call.follows_any_redirect(),
            is_single_use: includes_connect || asks_to_close,
            trace,
        };
        let mut unread = self.send_until_first_byte(&outgoing).await?;
        check_proxy_error(origin, &unread.response)?;

        let status = unread.response.status().as_u16();
        let mut text = (call.wants_text)(status)
            .then(|| BodyTextReader::new(unread.response.headers(), &self.settings.memory));
        let bytes = read_body(unread.response.body_mut(), text.as_mut()).await?;
        let response_end = self.settings.clock.now();
        unread.lease.record_end();

        let headers = unread.response.headers();
        let found = ResponseHeaders::read(headers, &self.settings.request_id_header);
        let mut completed = Box::<CompletedResponse>::default();
        let reply = &mut completed.reply;
        reply.status = status;
        reply.bytes = bytes;
        reply.transferred_bytes = Some(bytes);
        reply.is_compressed = found.is_compressed && bytes > 0;
        reply.too_long = text.is_some() && bytes > MAX_BODY_BYTES;
        let timing = unread.network_timing(connect_start, response_end, found.server_time);
        reply.network_timing = TimingAvailability::Known(timing);
        reply.id = trace_id;
        self.copy_response_headers(headers, &found, call.request, reply);
        completed.redirect_url = redirect_url(status, headers, &outgoing);

        // A body that was not read to its end leaves the connection unusable.
        if !completed.reply.too_long {
            if unread.lease.stream.is_none() && !outgoing.is_single_use {
                origin.idle.push(unread.lease.connection, response_end, found.keep_alive_timeout);
            }
            if let Some(text) = &mut text {
                completed.set_text(text)?;
            }
        }
        self.recycle_headers(unread.response.headers_mut());
        Ok(completed)
    }

    /// Keeps the allocation of a response's headers for the next request.
    fn recycle_headers(&self, headers: &mut HeaderMap) {
        let mut spare = std::mem::take(headers);
        spare.clear();
        *self.spare_headers.borrow_mut() = spare;
    }

    /// Sends a request, and reads the response to its last byte.
    pub(crate) async fn send_and_handle_redirects(
        &self,
        call: &TransportRequest<'_>,
    ) -> Result<Box<CompletedResponse>, TransportError> {
        let origin = self.get_allowed_origin(call.base)?;
        let path: Cow<str> = match origin.address.path.as_str() {
            "" => Cow::Borrowed(&call.request.path),
            prefix => Cow::Owned([prefix, &call.request.path].concat()),
        };
        let completed = self.send_single_hop(&origin, &path, call).await?;
        if completed.redirect_url.is_none() {
            return Ok(completed);
        }
        // Boxed to keep the future of an ordinary request small.
        Box::pin(self.handle_redirects(call, origin, completed)).await
    }
}

/// Fails if the response is a forwarding proxy's own error, and not the node's.
fn check_proxy_error(
    origin: &OriginEndpoint,
    response: &Response<ResponseBody>,
) -> Result<(), TransportError> {
    let Some(proxy) = origin.address.forwarding_proxy() else { return Ok(()) };
    match proxy.own_error(response.status(), response.headers(), &origin.address.host_and_port()) {
        Some(error) => Err(error),
        None => Ok(()),
    }
}
