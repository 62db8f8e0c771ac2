//! The HTTP client of one thread: reuses connections, follows redirects and reads responses.

use crate::body::{BodyMemoryBudget, BodyTextReader, BudgetedBuffer, ExceededBodyLimit};
use crate::clock::NativeClock;
use crate::connection::IdleConnection;
use crate::connection::OriginEndpoint;
use crate::connection::{HttpConnection, HttpRequest, ResponseBody};
use crate::headers::ResponseHeaders;
use crate::multiplexing::ConnectionSlot;
use crate::{headers, trace};
use bytes::Bytes;
use fwit_engine::environment::RedirectMode;
use fwit_engine::environment::{
    Clock as _, MAX_BODY_BYTES, TimingAvailability, TransportError, TransportRequest,
    TransportResponse,
};
use fwit_engine::request::same_node::{method_after_redirect, split_origin_and_path};
use fwit_plan::plan::BaseUrl;
use fwit_plan::protocol::{self, HttpMethod, RequestHeaders};
use fwit_quantities::sample::{HttpVersion, NetworkTiming};
use fwit_quantities::units::Micros;
use hyper::header::{self, HeaderMap, HeaderValue};
use hyper::{Request, Response};
use rustls::ClientConfig;
use std::borrow::Cow;
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use url::{Origin, Position, Url};

/// Explains a connection that a node has closed before its first response.
pub trait CertificateAdvice: std::fmt::Debug + Send + Sync {
    /// `None` if no node has asked for a client certificate.
    fn advice(&self) -> Option<&'static str>;
}

const MAX_REDIRECTS: usize = 5;
/// How often a request is sent again after the server has left it unprocessed.
const MAX_RESENDS: u32 = 3;
/// A server that closes a shared connection after a few requests refuses all of its other streams.
const MAX_RESENDS_IF_SHARED: u32 = 100;
/// A server closes only a connection that has been idle for this long because it is idle.
const MIN_IDLE_TIME: Micros = Micros(50_000);
/// Such a close has crossed the request, so it arrives within a round trip and this time. A later
/// one means that the server has dropped the request.
const MAX_CLOSE_DELAY: Micros = Micros(100_000);

/// After this time without a request, the runtime may not have noticed yet that the node has closed
/// a connection.
const IDLE_RECHECK_THRESHOLD: Micros = Micros(1_000);

/// The settings that each sender thread needs.
#[derive(Clone, Debug)]
pub(crate) struct HttpClientSettings {
    pub(crate) clock: NativeClock,
    pub(crate) tls: Option<Arc<ClientConfig>>,
    /// The same for WebSockets, which need HTTP/1.1.
    pub(crate) websocket_tls: Option<Arc<ClientConfig>>,
    pub(crate) certificate_advice: Option<Arc<dyn CertificateAdvice>>,
    /// Counts the response bytes that all threads buffer.
    pub(crate) memory: BodyMemoryBudget,
    pub(crate) own_requests: Arc<OwnRequestCounters>,
    /// This thread's share of the limit of connections to an address, if there is one.
    pub(crate) connection_limit: Option<u32>,
    /// How many requests an HTTP/2 connection may carry, by origin. Only with a limit of connections.
    pub(crate) stream_limits: Arc<Mutex<BTreeMap<String, u32>>>,
    /// Names and values of the headers that carry the API key and other credentials.
    pub(crate) credentials: Vec<(String, String)>,
    /// Name of the header in which nodes name the leader.
    pub(crate) leader_hint_header: Option<String>,
    /// Name of the header in which nodes return the request's id.
    pub(crate) request_id_header: String,
    /// Whether each request has a `traceparent` header.
    pub(crate) traceparent: bool,
    /// The plan's nodes, their extra addresses, and its trusted origins.
    pub(crate) allowed_origins: BTreeSet<BaseUrl>,
}

/// The requests that all threads have sent by themselves.
#[derive(Debug, Default)]
pub(crate) struct OwnRequestCounters {
    pub(crate) retries: AtomicU64,
    pub(crate) followed_redirects: AtomicU64,
}

/// A connection for one request.
struct LeasedConnection {
    connection: HttpConnection,
    /// How long it took to open, if it is new.
    connect_time: Option<Micros>,
    /// When its last request ended, if it was idle.
    idle_since: Option<Micros>,
    /// Set if other requests share it.
    slot: Option<ConnectionSlot>,
}

/// The HTTP client of one thread, with its connections.
#[derive(Debug)]
pub(crate) struct ThreadHttpClient {
    pub(crate) settings: HttpClientSettings,
    origins: RefCell<BTreeMap<String, Rc<OriginEndpoint>>>,
}

/// One request, and where it goes.
struct OutgoingRequest<'a> {
    origin: &'a OriginEndpoint,
    /// Path and query, with the base's own path.
    path: &'a str,
    request: &'a protocol::ProtocolRequest<'a>,
    with_key: bool,
    /// The header `traceparent`.
    trace: Option<HeaderValue>,
}

/// A response whose body has not been read yet, with its times.
struct UnreadResponse {
    response: Response<ResponseBody>,
    lease: LeasedConnection,
    /// When the first attempt was sent.
    sent_at: Micros,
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
    redirect_url: Option<String>,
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
                let text = String::from_utf8(bytes)
                    .unwrap_or_else(|invalid| String::from_utf8_lossy(invalid.as_bytes()).into());
                self.reply.bytes = text.len() as u64;
                self.reply.text = Some(text);
                self.memory_guard = Some(memory_guard);
            }
        }
        Ok(())
    }
}

impl ThreadHttpClient {
    pub(crate) fn new(settings: HttpClientSettings) -> ThreadHttpClient {
        ThreadHttpClient { settings, origins: RefCell::default() }
    }

    /// The endpoint for a base URL. Fails if the plan neither names nor trusts its origin.
    pub(crate) fn get_allowed_origin(
        &self,
        base: &str,
    ) -> Result<Rc<OriginEndpoint>, TransportError> {
        if let Some(known) = self.origins.borrow().get(base) {
            return Ok(known.clone());
        }
        let origin = Rc::new(OriginEndpoint::new(base)?);
        if !self.settings.allowed_origins.contains(&origin.base.without_path()) {
            return Err(TransportError::Network(format!(
                "nothing is sent to {}: the plan does not name it. Add the node, or trust its origin",
                origin.root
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
        if let Some(known) = cache_key.and_then(|key| origin.headers.borrow().get(&key).cloned()) {
            return Ok(known);
        }
        let credentials = if with_key { &self.settings.credentials[..] } else { &[] };
        let new =
            headers::build_request_headers(set, &origin.base, &origin.authority, credentials)?;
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
        if has_body {
            request.headers_mut().entry(header::CONTENT_TYPE).or_insert(headers::TEXT_CONTENT_TYPE);
        } else if matches!(method, HttpMethod::Post | HttpMethod::Put | HttpMethod::Patch) {
            request.headers_mut().insert(header::CONTENT_LENGTH, HeaderValue::from_static("0"));
        }
        Ok(request)
    }

    /// An idle connection that the node has not closed, as far as is known.
    async fn take_idle_connection(&self, origin: &OriginEndpoint) -> Option<LeasedConnection> {
        loop {
            let IdleConnection { mut connection, since, expires_at: until } =
                origin.idle.borrow_mut().pop()?;
            let now = self.settings.clock.now();
            if now >= until {
                continue;
            }
            if now.since(since) > IDLE_RECHECK_THRESHOLD {
                // Lets the runtime poll all connections before this continues.
                tokio::task::yield_now().await;
            }
            if connection.is_ready().await {
                return Some(LeasedConnection {
                    connection,
                    connect_time: None,
                    idle_since: Some(since),
                    slot: None,
                });
            }
        }
    }

    /// A new connection, or a shared one if the number of HTTP/2 connections is limited.
    async fn open_or_share_connection(
        &self,
        origin: &OriginEndpoint,
        ticket: &mut Option<u64>,
    ) -> Result<LeasedConnection, TransportError> {
        let began = self.settings.clock.now();
        let may_share = origin.base.is_secure() && !origin.shared.is_http1.get();
        let limit = self.settings.connection_limit.filter(|_| may_share);
        let slot = limit.map(|limit| origin.shared.least_busy_slot(limit as usize));
        let place = limit.map(|_| origin.shared.enqueue(ticket));
        // Boxed, because the state of a TLS handshake would be copied for every request.
        let open = async { Box::pin(self.open_connection(origin)).await };
        let (connection, is_new) = match &slot {
            Some(slot) => origin.shared.connection_in(slot, open).await?,
            None => (open.await?, true),
        };
        let connect_time = is_new.then(|| self.settings.clock.now().since(began));
        connect_time.inspect(|time| origin.connect_time.set(*time));
        let slot = slot.filter(|_| connection.http_version() == HttpVersion::Http2);
        if let Some(place) = place.filter(|_| slot.is_some()) {
            place.wait_for_turn().await;
        }
        Ok(LeasedConnection { connection, connect_time, idle_since: None, slot })
    }

    /// Opens a connection. If this machine allows no more, idle ones are closed for it.
    async fn open_connection(
        &self,
        origin: &OriginEndpoint,
    ) -> Result<HttpConnection, TransportError> {
        let tls = self.settings.tls.as_ref();
        match HttpConnection::open(origin, tls).await {
            Err(TransportError::LocalResource(_)) if self.close_idle_connections() => {
                tokio::task::yield_now().await;
                HttpConnection::open(origin, tls).await
            }
            opened => opened,
        }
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
            connection.wait_for_settings().await;
        }
        self.publish_stream_limit(&origin, &connection);
        Ok(connection.http_version())
    }

    /// Requests beyond the limit must wait in the engine, where that does not count as latency.
    fn publish_stream_limit(&self, origin: &OriginEndpoint, connection: &HttpConnection) {
        let (HttpConnection::Http2(connection), Some(_)) =
            (connection, self.settings.connection_limit)
        else {
            return;
        };
        let limit = connection.stream_limit();
        if origin.stream_limit.replace(Some(limit)) != Some(limit)
            && let Ok(mut limits) = self.settings.stream_limits.lock()
        {
            limits.insert(origin.root.clone(), limit);
        }
    }

    fn add_certificate_advice(
        &self,
        origin: &OriginEndpoint,
        error: TransportError,
    ) -> TransportError {
        let may_be_rejected = origin.base.is_secure()
            && origin.was_reached.get()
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
    fn close_idle_connections(&self) -> bool {
        let origins: Vec<Rc<OriginEndpoint>> = self.origins.borrow().values().cloned().collect();
        let closed = origins.iter().map(|origin| origin.idle.take().len());
        closed.sum::<usize>() > 0
    }

    /// Sends a request, and waits for the first byte of the response. It is sent again only if the
    /// server provably did not process it, or if it is a read that crossed the close of an idle
    /// connection. Any other failure is the server's.
    async fn send_until_first_byte(
        &self,
        outgoing: &OutgoingRequest<'_>,
    ) -> Result<UnreadResponse, TransportError> {
        let origin = outgoing.origin;
        let clock = &self.settings.clock;
        let explain = |error| self.add_certificate_advice(origin, error);
        let (mut resends, mut first_sent_at, mut ticket) = (0, None, None);
        loop {
            let idle = match first_sent_at {
                None => self.take_idle_connection(origin).await,
                Some(_) => None,
            };
            let mut lease = match idle {
                Some(idle) => idle,
                None => Box::pin(self.open_or_share_connection(origin, &mut ticket))
                    .await
                    .map_err(explain)?,
            };
            let mut request = self.build_http_request(outgoing)?;
            lease.connection.set_request_target(&mut request, origin, outgoing.path)?;
            let sent_at = clock.now();
            let failure = match lease.connection.send(request).await {
                Ok(response) => {
                    origin.has_responded.set(true);
                    self.publish_stream_limit(origin, &lease.connection);
                    let sent_at = first_sent_at.unwrap_or(sent_at);
                    return Ok(UnreadResponse {
                        response,
                        lease,
                        sent_at,
                        first_byte_at: clock.now(),
                    });
                }
                Err(failure) => failure,
            };
            let was_sent = failure.was_sent;
            if !was_sent && lease.idle_since.is_some() {
                continue;
            }
            let has_crossed_close = outgoing.request.safe
                && lease.idle_since.is_some_and(|since| sent_at.since(since) >= MIN_IDLE_TIME)
                && clock.now().since(sent_at) <= origin.connect_time.get() + MAX_CLOSE_DELAY;
            // A new connection that fails at once would fail again.
            let is_own_and_new = lease.connect_time.is_some() && lease.slot.is_none();
            let is_unprocessed = failure.is_unprocessed && (was_sent || !is_own_and_new);
            let max_resends =
                if lease.slot.is_some() { MAX_RESENDS_IF_SHARED } else { MAX_RESENDS };
            if resends == max_resends || !is_unprocessed && !has_crossed_close {
                let mut error = explain(failure.error);
                if !origin.base.is_secure() && !origin.has_responded.get() {
                    error = TransportError::Network(format!(
                        "{error}. If the node has TLS, use https://"
                    ));
                }
                return Err(error);
            }
            resends += 1;
            if was_sent {
                self.settings.own_requests.retries.fetch_add(1, Ordering::Relaxed);
                first_sent_at.get_or_insert(sent_at);
            }
        }
    }

    /// Sends a request, and reads the response to its last byte. Its connection is idle afterwards.
    async fn send_single_hop(
        &self,
        origin: &OriginEndpoint,
        path: &str,
        call: &TransportRequest<'_>,
    ) -> Result<Box<CompletedResponse>, TransportError> {
        let (trace_id, trace) = self.settings.traceparent.then(trace::new_trace_context).unzip();
        let outgoing = OutgoingRequest {
            origin,
            path,
            request: call.request,
            with_key: !call.follows_any_redirect(),
            trace,
        };
        let mut unread = self.send_until_first_byte(&outgoing).await?;
        let status = unread.response.status().as_u16();
        let mut text = (call.wants_text)(status)
            .then(|| BodyTextReader::new(unread.response.headers(), &self.settings.memory));
        let bytes = read_body(unread.response.body_mut(), text.as_mut()).await?;
        let response_end = self.settings.clock.now();

        let headers = unread.response.headers();
        let found = ResponseHeaders::read(headers, &self.settings.request_id_header);
        let mut completed = Box::<CompletedResponse>::default();
        let reply = &mut completed.reply;
        (reply.status, reply.bytes) = (status, bytes);
        reply.too_long = text.is_some() && bytes > MAX_BODY_BYTES;
        reply.network_timing = TimingAvailability::Known(NetworkTiming {
            request_start: unread.sent_at,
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
                location.map(|to| resolve_redirect_url(&to, origin, path, host));
        }
        if !completed.reply.too_long {
            if unread.lease.slot.is_none() {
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
            reply.headers.extend(header_text(name).map(|value| (name.clone(), value)));
        }
    }

    /// Sends a request, and reads the response to its last byte.
    pub(crate) async fn send_and_handle_redirects(
        &self,
        call: &TransportRequest<'_>,
    ) -> Result<Box<CompletedResponse>, TransportError> {
        let origin = self.get_allowed_origin(call.base)?;
        let path: Cow<str> = match origin.path.as_str() {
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

    /// Follows a response's redirect, or reports its target as the leader.
    async fn handle_redirects(
        &self,
        call: &TransportRequest<'_>,
        mut origin: Rc<OriginEndpoint>,
        mut completed: Box<CompletedResponse>,
    ) -> Result<Box<CompletedResponse>, TransportError> {
        for _ in 0..MAX_REDIRECTS {
            let Some(next) = &completed.redirect_url else { return Ok(completed) };
            let Some((root, path)) = split_origin_and_path(next) else { break };
            let path = path.to_owned();
            if call.follows_any_redirect() {
                let next = next.clone();
                origin = self.get_allowed_origin(root)?;
                completed = self.send_single_hop(&origin, &path, call).await?;
                completed.reply.final_url = Some(next);
            } else if call.redirects == RedirectMode::SameNode
                && root == origin.root
                && method_after_redirect(call.base, call.request, completed.reply.status, next)
                    == Some(call.request.method)
            {
                completed = self.send_single_hop(&origin, &path, call).await?;
            } else {
                break;
            }
            self.settings.own_requests.followed_redirects.fetch_add(1, Ordering::Relaxed);
        }
        match completed.redirect_url.take() {
            Some(_) if call.follows_any_redirect() => {
                Err(TransportError::Network(format!("redirected more than {MAX_REDIRECTS} times")))
            }
            Some(to) => {
                let node = BaseUrl::from_response_url(&to, &call.request.path).ok().flatten();
                let node = node.map(|node| node.to_string());
                let root = || split_origin_and_path(&to).map(|(root, _)| root.to_owned());
                completed.reply.leader = node.or_else(root);
                completed.reply.redirect = true;
                completed.reply.location = Some(to);
                Ok(completed)
            }
            None => Ok(completed),
        }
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

/// The absolute URL for the `Location` header of a response, without credentials and fragment. An
/// invalid one is returned as it is. `host` is the request's own `Host` header, from which servers
/// build their URLs.
fn resolve_redirect_url(
    location: &str,
    from: &OriginEndpoint,
    path: &str,
    host: Option<&str>,
) -> String {
    let requested = Url::parse(&format!("{}{path}", from.root));
    let Ok(url) = requested.and_then(|requested| requested.join(location)) else {
        return location.into();
    };
    let scheme = if from.base.is_secure() { "https" } else { "http" };
    let named = host.and_then(|host| Url::parse(&format!("{scheme}://{host}")).ok());
    let is_named_host = named.is_some_and(|named| {
        let ports = [named.port_or_known_default(), Some(from.base.port())];
        (url.scheme(), url.host()) == (scheme, named.host())
            && ports.contains(&url.port_or_known_default())
    });
    match url.origin() {
        Origin::Opaque(_) => url[..Position::AfterQuery].into(),
        _ if is_named_host => {
            format!("{}{}", from.root, &url[Position::BeforePath..Position::AfterQuery])
        }
        origin => origin.ascii_serialization() + &url[Position::BeforePath..Position::AfterQuery],
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_location_with_the_host_header_stays_at_the_node() {
        let from = OriginEndpoint::new("http://a:81").unwrap();
        for (location, resolved) in [
            ("http://shop.test/x?y#z", "http://a:81/x?y"),
            ("http://shop.test:81/x", "http://a:81/x"),
            ("http://shop.test:82/x", "http://shop.test:82/x"),
            ("https://me:pw@shop.test/x", "https://shop.test/x"),
            ("app:done", "app:done"),
            ("http://", "http://"),
        ] {
            assert_eq!(resolve_redirect_url(location, &from, "/k", Some("shop.test")), resolved);
        }
    }
}
