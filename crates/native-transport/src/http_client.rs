//! The HTTP client of one thread: builds requests, sends them, and reads their responses.

mod attempts;
mod lease;
mod redirects;

use std::borrow::Cow;
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;

use bytes::Bytes;
use fwit_engine::environment::{
    Clock as _, MAX_BODY_BYTES, TimingAvailability, TransportError, TransportRequest,
    TransportResponse,
};
use fwit_plan::protocol::{self, HttpMethod, RequestHeaders};
use fwit_quantities::sample::{HttpVersion, NetworkTiming};
use fwit_quantities::units::Micros;
use hyper::header::{self, HeaderMap, HeaderValue};
use hyper::{Request, Response};

use self::lease::LeasedConnection;
use self::redirects::resolve_redirect_url;
use crate::body::{BodyTextReader, BudgetedBuffer, ExceededBodyLimit};
use crate::connection::{HttpConnection, HttpRequest, ResponseBody};
use crate::headers::ResponseHeaders;
use crate::origin::OriginEndpoint;
use crate::settings::HttpClientSettings;
use crate::{headers, trace};

/// The HTTP client of one thread, with its connections.
#[derive(Debug)]
pub(crate) struct ThreadHttpClient {
    pub(crate) settings: Rc<HttpClientSettings>,
    origins: RefCell<BTreeMap<String, Rc<OriginEndpoint>>>,
    /// The emptied map of the last response. hyper parses a response into its request's map, which
    /// would have to grow each time if it were a new one.
    spare_headers: RefCell<HeaderMap>,
}

/// One request, and where it goes.
struct OutgoingRequest<'a> {
    origin: &'a Rc<OriginEndpoint>,
    /// Path and query, with the base's own path.
    path: &'a str,
    request: &'a protocol::ProtocolRequest<'a>,
    with_key: bool,
    /// Whether it gets a connection of its own, which is closed afterwards.
    is_single_use: bool,
    /// The header `traceparent`.
    trace: Option<HeaderValue>,
}

/// A response whose body has not been read yet, with its times.
struct UnreadResponse {
    response: Response<ResponseBody>,
    lease: LeasedConnection,
    /// When the first attempt was sent.
    sent_at: Micros,
    /// How long that attempt waited for a free stream.
    queue_time: Micros,
    first_byte_at: Micros,
}

impl UnreadResponse {
    /// `connect_start` is set if the latency includes the connection's setup.
    fn network_timing(
        &self,
        connect_start: Option<Micros>,
        response_end: Micros,
        server_time: Option<Micros>,
    ) -> NetworkTiming {
        NetworkTiming {
            request_start: connect_start.unwrap_or(self.sent_at),
            queue: self.queue_time,
            response_start: Some(self.first_byte_at),
            response_end,
            connect: self.lease.connect_time.unwrap_or_default(),
            new_connection: self.lease.connect_time.is_some(),
            from_cache: false,
            server: server_time,
            http_version: self.lease.connection.http_version(),
        }
    }
}

/// A response that was read to its end. It is returned in a box, because each of the nested futures
/// would copy it.
#[derive(Debug, Default)]
pub(crate) struct CompletedResponse {
    pub(crate) reply: TransportResponse,
    /// Counts the text against the memory budget.
    memory_guard: Option<BudgetedBuffer>,
    /// There was no memory for the text.
    pub(crate) is_out_of_memory: bool,
    /// The absolute URL to which the response redirects.
    pub(crate) redirect_url: Option<String>,
}

impl CompletedResponse {
    /// Takes the text of a complete body, or records the limit that it exceeded.
    fn set_text(&mut self, reader: &mut BodyTextReader) -> Result<(), TransportError> {
        reader.finish()?;
        match reader.exceeded_limit() {
            Some(ExceededBodyLimit::TooLong) => self.reply.too_long = true,
            Some(ExceededBodyLimit::Memory) => self.is_out_of_memory = true,
            None => {
                let (bytes, memory_guard) = reader.take_decoded();
                self.reply.bytes = bytes.len() as u64;
                self.reply.is_compressed = false;
                let text = String::from_utf8(bytes)
                    .unwrap_or_else(|invalid| String::from_utf8_lossy(invalid.as_bytes()).into());
                self.reply.text = Some(text);
                self.memory_guard = Some(memory_guard);
            }
        }
        Ok(())
    }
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
        let cache_key = set.index.map(|index| (index, with_key));
        if let Some(key) = cache_key
            && let Some(known) = origin.headers.borrow().get(&key)
        {
            let mut headers = self.spare_headers.take();
            for (name, value) in known {
                headers.append(name, value.clone());
            }
            return Ok(headers);
        }
        let credentials = if with_key { &self.settings.credentials[..] } else { &[] };
        let new = headers::build_request_headers(
            set,
            &origin.address.base,
            &origin.address.authority,
            credentials,
        )?;
        origin.headers.borrow_mut().extend(cache_key.map(|key| (key, new.clone())));
        Ok(new)
    }

    fn build_http_request(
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
        let closed = origins.iter().map(|origin| origin.idle.take().len());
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
                origin.add_idle_connection(
                    unread.lease.connection,
                    response_end,
                    found.keep_alive_timeout,
                );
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

    /// Copies the headers that the engine needs for the reply's status.
    fn copy_response_headers(
        &self,
        headers: &HeaderMap,
        found: &ResponseHeaders<'_>,
        request: &protocol::ProtocolRequest<'_>,
        reply: &mut TransportResponse,
    ) {
        let header_text = |name: &str| headers::header_as_string(headers, name);
        if reply.status >= 400 {
            reply.leader = header_text("fwit-leader");
        }
        if matches!(reply.status, 429 | 503) {
            reply.retry_after = headers::parse_retry_after(headers);
        }
        reply.leader_hint = self.settings.leader_hint_header.as_deref().and_then(header_text);
        reply.served_by = found.served_by.map(str::to_owned);
        if reply.id.is_none() {
            reply.id = found.request_id.map(str::to_owned);
        }
        for name in &request.headers.captured {
            let values = headers.get_all(name).into_iter().filter_map(|value| value.to_str().ok());
            reply.headers.extend(values.map(|value| (name.clone(), value.to_owned())));
        }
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

/// The absolute URL to which a response redirects, if it does.
fn redirect_url(
    status: u16,
    headers: &HeaderMap,
    outgoing: &OutgoingRequest<'_>,
) -> Option<String> {
    if !matches!(status, 301 | 302 | 303 | 307 | 308) {
        return None;
    }
    let location = String::from_utf8_lossy(headers.get(header::LOCATION)?.as_bytes());
    let mut sent_headers = outgoing.request.headers.list.iter();
    let host = sent_headers.find(|(name, _)| name.eq_ignore_ascii_case("host"));
    let host = host.map(|(_, host)| host.as_str());
    Some(resolve_redirect_url(&location, &outgoing.origin.address.base, outgoing.path, host))
}

/// Reads a body to its end, or until its text exceeds [`MAX_BODY_BYTES`]. Returns the number of bytes.
async fn read_body(
    body: &mut ResponseBody,
    mut text: Option<&mut BodyTextReader>,
) -> Result<u64, TransportError> {
    let mut bytes = 0_u64;
    while let Some(data) = body.next_chunk().await {
        let data = data?;
        bytes += data.len() as u64;
        match &mut text {
            Some(_) if bytes > MAX_BODY_BYTES => break,
            Some(text) => text.push_chunk(&data)?,
            None => {}
        }
    }
    Ok(bytes)
}
