//! The HTTP client of one thread: builds requests, sends them, and reads their responses.

mod lease;
mod redirects;

use std::borrow::Cow;
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::atomic::Ordering;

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
use crate::connection::{HttpConnection, HttpRequest, Processing, ResponseBody, SendFailure};
use crate::headers::ResponseHeaders;
use crate::options::HttpVersionChoice;
use crate::origin::OriginEndpoint;
use crate::settings::HttpClientSettings;
use crate::{headers, trace};

/// How often a request is sent again after the server has refused it.
const MAX_REFUSALS: u32 = 3;
/// How often it is sent again in all. A server that closes a shared connection after a few requests
/// postpones all of its other streams.
const MAX_RESENDS: u32 = 100;
/// A server closes only a connection that has been idle for this long because it is idle.
const MIN_IDLE_TIME: Micros = Micros(50_000);
/// Such a close has crossed the request, so it arrives within a round trip and this time. A later
/// one means that the server has dropped the request.
const MAX_CLOSE_DELAY: Micros = Micros(100_000);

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

    fn add_certificate_advice(
        &self,
        origin: &OriginEndpoint,
        error: TransportError,
    ) -> TransportError {
        let may_be_rejected = origin.address.base.is_secure()
            && origin.address.was_reached.get()
            && !origin.has_responded.get()
            && !error.is_client_side();

        match self
            .settings
            .certificate_advice
            .as_ref()
            .filter(|_| may_be_rejected)
            .and_then(|source| source.advice())
        {
            Some(advice) => TransportError::Tls(format!("{advice} ({error})")),
            None => error,
        }
    }

    /// Returns whether there were idle connections.
    pub(crate) fn close_idle_connections(&self) -> bool {
        let origins: Vec<Rc<OriginEndpoint>> = self.origins.borrow().values().cloned().collect();
        let closed = origins.iter().map(|origin| origin.idle.take().len());
        closed.sum::<usize>() > 0
    }

    /// Adds the likely cause to the error of a request that got no response.
    fn explain_failure(&self, origin: &OriginEndpoint, error: TransportError) -> TransportError {
        // A proxy that forwards requests must respond itself if the node does not.
        if let Some(proxy) = origin.address.forwarding_proxy() {
            return proxy.error(&format!("did not respond: {error}"));
        }
        if origin.address.base.is_secure() || origin.has_responded.get() {
            return self.add_certificate_advice(origin, error);
        }
        let advice = match self.settings.options.http_version {
            HttpVersionChoice::Http2PriorKnowledge => "If it has no HTTP/2, leave out",
            _ => "If it has only HTTP/2, add",
        };
        TransportError::Network(format!(
            "{error}. If the node has TLS, use https://. {advice} --http2-prior-knowledge"
        ))
    }

    /// What a failed attempt means for sending the request again. A read that has crossed the close
    /// of an idle connection counts as refused.
    fn classify_failure(
        &self,
        outgoing: &OutgoingRequest<'_>,
        lease: &LeasedConnection,
        failure: &SendFailure,
        sent_at: Micros,
    ) -> Processing {
        // A new connection that fails at once would fail again.
        if !failure.was_sent && lease.connect_time.is_some() {
            return if lease.stream.is_some() { Processing::Refused } else { Processing::Possible };
        }
        let has_crossed_close = outgoing.request.safe
            && lease.idle_since.is_some_and(|since| sent_at.since(since) >= MIN_IDLE_TIME)
            && self.settings.clock.now().since(sent_at)
                <= outgoing.origin.connect_time.get() + MAX_CLOSE_DELAY;
        match failure.processing {
            Processing::Possible if has_crossed_close => Processing::Refused,
            processing => processing,
        }
    }

    /// Sends a request, and waits for the first byte of the response. It is sent again only if the
    /// server did not process it. Any other failure is the server's.
    async fn send_until_first_byte(
        &self,
        outgoing: &OutgoingRequest<'_>,
    ) -> Result<UnreadResponse, TransportError> {
        let origin = outgoing.origin;
        let clock = &self.settings.clock;
        let (mut resends, mut refusals) = (0, 0);
        let mut first_sent_at = None;
        let mut queue_time = Micros::ZERO;
        let mut ticket = None;
        loop {
            let idle = match first_sent_at {
                None if !outgoing.is_single_use => self.take_idle_connection(origin).await,
                _ => None,
            };
            let mut lease = match idle {
                Some(idle) => idle,
                None => Box::pin(self.open_or_share_connection(
                    origin,
                    outgoing.is_single_use,
                    &mut ticket,
                ))
                .await
                .map_err(|error| self.add_certificate_advice(origin, error))?,
            };
            if first_sent_at.is_none() {
                queue_time += lease.queue_time;
            }
            let mut request = self.build_http_request(outgoing)?;
            lease.connection.set_request_target(&mut request, &origin.address, outgoing.path)?;
            let sent_at = clock.now();
            let failure = match lease.connection.send(request).await {
                Ok(response) => {
                    origin.has_responded.set(true);
                    origin.publish_stream_limit(&lease.connection);
                    let sent_at = first_sent_at.unwrap_or(sent_at);
                    return Ok(UnreadResponse {
                        response,
                        lease,
                        sent_at,
                        queue_time,
                        first_byte_at: clock.now(),
                    });
                }
                Err(failure) => failure,
            };
            lease.record_end();
            if !failure.was_sent && lease.idle_since.is_some() {
                continue;
            }
            let processing = self.classify_failure(outgoing, &lease, &failure, sent_at);
            resends += 1;
            refusals += u32::from(processing == Processing::Refused);
            if processing == Processing::Possible
                || refusals > MAX_REFUSALS
                || resends > MAX_RESENDS
            {
                return Err(self.explain_failure(origin, failure.error));
            }
            if failure.was_sent {
                self.settings.own_requests.retries.fetch_add(1, Ordering::Relaxed);
                first_sent_at.get_or_insert(sent_at);
            }
        }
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
        if let Some(proxy) = origin.address.forwarding_proxy()
            && let Some(error) = proxy.own_error(
                unread.response.status(),
                unread.response.headers(),
                &origin.address.host_and_port(),
            )
        {
            return Err(error);
        }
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
        reply.network_timing = TimingAvailability::Known(NetworkTiming {
            request_start: connect_start.unwrap_or(unread.sent_at),
            queue: unread.queue_time,
            response_start: Some(unread.first_byte_at),
            response_end,
            connect: unread.lease.connect_time.unwrap_or_default(),
            new_connection: unread.lease.connect_time.is_some(),
            from_cache: false,
            server: found.server_time,
            http_version: unread.lease.connection.http_version(),
        });
        reply.id = trace_id;
        self.copy_response_headers(headers, &found, call.request, reply);
        if matches!(status, 301 | 302 | 303 | 307 | 308) {
            let location =
                headers.get(header::LOCATION).map(|to| String::from_utf8_lossy(to.as_bytes()));
            let mut sent_headers = call.request.headers.list.iter();
            let host = sent_headers.find(|(name, _)| name.eq_ignore_ascii_case("host"));
            let host = host.map(|(_, host)| host.as_str());
            completed.redirect_url =
                location.map(|to| resolve_redirect_url(&to, &origin.address.base, path, host));
        }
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
        let mut spare = std::mem::take(unread.response.headers_mut());
        spare.clear();
        *self.spare_headers.borrow_mut() = spare;
        Ok(completed)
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
